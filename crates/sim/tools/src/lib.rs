//! What runs on top of a simulated [`World`](sim::World). These tools read a world or run copies of it. They change a
//! run only by performing ordinary actions.
//!
//! A module imports only modules below it in this list. `xtask/src/layers` checks the order.
//!
//! ```text
//! crash_test   cuts the power at every disk operation of an action
//! shrink       finds a smaller scenario that violates the same invariant
//! seed_search  runs one seed of a seed search
//! steps        a run as a list of steps, with their outcomes
//! stages       the stages of a step, found by running ahead
//! tasks        turns the goal behind a button into scenario lines
//! timeline     seeks to any point in a run, and branches from there
//! transcript   a run as text
//! challenge    plays and judges the moves of a challenge
//! viewer       builds views of a world
//! ```
//!
//! `viewer`, `stages` and `crash_test` each have a submodule per engine. The integration tests are in `sim/world/tests`.

pub mod challenge;
pub mod crash_test;
pub mod seed_search;
pub mod shrink;
pub mod stages;
pub mod steps;
pub mod tasks;
pub mod timeline;
pub mod transcript;
pub mod viewer;
