//! Builds the view of a server loop's last iterations and of its members, with machine names instead of IDs.

use std::ops::Range;

use ::etcd::server::Turn;
use raft::Progress;
use sim::base::Node;
use sim::engine::etcd::Server;
use sim::view::{LoopView, MemberView, ProgressView, TurnView};

pub(super) fn view(server: &Server) -> LoopView {
    let view = server.server().view();
    let mut turns: Vec<TurnView> = view.turns().iter().map(|one| turn(server, one)).collect();
    if let Some(newest) = turns.last_mut() {
        newest.has_ended = !view.is_syncing();
    }
    let known = view.raft_status().map_or_default(|status| status.progress);
    let mut members = Vec::new();
    for member in view.cluster().iter().flat_map(|cluster| cluster.members()) {
        let (id, is_learner) = (member.id, member.is_learner);
        let progress = known.iter().find(|(of, _)| *of == id).map(|(_, one)| progress(one));
        members.push(MemberView { id, node: server.node_of(id), is_learner, progress });
    }
    ordered::sort_by_key(&mut members, |member| member.node);
    let consistent_index = view.store().map_or(0, ::etcd::mvcc::Store::consistent_index);
    LoopView { turns, members, consistent_index }
}

fn turn(server: &Server, turn: &Turn) -> TurnView {
    let ends = |range: &Range<u64>| (!range.is_empty()).then(|| (range.start, range.end - 1));
    let mut messages: Vec<(String, Vec<Node>)> = Vec::new();
    for (kind, to) in &turn.messages {
        let Some(to) = server.node_of(*to) else { continue };
        match messages.iter_mut().find(|(name, _)| name == kind.name()) {
            Some((_, receivers)) => {
                receivers.insert(receivers.partition_point(|one| *one < to), to);
            }
            None => messages.push((kind.name().to_owned(), vec![to])),
        }
    }
    TurnView {
        number: turn.number,
        is_leader: turn.is_leader,
        hard_state: turn
            .hard_state
            .map(|state| (state.term, server.node_of(state.vote), state.commit)),
        entries: ends(&turn.entries),
        snapshot: turn.snapshot,
        committed: ends(&turn.committed),
        messages,
        must_sync: turn.must_sync,
        has_ended: true,
    }
}

fn progress(progress: &Progress) -> ProgressView {
    ProgressView {
        matched: progress.match_index,
        next: progress.next_index,
        state: progress.state.to_string(),
        is_paused: progress.is_paused(),
    }
}
