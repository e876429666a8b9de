//! Tests that a recording replays no matter how `serve` ends, and that `--record` never overwrites data.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;
use std::process::Command;

use rustix::process::Signal;
use serde_json::Value;
use sim::scenario::TEXT_BYTES_MAX;

use crate::directories::refusal;
use crate::real::{ours, quorarium, scratch};
use crate::running::{QUORARIUM, Running, write};

/// Options of `serve`, and the start of a command that writes a value.
const ENGINES: [(&str, &str); 2] = [("--nodes 1", "put /k"), ("--zookeeper", "create /k")];

/// Other systems catch HUP only if standard output is a terminal.
const HANGUP: Signal = if cfg!(target_os = "linux") { Signal::HUP } else { Signal::TERM };

fn replay(folder: &Path) -> Value {
    ours(&["run", folder.join("run.scn").to_str().unwrap(), "--json"])
}

fn acknowledged(folder: &Path) -> u64 {
    replay(folder)["ops"]["acknowledged"].as_u64().unwrap()
}

#[test]
fn a_signal_right_after_ready_ends_the_run_in_good_order() {
    for signal in [Signal::TERM, HANGUP, Signal::INT] {
        let folder = scratch("record-signal");
        let ended = Running::serve(&folder, "--nodes 1 --record run.scn").end(signal);
        assert_eq!((ended.code, ended.error.as_str()), (Some(0), ""), "{signal:?}");
        let fingerprint = replay(&folder)["fingerprint"].take();
        assert!(ended.output.contains(fingerprint.as_str().unwrap()), "{}", ended.output);
    }
}

#[test]
fn under_nohup_a_hangup_does_not_end_the_run() {
    let script = "exec nohup \"$0\" serve --port 0 --nodes 1";
    let mut running = Running::start(&scratch("record-nohup"), script);
    running.signal(Signal::HUP);
    for _ in 0..5 {
        assert_eq!(running.enter("put a 1"), "OK");
    }
    assert_eq!(running.end(Signal::TERM).code, Some(0));
}

#[test]
fn after_a_kill_the_recording_has_every_request_that_was_answered() {
    for ((options, put), writes) in ENGINES.into_iter().flat_map(|one| [(one, 0), (one, 3)]) {
        let folder = scratch("record-kill");
        let mut running = Running::serve(&folder, &format!("{options} --record run.scn"));
        for number in 0..writes {
            running.enter(&format!("{put}{number} v"));
        }
        assert_eq!(running.end(Signal::KILL).code, None);
        assert_eq!(acknowledged(&folder), writes, "{options}");
    }
}

#[test]
fn a_write_error_ends_the_recording_after_a_whole_line_and_the_cluster_continues() {
    for (options, put) in ENGINES {
        let folder = scratch("record-full");
        // Two blocks are 1,024 or 2,048 bytes, depending on the shell.
        let script =
            format!("ulimit -f 2; exec \"$0\" serve --link --port 0 {options} --record run.scn");
        let (mut running, value) = (Running::start(&folder, &script), "v".repeat(300));
        for number in 0..8 {
            running.enter(&format!("{put}{number} {value}"));
        }
        let ended = running.end(Signal::TERM);
        assert!(ended.error.contains("run.scn: the recording ends here"), "{}", ended.error);
        assert!(ended.code == Some(0) && ended.output.contains("#s1="), "{}", ended.output);
        let answers = replay(&folder)["answers"].take();
        let answers = answers.as_array().unwrap();
        assert!((2..8).contains(&answers.len()), "{answers:?}");
        assert!(answers.iter().all(|one| one["command"].as_str().unwrap().ends_with(&value)));
    }
}

#[test]
#[ignore = "long tier: writes and replays 16 MiB twice"]
fn a_recording_that_passes_the_size_limit_of_a_scenario_replays_whole() {
    // The recording keeps the comment, so the third write passes the limit.
    let (comment, value) = ("c".repeat(TEXT_BYTES_MAX - 3_000), "v".repeat(1_000));
    for (cluster, put) in [("etcd nodes=1", "put /k"), ("zookeeper", "create /k")] {
        let folder = scratch("record-limit");
        write(&folder, "large.scn", &format!("# {comment}\ncluster {cluster}"));
        let mut running = Running::serve(&folder, "large.scn --record run.scn");
        for number in 0..4 {
            running.enter(&format!("{put}{number} {value}"));
        }
        let ended = running.end(Signal::TERM);
        assert!(ended.error.contains("cannot create a link"), "{}", ended.error);
        assert!(ended.error.contains("is recorded in run.scn"), "{}", ended.error);
        let replayed = replay(&folder);
        assert_eq!(replayed["ops"]["acknowledged"], 4, "{cluster}");
        assert!(ended.output.contains(replayed["fingerprint"].as_str().unwrap()));
    }
}

#[test]
fn a_recording_that_an_earlier_release_left_over_the_limit_still_works() {
    let lines = format!("cluster etcd\n{}2s put a 1\n3s put b 2\n3s end\n", "#\n".repeat(99_997));
    let file = write(&scratch("record-released"), "run.scn", &lines);
    // The run ends at the time of the last action, which therefore gets no response.
    let ops = ours(&["run", &file, "--json"])["ops"].take();
    assert_eq!(ops, serde_json::json!({ "acknowledged": 1, "failed": 0, "unknown": 1 }));
    let output = quorarium(&["link", &file]);
    let note = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && note.contains("skipped the last action"), "{note}");
}

#[test]
fn no_command_writes_over_its_scenario_by_any_path() {
    const TEXT: &str = "cluster etcd nodes=3\n60s crash leader\n";
    let folder = scratch("record-input");
    let input = write(&folder, "mine.scn", TEXT);
    std::os::unix::fs::symlink("mine.scn", folder.join("soft.scn")).unwrap();
    fs::hard_link(&input, folder.join("hard.scn")).unwrap();
    for name in ["mine.scn", "../record-input/./mine.scn", "soft.scn", "hard.scn"] {
        let out = folder.join(name);
        for command in [
            &["serve", "--port=0", "--record"][..],
            &["run", "--trace"],
            &["run", "--metrics"],
            &["shrink", "--out"],
        ] {
            let error = refusal(&quorarium(&[command, &[out.to_str().unwrap(), &input]].concat()));
            assert!(error.contains(name) && error.contains("another file"), "{error}");
            assert_eq!(fs::read_to_string(&input).unwrap(), TEXT);
        }
    }
}

#[test]
fn an_empty_file_is_used_by_one_run_only() {
    let folder = scratch("record-twice");
    let path = write(&folder, "run.scn", "");
    let second = || refusal(&quorarium(&["serve", "--port", "0", "--record", &path]));
    // Another run has opened the file, and not yet written to it.
    let starting = File::open(&path).unwrap();
    starting.lock().unwrap();
    assert!(second().contains("exists"));
    starting.unlock().unwrap();
    let mut first = Running::serve(&folder, "--nodes 1 --record run.scn");
    assert!(second().contains("exists"));
    first.enter("put a 1");
    first.end(Signal::TERM);
    assert_eq!(acknowledged(&folder), 1);
}

#[test]
fn a_recording_may_go_to_a_pipe() {
    let folder = scratch("record-pipe");
    let mut running = Running::serve(&folder, "--link --nodes 1 --record /dev/stderr");
    running.enter("put a 1");
    write(&folder, "run.scn", &running.end(Signal::TERM).error);
    assert_eq!(acknowledged(&folder), 1);
}

#[test]
fn a_run_that_is_too_long_for_a_link_says_whether_it_was_recorded() {
    let value = "v".repeat(sim::link::INFLATED_BYTES_MAX);
    for (option, expected) in
        [("--record run.scn", "is recorded in run.scn"), ("", "no complete recording")]
    {
        let folder = scratch("record-link");
        write(&folder, "long.scn", &format!("# {value}\ncluster etcd nodes=1"));
        let error = Running::serve(&folder, &format!("long.scn {option}")).end(Signal::TERM).error;
        assert!(error.contains("exceeds 1048576 bytes") && error.contains(expected), "{error}");
    }
}

#[test]
fn serve_takes_lines_and_records_after_its_output_is_closed() {
    let folder = scratch("record-closed");
    let mut running = Running::serve(&folder, "--link --nodes 1 --record run.scn");
    running.output = None;
    running.process.stdin.take().unwrap().write_all(b"put a 1\n\xff\nput b 2\nend\n").unwrap();
    let ended = running.wait();
    assert_eq!(ended.error, "quorarium: standard input: skipped a line that is not UTF-8\n");
    assert_eq!((ended.code, acknowledged(&folder)), (Some(0), 2));
}

#[test]
fn lab_with_clients_records_as_serve_does() {
    let folder = scratch("record-lab");
    let mut site = tar::Builder::new(File::create(folder.join("site.tar")).unwrap());
    let page = "<meta http-equiv=\"Content-Security-Policy\" content=\"script-src 'self'\">";
    site.append_path_with_name(write(&folder, "index.html", page), "quorarium/index.html").unwrap();
    site.finish().unwrap();
    let script = "exec \"$0\" lab --port 0 --site site.tar --clients -- --port 0 --record run.scn";
    let mut running = Running::start(&folder, script);
    running.enter("put a 1");
    assert_eq!((running.end(HANGUP).code, acknowledged(&folder)), (Some(0), 1));
    let again = Command::new("sh").args(["-c", script, QUORARIUM]).current_dir(&folder).output();
    assert!(refusal(&again.unwrap()).contains("exists"));
}
