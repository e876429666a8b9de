//! Tests that written files match a real server's byte for byte.

use zookeeper::database::Files;
use zookeeper::jute::LENGTH_MAX;
use zookeeper::snapshot::{SnapshotFile, SnapshotWriter};
use zookeeper::tree::Tree;
use zookeeper::txnlog::FRAME_BYTES;

use crate::corpus;

#[reference::test]
fn every_transaction_is_encoded_as_it_was_read() {
    let Some(folder) = corpus::folder() else { return };
    let mut transactions = 0;
    for case in corpus::cases(&folder) {
        for log in Files::of(&case.files).logs {
            let mut entries = log.entries();
            while let Ok(entry) = entries.read() {
                let payload =
                    log.file.range(entry.offset + FRAME_BYTES - 1, entry.length - FRAME_BYTES);
                let place = (&case.name, &log.file.path, entry.offset);
                assert_eq!(
                    entry.logged.encode(),
                    payload.unwrap(),
                    "{place:?}: {:?}",
                    entry.logged
                );
                transactions += 1;
            }
        }
    }
    assert!(transactions > 10_000, "{transactions}");
}

#[reference::test]
fn a_snapshot_is_written_as_long_as_it_was_and_read_back_equal() {
    let Some(folder) = corpus::folder() else { return };
    for case in corpus::cases(&folder) {
        for file in Files::of(&case.files).snapshots {
            let place = (&case.name, &file.file.path);
            let snapshot =
                file.read(LENGTH_MAX).unwrap_or_else(|error| panic!("{place:?}: {error}"));
            let (mut writer, mut bytes) = SnapshotWriter::begin(&snapshot.sessions, &snapshot.tree);
            while let Some(nodes) = writer.nodes(&snapshot.tree, 1000) {
                bytes.extend(nodes);
            }
            bytes.extend(writer.finish(snapshot.digest, snapshot.last_processed));
            if file.compression() == zookeeper::snapshot::Compression::None {
                assert_eq!(bytes.len() as u64, file.file.len(), "{place:?}");
            }
            let len = bytes.len() as u64;
            let written = files::DataFile::new("snapshot.0", bytes, len);
            let again = SnapshotFile::of(&written).unwrap().read(LENGTH_MAX).unwrap();
            assert!(again.tree.nodes().eq(snapshot.tree.nodes()), "{place:?}");
            assert_eq!(
                again.sessions.iter().collect::<Vec<_>>(),
                snapshot.sessions.iter().collect::<Vec<_>>()
            );
        }
    }
}

#[reference::test]
fn a_new_server_has_the_tree_of_a_real_first_snapshot() {
    let Some(folder) = corpus::folder() else { return };
    let case = corpus::cases(&folder).into_iter().find(|case| case.name == "d01-basic-3.8");
    let files = Files::of(&case.unwrap().files);
    let theirs = files.snapshots[0].read(LENGTH_MAX).unwrap();
    let ours = Tree::new();
    assert!(ours.nodes().eq(theirs.tree.nodes()));
    assert!(ours.acls().eq(theirs.tree.acls()));
    assert_eq!(ours.digest(), theirs.tree.digest());
}
