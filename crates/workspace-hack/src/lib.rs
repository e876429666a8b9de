//! Gives every native build the same features of shared dependencies. It has no code.
//!
//! Cargo picks features for the packages named on the command line, and rebuilds everything above a dependency whose
//! features changed. A package that depends on this one gets the features of the whole workspace, so
//! `cargo test -p PACKAGE` and `cargo run -p quorarium` reuse what `cargo xtask test` built. A test
//! (`xtask/src/features.rs`) names the features to add here.
