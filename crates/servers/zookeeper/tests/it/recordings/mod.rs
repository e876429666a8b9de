//! Replays each recording of a real ZooKeeper 3.8.0 ensemble with this crate's servers.
//!
//! The servers get the recorded `zoo.cfg`, faults and client requests. Recorded timestamps decide races, such as which
//! write reaches the leader first. They never decide what a server sends.
//!
//! | Recording | Covers |
//! |---|---|
//! | `cold-start` | all phases, in order |
//! | `different-zxids` | an unacknowledged write survives an election |
//! | `leader-killed` | sessions move; a server joins under load |
//! | `away-10-writes` | `DIFF` from memory |
//! | `away-600-writes` | `DIFF` from the log on disk |
//! | `away-600-writes-snap` | `SNAP`, because the log is large |
//! | `never-committed` | `TRUNC` |
//! | `never-committed-new-epoch` | `SNAP`, because `TRUNC` cannot cross epochs |
//! | `observer-joins` | `INFORM` without `ACK` |
//! | `sessions` | `REVALIDATE`, `SessionMoved`, expiry |
//! | `reconfig-add-remove` | `COMMITANDACTIVATE`, non-voting followers |
//! | `leader-loses-quorum` | the leader steps down; its last write survives |
//! | `split-leader-in-minority` | five servers; the old leader's write is lost |
//!
//! # What must match
//!
//! - **Packets between leader and learner**, in order on each connection: type, zxid, epochs and configuration. For a
//!   transaction, also its type, session, cxid, path, version and error.
//! - **Votes**: each server's vote for itself, its vote for the winner, and its response to a joining server. The test
//!   compares state, leader, zxid, round, epoch and configuration version.
//! - **Client results**, in order: each response's result and zxid, watch events and session timeouts.
//! - **Final directories**: both epochs, the last zxid, and the snapshot and log file names.
//!
//! # What may differ
//!
//! | Difference | Reason |
//! |---|---|
//! | Timing and `PING`s | The recorded JVMs ran on a busy machine. |
//! | Who connects first, and how connections end | This depends on startup order and TCP. |
//! | Repeated, losing and early votes; election rounds | These depend on arrival order. |
//! | Interleaving of `PROPOSAL` with `COMMIT`, and `ACK` with `REQUEST` | Different threads send them. Each type keeps its order. |
//! | Packets to a server that was just killed | Simulated servers detect the closed socket at once. |
//! | Disk state at `NEWLEADER` | 3.8.0 acknowledges before a `DIFF` is durable. Simulated servers sync first, like 3.9.4. |
//! | The log after a `SNAP` | 3.8.0 leaves a gap in its open file. Simulated servers start a new file. |
//! | File names with `snapCount=100` | Snapshots start at random points. |
//! | Session IDs and digests | They depend on the clock. Sessions are matched by server and order. |
//! | Node data | The recordings contain only its length. |
//! | Path order in `closeSession` | Real servers use a hash set. |

mod ensemble;
mod network;
mod story;
mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::read_to_string;
use std::path::Path;

use serde_json::{Value, json};
use zookeeper::server::quorum::ServerId;
use zookeeper_datadir::DataDir;

use ensemble::{Ensemble, Machine};
use network::Network;
use wire::{Sent, Sessions};

/// Sequences that must be equal, each under a name that says where it is from.
type Sequences = BTreeMap<String, Vec<String>>;

#[reference::test]
fn our_ensemble_says_what_the_recorded_ones_said() {
    let Some(corpus) = reference::data("corpus/zookeeper-ensemble") else { return };
    let folders = fs::read_dir(corpus).unwrap().map(|entry| entry.unwrap().path());
    let folders: BTreeSet<_> = folders.filter(|path| path.is_dir()).collect();
    assert!(folders.len() >= 13, "{folders:?}");
    let differences: Vec<String> = folders.iter().flat_map(|folder| compare(folder)).collect();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

fn compare(folder: &Path) -> Vec<String> {
    let name = folder.file_name().unwrap().to_str().unwrap();
    let mut sessions = Sessions::default();
    let mut recorded = wire::read(&text(folder, "wire.txt"), &mut sessions);
    let story = story::read(&text(folder, "story.txt"), &recorded, &mut sessions);
    recorded.retain(|sent| story.runs(sent.to, sent.at_ns));
    let facts: Value = serde_json::from_str(&text(folder, "facts.json")).unwrap();
    let mut ours = Ensemble::new(machines(folder), Network::paced_by(&recorded));
    ours.play(story.acts);

    let sent = &ours.network.sent;
    let their_packets = packets(&recorded);
    let mut found = differences(&their_packets, &packets(sent));
    let mut votes = decisive_votes(&recorded);
    // There server 1 had settled on server 2 a moment before 3 came up, and needed a second round.
    votes.retain(|(_, vote)| name != "sessions" || !vote.contains("round=2"));
    let is_missing =
        |vote: &&(ServerId, &str)| !sent.iter().any(|it| (it.from, &*it.text) == **vote);
    found.extend(votes.iter().filter(is_missing).map(|vote| format!("ours never sent {vote:?}")));
    found.extend(differences(&story.responses, &ours.responses));
    let directories = &facts["directories"]["after"];
    found.extend(ours.machines.iter().filter_map(|(id, machine)| {
        other_files(&directories[id.to_string()], machine).map(|text| format!("{id}: {text}"))
    }));
    let count = |sequences: &Sequences| sequences.values().map(Vec::len).sum::<usize>();
    let counts = [count(&their_packets), votes.len(), count(&story.responses)];
    assert!(!counts.contains(&0), "{name} was not read");
    println!("{name}: {} packets, {} votes, {} answers", counts[0], counts[1], counts[2]);
    found.iter().map(|difference| format!("{name}: {difference}")).collect()
}

/// Long ones are packed.
fn text(folder: &Path, name: &str) -> String {
    fs::read_to_string(folder.join(name)).unwrap_or_else(|_| {
        let packed = File::open(folder.join(format!("{name}.gz"))).unwrap();
        read_to_string(flate2::read::GzDecoder::new(packed)).unwrap()
    })
}

/// A server that rewrites its `zoo.cfg` keeps the operator's as `zoo.cfg.bak`, which comes later.
fn machines(folder: &Path) -> BTreeMap<ServerId, Machine> {
    let mut files = crate::corpus::unpack(&folder.join("data-after.tar.gz"));
    files.sort_by(|one, other| one.path.cmp(&other.path));
    let settings = files.iter().filter_map(|file| {
        let server = file.path.trim_end_matches(".bak").strip_suffix("/zoo.cfg")?;
        Some((server.strip_prefix('s')?.parse().ok()?, file.range(0, file.len()).unwrap()))
    });
    let settings: BTreeMap<ServerId, _> = settings.collect();
    let machine =
        |(id, text): (_, bytes::Bytes)| (id, Machine::new(id, str::from_utf8(&text).unwrap()));
    settings.into_iter().map(machine).collect()
}

/// Splits each learner-leader connection into sequences. Discovery and synchronization form one sequence in both
/// directions. After that, each upstream thread gets its own sequence, because their packets can overtake each other.
fn packets(all: &[Sent]) -> Sequences {
    let mut sequences = Sequences::new();
    // By learner and leader: how many connections they have had, and whether the last one is past NEWLEADER.
    let mut connections: BTreeMap<(ServerId, ServerId), (u32, bool)> = BTreeMap::new();
    let mut leaders = BTreeMap::new();
    for sent in all.iter().filter(|sent| !sent.is_vote()) {
        let pair = (sent.from.min(sent.to), sent.from.max(sent.to));
        let (number, broadcasts) = connections.entry(pair).or_default();
        if sent.is_introduction() {
            (*number, *broadcasts) = (*number + 1, false);
            leaders.insert(pair, (sent.from, sent.to));
        }
        let thread = match sent.name() {
            _ if !*broadcasts => "synchronisation",
            "UPTODATE" => "synchronisation",
            "ACK" if sent.is_of_epoch() => "synchronisation",
            "ACK" => "acknowledgements",
            "PROPOSAL" => "proposals",
            "REQUEST" => "requests",
            "REVALIDATE" => "sessions",
            _ => "commits",
        };
        *broadcasts |= sent.name() == "NEWLEADER";
        let (learner, leader) = leaders[&pair];
        let name = format!("{learner} with leader {leader}, connection {number}, {thread}");
        sequences.entry(name).or_default().push(format!("{}>{} {}", sent.from, sent.to, sent.text));
    }
    sequences
}

/// Returns each server's votes that do not depend on a race: for itself, for the winner, and in reply to a server that
/// joins a serving ensemble.
fn decisive_votes(all: &[Sent]) -> BTreeSet<(ServerId, &str)> {
    let is_decisive = |(place, vote): &(usize, &Sent)| {
        let (before, later) = all.split_at(*place);
        let candidate = vote.field("leader").unwrap().parse::<ServerId>().ok();
        if vote.text.contains("LOOKING") {
            return [None, Some(vote.from), wire::next_leader(later, vote.from)]
                .contains(&candidate);
        }
        let own = before.iter().filter(|sent| sent.involves(vote.from));
        let last = own.rev().find(|sent| sent.is_introduction() || sent.name() == "UPTODATE");
        let serves =
            last.is_some_and(|sent| sent.name() == "UPTODATE" && Some(sent.from) == candidate);
        serves && wire::next_leader(later, vote.to) == candidate
    };
    let votes = all.iter().enumerate().filter(|(_, sent)| sent.is_vote());
    votes.filter(is_decisive).map(|(_, vote)| (vote.from, vote.text.as_str())).collect()
}

/// The first place at which each sequence differs.
fn differences(theirs: &Sequences, ours: &Sequences) -> Vec<String> {
    let names: BTreeSet<&String> = theirs.keys().chain(ours.keys()).collect();
    let difference = |name: &String| {
        let [theirs, ours] = [theirs, ours].map(|all| all.get(name).map_or(&[][..], Vec::as_slice));
        let place =
            (0..theirs.len().max(ours.len())).find(|at| theirs.get(*at) != ours.get(*at))?;
        Some(unequal(&format!("{name}, number {place}"), &theirs.get(place), &ours.get(place)))
    };
    names.into_iter().filter_map(difference).collect()
}

fn unequal(what: &str, theirs: &dyn Debug, ours: &dyn Debug) -> String {
    format!("{what}\n  recorded {theirs:?}\n  ours     {ours:?}")
}

/// Epochs, last transaction and names of files; the names only where chance does not decide when a snapshot begins.
fn other_files(recorded: &Value, machine: &Machine) -> Option<String> {
    let found = DataDir::from_disk(&machine.disk, &machine.config.data_dir).unwrap();
    let summary = found.inspect();
    let name = |path: &String| path.rsplit('/').next().unwrap().to_owned();
    let snapshots: Vec<_> =
        found.database().snapshots.iter().map(|it| name(&it.file.path)).collect();
    // 3.8.0 goes on in its open log after a SNAP, which leaves a gap within the file. Ours begins a new one.
    let follows_snapshot =
        |zxid| found.database().snapshots.iter().any(|it| it.zxid.next() == zxid);
    let logs = found.database().logs.iter().map(|it| (name(&it.file.path), it.zxid));
    let logs =
        logs.filter(|(name, zxid)| !follows_snapshot(*zxid) || !recorded["logs"][name].is_null());
    let logs: Vec<_> = logs.map(|(name, _)| name).collect();
    let last = summary.restored_zxid.map(|zxid| zxid.to_string());
    let their_logs: Vec<_> = recorded["logs"].as_object().unwrap().keys().collect();
    let of = |key: &str| &recorded[key];
    let compared = if machine.config.snapshot_count < 1000 { 3 } else { 5 };
    let ours = json!([summary.accepted_epoch, summary.current_epoch, last, snapshots, logs]);
    let theirs = json!([
        of("acceptedEpoch"),
        of("currentEpoch"),
        of("lastZxid"),
        of("snapshots"),
        their_logs
    ]);
    let [theirs, ours] = [&theirs, &ours].map(|all| &all.as_array().unwrap()[..compared]);
    (theirs != ours).then(|| unequal("files", &theirs, &ours))
}
