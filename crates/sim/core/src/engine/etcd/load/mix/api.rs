//! The operation `api` of a mixed workload: any request of etcd's API, with random options.
//!
//! All clients draw from the same few keys, leases, users, roles and alarms, so their requests race on every kind of
//! object. Many requests are meant to fail. The operator workload adds, promotes and removes members.
//!
//! Three things are left out, because real etcd violates invariants there: a deletion to the end of the keys in a
//! transaction, an alarm beside authentication before 3.6, and two kinds of alarm at once.

use bytes::Bytes;
use etcd::proto::authpb::{Permission, UserAddOptions};
use etcd::proto::calls::watch_request::Request as OnStream;
use etcd::proto::{calls, rpc};
use etcd::release::Rule;
use etcd::request::{Call, Reply};
use prost::Message;

use super::Mix;
use super::session::key_at;
use crate::base::{Node, SECOND_NS};
use crate::engine::AnswerBody;
use crate::engine::etcd::request::peer_url;
use crate::engine::etcd::{Command, MemberCommand, MemberName};
use crate::machine::Answer;
use crate::rng::Stream;
use crate::scenario::small;
use crate::workload::Host;

/// The clients move on to a new lease ID after this time.
const LEASE_NS: u64 = 2 * SECOND_NS;
const USERS: [&str; 3] = ["root", "ann", "bob"];
const ROLES: [&str; 3] = ["root", "readers", "writers"];
const PASSWORD: Bytes = Bytes::from_static(b"secret");

type Draw = fn(&mut Api<'_>) -> Bytes;

/// Each method with its weight and its request.
const METHODS: &[(u64, &str, Draw)] = &[
    (20, "KV/Range", |api| encoded(&api.range())),
    (20, "KV/Put", |api| encoded(&api.put())),
    (5, "KV/DeleteRange", |api| encoded(&api.delete())),
    (24, "KV/Txn", |api| encoded(&api.txn(2))),
    (3, "KV/Compact", |api| {
        encoded(&rpc::CompactionRequest { revision: api.revision(), physical: api.one_in(3) })
    }),
    (10, "Watch/Watch", |api| encoded(&calls::WatchRequest { request: Some(api.on_stream()) })),
    (6, "Lease/LeaseGrant", |api| encoded(&api.grant())),
    (3, "Lease/LeaseRevoke", |api| encoded(&rpc::LeaseRevokeRequest { id: api.lease() })),
    (6, "Lease/LeaseKeepAlive", |api| encoded(&calls::LeaseKeepAliveRequest { id: api.lease() })),
    (5, "Lease/LeaseTimeToLive", |api| {
        encoded(&calls::LeaseTimeToLiveRequest { id: api.lease(), keys: api.one_in(2) })
    }),
    (1, "Lease/LeaseLeases", |_| Bytes::new()),
    (1, "Cluster/MemberList", |_| Bytes::new()),
    (4, "Maintenance/Alarm", |api| encoded(&api.alarm())),
    (1, "Maintenance/Status", |_| Bytes::new()),
    (1, "Maintenance/Defragment", |_| Bytes::new()),
    (1, "Maintenance/Hash", |_| Bytes::new()),
    (1, "Maintenance/HashKV", |api| encoded(&calls::HashKvRequest { revision: api.revision() })),
    (1, "Maintenance/Snapshot", |_| Bytes::new()),
];

/// The methods that are drawn only if the servers have the Auth service.
const AUTH_METHODS: &[(u64, &str, Draw)] = &[
    (3, "Auth/AuthEnable", |_| Bytes::new()),
    (2, "Auth/AuthDisable", |_| Bytes::new()),
    (1, "Auth/AuthStatus", |_| Bytes::new()),
    (1, "Auth/Authenticate", |api| encoded(&api.password())),
    (4, "Auth/UserAdd", |api| encoded(&api.new_user())),
    (1, "Auth/UserDelete", |api| {
        encoded(&rpc::AuthUserDeleteRequest { name: api.pick(&USERS).into() })
    }),
    (1, "Auth/UserGet", |api| encoded(&rpc::AuthUserGetRequest { name: api.pick(&USERS).into() })),
    (1, "Auth/UserChangePassword", |api| encoded(&api.password())),
    (6, "Auth/UserGrantRole", |api| encoded(&api.user_and_role())),
    (1, "Auth/UserRevokeRole", |api| encoded(&api.user_and_role())),
    (1, "Auth/UserList", |_| Bytes::new()),
    (1, "Auth/RoleList", |_| Bytes::new()),
    (3, "Auth/RoleAdd", |api| encoded(&rpc::AuthRoleAddRequest { name: api.pick(&ROLES).into() })),
    (1, "Auth/RoleDelete", |api| {
        encoded(&rpc::AuthRoleDeleteRequest { role: api.pick(&ROLES).into() })
    }),
    (1, "Auth/RoleGet", |api| encoded(&rpc::AuthRoleGetRequest { role: api.pick(&ROLES).into() })),
    (6, "Auth/RoleGrantPermission", |api| encoded(&api.permission())),
    (2, "Auth/RoleRevokePermission", |api| {
        let (key, range_end) = api.keys(true);
        encoded(&rpc::AuthRoleRevokePermissionRequest {
            role: api.pick(&ROLES).into(),
            key,
            range_end,
        })
    }),
];

/// What a client knows when it draws a request.
pub(super) struct Api<'a> {
    pub(super) stream: &'a mut Stream,
    pub(super) host: &'a dyn Host,
    pub(super) mix: &'a Mix,
    /// The value to write.
    pub(super) value: Bytes,
    /// The newest revision that the client has seen.
    pub(super) revision: i64,
    pub(super) token: &'a str,
}

/// The token in the response to a login.
pub(super) fn token(command: &Command, answer: &Answer) -> Option<String> {
    let (Command::Call(call), AnswerBody::Etcd(Reply::Auth { items, .. })) =
        (command, &answer.body)
    else {
        return None;
    };
    let token = items.first().filter(|_| call.method() == "Auth/Authenticate")?;
    Some(String::from_utf8_lossy(token).into_owned())
}

fn encoded(message: &impl Message) -> Bytes {
    message.encode_to_vec().into()
}

impl Api<'_> {
    pub(super) fn draw(mut self) -> Command {
        if self.one_in(80) {
            let node = Node(1 + small(self.stream.below(self.host.spec().nodes.into())));
            return Command::Member(MemberCommand::Update {
                member: MemberName::Node(node),
                peer_urls: peer_url(node),
            });
        }
        let has_auth = self.host.spec().engine.etcd().has_auth;
        let methods = || METHODS.iter().chain(AUTH_METHODS.iter().filter(move |_| has_auth));
        let mut left = self.stream.below(methods().map(|method| method.0).sum());
        let is_drawn = |(weight, ..): &&(u64, &str, Draw)| {
            left.checked_sub(*weight).map(|rest| left = rest).is_none()
        };
        let (_, method, request) = methods().find(is_drawn).expect("the number is below the sum");
        let call = Call::new(method, request(&mut self), false).expect("the request is valid");
        Command::Call(if has_auth { self.sign(call) } else { call })
    }

    /// Most requests come from root, so that authentication is disabled again.
    fn sign(&mut self, call: Call) -> Call {
        match self.stream.below(8) {
            0 => call.signed(self.token),
            1..=3 => call.certified(self.pick(&USERS[1..])),
            _ => call.certified(USERS[0]),
        }
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.stream.below(count) == 0
    }

    fn below(&mut self, end: i32) -> i32 {
        small(self.stream.below(end.unsigned_abs().into())).cast_signed()
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[small(self.stream.below(choices.len() as u64)) as usize]
    }

    /// Returns a value one time in `count`, and 0 otherwise.
    fn sometimes(&mut self, count: u64, draw: fn(&mut Self) -> i64) -> i64 {
        if self.one_in(count) { draw(self) } else { 0 }
    }

    fn key(&mut self) -> Bytes {
        key_at(self.mix, self.stream.below(self.mix.keys())).into()
    }

    /// Draws a key and a range end. Some ranges are empty.
    fn keys(&mut self, may_be_open: bool) -> (Bytes, Bytes) {
        let (one, other) = (self.key(), self.key());
        match self.stream.below(8) {
            0 if may_be_open => (one, Bytes::from_static(b"\0")),
            1..=3 => (one.clone().min(other.clone()), one.max(other)),
            _ => (one, Bytes::new()),
        }
    }

    /// Draws a recent revision, which may be compacted or not exist yet.
    fn revision(&mut self) -> i64 {
        (self.revision + 2 - i64::from(self.below(12))).max(1)
    }

    /// Draws one of the three current lease IDs.
    fn lease(&mut self) -> i64 {
        (self.host.now_ns() / LEASE_NS + 1 + self.stream.below(3)).cast_signed()
    }

    /// An ID has one TTL. The leader may revoke a lease as expired just after a client has granted it again.
    fn grant(&mut self) -> rpc::LeaseGrantRequest {
        let id = if self.one_in(8) { 0 } else { self.lease() };
        rpc::LeaseGrantRequest { id, ttl: if id % 4 == 3 { 100 + id } else { 1 + id % 4 } }
    }

    fn range(&mut self) -> rpc::RangeRequest {
        let (key, range_end) = self.keys(true);
        let is_sorted = self.one_in(3);
        rpc::RangeRequest {
            key,
            range_end,
            limit: self.sometimes(3, |api| api.below(4).into()),
            revision: self.sometimes(4, Self::revision),
            sort_order: self.below(3) * i32::from(is_sorted),
            sort_target: self.below(5) * i32::from(is_sorted),
            serializable: self.one_in(4),
            keys_only: self.one_in(5),
            count_only: self.one_in(8),
            min_mod_revision: self.sometimes(10, Self::revision),
            max_mod_revision: self.sometimes(10, Self::revision),
            min_create_revision: self.sometimes(10, Self::revision),
            max_create_revision: self.sometimes(10, Self::revision),
        }
    }

    fn put(&mut self) -> rpc::PutRequest {
        let (ignore_value, ignore_lease) = (self.one_in(8), self.one_in(8));
        rpc::PutRequest {
            key: self.key(),
            value: if ignore_value { Bytes::new() } else { self.value.clone() },
            lease: if ignore_lease { 0 } else { self.sometimes(4, Self::lease) },
            prev_kv: self.one_in(3),
            ignore_value,
            ignore_lease,
        }
    }

    fn delete(&mut self) -> rpc::DeleteRangeRequest {
        let (key, range_end) = self.keys(false);
        rpc::DeleteRangeRequest { key, range_end, prev_kv: self.one_in(2) }
    }

    fn compare(&mut self) -> rpc::Compare {
        use rpc::compare::TargetUnion as Operand;
        let (target, operand) = match self.below(5) {
            0 => (rpc::CompareTarget::Version, Operand::Version(self.below(4).into())),
            1 => (
                rpc::CompareTarget::Create,
                Operand::CreateRevision(self.sometimes(2, Self::revision)),
            ),
            2 => (rpc::CompareTarget::Mod, Operand::ModRevision(self.revision())),
            3 => (rpc::CompareTarget::Value, Operand::Value(self.value.clone())),
            _ => (rpc::CompareTarget::Lease, Operand::Lease(self.sometimes(2, Self::lease))),
        };
        let (key, range_end) = self.keys(false);
        rpc::Compare {
            result: self.below(4),
            target: target.into(),
            key,
            range_end,
            target_union: Some(operand),
        }
    }

    /// Draws a transaction with up to `depth` levels.
    fn txn(&mut self, depth: u32) -> rpc::TxnRequest {
        let compare = (0..self.below(3)).map(|_| self.compare()).collect();
        rpc::TxnRequest { compare, success: self.branch(depth), failure: self.branch(depth) }
    }

    fn branch(&mut self, depth: u32) -> Vec<rpc::RequestOp> {
        use rpc::request_op::Request as Operation;
        let operation = |api: &mut Self| match api.below(8) {
            0 | 1 if depth > 1 => Operation::RequestTxn(api.txn(depth - 1)),
            2 => Operation::RequestDeleteRange(api.delete()),
            3..=5 => Operation::RequestRange(api.range()),
            _ => Operation::RequestPut(api.put()),
        };
        (0..self.below(3)).map(|_| rpc::RequestOp { request: Some(operation(self)) }).collect()
    }

    /// Draws a message for the client's watch stream. Few IDs keep the number of watches low.
    fn on_stream(&mut self) -> OnStream {
        let watch_id = self.below(5).into();
        let (key, range_end) = self.keys(true);
        match self.below(4) {
            0 => OnStream::Progress(calls::WatchProgressRequest {}),
            1 => OnStream::Cancel(calls::WatchCancelRequest { watch_id }),
            _ => OnStream::Create(calls::WatchCreateRequest {
                key,
                range_end,
                start_revision: self.sometimes(2, |api| {
                    api.revision() + api.sometimes(3, |api| api.below(40).into())
                }),
                progress_notify: self.one_in(2),
                filters: (0..2).filter(|_| self.one_in(5)).collect(),
                prev_kv: self.one_in(2),
                watch_id,
                fragment: self.one_in(2),
            }),
        }
    }

    /// An alarm is cleared far more often than it is raised, so that writes go on.
    fn alarm(&mut self) -> rpc::AlarmRequest {
        let settings = self.host.spec().engine.etcd();
        let may_raise = !settings.has_auth || settings.version.has(Rule::COMBINES_ALARMS);
        let (action, alarm) = match self.below(10) {
            0 if may_raise => (rpc::AlarmAction::Activate, rpc::AlarmType::Nospace),
            0..=2 => (rpc::AlarmAction::Get, rpc::AlarmType::None),
            _ => (rpc::AlarmAction::Deactivate, rpc::AlarmType::Nospace),
        };
        rpc::AlarmRequest { action: action.into(), member_id: 1, alarm: alarm.into() }
    }

    /// Few users have a password, because hashing it takes longer than a hundred other requests.
    fn new_user(&mut self) -> rpc::AuthUserAddRequest {
        let options = Some(UserAddOptions { no_password: !self.one_in(6) });
        rpc::AuthUserAddRequest {
            name: self.pick(&USERS).into(),
            password: PASSWORD,
            options,
            ..Default::default()
        }
    }

    /// A login has the same fields as a change of password.
    fn password(&mut self) -> rpc::AuthUserChangePasswordRequest {
        rpc::AuthUserChangePasswordRequest {
            name: self.pick(&USERS).into(),
            password: PASSWORD,
            ..Default::default()
        }
    }

    /// A revocation has the same fields as a grant. Only root gets the root role, so that the others can be denied.
    fn user_and_role(&mut self) -> rpc::AuthUserGrantRoleRequest {
        let user = self.pick(&USERS);
        let role = if user == USERS[0] { ROLES[0] } else { self.pick(&ROLES[1..]) };
        rpc::AuthUserGrantRoleRequest { user: user.into(), role: role.into() }
    }

    fn permission(&mut self) -> rpc::AuthRoleGrantPermissionRequest {
        let (key, range_end) = self.keys(true);
        let perm = Some(Permission { perm_type: self.below(3), key, range_end });
        rpc::AuthRoleGrantPermissionRequest { name: self.pick(&ROLES).into(), perm }
    }
}
