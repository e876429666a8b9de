//! Pauses a process and buffers its input.

use std::collections::VecDeque;

use super::{Input, Machine};

/// The capacity of the receive buffer: rafthttp's `recvBufSize`.
const RECEIVED_MAX: usize = 4_096;

/// The buffered input, in order. Holds at most one tick, like a Go ticker that is not read, and as many messages as
/// rafthttp's receive buffer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pause {
    inputs: VecDeque<Input>,
    has_tick: bool,
    messages: usize,
}

impl Pause {
    /// Buffers an input. Messages are limited by the [buffer size](Machine::has_capacity).
    fn push(&mut self, input: Input) {
        match &input {
            // The buffered tick or the next tick checks the timers.
            Input::Timers => return,
            Input::Tick if std::mem::replace(&mut self.has_tick, true) => return,
            Input::Message(_) => self.messages += 1,
            Input::Tick
            | Input::Boot
            | Input::Campaign
            | Input::Snapshot
            | Input::Stop
            | Input::Synced(_)
            | Input::SyncFailed(..)
            | Input::Request { .. }
            | Input::GaveUp(_)
            | Input::Watch { .. }
            | Input::Unreachable(_) => {}
        }
        self.inputs.push_back(input);
    }
}

impl Machine {
    /// Pauses the process.
    pub fn pause(&mut self) {
        if self.is_up() && self.pause.is_none() {
            self.pause = Some(Pause::default());
        }
    }

    /// Whether the process is paused.
    pub fn is_paused(&self) -> bool {
        self.pause.is_some()
    }

    /// Returns how many messages wait for a paused process.
    pub fn waiting_messages(&self) -> usize {
        self.pause.as_ref().map_or(0, |pause| pause.messages)
    }

    /// Whether another message fits. A paused process has a limited buffer.
    pub fn has_capacity(&self) -> bool {
        self.pause.as_ref().is_none_or(|pause| pause.messages < RECEIVED_MAX)
    }

    /// Returns the input if the process is running, or buffers it if the process is paused.
    pub fn take_in(&mut self, input: Input) -> Option<Input> {
        let Some(pause) = &mut self.pause else { return Some(input) };
        pause.push(input);
        self.fired.insert("pause");
        None
    }

    /// Resumes the process, and returns its buffered input.
    pub fn unpause(&mut self) -> VecDeque<Input> {
        self.pause.take().map_or_else(VecDeque::new, |pause| pause.inputs)
    }
}
