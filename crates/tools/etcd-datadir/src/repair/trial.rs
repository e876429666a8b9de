//! Keeps `verify` from advising a repair that would be refused.

use files::report::{Advice, RemedyKind};
use phrase::say;

use crate::{DataDir, Verification, Witness};
use etcd::wal::Segment;

/// A trial needs the WAL and the new database in memory, so it is made only up to this much data.
const BYTES_MAX: u64 = 16 << 20;

impl DataDir {
    /// Tries the repair that `found` advises, and replaces the advice with the reason for a refusal.
    pub fn try_advice(&self, found: &mut Verification, witnesses: &[Witness]) {
        let bytes = |directory: &DataDir| {
            let meta = directory.backend().map(|file| *file.file().meta());
            let database =
                meta.map_or(0, |meta| meta.high_water.saturating_mul(meta.page_bytes.into()));
            database.saturating_add(directory.segments().iter().map(Segment::used).sum())
        };
        if let Some(advice) = found.advice.as_mut().filter(|it| it.kind == RemedyKind::RepairOnly)
            && witnesses.iter().map(|it| &it.1).chain([self]).all(|it| bytes(it) <= BYTES_MAX)
            && let Err(error) =
                self.repair_with(witnesses, found.release.parse().ok(), 0, Vec::new())
        {
            *advice =
                Advice::new(advice.cause.clone(), say!("a trial of `repair` has failed: {error}"));
        }
    }
}
