//! Applies committed Auth entries, and rejects committed writes whose user lacks permission.

use bytes::Bytes;
use raft::{Entry, EntryType};

use super::{BCRYPT_COST, Outcome};
use crate::apply::Applied;
use crate::auth::{AuthError, AuthStore, Changed, Tokens};
use crate::proto::LoggedRequest;
use crate::proto::authpb::User;
use crate::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
use crate::release::Rule;
use crate::request::Reply;
use crate::server::running::Running;

pub(in crate::server) fn entry(
    server: &mut Running,
    now_ns: u64,
    entry: &Entry,
) -> Option<Outcome> {
    if entry.entry_type != EntryType::Normal
        || entry.index <= server.applier.store().consistent_index()
    {
        return None;
    }
    let Ok(LoggedRequest::V3(request)) = LoggedRequest::decode(&entry.data) else { return None };
    let author = request.header.clone().unwrap_or_default();
    let checks = server.config.permission_checks();
    let is_status =
        request.auth_status.is_some() && server.config.version.has(Rule::HAS_AUTH_STATUS);
    let refusal = if is_status || is_about_users(&request) {
        None
    } else if server.applier.passes_users() {
        return None;
    } else {
        Some(AuthStore(&mut server.applier).check_keys(&author, &request, checks).err()?)
    };
    // Apply an empty entry in its place, to advance the applied and consistent indexes.
    let counted = server.applier.apply(&Entry { data: Bytes::new(), ..entry.clone() });
    Some(counted.map(|_| {
        let items = refusal.map_or_else(|| carry_out(server, now_ns, &author, *request), Err);
        let result = items.map(|items| Reply::Auth { header: server.header_now(), items });
        Applied::V3 { proposal_id: author.id, result: result.map_err(Into::into) }
    }))
}

fn is_about_users(request: &InternalRaftRequest) -> bool {
    request.authenticate.is_some()
        || request.auth_enable.is_some()
        || request.auth_disable.is_some()
        || request.auth_user_add.is_some()
        || request.auth_user_delete.is_some()
        || request.auth_user_get.is_some()
        || request.auth_user_change_password.is_some()
        || request.auth_user_grant_role.is_some()
        || request.auth_user_revoke_role.is_some()
        || request.auth_user_list.is_some()
        || request.auth_role_list.is_some()
        || request.auth_role_add.is_some()
        || request.auth_role_delete.is_some()
        || request.auth_role_get.is_some()
        || request.auth_role_grant_permission.is_some()
        || request.auth_role_revoke_permission.is_some()
}

fn carry_out(
    server: &mut Running,
    now_ns: u64,
    author: &RequestHeader,
    request: InternalRaftRequest,
) -> Result<Vec<Bytes>, AuthError> {
    let (index, passes) = (server.applier.applied().index, server.applier.passes_users());
    let (mut store, tokens) = (AuthStore(&mut server.applier), &mut server.auth.tokens);
    if let Some(login) = request.authenticate {
        AuthError::NotEnabled.unless(store.is_on())?;
        AuthError::Failed.unless(store.user(&login.name).is_ok())?;
        let ttl_ns = server.config.limits.token_ttl_ns;
        return Ok(vec![tokens.issue(now_ns, ttl_ns, &login.simple_token, index, login.name)]);
    }
    if let Some(items) = store.list(author, &request)? {
        return Ok(items);
    }
    if !passes {
        store.check_admin(author)?;
    }
    match store.change(request)? {
        Changed::Password(name, clear) => {
            tokens.revoke(&name);
            if let Some(clear) = clear {
                let password = clear.hashed_at(BCRYPT_COST, &name);
                store.set_user(&User { password, ..store.user(&name)? });
            }
        }
        Changed::Disabled => *tokens = Tokens::default(),
        Changed::Nothing | Changed::Enabled | Changed::Roles => {}
    }
    // Save the consistent index with the change. Otherwise a restart would apply the change again.
    server.applier.flush();
    Ok(Vec::new())
}
