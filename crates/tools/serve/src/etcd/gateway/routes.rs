//! Maps gateway paths to gRPC methods, and methods to the descriptors of their messages.

use std::sync::LazyLock;

use etcd::release::{Rule, Version};
use prost_reflect::{DescriptorPool, MessageDescriptor, MethodDescriptor};

/// `cargo xtask proto` generates the descriptors from the services in `crates/servers/etcd/proto`.
static DESCRIPTORS: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let encoded = include_bytes!(concat!(env!("CARGO_MANIFEST_DIR"), "/descriptors.bin"));
    DescriptorPool::decode(&encoded[..]).expect("a test decodes them")
});

/// Each row has the path under `/v3/` and the method.
const ROUTES: &[[&str; 2]] = &[
    ["kv/range", "etcdserverpb.KV/Range"],
    ["kv/put", "etcdserverpb.KV/Put"],
    ["kv/deleterange", "etcdserverpb.KV/DeleteRange"],
    ["kv/txn", "etcdserverpb.KV/Txn"],
    ["kv/compaction", "etcdserverpb.KV/Compact"],
    ["watch", "etcdserverpb.Watch/Watch"],
    ["lease/grant", "etcdserverpb.Lease/LeaseGrant"],
    ["lease/keepalive", "etcdserverpb.Lease/LeaseKeepAlive"],
    ["lease/revoke", "etcdserverpb.Lease/LeaseRevoke"],
    ["lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive"],
    ["lease/leases", "etcdserverpb.Lease/LeaseLeases"],
    ["kv/lease/revoke", "etcdserverpb.Lease/LeaseRevoke"],
    ["kv/lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive"],
    ["kv/lease/leases", "etcdserverpb.Lease/LeaseLeases"],
    ["cluster/member/add", "etcdserverpb.Cluster/MemberAdd"],
    ["cluster/member/remove", "etcdserverpb.Cluster/MemberRemove"],
    ["cluster/member/update", "etcdserverpb.Cluster/MemberUpdate"],
    ["cluster/member/list", "etcdserverpb.Cluster/MemberList"],
    ["cluster/member/promote", "etcdserverpb.Cluster/MemberPromote"],
    ["maintenance/alarm", "etcdserverpb.Maintenance/Alarm"],
    ["maintenance/status", "etcdserverpb.Maintenance/Status"],
    ["maintenance/defragment", "etcdserverpb.Maintenance/Defragment"],
    ["maintenance/hash", "etcdserverpb.Maintenance/Hash"],
    ["maintenance/hashkv", "etcdserverpb.Maintenance/HashKV"],
    ["maintenance/snapshot", "etcdserverpb.Maintenance/Snapshot"],
    ["maintenance/transfer-leadership", "etcdserverpb.Maintenance/MoveLeader"],
    ["lock/lock", "v3lockpb.Lock/Lock"],
    ["lock/unlock", "v3lockpb.Lock/Unlock"],
    ["election/campaign", "v3electionpb.Election/Campaign"],
    ["election/proclaim", "v3electionpb.Election/Proclaim"],
    ["election/leader", "v3electionpb.Election/Leader"],
    ["election/observe", "v3electionpb.Election/Observe"],
    ["election/resign", "v3electionpb.Election/Resign"],
    ["auth/enable", "etcdserverpb.Auth/AuthEnable"],
    ["auth/disable", "etcdserverpb.Auth/AuthDisable"],
    ["auth/status", "etcdserverpb.Auth/AuthStatus"],
    ["auth/authenticate", "etcdserverpb.Auth/Authenticate"],
    ["auth/user/add", "etcdserverpb.Auth/UserAdd"],
    ["auth/user/get", "etcdserverpb.Auth/UserGet"],
    ["auth/user/list", "etcdserverpb.Auth/UserList"],
    ["auth/user/delete", "etcdserverpb.Auth/UserDelete"],
    ["auth/user/changepw", "etcdserverpb.Auth/UserChangePassword"],
    ["auth/user/grant", "etcdserverpb.Auth/UserGrantRole"],
    ["auth/user/revoke", "etcdserverpb.Auth/UserRevokeRole"],
    ["auth/role/add", "etcdserverpb.Auth/RoleAdd"],
    ["auth/role/get", "etcdserverpb.Auth/RoleGet"],
    ["auth/role/list", "etcdserverpb.Auth/RoleList"],
    ["auth/role/delete", "etcdserverpb.Auth/RoleDelete"],
    ["auth/role/grant", "etcdserverpb.Auth/RoleGrantPermission"],
    ["auth/role/revoke", "etcdserverpb.Auth/RoleRevokePermission"],
];

/// A gRPC method with the descriptors of its request and response.
pub(crate) struct Route {
    pub(crate) method: &'static str,
    pub(super) request: MessageDescriptor,
    pub(super) reply: MessageDescriptor,
    /// Whether the method accepts a stream of requests.
    pub(super) takes_many: bool,
    /// The release whose gateway has the route.
    pub(super) version: Version,
}

impl Route {
    pub(crate) fn find(path: &str, version: Version) -> Option<Route> {
        let exists = match path {
            "auth/status" => version.has(Rule::HAS_AUTH_STATUS),
            "maintenance/hashkv" => version.has(Rule::GATEWAY_HAS_HASH_KV),
            _ => true,
        };
        let [_, method] = ROUTES.iter().find(|[known, _]| exists && *known == path)?;
        let described = descriptor(method).expect("a test looks up the methods of all routes");
        let (request, reply) = (described.input(), described.output());
        Some(Route { method, request, reply, takes_many: described.is_client_streaming(), version })
    }
}

fn descriptor(method: &str) -> Option<MethodDescriptor> {
    let (service, name) = method.split_once('/')?;
    DESCRIPTORS.get_service_by_name(service)?.methods().find(|method| method.name() == name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schema_has_the_messages_of_every_route() {
        for [path, ..] in ROUTES {
            assert!(Route::find(path, Version::NEWEST).is_some(), "{path}");
        }
    }
}
