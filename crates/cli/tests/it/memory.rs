//! The command's resident memory, as GNU time reports it.

use std::fs;
use std::process::Command;

use crate::directories::{quorarium, scratch};

/// A log of 160 MB.
const SCENARIO: &str = "cluster etcd nodes=1 seed=1
2s load put key=k/{0..99999} value=40000B rate=400/s count=4000
14s end
";
const BOUND_KIB: u64 = 100 << 10;

#[test]
fn verify_and_export_take_less_memory_than_the_log_has_bytes() {
    if !reference::program(Command::new("time").arg("--version"), "GNU") {
        return;
    }
    let folder = scratch("long-log");
    let [scenario, data, out] =
        ["long.scn", "data", "out"].map(|name| folder.join(name).display().to_string());
    fs::write(&scenario, SCENARIO).unwrap();
    assert!(quorarium(&["run", &scenario, "--export-node", "n1", "--out", &data]).status.success());
    for arguments in [&["verify", &data][..], &["export", &data, "--out", &out]] {
        let mut command = Command::new("time");
        command.args(["-f", "%M", env!("CARGO_BIN_EXE_quorarium")]).args(arguments);
        let output = command.output().unwrap();
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.contains("revision 4001") && !text.contains("not checked"), "{output:?}");
        let kib: u64 = String::from_utf8_lossy(&output.stderr).trim().parse().unwrap();
        assert!(kib < BOUND_KIB, "{} takes {kib} KiB", arguments[0]);
    }
    fs::remove_dir_all(folder).unwrap();
}
