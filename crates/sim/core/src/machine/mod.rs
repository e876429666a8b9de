//! A simulated machine: a disk, a power state and a server process.
//!
//! The world sees a server only through [`Process`], which takes inputs, returns effects and uses a disk. Each
//! [engine](crate::engine) has an adapter that implements it. The world handles engine-specific types only to display
//! them.

mod answer;
mod clock;
mod excuse;
mod head;
mod milestone;
mod pause;
mod process;
mod repair_tool;
mod replayed;
mod status;
mod storage;
mod survivors;
mod timers;
mod trap;
mod upkeep;

use std::fmt;
use std::sync::Arc;

use disk::{CrashReport, Disk, Recorded};
use ordered::Set;

pub use self::answer::{Answer, Certainty};
pub use self::clock::Rate;
pub use self::excuse::Excuse;
pub use self::head::MachineHead;
pub use self::milestone::Milestone;
pub use self::process::{
    Blame, ClientOutput, Compactions, Effects, Fatal, Input, Leased, Process, Proposed, StreamInput,
};
pub use self::repair_tool::{Repair, RepairTool};
pub use self::replayed::Replayed;
pub use self::status::ServerStatus;
pub use self::survivors::Survivors;
pub use crate::base::{Role, Timer};

use self::clock::Clock;
use self::pause::Pause;
use self::storage::Rotten;
use self::trap::Traps;
use crate::base::Node;
use crate::bugs::BugId;
use crate::engine::{Engine, Memory, Message, Server, ServerEvent, StartContext};
use crate::event_key::Key;
use crate::fault::CrashDuring;
use crate::rng::Stream;
use crate::rule::Delay;
use crate::scenario::{ClusterSpec, FaultNames};

/// The exit message of a killed process.
pub const KILLED: &str = "signal: killed";

/// The capacity of a machine's disk.
pub const DISK_BYTES: u64 = 8 << 30;

/// The flags with which a server starts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Start {
    /// The default flags.
    #[default]
    Usual,
    /// As an existing member (etcd's `--initial-cluster-state=existing`).
    Existing,
    /// Without the other members (etcd's `--force-new-cluster`).
    ForceNewCluster,
}

/// The state of a machine and its process.
#[derive(Clone, Debug)]
pub enum Power {
    /// The machine is on and the process is running.
    On(Server),
    /// The machine is off.
    Off,
    /// The machine is on, but the process has exited.
    Failed(Fatal),
}

/// A server that is about to start, and its disk at that time.
pub struct Started {
    /// The process.
    pub server: Server,
    /// The disk.
    pub disk: Disk,
}

impl fmt::Debug for Started {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Started").field("server", &self.server).finish_non_exhaustive()
    }
}

/// A machine of the cluster.
#[derive(Clone)]
pub struct Machine {
    node: Node,
    engine: &'static Engine,
    /// The machine's simulated disk.
    pub disk: Disk,
    power: Power,
    boots: u32,
    node_stream: Stream,
    disk_stream: Stream,
    clock: Clock,
    /// The last clock reading that the process saw.
    shown_ns: u64,
    /// Set while the process is paused.
    pause: Option<Pause>,
    traps: Traps,
    survivors_when_tripped: Survivors,
    /// The extra delay for every fsync.
    slow: Delay,
    /// The bit that currently has bit rot.
    rotten: Option<Rotten>,
    /// The faults that took effect on this machine.
    fired: FaultNames,
    next_tick_ns: u64,
    /// The tick interval that the process started with.
    pub tick_ns: u64,
    /// The election timeout that the process started with.
    pub election_ns: u64,
    /// When the process started.
    pub started_ns: u64,
    /// When autopurge last ran in this process.
    autopurged_ns: Option<u64>,
    /// The queued event for the process's next timer.
    pub alarm: Option<Key>,
    syncs: u32,
    /// The last status of the previous process.
    previous_status: ServerStatus,
    member_id: u64,
    memory: Memory,
    /// Whether to keep a copy of the last startup for inspection.
    keeps_starts: bool,
    started: Option<Arc<Started>>,
    /// The disk operations of the process, while they are being recorded.
    pub operations: Option<Vec<Recorded>>,
    /// Whether the process reports the branches that it takes.
    pub wants_decisions: bool,
}

/// The result of one step.
pub enum Stepped {
    /// The step completed with these effects.
    Ran(Effects),
    /// The process exited, and none of the step's output was sent.
    Died(Fatal),
    /// An armed crash fired during or right after the step. Only these effects were sent; the events that
    /// follow them happened too, but were never reported.
    PowerLost(Survivors, Effects, Vec<ServerEvent>),
}

impl Machine {
    /// Records which member runs on which machine.
    pub fn meet(&mut self, machines: &[(u64, Node)]) {
        self.memory.meet(machines);
    }

    /// Switches all random streams, including the process's streams, to another stretch.
    pub fn reseed(&mut self, stretch: u32) {
        self.node_stream.move_to(stretch);
        self.disk_stream.move_to(stretch);
        if let Power::On(server) = &mut self.power {
            server.reseed(self.node_stream.draw());
        }
    }

    /// Returns the server number.
    pub fn node(&self) -> Node {
        self.node
    }

    /// Returns the state of the machine and its process.
    pub fn power(&self) -> &Power {
        &self.power
    }

    /// Returns the process, if it is running.
    pub fn server(&self) -> Option<&Server> {
        match &self.power {
            Power::On(server) => Some(server),
            Power::Off | Power::Failed(_) => None,
        }
    }

    /// Records the machine from which a message came.
    pub fn note_sender(&mut self, from: Node, message: &Message) {
        if let Power::On(server) = &mut self.power {
            server.note_sender(from, message);
        }
    }

    /// Tells a running process that the cluster now has this many machines.
    pub fn set_machines(&mut self, nodes: u32) {
        if let Power::On(server) = &mut self.power {
            server.set_machines(nodes);
        }
    }

    /// Whether the machine is on, regardless of its process.
    pub fn has_power(&self) -> bool {
        !matches!(self.power, Power::Off)
    }

    /// Whether the process is running.
    pub fn is_up(&self) -> bool {
        self.server().is_some()
    }

    /// Whether this member's process is running here. A removed member's machine may have rejoined with a new ID.
    pub fn is_up_as(&self, member_id: u64) -> bool {
        self.is_up() && self.member_id == member_id
    }

    /// Keeps a copy of each later startup for inspection.
    pub fn keep_starts(&mut self) {
        self.keeps_starts = true;
    }

    /// Stops keeping copies of startups.
    pub fn forget_starts(&mut self) {
        (self.keeps_starts, self.started) = (false, None);
    }

    /// Returns the copy of the last startup.
    pub fn started(&self) -> Option<&Arc<Started>> {
        self.started.as_ref()
    }

    /// Returns the process's current status, or its last status if it has exited.
    pub fn last_status(&self) -> ServerStatus {
        self.server().map_or_else(|| self.previous_status.clone(), |server| server.status())
    }

    /// Returns the highest revision and log index of this process and the previous process. A server reports 0 during
    /// startup.
    pub fn progress(&self) -> (i64, u64) {
        let (now, before) = (self.last_status(), &self.previous_status);
        (now.revision.max(before.revision), now.last_index.max(before.last_index))
    }

    /// Whether the process and the disk run at normal speed.
    pub fn is_undisturbed(&self) -> bool {
        self.clock.is_true() && !self.is_paused() && self.slow.is_none()
    }

    /// Returns the member ID.
    pub fn member_id(&self) -> u64 {
        self.member_id
    }

    /// Returns the number of startups.
    pub fn boots(&self) -> u32 {
        self.boots
    }

    /// Returns the number of pending fsyncs.
    pub fn syncs(&self) -> u32 {
        self.syncs
    }

    /// Describes the environment for a new process, including a running peer that it can query.
    pub fn site<'a>(
        &self,
        spec: &'a ClusterSpec,
        other: Option<&'a Server>,
        taken: &'a [u64],
        start: Start,
    ) -> StartContext<'a> {
        StartContext {
            spec,
            node: self.node,
            has_log: self.has_log(),
            other,
            taken,
            start,
            launch: None,
        }
    }

    /// Checks whether a process could start in this environment. The error is its exit message.
    pub fn may_start(&self, site: &StartContext<'_>) -> Result<(), String> {
        (self.engine.may_start)(site, &self.memory)
    }

    /// Starts a new process, and returns the time of its first tick.
    pub fn start(&mut self, site: &StartContext<'_>, now_ns: u64, bugs: &Set<BugId>) -> u64 {
        assert!(!self.is_up(), "{} is started once", self.node);
        self.boots += 1;
        self.shown_ns = 0;
        (self.tick_ns, self.started_ns) = (site.spec.tick_ns, now_ns);
        self.election_ns = self.tick_ns * u64::from(site.spec.election_ticks);
        self.alarm = None;
        self.autopurged_ns = None;
        self.traps.set_on(self.engine, &mut self.disk);
        let server = (self.engine.start)(site, &mut self.memory, bugs, &mut self.node_stream);
        self.member_id = server.member_id();
        self.started = self
            .keeps_starts
            .then(|| Arc::new(Started { server: server.clone(), disk: self.disk.clone() }));
        self.power = Power::On(server);
        self.next_tick_ns = now_ns + 1 + self.node_stream.below(site.spec.tick_ns);
        self.next_tick_ns
    }

    /// Records a process that exited immediately at startup.
    pub fn refuse(&mut self, reason: &str) {
        self.boots += 1;
        self.power = Power::Failed(Fatal::of(reason));
    }

    /// Runs the process for one input. `effects` must be empty; it only lends its memory.
    pub fn step(&mut self, now_ns: u64, input: Input, mut effects: Effects) -> Stepped {
        let Power::On(server) = &mut self.power else {
            unreachable!("{}: only a running process gets input", self.node);
        };
        self.shown_ns = self.shown_ns.max(self.clock.show(now_ns));
        effects.wants_decisions = self.wants_decisions;
        let is_boot = matches!(input, Input::Boot);
        if self.operations.is_some() {
            self.disk.start_recording();
        }
        let ended = server.step(self.shown_ns, input, &mut self.disk, &mut effects);
        if let Some(operations) = &mut self.operations {
            operations.extend(self.disk.stop_recording());
        }
        if self.disk.tripped() {
            return self.tripped(effects.trace);
        }
        if !self.traps.is_empty() {
            let is_restart = is_boot && self.boots > 1;
            let passed = |milestone| {
                is_restart && milestone == Milestone::Restarted || effects.pass(milestone)
            };
            if let Some(closed) = self.traps.take_reached(passed) {
                self.fired.insert(closed.point.fault);
                let (sent, unreported) = if closed.lets_out {
                    (effects, Vec::new())
                } else {
                    (Effects::default(), effects.trace)
                };
                return Stepped::PowerLost(closed.survivors, sent, unreported);
            }
        }
        match ended {
            Ok(()) => Stepped::Ran(effects),
            Err(fatal) => {
                self.note_disk_faults(&fatal);
                self.end_process(fatal.clone());
                Stepped::Died(fatal)
            }
        }
    }

    /// Handles a crash that was triggered by a disk operation.
    fn tripped(&mut self, unreported: Vec<ServerEvent>) -> Stepped {
        let closed = self.traps.take_tripped(self.engine, &self.disk);
        self.fired.insert(closed.map_or("crash", |closed| closed.point.fault));
        let survivors = closed.map_or(self.survivors_when_tripped, |closed| closed.survivors);
        Stepped::PowerLost(survivors, Effects::default(), unreported)
    }

    /// Ends the process and leaves the machine on.
    pub fn end_process(&mut self, fatal: Fatal) {
        self.previous_status = self.last_status();
        self.power = Power::Failed(fatal);
        self.pause = None;
    }

    /// Arms a crash at the n-th disk operation from now.
    pub fn arm(&mut self, operations: u32, survivors: Survivors) {
        self.survivors_when_tripped = survivors;
        self.disk.arm_crash(operations);
    }

    /// Arms a crash at a crash point.
    pub fn arm_at_point(&mut self, crash: CrashDuring) {
        self.traps.add(crash);
        self.traps.set_on(self.engine, &mut self.disk);
    }

    /// Whether a crash waits for a crash point.
    pub fn is_armed(&self) -> bool {
        !self.traps.is_empty()
    }

    /// Cancels all armed crashes.
    pub fn disarm(&mut self) {
        self.traps.clear();
        self.disk.disarm_crash();
    }

    /// Cuts the power.
    pub fn cut_power(&mut self, survivors: Survivors) -> CrashReport {
        self.previous_status = self.last_status();
        self.power = Power::Off;
        self.pause = None;
        self.survivors_when_tripped = Survivors::Nothing;
        self.syncs = 0;
        self.disk.crash(&mut survivors.draw(&mut self.disk_stream))
    }

    /// Drops the member ID, so that the machine joins as a new member.
    pub fn forget_identity(&mut self) {
        self.memory.retire(self.member_id);
    }

    /// The faults that took effect on this machine.
    pub fn fired(&self) -> FaultNames {
        let mut fired = self.fired.clone();
        let met = self.disk.faults().met;
        let counts = [
            ("disk full", met.full),
            ("disk fail-sync", met.failed_syncs),
            ("disk lie", met.lying_syncs),
            ("disk misdirect", met.misdirected),
        ];
        counts.iter().filter(|(_, met)| *met > 0).for_each(|(name, _)| fired.insert(name));
        fired
    }
}
