//! Benchmark cases, the harness that runs them, and the comparison report.
//!
//! `cargo xtask bench AREA` builds this crate and the benchmark programs for other implementations (`rivals/`, which
//! include [`shared`] by path). It can also build the cases as WebAssembly. It then runs each program several times and
//! collects the results; see [`report`]. Each program in the comparison is called a *contender*.
//!
//! To add an area, write a module that defines an [`Area`] and add it to [`AREAS`].

// WebAssembly runs the cases through this library. Native runs use the binary in `main.rs`.
#[cfg(feature = "etcd")]
pub mod etcd;
#[cfg(feature = "raft")]
pub mod raft;
pub mod report;
#[cfg(feature = "sim")]
mod series;
pub mod shared;
#[cfg(feature = "sim")]
pub mod sim;
mod table;
#[cfg(target_arch = "wasm32")]
mod wasm;
#[cfg(feature = "zookeeper")]
pub mod zookeeper;

use shared::measure::{Effort, Measurement};

/// All benchmark areas. Each area is a cargo feature of this crate.
pub const AREAS: &[Area] = &[
    #[cfg(feature = "raft")]
    raft::AREA,
    #[cfg(feature = "etcd")]
    etcd::AREA,
    #[cfg(feature = "sim")]
    sim::AREA,
    #[cfg(feature = "zookeeper")]
    zookeeper::AREA,
];

/// A callback that receives each result as soon as it is measured.
pub type Listener<'a> = &'a mut dyn FnMut(&Measurement);

/// A group of benchmarks for one part of the project.
#[derive(Clone, Copy, Debug)]
pub struct Area {
    /// The area's name on the command line.
    pub name: &'static str,
    /// Runs the selected cases and passes each result to the listener.
    pub run: fn(&Selection, Listener<'_>),
    /// The performance targets for the area's cases.
    pub targets: &'static [Target],
}

/// Selects which cases to run and for how long.
#[derive(Clone, Debug)]
pub struct Selection {
    /// Runs only the cases whose names contain this string.
    pub filter: String,
    /// How long to measure each case.
    pub effort: Effort,
}

/// The performance target for one case.
#[derive(Clone, Copy, Debug)]
pub struct Target {
    /// The case's name.
    pub case: &'static str,
    /// Maximum nanoseconds per operation in a native build.
    pub ns: Option<f64>,
    /// Maximum nanoseconds per operation in WebAssembly.
    pub wasm_ns: Option<f64>,
    /// Minimum speedup over every peer implementation.
    pub times_peer: Option<f64>,
    /// Maximum memory overhead per log entry in bytes, excluding its payload.
    pub bytes_per_entry: Option<f64>,
}

impl Target {
    /// Creates a target with no limits.
    pub const fn of(case: &'static str) -> Self {
        Self { case, ns: None, wasm_ns: None, times_peer: None, bytes_per_entry: None }
    }

    /// Whether the target has no limits.
    pub const fn asks_nothing(&self) -> bool {
        self.ns.is_none()
            && self.wasm_ns.is_none()
            && self.times_peer.is_none()
            && self.bytes_per_entry.is_none()
    }
}

/// Looks up an area by name. The error lists the available areas.
pub fn area(name: &str) -> Result<&'static Area, String> {
    AREAS.iter().find(|area| area.name == name).ok_or_else(|| {
        let names: Vec<&str> = AREAS.iter().map(|area| area.name).collect();
        format!("`{name}` has no benches yet; there are some for: {}", names.join(", "))
    })
}
