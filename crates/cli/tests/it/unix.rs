//! Tests Unix conventions: unchanged arguments, exit codes, terminal-safe output and help.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd::proto::rpc::PutRequest;
use prost::Message as _;
use rustix::process::Signal;

use crate::directories::refusal;
use crate::real::{ours, quorarium, scratch};
use crate::running::{QUORARIUM, Running, write};
use crate::serve::python;

/// An escape sequence in its 7-bit and 8-bit forms, a bidirectional override, and a forged line.
const HOSTILE: &str = "x\x1b[2J\u{9b}1m\u{202e}\r\nFORGED";

fn text(output: &Output) -> String {
    String::from_utf8([&output.stdout[..], &output.stderr].concat()).unwrap()
}

/// Unpacks the sample directories of the web app.
fn samples(name: &str) -> PathBuf {
    let folder = scratch(name);
    let archive = &include_bytes!("../../../../www/samples.tgz")[..];
    tar::Archive::new(flate2::read::GzDecoder::new(archive)).unpack(&folder).unwrap();
    folder
}

fn run_in(folder: &Path, line: &str, stdout: impl Into<Stdio>) -> Output {
    let mut command = Command::new(QUORARIUM);
    command.args(line.split(' ')).current_dir(folder).stdout(stdout).output().unwrap()
}

fn closed_pipe() -> std::io::PipeWriter {
    std::io::pipe().unwrap().1
}

/// Returns a line of a scenario that puts any bytes.
fn put(key: &[u8], value: &[u8]) -> String {
    let put = PutRequest {
        key: key.to_vec().into(),
        value: value.to_vec().into(),
        ..PutRequest::default()
    };
    format!("call KV/Put {}", STANDARD.encode(put.encode_to_vec()))
}

#[test]
fn do_passes_several_arguments_unchanged_and_one_argument_as_a_line() {
    let mut running = Running::serve(&scratch("do-words"), "--nodes 3 --speed 10");
    let printed = |words: &[&str]| text(&running.run_do(words));
    for value in [
        r#"{"a":"b"}"#,
        r"C:\temp",
        "a # b",
        "#",
        " it's ",
        "",
        "$x `y` !^",
        "名\u{3000}",
        "--port=1",
    ] {
        assert_eq!(printed(&["put", "--", "k", value]), "OK\n", "{value}");
        assert_eq!(printed(&["get", "k", "--print-value-only"]), format!("{value}\n"));
    }
    assert_eq!(printed(&["put k 'one line' # comment"]), "OK\n");
    assert_eq!(printed(&["txn", "then", "get k"]), "SUCCESS\n\nk\none line\n");
    assert_eq!(printed(&["partition", "n1", "|", "n2", "n3"]), "partition n1 | n2 n3\n");
    assert_eq!(running.run_do(&["put", "k", "a\nb"]).status.code(), Some(1));
    assert_eq!(running.end(Signal::TERM).code, Some(0));
}

#[test]
fn a_closed_pipe_keeps_the_exit_code_and_a_full_disk_is_an_error() {
    let folder = samples("exit-codes");
    write(&folder, "fails.scn", "cluster etcd nodes=1\n2s end\nexpect value a 1");
    for (line, code) in [
        ("run fails.scn", 1),
        ("run fails.scn --json", 1),
        ("hunt fails.scn --seeds 0..2", 1),
        ("verify etcd-flipped", 1),
        ("diff zookeeper-healthy --at 1", 1),
        ("verify zookeeper-healthy", 0),
        ("log etcd-healthy", 0),
        ("get etcd-healthy", 0),
        ("tree zookeeper-healthy", 0),
        ("--help", 0),
        ("--version", 0),
        ("completions zsh", 0),
        ("man", 0),
    ] {
        let closed = run_in(&folder, line, closed_pipe());
        assert_eq!((closed.status.code(), text(&closed).as_str()), (Some(code), ""), "{line}");
        if cfg!(target_os = "linux") {
            let error = refusal(&run_in(&folder, line, File::create("/dev/full").unwrap()));
            assert!(error.contains("standard output: No space left"), "{line}: {error}");
        }
    }
    let endless = run_in(&folder, "hunt fails.scn --seeds 0..1000000000", closed_pipe());
    assert_eq!(endless.status.code(), Some(1), "it stops once the exit code is known");
    let unheard = Command::new(QUORARIUM).args(["run", "missing"]).stderr(closed_pipe()).status();
    assert_eq!(unheard.unwrap().code(), Some(2));
}

fn assert_harmless(folder: &Path, line: &str) {
    let printed = text(&run_in(folder, line, Stdio::piped()));
    assert!(printed.contains("FORGED"), "{line} does not show the data: {printed}");
    assert!(!printed.contains(['\x1b', '\u{9b}', '\u{202e}', '\r']), "{line}: {printed:?}");
    assert!(!printed.lines().any(|line| line.starts_with("FORGED")), "{line}: {printed}");
}

#[test]
fn keys_and_values_are_escaped_except_where_a_pipe_gets_exact_bytes() {
    let folder = scratch("escapes-keys");
    let put = put(HOSTILE.as_bytes(), HOSTILE.as_bytes());
    let lines = format!("1s watch x --prefix\n2s {put}\n3s get x --prefix\n3s note a\u{202e}b");
    write(&folder, "a.scn", &format!("cluster etcd nodes=1\n{lines}\n4s end"));
    for line in [
        "run a.scn --export-node n1 --out n1",
        "run a.scn --json",
        "log n1",
        "log n1 --json",
        "inspect n1 --space x",
        "inspect n1 --fields member/wal/0000000000000000-0000000000000000.wal",
        "get n1 -w fields",
    ] {
        assert_harmless(&folder, line);
    }
    let exact = run_in(&folder, "get n1 --print-value-only", Stdio::piped());
    assert_eq!(text(&exact), format!("{HOSTILE}\n"));
    let answers =
        ours(&["run", folder.join("a.scn").to_str().unwrap(), "--json"])["answers"].take();
    assert_eq!(answers[1]["output"], format!("{HOSTILE}\n{HOSTILE}"));
}

#[test]
fn file_names_and_arguments_are_escaped() {
    let folder = samples("escapes-names");
    write(&folder, HOSTILE, "cluster etcd nodes=1\n1s end");
    write(&folder, &format!("etcd-healthy/member/wal/{HOSTILE}.wal"), "x");
    // With only its first snapshot, this directory ends at an earlier transaction, and `diff` names it.
    fs::remove_file(folder.join("zookeeper-torn/version-2/log.1")).unwrap();
    fs::rename(folder.join("zookeeper-torn"), folder.join(format!("z{HOSTILE}"))).unwrap();
    for line in [
        "inspect etcd-healthy",
        "verify etcd-healthy",
        "inspect .",
        &format!("run {HOSTILE}"),
        &format!("run missing-{HOSTILE}"),
        &format!("diff zookeeper-healthy z{HOSTILE}"),
        &format!("get zookeeper-healthy /{HOSTILE}"),
        &format!("run --{HOSTILE}"),
    ] {
        assert_harmless(&folder, line);
    }
}

#[test]
fn a_transcript_shortens_binary_values_and_keeps_text() {
    let (binary, long) = (b"\xff\n\x00".repeat(5_000), "t".repeat(1_000));
    let lines = format!("1s watch b\n2s {}\n2s put c {long}\n3s get b d", put(b"b", &binary));
    let path = write(&scratch("binary"), "a.scn", &format!("cluster etcd nodes=1\n{lines}"));
    let printed = text(&quorarium(&["run", &path]));
    assert_eq!(printed.matches('…').count(), 3, "request, event and answer: {printed}");
    assert!(printed.contains(&format!("…\n            c\n            {long}\n")), "{printed}");
    assert!(printed.len() < 5_000, "{printed}");
}

/// Returns the commands that `--help` lists.
pub(crate) fn commands_in(help: &str) -> impl Iterator<Item = &str> {
    let names = help.lines().filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    names.filter(|name| name.starts_with(char::is_alphabetic))
}

#[test]
fn help_explains_the_commands_of_scenarios() {
    assert!(text(&quorarium(&["help", "crash"])).starts_with("crash "));
    assert!(text(&quorarium(&["help", "disk", "full"])).starts_with("disk full "));
    assert!(text(&quorarium(&["help", "scenario"])).contains("\n  crash "));
    assert!(text(&quorarium(&["help", "get"])).contains("Usage: quorarium get"));
    assert!(refusal(&quorarium(&["help", "nothing"])).contains("'nothing'"));
}

#[test]
fn missing_scenario_files_that_are_names_or_links_get_a_remedy() {
    for (words, remedy) in [
        (["run", "compaction"], "www/scenarios"),
        (["crash-test", "http://127.0.0.1:8080/#s1=abc"], "quorarium open LINK"),
        (["run", "missing.scn"], "No such file"),
    ] {
        let error = refusal(&quorarium(&words));
        assert!(error.contains(remedy), "{error}");
    }
}

#[test]
fn help_the_manual_and_completions_cover_every_command() {
    let help = text(&quorarium(&["help"]));
    let alone = quorarium(&[]);
    assert_eq!((alone.status.code(), text(&alone)), (Some(2), help.clone()));
    assert!(help.lines().all(|line| line.chars().count() <= 100), "{help}");
    let names: Vec<&str> = commands_in(&help).collect();
    assert!(names.len() >= 20, "{help}");
    let (manual, fish) = (text(&quorarium(&["man"])), text(&quorarium(&["completions", "fish"])));
    assert!(manual.contains(r"\-\-record") && fish.contains("-l record"));
    for name in names {
        let own = text(&quorarium(&["help", name]));
        assert!(own.contains(&format!("Usage: quorarium {name}")), "{own}");
        assert!(own.lines().all(|line| line.chars().count() <= 100), "{own}");
        assert!(manual.contains(&format!("\n.SS {name}\n")), "{name}");
        assert!(fish.contains(&format!("-a \"{name}\"")), "{name}");
    }
}

#[test]
fn a_usage_mistake_points_to_the_help_of_its_command() {
    for (words, expected) in [
        (&["serve", "--recrod"][..], "'--record'; see quorarium serve --help\n"),
        (&["run"], "<FILE.scn>; see quorarium run --help\n"),
        (&["sevre"], "'serve'; see quorarium --help\n"),
    ] {
        let error = refusal(&quorarium(words));
        assert!(error.ends_with(expected), "{error}");
    }
}

#[test]
#[ignore = "long tier: needs bash and Python"]
fn serve_works_as_a_job_of_an_interactive_shell() {
    if !reference::program("bash", Command::new("bash").arg("--version"), "GNU bash")
        || !reference::program("Python 3", python().arg("--version"), "Python 3")
    {
        return;
    }
    let mut script = python();
    script.args(["-c", include_str!("job_control.py"), QUORARIUM]).current_dir(scratch("jobs"));
    let output = script.output().unwrap();
    assert!(output.status.success(), "{}", text(&output));
}
