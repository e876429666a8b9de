//! Labels the bytes of a hex dump.

use files::report::Field;

/// The innermost field that a byte belongs to.
pub(crate) fn field_at(fields: &[Field], byte: u64) -> Option<usize> {
    let holds = |field: &Field| (field.start..field.end).contains(&byte);
    let held = fields.iter().enumerate().filter(|(_, field)| holds(field));
    held.min_by_key(|(_, field)| field.end - field.start).map(|(n, _)| n)
}

pub(crate) fn printable(byte: u8) -> String {
    let shown = if byte.is_ascii_graphic() || byte == b' ' { char::from(byte) } else { '·' };
    shown.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn field(start: u64, end: u64) -> Field {
        Field::new("", start..end)
    }

    #[test]
    fn a_byte_belongs_to_its_innermost_field() {
        let fields = [field(0, 8), field(8, 30), field(12, 20)];
        assert_eq!(field_at(&fields, 3), Some(0));
        assert_eq!(field_at(&fields, 9), Some(1));
        assert_eq!(field_at(&fields, 12), Some(2));
        assert_eq!(field_at(&fields, 30), None, "padding has no name");
    }

    #[test]
    fn bytes_that_are_not_text_are_dots() {
        assert_eq!(printable(b'h'), "h");
        assert_eq!(printable(0), "·");
        assert_eq!(printable(0xff), "·");
    }
}
