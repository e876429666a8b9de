//! UI text for Welcome. Text that names the engine is in `engine`.

use phrase::{Text, text};
use sim_view::Node;

pub(crate) const PROJECT: Text = text!("Source code and license");
/// Pages of the documentation, with their paths in the site.
pub(crate) const MANUAL: [(Text, &str); 2] =
    [(text!("Documentation"), "docs/README.html"), (text!("CLI"), "docs/reference/cli.html")];
pub(crate) const CRASH_ANOTHER: Text = text!("Crash another");
pub(crate) const CRASH_LEADER: Text = text!("Crash the leader");
pub(crate) const WRITE_KEY: Text = text!("Write a key");

/// Labels in the cluster view: a name and what it means.
pub(crate) const LEADER_LABEL: [Text; 2] = [text!("Leader"), text!("Every write goes through it")];
pub(crate) const TIMER_LABEL: [Text; 2] =
    [text!("Election timer"), text!("A full ring starts an election")];
pub(crate) const MESSAGES_LABEL: [Text; 2] = [text!("Messages"), text!("H: heartbeat, A: append")];

/// Entry points: their kind, their title and what they show.
pub(crate) const FIRST_LESSON: &str = "one-server";
pub(crate) const TO_STORY: [Text; 3] = [
    text!("Course · 33 lessons"),
    text!("Start the course"),
    text!("From one server and one value to elections, crashes and compaction."),
];
pub(crate) const TO_GROWTH: [Text; 3] = [
    text!("Over time · 1 min"),
    text!("Why the database grows"),
    text!("See what grows under a load, and what brings it down."),
];
pub(crate) const TO_SERVER: [Text; 3] = [
    text!("Workbench"),
    text!("Look inside a server"),
    text!("Write a key, crash a server, and see its memory and its disk."),
];
pub(crate) const TO_EXAMPLE: [Text; 3] = [
    text!("Shared run · 2 min"),
    text!("A write outlives its leader"),
    text!("Follow it step by step, and then ask what if."),
];
/// The link behind that entry point. A translation is a link to the same run, with translated notes.
pub(crate) const EXAMPLE_RUN: Text = text!("link" =>
    "#s1=dVSxbtswEEW2Qkt_4YAMXmxVlCzbGYQi2YoU6VIg6MhQZ0swRaokFVVbxgL9hXbN2CVf0l_I2LlrgR6pKAlS2Isl8u69d--dffT6c6cNN3\
    XXvEnikzj59eoYTqE3tUPQnZP1NVqonQWJvEQTCdlZhwbQiRKULtEWGVjEslim4GqxL_KkoWruUImhWDU2jtmGTuygRJH61_CGuwaVK7L0vD6D\
    hn9Z9FzaIg2PVvHWVtr592s0ttaqyOJVzJYwXS2E7qg9zRMQ3Ilq0bVEDLxzmq6algvnu1hCnyjN83h1sl6uGDFrBSqFtnPQovPN0XJ1EuebdZ\
    7l_12XehctNzQEANDYbTCGJgOp9Z5OyLod-gZu9zD7WOGDTVBx-1hLQAUBzeGKUP2F0i7YgSU5G8O7bTC41T01bnktfUU_h9qCI8QxC6mtezuD\
    T5TGhQauLBUXF9qri1OWsYSsBWG4rUgOna6fNAfghSDyl6pJCMKMHrwqzzBpjeGMymsvtwQuDQ01UGbKBUX0bQZwOsjeaik9gY1nEYvTNLMPtC\
    hROBoxkE5ro9hEygIpB6HbYU4DldDXapw4dFJ8I2K-mhAp2MZbWr4YZML0_ivspwzGcvvkP5eu0t2uCrqFrP08CmnDYEeJfDif-NJNmrC1BYPW\
    ceO8of58Pekw2Eo--I097OhDr6V4iezy9D3tEo7RV_waH432lFm-eYL2Th9E3aGzzyK44mIPW6Mb8mBCSpYs3-TjIjPf4Knoaplkz_UPBzw8DR\
    JGorAIF7r3XhHR_c33y4rTWmzvb27vb37MAct63IiweGOKjabp6Bi5IYcNybo7Ovr78-737Z9vX48XVhik30Svzf6K_iH8tk4ioogsIy0M0iiI\
    Yf8AqqoRng");

pub(crate) fn restart(node: Node) -> String {
    said!("Restart {node}")
}

pub(crate) fn inside_of(node: Node) -> String {
    said!("Inside {node}")
}

pub(crate) const FIRST_ELECTION: Text = text!("The servers start and elect a leader.");
/// What Welcome suggests after an action has played.
pub(crate) const AFTER_WRITE: Text =
    text!("The write is committed. What happens if the leader crashes now?");
pub(crate) const AFTER_RESTART: Text = text!("Click any server to open the workbench.");

pub(crate) fn heartbeats(node: Node) -> String {
    said!("{node} is the leader. Its heartbeats reset the followers’ election timers.")
}

pub(crate) fn survived(node: Node) -> String {
    said!("{node} is the new leader. The write survived, because a majority had it on disk.")
}
