//! The total order of events.

/// An event's position in the queue. Its holder can cancel the event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key {
    /// The time at which the event is due.
    pub at_ns: u64,
    /// Orders events that are due at the same time.
    pub class: u8,
    /// Orders events of the same time and class.
    pub sequence: u64,
}
