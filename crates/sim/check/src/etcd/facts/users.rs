//! A reference model of etcd's users, roles and permissions. It has no passwords. It shares code with the servers only
//! for an empty or reversed range, where the shape of etcd's interval tree decides, and for Go's unstable sort.
//!
//! Source: etcd release-3.6, `server/auth/store.go`.

use bytes::Bytes;
use etcd::auth::{Ranges, sort_permissions};
use etcd::mvcc::{Backend as _, Bucket, DiskBackend, Store};
use etcd::proto::authpb::{Permission, PermissionType, Role, User};
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::release::{Rule, Version};
use ordered::{Set, SharedMap};
use prost::Message as _;

use super::metadata::pairs;

const ROOT: &[u8] = b"root";

/// Access to a key range that a request needs.
pub(crate) struct Access {
    pub(crate) writes: bool,
    pub(crate) key: Bytes,
    pub(crate) range_end: Bytes,
}

impl Access {
    pub(crate) fn new(writes: bool, key: &Bytes, range_end: &Bytes) -> Access {
        Access { writes, key: key.clone(), range_end: range_end.clone() }
    }
}

/// The users and roles after some entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Users {
    pub(crate) is_enabled: bool,
    /// The number of changes, which is one less than the auth revision.
    pub(super) changes: u64,
    /// Each user's roles.
    roles_of: SharedMap<Bytes, Set<Bytes>>,
    roles: SharedMap<Bytes, Vec<Permission>>,
}

impl Users {
    pub(crate) fn of_store(store: &Store<DiskBackend>) -> Users {
        let value = |key: &[u8]| store.backend().get(Bucket::Auth, key).unwrap_or_default();
        let revision =
            value(b"authRevision").first_chunk().map_or(1, |bytes| u64::from_be_bytes(*bytes));
        let is_enabled = value(b"authEnabled")[..] == [1];
        let mut all = Users { is_enabled, changes: revision.saturating_sub(1), ..Users::default() };
        for (name, row) in pairs(store, Bucket::AuthUsers) {
            let roles = User::decode(row).unwrap_or_default().roles;
            all.roles_of.insert(name, roles.into_iter().map(Bytes::from).collect());
        }
        for (name, row) in pairs(store, Bucket::AuthRoles) {
            all.roles.insert(name, Role::decode(row).unwrap_or_default().key_permission);
        }
        all
    }

    /// Names a user or role that differs between two states, or else the bucket `auth`.
    pub(crate) fn difference(&self, other: &Users) -> String {
        let mut users = self.roles_of.keys().chain(other.roles_of.keys());
        let mut roles = self.roles.keys().chain(other.roles.keys());
        let user = users.find(|name| self.roles_of.get(*name) != other.roles_of.get(*name));
        let role = roles.find(|name| self.roles.get(*name) != other.roles.get(*name));
        let named = user.map(|name| ("authUsers", name)).or(role.map(|name| ("authRoles", name)));
        named.map_or("auth".to_owned(), |(bucket, name)| {
            format!("{bucket}/{}", String::from_utf8_lossy(name))
        })
    }

    fn has_role(&self, user: &[u8], role: &[u8]) -> bool {
        self.roles_of.get(user).is_some_and(|roles| roles.contains(role))
    }

    /// Whether a user may manage the cluster.
    pub(crate) fn is_admin(&self, user: &[u8]) -> bool {
        !self.is_enabled || self.has_role(user, ROOT)
    }

    /// Whether a user has all the access that a request needs.
    pub(crate) fn allows(&self, user: &[u8], needs: &[Access]) -> bool {
        self.is_admin(user) || needs.iter().all(|access| self.grants(user, access))
    }

    /// Walks from the first key through adjoining permissions, until they reach the end of the range.
    fn grants(&self, user: &[u8], access: &Access) -> bool {
        let other = if access.writes { PermissionType::Read } else { PermissionType::Write };
        let roles = self.roles_of.get(user).into_iter().flatten();
        let all = roles.filter_map(|role| self.roles.get(role)).flatten();
        let granted: Vec<&Permission> = all.filter(|one| one.perm_type() != other).collect();
        let (mut reached, goal) = (access.key.clone(), end(&access.key, &access.range_end));
        if goal.as_ref().is_some_and(|goal| *goal <= reached) {
            let mut ranges = Ranges::default();
            for one in granted {
                ranges.grant(&one.key, &one.range_end);
            }
            return ranges.allow(&access.key, &access.range_end);
        }
        loop {
            let mut ends = granted
                .iter()
                .filter(|one| !one.key.is_empty() && one.key <= reached)
                .map(|one| end(&one.key, &one.range_end));
            let is_enough = |end: &Option<Bytes>| {
                end.as_ref()
                    .is_none_or(|end| goal.as_ref().is_some_and(|goal| end.max(&reached) >= goal))
            };
            if ends.clone().any(|end| is_enough(&end)) {
                return true;
            }
            let Some(next) = ends.find_map(|end| end.filter(|end| *end > reached)) else {
                return false;
            };
            reached = next;
        }
    }

    /// Applies a request of the Auth service. Returns whether it succeeds.
    pub(super) fn apply(
        &mut self,
        user: &[u8],
        request: &InternalRaftRequest,
        version: Version,
    ) -> bool {
        let is_admin = self.is_admin(user);
        if let Some(login) = &request.authenticate {
            self.is_enabled && self.roles_of.contains_key(&login.name)
        } else if let Some(get) = &request.auth_user_get {
            (is_admin || get.name == user) && self.roles_of.contains_key(&get.name)
        } else if let Some(get) = &request.auth_role_get {
            (is_admin || self.has_role(user, &get.role)) && self.roles.contains_key(&get.role)
        } else if request.auth_status.is_some() {
            is_admin || version.has(Rule::ANYBODY_READS_AUTH_STATUS)
        } else if request.auth_user_list.is_some() || request.auth_role_list.is_some() {
            is_admin
        } else if request.auth_enable.is_some() {
            let may = is_admin && self.has_role(ROOT, ROOT);
            self.is_enabled |= may;
            may
        } else {
            let counts = if is_admin { self.change(request, version) } else { None };
            self.changes += u64::from(counts == Some(true));
            counts.is_some()
        }
    }

    /// Makes a change. Returns whether it counts for the auth revision, or `None` if it is rejected.
    fn change(&mut self, request: &InternalRaftRequest, version: Version) -> Option<bool> {
        let require = |holds: bool| holds.then_some(());
        let is_enabled = self.is_enabled;
        let is_protected = |name: &Bytes| is_enabled && name == ROOT;
        if request.auth_disable.is_some() {
            return Some(std::mem::take(&mut self.is_enabled));
        } else if let Some(add) = &request.auth_user_add {
            require(!add.name.is_empty() && !self.roles_of.contains_key(&add.name))?;
            self.roles_of.insert(add.name.clone(), Set::new());
        } else if let Some(change) = &request.auth_user_change_password {
            self.roles_of.get(&change.name)?;
        } else if let Some(delete) = &request.auth_user_delete {
            require(!is_protected(&delete.name))?;
            self.roles_of.remove(&delete.name)?;
        } else if let Some(grant) = &request.auth_user_grant_role {
            require(grant.role == ROOT || self.roles.contains_key(&grant.role))?;
            return Some(self.roles_of.get_mut(&grant.user)?.insert(grant.role.clone()));
        } else if let Some(revoke) = &request.auth_user_revoke_role {
            require(!(is_protected(&revoke.name) && revoke.role == ROOT))?;
            require(self.roles_of.get_mut(&revoke.name)?.remove(&revoke.role))?;
        } else if let Some(add) = &request.auth_role_add {
            require(!add.name.is_empty() && !self.roles.contains_key(&add.name))?;
            self.roles.insert(add.name.clone(), Vec::new());
        } else if let Some(delete) = &request.auth_role_delete {
            require(!is_protected(&delete.role))?;
            self.roles.remove(&delete.role)?;
            for user in self.roles_of.clone().keys() {
                self.roles_of.get_mut(user)?.remove(&delete.role);
            }
        } else if let Some(grant) = &request.auth_role_grant_permission {
            let new = grant.perm.clone()?;
            let is_valid = !new.key.is_empty()
                && end(&new.key, &new.range_end).is_none_or(|end| end > new.key);
            require(is_valid || !version.follows(Rule::CHECKS_PERMISSION_RANGE))?;
            add_permission(self.roles.get_mut(&grant.name)?, new);
        } else if let Some(revoke) = &request.auth_role_revoke_permission {
            let all = self.roles.get_mut(&revoke.role)?;
            let before = all.len();
            all.retain(|one| (&one.key, &one.range_end) != (&revoke.key, &revoke.range_end));
            require(all.len() < before)?;
        }
        Some(true)
    }
}

/// etcd replaces a permission only if it is the first one that starts at its key.
fn add_permission(all: &mut Vec<Permission>, new: Permission) {
    match all.iter_mut().find(|old| old.key == new.key) {
        Some(old) if old.range_end == new.range_end => *old = new,
        _ => {
            all.push(new);
            sort_permissions(all);
        }
    }
}

/// The first key after a range, or `None` if the range has no end.
fn end(key: &Bytes, range_end: &Bytes) -> Option<Bytes> {
    match &range_end[..] {
        [] => Some([key, &[0][..]].concat().into()),
        [0] => None,
        _ => Some(range_end.clone()),
    }
}
