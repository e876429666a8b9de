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
        self.attempt(|trial| trial.purge_log(node))
            .or_else(|_| self.prepare_purge(node, &|trial| trial.purge_any(node)))
    }

    fn purge_log(&mut self, node: Node) -> Planned {
        if self.log_file_sizes(node).len() < 2 {
            self.because(say!("A purge deletes only whole files, and {node} has one log file. So 100 writes come first."));
            self.write_many_fillers()?;
        }
        self.prepare_purge(node, &|trial| {
            let before: u64 = trial.log_file_sizes(node).iter().sum();
            trial.purge_any(node)?;
            // A smaller change would not show in the gauge.
            let is_visible = trial.log_file_sizes(node).iter().sum::<u64>() <= before / 4 * 3;
            is_visible.then_some(()).ok_or_else(|| slow_disk(node))
        })
    }

    fn purge_any(&mut self, node: Node) -> Planned {
        if self.world.machine(node).old_files().is_empty() {
            return Err(slow_disk(node));
        }
        self.act(&format!("purge {node}"))
    }

    /// Takes snapshots until `purge` succeeds. The oldest snapshot that stays needs the log file before it too.
    fn prepare_purge(&mut self, node: Node, purge: &dyn Fn(&mut Trial) -> Planned) -> Planned {
        for _ in 0..=SNAPSHOTS_KEPT {
            if self.attempt(purge).is_ok() {
                return Ok(());
            }
            self.because(say!("A purge keeps the three newest snapshots, so {node} first needs more writes and snapshots."));
            self.snapshot_tree(node)?;
            self.await_saved(node)?;
        }
        purge(self)
    }

    fn log_file_sizes(&self, node: Node) -> Vec<u64> {
        log_sizes(&self.world.spec().engine.engine().layout, self.world.disk(node)).collect()
    }

    fn await_saved(&mut self, node: Node) -> Planned {
        let is_saved = self.run_until(&|world| {
            world.machine(node).server().is_none_or(|server| !server.zookeeper().is_saving())
        });
        is_saved.then_some(()).ok_or_else(|| slow_disk(node))
    }
}
