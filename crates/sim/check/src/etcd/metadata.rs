//! Checks M9 for stores: leases, alarms, the compact revision, users, roles and members. Also checks M5 for the
//! servers' own comparison of hashes.
//!
//! A store is compared when a server has loaded it, after a compaction, and at the end of a run.

use bytes::Bytes;
use etcd::membership::{conf_state_json, join_context};
use etcd::mvcc::{Backend as _, Bucket, DiskBackend, Store};
use etcd::proto::rpc::AlarmType;
use etcd::release::Rule;
use etcd::server::{ServerEvent as EtcdEvent, View};
use ordered::{Map, Set};
use phrase::say;
use sim_core::base::{Node, SECOND_NS};
use sim_core::invariant::Invariant;
use sim_core::machine::Machine;

use super::facts::metadata::{Row, Rows, pairs, rows_of};
use super::facts::shadow::view;
use super::facts::users::Users;
use super::facts::{Facts, StepChanges};
use super::{Check, Step};
use crate::CheckResults;

/// A server raises a TTL to 1.5 election timeouts, and real etcd allows timeouts of up to 50 s.
const RAISED_TTL_MAX: i64 = 75;

/// The state of the checks of stored metadata.
#[derive(Clone, Debug, Default)]
pub(crate) struct StoredMetadata {
    /// The index from which each server's store must match. A 3.4 database can be ahead of its consistent index.
    exact_from: Map<Node, u64>,
    /// Whether some server did not store lease checkpoints.
    lacks_checkpoints: bool,
    /// Whether a server has loaded a store from before the run. Another release may have written its users and members.
    is_imported: bool,
    /// Whether a CORRUPT alarm was active before this step.
    was_corrupt: bool,
}

impl Check for StoredMetadata {
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        changes: &StepChanges,
        results: &mut CheckResults,
    ) {
        let mut is_due = false;
        for event in step.events() {
            if let EtcdEvent::StoreRestored { consistent_index, .. } = event {
                self.is_imported |= *consistent_index > changes.committed_before;
                self.loaded(facts, step.machine);
            }
            is_due |= matches!(
                event,
                EtcdEvent::StoreRestored { .. } | EtcdEvent::CompactionFinished { .. }
            );
        }
        if is_due {
            self.compare(facts, step.machine, results);
        }
        let is_corrupt = !facts.replay.model.corrupt.is_empty();
        if is_corrupt && !std::mem::replace(&mut self.was_corrupt, is_corrupt) {
            false_alarm(facts, step.node, changes, results);
        }
    }

    fn at_end(&mut self, facts: &Facts, machines: &[Machine], results: &mut CheckResults) {
        for machine in machines {
            self.compare(facts, machine, results);
        }
    }
}

impl StoredMetadata {
    fn loaded(&mut self, facts: &Facts, machine: &Machine) {
        let Some(view) = view(machine) else { return };
        let (node, config) = (machine.node(), view.config());
        self.lacks_checkpoints |= !config.persists_lease_checkpoints;
        if !config.version.has(Rule::SAVES_RAFT_STATE) {
            // Before the run, the server may have applied any entry of its log. The commit index there can lag.
            let is_unseen = self.is_imported || !self.exact_from.contains_key(&node);
            let may_have = if is_unseen { view.log().last_index } else { 0 };
            self.exact_from.insert(node, facts.replay.last_index().max(may_have));
        }
    }

    fn compare(&self, facts: &Facts, machine: &Machine, results: &mut CheckResults) {
        let Some((view, store)) = view(machine).and_then(|view| Some((view, view.store()?))) else {
            return;
        };
        let (node, index, model) = (machine.node(), store.consistent_index(), &facts.replay.model);
        let is_exact = self.exact_from.get(&node).is_none_or(|from| index >= *from);
        // Another revision is a violation of M1 or M2.
        if !is_exact || facts.replay.revision_after(index) != Some(store.revision()) {
            return;
        }
        let (users, expected_users) = (Users::of_store(store), model.users_at(index));
        let differing_user =
            || (users != *expected_users).then(|| users.difference(expected_users));
        let wrong = self
            .differing_row(view, &rows_of(store), &model.metadata.at(index))
            .or_else(|| differing_attachment(facts, view, store))
            .or_else(|| {
                differing_user()
                    .or_else(|| differing_member(facts, view, store))
                    .filter(|_| !self.is_imported)
            });
        results.check(Invariant::M9, wrong.is_none(), &[node], index, || {
            say!(
                "after entry {index}, the store of {node} contradicts the log in {}",
                wrong.unwrap_or_default()
            )
        });
    }

    fn differing_row(&self, view: View<'_>, stored: &Rows, expected: &Rows) -> Option<String> {
        let least_ttl =
            RAISED_TTL_MAX.max((2 * view.config().election_timeout_ns() / SECOND_NS).cast_signed());
        let value = |rows: &Rows, row: &Row| match row {
            Row::Lease(_) => rows.get(row).map(|ttl| least_ttl.max(*ttl)),
            Row::Checkpoint(_) if self.lacks_checkpoints => None,
            _ => rows.get(row).copied(),
        };
        let row = stored
            .keys()
            .chain(expected.keys())
            .find(|row| value(stored, row) != value(expected, row))?;
        Some(match *row {
            Row::CompactRevision => "meta/scheduledCompactRev".to_owned(),
            Row::Lease(id) | Row::Checkpoint(id) => format!("lease/{id:x}"),
            Row::Alarm(member, kind) => {
                let kind =
                    etcd::request::AlarmKind::from(AlarmType::try_from(kind).unwrap_or_default());
                format!("alarm/{member:x} {}", kind.name())
            }
        })
    }
}

/// Compares the keys that the lessor has attached to its leases.
fn differing_attachment(
    facts: &Facts,
    view: View<'_>,
    store: &Store<DiskBackend>,
) -> Option<String> {
    let (model, lessor) = (&facts.replay.model, view.lessor()?);
    let leased = model.all(store.revision()).filter(|kv| lessor.exists(kv.lease));
    let expected: Set<(i64, &Bytes)> = leased.map(|kv| (kv.lease, &kv.key)).collect();
    let attached =
        lessor.leases().flat_map(|(id, lease)| lease.keys.iter().map(move |key| (id, key)));
    let attached: Set<(i64, &Bytes)> = attached.collect();
    let mut all = attached.iter().chain(&expected).filter(|_| model.remembers(store.revision()));
    let (id, key) = all.find(|one| attached.contains(*one) != expected.contains(*one))?;
    Some(format!("lease/{id:x} {}", String::from_utf8_lossy(key)))
}

/// Compares the member rows and the raft state, which releases from 3.5 on save with the consistent index. Files from
/// before the run may have outdated rows.
fn differing_member(facts: &Facts, view: View<'_>, store: &Store<DiskBackend>) -> Option<String> {
    let (version, index) = (view.config().version, store.consistent_index());
    let is_own = facts.shadows.unseen == 0 && facts.history == 0;
    let conf =
        facts.configurations.at(index).filter(|_| is_own && version.has(Rule::SAVES_RAFT_STATE))?;
    let name = |id: &u64| Bytes::from(format!("{id:x}"));
    let rows = pairs(store, Bucket::Members);
    let members = || conf.voters.iter().chain(&conf.learners);
    if let Some((extra, _)) = rows.iter().find(|(key, _)| members().all(|id| name(id) != key)) {
        return Some(format!("members/{}", String::from_utf8_lossy(extra)));
    }
    // While a server replays its log, its own list is behind its database.
    let cluster = view.cluster().filter(|_| view.log().applied == index);
    let is_right = |id: &u64| {
        let Some((_, row)) = rows.iter().find(|(key, _)| name(id) == key) else { return false };
        let is_learner = String::from_utf8_lossy(row).contains(r#""isLearner":true"#);
        let listed = cluster.map(|cluster| cluster.member(*id).map(join_context));
        (is_learner == conf.learners.contains(id) || !version.has(Rule::KEEPS_LEARNERS))
            && listed.is_none_or(|listed| {
                listed.is_some_and(|listed| is_same_member(listed.as_bytes(), row))
            })
    };
    let member = members().find(|id| !is_right(id)).map(|id| format!("members/{id:x}"));
    member.or_else(|| differing_raft_state(facts, store))
}

/// Until a member has published its URLs, its name is only in the database, so a server that has loaded a snapshot lists
/// the member without it.
fn is_same_member(listed: &[u8], row: &[u8]) -> bool {
    let rest = listed.strip_suffix(b"}").and_then(|start| row.strip_prefix(start));
    let rest = String::from_utf8_lossy(rest.unwrap_or_default());
    rest == "}" || rest.starts_with(r#","name":"#) && !rest.contains("clientURLs")
}

/// Compares the term and the configuration with the consistent index that was committed with them.
fn differing_raft_state(facts: &Facts, store: &Store<DiskBackend>) -> Option<String> {
    let saved = |key: &str| store.backend().get(Bucket::Meta, key.as_bytes());
    let index = saved("consistent_index").filter(|_| store.backend().pending() == 0)?;
    let index = u64::from_be_bytes(*index.first_chunk()?);
    let term = facts.shadows.committed.term(index).to_be_bytes();
    let conf = conf_state_json(facts.configurations.at(index)?);
    let expected = [("term", &term[..]), ("confState", conf.as_bytes())];
    let (key, _) = expected.iter().find(|(key, value)| saved(key).as_deref() != Some(*value))?;
    Some(format!("meta/{key}"))
}

/// Checks that a server raises a CORRUPT alarm only if something has damaged a store.
fn false_alarm(facts: &Facts, node: Node, changes: &StepChanges, results: &mut CheckResults) {
    let is_by_server = changes.replayed.iter().all(|replayed| replayed.request.is_none());
    let is_damaged = facts.shadows.iter().any(|shadow| !shadow.excuses.is_empty());
    let is_explained = is_damaged
        || facts.shadows.unseen > 0
        || facts.history > 0
        || !results.violations().is_empty();
    if is_by_server && !is_explained {
        let detail = say!("a server raised a CORRUPT alarm, although no fault has damaged a store");
        results.violated(Invariant::M5, &[node], facts.replay.last_index(), &[], detail);
    }
}
