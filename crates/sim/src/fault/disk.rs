//! Faults of disks, a row each. `disk slow` has a file of its own: such a line can also end what another one began.

use std::fmt;

use disk::Faults;
use phrase::text;
use serde::{Deserialize, Serialize};

use super::argument::{Argument, FilePath, Page, RecordNumber, SectorNumber, Times};
use super::{Crash, Draw, Kind, Restart, Strike, Survival};
use crate::machine::{Excuse, Survivors};
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Node, Target};
use crate::world::World;

/// Makes of each row the payload, whose fields are the arguments of the line, and its kind in a module of its own.
macro_rules! disk_faults {
    ($(
        $(#[doc = $doc:literal])*
        $fault:ident($($field:ident: $argument:ty),*) in $module:ident {
            line: $name:literal $usage:literal,
            help: $help:expr,
            example: $example:literal,
            survival: $survival:expr,
            draw: $draw:expr,
            strike: |$world:ident| $strike:expr,
        }
    )*) => {$(
        $(#[doc = $doc])*
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub struct $fault {
            $(pub(super) $field: $argument,)*
        }

        pub(super) mod $module {
            use super::*;

            pub(in crate::fault) static KIND: Kind = Kind {
                name: $name,
                survival: $survival,
                verb: Some(Verb {
                    name: $name,
                    group: Group::Disks,
                    usage: concat!($name, " ", $usage),
                    help: $help,
                    example: concat!($name, " ", $example),
                    parse: |words, context| {
                        let fault = $fault { $($field: Argument::read(words, context)?,)* };
                        Ok(Action::Fault(fault.into()))
                    },
                }),
                draw: $draw,
            };
        }

        impl Strike for $fault {
            fn strike(self, $world: &mut World) {
                let $fault { $($field,)* } = self;
                $strike;
            }
        }

        impl fmt::Display for $fault {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str($name)?;
                $(self.$field.print(f)?;)*
                Ok(())
            }
        }
    )*};
}

disk_faults! {
    /// No space is left until the disk is mended.
    DiskFull(target: Target) in full {
        line: "disk full" "SERVER|leader|all",
        help: text!("leaves no space on a disk until `disk mend`; what is reserved can still be written"),
        example: "n2",
        survival: Survival::Survived,
        draw: Some(draw_full),
        strike: |world| fail(world, target, Excuse::Full, |faults| faults.is_full = true),
    }

    /// The next syncs fail, and the pages that they covered count as clean, as on Linux.
    DiskFailSync(target: Target, syncs: Times) in fail_sync {
        line: "disk fail-sync" "SERVER|leader|all [N]",
        help: text!("lets the next syncs fail (one, or N); as on Linux, nothing writes what they covered any more"),
        example: "n2",
        survival: Survival::Survived,
        draw: Some(draw_fail_sync),
        strike: |world| fail(world, target, Excuse::Failing, |faults| faults.failing_syncs = syncs.0),
    }

    /// The next syncs of files are acknowledged and write nothing.
    DiskLie(target: Target, syncs: Times) in lie {
        line: "disk lie" "SERVER|leader|all [N]",
        help: text!("acknowledges the next syncs of files (one, or N) and writes nothing"),
        example: "n2",
        survival: Survival::NotSurvived("what was acknowledged was never written"),
        draw: None,
        strike: |world| fail(world, target, Excuse::Lost, |faults| faults.lying_syncs = syncs.0),
    }

    /// One sector of the next sync of a file is written further on in it.
    DiskMisdirect(target: Target, by_sectors: Times) in misdirect {
        line: "disk misdirect" "SERVER|leader|all [N]",
        help: text!("writes the first sector of the next sync N sectors further on (1); found when it is next read"),
        example: "n2",
        survival: Survival::NotSurvived("what was acknowledged was written over something else"),
        draw: None,
        strike: |world| fail(world, target, Excuse::Lost, |faults| faults.misdirect_by = Some(by_sectors.0)),
    }

    /// A sector cannot be read until it is written as a whole.
    DiskBadSector(node: Node, path: FilePath, sector: SectorNumber) in bad_sector {
        line: "disk bad-sector" "SERVER PATH SECTOR",
        help: text!("makes a sector unreadable; `wal` is the newest segment of the log, `wal~1` the one before"),
        example: "n2 wal 0",
        survival: Survival::Survived,
        draw: Some(draw_bad_sector),
        strike: |world| world.spoil(node, &path.0, sector.0),
    }

    /// An unsynced page reaches the disk ahead of older ones.
    DiskFlush(node: Node, path: FilePath, page: Page) in flush {
        line: "disk flush" "SERVER PATH PAGE",
        help: text!("writes one un-synced page (4096 bytes, by number) back early; `wal` is the newest segment"),
        example: "n2 wal 0",
        survival: Survival::Survived,
        draw: Some(draw_flush),
        strike: |world| world.flush_page(node, &path.0, page.0),
    }

    /// An unsynced page counts as clean: nothing writes it, unless it is written to again.
    DiskForget(node: Node, path: FilePath, page: Page) in forget {
        line: "disk forget" "SERVER PATH PAGE",
        help: text!("lets one un-synced page (4096 bytes, by number) never reach the disk, whatever is synced"),
        example: "n2 wal 0",
        survival: Survival::NotSurvived("what was acknowledged was never written"),
        draw: None,
        strike: |world| world.forget_page(node, &path.0, page.0),
    }

    /// A record of the newest log file does not read back as it was written, until the disk is mended.
    DiskRot(node: Node, record: RecordNumber) in rot {
        line: "disk rot" "SERVER RECORD",
        help: text!("turns one bit over in a record of the newest log segment (the RECORD-th, counted round), until `disk mend`; found when it is next read"),
        example: "n2 7",
        survival: Survival::Survived,
        draw: Some(draw_rot),
        strike: |world| world.rot(node, record.0),
    }

    /// A file is deleted.
    DiskRemove(node: Node, path: FilePath) in remove {
        line: "disk remove" "SERVER PATH",
        help: text!("deletes a file, as people do who want more space; a server that runs does not notice"),
        example: "n1 wal",
        survival: Survival::NotSurvived("what was in the file is gone"),
        draw: None,
        strike: |world| world.remove_file(node, &path.0),
    }

    /// All faults of a disk end. What they lost stays lost.
    DiskMend(target: Target) in mend {
        line: "disk mend" "SERVER|leader|all",
        help: text!("ends all faults of a disk; what they lost stays lost"),
        example: "n2",
        survival: Survival::NoFault,
        draw: None,
        strike: |world| for node in world.targets(target) {
            world.mend_disk(node);
        },
    }
}

/// Sets a fault that stands until the disk is mended, or has done its work.
fn fail(world: &mut World, target: Target, excuse: Excuse, set: impl Fn(&mut Faults)) {
    for node in world.targets(target) {
        world.set_disk_faults(node, excuse, &set);
    }
}

/// Leaves no space until the server needs some and exits; then there is space, and it starts again.
fn draw_full(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(1, 2_500..5_000) {
        let target = Target::Node(node);
        plan.at(from_ns, DiskFull { target });
        plan.repaired(node, until_ns);
        plan.at(until_ns, Restart { target });
    }
}

/// Ends the server by a failed sync. Its cache holds what is not on the disk and counts as clean, so the machine is
/// switched off before the server starts again: nobody may rely on such a cache.
fn draw_fail_sync(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(2, 1_500..4_000) {
        let target = Target::Node(node);
        plan.at(from_ns, DiskFailSync { target, syncs: Times(1) });
        plan.repaired(node, until_ns);
        let survivors = plan.survivors();
        plan.at(until_ns, Crash { target, survivors, at_disk_operation: None });
        plan.at(until_ns + 1, Restart { target });
    }
}

/// Starts the server again, which exits at what it cannot read; then the sector can be read again.
fn draw_bad_sector(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(1, 1_000..3_000) {
        let target = Target::Node(node);
        let survivors = Survivors::Nothing;
        let files = plan.layout().read_at_boot;
        let files = if plan.insists() { &files[..1] } else { files };
        let (path, sectors) = plan.one_of(files);
        let (path, sector) = (FilePath(path.to_owned()), SectorNumber(plan.below(sectors) as u64));
        plan.at(from_ns, DiskBadSector { node, path, sector });
        plan.at(from_ns, Crash { target, survivors, at_disk_operation: None });
        plan.at(from_ns + (until_ns - from_ns) / 2, Restart { target });
        plan.repaired(node, until_ns);
        plan.at(until_ns, Crash { target, survivors, at_disk_operation: None });
        plan.at(until_ns + 1, Restart { target });
    }
}

/// Chooses pages of the log and of the backend that are likely to be written just then.
fn draw_flush(plan: &mut Draw) {
    for (at_ns, _) in plan.windows(60, 1..2) {
        let path = FilePath(plan.one_of(&["wal", plan.layout().database]).to_owned());
        let page = Page(plan.one_of(&[0, 1, 2, 3, 4, 5, 6, 7]));
        let node = plan.node();
        plan.at(at_ns, DiskFlush { node, path, page });
    }
}

/// Starts the server again, which finds the damage and stops. With its disk mended it has all that it had.
fn draw_rot(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(2, 1_000..4_000) {
        let (target, survivors) = (Target::Node(node), plan.survivors());
        let record = RecordNumber(crate::scenario::small(plan.below(1_000) as u64));
        plan.at(from_ns, Crash { target, survivors, at_disk_operation: None });
        plan.at(from_ns + 1, DiskRot { node, record });
        plan.at(from_ns + (until_ns - from_ns) / 2, Restart { target });
        plan.repaired(node, until_ns);
        plan.at(until_ns + 1, Restart { target });
    }
}
