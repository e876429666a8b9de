//! Exports the benchmarks to a WebAssembly host, such as `node.mjs`.

use wasm_bindgen::prelude::wasm_bindgen;

use crate::Selection;
use crate::shared::measure::Effort;

/// Measures the area's cases whose names contain `filter`. Returns the same lines as the native program, or throws an
/// error message.
#[wasm_bindgen]
pub fn measure(area: &str, filter: &str, budget_ms: f64) -> Result<String, String> {
    let effort = Effort { budget_ms, blocks: None };
    let selection = Selection { filter: filter.to_owned(), effort };
    let mut lines = String::new();
    (crate::area(area)?.run)(&selection, &mut |measurement| {
        lines.push_str(&measurement.line());
        lines.push('\n');
    });
    Ok(lines)
}

/// Returns the stress scenario's fingerprints for the seeds in `from..to`.
#[cfg(feature = "sim")]
#[wasm_bindgen]
pub fn fingerprints(from: u64, to: u64) -> String {
    crate::sim::fingerprints(from..to)
}
