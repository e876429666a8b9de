//! The last answered request of a connection, as `cons` reports it.
//! Source: release-3.8, `ServerCnxn.updateStatsForResponse`, `FinalRequestProcessor.processRequest`.

use std::time::Duration;

use sim::engine::zookeeper::Frame;
use zookeeper::Zxid;
use zookeeper::server::{ClientMessage, Message};

/// The fields `lop`, `lcxid`, `lzxid`, `lresp` and `llat`.
#[derive(Clone, Copy, Debug)]
pub(super) struct LastRequest {
    pub(super) operation: &'static str,
    /// Pings and other internal requests have negative numbers, and leave this unchanged.
    pub(super) xid: Option<i32>,
    /// `None` after the creation of a session, whose response has no zxid.
    pub(super) zxid: Option<Zxid>,
    /// On a monotonic clock.
    pub(super) answered_at: Duration,
    pub(super) latency: Duration,
}

impl Default for LastRequest {
    /// Upstream prints its uninitialised fields.
    fn default() -> LastRequest {
        LastRequest {
            operation: "null",
            xid: Some(0),
            zxid: Some(Zxid::ZERO),
            ..LastRequest::RESET
        }
    }
}

impl LastRequest {
    /// After `crst`.
    pub(super) const RESET: LastRequest = LastRequest {
        operation: "NA",
        xid: None,
        zxid: Some(Zxid(-1)),
        answered_at: Duration::ZERO,
        latency: Duration::ZERO,
    };

    /// Records a response. Upstream counts neither `auth` nor the return to an existing session.
    pub(super) fn update(&mut self, frame: &Frame, answered_at: Duration, latency: Duration) {
        let Some(call) = frame.call.as_ref().filter(|call| call.name() != "auth") else { return };
        let (operation, xid, zxid) = match (&frame.message, call.message()) {
            (Message::Connected { .. }, ClientMessage::Connect(connect))
                if connect.session == 0 =>
            {
                ("SESS", 0, None)
            }
            (Message::Pong { zxid }, _) => ("PING", -1, Some(*zxid)),
            (Message::Answer { xid, zxid, result }, _) => {
                (operation(call.name(), result.is_ok()), *xid, Some(*zxid))
            }
            _ => return,
        };
        let xid = if xid < 0 { self.xid } else { Some(xid) };
        *self = LastRequest { operation, xid, zxid, answered_at, latency };
    }
}

/// Upstream's abbreviation of a request type. A failed write has none.
fn operation(request: &str, is_ok: bool) -> &'static str {
    match (request, is_ok) {
        ("create" | "create2" | "createTTL" | "createContainer", true) => "CREA",
        ("delete" | "deleteContainer", true) => "DELE",
        ("setData", true) => "SETD",
        ("setACL", true) => "SETA",
        ("reconfig", true) => "RECO",
        ("multi", true) => "MULT",
        ("check", true) => "CHEC",
        ("closeSession", _) => "CLOS",
        ("multiRead", _) => "MLTR",
        ("sync", _) => "SYNC",
        ("exists", _) => "EXIS",
        ("getData", _) => "GETD",
        ("getACL", _) => "GETA",
        ("getChildren" | "getChildren2", _) => "GETC",
        ("getAllChildrenNumber", _) => "GETACN",
        ("getEphemerals", _) => "GETE",
        ("setWatches", _) => "SETW",
        ("setWatches2", _) => "STW2",
        ("addWatch", _) => "ADDW",
        ("checkWatches", _) => "CHKW",
        ("removeWatches", _) => "REMW",
        ("whoAmI", _) => "HOMI",
        _ => "NA",
    }
}
