//! Runs the simulation in real time. This layer has no sockets.
//!
//! [`start`] returns a [`Driver`], through which the network tasks send requests and commands. The simulation records
//! every action, runs the scene, and publishes each server's [`ServerState`].

mod clock;
mod command;
mod connections;
mod data_dir;
mod durability;
mod exits;
mod handle;
mod pending;
mod record;
mod report_file;
mod runner;
mod scene;
mod server_state;
mod simulation;
mod startup;

pub(crate) use clock::Clock;
pub(crate) use command::ControlCommand;
pub(crate) use connections::{ConnectionInfo, Remote, Shared};
pub use data_dir::RestoreError;
pub(crate) use data_dir::restored_world;
pub use durability::DataKeeper;
pub(crate) use durability::Durability;
pub use handle::RunSummary;
pub(crate) use handle::{Driver, StreamEvent, start};
pub(crate) use pending::refused;
pub(crate) use record::{Recorder, readable};
pub(crate) use runner::RunEnded;
pub use scene::{
    FaultTime, HitOutcome, HitRequest, Hits, SCENES, Scene, SceneError, SceneReport, SceneResult,
    SceneSpec, Verdict,
};
pub(crate) use server_state::{ListenerState, ServerState, etcd_view};
pub(crate) use simulation::Setup;
pub(crate) use startup::ready_world;
