//! Evaluates each kind of source alone, beside the directory's WAL. An error says why some files are no source.

use phrase::{Phrase, Say, say};

use super::member::{Member, intact_store};
use super::remains::Remains;
use super::{Replay, Witness, last_puts};
use crate::DataDir;
use crate::read::wal::Contents;
use crate::read::{bump, members, whole_history};
use etcd::membership::Cluster;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Store};

/// A state that comes from evidence.
pub(crate) struct Source<'a> {
    pub(crate) state: Replay,
    pub(crate) origin: Origin,
    /// `None` for the directory itself.
    pub(crate) witness: Option<&'a Witness>,
    /// The member whose undamaged database has this data.
    pub(crate) member: Option<u64>,
    pub(crate) fit: Fit,
    /// Why it confirms nothing. It can still disagree.
    pub(crate) doubt: Option<Phrase>,
    /// Whether its leases and users can be from after its index.
    pub(super) may_be_ahead: bool,
    /// Whether it is a backup that lists this member, and has an index after the WAL.
    pub(crate) is_newer: bool,
    /// Whether it is a backup that is either from before the directory's restore, or newer than the WAL.
    pub(crate) is_undated: bool,
    /// Positions in the checker's list.
    pub(crate) agreeing: Vec<usize>,
    pub(crate) disagreeing: Vec<usize>,
}

/// A later origin rests on more assumptions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    Wal,
    Database,
    Backup,
}

/// How well a source fits the directory's files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Fit {
    /// The WAL does not continue it, so its index may be from another log.
    Unplaced,
    /// The database's pages have another history, or a longer one.
    Contradicted,
    /// Nothing ties it to the WAL, or a few rows differ.
    Possible,
    Good,
}

impl<'a> Source<'a> {
    pub(super) fn new(state: Replay, origin: Origin) -> Source<'a> {
        let (agreeing, disagreeing) = (Vec::new(), Vec::new());
        Source {
            state,
            origin,
            witness: None,
            member: None,
            fit: Fit::Good,
            doubt: None,
            may_be_ahead: false,
            is_newer: false,
            is_undated: false,
            agreeing,
            disagreeing,
        }
    }

    /// Lowers the fit if there is a doubt. The doubt with the lowest fit is kept.
    pub(super) fn doubted(self, fit: Fit, doubt: Option<Phrase>) -> Source<'a> {
        match doubt {
            Some(_) if fit < self.fit => Source { fit, doubt, ..self },
            _ => Source { doubt: self.doubt.or(doubt), ..self },
        }
    }

    /// Without a link to the WAL, a source may be from a cluster with the same flags.
    fn unlinked(self, doubt: Option<Phrase>) -> Source<'a> {
        let fit = if self.fit < Fit::Possible { Fit::Unplaced } else { Fit::Possible };
        Source { fit, doubt: self.doubt.or(doubt), ..self }
    }

    pub(crate) fn is_own_database(&self) -> bool {
        self.witness.is_none() && self.origin == Origin::Database
    }

    pub(crate) fn name(&self) -> Phrase {
        match self.witness {
            Some((name, _)) => name.into(),
            None if self.origin == Origin::Wal => say!("the WAL"),
            None => say!("part of a directory" => "the database"),
        }
    }
}

impl<'a> Member<'a> {
    pub(super) fn complete_wal(&self) -> Result<Source<'a>, Phrase> {
        let (source, remains) = self.replayed_from_the_first()?;
        Ok(remains.judge(source))
    }

    /// A complete, undamaged WAL that ends before the database, as in a copy of a running server.
    pub(super) fn shorter_wal(&self) -> Option<Source<'a>> {
        let (source, mut remains) =
            self.replayed_from_the_first().ok().filter(|_| !self.chain.ends_at_damage)?;
        remains.truncate(source.state.store().revision());
        let is_same_history = remains.matching > 0 && remains.cut.is_none();
        Some(remains.judge(source)).filter(|source| is_same_history && source.fit == Fit::Good)
    }

    fn replayed_from_the_first(&self) -> Result<(Source<'a>, Remains), Phrase> {
        if self.chain.follows_damage {
            return Err(say!("the WAL's checksum chain is broken"));
        }
        whole_history::check(self.directory, self.chain.first())?;
        let mut remains = Remains::of(self.directory);
        let empty =
            Store::restore(remains.empty_backend(), self.rules).map_err(|error| error.say())?;
        let state = self.replayed(Replay::of(empty), Cluster::default(), &mut remains)?;
        Ok((Source::new(state, Origin::Wal), remains))
    }

    /// The member's database, and then its complete WAL. A WAL without a doubt stands for both, if they list the same
    /// members.
    pub(super) fn sources(
        &self,
        wal: Result<Source<'a>, Phrase>,
    ) -> Result<Vec<Source<'a>>, Phrase> {
        let member = Some(self.chain.owner.map_or(0, |(id, _)| id));
        match (self.database(), wal) {
            (Err(reason), wal) => wal.map(|wal| vec![wal]).map_err(|_| reason),
            (Ok(_), Ok(wal)) if wal.doubt.is_none() && !members::is_altered(self.directory) => {
                Ok(vec![Source { member, ..wal }])
            }
            (Ok(state), wal) => {
                let may_be_ahead = self.may_be_ahead(state.index);
                let database =
                    Source { member, may_be_ahead, ..Source::new(state, Origin::Database) };
                Ok([database].into_iter().chain(wal).collect())
            }
        }
    }

    pub(super) fn other_member(&self, other: &mut Member<'a>) -> Result<Source<'a>, Phrase> {
        let same_member = match self.chain.owner.zip(other.chain.owner) {
            Some((own, theirs)) if own.1 != theirs.1 => {
                return Err(say!("it belongs to another cluster"));
            }
            Some((own, theirs)) => (own == theirs).then(|| say!("it is a copy of the same member")),
            None => Some(say!("the WAL has no member ID")),
        };
        let source = other.sources(other.complete_wal())?.swap_remove(0);
        let is_linked = match self.chain.shares_request_with(&other.chain) {
            Ok(is_linked) => is_linked,
            Err(reason) => return Ok(source.doubted(Fit::Unplaced, Some(reason))),
        };
        // A server applies an entry before it records the commit.
        if !other.chain.ends_at_damage {
            other.chain.commit = other.chain.commit.max(source.state.index);
        }
        let (source, [shared, _]) =
            self.continued(source, cluster_of(other.directory).unwrap_or_default());
        let index = source.state.index;
        let may_be_ahead = source.origin == Origin::Database && other.may_be_ahead(index);
        let is_short = index < self.chain.commit.max(other.chain.commit.min(other.chain.last()));
        let source = Source { may_be_ahead, ..source }
            .doubted(Fit::Unplaced, is_short.then(|| ends_at(index)))
            .doubted(Fit::Possible, same_member)
            .doubted(
                Fit::Good,
                may_be_ahead.then(|| say!("its leases and users may be from after entry {index}")),
            );
        Ok(if is_linked { source } else { source.unlinked((shared == 0).then(unrelated)) })
    }

    pub(super) fn backup(&self, backup: &DataDir) -> Result<Source<'a>, Phrase> {
        let store = intact_store(backup, self.rules)?;
        let cluster = cluster_of(backup)?;
        let is_listed = self.is_in(&cluster);
        let bumped = bump::repeated(self.directory, &store);
        let start = bumped.as_ref().unwrap_or(&store);
        let could_be_newer = self.could_be_newer(&store, &cluster);
        let saved = self.saved_here(&store, start, cluster);
        let restored = saved.doubt.as_ref().and_then(|_| self.restored_from(start));
        let Some((restored, [shared, later])) = restored else { return Ok(saved) };

        // A replay over a newer backup would undo its later writes. Only the database can show that the backup is
        // older: it has a row that the replay wrote, or it is intact and has all the backup's revisions.
        if could_be_newer && later == 0 && self.database().is_err() {
            let doubt =
                say!("it could be newer than the WAL, which ends at entry {}", self.chain.last());
            return Ok(Source { is_undated: true, doubt: Some(doubt), ..saved });
        }
        let is_linked =
            later > 0 || (shared > 0 && restored.state.store().revision() == start.revision());
        // A backup from after the restore lists this member, and has writes of this WAL.
        if !is_linked && is_listed && last_puts::has_any(start, &self.chain) {
            return Ok(saved);
        }
        let restored = if is_linked { restored } else { restored.unlinked(Some(unrelated())) };
        let merit = |source: &Source<'_>| (source.fit, source.doubt.is_none());
        Ok(if merit(&restored) > merit(&saved) { restored } else { saved })
    }

    /// Whether this member's cluster can have saved a backup after the last entry of the WAL. A restore with the old
    /// flags keeps the member's ID, so that is also true of many backups from before a restore.
    fn could_be_newer(&self, backup: &Store<FileBackend>, cluster: &Cluster) -> bool {
        let is_foreign = self.chain.owner.is_some_and(|(id, _)| {
            cluster.has_voters() && cluster.member(id).is_none() && !cluster.is_removed(id)
        });
        backup.consistent_index() > self.chain.last() && !is_foreign
    }

    fn is_in(&self, cluster: &Cluster) -> bool {
        self.chain.owner.is_some_and(|(id, _)| cluster.member(id).is_some())
    }

    /// Replays the entries after a backup of the same cluster. `start` is that backup after any revision bump.
    fn saved_here(
        &self,
        store: &Store<FileBackend>,
        start: &Store<FileBackend>,
        cluster: Cluster,
    ) -> Source<'a> {
        let index = store.consistent_index();
        let source = Source::new(Replay::of(start.clone()), Origin::Backup);
        let is_listed = self.is_in(&cluster);
        if index > self.chain.last() {
            let doubt = if is_listed {
                say!("it is newer than the WAL, which ends at entry {}", self.chain.last())
            } else {
                unrelated()
            };
            return Source { is_newer: is_listed, ..source }.doubted(Fit::Unplaced, Some(doubt));
        }
        let other_values =
            self.objections.other_values(store, &self.chain.outline, &self.chain.unloaded);
        let has_last_puts = match last_puts::are_in_wal(store, &self.chain) {
            Err(reason) if other_values.is_none() => {
                return source.doubted(Fit::Unplaced, Some(reason));
            }
            found => found == Ok(true),
        };
        let (source, [shared, later]) = self.continued(source, cluster);
        let is_linked = (is_listed && has_last_puts)
            || later > 0
            || (shared > 0 && source.state.store().revision() == start.revision());
        // The only voter applies all its entries. If the replay has stopped earlier, the backup lists other voters.
        let is_short = source.state.index < self.chain.last()
            && Contents::of(self.directory).is_lone(self.directory);
        let is_foreign = is_short || (!is_linked && !is_listed && self.chain.owner.is_some());
        let source = source
            .doubted(Fit::Unplaced, is_foreign.then(|| say!("it belongs to another cluster")))
            .doubted(Fit::Possible, other_values);
        if is_linked { source } else { source.unlinked(Some(unrelated())) }
    }

    /// Replays the whole WAL as if the directory had been restored from a backup, unless the database contradicts that.
    /// A restore starts the indexes again. The counts are those of [`Member::continued`].
    fn restored_from(&self, store: &Store<FileBackend>) -> Option<(Source<'a>, [usize; 2])> {
        if self.chain.first() != Some(1)
            || !whole_history::is_restored(self.directory)
            || self.database().is_ok_and(|own| own.store().revision() < store.revision())
        {
            return None;
        }
        let mut backend = store.backend().clone();
        backend.delete(Bucket::Meta, b"consistent_index");
        for bucket in [Bucket::Members, Bucket::MembersRemoved] {
            backend.bucket(bucket).iter().for_each(|(id, _)| backend.delete(bucket, id));
        }
        let restored =
            Source::new(Replay::of(Store::restore(backend, store.rules()).ok()?), Origin::Backup);
        let (source, puts) = self.continued(restored, Cluster::default());
        (source.fit > Fit::Contradicted).then_some((source, puts))
    }

    /// Applies the WAL to a witness's state. Also counts the puts of that state, and of the WAL, that the database has.
    fn continued(&self, source: Source<'a>, cluster: Cluster) -> (Source<'a>, [usize; 2]) {
        let mut remains = Remains::of(self.directory);
        remains.take_start(&source.state);
        let shared = remains.matching_puts;
        match self.replayed(source.state.clone(), cluster, &mut remains) {
            Ok(state) => {
                let later = remains.matching_puts - shared;
                (remains.judge(Source { state, ..source }), [shared, later])
            }
            Err(reason) => (source.doubted(Fit::Unplaced, Some(reason)), [shared, 0]),
        }
    }
}

fn cluster_of(directory: &DataDir) -> Result<Cluster, Phrase> {
    directory.backend().and_then(|file| members::of_backend(&file)).map_err(|error| error.say())
}

fn ends_at(index: u64) -> Phrase {
    say!("it ends at entry {index}, and the WAL does not continue from there")
}

fn unrelated() -> Phrase {
    say!("nothing shows that it has the same history")
}
