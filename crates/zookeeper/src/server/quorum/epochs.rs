//! The two epochs of a member, each in a file of its own.
//!
//! `acceptedEpoch` is a promise: it follows no leader of an earlier epoch. `currentEpoch` is a claim: its files have
//! all of the history with which that epoch's leader began. Each is in its file before it is in memory.
//! Source: release-3.8, `QuorumPeer.loadDataBase`.

use disk::Disk;

use super::chores::Chore;
use super::{Bug, Peer, QuorumEvent};
use crate::server::{Cause, Fatal, ServerConfig, boot};
use crate::{Zxid, epoch_files, on_disk};

/// Both, as they are in memory.
#[derive(Debug, Clone, Copy)]
pub(super) struct Epochs {
    pub(super) accepted: i64,
    pub(super) current: i64,
}

/// One of them.
#[derive(Debug, Clone, Copy)]
pub(super) enum Epoch {
    Accepted(i64),
    Current(i64),
}

impl Epoch {
    fn chores(self, config: &ServerConfig) -> impl Iterator<Item = Chore> + use<> {
        let (name, epoch) = match self {
            Epoch::Accepted(epoch) => (epoch_files::ACCEPTED, epoch),
            Epoch::Current(epoch) => (epoch_files::CURRENT, epoch),
        };
        let path = format!("{}/{name}", config.snapshot_dir());
        Chore::replace(path, epoch.to_string()).into_iter()
    }
}

impl Epochs {
    /// Those of a member whose tree is restored up to `last`, and what it has to write because its files lack them.
    pub(super) fn read(
        config: &ServerConfig,
        last: Zxid,
        disk: &Disk,
    ) -> Result<(Epochs, Vec<Chore>), Fatal> {
        let is_wanted = |name: &str| epoch_files::NAMES.contains(&name);
        let files = on_disk::files_named(disk, &config.snapshot_dir(), &is_wanted);
        let files = files.map_err(|error| boot::unusable(&error))?;
        let file = |name: &str| files.iter().find(|file| file.path.ends_with(name)).cloned();
        let (accepted, current) = epoch_files::read(&file, last).map_err(|message| Fatal {
            reason: format!("java.io.IOException: {message}"),
            cause: Cause::Epochs,
        })?;
        let mut chores = Vec::new();
        for (name, epoch, number) in [
            (epoch_files::ACCEPTED, Epoch::Accepted(accepted), accepted),
            (epoch_files::CURRENT, Epoch::Current(current), current),
        ] {
            if epoch_files::number(file(name).as_ref()) != Ok(Some(number)) {
                chores.extend(epoch.chores(config));
            }
        }
        // A later start could take it for the epoch of a history that has changed since.
        let path = format!("{}/{}", config.snapshot_dir(), epoch_files::CURRENT_TMP);
        chores.push(Chore::Remove { path });
        Ok((Epochs { accepted, current }, chores))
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
    /// Makes an epoch durable, and then its own.
    pub(super) fn write_epoch(&mut self, epoch: Epoch) {
        if self.has(Bug::EpochInMemoryFirst) {
            self.epochs.set(epoch);
        }
        self.chores.extend(epoch.chores(&self.running.config));
        self.chores.push(Chore::Adopt(epoch));
    }
}
