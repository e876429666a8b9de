//! Warns about conditions that are not damage but need an operator's attention.

use phrase::{Phrase, say};
use zookeeper::Owner;
use zookeeper::database::{Files, Restored};
use zookeeper::tree::Tree;

use super::super::{DataDir, caveats, purge};
use super::children;

/// The maximum number of transactions in an epoch.
const COUNTER_MAX: i64 = 0xffff_ffff;
/// Warning threshold. The leader steps down when the counter overflows.
const COUNTER_HIGH: i64 = COUNTER_MAX / 10 * 9;

/// The maximum number of sequential nodes under one parent.
const SEQUENCE_MAX: i32 = i32::MAX;
/// Warning threshold for a parent's sequence counter.
const SEQUENCE_HIGH: i32 = SEQUENCE_MAX / 10 * 9;

pub(super) fn of(directory: &DataDir, restored: &Restored) -> Vec<Phrase> {
    let database = &restored.database;
    let mut warnings = Vec::new();
    let endangered = purge::endangered(directory, restored);
    if !endangered.is_empty() {
        warnings.push(say!(
            "autopurge would delete {}, which recovery needs: it keeps the three newest snapshots even if they are \
             damaged. Disable autopurge and do not run PurgeTxnLog until the server has written a new snapshot",
            endangered.join(", ")
        ));
    }
    if directory.database.logs.is_empty() && restored.snapshot.is_some() {
        warnings.push(say!(
            "no transaction log was found, so any transactions after snapshot {} are missing. Check for a separate \
             dataLogDir",
            database.last_processed
        ));
    }
    warnings.extend(restarted_log(directory));
    warnings.extend(caveats::of_tree(directory, restored));
    let dead =
        database.tree.owners().into_iter().filter(|owner| !database.sessions.contains_key(owner));
    let ended: usize = dead.map(|owner| database.tree.ephemerals(owner).count()).sum();
    if ended > 0 {
        warnings
            .push(say!("{ended} ephemeral znodes of closed sessions will be deleted at startup"));
    }
    warnings.extend(ttl(directory, &database.tree));
    warnings.extend(children::unlistable(&database.tree));
    warnings.extend(sequences(&database.tree));
    let counter = database.last_processed.counter();
    if counter > COUNTER_HIGH {
        warnings.push(say!(
            "this epoch has {} zxids left; when they run out, the leader steps down and forces an election",
            COUNTER_MAX - counter
        ));
    }
    warnings
}

/// Warns if a standalone server seems to have started without its logs, and to have begun a new log.
///
/// Such a server logs every transaction between two snapshots, and a purge keeps the logs of the snapshots that it
/// keeps. A member, whose epoch is never 0, can get snapshots from its leader instead.
fn restarted_log(directory: &DataDir) -> Option<Phrase> {
    let Files { snapshots, logs } = &directory.database;
    let log = logs.first().filter(|log| log.zxid.epoch() == 0)?;
    let at = snapshots.iter().position(|snapshot| snapshot.zxid.next() == log.zxid)?;
    let (count, last) = (at + 1, snapshots[at].zxid);
    (count > 1).then(|| {
        say!(
            "no log covers the {count} snapshots up to {last}. If the server started without its logs, it lost any \
             later transactions that they had. Check for an earlier dataLogDir"
        )
    })
}

/// Warns about TTL nodes. A server with ID 255 does not start with extended types, so it cannot keep them.
fn ttl(directory: &DataDir, tree: &Tree) -> Option<Phrase> {
    const EXTENDED_ID: i64 = 255;
    let ttl =
        tree.transient().filter(|(_, node)| matches!(tree.owner(node), Owner::Ttl(_))).count();
    let warning = if directory.number_in("myid") == Some(EXTENDED_ID) {
        say!(
            "{ttl} znodes have a TTL or belong to a closed session; server 255 supports no TTL and deletes them at \
             startup"
        )
    } else {
        say!(
            "{ttl} znodes have a TTL; ZooKeeper deletes them at startup unless \
             -Dzookeeper.extendedTypesEnabled=true is set"
        )
    };
    (ttl > 0).then_some(warning)
}

/// Parents whose counter of sequential nodes is nearly full.
fn sequences(tree: &Tree) -> impl Iterator<Item = Phrase> {
    let full = tree.nodes().filter(|(_, node)| node.stat.cversion > SEQUENCE_HIGH);
    full.map(|(path, node)| {
        let left = i64::from(SEQUENCE_MAX - node.stat.cversion) + 1;
        if left == 1 {
            say!(
                "{path}: `create -s` succeeds 1 more time, then always fails with `Node already exists`. Switch to \
                 a new parent znode"
            )
        } else {
            say!(
                "{path}: `create -s` succeeds {left} more times, then always fails with `Node already exists`. \
                 Switch to a new parent znode"
            )
        }
    })
}
