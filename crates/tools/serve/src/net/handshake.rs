//! Starts an etcd connection: detects TLS by the first bytes, and runs the handshake.
//!
//! TLS ends here. Only a certificate's Common Name reaches the simulator, and only while authentication is enabled.

use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncBufReadExt as _;
use tokio_rustls::server::TlsStream;

use super::connection::Socket;
use crate::client::Client;
use crate::etcd::router;
use crate::notice::{self, Kind};
use crate::options::Transport;
use crate::tls::Tls;

/// The first byte of a TLS handshake.
const HANDSHAKE: u8 = 0x16;
/// Time for a client of a TLS listener to finish the handshake and start a request.
const START_SECONDS: u32 = 30;

enum Started {
    Plain(Socket),
    /// With the user that the client's certificate names.
    Tls(Box<TlsStream<Pin<Socket>>>, Option<String>),
    /// The client left without an error, as a check for an open port does.
    Closed,
}

/// Serves a connection until either side closes it.
pub(super) async fn serve(client: &Arc<Client>, transport: &Transport, socket: Socket) {
    let (Transport::Tls(tls) | Transport::Both(tls)) = transport else {
        let mut first = [0; 2];
        if socket.peek(&mut first).await.is_ok() && !client.attempts_tls(&first) {
            router::serve(client, Pin::new(socket)).await;
        }
        return;
    };
    match in_time(start(client, tls, matches!(transport, Transport::Both(_)), socket)).await {
        Ok(Started::Plain(socket)) => router::serve(client, Pin::new(socket)).await,
        Ok(Started::Tls(stream, user)) => {
            router::serve(&Arc::new(client.over_tls(user)), stream).await;
        }
        Ok(Started::Closed) => {}
        Err(why) => {
            let text = format!("rejected connection from {}: {why}", client.address);
            notice::print_limited(Kind::Tls, &text);
        }
    }
}

async fn start(
    client: &Client,
    tls: &Tls,
    allows_plain: bool,
    socket: Socket,
) -> Result<Started, String> {
    let mut first = [0];
    match socket.peek(&mut first).await {
        Ok(0) | Err(_) => Ok(Started::Closed),
        Ok(_) if first == [HANDSHAKE] => {
            client.backlog.note_handshake();
            let (mut stream, user) = tls.accept(Pin::new(socket)).await?;
            client.backlog.note_handshake();
            // The HTTP server would wait for the first bytes without a limit.
            let is_open = stream.fill_buf().await.is_ok();
            Ok(if is_open { Started::Tls(Box::new(stream), user) } else { Started::Closed })
        }
        Ok(_) if allows_plain => Ok(Started::Plain(socket)),
        Ok(_) => Err("first record does not look like a TLS handshake".to_owned()),
    }
}

/// Waits in steps, so that a pause of the server counts as one step however long it lasts.
async fn in_time(start: impl Future<Output = Result<Started, String>>) -> Result<Started, String> {
    let mut start = pin!(start);
    for _ in 0..START_SECONDS {
        if let Ok(started) = tokio::time::timeout(Duration::from_secs(1), &mut start).await {
            return started;
        }
    }
    Err(format!("the client sent no request within {START_SECONDS} s"))
}
