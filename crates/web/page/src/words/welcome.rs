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
    text!("Run your own cluster"),
    text!("Write a key, crash a server, and see every memory and disk."),
];
pub(crate) const TO_EXAMPLE: [Text; 3] = [
    text!("Shared run · 2 min"),
    text!("A write outlives its leader"),
    text!("Follow it step by step, and then ask what if."),
];
/// The link behind that entry point. A translation is a link to the same run, with translated notes.
pub(crate) const EXAMPLE_RUN: Text = text!("link" =>
    "#s1=dVQ9b9swEEW2QlN_wgEZvNiqqA_bGYQi2YoU6VIg6MhQZ0swRaokFdVbxgL9C-2asUt-Sf-Cx85dC_RIRUmQIl4skXfvvXvv7KPXn3ttuGn69\
    k0SsyROfr06hlMYTOMQdO9kc40WGmdBIq_QREL21qEBdKICpSu0ZQYWsSrzFFwjdmWRtFTNHSqxL5etjWO2phO7V6JM_Wt4w22LypVZet6cQcu_LAY\
    ubZmGR6t4Z2vt_Ps1GttoVWbxMmY5TFcLoXtqT4sEBHeiXvQdEQPvnaartuPC-S6W0CdKiyJenqzyJSNmrUCl0PUOOnS-OcqXJ3GxXhVZ8d91pbdRv\
    qYhAIDG7oIxNBlIrXd0Qt5t0Tdwu4PZxxrvbYKa24daAioJaA5XhOovlHbBDqzI2RjebYLBnR6occMb6SuGOTQWHCGOWUht3dsZfKI0LjRwZam4vNB\
    eXZyyjCVkLQjDbU1y6HT1qDkALwSRP1dNQhBm9OBVeYZJawxnVN54uRVwaWioPWWmXFBE32YPTgfZGy2lJ7DxLGJxmmb2nhYlCkcjBtJpbRSbSFkg5\
    SB0t5_TQBUMjRonDp0U34hYLCdECrb1llbPBpkwvf8KhymDsdw--s-lq3W_rYNuIRs_j0LaMNhSIh_OJ750nSZsZcGgddw4b6g_X006DHaS7_3Gvuz\
    ofa-leIns8vQ97RKO0df8Gh-M9pRZsX6E9k6_iLpFZ59EcMXFDjZGt-TBhJTkrFgX4yIz3-Cp6CpPsqf69y94eBokjERhES704L0iosPN98ua01psD\
    je3h5sfc8CqGTciLN6YYqtpOjpGbshhQ7Lujo7-_rz7ffvn29fjhRUG6TcxaLO7on8Iv62TiCgiy0gLgzQKYtg_0CZDXw");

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
