//! The simulation worker, which owns, runs and persists the world.
//!
//! | module | contents |
//! |---|---|
//! | [`playhead`] | maps real time to virtual time |
//! | [`run`] | playback of a world |
//! | [`journal`] | the console transcript |
//! | [`keeper`] | writes to the store and withholds output until it is durable |
//! | [`cadence`] | how often a session takes turns and sends frames |
//! | [`session`] | a run and its storage |
//! | [`revive`] | rebuilds a world from a stored session |
//! | [`welcome`] | preset clusters for new sessions |
//! | [`search`] | finds when a failure became inevitable, and shrinks the scenario |
//! | `shell` | timers, messages, lock and database (browser only) |

pub mod cadence;
pub mod journal;
pub mod keeper;
mod live;
pub mod playhead;
pub mod revive;
pub mod run;
pub mod search;
pub mod session;
#[cfg(target_arch = "wasm32")]
mod shell;
pub mod welcome;

#[cfg(target_arch = "wasm32")]
pub use shell::start;

#[cfg(test)]
mod tests;
