//! Tests that files keep their links, owners and permissions, that locks are respected, and that an interrupted write
//! loses nothing.

use std::fs::{self, File, Permissions};
use std::io::Read as _;
use std::os::unix::fs::{PermissionsExt as _, lchown, symlink};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::{Signal, geteuid};

use super::{
    DATABASE, SEGMENT, assert_refused, attributes, contents, keys, position, run, stop, with_data,
    with_size_limit,
};
use crate::running::QUORARIUM;
use crate::stand_in::{Etcd, FLAGS, assert_verified, command, folder};

/// The user and group `nobody`.
const NOBODY: u32 = 65534;

/// If the test runs as root, gives everything below a path to another user.
fn give_away(path: &Path) {
    for path in attributes(path).into_keys().filter(|_| geteuid().is_root()) {
        lchown(path, Some(NOBODY), Some(NOBODY)).unwrap();
    }
}

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
}

#[test]
fn links_modes_and_unrelated_files_stay() {
    let folder = with_data("links", "");
    let linked =
        ["data/member/snap/db", "data/member/snap", "data/member/wal", "data/member", "data"];
    for (number, name) in linked.into_iter().enumerate() {
        let target = folder.join(format!("target-{number}"));
        fs::rename(folder.join(name), &target).unwrap();
        symlink(target, folder.join(name)).unwrap();
    }
    fs::hard_link(folder.join(SEGMENT), folder.join("hard-link")).unwrap();
    fs::create_dir_all(folder.join("data/member/backup/member/wal")).unwrap();
    fs::copy(folder.join(SEGMENT), folder.join(SEGMENT.replace("data/", "data/member/backup/")))
        .unwrap();
    for name in ["notes", "member/wal/0.tmp", "member/wal/a.wal", "member/snap/db.tmp.1"] {
        fs::write(folder.join("data").join(name), "unrelated").unwrap();
    }
    symlink("nowhere", folder.join("data/member/snap/dangling")).unwrap();
    set_mode(&folder.join(DATABASE), 0o640);
    set_mode(&folder.join("data/member/wal"), 0o750);
    give_away(&folder);
    let before = attributes(&folder);
    run(&folder, "", &["second"]);
    assert_eq!(attributes(&folder), before);
    position(&fs::read(folder.join("hard-link")).unwrap(), "second");
    assert_eq!(keys(&folder), ["a", "second"]);
}

#[test]
fn new_files_are_private_and_belong_to_the_owner_of_the_directory() {
    let folder = folder("owner");
    fs::create_dir(folder.join("data")).unwrap();
    set_mode(&folder.join("data"), 0o700);
    give_away(&folder.join("data"));
    run(
        &folder,
        "--snapshot-count 1 --auto-tls --listen-client-urls http://localhost:0,https://127.0.0.1:0",
        &["a"],
    );
    let all = attributes(&folder.join("data"));
    let (_, user, group, _) = all[&folder.join("data")];
    assert!(all.contains_key(&folder.join("data/fixtures/client/key.pem")), "{all:?}");
    for (path, (_, uid, gid, mode)) in all {
        assert_eq!((uid, gid), (user, group), "{}", path.display());
        assert!(
            mode % 0o100 == 0 || path.starts_with(folder.join("data/fixtures")),
            "{}",
            path.display()
        );
    }
}

/// Returns a folder with a link named `etcd` that every user can reach, unlike a checkout in root's home.
fn public_folder() -> PathBuf {
    let folder = std::env::temp_dir().join(format!("quorarium-unwritable-{}", std::process::id()));
    fs::create_dir(&folder).unwrap();
    set_mode(&folder, 0o755);
    let program = folder.join("etcd");
    if fs::hard_link(QUORARIUM, &program).is_err() {
        // A copy by this process could not be executed while another test's child inherits its descriptor.
        assert!(Command::new("cp").arg(QUORARIUM).arg(program).status().unwrap().success());
    }
    folder
}

#[test]
fn a_directory_with_any_unwritable_part_is_refused() {
    let folder = public_folder();
    let unprivileged = || {
        let mut command = command(&folder, FLAGS);
        if geteuid().is_root() {
            command.uid(NOBODY).gid(NOBODY);
        }
        command
    };
    let assert_refused = |name: &str| {
        let (path, before) = (folder.join(name), contents(&folder));
        set_mode(&path, 0o500);
        let output = unprivileged().output().unwrap();
        set_mode(&path, 0o700);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(
            output.status.code() == Some(1) && error.contains(&format!("cannot write {name}")),
            "{error}"
        );
        assert!(contents(&folder) == before, "{name}");
    };
    fs::create_dir(folder.join("data")).unwrap();
    give_away(&folder.join("data"));
    assert_refused("data");
    stop(&mut Etcd::spawn(&mut unprivileged()));
    for name in ["data", "data/member", "data/member/snap", "data/member/wal", DATABASE, SEGMENT] {
        assert_refused(name);
    }
    fs::remove_dir_all(&folder).unwrap();
}

#[test]
fn the_database_is_locked_from_startup_and_a_waiting_process_gets_the_new_data() {
    let folder = folder("waiting");
    for key in ["in-a-new-directory", "in-an-existing-one"] {
        let mut etcd = Etcd::start(&folder, FLAGS);
        let mut waiting = File::open(folder.join(DATABASE)).unwrap();
        assert!(waiting.try_lock().is_err(), "{key}");
        etcd.put(key);
        stop(&mut etcd);
        waiting.try_lock().unwrap();
        let mut bytes = Vec::new();
        waiting.read_to_end(&mut bytes).unwrap();
        position(&bytes, key);
        assert_refused(&folder, "", "another server is using the directory");
        // Another test's child may share the descriptor for a moment.
        waiting.unlock().unwrap();
    }
}

#[test]
#[cfg(target_os = "linux")]
fn wal_locks_work_in_both_directions() {
    use rustix::fs::FlockOperation::NonBlockingLockExclusive;
    use rustix::fs::fcntl_lock;

    let folder = with_data("wal-lock", "");
    let segment = File::options().write(true).open(folder.join(SEGMENT)).unwrap();
    let mut etcd = Etcd::start(&folder, FLAGS);
    assert!(fcntl_lock(&segment, NonBlockingLockExclusive).is_err());
    stop(&mut etcd);
    fcntl_lock(&segment, NonBlockingLockExclusive).unwrap();
    // Reading the directory here would release this process's lock.
    let (code, error) = crate::stand_in::outcome(&folder, FLAGS);
    assert!(code == 1 && error.contains("another server is using the directory"), "{error}");
}

#[test]
fn a_directory_that_was_replaced_during_the_run_is_not_written() {
    let folder = with_data("replaced", "");
    let mut etcd = Etcd::start(&folder, FLAGS);
    etcd.put("b");
    fs::remove_dir_all(folder.join("data")).unwrap();
    run(&folder, "", &["restored"]);
    let before = contents(&folder);
    stop(&mut etcd);
    assert_eq!(etcd.logged("the data directory was deleted or replaced", "level"), "warn");
    assert_eq!(contents(&folder), before);
}

#[test]
#[cfg(target_os = "linux")]
fn full_disk_leaves_the_earlier_data_at_startup_and_at_the_stop() {
    let folder = folder("full");
    let stored = "a".repeat(600_000);
    run(&folder, "", &[&stored]);
    let before = attributes(&folder.join("data"));
    let mut added = Vec::new();
    // The first limit is too small for the journal, and the second one for the blocks that it reserves.
    for kib in [16, 512] {
        let output = with_size_limit(&folder, kib).output().unwrap();
        let log = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(1) && log.contains("keeps its earlier data"), "{log}");
        assert_verified(&folder);

        let mut etcd = Etcd::start(&folder, FLAGS);
        // The stop has to write this key to the database.
        added.push(format!("b{kib}{}", "x".repeat(20_000)));
        etcd.put(added.last().unwrap());
        etcd.limit_file_size(kib.into());
        assert_eq!(etcd.stop(Signal::TERM).code(), Some(1), "{kib} KiB");
        assert!(
            etcd.log.last().unwrap()["msg"].as_str().unwrap().ends_with("keeps its earlier data")
        );
        assert_eq!(attributes(&folder.join("data")), before);
        assert_verified(&folder);
    }
    assert_eq!(keys(&folder), [vec![stored], added].concat());
}

#[test]
#[cfg(target_os = "linux")]
fn write_that_does_not_fit_on_the_disk_is_not_acknowledged() {
    use base64::prelude::{BASE64_STANDARD, Engine as _};

    let folder = with_data("full-append", "");
    let mut etcd = Etcd::start(&folder, FLAGS);
    etcd.put("b");
    etcd.limit_file_size(16);
    let stream = std::net::TcpStream::connect(etcd.address()).unwrap();
    let put = serde_json::json!({ "key": BASE64_STANDARD.encode("x".repeat(20_000)) });
    assert_eq!(crate::stand_in::try_post(stream, "kv/put", &put), None);
    assert_eq!(etcd.wait().code(), Some(1), "{:?}", etcd.log);
    assert_eq!(etcd.logged("--data-dir", "level"), "fatal");
    assert_verified(&folder);
    assert_eq!(keys(&folder), ["a", "b"]);
}
