//! Acceptance tests against Debian's etcd 3.4. Real etcd must start from the output of `export` and return the same
//! data, and the CLI must read what real etcd then writes.

use std::path::{Path, PathBuf};
use std::sync::Mutex;

use crate::directories::{quorarium, report_of_files};
use crate::real::{self, Server, compare, goes_on, ours, restore, scratch, snapshot_status};

/// Directories that a 3.4 server accepts.
const CASES: [&str; 16] = [
    "A1_single",
    "A2_multiseg64m",
    "A3_smallseg",
    "A4_nospace",
    "A5_v2store",
    "A6_purged",
    "A7_compact_on_tombstone",
    "A8_compact_head_delete",
    "B1_lowsnap",
    "B2_kill9",
    "B3_torn",
    "C_alpha",
    "C_beta",
    "C_gamma",
    "C_delta",
    "C_victim_beta_kill9",
];
/// Damaged directories, one of each kind.
const DAMAGED: [&str; 12] = [
    "E01_wal_bitflip_mid",
    "E03_wal_zero_sector_tail",
    "E06_wal_zero_frame_mid",
    "E09_snap_all_bitflip",
    "E13_db_both_meta",
    "E17_db_root_zeroed",
    "E19_db_removed",
    "E20_wal_missing_middle_segment",
    "E22_wal_metadata_conflict",
    "E25_wal_garbage_directly_after_tail",
    "E29_wal_midfile_zero_hole",
    "E32_db_key_order",
];
/// Number of cases that run in parallel.
const WORKERS: usize = 4;

/// Returns the directory of reference data, if the data and the etcd binaries are available.
fn corpus() -> Option<PathBuf> {
    real::has_programs().then(|| reference::data("corpus/etcd"))?
}

/// Starts real etcd on an exported directory, compares its data, writes to it, and reads the result back.
fn directory_case(corpus: &Path, case: &str) {
    let source = corpus.join(format!("{case}.tar.gz"));
    let source = source.to_str().unwrap();
    let folder = scratch(&format!("{case}-directory"));
    let out = folder.join("data");
    let path = out.to_str().unwrap();
    ours(&["export", source, "--out", path, "--json"]);
    let server = Server::start(&out);
    compare(case, &server, source);
    let status = server.ctl(&["endpoint", "status"])[0]["Status"].clone();
    let summary = ours(&["inspect", source, "--json"]);
    // A member that was removed from its cluster starts a new cluster.
    for name in ["cluster_id", "member_id"].into_iter().filter(|_| case != "C_delta") {
        assert_eq!(status["header"][name], summary[name], "{case}: {name}");
    }
    goes_on(case, server, &out);
}

/// Restores an exported snapshot file with `etcdctl`, writes to it through real etcd, and reads the result back.
fn snapshot_case(corpus: &Path, case: &str) {
    let source = corpus.join(format!("{case}.tar.gz"));
    let source = source.to_str().unwrap();
    let folder = scratch(&format!("{case}-snapshot"));
    let file = folder.join("snapshot.db");
    let path = file.to_str().unwrap();
    ours(&["export", source, "--as", "etcd-snapshot", "--out", path, "--json"]);
    let status = snapshot_status(path);
    let summary = ours(&["inspect", path, "--json"]);
    assert_eq!(status["hash"], summary["snapshot_hash"], "{case}");
    let data = folder.join("data");
    restore(path, &data);
    let server = Server::start(&data);
    compare(case, &server, source);
    // The restored store is older than its log, which is neither damage nor data loss.
    goes_on(case, server, &data);
}

/// Checks a repaired directory against real etcd.
fn repair_case(corpus: &Path, case: &str) {
    let source = corpus.join(format!("{case}.tar.gz"));
    let folder = scratch(&format!("{case}-repaired"));
    // The server modifies its copy immediately, so keep a second copy to inspect.
    let (booted, kept) = (folder.join("data"), folder.join("kept"));
    let repair = |out: &Path| {
        let (source, out) = (source.to_str().unwrap(), out.to_str().unwrap());
        report_of_files(&quorarium(&["repair", source, "--as", "3.4.23", "--out", out, "--json"]))
    };
    let repaired = repair(&booted);
    assert_eq!(repaired, repair(&kept), "{case}");
    let server = Server::start(&booted);
    let theirs = server.ctl(&["get", "", "--from-key"]);
    assert_eq!(theirs["header"]["revision"], repaired["served"], "{case}: {repaired}");
    compare(case, &server, kept.to_str().unwrap());
    server.stop();
}

/// Runs a test for all cases, a few at a time.
fn each(cases: &[&'static str], test: impl Fn(&Path, &str) + Sync) {
    let Some(corpus) = corpus() else { return };
    let open = Mutex::new(cases.to_vec());
    let next = || open.lock().unwrap().pop();
    std::thread::scope(|scope| {
        for _ in 0..WORKERS {
            scope.spawn(|| {
                while let Some(case) = next() {
                    test(&corpus, case);
                }
            });
        }
    });
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn exported_directories_are_booted_and_what_is_written_then_is_read_back() {
    each(&CASES, directory_case);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn exported_snapshots_are_restored_and_what_is_written_then_is_read_back() {
    each(&CASES, snapshot_case);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn repaired_directories_are_booted() {
    each(&DAMAGED, repair_case);
}

/// Revision 130 is in the backend. Revision 50 was compacted, and is rebuilt from the log.
#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_revision_of_the_past_is_restored() {
    let Some(corpus) = corpus() else { return };
    let source = corpus.join("A1_single.tar.gz");
    let source = source.to_str().unwrap();
    for revision in ["130", "50"] {
        let out = scratch(&format!("past-{revision}")).join("data");
        ours(&["export", source, "--rev", revision, "--out", out.to_str().unwrap(), "--json"]);
        let then = ours(&["get", source, "--rev", revision, "--json"]);
        let server = Server::start(&out);
        let now = server.ctl(&["get", "", "--from-key"]);
        assert_eq!(now["header"]["revision"].to_string(), revision, "{now}");
        assert_eq!(now["count"], then["count"], "as many keys as then");
        let theirs = &server.ctl(&["endpoint", "hashkv"])[0]["HashKV"]["hash"];
        if revision == "130" {
            let hash = ours(&["hashkv", source, "--rev", revision, "--json"]);
            assert_eq!(theirs, &hash["hash"], "the history as it was then");
        }
        server.stop();
    }
}

/// A client that watched the old cluster gets a compaction error, instead of waiting for a revision that will refer to
/// different data.
#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_bumped_revision_ends_the_watches_of_the_old_cluster() {
    let Some(corpus) = corpus() else { return };
    let source = corpus.join("A1_single.tar.gz");
    let source = source.to_str().unwrap();
    let folder = scratch("bumped");
    let (exported, repaired) = (folder.join("exported"), folder.join("repaired"));
    let bump = ["--bump-revision", "1000", "--mark-compacted", "--json"];
    for (command, out) in [("export", &exported), ("repair", &repaired)] {
        let written = [command, source, "--out", out.to_str().unwrap()];
        ours(&[&written[..], &bump[..]].concat());
        let server = Server::start(out);
        let last = server.ctl(&["get", "x"])["header"]["revision"].as_i64().unwrap();
        assert_eq!(last, 1164, "{command}: 164 and 1000");
        let watched = server.try_ctl(&["watch", "some key", "--rev", "165"]);
        let words =
            String::from_utf8_lossy(&watched.stderr) + String::from_utf8_lossy(&watched.stdout);
        assert!(words.contains("required revision has been compacted"), "{command}: {words}");
        let put = server.ctl(&["put", "some key", "some value"]);
        assert_eq!(put["header"]["revision"], 1165, "{command}");
        server.stop();
    }
}
