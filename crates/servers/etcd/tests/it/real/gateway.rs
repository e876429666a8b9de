//! Converts requests and responses to the JSON of etcd's gateway: bytes in base64, 64-bit numbers as strings, and zero
//! values omitted.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd::request::{
    AlarmAction, AlarmKind, Compare, CompareResult, CompareTarget, DeleteRange, DeleteRangeReply,
    Event, EventKind, KeyValue, Operation, OperationReply, Put, PutReply, Range, RangeReply, Reply,
    Request, RequestError, ResponseHeader, SortOrder, SortTarget, Txn, TxnReply, WatchCreate,
    WatchResponse,
};
use serde_json::{Map, Value, json};

fn object(fields: impl IntoIterator<Item = (&'static str, Value)>) -> Value {
    let is_something = |value: &Value| match value {
        Value::Null | Value::Bool(false) => false,
        Value::String(text) => !text.is_empty() && text != "0",
        Value::Array(items) => !items.is_empty(),
        Value::Bool(true) | Value::Number(_) | Value::Object(_) => true,
    };
    let fields = fields.into_iter().filter(|(_, value)| is_something(value));
    Value::Object(fields.map(|(name, value)| (name.to_owned(), value)).collect::<Map<_, _>>())
}

pub(crate) fn bytes(bytes: &[u8]) -> Value {
    STANDARD.encode(bytes).into()
}

fn number(number: i64) -> Value {
    number.to_string().into()
}

/// Path and body of a request.
pub(crate) fn request(request: &Request) -> (&'static str, Value) {
    match request {
        Request::Put(one) => ("/v3/kv/put", put(one)),
        Request::Range(one) => ("/v3/kv/range", range(one)),
        Request::DeleteRange(one) => ("/v3/kv/deleterange", delete(one)),
        Request::Txn(one) => ("/v3/kv/txn", txn(one)),
        Request::Compact(one) => (
            "/v3/kv/compaction",
            object([("revision", number(one.revision)), ("physical", one.physical.into())]),
        ),
        Request::LeaseGrant(one) => {
            ("/v3/lease/grant", object([("TTL", number(one.ttl)), ("ID", number(one.id))]))
        }
        Request::LeaseRevoke { id } => ("/v3/lease/revoke", object([("ID", number(*id))])),
        Request::LeaseKeepAlive { id } => ("/v3/lease/keepalive", object([("ID", number(*id))])),
        Request::LeaseTimeToLive(one) => {
            ("/v3/lease/timetolive", object([("ID", number(one.id)), ("keys", one.keys.into())]))
        }
        Request::Leases => ("/v3/lease/leases", json!({})),
        Request::Alarm(one) => {
            let action = match one.action {
                AlarmAction::Get => "GET",
                AlarmAction::Activate => "ACTIVATE",
                AlarmAction::Deactivate => "DEACTIVATE",
            };
            let member = one.member_id.to_string().into();
            let fields = [("action", action.into()), ("memberID", member), alarm(one.alarm)];
            ("/v3/maintenance/alarm", object(fields))
        }
        Request::Defragment => ("/v3/maintenance/defragment", json!({})),
        Request::Status => ("/v3/maintenance/status", json!({})),
        Request::MemberList => ("/v3/cluster/member/list", json!({})),
        Request::MemberRemove { id } => {
            ("/v3/cluster/member/remove", json!({ "ID": id.to_string() }))
        }
        Request::MemberPromote { id } => {
            ("/v3/cluster/member/promote", json!({ "ID": id.to_string() }))
        }
        Request::MoveLeader { target } => {
            ("/v3/maintenance/transfer-leadership", json!({ "targetID": target.to_string() }))
        }
        other => panic!("{other:?} is not compared"),
    }
}

fn alarm(kind: AlarmKind) -> (&'static str, Value) {
    let name = match kind {
        AlarmKind::None => "",
        AlarmKind::NoSpace => "NOSPACE",
        AlarmKind::Corrupt => "CORRUPT",
    };
    ("alarm", name.into())
}

fn put(put: &Put) -> Value {
    object([
        ("key", bytes(&put.key)),
        ("value", bytes(&put.value)),
        ("lease", number(put.lease)),
        ("prev_kv", put.prev_kv.into()),
        ("ignore_value", put.ignore_value.into()),
        ("ignore_lease", put.ignore_lease.into()),
    ])
}

fn range(range: &Range) -> Value {
    let order = match range.sort_order {
        SortOrder::None => "",
        SortOrder::Ascend => "ASCEND",
        SortOrder::Descend => "DESCEND",
    };
    let target = match range.sort_target {
        SortTarget::Key => "",
        SortTarget::Version => "VERSION",
        SortTarget::Create => "CREATE",
        SortTarget::Mod => "MOD",
        SortTarget::Value => "VALUE",
    };
    object([
        ("key", bytes(&range.key)),
        ("range_end", bytes(&range.range_end)),
        ("limit", number(range.limit)),
        ("revision", number(range.revision)),
        ("sort_order", order.into()),
        ("sort_target", target.into()),
        ("serializable", range.serializable.into()),
        ("keys_only", range.keys_only.into()),
        ("count_only", range.count_only.into()),
        ("min_mod_revision", number(range.min_mod_revision)),
        ("max_mod_revision", number(range.max_mod_revision)),
        ("min_create_revision", number(range.min_create_revision)),
        ("max_create_revision", number(range.max_create_revision)),
    ])
}

fn delete(delete: &DeleteRange) -> Value {
    object([
        ("key", bytes(&delete.key)),
        ("range_end", bytes(&delete.range_end)),
        ("prev_kv", delete.prev_kv.into()),
    ])
}

fn txn(txn: &Txn) -> Value {
    let operations = |all: &[Operation]| all.iter().map(operation).collect::<Vec<_>>().into();
    object([
        ("compare", txn.compares.iter().map(compare).collect::<Vec<_>>().into()),
        ("success", operations(&txn.success)),
        ("failure", operations(&txn.failure)),
    ])
}

fn operation(operation: &Operation) -> Value {
    match operation {
        Operation::Range(one) => json!({ "request_range": range(one) }),
        Operation::Put(one) => json!({ "request_put": put(one) }),
        Operation::DeleteRange(one) => json!({ "request_delete_range": delete(one) }),
        Operation::Txn(one) => json!({ "request_txn": txn(one) }),
    }
}

fn compare(compare: &Compare) -> Value {
    let result = match compare.result {
        CompareResult::Equal => "EQUAL",
        CompareResult::Greater => "GREATER",
        CompareResult::Less => "LESS",
        CompareResult::NotEqual => "NOT_EQUAL",
    };
    // The member of a union is named even when it is zero.
    let (target, name, value) = match &compare.target {
        CompareTarget::Version(version) => ("VERSION", "version", number(*version)),
        CompareTarget::Create(revision) => ("CREATE", "create_revision", number(*revision)),
        CompareTarget::Mod(revision) => ("MOD", "mod_revision", number(*revision)),
        CompareTarget::Value(value) => ("VALUE", "value", bytes(value)),
        CompareTarget::Lease(lease) => ("LEASE", "lease", number(*lease)),
    };
    let mut json = object([
        ("key", bytes(&compare.key)),
        ("range_end", bytes(&compare.range_end)),
        ("result", result.into()),
        ("target", target.into()),
    ]);
    json[name] = value;
    json
}

/// The body that opens a watch stream.
pub(crate) fn watch(watch: &WatchCreate) -> Value {
    let filters = [(watch.no_put, "NOPUT"), (watch.no_delete, "NODELETE")];
    let filters = filters.into_iter().filter(|(is_set, _)| *is_set).map(|(_, name)| name.into());
    let create = object([
        ("key", bytes(&watch.key)),
        ("range_end", bytes(&watch.range_end)),
        ("start_revision", number(watch.start_revision)),
        ("filters", filters.collect::<Vec<Value>>().into()),
        ("prev_kv", watch.prev_kv.into()),
    ]);
    json!({ "create_request": create })
}

/// Our answer as the gateway would put it, without the ids in the header.
pub(crate) fn answer(answer: &Result<Reply, RequestError>) -> Value {
    let reply = match answer {
        Ok(reply) => reply,
        Err(error) => return json!({ "error": error.to_string() }),
    };
    match reply {
        Reply::Put(reply) => put_reply(reply),
        Reply::Range(reply) => range_reply(reply),
        Reply::DeleteRange(reply) => delete_reply(reply),
        Reply::Txn(reply) => txn_reply(reply),
        Reply::Compact(reply) => object([head(&reply.header)]),
        Reply::LeaseRevoke(reply) => object([head(&reply.header)]),
        Reply::LeaseGrant(reply) => {
            object([head(&reply.header), ("ID", number(reply.id)), ("TTL", number(reply.ttl))])
        }
        Reply::LeaseKeepAlive(reply) => {
            object([head(&reply.header), ("ID", number(reply.id)), ("TTL", number(reply.ttl))])
        }
        Reply::LeaseTimeToLive(reply) => object([
            head(&reply.header),
            ("ID", number(reply.id)),
            ("TTL", number(reply.ttl)),
            ("grantedTTL", number(reply.granted_ttl)),
            ("keys", reply.keys.iter().map(|key| bytes(key)).collect::<Vec<_>>().into()),
        ]),
        Reply::Leases(reply) => {
            let mut ids = reply.leases.clone();
            ids.sort_unstable();
            let ids = ids.into_iter().map(|id| object([("ID", number(id))]));
            object([head(&reply.header), ("leases", ids.collect::<Vec<_>>().into())])
        }
        Reply::Alarm(reply) => {
            let alarms = reply.alarms.iter().map(|one| {
                object([("memberID", one.member_id.to_string().into()), alarm(one.kind)])
            });
            object([("alarms", alarms.collect::<Vec<_>>().into())])
        }
        Reply::Defragment => json!({}),
        Reply::Status(reply) => object([
            head(&reply.header),
            ("version", reply.version.clone().into()),
            ("raftIndex", reply.raft_index.to_string().into()),
            ("raftTerm", reply.raft_term.to_string().into()),
            ("errors", reply.errors().into()),
        ]),
        Reply::MemberList(reply) => object([head(&reply.header)]),
        other => panic!("{other:?} is not compared"),
    }
}

fn head(of: &ResponseHeader) -> (&'static str, Value) {
    ("header", header(of))
}

fn header(header: &ResponseHeader) -> Value {
    object([
        ("revision", number(header.revision)),
        ("raft_term", header.raft_term.to_string().into()),
    ])
}

fn put_reply(reply: &PutReply) -> Value {
    object([
        head(&reply.header),
        ("prev_kv", reply.prev_kv.as_ref().map_or(Value::Null, key_value)),
    ])
}

fn range_reply(reply: &RangeReply) -> Value {
    object([
        head(&reply.header),
        ("kvs", reply.kvs.iter().map(key_value).collect::<Vec<_>>().into()),
        ("more", reply.more.into()),
        ("count", number(reply.count)),
    ])
}

fn delete_reply(reply: &DeleteRangeReply) -> Value {
    object([
        head(&reply.header),
        ("deleted", number(reply.deleted)),
        ("prev_kvs", reply.prev_kvs.iter().map(key_value).collect::<Vec<_>>().into()),
    ])
}

fn txn_reply(reply: &TxnReply) -> Value {
    let responses = reply.responses.iter().map(|response| match response {
        OperationReply::Range(reply) => {
            json!({ "response_range": range_reply(reply) })
        }
        OperationReply::Put(reply) => {
            json!({ "response_put": put_reply(reply) })
        }
        OperationReply::DeleteRange(reply) => {
            json!({ "response_delete_range": delete_reply(reply) })
        }
        OperationReply::Txn(reply) => {
            json!({ "response_txn": txn_reply(reply) })
        }
    });
    let responses = ("responses", responses.collect::<Vec<_>>().into());
    object([head(&reply.header), ("succeeded", reply.succeeded.into()), responses])
}

fn key_value(kv: &KeyValue) -> Value {
    object([
        ("key", bytes(&kv.key)),
        ("create_revision", number(kv.create_revision)),
        ("mod_revision", number(kv.mod_revision)),
        ("version", number(kv.version)),
        ("value", bytes(&kv.value)),
        ("lease", number(kv.lease)),
    ])
}

/// What we say on a watch stream.
pub(crate) fn watch_response(response: &WatchResponse) -> Value {
    let event = |event: &Event| {
        let kind = if event.kind == EventKind::Delete { "DELETE" } else { "" };
        object([
            ("type", kind.into()),
            ("kv", key_value(&event.kv)),
            ("prev_kv", event.prev_kv.as_ref().map_or(Value::Null, key_value)),
        ])
    };
    object([
        ("header", header(&response.header)),
        ("watch_id", number(response.watch_id)),
        ("created", response.created.into()),
        ("canceled", response.canceled.into()),
        ("compact_revision", number(response.compact_revision)),
        ("cancel_reason", response.cancel_reason.clone().into()),
        ("fragment", response.fragment.into()),
        ("events", response.events.iter().map(event).collect::<Vec<_>>().into()),
    ])
}

/// Fields that tell of other ids and another disk, or, as the applied index, that an entry's answer is
/// given a little before the entry counts as applied.
const NOT_COMPARED: [&str; 5] = ["members", "leader", "dbSize", "dbSizeInUse", "raftAppliedIndex"];

/// Their answer without what tells of another cluster, and errors by their text alone.
pub(crate) fn theirs(mut answer: Value) -> Value {
    if let Some(error) = answer.get("error") {
        return json!({ "error": error });
    }
    // The gateway in Debian's 3.5 has no field `error`.
    if let Some(message) = answer.get("message") {
        return json!({ "error": message });
    }
    // What comes on a stream, as the answer to a keep-alive does.
    if let Some(result) = answer.get_mut("result") {
        answer = result.take();
    }
    if let Some(header) = answer.get_mut("header").and_then(Value::as_object_mut) {
        header.retain(|name, _| name == "revision" || name == "raft_term");
    }
    if let Some(leases) = answer.get_mut("leases").and_then(Value::as_array_mut) {
        leases.sort_by_key(|lease| lease["ID"].as_str().and_then(|id| id.parse::<i64>().ok()));
    }
    if let Some(answer) = answer.as_object_mut() {
        answer.retain(|name, _| !NOT_COMPARED.contains(&&**name));
    }
    for (list, by) in [("alarms", "/memberID"), ("errors", "")] {
        // Go's maps have no order.
        if let Some(items) = answer.get_mut(list).and_then(Value::as_array_mut) {
            items.sort_by_key(|item| item.pointer(by).map(ToString::to_string));
        }
    }
    if let Some(keys) = answer.get_mut("keys").and_then(Value::as_array_mut) {
        let name = |key: &Value| STANDARD.decode(key.as_str().unwrap_or_default());
        keys.sort_by_key(|key| name(key).unwrap_or_default());
    }
    answer
}
