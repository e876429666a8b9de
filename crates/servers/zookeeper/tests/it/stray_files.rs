//! Tests copies of logs, compressed files and the output of `zkTxnLogToolkit.sh`, on directories from a real server.

use std::io::Write as _;

use files::report::{DamageKind, Served, Verdict};
use files::{DataFile, NewFiles};
use flate2::write::GzEncoder;
use zookeeper::{Zxid, txnlog};
use zookeeper_datadir::{DataDir, Repaired, diff};

use crate::corpus::{edited, operated, report};
use crate::real::{self, RealZooKeeper};

const COPY: &str = "copy-of-a-log-rolls-the-tree-back";
const GZIPPED: &str = "gzipped-log-is-dropped";
const TOOLKIT: &str = "toolkit-output-beside-the-log";
const XZ_MAGIC: &[u8] = b"\xfd7zXZ\0 and so on, beyond the header";

/// Returns a file of `version-2`, without most of its preallocated space.
fn bytes(directory: &DataDir, name: &str) -> Vec<u8> {
    let file = directory.files().iter().find(|file| file.path == format!("version-2/{name}"));
    file.unwrap().head(20_000).unwrap().to_vec()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn value(directory: &DataDir, path: &str) -> Option<String> {
    let data = directory.state().unwrap().database.tree.node(path)?.data.clone()?;
    Some(String::from_utf8(data.to_vec()).unwrap())
}

fn remedy(directory: &DataDir) -> String {
    directory.verify(None).advice.unwrap().remedy.to_string()
}

/// Repairs, and checks that the result is clean and has each transaction once.
fn repair(directory: &DataDir) -> (DataDir, Repaired) {
    let repaired = directory.repair(None).unwrap();
    let result = DataDir::from_files(repaired.files.clone()).unwrap();
    let found = result.verify(None);
    assert!(found.is_clean(), "{found:#?}");
    assert_eq!(found.served, Some(Served::Transaction(repaired.served)));
    assert!(result.inspect().warnings.is_empty(), "no stray file is left");
    (result, repaired)
}

/// Checks that reading, `export` and `repair` all give the last tree of [`COPY`].
fn has_the_last_tree(directory: &DataDir) {
    let exported = DataDir::from_files(directory.export(None).unwrap().files).unwrap();
    let (result, repaired) = repair(directory);
    assert!(repaired.discarded.is_empty(), "{:?}", repaired.discarded);
    for directory in [directory, &exported, &result] {
        assert_eq!(value(directory, "/config").as_deref(), Some("value-7"));
        assert_eq!(value(directory, "/jobs/2"), None);
    }
}

#[reference::test]
fn an_older_copy_of_a_log_is_to_be_moved_out() {
    let Some(directory) = operated(COPY) else { return };
    let old = bytes(&directory, "log.1.bak");
    let gzipped = edited(&directory, &["log.1.bak"], &[("version-2/log.1.gz", &gzip(&old))]);
    let padded = edited(&directory, &["log.1.bak"], &[("version-2/log.01", &old)]);
    for (directory, name) in [(directory, "log.1.bak"), (gzipped, "log.1.gz"), (padded, "log.01")] {
        has_the_last_tree(&directory);
        let found = directory.verify(None);
        let [damage] = &found.damage[..] else { panic!("{found:#?}") };
        assert_eq!(damage.kind, DamageKind::StrayFile);
        assert_eq!(remedy(&directory), format!("move version-2/{name} out of the directory"));
        assert!(!found.warnings.concat().contains("diff"), "{:?}", found.warnings);
        assert!(directory.caveats(&directory.state().unwrap())[0].contains(name));
    }
}

#[reference::test]
fn a_copy_that_has_more_than_the_log_is_merged() {
    let Some(directory) = operated(COPY) else { return };
    let (new, old) = (bytes(&directory, "log.1"), bytes(&directory, "log.1.bak"));
    let mut zeroed = new.clone();
    zeroed[100..200].fill(0);
    for (log, copy) in [(&old, &new), (&zeroed, &old)] {
        let files = [("version-2/log.1", &log[..]), ("version-2/log.1.bak", copy)];
        let directory = edited(&directory, &[], &files);
        has_the_last_tree(&directory);
        assert!(remedy(&directory).starts_with("`repair`"), "moving the copy would lose data");
    }
}

#[reference::test]
fn an_older_log_does_not_roll_back_a_snapshot_that_has_more_than_its_name_says() {
    let Some(directory) = operated(COPY) else { return };
    let snapshot = directory.export(None).unwrap().files.remove(0);
    let snapshot = snapshot.range(0, snapshot.len()).unwrap();
    let old = bytes(&directory, "log.1.bak");
    let files = [("version-2/snapshot.1", &snapshot[..]), ("version-2/log.1", &old)];
    let directory = edited(&directory, &["log.1.bak"], &files);
    let found = directory.verify(None);
    assert!(found.lost[0].detail.contains("rolls znodes back"), "{found:#?}");
    has_the_last_tree(&directory);
}

#[reference::test]
fn a_copy_from_another_history_is_not_merged() {
    let Some(directory) = operated(COPY) else { return };
    let other = bytes(&operated(GZIPPED).unwrap(), "log.1");
    let directory = edited(&directory, &[], &[("version-2/log.1.bak", &other)]);
    has_the_last_tree(&directory);
    let warnings = repair(&directory).1.warnings;
    assert!(
        warnings[0].contains("differs from version-2/log.1 at transaction 0x1"),
        "{warnings:?}"
    );
}

#[reference::test]
fn a_copy_does_not_undo_what_the_leader_may_have_truncated() {
    let Some(member) = report("member-removed-not-said") else { return };
    let (log, last) = (bytes(&member, "log.100000001"), member.records().last().unwrap().offset);
    let truncated = &log[..usize::try_from(last).unwrap()];
    let files = [("version-2/log.100000001", truncated), ("version-2/log.100000001.bak", &log)];
    let repaired = edited(&member, &[], &files).repair(None).unwrap();
    assert_eq!(repaired.served, Zxid(0x1_0000_0004));
    let warnings = repaired.warnings.concat();
    assert!(warnings.contains("has transactions 0x100000005 to 0x100000005"), "{warnings}");
}

#[reference::test]
fn a_gzipped_log_is_unpacked() {
    let Some(directory) = operated(GZIPPED) else { return };
    let packed = bytes(&directory, "log.f.gz");
    let unnamed = edited(&directory, &["log.f"], &[("version-2/log.f", &packed)]);
    for (directory, name) in [(directory, "log.f.gz"), (unnamed, "log.f")] {
        let found = directory.verify(None);
        assert_eq!((found.verdict, &found.damage), (Verdict::Refuses, &Vec::new()));
        assert!(found.advice.unwrap().cause.contains("is compressed with gzip"));
        assert_eq!(remedy(&directory), format!("unpack version-2/{name}"));
        let (_, repaired) = repair(&directory);
        assert_eq!((repaired.served, repaired.discarded), (Zxid(0x1c), Vec::new()));
        assert_eq!(directory.export(None).unwrap().last, Zxid(0x1c));
    }
}

#[reference::test]
fn a_log_that_cannot_be_unpacked_stops_repair_if_it_is_needed() {
    let Some(directory) = operated(GZIPPED) else { return };
    let packed = bytes(&directory, "log.f.gz");
    for (name, bytes, packer) in
        [("log.f.xz", XZ_MAGIC, "xz"), ("log.f.gz", &packed[..300], "gzip")]
    {
        let directory = edited(&directory, &["log.f"], &[(&format!("version-2/{name}"), bytes)]);
        let error = directory.repair(None).unwrap_err().to_string();
        assert!(error.contains(&format!("{name} is compressed with {packer}")), "{error}");
        assert!(remedy(&directory).starts_with(&format!("unpack version-2/{name}")));
        assert!(directory.export(None).is_err());
    }
    let old = edited(&directory, &["log.1"], &[("version-2/log.1.xz", XZ_MAGIC)]);
    assert_eq!(repair(&old).1.served, Zxid(0x1c), "the snapshot has that log's transactions");
}

#[reference::test]
fn a_snapshot_that_is_gzipped_under_another_suffix_is_unpacked() {
    let Some(directory) = operated(GZIPPED) else { return };
    let packed = gzip(&bytes(&directory, "snapshot.e"));
    let directory =
        edited(&directory, &["snapshot", "log.1"], &[("version-2/snapshot.e.gz.1", &packed)]);
    let (result, repaired) = repair(&directory);
    assert_eq!((repaired.served, repaired.discarded), (Zxid(0x1c), Vec::new()));
    assert_eq!(result.database().snapshots[0].file.path, "version-2/snapshot.e");
}

#[reference::test]
fn toolkit_output_changes_nothing_beside_the_damaged_log() {
    let Some(directory) = operated(TOOLKIT) else { return };
    let (result, repaired) = repair(&directory);
    let (_, alone) = repair(&edited(&directory, &["log.f.fixed"], &[]));
    assert_eq!((repaired.served, &repaired.discarded), (Zxid(0x15), &alone.discarded));
    assert!(repaired.discarded[0].starts_with("6 intact transactions, 0x17 to 0x1c"));
    assert!(repaired.done[0].starts_with("omitted version-2/log.f.fixed"), "{:?}", repaired.done);
    let choice = "log.f.fixed continues to 0x1c, but its transaction 0x16 (create /app/n15)";
    assert!(repaired.warnings.concat().contains(choice), "{:?}", repaired.warnings);
    assert_ne!(value(&result, "/app/n15").as_deref(), Some("valXX-1-5"));
    assert!(directory.export(None).is_err(), "the damaged value is not exported");
}

#[reference::test]
fn toolkit_output_in_place_of_the_log_is_kept_with_a_warning_that_names_the_node() {
    let Some(directory) = operated(TOOLKIT) else { return };
    let (damaged, fixed) = (bytes(&directory, "log.f"), bytes(&directory, "log.f.fixed"));
    let swapped = [("version-2/log.f", &fixed[..]), ("version-2/log.f.bak", &damaged)];
    for files in [&swapped[..], &swapped[..1], &[("version-2/log.f.fixed", &fixed)]] {
        let directory = edited(&directory, &["log.f"], files);
        let repaired = directory.repair(None).unwrap();
        let result = DataDir::from_files(repaired.files.clone()).unwrap();
        assert!(result.inspect().warnings.is_empty(), "no stray file is left");
        let found = result.verify(None);
        assert_eq!((found.served, found.lost.len()), (Some(Served::Transaction(Zxid(0x1c))), 0));
        // A plain copy gets no mark, so `verify` still reports the wrong znode.
        let damage: Vec<DamageKind> = found.damage.iter().map(|it| it.kind).collect();
        let expected = repaired.done.is_empty().then_some(DamageKind::Digest);
        assert_eq!(damage, expected.as_slice());
        let outputs: [NewFiles; 2] = [repaired.into(), directory.export(None).unwrap().into()];
        for NewFiles { served, warnings, .. } in outputs {
            assert_eq!(served, Some(Served::Transaction(Zxid(0x1c))));
            assert!(warnings.concat().contains("/app/n15"), "{warnings:?}");
        }
    }
}

#[reference::test]
fn toolkit_output_gives_way_to_an_intact_copy() {
    let Some(directory) = operated(TOOLKIT) else { return };
    let damage = directory.records().find(|record| record.what.is_err()).unwrap();
    let [start, end] = [0, damage.length].map(|at| usize::try_from(damage.offset + at).unwrap());
    let mut intact = bytes(&directory, "log.f");
    let at = intact.windows(5).position(|bytes| bytes == b"valXX").unwrap();
    intact[at..][..5].copy_from_slice(b"value");
    assert_eq!(
        txnlog::frame(&intact[start + 12..end - 1]),
        intact[start..end],
        "as it was written"
    );
    let (result, repaired) = repair(&edited(&directory, &[], &[("version-2/log.f.old", &intact)]));
    assert_eq!((repaired.served, repaired.discarded), (Zxid(0x1c), Vec::new()));
    assert_eq!(value(&result, "/app/n15").as_deref(), Some("value-1-5"));
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn stray_files_are_repaired_so_that_a_real_server_has_the_same_tree() {
    if !real::is_there() {
        return;
    }
    for name in [COPY, GZIPPED, TOOLKIT] {
        let Some(directory) = operated(name) else { return };
        let (result, repaired) = repair(&directory);
        let folder = real::folder(&format!("zookeeper-stray-{name}"));
        let write = |file: &DataFile| {
            std::fs::write(folder.join("data").join(&file.path), file.range(0, file.len()).unwrap())
        };
        repaired.files.iter().try_for_each(write).unwrap();
        drop(RealZooKeeper::start(&folder).unwrap_or_else(|log| panic!("{name}: {log}")));
        let written = real::files(&folder.join("data/version-2")).snapshots.pop().unwrap();
        assert_eq!(written.zxid, repaired.served, "{name}");
        let (theirs, ours) = (written.read(i32::MAX).unwrap(), result.state().unwrap());
        assert_eq!(diff(&theirs.tree, &ours.database.tree).next(), None, "{name}");
    }
}
