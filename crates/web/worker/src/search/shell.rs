//! The search worker's browser glue, which receives one request and posts findings.

use wasm_bindgen::prelude::*;
use web_sys::{DedicatedWorkerGlobalScope, MessageEvent};

use web_protocol::search::PART;
use web_protocol::{pack, unpack};

/// Returns whether this worker was started as the search worker.
pub fn is_wanted() -> bool {
    let scope = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>();
    scope.is_ok_and(|scope| scope.name() == PART)
}

/// Starts the search worker.
pub fn start() {
    console_error_panic_hook::set_once();
    let Ok(scope) = js_sys::global().dyn_into::<DedicatedWorkerGlobalScope>() else { return };
    let hear = Closure::<dyn FnMut(MessageEvent)>::new({
        let scope = scope.clone();
        move |event: MessageEvent| {
            let asked = unpack(&event.data()).expect("page and search are of one build");
            super::search(&asked, &mut |finding| {
                // If this fails, there is no one left to report it to.
                let _ = scope.post_message(&pack(&finding));
            });
        }
    });
    scope.set_onmessage(Some(hear.into_js_value().unchecked_ref()));
    // The UI waits for this: module workers lose messages that are posted before they listen.
    let _ = scope.post_message(&"ready".into());
}
