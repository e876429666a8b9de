//! Tests snapshots that are written while requests continue.

use zookeeper::Acl;
use zookeeper::request::{CreateMode, CreateNode, Request, Write};
use zookeeper::server::ServerEvent;

use super::lab::Lab;

fn big(path: String) -> Request {
    let acl = vec![Acl { perms: Acl::ALL, scheme: "digest".into(), id: format!("{path}:x") }];
    let data = Some(vec![b'x'; 20_000].into());
    let node = CreateNode { path, data, acl, mode: CreateMode::Persistent };
    Request::Write(Write::Create { node, with_stat: false })
}

#[test]
fn a_fuzzy_snapshot_and_the_log_restore_what_was_applied() {
    let mut lab = Lab::with(|config| config.snapshot_count = 40);
    let client = lab.connect();
    let mut fuzzy = 0;
    for number in 0..200 {
        // The snapshot is written in path order, so it has already passed some of these nodes but not others.
        let place = number * 37 % 100;
        let request = match number % 4 {
            0 | 1 => big(format!("/{place:02}")),
            2 => big(format!("/{:02}/below", (number - 2) * 37 % 100)),
            _ => {
                let path = format!("/{:02}", (number + 90) * 37 % 100);
                Request::Write(Write::Delete { path, version: -1 })
            }
        };
        let is_writing = lab.view().snapshot().is_some();
        fuzzy += usize::from(lab.call(client, request).is_ok() && is_writing);
        lab.pass_ms(1);
    }
    let taken = |event: &&ServerEvent| matches!(event, ServerEvent::SnapshotTaken { .. });
    assert!(lab.events.iter().filter(taken).count() > 2, "snapshots are taken");
    assert!(fuzzy > 0, "the tree changes while a snapshot is written");
    let before = lab.view().database().unwrap().clone();
    lab.kill();
    lab.events.clear();
    lab.boot();
    let after = lab.view().database().unwrap();
    assert_eq!(after.tree.digest(), before.tree.digest());
    let acls = |database: &zookeeper::database::Database| {
        let tree = &database.tree;
        tree.nodes().map(|(_, node)| tree.acl(node).map(<[Acl]>::to_vec)).collect::<Vec<_>>()
    };
    assert_eq!(acls(after), acls(&before));
    let mismatch = |event: &ServerEvent| matches!(event, ServerEvent::DigestMismatch { .. });
    assert!(!lab.events.iter().any(mismatch), "{:?}", lab.events);
}

#[test]
fn the_log_gets_a_new_file_when_a_snapshot_begins() {
    let mut lab = Lab::with(|config| config.snapshot_count = 4);
    let client = lab.connect();
    for number in 0..9 {
        assert!(lab.create(client, &format!("/{number}"), CreateMode::Persistent).is_ok());
        lab.pass_ms(10);
    }
    let count =
        |wanted: fn(&ServerEvent) -> bool| lab.events.iter().filter(|one| wanted(one)).count();
    let rolled = count(|event| matches!(event, ServerEvent::LogRolled));
    assert!(rolled >= 2);
    assert_eq!(count(|event| matches!(event, ServerEvent::SnapshotBegun { .. })), rolled);
}
