//! Reads what a ZooKeeper server has of the log. Zxids serve as positions, and epochs as terms.

use ::zookeeper::Zxid;
use ::zookeeper::server::View;
use ::zookeeper::server::quorum::{Body, Packet, PeerState};
use sim::base::Node;
use sim::check::zookeeper::TxnOutcome;
use sim::engine::Message;
use sim::machine::Machine;
use sim::network::Flight;
use sim::view::{Cargo, Content, Entries, EntryRun, LogView};
use sim::world::World;

use super::storage::{content, content_of};
use super::{Log, TxnPosition, number};
use crate::viewer::engine::Caches;
use crate::viewer::logs::{Reader, damage};
use crate::viewer::runs::{mark_tails, runs};

pub(super) const READER: Reader = Reader {
    read,
    compare,
    // The checks forget only old, committed transactions.
    is_committed: |world, _, zxid, _| {
        matches!(outcome(world, zxid), Some(TxnOutcome::Committed) | None)
    },
    in_memory,
    on_disk,
    cargo,
    repeats,
    in_message: |message| Some(content_of(&message.zookeeper().proposal()?.0.txn)),
};

fn started(machine: &Machine) -> Option<View<'_>> {
    let server = machine.server().filter(|server| !server.is_booting())?;
    Some(server.zookeeper().server().view())
}

fn outcome(world: &World, zxid: u64) -> Option<TxnOutcome> {
    world.checks().zookeeper().txn_outcome(Zxid(zxid.cast_signed()))
}

fn read(caches: &mut Caches, _: &World, machine: &Machine) -> LogView {
    let node = machine.node();
    let snapshot = caches.zookeeper.snapshots.get_or_default(node).newest(&machine.disk);
    let snapshot = snapshot.map_or(0, |(zxid, _)| number(zxid));
    let log = caches.zookeeper.logs.get_or_default(node);
    log.follow(&machine.disk);
    let server = started(machine);
    let database = server.and_then(View::database);
    // A startup applies the whole log, so the tree tells what is committed only once the server serves.
    let serving = machine.server().filter(|server| server.is_serving());
    LogView {
        memory: server.and_then(memory),
        disk: Entries { base: (snapshot, snapshot >> 32), runs: logged(log, machine) },
        damage: log.damaged_end().map(|tile| damage(tile.state)),
        committed: serving.map_or(0, |server| server.status().commit),
        state_bytes: database.map(|database| database.tree.approximate_bytes() as u64),
        ..LogView::default()
    }
}

/// Lists the transactions that wait to be applied and, in an ensemble, the last applied ones.
fn memory(server: View<'_>) -> Option<Entries> {
    let applied = number(server.database()?.last_processed);
    let found = if let Some(peer) = server.peer() {
        let logged = peer.recent().chain(peer.uncommitted());
        let zxids: Vec<u64> = logged.map(|logged| number(logged.header.zxid)).collect();
        runs(zxids.len(), &|at| zxids[at])
    } else {
        let prepared = number(server.last_prepared());
        Vec::from_iter((applied < prepared).then_some((applied + 1, prepared)))
    };
    let base = found.first().map_or(applied, |(first, _)| first.saturating_sub(1).min(applied));
    Some(Entries { base: (base, base >> 32), runs: found.into_iter().map(of_epoch).collect() })
}

/// Lists the transactions in the log files.
fn logged(log: &Log, machine: &Machine) -> Vec<EntryRun> {
    let mut files: Vec<_> = log.split(&machine.disk).collect();
    files.reverse();
    let mut all: Vec<EntryRun> = Vec::new();
    for (places, is_synced) in
        files.into_iter().flat_map(|(synced, rest)| [(synced, true), (rest, false)])
    {
        for found in runs(places.len(), &|at| zxid(&places[at])) {
            // A later file can repeat transactions, and a server applies each only once.
            let first = all.last().map_or(found.0, |before| found.0.max(before.last + 1));
            match all.last_mut() {
                _ if first > found.1 => {}
                Some(run) if (run.last + 1, run.is_synced) == (first, is_synced) => {
                    run.last = found.1;
                }
                _ => all.push(EntryRun { is_synced, ..of_epoch((first, found.1)) }),
            }
        }
    }
    all
}

fn zxid(place: &TxnPosition) -> u64 {
    place.zxid.map_or(0, number)
}

fn of_epoch((first, last): (u64, u64)) -> EntryRun {
    EntryRun::new(first, last, first >> 32)
}

/// A leader that lacks a transaction also lacks the rest of that epoch.
fn compare(world: &World, logs: &mut [LogView]) {
    let is_kept = |zxid, _| {
        !matches!(outcome(world, zxid), Some(TxnOutcome::Discarded(_) | TxnOutcome::Lost(_)))
    };
    for entries in logs.iter_mut().flat_map(|log| log.memory.iter_mut().chain([&mut log.disk])) {
        mark_tails(entries, &is_kept, |run| run.is_conflict = true);
    }
}

fn in_memory(machine: &Machine, zxid: u64) -> Option<Content> {
    let server = started(machine)?;
    let zxid = Zxid(zxid.cast_signed());
    let logged = match server.peer() {
        Some(peer) => peer.transaction(zxid),
        None => server.pending_transaction(zxid),
    };
    Some(content_of(&logged?.txn))
}

fn on_disk(caches: &Caches, machine: &Machine, position: u64) -> Option<Content> {
    let log = caches.zookeeper.logs.get(&machine.node())?;
    let at = log.transactions.binary_search_by_key(&position, zxid).ok()?;
    log.record(&machine.disk, &log.transactions[at], content)
}

fn cargo(message: &Message) -> Cargo {
    let named = || Cargo::Other(message.describe().0);
    let packet = match &message.zookeeper().segment.body {
        Body::Packet(packet) => packet,
        // An observer's first vote has no candidate.
        Body::Notification(notification) => {
            let candidate = u32::try_from(notification.vote.leader);
            return candidate.map_or_else(|_| named(), |id| Cargo::Ballot(Node(id)));
        }
        Body::Connect | Body::Accept | Body::Refuse | Body::Close | Body::Reset | Body::Hello => {
            return Cargo::Connection;
        }
    };
    let zxid = number(packet.zxid());
    match packet {
        Packet::Proposal(_) | Packet::Inform(_) | Packet::InformAndActivate { .. } => {
            Cargo::Entries(zxid, zxid)
        }
        // The acknowledgment of NEWLEADER names no transaction.
        Packet::Ack(own) if own.counter() > 0 => Cargo::Accepted(zxid),
        Packet::Commit(_) | Packet::CommitAndActivate { .. } => Cargo::Commit(zxid),
        Packet::Trunc(_) => Cargo::Truncate(zxid),
        Packet::Snap { snapshot, .. } => Cargo::Snapshot(zxid, snapshot.len() as u64),
        Packet::Ping(_) | Packet::Pong { .. } => Cargo::Heartbeat,
        Packet::Request(_) => Cargo::Forwarded,
        Packet::Ack(_)
        | Packet::LearnerInfo { .. }
        | Packet::LeaderInfo { .. }
        | Packet::AckEpoch { .. }
        | Packet::Diff(_)
        | Packet::NewLeader { .. }
        | Packet::UpToDate
        | Packet::Revalidate { .. }
        | Packet::Revalidated { .. }
        | Packet::Sync => named(),
    }
}

/// Servers repeat their votes, and answer each vote also after their election has ended.
fn repeats(world: &World, flight: &Flight) -> bool {
    let Body::Notification(notification) = &flight.message.zookeeper().segment.body else {
        return false;
    };
    let peer = |node| started(world.machine(node)).and_then(View::peer);
    let Some(receiver) = peer(flight.to) else { return false };
    let is_looking = notification.state == PeerState::Looking;
    if receiver.leader().is_some() {
        return !is_looking || peer(flight.from).is_some_and(|sender| sender.leader().is_some());
    }
    let known = (flight.from.0.into(), notification.vote);
    is_looking && notification.round == receiver.round() && receiver.votes().contains(&known)
}
