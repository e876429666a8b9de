//! An operator's changes to a data directory: a repair and a purge. Both are durable at once, and happen completely or
//! not at all.

use disk::{Disk, DiskError, EntryKind};
use files::DataFile;
use phrase::{Phrase, say};

use super::Repair;
use super::{Machine, RepairTool};
use crate::engine::Autopurge;
use crate::path::parent;
use crate::scenario::ClusterSpec;

impl Machine {
    /// Whether the disk can be read and written.
    pub fn has_sound_disk(&self) -> bool {
        let faults = self.disk.faults();
        !faults.is_full && faults.failing_syncs == 0 && faults.unreadable.is_empty()
    }

    /// Repairs a copy of the disk.
    pub fn repaired(&self, spec: &ClusterSpec) -> Result<(Repair, Disk), Phrase> {
        if self.is_up() {
            return Err(say!("the server must be stopped"));
        }
        let (root, mut disk) = (self.engine.layout.data_dir, self.disk.clone());
        let old = read_folder(&disk, root, "").map_err(|error| error.to_string())?;
        let repair = (RepairTool::installed().repair)(spec, old.clone())?;
        // An armed crash is meant for the server, which arms it again at its start.
        disk.disarm_crash();
        // The files at the top are the server's configuration, which is not the repair's business.
        for file in old.iter().filter(|file| file.path.contains('/')) {
            disk.remove(&format!("{root}/{}", file.path)).map_err(|error| error.to_string())?;
        }
        for file in &repair.result.files {
            let bytes = file.kept().cloned().map_or_else(|| file.head(file.len()), Ok);
            let (bytes, path) =
                (bytes.map_err(|error| error.to_string())?, format!("{root}/{}", file.path));
            write(&mut disk, &path, &bytes, file.len()).map_err(|error| error.to_string())?;
        }
        Ok((repair, disk))
    }

    /// Takes the disk from [`Machine::repaired`].
    pub fn take_repaired(&mut self, disk: Disk) {
        self.disk = disk;
        // Otherwise `disk repair` would flip the corrected bit again.
        self.rotten = None;
        self.sync_all();
    }

    /// Returns the names of the files that a purge deletes.
    pub fn old_files(&self) -> Vec<String> {
        (self.engine.old_files)(&self.disk, Autopurge::SNAPSHOTS_MIN)
    }

    /// Deletes the old files, and returns their names.
    pub fn purge(&mut self) -> Result<Vec<String>, DiskError> {
        let names = self.old_files();
        self.remove_durably(&names)?;
        Ok(names)
    }

    /// Runs autopurge if it is due, and returns the names of the deleted files.
    pub fn autopurge(&mut self, now_ns: u64, rule: Autopurge) -> Result<Vec<String>, DiskError> {
        if self.autopurged_ns.is_some_and(|last_ns| now_ns - last_ns < rule.interval_ns) {
            return Ok(Vec::new());
        }
        self.autopurged_ns = Some(now_ns);
        let names = (self.engine.old_files)(&self.disk, rule.snapshots);
        if !names.is_empty() {
            self.remove_durably(&names)?;
        }
        Ok(names)
    }

    /// Deletes files in the log directory. The sync stands for the file system's next journal commit.
    fn remove_durably(&mut self, names: &[String]) -> Result<(), DiskError> {
        let (folder, mut disk) = (self.engine.layout.log_dir, self.disk.clone());
        for name in names {
            disk.remove(&format!("{folder}/{name}"))?;
        }
        let ticket = disk.sync_dir(folder)?;
        disk.take_issued();
        disk.end_sync(ticket)?;
        self.disk = disk;
        Ok(())
    }
}

/// Reads all files below `root` + `folder`, with paths relative to `root`.
fn read_folder(disk: &Disk, root: &str, folder: &str) -> Result<Vec<DataFile>, DiskError> {
    let mut files = Vec::new();
    for entry in disk.list(&format!("{root}{folder}"))? {
        let path = format!("{folder}/{}", entry.name);
        if entry.kind == EntryKind::File {
            let bytes = disk.read_range(entry.file, 0..disk.data_end(entry.file))?;
            files.push(DataFile::new(&path[1..], bytes, entry.len));
        } else {
            files.extend(read_folder(disk, root, &path)?);
        }
    }
    Ok(files)
}

fn write(disk: &mut Disk, path: &str, bytes: &[u8], len: u64) -> Result<(), DiskError> {
    disk.create_dir_all(parent(path))?;
    if disk.exists(path) {
        disk.remove(path)?;
    }
    let file = disk.create(path)?;
    disk.write(file, 0, bytes)?;
    disk.set_len(file, len)
}
