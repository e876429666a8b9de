//! UI text for the files, records and pages on a server's disk.

use phrase::{Phrase, Text, text};
use sim_view::{
    Chain, DiskFile, FileRole, Mark, MetaPage, OpenedRecord, PageStrip, TickKind, TreePage, WalRow,
};

use super::engine::SNAPSHOT_SINCE_3_7;
use super::inside::{revision, zxid};
use super::quantity::{count, size};
use crate::model::fields::{Group, REQUEST, own_name};
use crate::model::inspected::Form;

pub(crate) const DOWNLOAD: (Text, Text) =
    (text!("Download"), text!("Save this server's files as they are, in a .tar.gz archive"));
pub(crate) const DOWNLOAD_FILES: Text = text!("Download its files");
pub(crate) const FILL_LOG: (Text, Text) =
    (text!("Fill this file"), text!("Write the key filler until the server starts a new log file"));
pub(crate) const TEAR: (Text, Text) = (
    text!("Tear a write"),
    text!(
        "Cut the power in the middle of a record. Unless one across two sectors is being written, a long value is written first"
    ),
);
pub(crate) const FLIP_HERE: (Text, Text) =
    (text!("Flip a bit here"), text!("Flip a bit in this byte. All bytes lets you choose another"));
pub(crate) const FILL_QUOTA: (Text, Text) =
    (text!("Fill the quota"), text!("Write the key filler until the database is over its quota"));
pub(crate) const READ_AT: Text = text!("Read at this revision");
pub(crate) const COMPACT_TO: Text = text!("Compact up to here");
pub(crate) const SHOW_ROW: Text = text!("Show it in the database");
pub(crate) const SHOW_RECORD: Text = text!("Show it in the WAL");
pub(crate) const WRITE_DISTINCT: Text = text!("Write 100 distinct keys at once");
pub(crate) const ON_ALL_SERVERS: Text = text!("On all servers");
pub(crate) const BOXES: Text = text!("Parts of the server");

/// The closed box counts only the znodes of clients.
pub(crate) fn all_nodes() -> String {
    said!("{} znodes, with the server's own", super::SLOT)
}

pub(crate) const NO_SPACE: Text = text!("NOSPACE: puts fail");
/// The steps out of that alarm.
pub(crate) const WAY_OUT: [Text; 3] =
    [text!("1. Compact"), text!("2. Defragment all"), text!("3. Disarm")];

const DELETED: Text = text!("file" => "deleted");
pub(crate) const DELETABLE: Text = text!("file" => "deletable");
pub(crate) const NOT_READ: Text = text!("after the damage");
pub(crate) const OVERWRITTEN: Text = text!("entry" => "overwritten");
pub(crate) const NEIGHBORS: [Text; 2] = [text!("Previous record"), text!("Next record")];
pub(crate) const REPLAY_LINE: Text = text!("▼ The newest snapshot covers the log up to here.");
pub(crate) const SHORTENED: Text = text!("// The preallocated part is drawn shorter.");
pub(crate) const CUT_END: Text = text!("A torn record was cut off here");
pub(crate) const NO_ROW: Text = text!(
    "The database file does not have the selected revision or page now. A new revision arrives with the next commit, and a compaction deletes an old one."
);
pub(crate) const IN_SNAPSHOT: Text = text!("The newest readable snapshot has these znodes:");
pub(crate) const COMMIT_WAITS: Text =
    text!("A new commit index gets no fsync of its own. If it is lost, a leader sends it again");
pub(crate) const COMMIT_REMARK: Text = text!("Waits for the next fsync. Losing it does no harm.");
pub(crate) const NOT_REACHED: Text = text!("a restart stops at the damage");
pub(crate) const SKIPPED: Text = text!("A restart would skip it");
pub(crate) const IS_LOADED: Text = text!("A restart would load this file.");
pub(crate) const IS_SKIPPED: Text = text!("A restart would skip this file.");
pub(crate) const IS_OLDER: Text = text!("A restart would load a newer file.");
pub(crate) const SET_ASIDE: Text = text!("A restart has set this file aside.");
pub(crate) const CHAIN: Text = text!("The chain of checksums");
pub(crate) const NO_KEY: Text = text!("changes no key");
pub(crate) const ROOT: Text = text!("page" => "root");
pub(crate) const OTHER_FILES: Text = text!("Other files:");
pub(crate) const COVERED: Text = text!("log file" => "before the snapshot");
pub(crate) const ROLL_LOG: Text = text!("Roll the log");
pub(crate) const NAME_NOT_SYNCED: Text = text!("name not synced");
pub(crate) const CURRENT: Text = text!("meta page" => "current");
pub(crate) const COPIED: Text = text!("copied →");
pub(crate) const EMPTIED: Text = text!("page" => "emptied");

pub(crate) const LOG_EXPLAINED: [Text; 3] = [
    text!(
        "Each bar is a file, and each slice a record. A record is an entry, a `HardState` (term, vote and commit index) or the position of a snapshot. Each file begins with two other kinds: a checksum and the member's identity."
    ),
    text!(
        "Records are never changed. To overwrite a conflicting entry, a follower appends a new entry with the same index. At startup, the new entry replaces the old entry and all entries after it."
    ),
    text!(
        "A full segment is followed by the preallocated `.tmp` file, under a new name. Every 30 seconds, a purge deletes the segments beyond `max-wals` that a snapshot covers. A real server has segments of 64 MB, and keeps 5."
    ),
];
const SNAPSHOT_EXPLAINED: [Text; 2] = [
    text!(
        "A `.snap` file has no keys: they are in the database. It says up to which entry the WAL is no longer needed, and who the members were then. Its name is its term and its index, in hexadecimal."
    ),
    text!(
        "A restart loads the newest readable file that the WAL records. It adds `.broken` to the name of an unreadable one, and then needs the WAL from an older snapshot on."
    ),
];
pub(crate) const DATABASE_EXPLAINED: [Text; 4] = [
    text!(
        "The database `member/snap/db` is a B+tree of pages (bbolt). A commit writes changed pages to free pages, syncs, and then writes the other meta page. A crash in between leaves the previous state."
    ),
    text!(
        "The bucket `key` has one row for each revision, in order, so new rows go into the last leaf. A small bucket has no page of its own, and lies inside the list of buckets."
    ),
    text!(
        "A key compaction frees pages, and later commits reuse them. Only a defragmentation makes the file shorter."
    ),
    text!(
        "Only the meta pages have a checksum. The quota counts pages, and not the file's reserve. A write that is already in the log when it exceeds the quota gets an error, but is stored."
    ),
];

/// Explains the snapshot files of etcd 3.`minor`.
pub(crate) fn explain_snapshots(minor: u32) -> Vec<Text> {
    SNAPSHOT_EXPLAINED.into_iter().chain((minor >= 7).then_some(SNAPSHOT_SINCE_3_7)).collect()
}

/// Says why a read fails at a revision whose row is still there.
pub(crate) fn only_read_from(compacted: u64) -> String {
    said!("Reads before revision {compacted} fail, even if a row is kept.")
}

pub(crate) fn with_small_quota(cluster: &str) -> String {
    said!("{cluster}, small quota")
}

pub(crate) fn switch_fsync(noun: &Phrase, is_off: bool) -> String {
    if is_off { said!("Switch on {}", noun) } else { said!("Switch off {}", noun) }
}

pub(crate) fn open(name: Text) -> String {
    said!("Open: {}", name)
}

pub(crate) fn form(form: Form) -> Text {
    match form {
        Form::Fields => text!("Fields"),
        Form::Bytes => text!("All bytes"),
    }
}

pub(crate) fn mark(mark: Mark) -> Text {
    match mark {
        Mark::Free => text!("page" => "free"),
        Mark::Removed => DELETED,
        Mark::Durable => text!("page" => "in use"),
        Mark::Changed => text!("newly written"),
        Mark::Unsynced => text!("page" => "not synced"),
        Mark::Lost => text!("lost commit"),
        Mark::Damaged => text!("page" => "damaged"),
    }
}

// ---- files and records ----

/// Gives a file's size, or says why it is gone. The next segment holds nothing that could be lost.
pub(crate) fn file_state(file: &DiskFile) -> String {
    match (file.mark, file.is_name_synced) {
        (Mark::Removed, true) => DELETED.to_string(),
        (Mark::Removed, false) => said!("file" => "lost"),
        (Mark::Damaged, _) => said!("file" => "damaged"),
        (_, false) if file.role != FileRole::NextLog => NAME_NOT_SYNCED.to_string(),
        _ => size(file.bytes),
    }
}

/// Says what a file is for.
pub(crate) fn role(file: &DiskFile, is_raft: bool) -> Option<String> {
    Some(match file.role {
        FileRole::NextLog => said!("the next segment"),
        FileRole::Snapshot(index) if is_raft => said!("up to {}", position(index, is_raft)),
        // A fuzzy snapshot can have later changes too.
        FileRole::Snapshot(index) => said!("started at {}", zxid(index)),
        FileRole::NextDatabase | FileRole::NextSnapshot => said!("not in use"),
        FileRole::Broken => said!("kept with its damage"),
        FileRole::Log | FileRole::Database | FileRole::Other => return None,
    })
}

pub(crate) fn snapshot_metadata(term: u64, members: usize) -> String {
    said!("term {term} · members: {members}")
}

pub(crate) fn position(index: u64, is_raft: bool) -> String {
    if is_raft { super::inside::entry(index) } else { zxid(index) }
}

pub(crate) fn entries((first, last): (u64, u64), is_raft: bool) -> String {
    match is_raft {
        _ if first == last => position(first, is_raft),
        true => said!("entries {first}–{last}"),
        false => format!("{} – {}", zxid(first), zxid(last)),
    }
}

/// Lists the gapless runs of a file's entries, if it has any.
pub(crate) fn runs(runs: &[(u64, u64)], is_raft: bool) -> Option<String> {
    let range = |run| range(run, is_raft);
    let listed = match *runs {
        [] => return None,
        [only] => return Some(entries(only, is_raft)),
        [first, last] => format!("{}, {}", range(first), range(last)),
        [first, .., last] => format!("{}, …, {}", range(first), range(last)),
    };
    Some(if is_raft { said!("entries {listed}") } else { listed })
}

/// Formats an index or a zxid without a word.
pub(crate) fn number(position: u64, is_raft: bool) -> String {
    if is_raft { position.to_string() } else { zxid(position) }
}

/// Formats the first and the last entry of a file without a word.
pub(crate) fn range((first, last): (u64, u64), is_raft: bool) -> String {
    let [from, to] = [first, last].map(|position| number(position, is_raft));
    if first == last { from } else { format!("{from}–{to}") }
}

pub(crate) fn old_entry(index: u64) -> String {
    said!("old entry {index}")
}

/// Names the preallocated end of a log file.
pub(crate) fn reserve(size: &str, is_raft: bool) -> String {
    if is_raft { said!("{size} reserved") } else { said!("{size} of zeros") }
}

pub(crate) fn byte(offset: u64) -> String {
    said!("byte {offset}")
}

pub(crate) fn filled(used: u64, whole: u64) -> String {
    if used < whole {
        said!("file size" => "{} of {}", size(used), size(whole))
    } else {
        size(whole)
    }
}

/// Counts files that are not drawn: those that exist, and those that were just deleted.
pub(crate) fn hidden_files(files: &[&DiskFile]) -> [Option<String>; 2] {
    let deleted = files.iter().filter(|file| file.mark == Mark::Removed).count();
    let existing = files.len() - deleted;
    [
        (existing > 0).then(|| said!("files" => "{existing} more")),
        (deleted > 0).then(|| said!("files" => "{deleted} deleted")),
    ]
}

pub(crate) fn deletable(files: usize) -> String {
    said!("files" => "{files} deletable")
}

pub(crate) fn more_files(files: &[&DiskFile]) -> String {
    hidden_files(files).into_iter().flatten().collect::<Vec<_>>().join(" · ")
}

pub(crate) fn zeros(is_raft: bool) -> Text {
    if is_raft { text!("preallocated zeros") } else { text!("zero padding") }
}

pub(crate) fn sector(number: u64, is_missing: bool) -> String {
    if is_missing { said!("sector {number}: only zeros") } else { said!("sector {number}") }
}

/// Names a field of a log record, and says what its value means.
pub(crate) fn record_field(group: &Group<'_>, record: &OpenedRecord) -> (String, String) {
    let (value, kind) = (group.value(), record.kind);
    match &*group.field.name {
        "crc" if let Some(chain) = record.row.chain => {
            (said!("field" => "checksum"), chained(&record.row, chain))
        }
        "header" | "length" => (said!("field" => "length"), said!("field" => "{value} bytes")),
        "crc" if group.field.ok == Some(false) => {
            (said!("field" => "checksum"), said!("✗ does not match"))
        }
        "crc" => (said!("field" => "checksum"), said!("✓ Adler-32 of this transaction: {value}")),
        "data" if kind == TickKind::Entry => ("Entry".to_owned(), value),
        "data" if kind == TickKind::State => ("HardState".to_owned(), value),
        REQUEST => (said!("field" => "request"), value),
        "padding" => (said!("field" => "padding"), said!("to a multiple of 8 bytes")),
        "EOR" => (said!("field" => "end"), said!("always 0x42, the letter B")),
        _ => (own_name(group.field).to_owned(), value),
    }
}

/// Says how a record's checksum follows from the one before it.
fn chained(row: &WalRow, Chain { before, computed }: Chain) -> String {
    let [before, computed, stored] = [before, computed, row.crc].map(|crc| format!("{crc:08x}"));
    match (row.crc_ok, &*row.piece.kind) {
        (false, _) => {
            said!("✗ does not match: {before} and this data give {computed}, not {stored}")
        }
        (true, "crc") if row.segment == 0 => said!("✓ {stored} starts the chain"),
        (true, "crc") => said!("✓ {stored} carries the chain over from the previous file"),
        (true, _) => said!("✓ CRC-32C: the previous checksum {before} and this data give {stored}"),
    }
}

/// Labels a record's link in the chain of checksums.
pub(crate) fn link(stored: Option<u32>, is_damaged: bool) -> String {
    let mark = if is_damaged { "✗" } else { "crc" };
    stored.map_or_else(|| mark.to_owned(), |crc| format!("{mark} {crc:08x}"))
}

pub(crate) fn unreadable(why: &Phrase) -> String {
    said!("It is not readable: {}", why)
}

/// Names a field of a snapshot file, and says what its value means.
pub(crate) fn snapshot_field(group: &Group<'_>) -> (String, String) {
    let (name, value) = (own_name(group.field), group.value());
    let meaning = match (name, group.field.ok) {
        (_, Some(false)) => said!("✗ does not match"),
        ("crc", _) => said!("✓ CRC-32C of the rest of the file"),
        ("checksum", _) => said!("✓ Adler-32 of all earlier bytes"),
        _ if let Some((id, server)) = group.field.value.zip(group.field.text.as_ref()) => {
            said!("{server}, whose member ID is {}", format!("{id:x}"))
        }
        ("index", _) => said!("{value}: the last entry that the snapshot covers"),
        ("term", _) => said!("{value}: the term of that entry"),
        _ => value,
    };
    (name.to_owned(), meaning)
}

// ---- pages ----

pub(crate) fn page(id: u64) -> String {
    said!("page {id}")
}

/// Names a field of a page or a row, and says what its value means.
pub(crate) fn page_field(group: &Group<'_>) -> (String, String) {
    let (name, value) = (own_name(group.field), group.value());
    let meaning = match (name, group.field.value) {
        ("main", _) => said!("{value}: the revision is the row's key in the tree"),
        ("sub", _) => said!("{value}: the position within its transaction"),
        ("flags", Some(1)) => said!("1: a branch"),
        ("flags", Some(2)) => said!("2: a leaf"),
        ("flags", Some(4)) => said!("4: a meta page"),
        _ if group.field.ok == Some(false) => said!("✗ does not match"),
        _ => value,
    };
    (name.to_owned(), meaning)
}

pub(crate) fn meta(page: MetaPage, is_short: bool) -> String {
    match page.transaction {
        _ if is_short => format!("meta {}", page.id),
        Some(transaction) => format!("meta · tx {transaction}"),
        None => said!("meta · damaged"),
    }
}

pub(crate) fn meta_state(page: MetaPage, is_current: bool) -> Text {
    match page.mark {
        _ if is_current => CURRENT,
        Mark::Unsynced | Mark::Damaged | Mark::Lost => mark(page.mark),
        Mark::Free | Mark::Removed | Mark::Durable | Mark::Changed => {
            text!("meta page" => "previous")
        }
    }
}

pub(crate) fn root_page(id: u64) -> String {
    said!("Root page {id}")
}

/// Says where the rows and the consistent index are: in two buckets inside the root page, or in the pages below it.
pub(crate) fn below_root(buckets: u64, pages: usize) -> String {
    match pages {
        0 if buckets < 2 => String::new(),
        0 => said!("2 of its {buckets} buckets"),
        _ => said!("pages" => "and {} below it", count(pages as u64)),
    }
}

pub(crate) fn database_pages(pages: u64) -> String {
    if pages == 1 { said!("1 database page") } else { said!("{} database pages", count(pages)) }
}

/// Says what a branch or leaf holds.
pub(crate) fn contents(page: &TreePage) -> String {
    match (&*page.bucket, page.revisions) {
        _ if page.mark == Mark::Damaged => mark(page.mark).to_string(),
        ("", _) if page.is_branch => said!("buckets"),
        ("", _) => said!("{} buckets", page.count),
        (_, Some((first, last))) if first == last => revision(first),
        (_, Some((first, last))) => said!("rev {first}–{last}"),
        (bucket, None) => bucket.to_owned(),
    }
}

pub(crate) fn folded(pages: usize, is_short: bool) -> String {
    let pages = count(pages as u64);
    if is_short { format!("… {pages}") } else { said!("pages" => "… {pages} more") }
}

/// Names the pages of the old tree that a copied branch still points to.
pub(crate) fn shared(pages: usize, only: Option<u64>) -> String {
    match only {
        Some(id) => said!("← page {id}, not copied"),
        None if pages == 1 => said!("← 1 page, not copied"),
        None => said!("← {} pages, not copied", count(pages as u64)),
    }
}

pub(crate) fn pages(file: &PageStrip) -> String {
    // In a damaged tree, no page is known to be free.
    if file.free == 0 && file.cells.contains(&Mark::Damaged) {
        return said!("file" => "{} pages", count(file.pages));
    }
    said!("{} pages, {} free", count(file.pages), count(file.free))
}

pub(crate) fn page_size(file: &PageStrip) -> String {
    let kib = file.page_bytes / 1_024;
    if file.per_cell > 1 {
        said!("A cell is {} pages of {kib} KiB.", file.per_cell)
    } else {
        said!("A page has {kib} KiB.")
    }
}

pub(crate) fn reserved(bytes: u64) -> String {
    said!("file with reserve: {}", size(bytes))
}

pub(crate) fn quota(bytes: u64) -> String {
    said!("quota {}", size(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_file_has_no_previous_file() {
        let said = |segment| {
            let mut row = WalRow { segment, crc_ok: true, ..WalRow::default() };
            row.piece.kind = "crc".into();
            chained(&row, Chain { before: 0, computed: 0 })
        };
        assert_eq!(said(0), "✓ 00000000 starts the chain");
        assert_eq!(said(1), "✓ 00000000 carries the chain over from the previous file");
    }

    #[test]
    fn only_a_release_that_ignores_snapshot_files_says_so() {
        let says = |minor| explain_snapshots(minor).contains(&SNAPSHOT_SINCE_3_7);
        assert_eq!([4, 5, 6, 7].map(says), [false, false, false, true]);
    }

    #[test]
    fn a_gap_in_a_file_is_not_named_as_its_entries() {
        assert_eq!(runs(&[(1, 9), (110, 110)], true).as_deref(), Some("entries 1–9, 110"));
    }
}
