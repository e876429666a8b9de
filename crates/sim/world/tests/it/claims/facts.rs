//! Checks what a sentence says about a message's receiver: reads that server, or lets it run and reads its messages.

use raft::MessageType;
use sim::engine::{Message, Server, etcd};
use sim::machine::Milestone;
use sim::rule::MessageKind;
use sim::scenario::SECOND_NS;
use sim::trace::TraceEvent;
use sim::view::{Fact, Role, StageName};
use sim::{Node, World};

pub(super) fn holds(world: &World, node: Node, fact: Fact) -> bool {
    let Some(server) = world.machine(node).server() else { return fact == Fact::Down };
    let status = server.status();
    match fact {
        Fact::Down => false,
        Fact::Role(role, term) => {
            status.role == role && term.is_none_or(|term| term == status.term)
        }
        Fact::Has(index, term, is_so) => has(server, index, term) == is_so,
        Fact::EndsAt(index) => status.last_index == index,
        Fact::Commits(index, is_so) => (status.commit >= index) == is_so,
        Fact::VotesFor(candidate) => vote(server) == Some(candidate),
        Fact::Sends(to, name) => sends(world, node, to, &|message| is_named(message, name)),
        Fact::Grants(to) => {
            sends(world, node, to, &|message| message.ballot().is_some_and(|it| it.is_granted))
        }
    }
}

fn has(server: &Server, index: u64, term: u64) -> bool {
    match server {
        Server::Etcd(etcd) => etcd.server().view().term_at(index) == Some(term),
        Server::Zookeeper(zookeeper) => {
            let peer = zookeeper.server().view().peer().expect("it is in an ensemble");
            peer.transaction(zookeeper::Zxid(index.cast_signed())).is_some()
        }
    }
}

fn vote(server: &Server) -> Option<Node> {
    let Server::Zookeeper(zookeeper) = server else { return server.status().vote };
    zookeeper.server().view().peer()?.vote().leader.try_into().ok().map(Node)
}

fn is_named(message: &Message, name: StageName) -> bool {
    if name == StageName::Snapshot {
        return message.kind() == MessageKind::Snapshot;
    }
    let is_rejection = matches!(message, Message::Etcd(etcd::Message::Raft(it))
        if it.msg_type == MessageType::AppResp && it.reject);
    let is_acceptance =
        message.kind() == MessageKind::AppendResponse && message.shows(Milestone::Replicated);
    if name == StageName::Rejection { is_rejection } else { is_acceptance }
}

/// Whether a server has sent such a message in the last event, or sends it before it stops or loses its connections.
fn sends(world: &World, node: Node, to: Node, is_it: &dyn Fn(&Message) -> bool) -> bool {
    let mut world = world.clone();
    world.cancel_actions();
    world.keep_records();
    let until_ns = world.now_ns() + 10 * SECOND_NS;
    let is_sent = |what: &TraceEvent| {
        matches!(what, TraceEvent::Sent { from, to: own, message, .. }
            | TraceEvent::Lost { from, to: own, unsent: Some(message), .. }
            if (*from, *own) == (node, to) && is_it(message))
    };
    while world.now_ns() < until_ns {
        let has_left = |role| world.has_connections() && role == Role::Candidate;
        if world.trace().of_event(world.event()).iter().any(|record| is_sent(&record.what))
            || world.status(node).is_none_or(|status| has_left(status.role))
        {
            return true;
        }
        world.step();
    }
    false
}
