//! Parses and prints times, byte sizes and percentages.
//!
//! Examples: `250ms`, `2.314000001s`, `1.5us`, `2m`; `16B`, `64MB`, `4KiB`; `5%`, `0.25%`. Values are stored as
//! integers: nanoseconds, bytes and parts per million.

use winnow::Parser;
use winnow::ascii::digit1;
use winnow::combinator::{opt, preceded};
use winnow::error::{ContextError, ErrMode};
use winnow::token::rest;

/// The latest time in a scenario: 30 days of virtual time.
pub const TIME_MAX_NS: u64 = 30 * 24 * 3_600 * SECOND_NS;
/// Nanoseconds in a second.
pub const SECOND_NS: u64 = 1_000_000_000;
/// Nanoseconds in a millisecond.
pub const MILLISECOND_NS: u64 = 1_000_000;

const TIME_UNITS: &[(&str, u64)] = &[
    ("ns", 1),
    ("us", 1_000),
    ("µs", 1_000),
    ("ms", MILLISECOND_NS),
    ("s", SECOND_NS),
    ("m", 60 * SECOND_NS),
    ("h", 3_600 * SECOND_NS),
];

const SIZE_UNITS: &[(&str, u64)] =
    &[("B", 1), ("KB", 1_000), ("KiB", 1_024), ("MB", 1_000_000), ("MiB", 1_048_576)];

/// `whole [ "." fraction ] unit`
fn measure<'a>(
    input: &mut &'a str,
) -> Result<(&'a str, Option<&'a str>, &'a str), ErrMode<ContextError>> {
    (digit1, opt(preceded('.', digit1)), rest).parse_next(input)
}

/// Converts a decimal number with a unit to the smallest unit. Returns `None` if it is invalid or would need rounding.
fn scaled(text: &str, units: &[(&str, u64)]) -> Option<u64> {
    let (whole, fraction, unit) = measure.parse(text).ok()?;
    let (_, scale) = units.iter().find(|(name, _)| *name == unit)?;
    let mut total = whole.parse::<u64>().ok()?.checked_mul(*scale)?;
    let mut weight = *scale;
    for digit in fraction.unwrap_or_default().chars() {
        let digit = u64::from(digit.to_digit(10)?);
        if !weight.is_multiple_of(10) && digit != 0 {
            return None;
        }
        weight /= 10;
        total = total.checked_add(digit.checked_mul(weight)?)?;
    }
    Some(total)
}

/// Parses a time such as `250ms` into nanoseconds.
pub fn parse_time(text: &str) -> Option<u64> {
    scaled(text, TIME_UNITS).filter(|time_ns| *time_ns <= TIME_MAX_NS)
}

/// Parses a size such as `4KiB` into bytes.
pub fn parse_size(text: &str) -> Option<u64> {
    scaled(text, SIZE_UNITS)
}

/// Parses a percentage such as `0.25%` into parts per million.
pub fn parse_share(text: &str) -> Option<u64> {
    scaled(text, &[("%", 10_000)])
}

/// Prints a time with the largest unit that keeps it above 1: `0s`, `250ms`, `2.314000001s`.
pub fn print_time(time_ns: u64) -> String {
    let (unit, scale) = match time_ns {
        0 => ("s", SECOND_NS),
        1..1_000 => ("ns", 1),
        1_000..MILLISECOND_NS => ("us", 1_000),
        MILLISECOND_NS..SECOND_NS => ("ms", MILLISECOND_NS),
        SECOND_NS.. => ("s", SECOND_NS),
    };
    format!("{}{unit}", decimal(time_ns, scale))
}

/// Prints a duration for a reader, in the largest unit that divides it: `90 s`, `10 min`, `2 h`.
pub fn print_duration(time_ns: u64) -> String {
    let units = [("h", 3_600 * SECOND_NS), ("min", 60 * SECOND_NS)];
    let unit = units.into_iter().find(|(_, scale)| time_ns > 0 && time_ns.is_multiple_of(*scale));
    let (name, scale) = unit.unwrap_or(("s", SECOND_NS));
    let count =
        if scale == SECOND_NS { decimal(time_ns, scale) } else { (time_ns / scale).to_string() };
    format!("{count} {name}")
}

/// Prints a byte size in the largest unit that divides it.
pub fn print_size(bytes: u64) -> String {
    let unit = [("MB", 1_000_000), ("MiB", 1_048_576), ("KB", 1_000), ("KiB", 1_024)]
        .into_iter()
        .find(|&(_, scale)| bytes > 0 && bytes.is_multiple_of(scale));
    unit.map_or_else(|| format!("{bytes}B"), |(name, scale)| format!("{}{name}", bytes / scale))
}

/// Prints parts per million as a percentage.
pub fn print_share(ppm: u32) -> String {
    format!("{}%", decimal(u64::from(ppm), 10_000))
}

/// Formats `amount / scale` exactly. `scale` must be a power of ten.
pub fn decimal(amount: u64, scale: u64) -> String {
    let (whole, part) = (amount / scale, amount % scale);
    if part == 0 {
        return whole.to_string();
    }
    let width = scale.ilog10() as usize;
    format!("{whole}.{}", format!("{part:0width$}").trim_end_matches('0'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_exact_to_the_nanosecond() {
        assert_eq!(parse_time("2.314000001s"), Some(2_314_000_001));
        assert_eq!(parse_time("250ms"), Some(250 * MILLISECOND_NS));
        assert_eq!(parse_time("1.5us"), Some(1_500));
        assert_eq!(parse_time("1.5m"), Some(90 * SECOND_NS));
        assert_eq!(parse_time("7µs"), Some(7_000));
    }

    #[test]
    fn a_time_that_would_be_rounded_is_refused() {
        assert_eq!(parse_time("0.5ns"), None);
        assert_eq!(parse_time("1.0000000001s"), None);
        assert_eq!(parse_time("1.0s"), Some(SECOND_NS));
    }

    #[test]
    fn what_is_not_a_time_is_refused() {
        for text in ["", "s", "5", "5 s", "-5s", "5.s", ".5s", "5sec", "721h", "99999999999999h"] {
            assert_eq!(parse_time(text), None, "{text}");
        }
    }

    #[test]
    fn printed_times_read_back() {
        for time_ns in [0, 1, 999, 1_000, 1_500, 999_999, 1_000_000, 2_314_000_001, TIME_MAX_NS] {
            assert_eq!(parse_time(&print_time(time_ns)), Some(time_ns));
        }
        assert_eq!(print_time(2_314_000_001), "2.314000001s");
        assert_eq!(print_time(250 * MILLISECOND_NS), "250ms");
    }

    #[test]
    fn sizes_and_shares_read_back() {
        for bytes in [0, 1, 16, 1_000, 1_024, 4_096, 64_000_000, 64 << 20] {
            assert_eq!(scaled(&print_size(bytes), SIZE_UNITS), Some(bytes));
        }
        assert_eq!(print_share(50_000), "5%");
        assert_eq!(print_share(2_500), "0.25%");
    }
}
