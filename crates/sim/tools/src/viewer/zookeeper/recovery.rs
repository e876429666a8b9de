//! Builds the step-by-step view of a server's last startup by booting a copy. The steps are cached until the next
//! startup.

use std::sync::Arc;

use ::zookeeper::Zxid;
use ::zookeeper::database::RestoreError;
use ::zookeeper::server::{BootStep, Cause, Fatal};
use phrase::{Phrase, say};
use sim::base::Tone;
use sim::engine::zookeeper::event;
use sim::machine::{Machine, Started};
use sim::view::{Query, Rebuilt, RebuiltTree, Recovered, RecoveryView, StepKind, StepView, WalRow};

use super::{Log, number, why};
use crate::viewer::recovery::Steps;

/// The startup that was viewed last.
pub(super) type Cache = Option<Start>;

/// A startup's steps, and the log at that time.
#[derive(Clone, Debug)]
pub(super) struct Start {
    of: Arc<Started>,
    steps: Vec<Step>,
    log: Log,
}

#[derive(Clone, Debug)]
enum Step {
    Boot(BootStep),
    /// The replay leaves a file at this element of [`Log::stops`]. A server reports no error there, so its boot has no step.
    Stop(usize),
}

/// Builds the part of the view that the query selects. Returns `None` if the server's startup was not kept.
pub(super) fn view(cache: &mut Cache, machine: &Machine, query: &Query) -> Option<RecoveryView> {
    let of = Arc::clone(machine.started().filter(|_| query.steps.rows > 0)?);
    cache.take_if(|known| !Arc::ptr_eq(&known.of, &of));
    let start = cache.get_or_insert_with(|| {
        let mut log = Log::default();
        log.follow(&of.disk);
        let steps = with_stops(of.server.zookeeper().server().recovery(&of.disk), &log);
        Start { of, steps, log }
    });
    let step = query.step.or_else(|| start.step_of(query.entry?));
    Some(start.view(&Query { step, ..*query }))
}

/// Adds a step wherever the replay skips the damaged rest of a file.
fn with_stops(boot: Vec<BootStep>, log: &Log) -> Vec<Step> {
    let file_of =
        |zxid: Zxid| log.files.partition_point(|file| file.first <= zxid).saturating_sub(1);
    // The replay begins with the file that has the snapshot's zxid, and fatal damage ends it.
    let first = boot.iter().find_map(|step| {
        if let BootStep::Loaded(snapshot) = step { Some(file_of(snapshot.zxid)) } else { None }
    });
    let all = log.stops.iter().enumerate();
    let read = all.filter(|(_, (place, _))| first.is_some_and(|first| first <= place.part));
    let mut ignored = read.take_while(|(_, (_, kind))| !kind.is_fatal()).peekable();
    let (mut steps, mut is_replaying) = (Vec::new(), false);
    for step in boot {
        let file =
            if let BootStep::Replayed(next) = &step { file_of(next.zxid) } else { usize::MAX };
        while let Some((at, _)) =
            ignored.next_if(|(_, (place, _))| is_replaying && place.part < file)
        {
            steps.push(Step::Stop(at));
        }
        is_replaying |= matches!(step, BootStep::Loaded(_));
        steps.push(Step::Boot(step));
    }
    steps
}

impl Start {
    /// The step that replays a transaction, or that stops reading right before it.
    fn step_of(&self, zxid: u64) -> Option<u64> {
        let is_it = |at: &usize| match &self.steps[*at] {
            Step::Boot(BootStep::Replayed(progress)) => number(progress.zxid) == zxid,
            Step::Stop(_) => self.tree_after(*at).zxid + 1 == zxid,
            Step::Boot(_) => false,
        };
        (0..self.steps.len()).find(is_it).map(|at| at as u64)
    }

    fn record(&self, zxid: Zxid) -> Option<WalRow> {
        let places = &self.log.transactions;
        let at = places.binary_search_by_key(&Some(zxid), |place| place.zxid).ok()?;
        self.log.row(&self.of.disk, &places[at])
    }

    fn tree_after(&self, step: usize) -> RebuiltTree {
        let mut tree = RebuiltTree::default();
        for step in &self.steps[..=step] {
            let Step::Boot(BootStep::Loaded(progress) | BootStep::Replayed(progress)) = step else {
                continue;
            };
            tree.zxid = number(progress.zxid);
            tree.snapshot.get_or_insert(tree.zxid);
            (tree.nodes, tree.sessions) = (progress.nodes as u64, progress.sessions as u64);
        }
        tree
    }
}

impl Steps for Start {
    fn total(&self) -> usize {
        self.steps.len()
    }

    fn step(&self, number: usize) -> StepView {
        let step = match &self.steps[number] {
            Step::Boot(step) => step,
            Step::Stop(at) => {
                let (place, kind) = &self.log.stops[*at];
                let (file, offset) = (&self.log.files[place.part].name, place.offset);
                let says = say!("stops reading {file} at offset {offset}: {}", why(kind));
                return StepView { kind: StepKind::Gone, says };
            }
        };
        let (kind, says) = match step {
            BootStep::Event(reported) => {
                let (tone, says) = event::describe(reported).unwrap_or_default();
                (if tone == Tone::Broken { StepKind::Gone } else { StepKind::Found }, says)
            }
            BootStep::Loaded(progress) => (
                StepKind::Found,
                say!("loads snapshot.{:x}, the newest readable snapshot", progress.zxid.0),
            ),
            BootStep::Replayed(progress) => {
                let summary = self.record(progress.zxid).map(|row| row.piece.summary);
                (StepKind::Record, say!("{}: {}", progress.zxid, summary.unwrap_or_default()))
            }
            BootStep::Saved => {
                let zxid = self.tree_after(number).zxid;
                (StepKind::Found, say!("writes snapshot.{zxid:x}, then serves clients"))
            }
            BootStep::Refused(fatal) => (StepKind::Refused, refusal(fatal)),
        };
        StepView { kind, says }
    }

    fn after(&self, number: usize) -> Recovered {
        let (source, record) = match &self.steps[number] {
            Step::Boot(BootStep::Event(reported)) => (event::source(reported), None),
            Step::Boot(BootStep::Loaded(_)) => ("@snapshot-loaded", None),
            Step::Boot(BootStep::Replayed(progress)) => {
                ("@record-read", self.record(progress.zxid))
            }
            Step::Stop(at) => ("@file-ends", self.log.row(&self.of.disk, &self.log.stops[*at].0)),
            Step::Boot(BootStep::Saved) => ("@first-snapshot", None),
            Step::Boot(BootStep::Refused(_)) => ("@refused", None),
        };
        let rebuilt = Rebuilt::Tree(self.tree_after(number));
        Recovered { says: self.step(number).says, source: source.to_owned(), record, rebuilt }
    }

    fn decides(&self, number: usize) -> bool {
        !matches!(self.steps[number], Step::Boot(BootStep::Replayed(_)))
    }
}

/// Adds the file and offset, which the server's own message lacks.
fn refusal(Fatal { reason, cause }: &Fatal) -> Phrase {
    let Cause::Files(RestoreError::Log { file, end }) = cause else {
        return say!("exits: {reason}");
    };
    say!("exits: {reason} ({} at offset {})", file.rsplit('/').next().unwrap_or(file), end.offset)
}
