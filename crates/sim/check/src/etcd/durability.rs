//! Checks the durability invariants, W1 to W8.
//!
//! The checks read the disk's durable image and compare it with what a server claims in its events and responses.

use disk::Disk;
use etcd::server::ServerEvent as EtcdEvent;
use etcd::snap::SnapName;
use etcd::wal::{Decoder, Segment, WalError};
use phrase::{Phrase, say, text};
use raft::MessageType;
use sim_core::base::Node;
use sim_core::engine::etcd::SNAP_DIR;
use sim_core::invariant::Invariant;
use sim_core::machine::{Certainty, Fatal, Machine};

use super::facts::durable::segments;
use super::facts::shadow::{Batch, Recovered, Shadow, list};
use super::facts::{Facts, StepChanges};
use super::{Answered, Check, Step};
use crate::CheckResults;

/// The state of the durability checks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Durability {
    /// The newest entry that was acknowledged to a client.
    acknowledged: u64,
}

impl Check for Durability {
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        _: &StepChanges,
        results: &mut CheckResults,
    ) {
        let shadow = facts.shadows.of(step.node);
        for batch in &shadow.claimed {
            claimed(shadow, batch.as_ref(), step.disk(), results);
        }
        for event in step.events() {
            snapshot_is_durable(step.node, event, step.disk(), results);
        }
        if shadow.sync_failed {
            says_nothing(shadow, step, results);
        }
        if let Some(recovered) = shadow.recovered {
            self.recovered(facts, shadow, recovered, results);
        }
    }

    /// W5: the output of a process's last step is discarded, so a server that exits on a failed fsync acknowledges
    /// nothing. A server that keeps running is checked at each step.
    fn died(&mut self, facts: &Facts, node: Node, _: &Fatal, results: &mut CheckResults) {
        if facts.shadows.of(node).sync_failed {
            results.exercised(Invariant::W5);
        }
    }

    /// Checks W1 when a write is acknowledged.
    fn answered(&mut self, facts: &Facts, answered: &Answered<'_>, results: &mut CheckResults) {
        let Answered { node, request, .. } = *answered;
        let is_done = answered.answer.certainty == Certainty::Done;
        if answered.asked.is_none() || answered.is_read || !is_done {
            return;
        }
        let Some(placed) = facts.replay.placed(request) else { return };
        let index = placed.index;
        self.acknowledged = self.acknowledged.max(index);
        let shadows = &facts.shadows;
        let is_durable = |shadow: &Shadow| shadow.is_durable(&shadows.committed, index);
        match facts.configurations.quorum_could(shadows, index, is_durable) {
            None => return,
            Some(true) => return results.exercised(Invariant::W1),
            Some(false) => {}
        }
        let detail = say!(
            "{node} acknowledged the write in entry {index}, which is durable on {}",
            list(shadows, is_durable)
        );
        results.violated(Invariant::W1, &[node], index, &[request], detail);
    }

    fn at_end(&mut self, _: &Facts, machines: &[Machine], results: &mut CheckResults) {
        for machine in machines {
            chain(machine.node(), &machine.disk, results);
        }
    }
}

impl Durability {
    /// Checks W2, W3 and W8. Also rechecks W1, now that the recovered log is known.
    fn recovered(
        &self,
        facts: &Facts,
        shadow: &Shadow,
        recovered: Recovered,
        results: &mut CheckResults,
    ) {
        let (node, shadows) = (shadow.node, &facts.shadows);
        let Recovered { synced, holds, died_booting } = recovered;
        let detail = || {
            let last = shadow.log.last_index();
            if shadow.repaired {
                say!(
                    "{node} had synced its log up to {synced}, but WAL repair truncated it to {last}"
                )
            } else {
                say!("{node} had synced its log up to {synced}, but recovered it only up to {last}")
            }
        };
        // A manual bit flip may destroy entries, but the server must not start without them.
        let invariant = if shadow.repaired { Invariant::W3 } else { Invariant::W2 };
        if synced > 0 {
            results.check(invariant, holds, &[node], synced, detail);
        }
        if died_booting {
            results.check(Invariant::W8, holds, &[node], synced, detail);
        }
        let index = self.acknowledged;
        if holds || index == 0 {
            return;
        }
        let has = |shadow: &Shadow| shadow.is_durable(&shadows.committed, index);
        let Some(is_left) = facts.configurations.quorum_could(shadows, index, has) else { return };
        results.check(Invariant::W1, is_left, &[node], index, || {
            say!(
                "entry {index} was acknowledged, but after {node} recovered it remains on {}",
                list(shadows, has)
            )
        });
    }
}

/// Checks W6, W5 and W1: entries that a server treats as durable are durable.
fn claimed(shadow: &Shadow, batch: Option<&Batch>, disk: &Disk, results: &mut CheckResults) {
    let Some(batch) = batch else {
        results.exercised(Invariant::W6);
        return;
    };
    let (node, index, path) = (shadow.node, batch.last_index(), &batch.path);
    let (invariant, why) = if !disk.is_name_durable(path) {
        (Invariant::W6, text!("the file name is not synced"))
    } else if shadow.sync_failed {
        (Invariant::W5, text!("the fsync failed"))
    } else {
        (Invariant::W1, text!("the data is not synced"))
    };
    let detail = say!("{node} treats its log as durable up to {index}, but {why} ({path})");
    results.violated(invariant, &[node], index, &[], detail);
}

/// Checks W7: when the WAL records a snapshot, the snapshot file is already durable.
fn snapshot_is_durable(node: Node, event: &EtcdEvent, disk: &Disk, results: &mut CheckResults) {
    let (index, saved) = match event {
        EtcdEvent::SnapshotSaved { file, index } => (*index, Some(file)),
        EtcdEvent::SnapshotInstalled { index, .. } => (*index, None),
        _ => return,
    };
    let is_its_file = |name: &str| match saved {
        Some(file) => name == file,
        None => SnapName::parse(name).is_some_and(|name| name.index == index),
    };
    let entries = disk.list(SNAP_DIR).unwrap_or_default();
    let paths = entries.iter().filter(|entry| is_its_file(&entry.name));
    let is_durable = |path: String| {
        let has_bytes = |file| disk.is_durable(file, 0..disk.len(file));
        disk.is_name_durable(&path) && disk.open(&path).is_ok_and(has_bytes)
    };
    let holds = paths.map(|entry| format!("{SNAP_DIR}/{}", entry.name)).any(is_durable);
    results.check(Invariant::W7, holds, &[node], index, || {
        say!("{node} recorded the snapshot at entry {index} before the snapshot file was durable")
    });
}

/// Checks W5: a server acknowledges nothing after a failed fsync.
fn says_nothing(shadow: &Shadow, step: &Step<'_>, results: &mut CheckResults) {
    let acknowledges = |message: &raft::Message| {
        message.msg_type == MessageType::AppResp
            && !message.reject
            && message.index > shadow.durable.last_index()
    };
    let node = shadow.node;
    if !step.messages().any(|(_, message)| message.msg_type == MessageType::AppResp) {
        return;
    }
    let acknowledgment = step.messages().find(|(_, message)| acknowledges(message));
    let index = acknowledgment.map_or(0, |(_, message)| message.index);
    results.check(Invariant::W5, acknowledgment.is_none(), &[node], index, || {
        say!("{node} acknowledged entries up to {index} after a WAL fsync failed")
    });
}

/// Checks W4 by reading the remaining segments as one log. Other errors, which stop a server, are not violations.
fn chain(node: Node, disk: &Disk, results: &mut CheckResults) {
    let segments: Vec<Segment> = segments(disk).into();
    if segments.len() < 2 {
        return;
    }
    let mut decoder = Decoder::new(&segments);
    let error = loop {
        match decoder.next_record() {
            Ok(Some(_)) => {}
            Ok(None) => break None,
            Err(error) => break Some(error),
        }
    };
    let breaks = matches!(error, Some(WalError::ChainCrc { .. }));
    results.check(Invariant::W4, !breaks, &[node], 0, || {
        error.map_or_else(Phrase::new, |error| say!("{node}: {error}"))
    });
}

#[cfg(test)]
mod tests {
    use sim::world::World;
    use sim_core::engine::etcd::LOG_DIR;
    use sim_core::scenario::Scenario;

    use super::*;

    #[test]
    fn a_crash_during_recovery_that_takes_synced_entries_breaks_w8() {
        let world = World::new(sim_core::scenario::ClusterSpec::default());
        let facts = Facts::new(world.machines());
        let comes_up = |died_booting| {
            let mut results = CheckResults::new();
            let recovered = Recovered { synced: 5, holds: false, died_booting };
            let shadow = facts.shadows.of(Node(1));
            Durability::default().recovered(&facts, shadow, recovered, &mut results);
            results.violations().iter().map(|one| one.invariant).collect::<Vec<_>>()
        };
        assert_eq!(comes_up(false), [Invariant::W2], "it had come up before");
        assert_eq!(comes_up(true), [Invariant::W2, Invariant::W8]);
    }

    #[test]
    fn a_segment_that_begins_with_another_checksum_breaks_w4() {
        let text = "cluster etcd nodes=1 seed=1 segment=4KiB\n0s load put rate=50/s\n5s end\n";
        let scenario = Scenario::parse(text).expect("it is a scenario");
        let mut world = World::of_scenario(&scenario);
        world.run_until(scenario.ends_ns());
        let mut disk = world.machine(Node(1)).disk.clone();
        let broken = |disk: &Disk| {
            let mut results = CheckResults::new();
            chain(Node(1), disk, &mut results);
            results.violations().iter().map(|one| one.invariant).collect::<Vec<_>>()
        };
        assert_eq!(broken(&disk), [], "as the server wrote it");
        let second = segments(&disk)[1].name;
        // Skip the frame header, the record type and the checksum's tag.
        let path = format!("{LOG_DIR}/{second}");
        disk.corrupt(&path, 8 + 2 + 1, 1).expect("it is there");
        assert_eq!(broken(&disk), [Invariant::W4]);
    }
}
