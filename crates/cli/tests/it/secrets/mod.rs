//! Runs every command on samples with a marked Secret and password. A command must mask them, or its help must state
//! that it does not. A new command fails `secrets_coverage_includes_every_command` until it has a row here.

mod bit_flips;
mod marker;
mod modes;
mod recordings;
mod sample;
mod serve;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use rustix::process::Signal;

use self::Expected::{Masks, Shows};
use self::marker::Markers;
use self::sample::{DB, DIGEST, KEY, PASSWORD, SECRET, Sample};
use crate::directories::{quorarium, scratch};
use crate::lab::Lab;
use crate::running::{QUORARIUM, Running, write};
use crate::stand_in::{self, Etcd};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Expected {
    /// No sample's marker is in the output.
    Masks,
    /// The intact sample's marker is in the output, and the help warns of it.
    Shows,
}

/// A command line, and the options with which it also runs. `DIR` is each sample, `INTACT` the undamaged sample, `KEY`
/// the key of a Secret, `WAL` the first segment, and `OUT` a new path.
type Case = (Expected, &'static str, &'static [&'static str]);

const JSON: &[&str] = &["--json"];

const ON_ETCD: &[Case] = &[
    (Masks, "verify DIR", JSON),
    (Masks, "repair DIR --out OUT", JSON),
    (Masks, "export DIR --out OUT", &["--json --without-auth"]),
    (Masks, "inspect DIR", &["--json", "--space /", "--space= --json"]),
    (Masks, "hashkv DIR", &[]),
    (
        Masks,
        "objects DIR",
        &["--json", "-o wide", "-o yaml --show-managed-fields", "-o json", "--for-apply"],
    ),
    (Masks, "history DIR KEY", JSON),
    (Masks, "history DIR /registry/secrets/shop/raw", JSON),
    (Masks, "diff INTACT DIR --rev 5", JSON),
    (Masks, "log DIR", JSON),
    (Masks, "inspect DIR --fields member/snap/db", JSON),
    (Masks, "inspect DIR --fields WAL", JSON),
    (Shows, "inspect DIR --fields member/snap/db --show-secrets", JSON),
    (Shows, "inspect DIR --fields WAL --show-secrets", JSON),
    (Shows, "get DIR KEY", &["--raw", "-o yaml", "--hex", "-w json"]),
    (Shows, "objects DIR secret/login -o yaml", &[]),
    (Shows, "history DIR KEY", &["-o yaml", "--json --show-secrets"]),
    (Shows, "diff DIR --rev 5 --show-secrets", JSON),
    (Shows, "log DIR --show-secrets", JSON),
    (Shows, "shell DIR", &[]),
];

/// The standard input of each command.
const SHELL_LINES: &str =
    "kill $P1; wait $P1; rm -r n1.etcd; cp -a backup.etcd n1.etcd; etcd $N1 --force-new-cluster
    etcdctl get /registry/secrets --prefix";

const ON_ZOOKEEPER: &[Case] = &[
    (Masks, "verify DIR", JSON),
    (Masks, "repair DIR --out OUT", JSON),
    (Masks, "export DIR --out OUT", JSON),
    (Masks, "inspect DIR", JSON),
    (Masks, "diff INTACT DIR --at 2", JSON),
    (Masks, "tree DIR --size", JSON),
    (Shows, "tree DIR", JSON),
    (Shows, "get DIR /vault", JSON),
    (Shows, "log DIR", JSON),
];

/// Here `DIR` is a scenario file, `LINK` its link, and `PARENT` its directory.
const ON_SCENARIO: &[Case] = &[
    (Shows, "run DIR", JSON),
    (Shows, "hunt DIR --seeds 14..15", JSON),
    (Shows, "shrink DIR --runs 1", JSON),
    (Shows, "crash-test DIR --line 3 --only n1", JSON),
    (Shows, "link DIR", &[]),
    (Shows, "open LINK", &[]),
    (Masks, "reports PARENT", JSON),
    (Masks, "bugs", JSON),
    (Masks, "completions bash", &[]),
    (Masks, "man", &[]),
];

/// The commands of `secrets_reach_the_clients_and_recordings_of_servers_but_not_their_logs`.
const ON_SERVERS: [&str; 4] = ["serve", "do", "etcd", "lab"];

#[test]
fn secrets_coverage_includes_every_command() {
    let help = String::from_utf8(quorarium(&["--help"]).stdout).unwrap();
    let commands: BTreeSet<&str> = crate::unix::commands_in(&help).collect();
    let cases = [ON_ETCD, ON_ZOOKEEPER, ON_SCENARIO].concat();
    let name = |case: &Case| case.1.split(' ').next().unwrap();
    assert_eq!(commands, cases.iter().map(name).chain(ON_SERVERS).collect());
    let showing: BTreeSet<&str> =
        cases.iter().filter(|case| case.0 == Shows).map(name).chain(ON_SERVERS).collect();
    for command in commands {
        let help = String::from_utf8(quorarium(&["help", command]).stdout).unwrap().to_lowercase();
        let warns = help.split_whitespace().collect::<Vec<_>>().join(" ").contains("does not mask");
        assert_eq!(warns, showing.contains(command), "{help}");
    }
    assert!(
        String::from_utf8(quorarium(&["etcd", "--help"]).stdout).unwrap().contains("does not mask")
    );
}

/// Runs a command line. Returns its exit code, and its standard output and standard error.
fn run(line: &str, input: &Path, intact: &Path) -> (i32, Vec<u8>) {
    let out = input.with_extension("out");
    let word = |word| match word {
        "DIR" => input.into(),
        "INTACT" => intact.into(),
        "OUT" => out.clone(),
        "KEY" => KEY.into(),
        "WAL" => "member/wal/0000000000000000-0000000000000000.wal".into(),
        "PARENT" => input.parent().unwrap().into(),
        "LINK" => String::from_utf8(run("link DIR", input, intact).1).unwrap().into(),
        other => PathBuf::from(other),
    };
    let lines = input.with_extension("lines");
    fs::write(&lines, SHELL_LINES).unwrap();
    let mut command = Command::new(QUORARIUM);
    let output = command
        .args(line.split_whitespace().map(word))
        .stdin(fs::File::open(lines).unwrap())
        .output()
        .unwrap();
    if out.exists() {
        fs::remove_dir_all(out).unwrap();
    }
    (output.status.code().unwrap(), [output.stdout, output.stderr].concat())
}

/// Checks the cases on one input. On damaged input a command may fail, and its error must be masked too.
fn check(cases: &[Case], markers: &Markers, input: &Path, intact: &Path) {
    let (is_intact, name) = (input == intact, input.display());
    for (expected, command, options) in cases.iter().filter(|case| is_intact || case.0 == Masks) {
        let has_masked_form =
            *expected == Shows && cases.iter().any(|case| (case.0, case.1) == (Masks, command));
        for options in options.iter().chain((!has_masked_form).then_some(&"")) {
            let (code, output) = run(&format!("{command} {options}"), input, intact);
            let (found, text) = (markers.find(&output), String::from_utf8_lossy(&output));
            assert!(code < 2 || (code == 2 && !is_intact), "{command} {options} on {name}: {text}");
            assert_eq!(
                found.is_some(),
                *expected == Shows,
                "{command} {options} on {name}: {found:?} in {text}"
            );
        }
    }
}

fn check_samples(
    name: &str,
    cases: &[Case],
    sample: &Sample,
    damaged: &[(&str, Vec<files::DataFile>)],
) {
    let folder = scratch(name);
    let intact = &sample::write(&folder, "intact", &sample.files);
    std::thread::scope(|scope| {
        for (name, files) in damaged {
            let input = sample::write(&folder, name, files);
            scope.spawn(move || check(cases, &sample.markers, &input, intact));
        }
        check(cases, &sample.markers, intact, intact);
    });
}

fn check_etcd(release: &str) {
    let sample = Sample::etcd(release);
    let value = &sample::protobuf_secret(2);
    let damaged = [
        ("hole", sample.with_hole(".wal")),
        ("only-key", sample.overwritten(DB, value, 0, &[b'?'; 20])),
        ("other-kind", sample.overwritten(DB, value, 12, b"Zecret")),
        ("value-as-key", sample.overwritten(DB, value, -2, &[0x0a])),
        // The key's length includes the rest of the record.
        ("long-key", sample.overwritten(DB, b"/registry/secrets/shop/raw", -1, &[52])),
        ("hash-as-role", sample.overwritten(DB, b"$2a$", -2, &[0x1a])),
        ("checksum", sample.overwritten(".wal", SECRET.as_bytes(), 0, b"{")),
    ];
    check_samples(&format!("secrets-{release}"), ON_ETCD, &sample, &damaged);
}

#[test]
fn secrets_of_etcd_3_4_are_masked_or_the_help_warns() {
    check_etcd("3.4.23");
}

#[test]
#[ignore = "long tier: starts 150 processes"]
fn secrets_of_etcd_3_6_are_masked_or_the_help_warns() {
    check_etcd("3.6.14");
}

#[test]
fn secrets_of_zookeeper_are_masked_or_the_help_warns() {
    let sample = Sample::zookeeper();
    let damaged = [
        ("hole", sample.with_hole("log.")),
        ("checksum", sample.overwritten("log.", SECRET.as_bytes(), 0, b"{")),
        ("long-path", sample.overwritten("log.", b"/vault", -1, &[6 + 64])),
    ];
    check_samples("secrets-zookeeper", ON_ZOOKEEPER, &sample, &damaged);
}

#[test]
fn secrets_in_lost_entries_are_masked_and_other_values_stay() {
    let folder = scratch("secrets-lost");
    for (release, field) in [("3.4.23", "password"), ("3.5.30", "hashedPassword")] {
        let input = sample::write(&folder, release, &Sample::etcd(release).with_hole(".wal"));
        let report = String::from_utf8(run("verify DIR --json", &input, &input).1)
            .unwrap()
            .replace('\\', "");
        for entry in [
            &format!(r#"put:<key:"{KEY}" value:"(hidden)" >"#),
            r#"put:<key:"plain" value:"visible" >"#,
            &format!(r#"auth_user_add:<name:"root" {field}:"(hidden)" >"#),
            r#"simple_token:"(hidden)""#,
        ] {
            assert!(report.contains(entry), "{entry} is not in {report}");
        }
    }
}

#[test]
fn secrets_in_the_log_are_marked_as_hidden_and_other_values_stay() {
    let folder = scratch("secrets-log");
    let input = sample::write(&folder, "etcd", &Sample::etcd("3.6.14").files);
    let printed = |line| String::from_utf8(run(line, &input, &input).1).unwrap();
    for (line, parts) in [
        ("log DIR", [r#"name:"root" hashedPassword:"(hidden)""#, r#"value:"visible""#]),
        ("log DIR --json", [r#""value":"(hidden)""#, r#""value":"dmlzaWJsZQ==""#]),
        ("inspect DIR --fields WAL", ["put.value = (hidden)", "put.value = visible"]),
        ("inspect DIR --fields member/snap/db", [".value = (hidden)", ".value = visible"]),
    ] {
        let text = printed(line);
        assert!(parts.iter().all(|part| text.contains(part)), "{line}: {text}");
    }
}

#[test]
fn secrets_in_the_digest_acls_of_a_log_are_masked_until_asked() {
    let input = sample::write(&scratch("secrets-acl"), "data", &Sample::zookeeper().files);
    for line in ["log DIR", "log DIR --json"] {
        let printed = |line: &str| String::from_utf8(run(line, &input, &input).1).unwrap();
        let text = printed(line);
        assert!(text.contains("digest:root:(hidden):cdrwa"), "{text}");
        assert_eq!(Markers::new(&[DIGEST.as_bytes()]).find(text.as_bytes()), None, "{text}");
        assert!(printed(&format!("{line} --show-secrets")).contains(DIGEST));
    }
}

fn of_scenarios() -> Markers {
    Markers::new(&[SECRET.as_bytes(), PASSWORD.as_bytes()])
}

#[test]
fn secrets_in_scenarios_are_masked_or_the_help_warns() {
    let file = write(&scratch("secrets-scenario"), "failing.scn", &sample::failing_scenario());
    check(ON_SCENARIO, &of_scenarios(), file.as_ref(), file.as_ref());
}

#[test]
fn secrets_reach_the_clients_and_recordings_of_servers_but_not_their_logs() {
    let (folder, markers) = (stand_in::folder("secrets"), of_scenarios());
    let shows = |output: &[u8]| markers.find(output).is_some();
    let put = format!("put {KEY} {SECRET}");

    let mut serve = Running::serve(&folder, "--nodes 1 --record serve.scn --report report.json");
    serve.enter(&put);
    assert!(shows(&serve.run_do(&["get", KEY]).stdout));
    let ended = serve.end(Signal::INT);
    assert!(!shows(ended.output.as_bytes()), "{}", ended.output);
    assert!(!shows(ended.error.as_bytes()), "{}", ended.error);

    let mut etcd = Etcd::start(
        &folder,
        &format!("{} QUORARIUM_CONTROL=0 QUORARIUM_RECORD=etcd.scn", stand_in::FLAGS),
    );
    etcd.inject(&put);
    etcd.stop(Signal::TERM);
    assert!(!shows(format!("{:?}", etcd.log).as_bytes()), "{:?}", etcd.log);
    for (name, is_shown) in [("serve.scn", true), ("etcd.scn", true), ("report.json", false)] {
        assert_eq!(shows(&fs::read(folder.join(name)).unwrap()), is_shown, "{name}");
    }

    let lab = Lab::start_with("secrets-lab", &[folder.join("serve.scn").to_str().unwrap()]);
    let headers = format!("Host: {0}\r\nOrigin: http://{0}", lab.address);
    assert!(shows(lab.ask_with("POST /file", &headers).as_bytes()));
}
