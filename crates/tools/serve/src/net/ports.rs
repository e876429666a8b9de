//! Makes each server's port behave like the port of a real machine in the same state.
//!
//! | server state | port behavior |
//! |---|---|
//! | serving | responds |
//! | starting, waiting for a majority, or paused | accepts connections and responds only once it is serving |
//! | ZooKeeper without a leader | closes open connections, and closes new ones after their first frame |
//! | powered off | does not respond; resets the old connections when power returns |
//! | draining | finishes open requests, and refuses new connections |
//! | killed or stopped | closes open connections and refuses new ones |
//!
//! Another program may take the port while the server is down. The port then prints a warning and retries until it can
//! listen again.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use sim::scenario::Node;
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;

use super::addresses::reserve;
use super::connection::Acceptor;
use crate::driver::{Remote, ServerState};
use crate::notice::{self, Kind};
use crate::terminal::warn;

pub(super) const BACKLOG: u32 = 4096;
/// Linux refuses connections to a port that is bound but not listening, so a stopped server can keep its port reserved.
/// On macOS those connections would hang.
const KEEPS_PORTS: bool = cfg!(target_os = "linux");
/// Delay before retrying a failed listen or accept.
pub(crate) const RETRY: Duration = Duration::from_millis(200);

/// The server state that a port has last applied.
pub(crate) struct PortState {
    pub(crate) state: ServerState,
    /// Why the port is closed although its server runs.
    pub(crate) failure: Option<String>,
}

/// For each port, its server's current state and the state that the port has applied.
#[derive(Clone)]
pub(crate) struct Ports(pub(crate) Vec<(watch::Receiver<ServerState>, watch::Receiver<PortState>)>);

impl Ports {
    /// Waits until every port has applied its server's current state.
    pub(crate) async fn settle(&self) {
        for (server, port) in &self.0 {
            let wanted = *server.borrow();
            let is_settled =
                |applied: &PortState| [wanted, *server.borrow()].contains(&applied.state);
            // An error means that the port's task has ended, so there is nothing to wait for.
            let _ = port.clone().wait_for(is_settled).await;
        }
    }

    /// Returns an error message for each port that is closed although its server runs.
    pub(crate) fn failures(&self) -> Vec<String> {
        self.0.iter().filter_map(|(_, port)| port.borrow().failure.clone()).collect()
    }
}

/// The port of one server.
pub(crate) struct Port {
    pub(crate) node: Node,
    pub(crate) address: SocketAddr,
    pub(crate) server: watch::Receiver<ServerState>,
    pub(crate) applied: watch::Sender<PortState>,
    pub(crate) acceptor: Acceptor,
}

impl Port {
    /// Opens and closes the port as the server's state changes, until the run ends.
    pub(crate) async fn run(mut self, reserved: TcpSocket) -> Result<(), watch::error::RecvError> {
        let mut reserved = Some(reserved);
        loop {
            let state = *self.server.borrow_and_update();
            if state.refuses_connections() {
                let kept = || reserved.take().or_else(|| reserve(self.address).ok());
                reserved = KEEPS_PORTS.then(kept).flatten();
                self.applied.send_replace(PortState { state, failure: None });
                self.server.changed().await?;
                continue;
            }
            let socket = reserved.take().map_or_else(|| reserve(self.address), Ok);
            match socket.and_then(|socket| socket.listen(BACKLOG)) {
                Ok(listener) => self.listen(&listener).await?,
                Err(error) => self.wait_for_port(state, &error).await,
            }
        }
    }

    async fn wait_for_port(&self, state: ServerState, error: &io::Error) {
        let Port { node, address, .. } = self;
        let failure = format!(
            "{node} is running but cannot listen on {address}: {error}; retrying until the port is free"
        );
        if self.applied.borrow().failure.is_none() {
            warn(&failure);
        }
        self.applied.send_replace(PortState { state, failure: Some(failure) });
        tokio::time::sleep(RETRY).await;
    }

    /// Accepts connections until the server stops.
    async fn listen(&mut self, listener: &TcpListener) -> Result<(), watch::error::RecvError> {
        if self.applied.borrow().failure.is_some() {
            warn(format_args!("{} is listening on {} again", self.node, self.address));
        }
        loop {
            let state = *self.server.borrow_and_update();
            if state.refuses_connections() {
                return Ok(());
            }
            self.applied.send_replace(PortState { state, failure: None });
            tokio::select! {
                changed = self.server.changed() => changed?,
                accepted = listener.accept() => match accepted {
                    Ok((stream, from)) => self.acceptor.serve(self.node, &self.server, stream, Remote::Tcp(from)),
                    Err(error) => {
                        let text = format!("{} cannot accept a connection: {error}", self.node);
                        notice::print_limited(Kind::NotAccepted, &text);
                        tokio::time::sleep(RETRY).await;
                    }
                },
            }
        }
    }
}
