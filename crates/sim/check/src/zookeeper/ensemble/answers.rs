//! Checks `replay` and Z4: every response must be consistent with the transaction order.
//!
//! A response carries the zxid of the last transaction that it includes.
//!
//! - That transaction must be committed, however old it is. `protocol` compares the content of the response.
//! - A write must be that transaction, and must follow everything that was committed when it was sent. This makes
//!   writes linearizable.
//! - A `sync` must include everything that its server's leader had committed when it was sent. If that leader has been
//!   replaced, there is no guarantee.

use ::zookeeper::database::Database;
use ::zookeeper::request::Reply as Answer;
use ::zookeeper::{Code, Zxid};
use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::engine::zookeeper::command::Ask;
use sim_core::engine::zookeeper::print::Reply;
use sim_core::invariant::Invariant;

use super::super::history::{History, ZxidPosition};
use super::super::multi::{self, Multi};
use super::super::number;
use crate::CheckResults;

/// A server's answer.
#[derive(Clone, Copy, Debug)]
pub(in super::super) struct Answered<'a> {
    pub(in super::super) node: Node,
    pub(in super::super) request: u64,
    pub(in super::super) ask: &'a Ask,
    pub(in super::super) reply: &'a Reply,
    /// The last transaction that the response includes.
    pub(in super::super) zxid: Zxid,
}

/// The state that a response is compared with.
#[derive(Clone, Copy)]
pub(super) struct ExpectedState<'a> {
    pub(super) history: &'a History,
    /// The last committed transaction when the request was sent.
    pub(super) committed_before: Zxid,
    /// Whether a leader is established in a later epoch than the one in which the server serves.
    pub(super) is_superseded: bool,
}

impl Answered<'_> {
    pub(super) fn check(&self, known: ExpectedState<'_>, results: &mut CheckResults) {
        let (history, before) = (known.history, known.committed_before);
        let zxid = match history.place(self.zxid) {
            ZxidPosition::Forgotten => return,
            ZxidPosition::At(zxid) if zxid <= history.committed => zxid,
            ZxidPosition::At(_) | ZxidPosition::Outside => {
                return self.violated(&say!("which is not committed"), results);
            }
        };
        let is_sync = matches!((self.ask, self.reply), (Ask::Sync(_), Reply::Answer(_)));
        let is_old_sync = is_sync && zxid < before && !known.is_superseded;
        if is_old_sync || self.is_transaction() && zxid <= before {
            return self.violated(&say!("but {before} was committed before the request"), results);
        }
        let Some(state) = history.state(zxid) else { return };
        if let (Ask::Multi(all), Reply::Answer(answer)) = (self.ask, self.reply) {
            let multi =
                Multi { request: self.request, zxid, changes: multi::answered(all, answer) };
            let part = multi.in_tree(&state.tree);
            let is_undone = history.state_before(zxid).is_none_or(|was| is_same(&was, &state));
            let is_right =
                if part.of == 0 { is_undone || !has_failed(answer) } else { part.done == part.of };
            return multi.check(is_right, part, self.node, results);
        }
        results.exercised(Invariant::Replay);
    }

    /// Whether the command's last request became a transaction, including an error transaction.
    pub(super) fn is_transaction(&self) -> bool {
        let is_write = matches!(
            self.ask,
            Ask::Create(_)
                | Ask::Set { .. }
                | Ask::Delete { .. }
                | Ask::Multi(_)
                | Ask::SetAcl { .. }
        );
        let is_decided = matches!(
            self.reply,
            Reply::Answer(_)
                | Reply::Failed(
                    Code::NoNode
                        | Code::NodeExists
                        | Code::BadVersion
                        | Code::NotEmpty
                        | Code::NoAuth
                        | Code::InvalidAcl
                        | Code::QuotaExceeded
                        | Code::NoChildrenForEphemerals
                )
        );
        is_write && is_decided
    }

    /// The first path that the request changed, if it is a successful write.
    pub(in super::super) fn written_path(&self) -> Option<&str> {
        let has_succeeded = match self.reply {
            Reply::Answer(answer) => !has_failed(answer),
            Reply::Text(_) | Reply::Paths(_) | Reply::Deleted(_) | Reply::Quota { .. } => true,
            Reply::Failed(_) | Reply::Refused(_) => false,
        };
        let asks =
            if let Ask::Multi(all) = self.ask { all } else { std::slice::from_ref(self.ask) };
        asks.iter().find(|ask| has_succeeded && ask.is_write())?.path()
    }

    fn violated(&self, problem: &Phrase, results: &mut CheckResults) {
        let Answered { node, request, ask, zxid, .. } = *self;
        let (verb, path) =
            (ask.verb(), ask.path().map_or_else(String::new, |path| format!(" {path}")));
        let detail = say!("{node} served `{verb}{path}` at transaction {zxid}, {problem}");
        results.violated(Invariant::Replay, &[node], number(zxid), &[request], detail);
    }
}

fn has_failed(answer: &Answer) -> bool {
    use ::zookeeper::request::OperationResult::Error;
    matches!(answer, Answer::Multi(results) if results.iter().any(|one| matches!(one, Error(_))))
}

/// Whether two databases have the same digest, number of nodes and sessions.
pub(super) fn is_same(one: &Database, other: &Database) -> bool {
    (one.tree.digest(), one.tree.len()) == (other.tree.digest(), other.tree.len())
        && one.sessions == other.sessions
}

#[cfg(test)]
mod tests {
    use ::zookeeper::txn::{Create, CreateKind, Header, Logged, Txn};
    use sim_core::engine::zookeeper::command::ReadArguments;

    use super::*;

    /// Transaction 2 creates `/a`, and is committed; 3 deletes it, and is only proposed.
    fn history() -> History {
        let kind = CreateKind::Node { is_ephemeral: false };
        let create = Create { path: "/a".into(), data: None, acl: None, kind, parent_cversion: 1 };
        let delete = Txn::Delete { path: "/a".into(), is_by_server: false };
        let mut history = History::default();
        history.establish(Zxid(1), Some(&Database::new()));
        for (zxid, txn) in [(Zxid(2), Txn::Create(create)), (Zxid(3), delete)] {
            let header = Header { zxid, ..Header::default() };
            history.propose(zxid, Some(&Logged { header, txn, digest: None }));
        }
        history.committed = Zxid(2);
        history
    }

    /// Returns the problem found in a response to a request that was sent after transaction 2 was committed.
    fn found(ask: &Ask, reply: &Reply, zxid: i64) -> Option<String> {
        let (history, results) = (&history(), &mut CheckResults::new());
        let answered = Answered { node: Node(1), request: 7, ask, reply, zxid: Zxid(zxid) };
        answered.check(
            ExpectedState { history, committed_before: Zxid(2), is_superseded: false },
            results,
        );
        assert!(results.exercised_invariants().eq([Invariant::Replay]), "it is looked at");
        let detail = &results.violations().first()?.detail;
        Some(detail.split_once(", ")?.1.to_owned())
    }

    #[test]
    fn a_read_may_be_old_but_names_a_committed_transaction() {
        let get = Ask::Get(ReadArguments { path: "/a".to_owned(), ..ReadArguments::default() });
        let absent = |zxid| found(&get, &Reply::Failed(Code::NoNode), zxid);
        assert_eq!(absent(1), None);
        assert_eq!(absent(3).as_deref(), Some("which is not committed"));
    }

    #[test]
    fn a_write_and_a_sync_come_after_all_that_was_committed() {
        let late = Some("but 0x2 was committed before the request");
        let delete = Ask::Delete { path: "/a".to_owned(), version: -1 };
        assert_eq!(found(&delete, &Reply::Failed(Code::NoNode), 1).as_deref(), late);
        let (sync, synced) =
            (Ask::Sync("/".into()), Reply::Answer(Answer::Synced { path: "/".into() }));
        assert_eq!(found(&sync, &synced, 1).as_deref(), late);
        assert_eq!(found(&sync, &synced, 2), None);
    }
}
