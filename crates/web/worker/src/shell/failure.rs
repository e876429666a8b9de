//! Reports the end of the worker to the page: a panic with a link that repeats it, or a lack of memory.

use std::cell::{Cell, RefCell};

use js_sys::WebAssembly::RuntimeError;
use wasm_bindgen::prelude::*;
use web_protocol::{Event, pack};
use web_sys::{DedicatedWorkerGlobalScope, ErrorEvent};

thread_local! {
    /// The link that is reported on a panic.
    pub(super) static LIFELINE: RefCell<Option<String>> = const { RefCell::new(None) };
    /// Set after a panic or a trap, when the worker's state can no longer be trusted.
    pub(super) static IS_DEAD: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn report_panics(scope: &DedicatedWorkerGlobalScope) {
    let scope = scope.clone();
    std::panic::set_hook(Box::new(move |panic| {
        console_error_panic_hook::hook(panic);
        if !IS_DEAD.replace(true) {
            let link = LIFELINE.try_with(|link| link.try_borrow().ok()?.clone()).ok().flatten();
            let event = Event::Panicked { message: panic.to_string().into(), link };
            // If this fails, there is no one left to report it to.
            let _ = scope.post_message(&pack(&event));
        }
    }));
}

/// A failed allocation is a trap without a panic. Any other trap goes on to the page as an error event.
pub(super) fn report_traps(scope: &DedicatedWorkerGlobalScope, used_memory: fn() -> u64) {
    // There may be no memory to encode it later.
    let message = pack(&Event::OutOfMemory);
    let on_error = Closure::<dyn FnMut(ErrorEvent)>::new({
        let scope = scope.clone();
        move |event: ErrorEvent| {
            let is_trap = event.error().is_instance_of::<RuntimeError>();
            if is_trap && !IS_DEAD.replace(true) && !can_double(used_memory()) {
                event.prevent_default();
                let _ = scope.post_message(&message);
            }
        }
    });
    let added =
        scope.add_event_listener_with_callback("error", on_error.into_js_value().unchecked_ref());
    added.expect("a worker takes listeners");
}

/// The allocation that failed is unknown. The largest likely one doubles a buffer that has all the memory in use.
fn can_double(used_bytes: u64) -> bool {
    let mut probe = Vec::<u8>::new();
    let is_granted =
        usize::try_from(2 * used_bytes).is_ok_and(|bytes| probe.try_reserve_exact(bytes).is_ok());
    // The compiler may otherwise drop an allocation that nothing uses.
    std::hint::black_box(probe);
    is_granted
}
