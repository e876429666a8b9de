//! What is intact and needs care.

use phrase::{Phrase, say};

use super::super::{DataDir, purge};
use crate::Owner;
use crate::database::Restored;
use crate::tree::Tree;

/// Transactions that an epoch can have.
const COUNTER_MAX: i64 = 0xffff_ffff;
/// A leader resigns when the counter is full; this close to it that will be soon.
const COUNTER_HIGH: i64 = COUNTER_MAX / 10 * 9;

/// Sequential nodes that a parent can have.
const SEQUENCE_MAX: i32 = i32::MAX;
/// This close to it the parent should be replaced.
const SEQUENCE_HIGH: i32 = SEQUENCE_MAX / 10 * 9;

pub(super) fn of(directory: &DataDir, restored: &Restored) -> Vec<Phrase> {
    let database = &restored.database;
    let mut warnings = Vec::new();
    let endangered = purge::endangered(directory, restored);
    if !endangered.is_empty() {
        warnings.push(say!(
            "autopurge would delete {}, from which the tree is restored: it keeps the three newest snapshots although \
             they are damaged. Switch it off, and do not run PurgeTxnLog, until a server has started and written a new \
             snapshot",
            endangered.join(", ")
        ));
    }
    if directory.database.logs.is_empty() && restored.snapshot.is_some() {
        warnings.push(say!(
            "there is no log: the tree ends with the snapshot at {}, and later transactions are missing. They may lie in \
             a directory of their own (dataLogDir)",
            database.last_processed
        ));
    }
    if let Some(zxid) = restored.mismatches.first() {
        warnings.push(say!(
            "from transaction {zxid} on the tree differs from that of the server that logged it (\"Digests are not \
             matching\"); `diff` with another member shows the nodes"
        ));
    }
    if let Some(digest) = restored.digest.filter(|_| !restored.is_complete()) {
        warnings.push(say!(
            "the snapshot contains parts of transactions up to {}, which the log lacks: the tree may be one that never \
             was",
            digest.zxid
        ));
    }
    let dead =
        database.tree.owners().into_iter().filter(|owner| !database.sessions.contains_key(owner));
    let ended: usize = dead.map(|owner| database.tree.ephemerals(owner).count()).sum();
    if ended > 0 {
        warnings.push(say!(
            "{ended} ephemeral nodes of sessions that are gone are deleted at the start"
        ));
    }
    let is_ttl = |owner| matches!(owner, Owner::Ttl(_));
    let ttl = database.tree.nodes().filter(|(_, node)| is_ttl(node.stat.owner())).count();
    if ttl > 0 {
        warnings.push(say!(
            "{ttl} nodes have a time to live: a server without -Dzookeeper.extendedTypesEnabled=true deletes them at the \
             start"
        ));
    }
    warnings.extend(sequences(&database.tree));
    let counter = database.last_processed.counter();
    if counter > COUNTER_HIGH {
        warnings.push(say!(
            "{} transactions are left in this epoch; then the leader resigns and another one is elected",
            COUNTER_MAX - counter
        ));
    }
    warnings
}

/// Parents whose counter of sequential nodes is nearly full.
fn sequences(tree: &Tree) -> impl Iterator<Item = Phrase> {
    let full = tree.nodes().filter(|(_, node)| node.stat.cversion > SEQUENCE_HIGH);
    full.map(|(path, node)| {
        let left = i64::from(SEQUENCE_MAX - node.stat.cversion) + 1;
        if left == 1 {
            say!(
                "{path}: `create -s` succeeds 1 more time, then gives `Node already exists` for ever. Create the nodes \
                 below another parent"
            )
        } else {
            say!(
                "{path}: `create -s` succeeds {left} more times, then gives `Node already exists` for ever. Create the \
                 nodes below another parent"
            )
        }
    })
}
