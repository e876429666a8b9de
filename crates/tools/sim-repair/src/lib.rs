//! Hands the tools for real data directories to the simulator, which does not depend on them.
//!
//! The simulator's integration tests cover this crate: see `upkeep.rs` and `crash_test.rs` in `sim/world/tests/it`.

mod etcd;
mod zookeeper;

use sim_core::engine::Settings;
use sim_core::machine::RepairTool;

/// Lets every world of this process run `repair-files` and the crash test. Call it before the first run.
pub fn install() {
    let tool = RepairTool {
        repair: |spec, files| match spec.engine {
            Settings::Etcd(_) => etcd::repair(spec, files),
            Settings::Zookeeper(_) => zookeeper::repair(files),
        },
        real_etcd_starts: etcd::real_server_starts,
    };
    tool.install();
}
