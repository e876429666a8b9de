//! The Rust and Go names of files, messages and fields, where they do not follow from the `.proto` files.

use heck::{ToShoutySnakeCase as _, ToSnakeCase as _, ToUpperCamelCase as _};
use prost_reflect::{DescriptorPool, FieldDescriptor, FileDescriptor, MessageDescriptor};

use crate::Failure;

/// The only module that belongs to `serve`. Its messages stay out of `etcd`, which the web app's build waits for.
pub const SERVE: &str = "messages";

/// The modules that belong to `quorarium-core`.
pub const CORE: [&str; 6] = ["metadata", "mvccpb", "raftpb", "shapes", "snappb", "walpb"];

/// Each file with the Rust module of its structs.
pub const MODULES: &[(&str, &str)] = &[
    ("authpb.proto", "authpb"),
    ("calls.proto", "calls"),
    ("etcdserver.proto", "etcdserverpb"),
    ("logged.proto", "etcdserverpb"),
    ("leasepb.proto", "leasepb"),
    ("membership.proto", "membership"),
    ("metadata.proto", "metadata"),
    ("mvccpb.proto", "mvccpb"),
    ("raftpb.proto", "raftpb"),
    ("rpc.proto", "rpc"),
    ("snappb.proto", "snappb"),
    ("walpb.proto", "walpb"),
    ("responses.proto", SERVE),
    ("lock.proto", SERVE),
    ("election.proto", SERVE),
    ("health.proto", SERVE),
];
pub const WITHOUT_STRUCTS: [&str; 2] = ["conf_change.proto", "services.proto"];

/// The file in which a `string` is `Bytes` in Rust.
pub const STRINGS_ARE_BYTES: &str = "rpc.proto";

/// Fields, oneofs and nested enums with their Rust names.
const RUST: &[(&str, &str)] = &[
    ("authpb.Permission.Type", "PermissionType"),
    ("etcdserverpb.Event.type", "kind"),
    ("etcdserverpb.Member.clientURLs", "client_urls"),
    ("etcdserverpb.Member.peerURLs", "peer_urls"),
    ("etcdserverpb.MemberAddRequest.peerURLs", "peer_urls"),
    ("etcdserverpb.MemberUpdateRequest.peerURLs", "peer_urls"),
    ("etcdserverpb.ResponseOp.response_delete_range", "delete_range"),
    ("etcdserverpb.ResponseOp.response_put", "put"),
    ("etcdserverpb.ResponseOp.response_range", "range"),
    ("etcdserverpb.ResponseOp.response_txn", "txn"),
    ("etcdserverpb.WatchCreateRequest.FilterType", "WatchFilter"),
    ("etcdserverpb.WatchRequest.cancel_request", "cancel"),
    ("etcdserverpb.WatchRequest.create_request", "create"),
    ("etcdserverpb.WatchRequest.progress_request", "progress"),
    ("etcdserverpb.WatchRequest.request_union", "request"),
    ("v3electionpb.LeaderKey.rev", "revision"),
];

/// Fields with their names in the errors of etcd's decoder.
const GO: &[(&str, &str)] = &[
    ("etcdserverpb.AlarmMember.memberID", "MemberID"),
    ("etcdserverpb.Metadata.cluster_id", "ClusterID"),
    ("etcdserverpb.Metadata.node_id", "NodeID"),
    ("leasepb.Lease.ID", "ID"),
    ("leasepb.Lease.TTL", "TTL"),
    ("leasepb.Lease.remaining_TTL", "RemainingTTL"),
];

/// Messages with the names of their tables.
const TABLES: &[(&str, &str)] = &[
    ("etcdserverpb.InternalRaftRequest", "REQUEST"),
    ("etcdserverpb.Request", "V2_REQUEST"),
    ("raftpb.Snapshot", "RAFT_SNAPSHOT"),
    ("snappb.Snapshot", "SNAP_FILE"),
    ("walpb.Snapshot", "SNAPSHOT_MARK"),
];

pub fn lookup(table: &[(&str, &'static str)], key: &str) -> Option<&'static str> {
    table.iter().find(|(known, _)| *known == key).map(|(_, value)| *value)
}

pub fn module(file: &FileDescriptor) -> Option<&'static str> {
    lookup(MODULES, file.name())
}

/// The Rust name of a field, a oneof or a nested enum, if prost would choose another name.
pub fn renamed(full_name: &str) -> Option<&'static str> {
    lookup(RUST, full_name)
}

/// The Rust name of a field or a oneof.
pub fn rust(full_name: &str) -> String {
    let own = full_name.rsplit('.').next().unwrap_or_default();
    renamed(full_name).unwrap_or(own).to_snake_case()
}

pub fn go(field: &FieldDescriptor) -> String {
    lookup(GO, field.full_name()).map_or_else(|| field.name().to_upper_camel_case(), str::to_owned)
}

pub fn table(message: &MessageDescriptor) -> String {
    lookup(TABLES, message.full_name()).unwrap_or(message.name()).to_shouty_snake_case()
}

/// Rejects a row that names nothing, because it would silently have no effect.
pub fn check(pool: &DescriptorPool) -> Result<(), Failure> {
    let exists = |name: &str| {
        let parent = name.rsplit_once('.').and_then(|(parent, _)| pool.get_message_by_name(parent));
        let is_member = parent.is_some_and(|parent| {
            parent.fields().any(|field| field.full_name() == name)
                || parent.oneofs().any(|oneof| oneof.full_name() == name)
        });
        is_member
            || pool.get_message_by_name(name).is_some()
            || pool.get_enum_by_name(name).is_some()
    };
    match [RUST, GO, TABLES].concat().into_iter().find(|(name, _)| !exists(name)) {
        Some((name, _)) => Err(format!("names.rs lists {name}, which no .proto file has").into()),
        None => Ok(()),
    }
}
