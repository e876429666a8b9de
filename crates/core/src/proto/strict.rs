//! Checks whether etcd's decoder (gogo/protobuf) accepts a message, and reproduces its error if not.
//!
//! The exact error matters. A truncated message gives Go's `unexpected EOF`, which etcd's WAL treats as a torn write
//! and repairs. Any other error stops the server.
//!
//! Source: the code that gogo/protobuf 1.3 generates (`Unmarshal`, `skip`).

pub use super::generated::shapes::*;

/// A field's expected encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wire {
    /// A number.
    Varint,
    /// Bytes, or a message whose fields are not checked.
    Bytes,
    /// A message.
    Message(&'static Shape),
}

/// A message's schema: its Go name, and each field's number, encoding and Go name.
#[derive(Debug, PartialEq, Eq)]
pub struct Shape {
    pub(crate) name: &'static str,
    pub(crate) fields: &'static [(u32, Wire, &'static str)],
}

/// Why a message was rejected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Refused {
    /// Go's `io.ErrUnexpectedEOF`.
    UnexpectedEof,
    /// Any other error, with gogo's message.
    Other(String),
}

impl Refused {
    /// The error message.
    pub fn message(&self) -> &str {
        match self {
            Refused::UnexpectedEof => "unexpected EOF",
            Refused::Other(message) => message,
        }
    }
}

use Wire::{Bytes, Message, Varint};

/// Decodes a message as the generated code does, and discards the result.
pub fn check(shape: &Shape, message: &[u8]) -> Result<(), Refused> {
    let mut at = 0;
    while at < message.len() {
        let start = at;
        let key = varint(message, &mut at)?;
        let (number, wire) = (key >> 3, key & 7);
        // Go stores the field number as an `int32`.
        let number = i32::from_le_bytes(low_bytes(number));
        if wire == 4 {
            return Err(other(shape, "wiretype end group for non-group"));
        }
        if number <= 0 {
            return Err(other(shape, &format!("illegal tag {number} (wire type {wire})")));
        }
        let known = shape.fields.iter().find(|field| i64::from(field.0) == i64::from(number));
        if let Some((_, expected, name)) = known {
            field(*expected, name, wire, message, &mut at)?;
        } else {
            at = start;
            skip(message, &mut at)?;
        }
    }
    Ok(())
}

fn field(
    expected: Wire,
    name: &str,
    wire: u64,
    message: &[u8],
    at: &mut usize,
) -> Result<(), Refused> {
    let is_right = match expected {
        Varint => wire == 0,
        Bytes | Message(_) => wire == 2,
    };
    if !is_right {
        return Err(Refused::Other(format!("proto: wrong wireType = {wire} for field {name}")));
    }
    match expected {
        Varint => varint(message, at).map(|_| ()),
        Bytes => bytes(message, at).map(|_| ()),
        Message(shape) => check(shape, bytes(message, at)?),
    }
}

fn bytes<'a>(message: &'a [u8], at: &mut usize) -> Result<&'a [u8], Refused> {
    let length = varint(message, at)?;
    // Go's length is a signed number.
    if i64::try_from(length).is_err() {
        return Err(Refused::Other("proto: negative length found during unmarshaling".into()));
    }
    let end = usize::try_from(length).ok().and_then(|length| at.checked_add(length));
    let end = end.filter(|end| *end <= message.len()).ok_or(Refused::UnexpectedEof)?;
    let content = &message[*at..end];
    *at = end;
    Ok(content)
}

/// Skips an unknown field, including groups.
fn skip(message: &[u8], at: &mut usize) -> Result<(), Refused> {
    let mut depth = 0_usize;
    loop {
        match varint(message, at)? & 7 {
            0 => varint(message, at).map(|_| ())?,
            1 => advance(message, at, 8)?,
            2 => bytes(message, at).map(|_| ())?,
            3 => depth += 1,
            4 if depth == 0 => {
                return Err(Refused::Other("proto: unexpected end of group".into()));
            }
            4 => depth -= 1,
            5 => advance(message, at, 4)?,
            wire => return Err(Refused::Other(format!("proto: illegal wireType {wire}"))),
        }
        if depth == 0 {
            return Ok(());
        }
    }
}

fn advance(message: &[u8], at: &mut usize, bytes: usize) -> Result<(), Refused> {
    *at += bytes;
    if *at > message.len() { Err(Refused::UnexpectedEof) } else { Ok(()) }
}

fn varint(message: &[u8], at: &mut usize) -> Result<u64, Refused> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let byte = *message.get(*at).ok_or(Refused::UnexpectedEof)?;
        *at += 1;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Ok(value);
        }
    }
    Err(Refused::Other("proto: integer overflow".into()))
}

fn other(shape: &Shape, message: &str) -> Refused {
    Refused::Other(format!("proto: {}: {message}", shape.name))
}

fn low_bytes(number: u64) -> [u8; 4] {
    let bytes = number.to_le_bytes();
    [bytes[0], bytes[1], bytes[2], bytes[3]]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_have_gogos_words() {
        let message = |bytes: &[u8]| match check(&RECORD, bytes) {
            Ok(()) => "taken".to_string(),
            Err(refused) => refused.message().to_string(),
        };
        assert_eq!(message(&[8, 4, 16, 0]), "taken", "a crc record");
        assert_eq!(
            message(&[8, 4, 16, 0, 0x7d, 1, 2, 3, 4]),
            "taken",
            "an unknown field is skipped"
        );
        assert_eq!(message(&[8]), "unexpected EOF", "cut in a field");
        assert_eq!(message(&[0x1a, 9, 1]), "unexpected EOF", "data that is too long");
        assert_eq!(message(&[0x0a, 0]), "proto: wrong wireType = 2 for field Type", "another type");
        assert_eq!(message(&[0, 0]), "proto: Record: illegal tag 0 (wire type 0)", "no field");
        assert_eq!(message(&[0x0c]), "proto: Record: wiretype end group for non-group", "a group");
        assert_eq!(message(&[0xff; 11]), "proto: integer overflow", "too long a number");
        assert_eq!(message(&[0x7f, 0]), "proto: illegal wireType 7", "no wire type");
    }
}
