//! Counters that the four-letter words report. No decision depends on them.
//! Source: release-3.8, `ServerMetrics.java`, `BufferStats.java`.

/// The counters of an ensemble member.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Metrics {
    /// `looking_count`: elections started by this process.
    pub elections: usize,
    /// `diff_count`: learners synchronized by `DIFF` or `TRUNC`.
    pub diffs: usize,
    /// `snap_count`: learners synchronized by `SNAP`.
    pub snaps: usize,
    /// The last, smallest and largest proposal in its current role, in bytes.
    pub proposal_bytes: Option<[usize; 3]>,
}

impl Metrics {
    pub(super) fn proposed(&mut self, bytes: usize) {
        let [_, min, max] = self.proposal_bytes.unwrap_or([bytes; 3]);
        self.proposal_bytes = Some([bytes, min.min(bytes), max.max(bytes)]);
    }
}
