//! The checker, which decides whether a tree is proved.
//!
//! Every snapshot and record has a checksum, and zxids are consecutive within an epoch. A tree is therefore intact if
//! the log continues its snapshot without a gap, and every digest matches. Only a digest shows that an epoch has all
//! its transactions. The older logs must show no [gap](hidden_gap) either.
//!
//! A server also saves a wrong tree with a valid checksum, and sends it to other members. So only a replay from the
//! first transaction proves a tree. Another copy confirms a tree that it has at the same zxid. Any disagreement
//! prevents both.

use files::DataFile;
use files::report::{Basis, DamageKind, Proof, Served, Status, Through, Verification};
use phrase::{Phrase, Say, say};
use zookeeper::Zxid;
use zookeeper::database::Restored;
use zookeeper::tree::CONFIG;
use zookeeper::txnlog::Replay;

use super::{DataDir, StateError, diff, hidden_gap};

/// A backup or another member's directory, and the name by which reports call it.
pub type Witness = (String, DataDir);

/// The name of a file beside the snapshots, which ZooKeeper ignores. A snapshot's checksum would otherwise make a
/// doubtful tree look intact.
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
        // The verdict and the witnesses say more about a digest that does not match.
        let is_readable = found.damage.iter().all(|it| it.kind == DamageKind::Digest);
        found.proof = Some(match self.state().ok().filter(is_served) {
            _ if !found.lost.is_empty() => {
                Proof::lost(say!("a server would drop what is marked LOST"))
            }
            Some(restored) if is_readable => {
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
        if let Some((after, next)) = restored.gaps.first() {
            return Proof::lost(say!("the transactions between {after} and {next} are missing"));
        }
        if let Some(doubt) = self.doubt(restored) {
            return unproved(&doubt);
        }
        let Some(whole) = self.replayed_from_the_first(restored.last()) else {
            return Proof::confirmed(Vec::new());
        };
        // A member writes its configuration without the log.
        match diff(&whole.database.tree, &restored.database.tree).find(|it| it.path != CONFIG) {
            Some(it) => {
                Proof::disputed(say!("the snapshot and the complete log differ in {}", it.path))
                    .advising(say!(
                        "To get the tree of the log, repair a copy without the snapshots"
                    ))
            }
            // No digest covers the sessions, so a log can lack some of them at the end of an epoch.
            None if whole.database.sessions != restored.database.sessions => {
                Proof::confirmed(Vec::new())
            }
            None => Proof::proved(Basis::Digest, Through::Transaction(restored.last())),
        }
    }

    /// Why a state without a gap may be wrong.
    fn doubt(&self, restored: &Restored) -> Option<Phrase> {
        let start = restored.complete_until;
        Some(if let Some(zxid) = restored.mismatches.first() {
            say!("the tree does not match the digest of transaction {zxid}")
        } else if let Some(zxid) = restored.out_of_order {
            say!("transaction {zxid} is out of order")
        } else if !restored.is_complete()
            || !restored.database.tree.clone().close_without_acl().is_empty()
        {
            say!("the log lacks transactions that the snapshot needs")
        } else if start.epoch() < restored.last().epoch() && !self.has_last_digest(restored) {
            say!("no digest shows that each epoch has all its transactions")
        } else if self.is_marked() {
            say!("it comes from a repair or an export that was not proved")
        } else if self.has_doubtful_copies() {
            say!("copies of the log differ")
        } else {
            hidden_gap::before(self, start)?
        })
    }

    /// The state after `last` that the log gives without a snapshot, if that log is complete.
    fn replayed_from_the_first(&self, last: Zxid) -> Option<Restored> {
        let empty = self.plain().begins_with_the_first().then(Restored::default)?;
        let whole = self.replay_over(empty, last).ok()?;
        (whole.last() == last && whole.gaps.is_empty() && self.doubt(&whole).is_none())
            .then_some(whole)
    }

    /// Compares the state of this directory, whose verdict is `own`, with each witness that is intact.
    /// Also returns whether the data is disputed: by its own log, or by a witness while none matches.
    pub(super) fn with_witnesses(
        &self,
        own: Proof,
        restored: &Restored,
        witnesses: &[Witness],
        warnings: &mut Vec<Phrase>,
    ) -> (Proof, bool) {
        let last = restored.last();
        let mut witnesses = Vec::from_iter(witnesses);
        witnesses.sort_by_key(|(name, _)| name);
        let mut matches = Vec::new();
        let mut conflicts = Vec::new();
        let mut has_complete_log = false;
        for (name, other) in witnesses {
            match self.compare(restored, name, other) {
                Ok((_, Some(conflict), _)) => conflicts.push(conflict),
                Ok((common, None, proof)) if common == last => {
                    matches.push(name.clone());
                    has_complete_log |= proof.is_proved();
                }
                Ok((common, None, _)) => {
                    warnings.push(say!("{name} is older, and agrees up to transaction {common}"));
                }
                Err(reason) => warnings.push(say!("{name} proves nothing: {reason}")),
            }
        }
        matches.dedup();
        let is_disputed = own.is_disputed() || (!conflicts.is_empty() && matches.is_empty());
        let proof = match own.status {
            Status::Lost { .. } => own,
            _ if own.is_disputed() => own,
            _ if !conflicts.is_empty() => Proof::disputed(conflicts.remove(0)),
            Status::Unproved { .. } if has_complete_log => {
                Proof::proved(Basis::Member, Through::Transaction(last))
            }
            Status::Unproved { .. } if !matches.is_empty() => Proof::confirmed(matches.clone()),
            Status::Proved { .. } | Status::Unproved { .. } => own,
        };
        warnings.extend(conflicts);
        (proof.matching(matches), is_disputed)
    }

    /// Returns the last transaction that `other` has too, what differs there, and the verdict on `other`.
    fn compare(
        &self,
        restored: &Restored,
        name: &str,
        other: &DataDir,
    ) -> Result<(Zxid, Option<Phrase>, Proof), Phrase> {
        let (theirs, earlier) = match other.state_at(restored.last()) {
            Err(error @ StateError::Later { last, .. }) => {
                (other.state_at(last), Some(self.state_at(last).map_err(|_| error.say())?))
            }
            theirs => (theirs, None),
        };
        let theirs = theirs.map_err(|error| error.say())?;
        let proof = other.check(&theirs);
        if !proof.is_confirmed() {
            return Err(say!("its own tree may be wrong"));
        }
        let own = earlier.as_ref().unwrap_or(restored);
        let common = own.last();
        let difference = match diff(&own.database.tree, &theirs.database.tree).next() {
            Some(it) => Some(say!(
                "{name} has another tree at transaction {common}, starting with {}",
                it.path
            )),
            // A server deletes the ephemeral znodes of a session that it lacks.
            None => (own.database.sessions != theirs.database.sessions)
                .then(|| say!("{name} has other sessions at transaction {common}")),
        };
        Ok((common, difference, proof))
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
