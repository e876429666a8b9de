//! Plans ZooKeeper's snapshots, and the purge of its old files.

use phrase::say;

use super::trial::{Planned, Trial};
use super::waits::slow_disk;
use crate::base::Node;

/// The snapshots that a purge keeps.
const SNAPSHOTS_KEPT: u32 = 3;

impl Trial {
    pub(super) fn snapshot_tree(&mut self, node: Node) -> Planned {
        self.await_serving(node)?;
        self.await_saved(node)?;
        let machine = self.world.machine(node);
        if machine
            .server()
            .is_some_and(|server| server.zookeeper().has_current_snapshot(&machine.disk))
        {
            self.unless_explained(say!(
                "Nothing has changed since {node}'s last snapshot, so a write comes first."
            ));
            self.write_filler(node)?;
            self.await_saved(node)?;
        }
        self.act(&format!("snapshot {node}"))
    }

    pub(super) fn purge(&mut self, node: Node) -> Planned {
        if self.is_etcd() {
            return Err(say!("etcd purges its old files automatically. Compact the log instead."));
        }
        self.await_startup_end(node)?;
        for _ in 0..=SNAPSHOTS_KEPT {
            if !self.world.machine(node).old_files().is_empty() {
                return self.act(&format!("purge {node}"));
            }
            self.because(say!("A purge keeps the three newest snapshots, so {node} first needs more writes and snapshots."));
            self.snapshot_tree(node)?;
            self.await_saved(node)?;
        }
        Err(slow_disk(node))
    }

    fn await_saved(&mut self, node: Node) -> Planned {
        let is_saved = self.run_until(&|world| {
            world.machine(node).server().is_none_or(|server| !server.zookeeper().is_saving())
        });
        is_saved.then_some(()).ok_or_else(|| slow_disk(node))
    }
}
