//! Converts commands to the etcd API calls that etcdctl would make.

use ::etcd::mvcc::prefix_end;
use ::etcd::request::{
    AlarmAction, AlarmChange, AlarmKind, CallBody, Compact, Compare, CompareResult, CompareTarget,
    DeleteRange, LeaseGrant, LeaseTimeToLive, LogWork, MemberAdd, MemberUpdate, Operation, Put,
    Range, Request, SortOrder, SortTarget, Txn, WatchCreate, WatchRequest,
};
use bytes::Bytes;

use super::command::{self, called};
use crate::base::Node;
use crate::engine::etcd::{
    Command, Delete, Get, Keys, LeaseCommand, Maintenance, MemberCommand, MemberName, Order, Print,
    SortBy, TxnRequest, Until, Watch,
};

/// The API call for a command, without resolving any member ID.
pub fn call(command: &Command) -> Option<Request> {
    of(command, |_| 0)
}

/// A watch's keys as etcd represents them: key and range end.
pub fn watched(watch: &Watch) -> (Bytes, Bytes) {
    bounds(&watch.keys)
}

/// The API call for a command, with members resolved by `id_of`. Returns `None` for a watch, which is not a single
/// call.
pub(super) fn of(command: &Command, id_of: impl Fn(Node) -> u64) -> Option<Request> {
    Some(match command {
        Command::Put(one) => Request::Put(put(one)),
        Command::Get(get) => Request::Range(range(get)),
        Command::Delete(one) => Request::DeleteRange(delete(one)),
        Command::Compact { revision, physical } => {
            Request::Compact(Compact { revision: *revision, physical: *physical })
        }
        Command::Txn(one) => Request::Txn(txn(one)),
        Command::Lease(command) => lease(command),
        Command::Member(command) => member(command, id_of),
        Command::MoveLeader(node) => Request::MoveLeader { target: id_of(*node) },
        Command::Maintenance(command) => maintenance(command),
        Command::Call(call) => called(call)?.clone(),
        Command::Watch(_) | Command::Unwatch => return None,
    })
}

/// Adds the auth token that an external client sent.
pub(super) fn signed(request: Request, command: &Command) -> Request {
    if let Command::Call(call) = command
        && !call.token().is_empty()
    {
        return Request::Signed(call.token().to_owned(), Box::new(request));
    }
    request
}

/// The peer URL of a machine's server.
pub(super) fn peer_url(node: Node) -> String {
    format!("http://{node}:2380")
}

/// The machine that a peer URL names. That machine may not exist.
pub fn node_at(url: &str) -> Option<Node> {
    let address = url.strip_prefix("http://").or_else(|| url.strip_prefix("https://"))?;
    node_of_host(address.strip_suffix(":2380")?)
}

/// The machine with this name or address. Machine `nN` has the address `127.46.0.N`.
pub(super) fn node_of_host(host: &str) -> Option<Node> {
    node_named(host).or_else(|| host.strip_prefix("127.46.0.")?.parse().ok().map(Node))
}

/// The machine that a server is named after.
pub(super) fn node_named(name: &str) -> Option<Node> {
    name.strip_prefix('n')?.parse().ok().map(Node)
}

fn put(put: &command::Put) -> Put {
    Put {
        key: text(&put.key),
        value: text(&put.value),
        lease: put.lease,
        prev_kv: put.prev_kv,
        ignore_value: put.ignore_value,
        ignore_lease: put.ignore_lease,
    }
}

fn range(get: &Get) -> Range {
    let (key, range_end) = bounds(&get.keys);
    Range {
        key,
        range_end,
        limit: get.limit,
        revision: get.revision,
        sort_order: match get.order {
            Order::Stored => SortOrder::None,
            Order::Ascend => SortOrder::Ascend,
            Order::Descend => SortOrder::Descend,
        },
        sort_target: match get.sort_by {
            SortBy::Key => SortTarget::Key,
            SortBy::Create => SortTarget::Create,
            SortBy::Modify => SortTarget::Mod,
            SortBy::Value => SortTarget::Value,
            SortBy::Version => SortTarget::Version,
        },
        serializable: get.serializable,
        keys_only: get.print == Print::Keys,
        count_only: get.print == Print::Count,
        ..Range::default()
    }
}

fn delete(delete: &Delete) -> DeleteRange {
    let (key, range_end) = bounds(&delete.keys);
    DeleteRange { key, range_end, prev_kv: delete.prev_kv }
}

fn txn(txn: &command::Txn) -> Txn {
    let operations = |requests: &[TxnRequest]| requests.iter().map(operation).collect();
    Txn {
        compares: txn.compares.iter().map(compare).collect(),
        success: operations(&txn.success),
        failure: operations(&txn.failure),
    }
}

fn operation(request: &TxnRequest) -> Operation {
    match request {
        TxnRequest::Put(one) => Operation::Put(put(one)),
        TxnRequest::Get(get) => Operation::Range(range(get)),
        TxnRequest::Delete(one) => Operation::DeleteRange(delete(one)),
    }
}

fn compare(compare: &command::Compare) -> Compare {
    let result = match compare.result {
        command::CompareResult::Equal => CompareResult::Equal,
        command::CompareResult::NotEqual => CompareResult::NotEqual,
        command::CompareResult::Greater => CompareResult::Greater,
        command::CompareResult::Less => CompareResult::Less,
    };
    let target = match &compare.target {
        command::CompareTarget::Version(version) => CompareTarget::Version(*version),
        command::CompareTarget::Create(revision) => CompareTarget::Create(*revision),
        command::CompareTarget::Mod(revision) => CompareTarget::Mod(*revision),
        command::CompareTarget::Value(value) => CompareTarget::Value(text(value)),
        command::CompareTarget::Lease(lease) => CompareTarget::Lease(*lease),
    };
    Compare::one(text(&compare.key), result, target)
}

fn lease(command: &LeaseCommand) -> Request {
    match *command {
        LeaseCommand::Grant { ttl_s, id } => Request::LeaseGrant(LeaseGrant { ttl: ttl_s, id }),
        LeaseCommand::Revoke { id } => Request::LeaseRevoke { id },
        LeaseCommand::KeepAlive { id, .. } => Request::LeaseKeepAlive { id },
        LeaseCommand::TimeToLive { id, keys } => {
            Request::LeaseTimeToLive(LeaseTimeToLive { id, keys })
        }
        LeaseCommand::List => Request::Leases,
    }
}

fn member(command: &MemberCommand, id_of: impl Fn(Node) -> u64) -> Request {
    match command {
        MemberCommand::List => Request::MemberList,
        MemberCommand::Add { node, learner } => {
            Request::MemberAdd(MemberAdd { peer_urls: vec![peer_url(*node)], is_learner: *learner })
        }
        MemberCommand::Remove { node } => Request::MemberRemove { id: id_of(*node) },
        MemberCommand::Promote { node } => Request::MemberPromote { id: id_of(*node) },
        MemberCommand::Update { member, peer_urls } => Request::MemberUpdate(MemberUpdate {
            id: match member {
                MemberName::Node(node) => id_of(*node),
                MemberName::Id(id) => *id,
            },
            peer_urls: peer_urls.split(',').map(str::to_owned).collect(),
        }),
    }
}

/// etcdctl's `endpoint health` reads a key that nobody writes.
const HEALTH_KEY: &[u8] = b"health";

fn maintenance(command: &Maintenance) -> Request {
    let alarm =
        |action| Request::Alarm(AlarmChange { action, member_id: 0, alarm: AlarmKind::None });
    match command {
        Maintenance::Status => Request::Status,
        Maintenance::Health => Request::get(Bytes::from_static(HEALTH_KEY)),
        Maintenance::HashKv { revision } => Request::HashKv { revision: *revision },
        // `alarm disarm` starts by listing the alarms: see `disarm.rs`.
        Maintenance::AlarmList | Maintenance::AlarmDisarm => alarm(AlarmAction::Get),
        Maintenance::Defrag => Request::Defragment,
        Maintenance::SnapshotSave | Maintenance::SnapshotSaveAs(_) => Request::Snapshot,
        Maintenance::SnapshotAt { index } => Request::Log(LogWork::SnapshotAt { index: *index }),
        Maintenance::SnapshotTake => Request::Log(LogWork::TakeSnapshot),
        Maintenance::LogCompact { index } => Request::Log(LogWork::Compact { index: *index }),
    }
}

/// The first request on the stream of a watch.
pub(super) fn watch(watch: &Watch) -> WatchCreate {
    let (key, range_end) = bounds(&watch.keys);
    WatchCreate {
        key,
        range_end,
        start_revision: watch.revision,
        progress_notify: watch.progress_notify,
        prev_kv: watch.prev_kv,
        no_put: watch.no_put,
        no_delete: watch.no_delete,
        ..WatchCreate::default()
    }
}

/// The request that an external client sent on its watch stream.
pub(super) fn on_stream(command: &Command) -> WatchRequest {
    if let Command::Call(call) = command
        && let CallBody::Watch(request) = call.body()
    {
        return request.clone();
    }
    unreachable!("`{command}` is no message on a stream")
}

fn text(text: &str) -> Bytes {
    Bytes::copy_from_slice(text.as_bytes())
}

/// The range end that means "all keys from the key on" in etcd's API.
const TO_THE_LAST: &[u8] = b"\0";

/// First key and range end. etcdctl reads an empty key with `--prefix` or `--from-key` as all.
fn bounds(keys: &Keys) -> (Bytes, Bytes) {
    let first = if keys.key.is_empty() { Bytes::from_static(TO_THE_LAST) } else { text(&keys.key) };
    match &keys.until {
        Until::One => (text(&keys.key), Bytes::new()),
        Until::End(end) => (text(&keys.key), text(end)),
        Until::Prefix => (first, prefix_end(keys.key.as_bytes())),
        Until::FromKey => (first, Bytes::from_static(TO_THE_LAST)),
    }
}
