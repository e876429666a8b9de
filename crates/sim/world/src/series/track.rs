//! One server's samples.
//!
//! Within a period, only falls matter: a sample is kept if it is the highest from which a metric falls, or the lowest
//! to which it falls. So are the last sample, and the edges of a gap. A metric that only grows needs one sample.

use std::sync::Arc;

use ordered::SharedList;

use crate::view::{Metric, Sample, Sizes};

/// The newest period is thinned when it has this many samples. It needs at most two for each metric, and four more.
pub const OPEN_MAX: usize = 4 * Metric::COUNT;
/// Samples are shared in blocks of this many, because each change to a shared list needs atomic instructions.
const BLOCK: usize = 16;

/// Invariant: `recent` has between 1 and `BLOCK` samples of ended periods, unless no period has ended.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Track {
    /// The oldest samples.
    blocks: SharedList<Arc<[Sample]>>,
    /// The other samples of the periods that have ended, and then the newest period's samples.
    recent: Vec<Sample>,
    /// Where the newest period starts in `recent`.
    open_from: usize,
    /// When that period ends.
    open_until_ns: u64,
}

impl Track {
    /// Returns a track with exactly these samples, which are in time order.
    pub fn of(samples: &[Sample], period_ns: u64) -> Track {
        let Some(last) = samples.last() else { return Track::default() };
        let start_ns = last.at_ns / period_ns * period_ns;
        let ended = samples.partition_point(|sample| sample.at_ns < start_ns);
        let mut track = Track {
            blocks: SharedList::new(),
            recent: samples.to_vec(),
            open_from: ended.max(samples.len().saturating_sub(OPEN_MAX)),
            open_until_ns: start_ns + period_ns,
        };
        track.share();
        track.recent.shrink_to_fit();
        track
    }

    #[expect(clippy::len_without_is_empty, reason = "no caller needs it")]
    pub fn len(&self) -> usize {
        self.blocks.len() * BLOCK + self.recent.len()
    }

    pub(super) fn last(&self) -> Option<&Sample> {
        self.recent.last()
    }

    pub fn iter(&self) -> impl Iterator<Item = &Sample> {
        self.blocks.iter().flat_map(|block| block.iter()).chain(&self.recent)
    }

    /// Returns the samples as they would be if the newest period ended now.
    pub(super) fn samples(&self) -> Vec<Sample> {
        let mut samples: Vec<Sample> = self.iter().copied().collect();
        thin(&mut samples, self.blocks.len() * BLOCK + self.open_from);
        samples
    }

    /// Adds a sample, and returns how many earlier samples were dropped.
    #[inline]
    pub fn push(&mut self, sample: &Sample, period_ns: u64) -> usize {
        let mut dropped = 0;
        if sample.at_ns >= self.open_until_ns {
            dropped = thin(&mut self.recent, self.open_from);
            self.open_from = self.recent.len();
            self.open_until_ns = (sample.at_ns / period_ns + 1) * period_ns;
            if self.open_from > BLOCK {
                self.share();
            }
        } else if self.recent.len() - self.open_from >= OPEN_MAX {
            dropped = thin(&mut self.recent, self.open_from);
        }
        self.recent.push(*sample);
        dropped
    }

    /// Thins all samples for a longer period.
    pub(super) fn widen(&mut self, period_ns: u64) {
        let old = std::mem::take(self);
        old.iter().for_each(|sample| _ = self.push(sample, period_ns));
        thin(&mut self.recent, self.open_from);
    }

    /// Moves ended periods into blocks. Their last sample stays, because thinning compares with it.
    fn share(&mut self) {
        let shared = self.open_from.saturating_sub(1) / BLOCK * BLOCK;
        self.recent[..shared].chunks(BLOCK).for_each(|block| self.blocks.push_back(block.into()));
        self.recent.drain(..shared);
        self.open_from -= shared;
    }
}

/// Thins the period that starts at a position and ends with the list. Returns how many samples were dropped.
#[inline]
fn thin(samples: &mut Vec<Sample>, from: usize) -> usize {
    let before = samples.len();
    if before - from < 2 {
        return 0;
    }
    let mut kept = extremes(&samples[from..], samples[..from].last());
    let mut len = from;
    while kept != 0 {
        samples[len] = samples[from + kept.trailing_zeros() as usize];
        len += 1;
        kept &= kept - 1;
    }
    samples.truncate(len);
    before - len
}

/// Returns one bit for each sample of a period, which is set if it is kept. `earlier` is the sample before them.
pub fn extremes(samples: &[Sample], earlier: Option<&Sample>) -> u64 {
    let last_bit = 1 << (samples.len() - 1);
    let mut falls = Falls::default();
    let mut first_down = 0;
    let mut last_up = 0;
    let mut before = earlier.and_then(|sample| sample.sizes.as_ref());
    for (at, sample) in samples.iter().enumerate() {
        let bit: u64 = 1 << at;
        match (before, &sample.sizes) {
            (Some(before), Some(now)) => falls.note(before, now, bit),
            (Some(before), None) => {
                falls.note_gap(before, bit);
                first_down = if first_down == 0 { bit } else { first_down };
            }
            (None, Some(_)) => last_up = bit,
            (None, None) => {}
        }
        before = sample.sizes.as_ref();
    }
    falls.bits() | first_down | last_up | last_bit
}

/// The deepest falls of one period. Most periods have them in one metric or none, so only those metrics cost time.
#[derive(Default)]
struct Falls {
    /// One bit for each metric that has fallen.
    metrics: u32,
    /// Each metric's highest value before a fall, and that sample's bit.
    peaks: [(u64, u64); Metric::COUNT],
    /// Its lowest value after a fall, and that sample's bit, which is 0 until there is one.
    troughs: [(u64, u64); Metric::COUNT],
}

impl Falls {
    /// Compares the sample that has `bit` with the one before it.
    #[inline]
    fn note(&mut self, Sizes(before): &Sizes, Sizes(now): &Sizes, bit: u64) {
        // No size needs the top bit, so only a fall sets it in a difference. This compiles to vector instructions.
        let differences = now.iter().zip(before).map(|(now, before)| now.wrapping_sub(*before));
        if differences.fold(0, |all, difference| all | difference).cast_signed() >= 0 {
            return;
        }
        for metric in 0..Metric::COUNT {
            if now[metric] < before[metric] {
                self.note_peak(metric, before[metric], bit);
                let (lowest, its_bit) = self.troughs[metric];
                if its_bit == 0 || now[metric] < lowest {
                    self.troughs[metric] = (now[metric], bit);
                }
            }
        }
    }

    /// Every metric falls into a gap.
    fn note_gap(&mut self, Sizes(before): &Sizes, bit: u64) {
        for (metric, value) in before.iter().enumerate() {
            self.note_peak(metric, *value, bit);
        }
    }

    fn note_peak(&mut self, metric: usize, value: u64, next_bit: u64) {
        self.metrics |= 1 << metric;
        // The period before has already kept its last sample.
        if next_bit > 1 && value > self.peaks[metric].0 {
            self.peaks[metric] = (value, next_bit >> 1);
        }
    }

    fn bits(&self) -> u64 {
        let mut bits = 0;
        let mut metrics = self.metrics;
        while metrics != 0 {
            let metric = metrics.trailing_zeros() as usize;
            bits |= self.peaks[metric].1 | self.troughs[metric].1;
            metrics &= metrics - 1;
        }
        bits
    }
}

const _: () = assert!(OPEN_MAX <= u64::BITS as usize, "`extremes` has one bit for each sample");
const _: () = assert!(Metric::COUNT <= u32::BITS as usize, "`Falls` has one bit for each metric");
