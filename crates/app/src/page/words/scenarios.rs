//! Words of the menu: scenarios, a new cluster, the run as text.

use sim::view::GuessView;

use crate::page::model::card::Menu;
use crate::page::model::scenarios::Scenario;

pub(crate) const NO_WORKER: &str = "the engine did not start";
pub(crate) const MENU: &str = "Scenarios and clusters";
pub(crate) const MINE: &str = "My session";
pub(crate) const SCENARIOS: &str = "Scenarios";
pub(crate) const SCENARIOS_TITLE: &str =
    "Choose a scenario, set up a cluster, or edit this run as text";
pub(crate) const SCENARIOS_WAIT: &str = "The scenarios are being loaded …";

pub(crate) const MENDED: &str = "Fixed";
pub(crate) const MENDED_TITLE: &str = "The same run without the bug";
pub(crate) const FIXED_SAYS: &str = "The same events without the bug: what a correct cluster does.";
pub(crate) const WITHOUT_BUG: &str = "Without the bug";
pub(crate) const WITH_BUG: &str = "With the bug";
pub(crate) const STORY_OVER: &str =
    " The story ends here, and the cluster is yours: break it, write to it, or go back.";

pub(crate) const NEW_CLUSTER: &str = "New cluster";
pub(crate) const SYSTEM: &str = "System";
pub(crate) const FRESH_COSTS: &str = "It begins a session of its own. Yours stays as it is.";

pub(crate) const AS_TEXT: &str = "This run as text";
pub(crate) const TEXT_SAYS: &str = "Everything that was done, as a scenario. Change it and run it again: the same text gives the same run everywhere.";
pub(crate) const TEXT_WAIT: &str = "The text is being written …";
pub(crate) const TEXT_RUN: &str = "Run";
pub(crate) const TEXT_TO_HERE: &str = "Run to here";
pub(crate) const TEXT_TO_HERE_TITLE: &str =
    "Run it and stop at the time of the line with the caret";
pub(crate) const TEXT_SAVE: &str = "Save as a file";
pub(crate) const TEXT_AGAIN: &str = "Write it anew";
pub(crate) const SCENARIO_FILE: &str = "scenario.scn";

/// The name of a side of the menu.
pub(crate) fn side(menu: Menu) -> &'static str {
    match menu {
        Menu::Scenarios => SCENARIOS,
        Menu::Fresh => NEW_CLUSTER,
        Menu::Text => AS_TEXT,
    }
}

/// Ends the title of a scenario without its bug.
pub(crate) const FIXED: &str = ", fixed";

/// Writes a scenario without its bug: what a correct cluster does.
pub(crate) fn fixed(scenario: &Scenario) -> String {
    let heading = [format!("# {}{FIXED}", scenario.title), format!("# {FIXED_SAYS}")];
    let lines = heading.iter().map(String::as_str).chain(scenario.without_bug());
    lines.flat_map(|line| [line, "\n"]).collect()
}

/// How long a story takes to watch.
pub(crate) fn minutes(minutes: u32) -> String {
    format!("{minutes} min")
}

/// The way from the end of a story to the next one.
pub(crate) fn next_story(title: &str) -> String {
    format!("Next: {title}")
}

/// A setting of a new cluster.
#[derive(Debug)]
pub(crate) struct Setting {
    /// As a scenario has it.
    pub(crate) key: &'static str,
    /// As people say it.
    pub(crate) name: &'static str,
    /// What it does.
    pub(crate) says: &'static str,
    /// Names and values to choose from, the first one to begin with; if there is only one, any other can be typed.
    pub(crate) options: &'static [(&'static str, &'static str)],
}

const NODES: Setting = Setting {
    key: "nodes",
    name: "Servers",
    says: "A majority of them must be up and connected.",
    options: &[("3", "3"), ("1", "1"), ("2", "2"), ("4", "4"), ("5", "5"), ("7", "7"), ("9", "9")],
};
const LATENCY: Setting = Setting {
    key: "latency",
    name: "Network",
    says: "How long a message is on its way.",
    options: &[
        ("a city apart, 6 to 18 ms", "6ms..18ms"),
        ("one rack, 0.2 to 1 ms", "200us..1ms"),
        ("a continent apart, 40 to 90 ms", "40ms..90ms"),
    ],
};
const SYNC: Setting = Setting {
    key: "sync",
    name: "Fsync",
    says: "How long a disk takes to make writes durable.",
    options: &[
        ("SSD, 2 to 8 ms", "2ms..8ms"),
        ("fast SSD, 0.2 to 1 ms", "200us..1ms"),
        ("hard disk, 10 to 40 ms", "10ms..40ms"),
    ],
};
const SEED: Setting = Setting {
    key: "seed",
    name: "Seed",
    says: "All chance comes from it: the same seed gives the same run.",
    options: &[("42", "42")],
};

pub(super) static RAFT_SETTINGS: [Setting; 8] = [
    NODES,
    Setting {
        key: "version",
        name: "Version",
        says: "Releases differ in what they do after a fault.",
        options: &[("3.4.34", "3.4.34"), ("3.4.23", "3.4.23"), ("3.4.45", "3.4.45")],
    },
    LATENCY,
    SYNC,
    Setting {
        key: "tick",
        name: "Heartbeat interval",
        says: "An election begins after ten of them without a leader.",
        options: &[("50 ms", "50ms"), ("100 ms", "100ms"), ("500 ms", "500ms")],
    },
    Setting {
        key: "snapshot-count",
        name: "Snapshot count",
        says: "Entries between two snapshots. A small number shows them often.",
        options: &[("1,000", "1000"), ("100", "100"), ("10,000", "10000"), ("100,000", "100000")],
    },
    Setting {
        key: "quota",
        name: "Quota",
        says: "A larger database raises the NOSPACE alarm.",
        options: &[("2 GB", "2000MB"), ("16 MB", "16MB"), ("1 MB", "1MB")],
    },
    SEED,
];

pub(super) static ENSEMBLE_SETTINGS: [Setting; 8] = [
    Setting {
        says: "A majority of the voters must be up and connected. One runs standalone.",
        ..NODES
    },
    Setting {
        key: "observers",
        name: "Observers",
        says: "So many of the servers serve clients, but have no vote.",
        options: &[("none", ""), ("1", "1"), ("2", "2")],
    },
    LATENCY,
    SYNC,
    Setting {
        key: "tickTime",
        name: "tickTime",
        says: "A leader is given up after five ticks of silence.",
        options: &[("500 ms", "500ms"), ("200 ms", "200ms"), ("2 s", "2s")],
    },
    Setting {
        key: "snapCount",
        name: "snapCount",
        says: "Transactions between two snapshots, at most.",
        options: &[("1,000", "1000"), ("100", "100"), ("100,000", "100000")],
    },
    Setting {
        key: "reconfigEnabled",
        name: "reconfigEnabled",
        says: "Whether the command reconfig can add and remove servers.",
        options: &[("false", ""), ("true", "true")],
    },
    SEED,
];

/// The way to the next comment of a scenario.
pub(crate) const NEXT: &str = "Next";
pub(crate) const PREDICT: &str = "Your prediction";
pub(crate) const SKIP: &str = "Skip";

/// What became of a prediction.
pub(crate) fn guessed(GuessView { said, right }: &GuessView) -> String {
    if said == right {
        format!("You said “{said}”: right. ")
    } else {
        format!("You said “{said}”; it is “{right}”. ")
    }
}

/// Which comment of a scenario it is.
pub(crate) fn told(number: u32, of: u32) -> String {
    format!(" {number}/{of} ")
}

#[cfg(test)]
mod tests {
    use sim::scenario::{Action, Line, Statement};

    use super::*;

    #[test]
    fn a_scenario_with_a_bug_is_told_without_it_too() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../www/scenarios");
        for entry in std::fs::read_dir(folder).expect("the folder is there") {
            let path = entry.expect("it can be listed").path();
            let text = std::fs::read_to_string(&path).expect("it is text");
            let parsed = sim::Scenario::parse(&text).expect("it is tested elsewhere");
            let scenario = Scenario::of("group", "name", &text);
            assert_eq!(Some(scenario.title.as_str()), parsed.title(), "{}", path.display());
            assert!(!scenario.says.is_empty(), "{}", path.display());
            let is_bug = |line: &Line| matches!(line.statement, Statement::At(_, Action::Bug(_)));
            assert_eq!(parsed.lines.iter().any(is_bug), scenario.has_bug, "{}", path.display());
            let fixed =
                sim::Scenario::parse(&fixed(&scenario)).expect("it is a scenario without the bug");
            assert!(!fixed.lines.iter().any(is_bug), "{}", path.display());
        }
    }
}
