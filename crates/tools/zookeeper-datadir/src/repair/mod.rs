//! Writes a bootable copy of a damaged directory, preserving every state that can still be restored.
//!
//! Repair first merges the copies of each log ([`super::strays`]), and restores single flipped bits in the log and the
//! snapshots ([`super::flipped_bits`]). It then uses the first strategy in [`SOURCES`] that lets ZooKeeper load all
//! recoverable data.
//!
//! Intact transactions are copied unchanged, and no checksum is ever computed for damaged bytes. Transactions after
//! damage are kept only if an intact snapshot covers everything before them, because skipping transactions would
//! produce a tree that never existed. The report lists the losses that the files show. A corrupt record counts as a
//! loss because it may have been acknowledged; a torn tail does not. An exact copy of an earlier record is removed, and
//! any other record that is out of order is kept with a warning ([`super::order`]).
//!
//! A result that has losses and no znode of a client is refused, because it is no better than an empty directory.

mod attempt;
mod epochs;
mod parts;

use std::cell::LazyCell;

use files::report::{Advice, Lost, LostKind, Proof, Served, Verdict, Verification};
use files::{DataFile, NewFiles, ReadError};
use phrase::{Phrase, Say, say};
use zookeeper::Zxid;
use zookeeper::database::{Database, Restored};
use zookeeper::tree::{CONFIG, QUOTA, Tree, ZOOKEEPER};

use self::attempt::{Attempt, Intact, lost_record};
use self::parts::Parts;
use super::verify::membership::{self, Removed};
use super::verify::{is_out_of_order, lost, oversized, without_repair};
use super::{
    DataDir, Release, StateError, Witness, caveats, export, flipped_bits, hidden_gap, order, proof,
};

/// `verify` tries a repair only if the newest readable snapshot has at most this many znodes. A larger tree makes the
/// trial slow, and hardly ever ends up empty.
const TRIAL_ZNODES_MAX: usize = 1000;

/// The repair strategies, in the order in which they are tried. A strategy succeeds if its files are undamaged and
/// ZooKeeper starts from them and reaches their last transaction.
const SOURCES: [Source; 4] = [
    // Nothing is damaged: copy every file.
    Source::Directory,
    // Keep the readable snapshots and the intact log records.
    Source::IntactRecords,
    // The release exits at a gap: also end the log at the first gap.
    Source::ContinuousLog,
    // ZooKeeper cannot read some intact data: also write the tree as a new snapshot.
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
    /// The files of the new directory.
    pub files: Vec<DataFile>,
    /// The last transaction that ZooKeeper has after startup.
    pub served: Zxid,
    /// The number of znodes, without the root and the three that ZooKeeper creates.
    pub znodes: usize,
    /// What was changed.
    pub done: Vec<Phrase>,
    /// Data that is lost, or may be lost.
    pub discarded: Vec<Phrase>,
    /// What the operator must know before starting a server.
    pub warnings: Vec<Phrase>,
    /// The verdict.
    pub proof: Proof,
}

impl From<Repaired> for NewFiles {
    fn from(
        Repaired { files, served, znodes, mut done, discarded, warnings, proof }: Repaired,
    ) -> NewFiles {
        done.push(match znodes {
            1 => say!("kept 1 znode, besides ZooKeeper's own"),
            _ => say!("kept {znodes} znodes, besides ZooKeeper's own"),
        });
        let served = Some(Served::Transaction(served));
        NewFiles {
            files,
            is_snapshot: false,
            served,
            done,
            discarded,
            warnings,
            proof: Some(proof),
        }
    }
}

/// Why a directory cannot be repaired.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum RepairError {
    /// No snapshot can be read, and the log does not begin with the first transaction.
    #[say("cannot restore a data tree: {0}")]
    NoTree(Phrase),
    /// Data is lost, and the rest has no znode of a client.
    #[say("the repaired tree would be empty. First loss: {loss}. What to do: {remedy}")]
    Empty {
        /// The first of the losses.
        loss: Phrase,
        /// What the operator must do.
        remedy: Phrase,
    },
    /// A compressed file cannot be unpacked, and may have the data that the other files lack.
    #[say("{cause}: {remedy}")]
    Packed {
        /// The file and its format.
        cause: Phrase,
        /// What the operator must do.
        remedy: Phrase,
    },
    /// A file cannot be read.
    #[say("{file}: {error}")]
    Read {
        /// The file's path.
        file: String,
        /// The read error.
        error: ReadError,
    },
    /// ZooKeeper would reject the repaired directory too.
    #[say("ZooKeeper would also reject the repaired directory: {0}")]
    Refused(Phrase),
    /// The new files do not contain what was to be written.
    #[say("the new files failed the read-back check and were discarded: {0}")]
    ReadBack(Phrase),
}

impl DataDir {
    /// Repairs the directory for `release`, which defaults to the release line that wrote it.
    pub fn repair(&self, release: Option<Release>) -> Result<Repaired, RepairError> {
        self.repair_with(&[], release)
    }

    /// Like [`DataDir::repair`], with other members that can confirm the tree.
    pub fn repair_with(
        &self,
        witnesses: &[Witness],
        release: Option<Release>,
    ) -> Result<Repaired, RepairError> {
        let mut repaired = self.salvage(release.unwrap_or_else(|| self.written_by()))?;
        if let Some(loss) = repaired.discarded.first().filter(|_| repaired.znodes == 0) {
            return Err(RepairError::Empty { loss: loss.clone(), remedy: without_repair(self) });
        }
        if !witnesses.is_empty() {
            let result = DataDir::from_files(repaired.files.clone())
                .map_err(|error| RepairError::ReadBack(error.say()))?;
            let restored = result.state().map_err(|error| RepairError::ReadBack(error.say()))?;
            (repaired.proof, _) =
                result.with_witnesses(repaired.proof, &restored, witnesses, &mut repaired.warnings);
        }
        repaired.files.retain(|file| !file.path.ends_with(proof::NOT_PROVED));
        let is_copy = repaired.done.is_empty() && repaired.discarded.is_empty();
        if !repaired.proof.is_confirmed() && (!is_copy || self.is_marked()) {
            let mark = proof::mark();
            repaired.files.push(mark.at(self.path_of(&mark.path)));
        }
        Ok(repaired)
    }

    /// Whether a trial shows that `repair` refuses its result as empty.
    pub(super) fn repairs_to_nothing(&self, release: Release) -> bool {
        let mut snapshots = self.plain().database.snapshots.iter().rev();
        let znodes = snapshots.find_map(|file| Some(file.read(i32::MAX).ok()?.tree.len()));
        znodes <= Some(TRIAL_ZNODES_MAX)
            && matches!(self.repair(Some(release)), Err(RepairError::Empty { .. }))
    }

    /// Like [`DataDir::repair`], but also returns an empty tree.
    pub(super) fn salvage(&self, release: Release) -> Result<Repaired, RepairError> {
        let Some(strays) = &self.strays else { return self.repair_plain(release) };
        let repaired = self.renamed().repair_plain(release);
        let is_whole = repaired.as_ref().is_ok_and(|repaired| repaired.discarded.is_empty());
        if let Some(Advice { cause, remedy, .. }) = strays.unpack_first().filter(|_| !is_whole) {
            return Err(RepairError::Packed { cause, remedy });
        }
        let mut repaired = repaired?;
        repaired.done.splice(0..0, strays.done());
        repaired.warnings.extend(strays.doubts());
        if repaired.proof.is_confirmed() && self.has_doubtful_copies() {
            repaired.proof = proof::unproved(&say!("copies of the log differ"));
        }
        repaired.warnings.extend(strays.toolkit_choice(self, repaired.served));
        Ok(repaired)
    }

    /// Describes the damaged records that may have held a transaction that `restored` lacks.
    pub(super) fn lost_records(&self, restored: &Restored) -> Vec<Phrase> {
        let (contained, reached) = (Some(restored.complete_until), Some(restored.last()));
        let mut unreadable = Parts::of(self).unreadable;
        // A flipped bit in a record's length can make a complete record look torn.
        for torn in unreadable.iter_mut().filter(|it| it.is_torn) {
            torn.is_torn = flipped_bits::Search::new(self, torn.log).find(torn.offset).is_empty();
        }
        unreadable.iter().filter(|it| it.may_be_lost(contained, reached)).map(lost_record).collect()
    }

    fn repair_plain(&self, release: Release) -> Result<Repaired, RepairError> {
        let (directory, flipped) = flipped_bits::restored(self);
        // `Intact::of` reads every file, and most directories need no repair.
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
                    if source == Source::Tree && repaired.proof.is_confirmed() {
                        // The checksum of a new snapshot confirms nothing, so check the files that it was made from.
                        let made_from =
                            intact.attempt(true)?.directory().map_err(RepairError::ReadBack)?;
                        let restored = made_from
                            .state()
                            .map_err(|error| RepairError::ReadBack(error.say()))?;
                        repaired.proof = made_from.check(&restored);
                    }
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
    /// Returns the repaired directory if this strategy succeeds, or [`RepairError::Refused`].
    fn judge(
        mut self,
        damaged: &DataDir,
        release: Release,
        source: Source,
    ) -> Result<Repaired, RepairError> {
        let refused = |error: StateError| RepairError::Refused(error.say());
        let restored = self.directory().map_err(RepairError::Refused)?.state().map_err(refused)?;
        let last = restored.database.last_processed;
        if source == Source::Directory && !restored.is_complete() {
            return Err(RepairError::Refused(Phrase::list(caveats::of_tree(damaged, &restored))));
        }
        self.write_epochs(damaged, last);
        let directory = self.directory().map_err(RepairError::Refused)?;
        let found = directory.verify_files(release);
        if found.damage.iter().any(is_out_of_order) {
            self.warnings.extend(order_warning(&directory, source)?);
        }
        // Only a higher `jute.maxbuffer` lets ZooKeeper read such a node.
        if source == Source::Tree
            && let Some(longest) = oversized(&restored.database.tree)
        {
            self.warnings.push(beyond_repair(&say!(
                "a znode has {longest} bytes: set -Djute.maxbuffer={longest} on the server and its clients, or the \
                 server will not start"
            )));
        } else {
            check(&found, last, source).map_err(RepairError::Refused)?;
        }
        self.read_back(&restored).map_err(RepairError::ReadBack)?;
        // The new snapshot undoes a rollback, so that is no loss.
        let dropped = found.lost.iter().filter(|lost| lost.what != LostKind::Snapshot);
        self.discarded.extend(dropped.chain(&unlogged(damaged, &restored)).map(lost::line));
        let (served, warnings) = if found.lost.is_empty() || source == Source::Tree {
            (last, found.warnings)
        } else {
            (restored.last(), self.settle(damaged, &restored, release)?)
        };
        self.warnings.extend(warnings);
        self.warnings.extend(membership::id_warning(damaged).as_ref().map(beyond_repair));
        self.warnings.extend(membership::missing_id(damaged));
        let removed = membership::removed(damaged, &restored);
        self.warnings.extend(removed.map(Removed::warning).as_ref().map(beyond_repair));
        let Attempt { files, done, discarded, warnings, .. } = self;
        let files = files.into_iter().map(|(path, file)| file.at(path)).collect();
        let znodes = client_znodes(&restored.database.tree);
        let proof = match discarded.first() {
            Some(_) => Proof::lost(say!("the repair could not keep all transactions or znodes")),
            None => directory.check(&restored),
        };
        // The new files may lack the old logs.
        let may_hide = proof.is_confirmed() && source != Source::Directory;
        let doubt =
            may_hide.then(|| hidden_gap::before(damaged, restored.complete_until)).flatten();
        let proof = doubt.as_ref().map_or(proof, proof::unproved);
        Ok(Repaired { files, served, znodes, done, discarded, warnings, proof })
    }

    /// Writes the tree as a snapshot, as ZooKeeper would at startup, so that recovery no longer meets the listed
    /// losses. Returns the warnings for the result.
    fn settle(
        &mut self,
        damaged: &DataDir,
        restored: &Restored,
        release: Release,
    ) -> Result<Vec<Phrase>, RepairError> {
        let (before, last) = (self.directory().map_err(RepairError::ReadBack)?, restored.last());
        for log in before.database.logs.iter().filter(|log| log.zxid > last.next()) {
            self.files.remove(&log.file.path);
            self.done.push(say!("omitted {}: it has no transactions", log.file.path));
        }
        if restored.replayed > 0 {
            let mut database = Database { last_processed: last, ..restored.database.clone() };
            self.discarded.extend(database.tree.close_without_acl().iter().map(export::lost_acl));
            self.write_tree(damaged, &database);
        }
        let after = self.directory().map_err(RepairError::ReadBack)?;
        let read = after.state().map_err(|error| RepairError::ReadBack(error.say()))?;
        self.read_back(&read).map_err(RepairError::ReadBack)?;
        let mut warnings = after.verify_files(release).warnings;
        let hidden = caveats::of_tree(&before, restored);
        warnings.retain(|warning| !hidden.contains(warning));
        Ok([hidden, warnings].concat())
    }
}

fn client_znodes(tree: &Tree) -> usize {
    tree.nodes().filter(|(path, _)| !["", ZOOKEEPER, QUOTA, CONFIG].contains(path)).count()
}

/// Returns the transactions that only the names of omitted files prove. Intact records are listed where they are
/// dropped.
fn unlogged(damaged: &DataDir, restored: &Restored) -> Option<Lost> {
    lost::after_the_end(damaged, restored.last())?;
    let logged = damaged.records().filter_map(|record| Some(record.what.ok()?.header.zxid));
    lost::after_the_end(damaged, logged.fold(restored.last(), Zxid::max))
}

/// Extends a warning about a startup failure that only the operator can prevent.
fn beyond_repair(warning: &Phrase) -> Phrase {
    say!("{warning}. No repair can fix this, so `verify` also rejects the new directory")
}

/// Warns about the first record that stays out of order. Rejects an unchanged copy of a log that has repeats.
fn order_warning(directory: &DataDir, source: Source) -> Result<Option<Phrase>, RepairError> {
    let misplaced = || order::misplaced(&directory.database.logs);
    if source == Source::Directory
        && let Some(repeat) = misplaced().find(order::Misplaced::is_repeat)
    {
        return Err(RepairError::Refused(repeat.cause()));
    }
    Ok(misplaced().next().map(|first| {
        say!(
            "{}. `repair` cannot tell which record is right and keeps them all, so the tree may be inconsistent and \
             `verify` still reports the log",
            first.cause()
        )
    }))
}

/// Checks that ZooKeeper starts from these files and reaches `last`.
fn check(found: &Verification, last: Zxid, source: Source) -> Result<(), Phrase> {
    if found.verdict == Verdict::Refuses {
        return Err(found.reason.clone());
    }
    // ZooKeeper replays out-of-order transactions without failing.
    let mut damage = found.damage.iter().filter(|damage| !is_out_of_order(damage));
    if source != Source::Tree
        && let Some(damage) = damage.next()
    {
        return Err(say!("{} at offset {}: {}", damage.file, damage.offset, damage.detail));
    }
    let is_served = found.served == Some(Served::Transaction(last));
    if is_served { Ok(()) } else { Err(say!("ZooKeeper would not reach transaction {last}")) }
}
