//! Starts a second etcd server from a copy of a disk, and looks up what it has found.

use ::etcd::mvcc::{KeyRange, RangeOptions};
use ::etcd::server::{Effects, Input, Phase, Server, ServerConfig, ServerEvent, View};
use bytes::Bytes;
use disk::Disk;
use sim::engine::etcd::wording::content;
use sim::view::{Content, Label, LoggedWrite, Saved};

use crate::stages::durability::{Found, Recovered, reflects};

pub(super) struct Restarted {
    server: Server,
    /// The database's consistent index, before the server applied its log again.
    consistent_index: u64,
}

/// Returns `None` if the server exits.
pub(super) fn start(config: &ServerConfig, mut disk: Disk) -> Option<Restarted> {
    // It has no peer to ask, and must keep its uncommitted entries.
    let config =
        ServerConfig { initial_corrupt_check: false, forces_new_cluster: false, ..config.clone() };
    let (mut server, mut effects) = (Server::new(config, 0), Effects::default());
    server.step(0, Input::Boot, &mut disk, &mut effects).ok()?;
    while server.view().phase() == Phase::Booting {
        for ticket in Some(disk.take_issued()).filter(|tickets| !tickets.is_empty())? {
            disk.complete(ticket);
            server.step(0, Input::Synced(ticket), &mut disk, &mut effects).ok()?;
        }
    }
    let consistent_index = effects.trace.iter().find_map(|event| {
        let ServerEvent::StoreRestored { consistent_index, .. } = event else { return None };
        Some(*consistent_index)
    });
    Some(Restarted { server, consistent_index: consistent_index.unwrap_or(0) })
}

impl Recovered for Restarted {
    fn find(&self, write: &LoggedWrite) -> Found {
        let view = self.server.view();
        if view
            .entries(write.index..write.index + 1)
            .first()
            .is_some_and(|entry| is_entry_of(entry, write))
        {
            Found::InLog
        } else if !shows(view, write) {
            Found::Nowhere
        } else if write.index <= view.log().sentinel.index {
            Found::InSnapshot
        } else {
            Found::InDatabase
        }
    }

    fn has(&self, saved: Saved) -> bool {
        let view = self.server.view();
        match saved {
            Saved::Database(index) => self.consistent_index >= index,
            Saved::Snapshot(index) => view.log().snapshot >= index,
            Saved::Compaction(revision) => {
                view.store().is_some_and(|store| store.compact_revision() >= revision)
            }
        }
    }
}

/// A server that has lost its term can use an index and a term a second time, so the contents must match too.
pub(super) fn is_entry_of(entry: &raft::Entry, write: &LoggedWrite) -> bool {
    let has_content = match write.label {
        Label::Put { .. } => content(entry) == Content::Command(write.label.clone()),
        Label::Other(_) => !entry.data.is_empty(),
    };
    entry.term == write.term && has_content
}

pub(super) fn shows(view: View<'_>, write: &LoggedWrite) -> bool {
    let Some((store, revision)) = view.store().zip(write.revision) else { return false };
    let key =
        KeyRange::One(Bytes::from(write.key.clone().or(write.deleted.clone()).unwrap_or_default()));
    let pair = store
        .range(&key, RangeOptions::default())
        .ok()
        .and_then(|found| found.kvs.into_iter().next());
    // After a WAL has lost applied entries, the database has passed the index without this deletion.
    let is_skipped = write.deleted.is_some()
        && pair.as_ref().is_some_and(|pair| pair.create_revision <= revision);
    store.consistent_index() >= write.index
        && !is_skipped
        && reflects(write, revision, pair.as_ref().map(|pair| (&pair.value[..], pair.mod_revision)))
}
