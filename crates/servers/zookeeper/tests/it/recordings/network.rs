//! A network that reproduces the delays of a recording.
//!
//! A packet that appears in the recording arrives no earlier than it did there; any other packet arrives immediately.
//! Nothing is changed, added or reordered, so the recording decides races but never what a server sends.

use std::collections::{BTreeMap, VecDeque};

use zookeeper::server::quorum::{Body, Link, Port, Segment, ServerId};

use super::wire::{self, Sent, Sessions};

const NEVER: u64 = u64::MAX;

/// Sender and receiver.
type Route = (ServerId, ServerId);

#[derive(Default)]
pub(super) struct Network {
    /// The recorded arrival times of the messages that have not been sent yet.
    arrivals: BTreeMap<(Route, String), VecDeque<u64>>,
    /// Segments with their earliest times.
    on_their_way: BTreeMap<(Route, Link), VecDeque<(u64, Segment)>>,
    links: Vec<(Route, Link, Port)>,
    sessions: Sessions,
    /// One side of a split.
    pub(super) cut_off: Vec<ServerId>,
    pub(super) paused: Vec<ServerId>,
    pub(super) sent: Vec<Sent>,
}

impl Network {
    pub(super) fn paced_by(recorded: &[Sent]) -> Network {
        let mut network = Network::default();
        for (place, sent) in recorded.iter().enumerate().filter(|(_, sent)| !sent.is_vote()) {
            let at_ns = arrival_ns(&recorded[place..]);
            let key = ((sent.from, sent.to), sent.text.clone());
            network.arrivals.entry(key).or_default().push_back(at_ns);
        }
        network
    }

    pub(super) fn send(&mut self, now_ns: u64, (from, to): Route, segment: Segment) {
        let mut at_ns = now_ns;
        if let Some(text) = wire::text(&segment.body, &mut self.sessions) {
            let recorded = self.arrivals.get_mut(&((from, to), text.clone()));
            at_ns = recorded.and_then(VecDeque::pop_front).unwrap_or(now_ns).max(now_ns);
            self.sent.push(Sent { at_ns: now_ns, from, to, text });
        }
        if segment.body == Body::Connect {
            self.links.push(((from, to), segment.link, segment.port));
        }
        self.on_their_way
            .entry(((from, to), segment.link))
            .or_default()
            .push_back((at_ns, segment));
    }

    /// The system closes the sockets of a process that is killed.
    pub(super) fn close_all(&mut self, now_ns: u64, id: ServerId) {
        let own = self.links.extract_if(.., |((from, to), ..)| *from == id || *to == id);
        for ((from, to), link, port) in own.collect::<Vec<_>>() {
            let other = if from == id { to } else { from };
            self.on_their_way.remove(&((other, id), link));
            self.send(now_ns, (id, other), Segment { link, port, body: Body::Close });
        }
        self.paused.retain(|paused| *paused != id);
    }

    /// When the next segment arrives, and on which connection.
    pub(super) fn next(&self) -> Option<(u64, (Route, Link))> {
        let is_open = |(from, to): Route| {
            self.cut_off.contains(&from) == self.cut_off.contains(&to) && !self.paused.contains(&to)
        };
        let open = self.on_their_way.iter().filter(|((way, _), _)| is_open(*way));
        open.filter_map(|(key, queue)| Some((queue.front()?.0, *key))).min()
    }

    pub(super) fn take(&mut self, connection: (Route, Link)) -> Segment {
        self.on_their_way.get_mut(&connection).unwrap().pop_front().unwrap().1
    }
}

/// When a packet took effect, as far as what followed on its connection shows that.
fn arrival_ns(from_it_on: &[Sent]) -> u64 {
    let (sent, mut own) = (&from_it_on[0], wire::rest_of_connection(from_it_on));
    let acknowledges = |one: &Sent| one.name() == "ACK" && one.field("zxid") == sent.field("zxid");
    match sent.name() {
        // The follower was killed or cut off before it had logged this.
        "PROPOSAL" if !own.any(acknowledges) => NEVER,
        // A real leader takes a while from a quorum for NEWLEADER until it serves.
        "ACK" if sent.is_of_epoch() => {
            own.find(|one| one.name() == "UPTODATE").unwrap_or(sent).at_ns
        }
        _ => sent.at_ns,
    }
}
