//! UI text for the storage panels, with current values and upstream identifiers. Text between backticks is rendered as
//! code.

use phrase::{Text, text};
use sim_view::{DroppedBy, DroppedView, KeyHistory, Node};

use super::quantity::{count, size};
use super::{SLOT, sentences};

pub(crate) const EMPTY_ENTRY: Text = text!("log tile" => "empty");
pub(crate) const EXPLAIN: Text = text!("Explain");
pub(crate) const SENTINEL: Text =
    text!("ents[0], the sentinel: index and term of the entry before the first one");
pub(crate) const SNAPSHOT_TITLE: Text =
    text!("Take a snapshot at the last applied entry, as the server does periodically");
pub(crate) const COMPACT_TITLE: Text =
    text!("Drop entries from memory up to the selected entry, but not beyond the last snapshot");

/// The button that compacts the log.
pub(crate) fn compact_to(index: u64) -> String {
    said!("Compact to {index}")
}

/// `3 entries`, `1 entry`.
pub(super) fn entries(number: u64) -> String {
    if number == 1 { said!("1 entry") } else { said!("{} entries", count(number)) }
}

/// Describes the most recently removed entries.
pub(crate) fn dropped(dropped: &DroppedView) -> String {
    let DroppedView { by, first, last } = dropped;
    let went = entries(last + 1 - first);
    match by {
        DroppedBy::Append => {
            said!(
                "`Append` overwrote {went} from index {first}: a newer leader has different entries there."
            )
        }
        DroppedBy::Compact => {
            said!("`Compact({last})` dropped {went}. Entry {last} is now the sentinel.")
        }
        DroppedBy::Snapshot => {
            said!("`ApplySnapshot` replaced the whole log ({went}) with the leader's snapshot.")
        }
    }
}

pub(crate) const CUT: Text = text!("Drag to preview a compaction");
pub(crate) const EARLIER: Text = text!("Earlier revisions");
pub(crate) const LATEST: Text = text!("Back to the newest revisions");
pub(crate) const DEFRAG_TITLE: Text =
    text!("Pack all rows into a new database file, without free pages");

/// Names one revision.
pub(crate) fn revision(revision: i64) -> String {
    said!("revision {revision}")
}

/// `1 revision`, `3 revisions`.
pub(super) fn revisions(number: u64) -> String {
    if number == 1 { said!("1 revision") } else { said!("{} revisions", count(number)) }
}

/// Explains what a compaction at a revision does to the key in the [`SLOT`].
pub(crate) fn fate(row: &KeyHistory, at: i64) -> String {
    let KeyHistory { stays, goes, generation, skipped, .. } = *row;
    let gone = if goes == 0 { said!("no revisions") } else { revisions(goes) };
    let outcome = match stays {
        Some(_) if row.keeps_tombstone => {
            said!(
                "{SLOT}: compacting at {at} removes {gone} and keeps the tombstone (since 3.4.34)."
            )
        }
        Some(stays) => said!(
            "{SLOT}: compacting at {at} removes {gone} and keeps revision {stays}, which a read at {at} returns."
        ),
        None => said!("{SLOT}: the key did not exist at {at}, so compacting there removes {gone}."),
    };
    let skipped = revisions(skipped);
    let walk = match stays {
        Some(stays) => said!(
            "`doCompact` picks `generations[{generation}]`. `generation.walk` starts at its end, skips {skipped} and stops at {stays}."
        ),
        None => said!(
            "`doCompact` picks `generations[{generation}]`. `generation.walk` starts at its end, skips {skipped} and returns -1."
        ),
    };
    sentences(&[outcome, walk])
}

/// Explains the revisions of a store, which is compacted up to `floor`.
pub(crate) fn explain_keys(floor: i64, newest: i64) -> Vec<String> {
    let readable = if floor > 0 {
        said!("Revisions {floor} to {} can be read.", newest)
    } else {
        said!("Nothing is compacted: all revisions up to {} can be read.", newest)
    };
    vec![
        said!(
            "Each write gets the next revision number. A key keeps its earlier values until a compaction removes them."
        ),
        said!(
            "An index in memory (`treeIndex`) lists each key's revisions (`keyIndex`). It groups them into `generations`, each from a creation to a deletion, which is called a tombstone. The values are in the database, keyed by revision."
        ),
        readable,
        said!(
            "A delete only writes a tombstone. Slow watchers still need the event, reads at earlier revisions still need the values, and the delete stays as cheap as a put. A compaction removes the data later."
        ),
        said!(
            "`compact R` makes older revisions unreadable at once (`store.Compact`) and queues a job (`fifoSched.Schedule`). For each key, the index keeps the newest revision at or below R and all later ones. If that revision is a tombstone below R, it goes too, with its whole generation. Then `scheduleCompaction` deletes the rest from the database in batches, with a commit and a pause between batches."
        ),
        said!(
            "Since 3.4.34, a tombstone at exactly R is kept, so that a watch from R still gets the delete event. Older releases remove it: try a cluster with `version=3.4.33`."
        ),
        said!(
            "The database file does not shrink. Later writes reuse its free pages, and `defrag` removes them."
        ),
    ]
}

pub(crate) const DIRECTORY: Text = text!("Data directory");
pub(crate) const FLIP_BIT: (Text, Text) =
    (text!("Flip a bit"), text!("Flip a bit in the middle of the selected record"));
pub(crate) const LOSE_PAGE: (Text, Text) = (
    text!("Drop this page"),
    text!(
        "The page with the selected record never reaches the disk, even after fsync. Only for unsynced records"
    ),
);
pub(crate) const FAIL_SYNC: (Text, Text) =
    (text!("Next fsync fails"), text!("The next fsync of this disk returns an error"));
pub(crate) const FAKE_SYNC: (Text, Text) = (
    text!("Next fsync lies"),
    text!("The next fsync of this disk reports success but writes nothing"),
);

/// The title of a server's disk in the Directory layout.
pub(crate) fn disk_of(node: Node) -> String {
    said!("disk of {node}")
}

/// Describes how much of a file is written.
pub(crate) fn filled(file: &str, used: u64, whole: u64) -> String {
    said!("{file} · {used} of {whole}", used = size(used), whole = size(whole))
}

pub(crate) const RESTORING: Text = text!("The server is starting and has not loaded its data yet.");

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_says_what_a_compaction_removes_and_how_it_finds_that() {
        let row = KeyHistory { goes: 3, generation: 1, skipped: 1, ..KeyHistory::default() };
        let kept = fate(&KeyHistory { stays: Some(8), ..row.clone() }, 9);
        assert!(
            kept.contains("removes 3 revisions and keeps revision 8, which a read at 9"),
            "{kept}"
        );
        assert!(
            kept.contains("`generations[1]`") && kept.ends_with("skips 1 revision and stops at 8.")
        );
        let deleted = fate(&KeyHistory { stays: Some(9), keeps_tombstone: true, ..row.clone() }, 9);
        assert!(
            deleted.contains("keeps the tombstone") && !deleted.contains("a read"),
            "{deleted}"
        );
        let absent = fate(&row, 9);
        assert!(
            absent.contains("did not exist at 9") && absent.ends_with("returns -1."),
            "{absent}"
        );
    }

    #[test]
    fn what_went_is_counted() {
        let went = |by| dropped(&DroppedView { by, first: 97, last: 100 });
        assert!(went(DroppedBy::Compact).starts_with("`Compact(100)` dropped 4 entries"));
        assert!(went(DroppedBy::Append).contains("overwrote 4 entries from index 97"));
        assert!(went(DroppedBy::Snapshot).contains("4 entries"));
    }
}
