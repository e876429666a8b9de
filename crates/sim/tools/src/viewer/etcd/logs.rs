//! Reads what an etcd server has of the log, and compares that with its leader's log as Raft does.

use ::etcd::server::{DroppedBy, View};
use raft::{MessageType, ProgressState};
use sim::engine::etcd::sizes::database_bytes;
use sim::engine::etcd::wording::content;
use sim::engine::{self, etcd::Message};
use sim::machine::Machine;
use sim::network::Flight;
use sim::view::{Cargo, Entries, EntryRun, LogView};
use sim::world::World;

use crate::viewer::engine::Caches;
use crate::viewer::logs::Reader;
use crate::viewer::runs::{first_failing, mark_tails};

pub(super) const READER: Reader = Reader {
    read,
    compare,
    is_committed: |world, node, index, term| {
        world.checks().etcd().committed_term(node, index) == Some(term)
    },
    in_memory: |machine, index| started(machine)?.entries(index..index + 1).first().map(content),
    on_disk: |caches, machine, index| caches.etcd.content(machine.node(), &machine.disk, index),
    cargo,
    repeats,
    in_message: |message| {
        let Message::Raft(message) = message.etcd() else { return None };
        message.entries.first().filter(|_| message.msg_type == MessageType::App).map(content)
    },
};

fn started(machine: &Machine) -> Option<View<'_>> {
    let server = machine.server().filter(|server| !server.is_booting())?;
    Some(server.etcd().server().view())
}

fn read(caches: &mut Caches, world: &World, machine: &Machine) -> LogView {
    let mut log = caches.etcd.on_disk(machine.node(), &machine.disk);
    let Some(server) = started(machine) else {
        let bytes = database_bytes(&machine.disk);
        log.state_bytes = (bytes > 0).then_some(bytes);
        log.is_over_quota = bytes >= world.spec().engine.etcd().quota_bytes;
        return log;
    };
    let overwritten = server.dropped().filter(|dropped| dropped.by == DroppedBy::Append);
    let overwritten = overwritten.iter().flat_map(|dropped| &dropped.entries);
    let state_bytes = server.sizes().map(|sizes| sizes.db_bytes);
    LogView {
        memory: Some(in_memory(server)),
        committed: server.log().committed,
        overwritten: overwritten.map(|entry| (entry.index, entry.term)).collect(),
        state_bytes,
        is_over_quota: state_bytes >= Some(server.config().quota_backend_bytes),
        ..log
    }
}

fn in_memory(server: View<'_>) -> Entries {
    let log = server.log();
    let mut runs = Vec::new();
    let mut first = log.first_index;
    while let Some(term) = server.term_at(first).filter(|_| first <= log.last_index) {
        // Terms never decrease along a log.
        let end = first_failing(first, log.last_index, &|at| server.term_at(at) == Some(term));
        runs.push(EntryRun::new(first, end - 1, term));
        first = end;
    }
    Entries { base: (log.sentinel.index, log.sentinel.term), runs }
}

fn compare(world: &World, logs: &mut [LogView]) {
    // A leader that has not yet heard of its successor decides nothing.
    let newest_term = logs.iter().map(|log| log.last().1).max();
    let leader = world.leader().and_then(|node| Some((node, started(world.machine(node))?)));
    let leader = leader.filter(|(_, server)| Some(server.term()) >= newest_term);
    let leading = leader.map(|(node, _)| logs[node.index()].current().clone());
    let end = leading.as_ref().map_or(u64::MAX, |leading| leading.last().0);
    let progress = leader.and_then(|(_, it)| it.raft_status()).map_or_default(|it| it.progress);
    for (log, machine) in logs.iter_mut().zip(world.machines()) {
        let node = machine.node();
        if leader.is_some_and(|(leader, _)| leader == node) || world.is_outside(node) {
            continue;
        }
        // Every leader has the committed entries, also one that has compacted them or is not elected yet.
        let agrees = |index, term| {
            let known = leading.as_ref().and_then(|leading| leading.term(index));
            let known = known.or_else(|| world.checks().etcd().committed_term(node, index));
            index <= end && known.is_none_or(|known| known == term)
        };
        for entries in log.memory.iter_mut().chain([&mut log.disk]) {
            mark_tails(entries, &agrees, |run| run.is_conflict = true);
        }
        let own = progress.iter().find(|(member, _)| *member == machine.member_id());
        log.next = own.map(|(_, own)| own.next_index).filter(|next| *next <= end);
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the others keep their upstream names")]
fn cargo(whole: &engine::Message) -> Cargo {
    let named = || Cargo::Other(whole.describe().0);
    let message = match whole.etcd() {
        Message::Raft(message) => message,
        Message::Snapshot(sent) => {
            let index = sent.message.snapshot().map_or(0, |snapshot| snapshot.metadata.index);
            return Cargo::Snapshot(index, sent.database.len() as u64);
        }
        Message::Removed(_) | Message::SnapshotStatus(_) => return named(),
        Message::Hash(_) | Message::Dial(_) => return Cargo::Connection,
    };
    match message.msg_type {
        MessageType::App => match message.entries.first().zip(message.entries.last()) {
            Some((first, last)) => Cargo::Entries(first.index, last.index),
            None => Cargo::Commit(message.commit),
        },
        MessageType::AppResp if message.reject => Cargo::Rejected(message.index),
        // The answer to a message of an earlier term names no entry.
        MessageType::AppResp if message.index > 0 => Cargo::Accepted(message.index),
        MessageType::Vote => Cargo::Campaign { is_pre_vote: false },
        MessageType::PreVote => Cargo::Campaign { is_pre_vote: true },
        MessageType::VoteResp | MessageType::PreVoteResp => {
            Cargo::Vote { is_granted: !message.reject }
        }
        MessageType::Prop => Cargo::Forwarded,
        MessageType::Heartbeat | MessageType::HeartbeatResp if whole.is_routine() => {
            Cargo::Heartbeat
        }
        _ => named(),
    }
}

/// While an entry is unconfirmed, each heartbeat causes an empty append and its acknowledgment.
fn repeats(world: &World, flight: &Flight) -> bool {
    let Message::Raft(message) = flight.message.etcd() else { return false };
    let Some(receiver) = started(world.machine(flight.to)) else { return false };
    if message.msg_type == MessageType::App {
        return message.entries.is_empty() && message.commit <= receiver.log().committed;
    }
    let is_known = |(id, known): (u64, raft::Progress)| {
        id == message.from
            && known.state == ProgressState::Replicate
            && message.index <= known.match_index
    };
    flight.message.acknowledged().is_some()
        && receiver.raft_status().is_some_and(|status| status.progress.into_iter().any(is_known))
}
