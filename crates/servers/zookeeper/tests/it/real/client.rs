//! A connection to a real server. Every frame is also compared with what `zookeeper::wire` reads and writes.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use zookeeper::jute::{LENGTH_MAX, Reader, Writer};
use zookeeper::request::{Reply, Request};
use zookeeper::server::{ClientMessage, Message, WatchEvent};
use zookeeper::wire::{Call, encode};
use zookeeper::{Code, Zxid};

use super::wire;

/// A client with a session.
pub(crate) struct RealClient {
    stream: TcpStream,
    pub(crate) session: i64,
    pub(crate) timeout_ms: i32,
    xid: i32,
}

/// What came back for a request.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Answer {
    /// The watch events received before the response.
    pub(crate) events: Vec<WatchEvent>,
    pub(crate) zxid: Zxid,
    pub(crate) result: Result<Reply, Code>,
}

/// Sends a four-letter command. A server that is still starting may never respond.
pub(super) fn four_letters(address: &str, command: &str) -> Option<String> {
    let mut stream = TcpStream::connect(address).ok()?;
    stream.set_read_timeout(Some(Duration::from_secs(1))).ok()?;
    stream.write_all(command.as_bytes()).ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    Some(answer)
}

impl RealClient {
    pub(super) fn connect(address: &str) -> RealClient {
        let stream = TcpStream::connect(address).unwrap();
        stream.set_nodelay(true).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(10))).unwrap();
        let mut client = RealClient { stream, session: 0, timeout_ms: 0, xid: 0 };
        let mut connect = Writer::default();
        connect.int(0).long(0).int(30_000).long(0).buffer(Some(&[0; 16])).bool(false);
        client.send(connect.as_bytes());
        let answer = client.receive();
        let mut reader = Reader::new(answer.as_slice(), LENGTH_MAX);
        reader.int().unwrap();
        client.timeout_ms = reader.int().unwrap();
        client.session = reader.long().unwrap();
        client
    }

    /// One request and its answer.
    pub(crate) fn call(&mut self, request: &Request) -> Answer {
        self.xid += 1;
        let mut writer = Writer::default();
        writer.int(self.xid);
        wire::write(request, &mut writer);
        let is_known = !matches!(request, Request::Read(_));
        assert!(!is_known || request.length() == writer.as_bytes().len(), "{request:?}");
        self.send(writer.as_bytes());
        let call = Call::request(writer.into_bytes().into());
        let ClientMessage::Request { request: read, .. } = call.message() else {
            panic!("{call:?}")
        };
        let mut again = Writer::default();
        wire::write(read, again.int(self.xid));
        // As in Java, these are written as surrogates and read as replacement characters.
        let is_lossy = format!("{request:?}").contains(|one| one > '\u{ffff}');
        assert!(is_lossy || again.as_bytes() == call.payload(), "{request:?}: {read:?}");
        let mut events = Vec::new();
        loop {
            let answer = self.receive();
            let mut reader = Reader::new(answer.as_slice(), LENGTH_MAX);
            let (xid, zxid) = (reader.int().unwrap(), Zxid(reader.long().unwrap()));
            let error = reader.int().unwrap();
            if xid == -1 {
                let event = wire::event(&mut reader);
                assert_eq!(encode(&Message::Event(event.clone()), None), Some(answer), "{event:?}");
                events.push(event);
                continue;
            }
            assert_eq!(xid, self.xid, "{request:?}");
            let result = if error == 0 {
                Ok(wire::reply(request, &mut reader))
            } else {
                Err(Code::from_number(error).unwrap_or_else(|| panic!("{error}: {request:?}")))
            };
            assert!(reader.source().is_empty(), "{request:?}: {result:?}");
            let message = Message::Answer { xid, zxid, result: result.clone() };
            assert_eq!(encode(&message, Some(&call)), Some(answer), "{request:?}");
            return Answer { events, zxid, result };
        }
    }

    /// Whether the server closes the connection instead of answering.
    pub(crate) fn hangs_up_on(mut self, request: &Request) -> bool {
        let mut writer = Writer::default();
        writer.int(1);
        wire::write(request, &mut writer);
        self.send(writer.as_bytes());
        !matches!(self.stream.read(&mut [0; 4]), Ok(1..))
    }

    fn send(&mut self, message: &[u8]) {
        let length = i32::try_from(message.len()).unwrap();
        self.stream.write_all(&[&length.to_be_bytes(), message].concat()).unwrap();
    }

    fn receive(&mut self) -> Vec<u8> {
        let mut length = [0; 4];
        self.stream.read_exact(&mut length).unwrap();
        let mut message = vec![0; u32::from_be_bytes(length) as usize];
        self.stream.read_exact(&mut message).unwrap();
        message
    }
}
