//! Parses and joins the seed ranges of `--seeds A..B`.

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// The seeds from A up to, but not including, B. Never empty.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(super) struct Seeds(pub(super) Range<u64>);

impl FromStr for Seeds {
    type Err = String;

    fn from_str(text: &str) -> Result<Seeds, String> {
        let bounds = text.split_once("..").and_then(|(from, to)| {
            let (from, to): (u64, u64) = (from.parse().ok()?, to.parse().ok()?);
            (from < to).then_some(from..to)
        });
        bounds.map(Seeds).ok_or_else(|| "expected a non-empty range, such as 1..1001".to_owned())
    }
}

impl TryFrom<String> for Seeds {
    type Error = String;

    fn try_from(text: String) -> Result<Seeds, String> {
        text.parse()
    }
}

impl From<Seeds> for String {
    fn from(seeds: Seeds) -> String {
        seeds.to_string()
    }
}

impl fmt::Display for Seeds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}..{}", self.0.start, self.0.end)
    }
}

/// Sorts the ranges and joins adjacent ranges. The error has two ranges that overlap.
pub(super) fn join(mut all: Vec<Seeds>) -> Result<Vec<Seeds>, (Seeds, Seeds)> {
    all.sort_unstable_by_key(|seeds| seeds.0.start);
    let mut joined: Vec<Seeds> = Vec::new();
    for next in all {
        match joined.last_mut() {
            Some(last) if next.0.start < last.0.end => return Err((last.clone(), next)),
            Some(last) if next.0.start == last.0.end => last.0.end = next.0.end,
            _ => joined.push(next),
        }
    }
    Ok(joined)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn neighbours_are_joined_gaps_stay_and_no_seed_is_in_two_ranges() {
        let join = |texts: &[&str]| {
            let all = texts.iter().map(|text| text.parse().expect("a range")).collect();
            let joined = join(all).map_err(|(one, other)| format!("{one} {other}"))?;
            Ok::<_, String>(joined.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "))
        };
        assert_eq!(join(&["11..21", "1..11", "30..31"]).as_deref(), Ok("1..21 30..31"));
        assert_eq!(join(&["1..11", "10..20"]), Err("1..11 10..20".to_owned()), "seed 10");
        assert!("5..5".parse::<Seeds>().is_err(), "there is no seed in it");
    }
}
