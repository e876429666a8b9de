//! An external client, as the protocol modules see it: its connection, its server and a handle to the simulation.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use sim::scenario::{ClusterSpec, Context, Node};
use tokio::io::Interest;
use tokio::net::TcpStream;
use tokio::sync::watch;

use crate::advertised::Advertised;
use crate::backlog::Backlog;
use crate::driver::{ConnectionInfo, Driver, Remote, ServerState, Shared};
use crate::http::Guard;
use crate::notice::{self, Kind};
use crate::options::Http2;

/// Interval for checking whether the client has closed a waiting connection that has unread bytes.
const CLOSE_CHECK: Duration = Duration::from_millis(200);

/// State shared by all connections on a port.
#[derive(Clone)]
pub(crate) struct PortContext {
    pub(crate) driver: Driver,
    pub(crate) guard: Guard,
    /// The named client that uses this port, if any.
    pub(crate) name: Option<String>,
    /// Each server's address for that client. Empty for a stand-in.
    pub(crate) addresses: Arc<[(Node, SocketAddr)]>,
    /// What the member lists of a stand-in show.
    pub(crate) advertised: Option<Arc<Advertised>>,
    /// The context for parsing scenario commands.
    pub(crate) context: Context,
    pub(crate) cluster: Arc<ClusterSpec>,
    pub(crate) http2: Http2,
    /// Whether the port serves only metrics and health checks.
    pub(crate) is_for_metrics: bool,
}

/// The external client on a connection.
#[derive(Clone)]
pub(crate) struct Client {
    pub(crate) number: u32,
    pub(crate) node: Node,
    pub(crate) port: PortContext,
    pub(crate) server: watch::Receiver<ServerState>,
    pub(crate) address: Remote,
    /// The etcd auth token of the current call. Empty if the call has none.
    pub(crate) token: String,
    /// The user that the client's certificate names, under `--client-cert-auth`.
    pub(crate) common_name: Option<String>,
    pub(crate) backlog: Backlog,
    /// How long the current call may have waited in the connection. Its first request takes this.
    pub(crate) held: Shared<Duration>,
    _open: Arc<Open>,
}

impl Client {
    pub(crate) fn new(
        port: PortContext,
        node: Node,
        server: watch::Receiver<ServerState>,
        address: Remote,
    ) -> Client {
        let number = port.driver.new_client();
        port.driver
            .connections
            .lock()
            .insert(number, ConnectionInfo { name: port.name.clone(), node, address });
        let open = Arc::new(Open(port.driver.clone(), number));
        Client {
            number,
            node,
            port,
            server,
            address,
            token: String::new(),
            common_name: None,
            backlog: Backlog::default(),
            held: Shared::default(),
            _open: open,
        }
    }

    pub(crate) fn signed(&self, token: String) -> Client {
        Client { token, ..self.clone() }
    }

    /// Returns the client for the call that the server has just read, if a fault has held that call.
    pub(crate) fn if_held(&self) -> Option<Client> {
        self.backlog.begin_call().map(|held| self.held_for(held))
    }

    /// Waits for the message of a call. Returns it with the client for that call, which a fault may have held meanwhile.
    pub(crate) async fn receive<T>(
        self: &Arc<Self>,
        message: impl Future<Output = T>,
    ) -> (T, Arc<Client>) {
        let before = self.backlog.silence();
        let message = message.await;
        let held = self.backlog.silence().saturating_sub(before);
        (message, if held.is_zero() { Arc::clone(self) } else { Arc::new(self.held_for(held)) })
    }

    fn held_for(&self, held: Duration) -> Client {
        let client = Client { held: Shared::default(), ..self.clone() };
        *client.held.lock() = *self.held.lock() + held;
        client
    }

    /// Returns the client after its TLS handshake. Like etcd, the server then accepts any host name, because a browser
    /// compares the name with the certificate.
    pub(crate) fn over_tls(&self, common_name: Option<String>) -> Client {
        let port = PortContext { guard: Guard::new(&["*".to_owned()]), ..self.port.clone() };
        Client { port, common_name, ..self.clone() }
    }

    /// Returns whether the first bytes start a TLS handshake, and prints a warning if they do.
    pub(crate) fn attempts_tls(&self, first: &[u8]) -> bool {
        let is_tls = first.starts_with(&[0x16, 0x03]);
        if is_tls {
            let Client { node, address, .. } = self;
            let text = format!(
                "the client at {address} attempted TLS with {node}; this port does not serve it, so connect without TLS"
            );
            notice::print_limited(Kind::Tls, &text);
        }
        is_tls
    }
}

/// Closes the client in the simulation once its connection and all its calls have ended.
struct Open(Driver, u32);

impl Drop for Open {
    fn drop(&mut self) {
        let Open(driver, number) = self;
        driver.connections.lock().remove(number);
        driver.close(*number);
    }
}

/// Awaits `wanted` for a connection that cannot reach its server yet. Returns `None` if the client closes the
/// connection first. On a real network that connection would never have been established, so the server must not
/// receive its bytes later.
pub(crate) async fn unless_abandoned<T>(
    stream: &TcpStream,
    wanted: impl Future<Output = T>,
) -> Option<T> {
    let abandoned = || async {
        while stream.ready(Interest::READABLE).await.is_ok_and(|ready| !ready.is_read_closed()) {
            tokio::time::sleep(CLOSE_CHECK).await;
        }
    };
    let found = tokio::select! {
        () = abandoned() => return None,
        found = wanted => found,
    };
    // The client may have closed the connection since the last check.
    tokio::select! {
        biased;
        () = abandoned() => None,
        () = std::future::ready(()) => Some(found),
    }
}
