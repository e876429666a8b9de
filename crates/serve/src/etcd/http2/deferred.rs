//! Defers the first write after a request until the other ready tasks have run.
//!
//! Go's gRPC client sends a ping with almost every request, to estimate the bandwidth. The HTTP/2 library would send its
//! acknowledgment at once, and the response a moment later. With the delay they share one packet, which saves both
//! sides a system call and a wakeup.
//!
//! Reads are deferred while the server is silent, so that it can write its last responses without taking new requests.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::task::JoinHandle;

use super::authority::Lenient;
use crate::backlog::Backlog;

pub(crate) struct Deferred<S> {
    stream: Lenient<S>,
    backlog: Backlog,
    /// The number of requests at the last write.
    requests: u64,
    /// An empty task, which ends after the tasks that were ready before it. Returning `Pending` once would not do,
    /// because the library tries to write several times in one poll.
    turn: Option<JoinHandle<()>>,
}

impl<S> Deferred<S> {
    pub(crate) fn new(stream: Lenient<S>, backlog: Backlog) -> Deferred<S> {
        Deferred { stream, backlog, requests: 0, turn: None }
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
        if self.stream.requests() > self.requests {
            let turn = self.turn.get_or_insert_with(|| tokio::spawn(async {}));
            let _ = ready!(Pin::new(turn).poll(context));
            (self.requests, self.turn) = (self.stream.requests(), None);
        }
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}
