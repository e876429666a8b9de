//! The crate's integration tests, combined into one binary so that each build links only once.
#![allow(
    clippy::case_sensitive_file_extension_comparisons,
    clippy::missing_assert_message,
    clippy::unwrap_used,
    clippy::wildcard_enum_match_arm,
    reason = "a test stops where it cannot go on; the comparison is the claim"
)]

mod audit;
mod backups;
mod bumped;
mod corpus;
mod corpus_apply;
mod corpus_backend;
mod corpus_bolt;
mod corpus_current;
mod corpus_fields;
mod corpus_snap;
mod corpus_state;
mod corpus_truth;
mod corpus_verify;
mod corpus_wal;
mod corpus_watch;
mod damaged_records;
mod damaged_store;
mod earlier_data;
mod first_boot;
mod fixtures;
mod flipped_bits;
mod generated;
mod handmade;
mod hostile_backends;
mod hostile_bytes;
mod hostile_verify;
#[path = "../../../../servers/etcd/src/server/tests/lab.rs"]
#[allow(dead_code, reason = "the test cluster of the `etcd` crate, whose tests use the rest")]
mod lab;
mod machine;
mod overruled_permissions;
mod paged;
mod power_failure;
mod purged_wal;
mod read_back;
#[path = "../../../../servers/etcd/tests/it/real/mod.rs"]
#[allow(dead_code, reason = "the real servers of the `etcd` crate, whose tests use the rest")]
mod real;
mod real_directories;
mod rejected_requests;
mod releases;
mod repair_outcomes;
mod replaced_keys;
mod reported;
mod restored;
mod running_servers;
mod small_buckets;
mod stored_state;
mod truncated_log;
mod two_histories;
mod verdicts;
mod wal_on_disk;
mod witnesses;

// `lab` imports these modules from the crate root.
use etcd::{request, server};
