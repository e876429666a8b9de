//! Plans etcd's snapshots, and the three ways to shrink its data: log compaction, key compaction and defragmentation.
//!
//! A task that would remove nothing offers to create something to remove.

use phrase::say;
use sim::base::Node;
use sim::engine::Retained;
use sim::world::World;

use super::SideEffect;
use super::trial::{Planned, Trial};

/// The applied entries that a log compaction leaves, so that the picture still shows a log.
const ENTRIES_KEPT: u64 = 2;

impl Trial {
    pub(super) fn snapshot(&mut self, node: Node) -> Planned {
        self.await_serving(node)?;
        let log = self.retained(node)?;
        if log.snapshot >= log.applied {
            self.because(say!(
                "Nothing has changed since {node}'s last snapshot, so a write comes first."
            ));
            self.write_filler(node)?;
        }
        self.ask(&format!("snapshot take {node}"))
    }

    pub(super) fn snapshot_after(&mut self, node: Node, entries: u32) -> Planned {
        self.await_serving(node)?;
        let index = self.retained(node)?.applied + u64::from(entries);
        self.ask(&format!("snapshot at {node} {index}"))
    }

    pub(super) fn compact_log(&mut self, node: Node) -> Planned {
        self.await_serving(node)?;
        let log = self.retained(node)?;
        for _ in log.applied..log.first_index + ENTRIES_KEPT {
            self.because(say!("{node}'s log has no old entry to drop, so a write comes first."));
            self.write_filler(node)?;
        }
        let log = self.retained(node)?;
        let index = log.applied.saturating_sub(ENTRIES_KEPT);
        if log.covered < index {
            self.because(say!(
                "etcd drops only entries that a snapshot covers, so {node} saves a snapshot first."
            ));
            self.ask(&format!("snapshot take {node}"))?;
        }
        // With a small `catch-up`, the snapshot has already compacted the log.
        if self.retained(node)?.first_index > index {
            return Ok(());
        }
        self.ask(&format!("raft compact {node} {index}"))
    }

    pub(super) fn compact_keys(&mut self, node: Node) -> Planned {
        self.require_etcd()?;
        self.await_startup_end(node)?;
        let leader = self.await_leader()?;
        let server = self.world.machine(leader).server();
        if !server.is_some_and(|server| server.etcd().has_old_revisions()) {
            self.because(say!("No key has an old revision to drop, so 100 writes come first."));
            self.write_many_fillers()?;
        }
        self.compact_history(node)
    }

    pub(super) fn defragment(&mut self, node: Node) -> Planned {
        self.require_etcd()?;
        self.await_serving(node)?;
        if self.attempt(|trial| trial.shorten_file(node)).is_ok()
            || self.attempt(|trial| trial.free_and_shorten(node)).is_ok()
        {
            return Ok(());
        }
        self.because(say!(
            "{node}'s database would need no fewer pages, so 100 writes come first."
        ));
        self.write_many_fillers()?;
        self.free_and_shorten(node)
    }

    /// Every server checks its own size against the quota, so one large file raises the alarm again.
    pub(super) fn defragment_all(&mut self) -> Planned {
        self.require_etcd()?;
        self.await_leader()?;
        let running: Vec<Node> =
            self.world.up().filter(|node| self.world.is_running(*node)).collect();
        for node in running {
            self.run_until(&|world| !is_compacting(world, node));
            self.because(say!(
                "Each server has its own file, so they are defragmented one after another."
            ));
            self.ask(&format!("on {node} defrag"))?;
        }
        Ok(())
    }

    /// Sends the request to the server that the user watches, if that server can commit it.
    fn compact_history(&mut self, node: Node) -> Planned {
        let leader = self.await_leader()?;
        let revision = self.world.machine(leader).last_status().revision;
        let is_able = self.world.is_running(node)
            && self.world.is_serving(node)
            && self.world.reaches_majority(node)
            && self.world.machine(node).last_status().leader == Some(leader);
        self.ask(
            &self.addressed(if is_able { node } else { leader }, &format!("compact {revision}")),
        )
    }

    fn free_and_shorten(&mut self, node: Node) -> Planned {
        self.because(say!(
            "A defragmentation keeps all rows, so a key compaction deletes the old ones first."
        ));
        self.compact_history(node)?;
        self.note_side_effect(SideEffect::CompactsKeys);
        self.await_applied(node)?;
        self.shorten_file(node)
    }

    fn shorten_file(&mut self, node: Node) -> Planned {
        self.wait(say!("{node} is still deleting old revisions, so this waits."), &|world| {
            !is_compacting(world, node)
        });
        let before = self.retained(node)?.database_bytes;
        self.ask(&format!("on {node} defrag"))?;
        if self.retained(node)?.database_bytes < before {
            return Ok(());
        }
        Err(say!("{node}'s database would not get shorter. Delete some keys first."))
    }

    fn retained(&self, node: Node) -> Planned<Retained> {
        self.require_etcd()?;
        let server = self.world.machine(node).server();
        server
            .map(|server| server.etcd().retained())
            .ok_or_else(|| say!("{node} is down. Restart it first."))
    }

    pub(super) fn require_etcd(&self) -> Planned {
        let other = || {
            say!("ZooKeeper has no compaction. Take a snapshot and purge the old files instead.")
        };
        self.is_etcd().then_some(()).ok_or_else(other)
    }
}

fn is_compacting(world: &World, node: Node) -> bool {
    world.machine(node).server().is_some_and(|server| server.etcd().is_compacting())
}
