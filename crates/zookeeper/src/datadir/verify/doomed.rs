//! Nodes that a start deletes because a damaged snapshot calls them ephemeral.
//!
//! A server that skips a snapshot keeps its list of ephemeral nodes ([`Remains`]). After the start it ends the sessions
//! that do not exist, and deletes these nodes with everything below them.

use files::report::{Lost, LostKind};
use ordered::Set;
use phrase::say;

use crate::database::{Database, Restored, Unreadable};
use crate::snapshot::Remains;
use crate::{FileKind, Owner};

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
        // Since then an ephemeral node may have been deleted, and another one created in its place.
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
