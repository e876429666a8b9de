//! One server's samples.
//!
//! Within a period, only falls matter: a sample is kept if it is the highest from which a metric falls, or the lowest
//! to which it falls. So are the last sample, and the edges of a gap. A metric that only grows needs one sample.

use ordered::SharedList;

use crate::view::{Metric, Sample, Sizes};

/// The newest period is thinned when it has this many samples. It needs at most two for each metric, and four more.
const OPEN_MAX: usize = 4 * Metric::COUNT;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Track {
    /// The samples of the periods that have ended.
    closed: SharedList<Sample>,
    /// The samples of the newest period.
    open: Vec<Sample>,
    /// When that period ends.
    open_until_ns: u64,
}

impl Track {
    pub(super) fn len(&self) -> usize {
        self.closed.len() + self.open.len()
    }

    pub(super) fn last(&self) -> Option<&Sample> {
        self.open.last()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Sample> {
        self.closed.iter().chain(&self.open)
    }

    /// Returns the samples as they would be if the newest period ended now.
    pub(super) fn samples(&self) -> Vec<Sample> {
        let mut open = self.open.clone();
        thin(&mut open, self.closed.back());
        self.closed.iter().copied().chain(open).collect()
    }

    pub(super) fn push(&mut self, sample: &Sample, period_ns: u64) {
        if sample.at_ns >= self.open_until_ns {
            thin(&mut self.open, self.closed.back());
            self.open.drain(..).for_each(|kept| self.closed.push_back(kept));
            self.open_until_ns = (sample.at_ns / period_ns + 1) * period_ns;
        } else if self.open.len() >= OPEN_MAX {
            thin(&mut self.open, self.closed.back());
        }
        self.open.push(*sample);
    }

    /// Thins all samples for a longer period.
    pub(super) fn widen(&mut self, period_ns: u64) {
        let old = std::mem::take(self);
        old.iter().for_each(|sample| self.push(sample, period_ns));
        thin(&mut self.open, self.closed.back());
    }
}

/// Thins the samples of one period. `earlier` is the sample before them.
fn thin(samples: &mut Vec<Sample>, earlier: Option<&Sample>) {
    let Some(last) = samples.len().checked_sub(1).filter(|last| *last > 0) else { return };
    let mut peaks = [(0, last); Metric::COUNT];
    let mut troughs = [(u64::MAX, last); Metric::COUNT];
    let mut first_down = last;
    let mut last_up = last;
    let mut before = earlier.and_then(|sample| sample.sizes.as_ref());
    for (at, sample) in samples.iter().enumerate() {
        match (before, &sample.sizes) {
            (Some(_), None) => first_down = first_down.min(at),
            (None, Some(_)) => last_up = at,
            _ => {}
        }
        if let Some(Sizes(before)) = before {
            let now = sample.sizes.as_ref().map(|sizes| &sizes.0);
            for metric in 0..Metric::COUNT {
                let value = now.map(|now| now[metric]);
                if value >= Some(before[metric]) {
                    continue;
                }
                if at > 0 && before[metric] > peaks[metric].0 {
                    peaks[metric] = (before[metric], at - 1);
                }
                if let Some(value) = value.filter(|value| *value < troughs[metric].0) {
                    troughs[metric] = (value, at);
                }
            }
        }
        before = sample.sizes.as_ref();
    }
    let extremes = peaks.iter().chain(&troughs).map(|(_, at)| *at);
    let mut kept = extremes.chain([first_down, last_up, last]).fold(0_u64, |all, at| all | 1 << at);
    samples.retain(|_| {
        let is_kept = kept & 1 == 1;
        kept >>= 1;
        is_kept
    });
}

const _: () = assert!(OPEN_MAX <= u64::BITS as usize, "`thin` has one bit for each sample");
