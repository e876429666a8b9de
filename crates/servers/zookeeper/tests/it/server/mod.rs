//! Tests the server on a simulated disk. The test controls the clients, the clock and the power.

mod answers;
mod boots;
pub(crate) mod ensemble;
mod lab;
mod power_cuts;
mod sessions;
mod snapshots;
mod watches;
