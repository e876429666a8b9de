//! Describes where an engine's servers store their files.

use disk::Operation;

/// The paths that faults, scenarios and the CLI refer to.
#[derive(Debug)]
pub struct Layout {
    /// The data directory, absolute.
    pub data_dir: &'static str,
    /// The log directory, absolute. It exists once a server has run.
    pub log_dir: &'static str,
    /// Whether a file in the log directory is part of the log. Later files sort after earlier files by name.
    pub(crate) is_log: fn(&str) -> bool,
    /// The database file, relative to the data directory.
    pub(crate) database: &'static str,
    /// The files that a server reads at startup, each with its minimum number of sectors. The file most certain to be
    /// read comes first.
    pub(crate) read_at_boot: &'static [(&'static str, usize)],
    /// The disk operations at which a crash can be triggered.
    pub(crate) disk_points: &'static [DiskPoint],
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
    pub(crate) fn absolute(&self, path: &str) -> String {
        if path.starts_with('/') { path.to_owned() } else { format!("{}/{path}", self.data_dir) }
    }

    /// Looks up the disk operation for a crash point's name.
    pub(crate) fn disk_point(&self, name: &str) -> Option<&'static DiskPoint> {
        self.disk_points.iter().find(|one| one.point == name)
    }
}
