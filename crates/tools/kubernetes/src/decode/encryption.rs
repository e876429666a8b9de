//! Reads the prefix of a value that is encrypted at rest: `k8s:enc:PROVIDER:VERSION:KEY:`, then the ciphertext.

use std::fmt;

use phrase::{Phrase, Say, say};
use serde::{Deserialize, Serialize};

use super::wire::{Content, fields};

pub(super) const PREFIX: &[u8] = b"k8s:enc:";
/// The longest prefix that is read.
const PREFIX_BYTES_MAX: usize = 256;
/// The API server rejects a longer key ID.
const KEY_ID_BYTES_MAX: usize = 1024;

/// The provider and key of an `EncryptionConfiguration` that encrypted a value.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Encryption {
    /// `aescbc`, `aesgcm`, `secretbox`, `kms v1` or `kms v2`.
    pub provider: String,
    /// The name of the key. For KMS, the name of the plugin.
    pub key_name: String,
    /// For KMS v2, the ID of the key in the KMS.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_id: Option<String>,
}

impl Encryption {
    /// Returns `None` if the value is not encrypted.
    pub fn of(value: &[u8]) -> Option<Encryption> {
        let rest = value.strip_prefix(PREFIX)?;
        let mut parts = rest[..rest.len().min(PREFIX_BYTES_MAX)].splitn(3, |byte| *byte == b':');
        let (provider, version) = (str::from_utf8(parts.next()?).ok()?, parts.next()?);
        let name = key_name(parts.next()?)?;
        let payload = &rest[provider.len() + version.len() + name.len() + 3..];
        let provider = match provider {
            "kms" => format!("kms {}", str::from_utf8(version).ok()?),
            other => other.to_owned(),
        };
        let key_id = (provider == "kms v2").then(|| key_id(payload)).flatten();
        Some(Encryption { provider, key_name: str::from_utf8(name).ok()?.to_owned(), key_id })
    }

    /// Returns whether the key is in an outside service, and not in the `EncryptionConfiguration`.
    pub fn is_kms(&self) -> bool {
        self.provider.starts_with("kms")
    }
}

impl Say for Encryption {
    fn say(&self) -> Phrase {
        let Encryption { provider, key_name, key_id } = self;
        match key_id {
            Some(key_id) => say!("{provider}, {key_name}, key ID {key_id}"),
            None => say!("{provider}, {key_name}"),
        }
    }
}

impl fmt::Display for Encryption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.say().fmt(f)
    }
}

/// Reads field 2 of KMS v2's `EncryptedObject`.
fn key_id(payload: &[u8]) -> Option<String> {
    let (_, Content::Delimited(id)) = fields(payload).flatten().find(|field| field.0 == 2)? else {
        return None;
    };
    str::from_utf8(id).ok().filter(|id| id.len() <= KEY_ID_BYTES_MAX).map(String::from)
}

/// Returns the name in front of the ciphertext.
///
/// The name ends at a colon. k3s appends an RFC 3339 time to its names, and the colons of that time belong to the name.
/// Taking any other printable bytes would sometimes take ciphertext.
fn key_name(rest: &[u8]) -> Option<&[u8]> {
    let mut end = rest.iter().position(|byte| *byte == b':')?;
    let is_time = fits(&rest[end.saturating_sub(3)..], b"T00:00:00");
    if is_time {
        end += [&b":00:00Z:"[..], b":00:00+00:00:", b":00:00-00:00:"]
            .iter()
            .find(|form| fits(&rest[end..], form))
            .map_or(0, |form| form.len() - 1);
    }
    Some(&rest[..end])
}

/// Returns whether `bytes` start with `form`, in which `0` is any digit.
fn fits(bytes: &[u8], form: &[u8]) -> bool {
    let is_same =
        |(byte, wanted): (&u8, &u8)| byte == wanted || (*wanted == b'0' && byte.is_ascii_digit());
    bytes.len() >= form.len() && bytes.iter().zip(form).all(is_same)
}

#[cfg(test)]
mod tests {
    use super::Encryption;

    fn read(value: &[u8]) -> Option<String> {
        Encryption::of(value).map(|found| format!("{}/{}", found.provider, found.key_name))
    }

    #[test]
    fn the_key_name_ends_where_the_ciphertext_starts() {
        assert_eq!(read(b"k8s:enc:aescbc:v1:key1:ab:\xff\x00").unwrap(), "aescbc/key1");
        assert_eq!(read(b"k8s:enc:kms:v2:vault:\n\x20").unwrap(), "kms v2/vault");
        for time in ["2026-01-02T03:04:05Z", "2026-01-02T03:04:05-08:00"] {
            let value = format!("k8s:enc:aescbc:v1:aescbckey-{time}:12:34:");
            assert_eq!(read(value.as_bytes()).unwrap(), format!("aescbc/aescbckey-{time}"));
        }
    }

    #[test]
    fn kms_values_of_one_plugin_differ_by_their_key_id() {
        let named = |value: &[u8]| Encryption::of(value).unwrap().to_string();
        let value = b"k8s:enc:kms:v2:vault:\n\x02\xff:\x12\x05arn:7\x1a\x01\xff";
        assert_eq!(named(value), "kms v2, vault, key ID arn:7");
        assert_eq!(named(b"k8s:enc:kms:v1:vault:\x12\x01a"), "kms v1, vault");
    }

    #[test]
    fn an_incomplete_prefix_is_not_encryption() {
        for value in [&b"k8s:enc:"[..], b"k8s:enc:aescbc:v1:key1", b"k8s\0", b"k8s:enc:\xff:v1:k:"]
        {
            assert_eq!(read(value), None);
        }
    }
}
