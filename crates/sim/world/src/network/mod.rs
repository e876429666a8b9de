//! The simulated network between servers, modeled on etcd's rafthttp transport.
//!
//! Each pair of servers has one stream for appends and one stream for all other messages. Snapshots travel separately,
//! and the sender is notified of each snapshot's outcome. Streams preserve order. A stream holds
//! [`STREAM_MESSAGES_MAX`] messages, and at most [`SNAPSHOTS_MAX`] snapshots can be in flight. Excess messages are
//! dropped and the peer is reported as unreachable, as when the peer is down or the link is cut. A message that is in
//! flight when its link is cut is lost at its arrival time.
//!
//! ```text
//! connections   the TCP transport for ensembles, to which the above does not apply
//! flights       the streams, and the messages in flight
//! cuts          cut links, with one layer per kind of partition
//! ```
//!
//! Sources: etcd release-3.4, `etcdserver/api/rafthttp/{peer,stream,pipeline,snapshot_sender}.go`. Unlike in etcd, a
//! stream that breaks and reconnects loses only its in-flight messages, and the fallback pipeline is not distinguished
//! from the stream.

mod connections;
mod cuts;
mod flights;
mod head;

use std::collections::VecDeque;

use ordered::Map;

use serde::{Deserialize, Serialize};

pub use cuts::CutKind;

use self::flights::{Lane, Queued};
use crate::base::{Node, Span};
use crate::engine::Message;
use crate::rng::Stream;
use crate::rule::{Effect, Links, MessageKind, Rule, Rules};
use crate::scenario::FaultNames;
use connections::Connection;
use cuts::Cuts;

pub use self::flights::{SNAPSHOTS_MAX, STREAM_MESSAGES_MAX};
pub(crate) use self::head::NetworkHead;

/// The arrival time that marks a message as held.
pub const HELD_NS: u64 = u64::MAX;

/// An in-flight message.
#[derive(Clone, Debug)]
pub struct Flight {
    /// Sender.
    pub from: Node,
    /// Receiver.
    pub to: Node,
    /// The payload.
    pub message: Message,
    /// The send time.
    pub sent_ns: u64,
    /// The arrival time, or [`HELD_NS`] while the message is held.
    pub arrives_ns: u64,
    /// Held by `hold`, not by a clog, so it must be released explicitly.
    is_held_by_hand: bool,
}

impl Flight {
    /// Whether the message is held.
    pub fn is_held(&self) -> bool {
        self.arrives_ns == HELD_NS
    }
}

/// A message that did not arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Loss {
    /// When the message was lost.
    pub at_ns: u64,
    /// The message number, or 0 if it was never sent.
    pub flight: u64,
    /// Sender.
    pub from: Node,
    /// Receiver.
    pub to: Node,
}

/// Why a message did not arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LossReason {
    /// A `loss` rule dropped it.
    Chance,
    /// The link is cut.
    Partition,
    /// The receiver is down.
    ReceiverDown,
    /// The sender's queue for this peer is full.
    QueueFull,
    /// The `lose` command dropped it.
    ByHand,
    /// The receiver has another cluster ID.
    OtherCluster,
}

/// The result of sending a message.
pub(crate) enum Sending {
    /// The message is in flight, possibly with a duplicate.
    Flies { first: Departed, twin: Option<Departed> },
    /// The message was dropped immediately.
    Lost(LossReason),
}

/// A message that was sent or is being held ([`HELD_NS`]).
#[derive(Clone, Copy)]
pub(crate) struct Departed {
    pub(crate) flight: u64,
    pub(crate) arrives_ns: u64,
}

/// All links between servers, and the messages on them.
#[derive(Clone, Debug)]
pub struct Network {
    cuts: Cuts,
    rules: Rules,
    latency: Span,
    latency_stream: Stream,
    loss_stream: Stream,
    fault_stream: Stream,
    next_flight: u64,
    flights: Map<u64, Flight>,
    streams: Map<(Node, Node, Lane), Queued>,
    /// The connections by number. If there are any, every message is a segment on a connection.
    connections: Map<u64, Connection>,
    /// Recently lost messages, for display only.
    losses: VecDeque<Loss>,
    /// The faults that took effect.
    fired: FaultNames,
}

impl Network {
    /// Switches all random streams to another stretch.
    pub(crate) fn reseed(&mut self, stretch: u32) {
        for stream in [&mut self.latency_stream, &mut self.loss_stream, &mut self.fault_stream] {
            stream.move_to(stretch);
        }
    }

    /// Returns the start of the stretch that the world currently draws from.
    pub(crate) fn stretch(&self) -> u128 {
        self.latency_stream.stretch()
    }

    /// Whether there are no rules and no manually held messages. Cuts are ignored.
    pub(crate) fn is_quiet(&self) -> bool {
        self.rules == Rules::default()
    }

    /// Whether a partition separates two servers in at least one direction.
    pub fn is_cut(&self, one: Node, other: Node) -> bool {
        self.cuts.of(one, other).or_else(|| self.cuts.of(other, one)).is_some()
    }

    /// Whether every server can reach every other server.
    pub fn is_whole(&self) -> bool {
        self.cuts.is_empty()
    }

    /// Whether one server's messages reach another.
    pub fn connected(&self, from: Node, to: Node) -> bool {
        self.cuts.of(from, to).is_none()
    }

    /// Records that a cut dropped an in-flight message.
    pub(crate) fn cut_took(&mut self, from: Node, to: Node) {
        if let Some(cut) = self.cuts.of(from, to) {
            self.fired.insert(cut.name());
        }
    }

    /// Returns the connected components, ordered by their first member.
    pub fn groups(&self) -> Vec<Vec<Node>> {
        self.cuts.groups()
    }

    /// Connects a new machine.
    pub(crate) fn add_machine(&mut self) {
        self.cuts.add_machine();
    }

    /// Cuts links until `mend` restores them.
    pub(crate) fn cut(&mut self, links: Links) {
        self.cuts.cut(CutKind::OneWay, |from, to| links.contain(from, to));
    }

    /// Disconnects a server from all other servers.
    pub(crate) fn isolate(&mut self, node: Node) {
        self.cuts.cut(CutKind::Isolate, |from, to| from == node || to == node);
    }

    /// Splits the members into two halves that share one server. Replaces any earlier bridge.
    pub(crate) fn bridge(&mut self, shared: Node, mut members: Vec<Node>) {
        members.retain(|node| *node != shared);
        let (left, right) = members.split_at(members.len() / 2);
        let are_apart = |one, other| left.contains(&one) && right.contains(&other);
        self.cuts.end(CutKind::Bridge);
        self.cuts.cut(CutKind::Bridge, |from, to| are_apart(from, to) || are_apart(to, from));
    }

    /// Lets each server reach only its nearest neighbors on a ring. Replaces any earlier ring.
    pub(crate) fn ring(&mut self, ring: &[Node]) {
        let nodes = ring.len();
        // A server and this many neighbors form a majority, with equally many on each side.
        let neighbours = nodes / 2;
        let reach = neighbours.div_ceil(2).max(1);
        let position = |node: Node| ring.iter().position(|one| *one == node);
        self.cuts.end(CutKind::Ring);
        self.cuts.cut(CutKind::Ring, |from, to| {
            let (Some(from), Some(to)) = (position(from), position(to)) else { return false };
            let apart = from.abs_diff(to);
            let around = if nodes > 3 { nodes - apart } else { apart };
            apart.min(around) > reach
        });
    }

    /// Restores links that `cut` has cut.
    pub(crate) fn mend(&mut self, links: Links) {
        self.cuts.mend(CutKind::OneWay, |from, to| links.contain(from, to));
    }

    /// Splits the servers into groups. Unlisted servers form one more group. Replaces any earlier partition or
    /// isolation.
    pub(crate) fn partition(&mut self, groups: &[Vec<Node>]) {
        let group = |node: Node| groups.iter().position(|group| group.contains(&node));
        self.cuts.end(CutKind::Partition);
        self.cuts.end(CutKind::Isolate);
        self.cuts.cut(CutKind::Partition, |from, to| group(from) != group(to));
    }

    /// Clears all cuts and rules, and returns the released messages.
    pub(crate) fn heal(&mut self, now_ns: u64) -> Vec<Departed> {
        let was_late = self.rules.has("delay");
        self.cuts.clear();
        self.rules.clear();
        self.go_on(now_ns, was_late)
    }

    /// Clears the cuts or rules of one fault, by name.
    pub(crate) fn end(&mut self, now_ns: u64, name: &str, links: Links) -> Vec<Departed> {
        for kind in CutKind::ALL.into_iter().filter(|kind| kind.name() == name) {
            self.cuts.end(kind);
        }
        let was_late = name == "delay" && self.rules.has(name);
        self.rules.end(name, links);
        self.go_on(now_ns, was_late)
    }

    /// Returns the messages that are released or rescheduled after rules were cleared.
    fn go_on(&mut self, now_ns: u64, was_late: bool) -> Vec<Departed> {
        // Segments are released later, by `settle`.
        if !self.connections.is_empty() {
            return Vec::new();
        }
        let mut departed = if was_late { self.hasten(now_ns) } else { Vec::new() };
        departed.extend(self.release(now_ns));
        departed
    }

    pub(crate) fn set(&mut self, rule: Rule) {
        self.rules.set(rule);
    }

    /// Whether a rule loses every append on a link.
    pub fn loses_appends(&self, from: Node, to: Node) -> bool {
        from != to
            && self.rules.of(from, to, MessageKind::Append).any(|it| it == Effect::Loss(1_000_000))
    }

    /// Returns the sender and the receiver of each direction that `cut` has cut.
    pub fn cut_links(&self) -> impl Iterator<Item = (Node, Node)> {
        self.cuts.one_way()
    }

    /// Returns the rules and one-way cuts as scenario commands.
    pub fn rules(&self) -> Vec<String> {
        let cuts = self.cut_links().map(|(from, to)| format!("cut {from}->{to}"));
        self.rules.all().map(ToString::to_string).chain(cuts).collect()
    }

    /// Returns the servers with a delay on all their messages.
    pub fn slowed(&self) -> Vec<Node> {
        let slowed = |rule: &Rule| match (rule.effect, rule.of.links) {
            (Effect::Delay(_), Links::Of(node)) if rule.of.kinds.is_all() => Some(node),
            _ => None,
        };
        self.rules.all().filter_map(slowed).collect()
    }

    /// Returns the faults that have affected a message.
    pub(crate) fn fired(&self) -> &FaultNames {
        &self.fired
    }
}
