//! Keeps the report of the scenes in a file, so that a process that is killed leaves one too.
//!
//! The file is replaced when a fault begins or ends or hits a request, and otherwise at most once a second. A reader
//! never sees a part of a report. A file that existed before the run is not changed.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use sim::scenario::SECOND_NS;

use super::scene::{SceneReport, Scenes};
use crate::private_file;
use crate::terminal::warn;

/// The file, and what was last written to it.
pub(super) struct ReportFile {
    /// `None` if there is no file, or after an error.
    path: Option<PathBuf>,
    written: Option<SceneReport>,
    changes: usize,
    checks_ns: u64,
}

impl ReportFile {
    pub(super) fn new(path: Option<PathBuf>) -> ReportFile {
        ReportFile { path, written: None, changes: 0, checks_ns: 0 }
    }

    /// Writes the report if that is due.
    pub(super) fn update(&mut self, scenes: &Scenes, now_ns: u64) {
        if self.path.is_some() && (now_ns >= self.checks_ns || scenes.changes() != self.changes) {
            (self.changes, self.checks_ns) = (scenes.changes(), now_ns + SECOND_NS);
            self.write(scenes.report(now_ns));
        }
    }

    pub(super) fn write(&mut self, report: Option<SceneReport>) {
        let report = report.filter(|report| self.written.as_ref() != Some(report));
        let Some((path, report)) = self.path.as_ref().zip(report) else { return };
        match replace(path, &report, self.written.is_some()) {
            Ok(()) => self.written = Some(report),
            Err(error) => {
                warn(format_args!("cannot write {}: {error}", path.display()));
                self.path = None;
            }
        }
    }
}

fn replace(path: &Path, report: &SceneReport, is_ours: bool) -> io::Result<()> {
    let create = |path| private_file::options().create_new(true).open(path);
    let new = path.with_added_extension(format!("{}.new", std::process::id()));
    let mut file = create(new.as_path())?;
    let replaced = writeln!(file, "{}", report.to_json())
        .and_then(|()| if is_ours { Ok(()) } else { create(path).map(drop) })
        .and_then(|()| fs::rename(&new, path));
    replaced.inspect_err(|_| _ = fs::remove_file(&new))
}
