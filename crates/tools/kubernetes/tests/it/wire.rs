//! Writes protobuf values for tests.

pub(crate) fn varint(mut number: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    while number >= 0x80 {
        bytes.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    bytes.push(number.to_le_bytes()[0]);
    bytes
}

pub(crate) fn integer(field: u64, number: i64) -> Vec<u8> {
    [varint(field << 3), varint(number.cast_unsigned())].concat()
}

pub(crate) fn bytes(field: u64, content: impl AsRef<[u8]>) -> Vec<u8> {
    let content = content.as_ref();
    [&varint(field << 3 | 2), &varint(content.len() as u64), content].concat()
}

pub(crate) fn message(field: u64, fields: &[Vec<u8>]) -> Vec<u8> {
    bytes(field, fields.concat())
}

/// Returns a stored value.
pub(crate) fn stored(api_version: &str, kind: &str, fields: &[Vec<u8>]) -> Vec<u8> {
    let type_meta = message(1, &[bytes(1, api_version), bytes(2, kind)]);
    [b"k8s\0".to_vec(), type_meta, message(2, fields), bytes(3, ""), bytes(4, "")].concat()
}

/// Returns the metadata field of an object in the namespace `shop`.
pub(crate) fn metadata(name: &str) -> Vec<u8> {
    message(1, &[bytes(1, name), bytes(2, ""), bytes(3, "shop"), integer(7, 0)])
}
