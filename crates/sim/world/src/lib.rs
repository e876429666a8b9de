//! A deterministic simulator for a cluster. A [`World`] joins machines, clocks, a network and clients, and runs a scenario
//! on them.
//!
//! A module imports only modules below it in this list. `xtask/src/layers` checks the order.
//!
//! ```text
//! console      executes a typed command
//! world        runs the next event, and schedules its effects as later events
//! head         the metadata that is saved with the disks
//! activity     what the pictures remember of a run
//! series       the servers' sizes over time
//! trails       request traces
//! trace        the record of all events, and its fingerprint
//! client       requests, watches and sessions
//! network      streams between servers, with latency, rules and cuts
//! queue        pending events, in a total order
//! judge        expectations and their results
//! host         the files and flags that an operator works with
//! ```
//!
//! The other modules are re-exported: [`check`] is the crate `sim-check`, and the rest is from [`sim_core`]. Views, the
//! timeline and the seed search are above this crate, in `sim-tools`.
//!
//! A [`World`] is a pure function of its scenario. The crate uses no wall clock, threads, floats or hash map iteration.
//! All randomness derives from the seed, with one stream per consumer ([`rng`]). Equal runs have equal fingerprints on
//! every machine and in every browser.
//!
//! A world can be saved and resumed. A [`Head`] and the disks are enough, because the `reload` that follows, which
//! power-cycles all servers, depends on nothing else.
//!
//! ```
//! use sim::{Scenario, World};
//!
//! let scenario = Scenario::parse("cluster etcd nodes=3 seed=42\n2s put greeting hello\n")?;
//! let mut world = World::of_scenario(&scenario);
//! world.run_until(scenario.ends_ns());
//! assert_eq!(world.operations().acknowledged, 1);
//! # Ok::<(), sim::scenario::ParseError>(())
//! ```

pub mod activity;
pub mod client;
pub mod console;
pub mod head;
pub mod host;
pub mod judge;
pub mod network;
mod queue;
pub mod series;
pub mod trace;
pub mod trails;
pub mod world;

pub use base::Node;
pub use fault::Fault;
pub use head::{Head, HeadError, Outline};
pub use scenario::{Action, Scenario};
pub use sim_check as check;
pub use sim_core::{
    base, bugs, engine, event_key, fault, invariant, link, machine, path, rng, rule, scenario,
    view, workload,
};
pub use world::{CommandState, Performed, World};
