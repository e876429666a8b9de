//! The checker, which decides whether a tree is proved.
//!
//! Every snapshot and record has a checksum, and zxids are consecutive within an epoch. A tree is therefore proved if the
//! log continues its snapshot without a gap, and every digest matches. Only a digest shows that an epoch has all its
//! transactions. The older logs must show no [gap](hidden_gap) either.
//!
//! Another copy proves a tree that it has at the same zxid, and is taken on trust. Any disagreement prevents a proof.

use files::DataFile;
use files::report::{Basis, Proof, Served, Status, Through, Verification};
use phrase::{Phrase, Say, say};
use zookeeper::Zxid;
use zookeeper::database::Restored;
use zookeeper::txnlog::Replay;

use super::{DataDir, StateError, diff, hidden_gap};

/// A backup or another member's directory, and the name by which reports call it.
pub type Witness = (String, DataDir);

/// The name of a file beside the snapshots, which ZooKeeper ignores. A snapshot's checksum would otherwise prove a tree that
/// was written without a proof.
pub const NOT_PROVED: &str = "quorarium-not-proved";

pub(super) fn mark() -> DataFile {
    let text = "`quorarium` wrote this tree from damaged files. Delete this file when you have checked the znodes.\n";
    DataFile::new(format!("version-2/{NOT_PROVED}"), text.as_bytes().to_vec(), text.len() as u64)
}

impl DataDir {
    /// Adds the [`Proof`] to the findings of [`DataDir::verify`], and a warning for each witness that does not fit.
    pub fn prove(&self, found: &mut Verification, witnesses: &[Witness]) {
        let is_served =
            |it: &Restored| found.served == Some(Served::Transaction(it.database.last_processed));
        found.proof = Some(match self.state().ok().filter(is_served) {
            _ if !found.lost.is_empty() => {
                Proof::lost(say!("a server would drop what is marked LOST"))
            }
            Some(restored) if found.is_clean() => {
                let (proof, is_disputed) = self.with_witnesses(
                    self.check(&restored),
                    &restored,
                    witnesses,
                    &mut found.warnings,
                );
                found.is_disputed = is_disputed;
                proof
            }
            Some(_) | None => Proof::unproved(say!("these files have problems"))
                .advising(say!("`repair` checks the data that it keeps")),
        });
    }

    /// Judges the state that was restored from this directory.
    pub(super) fn check(&self, restored: &Restored) -> Proof {
        let last = restored.last();
        if let Some((after, next)) = restored.gaps.first() {
            return Proof::lost(say!("the transactions between {after} and {next} are missing"));
        }
        let start = restored.complete_until;
        let crosses_epochs = start.epoch() < last.epoch();
        let doubt = if let Some(zxid) = restored.mismatches.first() {
            say!("the tree does not match the digest of transaction {zxid}")
        } else if let Some(zxid) = restored.out_of_order {
            say!("transaction {zxid} is out of order")
        } else if !restored.is_complete()
            || !restored.database.tree.clone().close_without_acl().is_empty()
        {
            say!("the log lacks transactions that the snapshot needs")
        } else if crosses_epochs && !self.has_last_digest(restored) {
            say!("no digest shows that each epoch has all its transactions")
        } else if self.is_marked() {
            say!("it comes from a repair or an export that was not proved")
        } else if self.has_doubtful_copies() {
            say!("copies of the log differ")
        } else if let Some(doubt) = hidden_gap::before(self, start) {
            doubt
        } else {
            let limit = crosses_epochs
                .then(|| say!("Digests do not cover the sessions at the end of an epoch"));
            let end = self
                .database
                .logs
                .is_empty()
                .then(|| say!("There is no log, so any later transactions are missing"));
            return Proof::proved(Basis::Digest, Through::Transaction(last))
                .noting(end)
                .noting(limit);
        };
        unproved(&doubt)
    }

    /// Compares the tree of this directory, whose verdict is `own`, with each witness whose tree is proved.
    /// Also returns whether one disagrees and none confirms it.
    pub(super) fn with_witnesses(
        &self,
        own: Proof,
        restored: &Restored,
        witnesses: &[Witness],
        warnings: &mut Vec<Phrase>,
    ) -> (Proof, bool) {
        let (last, mut witnesses) = (restored.last(), Vec::from_iter(witnesses));
        witnesses.sort_by_key(|(name, _)| name);
        let (mut confirming, mut conflicts) = (None, Vec::new());
        for (name, other) in witnesses {
            match self.compare(restored, other) {
                Ok((common, Some(path))) => conflicts.push(say!(
                    "{name} has another tree at transaction {common}, starting with {path}"
                )),
                Ok((common, None)) if common == last => confirming = confirming.or(Some(name)),
                Ok((common, None)) => {
                    warnings.push(say!("{name} is older, and agrees up to transaction {common}"));
                }
                Err(reason) => warnings.push(say!("{name} proves nothing: {reason}")),
            }
        }
        let is_disputed = !conflicts.is_empty() && confirming.is_none();
        let proof = match (&own.status, confirming) {
            (Status::Lost { .. }, _) => own,
            _ if !conflicts.is_empty() => Proof::disputed(conflicts.remove(0)),
            (Status::Unproved { .. }, Some(name)) => {
                Proof::trusting(name, Basis::Member, Through::Transaction(last)).noting([say!(
                    "The members may share a received or restored snapshot, and any damage in it"
                )])
            }
            (Status::Proved { .. } | Status::Unproved { .. }, _) => own,
        };
        warnings.extend(conflicts);
        (proof, is_disputed)
    }

    /// Returns the last transaction that `other` has too, and the first znode that differs there.
    fn compare(
        &self,
        restored: &Restored,
        other: &DataDir,
    ) -> Result<(Zxid, Option<String>), Phrase> {
        let (theirs, earlier) = match other.state_at(restored.last()) {
            Err(error @ StateError::Later { last, .. }) => {
                (other.state_at(last), Some(self.state_at(last).map_err(|_| error.say())?))
            }
            theirs => (theirs, None),
        };
        let theirs = theirs.map_err(|error| error.say())?;
        if !other.check(&theirs).is_proved() {
            return Err(say!("its own tree is not proved"));
        }
        let own = earlier.as_ref().unwrap_or(restored);
        let path = diff(&own.database.tree, &theirs.database.tree).next().map(|it| it.path.clone());
        Ok((own.last(), path))
    }

    pub(super) fn is_marked(&self) -> bool {
        self.files.iter().any(|file| file.path.ends_with(NOT_PROVED))
    }

    pub(super) fn has_doubtful_copies(&self) -> bool {
        self.strays.as_ref().is_some_and(|strays| !strays.doubts().is_empty())
    }

    /// Whether the last digest in the last epoch matches the tree. Transactions that change no znode may have none.
    fn has_last_digest(&self, restored: &Restored) -> bool {
        let mut log = Replay::new(&self.plain().database.logs, restored.complete_until.next())
            .with_length_max(i32::MAX);
        let logged = std::iter::from_fn(|| Some(log.read().ok()??.logged));
        let last = logged.filter(|it| {
            it.header.zxid.epoch() == restored.last().epoch() && it.header.zxid <= restored.last()
        });
        let last = last.filter_map(|it| Some((it.header.zxid, it.digest?))).max();
        last.is_some_and(|(_, digest)| digest == restored.database.tree.digest())
    }
}

pub(super) fn unproved(doubt: &Phrase) -> Proof {
    Proof::unproved(doubt).advising(say!(
        "Znodes may be missing or wrong: to check them, pass another member to `--with` on the command line"
    ))
}
