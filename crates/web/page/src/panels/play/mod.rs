//! The controls for playing by hand. The buttons for a server's files are in [`storage`](super::storage).

pub(super) mod client;
pub(super) mod crash_test;
mod notes;
pub(super) mod run_title;
pub(super) mod servers;
pub(super) mod stages;
mod step_form;
pub(crate) mod step_row;
pub(super) mod steps;
