//! UI text for playing by hand. The stages bring their own names and sentences.

use std::ops::Range;

use phrase::{Phrase, Text, text};
use sim_view::{Node, StageName};

use crate::model::engine::Consensus;
use crate::model::situation::Situation;

pub(crate) const UNDO: Text = text!("↺ Undo");
pub(crate) const UNDO_HELP: Text = text!("undo the last action; it remains as a branch");
pub(crate) const AUTO: Text = text!("Auto: stage by stage");
pub(crate) const SPEED_AUTO: Text = text!("Speed: Auto");
pub(crate) const STAGES: Text = text!("Stages of the step");
pub(crate) const REMOVED: Text = text!("server" => "removed");
pub(crate) const SETUP_ENTRY: Text = text!("kind of entry" => "setup");
pub(crate) const GO_TO_STAGE: Text = text!("Go to this stage, and pause");
pub(crate) const TALK_TO_LEADER: Text = text!("Talk to the leader");
pub(crate) const NO_FSYNC: Text = text!("no fsync");
pub(crate) const NO_FSYNC_TITLE: Text =
    text!("An fsync of this server is switched off, or will lie.");
pub(crate) const WRITE: Text = text!("client" => "Write");
pub(crate) const READ: Text = text!("client" => "Read");
pub(crate) const DELETE: Text = text!("Delete this key");
pub(crate) const WRITE_MANY: Text = text!("Write 100");
pub(crate) const WRITE_MANY_TITLE: Text =
    text!("Write 100 values to five keys: this key, followed by -1 to -5");
pub(crate) const MORE_CLIENT: Text = text!("More requests");
pub(crate) const START_ELECTION: Text = text!("Start election");
pub(crate) const ADD_SERVER: Text = text!("Add a server");
pub(crate) const CRASH_ALL: Text = text!("Crash all servers");
pub(crate) const RESTART_ALL: Text = text!("Restart all servers");

/// Names the two fields of the client bar.
pub(crate) fn fields(consensus: Consensus) -> [Text; 2] {
    match consensus {
        Consensus::Raft => [text!("client" => "Key"), text!("client" => "Value")],
        Consensus::Standalone | Consensus::Zab => {
            [text!("client" => "Path"), text!("client" => "Data")]
        }
    }
}

/// Names the requests that watch a key, give it an owner, and write two keys.
pub(crate) fn requests(consensus: Consensus) -> [Text; 3] {
    match consensus {
        Consensus::Raft => {
            [text!("Watch this key"), text!("Write with a lease"), text!("Write two keys at once")]
        }
        Consensus::Standalone | Consensus::Zab => [
            text!("Watch this znode"),
            text!("Create ephemeral"),
            text!("Write two znodes at once"),
        ],
    }
}

/// Names the stages of a write that meets no fault.
pub(crate) fn write_stages(consensus: Consensus) -> Vec<Text> {
    let is_raft = consensus == Consensus::Raft;
    let all = [
        Some(StageName::Sent),
        Some(if is_raft { StageName::Appended } else { StageName::Prepared }),
        Some(StageName::Written),
        Some(StageName::Synced),
        (consensus != Consensus::Standalone).then_some(StageName::Committed),
        Some(StageName::Applied),
        is_raft.then_some(StageName::InTheDatabase),
    ];
    all.into_iter().flatten().map(StageName::words).collect()
}

pub(crate) fn situation(situation: Situation) -> String {
    match situation {
        Situation::NotStarted => said!("The servers have not started. Press Play."),
        Situation::Replaying => said!("Replaying the run up to that moment…"),
        Situation::AllDown => said!("No server is running. Only their disks are left."),
        Situation::Starting => said!("The servers start from their disks."),
        Situation::NoLeader => {
            said!("There is no leader yet. The servers elect one if a majority can talk.")
        }
        Situation::Elected(node) => {
            said!("{node} is the leader. It serves no client until a majority has its history.")
        }
        Situation::Loaded => said!("A load is running. Each write makes the log longer."),
        Situation::Alone(node) => said!(
            "{node} is the only server. Write a value, and cut the power on its way to the disk."
        ),
        Situation::Incomplete(leader, down) => {
            said!(
                "{leader} is the leader. {down} is down, and must later catch up with every write that it misses."
            )
        }
        Situation::Tasked(node) => said!("{node} is the leader."),
        Situation::Led(node) => {
            said!("{node} is the leader. Write a value, and cut the power on its way to the disk.")
        }
    }
}

pub(crate) fn slow_down(node: Node) -> String {
    said!("Slow down {node}")
}

pub(crate) fn crash(node: Node) -> String {
    said!("server" => "Crash {node}")
}

pub(crate) fn talk_to(node: Node) -> String {
    said!("Talk to {node}")
}

pub(crate) fn talks_to(node: Node) -> String {
    said!("The client talks only to {node}.")
}

pub(crate) fn remedies(node: Node) -> String {
    said!(
        "{node} refuses its files. Repair tries to correct them. Replace erases its disk, so only what other servers have comes back."
    )
}

pub(crate) fn repair(node: Node) -> String {
    said!("Repair {node}")
}

pub(crate) fn replace(node: Node) -> String {
    said!("Replace {node}")
}

pub(crate) fn remove(node: Node) -> String {
    said!("Remove {node} from the cluster")
}

pub(crate) fn source_at(release: &str) -> String {
    said!("The source of this function in {release}")
}

pub(crate) fn dropped(lines: &[String]) -> String {
    let lines: Vec<String> = lines.iter().map(|line| super::shortened(line, 60)).collect();
    said!("The previous action was interrupted. These commands have not run: {}", lines.join(" · "))
}

pub(crate) fn undone(line: &str) -> String {
    said!("Undone: {}. This is a new branch; the previous one is kept.", super::shortened(line, 60))
}

pub(crate) fn past_read(span_ns: &Range<u64>, result: &Phrase) -> String {
    let [from, to] = [span_ns.start, span_ns.end].map(super::quantity::time);
    let note = said!("This read used a copy of the cluster, which ran on from {from} to {to}.");
    super::sentences(&[note, result.spoken()])
}
