//! Executes `campaign`, `snapshot`, `purge` and `repair-files`, and runs autopurge. The trace reports a command that
//! cannot act.

use phrase::{Phrase, say};

use super::World;
use crate::base::{Node, Role};
use crate::machine::{Excuse, Input};
use crate::trace::TraceEvent;
use crate::view::{Items, List, StepResult};

impl World {
    pub(super) fn campaign(&mut self, node: Node) {
        match self.may_campaign(node) {
            Ok(()) => self.feed(node, Input::Campaign),
            Err(_) => self.record(TraceEvent::Skipped(node)),
        }
    }

    /// Checks that a server has an election timer. An ensemble's leader has one: its limit for hearing from a quorum.
    pub fn may_campaign(&self, node: Node) -> Result<(), Phrase> {
        match self.status(node).filter(|status| !status.is_booting) {
            None => Err(say!("{node} is not running")),
            Some(status) if status.is_learner => Err(say!("{node} is not a voter")),
            Some(status) if status.role == Role::Leader && !self.has_connections() => {
                Err(say!("{node} is leader"))
            }
            Some(_) => Ok(()),
        }
    }

    pub(super) fn take_snapshot(&mut self, node: Node) {
        if self.is_serving(node) {
            self.set_result(StepResult::Saving);
            self.feed(node, Input::Snapshot);
        } else {
            self.record(TraceEvent::Skipped(node));
        }
    }

    pub(super) fn purge(&mut self, node: Node) {
        let Ok(files) = self.machine_mut(node).purge() else {
            return self.record(TraceEvent::Skipped(node));
        };
        self.checks.synced(&self.machines[node.index()], true);
        self.set_result(StepResult::Purged(List::of(Items::Files, files.iter())));
        self.record(TraceEvent::Purged { node, files, retained: None });
    }

    /// Runs at each tick. As in ZooKeeper, a purge that fails does not stop the server.
    pub(super) fn autopurge(&mut self, node: Node) {
        let rule = self.spec.engine.flags().autopurge();
        let Some(rule) = rule.filter(|_| self.is_running(node)) else { return };
        let now_ns = self.now_ns;
        match self.machine_mut(node).autopurge(now_ns, rule) {
            Ok(files) if files.is_empty() => {}
            Ok(files) => {
                self.checks.synced(&self.machines[node.index()], true);
                self.record(TraceEvent::Purged { node, files, retained: Some(rule.snapshots) });
            }
            Err(_) => self.record(TraceEvent::Skipped(node)),
        }
    }

    pub(super) fn repair_files(&mut self, node: Node) {
        let Ok((repair, disk)) = self.machine(node).repaired(&self.spec) else {
            return self.record(TraceEvent::Skipped(node));
        };
        self.queue.forget_syncs(node);
        self.machine_mut(node).take_repaired(disk);
        self.checks.power_cut(node);
        if repair.has_losses {
            self.checks.excuse(node, Excuse::Lost);
        }
    }
}
