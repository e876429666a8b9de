//! Splits protobuf messages into fields, using the names from etcd's `.proto` files.

use std::ops::Range;

use prost::encoding::{WireType, decode_key, decode_varint};

use files::report::Field;

pub use super::generated::layouts::*;
use crate::proto::LoggedRequest;
use crate::wal::RecordKind;

/// Maximum nesting depth. Real messages are much shallower.
const DEPTH_MAX: usize = 16;

/// The schema of a message.
pub struct Message {
    pub(super) fields: &'static [(u32, &'static str, FieldType)],
}

/// The type of a field.
#[derive(Clone, Copy)]
pub(super) enum FieldType {
    /// A number or bytes.
    Plain,
    /// An enum, with the names of its values starting at 0.
    Enum(&'static [&'static str]),
    /// A nested message.
    Inner(&'static Message),
    /// The data of a record, which depends on the record type.
    RecordData,
    /// The data of an entry, which depends on the entry type.
    EntryData,
}

use FieldType::{EntryData, Enum, Inner, Plain, RecordData};

/// No record has the type 0.
pub(super) const RECORD_TYPE: FieldType =
    Enum(&["", "metadataType", "entryType", "stateType", "crcType", "snapshotType"]);

/// Collects named fields by walking the protobuf wire format. A damaged message is decoded as far as possible.
pub struct Messages<'a> {
    out: &'a mut Vec<Field>,
}

impl Messages<'_> {
    /// Creates a collector that appends to `out`.
    pub fn new(out: &mut Vec<Field>) -> Messages<'_> {
        Messages { out }
    }

    /// Adds the fields of a message at file offset `start`. Each name gets `prefix`.
    pub fn message(&mut self, prefix: &str, shape: &Message, bytes: &[u8], start: u64) {
        self.walk(prefix, shape, bytes, start, DEPTH_MAX);
    }

    fn walk(&mut self, prefix: &str, shape: &Message, bytes: &[u8], start: u64, depth: usize) {
        // In records and entries, field 1 is the type.
        let mut kind = 0;
        for field in wire_fields(bytes) {
            let known = shape.fields.iter().find(|known| known.0 == field.number);
            let own =
                known.map_or_else(|| format!("field {}", field.number), |known| known.1.into());
            let name = format!("{prefix}{own}");
            let at = start + field.bytes.start as u64..start + field.bytes.end as u64;
            let content = &bytes[field.content.clone()];
            if field.number == 1 {
                kind = field.value.unwrap_or(0);
            }
            let holds = known.map_or(Plain, |known| known.2);
            let inner = match holds {
                Inner(message) => Some(message),
                RecordData => record_data(kind),
                EntryData => Some(entry_data(kind, content)),
                Plain | Enum(_) => None,
            };
            let inner = inner.filter(|_| field.value.is_none() && depth > 0);
            let text = value_name(holds, field.value);
            let named = Field { text, ..Field::new(name.clone(), at).number(field.value) };
            let is_bytes = field.value.is_none() && inner.is_none();
            self.out.push(if is_bytes { named.text_of(content) } else { named });
            if let Some(inner) = inner {
                let content_start = start + field.content.start as u64;
                self.walk(&format!("{name}."), inner, content, content_start, depth - 1);
            }
        }
    }
}

/// Returns the name that etcd's source has for the value of an enum field.
fn value_name(holds: FieldType, value: Option<u64>) -> Option<String> {
    let Enum(names) = holds else { return None };
    let name = names.get(usize::try_from(value?).ok()?)?;
    (!name.is_empty()).then(|| (*name).to_owned())
}

fn record_data(record_type: u64) -> Option<&'static Message> {
    match RecordKind::from_number(i64::try_from(record_type).ok()?)? {
        RecordKind::Metadata => Some(&METADATA),
        RecordKind::Entry => Some(&ENTRY),
        RecordKind::State => Some(&HARD_STATE),
        RecordKind::Snapshot => Some(&SNAPSHOT_MARK),
        RecordKind::Crc => None,
    }
}

/// The schema of an entry's data: a v2 request, a v3 request or a configuration change.
fn entry_data(entry_type: u64, data: &[u8]) -> &'static Message {
    match entry_type {
        1 => &CONF_CHANGE,
        2 => &CONF_CHANGE_V2,
        _ => match LoggedRequest::decode(&bytes::Bytes::copy_from_slice(data)) {
            Ok(LoggedRequest::V2(_)) => &V2_REQUEST,
            Ok(LoggedRequest::V3(_) | LoggedRequest::Empty) | Err(_) => &REQUEST,
        },
    }
}

/// One field on the wire.
pub struct WireField {
    number: u32,
    /// The tag and the value.
    bytes: Range<usize>,
    /// The value without its length prefix.
    pub content: Range<usize>,
    value: Option<u64>,
}

/// The fields of a message up to the first that cannot be decoded.
fn wire_fields(message: &[u8]) -> impl Iterator<Item = WireField> + '_ {
    let mut at = 0;
    std::iter::from_fn(move || {
        let field = wire_field(message, at)?;
        at = field.bytes.end;
        Some(field)
    })
}

/// Returns the field that starts at offset `start`, unless it is damaged.
pub fn wire_field(message: &[u8], start: usize) -> Option<WireField> {
    let mut rest = message.get(start..).filter(|rest| !rest.is_empty())?;
    let (number, wire_type) = decode_key(&mut rest).ok()?;
    let (value, size) = match wire_type {
        WireType::Varint => (Some(decode_varint(&mut rest).ok()?), 0),
        WireType::LengthDelimited => (None, usize::try_from(decode_varint(&mut rest).ok()?).ok()?),
        WireType::SixtyFourBit => (None, 8),
        WireType::ThirtyTwoBit => (None, 4),
        WireType::StartGroup | WireType::EndGroup => return None,
    };
    let content = message.len() - rest.len();
    let end = content.checked_add(size).filter(|end| *end <= message.len())?;
    Some(WireField { number, bytes: start..end, content: content..end, value })
}
