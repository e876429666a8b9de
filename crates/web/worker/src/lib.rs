//! The simulation worker, which owns, plays and saves the open run.
//!
//! A module imports only from the modules below it.
//!
//! | module | contents |
//! |---|---|
//! | `shell` | the browser: messages, timers, locks, IndexedDB, and which session is open |
//! | [`session`] | a run with its persistence: executes commands, and sends frames |
//! | [`persistence`] | where a run is saved, and when |
//! | [`run`] | a run's [kind](web_protocol::RunKind) and parts, and what the user does with them |
//! | `steps` | the list of steps, and the stages of the open step |
//! | [`playback`] | where a run is played: its timeline, clock and seeks |
//! | `console` | the lines that wait for a response, and the terminal |
//! | [`journal`] | the transcript, groups and notes of each branch |
//! | [`position`], [`reply`] | events and times, and replies |
//! | [`welcome`] | preset clusters |
//! | [`search`] | a second worker that finds when a failure became inevitable, and shrinks the scenario |

mod console;
pub mod journal;
pub mod persistence;
pub mod playback;
pub mod position;
pub mod reply;
pub mod run;
pub mod search;
pub mod session;
#[cfg(target_arch = "wasm32")]
mod shell;
mod steps;
pub mod welcome;

pub use console::{programs, usages};
#[cfg(target_arch = "wasm32")]
pub use shell::start;

#[cfg(test)]
mod tests;
