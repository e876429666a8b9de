//! Names a damaged WAL record by the type, index and term in its first bytes.

use phrase::{Phrase, say};

use etcd::wal::{FRAME_HEADER_BYTES, RecordKind, Segment};

/// A description of a record, based on its first bytes.
pub(super) struct RecordLabel {
    pub(super) text: Phrase,
    /// The entry index.
    pub(super) index: Option<u64>,
}

pub(super) fn describe(record: &[u8]) -> Option<RecordLabel> {
    let numbers = leading_numbers(record);
    let kind = RecordKind::from_number(i64::try_from(numbers.first()?.1).ok()?)?;
    let name = kind.as_str();
    if kind != RecordKind::Entry {
        return Some(RecordLabel { text: name.into(), index: None });
    }
    let data = data_of(record)?;
    let numbers = leading_numbers(data);
    let field = |number| numbers.iter().find(|field| field.0 == number).map(|field| field.1);
    let (term, index) = (field(2)?, field(3)?);
    Some(RecordLabel { text: say!("{name}, index {index}, term {term}"), index: Some(index) })
}

pub(super) fn head(segment: &Segment, at: u64) -> Option<RecordLabel> {
    let start = at.checked_add(FRAME_HEADER_BYTES)?;
    let left = usize::try_from(segment.len.checked_sub(start)?).ok()?;
    describe(&segment.range(start, left.min(256)))
}

/// The varint fields at the start of a message.
fn leading_numbers(message: &[u8]) -> Vec<(u32, u64)> {
    use prost::encoding::{WireType, decode_key, decode_varint};
    let (mut rest, mut numbers) = (message, Vec::new());
    while numbers.len() < 4 {
        let Ok((number, WireType::Varint)) = decode_key(&mut rest) else { break };
        let Ok(value) = decode_varint(&mut rest) else { break };
        numbers.push((number, value));
    }
    numbers
}

/// Returns a record's data (field 3), even if it is truncated.
fn data_of(record: &[u8]) -> Option<&[u8]> {
    use prost::encoding::{WireType, decode_key, decode_varint};
    let mut rest = record;
    loop {
        let (number, wire) = decode_key(&mut rest).ok()?;
        let value = decode_varint(&mut rest).ok()?;
        if number == 3 && wire == WireType::LengthDelimited {
            return Some(rest);
        }
        if value == 0 && rest.is_empty() {
            return None;
        }
    }
}
