//! Steps through the preset playback speeds.

use web_protocol::Speed;

/// Returns the next faster or slower preset speed, clamped at both ends.
pub(crate) fn rung(speed: Speed, up: bool) -> Speed {
    let is_below = |one: &Speed, other: &Speed| {
        u64::from(one.num) * u64::from(other.den) < u64::from(other.num) * u64::from(one.den)
    };
    let [slowest, .., fastest] = Speed::LADDER;
    if up {
        Speed::LADDER.into_iter().find(|rung| is_below(&speed, rung)).unwrap_or(fastest)
    } else {
        Speed::LADDER.into_iter().rfind(|rung| is_below(rung, &speed)).unwrap_or(slowest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ladder_ends_at_both_ends() {
        let [slowest, .., fastest] = Speed::LADDER;
        assert_eq!(rung(slowest, false), slowest);
        assert_eq!(rung(fastest, true), fastest);
        assert_eq!(rung(rung(Speed::DEFAULT, true), false), Speed::DEFAULT);
    }

    #[test]
    fn a_speed_between_two_rungs_goes_to_its_neighbours() {
        let between = Speed { num: 1, den: 5 };
        assert_eq!(rung(between, true), Speed { num: 1, den: 3 });
        assert_eq!(rung(between, false), Speed { num: 1, den: 10 });
    }
}
