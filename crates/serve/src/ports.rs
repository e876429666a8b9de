//! The ports of the servers: each behaves as that of a real machine in the same state.
//!
//! | server | port |
//! |---|---|
//! | serves | answers |
//! | starts, waits for a majority, is paused | takes connections and answers nothing until that is over |
//! | of ZooKeeper, has no leader | closes connections, and each new one after its first frame |
//! | has no power | the same; when the machine is back, connections of before are reset |
//! | was killed or has stopped | closes connections and refuses new ones |

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use sim::scenario::{Context, Node};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{Semaphore, watch};

use crate::addresses::reserve;
use crate::connection::{self, Client};
use crate::host::Host;
use crate::peers::Shared;
use crate::presence::{Door, Presence};
use crate::zookeeper::Traffic;

/// Connections of all servers together; further ones are closed at once.
pub(crate) const CONNECTIONS_MAX: usize = 1000;
const BACKLOG: u32 = 1024;
/// A port that another program took while its server was down is tried again after so long.
pub(crate) const RETRY: Duration = Duration::from_millis(200);

/// What is spoken on the ports.
#[derive(Clone)]
pub(crate) enum Protocol {
    Etcd,
    Zookeeper(Shared<Traffic>),
}

/// What the connections of a port have in common.
#[derive(Clone)]
pub(crate) struct Common {
    pub(crate) host: Host,
    pub(crate) protocol: Protocol,
    pub(crate) connections: Arc<Semaphore>,
    /// The client that the port is for, if it has a name.
    pub(crate) name: Option<String>,
    /// Where that client reaches each server.
    pub(crate) addresses: Arc<[(Node, SocketAddr)]>,
    /// The cluster, as its lines are read.
    pub(crate) context: Context,
}

/// How far each port has followed its server.
#[derive(Clone)]
pub(crate) struct Doors(pub(crate) Vec<(watch::Receiver<Presence>, watch::Receiver<Presence>)>);

impl Doors {
    /// Waits until every port is as its server is now.
    pub(crate) async fn settle(&self) {
        for (server, port) in &self.0 {
            let wanted = *server.borrow();
            let mut port = port.clone();
            // A port that is gone follows nobody.
            let _ = port.wait_for(|shown| *shown == wanted || *shown == *server.borrow()).await;
        }
    }
}

/// The port of one server.
pub(crate) struct Port {
    pub(crate) node: Node,
    pub(crate) address: SocketAddr,
    pub(crate) server: watch::Receiver<Presence>,
    pub(crate) shown: watch::Sender<Presence>,
    pub(crate) common: Common,
}

impl Port {
    /// Follows the server until the run is over.
    pub(crate) async fn run(mut self, mut reserved: TcpSocket) {
        loop {
            let now = *self.server.borrow_and_update();
            if now.door == Door::Closed {
                self.shown.send_replace(now);
                if self.server.changed().await.is_err() {
                    return;
                }
                continue;
            }
            let Ok(listener) = reserved.listen(BACKLOG) else { return };
            if self.listen(&listener).await.is_err() {
                return;
            }
            drop(listener);
            reserved = self.reserve_again().await;
        }
    }

    /// Takes connections for as long as the port is open.
    async fn listen(&mut self, listener: &TcpListener) -> Result<(), watch::error::RecvError> {
        loop {
            let now = *self.server.borrow_and_update();
            if now.door == Door::Closed {
                return Ok(());
            }
            self.shown.send_replace(now);
            tokio::select! {
                changed = self.server.changed() => changed?,
                accepted = listener.accept() => match accepted {
                    Ok((stream, from)) => self.connect(stream, from),
                    // There are no more file descriptors, for example.
                    Err(_) => tokio::time::sleep(RETRY).await,
                },
            }
        }
    }

    async fn reserve_again(&self) -> TcpSocket {
        loop {
            match reserve(self.address) {
                Ok(socket) => return socket,
                Err(_) => tokio::time::sleep(RETRY).await,
            }
        }
    }

    fn connect(&self, stream: TcpStream, from: SocketAddr) {
        let Ok(permit) = Arc::clone(&self.common.connections).try_acquire_owned() else { return };
        let (client, server) =
            (Client::new(self.common.clone(), self.node, from), self.server.clone());
        tokio::spawn(async move {
            // A connection that breaks concerns its client alone.
            let _ = connection::run(client, server, stream).await;
            drop(permit);
        });
    }
}
