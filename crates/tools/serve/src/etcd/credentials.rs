//! Names the user of a call: by its token, or else by the Common Name of the client's certificate.
//!
//! Source: etcd release-3.5, `AuthInfoFromCtx` in `server/etcdserver/v3_server.go`, and `server/embed/serve.go`.

use etcd::request::Call;
use hyper::{Response, StatusCode};
use sim::World;

use crate::client::Client;
use crate::http::{self, Body};

/// Attaches the client's credentials to a call.
pub(super) fn sign(client: &Client, call: Call) -> Call {
    if client.token.is_empty()
        && let Some(user) = certified_user(client)
    {
        return call.certified(user);
    }
    call.signed(&client.token)
}

/// etcd's gateway cannot pass a certificate on, so it rejects a request whose certificate would name a user.
pub(super) fn gateway_refusal(client: &Client) -> Option<Response<Body>> {
    certified_user(client)?;
    let text = "CommonName of client sending a request against gateway will be ignored and not used as expected\n";
    Some(http::text(StatusCode::BAD_REQUEST, text))
}

/// Returns `None` while authentication is disabled, so that the recording is the same as without TLS. The client's own
/// server may be behind, so any server counts.
fn certified_user(client: &Client) -> Option<&str> {
    let user = client.common_name.as_deref()?;
    let is_enabled = |world: &World| {
        let mut servers = world.machines().iter().filter_map(|machine| machine.server());
        servers.any(|server| server.etcd().server().view().is_auth_enabled())
    };
    client.port.driver.inspect(is_enabled).ok()?.then_some(user)
}
