//! The buckets `auth`, `authUsers` and `authRoles`, and the requests that read and change them.

use std::ops::ControlFlow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use prost::Message;

use super::{AuthError, ClearText, ROOT};
use crate::apply::{Applier, order};
use crate::mvcc::backend::AUTH_REVISION;
use crate::mvcc::{Backend, Bucket};
use crate::proto::authpb::{Permission, PermissionType, Role, User};
use crate::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
use crate::proto::rpc::{
    AuthRoleGrantPermissionRequest, AuthRoleRevokePermissionRequest, AuthUserAddRequest,
};
use crate::release::Rule;

/// In the bucket `auth`: 1 if authentication is enabled.
const ENABLED: &[u8] = b"authEnabled";

/// The users and roles in the backend of a state machine.
pub struct AuthStore<'a, B>(pub &'a mut Applier<B>);

/// The effect of an Auth request.
pub enum Changed {
    /// Nothing that affects tokens or permissions.
    Nothing,
    /// Authentication was enabled.
    Enabled,
    /// Authentication was disabled.
    Disabled,
    /// A user was added or deleted, or a password was changed. A clear-text password has not been stored yet. Hashing
    /// is slow, so the caller decides when to do it.
    Password(Bytes, Option<ClearText>),
    /// A role or its assignment changed.
    Roles,
}

/// Whether a backend has authentication enabled.
pub fn is_enabled(backend: &impl Backend) -> bool {
    backend.get(Bucket::Auth, ENABLED).is_some_and(|value| value[..] == [1])
}

type Change = Result<Changed, AuthError>;

impl<B: Backend> AuthStore<'_, B> {
    /// Whether authentication is enabled.
    pub fn is_on(&self) -> bool {
        is_enabled(self.0.store().backend())
    }

    /// The auth revision, which counts changes. It is 1 after a server's first startup.
    pub fn revision(&self) -> u64 {
        let stored = self.value(Bucket::Auth, AUTH_REVISION);
        stored.and_then(|bytes| bytes[..].try_into().ok()).map_or(1, u64::from_be_bytes)
    }

    pub(crate) fn user(&self, name: &[u8]) -> Result<User, AuthError> {
        let stored = self.value(Bucket::AuthUsers, name);
        stored.and_then(|bytes| User::decode(bytes).ok()).ok_or(AuthError::UserNotFound)
    }

    pub(super) fn role(&self, name: &[u8]) -> Result<Role, AuthError> {
        let stored = self.value(Bucket::AuthRoles, name);
        stored.and_then(|bytes| Role::decode(bytes).ok()).ok_or(AuthError::RoleNotFound)
    }

    pub(crate) fn check_password(&self, name: &[u8], password: Bytes) -> Result<(), AuthError> {
        AuthError::NotEnabled.unless(self.is_on())?;
        let user = self.user(name).map_err(|_| AuthError::Failed)?;
        AuthError::NoPassword.unless(!user.options.is_some_and(|options| options.no_password))?;
        AuthError::Failed
            .unless(ClearText { password, request: 0 }.is_hashed_as(&user.password) == Some(true))
    }

    /// Checks that the author may manage users, members and the backend. A stale auth revision is accepted.
    pub fn check_admin(&self, author: &RequestHeader) -> Result<(), AuthError> {
        if !self.is_on() {
            return Ok(());
        }
        AuthError::UserEmpty.unless(!author.username.is_empty())?;
        AuthError::Denied.unless(has_role(&self.user(&author.username)?, ROOT))
    }

    /// Checks that the request has a user, if authentication is enabled.
    pub(crate) fn check_user(&self, author: &RequestHeader) -> Result<(), AuthError> {
        AuthError::UserEmpty.unless(!self.is_on() || !author.username.is_empty())
    }

    /// Serves a request that lists names, encoded permissions or the status. Returns `None` for other requests. Users
    /// may read their own account and their own roles.
    pub(crate) fn list(
        &self,
        author: &RequestHeader,
        request: &InternalRaftRequest,
    ) -> Result<Option<Vec<Bytes>>, AuthError> {
        let permit = |is_own| if is_own { Ok(()) } else { self.check_admin(author) };
        if let Some(get) = &request.auth_user_get {
            permit(get.name == author.username)?;
            return Ok(Some(self.user(&get.name)?.roles.into_iter().map(Bytes::from).collect()));
        }
        if let Some(get) = &request.auth_role_get {
            permit(
                self.user(&author.username).is_ok_and(|user| has_role(&user, &text(&get.role))),
            )?;
            let mut permissions = self.role(&get.role)?.key_permission;
            if get.role == ROOT && self.0.version.has(Rule::ROOT_ROLE_HAS_ALL_KEYS) {
                let (perm_type, range_end) =
                    (PermissionType::Readwrite.into(), Bytes::from_static(&[0]));
                permissions = vec![Permission { perm_type, key: Bytes::new(), range_end }];
            }
            return Ok(Some(permissions.iter().map(|one| one.encode_to_vec().into()).collect()));
        }
        if request.auth_status.is_some() {
            permit(self.0.version.has(Rule::ANYBODY_READS_AUTH_STATUS))?;
            let is_on = if self.is_on() { "true" } else { "false" };
            return Ok(Some(vec![is_on.into(), self.revision().to_string().into()]));
        }
        let users = request.auth_user_list.map(|_| Bucket::AuthUsers);
        let Some(bucket) = users.or(request.auth_role_list.map(|_| Bucket::AuthRoles)) else {
            return Ok(None);
        };
        permit(false)?;
        Ok(Some(self.names(bucket).iter().map(|name| text(name).into()).collect()))
    }

    /// Applies a request that changes users or roles, without checking permissions.
    pub fn change(&mut self, request: InternalRaftRequest) -> Change {
        let changed = self.change_one(request)?;
        if !matches!(changed, Changed::Nothing | Changed::Enabled) {
            let next = self.revision() + 1;
            self.set(Bucket::Auth, AUTH_REVISION, next.to_be_bytes().to_vec());
        }
        Ok(changed)
    }

    fn change_one(&mut self, request: InternalRaftRequest) -> Change {
        let is_on = self.is_on();
        let keep_root = |is_root: bool| AuthError::InvalidManagement.unless(!(is_on && is_root));
        let id = request.header.as_ref().map_or(0, |header| header.id);
        if request.auth_enable.is_some() {
            self.enable()
        } else if request.auth_disable.is_some() && is_on {
            self.set(Bucket::Auth, ENABLED, vec![0]);
            Ok(Changed::Disabled)
        } else if let Some(add) = request.auth_user_add {
            self.add_user(add, id)
        } else if let Some(change) = request.auth_user_change_password {
            let clear = ClearText { password: change.password, request: id };
            Ok(self.set_password(self.user(&change.name)?, &change.hashed_password, Some(clear)))
        } else if let Some(delete) = request.auth_user_delete {
            keep_root(delete.name == ROOT)?;
            self.user(&delete.name)?;
            self.0.backend_mut().delete(Bucket::AuthUsers, &delete.name);
            Ok(Changed::Password(delete.name, None))
        } else if let Some(grant) = request.auth_user_grant_role {
            self.grant_role(&grant.user, &grant.role)
        } else if let Some(revoke) = request.auth_user_revoke_role {
            keep_root(revoke.name == ROOT && revoke.role == ROOT)?;
            self.revoke_role(&revoke.name, &revoke.role)
        } else if let Some(add) = request.auth_role_add {
            AuthError::RoleEmpty.unless(!add.name.is_empty())?;
            AuthError::RoleExists.unless(self.role(&add.name).is_err())?;
            Ok(self.set_role(&Role { name: add.name, ..Role::default() }))
        } else if let Some(delete) = request.auth_role_delete {
            keep_root(delete.role == ROOT)?;
            self.delete_role(&delete.role)
        } else if let Some(grant) = request.auth_role_grant_permission {
            self.grant_permission(grant)
        } else if let Some(revoke) = request.auth_role_revoke_permission {
            self.revoke_permission(&revoke)
        } else {
            Ok(Changed::Nothing)
        }
    }

    fn enable(&mut self) -> Change {
        let root = self.user(ROOT.as_bytes()).map_err(|_| AuthError::NoRootUser)?;
        AuthError::NoRootRole.unless(has_role(&root, ROOT))?;
        self.set(Bucket::Auth, ENABLED, vec![1]);
        Ok(Changed::Enabled)
    }

    fn add_user(&mut self, add: AuthUserAddRequest, request: u64) -> Change {
        AuthError::UserEmpty.unless(!add.name.is_empty())?;
        AuthError::UserExists.unless(self.user(&add.name).is_err())?;
        let has_none = add.options.is_some_and(|options| options.no_password);
        let user = User { name: add.name, options: add.options, ..User::default() };
        let clear = (!has_none).then_some(ClearText { password: add.password, request });
        Ok(self.set_password(user, &add.hashed_password, clear))
    }

    fn set_password(&mut self, user: User, hashed: &[u8], clear: Option<ClearText>) -> Changed {
        let user = User { password: STANDARD.decode(hashed).unwrap_or_default().into(), ..user };
        self.set_user(&user);
        Changed::Password(user.name, clear.filter(|_| user.password.is_empty()))
    }

    fn grant_role(&mut self, user: &[u8], role: &[u8]) -> Change {
        let (mut user, name) = (self.user(user)?, text(role));
        AuthError::RoleNotFound.unless(name == ROOT || self.role(role).is_ok())?;
        let Err(place) = user.roles.binary_search(&name) else { return Ok(Changed::Nothing) };
        user.roles.insert(place, name);
        self.set_user(&user);
        Ok(Changed::Roles)
    }

    fn revoke_role(&mut self, user: &[u8], role: &[u8]) -> Change {
        let mut user = self.user(user)?;
        let place = user.roles.binary_search(&text(role)).map_err(|_| AuthError::RoleNotGranted)?;
        user.roles.remove(place);
        self.set_user(&user);
        Ok(Changed::Roles)
    }

    fn delete_role(&mut self, name: &[u8]) -> Change {
        self.role(name)?;
        self.0.backend_mut().delete(Bucket::AuthRoles, name);
        for user in self.names(Bucket::AuthUsers) {
            // Users without the role are unchanged.
            let _ = self.revoke_role(&user, name);
        }
        Ok(Changed::Roles)
    }

    fn grant_permission(&mut self, grant: AuthRoleGrantPermissionRequest) -> Change {
        let new = grant.perm.ok_or(AuthError::PermissionNotGiven)?;
        let is_checked = self.0.version.follows(Rule::CHECKS_PERMISSION_RANGE);
        AuthError::InvalidManagement
            .unless(!is_checked || is_valid_range(&new.key, &new.range_end))?;
        let mut role = self.role(&grant.name)?;
        let permissions = &mut role.key_permission;
        // If several permissions start at this key, only the first is compared.
        let first = permissions.partition_point(|old| old.key < new.key);
        match permissions.get_mut(first) {
            Some(old) if old.key == new.key && old.range_end == new.range_end => {
                old.perm_type = new.perm_type;
            }
            _ => {
                permissions.push(new);
                sort_permissions(permissions);
            }
        }
        Ok(self.set_role(&role))
    }

    fn revoke_permission(&mut self, revoke: &AuthRoleRevokePermissionRequest) -> Change {
        let mut role = self.role(&revoke.role)?;
        let before = role.key_permission.len();
        role.key_permission
            .retain(|one| one.key != revoke.key || one.range_end != revoke.range_end);
        AuthError::PermissionNotGranted.unless(role.key_permission.len() < before)?;
        Ok(self.set_role(&role))
    }

    pub(crate) fn set_user(&mut self, user: &User) {
        self.set(Bucket::AuthUsers, &user.name, user.encode_to_vec());
    }

    fn set_role(&mut self, role: &Role) -> Changed {
        self.set(Bucket::AuthRoles, &role.name, role.encode_to_vec());
        Changed::Roles
    }

    fn names(&self, bucket: Bucket) -> Vec<Bytes> {
        let mut names = Vec::new();
        self.0.store().backend().scan(bucket, &[], None, &mut |name, _| {
            names.push(Bytes::copy_from_slice(name));
            ControlFlow::Continue(())
        });
        names
    }

    fn value(&self, bucket: Bucket, name: &[u8]) -> Option<Bytes> {
        self.0.store().backend().get(bucket, name)
    }

    fn set(&mut self, bucket: Bucket, name: &[u8], value: Vec<u8>) {
        self.0.backend_mut().put(bucket, name, value.into());
    }
}

/// Sorts by key as etcd does. Go's sort is not stable, and the order decides which permission a later grant replaces.
pub fn sort_permissions(permissions: &mut [Permission]) {
    order::sort(permissions, &|one, other| one.key < other.key);
}

/// Whether a permission has a key and a range that is not empty.
pub fn is_valid_range(key: &[u8], range_end: &[u8]) -> bool {
    !key.is_empty() && (matches!(range_end, [] | [0]) || key < range_end)
}

pub(super) fn has_role(user: &User, role: &str) -> bool {
    user.roles.iter().any(|own| own == role)
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}
