//! Finds the keys that an attempt has deleted or overwritten. No write is lost that way, but the data is gone.

use bytes::Bytes;
use etcd::mvcc::KeyRange;
use etcd::proto::mvccpb::KeyValue;
use ordered::Map;
use phrase::{Phrase, say};
use sim::check::LostWrite;
use sim::{Node, World};

use super::Attempt;
use crate::ctl::keys_of;

/// The most keys that a sentence names.
const NAMED: usize = 5;

/// Each key's value, and the revision that wrote it.
pub(super) type Keys = Map<Bytes, (Bytes, i64)>;

/// A key with a lease may expire, and is left out.
pub(super) fn lasting(pairs: Vec<KeyValue>) -> Keys {
    let lasting = pairs.into_iter().filter(|pair| pair.lease == 0);
    lasting.map(|pair| (pair.key, (pair.value, pair.mod_revision))).collect()
}

/// Returns the lasting keys of a server, if it serves.
pub(super) fn served_by(world: &World, node: Node) -> Option<Keys> {
    keys_of(world, node, &KeyRange::all()).map(lasting)
}

/// Returns the lasting keys of the server with the newest data, if any serves.
pub(super) fn served(world: &World) -> Option<Keys> {
    let keys = |node| Some((world.stored_revision(node), served_by(world, node)?));
    world.up().filter_map(keys).max_by_key(|(revision, _)| *revision).map(|(_, keys)| keys)
}

/// The keys of the setup that an attempt has changed.
pub(super) struct Changes(Vec<Bytes>);

impl Changes {
    /// Leaves out what the loss of a write explains, and what the exercise's solution changes too.
    pub(super) fn find(attempt: &Attempt, world: &World, lost: &[LostWrite]) -> Option<Changes> {
        let mut keys = changed(attempt, world)?;
        keys.retain(|key| lost.iter().all(|write| write.revision != attempt.keys[key].1));
        if !keys.is_empty() {
            let allowed = attempt.solved().and_then(|solved| changed(attempt, solved.world()));
            keys.retain(|key| {
                allowed.as_ref().is_none_or(|allowed| allowed.binary_search(key).is_err())
            });
        }
        (!keys.is_empty()).then_some(Changes(keys))
    }

    pub(super) fn sentence(&self) -> Phrase {
        let names =
            self.0.iter().take(NAMED).map(|key| format!("`{}`", String::from_utf8_lossy(key)));
        match self.0.len().saturating_sub(NAMED) {
            0 => say!("your commands deleted or changed {}", Phrase::list(names)),
            more => {
                say!("your commands deleted or changed {}, and {more} more", Phrase::list(names))
            }
        }
    }

    /// Returns the first line after which one of the keys stayed changed.
    pub(super) fn blame(&self, attempt: &Attempt) -> Option<(usize, Phrase)> {
        let has_all = |world| {
            changed(attempt, world)
                .is_none_or(|keys| self.0.iter().all(|key| keys.binary_search(key).is_err()))
        };
        let line = attempt.states.iter().rposition(|state| has_all(&state.world))?;
        (line + 1 < attempt.states.len())
            .then(|| (line, say!("This deleted or changed keys of the application.")))
    }
}

/// Returns the setup's keys that a world serves with another value, or not at all. They are sorted.
fn changed(attempt: &Attempt, world: &World) -> Option<Vec<Bytes>> {
    let now = served(world)?;
    let differs =
        |(key, (value, _)): &(&Bytes, &(Bytes, i64))| now.get(*key).map(|it| &it.0) != Some(value);
    Some(attempt.keys.iter().filter(differs).map(|(key, _)| key.clone()).collect())
}
