//! The worker: owns the world, plays it, keeps it.
//!
//! | module | is |
//! |---|---|
//! | [`playhead`] | virtual time against real time |
//! | [`run`] | a world being played |
//! | [`journal`] | the console's lines |
//! | [`keeper`] | what goes into the store, and what waits for it |
//! | [`session`] | a run and where it is kept |
//! | [`revive`] | from a stored session back to a world |
//! | [`welcome`] | what fresh sessions begin with |
//! | `shell` | timers, messages, lock and database (browser) |

pub mod journal;
pub mod keeper;
mod live;
pub mod playhead;
pub mod revive;
pub mod run;
pub mod session;
#[cfg(target_arch = "wasm32")]
mod shell;
pub mod welcome;

#[cfg(target_arch = "wasm32")]
pub use shell::start;

#[cfg(test)]
mod tests;
