//! Sends messages on ordered streams, applies the rules to them, and tracks them until they arrive.

use super::{Departed, Flight, HELD_NS, Loss, LossReason, Network, Sending};
use crate::base::Node;
use crate::engine::Message;
use crate::rule::{Effect, MessageKind, Rules, Selector};

/// The capacity of a stream: rafthttp's `streamBufSize`.
pub const STREAM_MESSAGES_MAX: usize = 4_096;
/// The maximum number of snapshots in flight to a peer: rafthttp's `pipelineBufSize`.
pub const SNAPSHOTS_MAX: usize = 64;
/// The number of lost messages kept for display.
const LOSSES_MAX: usize = 32;

/// The channel on which a message travels.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Lane {
    Appends,
    Messages,
    Snapshots,
}

impl Lane {
    fn of(kind: MessageKind) -> Lane {
        match kind {
            MessageKind::Append => Lane::Appends,
            MessageKind::Snapshot => Lane::Snapshots,
            MessageKind::AppendResponse
            | MessageKind::Heartbeat
            | MessageKind::HeartbeatResponse
            | MessageKind::Vote
            | MessageKind::VoteResponse
            | MessageKind::Proposal
            | MessageKind::Read
            | MessageKind::Other => Lane::Messages,
        }
    }

    fn holds(self) -> usize {
        match self {
            Lane::Appends | Lane::Messages => STREAM_MESSAGES_MAX,
            Lane::Snapshots => SNAPSHOTS_MAX,
        }
    }
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Queued {
    /// The arrival time of the last in-order message.
    free_ns: u64,
    messages: usize,
}

impl Queued {
    /// Returns an arrival time that does not overtake the previous message.
    fn in_order(&mut self, lane: Lane, arrives_ns: u64) -> u64 {
        if lane == Lane::Snapshots {
            return arrives_ns;
        }
        self.free_ns = arrives_ns.max(self.free_ns + 1);
        self.free_ns
    }
}

/// The combined effect of the rules on one message.
#[derive(Default)]
pub(super) struct FaultDecision {
    pub(super) is_lost: bool,
    pub(super) is_doubled: bool,
    pub(super) is_clogged: bool,
    pub(super) later_ns: u64,
    /// The extra delay of a message that is reordered.
    pub(super) astray_ns: Option<u64>,
}

impl Network {
    pub(crate) fn send(&mut self, now_ns: u64, from: Node, to: Node, message: Message) -> Sending {
        let kind = message.kind();
        let decision = self.decide(from, to, kind);
        let latency_ns = self.latency_stream.within(self.latency);
        if let Some(cut) = self.cuts.of(from, to) {
            self.fired.insert(cut.name());
            return Sending::Lost(LossReason::Partition);
        }
        if decision.is_lost {
            self.fired.insert("loss");
            return Sending::Lost(LossReason::Chance);
        }
        let lane = Lane::of(kind);
        let stream = self.streams.get_or_default((from, to, lane));
        if stream.messages >= lane.holds() {
            return Sending::Lost(LossReason::QueueFull);
        }
        let arrives_ns = if decision.is_clogged {
            HELD_NS
        } else if let Some(astray_ns) = decision.astray_ns {
            now_ns + (latency_ns + decision.later_ns + astray_ns).max(1)
        } else {
            let arrives_ns = now_ns + (latency_ns + decision.later_ns).max(1);
            stream.in_order(lane, arrives_ns)
        };
        let flight =
            Flight { from, to, message, sent_ns: now_ns, arrives_ns, is_held_by_hand: false };
        let twin = decision.is_doubled.then(|| {
            self.fired.insert("duplicate");
            let later_ns = 1 + self.fault_stream.below(2 * self.latency.high_ns.max(1));
            let arrives_ns = arrives_ns.saturating_add(later_ns);
            self.depart(lane, Flight { arrives_ns, ..flight.clone() })
        });
        Sending::Flies { first: self.depart(lane, flight), twin }
    }

    /// Draws the effect of the rules on one message. Only matching rules consume randomness.
    pub(super) fn decide(&mut self, from: Node, to: Node, kind: MessageKind) -> FaultDecision {
        let mut decision = FaultDecision::default();
        if self.rules.is_empty() {
            return decision;
        }
        let mut loss_ppm = 0;
        for effect in self.rules.of(from, to, kind) {
            match effect {
                Effect::Loss(ppm) => loss_ppm = loss_ppm.max(ppm),
                Effect::Delay(delay) => {
                    decision.later_ns += delay.draw(&mut self.fault_stream);
                    self.fired.insert("delay");
                }
                Effect::Duplicate(ppm) => decision.is_doubled |= self.fault_stream.chance_ppm(ppm),
                Effect::Reorder { ppm, by_ns } => {
                    if self.fault_stream.chance_ppm(ppm) {
                        self.fired.insert("reorder");
                        decision.astray_ns = Some(1 + self.fault_stream.below(by_ns.max(1)));
                    }
                }
                Effect::Clog => {
                    self.fired.insert("clog");
                    decision.is_clogged = true;
                }
            }
        }
        decision.is_lost = self.loss_stream.chance_ppm(loss_ppm);
        decision
    }

    fn depart(&mut self, lane: Lane, flight: Flight) -> Departed {
        let stream = self.streams.get_or_default((flight.from, flight.to, lane));
        stream.messages += 1;
        self.lift_off(flight)
    }

    pub(super) fn lift_off(&mut self, flight: Flight) -> Departed {
        let departed = Departed { flight: self.next_flight, arrives_ns: flight.arrives_ns };
        self.next_flight += 1;
        self.flights.insert(departed.flight, flight);
        departed
    }

    /// Removes a message that is due. Returns `None` if it was held or lost in the meantime.
    pub(crate) fn arrive(&mut self, now_ns: u64, flight: u64) -> Option<Flight> {
        let is_due = self.flights.get(&flight).is_some_and(|one| one.arrives_ns == now_ns);
        if is_due { self.take(flight) } else { None }
    }

    /// Removes an in-flight message.
    pub(crate) fn take(&mut self, flight: u64) -> Option<Flight> {
        let taken = self.flights.remove(&flight)?;
        let lane = Lane::of(taken.message.kind());
        if let Some(stream) = self.streams.get_mut(&(taken.from, taken.to, lane)) {
            stream.messages -= 1;
        }
        Some(taken)
    }

    /// Holds an in-flight message. Returns false if there is no such message.
    pub(crate) fn hold(&mut self, flight: u64) -> bool {
        let Some(flight) = self.flights.get_mut(&flight) else { return false };
        (flight.arrives_ns, flight.is_held_by_hand) = (HELD_NS, true);
        true
    }

    /// Delivers a message as soon as possible, even if it is held.
    pub(crate) fn hurry(&mut self, now_ns: u64, flight: u64) -> Option<Departed> {
        let one = self.flights.get_mut(&flight)?;
        (one.arrives_ns, one.is_held_by_hand) = (now_ns + 1, false);
        Some(Departed { flight, arrives_ns: now_ns + 1 })
    }

    /// Duplicates an in-flight message. The copy arrives right after the original.
    pub(crate) fn double(&mut self, flight: u64) -> Option<(Departed, Flight)> {
        let mut twin = self.flights.get(&flight)?.clone();
        if !twin.is_held() {
            twin.arrives_ns += 1;
        }
        let lane = Lane::of(twin.message.kind());
        Some((self.depart(lane, twin.clone()), twin))
    }

    /// Records a lost message.
    pub(crate) fn note_lost(&mut self, loss: Loss) {
        if self.losses.len() == LOSSES_MAX {
            self.losses.pop_front();
        }
        self.losses.push_back(loss);
    }

    /// Returns recently lost messages, oldest first.
    pub fn losses(&self) -> impl Iterator<Item = &Loss> {
        self.losses.iter()
    }

    /// Returns the oldest held message that matches.
    pub(crate) fn oldest_held(&self, of: Selector) -> Option<u64> {
        let is_meant = |flight: &Flight| {
            flight.is_held() && of.contains(flight.from, flight.to, flight.message.kind())
        };
        self.flights.iter().find(|(_, flight)| is_meant(flight)).map(|(id, _)| *id)
    }

    /// Releases the messages that are no longer clogged.
    pub(super) fn release(&mut self, now_ns: u64) -> Vec<Departed> {
        self.send_on(now_ns, &|flight, rules| {
            let is_clogged = || rules.clog(flight.from, flight.to, flight.message.kind());
            flight.is_held() && !flight.is_held_by_hand && !is_clogged()
        })
    }

    /// Reschedules delayed messages, and the messages behind them, on links that are no longer delayed.
    pub(super) fn hasten(&mut self, now_ns: u64) -> Vec<Departed> {
        let soon_ns = now_ns + self.latency.high_ns.max(1);
        for ((from, to, _), stream) in self.streams.iter_mut() {
            if !self.rules.delays(*from, *to) {
                stream.free_ns = stream.free_ns.min(soon_ns);
            }
        }
        self.send_on(now_ns, &|flight, rules| {
            let is_late = !flight.is_held() && flight.arrives_ns > soon_ns;
            is_late && !rules.delays(flight.from, flight.to)
        })
    }

    /// Reschedules the matching messages, in order, as if they were sent now.
    fn send_on(&mut self, now_ns: u64, goes: &dyn Fn(&Flight, &Rules) -> bool) -> Vec<Departed> {
        let Network { flights, rules, streams, latency_stream, latency, .. } = self;
        let mut departed = Vec::new();
        for (id, flight) in flights.iter_mut().filter(|(_, flight)| goes(flight, rules)) {
            let lane = Lane::of(flight.message.kind());
            let arrives_ns = now_ns + latency_stream.within(*latency).max(1);
            let stream = streams.get_or_default((flight.from, flight.to, lane));
            flight.arrives_ns = stream.in_order(lane, arrives_ns);
            departed.push(Departed { flight: *id, arrives_ns: flight.arrives_ns });
        }
        departed
    }

    /// Drops all in-flight messages.
    pub(crate) fn clear(&mut self) {
        self.flights.clear();
        self.streams.clear();
        self.connections.clear();
    }

    /// Returns the in-flight messages with their numbers, oldest first.
    pub fn flights(&self) -> impl Iterator<Item = (u64, &Flight)> {
        self.flights.iter().map(|(id, flight)| (*id, flight))
    }

    /// Looks up an in-flight message by number.
    pub(crate) fn flight(&self, flight: u64) -> Option<&Flight> {
        self.flights.get(&flight)
    }
}
