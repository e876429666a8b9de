//! Names the damage at which a ZooKeeper server's startup has failed, by repeating it on a copy of the disk.

use ::zookeeper::database::RestoreError;
use ::zookeeper::server::{BootStep, Cause};
use phrase::say;
use sim::machine::{Blame, Machine, Power};
use sim::view::{Place, StageName, StageView};

use super::startup::name;

pub(super) fn stage(machine: &Machine) -> Option<StageView> {
    let Power::Failed(exit) = machine.power() else { return None };
    // A wrong checksum has one sentence for both engines.
    let started = machine.started().filter(|_| exit.blames != Blame::Checksum)?;
    let steps = started.server.zookeeper().server().recovery(&started.disk);
    let BootStep::Refused(fatal) = steps.last()? else { return None };
    let Cause::Files(error) = &fatal.cause else { return None };
    let node = machine.node();
    let (sentence, place) = match error {
        RestoreError::NoSnapshot => {
            (say!("{node} exits: it has a log, but no snapshot to replay it on."), Place::Snapshots)
        }
        RestoreError::NoValidSnapshot(_) => (
            say!(
                "{node} exits: none of its snapshots is readable, and it cannot replay its log without one."
            ),
            Place::Snapshots,
        ),
        RestoreError::Log { file, end } => {
            let name = name(file);
            let offset = end.offset;
            (
                say!("{node} exits: it cannot read the record at offset {offset} of {name}."),
                Place::Wal,
            )
        }
    };
    // A signal or a failing disk may have come first.
    (fatal.reason == exit.reason)
        .then(|| StageView::inside(node, StageName::Exit, sentence).at(&[place]))
}
