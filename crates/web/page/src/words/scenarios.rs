//! UI text for scenarios: the new cluster form, the editor and story translation.

use phrase::{Text, looked_up, text};
use sim_view::escape_bidi;

use crate::model::scenarios::Scenario;

pub(crate) const NO_WORKER: Text = text!("the engine did not start");
pub(crate) const SCENARIOS_WAIT: Text = text!("Loading the stories…");
pub(crate) const NO_FILE: Text = text!(
    "The scenario file could not be loaded. Run quorarium lab FILE.scn, and open the URL that it prints."
);

pub(crate) const MENDED: Text = text!("Run without the bug");
const FIXED_SAYS: Text = text!("The same events without the bug: what a correct cluster does.");
pub(crate) const WITHOUT_BUG: Text = text!("Without the bug");
pub(crate) const WITH_BUG: Text = text!("With the bug");

pub(crate) const NEW_CLUSTER: Text = text!("New cluster");
pub(crate) const SYSTEM: Text = text!("System");
pub(crate) const FRESH_COSTS: Text = text!("The new cluster is saved beside your other clusters.");

pub(crate) const AS_TEXT: Text = text!("Edit as a scenario");
pub(crate) const TEXT_SAYS: Text = text!(
    "This scenario has every action of the run. Edit it and run it again. The same text gives the same run on any machine."
);
pub(crate) const DRAFT_SAYS: Text = text!(
    "This is your draft, which can differ from the open run. It stays in the editor until you replace it."
);
pub(crate) const DRAFT_NOT_SAVED: Text = text!(
    "This draft is not saved. The browser's storage may be full or blocked. Save the draft to a file."
);
pub(crate) const RECORDING_NOT_SAVED: Text = text!(
    "This draft is a recording, which can hold secrets, so only this tab keeps it. Save the draft to a file."
);
pub(crate) const OTHER_DRAFT_SAVED: Text = text!(
    "The browser has saved a different draft, so only this tab has this text. Editing or running this text replaces the saved draft."
);
pub(crate) const STORY_GUIDE: (Text, &str) =
    (text!("Write a lesson or a challenge"), "docs/guides/write-a-lesson.html");
/// The site's templates, by name.
pub(crate) const TEMPLATES: [(&str, Text); 2] =
    [("my-lesson", text!("New lesson")), ("my-challenge", text!("New challenge"))];
pub(crate) const EDIT_OPEN_RUN: Text = text!("Edit the open run");
pub(crate) const OPEN_SAVED_DRAFT: Text = text!("Open the saved draft");
pub(crate) const REPLACE_DRAFT: Text = text!("Replace your text?");
pub(crate) const TEXT_WAIT: Text = text!("Generating the scenario…");
pub(crate) const TEXT_RUN: Text = text!("a button" => "Run");
pub(crate) const TEXT_TO_HERE: Text = text!("Run to here");
pub(crate) const TEXT_TO_HERE_TITLE: Text =
    text!("Run it and stop at the time of the line with the caret");
pub(crate) const TEXT_SAVE: Text = text!("Save to a file");
pub(crate) const SCENARIO_FILE: &str = "scenario.scn";

/// Ends the title of a scenario without its bug.
pub(crate) const FIXED: &str = " (fixed)";

/// Returns a scenario's text without its injected bug.
pub(crate) fn fixed(scenario: &Scenario) -> String {
    let heading = [format!("# {}{FIXED}", scenario.title), format!("# {}", FIXED_SAYS.english())];
    let lines = heading.iter().map(String::as_str).chain(scenario.without_bug());
    lines.flat_map(|line| [line, "\n"]).collect()
}

/// How long a story takes to watch.
pub(crate) fn minutes(minutes: u32) -> String {
    said!("{minutes} min")
}

/// A setting of a new cluster.
#[derive(Debug)]
pub(crate) struct Setting {
    /// The key in a `cluster` line.
    pub(crate) key: &'static str,
    /// The display name.
    pub(crate) name: Text,
    /// The description.
    pub(crate) says: Text,
    /// The option that *real defaults* chooses, if the first one is scaled down.
    pub(crate) real: Option<&'static str>,
    /// Labels and values, with the default first. With only one option, the user can type any value.
    pub(crate) options: &'static [(Text, &'static str)],
}

const OFF: Text = text!("setting" => "off");

/// The choice between small and real values for the other settings. It has no key on the `cluster` line.
pub(crate) const SCALE: Setting = Setting {
    key: "scale",
    name: text!("Sizes"),
    says: text!("With real defaults, new files and snapshots are rare."),
    real: Some("real"),
    options: &[(text!("small, to watch"), "small"), (text!("real defaults"), "real")],
};

const NODES: Setting = Setting {
    key: "nodes",
    name: text!("Servers"),
    says: text!("A majority of them must be up and connected."),
    real: None,
    options: &[
        (Text::of("3"), "3"),
        (Text::of("1"), "1"),
        (Text::of("2"), "2"),
        (Text::of("4"), "4"),
        (Text::of("5"), "5"),
        (Text::of("7"), "7"),
        (Text::of("9"), "9"),
    ],
};
const LATENCY: Setting = Setting {
    key: "latency",
    name: text!("Network"),
    says: text!("One-way latency between servers."),
    real: None,
    options: &[
        (text!("a city apart, 6 to 18 ms"), "6ms..18ms"),
        (text!("one rack, 0.2 to 1 ms"), "200us..1ms"),
        (text!("a continent apart, 40 to 90 ms"), "40ms..90ms"),
    ],
};
const SYNC: Setting = Setting {
    key: "sync",
    name: text!("Fsync"),
    says: text!("How long a disk takes to make writes durable."),
    real: None,
    options: &[
        (text!("SSD, 2 to 8 ms"), "2ms..8ms"),
        (text!("fast SSD, 0.2 to 1 ms"), "200us..1ms"),
        (text!("hard disk, 10 to 40 ms"), "10ms..40ms"),
    ],
};
const SEED: Setting = Setting {
    key: "seed",
    name: text!("Seed"),
    says: text!("The same seed gives the same run."),
    real: None,
    options: &[(Text::of("42"), "42")],
};

pub(super) static RAFT_SETTINGS: [Setting; 9] = [
    NODES,
    Setting {
        key: "version",
        name: text!("Version"),
        says: text!("Releases differ in what they do after a fault."),
        real: None,
        options: &[
            (Text::of("3.6.18"), "3.6.18"),
            (Text::of("3.7.5"), "3.7.5"),
            (Text::of("3.5.37"), "3.5.37"),
            (Text::of("3.4.45"), "3.4.45"),
            (Text::of("3.4.34"), "3.4.34"),
            (Text::of("3.4.23"), "3.4.23"),
        ],
    },
    LATENCY,
    SYNC,
    Setting {
        key: "tick",
        name: text!("Heartbeat interval"),
        says: text!("The election timeout is ten heartbeat intervals."),
        real: Some("100ms"),
        options: &[
            (Text::of("50 ms"), "50ms"),
            (Text::of("100 ms"), "100ms"),
            (Text::of("500 ms"), "500ms"),
        ],
    },
    Setting {
        key: "snapshot-count",
        name: text!("Snapshot count"),
        says: text!("Entries between two snapshots. A small number shows them often."),
        real: Some(""),
        options: &[
            (Text::of("1,000"), "1000"),
            (Text::of("100"), "100"),
            (Text::of("10,000"), "10000"),
            (Text::of("100,000"), "100000"),
            (text!("the version's default"), ""),
        ],
    },
    Setting {
        key: "auto-compaction",
        name: text!("Auto-compaction"),
        says: text!("The history to keep. Without a compaction, the database only grows."),
        real: None,
        options: &[
            (OFF, ""),
            (Text::of("1 min"), "1m"),
            (Text::of("5 min"), "5m"),
            (Text::of("1 h"), "1h"),
            (text!("1,000 revisions"), "1000"),
        ],
    },
    Setting {
        key: "quota",
        name: text!("Quota"),
        says: text!("A larger database raises the NOSPACE alarm."),
        real: Some(""),
        options: &[(Text::of("2 GiB"), ""), (Text::of("16 MB"), "16MB"), (Text::of("1 MB"), "1MB")],
    },
    SEED,
];

pub(super) static ENSEMBLE_SETTINGS: [Setting; 9] = [
    Setting {
        says: text!("A majority of the voters must be up and connected. One runs standalone."),
        ..NODES
    },
    Setting {
        key: "observers",
        name: text!("Observers"),
        says: text!("Observers serve clients but do not vote."),
        real: None,
        options: &[(text!("none"), ""), (Text::of("1"), "1"), (Text::of("2"), "2")],
    },
    LATENCY,
    SYNC,
    Setting {
        key: "tickTime",
        name: Text::of("tickTime"),
        says: text!("A follower leaves its leader after five ticks without a packet."),
        real: Some("2s"),
        options: &[
            (Text::of("500 ms"), "500ms"),
            (Text::of("200 ms"), "200ms"),
            (Text::of("2 s"), "2s"),
        ],
    },
    Setting {
        key: "snapCount",
        name: Text::of("snapCount"),
        says: text!("Transactions between two snapshots, at most."),
        real: Some("100000"),
        options: &[
            (Text::of("1,000"), "1000"),
            (Text::of("100"), "100"),
            (Text::of("100,000"), "100000"),
        ],
    },
    Setting {
        key: "autopurge.purgeInterval",
        name: text!("Autopurge"),
        says: text!(
            "How often old logs and all but three snapshots are deleted. A real server takes whole hours."
        ),
        real: None,
        options: &[
            (OFF, ""),
            (Text::of("1 s"), "1s"),
            (Text::of("1 min"), "1m"),
            (Text::of("1 h"), "1h"),
        ],
    },
    Setting {
        key: "reconfigEnabled",
        name: Text::of("reconfigEnabled"),
        says: text!("Whether the command reconfig can add and remove servers."),
        real: None,
        options: &[(Text::of("false"), ""), (Text::of("true"), "true")],
    },
    SEED,
];

/// Returns a scenario's sentence for display. Anybody can have written it, so its bidirectional controls are escaped.
pub(crate) fn story(sentence: &str) -> String {
    escape_bidi(translated(sentence))
}

/// Translates a sentence of a gallery story. Other scenarios are left untranslated.
pub(crate) fn translated(sentence: &str) -> &str {
    if sentence == FIXED_SAYS.english() {
        FIXED_SAYS.spoken()
    } else {
        looked_up("story", sentence)
    }
}

/// Translates the title of a scenario, which may be the one without its bug.
pub(crate) fn story_title(title: &str) -> String {
    match title.strip_suffix(FIXED).filter(|title| translated(title) != *title) {
        Some(title) => said!("{} (fixed)", story(title)),
        None => story(title),
    }
}

/// Translates a label in the source link table.
pub(crate) fn source_label(label: &str) -> &str {
    looked_up("source", label)
}

#[cfg(test)]
mod tests {
    use sim::scenario::Line;

    use super::*;

    #[test]
    fn a_scenario_with_a_bug_is_told_without_it_too() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/scenarios");
        let folders =
            [folder.to_owned(), format!("{folder}/challenge"), format!("{folder}/exercise")];
        let entries = folders.iter().flat_map(|it| std::fs::read_dir(it).expect("it is there"));
        let paths = entries.map(|entry| entry.expect("it can be listed").path());
        for path in paths.filter(|path| path.is_file()) {
            let text = std::fs::read_to_string(&path).expect("it is text");
            let parsed = sim::Scenario::parse(&text).expect("it is tested elsewhere");
            let scenario = Scenario::of("group", "name", &text);
            assert_eq!(Some(scenario.title.as_str()), parsed.title(), "{}", path.display());
            assert!(!scenario.says.is_empty(), "{}", path.display());
            assert_eq!(
                parsed.lines.iter().any(Line::is_bug),
                scenario.has_bug,
                "{}",
                path.display()
            );
            let fixed =
                sim::Scenario::parse(&fixed(&scenario)).expect("it is a scenario without the bug");
            assert!(!fixed.lines.iter().any(Line::is_bug), "{}", path.display());
        }
    }
}
