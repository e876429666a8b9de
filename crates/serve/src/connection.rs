//! One connection, from its first byte to its end or that of its server's process.
//!
//! While the server is silent or the client is cut off, nobody polls the connection: not even a ping is answered, and
//! what either side has sent arrives afterwards, as TCP would deliver it.

use std::io;
use std::net::SocketAddr;
use std::ops::{Deref, DerefMut};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sim::client::ClientCuts;
use sim::scenario::Node;
use socket2::SockRef;
use tokio::io::Interest;
use tokio::net::TcpStream;
use tokio::sync::watch;

use crate::host::Host;
use crate::notice::{self, Kind};
use crate::peers::Peer;
use crate::ports::{Common, Protocol};
use crate::presence::{Door, Presence};

/// How often a connection that waits with unread bytes is looked at.
const LOOK: Duration = Duration::from_millis(200);

/// The program at the other end of a connection.
#[derive(Clone)]
pub(crate) struct Client {
    pub(crate) number: u32,
    pub(crate) node: Node,
    pub(crate) common: Common,
    pub(crate) server: watch::Receiver<Presence>,
    pub(crate) address: SocketAddr,
    /// etcd's token for the call that is being served; empty without one.
    pub(crate) token: String,
    _open: Arc<Open>,
}

impl Client {
    pub(crate) fn new(
        common: Common,
        node: Node,
        server: watch::Receiver<Presence>,
        address: SocketAddr,
    ) -> Client {
        let number = common.host.new_client();
        common.host.peers.lock().insert(number, Peer { name: common.name.clone(), node, address });
        let open = Arc::new(Open(common.host.clone(), number));
        Client { number, node, common, server, address, token: String::new(), _open: open }
    }

    pub(crate) fn signed(&self, token: String) -> Client {
        Client { token, ..self.clone() }
    }

    /// Whether the first bytes of the connection begin a TLS handshake, which is reported.
    pub(crate) fn attempts_tls(&self, first: &[u8]) -> bool {
        let is_tls = first.starts_with(&[0x16, 0x03]);
        if is_tls {
            let Client { node, address, .. } = self;
            let text = format!(
                "the client at {address} attempted TLS with {node}; the servers do not support it, so connect without TLS"
            );
            notice::print_limited(Kind::Tls, &text);
        }
        is_tls
    }
}

/// Tells the world that a client is gone, when its connection and all its calls have ended.
struct Open(Host, u32);

impl Drop for Open {
    fn drop(&mut self) {
        let Open(host, number) = self;
        host.peers.lock().remove(number);
        host.close(*number);
    }
}

/// The way from a client to its server.
struct Route {
    client: Arc<Client>,
    server: watch::Receiver<Presence>,
    cuts: watch::Receiver<ClientCuts>,
}

/// A connection that is reset instead of closed if the flag is set by then.
struct Socket {
    stream: TcpStream,
    resets: Arc<AtomicBool>,
}

impl Drop for Socket {
    fn drop(&mut self) {
        if self.resets.load(Ordering::Relaxed) {
            let _ = SockRef::from(&self.stream).set_linger(Some(Duration::ZERO));
        }
    }
}

impl Deref for Socket {
    type Target = TcpStream;

    fn deref(&self) -> &TcpStream {
        &self.stream
    }
}

impl DerefMut for Socket {
    fn deref_mut(&mut self) -> &mut TcpStream {
        &mut self.stream
    }
}

/// Serves a connection.
pub(crate) async fn run(client: Client, stream: TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let client = Arc::new(client);
    let (server, cuts) = (client.server.clone(), client.common.host.cuts.clone());
    let mut route = Route { client: Arc::clone(&client), server, cuts };
    let Some(boot) = route.opens(&stream).await else { return Ok(()) };
    let resets = Arc::new(AtomicBool::new(false));
    let mut socket = Socket { stream, resets: Arc::clone(&resets) };
    let talk = async move {
        if let Protocol::Zookeeper(traffic) = &client.common.protocol {
            return crate::zookeeper::serve(&client, traffic, &mut socket).await;
        }
        let mut first = [0; 2];
        if socket.peek(&mut first).await.is_ok() && !client.attempts_tls(&first) {
            crate::http::serve(&client, Pin::new(socket)).await;
        }
    };
    route.carry(boot, &resets, talk).await;
    Ok(())
}

impl Route {
    /// The server, unless the client is cut off from it.
    fn now(&mut self) -> Option<Presence> {
        let Client { number, node, common, .. } = &*self.client;
        let server = *self.server.borrow_and_update();
        let is_cut =
            self.cuts.borrow_and_update().is_cut(Some(*number), common.name.as_deref(), *node);
        (!is_cut).then_some(server)
    }

    /// `None` when the run is over.
    async fn changed(&mut self) -> Option<()> {
        tokio::select! {
            changed = self.server.changed() => changed.ok(),
            changed = self.cuts.changed() => changed.ok(),
        }
    }

    /// Waits until a process takes the connection, and gives which start of the server that is.
    async fn opens(&mut self, stream: &TcpStream) -> Option<u32> {
        loop {
            match self.now() {
                Some(Presence { door: Door::Open, boot, .. }) => return Some(boot),
                Some(Presence { door: Door::Closed, .. }) => return None,
                Some(Presence { has_power: true, .. }) => self.changed().await?,
                Some(_) | None => unless_abandoned(stream, self.changed()).await??,
            }
        }
    }

    /// Lets the two talk whenever they can.
    async fn carry(&mut self, boot: u32, resets: &AtomicBool, talk: impl Future<Output = ()>) {
        let mut talk = std::pin::pin!(talk);
        let mut was_reachable = true;
        loop {
            let now = self.now();
            if now.is_some_and(|now| now.door == Door::Closed || now.boot != boot) {
                // A machine that was away knows nothing of this connection, and resets it.
                return resets.store(!was_reachable, Ordering::Relaxed);
            }
            was_reachable = now.is_some_and(|now| now.has_power);
            tokio::select! {
                biased;
                changed = self.changed() => if changed.is_none() { return },
                () = &mut talk, if now.is_some_and(|now| now.door == Door::Open) => return,
            }
        }
    }
}

/// Waits for something on behalf of a connection that cannot reach its server yet; `None` if the client gives up first.
/// On a real network that connection was never made, so the server must not get its bytes later.
pub(crate) async fn unless_abandoned<T>(
    stream: &TcpStream,
    wanted: impl Future<Output = T>,
) -> Option<T> {
    let abandoned = || async {
        while stream.ready(Interest::READABLE).await.is_ok_and(|ready| !ready.is_read_closed()) {
            tokio::time::sleep(LOOK).await;
        }
    };
    let found = tokio::select! {
        () = abandoned() => return None,
        found = wanted => found,
    };
    // It may have given up since the last look.
    tokio::select! {
        biased;
        () = abandoned() => None,
        () = std::future::ready(()) => Some(found),
    }
}
