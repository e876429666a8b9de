//! A directory that a server starts with, and that has every state which the damaged one still shows.
//!
//! First, single flipped bits of log and snapshots are restored ([`super::flipped_bits`]). Then the first of [`SOURCES`] applies
//! with which a server has everything that can be kept.
//!
//! Intact transactions are copied as they are; no checksum is ever computed for damaged bytes. After damage the log goes
//! on only where an intact snapshot contains everything that came before: a tree without some of its transactions never
//! existed. What is left out is listed.

mod attempt;
mod epochs;
mod parts;

use std::cell::LazyCell;

use files::report::{DamageAt, DamageKind, Served, Verdict, Verification};
use files::{DataFile, NewFiles, ReadError};
use phrase::{Phrase, Say, say};

use self::attempt::{Attempt, Intact};
use super::verify::membership::{self, Removed};
use super::{DataDir, Release, StateError, flipped_bits};
use crate::jute::LENGTH_MAX;
use crate::{FileKind, Zxid};

/// Where the files of a repaired directory come from: the first source that applies. One applies if a server starts with
/// its files, nothing in them is damaged, and the server has the last transaction that they contain.
const SOURCES: [Source; 4] = [
    // Nothing is damaged: every file as it is.
    Source::Directory,
    // Something is: the snapshots that can be read, and the log without its damage.
    Source::IntactRecords,
    // The release exits where transactions are missing: the same, and the log ends there.
    Source::ContinuousLog,
    // A server cannot read something that is intact: the same, and its tree as a new snapshot.
    Source::Tree,
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    Directory,
    IntactRecords,
    ContinuousLog,
    Tree,
}

/// A repaired directory.
#[derive(Debug, Clone)]
pub struct Repaired {
    /// Its files.
    pub files: Vec<DataFile>,
    /// The last transaction that a server has after the start.
    pub served: Zxid,
    /// What was changed.
    pub done: Vec<Phrase>,
    /// What was left out.
    pub given_up: Vec<Phrase>,
    /// What must be known before a server starts with it.
    pub warnings: Vec<Phrase>,
}

impl From<Repaired> for NewFiles {
    fn from(Repaired { files, served, done, given_up, warnings }: Repaired) -> NewFiles {
        let served = Some(Served::Transaction(served));
        NewFiles { files, is_snapshot: false, served, done, given_up, warnings }
    }
}

/// Why there is nothing to start with.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum RepairError {
    /// No snapshot can be read, and the log does not begin with the first transaction.
    #[say("cannot restore a data tree: {0}")]
    NoTree(Phrase),
    /// A file cannot be read.
    #[say("{file}: {error}")]
    Read {
        /// Which.
        file: String,
        /// Why.
        error: ReadError,
    },
    /// The result would not do.
    #[say("ZooKeeper would also reject the repaired directory: {0}")]
    Refused(Phrase),
    /// The new files do not contain what was to be written.
    #[say("the new files failed the read-back check and were discarded: {0}")]
    ReadBack(Phrase),
}

impl DataDir {
    /// A directory that a server of a release starts with.
    pub fn repair(&self, release: Option<Release>) -> Result<Repaired, RepairError> {
        let release = release.unwrap_or_else(|| self.written_by());
        let (directory, flipped) = flipped_bits::restored(self);
        // It reads every file, and most directories need no repair.
        let intact = LazyCell::new(|| Intact::of(&directory));
        let mut refusal = Phrase::new();
        for source in SOURCES {
            let attempt = match source {
                Source::Directory => Attempt::copy(&directory),
                Source::IntactRecords => intact.attempt(false)?,
                Source::ContinuousLog => intact.attempt(true)?,
                Source::Tree => intact.with_tree()?,
            };
            match attempt.judge(&directory, release, source) {
                Ok(mut repaired) => {
                    repaired.done.splice(0..0, flipped);
                    return Ok(repaired);
                }
                Err(RepairError::Refused(reason)) => refusal = reason,
                Err(error) => return Err(error),
            }
        }
        Err(RepairError::Refused(refusal))
    }
}

impl Attempt {
    /// The repaired directory if this source applies, otherwise [`RepairError::Refused`].
    fn judge(
        mut self,
        damaged: &DataDir,
        release: Release,
        source: Source,
    ) -> Result<Repaired, RepairError> {
        let refused = |error: StateError| RepairError::Refused(error.say());
        let restored = self.directory().map_err(RepairError::Refused)?.state().map_err(refused)?;
        let last = restored.database.last_processed;
        self.write_epochs(damaged, last);
        let found = self.directory().map_err(RepairError::Refused)?.verify_files(release);
        // Nothing but another limit lets a server read such a node.
        let longest = restored.database.tree.nodes().map(|(_, node)| node.data_len()).max();
        let is_too_long = longest > usize::try_from(LENGTH_MAX).ok();
        if source == Source::Tree && is_too_long {
            let longest = longest.unwrap_or_default();
            self.warnings.push(say!(
                "a znode has {longest} bytes: set -Djute.maxbuffer={longest} on the server and its clients, or the \
                 server will not start"
            ));
        } else {
            check(&found, last, source).map_err(RepairError::Refused)?;
        }
        self.read_back(&restored).map_err(RepairError::ReadBack)?;
        let dropped = found.lost.iter();
        let dropped = dropped.map(|one| say!("{}: {}", one.title(), one.detail));
        self.given_up.extend(dropped);
        self.warnings.extend(found.warnings);
        self.warnings.extend(membership::id_warning(damaged));
        self.warnings.extend(membership::removed(damaged, &restored).map(Removed::warning));
        let Attempt { files, done, given_up, warnings, .. } = self;
        let files = files.into_iter().map(|(path, file)| file.at(path)).collect();
        Ok(Repaired { files, served: last, done, given_up, warnings })
    }
}

/// Whether a server has everything with these files, or why not.
fn check(found: &Verification, last: Zxid, source: Source) -> Result<(), Phrase> {
    if found.verdict == Verdict::Refuses {
        return Err(found.reason.clone());
    }
    // A server replays transactions in any order.
    let is_replayed = |damage: &DamageAt| {
        let name = damage.file.rsplit('/').next().unwrap_or_default();
        damage.kind == DamageKind::Order && FileKind::Log.zxid(name).is_some()
    };
    let mut damage = found.damage.iter().filter(|damage| !is_replayed(damage));
    if source != Source::Tree
        && let Some(damage) = damage.next()
    {
        return Err(say!("{} at offset {}: {}", damage.file, damage.offset, damage.detail));
    }
    let is_served = found.served == Some(Served::Transaction(last));
    if is_served { Ok(()) } else { Err(say!("ZooKeeper would not reach transaction {last}")) }
}
