//! Finds a log position (file and byte offset) in a server's message.

use std::ops::Range;

use super::inspected::RecordPick;

/// Finds the first log position in a server's message, and its file.
pub(crate) fn place_in(message: &str) -> Option<(RecordPick, &str)> {
    let places =
        [" at offset ", ": offset "].into_iter().flat_map(|said| message.match_indices(said));
    places.into_iter().find_map(|(end, said)| {
        let start = message[..end].rfind([' ', '(']).map_or(0, |before| before + 1);
        let number = &message[end + said.len()..];
        let digits = number.bytes().take_while(u8::is_ascii_digit).count();
        let record = RecordPick::in_file(&message[start..end], number[..digits].parse().ok()?)?;
        Some((record, &message[start..end]))
    })
}

/// Finds the span of a position in a message in any language: from the file name to the offset, if the offset follows
/// it.
pub(crate) fn named(message: &str, file: &str, offset: u64) -> Option<Range<usize>> {
    let (start, offset) = (message.find(file)?, offset.to_string());
    let end = start + file.len();
    Some(start..end + message[end..].find(&offset).map_or(0, |at| at + offset.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_place_in_a_servers_last_words_is_found() {
        let said =
            "wal: crc mismatch (0000000000000001-000000000000000a.wal at offset 496), code 1";
        let (place, file) = place_in(said).expect("it is there");
        assert_eq!(place, RecordPick { segment: 1, offset: 496 });
        assert_eq!(
            &said[named(said, file, 496).unwrap()],
            "0000000000000001-000000000000000a.wal at offset 496"
        );
    }

    #[test]
    fn the_place_in_a_file_of_transactions_is_found() {
        let (place, file) = place_in("log.1f at offset 120: checksum").expect("it is there");
        assert_eq!((place.segment, place.offset, file), (31, 120, "log.1f"));
        assert_eq!(named("见 log.1f，偏移量 120：", file, 120), Some(4..26));
    }

    #[test]
    fn other_words_name_no_place() {
        for said in [
            "",
            "log.",
            "log.x at offset 3",
            "log.1 at offset ",
            ".wal",
            "x.wal at offset 3",
            "0000000000000001-000000000000000a.wal ends",
            "ü.wal",
        ] {
            assert_eq!(place_in(said), None, "{said}");
        }
    }
}
