//! Builds the step-by-step view of a server's last startup.
//!
//! The steps are recorded by booting a copy of the server when the view is first requested. They are cached until the
//! next startup.

use std::sync::Arc;

use etcd::server::{BootStep, ServerEvent};
use etcd::wal::{RecordKind, RecordRead, SegmentName};
use files::report::Piece;
use phrase::{Phrase, say};
use sim::engine;
use sim::engine::etcd::source;
use sim::machine::{Machine, Started};
use sim::view::{
    EntryState, Query, Rebuilt, RebuiltLog, Recovered, RecoveryView, StepKind, StepView, WalRow,
};

use super::wal::Log;
use crate::viewer::recovery::Steps;

/// The number of log entries shown after each step.
const ENTRIES: usize = 8;

/// The startup that was viewed last.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache(Option<Arc<Start>>);

/// A startup with its recorded steps.
#[derive(Debug)]
struct Start {
    /// The server and its disk at startup.
    of: Arc<Started>,
    steps: Vec<BootStep>,
    /// The WAL at startup.
    log: Log,
}

impl Cache {
    fn start(&mut self, started: &Arc<Started>) -> Arc<Start> {
        let known = self.0.take().filter(|known| Arc::ptr_eq(&known.of, started));
        let start = known.unwrap_or_else(|| {
            let steps = started.server.etcd().server().recovery(&started.disk);
            let mut log = Log::default();
            log.follow(&started.disk);
            Arc::new(Start { of: Arc::clone(started), steps, log })
        });
        self.0 = Some(Arc::clone(&start));
        start
    }
}

/// Builds the part of the view that the query selects. Returns `None` if the server's startup was not kept.
pub(super) fn view(cache: &mut Cache, machine: &Machine, query: &Query) -> Option<RecoveryView> {
    let started = machine.started().filter(|_| query.steps.rows > 0)?;
    Some(cache.start(started).view(query))
}

impl Steps for Start {
    fn total(&self) -> usize {
        self.steps.len()
    }

    fn step(&self, number: usize) -> StepView {
        let (kind, says) = match &self.steps[number] {
            BootStep::RecordRead(read) => self.read(number, read),
            BootStep::RecordChecked { segment, offset } => {
                let record = self.record(*segment, *offset).map(|row| describe(&row));
                (StepKind::Record, say!("checksum OK: {}", record.unwrap_or_default()))
            }
            BootStep::Event(event) => describe_event(event),
            BootStep::InitialState(members) => (StepKind::Found, self.initial_state(members)),
            BootStep::DatabaseOpened { bytes } => {
                (StepKind::Found, say!("opens member/snap/db, {bytes} bytes"))
            }
            BootStep::MarksRead(marks) => {
                let marks: Vec<String> = marks.iter().map(|mark| mark.index.to_string()).collect();
                let says = say!(
                    "scans the WAL for snapshot records up to the commit index: {}",
                    Phrase::list(marks)
                );
                (StepKind::Found, says)
            }
            BootStep::DatabaseReplaced => {
                let says = say!(
                    "the database is older than the snapshot: replaces it with the snapshot's database"
                );
                (StepKind::Gone, says)
            }
            BootStep::Unreadable(error) => {
                let reason = error.reason();
                let says = match error.place() {
                    Some((file, offset)) => say!("{reason} ({file} at offset {offset})"),
                    None => reason.into(),
                };
                (StepKind::Refused, says)
            }
            BootStep::TornEndCut { segment, offset, bytes } => {
                let says = say!(
                    "truncates {segment} at offset {offset} to drop a torn write ({bytes} bytes), keeps a .broken \
                     copy, and rereads the WAL"
                );
                (StepKind::Gone, says)
            }
            BootStep::Refused(fatal) => (StepKind::Refused, say!("exits: {}", fatal.reason)),
        };
        StepView { kind, says }
    }

    fn after(&self, number: usize) -> Recovered {
        let steps = &self.steps[..=number];
        let mut recovered = RebuiltLog::default();
        for event in steps.iter().filter_map(BootStep::event) {
            if let ServerEvent::SnapshotLoaded { index, term, .. } = event {
                recovered.sentinel = (*index, *term);
            } else if let ServerEvent::StoreRestored { consistent_index, .. } = event {
                recovered.consistent_index = Some(*consistent_index);
            }
        }
        let state = self.read_before(number + 1).map(|read| read.hard_state).unwrap_or_default();
        (recovered.term, recovered.commit) = (state.term, state.commit);
        recovered.entries = self.entries(steps, &recovered);
        Recovered {
            says: self.step(number).says,
            source: source::of_step(&self.steps[number]).to_owned(),
            record: self.record_of(number),
            rebuilt: Rebuilt::Log(recovered),
        }
    }

    fn opens_at(&self) -> Option<usize> {
        self.steps.iter().rposition(|step| matches!(step, BootStep::TornEndCut { .. }))
    }

    fn decides(&self, number: usize) -> bool {
        let step = &self.steps[number];
        let Some(read) = step.record() else {
            return !matches!(step, BootStep::RecordChecked { .. });
        };
        let before = self.read_before(number).and_then(|before| before.last_index);
        read.kind == RecordKind::Entry && before >= read.last_index
    }
}

impl Start {
    /// Describes a record, and the entries that it overwrites.
    fn read(&self, number: usize, read: &RecordRead) -> (StepKind, Phrase) {
        let Some(row) = self.record(read.segment, read.offset) else {
            return (StepKind::Record, say!("a record"));
        };
        let (says, index) = (describe(&row), row.index.filter(|_| read.kind == RecordKind::Entry));
        match index.zip(self.read_before(number).and_then(|before| before.last_index)) {
            Some((index, last)) if index <= last => {
                (StepKind::Gone, say!("{says} – replaces entries {index} to {last}"))
            }
            _ => (StepKind::Record, says),
        }
    }

    /// Describes what `Storage.InitialState` returns.
    fn initial_state(&self, members: &raft::ConfState) -> Phrase {
        let name = |id: &u64| {
            let node = self.of.server.etcd().node_of(*id);
            node.map_or_else(|| format!("{id:x}"), |node| node.to_string())
        };
        let names = |ids: &[u64]| {
            let mut names: Vec<String> = ids.iter().map(name).collect();
            ordered::sort_by(&mut names, |one, other| (one.len(), one).cmp(&(other.len(), other)));
            names.join(" ")
        };
        if members.voters.is_empty() {
            return say!(
                "InitialState returns the WAL's HardState and an empty ConfState: without a snapshot, \
                 the members come from applying the EntryConfChange entries"
            );
        }
        say!(
            "InitialState returns the WAL's HardState and the snapshot's ConfState: Voters [{}], Learners [{}]",
            names(&members.voters),
            names(&members.learners)
        )
    }

    /// The newest record that was read before a step.
    fn read_before(&self, number: usize) -> Option<&RecordRead> {
        self.steps[..number].iter().rev().find_map(BootStep::record)
    }

    fn record(&self, segment: SegmentName, offset: u64) -> Option<WalRow> {
        let whole = self.log.record_at(&self.of.disk, (segment.sequence, offset));
        whole.or_else(|| self.log.broken_frame(&self.of.disk, segment, offset))
    }

    /// The record that a step is about: for an exit, the one that caused it.
    fn record_of(&self, number: usize) -> Option<WalRow> {
        match &self.steps[number] {
            BootStep::RecordRead(read) => self.record(read.segment, read.offset),
            BootStep::RecordChecked { segment, offset } => self.record(*segment, *offset),
            BootStep::TornEndCut { segment, offset, .. } => {
                let mut row = self.record(*segment, *offset)?;
                row.piece.damage = Some(say!("torn: part of this record is missing or zeroed"));
                Some(row)
            }
            BootStep::Unreadable(error) => {
                let (file, offset) = error.place()?;
                self.record(SegmentName::parse(file.rsplit('/').next()?)?, offset)
            }
            BootStep::Refused(_) => self.record_of(number.checked_sub(1)?),
            BootStep::DatabaseOpened { .. }
            | BootStep::MarksRead(_)
            | BootStep::DatabaseReplaced
            | BootStep::InitialState(_)
            | BootStep::Event(_) => None,
        }
    }

    /// Returns the last entries of the log, skipping entries that a later record overwrote.
    fn entries(&self, steps: &[BootStep], recovered: &RebuiltLog) -> Vec<(u64, u64, EntryState)> {
        let read = self.read_before(steps.len());
        let mut wanted = read.and_then(|read| read.last_index).unwrap_or(0);
        let mut entries = Vec::new();
        for step in steps.iter().rev() {
            if entries.len() == ENTRIES || wanted <= recovered.sentinel.0 {
                break;
            }
            let is_entry = |read: &&RecordRead| {
                read.kind == RecordKind::Entry && read.last_index == Some(wanted)
            };
            let Some(read) = step.record().filter(is_entry) else { continue };
            let state = match wanted {
                index if recovered.consistent_index >= Some(index) => EntryState::Applied,
                index if index <= recovered.commit => EntryState::Committed,
                _ => EntryState::Appended,
            };
            let row = self.record(read.segment, read.offset);
            entries.push((wanted, row.and_then(|row| row.term).unwrap_or(0), state));
            wanted -= 1;
        }
        entries.reverse();
        entries
    }
}

/// Describes a WAL record in one line.
fn describe(row: &WalRow) -> Phrase {
    let Piece { kind, summary, .. } = &row.piece;
    match row.index.zip(row.term).filter(|_| kind == RecordKind::Entry.as_str()) {
        Some((index, term)) => say!("entry {index} of term {term}: {summary}"),
        None => say!("{}: {}", kind, summary),
    }
}

/// Describes a step that is also a trace event, and its consequences.
#[expect(clippy::wildcard_enum_match_arm, reason = "a boot tells few of the events")]
fn describe_event(event: &ServerEvent) -> (StepKind, Phrase) {
    let says = match event {
        ServerEvent::SnapshotLoaded { file, index, term } => say!(
            "loads {file}, the newest snapshot recorded in the WAL: the raft log starts after entry {index} of term {term}"
        ),
        ServerEvent::Booted { last_index: 0, .. } => say!("creates a new WAL"),
        ServerEvent::Booted { replayed_entries, last_index, term, commit, .. } => say!(
            "raft starts in term {term} with {replayed_entries} entries, last index {last_index}, commit index {commit}"
        ),
        ServerEvent::StoreRestored { consistent_index: 0, .. } => {
            say!("the database has consistent index 0: no entry is applied yet")
        }
        ServerEvent::StoreRestored { consistent_index, revision } => say!(
            "the database is at revision {revision}, consistent index {consistent_index}: entries up to that index \
             are not applied again"
        ),
        ServerEvent::CompactionResumed { revision } => say!(
            "finds scheduledCompactRev {revision} above finishedCompactRev, and restarts that compaction"
        ),
        // The remaining events are about files that are renamed or removed.
        other => {
            let text = engine::Event::describe(other).map(|(_, text)| text);
            return (StepKind::Gone, text.unwrap_or_default());
        }
    };
    (StepKind::Found, says)
}
