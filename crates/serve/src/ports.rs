//! The ports of the servers: each behaves as that of a real machine in the same state.
//!
//! | server | port |
//! |---|---|
//! | serves | answers |
//! | starts, waits for a majority, is paused | takes connections and answers nothing until that is over |
//! | of ZooKeeper, has no leader | closes connections, and each new one after its first frame |
//! | has no power | the same; when the machine is back, connections of before are reset |
//! | was killed or has stopped | closes connections and refuses new ones |
//!
//! Another program may take the port of a server that is down. That is reported, and the port is tried until it is free.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use sim::console::Answer;
use sim::scenario::{ClusterSpec, Context, Node};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::watch;

use crate::addresses::reserve;
use crate::connection::{self, Client};
use crate::guard::Guard;
use crate::hand;
use crate::host::{Host, Over};
use crate::limit::Limit;
use crate::notice::{self, Kind};
use crate::peers::Shared;
use crate::presence::{Door, Presence};
use crate::terminal::warn;
use crate::zookeeper::Traffic;

const BACKLOG: u32 = 4096;
/// Linux refuses connections to a port that is bound and does not listen, so the port of a server that is down can stay
/// reserved. macOS would leave them unanswered.
const KEEPS_PORTS: bool = cfg!(target_os = "linux");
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
    pub(crate) limit: Limit,
    pub(crate) guard: Guard,
    /// The client that the port is for, if it has a name.
    pub(crate) name: Option<String>,
    /// Where that client reaches each server.
    pub(crate) addresses: Arc<[(Node, SocketAddr)]>,
    /// The cluster, as its lines are read.
    pub(crate) context: Context,
    pub(crate) cluster: Arc<ClusterSpec>,
}

/// The state of a server that its port has last followed.
pub(crate) struct Shown {
    pub(crate) presence: Presence,
    /// Why the port is closed although its server runs.
    pub(crate) failure: Option<String>,
}

/// How far each port has followed its server.
#[derive(Clone)]
pub(crate) struct Doors(pub(crate) Vec<(watch::Receiver<Presence>, watch::Receiver<Shown>)>);

impl Doors {
    /// Waits until every port is as its server is now.
    pub(crate) async fn settle(&self) {
        for (server, port) in &self.0 {
            let wanted = *server.borrow();
            let is_settled = |shown: &Shown| [wanted, *server.borrow()].contains(&shown.presence);
            // A port that is gone follows nobody.
            let _ = port.clone().wait_for(is_settled).await;
        }
    }

    /// Enters a line and waits for the ports. A line that starts a server whose port is taken is not done.
    pub(crate) async fn enter(&self, host: &Host, line: String) -> Result<Answer, Over> {
        let before = self.failures();
        let answer = host.enter(line).await?;
        self.settle().await;
        let failure = self.failures().into_iter().find(|failure| !before.contains(failure));
        Ok(failure.map_or(answer, |failure| hand::refused(&failure)))
    }

    fn failures(&self) -> Vec<String> {
        self.0.iter().filter_map(|(_, port)| port.borrow().failure.clone()).collect()
    }
}

/// The port of one server.
pub(crate) struct Port {
    pub(crate) node: Node,
    pub(crate) address: SocketAddr,
    pub(crate) server: watch::Receiver<Presence>,
    pub(crate) shown: watch::Sender<Shown>,
    pub(crate) common: Common,
}

impl Port {
    /// Follows the server until the run is over.
    pub(crate) async fn run(mut self, reserved: TcpSocket) -> Result<(), watch::error::RecvError> {
        let mut reserved = Some(reserved);
        loop {
            let presence = *self.server.borrow_and_update();
            if presence.door == Door::Closed {
                let kept = || reserved.take().or_else(|| reserve(self.address).ok());
                reserved = KEEPS_PORTS.then(kept).flatten();
                self.shown.send_replace(Shown { presence, failure: None });
                self.server.changed().await?;
                continue;
            }
            let socket = reserved.take().map_or_else(|| reserve(self.address), Ok);
            match socket.and_then(|socket| socket.listen(BACKLOG)) {
                Ok(listener) => self.listen(&listener).await?,
                Err(error) => self.wait_for_port(presence, &error).await,
            }
        }
    }

    async fn wait_for_port(&self, presence: Presence, error: &io::Error) {
        let Port { node, address, .. } = self;
        let failure = format!(
            "{node} runs but cannot listen on {address}: {error}; it will when the port is free"
        );
        if self.shown.borrow().failure.is_none() {
            warn(&failure);
        }
        self.shown.send_replace(Shown { presence, failure: Some(failure) });
        tokio::time::sleep(RETRY).await;
    }

    /// Takes connections for as long as the port is open.
    async fn listen(&mut self, listener: &TcpListener) -> Result<(), watch::error::RecvError> {
        if self.shown.borrow().failure.is_some() {
            warn(format_args!("{} listens on {} again", self.node, self.address));
        }
        loop {
            let presence = *self.server.borrow_and_update();
            if presence.door == Door::Closed {
                return Ok(());
            }
            self.shown.send_replace(Shown { presence, failure: None });
            tokio::select! {
                changed = self.server.changed() => changed?,
                accepted = listener.accept() => match accepted {
                    Ok((stream, from)) => self.connect(stream, from),
                    Err(error) => {
                        let text = format!("{} cannot accept a connection: {error}", self.node);
                        notice::print_limited(Kind::NotAccepted, &text);
                        tokio::time::sleep(RETRY).await;
                    }
                },
            }
        }
    }

    fn connect(&self, stream: TcpStream, from: SocketAddr) {
        let permit = match self.common.limit.admit() {
            Ok(permit) => permit,
            Err(why) => {
                let text = format!("{} refused a connection from {from}: {why}", self.node);
                return notice::print_limited(Kind::TooManyConnections, &text);
            }
        };
        let client = Client::new(self.common.clone(), self.node, self.server.clone(), from);
        tokio::spawn(async move {
            // A connection that breaks concerns its client alone.
            let _ = connection::run(client, stream).await;
            drop(permit);
        });
    }
}
