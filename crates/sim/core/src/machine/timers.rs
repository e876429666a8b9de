//! A machine's ticks and timers, which follow its own clock.

use super::Machine;
use super::clock::Rate;
use crate::base::MILLISECOND_NS;

/// The longest time between timer checks. It matches the shortest timer, which is etcd's batch interval.
const TIMERS_NS: u64 = 100_000_000;

/// Longer than the longest tick on the slowest clock.
const WAIT_NS_MAX: u64 = 1 << 40;

impl Machine {
    /// Returns the time of the next clock tick.
    pub fn next_tick_ns(&self) -> u64 {
        if self.is_up() { self.next_tick_ns } else { 0 }
    }

    /// Schedules the next tick by the machine's own clock, and returns its time.
    pub fn tick_after(&mut self, now_ns: u64, tick_ns: u64) -> u64 {
        if !self.clock.is_true() {
            self.fired.insert("skew");
        }
        self.next_tick_ns = now_ns + self.clock.takes(tick_ns);
        self.next_tick_ns
    }

    /// Returns the time of the next timer check, if it comes before the next tick.
    pub fn timers_after(&self, now_ns: u64) -> Option<u64> {
        let next_ns = now_ns + self.clock.takes(TIMERS_NS);
        (next_ns < self.next_tick_ns()).then_some(next_ns)
    }

    /// Returns the virtual time of the process's next timer, if it comes before the next tick.
    pub fn due_ns(&self, now_ns: u64) -> Option<u64> {
        let due_ns = self.server().filter(|_| !self.is_paused())?.due_ns()?;
        // A timer that is still due after a step must not stop time from advancing.
        let due_ns = if due_ns > self.shown_ns { due_ns } else { self.shown_ns + MILLISECOND_NS };
        let left_ns = due_ns.saturating_sub(self.clock.show(now_ns)).min(WAIT_NS_MAX);
        Some(now_ns + self.clock.takes(left_ns)).filter(|at_ns| *at_ns < self.next_tick_ns)
    }

    /// Sets the clock's rate.
    pub fn skew(&mut self, now_ns: u64, rate: Rate) {
        self.clock.set_rate(now_ns, rate);
    }

    /// Moves the clock forward or back.
    pub fn jump(&mut self, now_ns: u64, by_ns: u64, is_back: bool) {
        if self.is_up() {
            self.fired.insert("jump");
        }
        self.clock.jump(now_ns, by_ns, is_back);
    }

    /// Returns the clock's reading at a virtual time.
    pub fn clock_ns(&self, world_ns: u64) -> u64 {
        self.clock.show(world_ns)
    }

    /// Returns the last clock reading that the process saw. It never decreases while the process runs.
    pub fn shown_ns(&self) -> u64 {
        self.shown_ns
    }
}
