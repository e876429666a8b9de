//! Maps the host's clock to virtual time, scaled by `--speed`.

use std::time::{Duration, Instant};

use sim::scenario::TIME_MAX_NS;

/// How far the simulation may lag before the clock is set back.
const LAG_MAX: Duration = Duration::from_secs(1);

/// How far an event may run ahead of its time. Waking a thread for each simulated message costs more than the message.
const LEAD_MAX: Duration = Duration::from_millis(1);

/// A virtual clock that showed `since_ns` at the instant `since`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    since: Instant,
    since_ns: u64,
    /// The ratio of virtual time to real time.
    pub(super) speed: f64,
}

impl Clock {
    /// Starts a clock at `now_ns`.
    pub(crate) fn new(now_ns: u64, speed: f64) -> Clock {
        Clock { since: Instant::now(), since_ns: now_ns, speed }
    }

    /// Returns the current virtual time.
    pub(crate) fn now_ns(&self) -> u64 {
        self.since_ns + nanoseconds(self.since.elapsed().mul_f64(self.speed))
    }

    /// Returns the virtual time up to which events may run at `now_ns`.
    pub(crate) fn horizon_ns(&self, now_ns: u64) -> u64 {
        now_ns + nanoseconds(LEAD_MAX.mul_f64(self.speed))
    }

    /// Returns the instant of the virtual time `at_ns`, or the instant after `longest` if that is earlier.
    pub(crate) fn instant(&self, at_ns: u64, longest: Duration) -> Instant {
        let at_ns = at_ns.min(self.now_ns() + nanoseconds(longest.mul_f64(self.speed)));
        self.since + Duration::from_nanos(at_ns.saturating_sub(self.since_ns)).div_f64(self.speed)
    }

    /// Sets the clock back to `reached_ns` if the simulation lags too far. Otherwise a slow host would expire leases
    /// that the client had no chance to renew.
    pub(crate) fn wait_for(&mut self, reached_ns: u64) {
        if self.now_ns() > reached_ns + nanoseconds(LAG_MAX.mul_f64(self.speed)) {
            *self = Clock::new(reached_ns, self.speed);
        }
    }
}

fn nanoseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// Converts a real duration to virtual time, capped at the maximum length of a scenario.
pub(crate) fn virtual_ns(host_ns: u64, speed: f64) -> u64 {
    let longest = Duration::from_nanos(TIME_MAX_NS).div_f64(speed);
    nanoseconds(Duration::from_nanos(host_ns).min(longest).mul_f64(speed)).min(TIME_MAX_NS)
}
