//! A test gRPC client that sends arbitrary bytes and returns the full response.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::{Buf as _, BufMut as _, Bytes, BytesMut};
use http_body_util::{BodyExt as _, Full, StreamBody};
use hyper::body::{Frame, Incoming};
use hyper::client::conn::http2::{SendRequest, handshake};
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::net::TcpStream;
use tokio::runtime::Runtime;

type Body = http_body_util::combinators::BoxBody<Bytes, std::convert::Infallible>;

/// Timeout for every operation.
const PATIENCE: Duration = Duration::from_secs(20);

/// One connection.
pub(crate) struct Client {
    runtime: Runtime,
    sender: SendRequest<Body>,
}

/// How a call ended: `grpc-status` and `grpc-message`.
pub(crate) type Status = (u16, String);

impl Client {
    pub(crate) fn new(server: SocketAddr) -> Client {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let sender = runtime.block_on(async {
            let stream = TcpStream::connect(server).await.unwrap();
            let (sender, connection) =
                handshake(TokioExecutor::new(), TokioIo::new(stream)).await.unwrap();
            tokio::spawn(connection);
            sender
        });
        Client { runtime, sender }
    }

    /// Makes a call with one message. Returns the response messages and the status, or `None` if the connection broke.
    pub(crate) fn call(&mut self, path: &str, message: &[u8]) -> Option<(Vec<Bytes>, Status)> {
        self.call_with(path, message, &[])
    }

    /// Makes a call with metadata.
    pub(crate) fn call_with(
        &mut self,
        path: &str,
        message: &[u8],
        metadata: &[(&str, &str)],
    ) -> Option<(Vec<Bytes>, Status)> {
        self.call_unframed(path, framed(message), metadata)
    }

    /// Makes a call with a raw body.
    pub(crate) fn call_unframed(
        &mut self,
        path: &str,
        body: Bytes,
        metadata: &[(&str, &str)],
    ) -> Option<(Vec<Bytes>, Status)> {
        let body = Full::new(body).boxed();
        let response = self.sender.send_request(request(path, body, metadata));
        self.in_time(async {
            let mut answer = Answer::of(response.await.ok()?);
            let mut messages = Vec::new();
            while let Some(message) = answer.next().await {
                messages.push(message);
            }
            Some((messages, answer.status?))
        })
    }

    fn in_time<T>(&self, answer: impl Future<Output = T>) -> T {
        let in_time = async { tokio::time::timeout(PATIENCE, answer).await };
        self.runtime.block_on(in_time).expect("an answer in time")
    }

    /// A call that stays open, with a first message.
    pub(crate) fn open(&mut self, path: &str, message: &[u8]) -> Stream {
        self.open_with(path, Some(message), &[])
    }

    /// Opens a stream with metadata. If there is no message, the server must respond first.
    pub(crate) fn open_with(
        &mut self,
        path: &str,
        message: Option<&[u8]>,
        metadata: &[(&str, &str)],
    ) -> Stream {
        let (say, said) = tokio::sync::mpsc::unbounded_channel();
        if let Some(message) = message {
            say.send(framed(message)).unwrap();
        }
        let frames = futures_util::stream::unfold(said, async |mut said| {
            let message = said.recv().await?;
            Some((Ok(Frame::data(message)), said))
        });
        let body = StreamBody::new(frames).boxed();
        let response = self.sender.send_request(request(path, body, metadata));
        Stream { say, answer: Answer::of(self.in_time(response).unwrap()) }
    }

    /// The next message on a stream; `None` at its end.
    pub(crate) fn next(&mut self, stream: &mut Stream) -> Option<Bytes> {
        self.in_time(stream.answer.next())
    }

    /// Reads a stream to its end: the number of messages, and the status.
    pub(crate) fn rest(&mut self, mut stream: Stream) -> (usize, Option<Status>) {
        let messages = std::iter::from_fn(|| self.next(&mut stream)).count();
        (messages, stream.answer.status)
    }
}

/// A bidirectional stream.
pub(crate) struct Stream {
    say: tokio::sync::mpsc::UnboundedSender<Bytes>,
    answer: Answer,
}

impl Stream {
    pub(crate) fn say(&self, message: &[u8]) {
        self.say.send(framed(message)).unwrap();
    }

    pub(crate) fn status(&self) -> Option<&Status> {
        self.answer.status.as_ref()
    }
}

struct Answer {
    body: Incoming,
    read: BytesMut,
    status: Option<Status>,
}

impl Answer {
    fn of(response: Response<Incoming>) -> Answer {
        let status = status(response.headers());
        Answer { body: response.into_body(), read: BytesMut::new(), status }
    }

    async fn next(&mut self) -> Option<Bytes> {
        loop {
            if self.read.len() >= 5 {
                let length = u32::from_be_bytes(self.read[1..5].try_into().unwrap()) as usize;
                if self.read.len() >= 5 + length {
                    self.read.advance(5);
                    return Some(self.read.split_to(length).freeze());
                }
            }
            match self.body.frame().await?.ok()?.into_data() {
                Ok(data) => self.read.extend_from_slice(&data),
                Err(frame) => self.status = status(frame.trailers_ref()?),
            }
        }
    }
}

fn status(headers: &HeaderMap) -> Option<Status> {
    let code = headers.get("grpc-status")?.to_str().unwrap().parse().unwrap();
    let message = headers.get("grpc-message").map_or("", |message| message.to_str().unwrap());
    Some((code, message.to_owned()))
}

fn request(path: &str, body: Body, metadata: &[(&str, &str)]) -> Request<Body> {
    let request = Request::post(format!("http://localhost/{path}"))
        .header("content-type", "application/grpc")
        .header("te", "trailers");
    let request =
        metadata.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    request.body(body).unwrap()
}

pub(crate) fn framed(message: &[u8]) -> Bytes {
    let mut bytes = BytesMut::new();
    bytes.put_u8(0);
    bytes.put_u32(u32::try_from(message.len()).unwrap());
    bytes.put_slice(message);
    bytes.freeze()
}
