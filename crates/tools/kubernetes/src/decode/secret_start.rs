//! Recognizes the start of a clear-text Secret in raw bytes. The rest of the value may be cut off or overwritten.

use super::wire::{Content, fields, varint};

const PROTOBUF: &[u8] = b"k8s\0\n\x0c\n\x02v1\x12\x06Secret\x12";
/// How a Secret starts in protobuf and in JSON.
pub(crate) const MARKERS: [&[u8]; 2] = [PROTOBUF, br#"{"kind":"Secret","apiVersion":"v1","#];

/// Returns `NAMESPACE/NAME` for bytes that start with a marker. A part that is unreadable is `?`.
pub(crate) fn path(bytes: &[u8]) -> String {
    let [namespace, name] = match bytes.strip_prefix(PROTOBUF) {
        Some(rest) => [3, 1].map(|number| in_protobuf(rest, number)),
        None => [&br#""namespace":""#[..], br#""name":""#].map(|field| in_json(bytes, field)),
    };
    format!("{}/{}", as_name(namespace), as_name(name))
}

/// Skips the lengths of the object and of its metadata, which may reach beyond the bytes.
fn in_protobuf(mut rest: &[u8], number: u32) -> Option<&[u8]> {
    varint(&mut rest)?;
    rest = rest.strip_prefix(b"\n")?;
    varint(&mut rest)?;
    match fields(rest).flatten().take(3).find(|field| field.0 == number)?.1 {
        Content::Delimited(text) => Some(text),
        Content::Varint(_) | Content::Fixed(_) => None,
    }
}

fn in_json<'a>(bytes: &'a [u8], field: &[u8]) -> Option<&'a [u8]> {
    let rest = &bytes[memchr::memmem::find(bytes, field)? + field.len()..];
    Some(&rest[..memchr::memchr(b'"', rest)?])
}

/// Anything but a valid name may be part of a value.
fn as_name(bytes: Option<&[u8]>) -> &str {
    let is_valid = |name: &&[u8]| {
        !name.is_empty()
            && name.iter().all(|it| matches!(it, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.'))
    };
    bytes.filter(is_valid).and_then(|name| str::from_utf8(name).ok()).unwrap_or("?")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secret_start_gives_the_name_of_a_value_that_is_cut_off() {
        let value = [PROTOBUF, b"\xff\x01\n\xc8\x01\n\x05login\x12\x00\x1a\x04shop\x22"].concat();
        assert_eq!(path(&value), "shop/login");
        assert_eq!(path(&value[..value.len() - 3]), "?/login");
        assert_eq!(path(&[PROTOBUF, b"\x09\n\x07\n\x05P4$$!"].concat()), "?/?");
        let json = [MARKERS[1], br#""metadata":{"name":"login","namespace":"shop","u"#].concat();
        assert_eq!(path(&json), "shop/login");
    }
}
