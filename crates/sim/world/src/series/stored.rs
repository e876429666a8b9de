//! The saved form of a series.
//!
//! A sample is stored as its difference from the one before, which postcard writes in one or two bytes for most metrics.

use serde::{Deserialize, Serialize};

use super::{Causes, Series, Track};
use crate::base::TIME_MAX_NS;
use crate::view::{Metric, Sample, Sizes, SlowWrite};

/// A series as a head or a branch stores it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Stored {
    period_ns: u64,
    tracks: Vec<(Vec<Difference>, Causes)>,
    write_period_ns: u64,
    writes: Vec<SlowWrite>,
}

/// The time since the previous sample, and the change of each metric since the last sample that has sizes.
type Difference = (u64, Option<[i64; Metric::COUNT]>);

impl From<Series> for Stored {
    fn from(series: Series) -> Stored {
        let tracks = series.tracks.iter().map(|track| differences(track.iter()));
        Stored {
            period_ns: series.period_ns,
            tracks: tracks.zip(series.causes).collect(),
            write_period_ns: series.write_period_ns,
            writes: series.writes.iter().copied().collect(),
        }
    }
}

fn differences<'a>(samples: impl Iterator<Item = &'a Sample>) -> Vec<Difference> {
    let mut last_ns = 0;
    let mut last = Sizes::default();
    let difference = |sample: &Sample| {
        let changes = sample.sizes.map(|sizes| {
            let before = std::mem::replace(&mut last, sizes);
            std::array::from_fn(|at| sizes.0[at].wrapping_sub(before.0[at]).cast_signed())
        });
        (sample.at_ns - std::mem::replace(&mut last_ns, sample.at_ns), changes)
    };
    samples.map(difference).collect()
}

impl TryFrom<Stored> for Series {
    type Error = &'static str;

    fn try_from(stored: Stored) -> Result<Series, &'static str> {
        const MALFORMED: &str = "the series is malformed";
        // A live cluster can run for longer than a scenario.
        const LATEST_NS: u64 = 1_000 * TIME_MAX_NS;
        let Stored { period_ns, tracks, write_period_ns, writes } = stored;
        let is_sound = [period_ns, write_period_ns].iter().all(|ns| (1..=LATEST_NS).contains(ns))
            && tracks.len() <= crate::scenario::NODES_MAX as usize
            && tracks.iter().all(|(_, causes)| causes.is_sound());
        if !is_sound {
            return Err(MALFORMED);
        }
        let mut series = Series { period_ns, write_period_ns, ..Series::default() };
        series.grow_to(tracks.len());
        for (index, (differences, causes)) in tracks.into_iter().enumerate() {
            let mut at_ns: u64 = 0;
            let mut last = Sizes::default();
            let mut samples = Vec::with_capacity(differences.len());
            for (after_ns, changes) in differences {
                at_ns =
                    at_ns.checked_add(after_ns).filter(|ns| *ns < LATEST_NS).ok_or(MALFORMED)?;
                let sizes = changes.map(|changes| {
                    last.0 = std::array::from_fn(|at| last.0[at].wrapping_add_signed(changes[at]));
                    last
                });
                samples.push(Sample { at_ns, sizes });
            }
            // Thinning them again could drop a sample that the saved run still has.
            series.tracks[index] = Track::of(&samples, period_ns);
            series.count += samples.len();
            series.causes[index] = causes;
        }
        for write in writes {
            series.push_write(write);
        }
        Ok(series)
    }
}
