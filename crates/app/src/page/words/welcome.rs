//! Words of the first screen, and of the doors at the end of its tour.

pub(crate) const PROJECT: &str = "Code and manual";
/// Beside a follower, line by line.
pub(crate) const ELECTION_RING: [&str; 3] =
    ["Election timer: when", "the ring is full, this", "server asks for votes"];
/// The same beside a leader.
pub(crate) const LEADER_RING: [&str; 3] =
    ["The leader: every", "write goes through", "its log first"];
/// Between the servers.
pub(crate) const LETTERS: [&str; 3] = ["H heartbeat", "A entries", "V vote"];

/// Name of each door, and what is behind it.
pub(crate) const TO_STORY: (&str, &str) =
    ("A story", "Elections and lost writes, told step by step");
pub(crate) const TO_DISK: (&str, &str) = ("A broken disk", "Find one flipped bit, and put it back");
pub(crate) const TO_BROKEN: (&str, &str) =
    ("A broken promise", "Faults hit a known bug. When was it inevitable?");
/// The scenario behind the third door.
pub(crate) const BROKEN: &str = "weak-spot";
