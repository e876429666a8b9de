//! A flipped bit, and the text that it changed.
//!
//! A damaged record cannot always be decoded, and the bit may be in a length. So the fields come from a temporary copy of
//! the directory in which the bit is restored.

use std::fmt::Write as _;
use std::ops::Range;

use files::DataFile;
use files::report::{DamageAt, DamageKind, Field, Findings};
use sim::view::WalRow;

use super::{base_name, stops_at};
use crate::directory::Directory;

/// Bytes of text that are quoted on each side of the flipped bit, at most.
const CONTEXT_BYTES: usize = 8;
/// A key or value up to this length is quoted whole.
const WHOLE_BYTES: usize = 24;
/// Bytes that are read on each side of the flipped bit.
const AROUND_BYTES: u64 = 32;
/// Printable bytes in a row that count as text where no field says so.
const TEXT_BYTES_MIN: usize = 5;

/// A flipped bit, located by a checksum or by comparing the database with the log.
#[derive(Debug)]
pub(crate) struct Flip {
    damage: DamageAt,
    /// Offset of its byte in the file.
    pub(super) byte: u64,
    /// Its position in the byte, 0 for the lowest.
    pub(super) bit: u8,
    /// The byte as it was written.
    pub(super) written: u8,
    /// Offset and content of the bytes around it, as they were written.
    around: (u64, Vec<u8>),
    /// Its log record as it was written.
    pub(super) record: Option<WalRow>,
    /// The text that it changed.
    pub(super) word: Option<WorkerMessage>,
    /// Whether the directory passes `verify` once the bit is restored.
    pub(super) is_only_damage: bool,
    /// Whether a server stops reading the log at its record.
    pub(super) stops: bool,
}

/// A text in which one character changed. No part contains a backtick or a control character.
#[derive(Debug)]
pub(super) struct WorkerMessage {
    pub(super) before: String,
    /// The character as it was written, and as it is on disk.
    pub(super) character: [String; 2],
    pub(super) after: String,
}

impl WorkerMessage {
    pub(super) fn written(&self) -> String {
        self.with(&self.character[0])
    }

    pub(super) fn found(&self) -> String {
        self.with(&self.character[1])
    }

    fn with(&self, character: &str) -> String {
        format!("{}{character}{}", self.before, self.after)
    }

    /// Quotes the text around `bytes[at]`, whose bit `mask` flipped. `content` is the key or value that contains the
    /// byte, clipped to `bytes`, if that is known. Returns `None` for binary data.
    fn new(
        bytes: &[u8],
        at: usize,
        mask: u8,
        content: Option<Range<usize>>,
    ) -> Option<WorkerMessage> {
        let bounds = content.clone().unwrap_or(0..bytes.len());
        let reach = if bounds.len() <= WHOLE_BYTES { bounds.len() } else { CONTEXT_BYTES };
        let near = bounds.start.max(at.saturating_sub(reach))..bounds.end.min(at + reach + 1);
        let (mut start, mut text) = (near.start, "");
        for chunk in bytes[near.clone()].utf8_chunks() {
            text = chunk.valid();
            if at < start + text.len() {
                break;
            }
            start += text.len() + chunk.invalid().len();
        }
        let first = text.floor_char_boundary(at.checked_sub(start)?);
        let character = text[first..].chars().next().filter(|one| !one.is_control())?;
        let end = first + character.len_utf8();
        let before = text[..first].rsplit(is_unquotable).next().unwrap_or_default();
        let after = text[end..].split(is_unquotable).next().unwrap_or_default();
        let quoted = start + first - before.len()..start + end + after.len();
        if quoted.len() < TEXT_BYTES_MIN && content.as_ref() != Some(&quoted) {
            return None;
        }
        let mut found = text.as_bytes()[first..end].to_vec();
        found[at - start - first] ^= mask;
        // Without a field, only the limit shows that the text goes on.
        let dots = |is_cut: bool| if is_cut { "…" } else { "" };
        let (is_cut_before, is_cut_after) = match content {
            Some(content) => (quoted.start > content.start, quoted.end < content.end),
            None => (quoted.start == near.start, quoted.end == near.end),
        };
        Some(WorkerMessage {
            before: format!("{}{before}", dots(is_cut_before)),
            character: [escaped(&text.as_bytes()[first..end]), escaped(&found)],
            after: format!("{after}{}", dots(is_cut_after)),
        })
    }
}

/// A backtick would end the code that quotes it.
fn is_unquotable(character: char) -> bool {
    character.is_control() || character == '`'
}

fn escaped(character: &[u8]) -> String {
    match std::str::from_utf8(character) {
        Ok(text) if !text.contains(is_unquotable) => text.into(),
        _ => character.iter().fold(String::new(), |mut text, byte| {
            let _ = write!(text, "\\x{byte:02x}");
            text
        }),
    }
}

impl Flip {
    /// Returns the bit that explains the damage at a position in `findings.damage`, if there is one.
    pub(super) fn find(directory: &Directory, findings: &Findings, finding: usize) -> Option<Flip> {
        let damage = findings.damage.get(finding)?.damage.as_ref()?;
        let (byte, bit) = (damage.byte.unwrap_or(damage.offset), damage.bit?);
        let file = directory.file(&damage.file)?;
        let start = byte.saturating_sub(AROUND_BYTES);
        let mut bytes = file
            .range(start, file.len().min(byte + AROUND_BYTES).checked_sub(start)?)
            .ok()?
            .to_vec();
        *bytes.get_mut(usize::try_from(byte - start).ok()?)? ^= 1 << bit;
        // A database has no checksums and no records, and may be too large to copy.
        let restored = (damage.kind != DamageKind::Value)
            .then(|| restored(directory, &damage.file, byte, bit))
            .flatten();
        let index = |offset: u64| {
            usize::try_from(offset.saturating_sub(start))
                .map_or(bytes.len(), |at| at.min(bytes.len()))
        };
        let record =
            restored.as_ref().and_then(|it| it.record(it.record_at(&damage.file, damage.offset)?));
        let context = byte.saturating_sub(CONTEXT_BYTES as u64)..byte + CONTEXT_BYTES as u64 + 1;
        let is_secret = !directory.secrets(file, &context).is_empty();
        let word = |content| {
            WorkerMessage::new(&bytes, index(byte), 1 << bit, content).filter(|_| !is_secret)
        };
        let word = match record.as_ref().and_then(|record| field_at(&record.piece.fields, byte)) {
            Some(field) if is_key(field) || is_value(field) => restored
                .as_ref()
                .and_then(|it| content(it, it.file(&damage.file)?, field))
                .filter(|content| content.contains(&byte))
                .and_then(|content| word(Some(index(content.start)..index(content.end)))),
            // Databases, snapshots and the operations of a `multi` are not split into fields.
            Some(field) if field.name != "txns" => None,
            _ => word(None),
        };
        let is_only_damage = findings.damage_total == 1
            && restored
                .is_some_and(|it| it.verify(&findings.release).is_ok_and(|found| found.is_clean()));
        let (written, stops) = (*bytes.get(index(byte))?, stops_at(findings, damage));
        let (damage, around) = (damage.clone(), (start, bytes));
        Some(Flip { damage, byte, bit, written, around, record, word, is_only_damage, stops })
    }

    /// Returns the place of the former damage in a repaired copy, unless the repair rebuilt that file.
    pub(super) fn in_copy(&self, copy: &Directory) -> Option<DamageAt> {
        let name = base_name(&self.damage.file);
        let file = copy.files().iter().find(|file| base_name(&file.path) == name)?;
        let (start, bytes) = &self.around;
        let is_same = file.range(*start, bytes.len() as u64).is_ok_and(|found| found == *bytes);
        is_same.then(|| DamageAt { file: file.path.clone(), ..self.damage.clone() })
    }

    /// Returns the field that contains the bit.
    pub(super) fn field(&self) -> Option<&Field> {
        field_at(&self.record.as_ref()?.piece.fields, self.byte)
    }

    /// Returns the key or path whose name or value contains the bit.
    pub(super) fn key(&self) -> Option<&str> {
        let field = self.field().filter(|field| is_key(field) || is_value(field))?;
        let fields = &self.record.as_ref()?.piece.fields;
        text(fields.iter().rfind(|key| is_key(key) && key.start <= field.start)?)
    }

    /// Returns the console command that reads that key, if the key needs no quotes.
    pub(super) fn command(&self) -> Option<String> {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/_-.".contains(&byte);
        let key = self.key().filter(|key| key.bytes().all(is_plain) && !key.starts_with('-'))?;
        Some(format!("get {key}"))
    }
}

fn restored(directory: &Directory, path: &str, byte: u64, bit: u8) -> Option<Directory> {
    let mut files = directory.files().to_vec();
    let file = files.iter_mut().find(|file| file.path == path)?;
    // Zeros at the end of a file are not in memory, and need not be copied.
    let used = file.kept().map_or(file.len(), |kept| kept.len() as u64);
    let mut bytes = file.range(0, used.max(byte + 1)).ok()?.to_vec();
    bytes[usize::try_from(byte).ok()?] ^= 1 << bit;
    *file = DataFile::new(path, bytes, file.len());
    Directory::of(path, files).ok()
}

/// Returns the bytes of a key or value without its tag and length.
fn content(directory: &Directory, file: &DataFile, field: &Field) -> Option<Range<u64>> {
    if !directory.is_etcd() {
        return Some(field.start + 4..field.end);
    }
    // The tag of a key or value has one byte. The length ends with the first byte below 0x80.
    let length = file.range(field.start + 1, (field.end - field.start - 1).min(10)).ok()?;
    Some(field.start + 2 + length.iter().position(|byte| *byte < 0x80)? as u64..field.end)
}

/// Returns the innermost field that contains a byte. Outer fields precede their inner fields.
fn field_at(fields: &[Field], byte: u64) -> Option<&Field> {
    fields.iter().rfind(|field| (field.start..field.end).contains(&byte))
}

/// Returns a field's name without the names of the fields around it.
pub(super) fn own_name(field: &Field) -> &str {
    field.name.rsplit('.').next().unwrap_or_default()
}

pub(super) fn is_key(field: &Field) -> bool {
    matches!(own_name(field), "key" | "path")
}

/// etcd's `data` contains other fields and has no text; ZooKeeper's is the value of a node.
pub(super) fn is_value(field: &Field) -> bool {
    own_name(field) == "value" || (field.name == "data" && field.text.is_some())
}

/// Returns a field's text without the quotes that ZooKeeper's fields have.
pub(super) fn text(field: &Field) -> Option<&str> {
    let text = field.text.as_deref()?;
    Some(if field.name.contains('.') { text } else { text.trim_matches('"') })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn turned(bytes: &[u8], at: usize, mask: u8, is_field: bool) -> Option<String> {
        let word = WorkerMessage::new(bytes, at, mask, is_field.then_some(0..bytes.len()))?;
        Some(format!("{} {}", word.written(), word.found()))
    }

    #[test]
    fn a_changed_text_is_quoted_whole_or_around_the_bit() {
        let long = b"abcdefghijklmnopqrstuvwxyz0123456789";
        let cases: [(&[u8], usize, u8, &str); 7] = [
            (b"3", 0, 4, "3 7"),
            (b"blue", 0, 2, "blue \\x60lue"),
            (b"blue", 3, 0x80, "blue blu\\xe5"),
            (b"a b", 1, 0x20, "a b a\\x00b"),
            ("grün".as_bytes(), 3, 1, "grün grýn"),
            (long, 15, 1, "…hijklmnopqrstuvwx… …hijklmnoqqrstuvwx…"),
            (b"\x0a\x05nginx\x12\xff", 2, 1, "…nginx… …oginx…"),
        ];
        for (bytes, at, mask, expected) in cases {
            assert_eq!(turned(bytes, at, mask, true).as_deref(), Some(expected));
        }
    }

    #[test]
    fn binary_data_is_not_quoted() {
        for at in 0..6 {
            assert_eq!(turned(b"\x01\xffab\x00\xc3", at, 1, true), None, "{at}");
        }
        assert_eq!(turned(b"\0\0ab\0", 2, 1, false), None);
        assert_eq!(turned(b"\0\x05hello\0", 2, 2, false).as_deref(), Some("hello jello"));
    }
}
