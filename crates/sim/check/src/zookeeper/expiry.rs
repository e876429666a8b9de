//! Checks Z9: a session expires once its client is gone. Z2 then covers its ephemeral znodes.
//!
//! The check tracks the last contact between each client and any server. A new leader, or a restarted standalone
//! server, resets every session's timeout. So the timeout counts from the last contact or from the start of a
//! fault-free period under one leader, whichever is later.

use ::zookeeper::server::ServerConfig;
use ordered::Map;
use phrase::say;
use sim_core::base::{MILLISECOND_NS, Node, SECOND_NS, print_time};
use sim_core::invariant::Invariant;

use crate::CheckResults;

/// The connections and sessions of a server are inspected at most this often.
const SAMPLE_NS: u64 = 100 * MILLISECOND_NS;

/// When the client of each session was last in contact.
#[derive(Clone, Debug, Default)]
pub(super) struct Expiry {
    contacts: Map<i64, Contact>,
    /// When each server is inspected next.
    next_sample_ns: Map<Node, u64>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Contact {
    at_ns: u64,
    /// The longest timeout that the client has asked for. It can ask for another one on each connection.
    timeout_ms: i32,
}

fn nanoseconds(ms: i64) -> u64 {
    ms.unsigned_abs().saturating_mul(MILLISECOND_NS)
}

/// How long a session may outlive its timeout. Expiry is rounded up to a tick. In an ensemble a learner reports contacts
/// with its next ping, and the end of the session has to be committed.
fn grace_ns(config: &ServerConfig) -> u64 {
    let ticks = 2 + config.ensemble.as_ref().map_or(0, |one| 2 * i64::from(one.sync_limit));
    nanoseconds(ticks.saturating_mul(config.tick_ms.into())).saturating_add(SECOND_NS)
}

impl Expiry {
    /// A server has contact with the client of a session.
    pub(super) fn contact(&mut self, (session, timeout_ms): (i64, i32), now_ns: u64) {
        let contact = self.contacts.get_or_default(session);
        *contact = Contact { at_ns: now_ns, timeout_ms: timeout_ms.max(contact.timeout_ms) };
    }

    /// Whether a server is to be inspected now.
    pub(super) fn is_due(&mut self, node: Node, now_ns: u64) -> bool {
        let next_ns = self.next_sample_ns.get_or_default(node);
        let is_due = now_ns >= *next_ns;
        if is_due {
            *next_ns = now_ns + SAMPLE_NS;
        }
        is_due
    }

    /// Checks the sessions of a server that has led without a fault since `fault_free_ns`.
    pub(super) fn check(
        &mut self,
        node: Node,
        (sessions, config): (&Map<i64, i32>, &ServerConfig),
        fault_free_ns: u64,
        results: &mut CheckResults,
    ) {
        let now_ns = results.now_ns;
        self.contacts.retain(|session, _| sessions.contains_key(session));
        for (session, logged_ms) in sessions {
            let first_seen = || Contact { at_ns: now_ns, timeout_ms: 0 };
            let contact = self.contacts.get_or_insert_with(*session, first_seen);
            let timeout_ms = config.negotiate(contact.timeout_ms).max(*logged_ms);
            let allowed_ns = nanoseconds(timeout_ms.into()).saturating_add(grace_ns(config));
            if now_ns - contact.at_ns.max(fault_free_ns) > allowed_ns {
                let (gone, calm) = (print_time(contact.at_ns), print_time(fault_free_ns));
                let detail = say!(
                    "{node} has not expired session {session:#x} (timeout {timeout_ms} ms), with no client since \
                     {gone} and no faults since {calm}"
                );
                results.violated(Invariant::Z9, &[node], 0, &[], detail);
                contact.at_ns = now_ns;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the second at which a server is reported for keeping a session with a 4 s timeout. The grace period is 5
    /// s.
    fn reported_s(contact: (u64, i32), calm_s: u64) -> Option<u64> {
        let config = ServerConfig { tick_ms: 2_000, ..ServerConfig::default() };
        let (sessions, mut expiry) = (Map::from_iter([(7, 4_000)]), Expiry::default());
        let results = &mut CheckResults::new();
        expiry.contact((7, contact.1), contact.0 * SECOND_NS);
        for second in contact.0.max(calm_s)..100 {
            results.now_ns = second * SECOND_NS;
            expiry.check(Node(1), (&sessions, &config), calm_s * SECOND_NS, results);
        }
        results.violations().first().map(|violation| violation.virtual_ns / SECOND_NS)
    }

    #[test]
    fn a_session_that_outlives_its_client_is_found() {
        assert_eq!(reported_s((10, 4_000), 0), Some(20));
        assert_eq!(reported_s((95, 4_000), 0), None);
    }

    #[test]
    fn a_new_leader_or_a_longer_timeout_moves_the_deadline() {
        assert_eq!(reported_s((10, 4_000), 30), Some(40));
        assert_eq!(reported_s((10, 20_000), 0), Some(36));
    }
}
