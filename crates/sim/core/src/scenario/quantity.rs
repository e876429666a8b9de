//! Parses words as times, byte sizes and percentages.

use phrase::{say, text};

use super::error::Problem;
use super::word::Word;
use crate::base::{parse_share, parse_size, parse_time, print_size, print_time};

impl Word {
    pub(crate) fn time(&self) -> Result<u64, Problem> {
        parse_time(&self.text).ok_or_else(|| {
            self.problem(
                text!("invalid time"),
                text!("a time such as `250ms` or `2.5s`, up to 720h"),
            )
        })
    }

    /// Parses a time of at least `least_ns`.
    pub(crate) fn time_from(&self, least_ns: u64) -> Result<u64, Problem> {
        let expected = || say!("expected" => "{} or longer", print_time(least_ns));
        let time_ns = self.time()?;
        if time_ns < least_ns {
            Err(self.problem(text!("problem" => "too short:"), expected()))
        } else {
            Ok(time_ns)
        }
    }

    /// Parses `LOW..HIGH`, or a single time for both bounds.
    pub(crate) fn time_span(&self) -> Result<(u64, u64), Problem> {
        let (low, high) = self.text.split_once("..").unwrap_or((&self.text, &self.text));
        let bounds = parse_time(low).zip(parse_time(high)).filter(|(low, high)| low <= high);
        bounds.ok_or_else(|| {
            self.problem(
                text!("invalid time range"),
                text!("`LOW..HIGH` such as `1ms..3ms`, or one time"),
            )
        })
    }

    pub(crate) fn size(&self, bytes_max: u64) -> Result<u64, Problem> {
        let expected = || say!("a size such as `16B` or `4KiB`, up to {}", print_size(bytes_max));
        parse_size(&self.text)
            .filter(|bytes| *bytes <= bytes_max)
            .ok_or_else(|| self.problem(text!("invalid size"), expected()))
    }

    /// Parses a size from `least` to `bytes_max`.
    pub(crate) fn size_in(&self, least: u64, bytes_max: u64) -> Result<u64, Problem> {
        let expected = || say!("expected" => "{} or more", print_size(least));
        let bytes = self.size(bytes_max)?;
        if bytes < least {
            Err(self.problem(text!("problem" => "too small:"), expected()))
        } else {
            Ok(bytes)
        }
    }

    /// Parses a percentage into parts per million.
    pub(crate) fn share(&self) -> Result<u32, Problem> {
        parse_share(&self.text)
            .filter(|ppm| *ppm <= 1_000_000)
            .and_then(|ppm| u32::try_from(ppm).ok())
            .ok_or_else(|| {
                self.problem(
                    text!("invalid percentage"),
                    text!("a percentage such as `5%` or `0.25%`"),
                )
            })
    }
}
