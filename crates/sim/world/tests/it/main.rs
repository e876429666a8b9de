//! The simulator's integration tests, in one binary so that they link only once. Only `../determinism.rs` runs in wasm.
#![allow(
    clippy::unwrap_used,
    reason = "a test stops where it cannot go on; the comparison is the claim"
)]

mod as_real;
mod background_work;
mod challenges;
mod chaos;
mod claims;
mod console_lines;
mod corruption;
mod crash_test;
mod disk_picture;
mod ensemble;
mod ensemble_invariants;
mod ensemble_views;
mod etcd_without_quorum;
mod expectations;
mod extents;
mod external_clients;
mod external_zookeeper;
mod false_alarms;
mod fault_kinds;
mod faults;
mod faults_at_start;
mod flips;
mod forks;
mod given_logs;
mod growth;
mod invariants;
mod links;
mod long_runs;
mod lost_writes;
mod maintenance;
mod members;
mod outlines;
mod pictures;
mod raft_log_view;
mod recovery;
mod remarks;
mod replay;
mod restart_work;
mod scenario_language;
mod series;
mod shrink;
mod snapshot_files;
mod snapshots;
mod storage;
mod storage_view;
mod storage_view_chaos;
mod storage_view_damage;
mod storage_view_seeded;
mod stories;
mod story_views;
mod stress;
mod support;
mod tasks;
mod timeline;
mod trails;
mod upkeep;
mod upstream_settings;
mod views;
mod workloads;
mod zookeeper;
mod zookeeper_as_real;
mod zookeeper_stories;
