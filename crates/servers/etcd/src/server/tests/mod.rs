//! Tests that run servers on simulated disks. Each test controls the network, the clock and the power supply.

mod answers;
mod backend;
mod chaos;
mod corruption;
mod crashes;
mod durability;
mod kills;
mod lab;
mod leases;
mod library;
mod members;
mod membership;
mod memory_snapshots;
mod quota;
mod recovery;
mod releases;
mod snapshots;
mod watches;
