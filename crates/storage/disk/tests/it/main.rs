//! The disk crate's integration tests, linked into one binary.
#![allow(
    clippy::missing_assert_message,
    clippy::unwrap_used,
    reason = "a test stops where it cannot go on; the comparison is the claim"
)]

mod crash_model;
mod faults;
mod guarantees;
