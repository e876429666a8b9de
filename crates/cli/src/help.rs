//! The help that clap cannot generate: the commands in groups, and the commands of the scenario language.

use std::fmt::Write as _;

use clap::Subcommand as _;
use sim::console;
use sim::engine::ENGINES;
use sim::scenario::{Verb, find_verb, verbs};

use crate::commands::Command;

/// The topic that lists the commands of the scenario language.
const SCENARIO: &str = "scenario";

/// Each heading of `--help`, with its commands.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Learn and experiment", &["lab", "run", "crash-test", "shell", "link", "open"]),
    ("Check and repair real data", &["verify", "repair", "export", "diff", "hashkv"]),
    ("Read real data", &["inspect", "get", "tree", "objects", "history", "log"]),
    ("Test your own program", &["serve", "do", "etcd", "reports"]),
    ("Search for bugs", &["hunt", "shrink", "bugs"]),
    ("Set up your shell", &["completions", "man"]),
];

/// Returns clap's template for `quorarium --help`.
pub(crate) fn template() -> String {
    let all = Command::augment_subcommands(clap::Command::default());
    let mut text = "{about}\n\n{usage-heading} {usage}\n\n\
        To start, run `quorarium lab --open` for the web app, or `quorarium verify PATH` to check your data.\n"
        .to_owned();
    for (heading, names) in GROUPS {
        let _ = writeln!(text, "\n{heading}:");
        for name in names {
            let about = all.find_subcommand(name).and_then(clap::Command::get_about);
            let _ = writeln!(text, "  {name:<12} {}", about.expect("a test checks the groups"));
        }
    }
    text + "\nOptions:\n{options}{after-help}"
}

/// Answers `quorarium help WORD…` if the words are `scenario`, a scenario command, or both.
pub(crate) fn of_scenario(words: &[String]) -> Option<String> {
    let topic = match words {
        [only] if only == SCENARIO => return Some(list()),
        [first, rest @ ..] if first == SCENARIO => rest.join(" "),
        _ => words.join(" "),
    };
    let found = ENGINES.iter().filter_map(|engine| find_verb(engine, &topic));
    let mut texts: Vec<String> = found.map(|verb| console::about(verb).into_english()).collect();
    texts.dedup();
    (!texts.is_empty()).then(|| texts.join("\n\n") + "\n")
}

fn list() -> String {
    let mut text = "The commands of scenario files and of `quorarium do`. \
        Run `quorarium help scenario COMMAND` for details.\n"
        .to_owned();
    let is_common = |verb: &Verb| {
        let is_same = |other: &Verb| other.usage == verb.usage;
        ENGINES.iter().all(|engine| find_verb(engine, verb.name).is_some_and(is_same))
    };
    let mut add = |heading: &str, listed: Vec<&Verb>| {
        let _ = writeln!(text, "\n{heading}:");
        for verb in listed {
            let _ = writeln!(text, "  {:<16} {}", verb.name, verb.help);
        }
    };
    add("In every cluster", verbs(ENGINES[0]).filter(|verb| is_common(verb)).collect());
    for engine in ENGINES {
        let own = verbs(engine).filter(|verb| !is_common(verb));
        add(&format!("In `cluster {}`", engine.name), own.collect());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn help(line: &str) -> Option<String> {
        of_scenario(&line.split(' ').map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn help_has_each_command_in_one_group() {
        let all = Command::augment_subcommands(clap::Command::default());
        let mut names: Vec<&str> = all.get_subcommands().map(clap::Command::get_name).collect();
        let mut grouped = GROUPS.map(|(_, names)| names).concat();
        names.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, names);
    }

    #[test]
    fn help_lists_and_explains_every_scenario_command() {
        let list = help("scenario").unwrap();
        for verb in ENGINES.iter().flat_map(|engine| verbs(engine)) {
            assert!(list.contains(&format!("\n  {} ", verb.name)), "{}", verb.name);
            let text = help(&format!("scenario {}", verb.name)).unwrap();
            assert!(text.contains(verb.usage) && text.contains(verb.example), "{text}");
            assert_eq!(help(verb.name), Some(text));
        }
        assert_eq!([help("nothing"), help("scenario nothing")], [None, None]);
    }
}
