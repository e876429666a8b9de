//! The total order of events.

/// An event's position in the queue. Its holder can cancel the event.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Key {
    pub(crate) at_ns: u64,
    pub(crate) class: u8,
    pub(crate) sequence: u64,
}
