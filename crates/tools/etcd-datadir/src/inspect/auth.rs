//! Reads users and roles from the backend for display. Permissions are not enforced, and password hashes are omitted.

use phrase::say;
use prost::Message as _;

use super::summary::{AuthSummary, PermissionSummary, RoleSummary, UserSummary};
use crate::read::backend::{BackendError, BackendFile, contents};
use etcd::mvcc::Bucket;
use etcd::proto::authpb::{Permission, PermissionType, Role, User};
use etcd_fields::masking::masked_text;

/// Reads the buckets `auth`, `authUsers` and `authRoles`.
pub(super) fn read(backend: &BackendFile) -> Result<AuthSummary, BackendError> {
    let mut found = AuthSummary::default();
    contents::each(backend, Bucket::Auth.name(), &mut |item| {
        match &item.key[..] {
            b"authEnabled" => found.enabled = item.value[..] == [1],
            b"authRevision" => {
                let number = item.value[..].try_into().map(u64::from_be_bytes);
                found.revision = number.map_err(|_| say!("authRevision is not a number"))?;
            }
            _ => {}
        }
        Ok(())
    })?;
    contents::each(backend, Bucket::AuthUsers.name(), &mut |item| {
        let user = User::decode(item.value.clone()).map_err(|error| format!("proto: {error}"))?;
        let has_password = !user.options.is_some_and(|options| options.no_password);
        let roles = user.roles.iter().map(|role| masked_text(role.as_bytes())).collect();
        found.users.push(UserSummary { name: masked_text(&item.key), roles, has_password });
        Ok(())
    })?;
    contents::each(backend, Bucket::AuthRoles.name(), &mut |item| {
        let role = Role::decode(item.value.clone()).map_err(|error| format!("proto: {error}"))?;
        let permissions = role.key_permission.iter().map(permission).collect();
        let name = masked_text(&item.key);
        found.roles.push(RoleSummary { name, permissions });
        Ok(())
    })?;
    Ok(found)
}

fn permission(permission: &Permission) -> PermissionSummary {
    let kind = match permission.perm_type() {
        PermissionType::Read => "READ",
        PermissionType::Write => "WRITE",
        PermissionType::Readwrite => "READWRITE",
    };
    let (key, range_end) = (permission.key.clone(), permission.range_end.clone());
    PermissionSummary { kind, key, range_end }
}
