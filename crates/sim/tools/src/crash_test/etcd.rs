//! etcd's part of a crash test.

use ::etcd::release::Rule;
use ::etcd::server::ServerEvent as Event;
use ::etcd::wal::{FRAME_HEADER_BYTES, RecordKind, SegmentName};
use disk::{Operation, Purpose, Recorded};
use phrase::{Phrase, Text, say, text};
use sim::engine::ServerEvent;
use sim::engine::etcd::layout::LOG_DIR;
use sim::machine::{Machine, Power, RepairTool};
use sim::scenario::ClusterSpec;

use crate::crash_test::durability::{Durability, Operated, Recovered};

pub(super) const DURABILITY: Durability = Durability {
    describe,
    note_recovered,
    has_caught_up: |own, leader| own.applied >= leader.last_index,
    delay_ns: |settings| settings.etcd().batch_interval_ns,
    compacts_itself: |settings| settings.etcd().auto_compaction.is_some(),
    known_exit: |_| None,
    difference,
    new_client: "",
    write: "put",
    probe_key: "crash-test",
    from_state: text!("in the database"),
    from_log: text!("from the WAL"),
};

fn note_recovered(event: &ServerEvent, recovered: &mut Recovered) {
    if let Event::StoreRestored { consistent_index, .. } = event.etcd() {
        recovered.state = *consistent_index;
    } else if let Event::Booted { last_index, .. } = event.etcd() {
        recovered.log = *last_index;
    }
}

/// bbolt has no checksums for its pages, so `verify` has to tell whether the real server notices a torn one.
fn difference(spec: &ClusterSpec, machine: &Machine, _: &Recovered) -> Option<Text> {
    let Power::Failed(fatal) = machine.power() else { return None };
    fatal.reason.strip_prefix("failed to open database")?;
    (RepairTool::installed().real_etcd_starts)(spec, &machine.disk).then_some(text!(
        "Real etcd checks less of its database. It starts on some of these disks, with a damaged page."
    ))
}

fn describe(operated: &Operated<'_>) -> Phrase {
    let name = operated.name();
    let described = match name.split('.').collect::<Vec<_>>()[..] {
        _ if SegmentName::parse(name).is_some() => of_segment(operated),
        [_, "tmp"] if operated.recorded.path.starts_with(&format!("{LOG_DIR}/")) => {
            of_next_segment(operated)
        }
        ["db"] => of_database(operated),
        ["db", "tmp", ..] => of_copy(operated),
        [_, "snap"] => of_snapshot(operated),
        [_] if name.starts_with("tmp") => of_received(operated),
        _ => None,
    };
    described.unwrap_or_else(|| operated.plainly())
}

fn of_segment(operated: &Operated<'_>) -> Option<Phrase> {
    Some(match operated.recorded.operation {
        Operation::Write => wal_write(operated),
        Operation::SyncFile => say!("fsync the WAL"),
        Operation::SetLen if !operated.is_booting() => say!("trim the full WAL segment"),
        Operation::SetLen if operated.recorded.path.contains(".tmp/") => {
            say!("preallocate the WAL")
        }
        Operation::SetLen => say!("clear the WAL after its last record"),
        Operation::Create | Operation::Rename | Operation::Remove | Operation::SyncDir => {
            return None;
        }
    })
}

fn wal_write(operated: &Operated<'_>) -> Phrase {
    match operated.entries.clone().map(std::ops::RangeInclusive::into_inner) {
        Some((first, last)) if first == last => return say!("write entry {first} to the WAL"),
        Some((first, last)) => return say!("write entries {first} to {last} to the WAL"),
        None => {}
    }
    match main_record(operated) {
        Some(RecordKind::State) if is_synced(operated) => {
            say!("write its term, vote and commit index")
        }
        Some(RecordKind::State) => say!("write the commit index"),
        Some(RecordKind::Snapshot) => say!("record the snapshot in the WAL"),
        Some(RecordKind::Crc | RecordKind::Metadata) => say!("write the WAL's header"),
        Some(RecordKind::Entry) | None => say!("write to the WAL"),
    }
}

fn is_synced(operated: &Operated<'_>) -> bool {
    operated.next.is_some_and(|next| next.purpose == Some(Purpose::Log))
}

/// Returns the kind of a write's first record, not counting the buffered hard states before another record.
fn main_record(operated: &Operated<'_>) -> Option<RecordKind> {
    let disk = &operated.machine.disk;
    let file = disk.open(&operated.recorded.path).ok()?;
    let mut at = operated.recorded.bytes.start;
    while at < operated.recorded.bytes.end {
        // A frame starts with its record's length, and a record with the tag and the value of its type.
        let head = disk.read_range(file, at..at + FRAME_HEADER_BYTES + 2).ok()?;
        let kind = RecordKind::from_number((*head.last()?).into())?;
        if kind != RecordKind::State {
            return Some(kind);
        }
        // A hard state's length fits one byte. Frames are aligned.
        at += FRAME_HEADER_BYTES + u64::from(head[0]).next_multiple_of(FRAME_HEADER_BYTES);
    }
    Some(RecordKind::State)
}

fn of_next_segment(operated: &Operated<'_>) -> Option<Phrase> {
    Some(match operated.recorded.operation {
        Operation::Create => say!("create a spare WAL segment"),
        Operation::SetLen => say!("preallocate the spare segment"),
        Operation::Write => say!("write the next segment's header"),
        Operation::SyncFile => say!("fsync the next segment"),
        Operation::Rename | Operation::Remove | Operation::SyncDir => return None,
    })
}

fn writes_meta(operated: &Operated<'_>) -> bool {
    operated.next.is_some_and(|next| next.purpose == Some(Purpose::Meta))
}

fn of_database(operated: &Operated<'_>) -> Option<Phrase> {
    let previous = operated.previous.filter(|previous| previous.path == operated.recorded.path);
    let follows_write = previous.is_some_and(|previous| previous.operation == Operation::Write);
    Some(match (operated.recorded.operation, operated.recorded.purpose) {
        (Operation::SetLen, _) => say!("grow the database"),
        (Operation::Write, _) if writes_meta(operated) => say!("write the meta page"),
        (Operation::Write, _) => say!("write the database's pages"),
        (Operation::SyncFile, _) if !follows_write => say!("fsync the database"),
        (_, Some(Purpose::Meta)) => say!("fsync the meta page"),
        (_, Some(Purpose::Pages)) => say!("fsync those pages"),
        _ => return None,
    })
}

fn of_copy(operated: &Operated<'_>) -> Option<Phrase> {
    Some(match operated.recorded.operation {
        Operation::Create => say!("create a copy of the database"),
        Operation::SetLen => say!("grow the copy"),
        Operation::Write if writes_meta(operated) => say!("write the copy's meta page"),
        Operation::Write => say!("write the copy's pages"),
        Operation::SyncFile => say!("fsync the copy"),
        Operation::Rename | Operation::Remove | Operation::SyncDir => return None,
    })
}

fn of_snapshot(operated: &Operated<'_>) -> Option<Phrase> {
    Some(match operated.recorded.operation {
        Operation::Create => say!("create the snapshot file"),
        Operation::Write => say!("write the snapshot"),
        Operation::SyncFile => say!("fsync the snapshot"),
        Operation::SetLen | Operation::Rename | Operation::Remove | Operation::SyncDir => {
            return None;
        }
    })
}

fn of_received(operated: &Operated<'_>) -> Option<Phrase> {
    Some(match operated.recorded.operation {
        Operation::Create => say!("create a file for the leader's database"),
        Operation::Write => say!("write the leader's database"),
        Operation::SyncFile => say!("fsync the leader's database"),
        Operation::SetLen | Operation::Rename | Operation::Remove | Operation::SyncDir => {
            return None;
        }
    })
}

fn follows(operated: &Operated<'_>, operation: Operation) -> bool {
    operated.previous.is_some_and(|previous| previous.operation == operation)
}

/// etcd syncs a directory only after it has renamed the WAL directory or a segment, and in newer releases a database.
pub(super) fn is_extra_directory_sync(operated: &Operated<'_>) -> bool {
    let path = operated.recorded.path.as_str();
    let is_upstream = if operated.is_booting() {
        LOG_DIR.strip_suffix("/wal") == Some(path) && follows(operated, Operation::SetLen)
    } else {
        (path == LOG_DIR && !follows(operated, Operation::Remove)) || syncs_database_name(operated)
    };
    operated.recorded.purpose == Some(Purpose::Directory) && !is_upstream
}

/// Whether the operation follows the rename of a received or defragmented database, in a release that syncs then.
fn syncs_database_name(operated: &Operated<'_>) -> bool {
    let Some(Recorded { from: Some(from), path, .. }) = operated.previous else { return false };
    let version = operated.settings.etcd().version;
    (path.ends_with(".snap.db") && version.has(Rule::SYNCS_RECEIVED_NAME))
        || (from.contains("/db.tmp") && version.has(Rule::SYNCS_DEFRAGMENTED_NAME))
}

/// etcd syncs no file that it only opens.
pub(super) fn syncs_opened_file(operated: &Operated<'_>) -> bool {
    match operated.recorded.purpose {
        Some(Purpose::Meta) => !follows(operated, Operation::Write),
        // Opening the WAL syncs its directory next. The repair of a torn record does not.
        Some(Purpose::Log) => {
            operated.is_booting() && operated.next.is_some_and(|next| next.path == LOG_DIR)
        }
        Some(Purpose::Directory | Purpose::Pages | Purpose::Snapshot) | None => false,
    }
}
