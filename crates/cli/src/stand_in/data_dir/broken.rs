//! Keeps a copy of each file from which startup drops damaged data, so that the data can still be recovered.
//!
//! Like etcd, the stand-in names the copy `NAME.broken`. Unlike etcd, it never overwrites an earlier copy, and it also
//! copies a segment whose records end at a zeroed length field.

use std::fs::{self, File};
use std::io;

use etcd::snap;
use etcd::wal::{Decoder, Segment};
use etcd_datadir::{DataDir, DataFile};

use super::file_io::{at, remove};
use super::journal::Change;
use super::member::{Member, Role};
use super::patch;
use crate::stand_in::log::{Level, Log};

/// A damaged file.
pub(super) struct Broken {
    file: DataFile,
    /// etcd's log message for this kind of file.
    message: &'static str,
    error: String,
}

/// Finds the unreadable `.snap` files, and a last segment with data after its last valid record. A server does not
/// start with damage in another segment.
pub(super) fn find(directory: &DataDir) -> Vec<Broken> {
    let with_role =
        |role| directory.files().iter().filter(move |file| Role::of(&file.path) == Some(role));
    let last = with_role(Role::Segment).next_back().zip(directory.segments().last());
    let cut = last.and_then(|(file, segment)| cut_segment(file, segment));
    with_role(Role::Snapshot).filter_map(unreadable_snapshot).chain(cut).collect()
}

fn unreadable_snapshot(file: &DataFile) -> Option<Broken> {
    let error = snap::decode(&file.path, &file.range(0, file.len()).ok()?).err()?.reason();
    Some(Broken { file: file.clone(), message: "failed to read a snap file", error })
}

fn cut_segment(file: &DataFile, segment: &Segment) -> Option<Broken> {
    let mut decoder = Decoder::new(std::slice::from_ref(segment));
    while let Ok(Some(_)) = decoder.next_record() {}
    let end = decoder.end().offset;
    let error = format!("unexpected EOF at offset {end}");
    (segment.used() > end).then(|| Broken { file: file.clone(), message: "repaired WAL", error })
}

impl Broken {
    /// Writes the copy, unless an earlier startup has written it, and logs its path.
    pub(super) fn keep(self, member: &Member, log: &Log) -> io::Result<()> {
        let mut name = format!("{}.broken", self.file.path);
        for number in 1.. {
            let path = member.path(&name);
            if path.symlink_metadata().is_err() {
                self.copy_to(member, &name).map_err(at(&name))?;
                break;
            }
            if File::open(path)
                .and_then(|copy| patch::is_equal(&copy, &self.file))
                .is_ok_and(|is| is)
            {
                break;
            }
            name = format!("{}.broken.{number}", self.file.path);
        }
        let shown = |name: &str| member.path(name).display().to_string();
        let fields = [
            ("path", shown(&self.file.path)),
            ("broken-path", shown(&name)),
            ("error", self.error),
        ];
        log.write(Level::Warn, self.message, &fields);
        Ok(())
    }

    /// Writes to a journal file first, so that an unfinished copy is deleted at the next startup.
    fn copy_to(&self, member: &Member, name: &str) -> io::Result<()> {
        let unfinished = Change::Create.file(member, name);
        let filled = patch::fill(&member.owner.create_file(&unfinished)?, &self.file);
        filled.or_else(|error| remove(&unfinished).and(Err(error)))?;
        // The update at the stop syncs the folder before it changes the original.
        fs::rename(unfinished, member.path(name))
    }
}
