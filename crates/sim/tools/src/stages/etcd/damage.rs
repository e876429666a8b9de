//! Explains what damaged or outdated files do to a server, where its own messages do not.

use ::etcd::mvcc::{KeyRange, RangeOptions};
use ::etcd::server::{BootStep, Server, ServerConfig, ServerEvent};
use ::etcd::snap::DatabaseName;
use bytes::Bytes;
use disk::Disk;
use phrase::say;
use sim::base::Node;
use sim::engine::etcd::{Command, Put};
use sim::machine::{Machine, Power};
use sim::scenario::{self, Action, Fault};
use sim::view::{Claim, Label, Place, StageName, StageView, short_name};
use sim::world::World;

use super::view;
use crate::stages::last_write::Statement;
use crate::viewer::etcd::pages::tree::live;
use crate::viewer::etcd::revisions::meta_number;

/// etcd's message if its database is older than its snapshot, and no leader has sent a newer one.
const NO_DATABASE: &str = "failed to recover v3 backend from snapshot: failed to find database";

pub(super) fn refuses_wal(config: &ServerConfig, disk: &Disk) -> bool {
    let steps = Server::new(config.clone(), 0).recovery(disk);
    matches!(steps[..], [.., BootStep::Unreadable(_), BootStep::Refused(_)])
}

/// Explains the exit "snapshot file doesn't exist", which is not about the `.snap` file.
pub(super) fn database_behind(machine: &Machine) -> Option<StageView> {
    let Power::Failed(fatal) = machine.power() else { return None };
    let (node, started) =
        (machine.node(), machine.started().filter(|_| fatal.reason.contains(NO_DATABASE))?);
    let steps = started.server.etcd().server().recovery(&started.disk);
    let snapshot = steps.iter().find_map(|step| {
        let ServerEvent::SnapshotLoaded { index, .. } = step.event()? else { return None };
        Some(*index)
    })?;
    let consistent_index = meta_number(&live(&machine.disk)?, "consistent_index").unwrap_or(0);
    let sentence = say!(
        "{node} exits with “snapshot file doesn't exist”: its database (consistent index {consistent_index}) \
         is older than its snapshot (index {snapshot})."
    );
    let missing = short_name(&DatabaseName { index: snapshot }.to_string());
    let branch = say!("the missing file is {missing}, a database that only a leader sends");
    let stage = StageView::inside(node, StageName::Exit, sentence)
        .at(&[Place::Snapshots, Place::Database])
        .calling("recoverSnapshotBackend", "", branch)
        .claiming([Claim::DatabaseBehind { node, consistent_index, snapshot }]);
    Some(stage)
}

/// Finds a value of the user that the server's database has with flipped bits.
pub(super) fn damaged_value(world: &World, node: Node) -> Option<Statement> {
    // After a lost fsync, another write can have the same revision and a similar value. Only a flip proves damage.
    let flips = Some(database_flips(world, node)).filter(|flips| *flips > 0)?;
    let store = view(world.machine(node).server()?).store()?;
    let (key, value) = world.clients().console_ended().rev().find_map(|ended| {
        let Command::Put(Put { key, value, .. }) = ended.operation.command.etcd() else {
            return None;
        };
        let revision = world.trails().of(ended.operation.request)?.revision?;
        let range = KeyRange::One(Bytes::from(key.clone()));
        let pair = store.range(&range, RangeOptions::default()).ok()?.kvs.into_iter().next()?;
        let bits = different_bits(value.as_bytes(), &pair.value)?;
        (pair.mod_revision == revision && (1..=flips).contains(&bits)).then_some((key, pair.value))
    })?;
    let label = Label::put(key.as_bytes(), &value);
    let sentence = say!("bbolt does not check rows, so {node} serves the damaged value {label}.");
    Some((sentence, vec![Claim::Serves(node, key.clone(), label)]))
}

/// Counts the bits that the user has flipped in a server's database file.
fn database_flips(world: &World, node: Node) -> usize {
    let is_flip = |action: &Action| {
        let Action::Fault(Fault::Flip(flip)) = action else { return false };
        flip.node == node && flip.path.ends_with("snap/db")
    };
    let lines = world.recorded_lines().iter();
    lines
        .filter(
            |line| matches!(&line.statement, scenario::Statement::At(_, action) if is_flip(action)),
        )
        .count()
}

/// Returns `None` for values of different lengths.
fn different_bits(one: &[u8], other: &[u8]) -> Option<usize> {
    let bits = one.iter().zip(other).map(|(one, other)| (one ^ other).count_ones() as usize);
    (one.len() == other.len()).then(|| bits.sum())
}
