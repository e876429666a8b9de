//! Shows protobuf fields that have no schema, under their number: `#17`.
//!
//! The wire format does not distinguish text from a nested message. Printable UTF-8 is shown as text, bytes that parse
//! as a message are shown as a message, and anything else as `base64:…`. A field that occurs twice becomes a list.

use serde_json::{Map, Value};

use super::budget::Budget;
use super::wire::{Content, fields};
use super::{DEPTH_MAX, DecodeError, base64};

/// Adds one field to a message at a nesting depth.
pub(super) fn add(
    number: u32,
    content: Content<'_>,
    into: &mut Map<String, Value>,
    budget: &mut Budget,
    depth: usize,
) -> Result<(), DecodeError> {
    budget.spend(depth)?;
    let value = match content {
        Content::Varint(number) => number.cast_signed().into(),
        Content::Delimited(bytes) => delimited(bytes, budget, depth + 1)?,
        Content::Fixed(bytes) => opaque(bytes),
    };
    let slot = into.entry(format!("#{number}")).or_insert(Value::Null);
    if let Value::Array(items) = slot {
        items.push(value);
    } else {
        *slot = if slot.is_null() { value } else { vec![slot.take(), value].into() };
    }
    Ok(())
}

fn delimited(bytes: &[u8], budget: &mut Budget, depth: usize) -> Result<Value, DecodeError> {
    let text = str::from_utf8(bytes).ok();
    let is_text = |allowed: &[char]| {
        text.filter(|text| !text.chars().any(|one| one.is_control() && !allowed.contains(&one)))
    };
    // A newline is also the tag of field 1, so text with newlines comes after messages.
    if let Some(line) = is_text(&[]) {
        return Ok(line.into());
    }
    if depth >= DEPTH_MAX || fields(bytes).any(|field| field.is_err()) {
        return Ok(is_text(&['\n', '\r', '\t']).map_or_else(|| opaque(bytes), Value::from));
    }
    let mut found = Map::new();
    for (number, content) in fields(bytes).flatten() {
        add(number, content, &mut found, budget, depth)?;
    }
    Ok(found.into())
}

fn opaque(bytes: &[u8]) -> Value {
    format!("base64:{}", base64(bytes)).into()
}
