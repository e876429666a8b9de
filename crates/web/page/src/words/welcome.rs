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
    "#s1=ZVPNjtNIENas9uTLvkJJc9wZYztxxrDyIdldTAQaGIQymdx62jXuVuxu0z_x-A2QeADegCMXHoGn4BU4c0VQdhI44Et318_3VX1VPvnrtd\
    eGGembB1GYhdH3P0_hlTCIYNHs0NjgFK4Fc8DgThrrYCetdGCF7uyjYww5uXQ9sJYZdwa21h2g0r4SQJmf3sUP4gicpnAEpIQeGrSWVQjOsB3W\
    IZH8P9qTNKJMZyRacAINghzQrWItUQ7YmuxjObVmJdwaqaox9FCeVgiddEIqEKy-o7hGKu_wDJgqgTMFxiu40wZK1tuB-JXpH0HrHVTUtSM4EF\
    jX-mwAVVDhL8c_exM3zIqRskZWogkDXnvr0AA6XoLSJdp8MjRb5tMEnOTbPI0aCzVzqHifzxobhnFGFtsrnifDc3xh1VDz-SR5KhfQsPvzjtU2\
    T8brUYLhPWgutcon4SyMpz_VOefaU_qgIWeOi3PfEjEw7zS5mpZxN2TFEX3gW-sMsuZc6twZj0GSpuHs4cV0FlMpWoFKRlVaEoDQgunsYZhmF-\
    kk_c1d6iqYZrMwiSdxRN0cFFJJEIdJOkuyJIovLBi0jvZjb5-kWTSN0yzdg8Wj0AQWfDw5-fbh45f3X9--Of38h5OuRphDZ6RD0N7VckerIZ09\
    iB9YGiNt7HEYe24KuUUaMo6RuqOJD1KH8IKKsHCJ9-64j53QsEVs90s08oSB5TRyBZ0221sa2dALWEc_SoVBQF3Q5saQBJXRJCPM_ezZxXO-mO\
    PhvFrONfv7cdxdLY7nvJrTVwgzXa8X80W5KkTL-8WWrS_NshCC7n6z3tRcLvTm-n67LF7uNv20WiVid_C35X9ZtSqyiierevmk1Dfrq4pd39hl\
    sSKcq6osRL0sLvub9aVeFo_95t-Fu51syFZHFCN4c99u1ks_VPIDZQuvZw");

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
