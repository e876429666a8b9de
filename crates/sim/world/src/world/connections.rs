//! Sends and delivers the segments of connections between servers, and ends connections.
//!
//! Servers open, accept and close their connections. The world adds the behavior of their operating systems: it closes the
//! connections of a process that exits, and rejects segments for a process that is not running.

use super::World;
use crate::base::Node;
use crate::engine::{Ending, Flag, Message};
use crate::machine::Input;
use crate::network::{Flight, HELD_NS, LossReason, Sending};
use crate::trace::TraceEvent;

impl World {
    pub(super) fn send_segment(&mut self, from: Node, to: Node, message: &Message) {
        let has_power = |node: Node| self.machines[node.index()].has_power();
        match self.network.send_segment(self.now_ns, (from, to), message, &has_power) {
            Some(Sending::Flies { first, .. }) => {
                self.sent(from, to, message.clone(), first);
                let is_end = message.segment().is_some_and(|one| one.flag == Flag::End);
                if is_end && first.arrives_ns == HELD_NS {
                    self.settle_connections();
                }
            }
            Some(Sending::Lost(reason)) => {
                self.note_lost(0, (from, to), reason, message);
                self.break_connection(from, to, message, reason);
            }
            None => {}
        }
    }

    pub(super) fn segment_arrives(&mut self, flight: u64, arrived: Flight) {
        self.network.segment_arrived(&arrived);
        let Flight { from, to, message, .. } = arrived;
        if self.machine(to).is_up() {
            self.record(TraceEvent::Delivered { flight, from, to });
            self.machine_mut(to).note_sender(from, &message);
            self.feed(to, Input::Message(message.clone()));
            self.checks.received(from, to, &message);
        } else {
            self.note_lost(flight, (from, to), LossReason::ReceiverDown, &message);
            if let Some(rejection) = message.ending(Ending::Rejection, to) {
                self.send_segment(to, from, &rejection);
            }
        }
    }

    /// Drops everything on a message's connection, and notifies both ends.
    pub(super) fn break_connection(
        &mut self,
        one: Node,
        other: Node,
        message: &Message,
        reason: LossReason,
    ) {
        let lost = message.segment().and_then(|segment| self.network.empty(segment.connection));
        let Some(lost) = lost else { return };
        for (number, flight) in lost {
            self.note_lost(number, (flight.from, flight.to), reason, &flight.message);
        }
        for (from, to) in [(one, other), (other, one)] {
            let Some(reset) = message.ending(Ending::Reset, from) else { continue };
            let departed = self.network.put_on(self.now_ns, (from, to), reset.clone(), 0);
            self.sent(from, to, reset, departed);
        }
        self.settle_connections();
    }

    /// Closes the open connections of a process that has exited.
    pub(super) fn close_connections(&mut self, node: Node) {
        for (peer, dial) in self.network.open_at(node) {
            if let Some(close) = dial.ending(Ending::Close, node) {
                self.send_segment(node, peer, &close);
            }
        }
    }

    /// Must be called after any change that may block or release segments.
    pub(super) fn settle_connections(&mut self) {
        let has_power = |node: Node| self.machines[node.index()].has_power();
        let settled = self.network.settle(self.now_ns, &has_power);
        for (number, Flight { from, to, message, .. }) in settled.lost {
            let is_cut = self.network.is_cut(from, to);
            let reason = if is_cut { LossReason::Partition } else { LossReason::ReceiverDown };
            self.note_lost(number, (from, to), reason, &message);
        }
        for departed in settled.departed {
            self.depart(departed);
        }
    }
}
