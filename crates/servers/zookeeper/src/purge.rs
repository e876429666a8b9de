//! Selects the files that `PurgeTxnLog` deletes. It keeps the newest snapshots that have a valid end marker, and the log
//! from the oldest of them onward.

use crate::Zxid;
use crate::database::Files;

impl Files {
    /// Returns the files that autopurge deletes with this `autopurge.snapRetainCount`, even if recovery needs them.
    pub fn autopurged(&self, snapshots: usize) -> Vec<String> {
        let newest = self.snapshots.iter().rev().filter(|file| file.is_candidate());
        newest.take(snapshots).last().map_or(Vec::new(), |oldest| self.before(oldest.zxid))
    }

    /// Returns the snapshots and logs older than the snapshot `oldest`, except the newest log that starts at or before
    /// it.
    pub fn before(&self, oldest: Zxid) -> Vec<String> {
        let Files { snapshots, logs } = self;
        let older = snapshots.iter().filter(|file| file.zxid < oldest).map(|file| &file.file.path);
        let open = logs.iter().map(|log| log.zxid).rfind(|zxid| *zxid <= oldest);
        let closed = logs.iter().filter(|log| Some(log.zxid) < open).map(|log| &log.file.path);
        older.chain(closed).cloned().collect()
    }
}
