//! Checks M9 for responses that tell of leases and alarms.
//!
//! A server responds from its own state, so a response must match the log at one of the indexes that the server had
//! applied during that step.

use std::ops::RangeInclusive;

use etcd::proto::rpc::AlarmType;
use etcd::release::Rule;
use etcd::request::{Alarm, AlarmKind, LeaseTimeToLiveReply, Reply, Request};
use ordered::Set;
use phrase::say;
use sim_core::engine::AnswerBody;
use sim_core::invariant::Invariant;

use super::facts::Facts;
use super::facts::metadata::Row;
use super::{Answered, Check};
use crate::CheckResults;

/// The stateless check of listings.
#[derive(Clone, Debug, Default)]
pub(crate) struct Listings;

impl Check for Listings {
    fn answered(&mut self, facts: &Facts, answered: &Answered<'_>, results: &mut CheckResults) {
        let (Some(asked), AnswerBody::Etcd(reply)) = (&answered.asked, &answered.answer.body)
        else {
            return;
        };
        let metadata = &facts.replay.model.metadata;
        let is_right = |index: u64| {
            Some(match (asked, reply) {
                (_, Reply::LeaseKeepAlive(reply)) => {
                    metadata.get(Row::Lease(reply.id), index).is_some() == (reply.ttl > 0)
                }
                (Request::LeaseTimeToLive(asked), Reply::LeaseTimeToLive(reply)) => {
                    is_lease_right(facts, reply, asked.keys, index)
                }
                (_, Reply::Leases(reply)) => {
                    let listed: Set<Row> = reply.leases.iter().map(|id| Row::Lease(*id)).collect();
                    listed
                        .iter()
                        .eq(metadata.at(index).keys().filter(|row| matches!(row, Row::Lease(_))))
                }
                // `alarm disarm` also starts with this request, but responds with the alarms that it has cleared.
                (Request::Alarm(change), Reply::Alarm(reply))
                    if answered.is_read && change.alarm == AlarmKind::None =>
                {
                    are_alarms_right(facts, &reply.alarms, index)
                }
                _ => return None,
            })
        };
        let mut indexes = applied(facts, answered);
        let index = *indexes.end();
        if facts.replay.revision_after(index).is_some()
            && let Some(holds) = is_right(index)
        {
            let (node, request) = (answered.node, answered.request);
            if holds || indexes.any(|index| is_right(index) == Some(true)) {
                return results.exercised(Invariant::M9);
            }
            let detail = say!(
                "the response of {node} to request {request} contradicts the log at entry {index}"
            );
            results.violated(Invariant::M9, &[node], index, &[request], detail);
        }
    }
}

/// The indexes of the states that the server had during the step in which it responded.
fn applied(facts: &Facts, answered: &Answered<'_>) -> RangeInclusive<u64> {
    let shadow = facts.shadows.of(answered.node);
    // A 3.4 server can serve while it applies entries that its database already has.
    let is_exact = facts.replay.model.version.has(Rule::SAVES_RAFT_STATE);
    shadow.before.applied..=if is_exact { shadow.now.applied } else { facts.replay.last_index() }
}

fn is_lease_right(facts: &Facts, reply: &LeaseTimeToLiveReply, has_keys: bool, index: u64) -> bool {
    let model = &facts.replay.model;
    let Some(ttl) = model.metadata.get(Row::Lease(reply.id), index) else {
        return reply.granted_ttl == 0;
    };
    let revision = reply.header.revision;
    let keys = model.all(revision).filter(|kv| kv.lease == reply.id).map(|kv| &kv.key);
    reply.granted_ttl >= ttl.max(1)
        && (!has_keys || !model.remembers(revision) || keys.eq(&reply.keys))
}

fn are_alarms_right(facts: &Facts, alarms: &[Alarm], index: u64) -> bool {
    let row = |alarm: &Alarm| Row::Alarm(alarm.member_id, AlarmType::from(alarm.kind).into());
    let listed: Set<Row> = alarms.iter().map(row).collect();
    listed.iter().eq(facts
        .replay
        .model
        .metadata
        .at(index)
        .keys()
        .filter(|row| matches!(row, Row::Alarm(..))))
}
