//! The CLI's integration tests, built as one binary.
#![allow(
    clippy::missing_assert_message,
    clippy::unwrap_used,
    reason = "a test stops where it cannot go on; the comparison is the claim"
)]

mod acceptance;
mod acceptance_repair;
mod acceptance_simulated;
mod challenges;
mod crash_test;
mod data_loss;
mod directories;
mod docs;
mod hunts;
mod json_fields;
mod kubernetes;
#[cfg(target_os = "linux")]
mod kubernetes_api_server;
mod kubernetes_deletions;
mod kubernetes_recovery;
mod lab;
mod long_recordings;
mod memory;
mod metrics;
#[cfg(target_os = "linux")]
mod patroni;
mod real;
mod real_directories;
mod real_ensemble;
mod real_sizes;
#[cfg(unix)]
mod recordings;
mod released;
mod reports;
#[cfg(unix)]
mod running;
mod scenarios;
#[cfg(unix)]
mod scenes;
#[cfg(unix)]
mod secrets;
mod serve;
#[cfg(unix)]
mod serve_failures;
#[cfg(unix)]
mod shell;
#[cfg(unix)]
mod stand_in;
#[cfg(unix)]
mod stand_in_directory;
#[cfg(unix)]
mod stand_in_flags;
#[cfg(unix)]
mod stand_in_reports;
#[cfg(unix)]
mod stand_in_tls;
#[cfg(unix)]
mod unix;
mod verify;
mod zookeeper;
mod zookeeper_reports;
