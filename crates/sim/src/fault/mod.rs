//! Faults: everything that breaks a world or mends it, one short file a kind, and one for those of disks.
//!
//! A kind has a payload, which is the scenario line as data, and a [`Kind`]: its name, its place in
//! the language, whether a correct cluster survives it, and how a plan (`chaos`) draws it. The
//! table below is the only other place that knows of it: a new kind is one file and one row (at
//! the end: fingerprints, which links carry, take in its place). In brackets after a module is the
//! field that names the servers concerned.
//!
//! What is in play and what does something is counted by name ([`World::faults_drawn`],
//! [`World::faults_fired`]), so that a run without an alarm can be told from one in which nothing
//! happened. The first is known from the line. The second is known only where the fault meets its
//! victim, often much later: there a new kind notes its name as fired, which is in `world/act.rs` or
//! `world/disks.rs` for what works at once, in `network/` for what befalls messages, and in
//! `machine/` for what a server or its disk runs into.
//!
//! [`World::faults_drawn`]: crate::World::faults_drawn
//! [`World::faults_fired`]: crate::World::faults_fired

mod argument;
mod disk;
mod plan;
mod points;
mod select;
mod targets;

use std::fmt;

use serde::{Deserialize, Serialize};

pub use chaos::Choice;
pub(crate) use crash_during::PointId;
pub use deliver::Chosen;
pub(crate) use plan::{Draw, Ground};
pub(crate) use points::Trigger;
pub use points::{POINTS, Point};

use crate::scenario::Target;
use crate::scenario::verb::Verb;
use crate::world::World;
use targets::Targets as _;

/// A kind of fault.
#[derive(Debug)]
pub struct Kind {
    /// What it is called in reports.
    pub name: &'static str,
    /// Whether a correct cluster survives it.
    pub survival: Survival,
    /// Its place in the language; none when another kind's verb reads it too.
    pub verb: Option<Verb>,
    /// How a plan draws it; none when no plan does.
    pub(crate) draw: Option<fn(&mut Draw)>,
}

/// Whether a correct cluster survives a fault without losing anything.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Survival {
    /// It mends, or is none.
    NoFault,
    /// Masked, or some servers stop or are away for a while.
    Survived,
    /// Not even the real system does, because of this.
    NotSurvived(&'static str),
}

/// What a payload can do.
pub(crate) trait Strike {
    /// Breaks or mends.
    fn strike(self, world: &mut World);

    /// False for a payload that ends what others of its kind began.
    fn breaks(&self) -> bool {
        true
    }
}

/// The servers that a field of a fault names; a row without such a field names none.
macro_rules! named_in {
    ($fault:ident) => {{
        let _ = $fault;
        Vec::new()
    }};
    ($fault:ident $field:ident) => {
        $fault.$field.targets()
    };
}

/// Declares the file of a kind, unless it is a row of another table.
macro_rules! file_of {
    ($module:ident) => {
        mod $module;
    };
    ($module:ident $row:ident) => {};
}

macro_rules! kinds {
    ($($(#[doc = $doc:literal])* $variant:ident = $module:ident $(:: $row:ident)? $(($servers:ident))?,)*) => {
        $(file_of!($module $($row)?);)*
        $(pub use $module::$variant;)*

        /// Something that breaks or mends.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum Fault {
            $($(#[doc = $doc])* $variant($variant),)*
        }

        /// All kinds, in the order of the table.
        pub static KINDS: &[&Kind] = &[$(&$module$(::$row)?::KIND,)*];

        impl Fault {
            /// Its kind.
            pub fn kind(&self) -> &'static Kind {
                match self { $(Fault::$variant(_) => &$module$(::$row)?::KIND,)* }
            }

            /// Whether it breaks something; otherwise it mends.
            pub fn breaks(&self) -> bool {
                self.kind().survival != Survival::NoFault
                    && match self { $(Fault::$variant(fault) => fault.breaks(),)* }
            }

            /// The servers that its line names.
            pub fn targets(&self) -> Vec<Target> {
                match self { $(Fault::$variant(fault) => named_in!(fault $($servers)?),)* }
            }

            pub(crate) fn strike(self, world: &mut World) {
                match self { $(Fault::$variant(fault) => fault.strike(world),)* }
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
    /// The power of a machine goes.
    Crash = crash(target),
    /// A server starts.
    Restart = restart(target),
    /// Groups that do not hear each other.
    Partition = partition(groups),
    /// One server hears nobody.
    Isolate = isolate(target),
    /// The network is whole again.
    Heal = heal,
    /// Messages get lost.
    Loss = loss(of),
    /// Messages take longer.
    Delay = delay(of),
    /// A bit rots.
    Flip = flip(node),
    /// What closing and opening the page does.
    Reload = reload,
    /// The power goes when a server comes to a point.
    CrashDuring = crash_during(target),
    /// No crash waits any more.
    Disarm = disarm(target),
    /// A process ends, its machine goes on.
    Kill = kill(target),
    /// A process stands still.
    Pause = pause(target),
    /// It goes on.
    Resume = resume(target),
    /// A clock runs fast or slow.
    Skew = skew(target),
    /// A clock jumps.
    Jump = jump(target),
    /// Links are cut, one way or both.
    Cut = cut(links),
    /// They are whole again.
    Mend = mend(links),
    /// Two halves that meet in one server.
    Bridge = bridge(node),
    /// Every server hears a majority, each a different one.
    Ring = ring(order),
    /// Messages arrive twice.
    Duplicate = duplicate(of),
    /// Messages overtake others.
    Reorder = reorder(of),
    /// Messages wait.
    Clog = clog(of),
    /// They go on.
    Unclog = unclog(links),
    /// One message waits.
    Hold = hold,
    /// One message arrives now.
    Deliver = deliver,
    /// One message is lost.
    Lose = lose,
    /// One kind of fault of the network ends.
    HealOne = heal_one,
    /// A plan draws faults.
    Chaos = chaos,
    /// Syncs take longer.
    DiskSlow = disk_slow(target),
    /// There is no space left.
    DiskFull = disk::full(target),
    /// Syncs fail.
    DiskFailSync = disk::fail_sync(target),
    /// Syncs lie.
    DiskLie = disk::lie(target),
    /// A write goes elsewhere.
    DiskMisdirect = disk::misdirect(target),
    /// A sector cannot be read.
    DiskBadSector = disk::bad_sector(node),
    /// A page is written early.
    DiskFlush = disk::flush(node),
    /// A page is never written.
    DiskForget = disk::forget(node),
    /// A disk works again.
    DiskMend = disk::mend(target),
    /// A machine gets an empty disk.
    Wipe = wipe(target),
    /// A bit in the log rots until the disk is mended.
    DiskRot = disk::rot(node),
    /// A process ends in order.
    Stop = stop(target),
    /// A server starts as an existing member.
    RestartExisting = restart_existing(target),
    /// A file is deleted.
    DiskRemove = disk::remove(node),
    /// Chance is another one.
    Reseed = reseed,
    /// One message arrives twice.
    Twin = twin,
    /// A server starts without the other members.
    RestartAlone = restart_alone(target),
    /// A client is cut off, or no longer.
    IsolateClient = isolate_client(from),
}

/// The names of all faults: of the kinds that break something, and of the points of crashes.
pub fn names() -> impl Iterator<Item = &'static str> {
    let breaking = KINDS.iter().filter(|kind| kind.survival != Survival::NoFault);
    breaking.map(|kind| kind.name).chain(POINTS.iter().map(|point| point.fault))
}

impl Fault {
    /// The name that it is counted by.
    pub fn name(&self) -> &'static str {
        if let Fault::CrashDuring(crash) = self { crash.point().fault } else { self.kind().name }
    }
}
