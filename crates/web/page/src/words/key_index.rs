//! UI text for the opened key index.

use phrase::{Text, text};
use sim_view::{CompactionPhase, CompactionView, KeyIndexView, WatchCursor};

use super::pictures::revisions;
use super::quantity::count;

pub(crate) const NAME: &str = "treeIndex";
pub(crate) const PURPOSE: Text = text!("lists revisions; the values are in the database");
pub(crate) const REVISION: Text = text!("axis" => "revision");
pub(crate) const DELETE: Text = text!("tombstone" => "delete");
pub(crate) const REMOVED: Text = text!("key" => "removed");
pub(crate) const PREVIOUS_KEYS: Text = text!("Previous keys");
pub(crate) const NEXT_KEYS: Text = text!("Next keys");
pub(crate) const ALL_KEYS: Text = text!("All keys and values");
pub(crate) const TOMBSTONE: Text = text!("a tombstone ends a generation");
pub(crate) const KEPT_TOMBSTONE: Text = text!("a tombstone at the line stays, for watches");
pub(crate) const STILL_STORED: Text = text!("The file still has the crossed-out rows.");
pub(crate) const QUEUE: Text = text!("compactions" => "Queue");
pub(crate) const NO_JOB: Text = text!("No compaction since this server started.");

/// Names a generation by the revision that began it, if that is known. A compaction would change its position.
pub(crate) fn generation(created: i64) -> String {
    if created > 0 { said!("generation from {created}") } else { String::new() }
}

/// Says why a compaction keeps a revision. Only a read from its line on can see it.
pub(crate) fn kept(revision: i64, line: i64) -> String {
    if revision < line { said!("kept for {line}") } else { said!("revision" => "kept") }
}

/// Says how far a watch has come.
pub(crate) fn watch(&WatchCursor { next, is_cancelled, .. }: &WatchCursor, line: i64) -> String {
    match (is_cancelled, next < line) {
        (true, _) => said!("cancelled: rev {next} is compacted"),
        (false, true) => said!("needs rev {next}, behind the line"),
        (false, false) => said!("waits for rev {next}"),
    }
}

/// Says that the revision that a compaction keeps is among those without a column.
pub(crate) fn keeps(revision: i64) -> String {
    said!("rev {revision} kept")
}

pub(crate) fn page(KeyIndexView { first, keys, .. }: &KeyIndexView) -> String {
    let last = (first + KeyIndexView::KEYS).min(*keys);
    said!("keys {}–{} of {}", count(first + 1), count(last), count(*keys))
}

/// Labels the line of a compaction.
pub(crate) fn line(KeyIndexView { at, compacted, compaction, .. }: &KeyIndexView) -> String {
    if at > compacted {
        said!("Preview: compact at {at}")
    } else if compaction.is_some_and(|job| job.stage != CompactionPhase::Finished) {
        said!("Compact at {at}")
    } else {
        said!("Compacted at {at}")
    }
}

pub(crate) const LATER: Text = text!("key" => "written later");

/// Explains the revisions that go, and those that stay.
pub(crate) fn legend(KeyIndexView { at, compacted, compaction, .. }: &KeyIndexView) -> [String; 2] {
    let goes = match compaction.map(|job| job.stage) {
        _ if at > compacted => said!("would be removed"),
        Some(CompactionPhase::Queued | CompactionPhase::Index) => said!("will be removed"),
        _ => said!("removed from the index"),
    };
    [goes, said!("kept: the key’s value at revision {at}, or newer")]
}

pub(crate) fn waiting(job: &CompactionView) -> String {
    match (job.stage, job.waiting) {
        (CompactionPhase::Finished, _) => said!("queue" => "empty"),
        (_, 0) => said!("1 job"),
        (_, waiting) => said!("{} jobs", waiting + 1),
    }
}

/// Names a job and its two passes, each with its state.
pub(crate) fn passes(job: &CompactionView) -> [(String, String); 3] {
    let CompactionView { revision, stage, kept, batches, deleted, .. } = *job;
    let state = match stage {
        CompactionPhase::Queued => said!("queued; older reads already fail"),
        CompactionPhase::Index | CompactionPhase::Backend(_) | CompactionPhase::Commit => {
            said!("running, in two passes")
        }
        CompactionPhase::Finished => said!("job" => "finished"),
    };
    let index = match stage {
        CompactionPhase::Queued | CompactionPhase::Index => said!("drops the replaced revisions"),
        CompactionPhase::Backend(_) | CompactionPhase::Commit | CompactionPhase::Finished => {
            said!("keeps {} up to {revision}", revisions(kept))
        }
    };
    let deleted = revisions(deleted);
    let database = match batches {
        _ if stage == CompactionPhase::Commit => said!("its commit is deleting the rows"),
        0 => said!("deletes their rows"),
        1 => said!("{deleted} deleted in 1 batch"),
        _ => said!("{deleted} deleted in {batches} batches"),
    };
    [
        (said!("Job: compact at {revision}"), state),
        (said!("Pass 1: the index"), index),
        (said!("Pass 2: the database"), database),
    ]
}

/// Names the two numbers in the database from which a restart learns of a compaction.
pub(crate) fn saved((scheduled, finished): (u64, u64)) -> Option<String> {
    let numbers =
        said!("`scheduledCompactRev` is {scheduled}, and `finishedCompactRev` is {finished}.");
    let resumes =
        (scheduled > finished).then(|| said!("They differ, so a restart runs the job again."));
    (scheduled > 0).then(|| super::sentences(&[numbers, resumes.unwrap_or_default()]))
}
