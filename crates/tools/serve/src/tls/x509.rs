//! Reads the fields of certificates and revocation lists that rustls does not expose. It verifies nothing.
//!
//! Source: RFC 5280, sections 4.1 and 5.1.

#![expect(
    clippy::redundant_closure_for_method_calls,
    reason = "yasna's callbacks must accept any lifetime"
)]

use yasna::models::TaggedDerValue;
use yasna::tags::{TAG_BMPSTRING, TAG_INTEGER, TAG_SEQUENCE, TAG_TELETEXSTRING};
use yasna::{BERReader, Tag};

/// The object identifier 2.5.4.3.
const COMMON_NAME: &[u8] = &[0x55, 4, 3];

/// Some fields of a certificate.
pub(super) struct Certificate {
    pub(super) serial: Vec<u8>,
    /// The subject's Common Name, or an empty string. Like Go, this takes the last of several.
    pub(super) common_name: String,
    /// The encoded `SubjectPublicKeyInfo`.
    pub(super) public_key: Vec<u8>,
}

impl Certificate {
    pub(super) fn parse(der: &[u8]) -> Option<Certificate> {
        let mut fields = signed_fields(der)?;
        // Version 1 omits the version.
        fields.retain(|field| field.tag() != Tag::context(0));
        let [serial, _algorithm, _issuer, _validity, subject, key, ..] = &fields[..] else {
            return None;
        };
        Some(Certificate {
            serial: serial.value().to_vec(),
            common_name: common_name(subject)?,
            public_key: encoded(key),
        })
    }
}

fn common_name(subject: &TaggedDerValue) -> Option<String> {
    let mut name = String::new();
    for set in items(subject)? {
        for attribute in items(&set)? {
            let [kind, value] = &items(&attribute)?[..] else { return None };
            if kind.value() == COMMON_NAME {
                name = text(value)?;
            }
        }
    }
    Some(name)
}

fn text(value: &TaggedDerValue) -> Option<String> {
    match value.tag() {
        TAG_BMPSTRING => yasna::parse_der(&encoded(value), |reader| reader.read_bmp_string()).ok(),
        TAG_TELETEXSTRING => Some(value.value().iter().copied().map(char::from).collect()),
        _ => String::from_utf8(value.value().to_vec()).ok(),
    }
}

/// Returns the serial numbers in a certificate revocation list.
pub(super) fn revoked_serials(der: &[u8]) -> Option<Vec<Vec<u8>>> {
    let fields = signed_fields(der)?;
    let mut fields = fields.iter().skip_while(|field| field.tag() == TAG_INTEGER);
    // The algorithm and the issuer precede the time of issue. A certificate has a sequence in its place.
    fields.nth(2).filter(|time| time.tag() != TAG_SEQUENCE)?;
    let Some(entries) = fields.find(|field| field.tag() == TAG_SEQUENCE) else {
        return Some(Vec::new());
    };
    items(entries)?.iter().map(|entry| Some(items(entry)?.first()?.value().to_vec())).collect()
}

/// Returns the fields of the signed part, which comes first in both formats.
fn signed_fields(der: &[u8]) -> Option<Vec<TaggedDerValue>> {
    let whole = yasna::parse_der(der, |reader| reader.read_tagged_der()).ok()?;
    items(items(&whole)?.first()?)
}

/// Returns the items of a sequence or set.
fn items(value: &TaggedDerValue) -> Option<Vec<TaggedDerValue>> {
    let read = |reader: BERReader<'_, '_>| {
        reader.read_tagged_implicit(value.tag(), |reader| {
            reader.collect_sequence_of(|item| item.read_tagged_der())
        })
    };
    yasna::parse_der(&encoded(value), read).ok()
}

fn encoded(value: &TaggedDerValue) -> Vec<u8> {
    yasna::construct_der(|writer| writer.write_tagged_der(value))
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, DnValue, KeyPair, PublicKeyData as _};

    use super::*;

    fn issue(name: DnValue, key: &KeyPair) -> Vec<u8> {
        let mut params = CertificateParams::default();
        params.serial_number = Some(7.into());
        params.distinguished_name.push(DnType::CommonName, name);
        params.distinguished_name.push(DnType::OrganizationName, "other");
        params.self_signed(key).unwrap().der().to_vec()
    }

    #[test]
    fn a_common_name_is_read_in_every_encoding() {
        let key = KeyPair::generate().unwrap();
        for (name, expected) in [
            (DnValue::Utf8String("名字".to_owned()), "名字"),
            (DnValue::BmpString("名字".try_into().unwrap()), "名字"),
            (DnValue::PrintableString("root".try_into().unwrap()), "root"),
            (DnValue::TeletexString("root".try_into().unwrap()), "root"),
        ] {
            let Certificate { serial, common_name, public_key } =
                Certificate::parse(&issue(name, &key)).unwrap();
            assert_eq!((&serial[..], &common_name[..]), (&[7][..], expected));
            assert_eq!(public_key, key.subject_public_key_info());
        }
    }

    #[test]
    fn damage_causes_no_panic() {
        let intact = issue("root".into(), &KeyPair::generate().unwrap());
        assert_eq!(revoked_serials(&intact), None);
        for at in 0..intact.len() {
            assert!(Certificate::parse(&intact[..at]).is_none(), "cut at {at}");
            for mask in [0x01, 0x20, 0x80, 0xff] {
                let mut damaged = intact.clone();
                damaged[at] ^= mask;
                drop((Certificate::parse(&damaged), revoked_serials(&damaged)));
            }
        }
    }
}
