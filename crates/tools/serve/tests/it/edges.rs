//! Tests malformed and unusual gRPC and HTTP requests. Each case expects the response of etcd 3.4.23, which the long
//! tier verifies. The long tier also compares the responses of 3.5.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use bytes::Bytes;

use crate::client::{Client, Status, framed};
use crate::gateway::{get, send};
use crate::real::Etcd;
use crate::{server, start};

const RANGE: &str = "etcdserverpb.KV/Range";
const WATCH: &str = "etcdserverpb.Watch/Watch";
const GET: &[u8] = b"\x0a\x01a";

/// A request to a server, and the expected response as text.
type Case = (&'static str, fn(SocketAddr) -> String, &'static str);

const CASES: &[Case] = &[
    (
        "half a field where no field is expected",
        |at| call(at, "etcdserverpb.Maintenance/Status", b"\x0a\x05a", &[]),
        "0 messages, 13 grpc: error unmarshalling request: unexpected EOF",
    ),
    ("half a prefix", |at| unframed(at, RANGE, b"\0\0"), "0 messages, 2 unexpected EOF"),
    ("half a message", |at| unframed(at, RANGE, b"\0\0\0\0\x05a"), "0 messages, 2 unexpected EOF"),
    (
        "a compressed message",
        |at| unframed(at, RANGE, b"\x01\0\0\0\0"),
        "0 messages, 13 grpc: compressed flag set with identity or empty encoding",
    ),
    (
        "an unknown message format",
        |at| unframed(at, RANGE, b"\x02\0\0\0\0"),
        "0 messages, 13 grpc: received unexpected payload format 2",
    ),
    (
        "a second message",
        |at| unframed(at, RANGE, &[framed(GET), framed(b"")].concat()),
        "1 messages, 0 ",
    ),
    (
        "20 KB of metadata",
        |at| call(at, RANGE, GET, &[("x-big", &"x".repeat(20_000))]),
        "1 messages, 0 ",
    ),
    (
        "an unknown method, before any message",
        |at| opened(at, "etcdserverpb.KV/RangeStream", None, &[]),
        "0 messages, 12 unknown method RangeStream for service etcdserverpb.KV",
    ),
    (
        "an unknown method of a service with streams only",
        |at| opened(at, "etcdserverpb.Watch/Look", None, &[]),
        "0 messages, 12 unknown method Look for service etcdserverpb.Watch",
    ),
    (
        "an unknown service, before any message",
        |at| opened(at, "no.Such/Method", None, &[]),
        "0 messages, 12 unknown service no.Such",
    ),
    (
        "a watch with a deadline",
        |at| opened(at, WATCH, Some(b"\x0a\x03\x0a\x01a"), &[("grpc-timeout", "300m")]),
        "1 messages, 2 context deadline exceeded",
    ),
    (
        "renewals with a deadline",
        |at| {
            opened(
                at,
                "etcdserverpb.Lease/LeaseKeepAlive",
                Some(b"\x08\x07"),
                &[("grpc-timeout", "300m")],
            )
        },
        "1 messages, 2 context deadline exceeded",
    ),
    (
        "a malformed message on a watch stream",
        |at| opened(at, WATCH, Some(b"\x0a\x05a"), &[]),
        "0 messages, 13 grpc: failed to unmarshal the received message unexpected EOF",
    ),
    (
        "a lock with a lease that is gone",
        |at| call(at, "v3lockpb.Lock/Lock", b"\x0a\x01l\x10\x63", &[]),
        "0 messages, 2 etcdserver: requested lease not found",
    ),
    (
        "unlocking no key",
        |at| call(at, "v3lockpb.Lock/Unlock", b"", &[]),
        "0 messages, 2 etcdserver: key is not provided",
    ),
    ("watching the server's health", |at| first_health(at, b""), r#"b"\x08\x01""#),
    ("watching an unknown service's health", |at| first_health(at, GET), r#"b"\x08\x03""#),
    ("three pings", |at| pinged(at, 3), "3 pongs"),
    ("five pings", |at| pinged(at, 5), "GOAWAY 11 too_many_pings"),
    (
        "/health",
        |at| format!("{:?}", get(at, "/health?serializable=true")),
        r#"(200, "{\"health\":\"true\"}")"#,
    ),
    (
        "/livez before 3.4.29",
        |at| format!("{:?}", get(at, "/livez")),
        r#"(404, "404 page not found\n")"#,
    ),
    (
        "POST /health",
        |at| format!("{:?}", send(at, "POST /health HTTP/1.0\r\nContent-Length: 0\r\n\r\n")),
        r#"(405, "Method Not Allowed\n")"#,
    ),
    (
        "GET at the gateway",
        |at| format!("{:?}", get(at, "/v3/kv/range")),
        r#"(405, "Method Not Allowed\n")"#,
    ),
];

/// Cases that Debian's 3.5, with its newer gRPC and gateway libraries, handles differently from simulated servers.
const NOT_COMPARED_WITH_3_5: [&str; 7] = [
    // The error is worded differently.
    "half a prefix",
    "a malformed message on a watch stream",
    // The stream may be reset before its status is sent.
    "a watch with a deadline",
    "renewals with a deadline",
    // The response is that of 3.6.
    "GET at the gateway",
    // It does not respond in time.
    "watching the server's health",
    "watching an unknown service's health",
];

fn shown(messages: usize, status: Option<Status>) -> String {
    let status = status.map(|(code, message)| format!("{code} {message}"));
    format!("{messages} messages, {}", status.as_deref().unwrap_or("no status"))
}

fn call(at: SocketAddr, path: &str, message: &[u8], metadata: &[(&str, &str)]) -> String {
    let (messages, status) = Client::new(at).call_with(path, message, metadata).unzip();
    shown(messages.map_or(0, |messages| messages.len()), status)
}

fn unframed(at: SocketAddr, path: &str, body: &[u8]) -> String {
    let (messages, status) =
        Client::new(at).call_unframed(path, Bytes::copy_from_slice(body), &[]).unzip();
    shown(messages.map_or(0, |messages| messages.len()), status)
}

/// The client's side stays open.
fn opened(at: SocketAddr, path: &str, message: Option<&[u8]>, metadata: &[(&str, &str)]) -> String {
    let mut client = Client::new(at);
    let stream = client.open_with(path, message, metadata);
    let (messages, status) = client.rest(stream);
    shown(messages, status)
}

fn first_health(at: SocketAddr, request: &[u8]) -> String {
    let mut client = Client::new(at);
    let mut stream = client.open("grpc.health.v1.Health/Watch", request);
    format!("{:?}", client.next(&mut stream).unwrap())
}

/// Sends each ping after the answer to the one before, on a connection without calls.
fn pinged(at: SocketAddr, pings: usize) -> String {
    let mut stream = TcpStream::connect(at).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    stream.write_all(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0").unwrap();
    for _ in 0..pings {
        stream.write_all(b"\0\0\x08\x06\0\0\0\0\0pingping").unwrap();
        loop {
            let mut head = [0; 9];
            stream.read_exact(&mut head).unwrap();
            let mut payload = vec![0; usize::from(head[2])];
            stream.read_exact(&mut payload).unwrap();
            match head[3] {
                6 => break,
                7 => return format!("GOAWAY {} {}", payload[7], payload[8..].escape_ascii()),
                _ => {}
            }
        }
    }
    format!("{pings} pongs")
}

fn check(ask: impl Fn(fn(SocketAddr) -> String) -> String) {
    let answers = CASES.iter().map(|(name, case, expected)| (name, ask(*case), expected));
    let wrong: Vec<_> = answers.filter(|(_, answer, expected)| answer != *expected).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn edge_cases_have_the_answers_of_a_real_server() {
    let cluster = start("cluster etcd nodes=1 version=3.4.23", 10.0, &[]);
    check(|case| case(server(&cluster, 1)));
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_real_server_gives_these_answers() {
    let Some(binary) = reference::Etcd::v3_4() else { return };
    let etcd = Etcd::start(&binary, "serve-real-edges");
    // In real etcd, two goroutines detect a stream's deadline, and the faster one sets the code.
    check(|case| case(etcd.address).replace("4 context deadline", "2 context deadline"));
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn edge_cases_of_3_5_have_the_answers_of_a_real_server() {
    let Some(binary) = reference::Etcd::v3_5() else { return };
    let etcd = Etcd::start(&binary, "serve-real-edges");
    let cluster = start(&format!("cluster etcd nodes=1 version={}", binary.version), 1.0, &[]);
    let cases = CASES.iter().filter(|(name, ..)| !NOT_COMPARED_WITH_3_5.contains(name));
    let answers =
        cases.map(|(name, case, _)| (name, case(server(&cluster, 1)), case(etcd.address)));
    let wrong: Vec<_> = answers.filter(|(_, ours, real)| ours != real).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}
