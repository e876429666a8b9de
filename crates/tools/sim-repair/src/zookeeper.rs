//! Runs `repair` on a simulated ZooKeeper server's files.

use files::DataFile;
use phrase::{Phrase, Say as _};
use sim_core::machine::Repair;
use zookeeper_datadir::DataDir;

pub(super) fn repair(files: Vec<DataFile>) -> Result<Repair, Phrase> {
    let directory = DataDir::from_files(files).map_err(|error| error.say())?;
    let repaired = directory.repair(None).map_err(|error| error.say())?;
    Ok(Repair { has_losses: !repaired.discarded.is_empty(), result: repaired.into() })
}
