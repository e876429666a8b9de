//! The integration tests of the crate, in one program so that it links once.
#![allow(
    clippy::missing_assert_message,
    clippy::unwrap_used,
    reason = "a test stops at its first failure"
)]

mod decoding;
mod forms;
mod keyring;
mod manifests;
mod samples;
mod wire;
