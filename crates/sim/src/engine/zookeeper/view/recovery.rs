//! The last start of a server, step by step, from the boot of a copy; kept until the next start.

use std::sync::Arc;

use ::zookeeper::Zxid;
use ::zookeeper::database::RestoreError;
use ::zookeeper::server::{BootStep, Cause, Fatal};
use phrase::{Phrase, say};

use super::{Log, number};
use crate::engine::Tone;
use crate::engine::zookeeper::event;
use crate::machine::{Machine, Started};
use crate::view::{
    Query, Rebuilt, RebuiltTree, Recovered, RecoveryView, StepKind, StepView, Steps, WalRow,
};

/// The start that was looked at last.
pub(super) type Cache = Option<Start>;

/// A start, with the log as it was then.
#[derive(Clone, Debug)]
pub(super) struct Start {
    of: Arc<Started>,
    steps: Vec<BootStep>,
    log: Log,
}

/// Shows the part that is asked for; nothing of a server whose start was not kept.
pub(super) fn view(cache: &mut Cache, machine: &Machine, query: &Query) -> Option<RecoveryView> {
    let of = Arc::clone(machine.started().filter(|_| query.steps.rows > 0)?);
    cache.take_if(|known| !Arc::ptr_eq(&known.of, &of));
    let start = cache.get_or_insert_with(|| {
        let mut log = Log::default();
        log.follow(&of.disk);
        Start { steps: of.server.zookeeper().server().recovery(&of.disk), of, log }
    });
    Some(start.view(query))
}

impl Start {
    fn record(&self, zxid: Zxid) -> Option<WalRow> {
        let places = &self.log.transactions;
        let at = places.binary_search_by_key(&Some(zxid), |place| place.zxid).ok()?;
        self.log.row(&self.of.disk, &places[at])
    }

    fn tree_after(&self, step: usize) -> RebuiltTree {
        let mut tree = RebuiltTree::default();
        for step in &self.steps[..=step] {
            let (BootStep::Loaded(progress) | BootStep::Replayed(progress)) = step else {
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
        let (kind, says) = match &self.steps[number] {
            BootStep::Told(told) => {
                let (tone, says) = event::words(told).unwrap_or_default();
                (if tone == Tone::Broken { StepKind::Gone } else { StepKind::Found }, says)
            }
            BootStep::Loaded(progress) => (
                StepKind::Found,
                say!("loads snapshot.{:x}, the newest that can be read", progress.zxid.0),
            ),
            BootStep::Replayed(progress) => {
                let summary = self.record(progress.zxid).map(|row| row.piece.summary);
                (StepKind::Record, say!("{}: {}", progress.zxid, summary.unwrap_or_default()))
            }
            BootStep::Saved => {
                let zxid = self.tree_after(number).zxid;
                (StepKind::Found, say!("writes snapshot.{zxid:x}, and serves clients after that"))
            }
            BootStep::Refused(fatal) => (StepKind::Refused, refusal(fatal)),
        };
        StepView { kind, says }
    }

    fn after(&self, number: usize) -> Recovered {
        let (source, record) = match &self.steps[number] {
            BootStep::Told(told) => (event::source(told), None),
            BootStep::Loaded(_) => ("@snapshot-loaded", None),
            BootStep::Replayed(progress) => ("@record-read", self.record(progress.zxid)),
            BootStep::Saved => ("@first-snapshot", None),
            BootStep::Refused(_) => ("@refused", None),
        };
        let rebuilt = Rebuilt::Tree(self.tree_after(number));
        Recovered { says: self.step(number).says, source: source.to_owned(), record, rebuilt }
    }

    fn decides(&self, number: usize) -> bool {
        !matches!(self.steps[number], BootStep::Replayed(_))
    }
}

/// Adds the place to the server's message, which has none.
fn refusal(Fatal { reason, cause }: &Fatal) -> Phrase {
    let Cause::Files(RestoreError::Log { file, end }) = cause else {
        return say!("exits: {reason}");
    };
    say!("exits: {reason} ({} at offset {})", file.rsplit('/').next().unwrap_or(file), end.offset)
}
