//! Reads a message from JSON as the gateway of etcd 3.4 and 3.5 does, which uses Go's `jsonpb`.
//!
//! | value | accepted |
//! |---|---|
//! | field | its name, or that in camel case; unknown fields and `null` are ignored |
//! | bytes | standard base64 with padding, line breaks ignored; or an array of numbers |
//! | integer | digits, also in a string; no fraction or exponent |
//! | enum | its exact name, or any number |

use base64::engine::{GeneralPurpose, GeneralPurposeConfig};
use base64::{DecodeError, Engine as _, alphabet};
use prost_reflect::{DynamicMessage, EnumDescriptor, Kind, MessageDescriptor, Value};
use serde_json::Value as Json;

const BASE64: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_allow_trailing_bits(true),
);

/// Converts JSON to a message as `jsonpb` does, or returns etcd's error text.
pub(super) fn message(kind: &MessageDescriptor, json: &Json) -> Result<DynamicMessage, String> {
    let mut message = DynamicMessage::new(kind.clone());
    if json.is_null() {
        return Ok(message);
    }
    let object = json.as_object().ok_or_else(|| mismatch(json, "map[string]json.RawMessage"))?;
    for field in kind.fields() {
        let json = object.get(field.json_name()).or_else(|| object.get(field.name()));
        let Some(json) = json.filter(|json| !json.is_null()) else { continue };
        let value = if field.is_list() {
            let items = json.as_array().ok_or_else(|| mismatch(json, "[]json.RawMessage"))?;
            let items = items.iter().map(|item| value(&field.kind(), item));
            Value::List(items.collect::<Result<_, _>>()?)
        } else {
            value(&field.kind(), json)?
        };
        // In a oneof, the member with the highest number wins. A zero does not replace another member.
        if field.kind().as_message().is_some() || !value.is_default_for_field(&field) {
            message.set_field(&field, value);
        }
    }
    Ok(message)
}

#[expect(clippy::wildcard_enum_match_arm, reason = "requests have no fields of other types")]
fn value(kind: &Kind, json: &Json) -> Result<Value, String> {
    Ok(match kind {
        _ if json.is_null() => Value::default_value(kind),
        Kind::Message(kind) => Value::Message(message(kind, json)?),
        Kind::Enum(kind) => Value::EnumNumber(variant(kind, json)?),
        Kind::Bytes => Value::Bytes(bytes(json)?.into()),
        Kind::String => {
            Value::String(json.as_str().ok_or_else(|| mismatch(json, "string"))?.into())
        }
        Kind::Bool => Value::Bool(json.as_bool().ok_or_else(|| mismatch(json, "bool"))?),
        Kind::Int64 => Value::I64(quoted_integer(json, "int64")?),
        Kind::Uint64 => Value::U64(quoted_integer(json, "uint64")?),
        other => unreachable!("no request has a field of type {other:?}"),
    })
}

fn variant(kind: &EnumDescriptor, json: &Json) -> Result<i32, String> {
    let Json::String(name) = json else { return integer(json, "int32") };
    let unknown = || format!("unknown value {name:?} for enum {}", go_name(kind));
    kind.get_value_by_name(name).map(|value| value.number()).ok_or_else(unknown)
}

/// Go joins a nested enum to its message with an underscore.
fn go_name(kind: &EnumDescriptor) -> String {
    match kind.parent_message() {
        Some(parent) => format!("{}_{}", parent.full_name(), kind.name()),
        None => kind.full_name().to_owned(),
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other errors are about the length")]
fn bytes(json: &Json) -> Result<Vec<u8>, String> {
    if let Json::Array(items) = json {
        return items.iter().map(|item| integer(item, "uint8")).collect();
    }
    let text = json.as_str().ok_or_else(|| mismatch(json, "[]uint8"))?.replace(['\r', '\n'], "");
    BASE64.decode(&text).map_err(|error| {
        let at = match error {
            DecodeError::InvalidByte(at, _) => at,
            _ if text.ends_with('=') => text.len(),
            _ => text.len() / 4 * 4,
        };
        format!("illegal base64 data at input byte {at}")
    })
}

fn quoted_integer<T: TryFrom<i128>>(json: &Json, name: &str) -> Result<T, String> {
    let Json::String(text) = json else { return integer(json, name) };
    integer(&serde_json::from_str(text).map_err(|_| mismatch(json, name))?, name)
}

fn integer<T: TryFrom<i128>>(json: &Json, name: &str) -> Result<T, String> {
    let Json::Number(number) = json else { return Err(mismatch(json, name)) };
    let fitting = number.as_i128().and_then(|number| T::try_from(number).ok());
    fitting.ok_or_else(|| {
        format!("json: cannot unmarshal number {number} into Go value of type {name}")
    })
}

fn mismatch(json: &Json, wanted: &str) -> String {
    let found = match json {
        Json::Null => "null",
        Json::Bool(_) => "bool",
        Json::Number(_) => "number",
        Json::String(_) => "string",
        Json::Array(_) => "array",
        Json::Object(_) => "object",
    };
    format!("json: cannot unmarshal {found} into Go value of type {wanted}")
}
