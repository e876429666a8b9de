//! Tests `run`, `link` and `open` through the CLI.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;

fn quorarium(arguments: &[&str]) -> Output {
    let output = Command::new(env!("CARGO_BIN_EXE_quorarium")).args(arguments).output();
    output.expect("the command runs")
}

fn out(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).expect("it prints text")
}

fn error(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).expect("it prints text")
}

fn code(output: &Output) -> i32 {
    output.status.code().expect("it ended by itself")
}

/// Writes a temporary file for one test.
fn file(name: &str, text: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    std::fs::write(&path, text).expect("the file can be written");
    path
}

fn scenario(name: &str, lines: &str) -> String {
    let text = format!("cluster etcd nodes=3 seed=42\n{lines}\n");
    file(name, &text).display().to_string()
}

fn json(arguments: &[&str]) -> Value {
    serde_json::from_str(&out(&quorarium(arguments))).expect("one JSON document")
}

#[test]
fn upstream_io_changes_no_run_and_false_has_one_notice() {
    let path = |setting: &str| {
        let text = format!("cluster etcd nodes=1 {setting}\n2s put a 1\n3s crash n1\n");
        file(&format!("io-{setting}.scn"), &text).display().to_string()
    };
    let [plain, on, off] = ["", "upstream-io=true", "upstream-io=false"].map(path);
    let report = |path: &str| quorarium(&["run", path, "--json"]);
    for path in [&on, &off] {
        assert_eq!(out(&report(path)), out(&report(&plain)), "{path}");
    }
    assert_eq!(error(&report(&on)), "");
    for command in [&["run"][..], &["link"], &["crash-test"], &["hunt", "--seeds", "1..3"]] {
        let notice = error(&quorarium(&[command, &[&off]].concat()));
        let lines = notice.lines().filter(|line| line.contains("`upstream-io=false` is ignored"));
        assert_eq!(lines.count(), 1, "{command:?}: {notice}");
    }
}

#[test]
fn a_run_whose_expectations_hold_ends_with_0_and_its_report() {
    let path = scenario("holds.scn", "2s put a 1\nexpect leader within 3s\n3s expect value a 1");
    let output = quorarium(&["run", &path, "--json"]);
    assert_eq!((code(&output), error(&output).as_str()), (0, ""));
    let report: Value = serde_json::from_str(&out(&output)).expect("one JSON document");
    let fingerprint = report["fingerprint"].as_str().expect("it is text");
    assert!(fingerprint.len() == 16 && fingerprint.bytes().all(|b| b.is_ascii_hexdigit()));
    assert!(report["events"].as_u64().expect("a number") > 100);
    assert_eq!(report["virtual_ns"], 8_000_000_000_u64);
    assert_eq!(report["ops"], serde_json::json!({"acknowledged": 1, "failed": 0, "unknown": 0}));
    assert_eq!(report["violations"], serde_json::json!([]));
    let unknown = report["unknown_checks"].as_array().expect("a list");
    assert!(unknown.contains(&"C1".into()), "no member came or went: {unknown:?}");
    assert!(!unknown.contains(&"R7".into()), "but entries were committed: {unknown:?}");
    let expects = report["expects"].as_array().expect("a list");
    assert_eq!(expects.len(), 2);
    assert_eq!((&expects[0]["line"], &expects[0]["text"]), (&4.into(), &"expect value a 1".into()));
    assert_eq!((&expects[1]["line"], &expects[1]["ok"]), (&3.into(), &true.into()));
}

#[test]
fn a_run_and_a_hunt_report_a_lost_write_and_why_invariants_are_unknown() {
    let text = "cluster zookeeper nodes=1\n1s create /a\n2s wipe n1\n3s restart n1\n4s end\n";
    let path = file("lost-write.scn", text).display().to_string();
    let report = json(&["run", &path, "--json"]);
    let loss = &report["lost_writes"][0];
    assert_eq!((&loss["cause"], &loss["count"]), (&"the disk of n1 was wiped".into(), &1.into()));
    assert_eq!(
        (&loss["writes"][0], &loss["detail"]),
        (&"create /a".into(), &report["unknown_reasons"]["W1"])
    );
    for id in report["unknown_checks"].as_array().expect("a list") {
        assert!(report["unknown_reasons"][id.as_str().expect("an id")].is_string(), "{id}");
    }
    let hunt = out(&quorarium(&["hunt", &path, "--seeds", "1..3", "--every-seed"]));
    for part in [
        "! data loss: the disk of n1 was wiped",
        "? W1 inconclusive: the disk",
        "writes lost in 2 of 2 runs",
    ] {
        assert!(hunt.contains(part), "{hunt}");
    }
}

#[test]
fn a_run_prints_notes_and_questions_at_their_times_and_waits_for_nobody() {
    let lines = "1s put a 1\n2s note 'All is well.'\n2.5s ask 'Is it?' yes no answer=yes\n3s end";
    let path = scenario("remarks.scn", lines);
    let output = quorarium(&["run", &path]);
    assert_eq!(code(&output), 0);
    let said = out(&output);
    let place = |words| said.find(words).unwrap_or_else(|| panic!("{words}: {said}"));
    assert!(place("  1") < place("  2s      # All is well.\n"), "{said}");
    assert!(place("All is well") < place("  2.5s    # Is it? (yes, no) yes\n"), "{said}");
    let report = json(&["run", &path, "--json"]);
    assert_eq!(report["remarks"][1]["answers"], serde_json::json!(["yes", "no"]));
    assert_eq!(report["remarks"][1]["answer"], "yes");
    let early = json(&["run", &path, "--json", "--until", "2s"]);
    assert_eq!(early["remarks"].as_array().map(Vec::len), Some(1), "what was not reached");
}

#[test]
fn a_violation_says_which_entry_and_where_its_server_wrote_it() {
    let path = scenario("broken.scn", "0s bug acknowledge-before-fsync\n2s put a 1\n3s end");
    let output = quorarium(&["run", &path, "--json"]);
    assert_eq!(code(&output), 1);
    let report: Value = serde_json::from_str(&out(&output)).expect("one JSON document");
    let all = report["violations"].as_array().expect("a list");
    let broken = all.iter().find(|one| one["check"] == "R7").expect("it commits too early");
    assert!(broken["index"].as_u64() > Some(0) && broken["link"].is_string(), "{broken}");
    let record = &broken["records"][0];
    assert_eq!(record["node"], broken["nodes"][0], "{broken}");
    let file = record["file"].as_str().expect("a path");
    assert!(file.contains("/member/wal/") && record["length"].as_u64() > Some(0), "{broken}");
    let text = out(&quorarium(&["run", &path]));
    let about = format!("involves entry {}", broken["index"]);
    for part in [&about, file, broken["link"].as_str().expect("a text")] {
        assert!(text.contains(part), "no {part} in {text}");
    }
}

#[test]
fn a_run_whose_expectation_fails_ends_with_1_and_says_what_was_found() {
    let path = scenario("fails.scn", "2s put a 1\n3s expect value a 2");
    let output = quorarium(&["run", &path]);
    assert_eq!(code(&output), 1);
    assert!(
        out(&output).contains("✗ line 3: expect value a 2: the value is \"1\""),
        "{}",
        out(&output)
    );
}

#[test]
fn the_same_seed_gives_the_same_report_and_another_seed_another() {
    let path = scenario("seed.scn", "1s load put key=k/{0..9} value=9B rate=50/s\n2s end");
    let own = json(&["run", &path, "--json"]);
    assert_eq!(own, json(&["run", &path, "--json", "--seed", "42"]));
    assert_ne!(own["fingerprint"], json(&["run", &path, "--json", "--seed", "43"])["fingerprint"]);
    assert_eq!(own["virtual_ns"], 2_000_000_000_u64);
}

#[test]
fn until_ends_a_run_earlier_or_later() {
    let path = scenario("until.scn", "2s put a 1\nexpect value a 1");
    assert_eq!(json(&["run", &path, "--json", "--until", "9s"])["virtual_ns"], 9_000_000_000_u64);
    let early = json(&["run", &path, "--json", "--until", "1.5s"]);
    assert_eq!(early["expects"][0]["ok"], false);
    assert_eq!(code(&quorarium(&["run", &path, "--until", "soon"])), 2);
}

#[test]
fn a_trace_has_a_line_a_record() {
    let path = scenario("trace.scn", "1s end");
    let trace = file("trace.jsonl", "").display().to_string();
    assert_eq!(code(&quorarium(&["run", &path, "--trace", &trace])), 0);
    let text = std::fs::read_to_string(&trace).expect("it was written");
    let events: Vec<u64> = text
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).expect("JSON")["event"].as_u64())
        .map(|event| event.expect("each has its event"))
        .collect();
    assert!(events.is_sorted() && events[0] == 1 && events.len() > 20);
}

#[test]
fn perfetto_gets_spans_that_begin_before_they_end() {
    let path = scenario("spans.scn", "2s put a 1\n3s crash n1\n4s end");
    let trace = file("spans.json", "").display().to_string();
    let form = ["run", &path, "--trace", &trace, "--trace-form", "perfetto"];
    assert_eq!(code(&quorarium(&form)), 0);
    let text = std::fs::read_to_string(&trace).expect("it was written");
    let trace: Value = serde_json::from_str(&text).expect("one JSON document");
    let events = trace["traceEvents"].as_array().expect("a list");
    let names =
        events.iter().filter(|event| event["ph"] == "M").map(|event| &event["args"]["name"]);
    assert!(names.eq(["clients", "n1", "n2", "n3"].iter()));
    let mut open = BTreeMap::new();
    let mut closed = BTreeMap::new();
    for event in events.iter().filter(|event| event["ph"] == "b" || event["ph"] == "e") {
        let (kind, id) =
            (event["cat"].as_str().expect("a kind"), event["id"].as_str().expect("an id"));
        let at = event["ts"].as_f64().expect("a time");
        if event["ph"] == "b" {
            open.insert((event["pid"].as_u64(), kind, id), at);
        } else {
            let began = open.remove(&(event["pid"].as_u64(), kind, id)).expect("it began");
            assert!(began <= at, "{event}");
            *closed.entry(kind).or_insert(0) += 1;
        }
    }
    assert!(closed["message"] > 20 && closed["fsync"] > 5, "{closed:?}");
    assert_eq!((closed["request"], closed["power"]), (1, 1), "{closed:?}");
    let mut points = events.iter().filter(|event| event["ph"] == "i");
    assert!(points.any(|point| point["name"].as_str().is_some_and(|name| name.contains("leader"))));
}

#[test]
fn a_scenario_that_is_wrong_ends_with_2_and_one_line_that_names_the_place() {
    let path = scenario("wrong.scn", "2s crsh n1");
    for command in ["run", "link"] {
        let output = quorarium(&[command, &path]);
        let message = error(&output);
        assert_eq!((code(&output), message.lines().count()), (2, 1), "{message}");
        assert!(
            message.contains("wrong.scn: line 2, column 4: unknown command `crsh`"),
            "{message}"
        );
        assert_eq!(out(&output), "");
    }
    assert_eq!(code(&quorarium(&["run", "/nowhere/at.all"])), 2);
}

#[test]
fn a_link_opens_as_canonical_text() {
    let path = scenario("link.scn", "2s put a 1\n\n3s   expect   value a '1'");
    let link = out(&quorarium(&["link", &path]));
    assert!(link.starts_with("#s1="), "{link}");
    let opened = quorarium(&["open", link.trim()]);
    let text = "cluster etcd nodes=3 seed=42\n2s      put a 1\n3s      expect value a 1\n";
    assert_eq!((code(&opened), out(&opened).as_str()), (0, text));
}

#[test]
fn a_damaged_link_ends_with_2_and_says_what_is_wrong() {
    let output = quorarium(&["open", "#s1=AAAAAAAA"]);
    assert_eq!(code(&output), 2);
    assert_eq!(error(&output).lines().count(), 1);
    assert!(error(&output).contains("checksum"), "{}", error(&output));
}

#[test]
fn a_run_tells_what_its_clients_were_answered() {
    let path = scenario("answers.scn", "2s put a 1\n3s get a\n4s member promote n2\n5s end");
    let report = json(&["run", &path, "--json"]);
    let answers = report["answers"].as_array().expect("a list");
    let told: Vec<(&str, bool)> = answers
        .iter()
        .map(|one| (one["output"].as_str().unwrap(), one["ok"].as_bool().unwrap()))
        .collect();
    let refused = "Error: etcdserver: can only promote a learner member";
    assert_eq!(told, [("OK", true), ("a\n1", true), (refused, false)]);
    let text = out(&quorarium(&["run", &path]));
    assert!(
        text.contains("get a\n            a\n            1\n") && text.contains(refused),
        "{text}"
    );
}

#[test]
fn a_run_reports_what_watches_received_as_etcdctl_prints_it() {
    let lines = "2s put a 1\n2.1s put a 2\n2.2s compact 3\n3s watch a --rev 2\n\
                 4s watch a --rev 3 --prev-kv\n5s del a\n6s end";
    let path = scenario("watches.scn", lines);
    let report = json(&["run", &path, "--json"]);
    let watches = report["watches"].as_array().expect("a list");
    let printed: Vec<&str> = watches.iter().map(|one| one["output"].as_str().unwrap()).collect();
    let cancelled = "watch was canceled (etcdserver: mvcc: required revision has been compacted)";
    assert_eq!(printed, [cancelled, "PUT\na\n2", "DELETE\na\n2\na\n"]);
    assert_eq!((&watches[0]["ok"], &watches[0]["compact_revision"]), (&false.into(), &3.into()));
    let deletion = &watches[2]["events"][0];
    assert_eq!((&deletion["type"], &deletion["kv"]["mod_revision"]), (&"DELETE".into(), &4.into()));
    assert_eq!(deletion["prev_kv"]["value"], "Mg==");
    let text = out(&quorarium(&["run", &path]));
    let compacted = format!("{cancelled}\n            compact revision 3\n");
    for part in [&compacted, "            PUT\n            a\n            2\n"] {
        assert!(text.contains(part), "no {part} in {text}");
    }
}

/// The disk ignores fsync until the power cut, so the leader relies on entries that are then lost.
#[test]
fn a_run_reports_the_last_words_of_a_server_that_exited() {
    let lines = "1s load put key=k rate=50/s for=3s\n2s disk lie n3 100000\n3s crash n3\n\
                 3s disk mend n3\n4s restart n3\n6s expect up n3\n\
                 6s expect failed n3 'is out of range [lastIndex('\n6s end";
    let path = scenario("exits.scn", lines);
    let report = json(&["run", &path, "--json"]);
    let exits = report["exits"].as_array().expect("a list");
    let [exit] = &exits[..] else { panic!("one exit: {exits:?}") };
    let reason = exit["reason"].as_str().expect("a text");
    assert!(exit["node"] == "n3" && reason.starts_with("tocommit("), "{exit}");
    assert_eq!(report["expects"][0]["detail"], format!("n3 exited: {reason}"));
    assert_eq!(report["expects"][1]["ok"], true);
    let text = out(&quorarium(&["run", &path]));
    assert!(text.contains(&format!(" n3 exited: {reason}\n")), "{text}");
}

#[test]
fn a_server_that_always_exits_with_the_same_words_has_one_line() {
    let path = scenario("again.scn", "1s wipe n3\n2s restart n3\n3s restart n3\n4s end");
    assert_eq!(json(&["run", &path, "--json"])["exits"].as_array().map(Vec::len), Some(2));
    let text = out(&quorarium(&["run", &path]));
    let exits: Vec<&str> = text.lines().filter(|line| line.contains(" exited: ")).collect();
    let [exit] = exits[..] else { panic!("one line: {text}") };
    assert!(exit.starts_with("  2s      n3 ") && exit.ends_with("bootstrapped (2 times)"));
}

#[test]
fn a_hunt_passes_over_promises_that_the_scenario_expects_to_be_broken() {
    let lines = "0s bug vote-not-persisted\n3s expect violation R8\n4s end";
    let path = scenario("expected.scn", lines);
    let last = u64::MAX.to_string();
    let seeds = format!("{}..{last}", u64::MAX - 2);
    assert_eq!(code(&quorarium(&["hunt", &path, "--seeds", &seeds])), 0);
    let search = ["hunt", &path, "--seeds", &seeds, "--check", "R8"];
    assert_eq!(code(&quorarium(&search)), 1, "whoever looks for it finds it");
}

#[test]
fn text_json_and_trace_report_the_purges_of_both_engines() {
    for (cluster, purged) in [
        ("zookeeper snapCount=10 autopurge.purgeInterval=30s", "snapshot.0"),
        (
            "etcd nodes=1 segment=32KiB max-wals=2 snapshot-count=50",
            "0000000000000000-0000000000000000.wal",
        ),
    ] {
        let text = format!("cluster {cluster}\n1s load put value=1KB rate=50/s count=200\n31s end");
        let path = file("purges.scn", &text).display().to_string();
        let trace = file("purges.trace", "").display().to_string();
        let printed = out(&quorarium(&["run", &path, "--trace", &trace]));
        assert!(printed.contains(&format!("n1 purges {purged}")), "{printed}");
        assert!(std::fs::read_to_string(&trace).unwrap().contains(purged));
        let report = json(&["run", &path, "--json"]);
        let purges = report["purges"].as_array().expect("a list");
        let purge = purges.iter().find(|purge| purge["files"][0] == purged).expect("its row");
        assert!(
            purge["node"] == "n1" && purge["at_ns"].as_u64() >= Some(30_000_000_000),
            "{purge}"
        );
    }
}
