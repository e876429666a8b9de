//! Explains what damaged files do to a server that runs, where its own messages do not.

use ::etcd::mvcc::{KeyRange, RangeOptions};
use ::etcd::server::{BootStep, Server, ServerConfig};
use bytes::Bytes;
use disk::Disk;
use phrase::say;
use sim::activity::Flipped;
use sim::base::Node;
use sim::engine::etcd::{Command, Put};
use sim::scenario::{self, Action, Fault};
use sim::view::{Claim, Label};
use sim::world::World;

use super::failed_start::needed_snapshot;
use super::view;
use crate::stages::last_write::Statement;
use crate::viewer::etcd::flipped_rows;

pub(super) fn refuses_wal(config: &ServerConfig, disk: &Disk) -> bool {
    let steps = Server::new(config.clone(), 0).recovery(disk);
    matches!(steps[..], [.., BootStep::Unreadable(_), BootStep::Refused(_)])
        && needed_snapshot(&steps).is_none()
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

/// Finds any other damaged row that the server has read, such as a member, a lease or a key's name.
pub(super) fn damaged_row(world: &World, node: Node) -> Option<Statement> {
    let file = view(world.machine(node).server()?).store()?.backend().db().file();
    let rows = flipped_rows::Cache::default().rows(&flips(world, node), file);
    let (bucket, _) = rows.into_iter().next()?;
    let sentence = say!(
        "bbolt does not check rows, so {node} runs with a damaged row in its bucket “{}”.",
        bucket.name()
    );
    Some((sentence, Vec::new()))
}

pub(super) fn flips(world: &World, node: Node) -> Vec<&Flipped> {
    world.activity.iter().flat_map(|past| past.flips_of(node)).collect()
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
