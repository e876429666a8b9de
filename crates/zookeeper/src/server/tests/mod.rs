//! A server with real steps and a real disk; the test is the clients, the clock and the cable.

mod answers;
mod boots;
mod ensemble;
mod lab;
mod power_cuts;
mod sessions;
mod snapshots;
mod watches;
