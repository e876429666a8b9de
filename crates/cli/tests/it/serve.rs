//! Tests `quorarium serve` with etcdctl and kazoo, and replays the recordings.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};

use serde_json::Value;

use crate::real::{ours, quorarium, scratch};

/// Debian's Python, which can import Debian's kazoo.
pub(crate) fn python() -> Command {
    Command::new("/usr/bin/python3")
}

pub(crate) fn has_kazoo() -> bool {
    reference::program(
        "kazoo",
        python().args(["-c", "import kazoo; print(kazoo)"]),
        "module 'kazoo'",
    )
}

/// A cluster that runs until the test ends it.
struct Serving {
    process: Child,
    input: ChildStdin,
    output: BufReader<ChildStdout>,
    endpoints: Vec<String>,
}

impl Serving {
    fn start(recording: &Path, options: &[&str]) -> Serving {
        let mut process = Command::new(env!("CARGO_BIN_EXE_quorarium"))
            .args(["serve", "--link", "--port", "0", "--record"])
            .arg(recording)
            .args(options)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let input = process.stdin.take().unwrap();
        let mut output = BufReader::new(process.stdout.take().unwrap());
        let mut endpoints = Vec::new();
        loop {
            let mut line = String::new();
            assert_ne!(output.read_line(&mut line).unwrap(), 0, "it ended before it was ready");
            match line.trim().split(' ').nth(1) {
                Some(address) => endpoints.push(address.to_owned()),
                None => break assert_eq!(line, "ready\n"),
            }
        }
        Serving { process, input, output, endpoints }
    }

    fn port(&self) -> &str {
        self.endpoints[0].rsplit_once(':').unwrap().1
    }

    /// Sends a command with `quorarium do`.
    fn tell(&self, line: &str) -> String {
        let done = quorarium(&["do", line, "--port", self.port()]);
        assert!(done.status.success(), "{line}: {}", String::from_utf8_lossy(&done.stderr));
        String::from_utf8(done.stdout).unwrap().trim_end().to_owned()
    }

    fn etcdctl(&self, arguments: &[&str]) -> String {
        let output = Command::new("etcdctl")
            .env("ETCDCTL_API", "3")
            .args(["--endpoints", &self.endpoints.join(","), "--command-timeout=15s"])
            .args(arguments)
            .output()
            .unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "etcdctl {arguments:?}: {error}");
        String::from_utf8(output.stdout).unwrap()
    }

    fn kazoo(&self, program: &str) {
        let output = python().args(["-c", program]).args(&self.endpoints).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }

    /// Stops the cluster, checks that its recording and link are the same run, and returns the recording's report.
    fn end_and_replay(&mut self, recording: &Path) -> Value {
        let end = self.end();
        let fingerprint = end.split_once("fingerprint ").unwrap().1.lines().next().unwrap();
        let again = ours(&["run", recording.to_str().unwrap(), "--json"]);
        assert_eq!(again["fingerprint"], *fingerprint, "{end}");
        assert_eq!(again["violations"], Value::Array(Vec::new()));
        let link = end.lines().find(|line| line.starts_with("#s1=")).unwrap();
        let opened = quorarium(&["open", link]);
        assert_eq!(
            String::from_utf8(opened.stdout).unwrap(),
            std::fs::read_to_string(recording).unwrap()
        );
        again
    }

    /// Stops the cluster through standard input, and returns its final output.
    fn end(&mut self) -> String {
        self.input.write_all(b"end\n").unwrap();
        let mut rest = String::new();
        self.output.read_to_string(&mut rest).unwrap();
        assert!(self.process.wait().unwrap().success(), "{rest}");
        rest
    }
}

impl Drop for Serving {
    fn drop(&mut self) {
        // The process has already exited, unless the test failed.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn the_etcd_version_is_reported_and_recorded() {
    let recording = scratch("serve-etcd-version").join("run.scn");
    let mut serving = Serving::start(&recording, &["--nodes", "1", "--etcd-version", "3.6.14"]);
    assert!(serving.tell("endpoint status").contains(", 3.6.14, "));
    writeln!(serving.input, "end").unwrap();
    assert!(serving.process.wait().unwrap().success());
    assert!(std::fs::read_to_string(recording).unwrap().contains(" version=3.6.14"));
    let unknown = quorarium(&["serve", "--etcd-version", "3.8.0"]);
    assert_eq!(unknown.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&unknown.stderr).contains("3.7.0 to 3.7.5 are known"));
}

#[test]
#[ignore = "long tier: needs etcdctl"]
fn a_program_s_run_with_a_crash_in_the_middle_replays_event_for_event() {
    let mut etcdctl = Command::new("etcdctl");
    etcdctl.env("ETCDCTL_API", "3").arg("version");
    if !reference::program("etcdctl 3.4", &mut etcdctl, "etcdctl version: 3.4.") {
        return;
    }
    let recording = scratch("serve").join("out.scn");
    let mut serving = Serving::start(&recording, &[]);
    assert_eq!(serving.etcdctl(&["put", "greeting", "hello"]), "OK\n");
    let lease = serving.etcdctl(&["lease", "grant", "600"]);
    let lease = lease.split(' ').nth(1).unwrap();
    assert_eq!(serving.etcdctl(&["put", "held", "1", "--lease", lease]), "OK\n");
    let crashed = serving.tell("crash leader");
    assert!(crashed.starts_with("crash leader (n"), "{crashed}");
    assert_eq!(serving.etcdctl(&["get", "greeting"]), "greeting\nhello\n");
    serving.tell("restart all");
    assert_eq!(serving.etcdctl(&["endpoint", "status", "--cluster"]).lines().count(), 3);
    let kept = serving.etcdctl(&["lease", "timetolive", lease, "--keys"]);
    assert!(kept.contains("attached keys([held])"), "{kept}");
    let again = serving.end_and_replay(&recording);
    let answers = again["answers"].as_array().unwrap();
    // etcdctl retries if the leader has changed.
    let read = answers.iter().rfind(|answer| answer["command"] == "get greeting").unwrap();
    assert_eq!(read["output"], "greeting\nhello");
}

#[test]
#[ignore = "long tier: needs kazoo"]
fn kazoo_s_journeys_through_crashes_replay_event_for_event() {
    if !has_kazoo() {
        return;
    }
    let recording = scratch("serve-zookeeper").join("out.scn");
    let mut serving = Serving::start(&recording, &["--zookeeper", "--client", "worker"]);
    serving.kazoo(include_str!("kazoo_journeys.py"));
    let again = serving.end_and_replay(&recording).to_string();
    assert!(again.contains("Created /worker") && again.contains("Session expired"), "{again}");
}

#[test]
#[ignore = "long tier: needs kazoo"]
fn kazoo_s_session_outlives_the_leader_of_an_ensemble_and_the_run_replays() {
    if !has_kazoo() {
        return;
    }
    let folder = scratch("serve-ensemble");
    let (cluster, recording) = (folder.join("cluster.scn"), folder.join("out.scn"));
    let settings = "tick=200ms maxSessionTimeout=60s reconfigEnabled=true skipACL=true";
    std::fs::write(&cluster, format!("cluster zookeeper nodes=3 {settings}")).unwrap();
    let mut serving = Serving::start(&recording, &[cluster.to_str().unwrap()]);
    serving.kazoo(include_str!("kazoo_ensemble.py"));
    let again = serving.end_and_replay(&recording).to_string();
    assert!(again.contains("Created /after") && again.contains("BadVersion"), "{again}");
}
