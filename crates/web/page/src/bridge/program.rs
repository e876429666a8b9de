//! A web worker that is terminated when its handle is dropped.

use wasm_bindgen::prelude::*;
use web_sys::{ErrorEvent, MessageEvent, Worker};

use super::{pack, spawn};

/// An event from a web worker.
pub(crate) enum WorkerEvent {
    /// The worker posted a message.
    Message(MessageEvent),
    /// The worker crashed or failed to load.
    Error(ErrorEvent),
}

/// Owns a web worker and its event listeners.
pub(crate) struct Program {
    worker: Worker,
    _message: Closure<dyn FnMut(MessageEvent)>,
    _error: Closure<dyn FnMut(ErrorEvent)>,
}

impl Drop for Program {
    fn drop(&mut self) {
        self.worker.set_onmessage(None);
        self.worker.set_onerror(None);
        self.worker.terminate();
    }
}

impl Program {
    pub(super) fn terminate(&self) {
        self.worker.terminate();
    }

    /// Starts the worker. `part` selects its role if the script has several.
    pub(crate) fn start(
        program: &str,
        part: &str,
        hear: impl Fn(WorkerEvent) + Clone + 'static,
    ) -> Result<Program, JsValue> {
        let worker = spawn(program, part)?;
        let failed = hear.clone();
        let message = Closure::<dyn FnMut(_)>::new(move |event| hear(WorkerEvent::Message(event)));
        let error = Closure::<dyn FnMut(_)>::new(move |event| failed(WorkerEvent::Error(event)));
        worker.set_onmessage(Some(message.as_ref().unchecked_ref()));
        worker.set_onerror(Some(error.as_ref().unchecked_ref()));
        Ok(Program { worker, _message: message, _error: error })
    }

    /// Posts a message to the worker.
    pub(crate) fn say(&self, word: &impl serde::Serialize) {
        self.post(&pack(word));
    }

    /// Posts a JavaScript value, which may contain files.
    pub(crate) fn post(&self, message: &JsValue) {
        if let Err(error) = self.worker.post_message(message) {
            web_sys::console::error_2(&"the worker could not be reached:".into(), &error);
        }
    }
}
