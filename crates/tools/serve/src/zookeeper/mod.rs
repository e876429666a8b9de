//! Serves ZooKeeper's client protocol, which uses length-prefixed frames in both directions.
//!
//! Each connection is a stream in the simulation, and each client frame is an action on that stream. The simulated
//! server parses the frames (`zookeeper::wire`). Web pages cannot use the port, because the first four bytes of an HTTP
//! request exceed the frame length limit.

mod defaults;
mod four_letter_words;
mod last_request;
mod traffic;

use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use sim::client::ClientCuts;
use sim::engine::zookeeper::{Ask, Command, Frame, WatchAnswer};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, BufReader, BufWriter};
use tokio::net::TcpStream;
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::sync::mpsc;
use tokio::time::timeout;
use zookeeper::request::LENGTH_MAX;
use zookeeper::server::{ClientMessage, Message};
use zookeeper::wire::Call;

pub(crate) use defaults::set_defaults;
pub(crate) use traffic::Traffic;

use crate::client::{Client, unless_abandoned};
use crate::driver::Shared;
use crate::driver::StreamEvent;
use crate::memory::{self, Reservation};

/// `zookeeper.nio.sessionlessCnxnTimeout`: how long a client may take for its first frame.
const FIRST_FRAME: Duration = Duration::from_secs(10);
/// Write timeout. A client that stops reading for this long loses its connection.
const WRITE: Duration = Duration::from_mins(1);
/// Time for a client to read the last response and close the connection.
const LINGER: Duration = Duration::from_secs(1);
/// Maximum outstanding requests per connection. Further requests wait in the socket.
const OUTSTANDING_MAX: usize = 128;
/// Maximum messages queued for a client. One transaction can trigger a watch on every node of a large session.
const UNREAD_MAX: usize = 1 << 16;

/// The arrival time and memory reservation of an outstanding request.
type Outstanding = (Instant, Reservation);

struct Connection<'a> {
    client: &'a Client,
    traffic: &'a Shared<Traffic>,
}

/// Serves a connection until either side closes it.
pub(crate) async fn serve(client: &Client, traffic: &Shared<Traffic>, stream: &mut TcpStream) {
    // Like real ZooKeeper, close the connection on any error without sending a message.
    let _ = Connection { client, traffic }.run(stream).await;
    // Closing with unread bytes would reset the connection and discard the last response.
    let _ = stream.shutdown().await;
    let _ = timeout(LINGER, tokio::io::copy(stream, &mut tokio::io::sink())).await;
}

impl Connection<'_> {
    async fn run(&self, stream: &mut TcpStream) -> io::Result<()> {
        let length = timeout(FIRST_FRAME, stream.read_u32()).await??;
        if self.client.attempts_tls(&length.to_be_bytes()) {
            return Ok(());
        }
        if let Some(text) =
            four_letter_words::answer(length.to_be_bytes(), self.client, self.traffic)
        {
            return timeout(WRITE, stream.write_all(text.as_bytes())).await?;
        }
        let (payload, reservation) = timeout(FIRST_FRAME, payload(stream, length)).await??;
        let first = Call::first(payload);
        self.wait_out_cut(&first, stream).await.ok_or(ErrorKind::ConnectionAborted)?;
        let events = self.client.port.driver.open_stream(self.client.number, UNREAD_MAX);
        let (asked, answered) = mpsc::channel(OUTSTANDING_MAX);
        self.send(first, reservation, &asked).await?;
        let (from, to) = stream.split();
        tokio::select! {
            ended = self.read(from, &asked) => ended,
            ended = self.write(to, events, answered) => ended,
        }
    }

    /// Blocks a reconnecting session while its previous connection is isolated. Otherwise a client could escape
    /// `isolate client N` by reconnecting.
    async fn wait_out_cut(&self, first: &Call, stream: &TcpStream) -> Option<()> {
        let ClientMessage::Connect(connect) = first.message() else { return Some(()) };
        let Some(last) = self.traffic.lock().last_connection(connect.session) else {
            return Some(());
        };
        let mut cuts = self.client.port.driver.cuts.clone();
        let is_healed = |cuts: &ClientCuts| !cuts.is_cut(Some(last), None, self.client.node);
        unless_abandoned(stream, async { cuts.wait_for(is_healed).await.ok().map(drop) }).await?
    }

    async fn read(&self, from: ReadHalf<'_>, asked: &mpsc::Sender<Outstanding>) -> io::Result<()> {
        let mut from = BufReader::new(from);
        loop {
            let length = from.read_u32().await?;
            let (payload, reservation) = payload(&mut from, length).await?;
            self.send(Call::request(payload), reservation, asked).await?;
        }
    }

    async fn send(
        &self,
        call: Call,
        reservation: Reservation,
        asked: &mpsc::Sender<Outstanding>,
    ) -> io::Result<()> {
        asked.send((Instant::now(), reservation)).await.map_err(|_| ErrorKind::BrokenPipe)?;
        let Client { number, node, port, .. } = self.client;
        self.traffic.lock().received(*node, *number);
        let command = Command { client: None, ask: Ask::Call(Arc::new(call)) };
        port.driver.send_on_stream(*number, *node, command.into());
        Ok(())
    }

    async fn write(
        &self,
        to: WriteHalf<'_>,
        mut events: mpsc::Receiver<StreamEvent>,
        mut answered: mpsc::Receiver<Outstanding>,
    ) -> io::Result<()> {
        let mut to = BufWriter::new(to);
        while let Some(next) = events.recv().await {
            // The server process has exited. The machine's state determines how the connection ends.
            let StreamEvent::Response(answer) = next else { return std::future::pending().await };
            let WatchAnswer::Frame(frame) = answer.zookeeper() else { continue };
            let Some(payload) = frame.payload() else { break };
            let request = frame.call.as_ref().and_then(|_| answered.try_recv().ok());
            self.count(frame, request.map(|(since, _)| since.elapsed()));
            let sent = async {
                to.write_u32(payload.len().try_into().map_err(io::Error::other)?).await?;
                to.write_all(&payload).await?;
                if events.is_empty() { to.flush().await } else { Ok(()) }
            };
            timeout(WRITE, sent).await??;
        }
        timeout(WRITE, to.flush()).await?
    }

    fn count(&self, frame: &Frame, latency: Option<Duration>) {
        let mut traffic = self.traffic.lock();
        traffic.sent(self.client.node, self.client.number, frame, latency);
        if let Message::Connected { session, timeout_ms, .. } = &frame.message {
            traffic.connected(self.client.number, *session, *timeout_ms);
        }
    }
}

impl Drop for Connection<'_> {
    fn drop(&mut self) {
        self.traffic.lock().connections.remove(&self.client.number);
    }
}

/// Reads the rest of a frame, unless it is longer than `jute.maxbuffer`.
async fn payload(
    from: &mut (impl AsyncRead + Unpin),
    length: u32,
) -> io::Result<(Bytes, Reservation)> {
    let length = length as usize;
    if length > LENGTH_MAX {
        return Err(ErrorKind::InvalidData.into());
    }
    let reservation = memory::reserve(length).await;
    let mut payload = vec![0; length];
    from.read_exact(&mut payload).await?;
    Ok((payload.into(), reservation))
}
