//! What clients send and hear in their sessions, on whichever server: Z3 and Z5.

use ::zookeeper::Acl;
use ::zookeeper::tree::Tree;
use ordered::{Map, Set};
use phrase::say;

use super::super::command::Ask;
use super::super::connection::Client;
use super::super::print::Reply;
use super::super::session::Told;
use super::order::{Answered, Order};
use super::watch::Watching;
use crate::check::{Asked, Found, Promise, WatchOpened};
use crate::client::Operation;
use crate::engine::{AnswerBody, WatchAnswer};
use crate::machine::Answer;

/// Digits after the name of a sequential node.
const NUMBER_DIGITS: usize = 10;

/// All clients.
#[derive(Clone, Default)]
pub(super) struct Clients {
    talks: Map<Client, Talk>,
    /// Paths of nodes that may have an access list of their own.
    listed: Set<String>,
}

/// A client in its session.
#[derive(Clone, Default)]
struct Talk {
    /// The session's number in this world.
    watcher: u64,
    /// The connection that it has, or had last.
    stream: u64,
    order: Order,
    watching: Watching,
}

impl Clients {
    pub(super) fn asked(&mut self, asked: &Asked<'_>) {
        let own = asked.command.zookeeper();
        self.note_lists(&own.ask);
        let talk = self.talks.get_or_default((asked.client, own.client.clone()));
        talk.order.sent(asked.request, &own.ask);
    }

    pub(super) fn ended(&mut self, operation: &Operation, answer: &Answer, found: &mut Found) {
        let own = operation.command.zookeeper();
        if let (AnswerBody::Zookeeper(reply), Some(zxid)) = (&answer.body, answer.revision) {
            self.answered(operation, zxid, reply, found);
        } else if let Some(talk) = self.talks.get_mut(&(operation.client, own.client.clone())) {
            talk.order.gave_up(operation.request);
        }
    }

    pub(super) fn connected(&mut self, opened: WatchOpened<'_>) {
        let WatchOpened { watcher, client, stream, watch, from_revision, .. } = opened;
        let talk = self.talks.get_or_default((client, watch.zookeeper().client.clone()));
        if talk.watcher != watcher {
            *talk = Talk { watcher, ..Talk::default() };
        }
        talk.stream = stream;
        talk.order.connected(from_revision - 1);
    }

    pub(super) fn heard(&mut self, stream: u64, answer: &WatchAnswer) {
        let Told::Event(event) = answer.zookeeper() else { return };
        if let Some(talk) = self.talks.values_mut().find(|talk| talk.stream == stream) {
            talk.watching.heard(event);
        }
    }

    /// Notes the nodes of a restored tree that have an access list of their own.
    pub(super) fn note_lists_of(&mut self, tree: &Tree) {
        let is_open = |acl: &[Acl]| acl == [Acl::world(Acl::ALL)];
        let lists = tree.nodes().filter(|(_, one)| tree.acl(one).is_some_and(|acl| !is_open(acl)));
        self.listed.extend(lists.map(|(path, _)| path.to_owned()));
    }

    /// What clients know may never have been.
    pub(super) fn forget_watches(&mut self) {
        self.talks.values_mut().for_each(|client| client.watching.forget());
    }

    /// Notes the nodes that get an access list of their own.
    fn note_lists(&mut self, ask: &Ask) {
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

    /// Whether a node may have had an access list of its own; of a sequential one the name without its number counts.
    fn is_listed(&self, path: &str) -> bool {
        let numbered = path.len().checked_sub(NUMBER_DIGITS).and_then(|end| path.get(..end));
        [Some(path), numbered].into_iter().flatten().any(|path| self.listed.contains(path))
    }

    /// A client has an answer of a server.
    fn answered(&mut self, operation: &Operation, zxid: i64, reply: &Reply, found: &mut Found) {
        let own = operation.command.zookeeper();
        let Operation { client, request, node, .. } = *operation;
        let is_listed = own.ask.path().is_some_and(|path| self.is_listed(path));
        let Some(talk) = self.talks.get_mut(&(client, own.client.clone())) else { return };
        talk.order.answered(Answered { node, request, ask: &own.ask, zxid }, found);
        let Some(has_heard) = talk.watching.saw(&own.ask, reply).filter(|_| !is_listed) else {
            return;
        };
        if has_heard {
            found.looked(Promise::Z5);
            return;
        }
        let detail = say!(
            "`{}` shows a change of which its client has not heard, although it watches that",
            own.ask
        );
        found.broken(Promise::Z5, &[node], zxid.cast_unsigned(), &[request], detail);
    }
}
