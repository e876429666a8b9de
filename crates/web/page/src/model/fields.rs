//! Groups the fields of a record or a page into the few rows that its picture shows.

use std::ops::Range;

use files::report::{Field, Piece};

/// A disk writes one sector atomically, so a write tears at a multiple of this.
pub(crate) const SECTOR_BYTES: u64 = 512;
/// The command inside a log entry, which gets a row of its own.
pub(crate) const REQUEST: &str = "data.data";

/// An outermost field, and what it contains.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Group<'a> {
    pub(crate) field: &'a Field,
    pub(crate) bytes: Range<u64>,
    /// The values of the fields inside, each after its name.
    parts: Vec<String>,
}

impl Group<'_> {
    pub(crate) fn value(&self) -> String {
        if self.parts.is_empty() {
            self.field.content().unwrap_or_default()
        } else {
            self.parts.join(", ")
        }
    }
}

/// Returns a field's name without the names of the fields around it.
pub(crate) fn own_name(field: &Field) -> &str {
    field.name.rsplit('.').next().unwrap_or_default()
}

/// Groups fields, in which each comes before those inside it.
pub(crate) fn groups(fields: &[Field]) -> Vec<Group<'_>> {
    let mut groups: Vec<Group<'_>> = Vec::new();
    for field in fields {
        if let Some(outer) = groups.iter_mut().rfind(|outer| outer.bytes.contains(&field.start)) {
            if field.name != REQUEST {
                let value = field.text.clone().or_else(|| field.content());
                outer.parts.extend(value.map(|value| format!("{} {value}", own_name(field))));
                continue;
            }
            outer.bytes.end = field.start;
        }
        groups.push(Group { field, bytes: field.start..field.end, parts: Vec::new() });
    }
    groups
}

/// Returns the bytes at these file offsets, as far as the piece has them.
pub(crate) fn bytes_at<'a>(piece: &'a Piece, range: &Range<u64>) -> &'a [u8] {
    let at = |offset: u64| {
        usize::try_from(offset.saturating_sub(piece.offset))
            .unwrap_or(usize::MAX)
            .min(piece.bytes.len())
    };
    piece.bytes.get(at(range.start)..at(range.end)).unwrap_or_default()
}

/// Splits the bytes of a piece at sector boundaries.
pub(crate) fn sectors(piece: &Piece) -> Vec<Range<u64>> {
    let (start, end) = (piece.offset, piece.offset + piece.bytes.len() as u64);
    let numbers = start / SECTOR_BYTES..end.div_ceil(SECTOR_BYTES);
    numbers
        .map(|number| start.max(number * SECTOR_BYTES)..end.min((number + 1) * SECTOR_BYTES))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_of_an_entry_and_of_its_request_get_separate_rows() {
        let fields = [
            Field::new("crc", 0..5).number(Some(7)),
            Field::new("data", 5..30),
            Field::new("data.term", 7..9).number(Some(2)),
            Field::new("data.index", 9..11).number(Some(9)),
            Field::new(REQUEST, 11..30),
            Field::new("data.data.put.key", 15..20).text_of(b"pet"),
        ];
        let rows: Vec<_> =
            groups(&fields).iter().map(|row| (row.bytes.clone(), row.value())).collect();
        assert_eq!(
            rows,
            [(0..5, "7".into()), (5..11, "term 2, index 9".into()), (11..30, "key pet".into())]
        );
    }

    #[test]
    fn sectors_split_a_record_at_multiples_of_512() {
        let piece = Piece { offset: 500, bytes: vec![1; 524], ..Piece::default() };
        assert_eq!(sectors(&piece), [500..512, 512..1024]);
        assert_eq!(bytes_at(&piece, &(1020..2000)).len(), 4);
    }
}
