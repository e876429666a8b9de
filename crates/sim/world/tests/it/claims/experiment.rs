//! Checks a claim by doing what it says to a copy of the world: cut the power, restart, and look.
//!
//! It uses only scenario lines and the servers' own state, and nothing from `sim_tools`.

use etcd::mvcc::{KeyRange, RangeOptions};
use sim::engine::etcd::wording::content;
use sim::engine::zookeeper::EventDetail;
use sim::engine::{Server, ServerEvent};
use sim::machine::Power;
use sim::scenario::SECOND_NS;
use sim::trace::TraceEvent;
use sim::view::{Claim, Content, Label, LoggedWrite, Saved};
use sim::{Node, World};

use crate::support::{run_for, typed};

/// Whether a claim is true after an event. `world_at` returns the world after any event of the action.
pub(super) fn confirms(claim: &Claim, event: u64, world_at: &dyn Fn(u64) -> World) -> bool {
    let world = &world_at(event);
    let after_cut = |node: &Node| restart(world, *node, "crash");
    let survives = |node: &Node, write| after_cut(node).is_some_and(|it| it.has(write));
    match claim {
        Claim::Survives(node, write) => survives(node, write),
        Claim::DoesNotSurvive(node, write) => {
            after_cut(node).map_or_else(|| loses_its_log(world, *node), |it| !it.has(write))
        }
        Claim::NotInLog(node, write) => after_cut(node).is_none_or(|it| !it.has_in_log(write)),
        Claim::DoesNotStart(node) => after_cut(node).is_none(),
        Claim::InFiles(node, write) => {
            restart(world, *node, "kill").is_some_and(|it| it.has(write))
        }
        Claim::OnMajority(leader, write, is_so) => {
            let mut voters = server(world, *leader).members();
            voters.retain(|(_, has_vote)| *has_vote);
            let count = voters.iter().filter(|(voter, _)| survives(voter, write)).count();
            (2 * count > voters.len()) == *is_so
        }
        Claim::Committed(write) => world.up().map(|node| server(world, node)).any(|server| {
            server.status().commit >= write.index
                && (is_in_memory_log(server, write) || is_in_data(server, write))
        }),
        Claim::Shows(node, write, is_so) => is_in_data(server(world, *node), write) == *is_so,
        Claim::Lost(write) => !is_served(world, write) && !is_served(&healed(world), write),
        Claim::AheadOf(one, other) => log_end(world, *one) > log_end(world, *other),
        Claim::SameEnd(one, other) => log_end(world, *one) == log_end(world, *other),
        Claim::Keeps(node, saved, is_so) => {
            after_cut(node).is_some_and(|it| it.keeps(*saved)) == *is_so
        }
        Claim::Shrunk { node, since, has_fewer_pages, is_shorter } => {
            let (before, after) =
                (database_size(&world_at(*since), *node), database_size(world, *node));
            (after.0 < before.0, after.1 < before.1) == (*has_fewer_pages, *is_shorter)
        }
        Claim::HasFile(node, name, is_so) => {
            world.disk(*node).files().iter().any(|(_, file)| file.name == *name) == *is_so
        }
        Claim::DatabaseAt(node, transaction) => {
            let path = format!("{}/db", sim::engine::etcd::SNAP_DIR);
            let mut world = copy(world);
            // The claim is about this file's pages. The power cut must not undo the rename that installed the file.
            let disk = world.disk_mut(*node);
            if !disk.is_name_durable(&path) {
                let ticket = disk.sync_dir(sim::engine::etcd::SNAP_DIR).unwrap();
                disk.complete(ticket);
            }
            act(&mut world, "crash all");
            let disk = world.disk(*node);
            let file = disk.open(&path).ok();
            let opened =
                file.and_then(|file| bolt::Db::open(disk, file, bolt::DbOptions::default()).ok());
            opened.is_some_and(|db| db.file().meta().transaction == *transaction)
        }
        Claim::NoQuorum => world.up().all(|node| {
            let verb =
                if matches!(server(world, node), Server::Etcd(_)) { "put" } else { "set -p" };
            typed(&mut copy(world), &format!("on {node} {verb} /probe 1")).error.is_some()
        }),
        Claim::NoWriteLost => keeps_acknowledged_write(event, world_at),
        Claim::LogDamaged(node) => exits_because_of_its_log(world, *node),
        Claim::DatabaseBehind { node, consistent_index, snapshot } => {
            let (disk, suffix) = (world.disk(*node), format!("-{snapshot:016x}.snap"));
            consistent_index < snapshot
                && saved_index(disk) == *consistent_index
                && disk.files().iter().any(|(path, _)| path.ends_with(&suffix))
        }
        Claim::Serves(node, key, label) => server(world, *node)
            .value(key.as_bytes())
            .is_some_and(|value| Label::put(key.as_bytes(), &value) == *label),
        Claim::NotLoggedAfter(label, index) => world.machines().iter().all(|machine| {
            restart(world, machine.node(), "kill").is_none_or(|it| !it.has_after(label, *index))
        }),
        Claim::Transaction(node, zxid, label) => {
            logged_label(world, *node, *zxid).as_ref() == Some(label)
        }
        Claim::Dropped(node, index) => {
            server(world, *node).etcd().server().view().entries(0..index + 1).is_empty()
        }
        Claim::On(node, fact) => super::facts::holds(world, *node, *fact),
    }
}

/// Kills and restarts a server, and reads its last message.
fn exits_because_of_its_log(world: &World, node: Node) -> bool {
    let mut world = stopped(world, node, "kill");
    typed(&mut world, &format!("restart {node}"));
    run_for(&mut world, 1);
    let Power::Failed(fatal) = world.machine(node).power() else { return false };
    // Only an unreadable log has a place.
    fatal.place.is_some() || fatal.reason.to_lowercase().contains("wal")
}

/// Reads the consistent index from a database file.
fn saved_index(disk: &disk::Disk) -> u64 {
    let file = disk.open(&format!("{}/db", sim::engine::etcd::SNAP_DIR)).unwrap();
    let db = bolt::Db::open(disk, file, bolt::DbOptions::default()).unwrap();
    let meta = db.file().root().bucket(b"meta").unwrap();
    let value = meta.and_then(|meta| meta.value(b"consistent_index").unwrap());
    value.map_or(0, |value| u64::from_be_bytes(*value.first_chunk().unwrap()))
}

/// Reads a transaction that a ZooKeeper server has just logged. A faulty disk may not return it, so this asks the
/// server.
fn logged_label(world: &World, node: Node, zxid: u64) -> Option<Label> {
    let (view, zxid) =
        (server(world, node).zookeeper().server().view(), zookeeper::Zxid(zxid.cast_signed()));
    let logged = view.pending_transaction(zxid).or_else(|| view.peer()?.transaction(zxid))?;
    Some(sim::engine::zookeeper::wording::label(&logged.txn))
}

fn server(world: &World, node: Node) -> &Server {
    world.machine(node).server().expect("the sentence names a running server")
}

fn copy(world: &World) -> World {
    let mut copy = world.for_trials();
    copy.cancel_actions();
    copy.stop_checking();
    copy
}

fn act(world: &mut World, line: &str) {
    typed(world, line);
    world.run_until(world.now_ns() + 2);
}

/// A server just after its startup.
struct Restarted {
    server: Server,
    /// The position of the snapshot that it has loaded.
    snapshot: u64,
    /// The consistent index of the database that it has opened.
    database: u64,
}

/// Stops all servers, and clears the faults that a server's next startup would meet.
fn stopped(world: &World, node: Node, stop: &str) -> World {
    let mut world = copy(world);
    act(&mut world, &format!("{stop} all"));
    // The messages in flight end at stopped servers.
    run_for(&mut world, 1);
    act(&mut world, "disarm all");
    let unreadable = world.disk(node).faults().unreadable.clone();
    world.disk_mut(node).set_faults(disk::Faults { unreadable, ..disk::Faults::default() });
    world
}

/// Stops a server, and starts it where no peer or client can reach it. `None` if it exits.
fn restart(world: &World, node: Node, stop: &str) -> Option<Restarted> {
    let mut world = stopped(world, node, stop);
    typed(&mut world, &format!("restart {node}"));
    let (boots, mut snapshot, mut database) = (world.machine(node).boots(), 0, 0);
    while world.machine(node).boots() == boots || world.machine(node).server()?.is_booting() {
        let event = world.step()?;
        for record in world.trace().of_event(event) {
            let TraceEvent::Reported(_, event) = &record.what else { continue };
            note_loaded(event, &mut snapshot, &mut database);
        }
    }
    Some(Restarted { server: server(&world, node).clone(), snapshot, database })
}

/// An etcd member without any log cannot start, because it needs its peers to join.
fn loses_its_log(world: &World, node: Node) -> bool {
    let mut world = copy(world);
    act(&mut world, "crash all");
    !world.machine(node).has_log()
}

fn note_loaded(event: &ServerEvent, snapshot: &mut u64, database: &mut u64) {
    use etcd::server::ServerEvent::{SnapshotLoaded, StoreRestored};
    use zookeeper::server::ServerEvent::Restored;
    match event {
        ServerEvent::Etcd(SnapshotLoaded { index, .. }) => *snapshot = *index,
        ServerEvent::Etcd(StoreRestored { consistent_index, .. }) => *database = *consistent_index,
        ServerEvent::Etcd(_) => {}
        ServerEvent::Zookeeper(event) => {
            if let EventDetail::Server(Restored { snapshot: Some(zxid), .. }) = event.what {
                *snapshot = zxid.0.cast_unsigned();
            }
        }
    }
}

impl Restarted {
    fn has(&self, write: &LoggedWrite) -> bool {
        self.has_in_log(write) || is_in_data(&self.server, write)
    }

    fn has_in_log(&self, write: &LoggedWrite) -> bool {
        write.index > self.snapshot && is_in_memory_log(&self.server, write)
    }

    fn has_after(&self, label: &Label, index: u64) -> bool {
        let view = self.server.etcd().server().view();
        let entries = view.entries(index.max(self.snapshot) + 1..view.log().last_index + 1);
        entries.iter().any(|entry| content(entry) == Content::Command(label.clone()))
    }

    fn keeps(&self, saved: Saved) -> bool {
        match saved {
            Saved::Database(index) => self.database >= index,
            Saved::Snapshot(index) => self.snapshot >= index,
            Saved::Compaction(revision) => {
                self.server.etcd().server().view().store().unwrap().compact_revision() >= revision
            }
        }
    }
}

/// Returns the written value. A label has only the start of a long one, and then its length.
fn value_of(write: &LoggedWrite) -> Option<&[u8]> {
    let Label::Put { value, .. } = &write.label else { return None };
    // A load's large value is labeled with its size, and starts with zeros.
    if value == "1MB" {
        return Some(b"0000");
    }
    value.split('…').next().map(str::as_bytes)
}

fn is_value(write: &LoggedWrite, found: &[u8]) -> bool {
    matches!(&write.label, Label::Put { value, .. } if *value == Label::value(found))
}

fn is_in_memory_log(server: &Server, write: &LoggedWrite) -> bool {
    match server {
        Server::Etcd(etcd) => {
            etcd.server().view().entries(write.index..write.index + 1).iter().any(|entry| {
                entry.term == write.term
                    && value_of(write).is_none_or(|value| {
                        entry.data.windows(value.len()).any(|bytes| bytes == value)
                    })
            })
        }
        Server::Zookeeper(zookeeper) => match zookeeper.server().view().peer() {
            Some(peer) => peer.transaction(zookeeper::Zxid(write.index.cast_signed())).is_some(),
            None => server.status().last_index >= write.index,
        },
    }
}

/// Reads the write's key. A later write may have replaced the value, and some requests show only in the position.
fn is_in_data(server: &Server, write: &LoggedWrite) -> bool {
    let key = write.key.clone().unwrap_or_default();
    let (position, modified) = match server {
        Server::Etcd(etcd) => {
            let Some(store) = etcd.server().view().store() else { return false };
            let found =
                store.range(&KeyRange::One(key.clone().into()), RangeOptions::default()).ok();
            (
                store.consistent_index(),
                found.and_then(|found| Some(found.kvs.iter().next()?.mod_revision)),
            )
        }
        Server::Zookeeper(zookeeper) => {
            let Some(database) = zookeeper.server().view().database() else { return false };
            // A request without a value, such as `reconfig`, leaves its zxid in the znode that it changes.
            let mut zxids =
                database.tree.nodes().map(|(_, znode)| znode.stat.mzxid.0.cast_unsigned());
            if value_of(write).is_none() && zxids.any(|zxid| zxid == write.index) {
                return true;
            }
            // A sequential znode is found by its value.
            let mut values = database.tree.nodes().filter_map(|(_, znode)| znode.data.as_deref());
            if write.key.is_none() && values.any(|value| is_value(write, value)) {
                return true;
            }
            (
                database.last_processed.0.cast_unsigned(),
                database.tree.node(&key).map(|znode| znode.stat.mzxid.0),
            )
        }
    };
    let has_passed = write.revision.is_some() && position >= write.index;
    let Some(value) = value_of(write).filter(|_| write.key.is_some()) else {
        let text = write.label.to_string();
        let deleted = text.strip_prefix("del ").or(text.strip_prefix("delete "));
        let is_newest = write.revision == Some(server.status().revision);
        return has_passed
            && deleted.is_none_or(|key| !is_newest || server.value(key.as_bytes()).is_none());
    };
    // A task's own writes all have the same value.
    let is_own = value.starts_with(b"value")
        || modified == write.revision.or(Some(write.index.cast_signed()));
    is_own && server.value(key.as_bytes()).is_some_and(|found| is_value(write, &found))
        || has_passed && modified > write.revision
}

fn is_served(world: &World, write: &LoggedWrite) -> bool {
    world.up().filter(|node| world.is_serving(*node)).map(|node| server(world, node)).any(
        |server| {
            is_in_data(server, write)
                || matches!(server, Server::Etcd(_))
                    && server.status().commit >= write.index
                    && is_in_memory_log(server, write)
        },
    )
}

fn healed(world: &World) -> World {
    let mut world = copy(world);
    for line in ["disarm all", "heal", "resume all", "disk repair all", "restart all"] {
        act(&mut world, line);
    }
    world.run_until(world.now_ns() + 8 * SECOND_NS);
    world
}

/// Returns the term and the position of a log's last entry. A ZooKeeper server finds them in its files, unless a fault has
/// damaged those.
fn log_end(world: &World, node: Node) -> (u64, u64) {
    let last = server(world, node).status().last_index;
    match server(world, node) {
        Server::Etcd(etcd) => (etcd.server().view().term_at(last).unwrap(), last),
        Server::Zookeeper(_) => {
            (0, restart(world, node, "kill").map_or(last, |it| it.server.status().applied))
        }
    }
}

/// Returns the high-water mark in the newer meta page of the database file, and the file's length.
fn database_size(world: &World, node: Node) -> (u64, u64) {
    let disk = world.disk(node);
    let file = disk.open(&format!("{}/db", sim::engine::etcd::SNAP_DIR)).unwrap();
    let number =
        |at| u64::from_le_bytes(disk.read_range(file, at..at + 8).unwrap().try_into().unwrap());
    let newer = [0, 4096].into_iter().max_by_key(|page| number(page + 64)).unwrap();
    (number(newer + 56), disk.len(file))
}

/// Cuts the power after each event from the last write's OK to `end`, and reads the write on every server that serves.
fn keeps_acknowledged_write(end: u64, world_at: &dyn Fn(u64) -> World) -> bool {
    let mut last = world_at(end);
    run_for(&mut last, 1);
    let trail = last.trails().last().expect("there is a write");
    let write = last.trails().logged(trail.request).expect("it is in a log");
    let ok = trail
        .steps
        .iter()
        .find(|step| step.kind == sim::view::TrailKind::Ended)
        .expect("it has ended")
        .event;
    (ok..=end.max(ok)).all(|event| {
        let mut world = copy(&world_at(event));
        act(&mut world, "crash all");
        run_for(&mut world, 1);
        let world = healed(&world);
        is_served(&world, &write)
            && world
                .up()
                .all(|node| !world.is_serving(node) || is_in_data(server(&world, node), &write))
    })
}
