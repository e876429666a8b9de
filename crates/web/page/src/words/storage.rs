//! UI text for the storage status and for how a session opened.

use phrase::{Text, text};

use web_protocol::{MemoryReason, Opening, Recovery, Reopening, RunKind, StorageStatus};

use super::quantity::time;
use super::{LIVE, sentences};

/// Returns the storage status as a chip label, a tooltip and a CSS class.
pub(crate) fn storage(status: &StorageStatus) -> (String, String, &'static str) {
    match status {
        StorageStatus::Persistent { stalled: true, .. } => (
            said!("saving…"),
            said!("Time is paused until this browser has saved the latest changes."),
            "saving",
        ),
        StorageStatus::Persistent { saved_ns, .. } => (
            said!("saved"),
            said!(
                "Saved in this browser up to {}. Acknowledged writes survive a killed tab.",
                time(*saved_ns)
            ),
            "saved",
        ),
        StorageStatus::InMemory { why } => (said!("in memory"), memory(*why).to_string(), "memory"),
        StorageStatus::HeldByOtherTab => {
            (said!("in another tab"), said!("This cluster is open in another tab."), "trouble")
        }
        StorageStatus::Full { message } => {
            (said!("storage full"), said!("This browser's storage is full: {message}"), "trouble")
        }
        StorageStatus::Missing { message } => (
            said!("no storage"),
            said!("This browser offers no storage here: {message}"),
            "trouble",
        ),
        StorageStatus::Failing { message } => (said!("not saving"), message.to_string(), "trouble"),
        StorageStatus::Damaged { message } => {
            (said!("damaged"), said!("The saved cluster cannot be opened: {message}"), "trouble")
        }
        StorageStatus::Newer { message } => (said!("newer format"), message.to_string(), "trouble"),
        StorageStatus::TooLarge { message } => {
            (said!("too large"), said!("The saved cluster cannot be opened: {message}"), "trouble")
        }
        StorageStatus::Unopened => (said!("not open"), UNOPENED.to_string(), "trouble"),
    }
}

const UNOPENED: Text = text!("The engine has restarted, and no cluster is open.");

fn memory(why: MemoryReason) -> Text {
    match why {
        MemoryReason::Visiting => {
            text!("This run is in memory only. Your saved clusters are not changed.")
        }
        MemoryReason::Chosen | MemoryReason::NoStorage => {
            text!("This cluster is in memory only and ends with this tab.")
        }
        MemoryReason::TakenOver => {
            text!("Another tab took over the cluster. This tab continues in memory.")
        }
        MemoryReason::Deleted => {
            text!("The saved cluster was deleted. This tab continues in memory.")
        }
    }
}

/// Returns the storage notice, if one is needed, with the actions that it offers.
pub(crate) fn storage_notice(status: &StorageStatus) -> Option<Text> {
    match status {
        StorageStatus::HeldByOtherTab => Some(text!(
            "This cluster is open in another tab. Only one tab at a time may write to its disks."
        )),
        StorageStatus::Full { .. } => Some(text!(
            "This browser's storage is full; time is paused. Free some space and press Play, or continue in memory."
        )),
        StorageStatus::InMemory { why: MemoryReason::NoStorage } => Some(text!(
            "This browser offers no storage here. The cluster runs in memory, and a reload ends it."
        )),
        StorageStatus::Missing { .. } | StorageStatus::Failing { .. } => Some(text!(
            "Saving failed, and time is paused. Press Play to try again, or continue in memory."
        )),
        StorageStatus::Damaged { .. } => {
            Some(text!("The saved cluster is damaged and cannot be opened. Nothing was changed."))
        }
        StorageStatus::Newer { .. } => Some(text!(
            "A newer version of Quorarium saved this cluster. This version cannot open it and leaves it unchanged."
        )),
        StorageStatus::TooLarge { .. } => Some(text!(
            "The saved cluster is too large to open, and is unchanged. You can save it to a file, or delete it."
        )),
        StorageStatus::Unopened => Some(UNOPENED),
        StorageStatus::InMemory { why: MemoryReason::TakenOver } => Some(text!(
            "Another tab took over this cluster. This copy is in memory only; taking the cluster back discards it."
        )),
        StorageStatus::InMemory { why: MemoryReason::Deleted } => Some(text!(
            "The saved cluster was deleted, by you or by the browser. This tab still has all of it in memory."
        )),
        StorageStatus::Persistent { .. } | StorageStatus::InMemory { .. } => None,
    }
}

pub(crate) const NEW_IN_MEMORY: Text = text!("New cluster in memory");
pub(crate) const CONTINUE_IN_MEMORY: Text = text!("Continue in memory");
pub(crate) const TAKE_OVER: Text = text!("Take over");
pub(crate) const TAKE_BACK: Text = text!("Take it back");
pub(crate) const START_FRESH: Text = text!("Start a new cluster");
pub(crate) const BACK_TO_MINE: Text = text!("Back to my cluster");
pub(crate) const SAFARI_DELETES: Text = text!(
    "Safari may delete saved clusters after seven days without a visit. Save a cluster to a file to keep it."
);
pub(crate) const FORCE: Text = text!("Restart n1 with --force-new-cluster");
pub(crate) const KEEP: Text = text!("Save it again");

/// Returns the notice about how the session opened, if one is needed.
pub(crate) fn opening(opening: &Opening, kind: RunKind) -> Option<String> {
    match opening {
        Opening::New if kind == RunKind::Live(()) => Some(LIVE.to_string()),
        Opening::New
        | Opening::Continued
        | Opening::Changed { .. }
        | Opening::Resumed
        | Opening::Link { differs: false, .. }
        | Opening::Waiting => None,
        Opening::Recovered(recovery) | Opening::File(recovery) => Some(recovered(recovery)),
        Opening::Directories(booted) => Some(booted.said.to_string()),
        Opening::Link { differs: true, .. } => Some(said!(
            "Another version of Quorarium made this link. The replay differs from the run that was shared."
        )),
        Opening::LinkRefused { message } => Some(said!("The link cannot be opened: {message}")),
    }
}

fn recovered(recovery: &Recovery) -> String {
    let damaged = recovery.damaged.iter().map(|damage| said!("Damaged: {damage}."));
    if recovery.reopening == Reopening::Replayed {
        let said = said!(
            "This run has later steps, so it is paused where you left it. Reopening it did not cut the power."
        );
        return sentences(&[said].into_iter().chain(damaged).collect::<Vec<_>>());
    }
    let at = time(recovery.now_ns);
    let mut said = vec![match recovery.servers {
        1 => said!("The server restarts from its own disk, as of {at}."),
        _ => said!("The servers restart from their own disks, as of {at}."),
    }];
    if recovery.may_lose_writes {
        said.push(said!("A reload is a power cut. With this run's faults or settings, that can lose acknowledged writes."));
    } else if recovery.damaged.is_empty() {
        said.push(said!("No acknowledged write is lost."));
    }
    if recovery.reopening == Reopening::RestartedEarly {
        said.push(said!(
            "The run was not replayed to that moment, so its later steps follow this restart."
        ));
    }
    said.extend(damaged);
    if recovery.is_taken_over {
        said.push(said!(
            "An earlier version of Quorarium saved them. Loads, watches, faults and clocks end here, and this run cannot be shared as a link."
        ));
    } else if !recovery.actions_complete {
        said.push(said!(
            "This run cannot be replayed from its start, so it cannot be shared as a link."
        ));
    }
    sentences(&said)
}
