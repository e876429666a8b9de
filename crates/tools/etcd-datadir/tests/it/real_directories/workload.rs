//! Sends seeded requests to a real server. Many are denied or fail, and stay in the WAL without an effect.

use bytes::Bytes;
use etcd::request::{LeaseGrant, Operation, Put, Request, Txn};
use serde_json::json;

use super::host::revision_of;
use crate::real::requests::RequestGenerator;
use crate::real::{RealEtcd, gateway};

pub(super) const ROLES: [&str; 3] = ["first", "second", "third"];

pub(super) struct Workload {
    draw: RequestGenerator,
    has_auth: bool,
    compacts: bool,
    /// Whether to send only requests whose outcome is the same in every release.
    is_plain: bool,
    /// The role, key and range end of each requested permission.
    grants: Vec<(&'static str, Bytes, Bytes)>,
}

impl Workload {
    pub(super) fn new(seed: u64, has_auth: bool, compacts: bool, is_plain: bool) -> Workload {
        Workload {
            draw: RequestGenerator::new(seed),
            has_auth,
            compacts,
            is_plain,
            grants: Vec::new(),
        }
    }

    /// Creates the users, half of the leases that requests name, and enough keys for several pages.
    pub(super) fn prepare(&mut self, server: &mut RealEtcd) {
        for id in 1..=6 {
            self.send(server, &Request::LeaseGrant(LeaseGrant { ttl: 10_000, id }));
        }
        for _ in 0..self.draw.pick(&[0, 20, 80]) {
            let put = self.large_put();
            self.send(server, &put);
        }
        if self.has_auth {
            server.add_user("root", &["root"]);
            server.add_user("alice", &ROLES[..2]);
            server.add_user("bob", &ROLES[2..]);
            (0..12).for_each(|_| self.grant(server));
            server.auth("enable", &json!({})).unwrap();
        }
    }

    /// Sends requests of all kinds, as changing users.
    pub(super) fn run(&mut self, server: &mut RealEtcd) {
        for _ in 0..6 + self.draw.below(12) {
            self.change_user(server);
            for _ in 0..10 {
                if self.has_auth && self.draw.chance(8) {
                    self.change_auth(server);
                } else {
                    let request = self.request();
                    self.send(server, &request);
                }
            }
        }
    }

    /// Sends a few writes, at least one of which succeeds.
    pub(super) fn last_batch(&mut self, server: &mut RealEtcd) {
        server.log_in("root");
        for _ in 0..=self.draw.below(4) {
            let put = self.large_put();
            assert!(self.send(server, &put), "root may write");
        }
        self.change_user(server);
        for _ in 0..self.draw.below(10) {
            let write = self.write();
            self.send(server, &write);
        }
    }

    /// Adds a megabyte to the WAL and nothing to the database, with a put whose lease does not exist.
    pub(super) fn pad_wal(server: &mut RealEtcd) {
        let value = "cGFk".repeat(350_000);
        server.log_in("root");
        let body = format!(r#"{{"key":"cGFk","lease":"99","value":"{value}"}}"#);
        let response = gateway::theirs(server.call("/v3/kv/put", &body));
        assert_eq!(response["error"], "etcdserver: requested lease not found");
    }

    /// Returns whether the request succeeded.
    fn send(&mut self, server: &mut RealEtcd, request: &Request) -> bool {
        let (path, body) = gateway::request(request);
        let Ok(response) = server.send(path, &body) else { return false };
        self.draw.revision = revision_of(&response).unwrap_or(self.draw.revision);
        true
    }

    fn request(&mut self) -> Request {
        match self.draw.request() {
            Request::Compact(_) if !self.compacts => self.write(),
            Request::Compact(_) if self.draw.chance(4) => self.draw.recent_compaction(),
            Request::Status => Request::Defragment,
            Request::LeaseKeepAlive { id } => Request::LeaseRevoke { id },
            request @ (Request::Compact(_)
            | Request::Defragment
            | Request::LeaseGrant(_)
            | Request::LeaseRevoke { .. }) => request,
            _ => self.write(),
        }
    }

    fn write(&mut self) -> Request {
        match self.draw.below(if self.is_plain { 6 } else { 10 }) {
            0..3 => Request::Put(self.draw.put()),
            3 => Request::put(self.draw.key(), "repeated"),
            4 => self.large_put(),
            5 => Request::DeleteRange(self.draw.delete()),
            6 | 7 => Request::Txn(self.draw.txn(2)),
            _ => {
                // One operation decides whether the put is allowed. Larger transactions are mostly denied.
                let put = Put { key: self.draw.key(), value: self.draw.value(), ..Put::default() };
                let success = vec![self.draw.operation(1), Operation::Put(put)];
                Request::Txn(Txn { success, ..Txn::default() })
            }
        }
    }

    /// A put of a key that no range deletion reaches.
    fn large_put(&mut self) -> Request {
        let value = format!("{:08x}", self.draw.below(1 << 32));
        let value = value.repeat(self.draw.pick(&[5, 20, 40, 80, 600]));
        Request::put(format!("data/{:03}", self.draw.below(150)), value)
    }

    fn change_user(&mut self, server: &mut RealEtcd) {
        if self.has_auth {
            server.log_in(self.draw.pick(&["root", "root", "alice", "alice", "bob", "unknown"]));
        }
    }

    fn grant(&mut self, server: &mut RealEtcd) {
        let key = if self.draw.chance(6) { Bytes::new() } else { self.draw.key() };
        let end = if self.draw.chance(4) { self.draw.key() } else { self.draw.range_end() };
        let role = self.draw.pick(&ROLES);
        let is_sent = !self.is_plain || etcd::auth::is_valid_range(&key, &end);
        let (key, end) = if is_sent { (key, end) } else { ("data/".into(), "data0".into()) };
        _ = server.grant(role, &key, &end, self.draw.pick(&[0, 1, 2, 2, 2]));
        self.grants.push((role, key, end));
    }

    /// Requests a change as the current user, who may lack the root role.
    fn change_auth(&mut self, server: &mut RealEtcd) {
        let place = usize::try_from(self.draw.below(self.grants.len() as u64)).unwrap();
        let (role, key, end) = &self.grants[place];
        let (key, end) = (gateway::bytes(key), gateway::bytes(end));
        let user = self.draw.pick(&["alice", "bob"]);
        let (method, body) = match self.draw.below(18) {
            0 => ("disable", json!({})),
            1..4 => ("enable", json!({})),
            4 | 5 => ("role/revoke", json!({ "role": role, "key": key, "range_end": end })),
            6 => ("role/delete", json!({ "role": role })),
            7 => ("role/add", json!({ "name": role })),
            8 => ("user/revoke", json!({ "name": user, "role": role })),
            9 | 10 => ("user/grant", json!({ "user": user, "role": role })),
            11 => ("user/changepw", json!({ "name": user, "password": user })),
            12 => ("user/delete", json!({ "name": "bob" })),
            13 => ("user/add", json!({ "name": "bob", "password": "bob" })),
            _ => return self.grant(server),
        };
        _ = server.auth(method, &body);
    }
}
