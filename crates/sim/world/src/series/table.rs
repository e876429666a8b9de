//! Exports a series as a table with one row for each sample and server.
//!
//! The servers are measured at different events. A sample of the table has each server's latest sizes, and its time is
//! chosen so that no server's sample is skipped, or late by more than a period of the series.

use std::fmt::{self, Write as _};

use super::Series;
use crate::base::{MILLISECOND_NS, Node, SECOND_NS, decimal};
use crate::engine::Engine;
use crate::view::{Metric, Sample, Sizes};

/// The columns of every engine. Its own columns follow the slowest write.
const COMMON: [Metric; 6] = [
    Metric::WalBytes,
    Metric::WalFiles,
    Metric::SnapshotBytes,
    Metric::ReplayEntries,
    Metric::ReplayBytes,
    Metric::LagEntries,
];

/// Returns the metrics that have a column for an engine.
pub fn columns(engine: &Engine) -> impl Iterator<Item = Metric> + use<> {
    COMMON.into_iter().chain(engine.gauges.own.iter().copied())
}

/// The exported form of a series. It prints as CSV.
#[derive(Clone, Debug)]
pub struct Table {
    own: &'static [Metric],
    /// The rows, by time and then by server.
    pub rows: Vec<Row>,
}

/// One server at one time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Row {
    /// The time.
    pub at_ns: u64,
    /// The server.
    pub node: Node,
    /// Its sizes, unless it is down.
    pub sizes: Option<Sizes>,
    /// The slowest write of any client that has ended since the previous sample, unless the server is down.
    pub slowest_write_ns: Option<u64>,
}

impl Table {
    /// Exports a series that ends at a time.
    pub fn new(series: &Series, engine: &Engine, end_ns: u64) -> Table {
        let all: Vec<Vec<Sample>> = series.nodes().map(|node| series.samples(node)).collect();
        let mut left: Vec<&[Sample]> = all.iter().map(Vec::as_slice).collect();
        let mut sizes = vec![None; all.len()];
        let mut writes = series.writes().peekable();
        let mut rows = Vec::new();
        let mut last_ns = None;
        let end = |last_ns| (last_ns < Some(end_ns)).then_some(end_ns);
        while let Some(at_ns) = next_time(&left, series.period_ns).or_else(|| end(last_ns)) {
            let ended = std::iter::from_fn(|| writes.next_if(|write| write.at_ns <= at_ns));
            let slowest_ns = ended.map(|write| write.took_ns).max();
            for (index, (samples, sizes)) in left.iter_mut().zip(&mut sizes).enumerate() {
                if samples.first().is_some_and(|sample| sample.at_ns <= at_ns) {
                    *sizes = samples[0].sizes;
                    *samples = &samples[1..];
                }
                let slowest_write_ns = sizes.and(slowest_ns);
                rows.push(Row { at_ns, node: Node::at(index), sizes: *sizes, slowest_write_ns });
            }
            last_ns = Some(at_ns);
        }
        Table { own: engine.gauges.own, rows }
    }

    /// Returns the metrics that have a column.
    pub fn metrics(&self) -> impl Iterator<Item = Metric> + use<> {
        COMMON.into_iter().chain(self.own.iter().copied())
    }
}

/// Returns the latest time of a next sample that comes before every sample after those.
fn next_time(left: &[&[Sample]], period_ns: u64) -> Option<u64> {
    let times = |at: usize| left.iter().filter_map(move |samples| Some(samples.get(at)?.at_ns));
    let first_ns = times(0).min()?;
    let limit_ns = times(1).fold(first_ns + period_ns, u64::min);
    times(0).filter(|at_ns| *at_ns < limit_ns).max().or(Some(first_ns))
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("time_s,server")?;
        COMMON.iter().try_for_each(|metric| write!(f, ",{}", metric.column()))?;
        f.write_str(",slowest_write_ms")?;
        self.own.iter().try_for_each(|metric| write!(f, ",{}", metric.column()))?;
        for row in &self.rows {
            let values = |f: &mut fmt::Formatter<'_>, metrics: &[Metric]| {
                metrics.iter().try_for_each(|metric| match &row.sizes {
                    Some(sizes) => write!(f, ",{}", sizes[*metric]),
                    None => f.write_char(','),
                })
            };
            let slowest_ms = row.slowest_write_ns.map(|took_ns| decimal(took_ns, MILLISECOND_NS));
            write!(f, "\n{},{}", decimal(row.at_ns, SECOND_NS), row.node)?;
            values(f, &COMMON)?;
            write!(f, ",{}", slowest_ms.unwrap_or_default())?;
            values(f, self.own)?;
        }
        f.write_char('\n')
    }
}
