//! Encodes server messages as frame payloads.

use super::{Call, Kind, OpCode};
use crate::jute::Writer;
use crate::request::{OperationResult, ReadResult, Reply};
use crate::server::{EventKind, Message, WatchEvent};
use crate::session::Password;
use crate::stat::ClientStat;

const EVENT_XID: i32 = -1;
const PING_XID: i32 = -2;
/// The state in every event that a server sends.
const SYNC_CONNECTED: i32 = 3;

/// Encodes a message. `call` is the request that it responds to. Closing a connection has no payload.
pub fn encode(message: &Message, call: Option<&Call>) -> Option<Vec<u8>> {
    let mut out = Writer::default();
    match message {
        Message::Connected { session, password, timeout_ms } => {
            out.int(0).int(*timeout_ms).long(*session).buffer(Some(password))
        }
        Message::SessionExpired => out.int(0).int(0).long(0).buffer(Some(&Password::default())),
        Message::Answer { xid, zxid, result: Ok(found) } => {
            reply(out.int(*xid).long(zxid.0).int(0), found)
        }
        Message::Answer { xid, zxid, result: Err(code) } => {
            out.int(*xid).long(zxid.0).int(code.number())
        }
        Message::Pong { zxid } => out.int(PING_XID).long(zxid.0).int(0),
        Message::Event(found) => event(out.int(EVENT_XID).long(-1).int(0), found),
        Message::Closed => return None,
    };
    match (call.map(|call| call.kind), message) {
        (Some(Kind::Connect { has_flag: true }), _) => out.bool(false),
        // The response body is an `ErrorResponse` with code 0.
        (Some(Kind::Request(OpCode::AddWatch)), Message::Answer { result: Ok(_), .. }) => {
            out.int(0)
        }
        _ => &mut out,
    };
    Some(out.into_bytes())
}

fn event<'a>(out: &'a mut Writer, event: &WatchEvent) -> &'a mut Writer {
    let kind = match event.kind {
        EventKind::Created => 1,
        EventKind::Deleted => 2,
        EventKind::DataChanged => 3,
        EventKind::ChildrenChanged => 4,
        EventKind::DataWatchRemoved => 5,
        EventKind::ChildWatchRemoved => 6,
        EventKind::PersistentWatchRemoved => 7,
    };
    out.int(kind).int(SYNC_CONNECTED).string(&event.path)
}

fn reply<'a>(out: &'a mut Writer, reply: &Reply) -> &'a mut Writer {
    match reply {
        Reply::Done => out,
        Reply::Created { path, stat } => stat.iter().fold(out.string(path), with_stat),
        Reply::Stat(stat) => with_stat(out, stat),
        Reply::Data { data, stat } => with_stat(out.buffer(data.as_deref()), stat),
        Reply::Acl { acl, stat } => {
            with_stat(out.vector(Some(acl), |out, one| one.write(out)), stat)
        }
        Reply::Children { names, stat } => stat.iter().fold(strings(out, names), with_stat),
        Reply::Synced { path } => out.string(path),
        Reply::Multi(results) => end(results.iter().fold(out, written)),
        Reply::MultiRead(results) => end(results.iter().fold(out, found)),
        Reply::Ephemerals(paths) => strings(out, paths),
        Reply::Number(number) => out.int(*number),
        Reply::WhoAmI(identities) => out.vector(Some(identities), |out, one| {
            out.string(&one.scheme).string(&one.id);
        }),
    }
}

fn written<'a>(out: &'a mut Writer, result: &OperationResult) -> &'a mut Writer {
    match result {
        OperationResult::Created { path, stat: None } => done(out, OpCode::Create).string(path),
        OperationResult::Created { path, stat: Some(stat) } => {
            with_stat(done(out, OpCode::Create2).string(path), stat)
        }
        OperationResult::Deleted => done(out, OpCode::Delete),
        OperationResult::DataSet(stat) => with_stat(done(out, OpCode::SetData), stat),
        OperationResult::Checked => done(out, OpCode::Check),
        OperationResult::Error(code) => failed(out, *code),
    }
}

fn found<'a>(out: &'a mut Writer, result: &ReadResult) -> &'a mut Writer {
    match result {
        ReadResult::Data { data, stat } => {
            with_stat(done(out, OpCode::GetData).buffer(data.as_deref()), stat)
        }
        ReadResult::Children(names) => strings(done(out, OpCode::GetChildren), names),
        ReadResult::Error(code) => failed(out, *code),
    }
}

/// Writes the header of one result in a `multi`.
fn done(out: &mut Writer, opcode: OpCode) -> &mut Writer {
    out.int(opcode as i32).bool(false).int(0)
}

fn failed(out: &mut Writer, code: i32) -> &mut Writer {
    out.int(-1).bool(false).int(code).int(code)
}

fn end(out: &mut Writer) -> &mut Writer {
    out.int(-1).bool(true).int(-1)
}

fn strings<'a>(out: &'a mut Writer, strings: &[String]) -> &'a mut Writer {
    out.vector(Some(strings), |out, one| {
        out.string(one);
    })
}

fn with_stat<'a>(out: &'a mut Writer, stat: &ClientStat) -> &'a mut Writer {
    out.long(stat.czxid.0).long(stat.mzxid.0).long(stat.ctime).long(stat.mtime);
    out.int(stat.version).int(stat.cversion).int(stat.aversion).long(stat.ephemeral_owner);
    out.int(stat.data_length).int(stat.num_children).long(stat.pzxid.0)
}
