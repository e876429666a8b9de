//! Users, roles and permissions: how the backend stores them and how log entries change them.
//!
//! A server authorizes an entry when it applies it. The entry's header names the user, and the backend holds the user's
//! permissions. A rejected entry changes nothing. Running servers (`server::auth`) and the data directory tools share
//! these rules.
//!
//! Source: etcd release-3.4, `auth/store.go`, `auth/range_perm_cache.go`, `etcdserver/apply_auth.go`.

mod password;
mod ranges;
mod rights;
mod store;
mod tokens;

pub(crate) use password::BYTES_MAX as PASSWORD_BYTES_MAX;
pub use password::ClearText;
pub use ranges::Ranges;
pub use rights::Checks;
pub use store::{AuthStore, Changed, is_enabled, is_valid_range, sort_permissions};
pub(crate) use tokens::{COMMON_NAME, Tokens};

use crate::request::RequestError;

/// The name of the superuser and of the role with full access.
pub(crate) const ROOT: &str = "root";

/// Why a request was rejected. The messages match etcd's.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize, thiserror::Error,
)]
#[allow(missing_docs, reason = "the message describes each variant")]
pub enum AuthError {
    #[error("etcdserver: root user does not exist")]
    NoRootUser,
    #[error("etcdserver: root user does not have root role")]
    NoRootRole,
    #[error("etcdserver: user name is empty")]
    UserEmpty,
    #[error("etcdserver: user name already exists")]
    UserExists,
    #[error("etcdserver: user name not found")]
    UserNotFound,
    #[error("etcdserver: role name is empty")]
    RoleEmpty,
    #[error("etcdserver: role name already exists")]
    RoleExists,
    #[error("etcdserver: role name not found")]
    RoleNotFound,
    #[error("etcdserver: role is not granted to the user")]
    RoleNotGranted,
    #[error("etcdserver: permission not given")]
    PermissionNotGiven,
    #[error("etcdserver: permission is not granted to the role")]
    PermissionNotGranted,
    #[error("etcdserver: permission denied")]
    Denied,
    #[error("etcdserver: authentication is not enabled")]
    NotEnabled,
    #[error("etcdserver: authentication failed, invalid user ID or password")]
    Failed,
    #[error("etcdserver: invalid auth token")]
    InvalidToken,
    #[error("etcdserver: invalid auth management")]
    InvalidManagement,
    #[error("etcdserver: revision of auth store is old")]
    OldRevision,
    #[error("auth: authentication failed, password was given for no password user")]
    NoPassword,
    #[error("bcrypt: password length exceeds 72 bytes")]
    PasswordTooLong,
}

impl AuthError {
    /// Returns this error unless `holds` is true.
    pub(crate) fn unless(self, holds: bool) -> Result<(), AuthError> {
        if holds { Ok(()) } else { Err(self) }
    }
}

impl From<AuthError> for RequestError {
    fn from(error: AuthError) -> RequestError {
        RequestError::Auth(error)
    }
}
