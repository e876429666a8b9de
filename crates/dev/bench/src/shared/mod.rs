//! Benchmark code that this project shares with the peer programs: allocation counting, timing and the cases.
//!
//! The cases are written against traits that every contender implements, and do not depend on any Raft implementation.
//! A peer program includes this directory by path and uses nothing else from this project, so the same code measures
//! both sides.

#![allow(
    dead_code,
    unreachable_pub,
    reason = "each program that takes this folder in uses another part of it"
)]

pub mod allocation;
pub mod clock;
pub mod cluster;
pub mod consensus;
pub mod measure;
