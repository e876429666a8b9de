//! The Auth service of a running server. It checks tokens when a request arrives, and permissions when the request is
//! served or applied.
//!
//! Without [`has_auth`](super::ServerConfig::has_auth), a server ignores tokens and skips Auth entries.
//!
//! In every simulated release, all members check a transaction's read permissions, not only the member that received
//! it.
//!
//! Source: etcd release-3.4, `etcdserver/v3_server.go`, `api/v3rpc/{maintenance,watch}.go`.

pub(super) mod admit;
pub(super) mod apply;

use bytes::Bytes;

use super::proposals::Proposer;
use super::running::Running;
use crate::apply::{Applied, ApplyError};
use crate::auth::{AuthStore, ROOT, Tokens};
use crate::proto::etcdserverpb::RequestHeader;
use crate::request::{Request, RequestId, WatchRequest, WatchStreamId};

/// `--bcrypt-cost`, set to the minimum. With etcd's default of 10, each login would pause the whole simulation for a
/// tenth of a second.
const BCRYPT_COST: u32 = 4;

type Outcome = Result<Applied, ApplyError>;

/// A request with the token that came with it, which may be empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct TokenRequest {
    pub(super) id: RequestId,
    pub(super) token: String,
    pub(super) request: Request,
    pub(super) since_ns: u64,
}

/// The service's in-memory state.
#[derive(Debug, Clone, Default)]
pub(super) struct AuthState {
    tokens: Tokens,
    /// The user whose request is being proposed.
    user: Bytes,
    /// Requests for which the server has caught up with its leader.
    pub(super) caught_up: Vec<TokenRequest>,
    /// Pending watch stream requests, with their arrival times.
    pub(super) watches: Vec<(WatchStreamId, WatchRequest, u64)>,
}

/// Returns the user and revision for the header of a proposal.
pub(super) fn author(server: &mut Running, proposer: Proposer) -> RequestHeader {
    let user = if proposer == Proposer::Expiry { ROOT.into() } else { server.auth.user.clone() };
    header(server, user)
}

/// Anonymous while authentication is off.
fn header(server: &mut Running, username: Bytes) -> RequestHeader {
    let store = AuthStore(&mut server.applier);
    if username.is_empty() || !store.is_on() {
        return RequestHeader::default();
    }
    RequestHeader { id: 0, username, auth_revision: store.revision() }
}
