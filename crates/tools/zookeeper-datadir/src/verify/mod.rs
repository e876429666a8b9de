//! Predicts whether ZooKeeper starts from a directory, and finds damage whether or not ZooKeeper would notice it.
//!
//! ZooKeeper loads the newest readable snapshot and replays the log from there. Depending on which bytes are wrong,
//! damage to that part of the log makes it exit or continue silently. Older files are checked too.

mod advice;
pub(super) mod children;
mod copies;
mod digests;
mod doomed;
mod epochs;
mod log_damage;
pub(super) mod lost;
pub(super) mod membership;
mod release;
mod snapshot_damage;
mod warnings;

pub(super) use advice::{oversized, without_repair};
pub(super) use epochs::{ACCEPTED, CURRENT, epoch};
pub(super) use log_damage::is_out_of_order;
pub use release::{Release, UnknownRelease};

use files::report::{Advice, Served, Verdict, Verification};
use phrase::say;
use zookeeper::Zxid;
use zookeeper::database::{Files, RestoreError, Restored};

use self::membership::Removed;
use super::DataDir;

/// Why a server does not start.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Refusal {
    /// The snapshot directory contains log files, although there is a separate log directory.
    Directories,
    /// There are snapshots in the log directory.
    SnapshotsInLog,
    /// The tree cannot be restored.
    Restore(RestoreError),
    /// Transactions are missing.
    Gap(Zxid, Zxid),
    /// A transaction needs an access list that is missing.
    Acl(String),
    /// The epoch files contradict each other or the log.
    Epoch(String),
    /// `myid` contains this line instead of a number.
    Id(String),
    /// The member was removed from the ensemble.
    Removed(Removed),
}

impl Refusal {
    /// Returns ZooKeeper's error message, with paths relative to the directory.
    fn message(&self) -> String {
        match self {
            Refusal::Directories => {
                "org.apache.zookeeper.server.persistence.FileTxnSnapLog$SnapDirContentCheckException: Snapshot directory \
                 has log files. Check if dataLogDir and dataDir configuration is correct."
                    .into()
            }
            Refusal::SnapshotsInLog => {
                "org.apache.zookeeper.server.persistence.FileTxnSnapLog$LogDirContentCheckException: Log directory has \
                 snapshot files. Check if dataLogDir and dataDir configuration is correct."
                    .into()
            }
            Refusal::Restore(error) => error.message(""),
            Refusal::Gap(after, next) => format!(
                "java.lang.IllegalStateException: Committed proposal cached out of order: {next} is not the next \
                 proposal of {after}"
            ),
            Refusal::Acl(message) | Refusal::Epoch(message) => message.clone(),
            Refusal::Id(line) => {
                format!("java.lang.IllegalArgumentException: serverid {line} is not a number")
            }
            Refusal::Removed(Removed { id, .. }) => {
                format!("java.lang.RuntimeException: My id {id} not in the peer list")
            }
        }
    }
}

fn reject(found: &mut Verification, refusal: &Refusal) {
    found.verdict = Verdict::Refuses;
    found.reason = refusal.message().into();
    found.served = None;
    found.lost.clear();
}

impl DataDir {
    /// Reports how `release` would start from the directory, and all damage. The default is the release line that wrote
    /// the directory.
    pub fn verify(&self, release: Option<Release>) -> Verification {
        let release = release.unwrap_or_else(|| self.written_by());
        let (mut found, restored) = self.plain().examine(release);
        if let Some(strays) = &self.strays {
            copies::add(self, strays, release, &mut found);
        }
        if let Some(advice) = found.advice.as_mut().filter(|_| self.repairs_to_nothing(release)) {
            *advice = Advice::new(advice.cause.clone(), without_repair(self));
        }
        if let Ok(restored) = &restored {
            digests::add(self, restored, &mut found);
        }
        found.warnings.extend(membership::missing_id(self));
        let removed = restored.ok().and_then(|restored| membership::removed(self, &restored));
        // A server reads `myid` with its configuration, before any other file.
        let invalid = membership::invalid_id(self).map(Refusal::Id);
        if let Some(refusal) = invalid.or(removed.map(Refusal::Removed)) {
            self.refuse(&mut found, &refusal);
        }
        found
    }

    /// Like `verify`, but without the checks of stray files, digests, `myid` and membership.
    pub(super) fn verify_files(&self, release: Release) -> Verification {
        self.examine(release).0
    }

    /// Runs a server's recovery. Returns its result, and why the server exits.
    fn start(&self, release: Release) -> (Result<Restored, RestoreError>, Option<Refusal>) {
        let restored = self.files_for(release).restore_with(release.forgets_acls(), &mut |_, _| {});
        let refusal = match &restored {
            _ if !self.misplaced_snapshots.is_empty() => Some(Refusal::SnapshotsInLog),
            _ if self.log_folder.is_some() => Some(Refusal::Directories),
            Ok(restored) => self.refusal(restored, release),
            Err(error) => Some(Refusal::Restore(error.clone())),
        };
        (restored, refusal)
    }

    fn examine(&self, release: Release) -> (Verification, Result<Restored, RestoreError>) {
        let (mut restored, refusal) = self.start(release);
        if let Ok(restored) = &mut restored {
            self.compare_later_digests(restored);
        }
        let mut found = Verification::new(release.to_string());
        found.damage = log_damage::find(self, &self.database.logs);
        found.damage.extend(snapshot_damage::find(self));
        if let Ok(restored) = &restored {
            found.damage.extend(snapshot_damage::missing_acls(self, restored));
        }
        if let Some(refusal) = &refusal {
            self.refuse(&mut found, refusal);
        } else if let Ok(restored) = &restored {
            found.served = Some(Served::Transaction(restored.database.last_processed));
            found.lost = lost::find(self, restored);
            found.advice = advice::of_losses(self, &found)
                .or_else(|| advice::of_damage(self, restored, &found));
            found.warnings = warnings::of(self, restored);
        }
        if release.is_unknown() {
            let note = say!("{release} is newer than the releases Quorarium knows");
            found.not_checked.push(note);
        }
        (found, restored)
    }

    /// ZooKeeper compares no digests after a snapshot whose last transaction the log lacks. If that snapshot is
    /// complete, the later digests still show what is missing.
    fn compare_later_digests(&self, restored: &mut Restored) {
        let is_passed = restored.database.last_processed > restored.complete_until;
        if restored.digest.is_some() && restored.is_complete() && is_passed {
            restored.mismatches.extend(self.state().into_iter().flat_map(|state| state.mismatches));
        }
    }

    fn refuse(&self, found: &mut Verification, refusal: &Refusal) {
        reject(found, refusal);
        found.advice = Some(advice::of(self, refusal));
    }

    /// Returns the newest release of the line that wrote the snapshots. Only 3.9 appends the last zxid to a snapshot.
    pub(super) fn written_by(&self) -> Release {
        let mut snapshots = self.plain().database.snapshots.iter().rev();
        let newest = snapshots.find_map(|file| file.read(i32::MAX).ok());
        let is_3_9 = newest.is_some_and(|snapshot| snapshot.last_processed.is_some());
        if is_3_9 { Release::NEWEST_3_9 } else { Release::NEWEST_3_8 }
    }

    /// The files that a server of the release reads.
    fn files_for(&self, release: Release) -> Files {
        let mut files = self.database.clone();
        let is_empty = files.logs.last().is_some_and(|log| log.file.is_empty());
        if is_empty && release.deletes_an_empty_log() {
            files.logs.pop();
        }
        files
    }

    /// Returns why ZooKeeper exits after it has restored the tree, if it does.
    fn refusal(&self, restored: &Restored, release: Release) -> Option<Refusal> {
        if let Some((after, next)) = restored.jump.filter(|_| release.notices_gaps()) {
            return Some(Refusal::Gap(after, next));
        }
        if let Some((_, acl)) = restored.missing_acl.filter(|_| release.needs_acls()) {
            let message = format!("java.lang.RuntimeException: Failed to fetch acls for {}", acl.0);
            return Some(Refusal::Acl(message));
        }
        epochs::contradiction(self, restored.database.last_processed).map(Refusal::Epoch)
    }
}
