//! A member's two epochs, each stored in a separate file.
//!
//! A member never follows a leader whose epoch is below `acceptedEpoch`. `currentEpoch` asserts that the member's files
//! contain the entire initial history of that epoch's leader. Each epoch is written to disk before it is updated in
//! memory.
//!
//! Source: release-3.8, `QuorumPeer.loadDataBase`.

use disk::Disk;

use super::pending_io::IoTask;
use super::{Bug, Peer, QuorumEvent};
use crate::server::{Cause, Fatal, ServerConfig, boot};
use crate::{Zxid, epoch_files, on_disk};

/// The in-memory epochs.
#[derive(Debug, Clone, Copy)]
pub(super) struct Epochs {
    pub(super) accepted: i64,
    pub(super) current: i64,
}

/// A new value for one of the two epochs.
#[derive(Debug, Clone, Copy)]
pub(super) enum Epoch {
    Accepted(i64),
    Current(i64),
}

impl Epoch {
    fn tasks(self, config: &ServerConfig) -> impl Iterator<Item = IoTask> + use<> {
        let (name, epoch) = match self {
            Epoch::Accepted(epoch) => (epoch_files::ACCEPTED, epoch),
            Epoch::Current(epoch) => (epoch_files::CURRENT, epoch),
        };
        let path = format!("{}/{name}", config.snapshot_dir());
        IoTask::replace(path, epoch.to_string()).into_iter()
    }
}

impl Epochs {
    /// Reads the epochs of a member restored up to `last`. Also returns the writes for missing epoch files.
    pub(super) fn read(
        config: &ServerConfig,
        last: Zxid,
        disk: &Disk,
    ) -> Result<(Epochs, Vec<IoTask>), Fatal> {
        let is_wanted = |name: &str| epoch_files::NAMES.contains(&name);
        let files = on_disk::files_named(disk, &config.snapshot_dir(), &is_wanted);
        let files = files.map_err(|error| boot::unusable(&error))?;
        let file = |name: &str| files.iter().find(|file| file.path.ends_with(name)).cloned();
        let (accepted, current) = epoch_files::read(&file, last).map_err(|message| Fatal {
            reason: format!("java.io.IOException: {message}"),
            cause: Cause::Epochs,
        })?;
        let mut tasks = Vec::new();
        for (name, epoch, number) in [
            (epoch_files::ACCEPTED, Epoch::Accepted(accepted), accepted),
            (epoch_files::CURRENT, Epoch::Current(current), current),
        ] {
            if epoch_files::number(file(name).as_ref()) != Ok(Some(number)) {
                tasks.extend(epoch.tasks(config));
            }
        }
        // A later startup could mistake a stale temporary file for the epoch of a history that has since changed.
        let path = format!("{}/{}", config.snapshot_dir(), epoch_files::CURRENT_TMP);
        tasks.push(IoTask::Remove { path });
        Ok((Epochs { accepted, current }, tasks))
    }

    pub(super) fn set(&mut self, epoch: Epoch) -> QuorumEvent {
        match epoch {
            Epoch::Accepted(epoch) => {
                self.accepted = epoch;
                QuorumEvent::AcceptedEpoch(epoch)
            }
            Epoch::Current(epoch) => {
                self.current = epoch;
                QuorumEvent::CurrentEpoch(epoch)
            }
        }
    }
}

impl Peer {
    /// Writes an epoch to disk, then updates it in memory.
    pub(super) fn write_epoch(&mut self, epoch: Epoch) {
        if self.has(Bug::EpochInMemoryFirst) {
            self.epochs.set(epoch);
        }
        self.pending_io.extend(epoch.tasks(&self.running.config));
        self.pending_io.push(IoTask::Adopt(epoch));
    }
}
