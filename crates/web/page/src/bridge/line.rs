//! A simulation worker and the queue of commands waiting for it to become ready.

use std::cell::{Cell, RefCell};

use wasm_bindgen::prelude::*;

use super::program::{Program, WorkerEvent};

/// A connection to a worker. Dropping it terminates the worker.
pub(super) struct Line {
    program: Program,
    listens: Cell<bool>,
    waiting: RefCell<Vec<JsValue>>,
}

impl Line {
    /// Starts a worker and queues these commands for it.
    pub(super) fn start(
        program: &str,
        commands: Vec<JsValue>,
        hear: impl Fn(WorkerEvent) + Clone + 'static,
    ) -> Result<Line, JsValue> {
        let program = Program::start(program, "", hear)?;
        Ok(Line { program, listens: Cell::new(false), waiting: RefCell::new(commands) })
    }

    /// Sends an encoded command, or queues it if the worker is not ready.
    pub(super) fn send(&self, command: JsValue) {
        if self.listens.get() {
            self.program.post(&command);
        } else {
            self.waiting.borrow_mut().push(command);
        }
    }

    pub(super) fn is_open(&self) -> bool {
        self.listens.get()
    }

    pub(super) fn terminate(&self) {
        self.program.terminate();
    }

    /// Marks the worker as ready and sends the queued commands.
    pub(super) fn open(&self) {
        self.listens.set(true);
        for command in self.waiting.take() {
            self.program.post(&command);
        }
    }
}
