//! Classifies client requests and their responses as client actions, in the same terms for etcd and ZooKeeper.

#![expect(clippy::wildcard_enum_match_arm, reason = "scenes care about few kinds of requests")]

use std::hash::{DefaultHasher, Hash, Hasher as _};

use etcd::request::{
    CallBody, Operation, OperationReply, Put, Reply, Request, RequestError, Txn, TxnReply,
    WatchRequest, WatchResponse,
};
use sim::client::{Ended, Outcome};
use sim::engine::zookeeper::{Frame, WatchAnswer as ZookeeperAnswer};
use sim::engine::{self, AnswerBody, ClientError, Command, WatchAnswer};
use sim::scenario::{ClientCall, ExternalAction, Node};
use sim::world::Delivery;
use zookeeper::Code;
use zookeeper::request::{self as zk, CreateMode, OperationResult, Read, Write};
use zookeeper::server::{ClientMessage, Message};

use super::hits::HitOutcome;

/// The operation of a connection that has carried no request.
pub(super) const CONNECT: &str = "connect";

/// The kind of client action.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum ActionKind {
    /// A write took effect.
    Write,
    /// A write was rejected because its comparison or version check failed, or its node already exists.
    Refused,
    Read,
    /// The client created an etcd watch or a persistent ZooKeeper watch.
    Watch,
    /// The client received a watch event.
    Event,
    /// A compaction canceled the client's watch.
    Compacted,
    /// The client was notified that its lease or session has expired.
    Expired,
    /// The client opened a new session.
    Session,
    /// The client reconnected to this session.
    Resumed(i64),
    /// Another request succeeded, such as a lease renewal or a ping.
    Other,
    /// The server ended the stream of this etcd watch.
    WatchBroken,
    /// The server closed a watch stream or a ZooKeeper connection without an error.
    Disconnected,
    /// A request or stream ended with any other error.
    #[default]
    Failed,
}

/// The kind of watch that a ZooKeeper request sets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Watching {
    Data,
    Children,
    /// `addWatch`, which reports every change.
    Persistent,
}

/// One client action that a scene has observed.
#[derive(Clone, Debug, Default)]
pub(super) struct ClientAction {
    pub(super) at_ns: u64,
    /// The earliest time at which the client can have sent the etcd request, if the action is its response.
    pub(super) sent_ns: Option<u64>,
    pub(super) kind: ActionKind,
    /// The name of the request in a report.
    pub(super) operation: &'static str,
    /// The outcome and the error of an etcd request or a connection that failed.
    pub(super) failure: Option<(HitOutcome, Option<String>)>,
    /// The etcd server that got the request, or the ZooKeeper server where a session was resumed.
    pub(super) node: Option<Node>,
    /// The key or path. For a range, `end` is the range end.
    pub(super) key: Vec<u8>,
    pub(super) end: Vec<u8>,
    /// The response's revision, or a watch's start revision.
    pub(super) revision: i64,
    /// A hash of the request, used to detect a repeated write.
    pub(super) digest: u64,
    /// Whether the written key has a lease, or the node is ephemeral.
    pub(super) is_held: bool,
    pub(super) is_sequential: bool,
    /// Whether an etcd watch filters out puts.
    pub(super) ignores_puts: bool,
    pub(super) watching: Option<Watching>,
}

impl ClientAction {
    pub(super) fn of(kind: ActionKind, key: &[u8]) -> ClientAction {
        ClientAction { kind, key: key.to_vec(), ..ClientAction::default() }
    }

    /// A connection that the client closed before a server accepted it.
    pub(super) fn abandoned() -> ClientAction {
        let error = "the client gave up before a server responded".to_owned();
        let failure = Some((HitOutcome::Failed, Some(error)));
        ClientAction { operation: CONNECT, failure, ..ClientAction::default() }
    }

    /// Classifies an outgoing request. Only watch creation is tracked here, because its response does not include the
    /// key.
    pub(super) fn sent(program: &ExternalAction) -> Option<ClientAction> {
        let ClientCall::Ask {
            on, command: Command::Etcd(engine::etcd::Command::Call(call)), ..
        } = &program.does
        else {
            return None;
        };
        let CallBody::Watch(WatchRequest::Create(create)) = call.body() else { return None };
        let (end, revision) = (create.range_end.to_vec(), create.start_revision);
        Some(ClientAction {
            node: Some(*on),
            end,
            ignores_puts: create.no_put,
            revision,
            ..ClientAction::of(ActionKind::Watch, &create.key)
        })
    }

    /// Classifies a response or event delivered to a client.
    pub(super) fn delivered(delivery: &Delivery) -> Option<ClientAction> {
        match delivery {
            Delivery::Answer(ended) => {
                let revision = ended.answer.revision.unwrap_or(0);
                Some(ClientAction {
                    node: Some(ended.operation.node),
                    sent_ns: Some(
                        ended.operation.started_ns.saturating_sub(ended.operation.held_ns),
                    ),
                    revision,
                    ..etcd_answer(ended)?
                })
            }
            Delivery::Watch(_, answer) => match &**answer {
                WatchAnswer::Etcd(response) => etcd_event(response),
                WatchAnswer::Zookeeper(ZookeeperAnswer::Frame(frame)) => zookeeper_frame(frame),
                WatchAnswer::Zookeeper(_) => None,
            },
            Delivery::StreamEnd(_, why) => {
                let kind =
                    if why.is_some() { ActionKind::Failed } else { ActionKind::Disconnected };
                Some(ClientAction::of(kind, b""))
            }
            Delivery::Lost(..) => None,
        }
    }

    /// Whether the action's key or range contains `key`.
    pub(super) fn covers(&self, key: &[u8]) -> bool {
        key == self.key || *key > *self.key && (self.end == [0] || *key < *self.end)
    }

    /// Whether the action's key or range can contain a key with this prefix. Every action touches the empty prefix.
    pub(super) fn touches(&self, prefix: &[u8]) -> bool {
        self.key.starts_with(prefix) || self.covers(prefix)
    }

    /// Whether the client has sent a request that reached a working server. An event needs no request.
    pub(super) fn is_sign_of_life(&self) -> bool {
        use ActionKind::{Compacted, Disconnected, Event, Failed, WatchBroken};
        !matches!(self.kind, Failed | Disconnected | WatchBroken | Event | Compacted)
    }

    pub(super) fn name(&self) -> String {
        files::report::escaped(&String::from_utf8_lossy(&self.key)).chars().take(100).collect()
    }
}

fn digest(request: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    request.hash(&mut hasher);
    hasher.finish()
}

fn etcd_answer(ended: &Ended) -> Option<ClientAction> {
    let Command::Etcd(command) = &*ended.operation.command else { return None };
    let request = engine::etcd::call(command)?;
    let (operation, asked) = etcd_request(&request)?;
    let asked_kind = asked.kind;
    let kind = match &ended.answer.body {
        AnswerBody::Etcd(Reply::LeaseKeepAlive(reply)) if reply.ttl <= 0 => ActionKind::Expired,
        AnswerBody::Etcd(Reply::LeaseTimeToLive(reply)) if reply.ttl < 0 => ActionKind::Expired,
        AnswerBody::Error(ClientError::Etcd(RequestError::LeaseNotFound)) => ActionKind::Expired,
        AnswerBody::Etcd(_) => asked.kind,
        _ => ActionKind::Failed,
    };
    let mut action = ClientAction { kind, ..asked };
    if let (Request::Txn(txn), AnswerBody::Etcd(Reply::Txn(reply))) = (&request, &ended.answer.body)
    {
        let kind = if kind == ActionKind::Write { ActionKind::Refused } else { kind };
        action = written(txn, reply).unwrap_or(ClientAction { kind, ..action });
    }
    if matches!(action.kind, ActionKind::Write | ActionKind::Refused) {
        action.digest = digest(command.to_string());
    }
    if let (ActionKind::Failed, AnswerBody::Error(error) | AnswerBody::Unavailable(error)) =
        (action.kind, &ended.answer.body)
    {
        let is_open = asked_kind == ActionKind::Write && ended.outcome == Outcome::Unknown;
        let outcome = if is_open { HitOutcome::Unknown } else { HitOutcome::Failed };
        action.failure = Some((outcome, Some(error.to_string())));
    }
    Some(ClientAction { operation, ..action })
}

/// Returns a request's name, and the action that it is if it succeeds. Health checks and maintenance are not the client's
/// work.
fn etcd_request(request: &Request) -> Option<(&'static str, ClientAction)> {
    let other = || ClientAction::of(ActionKind::Other, b"");
    Some(match request {
        Request::Put(one) => ("put", put(one)),
        Request::DeleteRange(delete) => ("del", ClientAction::of(ActionKind::Write, &delete.key)),
        Request::Range(range) if range.key == "health" && range.range_end.is_empty() => {
            return None;
        }
        Request::Range(range) => {
            let end = range.range_end.to_vec();
            ("get", ClientAction { end, ..ClientAction::of(ActionKind::Read, &range.key) })
        }
        Request::Txn(txn) => ("txn", txn.success.iter().find_map(write).unwrap_or_else(other)),
        Request::LeaseGrant(_) => ("lease grant", other()),
        Request::LeaseRevoke { .. } => ("lease revoke", other()),
        Request::LeaseKeepAlive { .. } => ("lease keep-alive", other()),
        Request::LeaseTimeToLive(_) => ("lease timetolive", other()),
        _ => return None,
    })
}

fn put(put: &Put) -> ClientAction {
    ClientAction { is_held: put.lease != 0, ..ClientAction::of(ActionKind::Write, &put.key) }
}

fn write(operation: &Operation) -> Option<ClientAction> {
    match operation {
        Operation::Put(one) => Some(put(one)),
        Operation::DeleteRange(delete) => Some(ClientAction::of(ActionKind::Write, &delete.key)),
        Operation::Range(_) | Operation::Txn(_) => None,
    }
}

/// Returns the first write that a transaction has executed.
fn written(txn: &Txn, reply: &TxnReply) -> Option<ClientAction> {
    let operations = if reply.succeeded { &txn.success } else { &txn.failure };
    operations.iter().zip(&reply.responses).find_map(|executed| match executed {
        (Operation::Txn(txn), OperationReply::Txn(reply)) => written(txn, reply),
        (operation, _) => write(operation),
    })
}

fn etcd_event(response: &WatchResponse) -> Option<ClientAction> {
    if response.compact_revision > 0 {
        return Some(ClientAction::of(ActionKind::Compacted, b""));
    }
    let last = &response.events.last()?.kv;
    Some(ClientAction {
        revision: last.mod_revision,
        ..ClientAction::of(ActionKind::Event, &last.key)
    })
}

fn zookeeper_frame(frame: &Frame) -> Option<ClientAction> {
    if let Message::Event(event) = &frame.message {
        return Some(ClientAction::of(ActionKind::Event, event.path.as_bytes()));
    }
    let call = frame.call.as_ref()?;
    match (call.message(), &frame.message) {
        (_, Message::SessionExpired) => Some(ClientAction::of(ActionKind::Expired, b"")),
        (ClientMessage::Connect(connect), _) if connect.session == 0 => {
            Some(ClientAction::of(ActionKind::Session, b""))
        }
        (_, Message::Connected { session, .. }) => {
            Some(ClientAction::of(ActionKind::Resumed(*session), b""))
        }
        (ClientMessage::Ping, _) => Some(ClientAction::of(ActionKind::Other, b"")),
        (ClientMessage::Request { request, .. }, Message::Answer { zxid, result, .. }) => {
            let after_xid = call.payload().slice(size_of::<i32>()..);
            Some(ClientAction {
                revision: zxid.0,
                digest: digest(after_xid),
                ..zookeeper_answer(request, result.as_ref())?
            })
        }
        _ => None,
    }
}

fn zookeeper_answer(
    request: &zk::Request,
    result: Result<&zk::Reply, &Code>,
) -> Option<ClientAction> {
    let read = |path: &str, watching: Option<Watching>| {
        Some(ClientAction {
            watching: watching.filter(|_| result.is_ok()),
            ..ClientAction::of(ActionKind::Read, path.as_bytes())
        })
    };
    let action = match request {
        zk::Request::Read(Read::Exists { path, watch } | Read::GetData { path, watch }) => {
            return read(path, watch.then_some(Watching::Data));
        }
        zk::Request::Read(Read::GetChildren { path, watch, .. }) => {
            return read(path, watch.then_some(Watching::Children));
        }
        zk::Request::Read(Read::AddWatch { path, .. }) if result.is_ok() => {
            let watching = Some(Watching::Persistent);
            return Some(ClientAction {
                watching,
                ..ClientAction::of(ActionKind::Watch, path.as_bytes())
            });
        }
        zk::Request::Write(write) => zookeeper_write(write)?,
        zk::Request::Multi(writes) => {
            ClientAction { operation: "multi", ..writes.iter().find_map(zookeeper_write)? }
        }
        _ => return result.is_ok().then(|| ClientAction::of(ActionKind::Other, b"")),
    };
    Some(match result {
        Ok(zk::Reply::Created { path, .. }) => ClientAction { key: path.clone().into(), ..action },
        Ok(zk::Reply::Multi(all)) if matches!(all[..], [OperationResult::Error(_), ..]) => {
            ClientAction { kind: ActionKind::Refused, ..action }
        }
        Ok(_) => action,
        Err(Code::NodeExists | Code::BadVersion) => {
            ClientAction { kind: ActionKind::Refused, ..action }
        }
        Err(_) => ClientAction { kind: ActionKind::Failed, ..action },
    })
}

fn zookeeper_write(write: &Write) -> Option<ClientAction> {
    match write {
        Write::Create { node, .. } => Some(ClientAction {
            is_held: matches!(node.mode, CreateMode::Ephemeral | CreateMode::EphemeralSequential),
            is_sequential: node.mode.is_sequential(),
            operation: "create",
            ..ClientAction::of(ActionKind::Write, node.path.as_bytes())
        }),
        Write::Delete { path, .. } | Write::SetData { path, .. } => {
            Some(ClientAction::of(ActionKind::Write, path.as_bytes()))
        }
        Write::Check { .. } => None,
    }
}
