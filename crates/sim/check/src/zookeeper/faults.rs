//! Records a machine's faults and decides which server exits they explain, for the `fatal` invariant.

use phrase::{Phrase, Say, say, text};
use sim_core::machine::{Blame, Excuse, Fatal};

/// The faults of one machine.
#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    excuses: Vec<Excuse>,
    pub(super) sync_failed: bool,
    /// Whether the machine has lost power since its server last completed a startup.
    pub(super) lost_power: bool,
}

impl Faults {
    pub(super) fn add(&mut self, excuse: Excuse) {
        if !self.excuses.contains(&excuse) {
            self.excuses.push(excuse);
        }
    }

    /// Notes that the disk works again. Lost data stays lost.
    pub(super) fn disk_repaired(&mut self) {
        self.excuses.retain(|excuse| *excuse == Excuse::Lost);
    }

    /// Notes that the server has read its files.
    pub(super) fn recovered(&mut self) {
        self.lost_power = false;
    }

    /// Whether the disk works and has lost nothing.
    pub(super) fn is_whole(&self) -> bool {
        self.excuses.is_empty()
    }

    pub(super) fn explain(&self, fatal: &Fatal) -> bool {
        // A later part of a batch may reach the disk without the earlier part. ZooKeeper 3.8 and 3.9 treat that as
        // corruption and do not start.
        let is_torn = matches!(fatal.blames, Blame::Checksum | Blame::Header);
        self.excuses.iter().any(|excuse| excuse.explains(fatal))
            || self.sync_failed && Excuse::Failing.explains(fatal)
            || self.lost_power && is_torn
            || fatal.blames == Blame::Signal
    }
}

impl Say for Faults {
    fn say(&self) -> Phrase {
        let excuses = self.excuses.iter().map(|excuse| match excuse {
            Excuse::Full => text!("its disk was full"),
            Excuse::Failing => text!("its disk had I/O errors"),
            Excuse::Rotten => text!("its log was damaged"),
            Excuse::Lost => text!("its disk lost data"),
        });
        let power = self.lost_power.then_some(text!("it lost power"));
        let sync = self.sync_failed.then_some(text!("an fsync failed"));
        let all = Phrase::list(excuses.chain(power).chain(sync));
        if all.is_empty() { say!("it had no faults") } else { all }
    }
}
