//! Checks the deletions that no client asks for: containers, TTL nodes and the ephemeral znodes of a closed session.
//!
//! As upstream does, a server selects containers and TTL nodes in its applied tree, and deletes them behind the pending
//! writes. A pending child saves such a znode. A pending `setData` does not.

use ::zookeeper::server::EventKind;
use ::zookeeper::tree::Node as Znode;
use ::zookeeper::txn::Txn;
use ::zookeeper::{Owner, Zxid};
use phrase::say;
use sim_core::base::MILLISECOND_NS;
use sim_core::invariant::Invariant;

use super::Judge;

/// Checks that a server has selected exactly the containers and TTL nodes that had expired at transaction `applied`.
pub(super) fn check_expired(selected: &[&str], applied: Zxid, judge: &mut Judge<'_>) {
    let (node, history) = (judge.node, judge.history);
    let Some(database) = history.up_to(applied).and_then(|at| history.state(at)) else { return };
    let now_ms = judge.config.started_at_ms + (judge.clock_ns / MILLISECOND_NS).cast_signed();
    let has_expired = |znode: &Znode| match znode.stat.owner() {
        Owner::Container => znode.stat.cversion > 0,
        Owner::Ttl(ttl_ms) => now_ms - znode.stat.mtime > ttl_ms,
        Owner::Nobody | Owner::Session(_) => false,
    };
    let expired = database.tree.nodes().filter(|(_, one)| one.children == 0 && has_expired(one));
    let expired: Vec<&str> = expired.map(|(path, _)| path).collect();
    if selected != expired {
        let (selected, expired) = (selected.join(", "), expired.join(", "));
        let detail = say!(
            "{node} expired the containers and TTL nodes [{selected}] at transaction {applied}, expected [{expired}]"
        );
        judge.violated(Invariant::Replay, applied, &[], detail);
    }
}

/// Checks that a new transaction deletes no znode that is still in use.
pub(super) fn check_transaction(zxid: Zxid, judge: &mut Judge<'_>) {
    let (node, history) = (judge.node, judge.history);
    let Some(transaction) = history.transaction(zxid) else { return };
    let owner = match transaction.logged.txn {
        Txn::CloseSession { .. } => Some(transaction.logged.header.session),
        Txn::Delete { is_by_server: true, .. } => None,
        Txn::CreateSession { .. }
        | Txn::Error { .. }
        | Txn::Create(_)
        | Txn::Delete { .. }
        | Txn::SetData { .. }
        | Txn::SetAcl { .. }
        | Txn::Check { .. }
        | Txn::Multi(_)
        | Txn::Undone { .. } => return,
    };
    let Some(before) = history.state_before(zxid) else { return };
    let is_in_use = |znode: &Znode| {
        let session =
            if let Owner::Session(id) = before.tree.owner(znode) { Some(id) } else { None };
        znode.children > 0 || session != owner
    };
    for (event, _) in transaction.events.iter().filter(|(one, _)| one.kind == EventKind::Deleted) {
        if before.tree.node(&event.path).is_some_and(is_in_use) {
            let detail =
                say!("{node} deleted {} in transaction {zxid}, but it was in use", event.path);
            judge.violated(Invariant::Replay, zxid, &[], detail);
        }
    }
}
