//! Describes where an engine's servers store their files.

use disk::{Disk, FileId, Operation, PAGE_BYTES, Purpose};
use phrase::Text;

/// The paths that faults, scenarios and the CLI refer to.
#[derive(Debug)]
pub struct Layout {
    /// The data directory, absolute.
    pub data_dir: &'static str,
    /// The log directory, absolute. It exists once a server has run.
    pub log_dir: &'static str,
    /// Whether a file in the log directory is part of the log. Later files sort after earlier files by name.
    pub is_log: fn(&str) -> bool,
    /// The database file, relative to the data directory.
    pub database: &'static str,
    /// The files that a server reads at startup, each with its minimum number of sectors. The file most certain to be
    /// read comes first.
    pub(crate) read_at_boot: &'static [(&'static str, usize)],
    /// The fsyncs that `skip-sync` can switch off.
    pub fsyncs: &'static [Fsync],
    /// The disk operations at which a crash can be triggered.
    pub(crate) disk_points: &'static [DiskPoint],
}

/// One kind of fsync.
#[derive(Debug)]
pub struct Fsync {
    /// The name in the scenario language.
    pub name: &'static str,
    /// The purpose that the server states for it.
    pub purpose: Purpose,
    /// How a sentence refers to it.
    pub noun: Text,
    /// Says why a crash test can pass without it, and when it is needed.
    pub need: Text,
}

/// A crash [point](crate::fault::POINTS) that is defined by an operation on a path.
#[derive(Clone, Copy, Debug)]
pub struct DiskPoint {
    /// The point's name.
    pub(crate) point: &'static str,
    pub(crate) operation: Operation,
    pub(crate) path_contains: &'static str,
}

impl Layout {
    /// Resolves a path from a scenario, which is absolute or relative to the data directory.
    pub fn absolute(&self, path: &str) -> String {
        if path.starts_with('/') { path.to_owned() } else { format!("{}/{path}", self.data_dir) }
    }

    /// Returns the size of each log file, without its preallocated zeros.
    pub fn log_sizes(&self, disk: &Disk) -> impl Iterator<Item = u64> {
        let files = disk.list(self.log_dir).unwrap_or_default().into_iter();
        files.filter(|entry| (self.is_log)(&entry.name)).map(|entry| written(disk, entry.file))
    }

    /// Returns the name of the fsyncs with a purpose.
    pub fn fsync_for(&self, purpose: Purpose) -> Option<&'static str> {
        self.fsyncs.iter().find(|fsync| fsync.purpose == purpose).map(|fsync| fsync.name)
    }

    /// Returns the fsyncs that have these names.
    pub fn fsyncs_named(&self, names: &[String]) -> impl Iterator<Item = &'static Fsync> {
        self.fsyncs.iter().filter(|fsync| names.iter().any(|name| name == fsync.name))
    }

    /// Looks up the disk operation for a crash point's name.
    pub(crate) fn disk_point(&self, name: &str) -> Option<&'static DiskPoint> {
        self.disk_points.iter().find(|one| one.point == name)
    }
}

/// An unreadable last page counts as full.
fn written(disk: &Disk, file: FileId) -> u64 {
    let end = disk.data_end(file);
    let page =
        disk.read_range(file, end.saturating_sub(PAGE_BYTES as u64)..end).unwrap_or_default();
    end - page.iter().rev().take_while(|byte| **byte == 0).count() as u64
}
