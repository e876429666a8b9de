//! Runs one client connection until it closes or its server process exits.
//!
//! While the server is unresponsive or the client is isolated, the connection is not polled, so even pings get no
//! response. Data sent in the meantime arrives afterwards, as it would over TCP.
//!
//! A response that an etcd server sent just before a pause is still written. The simulation counts it as delivered, so
//! neither a report nor a recording would show that the client had waited for it.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sim::client::ClientCuts;
use sim::scenario::Node;
use socket2::SockRef;
use tokio::net::TcpStream;
use tokio::sync::watch;

use super::handshake;
use crate::client::{Client, PortContext, unless_abandoned};
use crate::driver::{Driver, ListenerState, Remote, ServerState, Shared};
use crate::limit::Limit;
use crate::notice::{self, Kind};
use crate::options::Transport;
use crate::zookeeper::Traffic;

/// Scheduler turns for a response to pass through the tasks of its call and its connection, with some to spare.
const FLUSH_TURNS: usize = 8;

/// The wire protocol of the ports.
#[derive(Clone)]
pub(crate) enum Protocol {
    Etcd(Transport),
    Zookeeper(Shared<Traffic>),
}

/// What a listener needs to serve the connections that it accepts.
#[derive(Clone)]
pub(crate) struct Acceptor {
    pub(crate) protocol: Protocol,
    pub(crate) limit: Limit,
    pub(crate) context: PortContext,
}

impl Acceptor {
    /// Serves a connection to a server in its own task, or closes it if too many are open.
    pub(crate) fn serve(
        &self,
        node: Node,
        server: &watch::Receiver<ServerState>,
        stream: TcpStream,
        from: Remote,
    ) {
        let permit = match self.limit.admit() {
            Ok(permit) => permit,
            Err(why) => {
                let text = format!("{node} refused a connection from {from}: {why}");
                return notice::print_limited(Kind::TooManyConnections, &text);
            }
        };
        // The option fails on a Unix socket, which does not delay small writes anyway.
        let _ = stream.set_nodelay(true);
        let client = Client::new(self.context.clone(), node, server.clone(), from);
        let protocol = self.protocol.clone();
        tokio::spawn(async move {
            run(client, protocol, stream).await;
            drop(permit);
        });
    }
}

/// Tracks whether a client can reach its server.
struct Route {
    client: Arc<Client>,
    server: watch::Receiver<ServerState>,
    cuts: watch::Receiver<ClientCuts>,
}

/// A socket that sends a TCP reset on drop if `resets` is set.
pub(super) struct Socket {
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
async fn run(client: Client, protocol: Protocol, stream: TcpStream) {
    let client = Arc::new(client);
    let (server, cuts) = (client.server.clone(), client.port.driver.cuts.clone());
    let mut route = Route { client: Arc::clone(&client), server, cuts };
    if !is_open(route.now()) {
        client.backlog.begin_silence();
    }
    let Some(boot) = route.opens(&stream).await else { return };
    client.backlog.end_silence();
    client.backlog.note_handshake();
    let resets = Arc::new(AtomicBool::new(false));
    let mut socket = Socket { stream, resets: Arc::clone(&resets) };
    let talk = async move {
        match &protocol {
            Protocol::Etcd(transport) => handshake::serve(&client, transport, socket).await,
            Protocol::Zookeeper(traffic) => {
                crate::zookeeper::serve(&client, traffic, &mut socket).await;
            }
        }
    };
    route.carry(boot, &resets, talk).await;
}

/// Waits until the responses that the simulation has delivered have had their turn to be written.
async fn flushed(driver: &Driver) {
    driver.wait_for_deliveries();
    for _ in 0..FLUSH_TURNS {
        tokio::task::yield_now().await;
    }
}

fn is_open(server: Option<ServerState>) -> bool {
    server.is_some_and(|server| server.listener == ListenerState::Open)
}

impl Route {
    /// Returns the server's state, or `None` if the client is isolated from the server.
    fn now(&mut self) -> Option<ServerState> {
        let Client { number, node, port, .. } = &*self.client;
        let server = *self.server.borrow_and_update();
        let is_cut =
            self.cuts.borrow_and_update().is_cut(Some(*number), port.name.as_deref(), *node);
        (!is_cut).then_some(server)
    }

    /// Waits for the server's state or the client's isolation to change. Returns `None` when the run has ended.
    async fn changed(&mut self) -> Option<()> {
        tokio::select! {
            changed = self.server.changed() => changed.ok(),
            changed = self.cuts.changed() => changed.ok(),
        }
    }

    /// Waits until a server process accepts the connection, and returns the server's boot count.
    async fn opens(&mut self, stream: &TcpStream) -> Option<u32> {
        let mut is_abandoned = false;
        loop {
            // A machine with power completes the TCP handshake, so its server later reads what the client has sent.
            let is_established = match self.now() {
                Some(ServerState { listener: ListenerState::Open, boot, .. }) => return Some(boot),
                Some(ServerState { listener: ListenerState::Closed, .. }) => return None,
                state => state.is_some_and(|state| state.has_power),
            };
            if is_abandoned {
                is_established.then_some(())?;
                self.changed().await?;
            } else if let Some(changed) = unless_abandoned(stream, self.changed()).await {
                changed?;
            } else {
                self.client.port.driver.abandon_connection();
                is_abandoned = true;
                is_established.then_some(())?;
            }
        }
    }

    /// Polls `talk` whenever the server is reachable and responsive.
    async fn carry(&mut self, boot: u32, resets: &AtomicBool, talk: impl Future<Output = ()>) {
        let (mut talk, backlog) = (std::pin::pin!(talk), self.client.backlog.clone());
        let mut talk = std::future::poll_fn(|context| {
            let polled = talk.as_mut().poll(context);
            backlog.end_read();
            polled
        });
        let (mut was_reachable, driver) = (true, self.client.port.driver.clone());
        loop {
            let now = self.now();
            if now.is_some_and(|now| now.listener == ListenerState::Closed || now.boot != boot) {
                // A machine that was off or unreachable has no record of this connection, and resets it.
                return resets.store(!was_reachable, Ordering::Relaxed);
            }
            was_reachable = now.is_some_and(|now| now.has_power);
            if is_open(now) {
                backlog.end_silence();
            }
            let is_flushing =
                !is_open(now) && backlog.begin_silence() && was_reachable && backlog.has_calls();
            tokio::select! {
                biased;
                changed = self.changed() => if changed.is_none() { return },
                () = &mut talk, if is_open(now) || is_flushing => return,
                () = flushed(&driver), if is_flushing => {}
            }
        }
    }
}
