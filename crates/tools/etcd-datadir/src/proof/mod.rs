//! The checker, which decides whether a state is proved. An estimate can disqualify a source, but never supports one.
//!
//! Each complete WAL, backup and database without demonstrated damage is a [`Source`], and is evaluated alone.
//!
//! 1. Only a complete WAL proves. A backup or a database can have the same damage as the state, so it only confirms it.
//! 2. Any disagreement between two sources prevents both. They are compared at a common index, or else in the revisions
//!    that both have.
//! 3. A source with a doubt confirms nothing.

mod chain;
mod equal;
mod last_puts;
mod member;
mod remains;
mod replay;
mod sources;

use std::collections::BTreeSet;

use files::report::{Basis, Proof, Through};
use phrase::{Phrase, say};

use self::chain::Chain;
pub(crate) use self::equal::differing_keys;
use self::member::Member;
pub(crate) use self::member::{MARKED, is_marked};
pub(crate) use self::replay::Replay;
pub(crate) use self::sources::{Fit, Origin, Source};
use crate::read::members;
use crate::read::request::v3_request;
use crate::read::unloaded::{Unloaded, is_write};
use crate::verify::{Scan, scan};
use crate::{DataDir, Kind};
use etcd::mvcc::{FileBackend, Rules, Store};

/// A backup or another member's directory, and the name by which reports call it.
pub type Witness = (String, DataDir);

/// Reasons against a source that take more than a replay to find.
pub(crate) trait Objections {
    fn has_damaged_database(&self, member: &DataDir) -> bool;

    /// Names the keys to which the entries up to a backup's index gave other values.
    fn other_values(
        &self,
        backup: &Store<FileBackend>,
        entries: &[raft::Entry],
        unloaded: &Unloaded,
    ) -> Option<Phrase>;
}

pub(crate) struct Checker<'a> {
    /// The directory, and then the other members with its log.
    members: Vec<Member<'a>>,
    /// In the order of their [`Origin`] and name.
    pub(crate) sources: Vec<Source<'a>>,
    /// Names each two sources that disagree, and their difference.
    pub(crate) conflicts: Vec<Phrase>,
    /// Why the directory's own WAL proves nothing.
    pub(crate) doubt: Option<Phrase>,
    /// The name of each witness that is no source, and the reason.
    pub(crate) rejected: Vec<(Phrase, Phrase)>,
}

impl<'a> Checker<'a> {
    pub(crate) fn new(
        directory: &'a DataDir,
        scanned: &Scan,
        witnesses: &'a [Witness],
        rules: Rules,
        objections: &'a dyn Objections,
    ) -> Checker<'a> {
        let member = |directory, scan: &Scan| Member {
            directory,
            chain: Chain::of(directory, scan),
            rules,
            objections,
        };
        let own = member(directory, scanned);
        let wal = own.complete_wal();
        let doubt = wal.as_ref().map_or_else(|reason| Some(reason.clone()), |it| it.doubt.clone());
        let mut sources = if witnesses.is_empty() {
            Vec::from_iter(wal)
        } else {
            own.sources(wal).unwrap_or_default()
        };
        let (mut members, mut rejected, mut witnesses) =
            (vec![own], Vec::new(), Vec::from_iter(witnesses));
        ordered::sort_by(&mut witnesses, |one, other| one.0.cmp(&other.0));
        for witness @ (name, other) in witnesses {
            let source = if other.kind() == Kind::Etcd {
                let mut other = member(other, &scan(other.segments()));
                let source = members[0].other_member(&mut other);
                members.extend(
                    source.as_ref().is_ok_and(|it| it.fit > Fit::Unplaced).then_some(other),
                );
                source
            } else {
                members[0].backup(other)
            };
            match source {
                Ok(source) => sources.push(Source { witness: Some(witness), ..source }),
                Err(reason) => rejected.push((name.into(), reason)),
            }
        }
        ordered::sort_by_key(&mut sources, |source| source.origin);
        let mut checker = Checker { members, sources, conflicts: Vec::new(), doubt, rejected };
        for second in 0..checker.sources.len() {
            (0..second).for_each(|first| checker.compare([first, second]));
        }
        checker
    }

    /// Records whether the sources at two positions agree or disagree. They do neither if one is only older.
    fn compare(&mut self, pair: [usize; 2]) {
        let [first, second] = pair.map(|at| &self.sources[at]);
        let (older, newer) =
            if first.state.index <= second.state.index { (first, second) } else { (second, first) };
        let is_placed = older.fit.min(newer.fit) > Fit::Unplaced;
        let carried =
            is_placed.then(|| self.carried(&older.state, newer.state.index, true)).flatten();
        let at_index = carried.map(|(state, _)| equal::difference(&state, &newer.state));
        let is_equal = at_index == Some(None);
        let difference = match at_index {
            Some(None) => self.other_members([first, second]),
            Some(found) if !older.may_be_ahead && !newer.may_be_ahead => found,
            Some(_) | None => equal::differing_keys(&older.state, &newer.state),
        };
        let agrees = is_equal && difference.is_none();
        let conflict =
            difference.map(|what| say!("{} and {} differ in {what}", first.name(), second.name()));
        for (one, other) in [(pair[0], pair[1]), (pair[1], pair[0])] {
            self.sources[one].agreeing.extend(agrees.then_some(other));
            self.sources[one].disagreeing.extend(conflict.is_some().then_some(other));
        }
        self.conflicts.extend(conflict);
    }

    /// A replay leaves the member list out, so it is compared in the directories. A backup can have another list.
    pub(crate) fn other_members(&self, pair: [&Source<'_>; 2]) -> Option<Phrase> {
        let [one, other] = pair.map(|it| it.witness.map_or(self.directory(), |it| &it.1));
        let differs = pair.iter().all(|it| it.member.is_some()) && members::differ(one, other);
        differs.then(|| say!("their members or their cluster version"))
    }

    /// Applies the entries up to `end`, and tells whether they only add revisions and so hide no difference between two
    /// states. If a server `has_applied` that entry, the directory's entries need no commit record.
    fn carried(&self, state: &Replay, end: u64, has_applied: bool) -> Option<(Replay, bool)> {
        let (mut state, mut only_adds) = (state.clone(), true);
        while state.index < end {
            let index = state.index + 1;
            let committed = self.members.iter().filter(|member| index <= member.chain.commit);
            let mut members = committed.chain(self.members.first().filter(|_| has_applied));
            let entry = members.find_map(|member| member.chain.entry(index).ok())?;
            only_adds &= is_write(&entry) || v3_request(&entry).is_none_or(|it| it.v2.is_some());
            state.apply(&entry).ok()?;
        }
        Some((state, only_adds))
    }

    /// Returns `Some` if a state of the directory equals a source at the later of their indexes, with whether no entry in
    /// between hides a difference. The index of a state that `is_served` by an undamaged database is committed.
    pub(crate) fn matches(
        &self,
        state: &Replay,
        is_served: bool,
        source: &Source<'_>,
    ) -> Option<bool> {
        let (state, only_adds) = self.carried(state, source.state.index, true)?;
        let carried = self.carried(&source.state, state.index, is_served);
        equal::states(&state, carried.as_ref().map_or(&source.state, |it| &it.0))
            .then_some(only_adds)
    }

    /// Names the witnesses that have the data of a state.
    pub(crate) fn matching(&self, state: &Replay, is_served: bool) -> Vec<String> {
        let name = |source: &Source<'_>| {
            let (name, _) =
                source.witness.filter(|_| !is_served || self.opponent(source).is_none())?;
            self.matches(state, is_served, source).map(|_| name.clone())
        };
        Vec::from_iter(self.sources.iter().filter_map(name).collect::<BTreeSet<String>>())
    }

    /// Proves or confirms a state that comes from the directory alone. See [`Checker::matches`] for `is_served`.
    pub(crate) fn confirm(&self, state: &Replay, is_served: bool) -> Option<Proof> {
        // A repair may have copied a marked state from a witness, so that witness alone does not confirm it.
        let is_original = self.conflicts.is_empty() && !is_marked(state.store().backend());
        let mut sources = self.sources.iter().filter(|it| {
            (is_original && it.witness.is_some() && it.doubt.is_none()) || self.is_sound(it, None)
        });
        let source = sources.find(|source| self.matches(state, is_served, source) == Some(true))?;
        let is_reached = self.carried(&source.state, state.index, is_served).is_some();
        let index = if is_reached { state.index } else { source.state.index };
        Some(source.proof(index, self.matching(state, is_served)))
    }

    /// Whether a source confirms its data. A member's database needs a second copy, which can be the directory's `own`
    /// state.
    pub(crate) fn is_sound(&self, source: &Source<'_>, own: Option<&Replay>) -> bool {
        let is_copy = |own: &Replay| {
            !is_marked(own.store().backend()) && self.matches(own, false, source).is_some()
        };
        let mut others = source.agreeing.iter().map(|at| &self.sources[*at]);
        source.fit == Fit::Good
            && source.doubt.is_none()
            && !source.is_own_database()
            && self.conflicts.is_empty()
            && (source.origin != Origin::Database
                || others.any(|it| it.doubt.is_none() && it.member != source.member)
                || own.is_some_and(is_copy))
    }

    /// The directory's undamaged data, if it disagrees with a source.
    pub(crate) fn opponent(&self, source: &Source<'_>) -> Option<&Source<'a>> {
        let mut others = source.disagreeing.iter().map(|at| &self.sources[*at]);
        others.find(|it| it.witness.is_none() && it.member.is_some())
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

    /// See [`Member::shorter_wal`].
    pub(crate) fn shorter_wal(&self) -> Option<Source<'a>> {
        self.members[0].shorter_wal()
    }
}

impl Source<'_> {
    /// The verdict on data that this source confirms through an entry.
    pub(crate) fn proof(&self, index: u64, matches: Vec<String>) -> Proof {
        let by = match (self.origin, self.witness) {
            (Origin::Wal, None) => Basis::CompleteWal,
            (Origin::Wal, Some(_)) => Basis::Member,
            (Origin::Database | Origin::Backup, _) => return Proof::confirmed(matches),
        };
        Proof::proved(by, Through::Entry(index)).matching(matches)
    }
}
