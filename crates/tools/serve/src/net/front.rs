//! The listeners of a stand-in. Each one leads to all servers, as a TCP load balancer with health checks does.
//!
//! A new connection goes to the next server that responds and has a leader, and stays there. If there is none, it goes to
//! a server that may recover. If all servers are down, the connection is closed.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use sim::scenario::Node;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use super::addresses::reserve;
use super::connection::Acceptor;
use super::ports::{BACKLOG, RETRY};
#[cfg(unix)]
use super::unix;
use crate::driver::{ListenerState, Remote, ServerState};
use crate::notice::{self, Kind};
use crate::options::{Address, Error};

/// A listening socket.
pub(crate) enum Listener {
    Tcp(TcpListener),
    #[cfg(unix)]
    Unix(unix::Listener),
}

impl Listener {
    /// Starts to listen. Returns the address too, with the chosen port in place of port 0.
    pub(crate) fn bind(address: &Address) -> Result<(Listener, Address), Error> {
        let bind = || match address {
            Address::Tcp(address) => {
                let listener = reserve(*address)?.listen(BACKLOG)?;
                let bound = Address::Tcp(listener.local_addr()?);
                Ok((Listener::Tcp(listener), bound))
            }
            #[cfg(unix)]
            Address::Unix(path) => {
                Ok((Listener::Unix(unix::Listener::bind(path)?), address.clone()))
            }
            #[cfg(not(unix))]
            Address::Unix(_) => Err(io::ErrorKind::Unsupported.into()),
        };
        bind().map_err(|error| Error::Listen { address: address.clone(), error })
    }

    async fn accept(&self) -> io::Result<(TcpStream, Remote)> {
        match self {
            Listener::Tcp(listener) => {
                let (stream, from) = listener.accept().await?;
                Ok((stream, Remote::Tcp(from)))
            }
            #[cfg(unix)]
            Listener::Unix(listener) => Ok((listener.accept().await?, Remote::Unix)),
        }
    }
}

/// Distributes connections among the servers.
#[derive(Clone)]
pub(super) struct Balancer {
    pub(super) servers: Arc<[watch::Receiver<ServerState>]>,
    /// The index of the server whose turn it is.
    pub(super) next: Arc<AtomicUsize>,
    pub(super) acceptor: Acceptor,
}

impl Balancer {
    /// Accepts connections until the run ends.
    pub(super) async fn run(self, listener: Listener) {
        loop {
            match listener.accept().await {
                Ok((stream, from)) => {
                    if let Some(index) = self.choose() {
                        self.acceptor.serve(Node::at(index), &self.servers[index], stream, from);
                    }
                }
                Err(error) => {
                    notice::print_limited(
                        Kind::NotAccepted,
                        &format!("cannot accept a connection: {error}"),
                    );
                    tokio::time::sleep(RETRY).await;
                }
            }
        }
    }

    fn choose(&self) -> Option<usize> {
        let (first, count) = (self.next.load(Ordering::Relaxed), self.servers.len());
        let rank = |index: &usize| {
            let server = *self.servers[*index].borrow();
            (server.listener != ListenerState::Open, !server.has_leader)
        };
        let in_turn = (first..first + count).map(|index| index % count);
        let listening =
            in_turn.filter(|index| !self.servers[*index].borrow().refuses_connections());
        let chosen = listening.min_by_key(rank)?;
        self.next.store(chosen + 1, Ordering::Relaxed);
        Some(chosen)
    }
}
