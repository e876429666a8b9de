//! Turns stored objects into manifests that work in a cluster.
//!
//! [`Manifest`] converts one object. [`Recovery`] chooses among many and orders them. Both follow the table in `rules`,
//! and describe in [`Notes`] what they left out or changed, and what the user must still do.

mod accident;
mod cautions;
mod convert;
mod creator;
mod custom;
mod manifest;
mod notes;
mod plan;
mod prepare;
mod rules;

pub use accident::{Since, keep_accident};
pub use manifest::{Manifest, UnknownKind};
pub use notes::{Note, Notes, Topic};
pub use plan::{Recovery, Unrecoverable};
