//! Benchmarks restoring a ZooKeeper database from a snapshot and from a transaction log. The database has 200,000
//! znodes with 100 bytes of data each.

use bytes::Bytes;
use files::DataFile;
use zookeeper::database::{Database, Files};
use zookeeper::txn::{Create, CreateKind, Header, Logged, Txn};
use zookeeper::{Acl, Zxid, txnlog};

use crate::shared::allocation::live_bytes;
use crate::shared::measure::{Effort, Measurement, blocks};
use crate::{Area, Listener, Selection, Target};

/// The benchmarks for `crates/servers/zookeeper`.
pub const AREA: Area = Area { name: "zookeeper", run, targets: TARGETS };

const TARGETS: &[Target] = &[
    Target { times_peer: Some(5.0), ..Target::of("restore/snapshot") },
    Target { times_peer: Some(5.0), ..Target::of("restore/log") },
];

const NODES: u32 = 200_000;
const PARENTS: u32 = 200;
const DATA_BYTES: u64 = 100;

fn run(selection: &Selection, report: Listener<'_>) {
    for (case, write) in [("restore/snapshot", snapshot as fn() -> Files), ("restore/log", log)] {
        if case.contains(&selection.filter) || selection.filter.starts_with(case) {
            report(&measure(case, &write(), selection.effort));
        }
    }
}

fn measure(case: &str, files: &Files, effort: Effort) -> Measurement {
    let restore = || files.restore().expect("what we wrote").database;
    let before = live_bytes();
    let kept = restore();
    let bytes = live_bytes() - before;
    assert!(kept.tree.len() > NODES as usize, "all nodes are there");
    drop(kept);
    let mut database = None;
    let found = blocks(
        case,
        NODES.into(),
        effort,
        &mut database,
        |old| *old = None,
        |new| *new = Some(restore()),
    );
    let bytes_per_entry = Some((bytes as f64) / f64::from(NODES) - DATA_BYTES as f64);
    Measurement { bytes_per_entry, ..found }
}

/// Returns the path of znode `number`. The first `PARENTS` znodes are the parents of all others.
fn path(number: u32) -> String {
    let parent = number % PARENTS;
    if number < PARENTS { format!("/p{number}") } else { format!("/p{parent}/node-{number}") }
}

fn transactions() -> impl Iterator<Item = Logged> {
    let acl = Some(vec![Acl::world(Acl::ALL)]);
    (0..NODES).map(move |number| {
        let zxid = Zxid(i64::from(number) + 1);
        let header = Header { session: 1, cxid: 1, zxid, time: 1_700_000_000_000 };
        let create = Create {
            path: path(number),
            data: Some(Bytes::from(vec![0; 100])),
            acl: acl.clone(),
            kind: CreateKind::Node { is_ephemeral: false },
            parent_cversion: -1,
        };
        Logged { header, txn: Txn::Create(create), digest: None }
    })
}

fn snapshot() -> Files {
    let mut database = Database::new();
    for logged in transactions() {
        database.apply(&logged, &mut |_, _| {});
    }
    Files::of(&[zookeeper_datadir::snapshot(&database)])
}

fn log() -> Files {
    let mut log = txnlog::header();
    for logged in transactions() {
        log.extend(txnlog::frame(&logged.encode()));
    }
    let len = log.len() as u64;
    Files::of(&[
        zookeeper_datadir::snapshot(&Database::new()),
        DataFile::new("version-2/log.1", log, len),
    ])
}
