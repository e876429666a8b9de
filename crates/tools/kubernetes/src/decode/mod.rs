//! Decodes a stored value into the JSON that the API server returns for it.
//!
//! | first bytes | encoding |
//! |---|---|
//! | `k8s\0` | protobuf in an envelope, for built-in kinds |
//! | `{` | JSON, for custom resources |
//! | `d9 d9 f7` | CBOR, optional for custom resources |
//! | `k8s:enc:PROVIDER:VERSION:KEY:` | encrypted; a [`Keyring`] decrypts it |
//!
//! Time and memory are bounded by [`VALUE_BYTES_MAX`], [`FIELDS_MAX`] and [`DEPTH_MAX`].

mod budget;
mod cbor;
mod encryption;
mod envelope;
pub(crate) mod fit;
mod json;
mod keyring;
mod protobuf;
pub(crate) mod schema;
pub(crate) mod secret_start;
mod unknown;
mod wire;

use phrase::Say;
use serde_json::Value;

pub use self::encryption::Encryption;
use self::envelope::Envelope;
pub use self::keyring::{CONFIGURATION_BYTES_MAX, ConfigurationError, KeyProblem, Keyring};
use crate::Object;

/// The largest value that is decoded. etcd accepts 1.5 MiB by default, and warns about limits above 10 MiB.
pub const VALUE_BYTES_MAX: usize = 10 << 20;
/// The most fields and list items in one value.
pub const FIELDS_MAX: usize = 300_000;
/// The deepest nesting in one value.
pub const DEPTH_MAX: usize = 100;

/// Why a value was not decoded.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum DecodeError {
    /// The value is not in any encoding of Kubernetes, or has no kind.
    #[say("the value is not a Kubernetes object")]
    NotAnObject,
    /// The value is encrypted at rest.
    #[say("the value is encrypted with {0}, and etcd does not store the encryption key")]
    Encrypted(Encryption),
    /// The user's keys do not decrypt the value.
    #[say("the value is encrypted with {0}: {1}")]
    NotDecrypted(Encryption, KeyProblem),
    /// A protobuf field has another wire type than its schema.
    #[say("field {field} has wire type {found}, expected {expected}")]
    WireType {
        /// The path of the field, such as `metadata.namespace`.
        field: String,
        /// The wire type in the value.
        found: u8,
        /// The wire type in the schema.
        expected: u8,
    },
    /// A protobuf message is cut off, or has an invalid tag.
    #[say("invalid protobuf in {0}")]
    Protobuf(String),
    /// The text is the parser's.
    #[say("invalid JSON: {0}")]
    Json(String),
    /// The text is the parser's.
    #[say("invalid CBOR: {0}")]
    Cbor(String),
    /// The value exceeds [`VALUE_BYTES_MAX`] or [`FIELDS_MAX`].
    #[say("the value is too large to decode: the limits are 10 MiB and 300,000 fields")]
    TooLarge,
    /// The value exceeds [`DEPTH_MAX`].
    #[say("the value is nested more than 100 levels deep")]
    TooDeep,
}

impl DecodeError {
    /// Returns whether the API server fails on the value too. It has the encryption keys, and higher limits.
    pub fn stops_api_server(&self) -> bool {
        !matches!(self, Self::TooLarge | Self::TooDeep) && self.encryption().is_none()
    }

    /// Returns how the value is encrypted, if that is why it was not decoded.
    pub fn encryption(&self) -> Option<&Encryption> {
        if let Self::Encrypted(it) | Self::NotDecrypted(it, _) = self { Some(it) } else { None }
    }
}

/// A value, by its first bytes.
enum Encoded<'a> {
    Protobuf(Envelope<'a>),
    Json(&'a [u8]),
    Cbor(&'a [u8]),
}

impl Encoded<'_> {
    fn of(value: &[u8]) -> Result<Encoded<'_>, DecodeError> {
        if let Some(encryption) = Encryption::of(value) {
            return Err(DecodeError::Encrypted(encryption));
        }
        let encoded = match value {
            [b'k', b'8', b's', 0, envelope @ ..] => Encoded::Protobuf(Envelope::read(envelope)?),
            [0xd9, 0xd9, 0xf7, item @ ..] => Encoded::Cbor(item),
            _ if value.trim_ascii_start().starts_with(b"{") => Encoded::Json(value),
            _ => return Err(DecodeError::NotAnObject),
        };
        if value.len() > VALUE_BYTES_MAX { Err(DecodeError::TooLarge) } else { Ok(encoded) }
    }
}

/// Decodes a value. Fields that the table of built-in kinds lacks are named by number: `#17`.
pub fn decode(value: &[u8]) -> Result<Object, DecodeError> {
    match Encoded::of(value)? {
        Encoded::Protobuf(envelope) => protobuf::object(&envelope),
        Encoded::Json(text) => Object::new(json::value(text)?, false),
        Encoded::Cbor(item) => Object::new(cbor::value(item)?, false),
    }
}

/// Decodes only `apiVersion`, `kind` and `metadata`, which is faster for a large object.
pub fn decode_metadata(value: &[u8]) -> Result<Object, DecodeError> {
    match Encoded::of(value)? {
        Encoded::Protobuf(envelope) => protobuf::metadata(&envelope),
        Encoded::Json(text) => Object::new(json::metadata(text)?, false),
        Encoded::Cbor(item) => Object::new(cbor::value(item)?, false),
    }
}

/// Checks the structure of a value without building the object, and returns its `apiVersion`. Damage inside a string is
/// not detected.
pub fn check(value: &[u8]) -> Result<String, DecodeError> {
    Ok(match Encoded::of(value)? {
        Encoded::Protobuf(envelope) => {
            protobuf::check(&envelope)?;
            envelope.api_version.into()
        }
        Encoded::Json(text) => json::check(text)?.api_version().into(),
        Encoded::Cbor(item) => Object::new(cbor::value(item)?, false)?.api_version().into(),
    })
}

/// Like [`check`] followed by [`decode_metadata`], but parses JSON and CBOR only once.
pub fn checked_metadata(value: &[u8]) -> Result<Object, DecodeError> {
    if let Encoded::Protobuf(envelope) = Encoded::of(value)? {
        protobuf::check(&envelope)?;
    }
    decode_metadata(value)
}

/// Returns whether a value may be an object. It looks for a marker and parses nothing.
pub(crate) fn may_be_object(value: &[u8]) -> bool {
    let is_document = value.starts_with(b"{") || value.starts_with(b"\xd9\xd9\xf7");
    value.starts_with(b"k8s\0")
        || value.starts_with(encryption::PREFIX)
        || (is_document && memchr::memmem::find(value, b"apiVersion").is_some())
}

/// Kubernetes' strings are UTF-8. Go's JSON encoder replaces other bytes in the same way.
fn text(bytes: &[u8]) -> Value {
    String::from_utf8_lossy(bytes).into()
}

fn base64(bytes: &[u8]) -> String {
    base64::Engine::encode(&base64::engine::general_purpose::STANDARD, bytes)
}
