//! Checks Z3: a client's requests take effect and are answered in the order sent, and the zxid that it sees never
//! decreases, even across reconnects.
//!
//! A zkCli command can consist of several requests, each sent after the previous response. Another command may
//! therefore finish before it. A command with a single request must not be overtaken by a later command.

use phrase::say;
use sim_core::base::Node;
use sim_core::engine::zookeeper::command::Ask;
use sim_core::invariant::Invariant;

use crate::CheckResults;

/// The ordering state of one client session.
#[derive(Clone, Debug, Default)]
pub(super) struct Order {
    /// The highest zxid in any response.
    seen: i64,
    /// The unanswered requests on the current connection, in order.
    waiting: Vec<Sent>,
}

#[derive(Clone, Copy, Debug)]
struct Sent {
    request: u64,
    is_one_request: bool,
}

/// The parts of a response that Z3 needs.
#[derive(Clone, Copy, Debug)]
pub(super) struct Answered<'a> {
    pub(super) node: Node,
    pub(super) request: u64,
    pub(super) ask: &'a Ask,
    /// The last transaction that the response includes.
    pub(super) zxid: i64,
}

impl Order {
    /// The client has a new connection. Requests on the old one get no response; an ensemble's `moves` follows them.
    pub(super) fn connected(&mut self, last_seen: i64) {
        self.waiting.clear();
        self.seen = self.seen.max(last_seen);
    }

    /// The last transaction that the client has seen.
    pub(super) fn seen(&self) -> i64 {
        self.seen
    }

    pub(super) fn sent(&mut self, request: u64, ask: &Ask) {
        // `addauth` is answered at once, ahead of any queued request.
        if !matches!(ask, Ask::AddAuth { .. }) {
            self.waiting.push(Sent { request, is_one_request: is_one_request(ask) });
        }
    }

    /// Drops a request that will get no response.
    pub(super) fn gave_up(&mut self, request: u64) {
        self.waiting.retain(|sent| sent.request != request);
    }

    pub(super) fn answered(&mut self, answered: Answered<'_>, results: &mut CheckResults) {
        let Answered { node, request, ask, zxid } = answered;
        let place = self.waiting.iter().position(|sent| sent.request == request);
        let Some(sent) = place.map(|place| self.waiting.remove(place)) else { return };
        let earlier = &self.waiting[..place.unwrap_or(0)];
        let overtaken = earlier.iter().find(|sent| sent.is_one_request);
        let is_own_transaction =
            sent.is_one_request && ask.is_write() && !matches!(ask, Ask::Call(_));
        let detail = if let Some(overtaken) = overtaken {
            say!(
                "request {request} was sent after request {} but answered first",
                overtaken.request
            )
        } else if zxid < self.seen {
            say!(
                "request {request} was served at transaction {zxid:#x}, but its client had seen {:#x}",
                self.seen
            )
        } else if zxid == self.seen && is_own_transaction {
            say!(
                "write request {request} returned transaction {zxid:#x}, which its client had already seen"
            )
        } else {
            results.exercised(Invariant::Z3);
            self.seen = zxid;
            return;
        };
        let index = zxid.cast_unsigned();
        results.violated(Invariant::Z3, &[node], index, &[request], detail);
        self.seen = self.seen.max(zxid);
    }
}

/// Whether zkCli always sends exactly one request for this command.
fn is_one_request(ask: &Ask) -> bool {
    match ask {
        Ask::Set { creates, .. } => !creates,
        Ask::ListAll(_)
        | Ask::DeleteAll(_)
        | Ask::SetQuota { .. }
        | Ask::ListQuota(_)
        | Ask::DeleteQuota(_)
        | Ask::AddAuth { .. }
        | Ask::Monitor
        | Ask::Dump
        | Ask::Summary
        | Ask::Settings
        | Ask::Connect(_)
        | Ask::Vanish => false,
        Ask::Create(_)
        | Ask::Get(_)
        | Ask::List(_)
        | Ask::Stat(_)
        | Ask::Delete { .. }
        | Ask::Check { .. }
        | Ask::Multi(_)
        | Ask::GetAcl(_)
        | Ask::SetAcl { .. }
        | Ask::WhoAmI
        | Ask::Sync(_)
        | Ask::AddWatch { .. }
        | Ask::RemoveWatches(_)
        | Ask::Ephemerals(_)
        | Ask::Count(_)
        | Ask::Config(_)
        | Ask::Reconfig(_)
        | Ask::Call(_)
        | Ask::Close => true,
    }
}

#[cfg(test)]
mod tests {
    use sim_core::engine::zookeeper::command::ReadArguments;

    use super::*;

    fn get() -> Ask {
        Ask::Get(ReadArguments { path: "/a".to_owned(), ..ReadArguments::default() })
    }

    fn delete() -> Ask {
        Ask::Delete { path: "/a".to_owned(), version: -1 }
    }

    /// Sends the requests (number, command) at once, delivers the responses (number, zxid), and returns the violations.
    fn found(order: &mut Order, sent: &[(u64, Ask)], answers: &[(u64, i64)]) -> Vec<String> {
        let mut results = CheckResults::new();
        for (request, ask) in sent {
            order.sent(*request, ask);
        }
        for (request, zxid) in answers {
            let (_, ask) = sent.iter().find(|(sent, _)| sent == request).expect("it was sent");
            let (node, request, zxid) = (Node(1), *request, *zxid);
            order.answered(Answered { node, request, ask, zxid }, &mut results);
        }
        results.violations().iter().map(|violation| violation.detail.to_string()).collect()
    }

    #[test]
    fn answers_in_order_are_fine_and_one_that_overtakes_is_found() {
        let sent = [(1, delete()), (2, get()), (3, delete())];
        assert_eq!(found(&mut Order::default(), &sent, &[(1, 5), (2, 5), (3, 6)]), [""; 0]);
        assert_eq!(
            found(&mut Order::default(), &sent, &[(2, 4), (1, 5), (3, 6)]),
            ["request 2 was sent after request 1 but answered first"]
        );
    }

    #[test]
    fn a_write_that_takes_effect_before_an_earlier_one_is_found() {
        let sent = [(1, delete()), (2, delete())];
        assert_eq!(
            found(&mut Order::default(), &sent, &[(1, 6), (2, 5)]),
            ["request 2 was served at transaction 0x5, but its client had seen 0x6"]
        );
        assert_eq!(
            found(&mut Order::default(), &sent, &[(1, 6), (2, 6)]),
            ["write request 2 returned transaction 0x6, which its client had already seen"]
        );
    }

    #[test]
    fn a_command_of_several_requests_may_be_overtaken() {
        let sent = [(1, Ask::DeleteAll("/a".to_owned())), (2, get())];
        assert_eq!(found(&mut Order::default(), &sent, &[(2, 4), (1, 5)]), [""; 0]);
    }

    #[test]
    fn a_server_that_is_behind_what_a_client_saw_elsewhere_is_found() {
        let order = &mut Order::default();
        assert_eq!(found(order, &[(1, get())], &[(1, 9)]), [""; 0]);
        order.connected(9);
        assert_eq!(
            found(order, &[(2, get())], &[(2, 8)]),
            ["request 2 was served at transaction 0x8, but its client had seen 0x9"]
        );
        let resumed = &mut Order::default();
        resumed.connected(9);
        assert_eq!(
            found(resumed, &[(3, get())], &[(3, 8)]).len(),
            1,
            "a stored run has its number"
        );
    }
}
