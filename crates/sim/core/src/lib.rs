//! The parts of a simulated cluster: its scenario, faults, workloads, machines and servers.
//!
//! Nothing here sees the whole cluster or checks it. The crate `sim` runs these parts as a world, and re-exports them.
//!
//! A module imports only modules below it in this list. `xtask/src/layers` checks the order.
//!
//! ```text
//! link         a scenario in a URL
//!
//! ┌ scenario   the scenario language: text ⇄ actions at virtual times
//! │ fault      the kinds of fault, one file per kind, and random fault plans
//! │ workload   generated client traffic, one file per kind
//! │ bugs       the injected bugs
//! │ machine    power, a disk and a server process
//! └ engine     one adapter per kind of server
//!
//! rule         network rules
//! rng          random streams
//! path         absolute paths
//! event_key    the total order of events
//!
//! view         a world as plain data, for panels and tests
//! invariant    the table of invariants, and violations
//! base         server numbers, client IDs, times and other plain types
//! ```
//!
//! The last three are from the crate [`sim_view`]. The six bracketed modules are one layer and import each other: an
//! action or a server is an enum of the types that engines, faults and workloads define, and these parse actions and
//! observe servers.

pub mod bugs;
pub mod engine;
pub mod event_key;
pub mod fault;
pub mod link;
pub mod machine;
pub mod path;
pub mod rng;
pub mod rule;
pub mod scenario;
pub mod workload;

pub use sim_view::{self as view, base, invariant};
