//! Reads a message from JSON as the gateway of etcd 3.6 and later does, which uses Go's `protojson`.
//!
//! | value | accepted |
//! |---|---|
//! | field | its name, or that in camel case, but only once; unknown fields and `null` are ignored |
//! | oneof | one member that is not `null` |
//! | bytes | standard or URL-safe base64, with full padding or none |
//! | integer | a JSON number with an integer value, also in a string: `10`, `"1e1"`, `10.0`, but not `"+10"` |
//! | enum | its exact name, or an integer outside a string; unknown names are ignored |
//!
//! The reader works on the text, because a parsed tree has lost repeated names and the digits of large numbers.
//!
//! Source: google.golang.org/protobuf 1.36, `encoding/protojson/decode.go`, with `DiscardUnknown`.

mod scalar;
mod tokens;

use prost_reflect::{
    DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, OneofDescriptor, Value,
};
use serde::de::IgnoredAny;
use serde_json::Deserializer;

use tokens::{Token, Tokens};

/// The deepest nesting of messages, which bounds the stack. prost decodes nothing deeper.
const DEPTH_MAX: usize = 100;

/// Splits a body into the texts of its JSON values, and checks their syntax.
pub(super) fn values(body: &[u8]) -> impl Iterator<Item = serde_json::Result<&[u8]>> {
    let mut stream = Deserializer::from_slice(body).into_iter::<IgnoredAny>();
    std::iter::from_fn(move || {
        let start = stream.byte_offset();
        Some(stream.next()?.map(|_| body[start..stream.byte_offset()].trim_ascii_start()))
    })
}

/// Converts one of the [`values`] to a message, or returns etcd's error text.
pub(super) fn message(kind: &MessageDescriptor, json: &[u8]) -> Result<DynamicMessage, String> {
    let mut tokens = Tokens::new(json);
    let first = tokens.read()?;
    object(kind, &first, &mut tokens, DEPTH_MAX)
}

fn object(
    kind: &MessageDescriptor,
    first: &Token<'_>,
    tokens: &mut Tokens<'_>,
    depth: usize,
) -> Result<DynamicMessage, String> {
    let depth = depth.checked_sub(1).ok_or("proto: exceeded max recursion depth")?;
    first.require("{")?;
    let (mut message, mut seen) = (DynamicMessage::new(kind.clone()), Seen::default());
    while let Some(name) = tokens.read_before("}")? {
        let Some(field) = field_named(kind, &name) else {
            tokens.skip_value()?;
            continue;
        };
        seen.add_field(&field, &name)?;
        let first = tokens.read()?;
        if first.text == "null" {
            continue;
        }
        seen.add_oneof(&field, &name)?;
        let read = if field.is_list() { list } else { single };
        if let Some(value) = read(&field, &first, tokens, depth)? {
            message.set_field(&field, value);
        }
    }
    Ok(message)
}

fn field_named(kind: &MessageDescriptor, name: &Token<'_>) -> Option<FieldDescriptor> {
    let name = name.string.as_deref()?;
    kind.get_field_by_json_name(name).or_else(|| kind.get_field_by_name(name))
}

fn list(
    field: &FieldDescriptor,
    first: &Token<'_>,
    tokens: &mut Tokens<'_>,
    depth: usize,
) -> Result<Option<Value>, String> {
    first.require("[")?;
    let mut items = Vec::new();
    while let Some(first) = tokens.read_before("]")? {
        items.extend(single(field, &first, tokens, depth)?);
    }
    Ok(Some(Value::List(items)))
}

/// Reads a value or a list item. Returns `None` for an unknown enum name.
fn single(
    field: &FieldDescriptor,
    first: &Token<'_>,
    tokens: &mut Tokens<'_>,
    depth: usize,
) -> Result<Option<Value>, String> {
    match (field.kind(), &first.string) {
        (Kind::Message(kind), _) => Ok(Some(Value::Message(object(&kind, first, tokens, depth)?))),
        (Kind::Enum(kind), Some(name)) => {
            Ok(kind.get_value_by_name(name).map(|value| Value::EnumNumber(value.number())))
        }
        _ => scalar::read(field, first).map(Some),
    }
}

/// The fields and oneofs that an object has named so far.
#[derive(Default)]
struct Seen {
    fields: Vec<u32>,
    oneofs: Vec<OneofDescriptor>,
}

impl Seen {
    fn add_field(&mut self, field: &FieldDescriptor, name: &Token<'_>) -> Result<(), String> {
        if self.fields.contains(&field.number()) {
            return Err(name.error(&format!("duplicate field {}", name.text)));
        }
        self.fields.push(field.number());
        Ok(())
    }

    fn add_oneof(&mut self, field: &FieldDescriptor, name: &Token<'_>) -> Result<(), String> {
        let Some(oneof) = field.containing_oneof() else { return Ok(()) };
        if self.oneofs.contains(&oneof) {
            let (member, oneof) = (name.text, oneof.full_name());
            return Err(
                name.error(&format!("error parsing {member}, oneof {oneof} is already set"))
            );
        }
        self.oneofs.push(oneof);
        Ok(())
    }
}
