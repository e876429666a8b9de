//! The body of every HTTP response: frames that are ready, followed by frames that a task streams.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use hyper::body::{Frame, SizeHint};
use tokio::sync::mpsc;

type PollFrame = Box<dyn FnMut(&mut Context<'_>) -> Poll<Option<Frame<Bytes>>> + Send + Sync>;

/// A response body.
pub(crate) struct Body {
    ready: VecDeque<Frame<Bytes>>,
    streamed: Option<PollFrame>,
}

impl Body {
    /// Builds a streaming body with one frame per part.
    pub(crate) fn streaming<T: Send + 'static>(
        first: Option<T>,
        mut parts: mpsc::Receiver<T>,
        encode: impl Fn(T) -> Frame<Bytes> + Send + Sync + 'static,
    ) -> Body {
        let ready = first.map(&encode).into_iter().collect();
        let poll =
            move |context: &mut Context<'_>| parts.poll_recv(context).map(|part| part.map(&encode));
        Body { ready, streamed: Some(Box::new(poll)) }
    }

    /// Builds a complete body from its frames.
    pub(crate) fn of_frames(frames: impl IntoIterator<Item = Frame<Bytes>>) -> Body {
        Body { ready: frames.into_iter().collect(), streamed: None }
    }

    /// Builds a complete body. With an empty body, the response ends at its headers.
    pub(crate) fn of(bytes: Bytes) -> Body {
        Body::of_frames((!bytes.is_empty()).then(|| Frame::data(bytes)))
    }
}

impl hyper::body::Body for Body {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if let Some(frame) = self.ready.pop_front() {
            return Poll::Ready(Some(Ok(frame)));
        }
        let Some(poll) = &mut self.streamed else { return Poll::Ready(None) };
        poll(context).map(|frame| frame.map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        self.ready.is_empty() && self.streamed.is_none()
    }

    /// The size is exact only for a complete body without trailers.
    fn size_hint(&self) -> SizeHint {
        let bytes = self.ready.iter().map(|frame| frame.data_ref().map(|data| data.len() as u64));
        match bytes.sum::<Option<u64>>() {
            Some(bytes) if self.streamed.is_none() => SizeHint::with_exact(bytes),
            _ => SizeHint::default(),
        }
    }
}
