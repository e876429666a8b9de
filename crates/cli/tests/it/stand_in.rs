//! Starts the stand-in the way test harnesses start etcd. The client is plain HTTP to the JSON gateway.

use std::fs;
use std::io::{BufRead as _, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStderr, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::directories::{quorarium, scratch};
use crate::real::{Server, has_programs, ours};
use crate::running::QUORARIUM;

/// envtest's flags, except that the stand-in picks the port.
pub(crate) const FLAGS: &str = "--data-dir=data --listen-client-urls=http://localhost:0 \
    --advertise-client-urls=http://localhost:7 --listen-peer-urls=http://localhost:0 --unsafe-no-fsync=true";

/// Returns a new folder with a link named `etcd`.
pub(crate) fn folder(name: &str) -> PathBuf {
    let folder = scratch(&format!("stand-in-{name}"));
    std::os::unix::fs::symlink(QUORARIUM, folder.join("etcd")).unwrap();
    folder
}

/// Builds a command from flags and `NAME=VALUE` variables.
pub(crate) fn command(folder: &Path, words: &str) -> Command {
    let mut command = Command::new(folder.join("etcd"));
    // The stand-in would warn about the variables of the test suite.
    for (name, _) in std::env::vars_os() {
        if name.to_string_lossy().starts_with("QUORARIUM_") {
            command.env_remove(name);
        }
    }
    for word in words.split_whitespace() {
        match word.split_once('=').filter(|_| word.starts_with(char::is_uppercase)) {
            Some((name, value)) => command.env(name, value),
            None => command.arg(word),
        };
    }
    command.current_dir(folder).stdin(Stdio::null());
    command
}

/// Returns the exit code and the output of a command that does not start a server.
pub(crate) fn outcome(folder: &Path, words: &str) -> (i32, String) {
    let output = command(folder, words).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    (output.status.code().unwrap(), text)
}

pub(crate) struct Etcd {
    process: Child,
    stderr: BufReader<ChildStderr>,
    pub(crate) log: Vec<Value>,
}

impl Etcd {
    /// Starts the stand-in and waits for the ready line.
    pub(crate) fn start(folder: &Path, words: &str) -> Etcd {
        Etcd::spawn(&mut command(folder, words))
    }

    fn launch(command: &mut Command) -> Etcd {
        let mut process = command.stderr(Stdio::piped()).spawn().unwrap();
        let stderr = BufReader::new(process.stderr.take().unwrap());
        Etcd { process, stderr, log: Vec::new() }
    }

    pub(crate) fn spawn(command: &mut Command) -> Etcd {
        let mut etcd = Etcd::launch(command);
        while etcd.log.last().is_none_or(|line| line["msg"] != "ready to serve client requests") {
            assert!(etcd.read_line(), "it exited: {:?}", etcd.log);
        }
        etcd
    }

    fn read_line(&mut self) -> bool {
        let mut line = String::new();
        if self.stderr.read_line(&mut line).unwrap() == 0 {
            return false;
        }
        self.log.push(serde_json::from_str(&line).unwrap_or_else(|_| json!({ "msg": line })));
        true
    }

    /// Returns a field of the first log line with this message.
    pub(crate) fn logged(&self, message: &str, field: &str) -> &str {
        let line = self.log.iter().find(|line| line["msg"].as_str().unwrap().starts_with(message));
        line.unwrap_or_else(|| panic!("{:?}", self.log))[field].as_str().unwrap()
    }

    /// Returns the first address that serves clients.
    pub(crate) fn address(&self) -> &str {
        self.logged("serving client traffic", "address")
    }

    pub(crate) fn post(&self, path: &str, body: &Value) -> Value {
        post(TcpStream::connect(self.address()).unwrap(), path, body)
    }

    pub(crate) fn put(&self, key: &str) -> Value {
        let reply = self.post("kv/put", &json!({ "key": BASE64_STANDARD.encode(key) }));
        assert!(reply["header"].is_object(), "{reply}");
        reply
    }

    pub(crate) fn keys(&self) -> Vec<String> {
        let reply = self.post("kv/range", &json!({ "key": "AA==", "range_end": "AA==" }));
        let key = |pair: &Value| BASE64_STANDARD.decode(pair["key"].as_str().unwrap()).unwrap();
        let pairs = reply["kvs"].as_array().into_iter().flatten();
        pairs.map(|pair| String::from_utf8(key(pair)).unwrap()).collect()
    }

    /// Keeps the process from running for a while, as a busy host does.
    pub(crate) fn suspend(&self, duration: Duration) {
        let pid = Pid::from_child(&self.process);
        kill_process(pid, Signal::STOP).unwrap();
        std::thread::sleep(duration);
        kill_process(pid, Signal::CONT).unwrap();
    }

    /// Runs `quorarium do`.
    pub(crate) fn try_inject(&self, line: &str) -> std::process::Output {
        let port = self.logged("serving the control port", "address").rsplit(':').next().unwrap();
        let mut command = Command::new(QUORARIUM);
        command.args(["do", line]).env("QUORARIUM_CONTROL", port).output().unwrap()
    }

    /// Runs `quorarium do`, which must succeed.
    pub(crate) fn inject(&self, line: &str) -> String {
        let output = self.try_inject(line);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Asserts that the recording of a stopped stand-in replays with the fingerprint in its log.
    pub(crate) fn assert_replays(&self, folder: &Path) {
        let path = folder.join(self.logged("recorded the run", "path"));
        let replay = ours(&["run", "--json", path.to_str().unwrap()]);
        assert_eq!(replay["fingerprint"], self.logged("recorded the run", "fingerprint"));
    }

    /// Makes writes beyond a file offset fail from now on, as on a full disk.
    #[cfg(target_os = "linux")]
    pub(crate) fn limit_file_size(&self, kib: u64) {
        use rustix::process::{Resource, Rlimit, prlimit};
        let limit = Rlimit { current: Some(kib << 10), maximum: Some(kib << 10) };
        prlimit(Some(Pid::from_child(&self.process)), Resource::Fsize, limit).unwrap();
    }

    pub(crate) fn stop(&mut self, signal: Signal) -> ExitStatus {
        kill_process(Pid::from_child(&self.process), signal).unwrap();
        self.wait()
    }

    pub(crate) fn wait(&mut self) -> ExitStatus {
        while self.read_line() {}
        self.process.wait().unwrap()
    }
}

impl Drop for Etcd {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn post(stream: impl Read + Write, path: &str, body: &Value) -> Value {
    try_post(stream, path, body).unwrap()
}

/// Returns `None` if the connection breaks.
pub(crate) fn try_post(mut stream: impl Read + Write, path: &str, body: &Value) -> Option<Value> {
    let body = body.to_string();
    let head = format!("Host: localhost\r\nConnection: close\r\nContent-Length: {}", body.len());
    write!(stream, "POST /v3/{path} HTTP/1.1\r\n{head}\r\n\r\n{body}").ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    serde_json::from_str(response.split_once("\r\n\r\n")?.1).ok()
}

pub(crate) fn assert_verified(folder: &Path) {
    let output = quorarium(&["verify", folder.join("data").to_str().unwrap()]);
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn version_help_and_errors_have_the_form_and_exit_codes_of_etcd() {
    let folder = folder("usage");
    let (code, version) = outcome(&folder, "--version QUORARIUM_ETCD_VERSION=3.4.23");
    assert!(code == 0 && version.starts_with("etcd Version: 3.4.23\n"), "{version}");
    if cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        assert!(version.ends_with("\nGo OS/Arch: linux/amd64\n"), "{version}");
    }
    let (code, help) = outcome(&folder, "--help");
    assert!(code == 0 && help.contains("\n  --unsafe-no-fsync "), "{help}");
    assert_eq!(quorarium(&["etcd", "--help"]).stdout, help.as_bytes());
    for (words, expected, message) in [
        ("--bogus", 2, "flag provided but not defined: -bogus"),
        ("-wal-dir a", 1, "--wal-dir is refused: "),
        ("--name a ETCD_NAME=b", 1, "conflicting environment variable ETCD_NAME"),
        ("QUORARIUM_NODES=0", 1, "QUORARIUM_NODES: "),
        ("QUORARIUM_SCENE=nonsense", 1, "QUORARIUM_SCENE=nonsense: "),
        ("QUORARIUM_ETCD_VERSION=2.0.0", 1, "unknown version"),
    ] {
        let (code, text) = outcome(&folder, &format!("{FLAGS} {words}"));
        assert!(code == expected && text.contains(message), "{words}: {code} {text}");
    }
}

#[test]
fn data_is_kept_by_a_clean_stop_and_by_sigkill() {
    let folder = folder("restart");
    let mut etcd = Etcd::start(&folder, FLAGS);
    let first = etcd.put("kept")["header"].clone();
    assert_eq!(etcd.stop(Signal::TERM).signal(), Some(Signal::TERM.as_raw()), "{:?}", etcd.log);
    assert_verified(&folder);

    let mut etcd = Etcd::start(&folder, &format!("{FLAGS} QUORARIUM_RECORD=run.scn"));
    let second = etcd.put("killed")["header"].clone();
    assert_eq!((&second["member_id"], &second["revision"]), (&first["member_id"], &json!("3")));
    assert_eq!(etcd.logged("not recording", "level"), "warn");
    etcd.stop(Signal::KILL);

    // A stop of an earlier release that was interrupted between its two renames.
    let data = folder.join("data");
    fs::create_dir_all(data.join("quorarium-old")).unwrap();
    fs::create_dir_all(data.join("quorarium-new")).unwrap();
    fs::rename(data.join("member"), data.join("quorarium-new/member")).unwrap();
    let mut etcd = Etcd::start(&folder, FLAGS);
    assert_eq!(etcd.keys(), ["kept", "killed"]);
    etcd.stop(Signal::TERM);
    assert_eq!(fs::read_dir(&data).unwrap().count(), 1, "only `member` is left");
}

#[test]
fn the_member_list_has_the_name_and_urls_of_the_flags() {
    let flags = "-name a -initial-advertise-peer-urls http://a:1 -initial-cluster a=http://a:1";
    let etcd = Etcd::start(&folder("members"), &format!("{FLAGS} {flags} QUORARIUM_NODES=3"));
    let list = etcd.post("cluster/member/list", &json!({}));
    let members = list["members"].as_array().unwrap();
    assert!(members.iter().all(|one| one["clientURLs"] == json!(["http://localhost:7"])), "{list}");
    let own = members.iter().find(|one| one["name"] == "a").unwrap();
    assert_eq!((members.len(), &own["peerURLs"]), (3, &json!(["http://a:1"])));
}

#[test]
fn a_unix_socket_serves_clients_and_is_replaced_after_a_kill() {
    // The path of a socket is limited to about 100 bytes.
    let socket = std::env::temp_dir().join(format!("quorarium-{}.sock", std::process::id()));
    let flags = format!(
        "--data-dir data --listen-client-urls unix://{} --advertise-client-urls http://127.0.0.111:0 \
         --listen-peer-urls http://127.0.0.1:0 --quota-backend-bytes 8589934592",
        socket.display()
    );
    let folder = folder("unix");
    Etcd::start(&folder, &flags).stop(Signal::KILL);
    let mut etcd = Etcd::start(&folder, &flags);
    let reply = post(UnixStream::connect(&socket).unwrap(), "kv/put", &json!({ "key": "YQ==" }));
    assert_eq!(reply["header"]["revision"], "2");
    let (code, error) = outcome(&folder, &format!("{flags} --data-dir other"));
    assert!(code == 1 && error.contains("cannot listen on"), "{error}");
    etcd.stop(Signal::TERM);
    assert!(!socket.exists());
}

#[test]
fn one_url_survives_a_leader_change_and_the_recording_replays() {
    let folder = folder("three");
    let flags = format!("{FLAGS} --heartbeat-interval 10 --election-timeout 100 QUORARIUM_NODES=3");
    let mut etcd =
        Etcd::start(&folder, &format!("{flags} QUORARIUM_CONTROL=0 QUORARIUM_RECORD=runs/"));
    let servers = ["a", "b", "c"].map(|key| etcd.put(key)["header"]["member_id"].clone());
    assert!(servers[0] != servers[1] && servers[1] != servers[2], "{servers:?}");
    etcd.inject("stop leader");
    for key in ["d", "e", "f"] {
        etcd.put(key);
    }
    etcd.stop(Signal::TERM);
    etcd.assert_replays(&folder);
    assert_verified(&folder);

    let backup = folder.join("data/member/snap/db.bak");
    fs::write(&backup, "not etcd's").unwrap();
    let mut etcd = Etcd::start(&folder, &flags);
    for _ in 0..3 {
        assert_eq!(etcd.keys(), ["a", "b", "c", "d", "e", "f"]);
    }
    assert_eq!(
        etcd.post("cluster/member/list", &json!({}))["members"].as_array().unwrap().len(),
        3
    );
    etcd.post("auth/user/add", &json!({ "name": "root", "password": "x" }));
    etcd.post("auth/user/grant", &json!({ "user": "root", "role": "root" }));
    etcd.post("auth/enable", &json!({}));
    etcd.stop(Signal::TERM);
    assert_eq!(fs::read_to_string(backup).unwrap(), "not etcd's");
    let (code, error) = outcome(&folder, &flags);
    assert!(code == 1 && error.contains("authentication is enabled"), "{error}");
}

#[test]
fn one_variable_runs_a_scene_and_its_report_is_written_next_to_the_recording() {
    let folder = folder("scene");
    let mut command = command(
        &folder,
        &format!("{FLAGS} --heartbeat-interval 10 --election-timeout 100 QUORARIUM_RECORD=run.scn"),
    );
    let mut etcd = Etcd::spawn(command.env("QUORARIUM_SCENE", "leader-change for=100ms"));
    let deadline = Instant::now() + Duration::from_secs(20);
    while !fs::read_to_string(folder.join("run.scn")).unwrap().contains(" restart n") {
        assert!(Instant::now() < deadline, "the leader was not restarted");
        let stream = TcpStream::connect(etcd.address()).unwrap();
        // A write to the stopping leader may fail.
        try_post(stream, "kv/put", &json!({ "key": "YQ==" }));
    }
    assert_ne!(etcd.put("after")["header"]["raft_term"], "2");
    etcd.stop(Signal::TERM);
    let report: Value =
        serde_json::from_slice(&fs::read(folder.join("run.scn.json")).unwrap()).unwrap();
    assert!(report.to_string().contains("leader-change"), "{report}");
    assert!(etcd.logged("scene report", "report").starts_with("leader-change"));
}

#[test]
fn a_scenario_file_injects_its_faults_and_the_log_also_goes_to_a_file() {
    let folder = folder("scenario");
    fs::write(folder.join("faults.scn"), "cluster etcd nodes=3 version=3.5.33\n1ms kill n3\n")
        .unwrap();
    let flags = format!("{FLAGS} QUORARIUM_SCENARIO=faults.scn");
    let mut etcd = Etcd::start(&folder, &format!("{flags} --log-outputs stderr,etcd.log"));
    assert_eq!(etcd.post("maintenance/status", &json!({}))["version"], "3.5.33");
    let servers = ["a", "b", "c"].map(|key| etcd.put(key)["header"]["member_id"].clone());
    assert!(servers[0] != servers[1] && servers[0] == servers[2], "only two are up: {servers:?}");
    etcd.stop(Signal::TERM);
    assert!(fs::read_to_string(folder.join("etcd.log")).unwrap().contains("closed etcd server"));
    let (code, error) = outcome(&folder, &format!("{flags} QUORARIUM_NODES=5"));
    assert!(code == 1 && error.contains("conflicts with QUORARIUM_SCENARIO"), "{error}");
}

#[test]
fn the_log_level_selects_the_lines_and_sigint_stops_the_server_cleanly() {
    let folder = folder("level");
    // These levels have no ready line and no address, so the test waits for a socket.
    let socket = std::env::temp_dir().join(format!("quorarium-level-{}.sock", std::process::id()));
    let flags = format!("{FLAGS} --listen-client-urls unix://{} --enable-v2", socket.display());
    for (level, expected) in [("warn", &["warn"][..]), ("ERROR", &[])] {
        let mut etcd = Etcd::launch(&mut command(&folder, &format!("{flags} --log-level {level}")));
        let deadline = Instant::now() + Duration::from_secs(20);
        let stream = loop {
            match UnixStream::connect(&socket) {
                Ok(stream) => break stream,
                Err(error) => assert!(Instant::now() < deadline, "{error}"),
            }
            std::thread::sleep(Duration::from_millis(5));
        };
        post(stream, "kv/put", &json!({ "key": BASE64_STANDARD.encode(level) }));
        assert_eq!(etcd.stop(Signal::INT).signal(), Some(Signal::INT.as_raw()));
        assert_eq!(etcd.log.iter().map(|line| &line["level"]).collect::<Vec<_>>(), expected);
    }
    assert_eq!(Etcd::start(&folder, FLAGS).keys(), ["ERROR", "warn"]);
    let (code, error) = outcome(&folder, &format!("{FLAGS} --log-level loud"));
    assert!(code == 1 && error.contains("--log-level loud: expected debug"), "{error}");
}

#[test]
fn http_requests_must_name_an_advertised_host_or_one_in_the_whitelist() {
    let flags = "--advertise-client-urls http://etcd.test:7 --host-whitelist a.test,b.test";
    let mut etcd = Etcd::start(&folder("hosts"), &format!("{FLAGS} {flags}"));
    for (host, expected) in [("etcd.test:7", "200"), ("b.test", "200"), ("c.test", "403")] {
        let mut stream = TcpStream::connect(etcd.address()).unwrap();
        write!(stream, "GET /version HTTP/1.0\r\nHost: {host}\r\n\r\n").unwrap();
        let response = std::io::read_to_string(stream).unwrap();
        assert_eq!(response.split(' ').nth(1), Some(expected), "{host}");
    }
    etcd.stop(Signal::TERM);
    let warning = "rejected a request for host c.test; allow it with `--host-whitelist NAME`";
    assert_eq!(etcd.logged(warning, "level"), "warn");
}

#[test]
fn instances_share_flags_but_not_a_data_directory() {
    let folder = folder("several");
    let (mut one, other) =
        (Etcd::start(&folder, FLAGS), Etcd::start(&folder, &format!("{FLAGS} --data-dir other")));
    one.put("a");
    assert_eq!(other.keys(), [""; 0]);
    let (code, error) = outcome(&folder, FLAGS);
    assert!(code == 1 && error.contains("another server is using the directory"), "{error}");
    fs::remove_dir_all(folder.join("data")).unwrap();
    assert_eq!(one.stop(Signal::TERM).signal(), Some(Signal::TERM.as_raw()), "{:?}", one.log);
    assert!(!folder.join("data").exists(), "a deleted directory stays deleted");
}

#[test]
fn a_directory_that_etcd_would_not_serve_is_left_unchanged() {
    let folder = folder("refused");
    fs::write(folder.join("three.scn"), "cluster etcd nodes=3 segment=64KiB\n2s put a 1\n")
        .unwrap();
    let mut export = Command::new(QUORARIUM);
    export.args(["run", "three.scn", "--export-node", "n2", "--out", "data"]).current_dir(&folder);
    assert!(export.output().unwrap().status.success());
    let wal = folder.join("data/member/wal/0000000000000000-0000000000000000.wal");
    let intact = fs::read(&wal).unwrap();
    let (code, error) = outcome(&folder, FLAGS);
    assert!(code == 1 && error.contains("a cluster of 3 members"), "{error}");

    let mut damaged = intact.clone();
    damaged[200] ^= 1;
    fs::write(&wal, &damaged).unwrap();
    let (code, error) = outcome(&folder, FLAGS);
    assert!(code == 1 && error.contains("n1 exited: "), "{error}");
    assert!(fs::read(&wal).unwrap() == damaged);

    fs::write(&wal, intact).unwrap();
    let etcd = Etcd::start(&folder, &format!("{FLAGS} --force-new-cluster"));
    etcd.put("b");
    assert_eq!(etcd.keys(), ["a", "b"]);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_real_etcd_and_the_stand_in_continue_each_other_s_data() {
    if !has_programs() {
        return;
    }
    for nodes in [1, 3] {
        let folder = folder(&format!("real-{nodes}"));
        let flags = format!("{FLAGS} QUORARIUM_ETCD_VERSION=3.4.23 QUORARIUM_NODES={nodes}");
        let mut expected = Vec::new();
        for round in ["1", "2"] {
            let mut etcd = Etcd::start(&folder, &flags);
            assert_eq!(etcd.keys(), expected);
            expected.extend([format!("{round}a"), format!("{round}b")]);
            etcd.put(&format!("{round}a"));
            etcd.stop(Signal::TERM);
            let real = Server::start(&folder.join("data"));
            let reply = real.ctl(&["put", &format!("{round}b"), "real"]);
            assert_eq!(reply["header"]["revision"], expected.len() + 1);
            assert_eq!(real.ctl(&["get", "", "--prefix"])["count"], expected.len());
            real.stop();
        }
    }
}

#[test]
#[ignore = "long tier: needs pifpaf"]
fn pifpaf_runs_a_client_through_a_leader_change() {
    if !has_programs()
        || !reference::program("pifpaf", Command::new("pifpaf").arg("--help"), "Usage: pifpaf")
    {
        return;
    }
    let folder = folder("pifpaf");
    let path = format!("{}:{}", folder.display(), std::env::var("PATH").unwrap());
    let port = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let script = "export ETCDCTL_ENDPOINTS=localhost:$PIFPAF_ETCD_PORT; etcdctl put a before && \
        until grep -q ' restart n' run.scn; do sleep 0.1; done && etcdctl get a --print-value-only";
    let mut pifpaf = Command::new("pifpaf");
    pifpaf.args([
        "run",
        "etcd",
        "--port",
        &port.to_string(),
        "--",
        "timeout",
        "30",
        "sh",
        "-c",
        script,
    ]);
    pifpaf.env("PATH", path).env("ETCDCTL_API", "3").current_dir(&folder);
    pifpaf
        .env("QUORARIUM_SCENE", "leader-change after=3s")
        .env("QUORARIUM_RECORD", folder.join("run.scn"));
    let output = pifpaf.output().unwrap();
    assert!(output.status.success() && output.stdout == b"OK\nbefore\n", "{output:?}");
    let replay = ours(&["run", "--json", folder.join("run.scn").to_str().unwrap()]);
    assert!(replay["fingerprint"].is_string() && folder.join("run.scn.json").is_file(), "{replay}");
}
