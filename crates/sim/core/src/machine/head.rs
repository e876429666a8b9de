//! Creates a machine, and saves and restores its state outside the disk.

use disk::{Disk, Faults};
use serde::{Deserialize, Serialize};

use super::clock::Clock;
use super::status::ServerStatus;
use super::storage::Rotten;
use super::survivors::Survivors;
use super::trap::Traps;
use super::{DISK_BYTES, Machine, Power};
use crate::base::Node;
use crate::engine::Memory;
use crate::rng::{Consumer, Stream};
use crate::rule::Delay;
use crate::scenario::{ClusterSpec, FaultNames};

/// The machine state in the saved metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MachineHead {
    boots: u32,
    node_position: u128,
    disk_position: u128,
    clock: Clock,
    traps: Traps,
    slow: Delay,
    rotten: Option<Rotten>,
    disk_faults: Faults,
    fired: FaultNames,
    memory: Memory,
}

impl MachineHead {
    /// Validates state that was loaded from storage.
    pub fn is_sound(&self) -> bool {
        self.clock.is_sound() && self.traps.is_sound()
    }
}

impl Machine {
    /// Creates a machine that is off. Its disk is empty unless the cluster has initial logs.
    pub fn new(spec: &ClusterSpec, node: Node) -> Machine {
        let head = MachineHead {
            boots: 0,
            node_position: 0,
            disk_position: 0,
            clock: Clock::default(),
            traps: Traps::default(),
            slow: Delay::fixed(0),
            rotten: None,
            disk_faults: Faults::default(),
            fired: FaultNames::default(),
            memory: Memory::default(),
        };
        let mut disk = Disk::new(DISK_BYTES);
        let write_past = spec.engine.engine().write_past;
        if let Some(write) = write_past.filter(|_| spec.has_past(node)) {
            write(spec, node, &mut disk);
        }
        Machine::resume(spec, node, &head, disk)
    }

    /// Returns the machine's state for the saved metadata.
    pub fn head(&self) -> MachineHead {
        MachineHead {
            boots: self.boots,
            node_position: self.node_stream.position(),
            disk_position: self.disk_stream.position(),
            clock: self.clock,
            traps: self.traps.clone(),
            slow: self.slow,
            rotten: self.rotten.clone(),
            disk_faults: self.disk.faults().clone(),
            fired: self.fired.clone(),
            memory: self.memory.clone(),
        }
    }

    /// Creates a machine that is off, with an existing disk.
    pub fn resume(spec: &ClusterSpec, node: Node, head: &MachineHead, mut disk: Disk) -> Machine {
        disk.set_faults(head.disk_faults.clone());
        let (engine, mut memory) = (spec.engine.engine(), head.memory.clone());
        let member_id = (engine.member_id)(spec, node, &disk, &mut memory);
        let boots = head.boots.max(u32::from(disk.exists(engine.layout.log_dir)));
        Machine {
            node,
            engine,
            disk,
            power: Power::Off,
            boots,
            node_stream: Stream::at(spec.seed, Consumer::Node(node), head.node_position),
            disk_stream: Stream::at(spec.seed, Consumer::Disk(node), head.disk_position),
            clock: head.clock,
            shown_ns: 0,
            pause: None,
            traps: head.traps.clone(),
            survivors_when_tripped: Survivors::Nothing,
            slow: head.slow,
            rotten: head.rotten.clone(),
            fired: head.fired.clone(),
            next_tick_ns: 0,
            tick_ns: spec.tick_ns,
            election_ns: spec.tick_ns * u64::from(spec.election_ticks),
            started_ns: 0,
            autopurged_ns: None,
            alarm: None,
            syncs: 0,
            previous_status: ServerStatus::default(),
            member_id,
            memory,
            keeps_starts: false,
            started: None,
            operations: None,
            wants_decisions: false,
        }
    }
}
