//! Client state for watches.
//!
//! A watch resumes after the last revision that it received. It ends when the client cancels it, or when a server
//! rejects it because that revision is compacted.

use super::watcher::{Connect, RECONNECT_NS};
use super::{Clients, Watcher, WatcherState};
use crate::base::{ClientId, SECOND_NS, Span};
use crate::engine::{Subscription, Watch};

/// How long a slow client takes to process a response. It consumes less than a busy cluster produces.
pub(super) const BUSY: Span = Span::milliseconds(100, 900);
/// A slow client is slow for the first part of each cycle, then receives its backlog.
const CYCLE_NS: u64 = 25 * SECOND_NS;
const SLOW_NS: u64 = 18 * SECOND_NS;

/// A watch, as its client keeps it.
#[derive(Clone, Debug)]
pub struct ClientWatch {
    /// The watch request.
    pub watch: Watch,
    /// The revision at which to resume, or 0 if any revision will do.
    pub next_revision: i64,
    /// Whether the client is periodically slow.
    pub(super) is_slow: bool,
}

impl Watcher {
    /// Returns the watch, unless this is a session.
    pub fn watch(&self) -> Option<&ClientWatch> {
        match &self.state {
            WatcherState::Watch(watch) => Some(watch),
            WatcherState::Session(_) => None,
        }
    }

    /// Returns the end of the client's current slow period, if it is in one.
    pub(super) fn busy_until_ns(&self, now_ns: u64) -> Option<u64> {
        let until_ns = now_ns / CYCLE_NS * CYCLE_NS + SLOW_NS;
        (self.watch()?.is_slow && now_ns < until_ns).then_some(until_ns)
    }
}

impl Clients {
    /// Makes the watcher's client periodically slow from now on.
    pub(crate) fn slow_down(&mut self, watcher: u64) {
        if let Some(Watcher { state: WatcherState::Watch(watch), .. }) =
            self.watchers.get_mut(&watcher)
        {
            watch.is_slow = true;
        }
    }

    /// Replaces a workload's watch that failed on a compacted revision with a new watch after the compaction.
    pub(crate) fn begin_anew(
        &mut self,
        now_ns: u64,
        watcher: u64,
        compacted: i64,
    ) -> Option<Connect> {
        let one = self.watchers.get(&watcher)?;
        if one.client == ClientId::CONSOLE {
            return None;
        }
        let ClientWatch { watch, is_slow, .. } = one.watch()?;
        let (client, node, is_slow) = (one.client, one.node, *is_slow);
        let watch = Subscription::Watch(watch.starting_at(compacted));
        let again = self.start_watch(client, 0, node, watch)?;
        if is_slow {
            self.slow_down(again);
        }
        Some(Connect { watcher: again, at_ns: now_ns + RECONNECT_NS })
    }
}
