//! Counts the operations that external clients send on their streams, as ZooKeeper clients do.
//!
//! These operations have no request ID and no events of their own, so counting them changes no fingerprint. An
//! operation without a response ends with its stream: a read has failed, and the outcome of a write is unknown.

use ordered::Map;

use super::{Clients, Operations};
use crate::base::{ClientId, Outcome, RequestKind};

/// For each client, how its open operations end if they get no response.
pub(super) type Calls = Map<ClientId, Operations>;

fn without_response(kind: RequestKind) -> Outcome {
    if kind == RequestKind::Write { Outcome::Unknown } else { Outcome::Failed }
}

impl Clients {
    pub(crate) fn call_sent(&mut self, client: ClientId, kind: RequestKind) {
        self.calls.get_or_default(client).count(without_response(kind));
    }

    pub(crate) fn call_answered(
        &mut self,
        client: ClientId,
        kind: RequestKind,
        has_succeeded: bool,
    ) {
        let Some(open) = self.calls.get_mut(&client) else { return };
        open.goes_on(without_response(kind));
        self.operations.count(if has_succeeded { Outcome::Acknowledged } else { Outcome::Failed });
    }

    /// Ends a client's open operations when its stream ends.
    pub(super) fn end_calls(&mut self, client: ClientId) {
        if let Some(open) = self.calls.remove(&client) {
            self.operations.add(open);
        }
    }

    /// The counts as they would be if all streams ended now.
    pub(super) fn operations_with_calls(&self) -> Operations {
        let mut operations = self.operations;
        self.calls.values().for_each(|open| operations.add(*open));
        operations
    }
}

impl Operations {
    fn add(&mut self, other: Operations) {
        self.acknowledged += other.acknowledged;
        self.failed += other.failed;
        self.unknown += other.unknown;
    }
}
