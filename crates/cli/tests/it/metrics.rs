//! Tests the sizes that `run` reports: its last lines, its JSON, `--metrics` and the counters of a trace.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use serde_json::{Value, json};
use sim::Scenario;
use sim::link::Link;

use crate::directories::{refusal, scratch};

/// n2 misses the last writes, and is down at the end.
const CRASH: &str = "cluster etcd nodes=3 seed=1\n2s load put key=k value=1KB rate=50/s count=100 on=leader\n\
                     3s crash n2\n8s end\n";

/// Runs `quorarium run` in a folder, whose `run.scn` is the scenario.
fn run(folder: &Path, scenario: &str, arguments: &str) -> Output {
    fs::write(folder.join("run.scn"), scenario).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorarium"));
    command.current_dir(folder).arg("run").args(arguments.split(' ')).output().unwrap()
}

fn report(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap()
}

/// Returns the lines from the heading of the sizes on, with single spaces.
fn last_lines(output: &Output) -> Vec<String> {
    let text = str::from_utf8(&output.stdout).unwrap();
    let lines = text.lines().skip_while(|line| !line.starts_with("  sizes"));
    lines.map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

/// Returns a server's values in a column of `sizes.csv`.
fn column(folder: &Path, node: &str, name: &str) -> Vec<Option<u64>> {
    let text = fs::read_to_string(folder.join("sizes.csv")).unwrap();
    let rows: Vec<Vec<&str>> = text.lines().map(|line| line.split(',').collect()).collect();
    let at = rows[0].iter().position(|column| *column == name).unwrap();
    let value = |row: &Vec<&str>| (!row[at].is_empty()).then(|| row[at].parse().unwrap());
    rows.iter().filter(|row| row[1] == node).map(value).collect()
}

#[test]
fn the_table_the_counters_and_the_json_agree() {
    let zookeeper = "cluster zookeeper nodes=3 snapCount=40\n2s load put key=/k{0..9} rate=50/s count=100\n\
                     3s crash n2\n8s end\n";
    for (scenario, columns) in [(CRASH, 10), (zookeeper, 8)] {
        let folder = scratch("metrics-agree");
        let options = "run.scn --json --metrics sizes.csv --trace trace.json --trace-form perfetto";
        let report = report(&run(&folder, scenario, options));
        let counters = counters(&folder.join("trace.json"));
        assert_eq!(counters.len(), 3 * columns);
        for ((process, name), values) in counters {
            let node = format!("n{process}");
            let server = &report["sizes"][process - 1];
            let column = column(&folder, &node, &name);
            assert_eq!(server["node"], node);
            assert_eq!(server["highest"][&name], json!(column.iter().max()), "{node} {name}");
            assert_eq!(server["highest"][&name], json!(values.iter().max()), "{node} {name}");
            let last = column[column.len() - 1];
            assert_eq!(last.is_none(), node == "n2");
            assert_eq!(server["last"][&name], json!(last), "{node} {name}");
            assert_eq!(values.last(), Some(&last.unwrap_or(0)), "{node} {name}");
        }
    }
}

/// Returns the values of each process's counters.
fn counters(path: &Path) -> BTreeMap<(usize, String), Vec<u64>> {
    let trace: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
    let mut events = trace["traceEvents"].as_array().unwrap().clone();
    events.retain(|event| event["ph"] == "C");
    assert!(events.is_sorted_by_key(|event| event["ts"].as_f64().unwrap()));
    let mut counters: BTreeMap<_, Vec<u64>> = BTreeMap::new();
    for event in events {
        let key = serde_json::from_value(json!([event["pid"], event["name"]])).unwrap();
        counters.entry(key).or_default().push(event["args"]["value"].as_u64().unwrap());
    }
    counters
}

#[test]
fn the_text_ends_with_what_a_compaction_leaves_in_memory() {
    let scenario = "cluster etcd nodes=1 version=3.5.30\n2s load put key=k value=100KB rate=10/s count=20\n\
                    5s compact 21 --physical\n6s defrag\n7s end\nexpect leader\n";
    let lines = last_lines(&run(&scratch("metrics-text"), scenario, "run.scn"));
    assert_eq!(lines.len(), 11, "{lines:#?}");
    assert_eq!(lines[..3], ["sizes last highest", "wal_bytes 64 MB 64 MB", "wal_files 1 1"]);
    assert_eq!(lines[8], "raft_log_bytes 2.0 MB 2.0 MB");
    let database: Vec<&str> = lines[9].split(' ').collect();
    assert_eq!([database[0], database[2], database[4]], ["db_size_bytes", "kB", "MB"]);
}

#[test]
fn the_text_names_the_server_that_differs_and_those_that_are_down() {
    let folder = scratch("metrics-servers");
    let lagging = "cluster etcd nodes=3 seed=1\n0s isolate n3\n3s load put key=k rate=50/s count=20 on=leader\n5s end";
    let lines = last_lines(&run(&folder, lagging, "run.scn"));
    // n3 also misses the leader's empty entry, both members' attributes and the cluster's version.
    assert_eq!(lines[6], "lag_entries 0 to 24 (n3) 24 (n3)");
    let lines = last_lines(&run(&folder, CRASH, "run.scn"));
    assert_eq!(lines[11..], ["not running at the end: n2"]);
    let lines = last_lines(&run(&folder, "cluster etcd nodes=9\n1s crash all\n2s end", "run.scn"));
    assert_eq!(lines[2], "wal_files - 1");
    assert_eq!(lines[11..], ["not running at the end: n1, n2, n3, n4, n5 and 4 more"]);
    let lines = last_lines(&run(&folder, "cluster etcd\n0s crash all\n2s end", "run.scn"));
    assert_eq!(lines, ["sizes: no server has finished starting"]);
}

#[test]
fn a_failed_run_a_link_and_a_challenge_write_their_table() {
    let folder = scratch("metrics-inputs");
    let link = Link::new(Scenario::parse(CRASH).unwrap(), 0, None, String::new()).encode().unwrap();
    for (scenario, input, code) in [
        ("cluster etcd\n2s put a 1\n3s expect value a 2", "run.scn", 1),
        ("cluster etcd\n0s bug acknowledge-before-fsync\n2s put a 1\n3s end", "run.scn", 1),
        ("", &link, 0),
        ("", "take-the-lead", 0),
    ] {
        fs::write(folder.join("sizes.csv"), "an older, longer table\n".repeat(10_000)).unwrap();
        let output = run(&folder, scenario, &format!("{input} --metrics sizes.csv"));
        assert_eq!(output.status.code(), Some(code), "{output:?}");
        assert_eq!(column(&folder, "n1", "wal_files").iter().max(), Some(&Some(1)), "{input}");
        assert_eq!(
            output.stdout,
            run(&folder, scenario, input).stdout,
            "the option changes no output"
        );
    }
}

#[test]
fn a_command_that_cannot_run_changes_no_file() {
    let folder = scratch("metrics-refused");
    fs::create_dir(folder.join("folder")).unwrap();
    fs::write(folder.join("old"), "mine").unwrap();
    // A run of this scenario would take hours.
    let endless = "cluster etcd\n1s load put rate=1000/s\n720h end";
    for (scenario, options, named) in [
        (endless, "--metrics run.scn", "run.scn: cannot overwrite the input"),
        (endless, "--metrics folder --trace old", "folder: "),
        (endless, "--metrics missing/new --trace old", "missing/new: "),
        (endless, "--metrics old --trace ./old", "old: --trace writes the same file"),
        (endless, "--metrics new --trace folder/../new", "new: --trace writes the same file"),
        (endless, "--metrics old --trace folder", "folder: "),
        (endless, "--metrics new --trace folder", "folder: "),
        (endless, "--metrics old --until soon", "--until soon"),
        ("cluster etcd\n1s crsh n1", "--metrics old", "line 2"),
    ] {
        let error = refusal(&run(&folder, scenario, &format!("run.scn {options}")));
        assert!(error.contains(named), "{options}: {error}");
        assert_eq!(fs::read_to_string(folder.join("old")).unwrap(), "mine", "{options}");
        assert_eq!(fs::read_to_string(folder.join("run.scn")).unwrap(), scenario, "{options}");
        assert!(!folder.join("new").exists(), "{options}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn the_table_can_go_to_a_pipe_and_a_full_device_is_an_error() {
    let folder = scratch("metrics-devices");
    let piped = run(&folder, CRASH, "run.scn --metrics /dev/stdout");
    assert!(piped.status.success() && piped.stdout.starts_with(b"time_s,server,"), "{piped:?}");
    let error = refusal(&run(&folder, CRASH, "run.scn --metrics /dev/full"));
    assert!(error.contains("/dev/full: "), "{error}");
}
