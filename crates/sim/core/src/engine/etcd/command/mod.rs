//! etcd's client commands, in etcdctl syntax. Each command family has its own file.

mod call;
pub(super) mod etcdctl;
mod kv;
mod lease;
mod maintenance;
mod member;
mod txn;
mod watch;

use std::fmt;

use ::etcd::request::{Call, Request as ApiRequest, RequestError};
use serde::Serialize;

pub(crate) use call::request as called;
pub use kv::{Delete, Get, Keys, Order, Print, Put, SortBy, Until};
pub use lease::LeaseCommand;
pub use maintenance::Maintenance;
pub use member::{MemberCommand, MemberName};
pub use txn::{Compare, CompareResult, CompareTarget, Txn, TxnRequest};
pub use watch::Watch;

use crate::base::{Node, RequestKind};
use crate::engine::{self, AnswerBody, ClientError, Request, Subscription};
use crate::scenario::error::Problem;
use crate::scenario::verb::Verb;
use crate::scenario::word::Words;
use crate::scenario::{Action, ClientAction, Context, arguments};
use crate::view::Label;

/// A client command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Command {
    /// `put KEY VALUE`
    Put(Put),
    /// `get KEY [RANGE_END]`
    Get(Get),
    /// `del KEY [RANGE_END]`
    Delete(Delete),
    /// `compact REVISION`
    Compact {
        /// Versions overwritten before this revision are discarded.
        revision: i64,
        /// Whether to wait until the old versions are physically removed.
        physical: bool,
    },
    /// `txn if … then … else …`
    Txn(Txn),
    /// `lease …`
    Lease(LeaseCommand),
    /// `watch KEY [RANGE_END]`
    Watch(Watch),
    /// `unwatch`
    Unwatch,
    /// `member …`
    Member(MemberCommand),
    /// `move-leader SERVER`
    MoveLeader(Node),
    /// `endpoint …`, `alarm …`, `defrag`, `snapshot …`, `raft compact`
    Maintenance(Maintenance),
    /// `call METHOD MESSAGE`
    Call(Call),
}

/// The families of commands, in the order in which `help` lists them.
pub(super) const FAMILIES: &[&[Verb]] = &[
    kv::VERBS,
    txn::VERBS,
    lease::VERBS,
    watch::VERBS,
    member::VERBS,
    maintenance::VERBS,
    call::VERBS,
    crate::scenario::host::VERBS,
];

fn client(
    words: &mut Words,
    read: fn(&mut Words) -> Result<Command, Problem>,
) -> Result<Action, Problem> {
    Ok(Action::Client(ClientAction { on: None, command: read(words)?.into() }))
}

fn client_of(
    words: &mut Words,
    context: Context,
    read: fn(&mut Words, Context) -> Result<Command, Problem>,
) -> Result<Action, Problem> {
    Ok(Action::Client(ClientAction { on: None, command: read(words, context)?.into() }))
}

impl From<Command> for engine::Command {
    fn from(command: Command) -> Self {
        engine::Command::Etcd(command)
    }
}

impl Command {
    /// The API request in an external client's `call`.
    fn called(&self) -> Option<&ApiRequest> {
        if let Command::Call(call) = self { call::request(call) } else { None }
    }
}

impl Request for Command {
    fn verb(&self) -> &'static str {
        match self {
            Command::Put(_) => "put",
            Command::Get(_) => "get",
            Command::Delete(_) => "del",
            Command::Compact { .. } => "compact",
            Command::Txn(_) => "txn",
            Command::Lease(_) => "lease",
            Command::Watch(_) => "watch",
            Command::Unwatch => "unwatch",
            Command::Member(_) => "member",
            Command::MoveLeader(_) => "move-leader",
            Command::Maintenance(command) => match command {
                Maintenance::Status | Maintenance::Health | Maintenance::HashKv { .. } => {
                    "endpoint"
                }
                Maintenance::AlarmList | Maintenance::AlarmDisarm => "alarm",
                Maintenance::Defrag => "defrag",
                Maintenance::SnapshotSave
                | Maintenance::SnapshotSaveAs(_)
                | Maintenance::SnapshotAt { .. }
                | Maintenance::SnapshotTake => "snapshot",
                Maintenance::LogCompact { .. } => "raft",
            },
            Command::Call(_) => "call",
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the verb is enough for the others")]
    fn label(&self) -> Label {
        match self {
            Command::Put(put) if !put.ignore_value => {
                Label::put(put.key.as_bytes(), put.value.as_bytes())
            }
            Command::Compact { revision, .. } => Label::Other(format!("compact {revision}")),
            Command::Lease(_) | Command::Member(_) | Command::Maintenance(_) | Command::Call(_) => {
                Label::Other(self.in_words().split(' ').take(2).collect::<Vec<_>>().join(" "))
            }
            _ => match self.key() {
                Some(key) => Label::of_key(self.verb(), key.as_bytes()),
                None => Label::Other(self.verb().to_owned()),
            },
        }
    }

    fn sets_lasting_value(&self) -> bool {
        matches!(self, Command::Put(Put { lease: 0, ignore_value: false, ignore_lease: false, .. }))
    }

    fn method(&self) -> Option<&str> {
        if let Command::Call(call) = self { Some(call.method()) } else { None }
    }

    fn in_words(&self) -> String {
        super::in_words::command(self)
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others name no key")]
    fn key(&self) -> Option<&str> {
        match self {
            Command::Put(Put { key, .. })
            | Command::Get(Get { keys: Keys { key, .. }, .. })
            | Command::Delete(Delete { keys: Keys { key, .. }, .. }) => Some(key),
            Command::Txn(txn) => {
                txn.success.iter().chain(&txn.failure).find_map(|request| match request {
                    TxnRequest::Put(put) => Some(put.key.as_str()),
                    TxnRequest::Delete(delete) => Some(&delete.keys.key),
                    TxnRequest::Get(_) => None,
                })
            }
            _ => None,
        }
    }

    fn subscription(&self) -> Option<Subscription> {
        let Command::Watch(watch) = self else { return None };
        Some(Subscription::Watch(watch.clone().into()))
    }

    fn ends_watches(&self) -> bool {
        *self == Command::Unwatch
    }

    fn keeps_alive(&self) -> Option<i64> {
        let Command::Lease(LeaseCommand::KeepAlive { id, once: false }) = self else { return None };
        Some(*id)
    }

    /// etcd's client retries a read that failed because the leader changed.
    fn repeats(&self, answer: &AnswerBody) -> bool {
        matches!(
            (self, answer),
            (
                Command::Get(_),
                AnswerBody::Unavailable(ClientError::Etcd(RequestError::LeaderChanged))
            )
        )
    }

    fn compacts(&self) -> Option<i64> {
        match (self, self.called()) {
            (Command::Compact { revision, .. }, _) => Some(*revision),
            (_, Some(ApiRequest::Compact(compact))) => Some(compact.revision),
            _ => None,
        }
    }

    fn saved_file(&self, answer: &AnswerBody) -> Option<(&str, bytes::Bytes)> {
        let Command::Maintenance(Maintenance::SnapshotSaveAs(path)) = self else { return None };
        let AnswerBody::Etcd(super::Reply::Snapshot(reply)) = answer else { return None };
        Some((path, reply.blob.clone()))
    }

    fn is_on_stream(&self) -> bool {
        matches!(self, Command::Call(call) if call::request(call).is_none())
    }

    fn joining(&self) -> Option<Node> {
        if let Command::Member(MemberCommand::Add { node, .. }) = self { Some(*node) } else { None }
    }

    fn is_about_members(&self) -> bool {
        matches!(self, Command::Member(_)) || self.called().is_some_and(call::is_about_members)
    }

    fn is_simulator_only(&self) -> bool {
        matches!(
            self,
            Command::Maintenance(
                Maintenance::SnapshotTake
                    | Maintenance::SnapshotAt { .. }
                    | Maintenance::LogCompact { .. }
            )
        )
    }

    fn is_for_leader(&self) -> bool {
        self.called().is_some_and(call::is_passed_on)
            || matches!(
                self,
                Command::MoveLeader(_)
                    | Command::Member(MemberCommand::Promote { .. })
                    | Command::Lease(
                        LeaseCommand::KeepAlive { .. } | LeaseCommand::TimeToLive { .. }
                    )
            )
    }

    /// A leadership transfer is not forwarded: it must be sent to the leader.
    fn is_passed_on(&self) -> bool {
        self.is_for_leader() && !matches!(self, Command::MoveLeader(_))
    }

    fn is_left_to_leader(&self, answer: &AnswerBody) -> bool {
        let AnswerBody::Unavailable(ClientError::Etcd(error)) = answer else { return false };
        let waits_for_leader = !matches!(self, Command::Call(call) if call.requires_leader());
        self.is_passed_on()
            && (*error == RequestError::NotLeader
                || waits_for_leader && *error == RequestError::NoLeader)
    }

    fn kind(&self) -> RequestKind {
        let is_act = match self {
            Command::Maintenance(command) => *command != Maintenance::AlarmDisarm,
            Command::Lease(command) => matches!(command, LeaseCommand::KeepAlive { .. }),
            Command::MoveLeader(_) => true,
            Command::Call(_) => self.called().is_some_and(call::is_act),
            Command::Put(_)
            | Command::Get(_)
            | Command::Delete(_)
            | Command::Compact { .. }
            | Command::Txn(_)
            | Command::Watch(_)
            | Command::Unwatch
            | Command::Member(_) => false,
        };
        RequestKind::of(is_act, self.is_read())
    }

    fn is_query(&self) -> bool {
        if let Command::Maintenance(command) = self {
            return matches!(
                command,
                Maintenance::Status
                    | Maintenance::Health
                    | Maintenance::HashKv { .. }
                    | Maintenance::AlarmList
            );
        }
        self.kind() == RequestKind::Read && !matches!(self, Command::Watch(_) | Command::Unwatch)
    }

    fn is_read(&self) -> bool {
        match self {
            Command::Get(_)
            | Command::Watch(_)
            | Command::Unwatch
            | Command::Lease(LeaseCommand::TimeToLive { .. } | LeaseCommand::List)
            | Command::Member(MemberCommand::List)
            | Command::Maintenance(
                Maintenance::Status
                | Maintenance::Health
                | Maintenance::HashKv { .. }
                | Maintenance::AlarmList
                | Maintenance::Defrag
                | Maintenance::SnapshotSave
                | Maintenance::SnapshotSaveAs(_)
                | Maintenance::SnapshotAt { .. }
                | Maintenance::SnapshotTake
                | Maintenance::LogCompact { .. },
            ) => true,
            Command::Txn(txn) => !txn.writes(),
            Command::Call(_) => self.called().is_none_or(call::is_read),
            Command::Put(_)
            | Command::Delete(_)
            | Command::Compact { .. }
            | Command::Lease(
                LeaseCommand::Grant { .. }
                | LeaseCommand::Revoke { .. }
                | LeaseCommand::KeepAlive { .. },
            )
            | Command::Member(
                MemberCommand::Add { .. }
                | MemberCommand::Remove { .. }
                | MemberCommand::Promote { .. }
                | MemberCommand::Update { .. },
            )
            | Command::MoveLeader(_)
            | Command::Maintenance(Maintenance::AlarmDisarm) => false,
        }
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Command::Put(put) => put.fmt(f),
            Command::Get(get) => get.fmt(f),
            Command::Delete(delete) => delete.fmt(f),
            Command::Compact { revision, physical } => {
                write!(f, "compact {revision}")?;
                arguments::flag(f, "--physical", *physical)
            }
            Command::Txn(txn) => txn.fmt(f),
            Command::Lease(lease) => lease.fmt(f),
            Command::Watch(watch) => watch.fmt(f),
            Command::Unwatch => f.write_str("unwatch"),
            Command::Member(member) => member.fmt(f),
            Command::MoveLeader(node) => write!(f, "move-leader {node}"),
            Command::Maintenance(command) => command.fmt(f),
            Command::Call(call) => call::print(call, f),
        }
    }
}
