//! Checks Z4: the tree has either all changes of a `multi` or none, even after a crash.
//!
//! A change is identified by its znode's path and the transaction's zxid. The znode's stat has that zxid until a later
//! transaction changes the znode. So after a restart, the check looks only for the changes that the live database had
//! at the same transaction.

use ::zookeeper::Zxid;
use ::zookeeper::request::{OperationResult, Reply as Answer};
use ::zookeeper::tree::Tree;
use phrase::say;
use sim_core::base::Node;
use sim_core::engine::zookeeper::command::Ask;
use sim_core::invariant::Invariant;

use crate::CheckResults;

/// A `multi` that has become a transaction.
#[derive(Clone, Debug)]
pub(super) struct Multi {
    pub(super) request: u64,
    pub(super) zxid: Zxid,
    pub(super) changes: Vec<Change>,
}

/// The net effect of a `multi` on one znode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Change {
    path: String,
    what: ChangeKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ChangeKind {
    Created,
    Set,
    Deleted,
}

/// How much of a `multi` is in a tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Part {
    pub(super) done: usize,
    pub(super) of: usize,
}

impl Part {
    pub(super) fn is_all_or_none(self) -> bool {
        self.done == 0 || self.done == self.of
    }
}

/// The changes that these operations make if they succeed. A sequential znode's number is unknown before the response,
/// and so is whether a deleted znode existed.
pub(super) fn asked(operations: &[Ask]) -> Vec<Change> {
    let is_named = |ask: &&Ask| !matches!(ask, Ask::Create(create) if create.is_sequential);
    let paths = operations.iter().filter(is_named).filter_map(|ask| Some((ask, ask.path()?)));
    let mut changes = last_of_each(paths);
    changes.retain(|change| change.what != ChangeKind::Deleted);
    changes
}

/// The changes according to the response; none if the `multi` failed.
pub(super) fn answered(operations: &[Ask], answer: &Answer) -> Vec<Change> {
    let Answer::Multi(results) = answer else { return Vec::new() };
    if results.iter().any(|result| matches!(result, OperationResult::Error(_))) {
        return Vec::new();
    }
    let path = |(ask, result): (&'_ Ask, &'_ OperationResult)| match result {
        OperationResult::Created { path, .. } => Some(path.clone()),
        OperationResult::Deleted
        | OperationResult::DataSet(_)
        | OperationResult::Checked
        | OperationResult::Error(_) => ask.path().map(str::to_owned),
    };
    let paths: Vec<Option<String>> = operations.iter().zip(results).map(path).collect();
    last_of_each(
        operations.iter().zip(&paths).filter_map(|(ask, path)| Some((ask, path.as_deref()?))),
    )
}

/// Keeps only the last change to each znode, since only that one is visible.
fn last_of_each<'a>(asks: impl Iterator<Item = (&'a Ask, &'a str)>) -> Vec<Change> {
    let mut changes: Vec<Change> = Vec::new();
    for (ask, path) in asks {
        let what = if let Ask::Create(_) = ask {
            ChangeKind::Created
        } else if let Ask::Set { .. } = ask {
            ChangeKind::Set
        } else if let Ask::Delete { .. } = ask {
            ChangeKind::Deleted
        } else {
            continue;
        };
        changes.retain(|change| change.path != path);
        changes.push(Change { path: path.to_owned(), what });
    }
    changes
}

impl Multi {
    /// Records the result. A violation reports how many changes are present.
    pub(super) fn check(&self, is_right: bool, part: Part, node: Node, results: &mut CheckResults) {
        if is_right {
            results.exercised(Invariant::Z4);
            return;
        }
        let (Part { done, of }, zxid) = (part, self.zxid);
        let detail = say!("{node} has only {done} of {of} changes from `multi` transaction {zxid}");
        results.violated(Invariant::Z4, &[node], zxid.0.cast_unsigned(), &[self.request], detail);
    }

    /// Counts the changes that are present in a tree.
    pub(super) fn in_tree(&self, tree: &Tree) -> Part {
        let done = self.changes.iter().filter(|change| self.is_done(change, tree)).count();
        Part { done, of: self.changes.len() }
    }

    /// Like `in_tree`, but considers only the changes that are present in `other`.
    pub(super) fn in_tree_as_in(&self, tree: &Tree, other: &Tree) -> Part {
        let there = self.changes.iter().filter(|change| self.is_done(change, other));
        let there: Vec<&Change> = there.collect();
        let done = there.iter().filter(|change| self.is_done(change, tree)).count();
        Part { done, of: there.len() }
    }

    fn is_done(&self, change: &Change, tree: &Tree) -> bool {
        let stat = tree.node(&change.path).map(|node| &node.stat);
        match change.what {
            ChangeKind::Created => stat.is_some_and(|stat| stat.czxid == self.zxid),
            ChangeKind::Set => stat.is_some_and(|stat| stat.mzxid == self.zxid),
            ChangeKind::Deleted => stat.is_none_or(|stat| stat.czxid > self.zxid),
        }
    }
}
