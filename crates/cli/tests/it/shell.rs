//! Tests `shell`, and how `run` judges exercises.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use sim::Scenario;
use sim::link::Link;

use crate::directories::{json, quorarium};

fn exercise(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../www/scenarios/exercise/{name}.scn"))
}

fn solution(name: &str) -> String {
    let scenario = Scenario::parse(&fs::read_to_string(exercise(name)).unwrap()).unwrap();
    scenario.challenge.unwrap().shell.unwrap().solution.join("\n")
}

/// Returns the exit code, and the standard output followed by the standard error.
fn shell(arguments: &[&str], input: &[u8]) -> (Option<i32>, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorarium"));
    command
        .arg("shell")
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    // The program may exit before it has read everything.
    let _ = child.stdin.take().unwrap().write_all(input);
    let output = child.wait_with_output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn shell_runs_a_script_as_people_save_it() {
    let script = "\u{feff}# first\r\n$ etcdctl put a \\\r\n  'b c'\r\n\r\nfor n in n1 n2; do\n etcdctl --endpoints=$n:2379 get a\ndone";
    assert_eq!(shell(&[], script.as_bytes()), (Some(0), "OK\na\nb c\na\nb c\n".to_owned()));
    assert_eq!(
        shell(&[], b"ssh n1\n"),
        (Some(1), "ssh: not available here; try help\n".to_owned())
    );
    assert_eq!(shell(&[], b"exit\necho no\n"), (Some(0), String::new()));
    assert_eq!(shell(&[], b"echo a\recho b\r"), (Some(0), "a\nb\n".to_owned()));
    for script in ["if false; then\necho no\nfi", "set -e\nfalse", "exit 1", "echo $(awk 1)"] {
        let (status, text) = shell(&[], format!("{script}\necho no\n").as_bytes());
        assert!(status == Some(1) && !text.contains("no\n"), "{script}: {text}");
    }
    let long = format!("echo '{}' | wc -l", "a\n".repeat(30_000));
    assert_eq!(shell(&[], long.as_bytes()), (Some(0), "30001\n".to_owned()));
    for input in [&vec![b'x'; 1 << 20][..], b"echo \xff\n", b"echo \x1b[2J\n"] {
        assert_eq!(shell(&[], input).0, Some(2));
    }
}

#[test]
fn shell_checks_an_exercise_at_the_end_of_its_input() {
    let (status, text) = shell(&["--exercise", "slow-writes"], solution("slow-writes").as_bytes());
    assert!(status == Some(0) && text.contains("Repaired."), "{text}");
    let (status, text) =
        shell(&["--exercise", "nothing-answers"], b"etcd $N3 --force-new-cluster\n");
    assert!(
        status == Some(1)
            && text.contains("command 1: etcd $N3 --force-new-cluster\n    You forced n3"),
        "{text}"
    );
}

#[reference::test]
fn shell_rehearses_a_restore_from_real_files() {
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../www/samples.tgz");
    let mut inputs = vec![
        (samples.join("kubernetes-snapshot"), "own-snapshot"),
        (samples.join("etcd-healthy"), "own-directory"),
    ];
    for release in ["3.6.14", "3.7.1"] {
        let path = reference::data(&format!("corpus/current/{release}/data/clean.tar.gz"));
        inputs.extend(path.map(|path| (path, "own-directory")));
    }
    for (path, name) in inputs {
        let path = path.to_str().unwrap();
        let keys =
            String::from_utf8(quorarium(&["get", path, "", "--prefix", "--keys-only"]).stdout)
                .unwrap();
        let (status, text) = shell(
            &[path],
            format!("{}\netcdctl get '' --prefix --keys-only", solution(name)).as_bytes(),
        );
        assert!(status == Some(0) && keys.len() > 20 && text.contains(&keys), "{path}: {text}");
    }
}

#[reference::test]
fn shell_rehearsal_keeps_the_write_after_the_stored_commit_index() {
    let Some(path) = reference::data("corpus/current/3.6.14/data/killed.tar.gz") else { return };
    let lines = format!("{}\netcdctl get /late/last", solution("own-directory"));
    let (status, text) = shell(&[path.to_str().unwrap()], lines.as_bytes());
    assert!(status == Some(0) && text.contains("/late/last\nx\n"), "{text}");
    // Only real etcd applies that key's transaction, during replay: see docs/reference/compatibility.md.
    let path = path.to_str().unwrap();
    let keys =
        String::from_utf8(quorarium(&["get", path, "", "--prefix", "--keys-only"]).stdout).unwrap();
    let lines = format!("{}\netcdctl get '' --prefix --keys-only", solution("own-directory"));
    let (_, text) = shell(&[path], lines.as_bytes());
    assert!(text.contains(&keys.replace("/rejected\n\n", "")), "{text}");
}

#[test]
fn exercises_are_judged_by_run_with_the_lines_of_a_link() {
    let file = exercise("slow-writes");
    let file = file.to_str().unwrap();
    assert_eq!(json(&quorarium(&["run", file, "--json"]))["challenge"]["solved"], true);
    let judged = |moves: &str| {
        let scenario =
            Scenario::parse(&format!("{}{moves}\n", fs::read_to_string(file).unwrap())).unwrap();
        quorarium(&[
            "run",
            file,
            "--attempt",
            &Link::new(scenario, 0, None, String::new()).encode().unwrap(),
        ])
        .status
        .code()
    };
    assert_eq!(
        [judged("moves 'kill $P1' 'etcd $N1'"), judged("moves ps"), judged("")],
        [Some(0), Some(1), Some(1)]
    );
}
