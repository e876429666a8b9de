//! Runs streaming calls, each in its own task, and enforces the client's deadline and `hasleader`.
//!
//! A server without a leader rejects a new stream that requires one. It ends an open stream of that kind after three
//! election timeouts without a leader. Source: etcd release-3.4, `etcdserver/api/v3rpc/interceptor.go`.

use std::sync::Arc;
use std::time::Duration;

use etcd::request::RequestError;
use tokio::time::{sleep, timeout};

use super::Context;
use crate::client::Client;
use crate::etcd::grpc::{self, Answer, Sender, Status};

const LEADERLESS_ELECTIONS: u64 = 3;
/// A server without a leader waits this long for a stream's first message, so that the rejection is recorded.
const FIRST_MESSAGE: Duration = Duration::from_millis(100);

/// Runs a call until it ends, its client leaves, or the server ends it.
pub(super) fn spawn<F>(
    client: &Arc<Client>,
    context: Context,
    call: impl FnOnce(Arc<Client>, Sender) -> F,
) -> Answer
where
    F: Future<Output = Result<(), Status>> + Send + 'static,
{
    let (sender, answer) = grpc::stream();
    let client = Arc::clone(client);
    let call = call(Arc::clone(&client), sender.clone());
    tokio::spawn(async move {
        let status = tokio::select! {
            ended = context.in_time(call) => ended.err().unwrap_or_else(Status::ok),
            () = leaderless(&client), if context.requires_leader => {
                Status::from(RequestError::NoLeader)
            }
            () = sender.closed() => return,
        };
        sender.end(&context.coded(status)).await;
    });
    answer
}

/// Waits until the server ends a stream that requires a leader.
async fn leaderless(client: &Client) {
    let mut server = client.server.clone();
    if !server.borrow().has_leader {
        return sleep(FIRST_MESSAGE).await;
    }
    let cluster = &client.port.cluster;
    let patience_ns = LEADERLESS_ELECTIONS * u64::from(cluster.election_ticks) * cluster.tick_ns;
    let patience = client.port.driver.real_time(patience_ns);
    while server.wait_for(|server| !server.has_leader).await.is_ok() {
        if timeout(patience, server.wait_for(|server| server.has_leader)).await.is_err() {
            return;
        }
    }
}
