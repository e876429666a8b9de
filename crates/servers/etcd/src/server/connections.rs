//! Tracks the state of the connections to other members, for health checks and for choosing etcd's timeout error.
//!
//! Real etcd's rafthttp sends its own heartbeats, so it detects a broken or restored link even between members that
//! exchange no raft messages. Here a link counts as established since the last failed send, and a member counts as
//! alive if it sent a message recently.

use ordered::Map;

/// How long a silent connection counts as alive: rafthttp's read timeout.
const SILENCE_NS: u64 = 5_000_000_000;

#[derive(Debug, Clone, Copy)]
#[expect(clippy::struct_field_names, reason = "the unit stands last in a name")]
struct PeerActivity {
    /// When the first message arrived after the link was established.
    first_ns: u64,
    /// When the first message arrived after the last silence.
    since_ns: u64,
    last_ns: u64,
}

impl PeerActivity {
    fn is_alive(&self, now_ns: u64) -> bool {
        now_ns - self.last_ns <= SILENCE_NS
    }
}

/// Links to the other members.
#[derive(Debug, Clone, Default)]
pub(super) struct Connections {
    heard: Map<u64, PeerActivity>,
    /// When a send to each member last failed.
    failed_ns: Map<u64, u64>,
    start_ns: u64,
}

impl Connections {
    /// Creates the state for a server that has just started.
    pub(super) fn at_start(start_ns: u64) -> Self {
        Self { start_ns, ..Self::default() }
    }

    /// Records a message from a member.
    pub(super) fn heard(&mut self, id: u64, now_ns: u64) {
        let new = PeerActivity { first_ns: now_ns, since_ns: now_ns, last_ns: now_ns };
        let heard = self.heard.get_or_insert_with(id, || new);
        if now_ns - heard.last_ns > SILENCE_NS {
            heard.since_ns = now_ns;
        }
        heard.last_ns = now_ns;
    }

    /// Sending to a member failed.
    pub(super) fn lost(&mut self, id: u64, now_ns: u64) {
        self.heard.remove(&id);
        self.failed_ns.insert(id, now_ns);
    }

    /// Whether a send to the member failed at this very time. Between followers, an earlier failure proves nothing.
    pub(super) fn has_just_failed(&self, id: u64, now_ns: u64) -> bool {
        self.failed_ns.get(&id) == Some(&now_ns)
    }

    /// Whether the link has been established since before `since_ns`.
    pub(super) fn stands_since(&self, id: u64, since_ns: u64) -> bool {
        let last_message_ns = self.heard.get(&id).map(|heard| heard.first_ns);
        let from_ns = last_message_ns.or(self.failed_ns.get(&id).copied()).unwrap_or(self.start_ns);
        from_ns < since_ns
    }

    /// Whether the member appears reachable: no send has failed since its last message, and that message is recent.
    pub(super) fn lately_reached(&self, id: u64, now_ns: u64) -> bool {
        let last_ns = match self.heard.get(&id) {
            Some(heard) => heard.last_ns,
            None if self.failed_ns.get(&id).is_some() => return false,
            None => self.start_ns,
        };
        now_ns - last_ns <= SILENCE_NS
    }

    /// The member in `ids` that has been continuously active the longest.
    pub(super) fn longest(&self, ids: impl Iterator<Item = u64>, now_ns: u64) -> Option<u64> {
        let heard = ids.filter_map(|id| Some((self.heard.get(&id)?, id)));
        let alive = heard.filter(|(heard, _)| heard.is_alive(now_ns));
        alive.min_by_key(|(heard, id)| (heard.since_ns, *id)).map(|(_, id)| id)
    }

    /// Whether the member has been continuously active since before `since_ns`.
    pub(super) fn lasted_since(&self, id: u64, since_ns: u64, now_ns: u64) -> bool {
        self.heard.get(&id).is_some_and(|heard| heard.since_ns < since_ns && heard.is_alive(now_ns))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_ends_with_silence_or_an_error() {
        let mut connections = Connections::default();
        connections.heard(1, 10);
        connections.heard(1, 20);
        assert!(connections.lasted_since(1, 15, 30), "since 10");
        assert!(!connections.lasted_since(1, 10, 30), "not since before 10");
        assert!(!connections.lasted_since(1, 15, 21 + SILENCE_NS), "silent for too long");
        connections.heard(1, 21 + SILENCE_NS);
        assert!(!connections.lasted_since(1, 15, 22 + SILENCE_NS), "a new one");
        assert!(connections.stands_since(1, 11), "whatever is heard");
        connections.lost(1, 23 + SILENCE_NS);
        assert!(!connections.stands_since(1, 23 + SILENCE_NS), "broken");
        assert!(connections.stands_since(1, 24 + SILENCE_NS), "and in time made anew");
        assert!(!connections.lasted_since(1, u64::MAX, 22 + SILENCE_NS), "lost");
        assert!(!connections.lasted_since(2, u64::MAX, 0), "never heard of");
        connections.heard(3, 50);
        connections.heard(4, 40);
        assert_eq!(connections.longest([1, 2, 3, 4].into_iter(), 60), Some(4), "since 40");
        connections.heard(3, 50 + SILENCE_NS);
        assert_eq!(connections.longest([3, 4].into_iter(), 50 + SILENCE_NS), Some(3), "alive");
        assert!(connections.stands_since(2, 1), "and nothing to say against the link");
    }
}
