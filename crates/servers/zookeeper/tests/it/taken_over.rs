//! Tests that a real server starts from files written by this crate and restores the same tree.

use std::fs;

use chacha20::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use zookeeper::Acl;
use zookeeper::database::Database;
use zookeeper::jute::LENGTH_MAX;
use zookeeper::request::{CreateMode, CreateNode, Reply, Request, Write};
use zookeeper::server::{Input, ServerConfig};

use crate::ours::{OurClient, Ours};
use crate::real::{self, RealZooKeeper};

fn create(path: &str, mode: CreateMode) -> Write {
    let acl = vec![Acl::world(Acl::ALL)];
    let data = Some("x".repeat(path.len() * 100).into());
    Write::Create { node: CreateNode { path: path.into(), data, acl, mode }, with_stat: false }
}

fn set(path: &str) -> Write {
    Write::SetData { path: path.into(), data: None, version: -1 }
}

fn delete(path: &str) -> Write {
    Write::Delete { path: path.into(), version: -1 }
}

/// Every field of every node.
fn nodes(database: &Database) -> Vec<String> {
    let tree = &database.tree;
    let node = |(path, node): (&str, &zookeeper::tree::Node)| {
        format!("{path:?} {:?} {:?} {:?}", node.data, tree.acl(node), node.stat)
    };
    tree.nodes().map(node).collect()
}

/// Starts both servers from the disk and compares their state, which the real server writes to a snapshot. If neither
/// starts, both must fail for the same reason.
fn compare(name: &str, mut ours: Ours) {
    let folder = real::folder(&format!("zookeeper-{name}"));
    let directory = folder.join("data/version-2");
    ours.export(&directory);
    let (theirs, booted) = (RealZooKeeper::start(&folder), ours.boot());
    let server = match (theirs, booted) {
        (Ok(server), Ok(())) => server,
        (Ok(_), Err(fatal)) => panic!("{name}: only ours does not start: {fatal}"),
        (Err(log), Err(fatal)) => return assert!(log.contains(&fatal.reason), "{fatal}: {log}"),
        // A log without its header: ours removes it, as later releases do.
        (Err(log), Ok(())) => return assert!(log.contains("java.io.EOFException"), "{log}"),
    };
    let log = fs::read_to_string(folder.join("log")).unwrap();
    let mismatch = log.lines().find(|line| line.contains("mismatch"));
    drop(server);
    let ours = ours.server.view().database().unwrap();
    let snapshot = real::files(&directory).snapshots.pop().expect("that of its start");
    assert_eq!(snapshot.zxid, ours.last_processed, "{name}");
    let theirs = snapshot.read(LENGTH_MAX).unwrap();
    let (tree, sessions) = (theirs.tree, theirs.sessions);
    let theirs = Database { tree, sessions, last_processed: snapshot.zxid };
    assert_eq!(nodes(ours), nodes(&theirs), "{name}");
    assert!(ours.sessions.iter().eq(theirs.sessions.iter()), "{name}");
    assert_eq!(mismatch, None, "{name}");
}

fn write(ours: &mut Ours, client: OurClient, write: Write) {
    let result = ours.call(client, Request::Write(write)).result;
    assert!(result.is_ok(), "{result:?}");
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn every_kind_of_transaction_is_replayed() {
    if !real::is_there() {
        return;
    }
    let mut ours = Ours::with(|config| config.container_check_ms = 60_000);
    let (client, gone, silent) = (ours.connect(), ours.connect(), ours.connect());
    for (path, mode) in [
        ("/plain", CreateMode::Persistent),
        ("/plain/n-", CreateMode::PersistentSequential),
        ("/container", CreateMode::Container),
        ("/container/child", CreateMode::Persistent),
        ("/ttl", CreateMode::PersistentWithTtl { ttl_ms: 1000 }),
        ("/kept", CreateMode::PersistentWithTtl { ttl_ms: 1 << 39 }),
        ("/zookeeper/quota/plain", CreateMode::Persistent),
    ] {
        write(&mut ours, client, create(path, mode));
    }
    for (owner, path) in [(client, "/mine"), (gone, "/gone"), (silent, "/silent")] {
        write(&mut ours, owner, create(path, CreateMode::Ephemeral));
    }
    for name in ["zookeeper_limits", "zookeeper_stats"] {
        let mut node = create(&format!("/zookeeper/quota/plain/{name}"), CreateMode::Persistent);
        if let Write::Create { node, .. } = &mut node {
            node.data = Some("count=100,bytes=100000".into());
        }
        write(&mut ours, client, node);
    }
    write(&mut ours, client, set("/plain"));
    write(&mut ours, client, delete("/container/child"));
    let acl = vec![Acl { perms: 1, scheme: "digest".into(), id: "me:x".into() }];
    let set_acl = Request::SetAcl { path: "/kept".into(), acl, version: -1 };
    assert!(ours.call(client, set_acl).result.is_ok());
    assert!(ours.call(client, Request::Write(delete("/plain"))).result.is_err(), "not empty");
    let multi = |last| vec![create("/m", CreateMode::Persistent), set("/m"), set("/plain"), last];
    for last in [delete("/nowhere"), create("/m/n", CreateMode::Persistent)] {
        let result = ours.call(client, Request::Multi(multi(last))).result;
        assert!(matches!(result, Ok(Reply::Multi(_))), "{result:?}");
    }
    assert!(ours.call(gone, Request::CloseSession).result.is_ok());
    // The silent session ends, then container and TTL are deleted.
    for _ in 0..15 {
        ours.now_ns += 5_000_000_000;
        ours.call(client, Request::Write(set("/m")));
    }
    let tree = &ours.server.view().database().unwrap().tree;
    let is_left = |path| tree.node(path).is_some();
    let paths = ["/mine", "/m/n", "/gone", "/silent", "/container", "/ttl"];
    assert_eq!(paths.map(is_left), [true, true, false, false, false, false]);
    compare("kinds", ours);
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn a_fuzzy_snapshot_and_what_a_power_cut_leaves_are_restored_alike() {
    if !real::is_there() {
        return;
    }
    for seed in 0..5 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut ours = Ours::with(|config: &mut ServerConfig| config.snapshot_count = 60);
        let client = ours.connect();
        for _ in 0..250 {
            let path = format!("/{:02}", random.next_u32() % 60);
            let path = if random.next_u32() % 3 == 0 { format!("{path}/below") } else { path };
            let one = match random.next_u32() % 4 {
                0 => delete(&path),
                1 => set(&path),
                _ => create(&path, CreateMode::Persistent),
            };
            let _ = ours.call(client, Request::Write(one));
            if random.next_u32() % 4 == 0 {
                ours.feed(Input::Timer);
            }
        }
        ours.send_without_sync(client, Request::Write(create("/last", CreateMode::Persistent)));
        let _report = ours.disk.crash(&mut |_| random.next_u32() % 2 == 0);
        compare(&format!("power-cut-{seed}"), ours);
    }
}
