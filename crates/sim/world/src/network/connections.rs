//! Connections between servers, for engines whose protocol relies on TCP.
//!
//! Each message is a [`Segment`] on a connection. Segments in one direction arrive exactly once and in order, or the
//! connection breaks. Anything that blocks a segment also blocks all later segments.
//!
//! | event | effect on segments |
//! |---|---|
//! | the link is cut, or the receiver is off | they wait, as TCP retransmits them; a dial is lost |
//! | one end closes in the meantime | waiting segments are lost; the close arrives later |
//! | the sender loses power | waiting segments are lost, and the other end is not notified |
//! | `loss`, `lose` | all segments are lost, and both ends get a reset |
//! | `delay`, `clog`, `hold` | later segments wait behind the affected segments |
//!
//! TCP windows are not modeled. A sender never blocks, and a cut in one direction does not slow the other direction.

use super::{Departed, Flight, HELD_NS, LossReason, Network, Sending};
use crate::base::Node;
use crate::engine::{Flag, Message, Segment};

/// The maximum number of segments waiting on a connection. One more breaks the connection.
const WAITING_MAX: usize = 100_000;

/// Reports whether a machine is on.
pub(crate) type HasPower<'a> = &'a dyn Fn(Node) -> bool;

/// A connection. It exists while an end uses it or a segment is in flight.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    /// The first segment.
    dial: Message,
    /// The dialing end, then the accepting end.
    ends: [End; 2],
    /// The number of in-flight segments, in both directions.
    segments: usize,
    /// The dial was lost, so the connection was never established.
    is_void: bool,
    /// The connection broke, and both ends get a reset.
    is_broken: bool,
}

#[derive(Clone, Copy, Debug)]
struct End {
    node: Node,
    state: State,
    /// The arrival time of the last segment sent from this end.
    free_ns: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The dial has not arrived yet.
    Listening,
    Open,
    /// This end has sent or received a close.
    Closed,
    /// This end's machine has lost power.
    Forgotten,
}

/// Changes to in-flight segments.
#[derive(Default)]
pub(crate) struct Settled {
    /// Segments with a new arrival time.
    pub(crate) departed: Vec<Departed>,
    /// Segments that will not arrive.
    pub(crate) lost: Vec<(u64, Flight)>,
}

impl Connection {
    fn new(from: Node, to: Node, dial: Message) -> Connection {
        let end = |node, state| End { node, state, free_ns: 0 };
        let ends = [end(from, State::Open), end(to, State::Listening)];
        Connection { dial, ends, segments: 0, is_void: false, is_broken: false }
    }

    fn end(&mut self, node: Node) -> &mut End {
        &mut self.ends[usize::from(self.ends[0].node != node)]
    }

    fn is_over(&self) -> bool {
        let is_open = self.ends.iter().any(|end| end.state == State::Open);
        self.segments == 0 && (self.is_void || !is_open)
    }

    /// Whether a segment is no longer retransmitted. Must be called in segment order.
    fn gives_up(&mut self, flight: &Flight, flag: Flag, is_silent: bool) -> bool {
        let (sender, receiver) = (self.end(flight.from).state, self.end(flight.to).state);
        let is_given_up = match flag {
            Flag::Dial => is_silent || flight.is_held() && sender != State::Open,
            // Only this segment can notify the receiver, whose own segments are dropped since the break.
            Flag::End if self.is_broken && receiver == State::Closed => false,
            _ if sender == State::Forgotten => is_silent || flight.is_held(),
            Flag::Data => is_silent && (sender == State::Closed || receiver == State::Closed),
            Flag::End => false,
        };
        self.is_void |= is_given_up && flag == Flag::Dial;
        self.is_void || is_given_up
    }
}

impl End {
    /// Returns an arrival time that does not overtake the previous segment.
    fn in_order(&mut self, arrives_ns: u64) -> u64 {
        self.free_ns = arrives_ns.max(self.free_ns.saturating_add(1));
        self.free_ns
    }
}

fn segment_of(flight: &Flight) -> Segment {
    flight.message.segment().expect("servers with connections send nothing but segments")
}

impl Network {
    /// Sends a segment. Returns `None` if the sender's end of the connection is gone.
    pub(crate) fn send_segment(
        &mut self,
        now_ns: u64,
        (from, to): (Node, Node),
        message: &Message,
        has_power: HasPower<'_>,
    ) -> Option<Sending> {
        let Segment { connection: id, flag } = message.segment()?;
        let silence = self.silence(from, to, flag, has_power);
        if flag == Flag::Dial {
            if let Some(reason) = silence {
                return Some(Sending::Lost(reason));
            }
            self.connections.insert(id, Connection::new(from, to, message.clone()));
        }
        let connection = self.connections.get_mut(&id)?;
        if connection.end(from).state == State::Closed {
            return None;
        }
        let is_full = connection.segments >= WAITING_MAX && connection.end(from).free_ns == HELD_NS;
        let decision = self.decide(from, to, message.kind());
        if decision.is_lost && silence.is_none() {
            self.fired.insert("loss");
            return Some(Sending::Lost(LossReason::Chance));
        }
        if is_full {
            return Some(Sending::Lost(LossReason::QueueFull));
        }
        let waits = decision.is_clogged || silence.is_some();
        let later_ns = if waits { HELD_NS } else { decision.later_ns };
        let first = self.put_on(now_ns, (from, to), message.clone(), later_ns);
        Some(Sending::Flies { first, twin: None })
    }

    /// Adds a segment to its connection, bypassing the rules.
    pub(crate) fn put_on(
        &mut self,
        now_ns: u64,
        (from, to): (Node, Node),
        message: Message,
        later_ns: u64,
    ) -> Departed {
        let arrives_ns = now_ns + self.latency_stream.within(self.latency).max(1);
        let mut flight =
            Flight { from, to, message, sent_ns: now_ns, arrives_ns, is_held_by_hand: false };
        let Segment { connection, flag } = segment_of(&flight);
        let connection = self.connections.get_mut(&connection).expect("its sender has looked");
        connection.segments += 1;
        let end = connection.end(from);
        if flag == Flag::End {
            end.state = State::Closed;
        }
        flight.arrives_ns = end.in_order(arrives_ns.saturating_add(later_ns));
        self.lift_off(flight)
    }

    /// Returns why the link is blocked, if it is. A dial needs both directions.
    fn silence(
        &mut self,
        from: Node,
        to: Node,
        flag: Flag,
        has_power: HasPower<'_>,
    ) -> Option<LossReason> {
        let back = || self.cuts.of(to, from).filter(|_| flag == Flag::Dial);
        let Some(cut) = self.cuts.of(from, to).or_else(back) else {
            return (!has_power(to)).then_some(LossReason::ReceiverDown);
        };
        self.fired.insert(cut.name());
        Some(LossReason::Partition)
    }

    /// Records that a segment has reached the receiver's machine.
    pub(crate) fn segment_arrived(&mut self, flight: &Flight) {
        let Segment { connection: id, flag } = segment_of(flight);
        let connection = self.connections.get_mut(&id).expect("a segment was on it");
        connection.segments -= 1;
        match flag {
            Flag::Dial => connection.end(flight.to).state = State::Open,
            Flag::Data => {}
            Flag::End => connection.end(flight.to).state = State::Closed,
        }
        if connection.is_over() {
            self.connections.remove(&id);
        }
    }

    /// Removes all segments from a connection, which the caller must then end. Returns `None` for an unknown
    /// connection.
    pub(crate) fn empty(&mut self, id: u64) -> Option<Vec<(u64, Flight)>> {
        let connection = self.connections.get_mut(&id)?;
        (connection.segments, connection.is_broken) = (0, true);
        connection.ends.iter_mut().for_each(|end| end.free_ns = 0);
        let own = self.flights().filter(|(_, flight)| segment_of(flight).connection == id);
        let own = own.map(|(number, flight)| (number, flight.clone())).collect();
        self.flights.retain(|_, flight| segment_of(flight).connection != id);
        Some(own)
    }

    /// Returns a process's open connections, each as the peer and the first segment.
    pub(crate) fn open_at(&self, node: Node) -> Vec<(Node, Message)> {
        let open = |connection: &Connection| {
            let is_own = |end: &End| end.node == node && end.state == State::Open;
            let own = connection.ends.iter().position(is_own)?;
            Some((connection.ends[1 - own].node, connection.dial.clone()))
        };
        self.connections.values().filter_map(open).collect()
    }

    /// Drops a machine's connection state after a power cut.
    pub(crate) fn forget_connections(&mut self, node: Node) {
        let ends = self.connections.values_mut().flat_map(|connection| &mut connection.ends);
        for end in ends.filter(|end| end.node == node && end.state != State::Listening) {
            end.state = State::Forgotten;
        }
    }

    /// Delivers a segment as soon as possible, after the segments before it.
    pub(crate) fn hurry_segment(&mut self, now_ns: u64, number: u64) -> Vec<Departed> {
        let direction = |flight: &Flight| (segment_of(flight).connection, flight.from);
        let Some(chosen) = self.flights.get(&number).map(direction) else { return Vec::new() };
        let before = self.flights.range_mut(..=number).filter(|(_, one)| direction(one) == chosen);
        let hurry = |((number, flight), arrives_ns): ((&u64, &mut Flight), u64)| {
            (flight.arrives_ns, flight.is_held_by_hand) = (arrives_ns, false);
            Departed { flight: *number, arrives_ns }
        };
        before.zip(now_ns + 1..).map(hurry).collect()
    }

    /// Re-evaluates which segments wait, proceed or are lost, after a change to cuts, rules, power or connection ends.
    pub(crate) fn settle(&mut self, now_ns: u64, has_power: HasPower<'_>) -> Settled {
        let ends = self.connections.values_mut().flat_map(|connection| &mut connection.ends);
        ends.for_each(|end| end.free_ns = 0);
        let mut settled = Settled::default();
        for (number, mut flight) in std::mem::take(&mut self.flights) {
            let Segment { connection, flag } = segment_of(&flight);
            let is_silent = self.silence(flight.from, flight.to, flag, has_power).is_some();
            let own_ns = if is_silent { HELD_NS } else { self.own_arrival(now_ns, &flight) };
            let connection = self.connections.get_mut(&connection).expect("a segment is on it");
            if connection.gives_up(&flight, flag, is_silent) {
                connection.segments -= 1;
                settled.lost.push((number, flight));
                continue;
            }
            let arrives_ns = connection.end(flight.from).in_order(own_ns);
            if std::mem::replace(&mut flight.arrives_ns, arrives_ns) != arrives_ns {
                settled.departed.push(Departed { flight: number, arrives_ns });
            }
            self.flights.insert(number, flight);
        }
        self.connections.retain(|_, connection| !connection.is_over());
        settled
    }

    /// Returns a segment's arrival time, ignoring earlier segments. It changes only if a fault that blocked it has
    /// ended.
    fn own_arrival(&mut self, now_ns: u64, flight: &Flight) -> u64 {
        let Flight { from, to, arrives_ns, is_held_by_hand, .. } = *flight;
        let stays = if flight.is_held() {
            is_held_by_hand || self.rules.clog(from, to, flight.message.kind())
        } else {
            arrives_ns <= now_ns + self.latency.high_ns.max(1) || self.rules.delays(from, to)
        };
        if stays { arrives_ns } else { now_ns + self.latency_stream.within(self.latency).max(1) }
    }

    /// Returns the number of connections in use.
    pub fn connections(&self) -> usize {
        self.connections.len()
    }
}
