//! The playback speed.

use serde::{Deserialize, Serialize};
use thiserror::Error;

/// The ratio of virtual time to real time: `1/10` is ten times slower than real time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Speed {
    /// The numerator, in virtual time.
    pub num: u32,
    /// The denominator, in real time. Never 0.
    pub den: u32,
}

impl Speed {
    /// Slow enough to see messages travel.
    pub const DEFAULT: Self = Self { num: 1, den: 10 };
    /// The preset speeds, slowest first.
    pub const LADDER: [Self; 7] = [
        Self { num: 1, den: 1000 },
        Self { num: 1, den: 100 },
        Self { num: 1, den: 20 },
        Self { num: 1, den: 10 },
        Self { num: 1, den: 3 },
        Self { num: 1, den: 1 },
        Self { num: 10, den: 1 },
    ];
}

impl Default for Speed {
    fn default() -> Self {
        Self::DEFAULT
    }
}

/// `×1/10`, `×1`, `×10`.
impl std::fmt::Display for Speed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "×{}", self.num)?;
        if self.den == 1 { Ok(()) } else { write!(f, "/{}", self.den) }
    }
}

/// The error for text that is not a valid speed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error("a speed between ×1/1000000 and ×1000000: 0.1, 1/10 or ×1/10")]
pub struct SpeedError;

/// Reads `×1/10`, `1/10`, `0.1`, `3`.
impl std::str::FromStr for Speed {
    type Err = SpeedError;

    fn from_str(text: &str) -> Result<Self, SpeedError> {
        let text = text.trim().trim_start_matches(['×', 'x']);
        let (num, den) = match (text.split_once('/'), text.split_once('.')) {
            (Some((num, den)), _) => (number(num)?, number(den)?),
            (None, None) => (number(text)?, 1),
            (None, Some((whole, part))) => {
                let digits = u32::try_from(part.len()).map_err(|_| SpeedError)?;
                let den = 10_u32.checked_pow(digits).filter(|den| *den <= FACTOR_MAX);
                let den = den.ok_or(SpeedError)?;
                let whole = if whole.is_empty() { 0 } else { number(whole)? };
                let num = whole
                    .checked_mul(den)
                    .and_then(|whole| number(part).ok().and_then(|part| whole.checked_add(part)));
                (num.ok_or(SpeedError)?, den)
            }
        };
        let fits = num >= 1 && den >= 1 && num / den <= FACTOR_MAX && den / num <= FACTOR_MAX;
        if fits { Ok(Self { num, den }) } else { Err(SpeedError) }
    }
}

const FACTOR_MAX: u32 = 1_000_000;

fn number(text: &str) -> Result<u32, SpeedError> {
    text.parse().map_err(|_| SpeedError)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn speeds_are_read_as_people_write_them() {
        assert_eq!("0.25".parse(), Ok(Speed { num: 25, den: 100 }));
        assert_eq!("2.5".parse(), Ok(Speed { num: 25, den: 10 }));
        assert_eq!("10".parse(), Ok(Speed { num: 10, den: 1 }));
        for text in ["", "0", "-1", "1/0", "0/1", "fast", "1e9", "0.00000001", "9999999"] {
            assert_eq!(text.parse::<Speed>(), Err(SpeedError), "{text}");
        }
    }

    #[test]
    fn speeds_print_as_the_page_shows_them() {
        let shown: Vec<String> = Speed::LADDER.iter().map(ToString::to_string).collect();
        assert!(Speed::LADDER.iter().zip(&shown).all(|(speed, text)| text.parse() == Ok(*speed)));
        assert_eq!(shown, ["×1/1000", "×1/100", "×1/20", "×1/10", "×1/3", "×1", "×10"]);
    }
}
