//! Sends, delivers, drops, holds and releases messages between servers.

use super::World;
use crate::base::Node;
use crate::engine::{Message, Part};
use crate::fault::Chosen;
use crate::machine::Input;
use crate::network::{Departed, Flight, HELD_NS, Loss, LossReason, Sending};
use crate::queue::Due;
use crate::rule::Links;
use crate::trace::TraceEvent;

impl World {
    /// Sends a message from one server to another.
    pub fn send(&mut self, from: Node, to: Node, message: &Message) {
        if self.has_connections() {
            return self.send_segment(from, to, message);
        }
        match self.network.send(self.now_ns, from, to, message.clone()) {
            Sending::Flies { first, twin } => {
                for departed in [Some(first), twin].into_iter().flatten() {
                    self.sent(from, to, message.clone(), departed);
                }
            }
            Sending::Lost(reason) => self.lost(0, from, to, message, reason),
        }
    }

    pub(super) fn sent(&mut self, from: Node, to: Node, message: Message, departed: Departed) {
        let Departed { flight, arrives_ns } = departed;
        self.record(TraceEvent::Sent { flight, from, to, message, arrives_ns });
        self.depart(departed);
    }

    /// Schedules a message's arrival, unless it is held.
    pub(super) fn depart(&mut self, Departed { flight, arrives_ns }: Departed) {
        if arrives_ns != HELD_NS {
            self.queue.push(arrives_ns, Due::Arrival { flight });
        }
    }

    /// Returns the message whose arrival is the next event, with its number.
    pub fn next_arrival(&self) -> Option<(u64, &Flight)> {
        let Due::Arrival { flight } = self.queue.peek()? else { return None };
        Some((*flight, self.network.flight(*flight)?))
    }

    pub(super) fn arrive(&mut self, flight: u64) {
        // A command may have held, delivered or dropped the message in the meantime.
        let Some(arrived) = self.network.arrive(self.now_ns, flight) else { return };
        let (from, to) = (arrived.from, arrived.to);
        if self.has_connections() {
            self.segment_arrives(flight, arrived);
        } else if !self.network.connected(from, to) {
            self.network.cut_took(from, to);
            self.lost(flight, from, to, &arrived.message, LossReason::Partition);
        } else if self.host.is_used() && self.are_of_different_clusters(from, to) {
            self.lost(flight, from, to, &arrived.message, LossReason::OtherCluster);
        } else if !self.machine(to).has_capacity() {
            self.lost(flight, from, to, &arrived.message, LossReason::QueueFull);
        } else if self.machine(to).is_up_as(arrived.message.member()) {
            self.record(TraceEvent::Delivered { flight, from, to });
            let message = arrived.message.clone();
            self.machine_mut(to).note_sender(from, &message);
            self.checks.delivering(from, &self.machines[to.index()], &message);
            self.feed(to, Input::Message(arrived.message));
            self.checks.received(from, to, &message);
        } else {
            self.lost(flight, from, to, &arrived.message, LossReason::ReceiverDown);
        }
    }

    fn are_of_different_clusters(&self, one: Node, other: Node) -> bool {
        let cluster = |node| self.machine(node).server().map(|server| server.cluster_id());
        cluster(one).zip(cluster(other)).is_some_and(|(one, other)| one != other)
    }

    /// Handles a lost message. The transport notifies its server if the peer is unreachable. It also does so if a
    /// request or its response is lost for any reason, because the sender waits for the outcome.
    fn lost(&mut self, flight: u64, from: Node, to: Node, message: &Message, reason: LossReason) {
        self.note_lost(flight, (from, to), reason, message);
        let is_silent = matches!(reason, LossReason::Chance | LossReason::ByHand);
        match message.part() {
            Some(Part::Response) => self.report_unreachable(to, from),
            None if is_silent => {}
            Some(Part::Request) | None => self.report_unreachable(from, to),
        }
    }

    pub(super) fn note_lost(
        &mut self,
        flight: u64,
        (from, to): (Node, Node),
        reason: LossReason,
        message: &Message,
    ) {
        if self.logs.is_some() {
            self.log_loss((from, to), reason, message);
        }
        let unsent = (flight == 0).then(|| message.clone());
        self.record(TraceEvent::Lost { flight, from, to, reason, unsent });
        self.network.note_lost(Loss { at_ns: self.now_ns, flight, from, to });
    }

    fn report_unreachable(&mut self, node: Node, peer: Node) {
        if self.machine(node).is_up() {
            self.queue.push(self.now_ns + 1, Due::Unreachable { node, peer });
        }
    }

    /// Breaks the connections that peers had to a restarting server's previous process.
    pub(super) fn break_connections(&mut self, node: Node) {
        let peers: Vec<Node> = self.up().filter(|peer| *peer != node).collect();
        for peer in peers {
            if self.network.connected(peer, node) {
                self.report_unreachable(peer, node);
            }
        }
    }

    // ---- network commands ----

    /// Clears all cuts and rules.
    pub(crate) fn heal_network(&mut self) {
        self.clients.cuts.clear();
        for departed in self.network.heal(self.now_ns) {
            self.depart(departed);
        }
    }

    /// Clears one kind of cut or rule.
    pub(crate) fn end_network_fault(&mut self, name: &str, links: Links) {
        for departed in self.network.end(self.now_ns, name, links) {
            self.depart(departed);
        }
    }

    pub(crate) fn hold_message(&mut self, flight: u64) {
        if self.network.hold(flight) {
            self.fired.insert("hold");
        }
    }

    pub(crate) fn deliver_message(&mut self, message: Chosen) {
        let Some(flight) = self.chosen(message) else { return };
        if self.has_connections() {
            for departed in self.network.hurry_segment(self.now_ns, flight) {
                self.depart(departed);
            }
        } else if let Some(departed) = self.network.hurry(self.now_ns, flight) {
            self.depart(departed);
        }
    }

    pub(crate) fn lose_message(&mut self, message: Chosen) {
        let Some(flight) = self.chosen(message) else { return };
        let Some(Flight { from, to, message, .. }) = self.network.flight(flight).cloned() else {
            return;
        };
        self.fired.insert("lose");
        if self.has_connections() {
            self.break_connection(from, to, &message, LossReason::ByHand);
        } else {
            self.network.take(flight);
            self.lost(flight, from, to, &message, LossReason::ByHand);
        }
    }

    pub(crate) fn double_message(&mut self, flight: u64) {
        if !self.has_connections()
            && let Some((departed, twin)) = self.network.double(flight)
        {
            self.fired.insert("twin");
            self.sent(twin.from, twin.to, twin.message, departed);
        }
    }

    pub(super) fn chosen(&self, message: Chosen) -> Option<u64> {
        match message {
            Chosen::Number(flight) => Some(flight),
            Chosen::OldestHeld(of) => self.network.oldest_held(of),
        }
    }
}
