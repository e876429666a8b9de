//! UI text for the opened Raft log. The expressions are those of `MemoryStorage` in etcd-io/raft. Text between
//! backticks is rendered as code.

use phrase::{Text, text};
use sim_view::{Ents, Lookup, LookupError, RaftView, StorageMethod};

use super::pictures::entries;
use super::quantity::count;
use crate::model::raft_columns::subject;

pub(crate) const STORAGE: &str = "MemoryStorage";
pub(crate) const ENTS: &str = "MemoryStorage.ents";
pub(crate) const UNSTABLE: &str = "unstable";
pub(crate) const SLOTS: Text = text!("`[slot]` above, log index inside");
pub(crate) const AFTER: Text = text!("array" => "After");
pub(crate) const NOW: Text = text!("array" => "Now");
pub(crate) const INDEX: Text = text!("Look up index");
pub(crate) const VOTERS: Text = text!("snapshot" => "voters");
pub(crate) const FILE: Text = text!("snapshot" => "file");
pub(crate) const NO_FILE: Text = text!("snapshot file" => "none");
pub(crate) const NOT_READ: Text = text!("Not read from the WAL yet");
pub(crate) const NONE_YET: Text = text!("snapshot" => "None yet");

/// What a call does to an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    Stays,
    Copied,
    Dropped,
    Replaced,
    Added,
    /// Neither array has it.
    Missing,
    /// It becomes the sentinel.
    Sentinel,
    /// A snapshot's index becomes the sentinel.
    FromSnapshot,
    /// The new snapshot gets its index and term.
    Snapshot,
}

pub(crate) const STALE: Text = text!("old, about to be replaced");

pub(crate) fn fate(fate: Fate) -> Text {
    match fate {
        Fate::Stays => text!("entries" => "unchanged"),
        Fate::Copied => text!("entries" => "copied"),
        Fate::Dropped => text!("entries" => "dropped"),
        Fate::Replaced => text!("entries" => "replaced"),
        Fate::Added => text!("entries" => "added"),
        Fate::Missing => text!("entries" => "not in memory"),
        Fate::Sentinel => text!("only index and term"),
        Fate::FromSnapshot => text!("from the snapshot"),
        Fate::Snapshot => text!("covered by the snapshot, and unchanged"),
    }
}

pub(crate) fn term(term: u64) -> String {
    said!("term {term}")
}

/// Names the array before the last call.
pub(crate) fn before(raft: &RaftView) -> String {
    let (index, last) = (subject(raft), raft.ents.last_index);
    let call = match raft.change.as_ref().map(|(method, _)| method) {
        Some(StorageMethod::Append(_)) if index == last => format!("Append({index})"),
        Some(StorageMethod::Append(_)) => format!("Append({index}..{last})"),
        Some(StorageMethod::Compact) => format!("Compact({index})"),
        Some(StorageMethod::CreateSnapshot(_)) => format!("CreateSnapshot({index})"),
        Some(StorageMethod::ApplySnapshot) | None => format!("ApplySnapshot({index})"),
    };
    said!("Before `{call}`")
}

pub(crate) fn extent(ents: &Ents) -> String {
    match ents.length() {
        1 => said!("1 slot: only the sentinel"),
        slots => said!("{} slots, first index {}", count(slots), ents.sentinel.0 + 1),
    }
}

/// Says what `unstable` waits for.
pub(crate) fn unstable(raft: &RaftView) -> String {
    let unstable = &raft.unstable;
    let waiting = entries(unstable.length);
    match unstable.snapshot {
        Some(index) => said!("The leader's snapshot at {index} replaces `ents` once it is saved."),
        None if unstable.length == 0 => {
            said!("A second array, for entries that wait for their fsync. It is empty.")
        }
        None if unstable.offset <= raft.ents.last_index => {
            said!(
                "{waiting}. After the fsync, `Append` overwrites `ents` from index {}.",
                unstable.offset
            )
        }
        None => said!("{waiting}, for `ents` after the fsync."),
    }
}

/// Returns each call for an index, its result, and whether that is an error.
pub(crate) fn lookup(&Lookup { index, term, entries }: &Lookup) -> [(String, String, bool); 2] {
    let error = |error| match error {
        LookupError::Compacted => "ErrCompacted".to_owned(),
        LookupError::Unavailable => "ErrUnavailable".to_owned(),
        LookupError::OutOfBounds => said!("panic: out of bound"),
    };
    let range = format!("Entries({index}, {})", index.saturating_add(1));
    [
        (format!("Term({index})"), term.map_or_else(error, |term| term.to_string()), term.is_err()),
        (range, entries.map_or_else(error, |()| super::inside::entry(index)), entries.is_err()),
    ]
}

/// One step in the arithmetic of a call.
pub(crate) struct Sum {
    pub(crate) name: String,
    pub(crate) value: String,
    /// The expression that computes it.
    pub(crate) source: String,
    /// Whether it describes the state after the call.
    pub(crate) is_result: bool,
}

fn given(name: String, value: String, source: &str) -> Sum {
    Sum { name, value, source: source.to_owned(), is_result: false }
}

fn result(name: String, value: String, source: &str) -> Sum {
    Sum { is_result: true, ..given(name, value, source) }
}

fn position((index, term): (u64, u64)) -> String {
    said!("index {index}, term {term}")
}

fn length(value: String, source: &str) -> Sum {
    result(said!("The new length"), value, source)
}

fn sentinel(ents: &Ents, source: &str) -> Sum {
    result(said!("The new sentinel"), position(ents.sentinel), source)
}

/// Returns the arithmetic of the last call.
pub(crate) fn sums(raft: &RaftView) -> Vec<Sum> {
    let (after, index) = (&raft.ents, subject(raft));
    let Some((method, before)) = &raft.change else { return ends(after) };
    let offset = before.sentinel.0;
    let slot = index.saturating_sub(offset);
    let start =
        given(said!("Where the array starts"), format!("offset = {offset}"), "ents[0].Index");
    let slot_of = |name: &str, source| {
        given(
            said!("The slot of entry {index}"),
            format!("{name} = {index} − {offset} = {slot}"),
            source,
        )
    };
    match *method {
        StorageMethod::Append(_) => {
            append(before, after, slot, slot_of("offset", "entries[0].Index - ents[0].Index"))
        }
        StorageMethod::Compact => vec![
            start,
            slot_of("i", "compactIndex - offset"),
            sentinel(after, &format!("ents[{slot}].Index, ents[{slot}].Term")),
            length(
                format!("1 + {} = {}", after.length() - 1, after.length()),
                &format!("append(ents, ms.ents[{}:]...)", slot + 1),
            ),
        ],
        StorageMethod::CreateSnapshot(previous) => {
            let term = raft.snapshot.as_ref().map_or(0, |snapshot| snapshot.term);
            vec![
                given(
                    said!("Newer than the last snapshot"),
                    format!("{index} > {previous}"),
                    "ms.snapshot.Metadata.Index",
                ),
                start,
                slot_of("slot", "i - offset"),
                result(
                    said!("The new snapshot"),
                    position((index, term)),
                    &format!("ents[{slot}].Term"),
                ),
            ]
        }
        StorageMethod::ApplySnapshot => vec![
            given(
                said!("The old array is dropped"),
                entries(before.length() - 1),
                "len(ms.ents) - 1",
            ),
            sentinel(after, "snap.Metadata"),
            length("1".to_owned(), "[]pb.Entry{sentinel}"),
        ],
    }
}

/// Computes the ends of the log from its sentinel.
fn ends(ents: &Ents) -> Vec<Sum> {
    let (offset, length) = (ents.sentinel.0, ents.length());
    vec![
        given(said!("The sentinel"), position(ents.sentinel), "ents[0]"),
        given(
            said!("The first index"),
            format!("{offset} + 1 = {}", offset + 1),
            "ents[0].Index + 1",
        ),
        given(
            said!("The last index"),
            format!("{offset} + {length} − 1 = {}", ents.last_index),
            "ents[0].Index + len(ents) - 1",
        ),
    ]
}

/// `Append` compares the slot of its first entry with the length. Its third case, a gap, panics, so no server shows it.
fn append(before: &Ents, after: &Ents, slot: u64, slot_sum: Sum) -> Vec<Sum> {
    let (old, new) = (before.length(), after.length());
    let case = if slot < old {
        result(
            said!("Case 1 of 3: an overlap"),
            said!("{slot} < {old}: drop {}", old - slot),
            &format!("ms.ents[:{slot}]"),
        )
    } else {
        result(
            said!("Case 2 of 3: no overlap"),
            said!("{slot} = {old}: keep all"),
            "len(ms.ents) == offset",
        )
    };
    vec![
        slot_sum,
        case,
        length(
            format!("{slot} + {} = {new}", new.saturating_sub(slot)),
            "append(ms.ents, entries...)",
        ),
        given(said!("Case 3 would be a gap"), said!("offset > {old}: panic"), "missing log entry"),
    ]
}

/// Explains the log of etcd 3.`minor`. `due` is the entry that triggers the next snapshot.
pub(crate) fn explain(raft: &RaftView, due: Option<u64>, minor: u32) -> Vec<String> {
    let ((sentinel, term), snapshot) = (raft.ents.sentinel, raft.saved_snapshot);
    let place = if sentinel == 0 {
        said!(
            "`MemoryStorage` keeps the log in the array `ents`. `ents[0]` is the sentinel (dummy entry). Its index is 0 because nothing has been compacted, so entry i is at `ents[i]`."
        )
    } else {
        said!(
            "`MemoryStorage` keeps the log in the array `ents`. `ents[0]` is the sentinel (dummy entry). It holds only index {sentinel} and term {term} of the last compacted entry, which raft needs to check an append that follows it. Entry i is at `ents[i-{sentinel}]`."
        )
    };
    let covered = match (raft.memory_snapshot, snapshot) {
        (Some(in_memory), _) => without_file(in_memory, snapshot),
        (None, 0) => said!("There is no snapshot yet: a restart reads the whole log."),
        _ if snapshot <= sentinel => {
            said!("The snapshot at {snapshot} covers all compacted entries.")
        }
        _ => said!(
            "The snapshot at {snapshot} covers {} that are kept for slow followers. A follower that needs an earlier entry receives the whole database.",
            entries(snapshot - sentinel)
        ),
    };
    let next = due.map(|due| {
        let function =
            if minor < 6 { "triggerSnapshot" } else { "snapshotIfNeededAndCompactRaftLog" };
        said!("The next snapshot file is due when entry {due} is applied (`{function}`).")
    });
    let durable = said!(
        "raft treats `MemoryStorage` as durable, although it is in memory: entries are added only after `WAL.Save`, and startup refills it from the WAL."
    );
    let empty = said!(
        "A new leader first appends an empty entry. It can only commit entries of its own term by counting replicas, so older entries and linearizable reads would otherwise wait for the next write."
    );
    let never_empty = said!(
        "The sentinel also means that `ents` is never empty, so `firstIndex` and `lastIndex` need no special case."
    );
    [place, never_empty, durable, covered].into_iter().chain(next).chain([empty]).collect()
}

/// Explains the snapshot at `in_memory`, which is newer than the file at `saved`.
fn without_file(in_memory: u64, saved: u64) -> String {
    said!(
        "Every 100 entries, the server takes a snapshot in memory, so that it can compact the log. The snapshot at {in_memory} has no file, so a restart reads the WAL from entry {}.",
        saved + 1
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ents(sentinel: u64, last_index: u64) -> Ents {
        Ents { sentinel: (sentinel, 2), last_index, entries: Vec::new() }
    }

    fn values(method: StorageMethod, before: Ents, ents: Ents) -> Vec<String> {
        let raft = RaftView { ents, change: Some((method, before)), ..RaftView::default() };
        sums(&raft).into_iter().map(|sum| sum.value).collect()
    }

    #[test]
    fn a_compaction_is_computed_from_the_old_sentinel() {
        assert_eq!(
            values(StorageMethod::Compact, ents(8, 15), ents(12, 15)),
            ["offset = 8", "i = 12 − 8 = 4", "index 12, term 2", "1 + 3 = 4"]
        );
    }

    #[test]
    fn the_slot_of_a_snapshot_is_not_named_like_its_index() {
        let values = values(StorageMethod::CreateSnapshot(0), ents(0, 15), ents(0, 15));
        assert!(values[2].starts_with("slot = "), "{values:?}");
    }

    #[test]
    fn an_append_with_an_overlap_drops_the_whole_tail() {
        assert_eq!(
            values(StorageMethod::Append(10), ents(8, 12), ents(8, 10)),
            ["offset = 10 − 8 = 2", "2 < 5: drop 3", "2 + 1 = 3", "offset > 5: panic"]
        );
    }

    #[test]
    fn a_snapshot_file_is_not_said_to_cover_what_only_a_snapshot_in_memory_covers() {
        let raft = RaftView {
            ents: ents(302, 360),
            saved_snapshot: 251,
            memory_snapshot: Some(352),
            ..RaftView::default()
        };
        let said = explain(&raft, Some(502), 6).join(" ");
        assert!(said.contains("at 352 has no file, so a restart reads the WAL from entry 252."));
        assert!(!said.contains("covers"), "{said}");
    }

    #[test]
    fn the_log_is_explained_with_the_numbers_of_the_moment() {
        let raft = RaftView { ents: ents(100, 141), saved_snapshot: 120, ..RaftView::default() };
        let names = |minor| explain(&raft, Some(171), minor).concat().contains("triggerSnapshot");
        assert_eq!([4, 5, 6, 7].map(names), [true, true, false, false]);
        let said = explain(&raft, Some(171), 4).join(" ");
        for part in [
            "index 100 and term 2",
            "`ents[i-100]`",
            "The snapshot at 120 covers 20 entries",
            "entry 171 is applied",
        ] {
            assert!(said.contains(part), "{part:?} in {said}");
        }
    }

    #[test]
    fn a_log_without_a_snapshot_is_read_whole() {
        let said = explain(&RaftView::default(), None, 4).join(" ");
        assert!(said.contains("a restart reads the whole log"), "{said}");
    }
}
