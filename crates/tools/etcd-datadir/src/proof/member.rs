//! Opens one member's database, and replays its WAL.

use phrase::{Phrase, Say, Text, say, text};

use super::chain::Chain;
use super::remains::Remains;
use super::{Objections, Replay};
use crate::read::backend::check_digest;
use crate::read::earlier_data::References;
use crate::read::members;
use crate::read::request::v3_request;
use crate::read::unloaded::is_write;
use crate::verify::sequence::KNOWN_FLAWS;
use crate::{DataDir, Kind};
use etcd::membership::Cluster;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Rules, Store};

pub(crate) const MARKED: Text = text!("it comes from a repair or an export that was not proved");

pub(super) struct Member<'a> {
    pub(super) directory: &'a DataDir,
    pub(super) chain: Chain,
    pub(super) rules: Rules,
    pub(super) objections: &'a dyn Objections,
}

impl Member<'_> {
    /// The database after the committed entries whose outcome is certain. Fails if it has demonstrated damage.
    pub(super) fn database(&self) -> Result<Replay, Phrase> {
        let mut state = Replay::of(intact_store(self.directory, self.rules)?);
        if self.objections.has_damaged_database(self.directory) {
            return Err(say!("its database is damaged"));
        }
        while state.index < self.chain.commit
            && self.chain.entry(state.index + 1).and_then(|entry| state.apply(&entry)).is_ok()
        {
        }
        Ok(state)
    }

    /// Before 3.5, a database can have changes to leases and users from after its consistent index.
    pub(super) fn may_be_ahead(&self, index: u64) -> bool {
        let mut later = self.chain.outline.iter().filter(|entry| entry.index > index);
        later.any(|entry| v3_request(entry).is_some_and(|request| request.v2.is_none()))
    }

    /// Returns the state after the last entry that is known to be committed, and shows each new row to `remains`.
    pub(super) fn replayed(
        &self,
        mut replay: Replay,
        mut cluster: Cluster,
        remains: &mut Remains,
    ) -> Result<Replay, Phrase> {
        let (start, first) = (replay.index, self.chain.first().unwrap_or(0));
        if start.saturating_add(1) < first {
            return Err(say!("it is older than the WAL, which is intact from entry {first}"));
        }
        let mut term = self.chain.entry(start).map_or(2 * start.min(1), |entry| entry.term);
        let (mut committed, mut restart, mut references) =
            (None, None, References::after(replay.store()));
        for index in start.saturating_add(1)..=self.chain.last() {
            let (entry, revision) = (self.chain.entry(index)?, replay.store().revision());
            let is_lone = self.chain.owner.is_some_and(|(id, _)| cluster.is_lone_voter(id));
            // Members bootstrap in term 1. In a larger cluster, the leader sends again what a cut has removed.
            restart = (entry.term > term && term > 1).then_some(revision).or(restart);
            remains.cut = remains.cut.or(restart.filter(|_| is_lone));
            if index > self.chain.commit && !is_lone {
                committed.get_or_insert_with(|| replay.clone());
            }
            term = entry.term;
            references.check(&entry, replay.store(), &mut remains.signs);
            replay.apply(&entry)?;
            if !is_write(&entry) {
                members::apply(&entry, &mut cluster)?;
            }
            // A server stores only the rows of committed entries.
            if remains.take_entry(&replay, revision, is_write(&entry)) {
                committed = None;
            }
        }
        Ok(committed.unwrap_or(replay))
    }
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
