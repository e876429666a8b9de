//! Engine-specific UI text, with one table row per engine.
//!
//! Text that all engines share, such as "crash" or "synced", is in [`words`](super).

use phrase::{Text, text};
use sim_view::{NodeView, WalRow, ZabPhase};

use super::inside;
use crate::model::engine::{Consensus, ENGINES, Engine};
use crate::model::inspected::Panel;
use crate::model::view_model::Part;

use super::scenarios::{ENSEMBLE_SETTINGS, RAFT_SETTINGS, Setting};

pub(super) const DATABASE_SIZE: Text = text!(
    "The file’s size is the metric etcd_mvcc_db_total_size_in_bytes. A real file can look longer, because it has a sparse reserve."
);

pub(super) const SNAPSHOT_SINCE_3_7: Text = text!(
    "Real etcd 3.7 no longer reads `.snap` files at startup. The simulator starts 3.7 as 3.6 does."
);

pub(crate) const COURSE_TITLE: Text = text!("How etcd and ZooKeeper keep your data");

/// One engine's UI text.
#[derive(Debug)]
pub(crate) struct EngineText {
    /// The engine.
    pub(crate) facts: &'static Engine,
    /// The display name.
    pub(crate) name: &'static str,
    /// Role names that differ from the defaults.
    part_names: &'static [(Part, Text)],
    /// Formats an entry's number.
    number_text: fn(u64) -> String,
    /// The column heading for entry numbers.
    pub(crate) number_name: Text,
    /// The key that the client bar starts with.
    pub(crate) first_key: &'static str,
    /// The empty console's placeholder.
    pub(crate) console_hello: Text,
    /// Shown for a server that is powered off.
    pub(crate) log_is_left: Text,
    /// The engine's term for the console's long-lived streams.
    pub(crate) watches: Text,
    /// Names a stream from the command that opened it.
    pub(crate) watch: fn(&str) -> &str,
    /// The product description in the help.
    pub(crate) about: Text,
    /// The help's legend of server shapes.
    pub(crate) shapes: &'static [(Part, Text)],
    /// The help's legend of messages: CSS class, whether it is a reply, letter and label.
    pub(crate) messages: &'static [(&'static str, bool, char, Text)],
}

const REQUEST: (&str, bool, char, Text) = ("client", false, 'Q', text!("a client's request"));
const REPLY: (&str, bool, char, Text) = ("client", true, 'R', text!("reply"));
const LOST: (&str, bool, char, Text) = ("lost", false, '✗', text!("lost message"));

/// Welcome's writes, in turn. Their values differ, so that a write without a quorum visibly changes nothing.
pub(crate) const GREETINGS: [&str; 4] =
    ["put greeting hello", "put greeting hola", "put greeting salut", "put greeting ciao"];
pub(crate) const HEADLINE: Text = text!("Crash an etcd cluster and watch it recover.");
pub(crate) const INTRODUCTION: Text = text!(
    "Quorarium simulates etcd and ZooKeeper in your browser. The servers are reimplementations that use the same algorithms and file formats."
);
/// The lessons of the view *Over time*: each one's name, its title and what it shows.
pub(crate) const SIZE_LESSONS: [(&str, Text, Text); 3] = [
    (
        "growing-database",
        text!("A database without compaction"),
        text!("It grows until it reaches its quota."),
    ),
    (
        "compact-and-defragment",
        text!("Compaction and defragmentation"),
        text!("One frees pages. The other shrinks the file."),
    ),
    (
        "zookeeper-autopurge",
        text!("ZooKeeper without autopurge"),
        text!("Logs and snapshots fill the disk."),
    ),
];
/// Welcome's entry point to the second engine, and the link behind it.
pub(crate) const TO_ENSEMBLE: [Text; 3] = [
    Text::of("ZooKeeper"),
    text!("Follow a transaction"),
    text!("From the log’s buffer to the tree of znodes, on three servers."),
];
pub(crate) const ENSEMBLE_RUN: Text = text!("link" =>
    "#s1=VVE7jtRAEJUJnXCFusC2f2uPB8kBYkdiASHER0ibte2amWbaXaarrMF7CAISjoAIyLkE2Z6DkJge72qljbrq6dWr16-ix58n8tqbaUhSVa\
    v096POTizo4ZrogDiGylGP3BTAiH1znoOY7tCUaTowWC3ourmpBlYqqwPCs-ua_NQundPjM5qcNFmaQkfDYOQV7W6hMgWPHbmt2W2cbm1QFz8h\
    8BS2XpgdsjRL_eQiuXSXz9-1q3mzaf3H67pd21X29tPViw8NTCOLRz2cGVrm46pYqTKvqqIMDsiBO1kXOBsh0eOY9G2yJxbQdtzreF2tVVbl9U\
    Lugo7gPW0kL1CeF3mcqaxc1UW9zkpexB4otSg6_hdFN9_-fr_5-fXHn-hXJEYswlMQrx3rTkwwYhxcEb1cUo1Zzwzv9whHb8JOE3TFWHsiaWin\
    7TYkH-oBB_KzgjcemeE1fhEQgi1ZS0cwSyNBpDd8AO36MHKHhExQxRy-hA6O5A9tuNR-CUPCyXcYxyzhgRzy_6eGlM0");

/// The engines of which a new cluster can be set up, each with its settings.
pub(crate) static FORMS: [(&EngineText, &[Setting]); 2] =
    [(&TEXTS[0], &RAFT_SETTINGS), (&TEXTS[2], &ENSEMBLE_SETTINGS)];

/// Text for standalone ZooKeeper. Ensembles reuse most of it.
const STANDALONE: EngineText = EngineText {
    facts: &ENGINES[1],
    name: "ZooKeeper",
    part_names: &[(Part::Leader, text!("standalone"))],
    number_text: |zxid| format!("{zxid:#x}"),
    number_name: Text::of("zxid"),
    first_key: "/pet",
    console_hello: text!(
        "Type zkCli commands, such as `create /greeting hello`, or inject faults, such as `crash n1`. `as worker create -e /lock` runs as another client. Tab completes, and `help` lists all commands."
    ),
    log_is_left: text!("The transaction log is still on the disk."),
    watches: text!("Sessions"),
    watch: session_of,
    about: text!(
        "A standalone ZooKeeper 3.8 server, reimplemented in Rust: sessions, tree, transaction log and snapshots, with ZooKeeper's file formats byte for byte. Only clock, network and disk are simulated, so every run is deterministic and can be broken on purpose and shared as a link."
    ),
    shapes: &[
        (Part::Leader, text!("serves")),
        (Part::Booting, text!("booting")),
        (Part::Down, text!("down")),
    ],
    messages: &[REQUEST, REPLY],
};

/// Texts of all engines, in the order of [`ENGINES`].
pub(crate) static TEXTS: [EngineText; 3] = [
    EngineText {
        facts: &ENGINES[0],
        name: "etcd",
        part_names: &[],
        number_text: |index| index.to_string(),
        number_name: text!("index/term"),
        first_key: "pet",
        console_hello: text!(
            "Type etcdctl commands, such as `put greeting hello`, or inject faults, such as `crash n1`. Tab completes, and `help` lists all commands."
        ),
        log_is_left: text!("The write-ahead log is still on the disk."),
        watches: text!("Watches"),
        watch: |command| command,
        about: text!(
            "An etcd cluster, reimplemented in Rust: raft, WAL and MVCC store, with etcd's file formats byte for byte. Only clock, network and disk are simulated, so every run is deterministic and can be broken on purpose and shared as a link."
        ),
        shapes: &[
            (Part::Leader, text!("leader")),
            (Part::Candidate, text!("candidate: requests votes")),
            (Part::Follower, text!("follower: its ring is the election timer")),
            (Part::Learner, text!("learner: has no vote")),
            (Part::Down, text!("down")),
        ],
        messages: &[
            ("append", false, 'A', text!("append; hollow: its response")),
            ("heartbeat", false, 'H', text!("heartbeat")),
            ("vote", false, 'V', text!("vote")),
            ("snapshot", false, 'S', text!("snapshot: the whole database")),
            REQUEST,
            ("client", false, 'P', text!("a write, forwarded to the leader")),
            ("heartbeat", false, 'I', text!("ReadIndex request")),
            REPLY,
            ("heartbeat", false, '·', text!("anything else, such as a new connection")),
            LOST,
        ],
    },
    STANDALONE,
    EngineText {
        facts: &ENGINES[2],
        part_names: &[
            (Part::Leader, Text::of("LEADING")),
            (Part::Candidate, Text::of("LOOKING")),
            (Part::Follower, Text::of("FOLLOWING")),
            (Part::Learner, Text::of("OBSERVING")),
        ],
        about: text!(
            "A ZooKeeper 3.8 ensemble, reimplemented in Rust: election, synchronization, broadcast and sessions, with ZooKeeper's file formats byte for byte. Only clock, network and disk are simulated, so every run is deterministic and can be broken on purpose and shared as a link."
        ),
        shapes: &[
            (Part::Leader, Text::of("LEADING")),
            (Part::Candidate, text!("LOOKING: an arrow is its vote")),
            (Part::Follower, text!("FOLLOWING: its ring is the leader's silence")),
            (Part::Learner, text!("OBSERVING: has no vote")),
            (Part::Down, text!("down")),
        ],
        messages: &[
            ("vote", false, '3', text!("a vote, here for n3")),
            ("append", false, 'P', text!("PROPOSAL; other packets have their initial too")),
            ("append", true, 'A', Text::of("ACK")),
            ("snapshot", false, 'S', text!("SNAP: the whole tree")),
            ("heartbeat", false, 'P', Text::of("PING")),
            REQUEST,
            REPLY,
            ("heartbeat", false, '·', text!("a connection begins or ends")),
            LOST,
        ],
        ..STANDALONE
    },
];

impl PartialEq for EngineText {
    fn eq(&self, other: &Self) -> bool {
        self.facts == other.facts
    }
}

impl EngineText {
    /// Finds the texts of an engine.
    pub(crate) fn of(engine: &Engine) -> &'static EngineText {
        TEXTS.iter().find(|text| text.facts == engine).unwrap_or(&TEXTS[0])
    }

    /// Returns the display name for an engine's scenario name.
    pub(crate) fn name_of(engine: &str) -> &'static str {
        TEXTS.iter().find(|text| text.facts.name == engine).map_or("", |text| text.name)
    }

    /// Returns the name and the simulated release: `etcd 3.4.34`.
    pub(crate) fn release(&self, version: Option<&str>) -> String {
        version.map_or_else(|| self.name.to_owned(), |version| format!("{} {version}", self.name))
    }

    /// The cluster in words: `etcd 3.4.34, 3 servers`.
    pub(crate) fn cluster(&self, version: Option<&str>, servers: usize) -> String {
        super::share::cluster(&self.release(version), servers, self.is_raft())
    }

    /// A panel's name.
    pub(crate) fn panel(&self, panel: Panel) -> Text {
        let [(in_memory, _), (on_disk, _)] = inside::logs(self.facts.consensus);
        match panel {
            Panel::Storage => text!("Storage"),
            Panel::Ensemble => text!("Ensemble"),
            Panel::Leader => text!("Leader and quorum"),
            Panel::Loop => text!("Ready loop"),
            Panel::Sessions => text!("Sessions"),
            Panel::Raft => in_memory,
            Panel::Wal => on_disk,
            Panel::Keys if self.is_raft() => inside::KEY_INDEX.0,
            Panel::Keys => inside::DATA_TREE.0,
            Panel::Database if self.is_raft() => inside::DATABASE.0,
            Panel::Database | Panel::Snapshots => inside::SNAPSHOTS,
        }
    }

    /// Returns a server's role name.
    pub(crate) fn part(&self, part: Part) -> Text {
        named(self.part_names, &part).unwrap_or(match part {
            Part::Leader => text!("leader"),
            Part::PreCandidate => text!("pre-candidate"),
            Part::Candidate => text!("candidate"),
            Part::Follower => text!("follower"),
            Part::Learner => text!("learner"),
            Part::Booting => text!("booting"),
            Part::New => text!("not started"),
            Part::Down => text!("down"),
            Part::Failed => text!("exited"),
        })
    }

    /// Formats a log entry's number.
    pub(crate) fn number(&self, number: u64) -> String {
        (self.number_text)(number)
    }

    /// Names an entry of the log, and its term where there are some: `entry 5 of term 2`.
    pub(crate) fn entry(&self, index: u64, term: Option<u64>) -> String {
        let index = self.number(index);
        match self.term(term) {
            Some(term) => said!("entry {index} of term {term}"),
            None if self.is_raft() => said!("entry {index}"),
            None => said!("transaction {index}"),
        }
    }

    /// Names a term or an epoch: `term 2`.
    pub(crate) fn term_named(&self, term: u64) -> String {
        if self.is_raft() { said!("term {term}") } else { said!("epoch {term}") }
    }

    /// Formats the term, if it is known and is not part of the entry's number.
    fn term(&self, term: Option<u64>) -> Option<u64> {
        term.filter(|term| *term > 0 && self.is_raft())
    }

    /// Writes the numbers of a record of the log on disk.
    pub(crate) fn record(&self, row: &WalRow) -> String {
        match (row.index, row.term.filter(|_| self.is_raft())) {
            (Some(index), Some(term)) => format!("{index}/{term}"),
            (None, Some(term)) => format!("–/{term}"),
            (Some(index), None) => self.number(index),
            (None, None) => String::new(),
        }
    }

    fn is_raft(&self) -> bool {
        self.facts.consensus == Consensus::Raft
    }

    /// Returns a server's accessible label.
    pub(crate) fn server_label(
        &self,
        name: &str,
        role: Part,
        term: u64,
        [commit, applied]: [u64; 2],
    ) -> String {
        let part = self.part(role);
        match self.facts.consensus {
            Consensus::Raft => {
                said!("{name}, {part}, term {term}, commit {commit}, applied {applied}")
            }
            Consensus::Standalone => said!("{name}, {part}, last transaction {applied:#x}"),
            Consensus::Zab => {
                said!("{name}, {part}, epoch {term}, last transaction {applied:#x}")
            }
        }
    }

    /// The line under a server's disc.
    pub(crate) fn server_line(&self, role: Part, term: u64) -> String {
        let part = self.part(role);
        if role.is_up() && role != Part::Booting && self.facts.consensus != Consensus::Standalone {
            [part.to_string(), self.term_named(term)].join(" · ")
        } else {
            part.to_string()
        }
    }

    /// The second line under a server's disc.
    pub(crate) fn server_fine(&self, node: &NodeView) -> String {
        let [last, commit] = [node.last_index, node.commit].map(|number| self.number(number));
        match (node.phase, node.vote) {
            (Some(ZabPhase::Election), Some(vote)) => format!("{last} → {vote}"),
            (Some(ZabPhase::Discovery), _) => said!("discovery"),
            (Some(ZabPhase::Synchronization), _) => said!("synchronization"),
            _ if self.facts.is_ensemble() => format!("zxid {last}"),
            _ if self.is_raft() => said!("last {last} · commit {commit}"),
            _ => said!("last {last} · applied {commit}"),
        }
    }
}

/// Names the client whose session it is.
fn session_of(command: &str) -> &str {
    match command.strip_prefix("as ") {
        Some(client) => client.split(" connect").next().unwrap_or(client),
        None => super::CONSOLE_TAG.spoken(),
    }
}

fn named<T: PartialEq>(names: &[(T, Text)], wanted: &T) -> Option<Text> {
    names.iter().find(|(one, _)| one == wanted).map(|(_, name)| *name)
}

/// The first lines of the terminal.
pub(crate) fn banner(version: &str, pause_ns: u64) -> String {
    let pause = web_protocol::quantity::span(pause_ns);
    said!(
        "All servers run on this host (etcd {version}). The clock advances by {pause} after each command.\n\n\
         Start a server    etcd $N2 [more flags]\n\
         Stop a server     ps, then kill PID\n\
         Its data and log  n2.etcd, n2.log\n\
         All endpoints     $ALL"
    )
}

#[cfg(test)]
mod tests {
    use sim_view::{MessageClass, MessageView};

    use super::*;
    use crate::model::cluster::motion::MessageStyle;
    use crate::model::cluster::motion::tests::message;

    #[test]
    fn every_letter_on_the_stage_is_in_the_help() {
        let classes = [
            MessageClass::Vote,
            MessageClass::Append,
            MessageClass::AppendResponse,
            MessageClass::Snapshot,
            MessageClass::Heartbeat,
            MessageClass::Proposal,
            MessageClass::Read,
            MessageClass::Request,
            MessageClass::Reply,
            MessageClass::Other,
        ];
        let looks =
            classes.map(|class| MessageStyle::of(&MessageView { class, ..message(1, 0, 1) }));
        for MessageStyle { letter, class, .. } in looks.into_iter().chain([MessageStyle::LOST]) {
            let is_it =
                |(shape, _, sign, _): &(&str, bool, char, _)| (*shape, *sign) == (class, letter);
            assert!(EngineText::of(&ENGINES[0]).messages.iter().any(is_it), "{letter}");
        }
    }

    #[test]
    fn every_engine_has_its_texts() {
        assert!(TEXTS.iter().map(|text| text.facts).eq(&ENGINES));
    }

    #[test]
    fn every_tab_has_a_name_of_its_own() {
        for engine in &TEXTS {
            let mut names: Vec<&str> =
                engine.facts.inside.iter().map(|panel| engine.panel(*panel).english()).collect();
            names.dedup();
            assert_eq!(names.len(), engine.facts.inside.len(), "{names:?}");
            assert!(
                engine.facts.inside.iter().any(|panel| !panel.is_storage()),
                "Inside has more than the storage"
            );
        }
    }

    #[test]
    fn transactions_are_counted_in_hexadecimal() {
        let [etcd, zookeeper, ensemble] = &TEXTS;
        assert_eq!([etcd.number(31), zookeeper.number(31)], ["31", "0x1f"]);
        assert_eq!(zookeeper.cluster(None, 1), "ZooKeeper, 1 server");
        assert_eq!(etcd.cluster(Some("3.4.34"), 3), "etcd 3.4.34, 3 servers");
        assert!(!zookeeper.server_line(Part::Leader, 0).contains("term"), "it has none");
        assert_eq!(ensemble.server_line(Part::Candidate, 2), "LOOKING · epoch 2");
    }
}
