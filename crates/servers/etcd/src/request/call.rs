//! Client requests in their gRPC form: a method name and one encoded message.
//!
//! A [`Call`] keeps the original bytes, so that any client's request can be recorded and replayed. It decodes them when
//! it is created, so an invalid message is rejected at that point. Fields from later releases are ignored, as in etcd
//! 3.4.
//!
//! Source: etcd release-3.4, `etcdserver/api/v3rpc/{key,watch}.go`.

use bytes::Bytes;
use prost::{DecodeError, Message};
use serde::{Serialize, Serializer};

use super::{
    AlarmAction, AlarmChange, Compact, Compare, CompareResult, CompareTarget, DeleteRange,
    LeaseGrant, LeaseTimeToLive, MemberAdd, MemberUpdate, Operation, Put, Range, Request,
    RequestError, Txn, WatchCreate, WatchRequest,
};
use crate::auth::COMMON_NAME;
use crate::proto::etcdserverpb::InternalRaftRequest;
use crate::proto::{calls, rpc};
use calls::watch_request::Request as OnStream;
use rpc::compare::TargetUnion;
use rpc::request_op::Request as Union;

/// One gRPC message from a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    method: &'static str,
    message: Bytes,
    requires_leader: bool,
    token: String,
    body: Box<CallBody>,
}

/// The decoded content of a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallBody {
    /// A request that gets a single response.
    Request(Request),
    /// A request on a watch stream.
    Watch(WatchRequest),
}

/// Why a call cannot be created.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// Servers have no such method.
    #[error("unknown method {0}")]
    UnknownMethod(String),
    /// The message cannot be decoded.
    #[error("the message is no request of this method: {0}")]
    Malformed(#[from] DecodeError),
    /// The request is invalid on every server.
    #[error(transparent)]
    Refused(#[from] RequestError),
    /// An empty message on a watch stream, which servers ignore.
    #[error("the message asks for nothing")]
    Empty,
}

type Read = fn(Bytes) -> Result<CallBody, CallError>;

/// Each method name with its decoder.
const METHODS: &[(&str, Read)] = &[
    ("KV/Range", |bytes| Ok(Request::Range(range(read(bytes)?)?).into())),
    ("KV/Put", |bytes| Ok(Request::Put(read::<rpc::PutRequest>(bytes)?.into()).into())),
    ("KV/DeleteRange", |bytes| {
        Ok(Request::DeleteRange(read::<rpc::DeleteRangeRequest>(bytes)?.into()).into())
    }),
    ("KV/Txn", |bytes| Ok(Request::Txn(txn(read(bytes)?)?).into())),
    ("KV/Compact", |bytes| {
        let rpc::CompactionRequest { revision, physical } = read(bytes)?;
        Ok(Request::Compact(Compact { revision, physical }).into())
    }),
    ("Watch/Watch", |bytes| watch(read(bytes)?)),
    ("Lease/LeaseGrant", |bytes| {
        let rpc::LeaseGrantRequest { ttl, id } = read(bytes)?;
        Ok(Request::LeaseGrant(LeaseGrant { ttl, id }).into())
    }),
    ("Lease/LeaseRevoke", |bytes| {
        let rpc::LeaseRevokeRequest { id } = read(bytes)?;
        Ok(Request::LeaseRevoke { id }.into())
    }),
    ("Lease/LeaseKeepAlive", |bytes| {
        let calls::LeaseKeepAliveRequest { id } = read(bytes)?;
        Ok(Request::LeaseKeepAlive { id }.into())
    }),
    ("Lease/LeaseTimeToLive", |bytes| {
        let calls::LeaseTimeToLiveRequest { id, keys } = read(bytes)?;
        Ok(Request::LeaseTimeToLive(LeaseTimeToLive { id, keys }).into())
    }),
    ("Lease/LeaseLeases", |_| Ok(Request::Leases.into())),
    ("Cluster/MemberAdd", |bytes| {
        let calls::MemberAddRequest { peer_urls, is_learner } = read(bytes)?;
        Ok(Request::MemberAdd(MemberAdd { peer_urls, is_learner }).into())
    }),
    ("Cluster/MemberRemove", |bytes| {
        let calls::MemberRequest { id } = read(bytes)?;
        Ok(Request::MemberRemove { id }.into())
    }),
    ("Cluster/MemberUpdate", |bytes| {
        let calls::MemberUpdateRequest { id, peer_urls } = read(bytes)?;
        Ok(Request::MemberUpdate(MemberUpdate { id, peer_urls }).into())
    }),
    ("Cluster/MemberList", |_| Ok(Request::MemberList.into())),
    ("Cluster/MemberPromote", |bytes| {
        let calls::MemberRequest { id } = read(bytes)?;
        Ok(Request::MemberPromote { id }.into())
    }),
    ("Maintenance/Alarm", |bytes| Ok(Request::Alarm(alarm(read(bytes)?)).into())),
    ("Maintenance/Status", |_| Ok(Request::Status.into())),
    ("Maintenance/Defragment", |_| Ok(Request::Defragment.into())),
    ("Maintenance/Hash", |_| Ok(Request::Hash.into())),
    ("Maintenance/HashKV", |bytes| {
        let calls::HashKvRequest { revision } = read(bytes)?;
        Ok(Request::HashKv { revision }.into())
    }),
    ("Maintenance/Snapshot", |_| Ok(Request::Snapshot.into())),
    ("Maintenance/MoveLeader", |bytes| {
        let calls::MemberRequest { id } = read(bytes)?;
        Ok(Request::MoveLeader { target: id }.into())
    }),
    ("Auth/AuthEnable", |bytes| auth(1000, &bytes)),
    ("Auth/AuthDisable", |bytes| auth(1011, &bytes)),
    ("Auth/Authenticate", |bytes| auth(1012, &bytes)),
    ("Auth/AuthStatus", |bytes| auth(1013, &bytes)),
    ("Auth/UserAdd", |bytes| auth(1100, &bytes)),
    ("Auth/UserDelete", |bytes| auth(1101, &bytes)),
    ("Auth/UserGet", |bytes| auth(1102, &bytes)),
    ("Auth/UserChangePassword", |bytes| auth(1103, &bytes)),
    ("Auth/UserGrantRole", |bytes| auth(1104, &bytes)),
    ("Auth/UserRevokeRole", |bytes| auth(1105, &bytes)),
    ("Auth/UserList", |bytes| auth(1106, &bytes)),
    ("Auth/RoleList", |bytes| auth(1107, &bytes)),
    ("Auth/RoleAdd", |bytes| auth(1200, &bytes)),
    ("Auth/RoleDelete", |bytes| auth(1201, &bytes)),
    ("Auth/RoleGet", |bytes| auth(1202, &bytes)),
    ("Auth/RoleGrantPermission", |bytes| auth(1203, &bytes)),
    ("Auth/RoleRevokePermission", |bytes| auth(1204, &bytes)),
];

impl Call {
    /// Decodes a message for a method such as `KV/Put`. If `requires_leader` is set (`hasleader` in the gRPC metadata),
    /// a server without a leader rejects the call immediately.
    pub fn new(method: &str, message: Bytes, requires_leader: bool) -> Result<Call, CallError> {
        let found = METHODS.iter().find(|(name, _)| *name == method);
        let (method, read) = found.ok_or_else(|| CallError::UnknownMethod(method.to_owned()))?;
        let mut body = read(message.clone())?;
        if let CallBody::Watch(WatchRequest::Create(create)) = &mut body {
            create.requires_leader = requires_leader;
        }
        Ok(Call { method, message, requires_leader, token: String::new(), body: Box::new(body) })
    }

    /// Attaches an auth token from the gRPC metadata. An empty string means no token.
    #[must_use]
    pub fn signed(mut self, token: &str) -> Call {
        if let CallBody::Watch(WatchRequest::Create(create)) = &mut *self.body {
            token.clone_into(&mut create.token);
        }
        Call { token: token.to_owned(), ..self }
    }

    /// Attaches the Common Name of a verified client certificate, which names the user in place of a token.
    #[must_use]
    pub fn certified(self, common_name: &str) -> Call {
        self.signed(&format!("{COMMON_NAME}{common_name}"))
    }

    /// The name given to [`Call::certified`].
    pub fn common_name(&self) -> Option<&str> {
        user_of_certificate(&self.token)
    }

    /// The auth token, or an empty string.
    pub fn token(&self) -> &str {
        &self.token
    }

    /// The names of all methods.
    pub fn methods() -> impl Iterator<Item = &'static str> {
        METHODS.iter().map(|(name, _)| *name)
    }

    /// The method: service and name, without the package.
    pub fn method(&self) -> &'static str {
        self.method
    }

    /// The message, as it was sent.
    pub fn message(&self) -> &Bytes {
        &self.message
    }

    /// Whether a server without a leader rejects the call.
    pub fn requires_leader(&self) -> bool {
        self.requires_leader
    }

    /// The decoded request.
    pub fn body(&self) -> &CallBody {
        &self.body
    }
}

/// The Common Name that [`Call::certified`] has put in place of a token.
pub fn user_of_certificate(token: &str) -> Option<&str> {
    token.strip_prefix(COMMON_NAME)
}

/// Serializes the call as it was sent. The decoded request can be derived from that.
impl Serialize for Call {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let call = (self.method, &self.message, self.requires_leader);
        if self.token.is_empty() {
            call.serialize(serializer)
        } else {
            (call, &self.token).serialize(serializer)
        }
    }
}

fn read<M: Message + Default>(bytes: Bytes) -> Result<M, CallError> {
    Ok(M::decode(bytes)?)
}

/// Wraps an Auth service message as field `field` of an `InternalRaftRequest`, the form that the log uses.
fn auth(field: u32, message: &Bytes) -> Result<CallBody, CallError> {
    let mut logged = Vec::new();
    prost::encoding::bytes::encode(field, message, &mut logged);
    let logged = Bytes::from(logged);
    read::<InternalRaftRequest>(logged.clone())?;
    Ok(Request::Auth(logged).into())
}

impl From<Request> for CallBody {
    fn from(request: Request) -> Self {
        Self::Request(request)
    }
}

impl From<rpc::PutRequest> for Put {
    fn from(put: rpc::PutRequest) -> Self {
        let rpc::PutRequest { key, value, lease, prev_kv, ignore_value, ignore_lease } = put;
        Self { key, value, lease, prev_kv, ignore_value, ignore_lease }
    }
}

impl From<rpc::DeleteRangeRequest> for DeleteRange {
    fn from(delete: rpc::DeleteRangeRequest) -> Self {
        let rpc::DeleteRangeRequest { key, range_end, prev_kv } = delete;
        Self { key, range_end, prev_kv }
    }
}

/// Rejects an unknown sort target, as etcd 3.6 does. Releases up to 3.5 crash on it if the range has at least two keys.
fn range(range: rpc::RangeRequest) -> Result<Range, CallError> {
    if !range.key.is_empty() && rpc::SortTarget::try_from(range.sort_target).is_err() {
        return Err(RequestError::InvalidSortOption.into());
    }
    Ok(range.into())
}

fn txn(txn: rpc::TxnRequest) -> Result<Txn, CallError> {
    let operations = |all: Vec<rpc::RequestOp>| -> Result<Vec<Operation>, CallError> {
        all.into_iter().map(operation).collect()
    };
    Ok(Txn {
        compares: txn.compare.into_iter().map(compare).collect(),
        success: operations(txn.success)?,
        failure: operations(txn.failure)?,
    })
}

fn operation(operation: rpc::RequestOp) -> Result<Operation, CallError> {
    Ok(match operation.request {
        Some(Union::RequestRange(one)) => Operation::Range(range(one)?),
        Some(Union::RequestPut(put)) => Operation::Put(put.into()),
        Some(Union::RequestDeleteRange(delete)) => Operation::DeleteRange(delete.into()),
        Some(Union::RequestTxn(inner)) => Operation::Txn(txn(inner)?),
        None => return Err(RequestError::KeyNotFound.into()),
    })
}

/// If the operand is missing or does not match the target, the comparison uses zero.
fn compare(compare: rpc::Compare) -> Compare {
    if let Some((result, target)) = in_place_of_unknown(&compare) {
        return Compare { key: compare.key, range_end: compare.range_end, result, target };
    }
    let result = match compare.result() {
        rpc::CompareResult::Equal => CompareResult::Equal,
        rpc::CompareResult::Greater => CompareResult::Greater,
        rpc::CompareResult::Less => CompareResult::Less,
        rpc::CompareResult::NotEqual => CompareResult::NotEqual,
    };
    let union = &compare.target_union;
    let target = match (compare.target(), union) {
        (rpc::CompareTarget::Value, Some(TargetUnion::Value(value))) => {
            CompareTarget::Value(value.clone())
        }
        (rpc::CompareTarget::Value, _) => CompareTarget::Value(Bytes::new()),
        (rpc::CompareTarget::Version, Some(TargetUnion::Version(n))) => CompareTarget::Version(*n),
        (rpc::CompareTarget::Version, _) => CompareTarget::Version(0),
        (rpc::CompareTarget::Create, Some(TargetUnion::CreateRevision(n))) => {
            CompareTarget::Create(*n)
        }
        (rpc::CompareTarget::Create, _) => CompareTarget::Create(0),
        (rpc::CompareTarget::Mod, Some(TargetUnion::ModRevision(n))) => CompareTarget::Mod(*n),
        (rpc::CompareTarget::Mod, _) => CompareTarget::Mod(0),
        (rpc::CompareTarget::Lease, Some(TargetUnion::Lease(n))) => CompareTarget::Lease(*n),
        (rpc::CompareTarget::Lease, _) => CompareTarget::Lease(0),
    };
    Compare { key: compare.key, range_end: compare.range_end, result, target }
}

/// Returns an equivalent of a comparison whose operator or target is unknown. In etcd, an unknown operator holds, except
/// on the value of a missing key. An unknown target is equal to anything.
fn in_place_of_unknown(compare: &rpc::Compare) -> Option<(CompareResult, CompareTarget)> {
    let result = rpc::CompareResult::try_from(compare.result);
    let above = match (result, rpc::CompareTarget::try_from(compare.target)) {
        (Ok(_), Ok(_)) => return None,
        (Err(_), Ok(rpc::CompareTarget::Value)) => 0,
        (Err(_) | Ok(rpc::CompareResult::Equal), _) => -1,
        (Ok(_), Err(_)) => i64::MAX,
    };
    Some((CompareResult::Greater, CompareTarget::Version(above)))
}

fn alarm(request: rpc::AlarmRequest) -> AlarmChange {
    let action = match request.action() {
        rpc::AlarmAction::Get => AlarmAction::Get,
        rpc::AlarmAction::Activate => AlarmAction::Activate,
        rpc::AlarmAction::Deactivate => AlarmAction::Deactivate,
    };
    AlarmChange { action, member_id: request.member_id, alarm: request.alarm().into() }
}

fn watch(request: calls::WatchRequest) -> Result<CallBody, CallError> {
    Ok(CallBody::Watch(match request.request.ok_or(CallError::Empty)? {
        OnStream::Create(create) => WatchRequest::Create(WatchCreate {
            no_put: create.filters().any(|filter| filter == calls::WatchFilter::Noput),
            no_delete: create.filters().any(|filter| filter == calls::WatchFilter::Nodelete),
            key: create.key,
            range_end: create.range_end,
            start_revision: create.start_revision,
            progress_notify: create.progress_notify,
            prev_kv: create.prev_kv,
            watch_id: create.watch_id,
            fragment: create.fragment,
            requires_leader: false,
            token: String::new(),
        }),
        OnStream::Cancel(cancel) => WatchRequest::Cancel { watch_id: cancel.watch_id },
        OnStream::Progress(_) => WatchRequest::Progress,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(method: &str, message: &impl Message) -> Result<Call, CallError> {
        Call::new(method, message.encode_to_vec().into(), false)
    }

    #[test]
    fn a_call_keeps_the_client_s_bytes_and_reads_what_it_knows() {
        let mut bytes = Request::put("a", "1");
        let Request::Put(put) = &mut bytes else { unreachable!("a put") };
        let mut message = rpc::PutRequest::from(put.clone()).encode_to_vec();
        // A field of a later release.
        message.extend([0xf8, 0x07, 0x01]);
        let call = Call::new("KV/Put", message.clone().into(), false).expect("a put");
        assert_eq!(*call.message(), message, "what was sent");
        assert_eq!(*call.body(), CallBody::Request(Request::put("a", "1")), "what was read");
    }

    #[test]
    fn what_no_server_takes_is_refused() {
        let unknown = Call::new("KV/Nothing", Bytes::new(), false);
        assert_eq!(unknown, Err(CallError::UnknownMethod("KV/Nothing".to_owned())));
        let torn = Call::new("KV/Put", Bytes::from_static(&[0x0a, 5, b'a']), false);
        assert!(matches!(torn, Err(CallError::Malformed(_))), "{torn:?}");
        let sorted =
            rpc::RangeRequest { key: "k".into(), sort_target: 9, ..rpc::RangeRequest::default() };
        assert_eq!(call("KV/Range", &sorted), Err(RequestError::InvalidSortOption.into()));
        let success = vec![rpc::RequestOp { request: None }];
        let empty = rpc::TxnRequest { success, ..rpc::TxnRequest::default() };
        assert_eq!(call("KV/Txn", &empty), Err(RequestError::KeyNotFound.into()));
        let nothing = calls::WatchRequest { request: None };
        assert_eq!(call("Watch/Watch", &nothing), Err(CallError::Empty));
    }
}
