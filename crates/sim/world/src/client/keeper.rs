//! Clients that periodically renew a resource until it is gone, such as etcd lease keep-alives.

use ordered::Map;

use serde::{Deserialize, Serialize};

use super::Clients;
use crate::base::{MILLISECOND_NS, Outcome, SECOND_NS};
use crate::engine::Ended;

/// The delay after a failed renewal, as in etcd's client.
const RETRY_NS: u64 = 500 * MILLISECOND_NS;

/// The resources being kept alive, by ID, each with its client and next renewal time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Keepers {
    kept: Map<i64, Keeper>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Keeper {
    client: u32,
    next_ns: u64,
}

impl Keepers {
    /// Returns each resource's next renewal time.
    pub(crate) fn turns(&self) -> impl Iterator<Item = (i64, u64)> {
        self.kept.iter().map(|(kept, keeper)| (*kept, keeper.next_ns))
    }
}

impl Clients {
    /// Starts keeping a resource alive, and returns the client number.
    pub(crate) fn keep(&mut self, now_ns: u64, kept: i64) -> u32 {
        let client = self.take_numbers(1);
        let keeper = Keeper { client, next_ns: now_ns + RETRY_NS };
        self.keepers.kept.insert(kept, keeper);
        client
    }

    /// Returns the client that keeps the resource alive.
    pub(crate) fn keeper(&self, kept: i64) -> Option<u32> {
        self.keepers.kept.get(&kept).map(|keeper| keeper.client)
    }

    /// Handles the end of a request. For a renewal, returns the resource and its next renewal time.
    pub(crate) fn keeper_ended(&mut self, now_ns: u64, ended: &Ended) -> Option<(i64, u64)> {
        let id = ended.operation.command.keeps_alive()?;
        let left_s = ended.answer.body.renewed_s();
        let left_s = left_s.filter(|_| ended.outcome == Outcome::Acknowledged);
        let pause_ns = left_s.map_or(RETRY_NS, |left_s| left_s * SECOND_NS / 3);
        if pause_ns == 0 {
            self.keepers.kept.remove(&id);
            return None;
        }
        let keeper = self.keepers.kept.get_mut(&id)?;
        keeper.next_ns = now_ns + pause_ns;
        Some((id, keeper.next_ns))
    }
}
