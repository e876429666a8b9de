//! Tests session creation, expiry and resumption.

use zookeeper::request::{CreateMode, Reply, Request};
use zookeeper::server::{ClientMessage, Connect, Message};
use zookeeper::{Code, Zxid};

use super::lab::{Client, Lab, exists};

fn again(client: Client) -> Connect {
    let Client { session, password, .. } = client;
    Connect { session, password, timeout_ms: 10_000, ..Connect::default() }
}

#[test]
fn a_silent_session_ends_with_its_nodes_and_its_connection() {
    let mut lab = Lab::new();
    let (silent, other) = (lab.connect(), lab.connect());
    assert!(lab.create(silent, "/e", CreateMode::Ephemeral).is_ok());
    for _ in 0..12 {
        lab.pass_ms(1000);
        lab.say(other.connection, ClientMessage::Ping);
    }
    assert_eq!(lab.call(other, exists("/e")), Err(Code::NoNode));
    assert_eq!(lab.messages_to(silent.connection).last(), Some(&Message::Closed));
    assert_eq!(lab.connect_with(again(silent)), None, "it is gone");
    assert_eq!(lab.messages.pop(), Some((zookeeper::server::ConnectionId(3), Message::Closed)));
}

#[test]
fn a_client_returns_to_its_session_on_another_connection() {
    let mut lab = Lab::new();
    let client = lab.connect();
    assert!(lab.create(client, "/e", CreateMode::Ephemeral).is_ok());
    lab.say(client.connection, ClientMessage::Close);
    lab.pass_ms(9000);
    let wrong = Connect { password: [1; 16], ..again(client) };
    assert_eq!(lab.connect_with(wrong), None, "with another password it does not");
    let returned = lab.connect_with(again(client)).expect("the session is there");
    assert_eq!(returned.session, client.session);
    lab.pass_ms(9000);
    assert!(lab.call(returned, exists("/e")).is_ok());
    assert_eq!(lab.call(returned, Request::CloseSession), Ok(Reply::Done));
    assert_eq!(lab.paths(), [""; 0]);
}

#[test]
fn a_client_that_has_seen_more_is_sent_away() {
    let mut lab = Lab::new();
    let client = lab.dial(Connect { last_zxid_seen: Zxid(9), ..Connect::default() });
    assert_eq!(lab.messages_to(client), [Message::Closed]);
}

#[test]
fn what_is_said_before_the_session_is_there_waits() {
    let mut lab = Lab::new();
    lab.is_slow = true;
    let connection = lab.dial(Connect::default());
    lab.say(connection, ClientMessage::Request { xid: 1, request: exists("/") });
    assert_eq!(lab.messages_to(connection), []);
    while lab.sync() {}
    let messages = lab.messages_to(connection);
    assert!(
        matches!(&messages[..], [Message::Connected { .. }, Message::Answer { xid: 1, .. }]),
        "{messages:?}"
    );
}

#[test]
fn empty_containers_and_old_nodes_with_a_ttl_are_deleted() {
    let mut lab = Lab::new();
    let client = lab.connect();
    let ttl = CreateMode::PersistentWithTtl { ttl_ms: 90_000 };
    for (path, mode) in [
        ("/new", CreateMode::Container),
        ("/used", CreateMode::Container),
        ("/used/child", CreateMode::Ephemeral),
        ("/ttl", ttl),
    ] {
        assert!(lab.create(client, path, mode).is_ok(), "{path}");
    }
    lab.pass_ms(62_000);
    assert_eq!(lab.paths(), ["/new", "/ttl"]);
    lab.pass_ms(60_000);
    assert_eq!(lab.paths(), ["/new"]);
}
