//! What is said beside the pictures of storage: the numbers of the moment, and the names that etcd's own source has
//! for what is seen. Names between backticks are set as code.

use sim::scenario::Node;
use sim::view::{
    ChangeView, CompactionStage, CompactionView, DroppedBy, DroppedView, HistoryView, KeyHistory,
    PageUse, PagesView, RaftView, RebuiltLog, RoomView, SegmentView, SnapshotMark, StoreView,
};

use crate::page::model::trail::Stage;

use super::quantity::{count, size};

pub(crate) const EXPLAIN: &str = "Explain";
pub(crate) const SENTINEL: &str =
    "ents[0], the sentinel: index and term of the entry before the first one";
pub(crate) const COVERED: &str = "covered by the snapshot";
/// Ends the look at a chosen entry.
pub(crate) const FOLLOW: &str = "To the newest";
pub(crate) const SNAPSHOT_NOW: &str = "Snapshot now";
pub(crate) const SNAPSHOT_TITLE: &str =
    "Take a snapshot at the last applied entry, as the server does by itself now and then";
pub(crate) const COMPACT_TITLE: &str =
    "Drop entries from memory up to the chosen one, at most to the last snapshot";

/// The button that compacts the log.
pub(crate) fn compact_to(index: u64) -> String {
    format!("Compact to {index}")
}

/// `3 entries`, `1 entry`.
fn entries(number: u64) -> String {
    if number == 1 { "1 entry".to_owned() } else { format!("{} entries", count(number)) }
}

/// What the log lost last.
pub(crate) fn dropped(dropped: &DroppedView) -> String {
    let DroppedView { by, first, last, .. } = dropped;
    let went = entries(last + 1 - first);
    match by {
        DroppedBy::Append => {
            format!("`Append` from {first} on overwrote {went}: another leader has others there.")
        }
        DroppedBy::Compact => {
            format!("`Compact({last})` dropped {went}; {last} is the sentinel now.")
        }
        DroppedBy::Snapshot => {
            format!("`ApplySnapshot` replaced the whole log, {went}, by the leader's snapshot.")
        }
    }
}

/// The raft log in memory at this moment.
pub(crate) fn explain_log(raft: &RaftView) -> Vec<String> {
    let RaftView { sentinel_index: sentinel, sentinel_term: term, .. } = *raft;
    let RaftView { first_index: first, last_index: last, snapshot_index: snapshot, .. } = *raft;
    let place = if sentinel == 0 {
        "`MemoryStorage` keeps the log in the array `ents`. `ents[0]` is the sentinel, 0 as nothing was compacted yet: entry i is at `ents[i]`.".to_owned()
    } else {
        format!(
            "`MemoryStorage` keeps the log in the array `ents`. `ents[0]` is the sentinel: no command, only index {sentinel} and term {term} of the entry before the first one, so that an append after it can be checked. Entry i is at `ents[i-{sentinel}]`."
        )
    };
    let unstable = if raft.unstable_offset <= last {
        format!(
            "{} from {} on are in `unstable.entries`: in memory alone until the write-ahead log is synced.",
            entries(last + 1 - raft.unstable_offset),
            raft.unstable_offset
        )
    } else {
        "`unstable.entries` is empty: all entries are on this disk.".to_owned()
    };
    let covered = match (raft.being_saved, snapshot) {
        (Some(index), _) => format!("A snapshot at {index} is being saved."),
        (None, 0) => "There is no snapshot yet: a restart reads the whole log.".to_owned(),
        (None, _) if snapshot < first => {
            format!("The snapshot at {snapshot} covers all that was dropped.")
        }
        (None, _) => format!(
            "The snapshot at {snapshot} covers {} that are still here for slow followers; one that needs an earlier entry receives the whole database.",
            entries(snapshot + 1 - first)
        ),
    };
    let due = snapshot + raft.snapshot_count + 1;
    let next = format!(
        "The next one is due when entry {due} is applied, {} from now (`triggerSnapshot`).",
        entries(due.saturating_sub(raft.applied))
    );
    vec![place, unstable, covered, next]
}

/// What a start makes of a crash right after a stage of a compaction; nothing where the disk is as before.
pub(crate) fn crash_after(stage: Stage) -> Option<&'static str> {
    match stage {
        Stage::Committed => Some(
            "Crash here: the database knows nothing of the compaction, and the next start applies the entry again",
        ),
        Stage::Scheduled => Some(
            "Crash here: the next start finds scheduledCompactRev, and walks from the beginning",
        ),
        Stage::Batch => {
            Some("Crash here: this batch stays deleted, and the next start walks again")
        }
        Stage::Finished => Some("Crash here: nothing is left to do at the next start"),
        Stage::Request
        | Stage::Forwarded
        | Stage::Entry
        | Stage::Record
        | Stage::Synced
        | Stage::Revision
        | Stage::Walked
        | Stage::Reply => None,
    }
}

pub(crate) const CUT: &str = "Pull the line to see what a compaction there leaves";
pub(crate) const EARLIER: &str = "Earlier revisions";
pub(crate) const LATEST: &str = "Back to the newest revisions";
pub(crate) const DEFRAG_TITLE: &str = "Write the database again without its free pages";

/// A revision by itself.
pub(crate) fn revision(revision: i64) -> String {
    format!("revision {revision}")
}

/// The button that compacts the history: it says its line, once the line over the picture was moved.
pub(crate) fn compact_at(line: Option<&str>) -> String {
    line.unwrap_or("compact").to_owned()
}

/// `1 revision goes`, `3 revisions go`.
fn revisions(number: u64, one: &str, more: &str) -> String {
    if number == 1 {
        format!("1 revision {one}")
    } else {
        format!("{} revisions {more}", count(number))
    }
}

/// A key's revisions as they are read out.
pub(crate) fn changes(row: &KeyHistory) -> String {
    let change = |at: &ChangeView| {
        format!("{} {}", if at.is_tombstone { "deleted" } else { "put" }, at.revision)
    };
    if row.changes.is_empty() {
        return "not changed by these revisions".to_owned();
    }
    row.changes.iter().map(change).collect::<Vec<_>>().join(", ")
}

/// What a compaction at a revision does to a key, and why: what follows its name.
pub(crate) fn fate(row: &KeyHistory, at: i64) -> String {
    let KeyHistory { stays, goes, generations, .. } = *row;
    let lives = if generations > 1 {
        format!(" The key has {generations} generations.")
    } else {
        String::new()
    };
    if at == 0 {
        let held = match row.changes.len() as u64 {
            0 => "its revisions are earlier than these columns".to_owned(),
            held => format!("{} here", revisions(held, "is", "are")),
        };
        return format!(": {held}. Nothing is compacted, so every revision can be read.{lives}");
    }
    let gone = if goes > 0 {
        format!("; {}", revisions(goes, "before it goes", "before it go"))
    } else {
        String::new()
    };
    match stays {
        Some(stays) => format!(
            ": a reader at {at} needs revision {stays}, so it stays{gone}. `keyIndex.compact`{lives}"
        ),
        None if goes > 0 => format!(
            ": it did not exist at {at}, so {}. `keyIndex.compact`{lives}",
            revisions(goes, "of an earlier life goes", "of earlier lives go")
        ),
        None => format!(": all its revisions are newer than {at}, so all stay.{lives}"),
    }
}

/// How far the compaction has come.
pub(crate) fn compaction(compaction: Option<&CompactionView>) -> String {
    let Some(compaction) = compaction else {
        return "No compaction since this server started.".to_owned();
    };
    let CompactionView { revision, stage, waiting, kept, batches, deleted, in_use_before } =
        *compaction;
    let stage = match stage {
        CompactionStage::Queued => {
            "readers are refused below it already; the walk is queued".to_owned()
        }
        CompactionStage::Index => {
            format!("walks over the index; {}", revisions(kept, "stays", "stay"))
        }
        CompactionStage::Backend(to) => format!(
            "index walked, {}; batch {batches} deleted up to revision {to} of {revision}, {deleted} in all",
            revisions(kept, "stays", "stay")
        ),
        CompactionStage::Finished => format!(
            "finished in {batches} {}: {}, {}; {} were in use before",
            if batches == 1 { "batch" } else { "batches" },
            revisions(deleted, "deleted", "deleted"),
            revisions(kept, "needed at or below it", "needed at or below it"),
            size(in_use_before)
        ),
    };
    let waiting =
        if waiting > 0 { format!(". {waiting} more in the queue") } else { String::new() };
    format!("`compact {revision}`: {stage}{waiting}.")
}

/// The room that a database takes.
pub(crate) fn room(room: &RoomView) -> String {
    let RoomView { size_bytes, in_use_bytes, free_pages, quota_bytes, .. } = *room;
    format!(
        "db {} · in use {} · {} free pages · quota {}",
        size(size_bytes),
        size(in_use_bytes),
        count(free_pages),
        size(quota_bytes)
    )
}

/// The button that gives free pages back.
pub(crate) fn defrag(room: &RoomView) -> String {
    format!("defrag: −{}", size(room.size_bytes - room.in_use_bytes))
}

/// The keys and their revisions at this moment.
pub(crate) fn explain_keys(store: &StoreView, history: &HistoryView) -> Vec<String> {
    let floor = store.compact_revision;
    let readable = if floor > 0 {
        format!("Reads may ask for revision {floor} and later, up to {}.", store.revision)
    } else {
        format!("Nothing is compacted: reads may ask for any revision up to {}.", store.revision)
    };
    let room = &history.room;
    let mut said = vec![
        format!("`treeIndex` has a `keyIndex` for each of {} keys: its revisions in `generations`, each from a creation to the tombstone (✕) that ends it. The values are in the database, by revision.", count(store.total)),
        readable,
        "`compact R` moves that floor at once (`store.Compact`) and queues a walk (`fifoSched.Schedule`). The index keeps of each key the newest revision at or below R (ringed), and all later ones; then `scheduleCompaction` deletes the others from the database in batches, with a commit and a pause after each.".to_owned(),
    ];
    // Of an opened directory the pages are another picture.
    if room.size_bytes > 0 {
        said.push(format!(
            "The file keeps its {}: {} free pages are used again. Only `defrag` gives them back.",
            size(room.size_bytes),
            count(room.free_pages)
        ));
    }
    said
}

pub(crate) const DIRECTORY: &str = "Data directory";
pub(crate) const PREPARED: &str = "A file of zeros that becomes the next segment";
pub(crate) const SNAPSHOTS: &str = "snapshots ";
pub(crate) const OPEN_DISK: &str = "Open this disk";
pub(crate) const OPEN_DISK_TITLE: &str =
    "Read the directory as it is now: would the server start from it, and what is in each file?";
pub(crate) const FLIP_BIT: (&str, &str) =
    ("Flip a bit", "Turn over a bit in the middle of the chosen record");
pub(crate) const LOSE_PAGE: (&str, &str) = (
    "Lose its page",
    "Never write the page that the chosen record is on, although it is synced. Only before it is synced",
);
pub(crate) const FAIL_SYNC: (&str, &str) =
    ("Fail the next sync", "The next fsync of this disk returns an error");
pub(crate) const FAKE_SYNC: (&str, &str) = (
    "Fake the next sync",
    "The next fsync of this disk returns without an error, and writes nothing",
);
pub(crate) const TEAR: (&str, &str) = (
    "Tear the tail",
    "Cut the power: of what is not synced by then, each sector survives with one chance in two",
);
/// Each with its class in the style sheet.
pub(crate) const PAGE_USES: [(PageUse, &str); 5] = [
    (PageUse::Meta, "meta"),
    (PageUse::Branch, "branch"),
    (PageUse::Revisions, "revisions"),
    (PageUse::Other, "other"),
    (PageUse::Free, "free"),
];

/// What a server's disk is called once it is open.
pub(crate) fn disk_of(node: Node) -> String {
    format!("disk of {node}")
}

/// A segment by its sequence number and its first index.
pub(crate) fn segment(segment: &SegmentView) -> String {
    format!(
        "{:x}-{:x}.wal · {} of {}",
        segment.seq,
        segment.first_index,
        size(segment.used_bytes),
        size(segment.bytes)
    )
}

/// A record that names a snapshot.
pub(crate) fn snapshot_title(has_file: bool) -> &'static str {
    if has_file {
        "Show the record that names this .snap file"
    } else {
        "Its .snap file was purged: a newer one is there"
    }
}

/// How many pages there are of each use.
pub(crate) fn pages(pages: &PagesView) -> String {
    let [meta, branch, revisions, other, free] = pages.counts;
    let each =
        if pages.per_cell > 1 { format!(" ({} a square)", pages.per_cell) } else { String::new() };
    format!(
        "db: {} pages{each}: {meta} meta, {branch} branch, {revisions} with revisions, {other} with the rest, {free} free",
        count(pages.total)
    )
}

/// The data directory: of a running server with the snapshots that its log names.
pub(crate) fn explain_directory(records: u64, snapshots: Option<&[SnapshotMark]>) -> Vec<String> {
    let records = count(records);
    let (unsynced, begins) = match snapshots {
        Some(snapshots) => {
            let newest = snapshots.iter().rev().find(|mark| mark.has_file);
            let begins = newest.map_or_else(
                || "No snapshot is named: a restart reads the log from its beginning.".to_owned(),
                |mark| format!(
                    "A restart takes the snapshot at {}, the newest that the log names (`ValidSnapshotEntries`), and reads the log after it.",
                    mark.index
                ),
            );
            ("; amber ones are not synced, and a power cut now would lose them", begins)
        }
        None => ("", "A server starts from the newest snapshot that the log names and that has a file (`ValidSnapshotEntries`), and reads the log after it.".to_owned()),
    };
    vec![
        format!("The log has {records} records, appended by `WAL.Save`. Tall ticks are entries, short ones hard states and marks{unsynced}."),
        "A full segment is followed by the file that was prepared for it (`WAL.cut`). Blue lines are the records that name snapshots.".to_owned(),
        begins,
        "The database `member/snap/db` is a tree of pages (bbolt). A commit writes changed pages to free ones, syncs, and then writes the other meta page: a crash in between leaves the state before.".to_owned(),
    ]
}

pub(crate) const START_STEPS: &str = "Steps of the last start";
pub(crate) const START_NOT_KEPT: &str =
    "What this server read when it started is not kept. Restart it, and its steps are here.";
pub(crate) const STEP_FIRST: &str = "From the start";
pub(crate) const STEP_BACK: &str = "Back";
pub(crate) const STEP_ON: &str = "Next";
pub(crate) const STEP_DECISION: &str = "Next decision";

/// Where a walk through a start has come.
pub(crate) fn step_of(number: u64, total: u64) -> String {
    format!("step {} of {}", count(number + 1), count(total))
}

/// The log in memory after a step, as it is heard.
pub(crate) fn memory_after(after: &RebuiltLog) -> String {
    let (sentinel, term) = after.sentinel;
    let log = match (after.entries.first(), after.entries.last()) {
        (Some((first, ..)), Some((last, ..))) => format!("entries {first} to {last}"),
        _ => "no entries yet".to_owned(),
    };
    format!("sentinel {sentinel} of term {term}, {log}")
}

/// How a server starts, with what it has after a step.
pub(crate) fn explain_recovery(after: &RebuiltLog) -> Vec<String> {
    let (sentinel, _) = after.sentinel;
    let begins = if sentinel > 0 {
        format!(
            "Here the newest one is at {sentinel}: it becomes the sentinel, and `ReadAll` takes the entries after it."
        )
    } else {
        "Here no snapshot is taken: `ReadAll` takes all entries from the first one on.".to_owned()
    };
    let again = match after.consistent_index {
        Some(applied) => format!(
            "The entries up to the commit index {} are applied again. The database says that it has those up to {applied} (`consistentIndex`), so {}.",
            after.commit,
            if applied < after.commit { "only later ones change it" } else { "none of them changes it" }
        ),
        None => "At the end the committed entries are applied again. Those that the database has (`consistentIndex`) do not change it.".to_owned(),
    };
    vec![
        "`NewServer` opens the database, reads which snapshots the log names (`ValidSnapshotEntries`), and loads the newest one that has a file (`LoadNewestAvailable`).".to_owned(),
        begins,
        "An entry with an index that was read before takes the place of the old one and of all after it: another leader had written them. A record that ends too early is cut off once (`wal.Repair`); any other damage ends the start.".to_owned(),
        again,
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log() -> RaftView {
        RaftView {
            sentinel_index: 100,
            sentinel_term: 2,
            first_index: 101,
            last_index: 141,
            applied: 139,
            unstable_offset: 140,
            snapshot_index: 120,
            snapshot_count: 50,
            ..RaftView::default()
        }
    }

    #[test]
    fn the_log_is_explained_with_the_numbers_of_the_moment() {
        let said = explain_log(&log()).join(" ");
        for part in [
            "index 100 and term 2",
            "`ents[i-100]`",
            "2 entries from 140 on are in `unstable.entries`",
            "The snapshot at 120 covers 20 entries",
            "entry 171 is applied, 32 entries from now",
        ] {
            assert!(said.contains(part), "{part:?} in {said}");
        }
    }

    #[test]
    fn a_log_without_a_snapshot_is_read_whole() {
        let fresh =
            RaftView { first_index: 1, last_index: 4, unstable_offset: 5, ..RaftView::default() };
        let said = explain_log(&fresh).join(" ");
        assert!(said.contains("a restart reads the whole log"), "{said}");
        assert!(said.contains("`unstable.entries` is empty"), "{said}");
    }

    #[test]
    fn a_start_is_explained_with_what_it_has_come_to() {
        let said = |consistent_index| {
            let sentinel = (120, 2);
            let after =
                RebuiltLog { sentinel, commit: 140, consistent_index, ..RebuiltLog::default() };
            explain_recovery(&after).join(" ")
        };
        assert!(said(None).contains("the newest one is at 120: it becomes the sentinel"));
        assert!(
            said(Some(130)).contains("those up to 130 (`consistentIndex`), so only later ones")
        );
        assert!(said(Some(140)).contains("so none of them changes it"));
    }

    #[test]
    fn a_key_whose_revisions_are_out_of_sight_still_has_them() {
        let unseen = fate(&KeyHistory::default(), 0);
        assert!(unseen.starts_with(": its revisions are earlier"), "{unseen}");
        let row = KeyHistory { stays: Some(9), goes: 3, generations: 2, ..KeyHistory::default() };
        let said = fate(&row, 9);
        assert!(said.contains("3 revisions before it go. "), "not from every generation: {said}");
        assert!(said.ends_with("The key has 2 generations."), "{said}");
    }

    #[test]
    fn what_went_is_counted() {
        let went = |by| dropped(&DroppedView { by, first: 97, last: 100, entries: Vec::new() });
        assert!(went(DroppedBy::Compact).starts_with("`Compact(100)` dropped 4 entries"));
        assert!(went(DroppedBy::Append).contains("from 97 on overwrote 4 entries"));
        assert!(went(DroppedBy::Snapshot).contains("4 entries"));
    }
}
