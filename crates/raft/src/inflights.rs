//! Limits the number and total size of pipelined append messages to a follower (thesis 10.2.1).

use std::collections::VecDeque;

/// A sliding window of unacknowledged append messages, oldest first.
///
/// Invariants: the messages' last indexes increase, `bytes` is their total payload size, and the window holds at most
/// `max_count` messages.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inflights {
    /// The last entry index and the payload size of each message.
    window: VecDeque<(u64, u64)>,
    bytes: u64,
    max_count: usize,
    max_bytes: u64,
}

impl Inflights {
    pub(crate) fn new(max_count: usize, max_bytes: u64) -> Self {
        Self { max_count, max_bytes, ..Self::default() }
    }

    /// Returns the number of in-flight messages.
    pub fn count(&self) -> usize {
        self.window.len()
    }

    /// Returns the total payload size of the in-flight messages, in bytes.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Whether the window has reached its message or byte limit. The last message may exceed the byte limit.
    pub fn is_full(&self) -> bool {
        self.window.len() >= self.max_count || self.max_bytes != 0 && self.bytes >= self.max_bytes
    }

    /// Records a sent message whose last entry is at `index`.
    #[inline]
    pub(crate) fn add(&mut self, index: u64, bytes: u64) {
        assert!(!self.is_full(), "cannot add into a Full inflights");
        assert!(
            self.window.back().is_none_or(|(last, _)| *last < index),
            "messages are sent in the order of the log"
        );
        self.window.push_back((index, bytes));
        self.bytes += bytes;
    }

    /// Frees the messages that an acknowledgment of `index` covers.
    #[inline]
    pub(crate) fn free_to(&mut self, index: u64) {
        while let Some((last, bytes)) = self.window.front().copied()
            && last <= index
        {
            self.window.pop_front();
            self.bytes -= bytes;
        }
    }

    pub(crate) fn reset(&mut self) {
        self.window.clear();
        self.bytes = 0;
    }
}
