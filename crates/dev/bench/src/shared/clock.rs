//! A monotonic benchmark clock: the thread's CPU time, or the host's `performance.now` in WebAssembly.
//!
//! The benchmarks never block, so CPU time is an accurate measure. On a busy machine, wall-clock time would include
//! other processes in every block that is longer than a scheduler time slice. Long blocks would then appear several
//! times slower than short blocks.

/// Returns nanoseconds since an arbitrary start. In WebAssembly, the resolution is about one microsecond.
#[cfg(unix)]
pub fn now_ns() -> f64 {
    use rustix::time::{ClockId, clock_gettime};
    let now = clock_gettime(ClockId::ThreadCPUTime);
    now.tv_sec as f64 * 1e9 + now.tv_nsec as f64
}

/// Returns wall-clock nanoseconds since the first call.
#[cfg(not(any(unix, target_arch = "wasm32")))]
pub fn now_ns() -> f64 {
    use std::sync::OnceLock;
    use std::time::Instant;
    static START: OnceLock<Instant> = OnceLock::new();
    START.get_or_init(Instant::now).elapsed().as_nanos() as f64
}

/// Returns nanoseconds since an arbitrary start. In WebAssembly, the resolution is about one microsecond.
#[cfg(target_arch = "wasm32")]
pub fn now_ns() -> f64 {
    use wasm_bindgen::prelude::wasm_bindgen;
    #[wasm_bindgen]
    extern "C" {
        #[wasm_bindgen(js_namespace = performance)]
        fn now() -> f64;
    }
    now() * 1e6
}
