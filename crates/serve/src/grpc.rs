//! What gRPC adds to HTTP/2: messages with their length in front, and a status after them.
//!
//! ```text
//! message   compressed? u8 = 0 · length u32 big-endian · protobuf
//! answer    HEADERS (:status 200) · messages · HEADERS (grpc-status, grpc-message)
//! refusal   HEADERS with all of these, and nothing after it
//! ```
//!
//! Servers of 3.4 read no compressed messages.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use http_body_util::BodyExt as _;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use hyper::{Response, StatusCode};
use tokio::sync::mpsc;

use crate::room::{self, Room};

/// The largest message that a server reads: 1.5 MiB for the request and 512 KiB around it.
const MESSAGE_BYTES_MAX: usize = 2 << 20;
const PREFIX_BYTES: usize = 5;
/// Frames of one answer that wait for a client to read them.
const FRAMES_MAX: usize = 16;

/// Codes of gRPC, as far as servers give them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Code {
    Ok = 0,
    Cancelled = 1,
    Unknown = 2,
    InvalidArgument = 3,
    DeadlineExceeded = 4,
    NotFound = 5,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    OutOfRange = 11,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    DataLoss = 15,
    Unauthenticated = 16,
}

/// How a call ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Status {
    pub(crate) code: Code,
    pub(crate) message: String,
}

impl Status {
    pub(crate) fn new(code: Code, message: impl Into<String>) -> Status {
        Status { code, message: message.into() }
    }

    pub(crate) fn ok() -> Status {
        Status::new(Code::Ok, "")
    }

    fn write(&self, headers: &mut HeaderMap) {
        headers.insert("grpc-status", HeaderValue::from(self.code as u16));
        let message = HeaderValue::from_str(&percent_encoded(&self.message));
        headers.insert("grpc-message", message.expect("only printable ASCII is left"));
    }
}

/// Everything but printable ASCII, and the percent sign, becomes `%XX`.
fn percent_encoded(text: &str) -> String {
    let encoded = |byte: u8| match byte {
        b' '..=b'~' if byte != b'%' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    text.bytes().map(encoded).collect()
}

/// The messages of a call, as they arrive.
pub(crate) struct Messages {
    /// `None` if all messages are there.
    body: Option<Incoming>,
    read: BytesMut,
    /// Taken for the last message, until the next one is asked for.
    room: Option<Room>,
}

impl Messages {
    pub(crate) fn new(body: Incoming) -> Messages {
        Messages { body: Some(body), read: BytesMut::new(), room: None }
    }

    /// Of a call that came another way.
    pub(crate) fn of(messages: &[Bytes]) -> Messages {
        let mut read = BytesMut::new();
        read.extend(messages.iter().map(framed));
        Messages { body: None, read, room: None }
    }

    /// The next message; `None` when the client has said all.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, Status> {
        self.room = None;
        loop {
            self.take_room()?;
            if let Some(message) = take_message(&mut self.read)? {
                return Ok(Some(message));
            }
            let Some(body) = &mut self.body else { return self.end() };
            let Some(frame) = body.frame().await else { return self.end() };
            let frame = frame.map_err(|_| Status::new(Code::Cancelled, "context canceled"))?;
            if let Ok(data) = frame.into_data() {
                self.read.extend_from_slice(&data);
            }
        }
    }

    /// The request of a call that takes one.
    pub(crate) async fn first(&mut self) -> Result<Bytes, Status> {
        self.next().await?.ok_or_else(|| Status::new(Code::Unknown, "EOF"))
    }

    fn take_room(&mut self) -> Result<(), Status> {
        if let Some((_, bytes @ ..=MESSAGE_BYTES_MAX)) = announced(&self.read)
            && self.room.is_none()
        {
            self.room = Some(room_for(bytes)?);
        }
        Ok(())
    }

    fn end(&self) -> Result<Option<Bytes>, Status> {
        if self.read.is_empty() {
            return Ok(None);
        }
        Err(Status::new(Code::Unknown, "unexpected EOF"))
    }
}

/// Memory for a message, or the refusal.
pub(crate) fn room_for(bytes: usize) -> Result<Room, Status> {
    let full = || Status::new(Code::ResourceExhausted, "too many long messages at a time");
    room::take(bytes).ok_or_else(full)
}

/// The format of the first message, which is 1 if it is compressed, and its length.
fn announced(read: &[u8]) -> Option<(u8, usize)> {
    let (&[format, a, b, c, d], _) = read.split_first_chunk::<PREFIX_BYTES>()?;
    Some((format, u32::from_be_bytes([a, b, c, d]) as usize))
}

/// Takes the first message, if all of it is there.
pub(crate) fn take_message(read: &mut BytesMut) -> Result<Option<Bytes>, Status> {
    let Some((format, bytes)) = announced(read) else { return Ok(None) };
    if format != 0 {
        let words = match format {
            1 => "grpc: compressed flag set with identity or empty encoding".to_owned(),
            _ => format!("grpc: received unexpected payload format {format}"),
        };
        return Err(Status::new(Code::Internal, words));
    }
    if bytes > MESSAGE_BYTES_MAX {
        let words = "grpc: received message larger than max";
        let words = format!("{words} ({bytes} vs. {MESSAGE_BYTES_MAX})");
        return Err(Status::new(Code::ResourceExhausted, words));
    }
    if read.len() < PREFIX_BYTES + bytes {
        return Ok(None);
    }
    read.advance(PREFIX_BYTES);
    Ok(Some(read.split_to(bytes).freeze()))
}

/// A message of an answer, or the status that ends it.
pub(crate) type Part = Result<Bytes, Status>;

/// The answer to a call, before it is written as gRPC or as JSON.
pub(crate) enum Answer {
    /// One message, or the refusal.
    One(Part),
    Many(mpsc::Receiver<Part>),
}

type WritePart = Box<dyn Fn(Part) -> Frame<Bytes> + Send + Sync>;

/// The body of an answer: frames that are known, then those that come.
pub(crate) struct Frames {
    known: VecDeque<Frame<Bytes>>,
    coming: Option<(mpsc::Receiver<Part>, WritePart)>,
}

impl Frames {
    /// A body with a frame for each part of an answer.
    pub(crate) fn coming(
        first: Option<Part>,
        parts: mpsc::Receiver<Part>,
        write: impl Fn(Part) -> Frame<Bytes> + Send + Sync + 'static,
    ) -> Frames {
        Frames {
            known: first.map(&write).into_iter().collect(),
            coming: Some((parts, Box::new(write))),
        }
    }

    /// A body that is complete; an empty one ends with its headers.
    pub(crate) fn of(bytes: Bytes) -> Frames {
        let known = (!bytes.is_empty()).then(|| Frame::data(bytes));
        Frames { known: known.into_iter().collect(), coming: None }
    }
}

impl Body for Frames {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        if let Some(frame) = self.known.pop_front() {
            return Poll::Ready(Some(Ok(frame)));
        }
        let Some((parts, write)) = &mut self.coming else { return Poll::Ready(None) };
        Poll::Ready(ready!(parts.poll_recv(context)).map(write).map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        self.known.is_empty() && self.coming.is_none()
    }

    /// Known of texts, which have no trailers.
    fn size_hint(&self) -> SizeHint {
        let bytes = self.known.iter().map(|frame| frame.data_ref().map(|data| data.len() as u64));
        match bytes.sum::<Option<u64>>() {
            Some(bytes) if self.coming.is_none() => SizeHint::with_exact(bytes),
            _ => SizeHint::default(),
        }
    }
}

/// The end of an answer at which messages are put in.
#[derive(Clone)]
pub(crate) struct Sender(mpsc::Sender<Part>);

impl Sender {
    /// Sends a message, as soon as the client has read enough of what was sent before.
    pub(crate) async fn send(&self, message: &Bytes) -> Result<(), Status> {
        let sent = self.0.send(Ok(message.clone())).await;
        sent.map_err(|_| Status::new(Code::Cancelled, "context canceled"))
    }

    /// Ends the answer.
    pub(crate) async fn end(self, status: &Status) {
        // A client that is gone needs no status.
        let _ = self.0.send(Err(status.clone())).await;
    }

    /// Waits until the client no longer listens.
    pub(crate) async fn closed(&self) {
        self.0.closed().await;
    }
}

fn framed(message: &Bytes) -> Bytes {
    let mut bytes = BytesMut::with_capacity(PREFIX_BYTES + message.len());
    bytes.put_u8(0);
    bytes.put_u32(u32::try_from(message.len()).expect("a message is below 4 GiB"));
    bytes.put_slice(message);
    bytes.freeze()
}

fn trailers(status: &Status) -> Frame<Bytes> {
    let mut headers = HeaderMap::new();
    status.write(&mut headers);
    Frame::trailers(headers)
}

fn response(body: Frames) -> Response<Frames> {
    let mut response = Response::new(body);
    *response.status_mut() = StatusCode::OK;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
    response
}

/// The answer to a call, as gRPC carries it.
pub(crate) fn respond(answer: Answer) -> Response<Frames> {
    let frame =
        |part: Part| part.map_or_else(|end| trailers(&end), |one| Frame::data(framed(&one)));
    match answer {
        Answer::One(Ok(message)) => {
            let known = [Ok(message), Err(Status::ok())].map(frame).into();
            response(Frames { known, coming: None })
        }
        Answer::One(Err(status)) => {
            let mut refusal = response(Frames::of(Bytes::new()));
            status.write(refusal.headers_mut());
            refusal
        }
        Answer::Many(parts) => response(Frames::coming(None, parts, frame)),
    }
}

/// An answer of many messages.
pub(crate) fn stream() -> (Sender, Answer) {
    let (sender, parts) = mpsc::channel(FRAMES_MAX);
    (Sender(sender), Answer::Many(parts))
}

/// How long a client waits: `grpc-timeout`, at most eight digits and a unit.
pub(crate) fn timeout_ns(headers: &HeaderMap) -> Option<u64> {
    let text = headers.get("grpc-timeout")?.to_str().ok()?;
    let (digits, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    let unit_ns: u64 = match unit {
        "n" => 1,
        "u" => 1_000,
        "m" => 1_000_000,
        "S" => 1_000_000_000,
        "M" => 60_000_000_000,
        "H" => 3_600_000_000_000,
        _ => return None,
    };
    digits.parse::<u64>().ok()?.checked_mul(unit_ns)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(bytes: &[u8]) -> (Result<Option<Bytes>, Status>, usize) {
        let mut read = BytesMut::from(bytes);
        let taken = take_message(&mut read);
        (taken, read.len())
    }

    #[test]
    fn messages_are_taken_one_by_one_when_they_are_complete() {
        assert_eq!(taken(&[0, 0, 0, 0, 2, 7]), (Ok(None), 6), "a byte is missing");
        let two = [0, 0, 0, 0, 2, 7, 8, 0, 0];
        assert_eq!(taken(&two), (Ok(Some(Bytes::from_static(&[7, 8]))), 2), "and the next begins");
    }

    #[test]
    fn a_message_that_is_too_long_is_refused_before_it_arrives() {
        let (refused, _) = taken(&[0, 0, 0x20, 0, 0x0b]);
        let words = "grpc: received message larger than max (2097163 vs. 2097152)";
        assert_eq!(refused, Err(Status::new(Code::ResourceExhausted, words)));
    }

    #[test]
    fn words_that_headers_cannot_hold_are_encoded() {
        assert_eq!(percent_encoded("50% ü\n"), "50%25 %C3%BC%0A");
    }

    #[test]
    fn timeouts_have_units() {
        let of = |text: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert("grpc-timeout", HeaderValue::from_static(text));
            timeout_ns(&headers)
        };
        assert_eq!(of("4956651u"), Some(4_956_651_000));
        assert_eq!(of("5S"), Some(5_000_000_000));
        assert_eq!([of("S"), of("5"), of("5x"), of("")], [None; 4]);
    }
}
