//! Finds nodes that ZooKeeper deletes at startup because a damaged snapshot marks them as ephemeral.
//!
//! When ZooKeeper skips a snapshot, it retains that snapshot's list of ephemeral nodes ([`Remains`]). It then closes
//! the sessions that do not exist, which deletes those nodes and their descendants.

use files::report::{Lost, LostKind};
use ordered::Set;
use phrase::say;
use zookeeper::database::{Database, Restored, Unreadable};
use zookeeper::snapshot::Remains;
use zookeeper::{FileKind, Owner};

pub(super) fn find(restored: &Restored) -> Vec<Lost> {
    restored.skipped.iter().flat_map(|one| of_snapshot(one, restored)).collect()
}

fn of_snapshot(skipped: &Unreadable, restored: &Restored) -> Vec<Lost> {
    let Unreadable { file, remains: Remains { owned, sessions }, .. } = skipped;
    let Database { tree, sessions: alive, .. } = &restored.database;
    let name = file.rsplit('/').next().unwrap_or(file);
    let written = FileKind::Snapshot.zxid(name).unwrap_or_default();
    let known: Set<i64> = sessions.iter().copied().collect();
    let lost = owned.iter().filter_map(|(owner, path)| {
        let node = tree.node(path).filter(|node| node.stat.ephemeral_owner != *owner)?;
        // An ephemeral node may have been deleted since the snapshot, and a new node created at its path.
        let is_same = node.stat.czxid <= written;
        let is_at_start = match Owner::decode(*owner) {
            Owner::Session(id) if !known.contains(&id) && !alive.contains_key(&id) => true,
            Owner::Ttl(_) if is_same => true,
            Owner::Container if is_same => false,
            Owner::Nobody | Owner::Session(_) | Owner::Ttl(_) | Owner::Container => return None,
        };
        let below = tree.below(path).count();
        let deleted = if is_at_start {
            say!("{path} and {below} znodes below it will be deleted at startup")
        } else {
            say!("{path} ({below} znodes below it) will be deleted once it has no children")
        };
        let detail = say!(
            "{deleted}: the damaged snapshot gives {path} the ephemeralOwner {owner:#x}, which ZooKeeper keeps \
             even though it skips that snapshot"
        );
        Some(Lost::new(LostKind::Nodes, file, detail))
    });
    lost.collect()
}
