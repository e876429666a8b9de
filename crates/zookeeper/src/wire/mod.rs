//! The client protocol as bytes: what a frame of a client says, and the frame for a message of the server.
//!
//! ```text
//! frame       length int · payload                     the length is the transport's business
//! first       protocol int · last zxid long · timeout int · session long · password buffer · [read-only bool]
//! its answer  protocol int · timeout int · session long · password buffer · [read-only bool]
//! request     xid int · type int · record
//! answer      xid int · zxid long · error int · record, unless there is an error
//! ```
//!
//! Any bytes are a [`Call`]: what cannot be read is refused as a real server refuses it. SASL is an unknown type.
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
use crate::server::{Connect, Said};

/// What access lists of the scheme `ip` see of every client: a run must not depend on where it was recorded.
const ADDRESS: &str = "127.0.0.1";

type Source<'a> = Reader<&'a [u8]>;

/// One frame of a client, without its length.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    payload: Bytes,
    kind: Kind,
    said: Said,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// Clients before 3.4 send no flag for read-only servers, and get none back.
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
        let said = connect(source).map_or(Said::Unknown { xid: None }, Said::Connect);
        let kind = Kind::Connect { has_flag: source.bool().is_ok() };
        Call { payload, kind, said }
    }

    /// Reads any later frame.
    pub fn request(payload: Bytes) -> Call {
        let source = &mut Reader::new(&payload[..], LENGTH_MAX);
        let (kind, said) = match (source.int(), source.int().map(OpCode::from_number)) {
            (Ok(xid), Ok(Some(opcode))) => (Kind::Request(opcode), said(xid, opcode, source)),
            (Ok(xid), Ok(None)) => (Kind::Unknown, Said::Unknown { xid: Some(xid) }),
            _ => (Kind::Unknown, Said::Unknown { xid: None }),
        };
        Call { payload, kind, said }
    }

    /// The bytes, as they were sent.
    pub fn payload(&self) -> &Bytes {
        &self.payload
    }

    /// What the server makes of them.
    pub fn said(&self) -> &Said {
        &self.said
    }

    /// `connect`, the name of the request's type, or `unknown`.
    pub fn name(&self) -> &'static str {
        match self.kind {
            Kind::Connect { .. } => "connect",
            Kind::Request(opcode) => opcode.name(),
            Kind::Unknown => "unknown",
        }
    }

    /// The client's number of a request.
    pub fn xid(&self) -> Option<i32> {
        match self.said {
            Said::Request { xid, .. } | Said::Invalid { xid, .. } => Some(xid),
            Said::Unknown { xid } => xid,
            Said::Connect(_) | Said::Ping | Said::Close => None,
        }
    }

    /// The path of a request that is about one node.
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
        // One of another length is as wrong as one of zeros.
        password: source.buffer()?.unwrap_or_default()[..].try_into().unwrap_or_default(),
    })
}

fn said(xid: i32, opcode: OpCode, source: &mut Source<'_>) -> Said {
    match (opcode, request::decode(opcode, source)) {
        (OpCode::Ping, _) => Said::Ping,
        (_, Ok(request)) => Said::Request { xid, request },
        (OpCode::Auth, Err(_)) => Said::Unknown { xid: None },
        (_, Err(code)) => Said::Invalid { xid, code, is_write: opcode.is_write() },
    }
}

/// A server has one code for every record that it cannot read.
impl From<Error> for Code {
    fn from(_: Error) -> Code {
        Code::MarshallingError
    }
}
