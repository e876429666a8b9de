//! The directory viewer, which parses a data directory or snapshot file that the user opened.
//!
//! It runs in its own worker, from the first file until the directory is closed, so it neither enlarges nor blocks the
//! simulation worker.
//!
//! | module | contents |
//! |---|---|
//! | [`dropped`] | the user's files, read in place |
//! | [`directory`] | an open directory of either engine |
//! | [`opened`] | queries on an etcd directory |
//! | [`zookeeper`] | queries on a ZooKeeper directory |
//! | [`records`] | the index of log records |
//! | `pieces` | non-log files, piece by piece |
//! | [`boot`] | turns directories into simulated servers |
//! | `ensemble` | maps ZooKeeper directories to simulated servers |
//! | [`rewrite`] | repair and export |
//! | `members` | compares the etcd members among the files |
//! | `diagnosis` | the one-sentence verdict and the damage diagrams |
//! | `kubernetes` | guesses whether the page should start the decoder |
//! | [`session`] | the open directory, its last verdict, and the switch to a repaired copy |
//! | `shell`, `file` | messaging and file access (browser only) |
//!
//! Everything except the shell works on plain data. Long lists are returned in windows, and bytes in pieces of at most
//! 4 KiB. Only a repaired or exported file is returned whole, as a browser `File`. The directory viewer never modifies
//! its input, and no input may make it panic.

pub mod boot;
mod diagnosis;
pub mod directory;
pub mod dropped;
mod ensemble;
#[cfg(target_arch = "wasm32")]
mod file;
mod kubernetes;
mod members;
pub mod opened;
mod pieces;
pub mod records;
pub mod rewrite;
mod scratch;
pub mod session;
#[cfg(target_arch = "wasm32")]
mod shell;
pub mod zookeeper;

#[cfg(target_arch = "wasm32")]
pub use shell::files_in;
#[cfg(target_arch = "wasm32")]
pub use shell::start;

#[cfg(test)]
mod boot_tests;
#[cfg(test)]
mod diagnosis_tests;
#[cfg(test)]
mod ensemble_tests;
#[cfg(test)]
mod kubernetes_tests;
#[cfg(test)]
mod picture_tests;
#[cfg(test)]
mod rewrite_tests;
#[cfg(test)]
mod sample_tests;
#[cfg(test)]
mod tests;
