//! The host's time of day in UTC, which ties a run to the log of a test.

use std::fmt;
use std::time::{Duration, SystemTime};

use jiff::Timestamp;
use sim::scenario::{Scenario, parse_time, print_time};

/// Returns the current time.
pub fn now() -> Timestamp {
    let since_epoch = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    Timestamp::UNIX_EPOCH.checked_add(since_epoch).unwrap_or_default()
}

/// The time of day at one virtual time. A recording has it in its heading:
/// `Recording: 312ms is 2026-09-21T09:14:07.102Z at speed 1`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct StartTime {
    at_ns: u64,
    time: Timestamp,
    speed: f64,
}

impl StartTime {
    pub(crate) fn now(at_ns: u64, speed: f64) -> StartTime {
        StartTime { at_ns, time: now(), speed }
    }

    /// Finds the comment in a recording.
    pub fn of(scenario: &Scenario) -> Option<StartTime> {
        scenario.heading.iter().rev().find_map(|text| {
            let (at, rest) = text.strip_prefix("Recording: ")?.split_once(" is ")?;
            let (time, speed) = rest.split_once(" at speed ")?;
            Some(StartTime {
                at_ns: parse_time(at)?,
                time: time.parse().ok()?,
                speed: speed.parse().ok()?,
            })
        })
    }

    /// Returns the time of day at a virtual time in RFC 3339 format, unless it is out of range.
    pub fn time_at(&self, at_ns: u64) -> Option<String> {
        let distance = Duration::from_nanos(at_ns.abs_diff(self.at_ns)).as_secs_f64() / self.speed;
        let distance = Duration::try_from_secs_f64(distance).ok()?;
        let time = if at_ns < self.at_ns {
            self.time.checked_sub(distance)
        } else {
            self.time.checked_add(distance)
        };
        Some(format!("{:.3}", time.ok()?))
    }
}

impl fmt::Display for StartTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Recording: {} is {:.3} at speed {}",
            print_time(self.at_ns),
            self.time,
            self.speed
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn start_time_gives_the_time_of_day_at_any_speed() {
        let at = |comment: &str, at_ns| {
            let scenario =
                Scenario::parse(&format!("# A title\n# {comment}\ncluster etcd\n")).unwrap();
            StartTime::of(&scenario)?.time_at(at_ns)
        };
        let comment = "Recording: 1s is 2026-09-21T23:59:59.500Z at speed 2";
        assert_eq!(at(comment, 3_000_000_000).unwrap(), "2026-09-22T00:00:00.500Z");
        assert_eq!(at(comment, 0).unwrap(), "2026-09-21T23:59:59.000Z");
        assert_eq!(at("Recording: 1s is 2026-09-21T23:59:59.500Z at speed 0", 0), None);
        assert_eq!(at("Recording: this is fine", 0), None);
        assert!(at(&StartTime::now(5, 0.5).to_string(), 0).is_some());
    }
}
