//! Lines about the connections to other members.

use raft::MessageType;

use super::Level::{Info, Warn};
use super::Writer;
use crate::engine::etcd::Message;
use crate::machine::Machine;

const PEER_STATUS: &str = "rafthttp/peer_status.go:66";

impl Writer<'_> {
    pub(super) fn heard(&mut self, peer: u64) {
        let is_member = self.view.cluster().is_some_and(|cluster| cluster.member(peer).is_some());
        if is_member && self.log.metrics.active_peers.insert(peer, true) != Some(true) {
            self.line(
                Info,
                "rafthttp/peer_status.go:53",
                "peer became active",
                format_args!(r#""peer-id":"{peer:x}""#),
            );
        }
    }

    pub(super) fn disconnected(&mut self, peer: u64, error: &str) {
        let Some(is_active @ true) = self.log.metrics.active_peers.get_mut(&peer) else { return };
        *is_active = false;
        let id = self.id;
        self.line(
            Warn,
            "rafthttp/stream.go:421",
            "lost TCP streaming connection with remote peer",
            format_args!(
                r#""stream-reader-type":"stream MsgApp v2","local-member-id":"{id:x}","remote-peer-id":"{peer:x}","error":"{error}""#
            ),
        );
        self.line(
            Warn,
            PEER_STATUS,
            "peer became inactive (message send to peer failed)",
            format_args!(r#""peer-id":"{peer:x}","error":"failed to read {peer:x} on stream MsgApp v2 ({error})""#),
        );
    }

    pub(super) fn not_sent(&mut self, peer: u64) {
        if self.log.metrics.active_peers.contains_key(&peer) {
            *self.log.metrics.failed_sends.get_or_default(peer) += 1;
        }
        self.disconnected(peer, "i/o timeout");
    }

    pub(super) fn sent(&mut self, message: &Message) {
        let id = self.id;
        match message {
            Message::Removed(peer) if self.is_due("removed") => {
                self.line(
                    Warn,
                    "rafthttp/http.go:394",
                    "rejected stream from remote peer because it was removed",
                    format_args!(
                        r#""local-member-id":"{id:x}","remote-peer-id-stream-handler":"{id:x}","remote-peer-id-from":"{peer:x}""#
                    ),
                );
                let fields =
                    format_args!(r#""local-member-id":"{id:x}","removed-member-id":"{peer:x}""#);
                self.line(
                    Warn,
                    "etcdserver/server.go:995",
                    "rejected Raft message from removed member",
                    fields,
                );
            }
            Message::Raft(message)
                if matches!(message.msg_type, MessageType::PreVote | MessageType::Vote) =>
            {
                let kind =
                    if message.msg_type == MessageType::Vote { "MsgVote" } else { "MsgPreVote" };
                let (raft::Message { to, log_term, index, .. }, term) =
                    (&**message, self.view.term());
                self.raft(Info, &format!("[logterm: {log_term}, index: {index}] sent {kind} request to {to:x} at term {term}"));
            }
            Message::Raft(_)
            | Message::Removed(_)
            | Message::Snapshot(_)
            | Message::SnapshotStatus(_)
            | Message::Hash(_)
            | Message::Dial(_) => {}
        }
    }

    pub(super) fn rejected(&mut self, peer: u64, other: &Machine) {
        let (id, own, theirs) = (self.id, self.view.cluster_id(), cluster_id(other));
        if self.is_due("rejected") {
            self.line(
                Warn,
                "rafthttp/stream.go:653",
                "request sent was ignored by remote peer due to cluster ID mismatch",
                format_args!(
                    r#""remote-peer-id":"{peer:x}","remote-peer-cluster-id":"{theirs:x}","local-member-id":"{id:x}","local-member-cluster-id":"{own:x}","error":"cluster ID mismatch""#
                ),
            );
        }
    }

    pub(super) fn rejects(&mut self, other: &Machine) {
        let (id, own, peer, theirs) =
            (self.id, self.view.cluster_id(), other.member_id(), cluster_id(other));
        let version = self.view.config().version;
        if self.is_due("rejects") {
            self.line(
                Warn,
                "rafthttp/http.go:500",
                "request cluster ID mismatch",
                format_args!(
                    r#""local-member-id":"{id:x}","local-member-cluster-id":"{own:x}","local-member-server-version":"{version}","local-member-server-minimum-cluster-version":"3.0.0","remote-peer-server-name":"{peer:x}","remote-peer-server-version":"{version}","remote-peer-server-minimum-cluster-version":"3.0.0","remote-peer-cluster-id":"{theirs:x}""#
                ),
            );
        }
    }

    pub(super) fn misaddressed(&mut self, member: u64) {
        let id = self.id;
        if self.is_due("misaddressed") {
            let fields =
                format_args!(r#""local-member-id":"{id:x}","mismatch-member-id":"{member:x}""#);
            self.line(
                Warn,
                "etcdserver/server.go:1003",
                "rejected Raft message to mismatch member",
                fields,
            );
        }
    }
}

fn cluster_id(machine: &Machine) -> u64 {
    machine.server().map_or(0, |server| server.cluster_id())
}
