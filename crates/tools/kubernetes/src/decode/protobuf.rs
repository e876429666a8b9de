//! Decodes a protobuf object with the table of built-in kinds.
//!
//! The result is the JSON that Go's encoder writes for the same object. A kind that is not in the table still gets its
//! metadata decoded. Every other unknown field is kept under its number.

use jiff::Timestamp;
use serde_json::{Map, Value};

use super::budget::Budget;
use super::envelope::Envelope;
use super::schema::{self, Field, IfEmpty, Message, Shape, Type};
use super::wire::{self, Content, DELIMITED, VARINT, fields};
use super::{DecodeError, base64, json, text, unknown};
use crate::Object;

type Fields = Map<String, Value>;

/// Decodes the whole object.
pub(super) fn object(envelope: &Envelope<'_>) -> Result<Object, DecodeError> {
    let mut decoder = Decoder::new(envelope, true);
    let fields = decoder.root(envelope)?;
    finish(envelope, fields, decoder.has_unknown_fields)
}

/// Decodes only the metadata.
pub(super) fn metadata(envelope: &Envelope<'_>) -> Result<Object, DecodeError> {
    let (mut decoder, mut found) = (Decoder::new(envelope, true), Fields::new());
    if let Some((1, content)) =
        fields(envelope.raw).next().transpose().map_err(|_| decoder.invalid())?
    {
        let result = decoder.field(schema::metadata_field(), content, &mut found);
        // Field 1 of an unknown kind may be something else.
        if schema::kind(envelope.api_version, envelope.kind).is_some() {
            result?;
        }
    }
    finish(envelope, found, false)
}

/// Walks the object as [`object`] does, without keeping anything.
pub(super) fn check(envelope: &Envelope<'_>) -> Result<(), DecodeError> {
    Decoder::new(envelope, false).root(envelope).map(drop)
}

fn finish(
    envelope: &Envelope<'_>,
    mut fields: Fields,
    has_unknown: bool,
) -> Result<Object, DecodeError> {
    fields.insert("apiVersion".into(), envelope.api_version.into());
    fields.insert("kind".into(), envelope.kind.into());
    Object::new(fields.into(), has_unknown)
}

struct Decoder<'a> {
    kind: &'a str,
    /// The names of the fields that are being decoded, outermost first.
    path: Vec<&'static str>,
    budget: Budget,
    /// False for a check, which does not allocate values.
    keeps_values: bool,
    has_unknown_fields: bool,
}

impl<'a> Decoder<'a> {
    fn new(envelope: &Envelope<'a>, keeps_values: bool) -> Decoder<'a> {
        let (path, budget) = (Vec::new(), Budget::default());
        Decoder { kind: envelope.kind, path, budget, keeps_values, has_unknown_fields: false }
    }

    fn root(&mut self, envelope: &Envelope<'_>) -> Result<Fields, DecodeError> {
        if let Some(kind) = schema::kind(envelope.api_version, envelope.kind) {
            return self.message(kind, envelope.raw);
        }
        let mut found = Fields::new();
        for next in fields(envelope.raw) {
            let (number, content) = next.map_err(|_| self.invalid())?;
            let is_metadata =
                number == 1 && self.field(schema::metadata_field(), content, &mut found).is_ok();
            self.path.clear();
            if !is_metadata {
                self.unknown(number, content, &mut found)?;
            }
        }
        Ok(found)
    }

    fn message(&mut self, message: &'static Message, bytes: &[u8]) -> Result<Fields, DecodeError> {
        let mut found = Fields::new();
        for next in fields(bytes) {
            let (number, content) = next.map_err(|_| self.invalid())?;
            match message.field(number) {
                Some(field) => self.field(field, content, &mut found)?,
                None => self.unknown(number, content, &mut found)?,
            }
        }
        let nullable =
            message.fields.iter().filter(|it| it.if_empty == IfEmpty::Null && !it.is_removed);
        for name in nullable.filter_map(|field| field.name).filter(|_| self.keeps_values) {
            self.budget.spend(self.path.len())?;
            found.entry(name).or_insert(Value::Null);
        }
        Ok(found)
    }

    fn unknown(
        &mut self,
        number: u32,
        content: Content<'_>,
        into: &mut Fields,
    ) -> Result<(), DecodeError> {
        self.has_unknown_fields = true;
        if self.keeps_values {
            unknown::add(number, content, into, &mut self.budget, self.path.len())?;
        }
        Ok(())
    }

    fn field(
        &mut self,
        field: &Field,
        content: Content<'_>,
        into: &mut Fields,
    ) -> Result<(), DecodeError> {
        self.path.push(field.name.unwrap_or_default());
        match (field.shape, content) {
            (Shape::List, Content::Delimited(mut packed)) if field.of.wire_type() == VARINT => {
                while !packed.is_empty() {
                    let number = wire::varint(&mut packed).ok_or_else(|| self.invalid())?;
                    self.item(field, Content::Varint(number), into)?;
                }
            }
            (Shape::Map, _) => self.map_entry(field, content, into)?,
            (Shape::Single | Shape::List, _) => self.item(field, content, into)?,
        }
        self.path.pop();
        Ok(())
    }

    /// Adds a single value or a list item.
    fn item(
        &mut self,
        field: &Field,
        content: Content<'_>,
        into: &mut Fields,
    ) -> Result<(), DecodeError> {
        let value = self.value(field.of, content)?;
        match (field.name, value) {
            _ if !self.keeps_values => {}
            (None, Value::Object(merged)) => into.extend(merged),
            (Some(name), value) if field.shape == Shape::List => {
                if let Value::Array(items) = into.entry(name).or_insert(Value::Array(Vec::new())) {
                    items.push(value);
                }
            }
            (_, value) if field.if_empty == IfEmpty::Omit && is_empty(&value) => {}
            (name, value) => _ = into.insert(name.unwrap_or_default().into(), value),
        }
        Ok(())
    }

    fn map_entry(
        &mut self,
        field: &Field,
        content: Content<'_>,
        into: &mut Fields,
    ) -> Result<(), DecodeError> {
        let [key, value] = self.parts(self.delimited(content)?)?;
        let key = self.delimited(key.unwrap_or(Content::Delimited(&[])))?;
        let absent = if field.of.wire_type() == VARINT {
            Content::Varint(0)
        } else {
            Content::Delimited(&[])
        };
        let value = self.value(field.of, value.unwrap_or(absent))?;
        if self.keeps_values
            && let Value::Object(entries) =
                into.entry(field.name.unwrap_or_default()).or_insert(Fields::new().into())
        {
            entries.insert(String::from_utf8_lossy(key).into_owned(), value);
        }
        Ok(())
    }

    fn value(&mut self, of: Type, content: Content<'_>) -> Result<Value, DecodeError> {
        self.budget.spend(self.path.len())?;
        Ok(match of {
            Type::Bool => (self.integer(content)? != 0).into(),
            Type::Integer => self.integer(content)?.into(),
            Type::String | Type::Bytes if !self.keeps_values => {
                self.delimited(content).map(|_| Value::Null)?
            }
            Type::String => text(self.delimited(content)?),
            Type::Bytes => base64(self.delimited(content)?).into(),
            Type::Time => self.time(content, 0)?,
            Type::MicroTime => self.time(content, 6)?,
            Type::Quantity => self.first_part(content)?.map_or("0".into(), text),
            Type::IntOrString => self.int_or_string(content)?,
            Type::Json => self.embedded_json(content)?,
            Type::Strings => self.strings(content)?,
            Type::Message(at) => {
                self.message(schema::message(at), self.delimited(content)?)?.into()
            }
        })
    }

    /// Formats `{1 seconds, 2 nanos}` with `digits` decimal places. The zero time is stored as no bytes.
    fn time(&self, content: Content<'_>, digits: usize) -> Result<Value, DecodeError> {
        let [Some(seconds), nanos] = self.parts(self.delimited(content)?)? else {
            return Ok(Value::Null);
        };
        let (seconds, nanos) =
            (self.integer(seconds)?, nanos.map_or(Ok(0), |nanos| self.integer(nanos))?);
        let time = i32::try_from(nanos).ok().and_then(|nanos| Timestamp::new(seconds, nanos).ok());
        // A time beyond the year 9999 has no RFC 3339 form.
        Ok(time
            .filter(|_| self.keeps_values)
            .map_or(seconds.into(), |time| format!("{time:.digits$}").into()))
    }

    /// Reads `{1 type, 2 intVal, 3 strVal}`.
    fn int_or_string(&self, content: Content<'_>) -> Result<Value, DecodeError> {
        let [is_string, number, string] = self.parts(self.delimited(content)?)?;
        let number = self.integer(number.unwrap_or(Content::Varint(0)))?;
        let string = self.delimited(string.unwrap_or(Content::Delimited(&[])))?;
        let is_string = self.integer(is_string.unwrap_or(Content::Varint(0)))? != 0;
        Ok(if is_string { text(string) } else { number.into() })
    }

    /// The API server does not parse these bytes when it reads an object, so anything but JSON is shown as base64.
    fn embedded_json(&mut self, content: Content<'_>) -> Result<Value, DecodeError> {
        let Some(raw) = self.first_part(content)?.filter(|_| self.keeps_values) else {
            return Ok(Value::Null);
        };
        match json::within(raw, &mut self.budget, self.path.len()) {
            Err(DecodeError::Json(_)) => Ok(base64(raw).into()),
            parsed => parsed,
        }
    }

    fn strings(&mut self, content: Content<'_>) -> Result<Value, DecodeError> {
        let mut items = Vec::new();
        for next in fields(self.delimited(content)?) {
            let (_, item) = next.map_err(|_| self.invalid())?;
            items.push(self.value(Type::String, item)?);
        }
        Ok(items.into())
    }

    fn first_part<'b>(&self, content: Content<'b>) -> Result<Option<&'b [u8]>, DecodeError> {
        let [first] = self.parts(self.delimited(content)?)?;
        first.map(|first| self.delimited(first)).transpose()
    }

    /// Returns the fields 1 to `N` of a small message.
    fn parts<'b, const N: usize>(
        &self,
        bytes: &'b [u8],
    ) -> Result<[Option<Content<'b>>; N], DecodeError> {
        let mut found = [None; N];
        for next in fields(bytes) {
            let (number, content) = next.map_err(|_| self.invalid())?;
            if let Some(slot) = found.get_mut(number as usize - 1) {
                *slot = Some(content);
            }
        }
        Ok(found)
    }

    fn integer(&self, content: Content<'_>) -> Result<i64, DecodeError> {
        let Content::Varint(number) = content else { return Err(self.wire_type(content, VARINT)) };
        Ok(number.cast_signed())
    }

    fn delimited<'b>(&self, content: Content<'b>) -> Result<&'b [u8], DecodeError> {
        let Content::Delimited(bytes) = content else {
            return Err(self.wire_type(content, DELIMITED));
        };
        Ok(bytes)
    }

    fn wire_type(&self, content: Content<'_>, expected: u8) -> DecodeError {
        DecodeError::WireType { field: self.place(), found: content.wire_type(), expected }
    }

    fn invalid(&self) -> DecodeError {
        DecodeError::Protobuf(self.place())
    }

    /// Returns the path of the current field, or the kind at the top level.
    fn place(&self) -> String {
        let names: Vec<&str> = self.path.iter().copied().filter(|name| !name.is_empty()).collect();
        if names.is_empty() { self.kind.into() } else { names.join(".") }
    }
}

pub(super) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(is_set) => !is_set,
        Value::Number(number) => number.as_i64() == Some(0),
        Value::String(string) => string.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.is_empty(),
    }
}
