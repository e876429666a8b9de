//! The checker, which decides whether a state is proved. It uses none of the inferences by which `repair` proposes one.
//!
//! A state is proved if it equals one of these, and the [`remains`] of the database do not contradict it:
//!
//! - A [`replay`] of a complete WAL, of this member or of another.
//! - A replay of the WAL from a backup whose digest holds.
//! - The data of another member at the same index.

mod chain;
mod equal;
mod last_puts;
mod remains;
mod replay;
mod sources;

use std::collections::BTreeSet;

use bytes::Bytes;
use files::report::{Basis, Proof, Through};
use phrase::{Phrase, say};

use self::chain::Chain;
pub(crate) use self::replay::Replay;
use self::sources::{Continued, Member, continues, intact_store};
pub(crate) use self::sources::{MARKED, is_marked};
use crate::read::rows::rows_at;
use crate::read::writes::named;
use crate::verify::{Scan, scan};
use crate::{DataDir, Kind};
use etcd::mvcc::{Row, Rules};

/// A backup or another member's directory, and the name by which reports call it.
pub type Witness = (String, DataDir);

/// A state that comes from evidence.
pub(crate) struct Source<'a> {
    pub(crate) state: Replay,
    pub(crate) by: Basis,
    pub(crate) witness: Option<&'a Witness>,
    /// False for a member's database that nothing else confirms, and for a backup that may not fit.
    pub(crate) is_proved: bool,
    /// Whether it only confirms an equal state. A member that shares no request may be from a cluster with the same flags.
    pub(crate) only_confirms: bool,
    /// The revisions at which the directory has other rows.
    pub(crate) differing: Vec<i64>,
    limit: Option<Phrase>,
}

pub(crate) struct Checker<'a> {
    /// The directory, and then the other members with its log.
    members: Vec<Member<'a>>,
    sources: Vec<Source<'a>>,
    /// Why the directory's own WAL proves nothing.
    pub(crate) doubt: Option<Phrase>,
    /// A warning for each witness that proves nothing.
    pub(crate) unfit: Vec<Phrase>,
}

impl<'a> Checker<'a> {
    pub(crate) fn new(
        directory: &'a DataDir,
        scan: &Scan,
        witnesses: &'a [Witness],
        rules: Rules,
    ) -> Checker<'a> {
        let own = Member { directory, chain: Chain::of(directory, scan), rules };
        let replay = own.by_complete_wal();
        let doubt = replay.as_ref().err().cloned();
        let sources =
            Vec::from_iter(replay.map(|state| Source::new(state, Basis::CompleteWal, None)));
        let mut checker = Checker { members: vec![own], sources, doubt, unfit: Vec::new() };
        for witness @ (name, other) in witnesses {
            let source = if other.kind() == Kind::Etcd {
                checker.of_member(witness)
            } else {
                checker.of_backup(witness)
            };
            match source {
                Ok(source) => checker.add(source),
                Err(reason) => checker.unfit.push(say!("{name} proves nothing: {reason}")),
            }
        }
        checker
    }

    fn of_backup(&self, witness: &'a Witness) -> Result<Source<'a>, Phrase> {
        let (own, (name, backup)) = (&self.members[0], witness);
        let (continued, is_restored) = match own.by_backup(backup) {
            Ok(continued) => (continued, false),
            Err(reason) => {
                (own.by_restored_backup(backup).ok_or_else(|| own.or_restored(reason))?, true)
            }
        };
        let Continued { state, differing, has_same_buckets, has_last_commit } = continued;
        // No entry ties the backup of a restore to the WAL. One with the same keys can have other users, or lack a lease
        // that a later write needs.
        let is_proved = match (is_restored, has_same_buckets) {
            (true, Some(false)) => return Err(say!("it has other leases, users or roles")),
            (true, _) => has_last_commit,
            (false, same) => same != Some(false),
        };
        let mut source =
            Source { is_proved, differing, ..Source::new(state, Basis::Backup, Some(witness)) };
        source.limit = match source.differing_keys() {
            Some(keys) => Some(say!(
                "This assumes that {name} was right when it was saved. The directory had other data for {}",
                keys
            )),
            None => has_same_buckets.is_none().then(|| {
                say!("This assumes that {name} is from this cluster, and not from a copy of it")
            }),
        };
        Ok(source)
    }

    fn of_member(&mut self, witness: &'a Witness) -> Result<Source<'a>, Phrase> {
        let (own, (_, directory)) = (&self.members[0], witness);
        let chain = Chain::of(directory, &scan(directory.segments()));
        let other = Member { directory, chain, rules: own.rules };
        let is_linked = own.shares_log_with(&other)?;
        self.members[1..]
            .iter()
            .try_for_each(|earlier| earlier.shares_log_with(&other).map(drop))?;
        let replay = other.by_complete_wal();
        let is_complete = replay.is_ok();
        let mut state = replay.or_else(|_| intact_store(directory, own.rules).map(Replay::of))?;
        other.advance(&mut state, u64::MAX)?;
        own.advance(&mut state, u64::MAX)?;
        // A member that has lost its consistent index does not reach its own commit index.
        if state.index < own.chain.commit.max(other.chain.commit.min(other.chain.last())) {
            return Err(say!(
                "it ends at entry {}, and the WAL does not continue from there",
                state.index
            ));
        }
        let differing = own.compare(&state, is_linked)?;
        self.members.push(other);
        let limit = (!is_complete).then(|| {
            say!("The members may share a received or restored snapshot, and any damage in it")
        });
        Ok(Source {
            is_proved: is_complete && is_linked,
            only_confirms: !is_linked,
            differing,
            limit,
            ..Source::new(state, Basis::Member, Some(witness))
        })
    }

    /// If two members agree, the one that is ahead is proved. A backup that a proved source contradicts is not.
    fn add(&mut self, mut source: Source<'a>) {
        let was_proved = source.is_proved;
        for other in self.sources.iter_mut().filter(|other| was_proved && other.is_proved) {
            // Two replays of one WAL must end alike. A backup with other voters can apply more entries.
            let must_agree =
                other.state.index == source.state.index || other.by == Basis::CompleteWal;
            if must_agree && !equal::states(&other.state, &source.state) {
                other.is_proved &= other.by != Basis::Backup;
                source.is_proved &= source.by != Basis::Backup;
            }
        }
        self.hear(&source.state);
        source.is_proved =
            source.is_proved || self.sources.iter().any(|other| self.proves(&other.state, &source));
        for other in self.sources.iter().filter(|other| !(other.is_proved && source.is_proved)) {
            if self
                .leads_to(&other.state, &source)
                .or_else(|| self.leads_to(&source.state, other))
                .is_none()
            {
                self.unfit.push(say!(
                    "{} and {} do not confirm each other",
                    other.name(),
                    source.name()
                ));
            }
        }
        self.sources.push(source);
    }

    /// Counts an independent state as a second copy of each member that it leads to.
    pub(crate) fn hear(&mut self, state: &Replay) {
        if is_marked(state.store().backend()) {
            return;
        }
        for at in 0..self.sources.len() {
            let source = &self.sources[at];
            self.sources[at].is_proved = source.is_proved || self.proves(state, source);
        }
    }

    fn proves(&self, state: &Replay, source: &Source<'_>) -> bool {
        !source.only_confirms && self.leads_to(state, source).is_some()
    }

    /// Returns `Some` if the committed entries turn `state` into that of `source`, with whether they hide no difference.
    fn leads_to(&self, state: &Replay, source: &Source<'_>) -> Option<bool> {
        // An estimate that has lost its users equals a backup from before they were added.
        (source.is_proved || source.by == Basis::Member).then_some(())?;
        // A database can have leases and users from after its consistent index, so a later state does not confirm that index.
        (source.is_proved || state.index <= source.state.index).then_some(())?;
        let (mut state, mut only_adds) = (state.clone(), true);
        for member in &self.members {
            only_adds &= member.advance(&mut state, source.state.index).ok()?;
        }
        equal::states(&state, &source.state).then_some(only_adds)
    }

    /// Proves a state that comes from the directory alone. A proved source outranks a member that agrees.
    pub(crate) fn confirm(&self, state: &Replay) -> Option<Proof> {
        let is_proved = self.best()?.is_proved;
        // A repair may have copied a marked state from that member.
        if !is_proved && is_marked(state.store().backend()) {
            return None;
        }
        let mut sources = self.sources.iter().filter(|source| source.is_proved == is_proved);
        let source = sources.find(|source| self.leads_to(state, source) == Some(true))?;
        Some(source.proof_through(state.index))
    }

    /// The proved source that reaches furthest, or else such a member.
    pub(crate) fn best(&self) -> Option<&Source<'a>> {
        self.sources
            .iter()
            .rev()
            .max_by_key(|source| (source.is_proved, !source.only_confirms, source.state.index))
    }

    /// The state at the end of a complete WAL that ends before the database, as in a copy of a running server.
    pub(crate) fn earlier(&self) -> Option<Source<'a>> {
        Some(Source::new(self.members[0].by_shorter_wal()?, Basis::CompleteWal, None))
    }

    /// Describes the loss if a backup has later writes than the best source.
    pub(crate) fn later_backup(&self, witnesses: &[Witness]) -> Option<Phrase> {
        let best = &self.best()?.state;
        let (name, _) = witnesses
            .iter()
            .find(|(_, it)| it.kind() == Kind::EtcdSnapshot && continues(it, best))?;
        Some(say!("{name} has later writes than the WAL. Restore that backup instead"))
    }

    /// Whether damage follows the last entry in the directory's checksum chain.
    pub(crate) fn ends_at_damage(&self) -> bool {
        self.members[0].chain.ends_at_damage
    }

    pub(crate) fn directory(&self) -> &DataDir {
        self.members[0].directory
    }

    /// The last entry in the directory's checksum chain.
    pub(crate) fn last_entry(&self) -> u64 {
        self.members[0].chain.last()
    }
}

impl<'a> Source<'a> {
    fn new(state: Replay, by: Basis, witness: Option<&'a Witness>) -> Source<'a> {
        Source {
            state,
            by,
            witness,
            is_proved: true,
            only_confirms: false,
            differing: Vec::new(),
            limit: None,
        }
    }

    pub(crate) fn proof_through(&self, index: u64) -> Proof {
        Proof::proved(self.by, Through::Entry(index.min(self.state.index)))
            .noting(self.limit.clone()).noting(self.state.may_follow_cut.then(|| say!("This assumes that no earlier start of etcd has dropped applied entries from the WAL")))
    }

    /// Names the keys of the differing revisions.
    pub(crate) fn differing_keys(&self) -> Option<Phrase> {
        let rows = self.differing.iter().flat_map(|at| rows_at(self.state.store().backend(), *at));
        let keys: BTreeSet<Bytes> = rows
            .filter_map(|(_, row)| Some(Bytes::copy_from_slice(Row::read(&row)?.key)))
            .collect();
        (!keys.is_empty()).then(|| named(&Vec::from_iter(&keys)))
    }

    pub(crate) fn name(&self) -> Phrase {
        self.witness.map_or_else(|| say!("the WAL"), |(name, _)| name.into())
    }
}
