//! Lines about clients' requests.

use std::sync::Arc;

use ::etcd::flags::print_duration;
use ::etcd::membership::{Member, joining_member_id};
use ::etcd::request::{Reply, Request, RequestError};
use etcd_output::{json, readable_size};

use super::Level::{Info, Warn};
use super::Writer;
use crate::engine::etcd::call;
use crate::engine::etcd::launch::described_member;
use crate::engine::{AnswerBody, ClientError, Command};
use crate::machine::{Answer, Certainty};

/// The delay before an unanswered read index request is sent again.
const READ_RETRY_NS: u64 = 500_000_000;

impl Writer<'_> {
    pub(super) fn asked(&mut self, request: u64, command: &Arc<Command>) {
        self.log.process.requests.insert(request, (self.now_ns, Arc::clone(command)));
        if command.verb() == "defrag" {
            let (size, in_use) = self.sizes();
            self.log.process.defragmenting = (self.now_ns, size, in_use);
        }
    }

    pub(super) fn abandoned(&mut self, request: u64) {
        let pending = self.log.process.requests.remove(&request);
        self.log.metrics.failed_proposals +=
            u64::from(pending.is_some_and(|(_, command)| !command.is_read()));
    }

    /// Warns about a linearizable read that the leader has not confirmed.
    pub(super) fn check_reads(&mut self) {
        let is_late = |(_, (since_ns, command)): &(&u64, &(u64, Arc<Command>))| {
            since_ns + READ_RETRY_NS <= self.now_ns
                && matches!(call(command.etcd()), Some(Request::Range(range)) if !range.serializable)
        };
        let late = self.log.process.requests.iter().find(is_late).map(|(request, _)| *request);
        if let Some(request) =
            late.filter(|_| self.log.process.publishes_ns.is_none() && self.is_due("read"))
        {
            let fields = format_args!(r#""sent-request-id":{request},"retry-timeout":"500ms""#);
            self.line(
                Warn,
                "etcdserver/v3_server.go:1025",
                "waiting for ReadIndex response took too long, retrying",
                fields,
            );
        }
    }

    pub(super) fn replied(&mut self, command: &Command, answer: &Answer) {
        self.log.metrics.failed_proposals +=
            u64::from(answer.certainty == Certainty::Unknown && !command.is_read());
        if answer.body == AnswerBody::Etcd(Reply::Defragment) {
            self.defragmented();
        } else if answer.body == AnswerBody::Unavailable(ClientError::Etcd(RequestError::Unhealthy))
        {
            self.refused_change(call(command.etcd()));
        }
    }

    fn refused_change(&mut self, request: Option<Request>) {
        let (id, error) = (self.id, RequestError::Unhealthy);
        if let Some(Request::MemberAdd(add)) = request {
            let new_id = joining_member_id(&add.peer_urls, self.now_ns);
            let member = Member {
                id: new_id,
                peer_urls: add.peer_urls,
                is_learner: add.is_learner,
                ..Member::default()
            };
            let member = json::string(&described_member(&member));
            self.line(
                Warn,
                "etcdserver/server.go:1710",
                "rejecting member add request; local member has not been connected to majority peers, reconfigure breaks active quorum",
                format_args!(r#""local-member-id":"{id:x}","requested-member-add":{member},"error":"{error}""#),
            );
        } else if let Some(Request::MemberRemove { id: member }) = request {
            let active =
                1 + self.log.metrics.active_peers.values().filter(|is_active| **is_active).count();
            self.line(
                Warn,
                "etcdserver/server.go:1914",
                "rejecting member remove request; local member has not been connected to all peers, reconfigure breaks active quorum",
                format_args!(
                    r#""local-member-id":"{id:x}","requested-member-remove":"{member:x}","active-peers":{active},"error":"{error}""#
                ),
            );
        }
    }

    /// Returns the database's size, and its size without free pages.
    fn sizes(&self) -> (u64, u64) {
        self.view
            .status_reply()
            .map_or((0, 0), |status| (status.db_size_bytes, status.db_size_in_use_bytes))
    }

    fn defragmented(&mut self) {
        let ((since_ns, size_before, in_use_before), (size, in_use)) =
            (self.log.process.defragmenting, self.sizes());
        let path = json::string(&format!("{}/member/snap/db", self.log.process.data_dir));
        let [size_change, in_use_change] = [(size, size_before), (in_use, in_use_before)]
            .map(|(now, before)| now.cast_signed() - before.cast_signed());
        let (took, size_text, in_use_text) =
            (print_duration(self.now_ns - since_ns), readable_size(size), readable_size(in_use));
        self.line(
            Info,
            "backend/backend.go:589",
            "finished defragmenting directory",
            format_args!(
                r#""path":{path},"current-db-size-bytes-diff":{size_change},"current-db-size-bytes":{size},"current-db-size":"{size_text}","current-db-size-in-use-bytes-diff":{in_use_change},"current-db-size-in-use-bytes":{in_use},"current-db-size-in-use":"{in_use_text}","took":"{took}""#
            ),
        );
    }

    pub(super) fn compacted(&mut self, revision: i64) {
        let ((size, in_use), since_ns) = (self.sizes(), self.log.process.compaction.1);
        let took = print_duration(self.now_ns - since_ns);
        let (hash, size_text, in_use_text) =
            (self.view.hash_at(revision).unwrap_or(0), readable_size(size), readable_size(in_use));
        self.line(
            Info,
            "mvcc/kvstore_compaction.go:72",
            "finished scheduled compaction",
            format_args!(
                r#""compact-revision":{revision},"took":"{took}","hash":{hash},"current-db-size-bytes":{size},"current-db-size":"{size_text}","current-db-size-in-use-bytes":{in_use},"current-db-size-in-use":"{in_use_text}""#
            ),
        );
    }
}
