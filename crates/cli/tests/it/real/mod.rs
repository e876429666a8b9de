//! Starts Debian's etcd 3.4 for tests. Each server has its own loopback address and directory, and is stopped by
//! process ID.

use std::fs;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use serde_json::Value;

/// Whether `etcd` and `etcdctl` are installed. Prints a message if not.
pub(crate) fn has_programs() -> bool {
    let mut client = Command::new("etcdctl");
    client.env("ETCDCTL_API", "3").arg("version");
    reference::program("etcd 3.4", Command::new("etcd").arg("--version"), "etcd Version: 3.4.")
        && reference::program("etcdctl 3.4", &mut client, "etcdctl version: 3.4.")
}

pub(crate) fn scratch(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("acceptance").join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    folder
}

pub(crate) fn quorarium(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_quorarium")).args(arguments).output().unwrap()
}

pub(crate) fn ours(arguments: &[&str]) -> Value {
    let output = quorarium(arguments);
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success(),
        "{arguments:?}: {error}{}",
        String::from_utf8_lossy(&output.stdout)
    );
    serde_json::from_slice(&output.stdout).unwrap()
}

/// A running server.
pub(crate) struct Server {
    child: Child,
    endpoint: String,
    log: PathBuf,
    /// What the CLI read from the directory before the server started.
    booted: Value,
}

impl Server {
    pub(crate) fn start(directory: &Path) -> Server {
        Server::start_with(directory, "n1", &[])
    }

    /// Starts a member's server with more flags.
    pub(crate) fn start_with(directory: &Path, name: &str, flags: &[&str]) -> Server {
        let booted = ours(&["inspect", directory.to_str().unwrap(), "--json"]);
        let mut server = Server::launch("etcd", directory, name, flags);
        server.booted = booted;
        server.wait();
        server
    }

    /// Starts `program` without waiting for it, and without reading its directory.
    pub(crate) fn launch(program: &str, directory: &Path, name: &str, flags: &[&str]) -> Server {
        Server::spawn(Command::new(program), directory, name, flags)
    }

    /// Like `launch`, with a command that lacks only etcd's flags.
    pub(crate) fn spawn(
        mut command: Command,
        directory: &Path,
        name: &str,
        flags: &[&str],
    ) -> Server {
        let address = reference::own_address();
        let endpoint = format!("http://{address}:2379");
        let peer = format!("http://{address}:2380");
        let log = directory.with_extension("log");
        let child = command
            .args(["--name", name, "--data-dir", directory.to_str().unwrap()])
            .args(["--listen-client-urls", &endpoint, "--advertise-client-urls", &endpoint])
            .args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer])
            .args(["--initial-cluster", &format!("{name}={peer}"), "--logger", "zap"])
            // A single member does not have to wait for peers.
            .args(["--heartbeat-interval", "10", "--election-timeout", "100"])
            .args(flags)
            .stdout(Stdio::null())
            .stderr(fs::File::create(&log).unwrap())
            .spawn()
            .unwrap();
        Server { child, endpoint, log, booted: Value::Null }
    }

    /// Waits until the server has this file open.
    #[cfg(target_os = "linux")]
    pub(crate) fn wait_until_open(&self, path: &Path) {
        let path = path.canonicalize().unwrap();
        let is_open = || {
            let mut files =
                fs::read_dir(format!("/proc/{}/fd", self.child.id())).unwrap().flatten();
            files.any(|file| fs::read_link(file.path()).is_ok_and(|target| target == path))
        };
        let has_opened = (0..1000).any(|_| {
            std::thread::sleep(Duration::from_millis(20));
            is_open()
        });
        assert!(has_opened, "{}", fs::read_to_string(&self.log).unwrap());
    }

    /// Waits until the server fails, and returns its log.
    #[cfg(target_os = "linux")]
    pub(crate) fn failure(mut self) -> String {
        let status = (0..1000).find_map(|_| {
            std::thread::sleep(Duration::from_millis(20));
            self.child.try_wait().unwrap()
        });
        let log = fs::read_to_string(&self.log).unwrap();
        assert!(status.is_some_and(|status| !status.success()), "{status:?}: {log}");
        log
    }

    /// Returns the host and port for clients.
    pub(crate) fn address(&self) -> &str {
        self.endpoint.trim_start_matches("http://")
    }

    /// Waits until the server responds.
    pub(crate) fn wait(&mut self) {
        let address = self.address().to_owned();
        for _ in 0..500 {
            // The port opens before the server responds, and connecting is cheaper than running a client.
            let listens = TcpStream::connect(&address).is_ok();
            if listens && self.answers() {
                return;
            }
            let ended = self.child.try_wait().unwrap();
            let log = || fs::read_to_string(&self.log).unwrap_or_default();
            assert!(ended.is_none(), "the server ended: {}", log());
            std::thread::sleep(Duration::from_millis(20));
        }
        panic!("no answer in 10 s: {}", fs::read_to_string(&self.log).unwrap_or_default());
    }

    /// A server that requires authentication also counts as responding.
    fn answers(&self) -> bool {
        let output = self.try_ctl(&["get", "no such key"]);
        let error = String::from_utf8_lossy(&output.stderr);
        output.status.success() || error.contains("user name is empty")
    }

    pub(crate) fn try_ctl(&self, arguments: &[&str]) -> Output {
        self.ctl_with_input(arguments, Stdio::null())
    }

    pub(crate) fn ctl_with_input(&self, arguments: &[&str], input: Stdio) -> Output {
        Command::new("etcdctl")
            .stdin(input)
            .env("ETCDCTL_API", "3")
            .args(["--endpoints", &self.endpoint, "--command-timeout", "5s", "-w", "json"])
            .args(arguments)
            .output()
            .unwrap()
    }

    pub(crate) fn ctl(&self, arguments: &[&str]) -> Value {
        let output = self.try_ctl(arguments);
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "etcdctl {arguments:?}: {error}");
        serde_json::from_slice(&output.stdout).unwrap_or(Value::Null)
    }

    /// Checks that the server is the leader in the next term and has every committed entry.
    fn compare_status(&self, case: &str) {
        let status = &self.ctl(&["endpoint", "status"])[0]["Status"];
        assert_eq!(status["leader"], status["header"]["member_id"], "{case}: it leads itself");
        for name in ["cluster_id", "member_id"] {
            assert_eq!(status["header"][name], self.booted[name], "{case}: {name}");
        }
        let state = &self.booted["wal"]["hard_state"];
        let number = |value: &Value| value.as_u64().unwrap_or_else(|| panic!("{case}: {value}"));
        assert_eq!(number(&status["raftTerm"]), number(&state["term"]) + 1, "{case}: term");
        assert!(number(&status["raftIndex"]) > number(&state["commit"]), "{case}: {status}");
    }

    /// Asks the server to end, and waits.
    pub(crate) fn stop(mut self) {
        let pid = self.child.id().to_string();
        Command::new("kill").arg(&pid).status().unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Checks that the server's keys and hash match `path`, and that its status matches its directory.
pub(crate) fn compare(case: &str, server: &Server, path: &str) {
    server.compare_status(case);
    let keys = ours(&["get", path, "--json"]);
    let mut theirs = server.ctl(&["get", "", "--from-key"]);
    let kvs = theirs["kvs"].as_array().cloned().unwrap_or_default();
    let with_value = |mut kv: Value| {
        // etcdctl leaves empty values out.
        kv.as_object_mut().unwrap().entry("value").or_insert_with(|| "".into());
        kv
    };
    theirs["kvs"] = kvs.into_iter().map(with_value).collect();
    assert!(keys["kvs"] == theirs["kvs"], "{case}: the keys differ");
    assert_eq!(keys["header"]["revision"], theirs["header"]["revision"], "{case}");
    let hash = ours(&["hashkv", path, "--json"]);
    let theirs = server.ctl(&["endpoint", "hashkv"])[0]["HashKV"].clone();
    assert_eq!(hash["hash"], theirs["hash"], "{case}");
    let compact = |hash: &Value| hash["compact_revision"].as_i64().unwrap_or(0).max(0);
    assert_eq!(compact(&hash), compact(&theirs), "{case}");
}

/// Writes through the server, stops it, and reads its directory back.
pub(crate) fn goes_on(case: &str, server: Server, data: &Path) {
    write_more(&server);
    let before = server.ctl(&["endpoint", "hashkv"])[0]["HashKV"].clone();
    server.stop();
    let path = data.to_str().unwrap();
    let after = ours(&["hashkv", path, "--json"]);
    assert_eq!(after["hash"], before["hash"], "{case}: what the server wrote is read back");
    let found = ours(&["verify", path, "--as", "3.4.23", "--json"]);
    assert_eq!(found["verdict"], "boots", "{case}: {found}");
}

/// Changes of every kind.
fn write_more(server: &Server) {
    server.ctl(&["alarm", "disarm"]);
    server.ctl(&["put", "acceptance/a", "1"]);
    server.ctl(&["put", "acceptance/a", "2"]);
    server.ctl(&["put", "acceptance/b", "3"]);
    server.ctl(&["del", "acceptance/b"]);
    let lease = server.try_ctl(&["lease", "grant", "600", "-w", "fields"]);
    assert!(lease.status.success(), "{}", String::from_utf8_lossy(&lease.stderr));
    let revision = server.ctl(&["put", "acceptance/c", "4"])["header"]["revision"].clone();
    server.try_ctl(&["compact", &revision.to_string(), "--physical"]);
    server.try_ctl(&["defrag"]);
    server.ctl(&["put", "acceptance/d", "5"]);
}

/// Returns the output of `etcdctl snapshot status` for a file.
pub(crate) fn snapshot_status(path: &str) -> Value {
    let status = Command::new("etcdctl")
        .env("ETCDCTL_API", "3")
        .args(["snapshot", "status", path, "-w", "json"])
        .output()
        .unwrap();
    assert!(status.status.success(), "{path}: {}", String::from_utf8_lossy(&status.stderr));
    serde_json::from_slice(&status.stdout).unwrap()
}

/// Restores a snapshot file with `etcdctl`.
pub(crate) fn restore(path: &str, data: &Path) {
    let restored = Command::new("etcdctl")
        .env("ETCDCTL_API", "3")
        .args(["snapshot", "restore", path, "--name", "n1"])
        .args(["--initial-cluster", "n1=http://127.0.0.1:2380"])
        .args(["--initial-advertise-peer-urls", "http://127.0.0.1:2380"])
        .args(["--data-dir", data.to_str().unwrap()])
        .output()
        .unwrap();
    assert!(restored.status.success(), "{path}: {}", String::from_utf8_lossy(&restored.stderr));
}
