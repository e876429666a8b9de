//! Chooses the source that replaces a directory's own data. The choice proves nothing.
//!
//! An undamaged database is kept if any source agrees with it, because members can share a damaged copy. Otherwise it
//! gives way to two members, or to the complete WAL of another member. A backup never overrules it.

use std::collections::BTreeSet;

use files::report::Proof;

use crate::proof::{Checker, Fit, Origin, Replay, Source};

/// What is known about a state that comes from the directory alone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Condition {
    /// A server serves it from the files as they are.
    Served,
    /// The database is undamaged, but the WAL may have lost entries.
    Behind,
    /// It is an estimate from a damaged database.
    Estimated,
    /// The estimate lacks rows, or has rows that are known or suspected to be wrong.
    Incomplete,
}

/// What becomes of such a state.
pub(crate) enum Decision<'s, 'a> {
    Confirmed(Proof),
    Keep,
    Replace(&'s Source<'a>),
}

impl<'a> Checker<'a> {
    pub(crate) fn decide(&self, state: &Replay, condition: Condition) -> Decision<'_, 'a> {
        let is_served = condition <= Condition::Behind;
        let condition =
            if is_served || has_history(state) { condition } else { Condition::Incomplete };
        let proof = self.confirm(state, is_served);
        let is_better = |best: &&Source<'a>| {
            let is_later = condition > Condition::Served && best.state.index > state.index;
            if proof.is_some() {
                return is_later && self.is_sound(best, Some(state));
            }
            let has_database = self.sources.iter().any(Source::is_own_database);
            let may_replace =
                !is_served || self.overrules(best) || (!has_database && self.is_sound(best, None));
            let has_end = state.index <= best.state.index.max(self.last_entry());
            let differs = || {
                self.matches(state, is_served, best).is_none()
                    || self.opponent(best).and_then(|own| self.other_members([own, best])).is_some()
            };
            is_later || (may_replace && has_end && differs())
        };
        match self.best(condition).filter(is_better) {
            Some(best) => Decision::Replace(best),
            None => proof.map_or(Decision::Keep, Decision::Confirmed),
        }
    }

    /// The source with the most support, and then with the most data.
    pub(crate) fn best(&self, condition: Condition) -> Option<&Source<'a>> {
        let fits = |source: &Source<'_>| {
            source.fit == Fit::Good
                || (source.fit == Fit::Possible
                    && source.witness.is_some()
                    && condition
                        >= if source.doubt.is_none() {
                            Condition::Estimated
                        } else {
                            Condition::Incomplete
                        })
                || self.members_behind(source) > 1
        };
        let is_usable = |source: &&Source<'a>| {
            !source.is_own_database()
                && fits(source)
                && (self.opponent(source).is_none() || self.overrules(source))
        };
        self.sources.iter().rev().filter(is_usable).max_by_key(|source| {
            let support = (self.is_sound(source, None), self.members_behind(source).max(1));
            (
                support,
                has_history(&source.state),
                source.fit,
                source.state.store().revision(),
                source.state.index,
            )
        })
    }

    /// Whether a source with the same log disagrees with the undamaged database, which no other member supports.
    pub(crate) fn is_disputed(&self) -> bool {
        let witnesses =
            self.sources.iter().filter(|it| it.witness.is_some() && it.fit > Fit::Unplaced);
        witnesses
            .filter_map(|source| self.opponent(source))
            .any(|own| own.is_own_database() && self.members_behind(own) == 1)
    }

    fn overrules(&self, source: &Source<'_>) -> bool {
        let has_checksums =
            source.origin == Origin::Wal && source.fit == Fit::Good && source.doubt.is_none();
        source.origin != Origin::Backup
            && self.members_behind(source) + usize::from(has_checksums) > 1
            && self
                .opponent(source)
                .is_some_and(|own| own.is_own_database() && self.is_alone(own, source))
    }

    /// Whether no third source takes the side of the directory's `own` database. A backup that the WAL does not
    /// continue can still have its rows where the `rival` has others.
    fn is_alone(&self, own: &Source<'_>, rival: &Source<'_>) -> bool {
        let is_ally =
            |at: &usize| !self.sources[*at].is_own_database() && !own.disagreeing.contains(at);
        own.agreeing.is_empty() && !rival.disagreeing.iter().any(is_ally)
    }

    /// The number of members that have the data of a source.
    fn members_behind(&self, source: &Source<'_>) -> usize {
        let others = source.agreeing.iter().filter_map(|at| self.sources[*at].member);
        others.chain(source.member).collect::<BTreeSet<_>>().len()
    }
}

/// A WAL without writes fits any database that it may have begun on.
fn has_history(state: &Replay) -> bool {
    state.store().revision() > 1
}
