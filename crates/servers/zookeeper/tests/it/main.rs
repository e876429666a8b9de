//! All integration tests in one binary, so that they link only once.
#![allow(
    clippy::missing_assert_message,
    clippy::unwrap_used,
    reason = "a test stops where it cannot go on; the comparison is the claim"
)]

mod any_damage;
mod corpus;
mod differential;
mod directories;
mod gzip;
mod invariants;
mod log_on_disk;
mod lost_files;
mod ours;
mod real;
mod recordings;
mod repaired;
mod reported;
mod restored;
mod round_trip;
mod server;
mod stray_files;
mod taken_over;
mod verdicts;
mod warnings;
