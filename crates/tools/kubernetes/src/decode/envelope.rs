//! Reads the envelope around a protobuf object (`runtime.Unknown`), which follows the four bytes `k8s\0`.
//!
//! ```text
//! 1 typeMeta { 1 apiVersion, 2 kind }   2 raw   3 contentEncoding   4 contentType
//! ```

use super::DecodeError;
use super::wire::{Content, fields};

#[derive(Debug, Default)]
pub(super) struct Envelope<'a> {
    pub(super) api_version: &'a str,
    pub(super) kind: &'a str,
    /// The encoded object.
    pub(super) raw: &'a [u8],
}

impl<'a> Envelope<'a> {
    pub(super) fn read(bytes: &'a [u8]) -> Result<Envelope<'a>, DecodeError> {
        Envelope::parse(bytes).ok_or_else(|| DecodeError::Protobuf("runtime.Unknown".into()))
    }

    fn parse(bytes: &'a [u8]) -> Option<Envelope<'a>> {
        let [type_meta, raw, _encoding, _content_type] = delimited(bytes)?;
        let [api_version, kind] = delimited(type_meta)?;
        let (api_version, kind) = (str::from_utf8(api_version).ok()?, str::from_utf8(kind).ok()?);
        (!api_version.is_empty() && !kind.is_empty()).then_some(Envelope { api_version, kind, raw })
    }
}

/// Returns the fields 1 to `N` of a message in which all of them are strings, bytes or messages.
fn delimited<const N: usize>(message: &[u8]) -> Option<[&[u8]; N]> {
    let mut found = [&[][..]; N];
    for field in fields(message) {
        let (number, content) = field.ok()?;
        if let Some(slot) = found.get_mut(number as usize - 1) {
            let Content::Delimited(bytes) = content else { return None };
            *slot = bytes;
        }
    }
    Some(found)
}
