//! Tracks acknowledged writes that a fault has destroyed.
//!
//! Real clusters do not survive some faults, such as a wiped disk. A write that is lost after such a fault is reported
//! with the fault as its cause, and W1 is inconclusive from then on. Any other lost write violates W1.

use bytes::Bytes;
use files::report::excerpt;
use ordered::SharedList;
use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::invariant::Invariant;

use super::{CheckResults, Fork, LostWrite};

/// At least this many of the latest acknowledged writes are remembered.
const REMEMBERED: usize = 2_000;
/// The maximum number of writes listed in a report.
const NAMED: usize = 3;
/// The maximum number of recent faults listed as the cause.
const CAUSES: usize = 3;
/// The maximum number of stored reports.
const LOSSES_MAX: usize = 16;

/// Acknowledged writes that were found to be lost at one event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loss {
    /// The event number.
    pub event: u64,
    /// The virtual time of the event.
    pub virtual_ns: u64,
    /// The server that became leader without the writes.
    pub node: Node,
    /// The faults that explain the loss.
    pub cause: Phrase,
    /// How many writes are lost. A lower bound if there are thousands.
    pub count: usize,
    /// The first few writes, such as `create /a`.
    pub writes: Vec<String>,
    /// A one-sentence summary.
    pub detail: Phrase,
}

/// A write that was acknowledged to its client.
#[derive(Clone, Debug)]
pub struct Acknowledged {
    /// The log index or zxid.
    pub index: u64,
    /// The first word of the command.
    pub verb: &'static str,
    /// The first key or path, or empty if there is none.
    pub key: Bytes,
    /// The value of a put, if it is short.
    pub(crate) value: Option<Bytes>,
    /// The store's revision after the write; 0 if the engine has none.
    pub revision: i64,
    /// The [history](super::origin) in which it was acknowledged.
    pub(crate) history: u32,
}

/// The writes that could be lost, the faults that could explain it, and the losses so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Losses {
    acknowledged: SharedList<Acknowledged>,
    has_forgotten: bool,
    /// The latest writes that faults have destroyed.
    destroyed: Vec<Acknowledged>,
    causes: Vec<Phrase>,
    reported: Vec<Loss>,
}

impl CheckResults {
    /// Acknowledged writes that faults have destroyed, oldest first.
    pub fn losses(&self) -> &[Loss] {
        &self.losses.reported
    }

    pub(crate) fn acknowledged(&mut self, write: Acknowledged) {
        let Losses { acknowledged, has_forgotten, .. } = &mut self.losses;
        if acknowledged.len() == 2 * REMEMBERED {
            *acknowledged = acknowledged.iter().skip(REMEMBERED).cloned().collect();
            *has_forgotten = true;
        }
        acknowledged.push_back(write);
    }

    /// Records a fault that may destroy acknowledged writes.
    pub fn may_lose_writes(&mut self, cause: Phrase) {
        let causes = &mut self.losses.causes;
        causes.retain(|known| *known != cause);
        if causes.len() == CAUSES {
            causes.remove(0);
        }
        causes.push(cause);
    }

    pub(crate) fn disk_wiped(&mut self, node: Node) {
        self.may_lose_writes(say!("the disk of {node} was wiped"));
    }

    pub(crate) fn disk_lost_data(&mut self, node: Node) {
        self.may_lose_writes(say!("the disk of {node} lost data"));
    }

    /// The latest faults that may have destroyed writes, if there were any.
    pub(crate) fn loss_cause(&self) -> Option<Phrase> {
        let causes = &self.losses.causes;
        (!causes.is_empty()).then(|| Phrase::list(causes.iter().cloned()))
    }

    /// Returns the latest acknowledged writes, except those that faults have destroyed.
    pub fn writes(&self) -> impl Iterator<Item = &Acknowledged> {
        self.losses.acknowledged.iter()
    }

    pub(crate) fn destroyed(&self) -> impl Iterator<Item = &Acknowledged> {
        self.losses.destroyed.iter()
    }

    /// Called when `node` is leader without the writes that match `is_lost`. Reports them if a fault explains the loss.
    #[cold]
    pub(crate) fn entries_lost(&mut self, node: Node, is_lost: &dyn Fn(&Acknowledged) -> bool) {
        let Some(detail) =
            self.loss_cause().and_then(|cause| self.report_loss(node, cause, is_lost))
        else {
            return;
        };
        let Losses { acknowledged, destroyed, .. } = &mut self.losses;
        destroyed.extend(acknowledged.iter().filter(|write| is_lost(write)).cloned());
        destroyed.drain(..destroyed.len().saturating_sub(REMEMBERED));
        *acknowledged = acknowledged.iter().filter(|write| !is_lost(write)).cloned().collect();
        self.set_inconclusive(Invariant::W1, detail);
    }

    /// Reports the writes that a leader lacks, and returns the summary if there are any.
    #[cold]
    pub(crate) fn report_loss(
        &mut self,
        node: Node,
        cause: Phrase,
        is_lost: &dyn Fn(&Acknowledged) -> bool,
    ) -> Option<Phrase> {
        let all = &self.losses.acknowledged;
        let missing = || all.iter().filter(|write| is_lost(write));
        let count = Some(missing().count()).filter(|count| *count > 0)?;
        let writes: Vec<String> = missing().take(NAMED).map(Acknowledged::name).collect();
        let (named, more) = (format!("`{}`", writes.join("`, `")), count - writes.len());
        let list = match more {
            0 => named.into(),
            _ if self.losses.has_forgotten && count == all.len() => {
                say!("{named} and at least {more} more")
            }
            _ => say!("{named} and {more} more"),
        };
        let detail = say!(
            "{cause}, and then {node} became leader without these acknowledged writes: {list}"
        );
        if self.losses.reported.len() < LOSSES_MAX {
            let (event, virtual_ns, detail) = (self.event, self.now_ns, detail.clone());
            self.losses.reported.push(Loss {
                event,
                virtual_ns,
                node,
                cause,
                count,
                writes,
                detail,
            });
        }
        Some(detail)
    }
}

impl Acknowledged {
    /// Creates a write without a value and a revision, in the first history.
    pub(crate) fn new(index: u64, verb: &'static str, key: Bytes) -> Acknowledged {
        Acknowledged { index, verb, key, value: None, revision: 0, history: 0 }
    }

    fn name(&self) -> String {
        if self.key.is_empty() {
            return self.verb.to_owned();
        }
        format!("{} {}", self.verb, excerpt(&self.key))
    }

    pub(crate) fn lost(&self, fork: Option<Fork>) -> LostWrite {
        let value = self.value.as_ref().map(|value| format!(" {}", excerpt(value)));
        let command = self.name() + value.as_deref().unwrap_or_default();
        LostWrite { command, revision: self.revision, fork, history: self.history }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after_writes(count: u64) -> CheckResults {
        let mut results = CheckResults::new();
        for index in 1..=count {
            results.acknowledged(Acknowledged::new(index, "put", format!("k{index}").into()));
        }
        results.disk_wiped(Node(2));
        results
    }

    #[test]
    fn a_loss_names_its_first_writes_and_is_reported_once() {
        let mut results = after_writes(9);
        results.entries_lost(Node(1), &|write| write.index > 4);
        results.entries_lost(Node(3), &|write| write.index > 4);
        let [loss] = results.losses() else { panic!("{:?}", results.losses()) };
        assert_eq!(
            loss.detail,
            "the disk of n2 was wiped, and then n1 became leader without these acknowledged writes: `put k5`, `put k6`, \
             `put k7` and 2 more"
        );
    }

    #[test]
    fn the_count_is_a_lower_bound_once_writes_were_forgotten() {
        let mut results = after_writes(4_001);
        results.entries_lost(Node(1), &|_| true);
        assert!(
            results.losses()[0].detail.ends_with("and at least 1998 more"),
            "{:?}",
            results.losses()
        );
    }
}
