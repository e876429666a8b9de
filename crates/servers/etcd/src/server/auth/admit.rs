//! Authenticates incoming requests and watches, and authorizes reads and administrative requests.

#![expect(clippy::wildcard_enum_match_arm, reason = "anybody may ask for the rest")]

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use prost::Message as _;

use super::{BCRYPT_COST, TokenRequest, header};
use crate::auth::{AuthError, AuthStore, ClearText, PASSWORD_BYTES_MAX, Tokens};
use crate::mvcc::DiskBackend;
use crate::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
use crate::release::Rule;
use crate::request::{
    AlarmAction, Reply, Request, RequestError, WatchCreate, WatchRequest, WatchStreamId,
};
use crate::server::Effects;
use crate::server::reads::{Read, ReadKind};
use crate::server::running::Running;

/// bbolt's maximum key length. Real etcd exits when it applies a longer name.
const NAME_BYTES_MAX: usize = 32_768;

/// Admits a request. Linearizable reads and logins must be checked against the leader's user data, and a token can be
/// newer than this server's state. Those requests first wait like a linearizable read.
pub(in crate::server) fn request(
    server: &mut Running,
    signed: TokenRequest,
    effects: &mut Effects,
) {
    let is_linearizable = match &signed.request {
        Request::Range(range) => !range.serializable,
        Request::Txn(txn) => txn.is_read_only() && !txn.is_serializable(),
        Request::Auth(message) => decode(message).authenticate.is_some(),
        _ => false,
    };
    let (client, since_ns) = (signed.id, signed.since_ns);
    if (is_linearizable || is_ahead(server, &signed.token))
        && signed.request.check(server.config.limits.txn_ops).is_ok()
    {
        server.reads.push(Read { client, ask: ReadKind::TokenRequest(Box::new(signed)), since_ns });
    } else {
        let answer = serve(server, since_ns, signed);
        server.served(client, answer, effects);
    }
}

pub(in crate::server) fn resume(server: &mut Running, now_ns: u64, effects: &mut Effects) -> bool {
    let (requests, watches) = (server.auth.caught_up.len(), server.auth.watches.len());
    for signed in std::mem::take(&mut server.auth.caught_up) {
        let (client, answer) = (signed.id, serve(server, now_ns, signed));
        server.served(client, answer, effects);
    }
    for (stream, request, since_ns) in std::mem::take(&mut server.auth.watches) {
        let is_early = matches!(&request, WatchRequest::Create(create) if is_ahead(server, &create.token))
            && now_ns < since_ns + server.config.request_timeout_ns();
        // Preserve the order of requests within a stream.
        if is_early || server.auth.watches.iter().any(|(waiting, ..)| *waiting == stream) {
            server.auth.watches.push((stream, request, since_ns));
        } else {
            watch(server, now_ns, stream, request);
        }
    }
    requests > 0 || server.auth.watches.len() < watches
}

fn is_ahead(server: &Running, token: &str) -> bool {
    Tokens::index_of(token) > server.applier.applied().index
}

/// `Call` has already checked that the message decodes.
fn decode(message: &Bytes) -> InternalRaftRequest {
    InternalRaftRequest::decode(message.clone()).unwrap_or_default()
}

/// Resolves a token to its user. Tokens are ignored while authentication is disabled, as in etcd since 3.4.28.
fn author(server: &mut Running, now_ns: u64, token: &str) -> Result<RequestHeader, AuthError> {
    if token.is_empty() || !AuthStore(&mut server.applier).is_on() {
        return Ok(RequestHeader::default());
    }
    let user = server
        .auth
        .tokens
        .user(now_ns, server.config.limits.token_ttl_ns, token)
        .ok_or(AuthError::InvalidToken)?;
    Ok(header(server, user))
}

fn serve(
    server: &mut Running,
    now_ns: u64,
    signed: TokenRequest,
) -> Result<Option<Reply>, RequestError> {
    let TokenRequest { id, token, request, since_ns } = signed;
    let author = author(server, now_ns, &token);
    server.auth.user = author.as_ref().map_or_default(|author| author.username.clone());
    let read = |server: &mut Running, ask| {
        server.reads.push_known(Read { client: id, ask, since_ns }, 0);
        Ok(None)
    };
    let answer = permit(server, author, &request).and_then(|()| match request {
        Request::Range(range) => read(server, ReadKind::Range(range)),
        Request::Txn(txn) if txn.is_read_only() => read(server, ReadKind::Txn(txn)),
        Request::Auth(message) => {
            let proposal = proposal(server, decode(&message))?;
            server.propose(now_ns, id, proposal).map(|()| None)
        }
        request => server.answer_or_propose(now_ns, id, request),
    });
    server.auth.user.clear();
    answer
}

/// Authorizes a request. A request that goes through the log is authorized when it is applied, so here its token only
/// has to be valid or absent.
fn permit(
    server: &mut Running,
    author: Result<RequestHeader, AuthError>,
    request: &Request,
) -> Result<(), RequestError> {
    let (config, store) = (&server.config, AuthStore(&mut server.applier));
    let guards_all = config.version.follows(Rule::GUARDS_ALL_CALLS);
    let is_list = match request {
        Request::Alarm(change) => change.action == AlarmAction::Get,
        request => matches!(request, Request::MemberList),
    };
    match request {
        _ if is_list && config.version.follows(Rule::USERS_LIST_MEMBERS) => {
            store.check_user(&author?)?;
        }
        Request::Status if config.version.follows(Rule::USERS_READ_STATUS) => {
            store.check_user(&author?)?;
        }
        Request::Status | Request::MoveLeader { .. }
            if config.version.follows(Rule::GUARDS_STATUS) =>
        {
            store.check_admin(&author?)?;
        }
        Request::Compact(_) | Request::Alarm(_) | Request::MemberList if guards_all => {
            store.check_admin(&author?)?;
        }
        Request::LeaseTimeToLive(asked)
            if asked.keys && config.version.follows(Rule::GUARDS_LEASE_KEYS) =>
        {
            permit_leases(&store, &author?, &[asked.id], false)?;
        }
        Request::LeaseKeepAlive { id } if guards_all => {
            permit_leases(&store, &author?, &[*id], true)?;
        }
        Request::Leases if guards_all => {
            permit_leases(&store, &author?, &store.0.lessor().ids(), false)?;
        }
        Request::LeaseGrant(_) | Request::LeaseRevoke { .. } | Request::LeaseTimeToLive(_)
            if guards_all =>
        {
            store.check_user(&author?)?;
        }
        Request::Range(range) => {
            request.check(config.limits.txn_ops)?;
            store.check_read(&author?, &range.key, &range.range_end)?;
        }
        Request::Txn(txn) if txn.is_read_only() => {
            request.check(config.limits.txn_ops)?;
            let txn = Some(txn.clone().into());
            store.check_keys(
                &author?,
                &InternalRaftRequest { txn, ..InternalRaftRequest::default() },
                config.permission_checks(),
            )?;
        }
        Request::MemberAdd(_) => {
            request.check(config.limits.txn_ops)?;
            store.check_admin(&author?)?;
        }
        Request::Defragment
        | Request::Snapshot
        | Request::Hash
        | Request::HashKv { .. }
        | Request::MemberRemove { .. }
        | Request::MemberUpdate(_)
        | Request::MemberPromote { .. } => store.check_admin(&author?)?,
        // A client with a stale token must be able to get a new one.
        Request::Auth(message) if decode(message).authenticate.is_some() => {}
        Request::Put(_)
        | Request::DeleteRange(_)
        | Request::Txn(_)
        | Request::Compact(_)
        | Request::LeaseGrant(_)
        | Request::LeaseRevoke { .. }
        | Request::Alarm(_)
        | Request::Auth(_) => drop(author?),
        _ => {}
    }
    Ok(())
}

fn permit_leases(
    store: &AuthStore<'_, DiskBackend>,
    author: &RequestHeader,
    leases: &[i64],
    writes: bool,
) -> Result<(), AuthError> {
    store.check_user(author)?;
    leases.iter().try_for_each(|lease| store.check_lease(author, *lease, writes))
}

/// Replaces a password with its hash. etcd 3.4 logs the password itself, and has no field for a hash.
fn hash_password(
    server: &mut Running,
    user: &[u8],
    password: &mut Bytes,
    hashed: &mut Bytes,
) -> Result<(), AuthError> {
    let is_limited = server.config.version.follows(Rule::REJECTS_LONG_PASSWORDS);
    AuthError::PasswordTooLong.unless(!is_limited || password.len() <= PASSWORD_BYTES_MAX)?;
    if !server.config.version.has(Rule::HASHES_PASSWORDS_FIRST) {
        hashed.clear();
    } else if !password.is_empty() {
        let clear =
            ClearText { password: std::mem::take(password), request: server.proposals.next_id() };
        *hashed = STANDARD.encode(clear.hashed_at(BCRYPT_COST, user)).into();
    }
    Ok(())
}

/// Converts an Auth request to its log form.
fn proposal(
    server: &mut Running,
    mut request: InternalRaftRequest,
) -> Result<InternalRaftRequest, RequestError> {
    if let Some(login) = &mut request.authenticate {
        AuthStore(&mut server.applier)
            .check_password(&login.name, std::mem::take(&mut login.password))?;
        login.simple_token = Tokens::prefix(server.proposals.next_id());
    } else if let Some(add) = &mut request.auth_user_add {
        if add.options.is_some_and(|options| options.no_password) {
            add.hashed_password.clear();
        } else {
            hash_password(server, &add.name, &mut add.password, &mut add.hashed_password)?;
        }
    } else if let Some(change) = &mut request.auth_user_change_password {
        hash_password(server, &change.name, &mut change.password, &mut change.hashed_password)?;
    } else if request.auth_status.is_some() && !server.config.version.has(Rule::HAS_AUTH_STATUS) {
        return Err(RequestError::NoAuthStatus);
    }
    let user = request.auth_user_add.as_ref().map(|add| &add.name);
    let name = user.or(request.auth_role_add.as_ref().map(|add| &add.name));
    if name.is_some_and(|name| name.len() > NAME_BYTES_MAX) {
        return Err(RequestError::TooLarge);
    }
    Ok(request)
}

fn watch(server: &mut Running, now_ns: u64, stream: WatchStreamId, mut request: WatchRequest) {
    if let WatchRequest::Create(create) = &request
        && let Err(error) = permit_watch(server, now_ns, create)
    {
        let code = match error {
            AuthError::InvalidToken => "Unauthenticated",
            AuthError::Denied => "PermissionDenied",
            _ => "InvalidArgument",
        };
        request = WatchRequest::Refused(format!("rpc error: code = {code} desc = {error}"));
    }
    server.applier.watch(now_ns, stream, request);
}

fn permit_watch(server: &mut Running, now_ns: u64, create: &WatchCreate) -> Result<(), AuthError> {
    let author = author(server, now_ns, &create.token)?;
    // An empty key means the lowest possible key.
    let key: &[u8] = if create.key.is_empty() { &[0] } else { &create.key };
    AuthStore(&mut server.applier).check_read(&author, key, &create.range_end)
}
