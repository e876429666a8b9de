//! Gives the verdict of `verify` on the data that etcd would serve, and explains why data is not proved.

use files::report::Proof;
use phrase::{Phrase, say};

use crate::choice::{Condition, Decision};
use crate::objections;
use crate::proof::{Checker, Fit, MARKED, Replay, Source, Witness, differing_keys, is_marked};
use crate::read::release::release_of;
use crate::read::wal::{Contents, log_outline};
use crate::read::whole_history;
use crate::verify::{beyond_proof, scan, sequence};
use crate::{DamageAt, DamageKind, DataDir, Kind, Lost, LostKind, State, Verdict, Verification};
use etcd::mvcc::{Backend as _, Bucket, FileBackend};
use etcd::restore::DATABASE;

impl DataDir {
    /// Adds the [`Proof`] to the findings of [`DataDir::verify`], and a warning for each witness that does not fit.
    pub fn prove(&self, found: &mut Verification, witnesses: &[Witness]) {
        let (first, has_losses) =
            (log_outline(self).first().map(|entry| entry.index), !found.lost.is_empty());
        let proof = match whole_history::check(self, first) {
            _ if self.kind() != Kind::Etcd => {
                found.warnings.extend(without_wal(witnesses));
                of_file(self, found)
            }
            // This saves another pass over the files.
            Err(doubt) if witnesses.is_empty() => without_evidence(self, &doubt, found.is_clean()),
            Ok(()) | Err(_) => of_member(self, found, witnesses),
        };
        found.proof = Some(if has_losses {
            proof.with_loss(say!("a server would drop what is marked LOST"))
        } else if has_repair_losses(self) && !proof.is_confirmed() {
            proof.with_loss(say!("an earlier repair may have lost keys"))
        } else {
            proof
        });
    }
}

fn of_member(directory: &DataDir, found: &mut Verification, witnesses: &[Witness]) -> Proof {
    let release = release_of(directory);
    let checker = objections::checker(directory, &scan(directory.segments()), witnesses, &release);
    found.warnings.extend(warnings(&checker, None));
    if let Some((lost, proof)) = rolled_back(&checker) {
        found.lost.push(lost);
        return proof;
    }
    let is_usable = !checker.sources.is_empty()
        && found.verdict != Verdict::Refuses
        && found.damage.iter().all(|it| !it.file.ends_with("db"));
    let state = is_usable.then(|| directory.state().ok()).flatten();
    let state = state.filter(|state| Some(state.store().revision()) == found.revision());
    let state = state.as_ref().map(proposed);
    let better = match &state {
        Some(state) => match checker.decide(state, Condition::Served) {
            Decision::Confirmed(proof) => {
                found.not_checked = beyond_proof(directory, &found.release);
                return proof;
            }
            Decision::Replace(source) => {
                found.damage.extend(wrong_rows(state, source));
                Some(source)
            }
            Decision::Keep => None,
        },
        None => checker.best(Condition::Incomplete),
    };
    found.is_disputed = checker.is_disputed();
    let matches = state.map_or_default(|state| checker.matching(&state, true));
    let Some(source) = better else {
        return unproved(&checker, found.is_clean(), matches);
    };
    let (name, index) = (source.name(), source.state.index);
    disagreement(&checker)
        .unwrap_or_else(|| Proof::unproved(say!("{name} does not confirm these files as they are")))
        .advising(say!("`repair` can rebuild the data from {name} through entry {index}"))
        .matching(matches)
}

/// Why a replay of the WAL alone is not proved.
pub(crate) fn doubt_of_wal(directory: &DataDir) -> Option<Phrase> {
    let release = release_of(directory);
    objections::checker(directory, &scan(directory.segments()), &[], &release).doubt
}

/// Names the keys whose rows differ from a source that overrules them.
fn wrong_rows(state: &Replay, source: &Source<'_>) -> Option<DamageAt> {
    let detail =
        say!("{} has other data for {}", source.name(), differing_keys(state, &source.state)?);
    let record = say!("part of a directory" => "the database");
    Some(DamageAt::new(DATABASE, (0, 0), DamageKind::Value, record, detail))
}

/// Judges a snapshot file or a bare database.
pub(crate) fn of_file(file: &DataDir, found: &Verification) -> Proof {
    if file.kind() == Kind::Bbolt {
        Proof::unproved(say!("a database without a WAL has no checksums"))
    } else if has_mark(file) {
        Proof::unproved(MARKED)
    } else if found.verdict != Verdict::Refuses && found.damage.is_empty() {
        Proof::confirmed(Vec::new())
    } else {
        Proof::unproved(say!("the snapshot is damaged, and any value may be wrong"))
            .advising(say!("Prefer an intact backup"))
    }
}

pub(crate) fn without_wal(witnesses: &[Witness]) -> impl Iterator<Item = Phrase> {
    let reason = say!("only a directory with a WAL can be compared with it");
    let mut names: Vec<&String> = witnesses.iter().map(|(name, _)| name).collect();
    ordered::sort_by(&mut names, Ord::cmp);
    names.into_iter().map(move |name| say!("{name} proves nothing: {reason}"))
}

/// Names each witness that proves nothing, and each disagreement after the first, which is in the verdict.
/// The verdict also has the doubt about a source that is `used`.
pub(crate) fn warnings(checker: &Checker<'_>, used: Option<&Phrase>) -> Vec<Phrase> {
    let later = later_backup(checker).map(|(backup, _)| backup.name());
    // In a disagreement, either side can be the wrong one.
    let is_named = |source: &&Source<'_>| {
        source.witness.is_some()
            && ![later.as_ref(), used].contains(&Some(&source.name()))
            && (source.disagreeing.is_empty() || source.fit == Fit::Unplaced)
    };
    let doubted = checker
        .sources
        .iter()
        .filter(is_named)
        .filter_map(|it| Some((it.name(), it.doubt.clone()?)));
    let unfit = checker.rejected.iter().cloned().chain(doubted);
    let unfit = unfit.map(|(name, reason)| say!("{name} proves nothing: {reason}"));
    unfit.chain(checker.conflicts.iter().skip(1).cloned()).collect()
}

/// The loss that a later backup shows, and its verdict.
pub(crate) fn rolled_back(checker: &Checker<'_>) -> Option<(Lost, Proof)> {
    let (backup, own) = later_backup(checker)?;
    let (name, end) = (backup.name(), backup.state.store().revision());
    let reason = say!("{name} has later writes than the WAL");
    let lost = Lost {
        revision: Some(own + 1),
        last_revision: Some(end),
        ..Lost::new(LostKind::Revisions, DATABASE, reason.clone())
    };
    Some((lost, Proof::lost(reason).advising(say!("Restore {name} instead"))))
}

/// A backup that continues the directory's data, and the directory's revision. One of several voters is only behind.
fn later_backup<'a>(checker: &'a Checker<'_>) -> Option<(&'a Source<'a>, i64)> {
    let revision = |source: &Source<'_>| source.state.store().revision();
    let own =
        checker.sources.iter().filter(|it| it.fit == Fit::Good).max_by_key(|it| revision(it))?;
    let backups = checker
        .sources
        .iter()
        .filter(|it| it.is_newer && it.disagreeing.is_empty() && shares_row(&own.state, &it.state));
    let backup = backups.max_by_key(|it| revision(it)).filter(|it| revision(it) > revision(own))?;
    Contents::of(checker.directory())
        .is_lone(checker.directory())
        .then_some((backup, revision(own)))
}

/// After a compaction, the backup of another cluster has no revision in which it could disagree.
fn shares_row(one: &Replay, other: &Replay) -> bool {
    let mut shares = false;
    one.store().backend().each(Bucket::Key, &mut |name, row| {
        shares =
            shares || other.store().backend().get(Bucket::Key, name).is_some_and(|it| it == row);
    });
    shares
}

fn disagreement(checker: &Checker<'_>) -> Option<Proof> {
    checker.conflicts.first().cloned().map(Proof::disputed)
}

/// The verdict on a source that replaces the directory's `own` state.
pub(crate) fn of_source(checker: &Checker<'_>, source: &Source<'_>, own: Option<&Replay>) -> Proof {
    let name = source.name();
    let matches = checker.matching(&source.state, false);
    let damaged = own.filter(|_| checker.directory().backend().is_ok());
    let proof = match (disagreement(checker), &source.doubt) {
        _ if checker.is_sound(source, own) => return source.proof(source.state.index, matches),
        (Some(proof), _) => proof.advising(say!("The result has the data of {name}")),
        (None, Some(doubt)) if source.witness.is_none() => doubtful(doubt),
        (None, Some(doubt)) => doubtful(&say!("the data is from {name}, but {doubt}")),
        (None, None) => {
            doubtful(&match damaged.and_then(|own| differing_keys(own, &source.state)) {
                Some(keys) => {
                    say!("the data is from {name}, but the damaged database differs in {keys}")
                }
                None => say!("the data is from {name}, but only part of it has a second copy"),
            })
        }
    };
    proof.matching(matches)
}

/// The verdict on a state that the checker has not confirmed. A directory that `is_clean` has no finding.
pub(crate) fn unproved(checker: &Checker<'_>, is_clean: bool, matches: Vec<String>) -> Proof {
    let source = checker.sources.iter().find(|it| it.doubt.is_none() && !it.is_own_database());
    let is_match = source.and_then(|it| it.witness).is_some_and(|it| matches.contains(&it.0));
    let proof = match (disagreement(checker), source.map(Source::name)) {
        (Some(proof), _) => proof,
        (None, Some(name)) if !has_mark(checker.directory()) => {
            // The entries up to a later source can hide a difference, so the checker has not confirmed this match.
            if is_clean && is_match {
                Proof::confirmed(matches.clone())
            } else if checker.sources.iter().any(Source::is_own_database) {
                ask_for_evidence(say!("{name} confirms only the revisions that both have"))
            } else {
                doubtful(&say!("{name} does not confirm the data that is left in the database"))
            }
        }
        (None, _) => without_evidence(
            checker.directory(),
            &checker.doubt.clone().unwrap_or_default(),
            is_clean,
        ),
    };
    proof.matching(matches)
}

/// The verdict if the WAL has a `doubt`, and nothing else can confirm the data.
fn without_evidence(directory: &DataDir, doubt: &Phrase, is_clean: bool) -> Proof {
    match log_outline(directory).first().map(|entry| entry.index) {
        _ if has_mark(directory) => doubtful(&MARKED.into()),
        _ if !is_clean => doubtful(doubt),
        Some(1) if !whole_history::is_restored(directory) => doubtful(doubt),
        Some(first @ 2..) => ask_for_evidence(say!(
            "the WAL begins at index {first}, which is normal once etcd has purged old segments or started from a snapshot"
        )),
        Some(_) | None => ask_for_evidence(say!(
            "the database predates the WAL, which is normal after a restore or a repair"
        )),
    }
}

pub(crate) fn doubtful(doubt: &Phrase) -> Proof {
    Proof::unproved(doubt).advising(say!(
        "Keys may be missing or wrong: to check them, add a backup or another member with `--with` on the command line"
    ))
}

fn ask_for_evidence(reason: Phrase) -> Proof {
    Proof::unproved(reason).advising(say!(
        "To check all data, add a recent backup or another member with `--with` on the command line"
    ))
}

/// Returns a state in the checker's form.
pub(crate) fn proposed(state: &State) -> Replay {
    Replay::new(state.applier().clone(), state.passwords().clone(), state.applied_index())
}

pub(crate) fn has_repair_losses(directory: &DataDir) -> bool {
    rows_of(directory).is_some_and(|rows| sequence::has_repair_losses(&rows))
}

fn has_mark(directory: &DataDir) -> bool {
    rows_of(directory).is_some_and(|rows| is_marked(&rows))
}

pub(crate) fn rows_of(directory: &DataDir) -> Option<FileBackend> {
    FileBackend::new(directory.backend().ok()?.file().clone()).ok()
}
