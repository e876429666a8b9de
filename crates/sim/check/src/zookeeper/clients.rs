//! Checks Z3 and Z5 on the requests, responses and events in each client's session, across servers.

use ::zookeeper::Acl;
use ::zookeeper::tree::{Tree, ZOOKEEPER};
use ordered::{Map, Set};
use sim_core::engine::zookeeper::client::connection::Client;
use sim_core::engine::zookeeper::client::session::SessionMessage;
use sim_core::engine::zookeeper::command::Ask;
use sim_core::engine::zookeeper::print::Reply;
use sim_core::engine::{AnswerBody, Operation, WatchAnswer};
use sim_core::machine::Answer;

use super::order::{Answered, Order};
use super::watch::Watching;
use crate::{CheckResults, RequestSent, SessionOpened};

/// Digits after the name of a sequential node.
const NUMBER_DIGITS: usize = 10;

/// The state of the session checks for all clients.
#[derive(Clone, Default)]
pub(super) struct Clients {
    sessions: Map<Client, SessionChecks>,
    /// The paths of znodes that may have a non-default ACL.
    listed: Set<String>,
}

/// The state of one client session.
#[derive(Clone, Default)]
struct SessionChecks {
    /// The simulator's number for the session.
    watcher: u64,
    /// The session's current or last connection.
    stream: u64,
    order: Order,
    watching: Watching,
}

impl Clients {
    pub(super) fn asked(&mut self, asked: &RequestSent<'_>) {
        let own = asked.command.zookeeper();
        self.note_lists(&own.ask);
        let session = self.sessions.get_or_default((asked.client, own.client.clone()));
        session.order.sent(asked.request, &own.ask);
    }

    pub(super) fn ended(
        &mut self,
        operation: &Operation,
        answer: &Answer,
        results: &mut CheckResults,
    ) {
        let own = operation.command.zookeeper();
        if let (AnswerBody::Zookeeper(reply), Some(zxid)) = (&answer.body, answer.revision) {
            self.answered(operation, zxid, reply, results);
        } else if let Some(session) = self.sessions.get_mut(&(operation.client, own.client.clone()))
        {
            session.order.gave_up(operation.request);
        }
    }

    pub(super) fn connected(&mut self, opened: SessionOpened<'_>) {
        let SessionOpened { watcher, client, stream, session, last_seen } = opened;
        let session = self.sessions.get_or_default((client, session.zookeeper().client.clone()));
        if session.watcher != watcher {
            *session = SessionChecks { watcher, ..SessionChecks::default() };
        }
        session.stream = stream;
        session.order.connected(last_seen);
        session.watching.reconnected();
    }

    pub(super) fn heard(&mut self, stream: u64, answer: &WatchAnswer) {
        let SessionMessage::Event(event) = answer.zookeeper() else { return };
        if let Some(session) = self.sessions.values_mut().find(|session| session.stream == stream) {
            session.watching.heard(event);
        }
    }

    /// Records the znodes in a restored tree that have a non-default ACL.
    pub(super) fn note_lists_of(&mut self, tree: &Tree) {
        let is_open = |acl: &[Acl]| acl == [Acl::world(Acl::ALL)];
        let lists = tree.nodes().filter(|(_, one)| tree.acl(one).is_some_and(|acl| !is_open(acl)));
        self.listed.extend(lists.map(|(path, _)| path.to_owned()));
    }

    /// Transactions were lost, so what clients saw may never have happened.
    pub(super) fn forget_watches(&mut self) {
        self.sessions.values_mut().for_each(|client| client.watching.forget());
    }

    /// Records the znodes that a request gives a non-default ACL.
    pub(super) fn note_lists(&mut self, ask: &Ask) {
        if let Ask::Multi(all) = ask {
            for ask in all {
                self.note_lists(ask);
            }
        } else if let Ask::SetAcl { path, .. } = ask {
            self.listed.insert(path.clone());
        } else if let Ask::Create(create) = ask
            && !create.acl.is_empty()
        {
            self.listed.insert(create.path.clone());
        }
    }

    /// Whether Z5 skips a znode. The server changes its own znodes without events, and sends no events to a client that
    /// an ACL excludes. A sequential znode is matched by its name without the number.
    pub(super) fn is_exempt(&self, ask: &Ask) -> bool {
        let Some(path) = ask.path() else { return false };
        let numbered = path.len().checked_sub(NUMBER_DIGITS).and_then(|end| path.get(..end));
        path.starts_with(ZOOKEEPER)
            || [Some(path), numbered].into_iter().flatten().any(|path| self.listed.contains(path))
    }

    /// Checks a response that a client received.
    fn answered(
        &mut self,
        operation: &Operation,
        zxid: i64,
        reply: &Reply,
        results: &mut CheckResults,
    ) {
        let own = operation.command.zookeeper();
        let Operation { client, request, node, .. } = *operation;
        let is_exempt = self.is_exempt(&own.ask);
        let Some(session) = self.sessions.get_mut(&(client, own.client.clone())) else { return };
        let answered = Answered { node, request, ask: &own.ask, zxid };
        session.order.answered(answered, results);
        session.watching.judge(answered, reply, is_exempt, results);
    }
}
