//! Runs `repair` and `verify` on a simulated etcd server's files, for the release that the cluster runs.

use ::etcd::wal::{SEGMENT_BYTES, SegmentName};
use disk::Disk;
use etcd_datadir::{DataDir, Release, Verdict};
use files::DataFile;
use phrase::{Phrase, Say as _};
use sim_core::engine::etcd::DATA_DIR;
use sim_core::machine::Repair;
use sim_core::scenario::ClusterSpec;

pub(super) fn repair(spec: &ClusterSpec, files: Vec<DataFile>) -> Result<Repair, Phrase> {
    let release =
        spec.engine.etcd().version.to_string().parse::<Release>().map_err(|error| error.say())?;
    let directory = DataDir::from_files(files).map_err(|error| error.say())?;
    let repaired = directory.repair_in_run(release).map_err(|error| error.say())?;
    // Without a WAL, the result is a new cluster of one.
    let has_losses =
        repaired.lacks_entries || !repaired.discarded.is_empty() || directory.segments().is_empty();
    let mut repair = Repair { has_losses, result: repaired.into() };
    if let Some(segment_bytes) = spec.engine.etcd().segment_bytes {
        repair.result.files.iter_mut().for_each(|file| fit_segment(file, segment_bytes));
    }
    Ok(repair)
}

/// Gives a rewritten WAL segment the cluster's preallocation. `repair` itself knows only the real server's size.
fn fit_segment(file: &mut DataFile, segment_bytes: u64) {
    let name = file.path.rsplit('/').next().and_then(SegmentName::parse);
    let Some(records) = file.kept().filter(|_| name.is_some() && file.len() == SEGMENT_BYTES)
    else {
        return;
    };
    *file = DataFile::new(&file.path, records.clone(), segment_bytes.max(records.len() as u64));
}

pub(super) fn real_server_starts(spec: &ClusterSpec, disk: &Disk) -> bool {
    let release = spec.engine.etcd().version.to_string().parse().ok();
    DataDir::from_disk(disk, DATA_DIR)
        .is_ok_and(|directory| directory.verify(release).verdict != Verdict::Refuses)
}
