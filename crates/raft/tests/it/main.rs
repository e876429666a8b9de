//! The Raft crate's integration tests, combined into one binary to save link time.
//!
//! # Mutation testing
//!
//! [cargo-mutants](https://mutants.rs) makes small changes to the Raft core and expects a test to fail. It is too slow
//! for CI. The second pass adds upstream's cases, which are the only tests of log output.
//!
//! ```sh
//! export EXPLORE=0..20 HOSTILE=0..100 CARGO_PROFILE_DEV_DEBUG=0
//! skip="--skip schedules:: --skip as_many_members"
//! cargo mutants -p quorarium-raft --exclude 'crates/raft/src/bugs.rs' --shuffle \
//!   --minimum-test-timeout 60 -o target/mutants -C=--lib -C=--test=it -- -- $skip
//! QUORARIUM_SHARED=... cargo mutants -p quorarium-raft --exclude 'crates/raft/src/bugs.rs' --iterate \
//!   --minimum-test-timeout 60 -o target/mutants --test-package quorarium-raft \
//!   --test-package quorarium-conformance -C=--lib -C=--test=it -- -- $skip
//! ```
//!
//! A timeout counts as caught. `--in-diff` limits a run to changed lines. Do not use it for `log`, `unstable`, `chunks`,
//! `entries`, `payloads`, `routine` or `output`, where a new fast path can hide a mutant in an old line. `bugs.rs` is
//! excluded because it does nothing without its Cargo feature.
//!
//! These mutants survive and need no test:
//!
//! | Mutation | Where |
//! |---|---|
//! | Skips a fast path; instruction counts catch it | `log`, `unstable`, `chunks`, `routine`, `output::has_news`, `raw_node::step`, `tracker::committed_beyond`, `leader::has_entries_for`, `memory::append_several`, `storage` |
//! | Changes only memory use | `unstable::share`, `chunks::close_last`, `Payloads::with_room_like`, `Chunk::truncate` |
//! | Uses XOR on disjoint bits | `message::kinds`, `conf_change_codec`, `validate::are_numbers_in_range` |
//! | Moves a bound without effect | `quorum::majority_of`, `progress`, `leader::handle_append_accepted`, `leader::handle_append_rejected`, `memory::overwrite`, `reads::handle_read_ack`, `validate`, `raft::load_state`, `election::check_term` |
//! | Changes text that no case compares | `describe`, `logger`, `log::find_conflict`, `unstable::log_stable_already` |
//! | Affects code that the simulator tests | injected bugs in `reads`, `election` and `output`; serde implementations |
//! | Changes an unreachable check | `changer::check_progress`, `unstable::check`, `log::check_uncommitted`, `follower::restore`, `IdMap::is_empty`, `membership::switch` |
#![allow(clippy::unwrap_used, reason = "a failure here is a failed test")]

mod async_storage;
mod bad_storage;
mod boot;
mod claims_disruption;
mod claims_election;
mod claims_membership;
mod claims_paper;
mod claims_progress;
mod claims_raw_node;
mod claims_reads_transfer;
mod claims_replication;
mod claims_storage;
mod election;
mod exploration;
mod explore;
mod group;
mod hostile;
mod interface;
mod membership;
mod memory_storage;
mod options;
mod reads_and_transfer;
mod replication;
mod schedules;
mod seeds;
mod values;
