//! The primary lessor's clock, which tracks when each lease expires and when its next checkpoint is due.

use ordered::{SharedMap, SharedSet};

use super::NANOS_PER_SECOND;

/// The maximum number of leases revoked per second.
pub(crate) const REVOKE_RATE: usize = 1000;
/// After a promotion, at most this many leases expire in one second. The rest are postponed.
const EXPIRIES_PER_SECOND: u64 = 3 * (REVOKE_RATE as u64) / 4;

/// The expiry times of all leases.
///
/// Every lease is in `expires` and appears once in `due`, either at its expiry or at the next attempt to revoke it.
#[derive(Debug, Clone, Default)]
pub(super) struct Clock {
    expires: SharedMap<i64, Deadlines>,
    due: SharedSet<(u64, i64)>,
    checkpoints: SharedSet<(u64, i64)>,
}

/// Times on the server's clock, in nanoseconds.
#[derive(Debug, Clone, Copy)]
struct Deadlines {
    expires: u64,
    due: u64,
    checkpoint: Option<u64>,
}

impl Clock {
    /// Creates a clock from lease IDs and their remaining TTLs in seconds.
    pub(super) fn new(
        leases: impl Iterator<Item = (i64, i64)>,
        now_ns: u64,
        extension_ns: u64,
        checkpoint_ns: Option<u64>,
    ) -> Self {
        let mut clock = Self::default();
        let from_ns = now_ns + extension_ns;
        for (id, ttl) in leases {
            clock.set(id, from_ns.saturating_add(seconds(ttl)));
            clock.schedule_checkpoint(id, ttl, now_ns, checkpoint_ns);
        }
        clock.spread(now_ns, extension_ns);
        clock
    }

    /// Postpones leases if more of them would expire in one second than can be revoked in that time.
    fn spread(&mut self, now_ns: u64, extension_ns: u64) {
        if self.expires.len() < REVOKE_RATE {
            return;
        }
        let ordered: Vec<(u64, i64)> = self.due.iter().copied().collect();
        let mut base_ns = ordered[0].0 - now_ns;
        let (mut next_ns, mut expiries) = (base_ns + NANOS_PER_SECOND, 0);
        for (expires_ns, id) in ordered {
            let left_ns = expires_ns - now_ns;
            if left_ns > next_ns {
                (base_ns, next_ns, expiries) = (left_ns, left_ns + NANOS_PER_SECOND, 1);
                continue;
            }
            expiries += 1;
            if expiries <= EXPIRIES_PER_SECOND {
                continue;
            }
            let by_rate_ns = NANOS_PER_SECOND * expiries / EXPIRIES_PER_SECOND;
            let delay_ns = by_rate_ns.saturating_sub(left_ns - base_ns);
            next_ns = base_ns + delay_ns;
            // The remaining TTL, without the extension that was already added.
            let own_ns = left_ns - extension_ns;
            self.set(id, now_ns + own_ns + delay_ns + extension_ns);
        }
    }

    /// Schedules a lease to expire `ttl` seconds from now.
    pub(super) fn start(&mut self, id: i64, ttl: i64, now_ns: u64, checkpoint_ns: Option<u64>) {
        self.set(id, now_ns.saturating_add(seconds(ttl)));
        self.schedule_checkpoint(id, ttl, now_ns, checkpoint_ns);
    }

    /// Renews a lease for `ttl` seconds from now. Its next checkpoint is unchanged.
    pub(super) fn extend(&mut self, id: i64, ttl: i64, now_ns: u64) {
        self.set(id, now_ns.saturating_add(seconds(ttl)));
    }

    fn set(&mut self, id: i64, expires_ns: u64) {
        let checkpoint = self.expires.get(&id).and_then(|times| times.checkpoint);
        let times = Deadlines { expires: expires_ns, due: expires_ns, checkpoint };
        if let Some(before) = self.expires.insert(id, times) {
            self.due.remove(&(before.due, id));
        }
        self.due.insert((expires_ns, id));
    }

    pub(super) fn stop(&mut self, id: i64) {
        if let Some(times) = self.expires.remove(&id) {
            self.due.remove(&(times.due, id));
            if let Some(at_ns) = times.checkpoint {
                self.checkpoints.remove(&(at_ns, id));
            }
        }
    }

    /// Schedules the next checkpoint for a lease with `remaining` seconds left, unless the lease expires first.
    pub(super) fn schedule_checkpoint(
        &mut self,
        id: i64,
        remaining: i64,
        now_ns: u64,
        interval_ns: Option<u64>,
    ) {
        let Some(interval_ns) = interval_ns.filter(|&interval| seconds(remaining) > interval)
        else {
            return;
        };
        if let Some(times) = self.expires.get_mut(&id) {
            if let Some(before) = times.checkpoint.replace(now_ns + interval_ns) {
                self.checkpoints.remove(&(before, id));
            }
            self.checkpoints.insert((now_ns + interval_ns, id));
        }
    }

    pub(super) fn expires_ns(&self, id: i64) -> Option<u64> {
        self.expires.get(&id).map(|times| times.expires)
    }

    /// Returns expired leases. A lease that is not revoked is returned again after `retry_ns`.
    pub(super) fn take_expired(&mut self, now_ns: u64, limit: usize, retry_ns: u64) -> Vec<i64> {
        let mut expired = Vec::new();
        while let Some(&(due_ns, id)) = self.due.first()
            && due_ns <= now_ns
            && expired.len() < limit
        {
            self.due.remove(&(due_ns, id));
            self.due.insert((now_ns + retry_ns, id));
            if let Some(times) = self.expires.get_mut(&id) {
                times.due = now_ns + retry_ns;
            }
            expired.push(id);
        }
        expired
    }

    /// Returns the unexpired leases whose checkpoint is due, with their remaining time in nanoseconds.
    pub(super) fn take_due_checkpoints(&mut self, now_ns: u64, limit: usize) -> Vec<(i64, u64)> {
        let mut due = Vec::new();
        while let Some(&(at_ns, id)) = self.checkpoints.first()
            && at_ns <= now_ns
            && due.len() < limit
        {
            self.checkpoints.remove(&(at_ns, id));
            let Some(times) = self.expires.get_mut(&id) else { continue };
            times.checkpoint = None;
            if times.expires > now_ns {
                due.push((id, times.expires - now_ns));
            }
        }
        due
    }

    pub(super) fn ids_by_expiry(&self) -> Vec<i64> {
        let mut by_expiry: Vec<(u64, i64)> =
            self.expires.iter().map(|(id, times)| (times.expires, *id)).collect();
        ordered::sort_by_key(&mut by_expiry, |row| *row);
        by_expiry.into_iter().map(|(_, id)| id).collect()
    }
}

/// Converts a TTL to nanoseconds. A granted TTL is never negative, because a grant raises it to the minimum.
fn seconds(ttl: i64) -> u64 {
    u64::try_from(ttl).unwrap_or(0).saturating_mul(NANOS_PER_SECOND)
}
