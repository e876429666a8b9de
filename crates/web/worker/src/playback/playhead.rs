//! Converts real time to virtual time, in whole nanoseconds and without accumulating rounding errors.

use web_protocol::Speed;

use crate::position::Time;

/// Maximum real time that one turn covers. If the tab sleeps longer, the excess is dropped.
const TURN_NS_MAX: u64 = 100_000_000;

/// The virtual time that playback should have reached.
#[derive(Debug, Clone, Copy)]
pub(super) struct Playhead {
    time: Time,
    /// The fractional nanosecond, in units of one over the speed's denominator.
    remainder: u64,
    speed: Speed,
}

impl Playhead {
    /// Creates a playhead at a virtual time.
    pub(super) fn at(time: Time, speed: Speed) -> Self {
        Self { time, remainder: 0, speed }
    }

    /// Returns the target virtual time.
    pub(super) fn now(&self) -> Time {
        self.time
    }

    /// Returns the ratio of virtual time to real time.
    pub(super) fn speed(&self) -> Speed {
        self.speed
    }

    /// Changes the speed.
    pub(super) fn set_speed(&mut self, speed: Speed) {
        if speed != self.speed {
            *self = Self::at(self.time, speed);
        }
    }

    /// Advances by an amount of real time.
    pub(super) fn advance(&mut self, elapsed_ns: u64) {
        let elapsed_ns = elapsed_ns.min(TURN_NS_MAX);
        let parts = elapsed_ns * u64::from(self.speed.num) + self.remainder;
        self.time.0 += parts / u64::from(self.speed.den);
        self.remainder = parts % u64::from(self.speed.den);
    }

    /// Advances by an amount of real time at another speed.
    pub(super) fn advance_at(&mut self, speed: Speed, elapsed_ns: u64) {
        let mut other = Self::at(self.time, speed);
        other.advance(elapsed_ns);
        self.move_to(other.time);
    }

    /// Moves to the world's actual time, after it fell behind or was stepped.
    pub(super) fn move_to(&mut self, time: Time) {
        *self = Self::at(time, self.speed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_third_of_real_time_is_exact_however_it_is_cut() {
        let mut playhead = Playhead::at(Time(5), Speed { num: 1, den: 3 });
        (0..3_000).for_each(|_| playhead.advance(1_000_001));
        assert_eq!(playhead.now().0, 5 + 1_000_001_000);
    }

    #[test]
    fn a_tab_that_slept_is_not_caught_up_with() {
        let mut playhead = Playhead::at(Time(0), Speed { num: 1, den: 1 });
        playhead.advance(u64::MAX);
        assert_eq!(playhead.now().0, TURN_NS_MAX);
    }

    #[test]
    fn the_fastest_speed_does_not_overflow() {
        let mut playhead = Playhead::at(Time(0), Speed { num: u32::MAX, den: 1 });
        playhead.advance(u64::MAX);
        assert_eq!(playhead.now().0, TURN_NS_MAX * u64::from(u32::MAX));
    }
}
