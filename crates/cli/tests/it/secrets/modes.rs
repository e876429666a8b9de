//! Checks that only the owner can read the files that the commands write, even with a umask of 0.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use rustix::process::Signal;

use super::sample;
use crate::directories::scratch;
use crate::running::{QUORARIUM, Running, write};
use crate::stand_in::{self, Etcd};

fn mode(path: &Path) -> u32 {
    path.metadata().unwrap().permissions().mode() & 0o777
}

/// Checks everything below a directory, and returns the number of files.
fn assert_private(folder: &Path) -> usize {
    let check = |entry: std::io::Result<fs::DirEntry>| {
        let path = entry.unwrap().path();
        assert_eq!(
            format!("{:o}", mode(&path)),
            if path.is_dir() { "700" } else { "600" },
            "{path:?}"
        );
        if path.is_dir() { assert_private(&path) } else { 1 }
    };
    fs::read_dir(folder).unwrap().map(check).sum()
}

/// Creates an empty file that everybody can read.
fn touch(path: &Path) {
    fs::write(path, "").unwrap();
    fs::set_permissions(path, Permissions::from_mode(0o644)).unwrap();
}

#[test]
fn modes_of_exports_traces_and_shrunk_scenarios_are_private() {
    let folder = scratch("modes-files");
    write(&folder, "etcd.scn", &sample::etcd_scenario("3.6.14"));
    write(&folder, "failing.scn", &sample::failing_scenario());
    sample::write(&folder, "zookeeper", &sample::Sample::zookeeper().files);
    let out = folder.join("out");
    fs::create_dir(&out).unwrap();
    let mut files = 0;
    for (line, existing) in [
        ("run ../etcd.scn --export-node n1 --out new/n1", None),
        ("run ../etcd.scn --export-node all --out all", None),
        ("run ../etcd.scn --export-node n1 --export-as etcd-snapshot --out n1.db", None),
        ("run ../etcd.scn --trace new.txt", None),
        ("run ../etcd.scn --trace old.json --trace-form perfetto", Some("old.json")),
        ("run ../etcd.scn --metrics new.csv", None),
        ("run ../etcd.scn --metrics old.csv", Some("old.csv")),
        ("shrink ../failing.scn --runs 1 --out new.scn", None),
        ("shrink ../failing.scn --runs 1 --out old.scn", Some("old.scn")),
        ("export new/n1 --out exported", None),
        ("export new/n1 --as etcd-snapshot --out exported.db", None),
        ("repair new/n1 --out repaired", None),
        ("export ../zookeeper --out zookeeper/exported", None),
        ("repair ../zookeeper --out zookeeper/repaired", None),
    ] {
        existing.inspect(|name| touch(&out.join(name)));
        let script = format!("umask 0 && exec \"$0\" {line}");
        let output =
            Command::new("sh").args(["-c", &script, QUORARIUM]).current_dir(&out).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        let before = std::mem::replace(&mut files, assert_private(&out));
        assert!(files > before, "{line} wrote nothing");
    }
}

#[test]
fn modes_of_recordings_and_reports_are_private() {
    for is_existing in [false, true] {
        let folder = scratch("modes-serve");
        if is_existing {
            touch(&folder.join("run.scn"));
            touch(&folder.join("report.json"));
        }
        let script =
            "umask 0 && exec \"$0\" serve --port 0 --nodes 1 --record run.scn --report report.json";
        let mut serve = Running::start(&folder, script);
        assert_eq!(assert_private(&folder), 2, "before the first request");
        assert_eq!(serve.end(Signal::INT).code, Some(0));
        assert_eq!(assert_private(&folder), 2);
    }
}

#[test]
fn modes_of_the_files_of_the_stand_in_are_private() {
    let folder = stand_in::folder("modes");
    let line = format!(
        "{} --log-outputs=stderr,etcd.log QUORARIUM_RECORD=runs/ QUORARIUM_SCENE=leader-change",
        stand_in::FLAGS
    );
    Etcd::start(&folder, &line).stop(Signal::TERM);
    assert_eq!(assert_private(&folder.join("runs")), 2, "the recording and its report");
    assert_eq!([mode(&folder.join("runs")), mode(&folder.join("etcd.log"))], [0o700, 0o600]);
}

#[test]
fn modes_of_rejected_files_do_not_change() {
    let folder = scratch("modes-rejected");
    let path = write(&folder, "notes.txt", "keep");
    fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
    for option in ["--record", "--report"] {
        let output =
            Command::new(QUORARIUM).args(["serve", "--port", "0", option, &path]).output().unwrap();
        assert_eq!((output.status.code(), mode(path.as_ref())), (Some(2), 0o644), "{output:?}");
    }
}
