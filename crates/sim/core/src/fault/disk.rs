//! Disk faults, one table row each. `disk slow` has its own file, because the same command also clears the fault.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::argument::{Argument, FilePath, Page, RecordNumber, SectorNumber, Times};
use super::{Crash, Draw, Kind, Restart, Survival};
use crate::base::Node;
use crate::machine::Survivors;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::{Action, Target};

/// Generates a payload struct, whose fields are the command's arguments, and a module with the `Kind` for each row.
///
/// `line` is the spelling that `help` shows. `canonical` overrides it in reports, links and recordings.
macro_rules! disk_faults {
    ($(
        $(#[doc = $doc:literal])*
        $fault:ident($($field:ident: $argument:ty),*) in $module:ident {
            line: $verb:literal $usage:literal,
            $(canonical: $canonical:literal,)?
            help: $help:expr,
            example: $example:literal,
            survival: $survival:expr,
            draw: $draw:expr,
        }
    )*) => {$(
        $(#[doc = $doc])*
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub struct $fault {
            $(#[doc = "An argument of the fault."] pub $field: $argument,)*
        }

        pub(super) mod $module {
            use super::*;

            pub(in crate::fault) static KIND: Kind = Kind {
                name: [$($canonical,)? $verb][0],
                survival: $survival,
                verb: Some(Verb {
                    name: $verb,
                    group: Group::Disks,
                    usage: concat!($verb, " ", $usage),
                    help: $help,
                    example: concat!($verb, " ", $example),
                    parse: |words, context| {
                        let fault = $fault { $($field: Argument::read(words, context)?,)* };
                        Ok(Action::Fault(fault.into()))
                    },
                }),
                draw: $draw,
            };
        }

        impl fmt::Display for $fault {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str($module::KIND.name)?;
                $(self.$field.print(f)?;)*
                Ok(())
            }
        }
    )*};
}

disk_faults! {
    /// The disk has no free space until it is repaired.
    DiskFull(target: Target) in full {
        line: "disk full" "SERVER|leader|all",
        help: text!("fills a disk until `disk repair`; preallocated space stays writable"),
        example: "n2",
        survival: Survival::Survived,
        draw: Some(draw_full),
    }

    /// The next fsyncs fail, and their dirty pages are marked clean, as on Linux.
    DiskFailSync(target: Target, syncs: Times) in fail_sync {
        line: "disk fail-sync" "SERVER|leader|all [N]",
        help: text!("fails the next N fsyncs (default 1); as on Linux, their dirty pages are never written"),
        example: "n2",
        survival: Survival::Survived,
        draw: Some(draw_fail_sync),
    }

    /// The next file fsyncs succeed without writing anything.
    DiskLie(target: Target, syncs: Times) in lie {
        line: "disk lie" "SERVER|leader|all [N]",
        help: text!("makes the next N file fsyncs (default 1) succeed without writing"),
        example: "n2",
        survival: Survival::NotSurvived("acknowledged data was never written"),
        draw: None,
    }

    /// The next file fsync writes one sector to a later offset in the file.
    DiskMisdirect(target: Target, by_sectors: Times) in misdirect {
        line: "disk misdirect" "SERVER|leader|all [N]",
        help: text!("writes the next fsync's first sector N sectors too far (default 1); a read may detect it"),
        example: "n2",
        survival: Survival::NotSurvived("acknowledged data overwrote other data"),
        draw: None,
    }

    /// A sector is unreadable until it is completely overwritten.
    DiskBadSector(node: Node, path: FilePath, sector: SectorNumber) in bad_sector {
        line: "disk bad-sector" "SERVER PATH SECTOR",
        help: text!("makes a sector unreadable; `wal` is the newest log segment, `wal~1` the previous one"),
        example: "n2 wal 0",
        survival: Survival::Survived,
        draw: Some(draw_bad_sector),
    }

    /// An unsynced page reaches the disk before older pages.
    DiskFlush(node: Node, path: FilePath, page: Page) in flush {
        line: "disk flush" "SERVER PATH PAGE",
        help: text!("writes an unsynced 4096-byte page to disk early; `wal` is the newest log segment"),
        example: "n2 wal 0",
        survival: Survival::Survived,
        draw: Some(draw_flush),
    }

    /// An unsynced page is marked clean, so it is never written unless it is modified again.
    DiskForget(node: Node, path: FilePath, page: Page) in forget {
        line: "disk forget" "SERVER PATH PAGE",
        help: text!("keeps an unsynced 4096-byte page from reaching the disk, even on fsync"),
        example: "n2 wal 0",
        survival: Survival::NotSurvived("acknowledged data was never written"),
        draw: None,
    }

    /// A record in the newest log file has bit rot until the disk is repaired.
    DiskRot(node: Node, record: RecordNumber) in rot {
        line: "disk rot" "SERVER RECORD",
        help: text!("flips a bit in a record of the newest log segment until `disk repair` (RECORD wraps around); \
            a read may detect it"),
        example: "n2 7",
        survival: Survival::Survived,
        draw: Some(draw_rot),
    }

    /// A file is deleted.
    DiskRemove(node: Node, path: FilePath) in remove {
        line: "disk remove" "SERVER PATH",
        help: text!("deletes a file; a running server does not notice"),
        example: "n1 wal",
        survival: Survival::NotSurvived("the data in the file is lost"),
        draw: None,
    }

    /// Clears all faults on a disk. Lost data stays lost.
    DiskMend(target: Target) in mend {
        line: "disk repair" "SERVER|leader|all",
        canonical: "disk mend",
        help: text!("clears all faults on a disk; lost data stays lost"),
        example: "n2",
        survival: Survival::NoFault,
        draw: None,
    }
}

/// Fills the disk until the server needs space and exits, then repairs the disk and restarts the server.
fn draw_full(plan: &mut Draw) {
    for (node, from_ns, until_ns) in plan.outages(1, 2_500..5_000) {
        let target = Target::Node(node);
        plan.at(from_ns, DiskFull { target });
        plan.repaired(node, until_ns);
        plan.at(until_ns, Restart { target });
    }
}

/// Makes the server exit on a failed fsync. The page cache then has clean pages that are not on disk, so the machine is
/// power-cycled before the restart.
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

/// Restarts the server, which exits on the unreadable sector, then repairs the disk.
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

/// Picks log and backend pages that are likely to be dirty at that time.
fn draw_flush(plan: &mut Draw) {
    for (at_ns, _) in plan.windows(60, 1..2) {
        let path = FilePath(plan.one_of(&["wal", plan.layout().database]).to_owned());
        let page = Page(plan.one_of(&[0, 1, 2, 3, 4, 5, 6, 7]));
        let node = plan.node();
        plan.at(at_ns, DiskFlush { node, path, page });
    }
}

/// Restarts the server, which detects the damage and exits. Repairing the disk restores all its data.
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
