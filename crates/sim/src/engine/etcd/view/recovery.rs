//! The last start of a server, step by step, as its own boot tells it.
//!
//! The steps are found out when they are first looked at, by the boot of a copy, and kept until the next start.

use std::sync::Arc;

use etcd::server::{BootStep, ServerEvent};
use etcd::wal::{RecordKind, RecordRead, SegmentName};
use phrase::{Phrase, say};

use super::wal::Log;
use crate::engine;
use crate::engine::etcd::source;
use crate::machine::{Machine, Started};
use crate::view::{
    EntryState, Query, Rebuilt, RebuiltLog, Recovered, RecoveryView, StepKind, StepView, Steps,
    WalRow,
};

/// Entries that are shown of the log after a step.
const ENTRIES: usize = 8;

/// The start that was looked at last.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache(Option<Arc<Start>>);

/// A start, once somebody has looked at it.
#[derive(Debug)]
struct Start {
    /// The server, and the disk that it found.
    of: Arc<Started>,
    steps: Vec<BootStep>,
    /// The log as it was then.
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

/// The part that is asked for; nothing of a server whose start nobody kept.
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
            BootStep::Told(event) => told(event),
            BootStep::DatabaseOpened { bytes } => {
                (StepKind::Found, say!("opens member/snap/db, {bytes} bytes"))
            }
            BootStep::MarksRead(marks) => {
                let marks: Vec<String> = marks.iter().map(|mark| mark.index.to_string()).collect();
                let says = say!(
                    "reads the whole log for the snapshots that it names, up to the commit index: {}",
                    Phrase::list(marks)
                );
                (StepKind::Found, says)
            }
            BootStep::DatabaseReplaced => {
                let says = say!(
                    "the database is older than the snapshot: the one that came with it takes its place"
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
                    "cuts the last {bytes} bytes off {segment}, from offset {offset} on; {segment}.broken keeps them. \
                     Then it reads all once more"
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

    fn decides(&self, number: usize) -> bool {
        let BootStep::RecordRead(read) = &self.steps[number] else { return true };
        let before = self.read_before(number).and_then(|before| before.last_index);
        read.kind == RecordKind::Entry && before >= read.last_index
    }
}

impl Start {
    /// A record, and the entries that it takes away.
    fn read(&self, number: usize, read: &RecordRead) -> (StepKind, Phrase) {
        let Some(row) = self.record(read.segment, read.offset) else {
            return (StepKind::Record, say!("a record"));
        };
        let Some(index) = row.index.filter(|_| read.kind == RecordKind::Entry) else {
            return (StepKind::Record, say!("{}: {}", row.piece.kind, row.piece.summary));
        };
        let (term, summary) = (row.term.unwrap_or(0), row.piece.summary);
        let says = say!("entry {index} of term {term}: {summary}");
        match self.read_before(number).and_then(|before| before.last_index) {
            Some(last) if index <= last => {
                (StepKind::Gone, say!("{says} – takes the place of {index} to {last}"))
            }
            _ => (StepKind::Record, says),
        }
    }

    /// The newest record that was read before a step.
    fn read_before(&self, number: usize) -> Option<&RecordRead> {
        self.steps[..number].iter().rev().find_map(BootStep::record)
    }

    fn record(&self, segment: SegmentName, offset: u64) -> Option<WalRow> {
        self.log.record_at(&self.of.disk, (segment.sequence, offset))
    }

    /// The record that a step is about: for an exit, the one that caused it.
    fn record_of(&self, number: usize) -> Option<WalRow> {
        match &self.steps[number] {
            BootStep::RecordRead(read) => self.record(read.segment, read.offset),
            BootStep::Unreadable(error) => {
                let (file, offset) = error.place()?;
                self.record(SegmentName::parse(file.rsplit('/').next()?)?, offset)
            }
            BootStep::Refused(_) => self.record_of(number.checked_sub(1)?),
            BootStep::DatabaseOpened { .. }
            | BootStep::MarksRead(_)
            | BootStep::DatabaseReplaced
            | BootStep::TornEndCut { .. }
            | BootStep::Told(_) => None,
        }
    }

    /// The last entries of the log. What a later record took the place of is passed over.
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

/// What the trace has too, with what follows from it.
#[expect(clippy::wildcard_enum_match_arm, reason = "a boot tells few of the events")]
fn told(event: &ServerEvent) -> (StepKind, Phrase) {
    let says = match event {
        ServerEvent::SnapshotLoaded { file, index, term } => say!(
            "loads {file}, the newest that the log names: the log in memory begins after entry {index} of term {term}"
        ),
        ServerEvent::Booted { last_index: 0, .. } => say!("begins a new log"),
        ServerEvent::Booted { replayed_entries, last_index, term, commit } => say!(
            "raft starts in term {term} with {replayed_entries} entries, the last one {last_index}, committed up to {commit}"
        ),
        ServerEvent::StoreRestored { consistent_index: 0, .. } => {
            say!("the database has no entry yet")
        }
        ServerEvent::StoreRestored { consistent_index, revision } => say!(
            "the database is at revision {revision} and has every entry up to {consistent_index}: \
             applied again, they change nothing"
        ),
        // What is left are files that are put aside.
        other => {
            let words = engine::Event::words(other).map(|(_, words)| words);
            return (StepKind::Gone, words.unwrap_or_default());
        }
    };
    (StepKind::Found, says)
}
