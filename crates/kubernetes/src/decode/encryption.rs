//! Reads the prefix of a value that is encrypted at rest: `k8s:enc:PROVIDER:VERSION:KEY:`, then the ciphertext.

use phrase::Say;
use serde::{Deserialize, Serialize};

pub(super) const PREFIX: &[u8] = b"k8s:enc:";
/// The longest prefix that is read.
const PREFIX_BYTES_MAX: usize = 256;

/// The provider and key of an `EncryptionConfiguration` that encrypted a value.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Say)]
#[say("{provider}, {key_name}")]
pub struct Encryption {
    /// `aescbc`, `aesgcm`, `secretbox`, `kms v1` or `kms v2`.
    pub provider: String,
    /// The name of the key. For KMS, the name of the plugin.
    pub key_name: String,
}

impl Encryption {
    /// Returns `None` if the value is not encrypted.
    pub fn of(value: &[u8]) -> Option<Encryption> {
        let rest = value.strip_prefix(PREFIX)?;
        let mut parts = rest[..rest.len().min(PREFIX_BYTES_MAX)].splitn(3, |byte| *byte == b':');
        let (provider, version) = (str::from_utf8(parts.next()?).ok()?, parts.next()?);
        let name = parts.next()?;
        let provider = match provider {
            "kms" => format!("kms {}", str::from_utf8(version).ok()?),
            other => other.to_owned(),
        };
        Some(Encryption { provider, key_name: str::from_utf8(key_name(name)?).ok()?.to_owned() })
    }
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
    fn an_incomplete_prefix_is_not_encryption() {
        for value in [&b"k8s:enc:"[..], b"k8s:enc:aescbc:v1:key1", b"k8s\0", b"k8s:enc:\xff:v1:k:"]
        {
            assert_eq!(read(value), None);
        }
    }
}
