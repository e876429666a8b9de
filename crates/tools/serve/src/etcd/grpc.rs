//! Implements gRPC framing on HTTP/2: length-prefixed messages followed by a status.
//!
//! ```text
//! message    compressed? u8 = 0 · length u32 big-endian · protobuf
//! response   HEADERS (:status 200) · messages · HEADERS (grpc-status, grpc-message)
//! rejection  one HEADERS frame with all three fields
//! ```
//!
//! Like etcd 3.4, the servers reject compressed messages.

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use etcd::server::Limits;
use http_body_util::BodyExt as _;
use hyper::body::{Frame, Incoming};
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use hyper::{Response, StatusCode};
use tokio::sync::mpsc;

use crate::http::Body;
use crate::memory::{self, Reservation};

const PREFIX_BYTES: usize = 5;
/// Number of frames buffered per response while the client is not reading.
const FRAMES_MAX: usize = 16;

pub(crate) use etcd::request::Code;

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

/// Encodes the percent sign, and every byte that is not printable ASCII, as `%XX`.
fn percent_encoded(text: &str) -> String {
    let encoded = |byte: u8| match byte {
        b' '..=b'~' if byte != b'%' => char::from(byte).to_string(),
        _ => format!("%{byte:02X}"),
    };
    text.bytes().map(encoded).collect()
}

/// The messages of a call, as they arrive.
pub(crate) struct Messages {
    /// `None` if all messages are already in `read`.
    body: Option<Incoming>,
    read: BytesMut,
    /// The size of the largest message that the server accepts.
    bytes_max: usize,
    /// Memory reserved for the current message, released when the next message is requested.
    reservation: Option<Reservation>,
}

impl Messages {
    pub(crate) fn new(body: Incoming, limits: Limits) -> Messages {
        Messages {
            body: Some(body),
            read: BytesMut::new(),
            bytes_max: limits.message_bytes(),
            reservation: None,
        }
    }

    /// Wraps messages that are already complete, such as those from the JSON gateway.
    pub(crate) fn of(messages: &[Bytes], limits: Limits) -> Messages {
        let mut read = BytesMut::new();
        read.extend(messages.iter().map(framed));
        Messages { body: None, read, bytes_max: limits.message_bytes(), reservation: None }
    }

    /// Returns the next message, or `None` when the client has finished sending.
    pub(crate) async fn next(&mut self) -> Result<Option<Bytes>, Status> {
        self.reservation = None;
        loop {
            self.reserve_memory()?;
            if let Some(message) = take_message(&mut self.read, self.bytes_max)? {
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

    /// Returns the only request of a unary or server-streaming call.
    pub(crate) async fn first(&mut self) -> Result<Bytes, Status> {
        self.next().await?.ok_or_else(|| Status::new(Code::Unknown, "EOF"))
    }

    fn reserve_memory(&mut self) -> Result<(), Status> {
        if let Some((_, bytes)) = announced(&self.read)
            && bytes <= self.bytes_max
            && self.reservation.is_none()
        {
            self.reservation = Some(reserve_memory(bytes)?);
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

/// Reserves memory for a message, or returns `RESOURCE_EXHAUSTED`.
pub(crate) fn reserve_memory(bytes: usize) -> Result<Reservation, Status> {
    let full = || Status::new(Code::ResourceExhausted, "too many large messages in flight");
    memory::try_reserve(bytes).ok_or_else(full)
}

/// Reads the first message's prefix: its format (1 if compressed) and its length.
fn announced(read: &[u8]) -> Option<(u8, usize)> {
    let (&[format, a, b, c, d], _) = read.split_first_chunk::<PREFIX_BYTES>()?;
    Some((format, u32::from_be_bytes([a, b, c, d]) as usize))
}

/// Removes the first message from the buffer if it is complete.
pub(crate) fn take_message(read: &mut BytesMut, bytes_max: usize) -> Result<Option<Bytes>, Status> {
    let Some((format, bytes)) = announced(read) else { return Ok(None) };
    if format != 0 {
        let text = match format {
            1 => "grpc: compressed flag set with identity or empty encoding".to_owned(),
            _ => format!("grpc: received unexpected payload format {format}"),
        };
        return Err(Status::new(Code::Internal, text));
    }
    if bytes > bytes_max {
        let text = "grpc: received message larger than max";
        let text = format!("{text} ({bytes} vs. {bytes_max})");
        return Err(Status::new(Code::ResourceExhausted, text));
    }
    if read.len() < PREFIX_BYTES + bytes {
        return Ok(None);
    }
    read.advance(PREFIX_BYTES);
    Ok(Some(read.split_to(bytes).freeze()))
}

/// A response message, or the status that ends the response.
pub(crate) type Part = Result<Bytes, Status>;

/// A call's response, before it is encoded as gRPC or JSON.
pub(crate) enum Answer {
    /// One message or an error.
    One(Part),
    Many(mpsc::Receiver<Part>),
}

/// The sending side of a streaming response.
#[derive(Clone)]
pub(crate) struct Sender(mpsc::Sender<Part>);

impl Sender {
    /// Sends a message. Waits while the buffer is full.
    pub(crate) async fn send(&self, message: &Bytes) -> Result<(), Status> {
        let sent = self.0.send(Ok(message.clone())).await;
        sent.map_err(|_| Status::new(Code::Cancelled, "context canceled"))
    }

    /// Ends the response with a status.
    pub(crate) async fn end(self, status: &Status) {
        // A client that is gone needs no status.
        let _ = self.0.send(Err(status.clone())).await;
    }

    /// Waits until the client has closed the stream.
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

fn response(body: Body) -> Response<Body> {
    let mut response = Response::new(body);
    *response.status_mut() = StatusCode::OK;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
    response
}

/// Encodes a response as gRPC.
pub(crate) fn respond(answer: Answer) -> Response<Body> {
    let frame =
        |part: Part| part.map_or_else(|end| trailers(&end), |one| Frame::data(framed(&one)));
    match answer {
        Answer::One(Ok(message)) => {
            response(Body::of_frames([Ok(message), Err(Status::ok())].map(frame)))
        }
        Answer::One(Err(status)) => {
            let mut refusal = response(Body::of(Bytes::new()));
            status.write(refusal.headers_mut());
            refusal
        }
        Answer::Many(parts) => response(Body::streaming(None, parts, frame)),
    }
}

/// Creates a streaming response.
pub(crate) fn stream() -> (Sender, Answer) {
    let (sender, parts) = mpsc::channel(FRAMES_MAX);
    (Sender(sender), Answer::Many(parts))
}

/// Parses `grpc-timeout`, which is a number followed by a unit.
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
        let taken = take_message(&mut read, Limits::default().message_bytes());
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
        let text = "grpc: received message larger than max (2097163 vs. 2097152)";
        assert_eq!(refused, Err(Status::new(Code::ResourceExhausted, text)));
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
