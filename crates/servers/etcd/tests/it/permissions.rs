//! Compares permission checks with real etcd, including empty and reversed ranges in grants and in requests.
//!
//! `SEEDS=0..2000` selects the generated roles.

use std::path::Path;

use etcd::apply::Applier;
use etcd::auth::{AuthStore, Checks};
use etcd::mvcc::{MemoryBackend, Rules, Store};
use etcd::proto::authpb::Permission;
use etcd::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
use etcd::proto::rpc;
use reference::Etcd;
use serde_json::json;

use crate::real::requests::RequestGenerator;
use crate::real::{RealEtcd, gateway};

/// A key and a range end.
type Range = (&'static str, &'static str);

const READ_WRITE: i32 = 2;
const ROLES: [&str; 2] = ["first", "second"];

/// The granted ranges, a range to delete, and whether real etcd 3.4.23 and 3.5.30 allow the deletion.
const CASES: [(&[Range], Range, bool); 21] = [
    (&[], ("a", ""), false),
    (&[("a", "")], ("a", ""), true),
    (&[("a", "")], ("a", "b"), false),
    (&[("a", "c"), ("c", "e")], ("b", "d"), true),
    (&[("a", "c"), ("d", "e")], ("b", "d"), false),
    (&[("a", "c"), ("b", "\0")], ("a", "\0"), true),
    (&[("a", "z")], ("a", "\0"), false),
    (&[("\0", "\0")], ("a", "\0"), true),
    (&[("", "\0")], ("a", ""), false),
    (&[("", "\0")], ("\0", "\0"), false),
    (&[("", "m")], ("a", "b"), false),
    (&[("c", "a")], ("b", ""), false),
    (&[("c", "a")], ("c", "a"), false),
    (&[("c", "c")], ("c", "c"), false),
    (&[("a", "e"), ("c", "b")], ("a", "e"), true),
    (&[("a", "c")], ("b", "b"), true),
    (&[("a", "c")], ("c", "c"), false),
    (&[("a", "c")], ("d", "b"), false),
    (&[("c", "e")], ("d", "a"), true),
    (&[("a", "z"), ("b", "")], ("d", "a"), true),
    // The third grant moves `b` to the root of the tree, where the search ends.
    (&[("a", "z"), ("b", ""), ("c", "")], ("d", "a"), false),
];

/// Our auth store, with a user `bob` who has all [`ROLES`].
struct Model(Applier);

impl Model {
    fn new() -> Model {
        let store = Store::restore(MemoryBackend::default(), Rules::CURRENT).unwrap();
        let mut model = Model(Applier::new(store));
        for name in ["root", "bob"] {
            let add = rpc::AuthUserAddRequest { name: name.into(), ..Default::default() };
            model.change(|request| request.auth_user_add = Some(add));
        }
        for (user, role) in [("root", "root"), ("bob", ROLES[0]), ("bob", ROLES[1])] {
            let add = rpc::AuthRoleAddRequest { name: role.into() };
            model.change(|request| request.auth_role_add = Some(add));
            let grant = rpc::AuthUserGrantRoleRequest { user: user.into(), role: role.into() };
            model.change(|request| request.auth_user_grant_role = Some(grant));
        }
        model.change(|request| request.auth_enable = Some(rpc::AuthEnableRequest {}));
        model
    }

    fn change(&mut self, fill: impl FnOnce(&mut InternalRaftRequest)) {
        let mut request = InternalRaftRequest::default();
        fill(&mut request);
        AuthStore(&mut self.0).change(request).unwrap();
    }

    fn grant(&mut self, role: &'static str, (key, end): Range, perm_type: i32) {
        let perm = Some(Permission { perm_type, key: key.into(), range_end: end.into() });
        let grant = rpc::AuthRoleGrantPermissionRequest { name: role.into(), perm };
        self.change(|request| request.auth_role_grant_permission = Some(grant));
    }

    fn may_delete(&mut self, (key, end): Range, prev_kv: bool) -> bool {
        let store = AuthStore(&mut self.0);
        let bob = RequestHeader { id: 1, username: "bob".into(), auth_revision: store.revision() };
        let delete = rpc::DeleteRangeRequest { key: key.into(), range_end: end.into(), prev_kv };
        let request = InternalRaftRequest { delete_range: Some(delete), ..Default::default() };
        store.check_keys(&bob, &request, Checks::All).is_ok()
    }
}

/// A real server with the users of [`Model`].
struct Real(RealEtcd);

impl Real {
    fn start(etcd: &Etcd) -> Real {
        let name = format!("permissions-{}", etcd.version);
        let mut real = RealEtcd::start(etcd, &Path::new(env!("CARGO_TARGET_TMPDIR")).join(name));
        real.add_user("root", &["root"]);
        real.add_user("bob", &ROLES);
        real.auth("enable", &json!({})).unwrap();
        Real(real)
    }

    /// Revokes all permissions, and continues as root.
    fn reset(&mut self) {
        self.0.log_in("root");
        for role in ROLES {
            self.0.auth("role/delete", &json!({ "role": role })).unwrap();
            self.0.add_role("bob", role);
        }
    }

    /// Returns whether the server accepts the range.
    fn grant(&mut self, role: &str, (key, end): Range, kind: i32) -> bool {
        let error = self.0.grant(role, key.as_bytes(), end.as_bytes(), kind).err();
        error.inspect(|error| assert_eq!(error, "etcdserver: invalid auth management")).is_none()
    }

    fn may_delete(&mut self, (key, end): Range, prev_kv: bool) -> bool {
        let [key, end] = [key, end].map(|text| gateway::bytes(text.as_bytes()));
        let body = json!({ "key": key, "range_end": end, "prev_kv": prev_kv });
        let error = self.0.send("/v3/kv/deleterange", &body).err();
        error.inspect(|error| assert_eq!(error, "etcdserver: permission denied")).is_none()
    }
}

#[test]
fn permissions_for_odd_ranges_are_those_recorded_from_real_etcd() {
    for (grants, range, is_allowed) in CASES {
        let mut model = Model::new();
        for grant in grants {
            model.grant(ROLES[0], *grant, READ_WRITE);
        }
        assert_eq!(model.may_delete(range, false), is_allowed, "{range:?} with {grants:?}");
    }
}

fn compare_recorded(real: &mut Real) {
    for (grants, range, is_allowed) in CASES {
        real.reset();
        for grant in grants {
            real.grant(ROLES[0], *grant, READ_WRITE);
        }
        real.0.log_in("bob");
        assert_eq!(real.may_delete(range, false), is_allowed, "{range:?} with {grants:?}");
    }
}

fn compare_generated(real: &mut Real, seed: u64) {
    const KEYS: [&str; 11] = ["", "\0", "a", "a\0", "b", "c", "d", "e", "f", "g", "h"];
    let (mut draw, mut model, mut grants) = (RequestGenerator::new(seed), Model::new(), Vec::new());
    real.reset();
    for _ in 0..draw.pick(&[2, 4, 6, 9, 14, 20, 50]) {
        let end = if draw.chance(4) { "" } else { draw.pick(&KEYS) };
        // 7 is not a permission type.
        let (role, kind) = (draw.pick(&ROLES), draw.pick(&[0, 1, READ_WRITE, READ_WRITE, 7]));
        let range = (draw.pick(&KEYS), end);
        if real.grant(role, range, kind) {
            model.grant(role, range, kind);
            grants.push((role, range, kind));
        }
    }
    real.0.log_in("bob");
    for range in KEYS[1..].iter().flat_map(|key| KEYS.map(|end| (*key, end))) {
        let reads = draw.chance(3);
        let (ours, theirs) = (model.may_delete(range, reads), real.may_delete(range, reads));
        assert_eq!(ours, theirs, "seed {seed}: {range:?}, prev_kv {reads}, with {grants:?}");
    }
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn permissions_are_those_of_real_3_4_and_3_5_servers() {
    for etcd in [Etcd::v3_4(), Etcd::v3_5()].iter().flatten() {
        println!("etcd {}", etcd.version);
        let mut real = Real::start(etcd);
        compare_recorded(&mut real);
        reference::range("SEEDS", 0..60).for_each(|seed| compare_generated(&mut real, seed));
    }
}
