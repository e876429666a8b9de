//! Tests directories that have lost all their snapshots, all their logs, or all their znodes.

use std::ops::RangeInclusive;

use files::DataFile;
use zookeeper::database::Database;
use zookeeper::txn::{CreateKind, Header, Logged};
use zookeeper::{Zxid, txnlog};
use zookeeper_datadir::{DataDir, RepairError, Repaired};

use crate::real::{self, RealZooKeeper};
use crate::warnings::{create, warnings};

/// Transaction N creates the znode `/N`.
fn transaction(zxid: i64) -> Logged {
    let txn = create(&format!("/{zxid}"), CreateKind::Node { is_ephemeral: false });
    Logged { header: Header { zxid: Zxid(zxid), ..Header::default() }, txn, digest: None }
}

fn log(folder: &str, zxids: RangeInclusive<i64>) -> DataFile {
    let (path, mut bytes) =
        (format!("{folder}/version-2/log.{:x}", zxids.start()), txnlog::header());
    bytes.extend(zxids.flat_map(|zxid| txnlog::frame(&transaction(zxid).encode())));
    DataFile::new(path, bytes, 0)
}

fn snapshot(last: i64) -> DataFile {
    let mut database = Database::new();
    for zxid in last - Zxid(last).counter() + 1..=last {
        database.apply(&transaction(zxid), &mut |_, _| {});
    }
    let file = zookeeper_datadir::snapshot(&database);
    file.at(format!("data/{}", file.path))
}

/// Repairs a complete log among other files and empty folders.
fn repaired(log_folder: &str, others: &[&str]) -> Repaired {
    let other = |path: &&str| DataFile::new(*path, if path.ends_with('/') { "" } else { "1" }, 0);
    let files = others.iter().map(other).chain([log(log_folder, 1..=3)]);
    DataDir::from_files(files).unwrap().repair(None).unwrap()
}

#[test]
fn lost_snapshots_are_replaced_in_the_data_directory() {
    for (logs, others, home) in [
        ("datalog", &["data/version-2/"][..], "data/version-2/"),
        ("txn", &["data/myid"], "data/version-2/"),
        ("txn", &["data/myid", "data/version-2/currentEpoch"], "data/version-2/"),
        ("data/txn", &["data/version-2/"], "version-2/"),
        ("n1", &["n1/myid", "n2/version-2/"], "version-2/"),
    ] {
        let Repaired { files, znodes, warnings, .. } = repaired(logs, others);
        assert_eq!((znodes, warnings), (3, Vec::new()), "{others:?}");
        for DataFile { path, .. } in &files {
            let is_kept_apart = path.ends_with("myid") || (path.ends_with("log.1") && logs != "n1");
            assert_eq!(path.starts_with(home), !is_kept_apart, "{path} with {others:?}");
            assert!(!path.ends_with('/'));
        }
    }
}

#[test]
fn lost_snapshots_get_a_warning_if_nothing_shows_the_data_directory() {
    for others in [
        &[][..],
        &["a/version-2/", "b/version-2/"],
        &["datalog/version-2/"],
        &["zk/old/version-2/"],
    ] {
        let Repaired { files, warnings, .. } = repaired("zk", others);
        assert!(files.iter().all(|file| file.path.starts_with("version-2/")), "{others:?}");
        assert!(warnings.concat().contains("separate dataLogDir, move snapshot.*"), "{others:?}");
    }
}

#[test]
fn lost_logs_get_a_warning_and_purged_or_resynced_logs_get_none() {
    const EPOCH: i64 = 1 << 32;
    for (snapshots, logged, is_lost) in [
        (&[0, 2, 4][..], 5..=6, true),
        (&[2, 4, 6], 5..=7, true),
        (&[0, 2, 4], 1..=6, false),
        (&[2, 4, 6], 3..=7, false),
        (&[4], 5..=6, false),
        (&[0, EPOCH + 2, EPOCH + 4], EPOCH + 5..=EPOCH + 6, false),
    ] {
        let files = snapshots.iter().copied().map(snapshot).chain([log("datalog", logged)]);
        let warnings = warnings(&DataDir::from_files(files).unwrap());
        assert_eq!(warnings.concat().contains("no log covers"), is_lost, "{snapshots:?}");
    }
}

#[test]
fn lost_znodes_make_repair_refuse_an_empty_tree() {
    let whole = log("data", 1..=3);
    let mut bytes = whole.range(0, whole.len()).unwrap().to_vec();
    bytes[30..50].fill(7);
    for evidence in [snapshot(4).until(100), DataFile::new(whole.path, bytes, 0)] {
        let directory = DataDir::from_files([snapshot(0), evidence]).unwrap();
        let Err(RepairError::Empty { remedy, .. }) = directory.repair(None) else {
            panic!("{directory:?}")
        };
        assert!(remedy.contains("from a backup"), "{remedy}");
        assert_eq!(directory.verify(None).advice.unwrap().remedy, remedy);
    }
    let unused = DataDir::from_files([snapshot(0)]).unwrap();
    assert_eq!(unused.repair(None).unwrap().znodes, 0);
}

#[test]
#[ignore = "long tier: needs ZooKeeper"]
fn lost_folders_are_repaired_and_noticed_with_a_real_server() {
    if !real::is_there() {
        return;
    }
    let folder =
        real::folder_with("lost-folders", &repaired("datalog", &["data/version-2/"]).files);
    let warnings_after_a_run = || {
        assert!(RealZooKeeper::start(&folder).unwrap().has("/3"));
        let snapshots =
            real::files(&folder.join("data/version-2")).snapshots.into_iter().map(|it| it.file);
        let logs =
            real::files(&folder.join("datalog/version-2")).logs.into_iter().map(|it| it.file);
        warnings(&DataDir::from_files(snapshots.chain(logs)).unwrap()).concat()
    };
    assert_eq!(warnings_after_a_run(), "");
    std::fs::remove_dir_all(folder.join("datalog/version-2")).unwrap();
    assert!(warnings_after_a_run().starts_with("no log covers the 2 snapshots up to 0x3"));
}
