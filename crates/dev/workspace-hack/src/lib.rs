//! Unifies the features of shared dependencies across all native builds. This crate has no code.
//!
//! Cargo selects features based on the packages named on the command line, and rebuilds all dependents of a crate whose
//! features change. A package that depends on this crate gets the features of the whole workspace, so
//! `cargo test -p PACKAGE` and `cargo run -p quorarium` reuse what `cargo xtask test` built. A test in
//! `xtask/src/features.rs` reports any features that must be added here.
