//! Seeds for the network targets: HTTP/2 connections, gRPC calls, gateway requests and ZooKeeper sessions.

use etcd::request::Call;

/// Sends headers first in one frame with a Huffman-coded string, then in two frames with padding, priority and a table
/// index.
pub(super) fn connections() -> Vec<Vec<u8>> {
    let frame = |kind: u8, flags: u8, stream: u8, payload: &[u8]| {
        let length = u8::try_from(payload.len()).expect("a short frame");
        [&[0, 0, length, kind, flags, 0, 0, 0, stream][..], payload].concat()
    };
    let frames = [
        b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec(),
        frame(4, 0, 0, b""),
        frame(1, 0x04, 1, b"\x3f\xe1\x1f\x83\x86\x41\x0ahttp://a:1\x40\x81\x1f\x01b"),
        frame(0, 0x01, 1, b"\0\0\0\0\0"),
        frame(6, 0, 0, b"pingping"),
        frame(1, 0x28, 3, b"\x02\0\0\0\0\x10\x83\0\0"),
        frame(9, 0x04, 3, b"\xbe\xbf"),
        frame(3, 0, 3, b"\0\0\0\x08"),
    ];
    vec![frames.concat()]
}

const POSTS: [&str; 8] = [
    r#"kv/put {"key":"YQ==","value":[49],"lease":"0","prevKv":true}"#,
    r#"kv/range {"key":"AA==","range_end":"AA==","limit":1,"revision":2,"sort_order":"DESCEND","sort_target":3}"#,
    concat!(
        r#"kv/txn {"compare":[{"key":"YQ==","result":"LESS","target":"MOD","mod_revision":9}],"#,
        r#""success":[{"request_txn":{"success":[{"request_put":{"key":"Yg=="}}]}},"#,
        r#"{"request_delete_range":{"key":"YQ==","prev_kv":true}}],"failure":[{"request_range":{"key":"YQ=="}}]}"#,
    ),
    r#"kv/compaction {"revision":2,"physical":true}"#,
    concat!(
        r#"watch {"create_request":{"key":"YQ==","start_revision":1,"filters":["NODELETE"],"watch_id":1}}"#,
        r#"{"progress_request":{}} {"cancel_request":{"watch_id":1}}"#,
    ),
    r#"lease/grant {"TTL":60,"ID":7}"#,
    r#"cluster/member/add {"peerURLs":["http://n2:2380"],"isLearner":true}"#,
    r#"maintenance/alarm {"action":"ACTIVATE","memberID":7,"alarm":"NOSPACE"}"#,
];

pub(super) fn posts() -> Vec<Vec<u8>> {
    POSTS.iter().map(|post| post.replacen(' ', "\n", 1).into_bytes()).collect()
}

/// Returns the gateway seeds converted to gRPC.
pub(super) fn calls() -> Vec<Vec<u8>> {
    let call = |post: &&str| {
        let (path, body) = post.split_once(' ')?;
        let (method, messages) = serve::parsers::gateway(path, body.as_bytes())?;
        let place = Call::methods().position(|known| method.ends_with(known))?;
        let framed = messages.iter().flat_map(|message| [&[0][..], &counted(message)].concat());
        Some(std::iter::once(u8::try_from(place).ok()?).chain(framed).collect())
    };
    POSTS.iter().map(|post| call(post).expect("the gateway accepts its seeds")).collect()
}

/// Returns sessions that each connect and send a few requests.
pub(super) fn sessions() -> Vec<Vec<u8>> {
    let int = |number: i32| number.to_be_bytes().to_vec();
    let (a, b, data, any) = (counted(b"/a"), counted(b"/a/b"), counted(b"1"), int(-1));
    let acl = [int(1), int(31), counted(b"world"), counted(b"anyone")].concat();
    let create = |flags| [&b[..], &data, &acl, &int(flags)].concat();
    let watched = [&a[..], &[1]].concat();
    let set = [&a[..], &data, &any].concat();
    let part = |kind, record: &[u8]| [&int(kind)[..], &[0], &any, record].concat();
    let parts = [part(13, &[&a[..], &any].concat()), part(5, &set), part(1, &create(3))];
    let multi = [&parts.concat()[..], &any, &[1], &any].concat();
    let renewal = [vec![0; 8], int(1), a.clone(), int(0), int(1), a.clone()].concat();
    let sessions = [
        vec![(4, watched.clone()), (12, watched), (15, create(1)), (5, set), (11, Vec::new())],
        vec![(14, multi), (9, a.clone()), (104, a.clone()), (-11, Vec::new())],
        vec![
            (100, [int(0), counted(b"digest"), counted(b"u:p")].concat()),
            (21, [create(5), int(0), int(100)].concat()),
            (7, [&b[..], &acl, &any].concat()),
            (2, [&b[..], &any].concat()),
        ],
        vec![
            (101, renewal),
            (106, [a.clone(), int(1)].concat()),
            (18, [a.clone(), int(3)].concat()),
        ],
    ];
    let connect = [vec![0; 12], int(6_000), vec![0; 8], counted(&[0; 16]), vec![0]].concat();
    let session = |requests: Vec<(i32, Vec<u8>)>| {
        let request = |((kind, record), xid)| counted(&[int(xid), int(kind), record].concat());
        let requests = requests.into_iter().zip(1..).flat_map(request);
        counted(&connect).into_iter().chain(requests).collect()
    };
    sessions.map(session).into()
}

/// Prefixes `bytes` with their big-endian 32-bit length, as gRPC and ZooKeeper both do.
fn counted(bytes: &[u8]) -> Vec<u8> {
    let length = u32::try_from(bytes.len()).expect("a short seed");
    [&length.to_be_bytes()[..], bytes].concat()
}
