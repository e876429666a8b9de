//! Gives the verdict of `verify` on the data that etcd would serve, and explains why data is not proved.

use std::collections::BTreeSet;

use bytes::Bytes;
use files::report::{Basis, Proof, Through};
use phrase::{Phrase, say};

use crate::proof::{Checker, MARKED, Replay, Source, Witness, is_marked};
use crate::read::release::release_of;
use crate::read::wal::log_outline;
use crate::read::whole_history;
use crate::read::writes::named;
use crate::verify::{scan, sequence};
use crate::{DamageAt, DamageKind, DataDir, Kind, State, Verdict, Verification};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Row};
use etcd::restore::DATABASE;

impl DataDir {
    /// Adds the [`Proof`] to the findings of [`DataDir::verify`], and a warning for each witness that does not fit.
    pub fn prove(&self, found: &mut Verification, witnesses: &[Witness]) {
        let first = log_outline(self).first().map(|entry| entry.index);
        let proof = match whole_history::check(self, first) {
            _ if self.kind() != Kind::Etcd => {
                found.warnings.extend(without_wal(witnesses));
                of_file(self, found)
            }
            // This saves another pass over the files.
            Err(doubt) if witnesses.is_empty() => ask_for_evidence(&doubt),
            Ok(()) | Err(_) => of_member(self, found, witnesses),
        };
        found.proof = Some(if !found.lost.is_empty() {
            Proof::lost(say!("a server would drop what is marked LOST"))
        } else if has_repair_losses(self) && !proof.is_proved() {
            Proof::lost(say!("an earlier repair may have lost keys"))
        } else {
            proof
        });
    }
}

fn of_member(directory: &DataDir, found: &mut Verification, witnesses: &[Witness]) -> Proof {
    let mut checker = Checker::new(
        directory,
        &scan(directory.segments()),
        witnesses,
        release_of(directory).rules(),
    );
    found.warnings.extend(checker.unfit.iter().cloned());
    if let Some(loss) = checker.later_backup(witnesses) {
        return Proof::lost(loss);
    }
    if checker.best().is_none() {
        return unproved(&checker);
    }
    let is_usable =
        found.verdict != Verdict::Refuses && found.damage.iter().all(|it| !it.file.ends_with("db"));
    let state = is_usable.then(|| directory.state().ok()).flatten();
    let state = state.filter(|state| Some(state.store().revision()) == found.revision());
    let state = state.as_ref().map(proposed);
    if let Some(state) = &state {
        if let Some(proof) = checker.confirm(state) {
            return proof;
        }
        checker.hear(state);
    }
    match checker.best().filter(|source| source.is_proved) {
        Some(source) => {
            found.damage.extend(state.and_then(|state| wrong_rows(&state, source)));
            Proof::unproved(say!(
                "{} does not confirm these files as they are. `repair` can rebuild the data from it through entry {}",
                source.name(),
                source.state.index
            ))
        }
        None if state.is_some() => unproved(&checker),
        None => Proof::unproved(say!(
            "these files have problems. `repair` checks the data that it keeps"
        )),
    }
}

/// Names the keys whose rows differ from a proved source.
fn wrong_rows(state: &Replay, source: &Source<'_>) -> Option<DamageAt> {
    let mut keys = BTreeSet::new();
    source.state.store().backend().each(Bucket::Key, &mut |name, row| {
        if state.store().backend().get(Bucket::Key, name).is_some_and(|own| own != row) {
            keys.extend(Row::read(row).map(|row| Bytes::copy_from_slice(row.key)));
        }
    });
    let detail = say!("{} has other data for {}", source.name(), named(&Vec::from_iter(&keys)));
    let record = say!("part of a directory" => "the database");
    (!keys.is_empty()).then(|| DamageAt::new(DATABASE, (0, 0), DamageKind::Value, record, detail))
}

/// Judges a snapshot file or a bare database.
pub(crate) fn of_file(file: &DataDir, found: &Verification) -> Proof {
    match file.backend().and_then(|backend| backend.consistent_index()) {
        _ if file.kind() == Kind::Bbolt => {
            Proof::unproved(say!("a database without a WAL has no checksums"))
        }
        _ if rows_of(file).is_some_and(|rows| is_marked(&rows)) => Proof::unproved(MARKED),
        Ok(index) if found.verdict != Verdict::Refuses && found.damage.is_empty() => {
            Proof::proved(Basis::Digest, Through::Entry(index))
                .noting([say!("Damage from before the save would not show")])
        }
        Ok(_) | Err(_) => Proof::unproved(say!(
            "the snapshot is damaged, and any value may be wrong. Prefer an intact backup"
        )),
    }
}

pub(crate) fn without_wal(witnesses: &[Witness]) -> impl Iterator<Item = Phrase> {
    let reason = say!("only a directory with a WAL can be compared with it");
    witnesses.iter().map(move |(name, _)| say!("{name} proves nothing: {reason}"))
}

/// Explains why the checker has not confirmed a state.
pub(crate) fn unproved(checker: &Checker<'_>) -> Proof {
    let Some(source) = checker.best() else {
        let ask = if checker.unfit.is_empty() { ask_for_evidence } else { ask_for_more };
        return ask(&checker.doubt.clone().unwrap_or_default());
    };
    let (name, index) = (source.name(), source.state.index);
    if source.is_proved {
        return ask_for_more(&say!("the database has data after entry {index}, where {name} ends"));
    }
    if rows_of(checker.directory()).is_some_and(|rows| is_marked(&rows)) {
        return Proof::unproved(say!(
            "an earlier repair was not proved, and may have copied the data of {name}. Repair the original with a further `--with`"
        ));
    }
    let differing =
        source.differing_keys().map(|keys| say!("These keys have copies that differ: {}", keys));
    ask_for_more(&say!("{name} has other data, and nothing shows which is right")).noting(differing)
}

fn ask_for_evidence(doubt: &Phrase) -> Proof {
    Proof::unproved(say!(
        "{doubt}. Keys may be missing or wrong. To check them, pass a backup or another member to `--with` on the command line"
    ))
}

/// For a doubt that the evidence so far has left.
pub(crate) fn ask_for_more(doubt: &Phrase) -> Proof {
    Proof::unproved(say!(
        "{doubt}. Keys may be missing or wrong. To check them, add a further backup or member with `--with`"
    ))
}

/// Returns a state in the checker's form.
pub(crate) fn proposed(state: &State) -> Replay {
    Replay::new(state.applier().clone(), state.passwords().clone(), state.applied_index())
}

pub(crate) fn has_repair_losses(directory: &DataDir) -> bool {
    rows_of(directory).is_some_and(|rows| sequence::has_repair_losses(&rows))
}

fn rows_of(directory: &DataDir) -> Option<FileBackend> {
    FileBackend::new(directory.backend().ok()?.file().clone()).ok()
}
