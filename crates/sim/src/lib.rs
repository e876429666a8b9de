//! A deterministic simulator for a cluster: machines, clocks, network, clients, faults and scenarios.
//!
//! A module imports only modules below it in this list. `tests/it/engines.rs` checks the order.
//!
//! ```text
//! crash_test   cuts the power at every disk operation of an action
//! tasks        turns the goal behind a button into scenario lines
//! shrink       finds a smaller scenario that violates the same invariant
//! seed_search  runs one seed of a seed search
//! stages       the stages of a user's action, found by running ahead
//! timeline     seeks to any point in a run, and branches from there
//! transcript   a run as text
//! console      executes a typed command
//! challenge    plays and judges the moves of a challenge
//! viewer       builds views of a world
//!
//! world        runs the next event, and schedules its effects as later events
//! head         the metadata that is saved with the disks
//! activity     what the pictures remember of a run
//! trails       request traces
//! trace        the record of all events, and its fingerprint
//! client       requests, watches and sessions
//! network      streams between servers, with latency, rules and cuts
//! queue        pending events, in a total order
//! judge        expectations and their results
//! link         a scenario in a URL
//!
//! ┌ scenario   the scenario language: text ⇄ actions at virtual times
//! │ fault      the kinds of fault, one file per kind, and random fault plans
//! │ workload   generated client traffic, one file per kind
//! │ check      checks invariants after every event
//! │ bugs       the injected bugs
//! │ host       the files and flags that an operator works with
//! │ machine    power, a disk and a server process
//! └ engine     one adapter per kind of server
//!
//! rule         network rules
//! rng          random streams
//! event_key    the total order of events
//!
//! view         a world as plain data, for panels and tests
//! invariant    the table of invariants, and violations
//! base         server numbers, client IDs, times and other plain types
//! ```
//!
//! The last three are from the crate [`sim_view`]. The eight bracketed modules are one layer and import each other: an action or a server is an enum of the types that
//! engines, faults and workloads define, and these parse actions and observe servers.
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

mod activity;
pub mod bugs;
pub mod challenge;
pub mod check;
pub mod client;
pub mod console;
pub mod crash_test;
pub mod engine;
mod event_key;
pub mod fault;
pub mod head;
pub mod host;
pub mod judge;
pub mod link;
pub mod machine;
pub mod network;
mod queue;
pub mod rng;
pub mod rule;
pub mod scenario;
pub mod seed_search;
pub mod shrink;
pub mod stages;
pub mod tasks;
pub mod timeline;
pub mod trace;
pub mod trails;
pub mod transcript;
pub mod viewer;
pub mod workload;
pub mod world;

pub use crate::base::Node;
pub use fault::Fault;
pub use head::{Head, HeadError, Outline};
pub use scenario::{Action, Scenario};
pub use sim_view::{self as view, base, invariant};
pub use world::{CommandState, Performed, World};
