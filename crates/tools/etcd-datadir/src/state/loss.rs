//! Describes the data that a damaged database has lost.

use std::ops::RangeInclusive;

use phrase::{Phrase, Say, say};

use etcd::mvcc::Bucket;

/// Data in a backend that is unreadable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Loss {
    pub(crate) path: String,
    pub(crate) held: LostData,
    /// The damage that caused the loss.
    pub(crate) wrong: Phrase,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LostData {
    /// The first and last lost revision. The last is unknown if no readable revision follows.
    Revisions(i64, Option<i64>),
    PartOfRevision(i64),
    Keys(Bucket),
    More(u64, Bucket),
    /// The root of the page tree.
    Tree,
}

impl LostData {
    /// The range of revisions that the loss affects.
    pub(crate) fn revisions(&self) -> Option<RangeInclusive<i64>> {
        match self {
            LostData::Revisions(from, to) => Some(*from..=to.unwrap_or(i64::MAX)),
            LostData::PartOfRevision(one) => Some(*one..=*one),
            LostData::Keys(_) | LostData::More(..) | LostData::Tree => None,
        }
    }
}

impl Loss {
    /// The revisions that may lack rows.
    pub(crate) fn affected_revisions(&self) -> Option<RangeInclusive<i64>> {
        let is_anywhere = matches!(self.held, LostData::More(_, Bucket::Key) | LostData::Tree);
        self.held.revisions().or(is_anywhere.then_some(2..=i64::MAX))
    }

    /// Whether only revisions are lost.
    pub(crate) fn is_of_revisions(&self) -> bool {
        matches!(
            self.held,
            LostData::Revisions(..) | LostData::PartOfRevision(_) | LostData::More(_, Bucket::Key)
        )
    }

    /// Whether the store may have had later revisions than it has now.
    pub(crate) fn may_have_last_revisions(&self) -> bool {
        matches!(
            self.held,
            LostData::Revisions(_, None) | LostData::More(_, Bucket::Key) | LostData::Tree
        )
    }

    /// The first lost revision, if no readable revision follows.
    pub(crate) fn first_of_last_revisions(&self) -> Option<i64> {
        if let LostData::Revisions(from, None) = self.held { Some(from) } else { None }
    }

    /// Whether the loss leaves all keys up to `revision` intact.
    pub(crate) fn is_behind(&self, revision: i64) -> bool {
        match self.held {
            LostData::Revisions(from, _) => from > revision,
            LostData::PartOfRevision(one) => one > revision,
            LostData::Keys(_) => true,
            LostData::More(_, bucket) => bucket != Bucket::Key,
            LostData::Tree => false,
        }
    }

    /// Returns what is still lost after all revisions up to `last` are restored. `is_end` means that no later revisions
    /// exist.
    pub(crate) fn beyond(mut self, last: i64, is_end: bool) -> Option<Loss> {
        let is_gone = match &mut self.held {
            LostData::Revisions(from, to) => {
                *from = (*from).max(last.saturating_add(1));
                to.map_or(is_end, |to| to <= last)
            }
            LostData::PartOfRevision(one) => *one <= last,
            LostData::More(_, Bucket::Key) => is_end,
            LostData::Keys(_) | LostData::More(..) | LostData::Tree => false,
        };
        (!is_gone).then_some(self)
    }
}

impl Say for Loss {
    fn say(&self) -> Phrase {
        let Loss { path, held, wrong } = self;
        match held {
            LostData::Revisions(from, Some(to)) => {
                say!("{path}: revisions {from} to {to}: {wrong}")
            }
            LostData::Revisions(from, None) => {
                say!("{path}: revisions {from} and later, if any: {wrong}")
            }
            LostData::PartOfRevision(one) => say!("{path}: part of revision {one}: {wrong}"),
            LostData::Keys(bucket) => {
                say!("{path}: keys in bucket {}: {wrong}", bucket.name())
            }
            LostData::Tree => say!(
                "{path}: the root page. Revisions were salvaged from all other pages, so deleted and compacted \
                 keys may reappear. Leases, alarms, users and roles are lost"
            ),
            LostData::More(count, bucket) => {
                say!("{path}: {count} more losses in bucket {}", bucket.name())
            }
        }
    }
}
