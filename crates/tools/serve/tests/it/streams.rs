//! Tests unary calls, streaming calls and their error messages.

use crate::client::Client;
use crate::{cluster, cluster_at, enter, server};

/// `put a 1`, `get a`.
const PUT: &[u8] = b"\x0a\x01a\x12\x011";
const GET: &[u8] = b"\x0a\x01a";

fn ok() -> (u16, String) {
    (0, String::new())
}

#[test]
fn refusals_have_the_codes_and_words_of_real_servers() {
    let cluster = cluster();
    let mut client = Client::new(server(&cluster, 1));
    let mut refused = |path: &str, message: &[u8]| {
        let (messages, status) = client.call(path, message).unwrap();
        assert!(messages.is_empty(), "{path}: {messages:?}");
        status
    };
    let status = |code: u16, words: &str| (code, words.to_owned());
    let put = "etcdserverpb.KV/Put";
    assert_eq!(refused(put, b""), status(3, "etcdserver: key is not provided"));
    let unread = refused(put, b"\x0a\x05a");
    assert!(
        unread.0 == 13 && unread.1.starts_with("grpc: error unmarshalling request"),
        "{unread:?}"
    );
    let long = refused(put, &vec![0; 2_097_163]);
    assert_eq!(long, status(8, "grpc: received message larger than max (2097163 vs. 2097152)"));
    let large = [&b"\x0a\x01a\x12\x80\x80\x64"[..], &vec![b'x'; 100 << 14]].concat();
    assert_eq!(refused(put, &large), status(3, "etcdserver: request is too large"));
    assert_eq!(refused("no.Such/Method", b""), status(12, "unknown service no.Such"));
    let method = "unknown method Nothing for service etcdserverpb.KV";
    assert_eq!(refused("etcdserverpb.KV/Nothing", b""), status(12, method));
    let revoke = refused("etcdserverpb.Lease/LeaseRevoke", b"\x08\x07");
    assert_eq!(revoke, status(5, "etcdserver: requested lease not found"));
    let login = refused("etcdserverpb.Auth/Authenticate", b"\x0a\x01a\x12\x01b");
    assert_eq!(login, status(9, "etcdserver: authentication is not enabled"));
    let resign = refused("v3electionpb.Election/Resign", b"");
    assert_eq!(resign, status(2, "\"leader\" field must be provided"));
}

#[test]
fn a_watch_stream_carries_several_watches_and_ends_each_alone() {
    let cluster = cluster();
    let mut client = Client::new(server(&cluster, 2));
    let mut stream = client.open("etcdserverpb.Watch/Watch", b"\x0a\x03\x0a\x01a");
    // Field 1 is the header. Field 2 is the watch's id, which is left out for 0; 3 is `created`, 4 `canceled`.
    let ends = |message: &[u8], end: &[u8]| assert!(message.ends_with(end), "{message:?}");
    ends(&client.next(&mut stream).unwrap(), &[0x18, 1]);
    stream.say(b"\x0a\x03\x0a\x01b");
    ends(&client.next(&mut stream).unwrap(), &[0x10, 1, 0x18, 1]);
    let (_, status) = client.call("etcdserverpb.KV/Put", PUT).unwrap();
    assert_eq!(status, ok());
    let event = client.next(&mut stream).unwrap();
    assert!(event.windows(6).any(|part| part == b"\x0a\x01a\x10\x02\x18"), "{event:?}");
    // Cancel the first watch, then request progress on the second.
    stream.say(b"\x12\x00");
    ends(&client.next(&mut stream).unwrap(), &[0x20, 1]);
    stream.say(b"\x1a\x00");
    let nobody = [0x10, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1];
    ends(&client.next(&mut stream).unwrap(), &nobody);
    enter(&cluster, "kill n2");
    assert_eq!((client.next(&mut stream), stream.status()), (None, None), "the connection broke");
}

#[test]
fn leases_are_renewed_in_a_stream_by_way_of_any_server() {
    let cluster = cluster();
    for number in 1..=3 {
        let mut client = Client::new(server(&cluster, number));
        let id = u8::try_from(number).unwrap();
        let (_, status) = client.call("etcdserverpb.Lease/LeaseGrant", &[8, 60, 16, id]).unwrap();
        assert_eq!(status, ok());
        let mut stream = client.open("etcdserverpb.Lease/LeaseKeepAlive", &[8, id]);
        for _ in 0..3 {
            let renewed = client.next(&mut stream).unwrap();
            assert!(renewed.ends_with(&[0x10, id, 0x18, 60]), "{renewed:?}");
            stream.say(&[8, id]);
        }
    }
}

#[test]
fn a_lock_is_given_to_one_after_the_other() {
    let cluster = cluster_at(1.0);
    let mut client = Client::new(server(&cluster, 1));
    let lock = "v3lockpb.Lock/Lock";
    let (messages, status) = client.call(lock, b"\x0a\x01l").unwrap();
    assert_eq!(status, ok());
    let key = &messages[0][messages[0].windows(2).position(|part| part == b"l/").unwrap()..];
    let held = client.call_with(lock, b"\x0a\x01l", &[("grpc-timeout", "1S")]);
    // The client enforces this deadline. The test client waits until the server's deadline expires.
    assert_eq!(held.unwrap().1.0, 4, "another has it");
    let unlock = [&[0x0a, u8::try_from(key.len()).unwrap()], key].concat();
    assert_eq!(client.call("v3lockpb.Lock/Unlock", &unlock).unwrap().1, ok());
    assert_eq!(client.call(lock, b"\x0a\x01l").unwrap().1, ok(), "free again");
}

#[test]
fn without_a_leader_a_call_that_requires_one_ends_at_once() {
    let cluster = cluster();
    enter(&cluster, "stop n2");
    enter(&cluster, "stop n3");
    // The old leader needs an election timeout to detect the partition.
    while enter(&cluster, "on n1 endpoint status").matches("no leader").count() == 0 {}
    let mut client = Client::new(server(&cluster, 1));
    let leader = [("hasleader", "true")];
    let (_, status) = client.call_with("etcdserverpb.KV/Range", GET, &leader).unwrap();
    assert_eq!(status, (14, "etcdserver: no leader".to_owned()));
    let (_, status) =
        client.call_with("etcdserverpb.KV/Put", PUT, &[("grpc-timeout", "500m")]).unwrap();
    assert_eq!(status, (4, "context deadline exceeded".to_owned()));
}
