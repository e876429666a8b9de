//! Corrects a damaged database from the WAL.
//!
//! If the database is kept, the WAL restores the revisions that it covers, either from the first revision or from where
//! the [`Matching`] places its entries. The WAL never replaces intact revisions that contradict it.
//! A WAL whose applied entries were later removed, by `--force-new-cluster` or a truncation, has a different history.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use phrase::{Phrase, Say as _, say};
use prost::Message as _;

use super::{Base, OF_REVISIONS, Sources, is_of_compaction, is_of_index};
use crate::matching::mismatch::Mismatches;
use crate::matching::{Applied, Matching};
use crate::read::backend::contents::REVISIONS_OF_META;
use crate::read::leaves::bounds;
use crate::read::request::{compacts_at, v3_request};
use crate::read::rows::{compacted, excerpt, interrupted, main_of, scheduled};
use crate::read::unloaded::Unloaded;
use crate::read::wal::until;
use crate::read::writes::{may_have_refused, named};
use crate::repair::restored_revisions::{Correction, correct};
use crate::repair::{compaction_marks, lost_keys, misnamed_rows};
use crate::state::alignment::join;
use crate::state::assumed::is_contradicted;
use crate::state::divergence::shared;
use crate::state::loss::{Loss, LostData};
use crate::state::replaced_keys::{self, LostPuts};
use crate::verify::{InvalidRow, sequence};
use crate::{DamageAt, DamageKind, State, export, state};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Store};

impl Sources<'_> {
    /// Keeps the database, with corrections from the WAL.
    pub(super) fn as_it_is(&self, store: Store<FileBackend>) -> Base {
        let applied = store.consistent_index();
        let mut base = Base::new(store, applied);
        if self.damage.iter().any(is_of_compaction) {
            self.correct_compaction_marks(&mut base);
        }
        let (mut base, covered) =
            self.beside(base, Vec::new(), !self.damage.iter().any(is_of_index));
        let unreadable = leave_out_unreadable(&mut base, self.log.is_ok());
        let renamed = misnamed_rows::settle(base.store.backend_mut());
        let invalid_meta = leave_out_invalid_meta(&mut base, &self.damage);
        let (restored, (flawed, _)) = (base.restored.clone(), sequence::flaws(&base.store));
        let is_corrected = |damage: &&DamageAt| {
            let is_covered = |at: i64| {
                restored.contains(&at)
                    || (covered.iter().any(|revisions| revisions.contains(&at))
                        && !flawed.contains(&at))
            };
            is_of_index(damage)
                || is_of_compaction(damage)
                || (OF_REVISIONS.contains(&damage.kind) && damage.revision.is_some_and(is_covered))
        };
        // Such damage can hide leases, users and roles.
        let others = [
            DamageKind::Auth,
            DamageKind::Lease,
            DamageKind::Role,
            DamageKind::User,
            DamageKind::Element,
            DamageKind::KeyOrder,
        ];
        if self.damage.iter().any(|damage| others.contains(&damage.kind)) {
            self.add_what_the_log_has(&mut base);
        }
        let remaining: Vec<&DamageAt> =
            self.damage.iter().filter(|damage| !is_corrected(damage)).collect();
        for damage in remaining {
            let is_it =
                |out: &InvalidRow| out.kind == damage.kind && Some(&out.key) == damage.key.as_ref();
            let is_out = unreadable.iter().any(is_it) || invalid_meta.contains(&damage);
            let what = self.message(damage);
            if is_out {
                base.discarded.push(say!("{what} (left out)"));
            } else if renamed.iter().any(is_it) {
                base.discarded.push(say!("{what} (kept under the name in use)"));
            } else if damage.kind == DamageKind::MissingRevision {
                base.discarded
                    .push(say!("{what}. They may be lost, or this revision may be damaged"));
            } else {
                base.unrepaired.push(say!("{what} (kept unchanged)"));
            }
        }
        base
    }

    /// Corrects the markers of a salvaged store, which can lack a marker or the revision that one names.
    pub(super) fn correct_salvaged_marks(&self, base: &mut Base) {
        let (backend, last) = (base.store.backend(), base.store.revision());
        let is_possible = (compacted(backend)..=last).contains(&scheduled(backend));
        if !is_possible || self.damage.iter().any(is_of_compaction) {
            self.correct_compaction_marks(base);
        }
    }

    fn correct_compaction_marks(&self, base: &mut Base) {
        let is_requested = |revision| compacts_at(self.entries.values(), revision);
        let is_unfinished = interrupted(base.store.backend()).is_some();
        base.replace(compaction_marks::agreed(&base.store, &is_requested));
        let revision = base.store.compact_revision().max(0);
        base.done.push(say!("{}: marked as compacted up to revision {revision}", self.path));
        // These rows are lost, unless the finished marker was the damage and they ended with a tombstone.
        let last = bounds(base.store.backend()).map_or(1, |(_, last)| last);
        if is_unfinished && last < revision && base.discarded.is_empty() {
            let wrong =
                say!("the database has no such rows, but a compaction may have removed them");
            let held = LostData::Revisions(last + 1, Some(revision));
            base.discarded.push(Loss { path: self.path.clone(), held, wrong }.say());
        }
    }

    /// Reports the compacted rows of a salvaged store if no loss explains its flaws. No gap shows that they are missing.
    pub(super) fn with_hidden_loss(&self, base: Base) -> Base {
        let last = compacted(base.store.backend());
        let is_hidden =
            last > 1 && base.discarded.is_empty() && sequence::has_new_flaws(&base.store);
        base.without(is_hidden.then(|| Loss {
            path: self.path.clone(),
            held: LostData::Revisions(2, Some(last)),
            wrong: say!("their pages may be cut off the tree"),
        }))
    }

    /// Puts back the keys that a compaction has lost.
    pub(super) fn restore_replaced_keys(&self, base: &mut Base) {
        let mut backend = base.store.backend().clone();
        let losses = replaced_keys::lost(self.directory, &backend, base.applied);
        base.not_checked.extend(losses.warning());
        for LostPuts { index, rows, is_revision_assumed } in losses.certain {
            base.done.push(say!(
                "{}: restored {} keys lost in a compaction, from WAL entry {index}",
                self.path,
                rows.len()
            ));
            base.not_checked.extend(is_revision_assumed.then(|| {
                say!("the revision of the keys in entry {index}: assumed to be that of the next compaction")
            }));
            for (revision, kv) in rows {
                backend.put(Bucket::Key, &revision.to_bytes(), kv.encode_to_vec().into());
            }
            base.replace(backend.clone());
        }
    }

    /// Corrects the revisions wherever the store and the WAL share a history, and records what is still `gone`. Also
    /// returns the revision ranges that a replay covers.
    pub(super) fn beside(
        &self,
        mut base: Base,
        mut gone: Vec<Loss>,
        is_index_known: bool,
    ) -> (Base, Vec<RangeInclusive<i64>>) {
        let (mut covered, are_pages_lost) = (Vec::new(), !gone.is_empty());
        let mut parted = i64::MAX;
        let entries = self.entries.range(..=base.applied).map(|(_, entry)| entry.clone());
        let entries: Vec<raft::Entry> = entries.collect();
        let is_end_known = is_index_known && !gone.iter().any(Loss::may_have_last_revisions);
        let unloaded = &Unloaded::default();
        let applied = Applied { entries: &entries, unloaded, index: base.applied, is_end_known };
        let matching = Matching::new(applied, base.store.backend());
        for run in entries.chunk_by(|one, next| one.index + 1 == next.index) {
            let is_all = run.last().is_some_and(|last| last.index >= base.applied);
            let mut rest = run;
            let mut next = self.replayed(&base.store, &gone, &matching, rest);
            while let Some(made) = next.take() {
                let last = shared(&made, rest, &base.store, is_all, are_pages_lost).last;
                parted = parted.min(last);
                let last = if is_all { last } else { last.min(made.store().revision()) };
                let Some(right) = correct(&base.store, &made, last, are_pages_lost) else {
                    break;
                };
                if right.first == 0 {
                    // A partial replay has only the final permissions, so it may deny writes after the last row.
                    let is_open =
                        made.begins_after() > 1 && may_have_refused(base.store.backend(), rest);
                    let beyond = |loss: Loss| {
                        if is_open && loss.may_have_last_revisions() {
                            Some(loss)
                        } else {
                            loss.beyond(last, last == i64::MAX)
                        }
                    };
                    gone = gone.into_iter().filter_map(beyond).collect();
                }
                base = self.right(base, right);
                // A replay that starts from a damaged row can restore wrong rows, so it confirms nothing.
                let is_flawed = || {
                    sequence::flaws(&base.store).0.range(..=made.begins_after()).next().is_some()
                };
                if !(are_pages_lost && is_flawed()) {
                    covered.push(made.begins_after() + 1..=last);
                }
                if last < i64::MAX {
                    let (term, _) = made.term_of(last + 1);
                    rest = &rest[rest.partition_point(|entry| entry.term < term)..];
                    let is_behind = |next: &State| {
                        next.begins_after() >= last && next.begins_after() > made.begins_after()
                    };
                    next = self.replayed(&base.store, &gone, &matching, rest).filter(is_behind);
                }
            }
        }
        let is_covered = |at: i64| covered.iter().any(|revisions| revisions.contains(&at));
        let mut found = matching.mismatches(applied, base.store.backend(), &is_covered);
        found.doubt_after(parted);
        let mut base = self.with_original_values(base, found);
        let is_one_history = parted == i64::MAX && base.suspect.is_empty();
        if is_one_history && !gone.is_empty() && self.entries.contains_key(&base.applied) {
            self.restore_lost_keys(&mut base, &mut gone, &entries, &matching);
        }
        (base.without(gone), covered)
    }

    /// Restores the last writes of keys among the revisions that are `gone`.
    fn restore_lost_keys(
        &self,
        base: &mut Base,
        gone: &mut Vec<Loss>,
        entries: &[raft::Entry],
        matching: &Matching,
    ) {
        let backend = base.store.backend();
        let restored = lost_keys::restore(
            backend,
            gone,
            entries,
            matching,
            may_have_refused(backend, entries),
        );
        if restored.revisions.is_empty() {
            return;
        }
        gone.retain(|loss| !restored.covers(loss));
        for loss in gone {
            let range = loss.held.revisions();
            if range.is_some_and(|range| restored.revisions.iter().any(|at| range.contains(at))) {
                loss.wrong = say!(
                    "{}; the WAL restored some keys, but other writes may be missing",
                    loss.wrong
                );
            }
        }
        let (path, count) = (&self.path, restored.revisions.len());
        base.done.push(say!("{path}: restored the last write of {count} keys from the WAL"));
        let estimated: Vec<_> = restored.estimated.iter().collect();
        base.not_checked.extend((!estimated.is_empty()).then(|| {
            say!(
                "the revisions and versions of these restored keys, which are estimates: {}",
                named(&estimated)
            )
        }));
        base.replace(restored.backend);
    }

    /// Restores the values that the matching proves to be damaged, and names those that it only suspects.
    fn with_original_values(&self, mut base: Base, found: Mismatches) -> Base {
        base.suspect = found.suspect;
        if found.damaged.is_empty() {
            return base;
        }
        let mut backend = base.store.backend().clone();
        for (name, original) in found.damaged {
            base.restored.push(main_of(&name));
            backend.put(Bucket::Key, &name, original);
        }
        base.replace(backend);
        base.done.extend(self.restored(&base.restored));
        base
    }

    fn restored(&self, revisions: &[i64]) -> Option<Phrase> {
        let (path, count, first) = (&self.path, revisions.len(), revisions.iter().min()?);
        Some(say!(
            "{path}: restored {count} damaged or missing revisions from the WAL, starting at revision {first}"
        ))
    }

    /// Replays gap-free entries, either from the beginning or from where they align with the store.
    pub(super) fn replayed(
        &self,
        store: &Store<FileBackend>,
        gone: &[Loss],
        matching: &Matching,
        entries: &[raft::Entry],
    ) -> Option<State> {
        let is_first = self.log.is_ok() && entries.first().is_some_and(|first| first.index == 1);
        let joined = || join(store, gone, matching, (entries, &Unloaded::default()));
        let made = if is_first {
            let witness = |key: &[u8]| store.backend().get(Bucket::Key, key);
            let made = state::made(entries, self.rules, &witness).ok()?;
            // Lost rows would look like a contradiction too.
            let is_wrong =
                gone.is_empty() && is_contradicted(&made, store.backend(), entries.iter().cloned());
            if is_wrong { joined() } else { Some(made) }
        } else {
            joined()
        };
        made.map(|made| made.compacted_as(store))
    }

    /// Replaces the store with the corrected store and records the changes.
    fn right(&self, base: Base, Correction { store, changed, kept, .. }: Correction) -> Base {
        let (path, mut base) = (&self.path, Base { store, ..base });
        base.done.extend(self.restored(&changed));
        base.unrepaired.extend(kept.iter().map(|(revision, key)| {
            say!("{path}: revision {revision} of key {}: the WAL has a different value (kept unchanged)", excerpt(key))
        }));
        base
    }

    /// Adds missing leases, users and roles from a complete WAL. In a damaged backend, they were more likely lost than
    /// deleted.
    pub(super) fn add_what_the_log_has(&self, base: &mut Base) {
        let mut backend = base.store.backend().clone();
        let witness = |key: &[u8]| backend.get(Bucket::Key, key);
        let known = self.known();
        let made = state::made(until(&known, base.applied), self.rules, &witness);
        let Some(made) = made.ok().filter(|_| self.log.is_ok()) else { return };
        let others = [Bucket::Auth, Bucket::AuthRoles, Bucket::Lease];
        let others = others.map(|bucket| (bucket, made.store().backend().bucket(bucket)));
        let users = (Bucket::AuthUsers, export::users(&made).into_iter().collect());
        // The replay ends at the first gap, and later entries may have revoked a lease.
        let later =
            self.entries.range(made.applied_index().saturating_add(1)..).map(|(_, entry)| entry);
        let later = later.take_while(|entry| entry.index <= base.applied);
        let revoked: BTreeSet<[u8; 8]> = later
            .filter_map(|entry| Some(v3_request(entry)?.lease_revoke?.id.to_be_bytes()))
            .collect();
        let mut count = 0;
        for (bucket, rows) in others.into_iter().chain([users]) {
            for (key, value) in rows {
                let is_revoked = bucket == Bucket::Lease && revoked.contains(&key[..]);
                if !is_revoked && backend.get(bucket, &key).is_none() {
                    backend.put(bucket, &key, value);
                    count += 1;
                }
            }
        }
        if count > 0 {
            base.done
                .push(say!("{}: restored {count} leases, users and roles from the WAL", self.path));
            base.replace(backend);
        }
    }
}

/// Removes the rows of the `meta` bucket that have a damaged key or value, and returns their findings. A new database
/// gets new rows for the raft state.
pub(super) fn leave_out_invalid_meta<'a>(
    base: &mut Base,
    damage: &'a [DamageAt],
) -> Vec<&'a DamageAt> {
    let invalid: Vec<&DamageAt> =
        damage.iter().filter(|one| one.kind == DamageKind::Meta).collect();
    // The compaction markers are corrected instead.
    let keys = invalid.iter().filter_map(|one| one.key.as_deref());
    for key in keys.filter(|key| !REVISIONS_OF_META.contains(key)) {
        base.store.backend_mut().delete(Bucket::Meta, key);
    }
    invalid
}

/// Removes and returns the users, roles, leases and alarms that would stop a server at startup. With `has_others`,
/// replacements are available, so rows whose value does not match their key are removed too.
pub(super) fn leave_out_unreadable(base: &mut Base, has_others: bool) -> Vec<InvalidRow> {
    let mut backend = base.store.backend().clone();
    let mut left_out = Vec::new();
    for bucket in [Bucket::AuthUsers, Bucket::AuthRoles, Bucket::Lease, Bucket::Alarm] {
        for (key, value) in backend.bucket(bucket) {
            let invalid = InvalidRow::of(bucket.name(), &key, &value);
            if let Some(invalid) = invalid.filter(|invalid| has_others || invalid.is_unreadable) {
                backend.delete(bucket, &key);
                left_out.push(invalid);
            }
        }
    }
    if !left_out.is_empty() {
        base.replace(backend);
    }
    left_out
}
