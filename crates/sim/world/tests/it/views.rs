//! Tests that the panel data matches the simulator's state.

use sim::scenario::SECOND_NS;
use sim::view::{
    Condition, Endpoint, Inside, MessageClass, Outcome, Query, Role, ServerView, SessionClient,
    TrailKind, WalRow, Window, ZookeeperView,
};
use sim::{Node, World};
use sim_tools::viewer::{Viewer, cluster_view};

use crate::support::{command, disk_log, etcd, records, run_for, world};

fn query(node: u32) -> Query {
    Query { node: Some(Node(node)), ..Query::default() }
}

fn server(world: &World, node: u32) -> ServerView {
    Viewer::new().view(world, &query(node)).server.expect("it was asked for")
}

/// Returns the record that a query selects.
fn selected(world: &World, query: Query) -> WalRow {
    disk_log(&mut Viewer::new(), world, query).opened.expect("it is there").row
}

/// An idle cluster with some history and any leader.
fn settled() -> World {
    let mut world = world(
        "cluster etcd nodes=3 seed=42\n2s put a 1\n2.1s put a 2\n2.2s del a\n2.3s put b 'x y'\n2.4s put a 3\n",
    );
    world.run_until(4 * SECOND_NS);
    world
}

#[test]
fn the_stage_shows_one_leader_that_all_follow() {
    let world = settled();
    let view = cluster_view(&world);
    let leader = view.leader.expect("somebody leads");
    for node in &view.nodes {
        let leads = node.node == leader;
        assert_eq!(node.role, if leads { Role::Leader } else { Role::Follower });
        assert_eq!((node.leader, node.vote), (Some(leader), Some(leader)));
        assert_eq!((node.commit, node.applied), (node.last_index, node.last_index));
        assert_eq!((node.revision, &node.condition, node.boots), (6, &Condition::Up, 1));
        assert!(node.next_tick_ns > view.now_ns && node.election.timeout >= 10, "{node:?}");
    }
    assert_eq!(view.groups, [[Node(1), Node(2), Node(3)]]);
    assert_eq!((view.clients.acknowledged, world.clients().all_pending().len()), (5, 0));
    assert!(
        view.log.iter().any(|line| line.text.starts_with("is elected leader")),
        "{:?}",
        view.log
    );
}

#[test]
fn messages_are_shown_between_their_ends_until_they_arrive() {
    let mut world = settled();
    world.perform(command("put c 4"));
    let mut classes = Vec::new();
    while world.clients().operations().acknowledged < 6 {
        world.step();
        for message in cluster_view(&world).messages {
            assert!(message.sent_ns <= world.now_ns() && message.arrives_ns >= world.now_ns());
            assert_ne!(message.from, message.to);
            let at_client = matches!(message.from, Endpoint::Client(_));
            assert_eq!(at_client, message.class == MessageClass::Request);
            let answers = message.kind.ends_with("Resp") || message.class == MessageClass::Reply;
            assert_eq!(message.is_response, answers, "as raft names it: {message:?}");
            if !classes.contains(&message.class) && message.class != MessageClass::Heartbeat {
                classes.push(message.class);
            }
        }
    }
    let expected = [MessageClass::Request, MessageClass::Append, MessageClass::Reply];
    for class in expected {
        assert!(classes.contains(&class), "{class:?} in {classes:?}");
    }
}

#[test]
fn keys_show_their_history_as_far_as_it_is_held() {
    let mut world = settled();
    let store = etcd(server(&world, 2)).store;
    assert_eq!((store.revision, store.total), (6, 2));
    let a = &store.keys[0];
    assert_eq!((a.key.as_str(), a.value.as_deref()), ("a", Some("3")));
    assert_eq!((a.create_revision, a.mod_revision, a.version), (6, 6, 1));
    let earlier: Vec<(i64, Option<&str>)> =
        a.earlier.iter().map(|one| (one.revision, one.value.as_deref())).collect();
    assert_eq!(earlier, [(4, None), (3, Some("2")), (2, Some("1"))]);
    world.perform(command("compact 5"));
    run_for(&mut world, 1);
    let store = etcd(server(&world, 2)).store;
    assert_eq!((store.compact_revision, store.keys[0].earlier.len()), (5, 0));
    assert_eq!(store.keys[1].value.as_deref(), Some("x y"));
}

#[test]
fn log_rows_are_the_bytes_on_the_disk_with_every_byte_named() {
    let world = settled();
    for node in 1..=3 {
        let (wal, rows) =
            (disk_log(&mut Viewer::new(), &world, query(node)), records(&world, node));
        assert_eq!((wal.damaged.as_ref(), wal.files[0].records), (None, rows.len() as u64));
        let mut end = 0;
        for row in &rows {
            assert_eq!(row.piece.offset, end, "rows touch");
            end += row.piece.length;
            assert!(row.crc_ok, "{row:?}");
            // A commit index alone is not worth a sync to etcd.
            assert!(row.synced || row.piece.kind == "state" && end == wal.files[0].used_bytes);
            assert_eq!(row.piece.bytes.len() as u64, row.piece.length);
            let whole = row.piece.fields.iter().filter(|field| !field.name.contains('.'));
            let named: u64 = whole.map(|field| field.end - field.start).sum();
            assert_eq!(named, row.piece.length, "{row:?}");
        }
        assert_eq!(wal.files[0].used_bytes, end);
        let kinds: Vec<&str> = rows.iter().map(|row| row.piece.kind.as_str()).take(3).collect();
        assert_eq!(kinds, ["crc", "metadata", "snapshot"]);
        let names = |row: &WalRow| {
            row.piece.fields.iter().map(|field| field.name.clone()).collect::<Vec<_>>()
        };
        assert!(names(&rows[3]).contains(&"data.data.node_id".to_owned()), "{:?}", rows[3]);
        let put = rows.iter().find(|row| row.piece.summary == "put b = x y").expect("it is there");
        assert!(
            put.piece.fields.iter().any(|field| field.text.as_deref() == Some("x y")),
            "{:?}",
            put.piece.fields
        );
    }
}

#[test]
fn a_viewer_that_follows_sees_what_a_fresh_one_sees() {
    let mut world = world(
        "cluster etcd nodes=3 seed=9 segment=4KB\n0s load put key=k/{0..9} value=90B rate=60/s\n",
    );
    let mut viewer = Viewer::new();
    let mut early = None;
    let opened = Some(sim::view::Opened::Log);
    let query = Query { has_storage: true, has_logs: true, opened, ..query(1) };
    for round in 0..120 {
        for _ in 0..37 {
            world.step();
        }
        match round {
            40 => drop(world.perform(command("crash n1 torn"))),
            50 => drop(world.perform(command("restart n1"))),
            60 => early = Some(world.clone()),
            70 => drop(world.perform(command(
                "flip n1 member/wal/0000000000000000-0000000000000000.wal 0x200",
            ))),
            _ => {}
        }
        assert_eq!(viewer.view(&world, &query), Viewer::new().view(&world, &query));
    }
    let early = early.expect("it was taken");
    assert_eq!(viewer.view(&early, &query), Viewer::new().view(&early, &query), "back in time");
}

#[test]
fn an_append_is_shown_unsynced_until_its_sync_is_done() {
    let mut world = settled();
    world.perform(command("put c 4"));
    let mut seen = (false, false);
    while world.clients().operations().acknowledged < 6 {
        world.step();
        let rows = records(&world, 1);
        if let Some(row) = rows.iter().find(|row| row.piece.summary == "put c = 4") {
            if row.synced {
                seen.1 = true;
            } else {
                seen.0 = true;
            }
            assert!(!seen.1 || row.synced, "what is synced stays synced");
        }
    }
    assert_eq!(seen, (true, true));
}

#[test]
fn a_flipped_bit_shows_in_its_row_at_once() {
    let mut world = settled();
    world.perform(command("flip n2 member/wal/0000000000000000-0000000000000000.wal 0x190 2"));
    world.step();
    let rows = records(&world, 2);
    let bad: Vec<u64> = rows.iter().filter(|row| !row.crc_ok).map(|row| row.piece.offset).collect();
    assert_eq!(bad.len(), 1, "{bad:?}");
    let row = rows.iter().find(|row| row.piece.offset == bad[0]).expect("it is one of them");
    assert!((row.piece.offset..row.piece.offset + row.piece.length).contains(&0x190), "{row:?}");
}

#[test]
fn an_entry_leads_to_its_record_or_to_the_damage_that_hides_it() {
    let record = |world: &World, entry| selected(world, Query { entry: Some(entry), ..query(1) });
    let mut world = settled();
    let ninth = record(&world, 9);
    assert_eq!((ninth.index, &ninth.piece.damage), (Some(9), &None));
    let middle = ninth.piece.offset + ninth.piece.length / 2;
    world.perform(command(&format!("flip n1 wal {middle}")));
    world.step();
    assert_eq!(record(&world, 8).index, Some(8));
    for hidden in [9, 10] {
        let piece = record(&world, hidden).piece;
        assert_eq!((piece.offset, piece.kind.as_str()), (ninth.piece.offset, "damaged"));
    }
}

#[test]
fn a_torn_or_damaged_record_is_marked() {
    let mut world = world(include_str!("../released/power-cut.scn"));
    world.run_until(5 * SECOND_NS);
    let last = selected(&world, query(1));
    assert_eq!((last.index, last.piece.kind.as_str()), (Some(307), "torn"));
    assert!(last.piece.damage.is_some(), "{last:?}");
    world.run_until(13 * SECOND_NS);
    let rows = records(&world, 3).into_iter();
    let marked = rows.filter(|row| row.piece.damage.is_some()).map(|row| row.piece.offset);
    assert_eq!(marked.collect::<Vec<_>>(), [496], "the flipped record, and not the next one");
}

#[test]
fn a_window_is_a_part_of_a_list_and_begins_with_a_line() {
    let mut world = settled();
    world.perform(command("load put key=k/{0..9} value=9B rate=50/s"));
    run_for(&mut world, 1);
    let all = server(&world, 1);
    let query = Query { keys: Window { first: 1, rows: 1 }, ..query(1) };
    let early = Viewer::new().view(&world, &query).server.expect("it was asked for");
    assert_eq!(Window { first: 17, rows: 10 }.of(100), 16..34);
    assert_eq!(Window { first: u32::MAX, rows: 10 }.of(100), 88..100);
    let [all, early] = [all, early].map(etcd);
    assert_eq!((early.store.first, &early.store.keys[..]), (1, &all.store.keys[1..2]));
}

#[test]
fn a_record_that_is_cut_for_the_page_still_has_all_its_fields() {
    let mut world = settled();
    world.perform(command(&format!("put long {}", "x".repeat(6_000))));
    run_for(&mut world, 1);
    let rows = records(&world, 1);
    let long = rows.iter().find(|row| row.piece.length > 6_000).expect("it is in the log");
    assert_eq!(long.piece.bytes.len(), 4_096, "the page gets so much of it");
    for name in ["data.data.put.key", "data.data.put.value", "data.data.header"] {
        assert!(
            long.piece.fields.iter().any(|field| field.name == name),
            "{name}: {:?}",
            long.piece.fields
        );
    }
}

#[test]
fn any_byte_of_a_record_leads_to_it() {
    let world = settled();
    let rows = records(&world, 1);
    for row in &rows {
        for byte in [row.piece.offset, row.piece.offset + row.piece.length - 1] {
            let found = selected(&world, Query { record: Some((row.segment, byte)), ..query(1) });
            assert_eq!(found, *row, "byte {byte}");
        }
    }
}

#[test]
fn a_server_without_power_still_shows_its_disk() {
    let mut world = settled();
    let (before, written) = (server(&world, 1), records(&world, 1));
    world.perform(command("crash n1"));
    run_for(&mut world, 1);
    let after = server(&world, 1);
    assert_eq!(after.summary.condition, Condition::Down);
    let synced = |rows: Vec<WalRow>| rows.into_iter().filter(|row| row.synced).collect::<Vec<_>>();
    assert_eq!(records(&world, 1), synced(written), "what was not synced is gone");
    assert_eq!(after.summary.term, before.summary.term, "its last words");
    assert_eq!(etcd(after).store.total, 0);
}

#[test]
fn the_write_travels_from_the_console_to_every_server_and_back() {
    let mut world = settled();
    let leader = world.leader().expect("somebody leads");
    let follower = (1..=3).map(Node).find(|node| *node != leader).expect("there are three");
    world.perform(command(&format!("on {follower} put d 5")));
    run_for(&mut world, 1);
    let trail = world.trails().last().expect("there was a request");
    assert_eq!(trail.outcome, Some(Outcome::Acknowledged));
    assert_eq!((trail.command.as_str(), trail.revision), ("put d 5", Some(7)));
    let place = |node: Option<Node>, kind| {
        let found = trail.steps.iter().position(|step| (step.node, step.kind) == (node, kind));
        found.unwrap_or_else(|| panic!("{kind:?} on {node:?} in {:#?}", trail.steps))
    };
    let (client, at_leader, at_follower) = (None, Some(leader), Some(follower));
    let by_the_leader = [
        place(client, TrailKind::Sent),
        place(at_follower, TrailKind::Received),
        place(at_follower, TrailKind::Proposed),
        place(at_leader, TrailKind::Appended),
        place(at_leader, TrailKind::Replicated),
        place(at_leader, TrailKind::Acked),
        place(at_leader, TrailKind::Committed),
        place(at_leader, TrailKind::Applied),
        place(client, TrailKind::Ended),
    ];
    let by_the_follower = [
        place(at_leader, TrailKind::Replicated),
        place(at_follower, TrailKind::Appended),
        place(at_follower, TrailKind::Synced),
        place(at_follower, TrailKind::Applied),
        place(at_follower, TrailKind::Replied),
        place(client, TrailKind::Ended),
    ];
    assert!(by_the_leader.is_sorted() && by_the_follower.is_sorted(), "{:#?}", trail.steps);
    let index = trail.index.expect("it became an entry");
    for node in 1..=3 {
        let appended = trail
            .steps
            .iter()
            .find(|step| (step.node, step.kind) == (Some(Node(node)), TrailKind::Appended));
        let record = appended.and_then(|step| step.record).expect("it knows where");
        let rows = records(&world, node);
        let row = rows.iter().find(|row| row.index == Some(index)).expect("it is in the log");
        assert!((record.offset..record.offset + record.length).contains(&row.piece.offset));
    }
}

#[test]
fn a_zookeeper_server_shows_its_sessions_tree_and_snapshots() {
    let mut world = world(
        "cluster zookeeper nodes=1 seed=3 snapCount=4\n1s create /a-b 1\n1.1s create /a 2\n1.2s create /a/c 3\n\
         1.3s as worker create -e /lock me\n1.4s as worker get -w /a\n1.5s as worker addWatch /a/c\n",
    );
    world.run_until(3 * SECOND_NS);
    let server = server(&world, 1);
    let newest = selected(&world, query(1));
    assert_eq!(
        (newest.crc_ok, newest.piece.fields[0].start),
        (true, newest.piece.offset),
        "{newest:?}"
    );
    let Inside::Zookeeper(inside) = server.inside else { panic!("it is one") };
    let ZookeeperView { tree, sessions, snapshots, .. } = inside;
    let (rows, wal) = (records(&world, 1), disk_log(&mut Viewer::new(), &world, query(1)));
    let headers = rows.iter().filter(|row| row.is_header).count();
    assert_eq!(headers, wal.files.len());
    assert!(rows.iter().filter_map(|row| row.index).eq(1..=server.summary.applied));
    assert_eq!(wal.damaged, None);
    let paths: Vec<&str> = tree.nodes.iter().map(|node| node.path.as_str()).collect();
    assert_eq!(paths[..5], ["/", "/a", "/a/c", "/a-b", "/lock"], "children follow their parents");
    assert_eq!((tree.nodes[1].children, tree.nodes[2].children), (1, 0));
    let worker =
        sessions.shown.iter().find(|one| one.client == Some(SessionClient::Named("worker".into())));
    let worker = worker.expect("it is connected");
    assert_eq!((&worker.ephemerals[..], worker.timeout_ms), (&["/lock".to_owned()][..], 10_000));
    assert!((6_000..=12_000).contains(&worker.left_ms), "{worker:?}");
    let watches = [("/a", "data"), ("/a/c", "recursive")];
    assert_eq!(worker.watches, watches.map(|(path, kind)| (path.to_owned(), kind.to_owned())));
    assert_eq!((sessions.total, snapshots.count), (2, 4));
    let newest = wal.snapshot.expect("there was reason for some");
    assert!(newest > 0 && snapshots.since == server.summary.applied - newest, "{snapshots:?}");
}
