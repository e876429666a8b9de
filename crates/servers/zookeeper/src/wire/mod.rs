//! The wire format of the client protocol: decodes client frames and encodes server messages.
//!
//! ```text
//! frame       length int · payload                     the transport handles the length
//! connect     protocol int · last zxid long · timeout int · session long · password buffer · [read-only bool]
//! connected   protocol int · timeout int · session long · password buffer · [read-only bool]
//! request     xid int · type int · record
//! response    xid int · zxid long · error int · record, unless there is an error
//! ```
//!
//! Any bytes decode to a [`Call`], and invalid input is rejected as ZooKeeper rejects it. SASL is treated as an unknown
//! request type.
//!
//! Source: release-3.8, `zookeeper.jute`, `ZooDefs.java`, `ZooKeeperServer.processPacket`.

mod answer;
mod opcode;
mod request;

use bytes::Bytes;

pub use answer::encode;
use opcode::OpCode;

use crate::Zxid;
use crate::code::Code;
use crate::jute::{Error, LENGTH_MAX, Reader};
use crate::server::{ClientMessage, Connect};

/// The address of every client for `ip` ACLs, so that a run does not depend on where it was recorded.
const ADDRESS: &str = "127.0.0.1";

type Source<'a> = Reader<&'a [u8]>;

/// A client frame, without its length prefix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    payload: Bytes,
    kind: Kind,
    message: ClientMessage,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// Clients before 3.4 send no read-only flag, and the response omits it too.
    Connect {
        has_flag: bool,
    },
    Request(OpCode),
    Unknown,
}

impl Call {
    /// Reads the first frame of a connection.
    pub fn first(payload: Bytes) -> Call {
        let source = &mut Reader::new(&payload[..], LENGTH_MAX);
        let message =
            connect(source).map_or(ClientMessage::Unknown { xid: None }, ClientMessage::Connect);
        let kind = Kind::Connect { has_flag: source.bool().is_ok() };
        Call { payload, kind, message }
    }

    /// Reads any later frame.
    pub fn request(payload: Bytes) -> Call {
        let source = &mut Reader::new(&payload[..], LENGTH_MAX);
        let (kind, message) = match (source.int(), source.int().map(OpCode::from_number)) {
            (Ok(xid), Ok(Some(opcode))) => (Kind::Request(opcode), message(xid, opcode, source)),
            (Ok(xid), Ok(None)) => (Kind::Unknown, ClientMessage::Unknown { xid: Some(xid) }),
            _ => (Kind::Unknown, ClientMessage::Unknown { xid: None }),
        };
        Call { payload, kind, message }
    }

    /// Returns the raw payload.
    pub fn payload(&self) -> &Bytes {
        &self.payload
    }

    /// Returns the decoded message.
    pub fn message(&self) -> &ClientMessage {
        &self.message
    }

    /// `connect`, the name of the request's type, or `unknown`.
    pub fn name(&self) -> &'static str {
        match self.kind {
            Kind::Connect { .. } => "connect",
            Kind::Request(opcode) => opcode.name(),
            Kind::Unknown => "unknown",
        }
    }

    /// Returns the client's request ID.
    pub fn xid(&self) -> Option<i32> {
        match self.message {
            ClientMessage::Request { xid, .. } | ClientMessage::Invalid { xid, .. } => Some(xid),
            ClientMessage::Unknown { xid } => xid,
            ClientMessage::Connect(_) | ClientMessage::Ping | ClientMessage::Close => None,
        }
    }

    /// Returns the path of a single-node request.
    pub fn path(&self) -> Option<String> {
        let Kind::Request(opcode) = self.kind else { return None };
        let record = self.payload.get(2 * size_of::<i32>()..).filter(|_| opcode.has_path())?;
        Reader::new(record, LENGTH_MAX).string().ok()
    }
}

fn connect(source: &mut Source<'_>) -> Result<Connect, Error> {
    let _protocol = source.int()?;
    Ok(Connect {
        address: ADDRESS.to_owned(),
        last_zxid_seen: Zxid(source.long()?),
        timeout_ms: source.int()?,
        session: source.long()?,
        // A password of the wrong length becomes zeros, which is equally invalid.
        password: source.buffer()?.unwrap_or_default()[..].try_into().unwrap_or_default(),
    })
}

fn message(xid: i32, opcode: OpCode, source: &mut Source<'_>) -> ClientMessage {
    match (opcode, request::decode(opcode, source)) {
        (OpCode::Ping, _) => ClientMessage::Ping,
        (_, Ok(request)) => ClientMessage::Request { xid, request },
        (OpCode::Auth, Err(_)) => ClientMessage::Unknown { xid: None },
        (_, Err(code)) => ClientMessage::Invalid { xid, code, is_write: opcode.is_write() },
    }
}

/// ZooKeeper returns the same code for every undecodable record.
impl From<Error> for Code {
    fn from(_: Error) -> Code {
        Code::MarshallingError
    }
}
