//! Tasks that end when the user leaves the place that started them.

use std::cell::Cell;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::rc::Rc;
use std::task::Poll;

use wasm_bindgen_futures::spawn_local;

/// A group of tasks. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Scope {
    /// How often the tasks have been ended.
    round: Rc<Cell<u64>>,
}

impl Scope {
    /// Runs a task. After [`Scope::end`], it does not continue from its next `await`.
    pub(crate) fn spawn(&self, mut task: Pin<Box<dyn Future<Output = ()>>>) {
        let (round, own) = (Rc::clone(&self.round), self.round.get());
        spawn_local(poll_fn(move |context| {
            if round.get() == own { task.as_mut().poll(context) } else { Poll::Ready(()) }
        }));
    }

    /// Ends all tasks that have been spawned so far.
    pub(crate) fn end(&self) {
        self.round.set(self.round.get() + 1);
    }
}
