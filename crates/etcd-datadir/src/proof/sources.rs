//! Replays a WAL from each kind of evidence: an empty store, a backup, or another member. An error says why the evidence
//! proves nothing.

use std::collections::BTreeSet;

use bytes::Bytes;
use phrase::{Phrase, Say, Text, say, text};

use super::Replay;
use super::chain::Chain;
use super::remains::{Remains, other_write};
use crate::read::backend::check_digest;
use crate::read::differences::{has_old_page, is_filled};
use crate::read::leaves::each_whole_row;
use crate::read::request::v3_request;
use crate::read::rows::is_a_bit_away;
use crate::read::unloaded::is_write;
use crate::read::wal::Contents;
use crate::read::{members, whole_history};
use crate::verify::sequence::KNOWN_FLAWS;
use crate::{DataDir, Kind};
use etcd::membership::Cluster;
use etcd::mvcc::revision::StoredRevision;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Rules, Store};

pub(crate) const MARKED: Text = text!("it comes from a repair or an export that was not proved");

/// A member's files.
pub(super) struct Member<'a> {
    pub(super) directory: &'a DataDir,
    pub(super) chain: Chain,
    pub(super) rules: Rules,
}

/// A backup with the WAL applied to it.
pub(super) struct Continued {
    pub(super) state: Replay,
    /// The backup's revisions at which the directory has other rows.
    pub(super) differing: Vec<i64>,
    /// Whether the directory has the same leases, users and roles. `None` if they are unreadable.
    pub(super) has_same_buckets: Option<bool>,
    /// Whether the directory has all pages of its last commit.
    pub(super) has_last_commit: bool,
}

impl Member<'_> {
    pub(super) fn by_complete_wal(&self) -> Result<Replay, Phrase> {
        let (replay, remains) = self.replayed_from_the_first()?;
        remains.judge(replay.store(), 0).map(|_| replay)
    }

    /// Like `by_complete_wal`, for a database that may continue after the end of an undamaged WAL.
    pub(super) fn by_shorter_wal(&self) -> Option<Replay> {
        let (replay, mut remains) =
            self.replayed_from_the_first().ok().filter(|_| !self.chain.ends_at_damage)?;
        remains.truncate(replay.store().revision());
        let is_same_history = remains.matching > 0 && remains.cuts.is_empty();
        (is_same_history && remains.judge(replay.store(), 0).is_ok()).then_some(replay)
    }

    fn replayed_from_the_first(&self) -> Result<(Replay, Remains), Phrase> {
        if self.chain.follows_damage {
            return Err(say!("the WAL's checksum chain is broken"));
        }
        whole_history::check(self.directory, self.chain.first())?;
        let mut remains = Remains::of(self.directory);
        let empty =
            Store::restore(remains.empty_backend(), self.rules).map_err(|error| error.say())?;
        let replay = self.replayed(Replay::of(empty), Cluster::default(), &mut remains)?;
        Ok((replay, remains))
    }

    /// Replays the entries after a backup of the same cluster.
    pub(super) fn by_backup(&self, backup: &DataDir) -> Result<Continued, Phrase> {
        let store = intact_store(backup, self.rules)?;
        let cluster = backup.backend().and_then(|file| members::of_backend(&file));
        let (cluster, index) = (cluster.map_err(|error| error.say())?, store.consistent_index());
        if index > self.chain.last() {
            return Err(say!("it is from entry {index}, and the WAL does not continue from there"));
        }
        let is_listed = self.chain.owner.is_some_and(|(id, _)| cluster.member(id).is_some());
        let has_last_puts = super::last_puts::are_in_wal(
            &store,
            &self.chain,
            whole_history::is_restored(self.directory),
        )?;
        let replay = self.after_backup(store, cluster, is_listed && has_last_puts)?;
        // The only voter applies all its entries. If the replay has stopped earlier, the backup lists other voters.
        if replay.state.index < self.chain.last()
            && Contents::of(self.directory).is_lone(self.directory)
        {
            return Err(say!("it belongs to another cluster"));
        }
        Ok(replay)
    }

    /// Replays the whole WAL over the backup that the directory was restored from. A restore starts the indexes again.
    pub(super) fn by_restored_backup(&self, backup: &DataDir) -> Option<Continued> {
        if self.chain.first() != Some(1) || !whole_history::is_restored(self.directory) {
            return None;
        }
        let mut backend = intact_store(backup, self.rules).ok()?.backend().clone();
        backend.delete(Bucket::Meta, b"consistent_index");
        for bucket in [Bucket::Members, Bucket::MembersRemoved] {
            backend.bucket(bucket).iter().for_each(|(id, _)| backend.delete(bucket, id));
        }
        self.after_backup(Store::restore(backend, self.rules).ok()?, Cluster::default(), false).ok()
    }

    /// Adds to the reason against a backup that the directory may have been restored from it.
    pub(super) fn or_restored(&self, reason: Phrase) -> Phrase {
        if whole_history::is_restored(self.directory) {
            say!("{reason}. The database does not show that it was restored from this file")
        } else {
            reason
        }
    }

    fn after_backup(
        &self,
        store: Store<FileBackend>,
        cluster: Cluster,
        is_linked: bool,
    ) -> Result<Continued, Phrase> {
        let (mut remains, revision, since) =
            (Remains::of(self.directory), store.revision(), store.compact_revision());
        let rows = store.backend().clone();
        let backup = Replay::of(store);
        remains.take_all(&backup);
        let (shared, first) = (remains.matching_puts, backup.index);
        let replay = self.replayed(backup, cluster, &mut remains)?;
        let is_linked = is_linked
            || remains.matching_puts > shared
            || (shared > 0
                && !self
                    .chain
                    .back_from(replay.index)
                    .take_while(|entry| entry.index > first)
                    .any(|entry| is_write(&entry)));
        let (has_same_buckets, has_last_commit) =
            (remains.confirms_buckets(first), remains.has_last_commit());
        let mut differing = remains.judge(replay.store(), since)?;
        self.check_damage(&rows, differing.clone())?;
        differing.retain(|at| *at <= revision);
        is_linked
            .then_some(Continued { state: replay, differing, has_same_buckets, has_last_commit })
            .ok_or_else(unrelated)
    }

    /// A backup has no request IDs, so it may be from a cluster with the same flags and almost the same writes. Fails unless
    /// the rows of the `differing` revisions have only a flipped bit, filled bytes or an old page.
    fn check_damage(&self, backup: &FileBackend, differing: Vec<i64>) -> Result<(), Phrase> {
        let (differing, mut other) = (BTreeSet::from_iter(differing), None);
        let Some(file) = self.directory.backend().ok().filter(|_| !differing.is_empty()) else {
            return Ok(());
        };
        each_whole_row(&file, &mut |StoredRevision { revision, tombstone }, row| {
            let name: &[u8] =
                if tombstone { &revision.to_tombstone_bytes() } else { &revision.to_bytes() };
            let is_damage = |saved: Bytes| {
                saved == row
                    || [is_a_bit_away, is_filled, has_old_page].iter().any(|is| is(row, &saved))
            };
            if differing.contains(&revision.main)
                && !backup.get(Bucket::Key, name).is_none_or(is_damage)
            {
                other = Some(revision.main);
            }
        });
        other.map_or(Ok(()), |revision| Err(other_write(revision)))
    }

    /// Returns the state after the last entry that is known to be committed, and shows each new row to `remains`.
    fn replayed(
        &self,
        mut replay: Replay,
        mut cluster: Cluster,
        remains: &mut Remains,
    ) -> Result<Replay, Phrase> {
        let mut committed = None;
        let mut term =
            self.chain.entry(replay.index).map_or(2 * replay.index.min(1), |entry| entry.term);
        let mut restart = None;
        for index in replay.index.saturating_add(1)..=self.chain.last() {
            let (entry, revision) = (self.chain.entry(index)?, replay.store().revision());
            let is_lone = self.chain.owner.is_some_and(|(id, _)| cluster.is_lone_voter(id));
            // Members bootstrap in term 1. In a larger cluster, the leader sends again what a cut has removed.
            restart = (entry.term > term && term > 1).then_some(revision).or(restart);
            remains.cuts.extend(restart.take_if(|_| is_lone));
            if index > self.chain.commit && !is_lone {
                committed.get_or_insert_with(|| replay.clone());
            }
            term = entry.term;
            replay.apply(&entry)?;
            if !is_write(&entry) {
                members::apply(&entry, &mut cluster)?;
            }
            // A server stores only the rows of committed entries.
            if remains.take_entry(&replay, revision, is_write(&entry)) {
                committed = None;
            }
        }
        let mut replay = committed.unwrap_or(replay);
        replay.may_follow_cut = remains.may_hide_cut();
        Ok(replay)
    }

    /// Applies the committed entries up to `end` that follow a state. Returns whether they only add revisions, and so hide
    /// no difference between two states.
    pub(super) fn advance(&self, replay: &mut Replay, end: u64) -> Result<bool, Phrase> {
        let mut only_adds = true;
        while replay.index < self.chain.commit.min(end)
            && let Ok(entry) = self.chain.entry(replay.index + 1)
        {
            only_adds &= is_write(&entry) || v3_request(&entry).is_none_or(|it| it.v2.is_some());
            replay.apply(&entry)?;
        }
        Ok(only_adds)
    }

    /// Fails unless `other` is another member with the same log. Returns whether both have a client's request, whose ID is
    /// unique. Clusters with the same flags have the same IDs, so those prove nothing.
    pub(super) fn shares_log_with(&self, other: &Member<'_>) -> Result<bool, Phrase> {
        let (own, theirs) = self
            .chain
            .owner
            .zip(other.chain.owner)
            .ok_or_else(|| say!("the WAL has no member ID"))?;
        if own.1 != theirs.1 {
            return Err(say!("it belongs to another cluster"));
        }
        if own.0 == theirs.0 {
            return Err(say!("it is a copy of the same member"));
        }
        let end = |chain: &Chain| chain.commit.min(chain.last());
        let last = end(&self.chain).min(end(&other.chain));
        for (own, theirs) in self.chain.back_from(last).zip(other.chain.back_from(last)) {
            if own != theirs {
                return Err(say!("it has another entry {}", own.index));
            }
            if is_write(&own) {
                return Ok(true);
            }
        }
        // Uncommitted entries may differ within a cluster, but an equal request links the logs too.
        let last = self.chain.last().min(other.chain.last());
        let mut pairs = self.chain.back_from(last).zip(other.chain.back_from(last));
        Ok(pairs.any(|(own, theirs)| own == theirs && is_write(&own)))
    }

    /// Compares the rows with the state of another member. Returns the revisions that differ.
    pub(super) fn compare(&self, other: &Replay, is_linked: bool) -> Result<Vec<i64>, Phrase> {
        let mut remains = Remains::of(self.directory);
        remains.take_all(other);
        let shares_rows = remains.matching > 0;
        let differing = remains.judge(other.store(), other.store().compact_revision())?;
        if !is_linked {
            self.check_damage(other.store().backend(), differing.clone())?;
        }
        (is_linked || shares_rows).then_some(differing).ok_or_else(unrelated)
    }
}

/// Whether a backup has the rows of a state, and later revisions.
pub(super) fn continues(backup: &DataDir, state: &Replay) -> bool {
    let (store, mut remains) = (state.store(), Remains::of(backup));
    remains.truncate(store.revision());
    remains.take_all(state);
    remains.matching > 0
        && remains
            .judge(store, store.compact_revision())
            .is_ok_and(|differing| differing.is_empty())
        && intact_store(backup, store.rules())
            .is_ok_and(|later| later.revision() > store.revision())
}

/// Opens the database of a backup or a member, unless it is known to be damaged.
pub(super) fn intact_store(
    directory: &DataDir,
    rules: Rules,
) -> Result<Store<FileBackend>, Phrase> {
    match directory.kind() {
        Kind::Bbolt => return Err(say!("a database without a WAL has no checksums")),
        Kind::EtcdSnapshot if directory.files().iter().any(|file| check_digest(file).is_err()) => {
            return Err(say!("its SHA-256 digest does not match"));
        }
        Kind::EtcdSnapshot | Kind::Etcd => {}
    }
    let file = directory.backend().map_err(|error| error.say())?;
    if !file.file().check().problems.is_empty() {
        return Err(say!("its pages are damaged"));
    }
    let store = file.store(rules).map_err(|error| error.say())?;
    if is_marked(store.backend()) { Err(MARKED.into()) } else { Ok(store) }
}

/// Whether `repair` or `export` wrote this database, or an earlier one, from damaged data without a proof.
pub(crate) fn is_marked(backend: &FileBackend) -> bool {
    backend.get(Bucket::Meta, KNOWN_FLAWS).is_some()
}

fn unrelated() -> Phrase {
    say!("nothing shows that it has the same history")
}
