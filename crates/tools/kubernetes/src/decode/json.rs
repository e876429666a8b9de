//! Parses JSON within the limits of the decoder.

use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};

use super::DecodeError;
use super::budget::Budget;
use crate::Object;

/// Parses a whole value.
pub(super) fn value(text: &[u8]) -> Result<Value, DecodeError> {
    within(text, &mut Budget::default(), 0)
}

/// Parses JSON that is embedded in a value at a nesting depth.
pub(super) fn within(text: &[u8], budget: &mut Budget, depth: usize) -> Result<Value, DecodeError> {
    measure(text, budget, depth)?;
    serde_json::from_slice(text).map_err(|error| invalid(&error))
}

/// The fields that every object has. The parser skips all others.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Head<Metadata> {
    api_version: Option<String>,
    kind: Option<String>,
    metadata: Option<Metadata>,
}

/// Parses only `apiVersion`, `kind` and `metadata`.
pub(super) fn metadata(text: &[u8]) -> Result<Value, DecodeError> {
    measure(text, &mut Budget::default(), 0)?;
    let Some(head) = head::<Value>(text)? else { return value(text) };
    Ok(json!({ "apiVersion": head.api_version, "kind": head.kind, "metadata": head.metadata }))
}

/// Checks the syntax, and returns an object with only `apiVersion` and `kind`.
pub(super) fn check(text: &[u8]) -> Result<Object, DecodeError> {
    let fields = match head::<IgnoredAny>(text)? {
        Some(head) => json!({ "apiVersion": head.api_version, "kind": head.kind }),
        None => value(text)?,
    };
    Object::new(fields, false)
}

/// Returns `None` if a field has another type, or occurs twice. The API server accepts the latter, and takes the last.
fn head<Metadata: DeserializeOwned>(text: &[u8]) -> Result<Option<Head<Metadata>>, DecodeError> {
    match serde_json::from_slice(text) {
        Err(error) if error.is_data() => Ok(None),
        parsed => parsed.map(Some).map_err(|error| invalid(&error)),
    }
}

/// Charges the budget for every field and item, before the parser allocates them.
fn measure(text: &[u8], budget: &mut Budget, mut depth: usize) -> Result<(), DecodeError> {
    let mut rest = text;
    while let Some(byte) = rest.split_off_first() {
        match byte {
            b'"' => rest = after_string(rest),
            b'{' | b'[' => {
                depth += 1;
                budget.spend(depth)?;
            }
            b'}' | b']' => depth = depth.saturating_sub(1),
            b',' => budget.spend(depth)?,
            _ => {}
        }
    }
    Ok(())
}

fn after_string(mut rest: &[u8]) -> &[u8] {
    while let Some(at) = memchr::memchr2(b'"', b'\\', rest) {
        if rest[at] == b'"' {
            return &rest[at + 1..];
        }
        rest = rest.get(at + 2..).unwrap_or_default();
    }
    &[]
}

fn invalid(error: &serde_json::Error) -> DecodeError {
    DecodeError::Json(error.to_string())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn floats_keep_their_last_digit_and_nothing_else_changes() {
        let text = br#"{"z":[2.638344616030823e-256,7,-0.5,true],"1.5":"a\" 2.5","a":1E+2}"#;
        let expected = json!({ "z": [2.638_344_616_030_823e-256, 7, -0.5, true], "1.5": "a\" 2.5", "a": 100.0 });
        assert_eq!(super::value(text).unwrap(), expected);
    }
}
