//! Converts CBOR to JSON by the rules of Kubernetes' serializer.
//!
//! That serializer writes strings as byte strings. Binary data has tag 22, which asks for base64 in JSON.

use minicbor::Decoder;
use minicbor::data::Type;
use serde_json::{Map, Value};

use super::budget::Budget;
use super::{DecodeError, base64, text};

const EXPECTED_BASE64: u64 = 22;

/// Decodes the one item that follows the self-described tag.
pub(super) fn value(bytes: &[u8]) -> Result<Value, DecodeError> {
    let mut reader = Reader { decoder: Decoder::new(bytes), budget: Budget::default() };
    let value = reader.item(0)?;
    if reader.decoder.position() < bytes.len() {
        return Err(DecodeError::Cbor("extraneous data after the object".into()));
    }
    Ok(value)
}

impl From<minicbor::decode::Error> for DecodeError {
    fn from(error: minicbor::decode::Error) -> DecodeError {
        DecodeError::Cbor(error.to_string())
    }
}

struct Reader<'a> {
    decoder: Decoder<'a>,
    budget: Budget,
}

impl Reader<'_> {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other types are integers or errors")]
    fn item(&mut self, depth: usize) -> Result<Value, DecodeError> {
        self.budget.spend(depth)?;
        let decoder = &mut self.decoder;
        Ok(match decoder.datatype()? {
            Type::Null => decoder.null().map(|()| Value::Null)?,
            Type::Bool => decoder.bool()?.into(),
            Type::F16 => self.half_float()?,
            Type::F32 | Type::F64 => decoder.f64()?.into(),
            Type::String => decoder.str()?.into(),
            Type::Bytes => text(decoder.bytes()?),
            Type::Tag => match decoder.tag()?.as_u64() {
                EXPECTED_BASE64 => base64(decoder.bytes()?).into(),
                _ => self.item(depth + 1)?,
            },
            Type::Array | Type::ArrayIndef => self.array(depth + 1)?,
            Type::Map | Type::MapIndef => self.map(depth + 1)?,
            _ => decoder.i64()?.into(),
        })
    }

    /// Reads an IEEE 754 binary16. The library would need two more crates for it, one of them a procedural macro.
    fn half_float(&mut self) -> Result<Value, DecodeError> {
        let start = self.decoder.position() + 1;
        self.decoder.skip()?;
        let bytes = self.decoder.input().get(start..).and_then(<[u8]>::first_chunk);
        let bits = u16::from_be_bytes(*bytes.ok_or_else(minicbor::decode::Error::end_of_input)?);
        let (exponent, fraction) = (i32::from(bits >> 10 & 0x1f), f64::from(bits & 0x3ff));
        let magnitude = match exponent {
            0 => fraction * 2_f64.powi(-24),
            31 => f64::NAN,
            _ => (1024.0 + fraction) * 2_f64.powi(exponent - 25),
        };
        Ok(if bits >> 15 == 0 { magnitude } else { -magnitude }.into())
    }

    fn array(&mut self, depth: usize) -> Result<Value, DecodeError> {
        let (mut left, mut items) = (self.decoder.array()?, Vec::new());
        while self.has_next(&mut left)? {
            items.push(self.item(depth)?);
        }
        Ok(items.into())
    }

    fn map(&mut self, depth: usize) -> Result<Value, DecodeError> {
        let (mut left, mut fields) = (self.decoder.map()?, Map::new());
        while self.has_next(&mut left)? {
            let Value::String(name) = self.item(depth)? else {
                return Err(DecodeError::Cbor("a map key is not a string".into()));
            };
            fields.insert(name, self.item(depth)?);
        }
        Ok(fields.into())
    }

    /// `left` is `None` in a collection that ends with a break byte.
    fn has_next(&mut self, left: &mut Option<u64>) -> Result<bool, DecodeError> {
        if let Some(count) = left {
            return Ok(count.checked_sub(1).map(|fewer| *count = fewer).is_some());
        }
        let is_end = self.decoder.datatype()? == Type::Break;
        self.decoder.set_position(self.decoder.position() + usize::from(is_end));
        Ok(!is_end)
    }
}
