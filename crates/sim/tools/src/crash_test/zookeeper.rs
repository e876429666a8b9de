//! ZooKeeper's part of a crash test.

use ::zookeeper::server::ServerEvent as Event;
use ::zookeeper::server::quorum::{PeerView, SyncKind, epoch_start};
use ::zookeeper::{FileKind, Zxid};
use disk::{Operation, Purpose};
use phrase::{Phrase, Text, say, text};
use sim::engine::zookeeper::EventDetail;
use sim::engine::{Server, ServerEvent};
use sim::machine::ServerStatus;

use crate::crash_test::durability::{Durability, Operated, Recovered};

pub(super) const DURABILITY: Durability = Durability {
    describe,
    note_recovered,
    has_caught_up,
    delay_ns: |_| 0,
    compacts_itself: |_| false,
    known_exit,
    difference: |_, _, recovered| {
        recovered.has_removed_log.then_some(text!(
        "Real ZooKeeper 3.8 does not start on some of these disks, until you delete the log file that has no header."
    ))
    },
    new_client: "as tester ",
    write: "set -p",
    probe_key: "/crash-test",
    from_state: text!("in the snapshot"),
    from_log: text!("from the log"),
};

fn note_recovered(event: &ServerEvent, recovered: &mut Recovered) {
    let EventDetail::Server(event) = &event.zookeeper().what else { return };
    if let Event::Restored { snapshot, last, .. } = event {
        recovered.state = snapshot.map_or(0, |zxid| zxid.0.cast_unsigned());
        recovered.log = last.0.cast_unsigned();
    }
    recovered.has_removed_log |= matches!(event, Event::EmptyLogRemoved { .. });
}

fn known_exit(reason: &str) -> Option<Text> {
    if reason.contains("is older than the last zxid") || reason.ends_with("/currentEpoch.tmp") {
        Some(text!(
            "Real ZooKeeper can fail like this too: a follower saves the leader's data before the leader's epoch."
        ))
    } else if reason.contains("Not able to find valid snapshots") {
        Some(text!(
            "Real ZooKeeper can fail like this too: it does not start if its only snapshot is torn."
        ))
    } else if reason.contains("CRC check failed") {
        Some(text!(
            "Real ZooKeeper can fail like this too: it does not start if a log record has its end but not its middle."
        ))
    } else {
        None
    }
}

/// A new leader is at the start of its epoch, and its followers stay at the end of the previous one.
fn has_caught_up(own: &ServerStatus, leader: &ServerStatus) -> bool {
    let is_new_epoch = leader.revision == epoch_start(leader.term.cast_signed()).0;
    own.term == leader.term && (is_new_epoch || own.applied >= leader.applied)
}

fn describe(operated: &Operated<'_>) -> Phrase {
    let name = operated.name();
    let is_log = FileKind::Log.zxid(name).is_some();
    let zxid = |number: u64| Zxid(number.cast_signed());
    match operated.recorded.operation {
        Operation::Write if is_log => {
            match operated.entries.clone().map(std::ops::RangeInclusive::into_inner) {
                Some((first, last)) if first == last => {
                    say!("write transaction {} to the log", zxid(first))
                }
                Some((first, last)) => {
                    say!("write transactions {} to {} to the log", zxid(first), zxid(last))
                }
                None if operated.recorded.bytes.start == 0 => say!("write the log's header"),
                None => say!("write to the log"),
            }
        }
        Operation::SetLen
            if is_log
                && operated.next.is_some_and(|next| next.operation == Operation::SyncFile) =>
        {
            say!("truncate the log")
        }
        Operation::SetLen if is_log => say!("preallocate the log"),
        Operation::SyncFile if is_log => say!("fsync the log"),
        Operation::Write if name.starts_with("snapshot.") => say!("write the snapshot"),
        Operation::SyncFile if name.starts_with("snapshot.") => say!("fsync the snapshot"),
        Operation::Create
        | Operation::Write
        | Operation::SetLen
        | Operation::Rename
        | Operation::Remove
        | Operation::SyncFile
        | Operation::SyncDir => operated.plainly(),
    }
}

/// ZooKeeper syncs a log only to commit transactions.
pub(super) fn syncs_log_without_commit(operated: &Operated<'_>) -> bool {
    let is_truncated = operated.previous.is_some_and(|one| one.operation == Operation::SetLen);
    operated.recorded.purpose == Some(Purpose::Log) && (operated.is_booting() || is_truncated)
}

/// ZooKeeper syncs only the snapshot that a leader has sent. It writes any other snapshot under its final name.
pub(super) fn secures_own_snapshot(operated: &Operated<'_>) -> bool {
    let is_received = |server: &Server| {
        server.zookeeper().server().view().peer().and_then(PeerView::current_sync)
            == Some(SyncKind::Snap)
    };
    let is_own_snapshot = operated.name().starts_with("snapshot.")
        && !operated.machine.server().is_some_and(is_received);
    is_own_snapshot
        && match operated.recorded.operation {
            Operation::SyncFile | Operation::Rename => true,
            Operation::Create => operated.name().rsplit('.').next() == Some("tmp"),
            Operation::Write | Operation::SetLen | Operation::Remove | Operation::SyncDir => false,
        }
}
