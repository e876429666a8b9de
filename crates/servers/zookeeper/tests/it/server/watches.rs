//! Tests the content and order of watch events.

use zookeeper::request::{CreateMode, Read, Reply, Request, SetWatches, WatcherKind, Write};
use zookeeper::server::{EventKind, Message, WatchEvent};
use zookeeper::{Code, Zxid};

use super::lab::{Lab, create};

fn event(kind: EventKind, path: &str) -> WatchEvent {
    WatchEvent { kind, path: path.into() }
}

fn set(path: &str) -> Request {
    Request::Write(Write::SetData { path: path.into(), data: None, version: -1 })
}

fn delete(path: &str) -> Request {
    Request::Write(Write::Delete { path: path.into(), version: -1 })
}

#[test]
fn a_watch_fires_once_and_before_its_client_sees_the_change() {
    let mut lab = Lab::new();
    let client = lab.connect();
    let exists = Request::Read(Read::Exists { path: "/a".into(), watch: true });
    assert_eq!(lab.call(client, exists), Err(Code::NoNode));
    lab.messages.clear();
    assert!(lab.create(client, "/a", CreateMode::Persistent).is_ok());
    assert!(
        matches!(&lab.messages[..], [(_, Message::Event(_)), (_, Message::Answer { .. })]),
        "{:?}",
        lab.messages
    );
    assert_eq!(lab.take_events(client), [event(EventKind::Created, "/a")]);
    assert!(lab.call(client, set("/a")).is_ok());
    assert_eq!(lab.take_events(client), []);
}

#[test]
fn a_node_that_is_deleted_is_reported_once_to_who_watches_data_and_children() {
    let mut lab = Lab::new();
    let client = lab.connect();
    assert!(lab.create(client, "/a", CreateMode::Persistent).is_ok());
    assert!(
        lab.call(client, Request::Read(Read::GetData { path: "/a".into(), watch: true })).is_ok()
    );
    let children = |path: &str| {
        Request::Read(Read::GetChildren { path: path.into(), watch: true, with_stat: false })
    };
    assert!(lab.call(client, children("/a")).is_ok());
    assert!(lab.call(client, children("/")).is_ok());
    assert!(lab.call(client, delete("/a")).is_ok());
    let expected = [event(EventKind::Deleted, "/a"), event(EventKind::ChildrenChanged, "/")];
    assert_eq!(lab.take_events(client), expected);
}

#[test]
fn a_persistent_watch_stays_and_a_recursive_one_sees_everything_below() {
    let mut lab = Lab::new();
    let [persistent, recursive] = [false, true].map(|is_recursive| {
        let client = lab.connect();
        let watch = Request::Read(Read::AddWatch { path: "/a".into(), is_recursive });
        assert_eq!(lab.call(client, watch), Ok(Reply::Done));
        client
    });
    let (plain, writer) = (CreateMode::Persistent, lab.connect());
    let requests = [create("/a", plain), create("/a/b", plain), set("/a/b"), delete("/a/b")];
    for request in requests {
        assert!(lab.call(writer, request).is_ok());
    }
    let messages = lab.messages.clone();
    let changed = event(EventKind::ChildrenChanged, "/a");
    let created = event(EventKind::Created, "/a");
    assert_eq!(lab.take_events(persistent), [created.clone(), changed.clone(), changed]);
    lab.messages = messages;
    let below = [EventKind::Created, EventKind::DataChanged, EventKind::Deleted];
    let below = below.map(|kind| event(kind, "/a/b"));
    assert_eq!(lab.take_events(recursive), [&[created][..], &below].concat());
    let remove = |kind| Request::Read(Read::RemoveWatches { path: "/a".into(), kind });
    assert_eq!(lab.call(persistent, remove(WatcherKind::Any)), Ok(Reply::Done));
    assert_eq!(lab.call(persistent, remove(WatcherKind::Any)), Err(Code::NoWatcher));
}

#[test]
fn who_comes_back_is_told_what_it_missed() {
    let mut lab = Lab::new();
    let client = lab.connect();
    for path in ["/a", "/b"] {
        assert!(lab.create(client, path, CreateMode::Persistent).is_ok());
    }
    let relative_zxid = lab.view().database().unwrap().last_processed;
    assert!(relative_zxid > Zxid::ZERO);
    assert!(lab.call(client, set("/a")).is_ok());
    let watches = SetWatches {
        relative_zxid,
        data: ["/a", "/b", "/c"].map(str::to_owned).into(),
        exist: ["/b", "/c"].map(str::to_owned).into(),
        ..SetWatches::default()
    };
    lab.messages.clear();
    assert!(lab.call(client, Request::Read(Read::SetWatches(Box::new(watches)))).is_ok());
    let missed = [(EventKind::DataChanged, "/a"), (EventKind::Deleted, "/c")];
    let missed = missed.into_iter().chain([(EventKind::Created, "/b")]);
    let missed: Vec<WatchEvent> = missed.map(|(kind, path)| event(kind, path)).collect();
    assert_eq!(lab.take_events(client), missed);
    assert!(lab.create(client, "/c", CreateMode::Persistent).is_ok());
    assert_eq!(lab.take_events(client), [event(EventKind::Created, "/c")]);
}
