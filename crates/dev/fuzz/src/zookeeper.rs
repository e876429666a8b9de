//! Fuzz targets for ZooKeeper transactions, snapshots and data directories.

use files::DataFile;
use zookeeper::database::Database;
use zookeeper::jute::Writer;
use zookeeper::txn::{Logged, Txn};
use zookeeper_datadir::{DataDir, LogRecord, diff, largest, snapshot};

use crate::split;

/// Checks that a decoded transaction survives an encoding round trip, and can be applied and formatted.
pub(crate) fn transaction(bytes: &[u8]) {
    let Ok(logged) = Logged::decode(bytes) else { return };
    // In a `CloseSession`, two empty paths are indistinguishable from a digest. Real paths are never empty.
    if !matches!(logged.txn, Txn::CloseSession { .. }) {
        assert_eq!(Logged::decode(&logged.encode()).as_ref(), Ok(&logged), "written and read back");
    }
    assert!(!logged.txn.to_string().contains('\n'), "one line");
    let mut database = Database::new();
    database.apply(&logged, &mut |_, _| {});
}

/// Appends a valid checksum to the input and reads it as a snapshot, so that fuzzing gets past the checksum check.
pub(crate) fn sealed_snapshot(bytes: &[u8]) {
    let mut writer = Writer::default();
    writer.raw(bytes).long(simd_adler32::adler32(&bytes).into()).string("/");
    let bytes = writer.into_bytes();
    let len = bytes.len() as u64;
    directory_of(vec![DataFile::new("version-2/snapshot.1", bytes, len)]);
}

/// Reads the input as a snapshot followed by up to seven transaction logs.
pub(crate) fn directory(bytes: &[u8]) {
    let names = (0..).map(|number| match number {
        0 => "version-2/snapshot.0".to_string(),
        number => format!("version-2/log.{number}"),
    });
    let file =
        |(name, bytes): (String, &[u8])| DataFile::new(name, bytes.to_vec(), bytes.len() as u64);
    directory_of(names.zip(split(bytes)).map(file).collect());
}

/// Inspects, verifies and repairs a directory, and checks that a server would accept the repaired directory.
fn directory_of(files: Vec<DataFile>) {
    let Ok(directory) = DataDir::from_files(files) else { return };
    let _ = directory.inspect();
    let _ = directory.verify(None);
    let _ = directory.records().map(LogRecord::from).count();
    let Ok(repaired) = directory.repair(None) else { return };
    let repaired = DataDir::from_files(repaired.files).expect("it was opened before");
    let restored = repaired.state().expect("a server starts with it");
    let tree = &restored.database.tree;
    let _ = largest(tree, "/", 2);
    let exported = DataDir::from_files([snapshot(&restored.database)]).expect("a snapshot");
    let again = exported.state().expect("what was written is read");
    assert_eq!(diff(tree, &again.database.tree).next(), None, "the same tree");
}
