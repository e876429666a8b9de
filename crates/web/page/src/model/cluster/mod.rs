//! Lays out the picture of the cluster: where servers, clients and partitions are, and how messages move.

pub(crate) mod geometry;
pub(crate) mod motion;
mod partition;
pub(crate) mod ring;
pub(crate) mod seats;
