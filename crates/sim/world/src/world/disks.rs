//! Applies disk faults: bit flips, bad sectors, skipped fsyncs, and pages that are written early or never.

use disk::{DiskError, Faults, Purpose, Recorded};
use phrase::say;

use super::World;
use crate::activity::Flipped;
use crate::base::Node;
use crate::engine::digest;
use crate::fault::{KINDS, Survival};
use crate::machine::{Excuse, Machine, Survivors};
use crate::trace::TraceEvent;

impl World {
    /// Whether a fault, a bug or a setting has taken away the guarantee that acknowledged writes survive a power cut.
    pub fn may_lose_writes(&self) -> bool {
        let fired = self.faults_fired();
        KINDS.iter().any(|kind| {
            matches!(kind.survival, Survival::NotSurvived(_)) && fired.contain(kind.name)
        }) || !self.bugs.is_empty()
            || !self.syncs_everything()
    }

    /// Whether the `cluster` line switches off no fsync.
    pub fn syncs_everything(&self) -> bool {
        let flags = self.spec.engine.flags();
        !flags.skips_sync(Purpose::Log) && !flags.skips_sync(Purpose::Snapshot)
    }

    pub(crate) fn flip(&mut self, node: Node, path: &str, offset: u64, bit: u8) {
        let path = self.path(node, path);
        let disk = &mut self.machine_mut(node).disk;
        let before = disk
            .open(&path)
            .and_then(|file| disk.read_range(file, offset..offset.saturating_add(1)));
        let flipped = disk.corrupt(&path, offset, 1 << bit);
        if flipped.is_ok() {
            if let Some(line) = self.acting_line() {
                line.outcome.digest = digest(path.as_bytes(), before.as_deref().ok());
            }
            if let (Some(activity), Ok(&[before])) = (&mut self.activity, before.as_deref()) {
                let disk = self.machines[node.index()].disk.clone().into();
                activity.flipped(Flipped { node, path, offset, before, disk });
            }
            self.checks.excuse(node, Excuse::Lost);
            self.fired.insert("flip");
        }
        self.record(TraceEvent::Flipped { node, ok: flipped.is_ok() });
    }

    /// Updates a disk's active faults. Some of them leave no damage after a repair.
    pub(crate) fn set_disk_faults(
        &mut self,
        node: Node,
        excuse: Excuse,
        set: impl FnOnce(&mut Faults),
    ) {
        self.checks.excuse(node, excuse);
        let disk = &mut self.machine_mut(node).disk;
        let mut faults = disk.faults().clone();
        set(&mut faults);
        disk.set_faults(faults);
    }

    /// Returns the names of the fsyncs that `skip-sync` has switched off.
    pub fn skipped_syncs(&self) -> &[String] {
        &self.skipped_syncs
    }

    pub(super) fn skip_syncs(&mut self, names: Vec<String>) {
        self.skipped_syncs = names;
        (0..self.machines.len()).for_each(|index| self.skip_syncs_on(Node::at(index)));
    }

    /// A disk forgets the setting when it is saved or replaced, so each startup repeats this.
    pub(super) fn skip_syncs_on(&mut self, node: Node) {
        let layout = &self.spec.engine.engine().layout;
        let purposes =
            layout.fsyncs_named(&self.skipped_syncs).map(|fsync| fsync.purpose).collect();
        self.machine_mut(node).disk.skip_syncs(purposes);
        if !self.skipped_syncs.is_empty() {
            self.fired.insert("skip-sync");
            self.checks.results_mut().may_lose_writes(say!("`skip-sync` switched off an fsync"));
            self.checks.may_lose_data(node);
        }
    }

    /// Starts or stops recording the disk operations of all server processes.
    pub fn record_disk_operations(&mut self, is_on: bool) {
        for machine in &mut self.machines {
            machine.operations = is_on.then(Vec::new);
        }
    }

    /// Whether a disk operation has been recorded, and not collected yet.
    pub fn has_disk_operations(&self) -> bool {
        let mut recordings = self.machines.iter().filter_map(|machine| machine.operations.as_ref());
        recordings.any(|operations| !operations.is_empty())
    }

    /// Collects the recorded disk operations of each server.
    pub fn take_disk_operations(&mut self) -> Vec<(Node, Vec<Recorded>)> {
        let take = |machine: &mut Machine| {
            Some((machine.node(), std::mem::take(machine.operations.as_mut()?)))
        };
        self.machines.iter_mut().filter_map(take).filter(|(_, all)| !all.is_empty()).collect()
    }

    pub(crate) fn repair_disk(&mut self, node: Node) {
        self.machine_mut(node).repair_disk();
        self.checks.disk_repaired(node);
    }

    /// Makes a sector unreadable. The fault counts as fired once the sector is read.
    pub(crate) fn spoil(&mut self, node: Node, path: &str, sector: u64) {
        let path = self.path(node, path);
        let ok = self.machine_mut(node).disk.spoil(&path, sector) == Ok(true);
        if ok {
            self.checks.excuse(node, Excuse::Failing);
        }
        self.record(TraceEvent::DiskTouched { node, ok });
    }

    /// Applies bit rot to a record in the newest log file.
    pub(crate) fn rot(&mut self, node: Node, record: u32) {
        let ok = self.machine_mut(node).rot(record);
        if ok {
            self.checks.excuse(node, Excuse::Rotten);
        }
        self.record(TraceEvent::DiskTouched { node, ok });
    }

    pub(crate) fn flush_page(&mut self, node: Node, path: &str, page: u32) {
        let path = self.path(node, path);
        let flushed = self.machine_mut(node).disk.flush_page(&path, page);
        self.touched(node, "disk flush", &flushed);
    }

    pub(crate) fn forget_page(&mut self, node: Node, path: &str, page: u32) {
        let path = self.path(node, path);
        let forgotten = self.machine_mut(node).disk.forget_page(&path, page);
        if forgotten == Ok(true) {
            self.checks.excuse(node, Excuse::Lost);
        }
        self.touched(node, "disk forget", &forgotten);
    }

    /// Deletes a file permanently.
    pub(crate) fn remove_file(&mut self, node: Node, path: &str) {
        let path = self.path(node, path);
        let disk = &mut self.machine_mut(node).disk;
        let removed = disk.remove(&path).map(|()| true);
        if removed.is_ok() {
            self.checks.excuse(node, Excuse::Lost);
        }
        self.touched(node, "disk remove", &removed);
    }

    fn touched(&mut self, node: Node, name: &'static str, done: &Result<bool, DiskError>) {
        let ok = *done == Ok(true);
        if ok {
            self.fired.insert(name);
        }
        self.record(TraceEvent::DiskTouched { node, ok });
    }

    pub(crate) fn wipe(&mut self, node: Node) {
        self.fired.insert("wipe");
        self.cut_power(node, Survivors::Nothing);
        self.machine_mut(node).wipe();
        self.host.forget(node);
        self.checks.wiped(node);
    }

    /// Replaces a removed server's machine with an empty machine, which can start only as a newly added member.
    pub(crate) fn replace(&mut self, node: Node) {
        self.machine_mut(node).forget_identity();
        self.cut_power(node, Survivors::Nothing);
        self.machine_mut(node).wipe();
        self.host.forget(node);
        self.checks.wiped(node);
    }

    /// Resolves a path to an absolute path. `wal` is the newest log file, and `wal~1` the previous one.
    fn path(&self, node: Node, path: &str) -> String {
        let layout = &self.spec.engine.engine().layout;
        let back = match path {
            "wal" => 0,
            "wal~1" => 1,
            _ => return layout.absolute(path),
        };
        self.machine(node).log_file(back).unwrap_or_else(|| layout.log_dir.to_owned())
    }
}
