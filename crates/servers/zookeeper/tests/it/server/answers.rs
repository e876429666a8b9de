//! Tests responses to sequential requests, and to concurrent requests that share a sync.

use zookeeper::request::{CreateMode, LENGTH_MAX, OperationResult, Read, Reply, Request, Write};
use zookeeper::server::Message;
use zookeeper::{Acl, Code};

use super::lab::{Lab, create, exists};

fn created(path: &str) -> Reply {
    Reply::Created { path: path.into(), stat: None }
}

#[test]
fn a_write_is_answered_when_it_is_durable_and_a_read_does_not_overtake_it() {
    let mut lab = Lab::new();
    let (writer, reader) = (lab.connect(), lab.connect());
    lab.is_slow = true;
    let write = lab.send(writer, create("/a", CreateMode::Persistent));
    let read = lab.send(reader, exists("/a"));
    assert_eq!((lab.answer(write), lab.answer(read)), (None, None));
    while lab.sync() {}
    assert_eq!(lab.answer(write), Some(Ok(created("/a"))));
    assert!(lab.answer(read).is_some_and(|answer| answer.is_ok()), "it was read after the write");
}

#[test]
fn requests_that_wait_for_the_same_sync_see_each_other() {
    let mut lab = Lab::new();
    let client = lab.connect();
    lab.is_slow = true;
    let requests = [
        create("/a", CreateMode::Persistent),
        create("/a", CreateMode::Persistent),
        create("/a/n-", CreateMode::PersistentSequential),
        create("/a/n-", CreateMode::PersistentSequential),
        Request::Write(Write::Delete { path: "/a".into(), version: -1 }),
    ];
    let xids = requests.map(|request| lab.send(client, request));
    lab.is_slow = false;
    while lab.sync() {}
    let answers = xids.map(|xid| lab.answer(xid).unwrap());
    assert_eq!(
        answers,
        [
            Ok(created("/a")),
            Err(Code::NodeExists),
            Ok(created("/a/n-0000000000")),
            Ok(created("/a/n-0000000001")),
            Err(Code::NotEmpty),
        ]
    );
}

#[test]
fn a_multi_does_all_or_nothing() {
    let mut lab = Lab::new();
    let client = lab.connect();
    let create = |path: &str| {
        let Request::Write(write) = create(path, CreateMode::Persistent) else { panic!("a write") };
        write
    };
    let check = Write::Check { path: "/a".into(), version: 7 };
    let answer = lab.call(client, Request::Multi(vec![create("/a"), check, create("/b")]));
    let errors = [0, Code::BadVersion.number(), -2].map(OperationResult::Error);
    assert_eq!(answer, Ok(Reply::Multi(errors.into())));
    assert_eq!(lab.paths(), [""; 0]);
    let answer = lab.call(client, Request::Multi(vec![create("/a"), create("/a/b")]));
    let created = |path: &str| OperationResult::Created { path: path.into(), stat: None };
    assert_eq!(answer, Ok(Reply::Multi(vec![created("/a"), created("/a/b")])));
    assert_eq!(lab.paths(), ["/a", "/a/b"]);
}

#[test]
fn only_the_right_password_opens_a_node() {
    let mut lab = Lab::with(|config| {
        config.super_digest = Some("super:D/InIHSb7yEEbrWz8b9l71RjZJU=".into());
    });
    let [owner, other, root] = [(); 3].map(|()| lab.connect());
    let auth = |credentials: &str| {
        let credentials = credentials.to_owned().into();
        Request::Auth { scheme: "digest".into(), credentials }
    };
    assert_eq!(lab.call(owner, auth("me:secret")), Ok(Reply::Done));
    assert_eq!(lab.call(other, auth("me:guess")), Ok(Reply::Done));
    assert_eq!(lab.call(root, auth("super:test")), Ok(Reply::Done));
    assert!(lab.create(owner, "/a", CreateMode::Persistent).is_ok());
    let acl = vec![Acl { perms: Acl::ALL, scheme: "auth".into(), id: String::new() }];
    let set = lab.call(owner, Request::SetAcl { path: "/a".into(), acl, version: -1 });
    assert!(set.is_ok(), "{set:?}");
    let get = || Request::Read(Read::GetData { path: "/a".into(), watch: false });
    assert!(lab.call(owner, get()).is_ok());
    assert_eq!(lab.call(other, get()), Err(Code::NoAuth));
    assert!(lab.call(root, get()).is_ok(), "the superuser may everything");
    let bad = Request::Auth { scheme: "kerberos".into(), credentials: "me".into() };
    assert_eq!(lab.call(other, bad), Err(Code::AuthFailed));
    assert_eq!(lab.messages_to(other.connection).last(), Some(&Message::Closed));
}

#[test]
fn a_hard_limit_refuses_what_is_above_it() {
    let mut lab = Lab::with(|config| config.enforces_quota = true);
    let client = lab.connect();
    let mut create = |path: &str, data: &str| {
        let mut request = create(path, CreateMode::Persistent);
        if let Request::Write(Write::Create { node, .. }) = &mut request {
            node.data = Some(data.to_owned().into());
        }
        lab.call(client, request)
    };
    let paths = ["/a", "/zookeeper/quota/a"];
    assert!(paths.iter().all(|path| create(path, "").is_ok()));
    let limits = "count=-1,bytes=-1=;byteHardLimit=10;countHardLimit=3";
    assert!(create("/zookeeper/quota/a/zookeeper_limits", limits).is_ok());
    assert!(create("/zookeeper/quota/a/zookeeper_stats", "").is_ok());
    assert!(create("/a/b", "12345").is_ok());
    assert_eq!(create("/a/c", "123456"), Err(Code::QuotaExceeded), "11 bytes");
    assert!(create("/a/c", "12345").is_ok());
    assert_eq!(create("/a/d", ""), Err(Code::QuotaExceeded), "4 nodes");
    let quota = lab.view().database().unwrap().tree.quota("/a/b/x").unwrap();
    assert_eq!((quota.usage.count(), quota.usage.bytes()), (3, 10));
}

#[test]
fn a_request_over_the_limit_is_not_answered_and_ends_its_connection() {
    let mut lab = Lab::new();
    let client = lab.connect();
    assert_eq!(lab.create(client, "/a", CreateMode::Persistent), Ok(created("/a")));
    let write = |bytes: usize| {
        let data = Some(vec![0; bytes].into());
        Request::Write(Write::SetData { path: "/a".into(), data, version: -1 })
    };
    let most = LENGTH_MAX - write(0).length();
    assert!(lab.call(client, write(most)).is_ok(), "it is as long as it may be");
    let xid = lab.send(client, write(most + 1));
    assert_eq!(lab.answer(xid), None);
    assert_eq!(lab.messages_to(client.connection).last(), Some(&Message::Closed));
}
