//! Tests the CLI's resident memory, as reported by Linux.
#![cfg(target_os = "linux")]

use std::io::{BufWriter, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{fs, thread};

use crate::directories::{quorarium, refusal, scratch};

/// A log of 160 MB, nearly all of it new keys.
const SCENARIO: &str = "cluster etcd nodes=1 seed=1
2s load put key=k/{0..99999} value=40000B rate=400/s count=4000
14s end
";
const BOUND_KIB: u64 = 100 << 10;

/// Returns a command's output and its peak resident memory shortly before it exits.
fn measured(arguments: &[&str]) -> (String, u64) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_quorarium"));
    let mut child = command.args(arguments).stdout(Stdio::piped()).spawn().unwrap();
    let mut kib = None;
    while child.try_wait().unwrap().is_none() {
        kib = peak_kib(child.id()).or(kib);
        thread::sleep(Duration::from_millis(5));
    }
    (String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap(), kib.unwrap())
}

fn peak_kib(process: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    status.split_once("VmHWM:")?.1.split_whitespace().next()?.parse().ok()
}

#[test]
#[ignore = "long tier: slow"]
fn verify_and_export_take_less_memory_than_the_log_has_bytes() {
    let folder = scratch("long-log");
    let [scenario, data, out] =
        ["long.scn", "data", "out"].map(|name| folder.join(name).display().to_string());
    fs::write(&scenario, SCENARIO).unwrap();
    assert!(quorarium(&["run", &scenario, "--export-node", "n1", "--out", &data]).status.success());
    for arguments in [&["verify", &data][..], &["export", &data, "--out", &out]] {
        let (text, kib) = measured(arguments);
        assert!(text.contains("revision 4001") && !text.contains("not checked"), "{text}");
        assert!(kib < BOUND_KIB, "{} takes {kib} KiB", arguments[0]);
    }
    fs::remove_dir_all(folder).unwrap();
}

/// Writes a recording with one request per millisecond. Clients come and go, and no key or lease is used twice.
fn write_steady_load(path: &Path, requests: u64) {
    let mut file = BufWriter::new(fs::File::create(path).unwrap());
    writeln!(file, "cluster etcd nodes=1 version=3.6.14 latency=0s sync=0s segment=1MB").unwrap();
    for round in 1..=requests / 5 {
        let compact = format!("compact {}", 3 * round);
        let commands = [
            format!("lease grant 60 --id {round:x}"),
            format!("put held/{round} 1 --lease {round:x}"),
            format!("put shared/{} {round:0100}", round % 100),
            format!("lease revoke {round:x}"),
            if round % 1_000 == 0 { compact } else { format!("get held/{round}") },
        ];
        for (at_ms, command) in (1_000 + 5 * round..).zip(commands) {
            writeln!(file, "{at_ms}ms client {round} on n1 {command}").unwrap();
        }
        writeln!(file, "{}ms client {} close", 1_004 + 5 * round, round - 1).unwrap();
    }
    file.flush().unwrap();
}

#[test]
#[ignore = "long tier: replays 1,400,000 requests"]
fn memory_levels_off_in_a_run_of_a_million_requests() {
    let path = scratch("steady-load").join("run.scn");
    let [shorter_kib, longer_kib] = [400_000, 1_000_000].map(|requests| {
        write_steady_load(&path, requests);
        let (text, kib) = measured(&["run", path.to_str().unwrap()]);
        assert!(text.contains(&format!("{requests} acknowledged, 0 failed")), "{text}");
        assert!(!text.contains("violated"), "{text}");
        kib
    });
    assert!(longer_kib < shorter_kib + shorter_kib / 5, "{shorter_kib} KiB, then {longer_kib} KiB");
    fs::remove_file(path).unwrap();
}

#[test]
#[ignore = "long tier: unpacks 1 GiB twice"]
fn memory_limits_reject_a_large_gzip_without_an_abort() {
    let mut mebibyte = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    mebibyte.write_all(&vec![7; 1 << 20]).unwrap();
    let path = scratch("large-gzip").join("Full-00000000-00000011-1790000000.gz");
    fs::write(&path, mebibyte.finish().unwrap().repeat(2_000)).unwrap();
    for (kib, limit) in [(1_500_000, "1073741824 bytes of data"), (600_000, "the available memory")]
    {
        let script = format!("ulimit -v {kib} && exec \"$0\" verify \"$1\"");
        let mut shell = Command::new("sh");
        shell.args(["-c", &script, env!("CARGO_BIN_EXE_quorarium")]).arg(&path);
        let error = refusal(&shell.output().unwrap());
        assert!(error.contains(&format!("the limit is {limit}; unpack it first")), "{error}");
    }
}
