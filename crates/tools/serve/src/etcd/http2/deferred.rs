//! Defers the acknowledgment of bandwidth pings, and reads.
//!
//! Go's gRPC client estimates the bandwidth with a ping after each response, unless its last one is still open. On loopback
//! that doubles the packets. So these pings are acknowledged after a delay, as over a long link. Keepalive pings have other
//! bytes, and do not wait. Source: grpc-go, `internal/transport/bdp_estimator.go`.
//!
//! Reads are deferred while the server is silent, so that it can write its last responses without taking new requests.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

use super::authority::Lenient;
use crate::backlog::Backlog;

/// The frame that acknowledges a bandwidth ping.
const ACKNOWLEDGMENT: &[u8] = &[0, 0, 8, 6, 1, 0, 0, 0, 0, 2, 4, 16, 16, 9, 14, 7, 7];
const DELAY: Duration = Duration::from_millis(100);

pub(crate) struct Deferred<S> {
    stream: Lenient<S>,
    backlog: Backlog,
    /// Whether the next write starts a frame. The HTTP/2 library flushes only between frames.
    is_flushed: bool,
    /// The delay of an acknowledgment.
    held: Option<Pin<Box<Sleep>>>,
    /// What is left to write of an acknowledgment whose delay is over.
    due: &'static [u8],
}

impl<S> Deferred<S> {
    pub(crate) fn new(stream: Lenient<S>, backlog: Backlog) -> Deferred<S> {
        Deferred { stream, backlog, is_flushed: false, held: None, due: &[] }
    }
}

impl<S: AsyncWrite + Unpin> Deferred<S> {
    fn write_due(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.due.is_empty() {
            match ready!(Pin::new(&mut self.stream).poll_write(context, self.due))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                written => self.due = &self.due[written..],
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Deferred<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.backlog.is_silent() {
            // No waker is needed: the connection is polled when the silence ends.
            return Poll::Pending;
        }
        Pin::new(&mut self.stream).poll_read(context, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Deferred<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        ready!(self.write_due(context))?;
        let starts_frame = std::mem::take(&mut self.is_flushed) && self.stream.requests() > 0;
        if starts_frame && self.held.is_none() && bytes.starts_with(ACKNOWLEDGMENT) {
            self.held = Some(Box::pin(sleep(DELAY)));
            return Poll::Ready(Ok(ACKNOWLEDGMENT.len()));
        }
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.is_flushed = true;
        if self.held.take_if(|delay| delay.as_mut().poll(context).is_ready()).is_some() {
            self.due = ACKNOWLEDGMENT;
        }
        ready!(self.write_due(context))?;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, duplex};

    use super::super::authority::PREFACE;
    use super::*;

    /// The headers of `POST /`.
    const REQUEST: &[u8] = &[0, 0, 2, 1, 4, 0, 0, 0, 1, 0x83, 0x84];

    /// Returns what a client receives through a pipe that splits every frame.
    async fn received(request: &[u8], writes: &[&[u8]]) -> Vec<u8> {
        let (near, mut far) = duplex(5);
        let mut stream =
            Deferred::new(Lenient::new(tokio::io::join(request, near)), Backlog::default());
        let write = async move {
            stream.read_to_end(&mut Vec::new()).await?;
            stream.flush().await?;
            for bytes in writes {
                stream.write_all(bytes).await?;
            }
            sleep(2 * DELAY).await;
            stream.flush().await
        };
        let mut all = Vec::new();
        tokio::try_join!(write, far.read_to_end(&mut all)).unwrap();
        all
    }

    #[tokio::test]
    async fn bandwidth_ping_is_acknowledged_late_and_no_other_bytes_move() {
        let (http2, data) = ([PREFACE, REQUEST].concat(), &b"data"[..]);
        let moved = received(&http2, &[&[ACKNOWLEDGMENT, data].concat()]).await;
        assert_eq!(moved, [data, ACKNOWLEDGMENT].concat());
        let keepalive = [&ACKNOWLEDGMENT[..9], &[0; 8]].concat();
        for (request, writes) in [
            (&http2[..], [&keepalive, data, data]),
            (&http2, [data, ACKNOWLEDGMENT, data]),
            (b"GET /health HTTP/1.1\r\nHost: a\r\n\r\n", [ACKNOWLEDGMENT, data, data]),
        ] {
            assert_eq!(received(request, &writes).await, writes.concat());
        }
    }
}
