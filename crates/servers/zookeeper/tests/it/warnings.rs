//! Tests the warnings about `myid`, the sessions of server 255, and child lists that exceed `jute.maxbuffer`.

use files::DataFile;
use zookeeper::database::Database;
use zookeeper::txn::{Create, CreateKind, Header, Logged, Txn};
use zookeeper::{Acl, Zxid};
use zookeeper_datadir::{DataDir, NodeSummary, snapshot};

use crate::corpus::{edited, operated};

const SESSION_OF_255: i64 = 0xff00_0009_ef8a_0000_u64.cast_signed();

pub(crate) fn warnings(directory: &DataDir) -> Vec<String> {
    let found = directory.verify(None);
    assert!(found.is_clean(), "{found:#?}");
    found.warnings.iter().map(ToString::to_string).collect()
}

fn apply(database: &mut Database, session: i64, txn: Txn) {
    let header = Header { session, zxid: database.last_processed.next(), ..Header::default() };
    database.apply(&Logged { header, txn, digest: None }, &mut |_, _| {});
}

pub(crate) fn create(path: &str, kind: CreateKind) -> Txn {
    let acl = Some(vec![Acl::world(Acl::ALL)]);
    Txn::Create(Create { path: path.into(), data: None, acl, kind, parent_cversion: -1 })
}

#[reference::test]
fn myid_is_missed_unless_it_is_a_file_next_to_version_2() {
    let Some(directory) = operated("missing-myid-boots") else { return };
    for wrong in [None, Some("version-2/myid"), Some("myid/myid")] {
        let added = Vec::from_iter(wrong.map(|path| (path, &b"1"[..])));
        let directory = edited(&directory, &[], &added);
        let [warning] = &warnings(&directory)[..] else { panic!("{wrong:?}") };
        assert!(warning.contains("\"myid file is missing\""), "{warning}");
        assert!(warning.contains(wrong.unwrap_or("no file myid")), "{warning}");
        assert_eq!(directory.repair(None).unwrap().warnings, [warning]);
    }
    assert_eq!(warnings(&edited(&directory, &[], &[("myid", b"1")])), [""; 0]);
    assert_eq!(warnings(&edited(&directory, &["accepted", "current"], &[])), [""; 0], "standalone");
}

#[reference::test]
fn server_255_has_ephemeral_nodes_in_its_log_and_in_its_snapshots() {
    let Some(logged) = operated("server-255-ephemeral-called-ttl") else { return };
    // Another member has the session too, but no `myid` of 255.
    let exported = DataDir::from_files(logged.export(None).unwrap().files).unwrap();
    for directory in [logged, exported] {
        let tree = directory.state().unwrap().database.tree;
        let node = NodeSummary::of(&tree, "/brokers/1", tree.node("/brokers/1").unwrap());
        assert_eq!(node.ephemeral_owner.as_deref(), Some("0xff000009ef8a0000"));
        assert_eq!(node.ttl_ms, None);
        let inspection = directory.inspect();
        let (nodes, sessions) = (inspection.nodes.unwrap(), inspection.sessions.unwrap());
        assert_eq!((nodes.ephemeral, nodes.ttl), (1, 0));
        assert_eq!(sessions.iter().map(|session| session.ephemerals).sum::<usize>(), 1);
        assert!(!warnings(&directory).concat().contains("TTL"));
    }
}

#[test]
fn server_255_loses_the_nodes_of_a_closed_session_and_is_never_told_to_enable_extended_types() {
    let mut database = Database::new();
    apply(&mut database, SESSION_OF_255, Txn::CreateSession { timeout_ms: 4000 });
    apply(&mut database, SESSION_OF_255, create("/e", CreateKind::Node { is_ephemeral: true }));
    apply(&mut database, SESSION_OF_255, create("/ttl", CreateKind::Ttl { ms: 5000 }));
    apply(&mut database, SESSION_OF_255, Txn::CloseSession { paths: None });
    assert!(database.tree.node("/e").is_none() && database.tree.node("/ttl").is_some());
    for (id, is_advised) in [("254", true), ("255", false)] {
        let files = [snapshot(&database), DataFile::new("myid", id, 0)];
        let warnings = warnings(&DataDir::from_files(files).unwrap()).concat();
        assert!(warnings.contains("1 znodes have a TTL"), "{warnings}");
        assert_eq!(warnings.contains("extendedTypesEnabled"), is_advised, "{warnings}");
    }
}

#[reference::test]
fn children_that_exceed_the_buffer_are_named_with_the_size_of_the_response() {
    let Some(directory) = operated("too-many-children-not-said") else { return };
    let [warning] = &warnings(&directory)[..] else { panic!("only one node cannot be listed") };
    assert!(warning.starts_with("/loadQueue/host-1: ") && warning.contains("1212088"), "{warning}");
    assert!(directory.inspect().overview().to_string().contains(warning));
}

#[test]
fn children_are_measured_to_the_byte_and_without_their_descendants() {
    /// Header, count, the names `zookeeper` and `a`, the length of one more name, and the stat.
    const OTHER_BYTES: usize = 16 + 4 + 13 + 5 + 4 + 68;
    let persistent = CreateKind::Node { is_ephemeral: false };
    for (response, expected) in [(0xf_ffff, 0), (0x10_0000, 1)] {
        let mut database = Database::new();
        let long = "n".repeat(response - OTHER_BYTES);
        for path in ["/a".into(), format!("/a/{}", &long[100..]), format!("/{long}")] {
            apply(&mut database, 1, create(&path, persistent));
        }
        assert_eq!(database.last_processed, Zxid(3));
        let warnings = DataDir::from_files([snapshot(&database)]).unwrap().inspect().warnings;
        assert_eq!(warnings.len(), expected, "{warnings:?}");
        assert!(warnings.iter().all(|warning| warning.starts_with("/: listing its 3 children")));
    }
}
