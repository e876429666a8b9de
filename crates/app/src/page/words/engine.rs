//! Words that each engine has for itself: a row an engine.
//!
//! What is the same for all of them, such as "crash" or "synced", is in [`words`](super) itself.

use sim::view::{NodeView, WalRow, ZabPhase};

use crate::page::model::engine::{Consensus, ENGINES, Engine};
use crate::page::model::inspected::Panel;
use crate::page::model::scene::Part;
use crate::page::model::trail::Stage;

use super::scenarios::{ENSEMBLE_SETTINGS, RAFT_SETTINGS, Setting};

/// A row.
#[derive(Debug)]
pub(crate) struct EngineText {
    /// The engine.
    pub(crate) facts: &'static Engine,
    /// As people write it.
    pub(crate) name: &'static str,
    /// Names of those panels that are called otherwise elsewhere.
    panel_names: &'static [(Panel, &'static str)],
    /// Parts of a server that are called otherwise elsewhere.
    part_names: &'static [(Part, &'static str)],
    /// What the time of one leader is called.
    pub(crate) term_name: &'static str,
    /// What an entry of its log is called.
    entry_name: &'static str,
    /// Writes an entry's number as people read it.
    number_text: fn(u64) -> String,
    /// What an entry's number is called over a column.
    pub(crate) number_name: &'static str,
    /// Stages of a write that are called otherwise elsewhere.
    stage_names: &'static [(Stage, &'static str)],
    /// What a write is applied to, where it has no revision.
    pub(crate) applied_to: Option<&'static str>,
    /// A write to begin with.
    pub(crate) first_write: &'static str,
    /// In the console before the first line.
    pub(crate) console_hello: &'static str,
    /// In place of a write's way before the first write.
    pub(crate) trail_empty: &'static str,
    /// Of a server without power.
    pub(crate) log_is_left: &'static str,
    /// What the console's lasting business with servers is called.
    pub(crate) watches: &'static str,
    /// Names one of them by the command that began it.
    pub(crate) watch: fn(&str) -> &str,
    /// What this place is, on the first screen.
    pub(crate) welcome: &'static str,
    /// What happens at each stage of a write; `{}` is the server.
    stage_texts: &'static [(Stage, &'static str)],
    /// What the laboratory is, for its page of help.
    pub(crate) about: &'static str,
    /// Shapes of servers there.
    pub(crate) shapes: &'static [(Part, &'static str)],
    /// Shapes of messages: class, whether it is an answer, letter, word.
    pub(crate) messages: &'static [(&'static str, bool, char, &'static str)],
    /// The same below the stage.
    pub(crate) legend: &'static [(&'static str, &'static str)],
}

const REQUEST: (&str, bool, char, &str) = ("client", false, 'Q', "a client's request");
const REPLY: (&str, bool, char, &str) = ("client", true, 'R', "reply");
const LOST: (&str, bool, char, &str) = ("lost", false, '✕', "lost on its way");

/// The engines of which a new cluster can be set up, each with its settings.
pub(crate) static FORMS: [(&EngineText, &[Setting]); 2] =
    [(&TEXTS[0], &RAFT_SETTINGS), (&TEXTS[2], &ENSEMBLE_SETTINGS)];

/// A ZooKeeper server alone. An ensemble has most of its texts.
const STANDALONE: EngineText = EngineText {
    facts: &ENGINES[1],
    name: "ZooKeeper",
    panel_names: &[(Panel::Raft, "Transactions"), (Panel::Wal, "Log"), (Panel::Keys, "Tree")],
    part_names: &[(Part::Leader, "standalone")],
    term_name: "epoch",
    entry_name: "transaction",
    number_text: |zxid| format!("{zxid:#x}"),
    number_name: "zxid",
    stage_names: &[
        (Stage::Entry, "Transaction"),
        (Stage::Record, "Log record"),
        (Stage::Revision, "Applied"),
    ],
    applied_to: Some("to the tree"),
    first_write: "create /greeting hello",
    console_hello: "zkCli's words, and the laboratory's: create, get, set, ls, delete, crash, restart, load. `as worker create -e /lock` is another client. Tab completes, ↑ recalls, help lists them all.",
    trail_empty: "Create a node in the console: the way of that write from request to reply appears here, step by step.",
    log_is_left: "The transaction log is still on the disk: see Log.",
    watches: "Sessions",
    watch: session_of,
    welcome: "A ZooKeeper server runs in this tab, down to the bytes on its disk. Break it, and watch it recover.",
    stage_texts: &[
        (
            Stage::Entry,
            "{} checks the request against the tree, and makes it a transaction with the next zxid.",
        ),
        (
            Stage::Record,
            "{} appends the transaction to its log, with checksum and length. A power cut could still lose it.",
        ),
        (
            Stage::Synced,
            "The fsync of {} is done: the transaction is on disk, with all others of its batch.",
        ),
        (
            Stage::Revision,
            "{} applies the transaction to its tree, and fires the watches on what changed.",
        ),
    ],
    about: "A standalone ZooKeeper 3.8 server, reimplemented in Rust: sessions, tree, transaction log and snapshots, with ZooKeeper's file formats byte for byte. Only clock, network and disk are simulated, so every run is deterministic and can be broken on purpose and shared as a link.",
    shapes: &[(Part::Leader, "serves"), (Part::Booting, "booting"), (Part::Down, "down")],
    messages: &[REQUEST, REPLY],
    legend: &[("client", "request")],
};

/// Texts of all engines, in the order of [`ENGINES`].
pub(crate) static TEXTS: [EngineText; 3] = [
    EngineText {
        facts: &ENGINES[0],
        name: "etcd",
        panel_names: &[(Panel::Raft, "Raft"), (Panel::Wal, "WAL"), (Panel::Keys, "Keys")],
        part_names: &[],
        term_name: "term",
        entry_name: "entry",
        number_text: |index| index.to_string(),
        number_name: "index/term",
        stage_names: &[
            (Stage::Entry, "Raft entry"),
            (Stage::Record, "WAL record"),
            (Stage::Revision, "Revision"),
        ],
        applied_to: None,
        first_write: "put greeting hello",
        console_hello: "etcdctl's words, and the laboratory's: put, get, del, compact, crash, restart, isolate, heal, load. Tab completes, ↑ recalls, help lists them all.",
        trail_empty: "Put something in the console: its way from request to reply appears here, step by step.",
        log_is_left: "The write-ahead log is still on the disk: see WAL.",
        watches: "Watches",
        watch: |command| command,
        welcome: "An etcd cluster runs in this tab, down to the bytes on its disks. Break it, and watch it recover.",
        stage_texts: &[
            (
                Stage::Entry,
                "The leader {} gives the request an index and its term, and sends this entry to the others.",
            ),
            (
                Stage::Record,
                "{} appends the entry to its write-ahead log, with length and checksum. A power cut could still lose it.",
            ),
            (Stage::Synced, "The fsync of {} is done, and so a majority has the entry on disk."),
            (
                Stage::Committed,
                "{} counts a majority that has the entry, and commits it: every later leader has it too.",
            ),
            (Stage::Revision, "{} applies the entry to its key-value store."),
            (Stage::Scheduled, "{} notes in its database that a compaction has begun."),
            (Stage::Walked, "{} has removed the old revisions from its index in memory."),
            (Stage::Batch, "{} deletes a batch of them from the database."),
            (Stage::Finished, "{} notes in its database that the compaction is complete."),
        ],
        about: "An etcd 3.4 cluster, reimplemented in Rust: raft, WAL and MVCC store, with etcd's file formats byte for byte. Only clock, network and disk are simulated, so every run is deterministic and can be broken on purpose and shared as a link.",
        shapes: &[
            (Part::Leader, "leader"),
            (Part::Candidate, "candidate: asks for votes"),
            (Part::Follower, "follower"),
            (Part::Learner, "learner: has no vote"),
            (Part::Down, "down"),
        ],
        messages: &[
            ("append", false, 'A', "entries; hollow: the answer"),
            ("heartbeat", false, 'H', "heartbeat"),
            ("vote", false, 'V', "vote"),
            ("snapshot", false, 'S', "snapshot: the whole database"),
            REQUEST,
            ("client", false, 'P', "a write, passed on to the leader"),
            ("heartbeat", false, 'I', "a read asks for the commit index"),
            REPLY,
            ("heartbeat", false, '·', "anything else, such as a new connection"),
            LOST,
        ],
        legend: &[("append", "entries"), ("heartbeat", "heartbeat"), ("vote", "vote")],
    },
    STANDALONE,
    EngineText {
        facts: &ENGINES[2],
        part_names: &[
            (Part::Leader, "LEADING"),
            (Part::Candidate, "LOOKING"),
            (Part::Follower, "FOLLOWING"),
            (Part::Learner, "OBSERVING"),
        ],
        stage_names: &[
            (Stage::Entry, "Proposal"),
            (Stage::Record, "Log record"),
            (Stage::Revision, "Applied"),
        ],
        welcome: "A ZooKeeper ensemble runs in this tab, down to the bytes on its disks. Break it, and watch it recover.",
        stage_texts: &[
            (
                Stage::Forwarded,
                "{} does not lead, so it passes the write on to the leader in a REQUEST.",
            ),
            (
                Stage::Entry,
                "The leader {} checks the request, makes it a transaction with the next zxid, and sends each follower a PROPOSAL.",
            ),
            (
                Stage::Record,
                "{} appends the transaction to its log, as each follower does when the PROPOSAL arrives. A power cut could still lose it.",
            ),
            (
                Stage::Synced,
                "The fsync of {} is done, and so a quorum has the transaction on disk. A follower answers with an ACK.",
            ),
            (
                Stage::Committed,
                "{} has the ACKs of a quorum, and commits: followers get a COMMIT, observers an INFORM.",
            ),
            (
                Stage::Revision,
                "{} applies the transaction to its tree, and fires the watches of its own clients.",
            ),
        ],
        about: "A ZooKeeper 3.8 ensemble, reimplemented in Rust: election, synchronisation, broadcast and sessions, with ZooKeeper's file formats byte for byte. Only clock, network and disk are simulated, so every run is deterministic and can be broken on purpose and shared as a link.",
        shapes: &[
            (Part::Leader, "LEADING"),
            (Part::Candidate, "LOOKING: an arrow is its vote"),
            (Part::Follower, "FOLLOWING: its ring is the leader's silence"),
            (Part::Learner, "OBSERVING: has no vote"),
            (Part::Down, "down"),
        ],
        messages: &[
            ("vote", false, '3', "a vote, here for n3"),
            ("append", false, 'P', "PROPOSAL; other packets have their initial too"),
            ("append", true, 'A', "ACK"),
            ("snapshot", false, 'S', "SNAP: the whole tree"),
            ("heartbeat", false, 'P', "PING"),
            REQUEST,
            REPLY,
            ("heartbeat", false, '·', "a connection begins or ends"),
            LOST,
        ],
        legend: &[("append", "broadcast"), ("heartbeat", "ping"), ("vote", "vote")],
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

    /// Its name with the release that is followed: `etcd 3.4.34`.
    pub(crate) fn release(&self, version: Option<&str>) -> String {
        version.map_or_else(|| self.name.to_owned(), |version| format!("{} {version}", self.name))
    }

    /// What is on the stage: `etcd 3.4.34, 3 servers`.
    pub(crate) fn cluster(&self, version: Option<&str>, servers: usize) -> String {
        super::cluster(&self.release(version), servers)
    }

    /// A tab's name.
    pub(crate) fn panel(&self, panel: Panel) -> &'static str {
        named(self.panel_names, &panel).unwrap_or(match panel {
            Panel::Logs => "Logs",
            Panel::Ensemble => "Ensemble",
            Panel::Loop => "Loop",
            Panel::Trail => "Write",
            Panel::Sessions => "Sessions",
            Panel::Recovery => "Recovery",
            Panel::Console => super::CONSOLE,
            Panel::Raft | Panel::Wal | Panel::Keys | Panel::Log => super::LOG,
        })
    }

    /// A server's part in the cluster.
    pub(crate) fn part(&self, part: Part) -> &'static str {
        named(self.part_names, &part).unwrap_or(match part {
            Part::Leader => "leader",
            Part::PreCandidate => "pre-candidate",
            Part::Candidate => "candidate",
            Part::Follower => "follower",
            Part::Learner => "learner",
            Part::Booting => "booting",
            Part::New => "not started",
            Part::Down => "down",
            Part::Failed => "exited",
        })
    }

    /// Writes the number of a log's entry as people read it.
    pub(crate) fn number(&self, number: u64) -> String {
        (self.number_text)(number)
    }

    /// Names an entry of the log, and its term where there are some: `entry 5 of term 2`.
    pub(crate) fn entry(&self, index: u64, term: Option<u64>) -> String {
        let entry = format!("{} {}", self.entry_name, self.number(index));
        match self.term(term) {
            Some(term) => format!("{entry} of term {term}"),
            None => entry,
        }
    }

    /// Says where an entry of the log is: `5 in term 2`.
    pub(crate) fn entry_at(&self, index: u64, term: Option<u64>) -> String {
        let index = self.number(index);
        match self.term(term) {
            Some(term) => format!("{index} in term {term}"),
            None => index,
        }
    }

    /// Gives a term that is known, where the number of an entry does not contain it.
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

    /// A stage of the way of a write.
    pub(crate) fn stage(&self, stage: Stage) -> &'static str {
        named(self.stage_names, &stage).unwrap_or(match stage {
            Stage::Request => "Request",
            Stage::Forwarded => "Forwarded",
            Stage::Synced => "Synced",
            Stage::Committed => "Committed",
            Stage::Scheduled => "Scheduled",
            Stage::Walked => "Index walked",
            Stage::Batch => "Batch",
            Stage::Finished => "Finished",
            Stage::Entry | Stage::Record | Stage::Revision | Stage::Reply => "Reply",
        })
    }

    /// Says what a server does at a stage of a write.
    pub(crate) fn stage_text(&self, stage: Stage, server: &str) -> Option<String> {
        named(self.stage_texts, &stage).map(|text| text.replace("{}", server))
    }

    /// A server as it is heard.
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
                format!("{name}, {part}, term {term}, commit {commit}, applied {applied}")
            }
            Consensus::Standalone => format!("{name}, {part}, last transaction {applied:#x}"),
            Consensus::Zab => {
                format!("{name}, {part}, epoch {term}, last transaction {applied:#x}")
            }
        }
    }

    /// The line under a server's disc.
    pub(crate) fn server_line(&self, role: Part, term: u64) -> String {
        let part = self.part(role);
        if role.is_up() && self.facts.consensus != Consensus::Standalone {
            format!("{part} · {} {term}", self.term_name)
        } else {
            part.to_owned()
        }
    }

    /// The second line under a server's disc.
    pub(crate) fn server_fine(&self, node: &NodeView) -> String {
        let [last, commit] = [node.last_index, node.commit].map(|number| self.number(number));
        match (node.phase, node.vote) {
            (Some(ZabPhase::Election), Some(vote)) => format!("{last} → {vote}"),
            (Some(ZabPhase::Discovery), _) => "discovery".to_owned(),
            (Some(ZabPhase::Synchronization), _) => "synchronisation".to_owned(),
            _ if self.facts.is_ensemble() => format!("zxid {last}"),
            _ if self.is_raft() => format!("log {last} · commit {commit}"),
            _ => format!("log {last} · applied {commit}"),
        }
    }
}

/// Names the client whose session it is.
fn session_of(command: &str) -> &str {
    match command.strip_prefix("as ") {
        Some(client) => client.split(" connect").next().unwrap_or(client),
        None => super::CONSOLE_TAG,
    }
}

fn named<T: PartialEq>(names: &[(T, &'static str)], wanted: &T) -> Option<&'static str> {
    names.iter().find(|(one, _)| one == wanted).map(|(_, name)| *name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_engine_has_its_texts() {
        assert!(TEXTS.iter().map(|text| text.facts).eq(&ENGINES));
    }

    #[test]
    fn every_tab_has_a_name_of_its_own() {
        for engine in &TEXTS {
            let mut names: Vec<&str> =
                engine.facts.panels.iter().map(|panel| engine.panel(*panel)).collect();
            names.dedup();
            assert_eq!(names.len(), engine.facts.panels.len(), "{names:?}");
            assert!(
                engine.facts.inside.iter().all(|panel| engine.facts.panels.contains(panel)),
                "{}",
                engine.name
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
