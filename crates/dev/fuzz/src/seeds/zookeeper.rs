//! Seeds for the ZooKeeper file targets: one transaction of each type, a transaction log and a snapshot.

use bytes::Bytes;
use zookeeper::database::Database;
use zookeeper::snapshot::SnapshotWriter;
use zookeeper::txn::{Create, CreateKind, Header, Logged, Txn};
use zookeeper::txnlog;
use zookeeper::{Acl, Zxid};

use crate::join;

/// Size in bytes of a snapshot's seal, which is a checksum followed by the string "/".
const SEAL_BYTES: usize = 13;

/// One transaction of every type.
pub(super) fn transactions() -> Vec<Vec<u8>> {
    logged().iter().map(Logged::encode).collect()
}

/// Builds a snapshot that contains a znode, without the trailing seal.
pub(super) fn snapshot_without_seal() -> Vec<u8> {
    let mut database = Database::new();
    for logged in &logged()[..3] {
        database.apply(logged, &mut |_, _| {});
    }
    let mut bytes = snapshot(&database);
    bytes.truncate(bytes.len() - SEAL_BYTES);
    bytes
}

/// Builds a directory with the initial snapshot and a log of all transactions.
pub(super) fn directory() -> Vec<u8> {
    let mut log = txnlog::header();
    for logged in logged() {
        log.extend(txnlog::frame(&logged.encode()));
    }
    join(&[snapshot(&Database::new()), log])
}

fn snapshot(database: &Database) -> Vec<u8> {
    let (mut writer, mut bytes) = SnapshotWriter::begin(&database.sessions, &database.tree);
    bytes.extend(writer.nodes(&database.tree, usize::MAX).unwrap_or_default());
    bytes.extend(writer.finish(None, None));
    bytes
}

fn logged() -> Vec<Logged> {
    let path = || "/a".to_string();
    let data = || Some(Bytes::from_static(b"b"));
    let acl = || Some(vec![Acl::world(Acl::ALL)]);
    let create = |path: &str, kind| {
        let (path, data, acl) = (path.to_string(), data(), acl());
        Txn::Create(Create { path, data, acl, kind, parent_cversion: 1 })
    };
    let set = |is_reconfig| Txn::SetData { path: path(), data: data(), version: 1, is_reconfig };
    let txns = [
        Txn::CreateSession { timeout_ms: 9 },
        create("/a", CreateKind::Node { is_ephemeral: false }),
        create("/a/b", CreateKind::WithStat { is_ephemeral: true }),
        create("/c", CreateKind::Container),
        create("/t", CreateKind::Ttl { ms: 5 }),
        set(false),
        set(true),
        Txn::SetAcl { path: path(), acl: acl(), version: 1 },
        Txn::Multi(vec![Txn::Check { path: path(), version: 1 }, set(false)]),
        Txn::Multi(vec![
            Txn::Undone { record: Bytes::from_static(b"12345") },
            Txn::Error { code: -101 },
        ]),
        Txn::Error { code: -110 },
        Txn::CloseSession { paths: Some(vec!["/a/b".into()]) },
        Txn::Delete { path: "/c".into(), is_by_server: true },
        Txn::Delete { path: path(), is_by_server: false },
    ];
    let header = |zxid| Header { session: 7, cxid: 1, zxid: Zxid(zxid), time: 1 };
    let logged = |(txn, zxid)| Logged { header: header(zxid), txn, digest: None };
    txns.into_iter().zip(1..).map(logged).collect()
}
