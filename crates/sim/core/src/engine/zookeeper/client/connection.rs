//! Simulates the client library's side of a connection: the requests that it sends and the state that it keeps.

use std::collections::VecDeque;
use std::sync::Arc;

use ::zookeeper::request::{Read, Reply as ServerReply, Request, SetWatches};
use ::zookeeper::server::{ClientMessage, Connect, ConnectionId, Input};
use ::zookeeper::session::password_of;
use ::zookeeper::{Code, Zxid};
use bytes::Bytes;

use super::session::{Session, SessionMessage, Watched, WatchedKind};
use super::steps::CommandSteps;
use crate::base::ClientId;
use crate::engine;
use crate::engine::zookeeper::command::Command;

/// A client's ID, and its name if several clients share the ID.
pub type Client = (ClientId, Option<String>);

/// A client's connection.
#[derive(Clone, Debug)]
pub(super) struct Connection {
    pub(super) stream: u64,
    pub(super) client: Client,
    /// The session that the client resumed or created on this connection; 0 before that.
    pub(super) session: i64,
    /// The unanswered requests, in order.
    pub(super) asked: Vec<PendingRequest>,
    /// The commands queued behind the client's current command.
    pub(super) waiting: VecDeque<(u64, Arc<engine::Command>)>,
    /// The session state in the client library.
    pub(super) library: Session,
    pub(super) last_xid: i32,
    pub(super) timeout_ms: i32,
    pub(super) last_sent_ns: u64,
    /// The number of pings that the server has received.
    pub(super) pings: u64,
    /// The client has ended its session.
    pub(super) is_closing: bool,
}

#[derive(Clone, Debug)]
pub(super) struct PendingRequest {
    pub(super) xid: i32,
    pub(super) request: u64,
    /// The last request sent to the server.
    pub(super) last: Request,
    pub(super) steps: CommandSteps,
}

/// The xid for requests that the client library sends automatically. No caller waits for their responses.
pub(super) const OWN_XID: i32 = -8;

impl Connection {
    /// Accepts a command. zkCli sends nothing while a command is in progress. That only matters for a command with
    /// several requests, since a connection keeps requests in order. Workloads send without waiting, like applications.
    pub(super) fn take(
        &mut self,
        now_ns: u64,
        request: u64,
        command: Arc<engine::Command>,
    ) -> Option<Input> {
        let is_busy = || self.asked.iter().any(|one| one.steps.may_go_on());
        if self.client.0 == ClientId::CONSOLE && (!self.waiting.is_empty() || is_busy()) {
            self.waiting.push_back((request, command));
            return None;
        }
        self.begin(now_ns, request, command.zookeeper())
    }

    /// Starts the queued commands after a command has ended, up to the first command with several requests.
    pub(super) fn go_on(&mut self, now_ns: u64) -> Vec<Input> {
        let mut inputs = Vec::new();
        while !self.asked.iter().any(|one| one.steps.may_go_on()) {
            let Some((request, command)) = self.waiting.pop_front() else { break };
            inputs.extend(self.begin(now_ns, request, command.zookeeper()));
        }
        inputs
    }

    fn begin(&mut self, now_ns: u64, request: u64, command: &Command) -> Option<Input> {
        let (steps, first) = CommandSteps::begin(&command.ask)?;
        self.is_closing |= first == Request::CloseSession;
        Some(self.ask(now_ns, PendingRequest { xid: 0, request, last: first, steps }))
    }

    pub(super) fn ask(&mut self, now_ns: u64, asked: PendingRequest) -> Input {
        self.last_xid += 1;
        self.last_sent_ns = now_ns;
        let (xid, request) = (self.last_xid, asked.last.clone());
        self.asked.push(PendingRequest { xid, ..asked });
        client_input(self.stream, ClientMessage::Request { xid, request })
    }
}

pub(super) fn client_input(stream: u64, said: ClientMessage) -> Input {
    Input::Client { connection: ConnectionId(stream), message: said }
}

pub(super) fn connect(session: &Session, last_seen: Zxid) -> Connect {
    Connect {
        address: "10.0.0.1".to_owned(),
        session: session.id,
        password: password_of(session.id),
        timeout_ms: session.timeout_ms,
        last_zxid_seen: last_seen,
    }
}

/// The requests that the client library resends on reconnect: credentials and watches.
pub(super) fn remembered(session: &Session, last_seen: Zxid) -> impl Iterator<Item = Request> {
    let auth = session.auth.iter().map(|(scheme, credentials)| Request::Auth {
        scheme: scheme.clone(),
        credentials: Bytes::copy_from_slice(credentials.as_bytes()),
    });
    auth.chain(set_watches(session, last_seen))
}

fn set_watches(session: &Session, last_seen: Zxid) -> Option<Request> {
    let of = |kind| {
        let own = session.watched.iter().filter(move |one| one.kind == kind);
        own.map(|one| one.path.clone()).collect()
    };
    let watches = SetWatches {
        relative_zxid: last_seen,
        data: of(WatchedKind::Data),
        exist: of(WatchedKind::Exist),
        child: of(WatchedKind::Child),
        persistent: of(WatchedKind::Persistent),
        persistent_recursive: of(WatchedKind::Recursive),
    };
    (!session.watched.is_empty()).then(|| Request::Read(Read::SetWatches(Box::new(watches))))
}

/// Derives updates to the client library's session state from a response and the current state.
pub(super) fn to_remember(
    library: &Session,
    asked: &Request,
    result: &Result<ServerReply, Code>,
) -> Option<SessionMessage> {
    if let (Request::Auth { scheme, credentials }, Ok(_)) = (asked, result) {
        let credentials = String::from_utf8_lossy(credentials).into_owned();
        return Some(SessionMessage::Known { scheme: scheme.clone(), credentials });
    }
    let Request::Read(read) = asked else { return None };
    let (kind, path) = match (read, result) {
        (Read::Exists { path, watch: true }, Err(Code::NoNode)) => (WatchedKind::Exist, path),
        (Read::Exists { path, watch: true } | Read::GetData { path, watch: true }, Ok(_)) => {
            (WatchedKind::Data, path)
        }
        (Read::GetChildren { path, watch: true, .. }, Ok(_)) => (WatchedKind::Child, path),
        (Read::AddWatch { path, is_recursive: true }, Ok(_)) => (WatchedKind::Recursive, path),
        (Read::AddWatch { path, is_recursive: false }, Ok(_)) => (WatchedKind::Persistent, path),
        (Read::RemoveWatches { path, .. }, Ok(_)) => {
            return Some(SessionMessage::NotWatching {
                path: path.clone(),
                removed: library.removed(path),
            });
        }
        _ => return None,
    };
    Some(SessionMessage::Watching(Watched { kind, path: path.clone() }))
}
