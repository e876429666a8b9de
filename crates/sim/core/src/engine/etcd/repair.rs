//! Runs `quorarium repair` on a simulated server's files, for the release that the cluster runs.

use etcd_datadir::{DataDir, Release};
use files::DataFile;
use phrase::{Phrase, Say as _};

use crate::machine::Repair;
use crate::scenario::ClusterSpec;

pub(super) fn repair(spec: &ClusterSpec, files: Vec<DataFile>) -> Result<Repair, Phrase> {
    let release =
        spec.engine.etcd().version.to_string().parse::<Release>().map_err(|error| error.say())?;
    let directory = DataDir::from_files(files).map_err(|error| error.say())?;
    let repaired = directory.repair_in_run(release).map_err(|error| error.say())?;
    // Without a WAL, the result is a new cluster of one.
    let has_losses =
        repaired.lacks_entries || !repaired.discarded.is_empty() || directory.segments().is_empty();
    Ok(Repair { has_losses, result: repaired.into() })
}
