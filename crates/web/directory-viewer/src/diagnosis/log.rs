//! Draws the log as a row of boxes: the records around the damage, or the last records.

use files::report::{Findings, Follows};
use phrase::{Phrase, say};
use sim::view::WalRow;

use super::flip::{is_key, is_value, own_name, text};
use super::{Subject, base_name, cell, group, linked, section, server};
use crate::directory::Directory;
use web_protocol::element::Element;

/// Entries that fit in the row, if their numbers are short.
const ENTRIES_MAX: usize = 21;
/// Digits that fit in the row.
const DIGITS_MAX: usize = 100;
/// Records of all kinds that fit in the row.
const RECORDS_MAX: usize = 56;
/// A longer key is shortened to its last part.
const LABEL_BYTES: usize = 7;

/// Returns `None` if the log has neither damage nor entries to show.
pub(super) fn figure(
    directory: &Directory,
    findings: &Findings,
    subject: Option<&Subject<'_>>,
) -> Option<Element> {
    let (total, files) = directory.log_size();
    let centre = subject.map_or(total.checked_sub(1), |subject| subject.record)?;
    let (first, rows) = around(directory, centre)?;
    if subject.is_none() && !rows.iter().any(|row| is_entry(directory, row)) {
        return None;
    }
    let mut boxes = Vec::new();
    for (at, row) in (first..).zip(&rows) {
        let is_unread = subject.is_some_and(|it| it.stops && !it.is_restored && at > centre);
        boxes.push(match subject {
            Some(subject) if at == centre => highlighted(subject, row),
            _ if findings.damage.iter().any(|damage| damage.record == Some(at)) => {
                group("tile bad", vec![cell("", "✗".into())])
            }
            _ if !is_entry(directory, row) => cell("slim", Phrase::new()),
            _ => {
                let parts =
                    vec![cell("", number(directory, row).into()), cell("", label(row).into())];
                group(if is_unread { "tile unread" } else { "tile" }, parts)
            }
        });
    }
    let mut notes = vec![match (total, files) {
        (1, _) => say!("One record."),
        (_, 1) => say!("{total} records in one file."),
        _ => say!("{total} records in {files} files."),
    }];
    if (rows.len() as u64) < total {
        notes.push(say!("{} are shown.", rows.len()));
    }
    let title = if directory.is_etcd() {
        notes.push(say!("Boxes are log entries; thin bars are hard state and header records."));
        say!("The write-ahead log")
    } else {
        notes.push(say!("Boxes are transactions."));
        say!("The transaction log")
    };
    let before = (first..centre).zip(&rows).map(|(_, row)| row).filter(|row| is_raft_entry(row));
    let indexes: Vec<u64> = before.filter_map(|row| row.index).collect();
    let read = if let [1, .., last] = *indexes { Some(last) } else { None };
    let captions = subject.map_or_else(Vec::new, |subject| captions(subject, findings, read));
    let is_wide = rows.iter().any(|row| number(directory, row).len() > 4);
    let tiles = group(if is_wide { "tiles wide" } else { "tiles" }, boxes);
    Some(section(
        title,
        vec![linked(Phrase::sentences(notes), None), tiles, group("captions", captions)],
    ))
}

/// Returns the records that fit around a record, and the number of the first one.
fn around(directory: &Directory, centre: u64) -> Option<(u64, Vec<WalRow>)> {
    let (mut first, mut rows) = (centre, vec![directory.record(centre)?]);
    let (mut entries, mut digits) = (1, 0);
    for turn in 0..2 * RECORDS_MAX {
        let is_back = turn % 2 == 1;
        let next = if is_back { first.checked_sub(1) } else { Some(first + rows.len() as u64) };
        let Some(row) = next.and_then(|next| directory.record(next)) else { continue };
        if is_entry(directory, &row) {
            (entries, digits) = (entries + 1, digits + number(directory, &row).len());
        }
        if entries > ENTRIES_MAX || digits > DIGITS_MAX || rows.len() == RECORDS_MAX {
            break;
        }
        first -= u64::from(is_back);
        rows.insert(if is_back { 0 } else { rows.len() }, row);
    }
    Some((first, rows))
}

/// Whether a record is a raft entry or a transaction.
pub(super) fn is_entry(directory: &Directory, row: &WalRow) -> bool {
    !directory.is_etcd() || is_raft_entry(row)
}

fn is_raft_entry(row: &WalRow) -> bool {
    row.piece.kind == "entry"
}

fn number(directory: &Directory, row: &WalRow) -> String {
    let index = row.index.unwrap_or(0);
    if directory.is_etcd() { index.to_string() } else { format!("{index:#x}") }
}

/// Returns one word for an entry: the key that it writes, or its operation.
fn label(row: &WalRow) -> &str {
    let fields = &row.piece.fields;
    let key = fields.iter().find(|field| is_key(field) || own_name(field) == "Path").and_then(text);
    let operation = fields.iter().find_map(|field| field.name.strip_prefix("data.data."));
    match (key, operation) {
        (_, Some("delete_range")) => "delete",
        (_, Some("txn")) => "txn",
        _ if row.piece.kind == "delete" => "delete",
        (Some(key), _) if key.len() > LABEL_BYTES => base_name(key),
        (Some(key), _) => key,
        // The first field of a ConfChange.
        (None, Some("id")) => "member",
        (None, Some(operation)) => operation,
        (None, None) if is_raft_entry(row) => "no-op",
        (None, None) if row.piece.kind == "createSession" => "session",
        (None, None) => &row.piece.kind,
    }
}

fn highlighted(subject: &Subject<'_>, row: &WalRow) -> Element {
    let flip = subject.flip;
    let word = flip.and_then(|flip| flip.word.as_ref());
    let word = word.map(|word| if subject.is_restored { word.written() } else { word.found() });
    let key = flip.filter(|flip| flip.field().is_some_and(is_value)).and_then(|flip| flip.key());
    let content = match (key, word) {
        (Some(key), Some(word)) => format!("{key} = {word}").into(),
        (_, Some(word)) => word.into(),
        _ if subject.is_restored => label(row).into(),
        _ => subject.damage.kind.label().into(),
    };
    group("tile hit", vec![cell("", subject.name()), cell("", content)])
}

/// Describes how far a server reads, and what follows the damage. `read` is the last of the entries from 1 up to the damage.
fn captions(subject: &Subject<'_>, findings: &Findings, read: Option<u64>) -> Vec<Element> {
    let server = server(subject.directory);
    let before = match (subject.stops, read) {
        _ if subject.is_restored && findings.is_clean() => say!("Every checksum matches."),
        _ if subject.is_restored => Phrase::new(),
        (true, Some(last)) => say!("{server} reads entries 1 to {last} and stops."),
        (true, None) => say!("{server} stops reading at the damaged record."),
        (false, _) => Phrase::new(),
    };
    // With several findings, the records that follow are not all intact.
    let follows = subject.damage.follows.as_ref().filter(|_| findings.damage_total <= 1);
    let after = match (follows.and_then(range), subject.stops, subject.is_restored) {
        (Some(range), true, true) => say!("{range} are reachable again."),
        (Some(range), true, false) => say!("{range} are intact, but {server} never reaches them."),
        (Some(range), false, false) => say!("{range} are intact."),
        _ => Phrase::new(),
    };
    vec![cell("", before), cell("", after)]
}

fn range(follows: &Follows) -> Option<Phrase> {
    match (follows.first_index.zip(follows.last_index), follows.first_zxid.zip(follows.last_zxid)) {
        (Some((first, last)), _) if first < last => Some(say!("Entries {first} to {last}")),
        (_, Some((first, last))) if first != last => Some(say!("Transactions {first} to {last}")),
        _ => None,
    }
}
