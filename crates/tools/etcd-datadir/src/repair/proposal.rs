//! The state that a rebuild writes: from the checker's evidence if there is any, and otherwise as inferred from the directory.

use std::collections::BTreeSet;

use bytes::Bytes;
use files::report::Proof;
use phrase::{Phrase, say};

use super::raft_log::RaftLog;
use super::recovered_store::{Base, consecutive};
use super::{LOST_ENTRIES, RepairError, Repaired, unchecked};
use crate::choice::{Condition, Decision};
use crate::export;
use crate::matching::two_histories::ChosenHistory;
use crate::proof::{Checker, Replay, Source};
use crate::read::newest_rows::NewestRows;
use crate::read::request::v3_request;
use crate::read::rows::main_of;
use crate::read::wal::until;
use crate::read::writes::{Write, Writes, named};
use crate::state::replaced_keys;
use crate::state::replay::Booting;
use crate::verdict::{self, proposed, unproved};
use crate::{DataDir, State};
use etcd::mvcc::{Backend as _, Bucket, Compaction};

pub(super) struct Proposal<'a> {
    pub(super) state: State,
    /// Whether the state lacks rows of the database.
    pub(super) lacks_rows: bool,
    /// Whether the state replaces a database with findings.
    pub(super) was_damaged: bool,
    condition: Condition,
    /// The member whose data this is, if it is not the directory's.
    pub(super) donor: Option<&'a DataDir>,
    /// The report so far, without files.
    pub(super) report: Repaired,
}

impl<'a> Proposal<'a> {
    /// Applies the entries up to `end` to a recovered store.
    pub(super) fn inferred(
        base: Base,
        entries: &RaftLog,
        end: u64,
        booting: Booting,
    ) -> Result<Proposal<'a>, RepairError> {
        let Base { store, lacks_rows, unrepaired, mut done, discarded, suspect, .. } = base;
        done.extend(store.compactions().last().map(|last| export::finished(last.revision())));
        let following: Vec<raft::Entry> = consecutive(entries, base.applied).cloned().collect();
        let committed = until(&following, end.max(base.committed));
        let is_incomplete = lacks_rows || !unrepaired.is_empty() || !suspect.is_empty();
        let doubtful = doubtful_writes(committed, store.revision()).filter(|_| is_incomplete);
        let state = match base.witness {
            Some(left) => State::witnessed(store, committed.iter().cloned(), &|key| {
                left.get(Bucket::Key, key)
            })?,
            None => State::booted(store, committed, booting)?,
        };
        done.extend(replaced_keys_kept(&state));
        let mut warnings = [unrepaired, unchecked(base.not_checked)].concat();
        warnings.extend(
            suspect.warning().into_iter().chain(doubtful).chain(state.permission_warnings()),
        );
        let chosen_history = base.is_database_foreign.then_some(ChosenHistory::Log);
        let report = Repaired { done, discarded, warnings, chosen_history, ..Repaired::default() };
        let condition = match base.was_damaged {
            _ if is_incomplete => Condition::Incomplete,
            true => Condition::Estimated,
            false => Condition::Behind,
        };
        Ok(Proposal {
            state,
            lacks_rows,
            condition,
            was_damaged: base.was_damaged,
            donor: None,
            report,
        })
    }

    /// Gives the verdict on an inferred state, or replaces it with a better one.
    pub(super) fn checked(mut self, checker: &Checker<'a>) -> Proposal<'a> {
        let mut matches = Vec::new();
        if !checker.sources.is_empty() {
            let state = proposed(&self.state);
            match checker.decide(&state, self.condition) {
                Decision::Replace(source) => {
                    return Proposal::of_source(checker, source, Some(&state));
                }
                Decision::Confirmed(proof) => return self.settled(proof),
                Decision::Keep => {}
            }
            let is_equal = |it: &&Source<'_>| checker.matches(&state, false, it).is_some();
            if let Some(source) = checker.best(self.condition).filter(is_equal) {
                self.report.source = Some(source.name());
                return self.settled(verdict::of_source(checker, source, None));
            }
            matches = checker.matching(&state, self.condition == Condition::Behind);
        }
        self.report.proof = unproved(checker, false, matches);
        self.earlier(checker).unwrap_or(self)
    }

    /// Drops the doubts about the database, because a source has the same data.
    fn settled(mut self, proof: Proof) -> Proposal<'a> {
        self.report.warnings.clear();
        self.report.discarded.truncate(usize::from(self.report.chosen_history.is_some()));
        Proposal { lacks_rows: false, report: Repaired { proof, ..self.report }, ..self }
    }

    /// Returns a true earlier state, if this one already has other keys at that revision.
    fn earlier(&self, checker: &Checker<'a>) -> Option<Proposal<'a>> {
        let source = self.lacks_rows.then(|| checker.shorter_wal())??;
        let (revision, mut own) = (source.state.store().revision(), NewestRows::default());
        self.state.store().backend().each(Bucket::Key, &mut |name, row| {
            if main_of(name) <= revision {
                own.take(name, row);
            }
        });
        let proved = NewestRows::of(source.state.store().backend());
        let is_worse = self.state.applied_index() <= source.state.index
            && self.state.store().compact_revision() <= revision
            && own.live().ne(proved.live());
        let mut earlier = is_worse.then(|| Proposal::of_source(checker, &source, None))?;
        earlier.report.loss = Some(LOST_ENTRIES.into());
        Some(earlier)
    }

    /// Takes the data of a source instead of the directory's `own` state.
    pub(super) fn of_source(
        checker: &Checker<'a>,
        source: &Source<'a>,
        own: Option<&Replay>,
    ) -> Proposal<'a> {
        let (name, replay, donor) = (source.name(), &source.state, source.witness.map(|it| &it.1));
        let state = State::with_passwords(replay.store().clone(), replay.passwords.clone());
        let (done, proof) = (
            vec![say!("rebuilt the database from {name}")],
            verdict::of_source(checker, source, own),
        );
        let report = Repaired { done, proof, source: Some(name), ..Repaired::default() };
        Proposal {
            state,
            lacks_rows: false,
            was_damaged: true,
            condition: Condition::Estimated,
            donor,
            report,
        }
    }
}

/// Names the keys of the entries that are applied to an incomplete store at `revision`. Their comparisons may fail or
/// succeed where they did not before.
fn doubtful_writes(entries: &[raft::Entry], revision: i64) -> Option<Phrase> {
    let writes = entries.iter().filter_map(|entry| Some(Writes::of(*v3_request(entry)?)));
    let keys: BTreeSet<Bytes> = writes
        .flat_map(|writes| writes.all().iter().map(Write::first_key).collect::<Vec<_>>())
        .collect();
    (!keys.is_empty()).then(|| {
        say!(
            "the WAL was applied to an incomplete database, so revisions {} and later may differ from what clients \
             saw. They write to {}",
            revision + 1,
            named(&keys.iter().collect::<Vec<_>>())
        )
    })
}

/// Reports the compactions that the repair runs itself because real etcd would lose keys in them.
fn replaced_keys_kept(state: &State) -> Vec<Phrase> {
    let due: Vec<i64> = state.store().compactions().map(Compaction::revision).collect();
    if due.is_empty() {
        return Vec::new();
    }
    let at_risk = replaced_keys::at_risk(state.store().backend(), due[0]).into_iter();
    at_risk
        .filter(|one| due.contains(&one.revision))
        .map(|one| say!("finished the compaction at revision {} and kept the keys replaced in that revision", one.revision))
        .collect()
}
