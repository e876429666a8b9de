//! The additional requests of `load sessions api=all`.
//!
//! All clients draw from the same paths, which are the workload's keys and one child of each. A path changes its kind,
//! its ACL and its watchers over time, so requests race on one container, one TTL node or one ACL. Expected versions
//! are small numbers, so that they often match.

use ::zookeeper::Acl;
use ::zookeeper::tree::QUOTA;

use super::super::command::{Ask, Create, Limit, ReadArguments};
use super::{Sessions, parent};
use crate::rng::Stream;
use crate::workload::{fill, value_text};

/// The longest TTL of a node.
const TTL_MS_MAX: u64 = 1_000;
/// The child that each key may have.
const CHILD: &str = "/child";

/// Draws requests for one client.
pub(super) struct Api<'a> {
    pub(super) load: &'a Sessions,
    pub(super) stream: &'a mut Stream,
    /// The operation's number in the workload.
    pub(super) number: u64,
}

impl Api<'_> {
    /// Draws a request that may be sent along with others.
    pub(super) fn request(&mut self) -> Ask {
        let (path, is_set) = (self.path(), self.one_in(2));
        let above = if self.one_in(3) { parent(&path) } else { path.clone() };
        let read = |path| ReadArguments { path, stat: true, watch: is_set };
        match self.stream.below(40) {
            0..=13 => self.write(path),
            14..=17 => {
                let more = (0..=self.stream.below(3)).map(|_| self.operation(&path));
                Ask::Multi(more.collect())
            }
            18..=21 => Ask::SetAcl { path, acl: self.acl(), version: self.version(), stat: true },
            22 | 23 => Ask::GetAcl(ReadArguments { watch: false, ..read(path) }),
            24 => {
                let credentials = if is_set { "ann:secret" } else { "bob:secret" }.to_owned();
                Ask::AddAuth { scheme: "digest".to_owned(), credentials }
            }
            25 => Ask::WhoAmI,
            26 | 27 => Ask::AddWatch { path: above, is_recursive: is_set },
            28 | 29 => Ask::RemoveWatches(above),
            30 => Ask::Ephemerals(above),
            31 => Ask::Count(above),
            32 => Ask::Sync(path),
            33 | 34 => Ask::Get(read(path)),
            35 => Ask::Stat(read(path)),
            36 | 37 => Ask::List(read(above)),
            38 => Ask::ListAll(ReadArguments { stat: false, ..read(path) }),
            _ => Ask::DeleteAll(path),
        }
    }

    /// Draws a command for the quota of the keys' parent.
    ///
    /// zkCli changes a quota with several writes. If those interleave, or `delquota` is interrupted, the usage is wrong
    /// until a restart, as it is upstream. So only one client sends these commands, and it deletes the quota
    /// atomically.
    pub(super) fn quota(&mut self) -> Ask {
        let path = parent(&self.load.first_path());
        let most = self.stream.below(20) + 2;
        let bytes = most * u64::from(self.load.value_bytes);
        let (limit, most) = match self.stream.below(7) {
            _ if path == "/" => return Ask::ListQuota(path),
            0 => (Limit::Count, most),
            1 => (Limit::Bytes, bytes),
            2 => (Limit::CountHard, most),
            3 => (Limit::BytesHard, bytes),
            4 => return Ask::ListQuota(path),
            _ => return Ask::DeleteAll(format!("{QUOTA}{path}")),
        };
        Ask::SetQuota { path, limit, most: most.cast_signed() }
    }

    /// Draws a part of a `multi`. Half of the parts use the same path, so that they depend on each other.
    fn operation(&mut self, shared: &str) -> Ask {
        let path = if self.one_in(2) { shared.to_owned() } else { self.path() };
        if self.one_in(4) { Ask::Check { path, version: self.version() } } else { self.write(path) }
    }

    fn write(&mut self, path: String) -> Ask {
        let length = self.stream.below(u64::from(self.load.value_bytes) + 1);
        let data = value_text(self.number, usize::try_from(length).unwrap_or_default());
        match self.stream.below(7) {
            0 => Ask::Set { path, data, version: self.version(), stat: true, creates: false },
            1 | 2 => Ask::Delete { path, version: self.version() },
            _ => Ask::Create(self.create(path, data)),
        }
    }

    fn create(&mut self, path: String, data: String) -> Create {
        let acl = if self.one_in(3) { self.acl() } else { Vec::new() };
        let data = (!acl.is_empty() || !self.one_in(8)).then_some(data);
        // Only `deleteall` removes a persistent sequential znode, so those are created below a key.
        let (kind, is_below_key) = (self.stream.below(6), path.ends_with(CHILD));
        let (is_ephemeral, is_container) = (kind == 0, kind == 1 || kind == 2);
        let ttl_ms = if kind == 3 || kind == 4 { 1 + self.stream.below(TTL_MS_MAX) } else { 0 };
        let is_sequential = !is_container && is_below_key && self.one_in(4);
        let ttl_ms = ttl_ms.cast_signed();
        Create { path, data, acl, is_sequential, is_ephemeral, is_container, ttl_ms }
    }

    /// Draws an ACL under which some client keeps `ADMIN`. The server rejects the IPv6 address, and `auth` before
    /// `addauth`.
    fn acl(&mut self) -> Vec<Acl> {
        let perms = i32::try_from(self.stream.below(32)).unwrap_or_default();
        let entry =
            |perms, scheme: &str, id: &str| Acl { perms, scheme: scheme.into(), id: id.into() };
        match self.stream.below(5) {
            0 | 1 => vec![entry(Acl::ALL, "auth", ""), Acl::world(perms)],
            2 => vec![entry(perms | Acl::ADMIN, "ip", "10.0.0.0/8"), entry(Acl::ALL, "ip", "::1")],
            3 => vec![
                entry(perms | Acl::ADMIN, "ip", "10.0.0.0/8"),
                entry(Acl::ALL, "ip", "10.9.9.9"),
            ],
            _ => vec![Acl::world(Acl::ALL)],
        }
    }

    fn path(&mut self) -> String {
        let key = fill(&self.load.key, self.stream);
        if key != "/" && self.one_in(2) { key + CHILD } else { key }
    }

    fn version(&mut self) -> i32 {
        if self.one_in(2) { -1 } else { self.one_in(3).into() }
    }

    fn one_in(&mut self, count: u64) -> bool {
        self.stream.below(count) == 0
    }
}
