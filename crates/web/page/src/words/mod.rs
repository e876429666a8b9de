//! All of the UI's own text, in English. `languages/` has a catalog for each other language.
//!
//! Each text is either a constant [`Text`] or a function that formats a whole sentence in the user's language with
//! `said!`. Text that is stored for later is a [`Phrase`], so that it follows a language change. The simulator and the
//! directory viewer also send phrases. Engine-specific text is in [`engine`].

/// Formats a sentence in the user's language. Takes the same arguments as `say!`.
macro_rules! said {
    ($($sentence:tt)*) => { phrase::say!($($sentence)*).into_spoken() };
}

mod actions;
mod course;
pub(crate) mod crash_test;
mod directory;
pub(crate) mod disk;
mod engine;
mod ensemble;
mod exercise;
mod external_clients;
pub(crate) mod inside;
pub(crate) mod key_index;
mod labels;
mod layout;
pub(crate) mod logs;
mod message;
pub(crate) mod new_cluster;
pub(crate) mod notes;
pub(crate) mod over_time;
mod pictures;
pub(crate) mod play;
pub(crate) mod raft_log;
mod sandbox;
mod scenarios;
mod search;
mod sessions;
mod share;
pub(crate) mod steps;
mod storage;
mod story;
mod transactions;
mod turns;
pub(crate) mod unsaved;
mod welcome;

use phrase::{Phrase, Text, text};
use sim_view::invariant::{InvariantGroup, InvariantInfo, Violation};
use sim_view::timeline::MarkKind;
use sim_view::{EntryState, Node, SessionClient};
pub(crate) use web_protocol::{SLOT, quantity};

use crate::model::page::Theme;
use web_protocol::BranchView;

pub(crate) use actions::*;
pub(crate) use course::*;
pub(crate) use directory::*;
pub(crate) use engine::{
    COURSE_TITLE, ENSEMBLE_RUN, EngineText, FORMS, GREETINGS, HEADLINE, INTRODUCTION, SIZE_LESSONS,
    TO_ENSEMBLE, banner,
};
pub(crate) use ensemble::*;
pub(crate) use exercise::*;
pub(crate) use external_clients::*;
pub(crate) use labels::*;
pub(crate) use layout::*;
pub(crate) use message::*;
pub(crate) use pictures::*;
use quantity::{count, span, time};
pub(crate) use sandbox::*;
pub(crate) use scenarios::*;
pub(crate) use search::*;
pub(crate) use sessions::*;
pub(crate) use share::*;
pub(crate) use storage::*;
pub(crate) use story::*;
pub(crate) use transactions::*;
pub(crate) use turns::*;
pub(crate) use welcome::*;

pub(crate) const NAME: &str = "Quorarium";
pub(crate) const STARTING: Text = text!("Starting the cluster…");
pub(crate) const STARTING_SLOWLY: Text =
    text!("This is taking longer than usual. Keep waiting, or reload the page.");
pub(crate) const MOMENT: Text = text!("Simulated time");
pub(crate) const GO_TO_FIRST: Text = text!("Go to its first append");
pub(crate) const FIND: Text = text!("Search: revision 12, elected, 4.2 s");
pub(crate) const FIND_TITLE: Text =
    text!("Search by revision, index, event number, time or text. Enter goes to the next match.");
pub(crate) const REQUESTS: Text = text!("Requests");
pub(crate) const FIND_REQUEST: Text = text!("Filter by key or error");
pub(crate) const ONLY_HIT: Text = text!("Failed or slow");
pub(crate) const RUN_REQUESTS: Text = text!("Run the remaining requests");
pub(crate) const RESPONSE_LOST: Text = text!("succeeded, but its response was lost");
pub(crate) const BRANCHES: Text = text!("Branches");
pub(crate) const BRANCHES_TITLE: Text = text!("All branches of this run");
pub(crate) const BRANCHES_TEXT: Text =
    text!("A change at an earlier time starts a branch. The original run is kept.");
pub(crate) const BRANCH_NAME: Text = text!("Name of the branch");
pub(crate) const BRANCH_OPEN: Text = text!("Open");
pub(crate) const BRANCH_DELETE: Text = text!("Delete");
pub(crate) const BRANCH_SURE: Text = text!("Delete permanently?");
pub(crate) const BRANCH_KEEP: Text = text!("Keep it");
pub(crate) const STALLED: Text = text!("waiting for browser storage");
pub(crate) const BEHIND: Text = text!("slower than the chosen speed");
pub(crate) const OPEN_FILE: Text = text!("Choose a file");
pub(crate) const OPEN_FOLDER: Text = text!("Choose a folder");
pub(crate) const OPENING_FILE: Text = text!("a file" => "Reading");
pub(crate) const OPEN_SEVERAL: Text = text!("Choose a directory");
pub(crate) const OPEN_REFUSED: Text = text!("This cannot be opened");
pub(crate) const LOOKS: Text = text!("Look inside the directory");
pub(crate) const DROP_HERE: Text = text!("Drop it to look inside");
pub(crate) const READING_KEYS: Text = text!("Reading the keys …");
pub(crate) const READING_NODES: Text = text!("Reading the nodes …");
pub(crate) const NO_LOG: Text = text!("There is no log in this file.");
pub(crate) const PICK_A_RECORD: Text =
    text!("Choose a record: its bytes appear here, with the name of each field.");
pub(crate) const PICK_A_PAGE: Text =
    text!("Choose a page: its bytes appear here, with the name of each field.");
pub(crate) const NO_PAGES: Text = text!("There is no database and no snapshot here.");
pub(crate) const READING_PAGES: Text = text!("Reading the pages …");
pub(crate) const FILE: Text = text!("File");
pub(crate) const OPEN_ANOTHER: Text = text!("Open another");
pub(crate) const BEGINNING_WITH: Text = text!("Beginning with");
pub(crate) const WANTS_A_NUMBER: Text = text!("enter a number");
pub(crate) const GO_TO_INDEX: Text = text!("Go to index");
pub(crate) const GO_TO_TRANSACTION: Text = text!("Go to transaction");
pub(crate) const AT_TRANSACTION: Text = text!("After transaction");
pub(crate) const BELOW: Text = text!("a path" => "Below");
pub(crate) const AT_REVISION: Text = text!("At revision");
pub(crate) const STAGE: Text = text!("Cluster");
pub(crate) const SERVERS: Text = text!("Servers. The up and down arrows or a digit select one.");
pub(crate) const CONSOLE: Text = text!("Console");
pub(crate) const LOG: Text = text!("Events");
pub(crate) const LOG_EMPTY: Text = text!("Nothing has happened yet.");
pub(crate) const PROMISES: Text = text!("Invariants");
pub(crate) const PROMISES_TITLE: Text = text!("All invariants");
pub(crate) const PROMISES_TEXT: Text = text!(
    "Invariants are checked after every event. ✓ holds, ✗ violated, ? not exercised yet or inconclusive."
);
pub(crate) const LOOK_BEFORE: Text = text!("Go to the event before");
pub(crate) const PROMISE_GROUPS: [(InvariantGroup, Text); 9] = [
    (InvariantGroup::Raft, text!("Consensus")),
    (InvariantGroup::Membership, text!("Membership")),
    (InvariantGroup::Durability, text!("Log and durability")),
    (InvariantGroup::Mvcc, text!("Keys and revisions")),
    (InvariantGroup::Watch, text!("Watches")),
    (InvariantGroup::Lease, text!("Leases")),
    (InvariantGroup::Session, text!("Sessions")),
    (InvariantGroup::Clients, text!("Clients")),
    (InvariantGroup::Cluster, text!("Whole cluster")),
];

pub(crate) const SHOW_ALL: Text = text!("Show all");
pub(crate) const PAUSES_AT_VIOLATION: Text =
    text!("If an invariant is violated, the run pauses and this drawer opens.");

/// Heads the drawer of the invariants.
pub(crate) fn violated(invariants: u64) -> String {
    match invariants {
        0 => said!("No invariant is violated"),
        1 => said!("1 invariant is violated"),
        _ => said!("{invariants} invariants are violated"),
    }
}

/// Names an invariant by its id, after the name that the Raft paper gives it.
pub(crate) fn invariant(info: &InvariantInfo) -> String {
    match info.id {
        "R1" => said!("Election Safety (R1)"),
        "R2" => said!("Leader Append-Only (R2)"),
        "R3" => said!("Log Matching (R3)"),
        "R4" => said!("Leader Completeness (R4)"),
        id if id == info.name => id.to_owned(),
        id => format!("{} ({id})", info.name),
    }
}

pub(crate) fn violation(info: &InvariantInfo) -> String {
    said!("✗ Invariant {} is violated: “{}”", invariant(info), info.says)
}

/// How often an invariant was checked.
pub(crate) fn looked(times: u64) -> String {
    if times == 1 { said!("checked once") } else { said!("checked {} times", count(times)) }
}

/// How often an invariant was violated.
pub(crate) fn broken_times(times: u64) -> String {
    if times == 1 { said!("violated once") } else { said!("violated {} times", count(times)) }
}

/// Lists a violation's entry, revision and requests. Empty if none is known.
pub(crate) fn evidence(engine: &EngineText, broken: &Violation) -> Option<String> {
    let entry = (broken.index > 0).then(|| engine.entry(broken.index, Some(broken.term)));
    let revision = (broken.revision > 0).then(|| revision(broken.revision));
    let requests: Vec<String> = broken.requests.iter().take(4).map(u64::to_string).collect();
    let requests = (!requests.is_empty()).then(|| said!("request {}", list(&requests)));
    let parts: Vec<String> = [entry, revision, requests].into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join(" · "))
}

/// Names a place in a file.
pub(crate) fn place(file: &str, offset: u64) -> String {
    said!("{} at offset {offset}", file.rsplit('/').next().unwrap_or(file))
}

/// Describes who wrote a record, at the place of the [`SLOT`], and how long it is.
pub(crate) fn wrote(node: Node, length: u64) -> String {
    said!("{node} wrote it: {SLOT}, {length} bytes")
}

/// Lists names: `n1, n2`.
pub(crate) fn list(names: &[impl ToString]) -> String {
    Phrase::list(names.iter().map(ToString::to_string)).into_spoken()
}

/// Joins sentences, skipping empty ones.
pub(crate) fn sentences(sentences: &[String]) -> String {
    Phrase::sentences(sentences.iter().filter(|one| !one.is_empty())).into_spoken()
}

pub(crate) const CLOSE: Text = text!("Close");
pub(crate) const DISMISS: Text = text!("Dismiss");
pub(crate) const COPY: Text = text!("Copy");
pub(crate) const COPIED: Text = text!("Copied");
pub(crate) const NOT_STARTED: Text = text!("This server has not started yet.");
pub(crate) const SWITCHED_OFF: Text = text!("The server is down, and its in-memory state is lost.");

/// How a mark of the timeline is drawn.
pub(crate) fn mark(kind: MarkKind) -> &'static str {
    match kind {
        MarkKind::Act => "●",
        MarkKind::Leader => "◆",
        MarkKind::Crash => "✗",
        MarkKind::Start => "○",
        MarkKind::Cut => "‖",
        MarkKind::Compaction => "▼",
        MarkKind::Snapshot => "■",
        MarkKind::Violation => "▲",
        MarkKind::Purge => "□",
        MarkKind::Expiry => "◇",
    }
}

/// The tooltip of a clickable time.
pub(crate) fn go_to(number: u64) -> String {
    said!("Go to event {}", count(number))
}

/// Names a branch. A branch that the user has not renamed is stored under the simulator's default name.
pub(crate) fn branch_name(name: &str) -> String {
    match name.strip_prefix("branch ").and_then(|number| number.parse::<u32>().ok()) {
        Some(number) => said!("branch {number}"),
        None if name == sim_view::timeline::MAIN => said!("a branch" => "main"),
        None => name.to_owned(),
    }
}

/// The keywords that start a timeline search, each with the simulator's English equivalent.
pub(crate) const FIND_BY: [(Text, &str); 3] = [
    (text!("to find" => "revision"), "revision"),
    (text!("to find" => "event"), "event"),
    (text!("to find" => "entry"), "index"),
];

pub(crate) fn requests_found(listed: usize, all: usize) -> String {
    if listed < all {
        said!("Matching requests: {}. The last {listed} are listed.", count(all as u64))
    } else {
        said!("Matching requests: {all}.")
    }
}

pub(crate) fn request(client: u32, request: &str, outcome: &str, waited: Option<String>) -> String {
    match waited {
        Some(time) => said!("client {client}: {request} → {outcome}, after up to {time}"),
        None => said!("client {client}: {request} → {outcome}"),
    }
}

/// Summarizes a branch.
pub(crate) fn branch(branch: &BranchView) -> String {
    let began = branch.began.map(|began| said!("from event {}", count(began)));
    let actions = match branch.actions {
        1 => said!("1 action"),
        many => said!("{} actions", count(many as u64)),
    };
    began.into_iter().chain([time(branch.newest_ns), actions]).collect::<Vec<_>>().join(" · ")
}

/// The event number.
pub(crate) fn event(number: u64) -> String {
    said!("event {}", count(number))
}

/// Counts a watch's events.
pub(crate) fn events(number: u64) -> String {
    if number == 1 { said!("1 event") } else { said!("{} events", count(number)) }
}

/// How many records a log has.
pub(crate) fn records(total: u64) -> String {
    said!("{} records", count(total))
}

/// How many pages and rows of them a file has.
pub(crate) fn pieces(total: u64) -> String {
    said!("{} pages and rows, including reserved space", count(total))
}

pub(crate) const START: Text = text!("a cluster" => "Start");

/// A theme's name on its button.
pub(crate) fn theme(theme: Theme) -> Text {
    match theme {
        Theme::Auto => text!("Theme: system"),
        Theme::Light => text!("Theme: light"),
        Theme::Dark => text!("Theme: dark"),
    }
}

/// Which server answered a line, and after what time.
pub(crate) fn answered_by(node: Option<Node>, took_ns: u64) -> String {
    match node {
        Some(node) => [node.to_string(), span(took_ns)].join(" · "),
        None => span(took_ns),
    }
}

pub(crate) const CONSOLE_TAG: Text = text!("console");

/// A load's tag.
pub(crate) fn load(client: u32) -> String {
    said!("load {client}")
}

pub(crate) const ACKNOWLEDGED: Text = text!("acknowledged");
pub(crate) const FAILED: Text = text!("failed");
pub(crate) const UNKNOWN: Text = text!("unknown");

/// Describes a raft log entry's state.
pub(crate) fn entry_state(state: EntryState) -> Text {
    match state {
        EntryState::Unstable => text!("unstable: in memory only"),
        EntryState::Appended => text!("appended: on this disk"),
        EntryState::Committed => text!("committed"),
        EntryState::Applied => text!("applied"),
    }
}

/// The prompt.
pub(crate) fn prompt(at: Option<Node>) -> String {
    at.map_or_else(|| said!("any"), |node| node.to_string())
}

pub(crate) const PROMPT_TITLE: Text = text!("Server that receives client commands");
pub(crate) const PROMPT_INPUT: Text = text!("Command");
/// The output of a command that has no other output.
pub(crate) const DONE: Text = text!("done");
pub(crate) const WAITING: Text = text!("waiting for the cluster…");
pub(crate) const WAITING_PAUSED: Text = text!("sent; time is paused: press Play");

pub(crate) const STOPPED_TITLE: Text = text!("The engine stopped");
pub(crate) const STOPPED_TEXT: Text =
    text!("Reload to continue from the last save. An unsaved run is lost.");
pub(crate) const STOPPED_LINK: Text = text!(
    "This is a bug in Quorarium, not in the servers that it reimplements. The link replays the run up to it; please add it to your report."
);
pub(crate) const NO_MEMORY_TITLE: Text = text!("Out of memory");
pub(crate) const NO_MEMORY_TEXT: Text = text!(
    "This run needs more memory than the browser gives the page. Use a lighter load, or run it with the CLI."
);
pub(crate) const RELOAD: Text = text!("Reload");

pub(crate) const DELETED: Text = text!("deleted");
pub(crate) const NO_KEYS: Text = text!("No keys yet.");
/// Shown when a directory has no keys at the selected revision.
pub(crate) const NO_KEYS_THERE: Text = text!("No keys at this revision.");
pub(crate) const NO_RECORDS: Text = text!("No records yet.");
pub(crate) const NO_SESSIONS: Text = text!("No sessions. A client's first command begins one.");
pub(crate) const CLIENT_GONE: Text = text!("not connected, may reconnect");
pub(crate) const EPHEMERALS: Text = text!("Ephemeral nodes");
pub(crate) const WATCHED: Text = text!("of a session" => "Watches");

/// Names the client that has a session.
pub(crate) fn session_client(client: &SessionClient) -> String {
    match client {
        SessionClient::Console => CONSOLE_TAG.to_string(),
        SessionClient::Load(number) => load(*number),

        SessionClient::Named(name) => name.clone(),
    }
}

/// Describes where a session of an ensemble is connected.
pub(crate) fn session_at(server: Node) -> String {
    said!("at {server}")
}

/// Names the server that tracks an ensemble's session timeouts.
pub(crate) fn session_clock(leader: Option<Node>) -> String {
    match leader {
        Some(leader) => said!("The leader {leader} counts the time of all sessions."),
        None => {
            said!("No leader serves, so no session ends. The next one gives each its full timeout.")
        }
    }
}

/// The time until a session expires if its client stays silent.
pub(crate) fn session_left(left: &str, timeout: &str) -> String {
    said!("{left} left of {timeout}")
}

/// Describes the revisions that are still readable.
pub(crate) fn compacted(revision: i64) -> String {
    said!("compacted below {revision}")
}

/// Describes the product and its version.
pub(crate) fn about(engine: &EngineText) -> String {
    sentences(&[engine.about.to_string(), said!("Version {}.", env!("CARGO_PKG_VERSION"))])
}

pub(crate) const HELP_KEYS: Text = text!("keyboard" => "Keys");
pub(crate) const HELP_SERVERS: Text = text!("Servers");
pub(crate) const HELP_MESSAGES: Text = text!("Messages");
pub(crate) const HELP_COLOURS: Text = text!(
    "Green: committed or healthy. Amber: undecided. Red: failed. Blue: your selection and requests."
);

/// Shown above the keys of a directory whose log is unreadable.
pub(crate) fn without_log(why: &Phrase) -> String {
    said!(
        "The log cannot be read: {why}. These keys come from the database file; newer writes that are only in the log are missing."
    )
}

/// Shown below a truncated hex dump.
pub(crate) fn flipped_byte(offset: u64) -> String {
    said!("A bit was flipped in byte {offset}.")
}

pub(crate) fn first_bytes(shown: usize) -> String {
    said!("These are its first {shown} bytes.")
}

#[cfg(test)]
mod tests {
    use sim_view::invariant::Invariant;

    use super::*;
    use crate::model::engine::ENGINES;

    #[test]
    fn every_group_of_promises_has_a_title() {
        for promise in sim_view::invariant::INVARIANTS {
            let group = promise.info().group;
            assert!(PROMISE_GROUPS.iter().any(|(known, _)| *known == group), "{group:?}");
        }
    }

    #[test]
    fn the_links_of_welcome_replay_as_their_sender_saw_them() {
        let po = include_str!("languages/zh-CN.po").lines().map(|line| line.trim_matches('"'));
        let links: Vec<&str> = po.filter(|line| line.starts_with(sim::link::PREFIX)).collect();
        assert_eq!(links.len(), 4, "two links, each with its translation");
        for text in [EXAMPLE_RUN, ENSEMBLE_RUN] {
            assert!(links.contains(&text.to_string().as_str()), "{text}");
        }
        for text in links {
            let link = sim::link::Link::decode(text).expect("it is a link");
            assert_eq!(link.notice(), None, "{text}");
            let mut world = sim::World::of_scenario(&link.scenario);
            while world.event() < link.moment {
                world.step();
            }
            assert_eq!(Some(world.fingerprint()), link.fingerprint);
        }
    }

    #[test]
    fn a_violation_tells_what_it_involves_as_far_as_it_is_known() {
        let nothing = Violation {
            invariant: Invariant::R1,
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
