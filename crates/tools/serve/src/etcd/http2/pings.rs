//! gRPC's keepalive enforcement: a client that pings too often gets GOAWAY `too_many_pings` and loses its connection.
//!
//! A ping is a strike if it follows the last one within etcd's `--grpc-keepalive-min-time`, or within two hours while
//! no call is open. Headers or data from the server clear the strikes, and the third strike ends the connection.
//! The HTTP/2 library answers pings internally, so this wrapper follows the frames in both directions.
//! Source: grpc-go, `internal/transport/http2_server.go`, `handlePing`.

use std::collections::BTreeSet;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::etcd::http2::authority::{END_STREAM, FRAME_HEAD_BYTES, HEADERS, PREFACE};

const IDLE_INTERVAL: Duration = Duration::from_hours(2);
const STRIKES_MAX: u8 = 2;

const DATA: u8 = 0;
const RST_STREAM: u8 = 3;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const ACK: u8 = 0x1;
const ENHANCE_YOUR_CALM: u32 = 11;

/// The header of a frame.
#[derive(Clone, Copy)]
struct Head {
    kind: u8,
    flags: u8,
    stream: u32,
}

/// Finds the frames in one direction of a connection.
#[derive(Default)]
struct Frames {
    head: Vec<u8>,
    /// Bytes until the next header.
    skip: usize,
}

impl Frames {
    /// Consumes bytes up to the end of the next header.
    fn next(&mut self, bytes: &mut &[u8]) -> Option<Head> {
        let skipped = self.skip.min(bytes.len());
        self.skip -= skipped;
        let rest = &bytes[skipped..];
        let (part, rest) = rest.split_at(rest.len().min(FRAME_HEAD_BYTES - self.head.len()));
        *bytes = rest;
        self.head.extend_from_slice(part);
        let &[high, middle, low, kind, flags, ref stream @ ..] = &self.head[..] else {
            return None;
        };
        let stream = u32::from_be_bytes(stream.try_into().ok()?) & (u32::MAX >> 1);
        self.skip = u32::from_be_bytes([0, high, middle, low]) as usize;
        self.head.clear();
        Some(Head { kind, flags, stream })
    }
}

/// The server's view of a client's pings.
#[derive(Default)]
pub(crate) struct Policy {
    /// How much of the preface has arrived; `None` in a connection that is not HTTP/2.
    preface: Option<usize>,
    incoming: Frames,
    outgoing: Frames,
    open: BTreeSet<u32>,
    last_stream: u32,
    last_ping: Option<Instant>,
    has_sent: bool,
    strikes: u8,
    /// The shortest time between two pings during a call.
    interval: Duration,
}

impl Policy {
    pub(crate) fn new(interval: Duration) -> Policy {
        Policy { preface: Some(0), interval, ..Policy::default() }
    }

    /// Processes bytes from the client.
    pub(crate) fn received(&mut self, bytes: &[u8], now: Instant) {
        let Some(seen) = self.preface else { return };
        let (preface, mut bytes) = bytes.split_at(bytes.len().min(PREFACE.len() - seen));
        self.preface = PREFACE[seen..].starts_with(preface).then_some(seen + preface.len());
        while self.preface.is_some()
            && let Some(Head { kind, flags, stream }) = self.incoming.next(&mut bytes)
        {
            match kind {
                HEADERS if stream > self.last_stream => {
                    self.last_stream = stream;
                    self.open.insert(stream);
                }
                RST_STREAM => _ = self.open.remove(&stream),
                PING if flags & ACK == 0 => self.ping(now),
                _ => {}
            }
        }
    }

    /// Processes bytes from the server.
    fn sent(&mut self, mut bytes: &[u8]) {
        while self.preface.is_some()
            && let Some(Head { kind, flags, stream }) = self.outgoing.next(&mut bytes)
        {
            let is_answer = matches!(kind, HEADERS | DATA);
            self.has_sent |= is_answer;
            if kind == RST_STREAM || is_answer && flags & END_STREAM != 0 {
                self.open.remove(&stream);
            }
        }
    }

    fn ping(&mut self, now: Instant) {
        let last = self.last_ping.replace(now);
        let interval = if self.open.is_empty() { IDLE_INTERVAL } else { self.interval };
        if std::mem::take(&mut self.has_sent) {
            self.strikes = 0;
        } else if last.is_some_and(|last| now.duration_since(last) < interval) {
            self.strikes = self.strikes.saturating_add(1);
        }
    }

    fn is_violated(&self) -> bool {
        self.strikes > STRIKES_MAX
    }

    /// Returns the GOAWAY frame, or `None` if another frame is partly written.
    fn goaway(&self) -> Option<Vec<u8>> {
        let head = [0, 0, 22, GOAWAY, 0, 0, 0, 0, 0];
        let (stream, code) = (self.last_stream.to_be_bytes(), ENHANCE_YOUR_CALM.to_be_bytes());
        let is_between = self.outgoing.skip == 0 && self.outgoing.head.is_empty();
        is_between.then(|| [&head[..], &stream, &code, b"too_many_pings"].concat())
    }
}

/// A connection that enforces the policy, and calls a function when it closes for that reason.
pub(crate) struct Enforced<S, F> {
    stream: S,
    policy: Policy,
    closed: F,
}

impl<S, F: Fn()> Enforced<S, F> {
    pub(crate) fn new(stream: S, interval: Duration, closed: F) -> Enforced<S, F> {
        Enforced { stream, policy: Policy::new(interval), closed }
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin, F: Fn() + Unpin> AsyncRead for Enforced<S, F> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(context, buffer))?;
        self.policy.received(&buffer.filled()[before..], Instant::now());
        if !self.policy.is_violated() {
            return Poll::Ready(Ok(()));
        }
        if let Some(goaway) = self.policy.goaway() {
            // A client whose buffers are full would not read it.
            let _ = Pin::new(&mut self.stream).poll_write(context, &goaway);
        }
        (self.closed)();
        Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()))
    }
}

impl<S: AsyncWrite + Unpin, F: Unpin> AsyncWrite for Enforced<S, F> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        if self.policy.is_violated() {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        }
        let written = ready!(Pin::new(&mut self.stream).poll_write(context, bytes))?;
        self.policy.sent(&bytes[..written]);
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const INTERVAL: Duration = Duration::from_secs(5);

    const A_PING: &[u8] = &[0, 0, 8, PING, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 6, 7, 8];
    const CALL: &[u8] = &[0, 0, 1, HEADERS, 4, 0, 0, 0, 1, 0x83];
    const MESSAGE: &[u8] = &[0, 0, 1, DATA, 0, 0, 0, 0, 1, 7];
    const TRAILERS: &[u8] = &[0, 0, 1, HEADERS, 5, 0, 0, 0, 1, 0x88];

    /// Sends ten pings, `seconds` apart, and returns the number of the ping that closes the connection. The server
    /// sends `answer` before each ping.
    fn fatal_ping(begin: &[&[u8]], seconds: u64, answer: &[u8]) -> Option<u64> {
        let (mut policy, start) = (Policy::new(INTERVAL), Instant::now());
        begin.concat().chunks(5).for_each(|piece| policy.received(piece, start));
        (1..=10).find(|number| {
            answer.chunks(4).for_each(|piece| policy.sent(piece));
            let now = start + Duration::from_secs(number * seconds);
            A_PING.chunks(7).for_each(|piece| policy.received(piece, now));
            policy.is_violated()
        })
    }

    #[test]
    fn the_third_early_ping_ends_a_connection() {
        assert_eq!(fatal_ping(&[PREFACE, CALL], 4, &[]), Some(4));
        assert_eq!(fatal_ping(&[PREFACE, CALL], 5, &[]), None, "on time");
        assert_eq!(fatal_ping(&[PREFACE, CALL], 0, MESSAGE), None, "each follows a message");
        assert_eq!(fatal_ping(&[PREFACE], 600, &[]), Some(4), "no call is open");
        assert_eq!(fatal_ping(&[b"POST / HTTP/1.1\r\n\r\n"], 0, &[]), None, "a body of HTTP/1");
    }

    #[test]
    fn a_call_is_open_until_its_trailers() {
        let mut policy = Policy::new(INTERVAL);
        policy.received(&[PREFACE, CALL].concat(), Instant::now());
        policy.sent(MESSAGE);
        assert_eq!(policy.open.len(), 1);
        policy.sent(TRAILERS);
        assert_eq!(policy.open.len(), 0);
    }
}
