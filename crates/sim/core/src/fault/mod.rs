//! Fault injection: every command that breaks or repairs a world. Each kind has its own file; disk faults share one.
//!
//! A fault kind consists of a payload, which is the parsed command, and a [`Kind`]. The `Kind` has the name, the verb,
//! whether a correct cluster survives the fault, and how a plan (`chaos`) draws it. To add a kind:
//!
//! 1. Add a module, or a row in `disk.rs`.
//! 2. Append a row to the table below. Its position enters fingerprints, and links contain fingerprints. The field in
//!    parentheses after a module holds the target servers.
//! 3. Add its effect in `sim/world/src/world/faults.rs`.
//! 4. If a plan can draw it, add it to `ONLY_NAMED` in `chaos.rs`. If a value turns it off, add it to [`Fault::breaks`].
//! 5. A disk fault that makes operations fail also belongs in `Machine::has_sound_disk`, and needs an `Excuse` that
//!    matches the server's exit. A disk's faults are saved, so a new field must go into the trailer in `sim/world/src/head.rs`.
//! 6. A fault on messages needs an effect in `rule/` and its name in `heal_one.rs`, both appended. In `sim/world/src/network`,
//!    `decide` computes the effect, and both `send` (etcd) and `send_segment` (ZooKeeper) must apply it. If TCP rules the
//!    fault out, use `refuse_on_connections`, and add it to `OF_SINGLE_MESSAGES` in `chaos.rs`.
//!
//! The world tracks by name which faults were injected (`World::faults_drawn`) and which took effect
//! (`World::faults_fired`). That distinguishes a run that passed from a run in which nothing happened. Injection is
//! known from the command. The effect often comes much later, so a new kind must mark itself as fired where it acts: in
//! `sim/world/src/world` for immediate effects, in `sim/world/src/network` for effects on messages, and in `machine/` for faults
//! that a server or its disk runs into.

mod argument;
mod bridge;
mod chaos;
mod clog;
mod crash;
mod crash_during;
mod cut;
mod delay;
mod deliver;
mod disarm;
mod disk;
mod disk_slow;
mod duplicate;
mod flip;
mod heal;
mod heal_one;
mod hold;
mod isolate;
mod isolate_client;
mod jump;
mod kill;
mod lose;
mod loss;
mod mend;
mod partition;
mod pause;
mod plan;
mod points;
mod reload;
mod reorder;
mod reseed;
mod restart;
mod restart_alone;
mod restart_existing;
mod resume;
mod ring;
mod select;
mod skew;
mod skip_sync;
mod stop;
mod targets;
mod twin;
mod unclog;
mod upkeep;
mod wipe;

use std::fmt;

use serde::{Deserialize, Serialize};

pub(crate) use self::select::links;
pub use chaos::{Choice, PATIENCE_ELECTIONS};
pub(crate) use crash_during::PointId;
pub use deliver::Chosen;
pub(crate) use plan::{Draw, PlanInputs};
pub(crate) use points::Trigger;
pub use points::{POINTS, Point};

use crate::machine::Rate;
use crate::scenario::Target;
use crate::scenario::verb::Verb;
use targets::Targets as _;

/// A kind of fault.
#[derive(Debug)]
pub struct Kind {
    /// The name used in reports.
    pub name: &'static str,
    /// Whether a correct cluster survives it.
    pub survival: Survival,
    /// The verb in the scenario language, or `None` if another kind's verb parses this kind too.
    pub verb: Option<Verb>,
    /// How a plan draws the fault, or `None` if plans never do.
    pub(crate) draw: Option<fn(&mut Draw)>,
}

/// Whether a correct cluster survives a fault without losing anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survival {
    /// The command repairs something, or is not a fault.
    NoFault,
    /// The cluster masks the fault, or some servers are unavailable for a while.
    Survived,
    /// Even the real system does not survive the fault, for this reason.
    NotSurvived(&'static str),
}

/// Expands to the servers in a fault's target field, or to no servers if the row has no such field.
macro_rules! named_in {
    ($fault:ident) => {{
        let _ = $fault;
        Vec::new()
    }};
    ($fault:ident $field:ident) => {
        $fault.$field.targets()
    };
}

macro_rules! kinds {
    ($($(#[doc = $doc:literal])* $variant:ident = $module:ident $(:: $row:ident)? $(($servers:ident))?,)*) => {
        $(pub use $module::$variant;)*

        /// A command that injects or repairs a fault.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum Fault {
            $($(#[doc = $doc])* $variant($variant),)*
        }

        /// All fault kinds, in table order.
        pub static KINDS: &[&Kind] = &[$(&$module$(::$row)?::KIND,)*];

        impl Fault {
            /// Returns the fault's row in the table.
            pub fn kind(&self) -> &'static Kind {
                match self { $(Fault::$variant(_) => &$module$(::$row)?::KIND,)* }
            }

            /// Returns the servers that the command names.
            pub fn targets(&self) -> Vec<Target> {
                match self { $(Fault::$variant(fault) => named_in!(fault $($servers)?),)* }
            }
        }

        impl fmt::Display for Fault {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self { $(Fault::$variant(fault) => fault.fmt(f),)* }
            }
        }

        $(impl From<$variant> for Fault {
            fn from(fault: $variant) -> Fault { Fault::$variant(fault) }
        })*
    };
}

kinds! {
    /// A machine loses power.
    Crash = crash(target),
    /// A server starts.
    Restart = restart(target),
    /// The network splits into groups of servers.
    Partition = partition(groups),
    /// One server is disconnected from the others.
    Isolate = isolate(target),
    /// All network faults are cleared.
    Heal = heal,
    /// Messages are dropped.
    Loss = loss(of),
    /// Messages are delayed.
    Delay = delay(of),
    /// A bit flips on a disk.
    Flip = flip(node),
    /// All servers lose power and restart, as on a page reload.
    Reload = reload,
    /// A machine loses power at a crash point.
    CrashDuring = crash_during(target),
    /// Pending crashes are canceled.
    Disarm = disarm(target),
    /// A process is killed while its machine keeps running.
    Kill = kill(target),
    /// A process is paused.
    Pause = pause(target),
    /// A paused process resumes.
    Resume = resume(target),
    /// A clock runs fast or slow.
    Skew = skew(target),
    /// A clock jumps.
    Jump = jump(target),
    /// Links are cut in one or both directions.
    Cut = cut(links),
    /// Cut links are restored.
    Mend = mend(links),
    /// The network splits into two halves that share one server.
    Bridge = bridge(node),
    /// Each server can reach a different majority.
    Ring = ring(order),
    /// Messages arrive twice.
    Duplicate = duplicate(of),
    /// Messages are reordered.
    Reorder = reorder(of),
    /// Messages are queued.
    Clog = clog(of),
    /// Queued messages are released.
    Unclog = unclog(links),
    /// One message is held.
    Hold = hold,
    /// One message is delivered immediately.
    Deliver = deliver,
    /// One message is dropped.
    Lose = lose,
    /// One kind of network fault is cleared.
    HealOne = heal_one,
    /// Random faults are injected.
    Chaos = chaos,
    /// Fsyncs are delayed.
    DiskSlow = disk_slow(target),
    /// A disk is full.
    DiskFull = disk::full(target),
    /// Fsyncs fail.
    DiskFailSync = disk::fail_sync(target),
    /// Fsyncs succeed without writing.
    DiskLie = disk::lie(target),
    /// A write goes to the wrong sector.
    DiskMisdirect = disk::misdirect(target),
    /// A sector cannot be read.
    DiskBadSector = disk::bad_sector(node),
    /// A page is written early.
    DiskFlush = disk::flush(node),
    /// A page is never written.
    DiskForget = disk::forget(node),
    /// A disk's faults are cleared.
    DiskMend = disk::mend(target),
    /// A machine gets an empty disk.
    Wipe = wipe(target),
    /// A log record has bit rot until the disk is repaired.
    DiskRot = disk::rot(node),
    /// A process shuts down gracefully.
    Stop = stop(target),
    /// A server starts as an existing member.
    RestartExisting = restart_existing(target),
    /// A file is deleted.
    DiskRemove = disk::remove(node),
    /// The random seed changes.
    Reseed = reseed,
    /// One message arrives twice.
    Twin = twin,
    /// A server starts without the other members.
    RestartAlone = restart_alone(target),
    /// A client is isolated or reconnected.
    IsolateClient = isolate_client(from),
    /// An election timer expires.
    Campaign = upkeep::campaign(target),
    /// A ZooKeeper server saves a snapshot.
    Snapshot = upkeep::snapshot(target),
    /// A ZooKeeper server's old files are deleted.
    Purge = upkeep::purge(target),
    /// A data directory is repaired.
    RepairFiles = upkeep::repair_files(target),
    /// Some fsyncs are switched off.
    SkipSync = skip_sync,
}

/// Returns the names of all fault kinds and crash points. Repairs are not included.
pub fn names() -> impl Iterator<Item = &'static str> {
    let breaking = KINDS.iter().filter(|kind| kind.survival != Survival::NoFault);
    breaking.map(|kind| kind.name).chain(POINTS.iter().map(|point| point.fault))
}

impl Fault {
    /// True for a fault, false for a repair. A fault with a neutral value, such as `loss 0%`, is a repair.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other faults have no neutral value")]
    pub fn breaks(&self) -> bool {
        match self {
            Fault::Delay(Delay { delay, .. }) | Fault::DiskSlow(DiskSlow { delay, .. }) => {
                !delay.is_none()
            }
            Fault::Loss(Loss { ppm, .. })
            | Fault::Duplicate(Duplicate { ppm, .. })
            | Fault::Reorder(Reorder { ppm, .. }) => *ppm > 0,
            Fault::Skew(skew) => skew.rate != Rate::TRUE,
            Fault::IsolateClient(isolate) => !isolate.heals,
            Fault::SkipSync(skip) => !skip.names.is_empty(),
            _ => self.kind().survival != Survival::NoFault,
        }
    }

    /// Returns the name under which the fault is counted.
    pub fn name(&self) -> &'static str {
        if let Fault::CrashDuring(crash) = self { crash.point().fault } else { self.kind().name }
    }
}
