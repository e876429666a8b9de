//! Counts the instructions of the main benchmarks with gungraun: the simulator's with the feature `sim`, and
//! otherwise Raft's. One build cannot have both, because the simulator enables Raft's injected bugs.
//!
//! `cargo xtask bench --check-instructions` runs this benchmark and compares the counts with the committed baseline.
//! Only the timed blocks are counted, not their setup.

#![allow(missing_docs, reason = "the macros write items without")]

use bench::shared::measure::Effort;
use bench::{Area, Selection};
use gungraun::{
    Callgrind, EntryPoint, LibraryBenchmarkConfig, library_benchmark, library_benchmark_group, main,
};

/// Enough blocks for a stable instruction count.
#[cfg(not(feature = "sim"))]
const BLOCKS: usize = 16;

fn measured_blocks() -> LibraryBenchmarkConfig {
    let blocks = EntryPoint::Custom("bench::shared::measure::measured*".to_owned());
    let mut callgrind = Callgrind::with_args(["--cache-sim=no"]);
    callgrind.entry_point(blocks);
    let mut config = LibraryBenchmarkConfig::default();
    config.tool(callgrind);
    config
}

fn measure(area: &Area, name: &str, blocks: usize) {
    let effort = Effort { budget_ms: 0.0, blocks: Some(blocks) };
    let selection = Selection { filter: name.to_owned(), effort };
    (area.run)(&selection, &mut |found| println!("operations {}", found.operations));
}

#[cfg(feature = "sim")]
#[library_benchmark]
#[bench::chaos("chaos/run-of-60s", 1)]
fn case(name: &str, blocks: usize) {
    measure(&bench::sim::AREA, name, blocks);
}

#[cfg(not(feature = "sim"))]
#[library_benchmark]
#[bench::propose_3_nodes("propose/256B/3-nodes", BLOCKS)]
#[bench::propose_5_nodes("propose/256B/5-nodes", BLOCKS)]
#[bench::batch64_one_message("batch64/one-message/3-nodes", BLOCKS)]
#[bench::batch64_64_messages("batch64/64-messages/3-nodes", BLOCKS)]
#[bench::batch64_64_messages_coalesced("batch64/64-messages-coalesced/3-nodes", BLOCKS)]
#[bench::heartbeat_3_nodes("heartbeat/3-nodes", BLOCKS)]
#[bench::heartbeat_9_nodes("heartbeat/9-nodes", BLOCKS)]
#[bench::election_pre_vote("election/pre-vote/3-nodes", BLOCKS)]
#[bench::catch_up("catch-up/64KiB-messages", 1)]
#[bench::log_append("log/append/own-payloads", BLOCKS)]
#[bench::log_compact("log/compact/1k-of-1M", BLOCKS)]
fn case(name: &str, blocks: usize) {
    measure(&bench::raft::AREA, name, blocks);
}

library_benchmark_group!(name = core, benchmarks = case);
main!(config = measured_blocks(), library_benchmark_groups = core);
