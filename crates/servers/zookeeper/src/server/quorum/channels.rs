//! Election connections. Each pair of servers has one, dialed by the server with the higher ID.
//!
//! A server with a lower ID dials, sends `HELLO` and disconnects, and the peer then dials back. Each peer has a single
//! slot for the outgoing message, and a new connection resends the last message. Established election connections have
//! no timeout, and losing one never ends a role.
//!
//! Source: release-3.8, `QuorumCnxManager.java`.

use ordered::Map;

use super::{Body, Bug, Io, Link, Notification, Peer, Port, Segment, ServerId};

/// The election connections, by peer.
#[derive(Debug, Clone, Default)]
pub(super) struct Channels(Map<ServerId, Channel>);

#[derive(Debug, Clone, Default)]
struct Channel {
    link: Option<Link>,
    /// The outgoing dial and its deadline.
    dial: Option<(Link, i64)>,
    /// An accepted connection that has not sent `HELLO` yet.
    accepted: Option<Link>,
    /// The newest message.
    message: Option<Notification>,
    is_sent: bool,
}

impl Channels {
    pub(super) fn due_ms(&self) -> i64 {
        let dials = self.0.values().filter_map(|channel| channel.dial);
        dials.map(|(_, deadline_ms)| deadline_ms).min().unwrap_or(i64::MAX)
    }
}

impl Peer {
    /// Sends a notification as soon as there is a connection.
    pub(super) fn notify(&mut self, to: ServerId, notification: Notification, io: &mut Io<'_>) {
        let channel = self.channels.0.get_or_default(to);
        (channel.message, channel.is_sent) = (Some(notification), false);
        if channel.link.is_none() {
            self.connect(to, io);
        }
        self.flush(io);
    }

    fn connect(&mut self, to: ServerId, io: &mut Io<'_>) {
        if self.channels.0.get_or_default(to).dial.is_none() {
            let deadline_ms = self.now_ms() + self.config.dial_timeout_ms.max(1);
            let link = self.dial(to, Port::Election, io);
            self.channels.0.get_or_default(to).dial = Some((link, deadline_ms));
        }
    }

    /// Sends pending notifications on the established connections.
    fn flush(&mut self, io: &mut Io<'_>) {
        if self.has(Bug::DialHoldsUpVotes) && self.channels.due_ms() != i64::MAX {
            return;
        }
        let mut ready = Vec::new();
        for (to, channel) in self.channels.0.iter_mut().filter(|(_, channel)| !channel.is_sent) {
            if let (Some(link), Some(message)) = (channel.link, &channel.message) {
                ready.push((*to, link, Body::Notification(message.clone())));
                channel.is_sent = true;
            }
        }
        for (to, link, body) in ready {
            self.say(to, link, body, io);
        }
    }

    fn say(&mut self, to: ServerId, link: Link, body: Body, io: &mut Io<'_>) {
        self.send(to, Segment { link, port: Port::Election, body }, io);
    }

    pub(super) fn on_channel(&mut self, from: ServerId, segment: Segment, io: &mut Io<'_>) {
        let (link, channel) = (segment.link, self.channels.0.get_or_default(from));
        let is_dialled = channel.dial.is_some_and(|(dialled, _)| dialled == link);
        match segment.body {
            Body::Connect => {
                let earlier = channel.accepted.replace(link);
                self.close(from, earlier, io);
                self.say(from, link, Body::Accept, io);
            }
            Body::Accept if is_dialled => {
                channel.dial = None;
                self.say(from, link, Body::Hello, io);
                self.keep_or_close(from, link, self.id > from, io);
            }
            Body::Hello if channel.accepted == Some(link) => {
                channel.accepted = None;
                self.keep_or_close(from, link, from > self.id, io);
                if from < self.id {
                    // The peer would not have dialed if the existing connection were still alive.
                    let stale = self.channels.0.get_or_default(from).link.take();
                    self.close(from, stale, io);
                    self.connect(from, io);
                }
            }
            Body::Notification(notification) if channel.link == Some(link) => {
                self.on_notification(from, &notification, io);
            }
            Body::Refuse | Body::Close | Body::Reset => channel.forget(link),
            Body::Accept | Body::Hello | Body::Notification(_) | Body::Packet(_) => {
                channel.forget(link);
                self.reject(from, &segment, io);
            }
        }
        self.flush(io);
    }

    fn keep_or_close(&mut self, peer: ServerId, link: Link, keeps: bool, io: &mut Io<'_>) {
        let channel = self.channels.0.get_or_default(peer);
        let closed = if keeps { channel.link.replace(link) } else { Some(link) };
        channel.is_sent &= !keeps;
        self.close(peer, closed, io);
    }

    fn close(&mut self, peer: ServerId, link: Option<Link>, io: &mut Io<'_>) {
        if let Some(link) = link {
            self.say(peer, link, Body::Close, io);
        }
    }

    pub(super) fn give_up_dials(&mut self, io: &mut Io<'_>) {
        let now_ms = self.now_ms();
        let late = self.channels.0.iter_mut().filter_map(|(peer, channel)| {
            Some((*peer, channel.dial.take_if(|(_, deadline_ms)| *deadline_ms <= now_ms)?.0))
        });
        for (peer, link) in late.collect::<Vec<_>>() {
            self.close(peer, Some(link), io);
        }
        self.flush(io);
    }

    /// Closes all connections and discards pending notifications.
    pub(super) fn close_channels(&mut self, io: &mut Io<'_>) {
        let Channels(channels) = std::mem::take(&mut self.channels);
        for (peer, channel) in &channels {
            for link in [channel.link, channel.accepted, channel.dial.map(|(link, _)| link)] {
                self.close(*peer, link, io);
            }
        }
    }
}

impl Channel {
    fn forget(&mut self, link: Link) {
        self.link.take_if(|known| *known == link);
        self.accepted.take_if(|known| *known == link);
        self.dial.take_if(|(known, _)| *known == link);
    }
}
