//! Turns the servers' sizes into counter events, with one track for each server and size.
//!
//! A track has every change, not only the samples that a long series keeps, so that it agrees with the spans at any zoom.

use serde_json::{Value, json};
use sim::World;
use sim::series;
use sim::view::Sizes;

use super::microseconds;

/// Each server's sizes as they were last written, if it has run.
#[derive(Default)]
pub(super) struct Counters(Vec<Option<Sizes>>);

impl Counters {
    /// Returns an event for each size that has changed since the last call.
    pub(super) fn changes(&mut self, world: &World) -> Vec<Value> {
        let series = world.series().expect("`run` measures from the first event");
        self.0.resize(series.nodes().count(), None);
        let mut events = Vec::new();
        for (node, written) in series.nodes().zip(&mut self.0) {
            let Some(sample) = series.last(node) else { continue };
            // The format has no gaps, so a server that is down has zeros.
            let sizes = sample.sizes.unwrap_or_default();
            let before = written.replace(sizes);
            for metric in series::columns(world.spec().engine.engine()) {
                if before.is_none_or(|before| before[metric] != sizes[metric]) {
                    events.push(json!({
                        "ph": "C",
                        "pid": node.0,
                        "name": metric.column(),
                        "ts": microseconds(sample.at_ns),
                        "args": {"value": sizes[metric]},
                    }));
                }
            }
        }
        events
    }
}
