//! Decides whether a server's data is right after a recovery. The truth is the run without a power cut.
//!
//! If nothing but the action could change the data, the data must be as in one state of that run, and as in its last
//! state once the client has been told so. With concurrent writes, or earlier writes whose outcome is unknown, other
//! states are right too. Then each key must only be as new as its last acknowledged write.
//!
//! Keys that expire may be present or absent. An etcd revision that a client has seen must never come back.

use bytes::Bytes;
use sim::base::Outcome;
use sim::check::Acknowledged;
use sim::engine::data::{Data, Item};
use sim::view::Label;
use sim::world::World;

use super::cluster::{is_calm, working_leader};

/// What the data may be.
pub(super) struct Truth {
    /// The data before the action, if a server was serving.
    pub(super) before: Option<Data>,
    pub(super) after: Data,
    /// The hashes of all right states. It is empty if they are not known.
    pub(super) states: Vec<u64>,
    /// Whether the action is a load that deletes keys.
    pub(super) may_delete: bool,
}

/// The writes that were acknowledged before a power cut.
pub(super) struct Promises {
    /// The highest revision or zxid.
    position: i64,
    /// The keys that were written or deleted, each with the revision or zxid. The newest comes last.
    keys: Vec<(Bytes, i64)>,
    /// Whether an unacknowledged request may delete a key.
    may_delete: bool,
    /// The revision or zxid of the last acknowledged request that may have deleted keys.
    deleted_at: i64,
    /// Whether the log of every server ends before an acknowledged write. This notices the loss of data that is not
    /// compared, such as a lease.
    pub(super) is_log_lost: bool,
}

/// What is wrong with a server's data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Flaw {
    /// The data is older than a client was told, in this key if it is one.
    Lost(Option<Bytes>),
    /// The cluster has never had this data.
    Wrong(Option<Bytes>),
    /// The revision is lower than one that clients have seen.
    Revision { found: i64, seen: i64 },
}

impl Truth {
    pub(super) fn promises(&self, world: &World) -> Promises {
        let position_of = |write: &Acknowledged| match self.after.revision {
            Some(_) => write.revision,
            None => write.index.cast_signed(),
        };
        let writes = || world.checks().results().writes();
        let seen = self
            .before
            .iter()
            .filter_map(|before| before.revision)
            .chain(writes().map(position_of))
            .max();
        // After a restore from a backup, even the run without a power cut lacks some writes.
        let is_kept = |(key, position): &(Bytes, i64)| {
            self.after.item(key).is_none_or(|item| item.modified >= *position)
        };
        let plain = writes()
            .filter(|write| ["put", "del", "create", "set", "delete"].contains(&write.verb));
        let deletions = writes().filter(|write| !["put", "create", "set"].contains(&write.verb));
        Promises {
            position: seen.unwrap_or(0).min(self.after.revision.unwrap_or(i64::MAX)),
            keys: plain
                .map(|write| (write.key.clone(), position_of(write)))
                .filter(is_kept)
                .collect(),
            may_delete: self.may_delete || may_delete(world),
            deleted_at: deletions.map(position_of).max().unwrap_or(0),
            is_log_lost: false,
        }
    }

    pub(super) fn flaw(
        &self,
        found: &Data,
        promises: &Promises,
        is_acknowledged: bool,
    ) -> Option<Flaw> {
        let of_keys = if self.states.is_empty() {
            self.flaw_of_keys(found, promises)
        } else {
            self.flaw_of_state(found, promises, is_acknowledged)
        };
        let revision = found.revision.filter(|found| *found < promises.position);
        let of_log = promises.is_log_lost.then_some(Flaw::Lost(None));
        of_keys
            .or(of_log)
            .or(revision.map(|found| Flaw::Revision { found, seen: promises.position }))
    }

    fn flaw_of_state(
        &self,
        found: &Data,
        promises: &Promises,
        is_acknowledged: bool,
    ) -> Option<Flaw> {
        let hash = found.hash();
        let is_known = self.states.contains(&hash);
        if hash == self.after.hash() || is_known && !is_acknowledged {
            None
        } else if is_known {
            Some(Flaw::Lost(difference(found, &self.after)))
        } else {
            let expected = self.before.as_ref().filter(|_| !is_acknowledged).unwrap_or(&self.after);
            self.flaw_of_keys(found, promises)
                .or_else(|| Some(Flaw::Wrong(difference(found, expected))))
        }
    }

    fn flaw_of_keys(&self, found: &Data, promises: &Promises) -> Option<Flaw> {
        let lost = |key: &Bytes| Some(Flaw::Lost(Some(key.clone())));
        let is_settled = |item: &&Item| item.modified <= promises.position;
        let of_settled = self.after.lasting().filter(is_settled).find_map(|right| {
            match found.item(&right.key) {
                Some(own) if own.modified < right.modified => lost(&right.key),
                Some(own) if own.modified == right.modified && own.value != right.value => {
                    Some(Flaw::Wrong(Some(right.key.clone())))
                }
                None if !promises.may_delete => lost(&right.key),
                Some(_) | None => None,
            }
        });
        let is_missed = |key: &Bytes| {
            !promises.may_delete && self.after.item(key).is_some_and(|item| !item.is_transient)
        };
        let is_older = |(key, position): &&(Bytes, i64)| {
            let is_missed = || *position > promises.deleted_at && is_missed(key);
            found.item(key).map_or_else(is_missed, |own| own.modified < *position)
        };
        of_settled.or_else(|| lost(&promises.keys.iter().rev().find(is_older)?.0))
    }
}

/// Returns a lasting key that differs between two states.
pub(super) fn difference(one: &Data, other: &Data) -> Option<Bytes> {
    let first = |one: &Data, other: &Data| {
        let differs = |item: &&Item| !other.item(&item.key).is_some_and(|own| own.reads_as(item));
        one.lasting().filter(differs).max_by_key(|item| item.modified).map(|item| item.key.clone())
    };
    first(other, one).or_else(|| first(one, other))
}

/// Whether a request that is pending, or whose outcome is unknown, may delete a key.
fn may_delete(world: &World) -> bool {
    let clients = world.clients();
    let ended = clients.ended().chain(clients.console_ended());
    let unknown =
        ended.filter(|ended| ended.outcome == Outcome::Unknown).map(|ended| &ended.operation);
    let mut commands = clients.all_pending().chain(unknown).map(|request| &request.command);
    commands.any(|command| !command.is_read() && !matches!(command.label(), Label::Put { .. }))
}

/// Whether every earlier write has either taken effect or never will.
pub(super) fn is_decided(world: &World) -> bool {
    let agree = |leader| world.members().into_iter().all(|node| is_calm(world, node, leader));
    world.clients().all_pending().all(|request| request.command.is_read())
        && (world.operations().unknown == 0 || working_leader(world).is_some_and(agree))
}
