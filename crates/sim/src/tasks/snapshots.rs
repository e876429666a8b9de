//! Plans ZooKeeper's snapshots, and the purge of its old files.

use phrase::say;

use super::trial::{Planned, Trial};
use super::waits::slow_disk;
use crate::base::Node;
use crate::engine::storage::log_sizes;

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
        // With a large `snapCount`, only snapshots become old.
        self.attempt(|trial| trial.purge_log(node)).or_else(|_| self.purge_file(node, |_| true))
    }

    fn purge_log(&mut self, node: Node) -> Planned {
        let layout = &self.world.spec().engine.engine().layout;
        if log_sizes(layout, self.world.disk(node)).count() < 2 {
            self.because(say!("A purge deletes only whole files, and {node} has one log file. So 100 writes come first."));
            self.write_many_fillers()?;
        }
        self.purge_file(node, layout.is_log)
    }

    /// Takes snapshots until a wanted file is old, and then purges.
    fn purge_file(&mut self, node: Node, is_wanted: fn(&str) -> bool) -> Planned {
        for _ in 0..=SNAPSHOTS_KEPT {
            if self.world.machine(node).old_files().iter().any(|name| is_wanted(name)) {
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
