//! Finds the acknowledged writes that a leader lacks, for the [report of a loss](crate::Loss).
//!
//! A write that was acknowledged before a term began is in the log of that term's leader, unless data was lost. It is
//! gone for good once a leader without it commits an entry.

use bytes::Bytes;
use etcd::request::{Operation, Request, Txn};
use ordered::Map;
use sim_core::base::Node;
use sim_core::engine::AnswerBody;

use super::facts::{Facts, StepChanges};
use super::history::has_changed_keys;
use super::{Answered, Check, Step};
use crate::{Acknowledged, CheckResults};

/// The longest value that a report shows.
const VALUE_BYTES_MAX: usize = 32;

/// The writes that each server would need as a leader.
#[derive(Clone, Debug, Default)]
pub(crate) struct Losses {
    /// The highest log index of an acknowledged write.
    acknowledged: u64,
    /// That index when each server entered its current term, until the server commits as the leader.
    required: Map<Node, u64>,
}

impl Check for Losses {
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        _: &StepChanges,
        results: &mut CheckResults,
    ) {
        let (shadow, committed) = (facts.shadows.of(step.node), &facts.shadows.committed);
        let (before, now) = (shadow.before, shadow.now);
        if now.term != before.term {
            self.required.insert(step.node, self.acknowledged);
        }
        let commits = now.commit > before.commit && shadow.log.term(now.commit) == now.term;
        if now.leads()
            && commits
            && let Some(required) = self.required.remove(&step.node)
        {
            let is_lost = |index| index <= required && !shadow.log.agrees(committed, index);
            if is_lost(required) {
                results.entries_lost(step.node, &|write| {
                    write.history == facts.history && write.index > 0 && is_lost(write.index)
                });
            }
        }
    }

    fn answered(&mut self, facts: &Facts, answered: &Answered<'_>, results: &mut CheckResults) {
        let placed = facts.replay.placed(answered.request);
        let AnswerBody::Etcd(reply) = &answered.answer.body else { return };
        let (verb, key, value) = match &answered.asked {
            Some(Request::LeaseGrant(_)) => ("lease grant", None, None),
            Some(Request::LeaseRevoke { .. }) => ("lease revoke", None, None),
            _ if !has_changed_keys(reply) => return,
            Some(Request::Put(put)) => ("put", Some(&put.key), Some(&put.value)),
            Some(Request::DeleteRange(delete)) => ("del", Some(&delete.key), None),
            Some(Request::Txn(txn)) => ("txn", first_key(txn), None),
            _ => return,
        };
        // Without the replay, only a new history shows that the write is lost.
        let index = placed.map_or(0, |placed| placed.index);
        self.acknowledged = self.acknowledged.max(index);
        results.acknowledged(Acknowledged {
            value: value.filter(|value| value.len() <= VALUE_BYTES_MAX).cloned(),
            revision: reply.revision().unwrap_or(0),
            history: facts.history,
            ..Acknowledged::new(index, verb, key.cloned().unwrap_or_default())
        });
    }
}

/// The first key that a transaction may write.
fn first_key(txn: &Txn) -> Option<&Bytes> {
    txn.success.iter().chain(&txn.failure).find_map(|operation| match operation {
        Operation::Put(put) => Some(&put.key),
        Operation::DeleteRange(delete) => Some(&delete.key),
        Operation::Txn(inner) => first_key(inner),
        Operation::Range(_) => None,
    })
}
