//! The Auth service of a running server: tokens are checked when a request comes in, and permissions when it is read or
//! applied.
//!
//! A server calls all of this through the table [`Auth`] in its configuration. So a program that never names
//! [`Auth::SIMPLE_TOKENS`], such as the page's first worker, contains none of it, bcrypt included. Without the service a
//! server ignores tokens and skips entries about users.
//!
//! Unlike in etcd, every member checks the reads of a transaction too, not only the member that was asked.
//! Source: etcd release-3.4, `etcdserver/v3_server.go`, `api/v3rpc/{maintenance,watch}.go`.

mod admit;
mod apply;

use bytes::Bytes;
use raft::Entry;

use super::Effects;
use super::proposals::Proposer;
use super::running::Running;
use crate::apply::{Applied, ApplyError};
use crate::auth::{AuthStore, ROOT, Tokens};
use crate::proto::etcdserverpb::RequestHeader;
use crate::request::{Request, RequestId, WatchRequest, WatchStreamId};

/// An Auth service.
#[derive(Debug, Clone, Copy)]
pub struct Auth {
    /// Takes a request of a client.
    pub(super) admit: fn(&mut Running, Signed, &mut Effects),
    /// Goes on with what has waited; gives whether there was anything.
    pub(super) resume: fn(&mut Running, u64, &mut Effects) -> bool,
    /// The user and revision for the header of a proposal.
    pub(super) author: fn(&mut Running, Proposer) -> RequestHeader,
    /// Applies an entry that is about users or is refused; `None` for any other.
    pub(super) apply: fn(&mut Running, u64, &Entry) -> Option<Outcome>,
}

type Outcome = Result<Applied, ApplyError>;

impl Auth {
    /// `--auth-token=simple`, which is etcd's default.
    pub const SIMPLE_TOKENS: Auth =
        Auth { admit: admit::request, resume: admit::resume, author, apply: apply::entry };
}

/// There is only one.
impl PartialEq for Auth {
    fn eq(&self, _: &Auth) -> bool {
        true
    }
}

impl Eq for Auth {}

/// A request with the token that came with it, which may be empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Signed {
    pub(super) id: RequestId,
    pub(super) token: String,
    pub(super) request: Request,
    pub(super) since_ns: u64,
}

/// What the service has in memory.
#[derive(Debug, Clone, Default)]
pub(super) struct AuthState {
    tokens: Tokens,
    /// The user whose request is being proposed.
    user: Bytes,
    /// Requests for which the server has caught up with its leader.
    pub(super) caught_up: Vec<Signed>,
    /// What clients said on watch streams, and when.
    pub(super) watches: Vec<(WatchStreamId, WatchRequest, u64)>,
}

fn author(server: &mut Running, proposer: Proposer) -> RequestHeader {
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
