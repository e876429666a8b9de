//! Feeds the checks wrong responses, events and deletions.

use ::zookeeper::Acl;
use ::zookeeper::database::Database;
use ::zookeeper::request::{Read, Write};
use ::zookeeper::server::{Connect, EventKind, WatchEvent};
use ::zookeeper::txn::{Create, CreateKind, Header, Logged, Txn};

use super::*;

const SESSION: i64 = 7;
const TIMEOUT_MS: i32 = 10_000;

/// One connection to a server whose messages the test makes up. Transaction 2 has created the container `/a`.
struct Peers {
    protocol: Protocol,
    history: History,
    results: CheckResults,
}

fn create(path: &str, kind: CreateKind, acl: Acl) -> Txn {
    Txn::Create(Create {
        path: path.into(),
        data: None,
        acl: Some(vec![acl]),
        kind,
        parent_cversion: 1,
    })
}

fn set_data(version: i32) -> Txn {
    Txn::SetData { path: "/a".into(), data: None, version, is_reconfig: false }
}

impl Peers {
    fn new(perms: i32) -> Peers {
        let (mut history, mut database) = (History::default(), Database::new());
        database.sessions.insert(SESSION, TIMEOUT_MS);
        history.establish(Zxid(1), Some(&database));
        let mut peers =
            Peers { protocol: Protocol::default(), history, results: CheckResults::new() };
        let (session, timeout_ms) = (SESSION, TIMEOUT_MS);
        let connect = Connect { timeout_ms, ..Connect::default() };
        let connected = Message::Connected { session, password: connect.password, timeout_ms };
        peers.exchange(&Exchange::Received(1, ClientMessage::Connect(connect), None));
        peers.exchange(&Exchange::Sent(1, connected));
        peers.commit(create("/a", CreateKind::Container, Acl::world(perms)));
        peers
    }

    fn judge(&mut self, check: impl FnOnce(&mut Protocol, &mut Judge<'_>)) {
        let Peers { protocol, history, results } = self;
        let config = &ServerConfig::default();
        check(protocol, &mut Judge { node: Node(1), config, history, clock_ns: 0, results });
    }

    fn exchange(&mut self, exchange: &Exchange) {
        self.judge(|protocol, judge| protocol.exchanged(exchange, judge));
    }

    fn commit(&mut self, txn: Txn) -> Zxid {
        let zxid = self.history.committed.next();
        let header = Header { session: SESSION, cxid: 1, zxid, time: 0 };
        self.history.propose(zxid, Some(&Logged { header, txn, digest: None }));
        self.history.committed = zxid;
        zxid
    }

    /// Responds to a request at the last transaction.
    fn serve(&mut self, request: Request, result: Result<Reply, Code>) {
        self.exchange(&Exchange::Received(1, ClientMessage::Request { xid: 1, request }, None));
        let zxid = self.history.committed;
        self.exchange(&Exchange::Sent(1, Message::Answer { xid: 1, zxid, result }));
    }

    /// Sets the data of `/a`, and sends this many events.
    fn change(&mut self, events: usize) {
        let zxid = self.commit(set_data(1));
        for _ in 0..events {
            let event = WatchEvent { kind: EventKind::DataChanged, path: "/a".into() };
            self.exchange(&Exchange::Sent(1, Message::Event(event)));
        }
        self.exchange(&Exchange::Applied(zxid));
    }

    fn violated(&self) -> Vec<Invariant> {
        self.results.violations().iter().map(|violation| violation.invariant).collect()
    }
}

#[test]
fn protocol_a_read_must_show_the_tree_and_obey_the_acl() {
    for (perms, code, expected) in [
        (Acl::ALL, Code::NoNode, &[Invariant::Replay][..]),
        (Acl::ALL, Code::NoAuth, &[Invariant::Replay]),
        (Acl::WRITE, Code::NoAuth, &[]),
    ] {
        let mut peers = Peers::new(perms);
        peers.serve(Request::Read(Read::GetData { path: "/a".into(), watch: false }), Err(code));
        assert_eq!(peers.violated(), expected, "{code}");
    }
}

#[test]
fn protocol_a_write_that_fails_must_change_nothing() {
    let refused = Txn::Error { code: Code::BadVersion.number() };
    for (version, txn, expected) in [
        (5, refused.clone(), &[][..]),
        (0, refused, &[Invariant::Replay]),
        (5, set_data(1), &[Invariant::Replay]),
    ] {
        let mut peers = Peers::new(Acl::ALL);
        peers.commit(txn);
        let write = Write::SetData { path: "/a".into(), data: None, version };
        peers.serve(Request::Write(write), Err(Code::BadVersion));
        assert_eq!(peers.violated(), expected, "version {version}");
    }
}

#[test]
fn protocol_a_recursive_watch_gets_one_event_for_each_change_that_it_may_read() {
    for (perms, events, expected) in [
        (Acl::ALL, [1, 1], &[][..]),
        (Acl::ALL, [1, 0], &[Invariant::Z5]),
        (Acl::ALL, [1, 2], &[Invariant::Z5]),
        (Acl::WRITE, [0, 0], &[]),
        (Acl::WRITE, [0, 1], &[Invariant::Z5]),
    ] {
        let mut peers = Peers::new(perms);
        let add = Read::AddWatch { path: "/".into(), is_recursive: true };
        peers.serve(Request::Read(add), Ok(Reply::Done));
        for count in events {
            peers.change(count);
        }
        assert_eq!(peers.violated(), expected, "{events:?}");
    }
}

#[test]
fn protocol_a_container_is_deleted_only_after_its_last_child() {
    let mut unused = Peers::new(Acl::ALL);
    unused.judge(|_, judge| cleanup::check_expired(&["/a"], Zxid(2), judge));
    assert_eq!(unused.violated(), [Invariant::Replay]);
    let mut used = Peers::new(Acl::ALL);
    used.commit(create("/a/b", CreateKind::Container, Acl::world(Acl::ALL)));
    let zxid = used.commit(Txn::Delete { path: "/a".into(), is_by_server: true });
    used.judge(|_, judge| cleanup::check_transaction(zxid, judge));
    assert_eq!(used.violated(), [Invariant::Replay]);
}

#[test]
fn protocol_a_session_does_not_expire_right_after_a_ping() {
    let mut peers = Peers::new(Acl::ALL);
    peers.exchange(&Exchange::Received(1, ClientMessage::Ping, None));
    peers.judge(|protocol, judge| protocol.check_expiry(SESSION, judge));
    assert_eq!(peers.violated(), [Invariant::Z9]);
}
