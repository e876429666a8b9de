//! Words of the first screen, and of the doors at the end of its tour.

use phrase::{Text, text};

pub(crate) const PROJECT: Text = text!("Code and manual");
/// Beside a follower, in three lines.
pub(crate) const ELECTION_RING: Text =
    text!("Election timer: when\nthe ring is full, this\nserver asks for votes");
/// The same beside a leader.
pub(crate) const LEADER_RING: Text = text!("The leader: every\nwrite goes through\nits log first");
/// Between the servers.
pub(crate) const LETTERS: [Text; 3] = [text!("H heartbeat"), text!("A entries"), text!("V vote")];

/// Name of each door, and what is behind it.
pub(crate) const TO_STORY: (Text, Text) =
    (text!("A story"), text!("Elections and lost writes, told step by step"));
pub(crate) const TO_DISK: (Text, Text) =
    (text!("A broken disk"), text!("Find one flipped bit, and put it back"));
pub(crate) const TO_BROKEN: (Text, Text) =
    (text!("A broken promise"), text!("Faults hit a known bug. When was it inevitable?"));
/// The scenario behind the third door.
pub(crate) const BROKEN: &str = "weak-spot";
