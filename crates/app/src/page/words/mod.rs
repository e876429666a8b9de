//! Every word that the page says, in one place, so that another language is another file like this. Those that
//! each engine has for itself are in the table of [`engine`].

mod actions;
mod directory;
mod engine;
mod ensemble;
mod guests;
mod logs;
mod message;
mod pictures;
pub(crate) mod quantity;
mod sandbox;
mod scenarios;
mod search;
mod sessions;
mod share;
mod transactions;
mod turns;
mod walk;
mod welcome;

use sim::check::{PromiseGroup, Violation};
use sim::scenario::Node;
use sim::timeline::MarkKind;
use sim::view::{Ending, EntryState, RequestKind, SessionClient};

use crate::page::model::engine::Consensus;
use crate::page::model::hint::Hint;
use crate::page::model::page::Theme;
use crate::page::model::trail::{Passed, Stage, Standing};
use crate::protocol::{BranchView, MemoryReason, Opening, Recovery, StorageStatus};

pub(crate) use actions::*;
pub(crate) use directory::*;
pub(crate) use engine::{EngineText, FORMS};
pub(crate) use ensemble::*;
pub(crate) use guests::*;
pub(crate) use logs::*;
pub(crate) use message::*;
pub(crate) use pictures::*;
use quantity::{count, size, span, time};
pub(crate) use sandbox::*;
pub(crate) use scenarios::*;
pub(crate) use search::*;
pub(crate) use sessions::*;
pub(crate) use share::*;
pub(crate) use transactions::*;
pub(crate) use turns::*;
pub(crate) use walk::*;
pub(crate) use welcome::*;

pub(crate) const NAME: &str = "Quorarium";
pub(crate) const STARTING: &str = "Starting the cluster…";
pub(crate) const STEPS: &str = "Steps";
pub(crate) const TIMELINE: &str = "Timeline";
pub(crate) const MOMENT: &str = "Moment of the run";
pub(crate) const GO_TO_FIRST: &str = "Go to when it was appended first";
pub(crate) const FIND: &str = "Find: revision 12, elected, 4.2 s";
pub(crate) const FIND_TITLE: &str = "Find a moment: a revision, an index, an event, a time, or words of what happened. Enter goes on to the next one.";
pub(crate) const BRANCHES: &str = "Branches";
pub(crate) const BRANCHES_TITLE: &str = "All branches of this run";
pub(crate) const BRANCHES_TEXT: &str =
    "Acting at an earlier moment begins a branch. The run that was stays as it is.";
pub(crate) const BRANCH_NAME: &str = "Name of the branch";
pub(crate) const COMPARE: &str = "Compare";
pub(crate) const DIFFERENCES: &str = "Differences";
pub(crate) const NO_DIFFERENCE: &str = "Both are the same at this moment.";
pub(crate) const HERE: &str = "here";
pub(crate) const BRANCH_OPEN: &str = "Open";
pub(crate) const BRANCH_DELETE: &str = "Delete";
pub(crate) const BRANCH_SURE: &str = "Delete for ever?";
pub(crate) const BRANCH_KEEP: &str = "Keep it";
pub(crate) const SPEED: &str = "Speed: virtual time for real time";
pub(crate) const STALLED: &str = "waiting for browser storage";
pub(crate) const BEHIND: &str = "as fast as it can";
pub(crate) const OPEN_CARD: &str = "Open a data directory, a scenario or a session";
pub(crate) const OPEN_FILE: &str = "Choose a file";
pub(crate) const OPEN_FOLDER: &str = "Choose a folder";
pub(crate) const OPENING_FILE: &str = "Reading";
pub(crate) const OPEN_SEVERAL: &str = "Choose a directory";
pub(crate) const OPEN_REFUSED: &str = "This cannot be opened";
pub(crate) const BACK_TO_LABORATORY: &str = "Back to the laboratory";
pub(crate) const LOOKS: &str = "Look inside the directory";
pub(crate) const NOTHING_WRONG: &str = "No damage found; a boot would lose nothing.";
pub(crate) const NOTHING_FOUND: &str = "No damage found in what was checked.";
pub(crate) const DROP_HERE: &str = "Drop it to look inside";
pub(crate) const READING_KEYS: &str = "Reading the keys …";
pub(crate) const READING_NODES: &str = "Reading the nodes …";
pub(crate) const NO_LOG: &str = "There is no log in this file.";
pub(crate) const PICK_A_RECORD: &str =
    "Choose a record: its bytes appear here, with the name of each field.";
pub(crate) const PICK_A_PAGE: &str =
    "Choose a page: its bytes appear here, with the name of each field.";
pub(crate) const NO_PAGES: &str = "There is no database and no snapshot here.";
pub(crate) const READING_PAGES: &str = "Reading the pages …";
pub(crate) const FILE: &str = "File";
pub(crate) const SHOW_BYTES: &str = "Show its bytes";
pub(crate) const LOSES: &str = ", but silently loses data";
pub(crate) const SHOW_RECORD: &str = "Show the record";
pub(crate) const OPEN_ANOTHER: &str = "Open another";
pub(crate) const BOOT: &str = "Boot this as a cluster";
pub(crate) const BOOT_TITLE: &str = "Simulated servers start from copies of these files. Your files and your session stay as they are.";
pub(crate) const BEGINNING_WITH: &str = "Beginning with";
pub(crate) const WANTS_A_NUMBER: &str = "enter a number";
pub(crate) const GO_TO_INDEX: &str = "Go to index";
pub(crate) const GO_TO_TRANSACTION: &str = "Go to transaction";
pub(crate) const AT_TRANSACTION: &str = "After transaction";
pub(crate) const BELOW: &str = "Below";
pub(crate) const AT_REVISION: &str = "At revision";
pub(crate) const AS_RELEASE: &str = "What does a server of this release do?";
pub(crate) const STAGE: &str = "Cluster";
pub(crate) const SERVERS: &str = "Servers. Arrow keys or digits select one.";
pub(crate) const CONSOLE: &str = "Console";
pub(crate) const LOG: &str = "Events";
pub(crate) const LOG_EMPTY: &str = "Nothing has happened yet.";
pub(crate) const PROMISES: &str = "Promises";
pub(crate) const PROMISES_TITLE: &str = "What the cluster promises";
pub(crate) const PROMISES_TEXT: &str =
    "Checked after every event. ✓ kept, ✗ broken, ? not tested yet, or not decidable.";
pub(crate) const LOOK_BEFORE: &str = "Go to just before it";
pub(crate) const PROMISE_GROUPS: [(PromiseGroup, &str); 9] = [
    (PromiseGroup::Raft, "Consensus"),
    (PromiseGroup::Membership, "Membership"),
    (PromiseGroup::Durability, "Log and durability"),
    (PromiseGroup::Mvcc, "Keys and revisions"),
    (PromiseGroup::Watch, "Watches"),
    (PromiseGroup::Lease, "Leases"),
    (PromiseGroup::Session, "Sessions"),
    (PromiseGroup::Clients, "Clients"),
    (PromiseGroup::Cluster, "The cluster as a whole"),
];

/// How promises stand, as it is heard.
pub(crate) fn promises(kept: u64, broken: u64, unknown: u64) -> String {
    format!("Promises: {kept} kept, {broken} broken, {unknown} unknown")
}

/// How often a promise was looked at.
pub(crate) fn looked(times: u64) -> String {
    format!("checked {} times", count(times))
}

/// How often a promise was broken.
pub(crate) fn broken_times(times: u64) -> String {
    if times == 1 { "broken once".to_owned() } else { format!("broken {} times", count(times)) }
}

/// What a violation involves: the entry, its revision and its requests; nothing if none of it is known.
pub(crate) fn evidence(engine: &EngineText, broken: &Violation) -> Option<String> {
    let entry = (broken.index > 0).then(|| engine.entry(broken.index, Some(broken.term)));
    let revision = (broken.revision > 0).then(|| format!("revision {}", broken.revision));
    let requests: Vec<String> = broken.requests.iter().take(4).map(u64::to_string).collect();
    let requests = (!requests.is_empty()).then(|| format!("request {}", requests.join(", ")));
    let parts: Vec<String> = [entry, revision, requests].into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join(" · "))
}

/// Names a place in a file.
pub(crate) fn place(file: &str, offset: u64) -> String {
    format!("{} at offset {offset}", file.rsplit('/').next().unwrap_or(file))
}

/// Says before the place of a record who wrote it …
pub(crate) fn wrote(node: Node) -> String {
    format!("{node} wrote it: ")
}

/// … and after it how long it is.
pub(crate) fn bytes_long(length: u64) -> String {
    format!(", {length} bytes")
}

/// A broken promise in a sentence.
pub(crate) fn violation(broken: &Violation) -> String {
    let info = broken.promise.info();
    format!("A promise is broken. “{}” {}", info.says, broken.detail)
}

pub(crate) const CLOSE: &str = "Close";
pub(crate) const DISMISS: &str = "Got it";
pub(crate) const COPY: &str = "Copy";
pub(crate) const COPIED: &str = "Copied";
pub(crate) const NO_HINTS: &str = "No more hints";
pub(crate) const PANELS: &str = "Panels";
pub(crate) const LOOK_INSIDE: &str = "Look inside the server";
pub(crate) const NOT_STARTED: &str = "This server has not started yet.";
pub(crate) const SWITCHED_OFF: &str = "The server does not run: what it had in memory is gone.";

/// How a mark of the timeline is drawn.
pub(crate) fn mark(kind: MarkKind) -> &'static str {
    match kind {
        MarkKind::Act => "●",
        MarkKind::Leader => "◆",
        MarkKind::Crash => "✖",
        MarkKind::Start => "○",
        MarkKind::Cut => "∤",
        MarkKind::Compaction => "▾",
        MarkKind::Snapshot => "■",
        MarkKind::Violation => "▲",
    }
}

/// What a click on a time does.
pub(crate) fn go_to(number: u64) -> String {
    format!("Go to {}", event(number))
}

/// Over the column of another branch.
pub(crate) fn there(branch: &str, number: u64) -> String {
    format!("{branch}, {}", event(number))
}

/// What a branch consists of.
pub(crate) fn branch(branch: &BranchView) -> String {
    let began = branch.began.map_or_else(String::new, |began| format!("from {} · ", event(began)));
    let plural = if branch.actions == 1 { "" } else { "s" };
    format!("{began}{} · {} action{plural}", time(branch.newest_ns), count(branch.actions as u64))
}

/// The event number.
pub(crate) fn event(number: u64) -> String {
    format!("event {}", count(number))
}

/// What to try next: the sentence, and a console line that does it.
pub(crate) fn hint(engine: &EngineText, hint: &Hint) -> (String, Option<String>) {
    let is_alone = engine.facts.consensus == Consensus::Standalone;
    match hint {
        Hint::Play => {
            ("Paused. Press Play, or Step for one event.".into(), None)
        }
        Hint::Earlier => {
            ("An earlier moment. Play it on, or act here: that begins a branch, and this run stays as it is.".into(), None)
        }
        Hint::Replay(event) => {
            (format!("The run is being replayed up to event {} …", count(*event)), None)
        }
        Hint::Election if is_alone => ("The server starts.".into(), None),
        Hint::Election if engine.facts.is_ensemble() => (
            "No leader. A follower waits syncLimit ticks for a silent one; then a quorum that is up and connected elects another.".into(),
            None,
        ),
        Hint::Election => {
            ("No leader. The servers elect one once a majority is up and connected.".into(), None)
        }
        Hint::Put => {
            let ready = if is_alone { "The server is ready." } else { "A leader is elected." };
            let said = format!("{ready} Write something and watch it travel:");
            (said, Some(engine.first_write.into()))
        }
        Hint::Vanish(client) => (
            format!("Let the client {client} die without a word: its node ends with its session."),
            Some(format!("as {client} vanish")),
        ),
        Hint::Crash(node) if is_alone => (
            format!("Now cut the power of {node}: what it has answered is on its disk."),
            Some(format!("crash {node}")),
        ),
        Hint::Crash(node) => (
            format!("{node} leads. Cut its power and see who takes over:"),
            Some("crash leader".into()),
        ),
        Hint::Restart(node) => (
            format!("{node} is down. Restart it from its disk:"),
            Some(format!("restart {node}")),
        ),
        Hint::Look(node) => (
            format!("{node} exited. Select it to see the reason."),
            None,
        ),
        Hint::Partition(node) => (
            format!("Now cut the network around {node}, the leader:"),
            Some(format!("isolate {node}")),
        ),
        Hint::Heal => {
            ("The network is partitioned: only a side with a majority can commit. Heal it:".into(), Some("heal".into()))
        }
        Hint::Onward => ("Next:".into(), None),
    }
}

/// What a watch has heard.
pub(crate) fn events(number: u64) -> String {
    let plural = if number == 1 { "" } else { "s" };
    format!(" · {} event{plural}", count(number))
}

/// How many records a log has.
pub(crate) fn records(total: u64) -> String {
    format!("{} records", count(total))
}

/// How many pages and rows of them a file has.
pub(crate) fn pieces(total: u64) -> String {
    format!("{} pages and rows", count(total))
}

/// Where the session is kept: a word for the chip, a sentence for its title, a state for its colour.
pub(crate) fn storage(status: &StorageStatus) -> (String, String, &'static str) {
    match status {
        StorageStatus::Persistent { stalled: true, .. } => (
            "saving…".into(),
            "Time is paused until this browser has saved the latest changes.".into(),
            "saving",
        ),
        StorageStatus::Persistent { saved_ns, .. } => (
            "saved".into(),
            format!(
                "Saved in this browser up to {}. Acknowledged writes survive a killed tab.",
                time(*saved_ns)
            ),
            "saved",
        ),
        StorageStatus::InMemory { why } => ("in memory".into(), memory(*why).into(), "memory"),
        StorageStatus::HeldByOtherTab => (
            "in another tab".into(),
            "Another tab of this browser has the session.".into(),
            "trouble",
        ),
        StorageStatus::Full { message } => {
            ("storage full".into(), format!("This browser's storage is full: {message}"), "trouble")
        }
        StorageStatus::Missing { message } => (
            "no storage".into(),
            format!("This browser offers no storage here: {message}"),
            "trouble",
        ),
        StorageStatus::Failing { message } => ("not saving".into(), message.to_string(), "trouble"),
        StorageStatus::Damaged { message } => {
            ("damaged".into(), format!("The stored session cannot be opened: {message}"), "trouble")
        }
        StorageStatus::Newer { message } => {
            ("newer session".into(), message.to_string(), "trouble")
        }
    }
}

fn memory(why: MemoryReason) -> &'static str {
    match why {
        MemoryReason::Visiting => "This run is in memory only. Your own session is not changed.",
        MemoryReason::Chosen => "This session is in memory only and ends with this tab.",
        MemoryReason::TakenOver => "Another tab took the session over. This one goes on in memory.",
        MemoryReason::Deleted => "The stored session was deleted. This one goes on in memory.",
    }
}

/// What a visitor must decide or know about storage, with the acts that are offered.
pub(crate) fn storage_notice(status: &StorageStatus) -> Option<&'static str> {
    match status {
        StorageStatus::HeldByOtherTab => {
            Some("This session is open in another tab. One tab at a time may write to its disks.")
        }
        StorageStatus::Full { .. } => Some(
            "This browser's storage is full; time is paused. Free some space and press Play, or continue in memory.",
        ),
        StorageStatus::Missing { .. } => Some(
            "This browser offers no storage here (a private window, perhaps). The cluster can run in memory; closing the tab ends it.",
        ),
        StorageStatus::Failing { .. } => Some(
            "This browser does not save any more; time is paused. Press Play to try again, or continue in memory.",
        ),
        StorageStatus::Damaged { .. } => {
            Some("The stored session is damaged and cannot be opened. Nothing was changed.")
        }
        StorageStatus::Newer { .. } => Some(
            "A newer version of this page stored your session. This version cannot open it and leaves it as it is.",
        ),
        StorageStatus::InMemory { why: MemoryReason::TakenOver } => Some(
            "Another tab took this session over. This copy is in memory only; taking the session back discards it.",
        ),
        StorageStatus::InMemory { why: MemoryReason::Deleted } => Some(
            "The stored session was deleted, here or by the browser. This tab still has all of it, in memory.",
        ),
        StorageStatus::Persistent { .. } | StorageStatus::InMemory { .. } => None,
    }
}

pub(crate) const NEW_IN_MEMORY: &str = "New cluster in memory";
pub(crate) const CONTINUE_IN_MEMORY: &str = "Continue in memory";
pub(crate) const TAKE_OVER: &str = "Take over";
pub(crate) const TAKE_BACK: &str = "Take it back";
pub(crate) const START_FRESH: &str = "Start fresh beside it";
pub(crate) const BACK_TO_MINE: &str = "Back to my session";
pub(crate) const STAY: &str = "Stay here";
pub(crate) const FORCE: &str = "Restart n1 with --force-new-cluster";
pub(crate) const KEEP: &str = "Store it again";

/// How the session began, when that is worth a sentence.
pub(crate) fn opening(opening: &Opening) -> Option<String> {
    match opening {
        Opening::Fresh | Opening::Waiting => None,
        Opening::Recovered(recovery) => Some(recovered(recovery)),
        Opening::File(recovery) => {
            Some(format!("{} Your own session is not changed.", recovered(recovery)))
        }
        Opening::Directories(booted) => Some(format!("{} Press Play to boot.", booted.said)),
        Opening::Link { differs: false, .. } => {
            Some("This is a shared run. Your own session is not changed.".into())
        }
        Opening::Link { differs: true, .. } => Some(
            "A shared run, but another version of the engine made it: this replay differs from what was shared.".into(),
        ),
        Opening::Live => Some(LIVE.into()),
Opening::Scenario => {
            Some("This is a scenario. Your own session is not changed.".into())
        }
        Opening::LinkRefused { message } => Some(format!("The link cannot be opened: {message}")),
    }
}

fn recovered(recovery: &Recovery) -> String {
    let servers = match recovery.servers {
        1 => "The server".to_owned(),
        3 => "All three servers".to_owned(),
        many => format!("All {many} servers"),
    };
    let own = if recovery.servers == 1 { "its own disk" } else { "their own disks" };
    let verb = if recovery.servers == 1 { "restarts" } else { "restart" };
    let mut said = format!("{servers} {verb} from {own}, as of {}.", time(recovery.now_ns));
    if recovery.damaged.is_empty() {
        said.push_str(" No acknowledged write is lost.");
    }
    for damage in &recovery.damaged {
        said.push_str(" Damaged: ");
        said.push_str(damage);
        said.push('.');
    }
    if recovery.is_taken_over {
        said.push_str(
            " An earlier version of this page stored them: loads, watches, faults and clocks end here, and this session cannot be shared as a link.",
        );
    } else if !recovery.actions_complete {
        said.push_str(
            " The list of actions was incomplete, so this session cannot be shared as a link.",
        );
    }
    said
}

pub(crate) const CLUSTER: &str = "Cluster: choose another one to begin a session with it";
pub(crate) const START: &str = "Start";

/// A theme's name on its button.
pub(crate) fn theme(theme: Theme) -> &'static str {
    match theme {
        Theme::Auto => "Theme: as the system",
        Theme::Light => "Theme: light",
        Theme::Dark => "Theme: dark",
    }
}

/// The heading over the way of the last request.
pub(crate) fn trail(kind: RequestKind) -> &'static str {
    match kind {
        RequestKind::Write => "The write travels",
        RequestKind::Read => "The read travels",
        RequestKind::Act => "The request travels",
    }
}

pub(crate) const STAGE_BEFORE: &str = "Back to the stage before";
pub(crate) const STAGE_AFTER: &str = "Next stage of its way";

/// How a request fared, for the style sheet.
pub(crate) fn standing(standing: Standing) -> &'static str {
    match standing {
        Standing::Ahead => "ahead",
        Standing::Passed => "passed",
        Standing::Lost => "lost",
        Standing::Unknown => "unknown",
    }
}

/// What is known of a stage, in a few words.
pub(crate) fn stage_fact(engine: &EngineText, passed: &Passed) -> String {
    let fact = match (passed.stage, passed.standing) {
        (_, Standing::Ahead) => Some("…".to_owned()),
        (Stage::Committed, Standing::Lost) if engine.facts.is_ensemble() => {
            passed.overwritten_in.map(|epoch| format!("epoch {epoch} began without it"))
        }
        (Stage::Committed, Standing::Lost) => passed
            .index
            .zip(passed.overwritten_in)
            .map(|(index, term)| format!("overwritten by entry {index} of term {term}")),
        (Stage::Revision, Standing::Lost) => Some("none".to_owned()),
        (Stage::Request, _) => passed.node.map(|node| match passed.forwarded_to {
            Some(leader) => format!("to {node}, on to {leader}"),
            None => format!("to {node}"),
        }),
        (Stage::Forwarded, _) => passed.forwarded_to.map(|leader| format!("REQUEST to {leader}")),
        (Stage::Entry, _) => passed.index.map(|index| engine.entry_at(index, passed.term)),
        (Stage::Record, _) => {
            passed.record.map(|at| format!("{} at offset {}", size(at.length), at.offset))
        }
        (Stage::Synced, _) => Some(format!("{} of {} disks", passed.synced, passed.servers)),
        (Stage::Committed, _) => passed.node.map(|node| format!("on {node}")),
        (Stage::Revision, _) if engine.applied_to.is_some() => engine.applied_to.map(str::to_owned),
        (Stage::Revision, _) if passed.compacts.is_some() => {
            passed.compacts.map(|floor| format!("floor is {floor}"))
        }
        (Stage::Scheduled | Stage::Finished, _) => Some("mark on disk".to_owned()),
        (Stage::Walked, _) => Some("in memory".to_owned()),
        (Stage::Batch, _) => Some(format!("{} deleted on disk", passed.batch)),
        (Stage::Revision, _) => passed.revision.map(|revision| revision.to_string()),
        (Stage::Reply, _) => passed.ending.map(|ending| self::ending(ending).to_owned()),
    };
    fact.unwrap_or_default()
}

/// What became of a request.
fn ending(ending: Ending) -> &'static str {
    match ending {
        Ending::Acknowledged => "acknowledged",
        Ending::Failed => "failed",
        Ending::Unknown => "no answer: unknown",
        Ending::Committed => "no answer, yet committed",
        Ending::Overwritten => "no answer, never applied",
    }
}

/// When a stage was passed.
pub(crate) fn stage_after(passed: &Passed) -> Option<String> {
    passed.after_ns.filter(|after| *after > 0).map(|after| format!("+{}", span(after)))
}

/// Which server answered a line, and after what time.
pub(crate) fn answered_by(node: Option<Node>, took_ns: u64) -> String {
    match node {
        Some(node) => format!("{node} · {}", span(took_ns)),
        None => span(took_ns),
    }
}

pub(crate) const CONSOLE_TAG: &str = "console";

/// A load's tag.
pub(crate) fn load(client: u32) -> String {
    format!("load {client}")
}

pub(crate) const ACKNOWLEDGED: &str = "acknowledged";
pub(crate) const FAILED: &str = "failed";
pub(crate) const UNKNOWN: &str = "unknown";

/// How far an entry of the raft log has come.
pub(crate) fn entry_state(state: EntryState) -> &'static str {
    match state {
        EntryState::Unstable => "unstable: in memory alone",
        EntryState::Appended => "appended: on this disk",
        EntryState::Committed => "committed",
        EntryState::Applied => "applied",
        EntryState::Uncommitted => "not committed: a leader that lacks it has it cut off",
    }
}

/// How far a transaction has come.
pub(crate) fn transaction_state(state: EntryState) -> &'static str {
    if state == EntryState::Appended {
        "appended: on its way to this disk"
    } else {
        entry_state(state)
    }
}

/// What a transaction does, in a word that fits into its cell.
pub(crate) fn transaction(kind: &str) -> &str {
    match kind {
        "createSession" => "open",
        "closeSession" => "close",
        "setData" => "set",
        "setACL" => "acl",
        "createContainer" | "createTTL" | "create2" => "create",
        "deleteContainer" => "delete",
        kind => kind,
    }
}

pub(crate) const RAFT_LOG: &str = "Raft log";
pub(crate) const TRANSACTIONS: &str = "Transactions";
pub(crate) const NO_TRANSACTIONS: &str = "log empty after 0x0";

/// How far an entry has come, in one word.
pub(crate) fn entry_word(state: EntryState) -> &'static str {
    match state {
        EntryState::Unstable => "unstable",
        EntryState::Appended => "appended",
        EntryState::Committed => "committed",
        EntryState::Applied => "applied",
        EntryState::Uncommitted => "not committed",
    }
}

/// The prompt.
pub(crate) fn prompt(at: Option<Node>) -> String {
    at.map_or_else(|| "any".to_owned(), |node| node.to_string())
}

pub(crate) const PROMPT_TITLE: &str = "Which server client commands go to";
pub(crate) const PROMPT_INPUT: &str = "Command";
/// Of an act that has nothing else to say.
pub(crate) const DONE: &str = "done";
pub(crate) const WAITING: &str = "waiting for the cluster…";
pub(crate) const WAITING_PAUSED: &str = "sent; time is paused: press Step or Play";

pub(crate) const STOPPED_TITLE: &str = "The engine stopped";
pub(crate) const STOPPED_TEXT: &str =
    "Reload to continue from the last save; a run in memory is lost.";
pub(crate) const STOPPED_LINK: &str = "This is a bug in Quorarium, not in the servers that it reimplements. The link replays the run up to it; please add it to your report.";
pub(crate) const RELOAD: &str = "Reload";

pub(crate) const DELETED: &str = "deleted";
pub(crate) const NO_KEYS: &str = "No keys yet.";
/// Of an opened directory, at the revision that is looked at.
pub(crate) const NO_KEYS_THERE: &str = "No keys at this revision.";
pub(crate) const NO_RECORDS: &str = "No records yet.";
pub(crate) const NO_SESSIONS: &str = "No sessions. A client's first command begins one.";
pub(crate) const CLIENT_GONE: &str = "not connected";
pub(crate) const EPHEMERALS: &str = "Ephemeral nodes";
pub(crate) const WATCHED: &str = "Watches";

/// Names the client that has a session.
pub(crate) fn session_client(client: &SessionClient) -> String {
    match client {
        SessionClient::Console => CONSOLE_TAG.to_owned(),
        SessionClient::Load(number) => load(*number),

        SessionClient::Named(name) => name.clone(),
    }
}

/// Says where a session of an ensemble is connected.
pub(crate) fn session_at(server: Node) -> String {
    format!("at {server}")
}

/// Says who counts the time of an ensemble's sessions.
pub(crate) fn session_clock(leader: Option<Node>) -> String {
    match leader {
        Some(leader) => format!("The leader {leader} counts the time of all sessions."),
        None => "No leader serves, so no session ends. The next one gives each its full timeout."
            .to_owned(),
    }
}

/// How long a session lasts if its client is not heard of.
pub(crate) fn session_left(left: &str, timeout: &str) -> String {
    format!("{left} left of {timeout}")
}

/// Which revisions a read can still ask for.
pub(crate) fn compacted(revision: i64) -> String {
    format!("compacted below {revision}")
}

pub(crate) const VERSION: &str = concat!("Version ", env!("CARGO_PKG_VERSION"), ".");
pub(crate) const HELP_KEYS: &str = "Keys";
pub(crate) const HELP_SERVERS: &str = "Servers";
pub(crate) const HELP_MESSAGES: &str = "Messages";
pub(crate) const HELP_COLOURS: &str = "Green: committed or healthy. Amber: undecided. Red: failed. Blue: your selection and requests.";

/// Above the keys of a directory whose log no server reads.
pub(crate) fn without_log(why: &str) -> String {
    format!(
        "The log cannot be read: {why}. These keys come from the database file; newer writes that are only in the log are missing."
    )
}

/// Below the bytes of something longer.
pub(crate) fn first_bytes(shown: usize) -> String {
    format!("These are its first {shown} bytes.")
}

#[cfg(test)]
mod tests {
    use sim::check::Promise;

    use super::*;
    use crate::page::model::engine::ENGINES;

    #[test]
    fn a_promise_breaks_in_the_scenario_that_the_first_tour_leads_to() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../www/scenarios");
        let text = std::fs::read_to_string(format!("{folder}/{BROKEN}.scn"));
        assert!(text.expect("it is there").contains("\nexpect violation "));
    }

    #[test]
    fn a_violation_tells_what_it_involves_as_far_as_it_is_known() {
        let nothing = Violation {
            promise: Promise::R1,
            event: 7,
            virtual_ns: 9,
            nodes: vec![Node(1)],
            requests: Vec::new(),
            index: 0,
            term: 0,
            revision: 0,
            records: Vec::new(),
            detail: "".into(),
        };
        assert_eq!(evidence(EngineText::of(&ENGINES[0]), &nothing), None);
        let all = Violation { requests: vec![12], index: 5, term: 2, revision: 3, ..nothing };
        let involved = evidence(EngineText::of(&ENGINES[0]), &all);
        assert_eq!(involved.as_deref(), Some("entry 5 of term 2 · revision 3 · request 12"));
        assert_eq!(place("/var/lib/etcd/member/wal/0-1.wal", 64), "0-1.wal at offset 64");
    }
}
