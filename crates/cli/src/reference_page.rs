//! Copies the commands' help into `docs/reference/cli.md`, and tests that the committed page is up to date.
//!
//! The list of commands is generated, and so is each command's section up to its example. The rest is edited in the
//! page: the introduction, exit codes and JSON fields. `tests/it/json_fields.rs` checks those fields against real output.
//!
//! After changing a command, run [`REGENERATE`].

use std::path::Path;
use std::{env, fs};

use clap::{Arg, Command, CommandFactory as _};

use crate::commands::Options;

const REGENERATE: &str =
    "QUORARIUM_FREEZE=1 cargo test -p quorarium --bin quorarium reference_page";
const CRATE: &str = env!("CARGO_MANIFEST_DIR");
const COLUMNS: usize = 120;
const HEADING: &str = "\n\n## ";
const EXAMPLE: &str = "\nExample: `";

#[test]
fn the_committed_page_is_up_to_date() {
    let path = Path::new(CRATE).join("../../docs/reference/cli.md");
    let committed = fs::read_to_string(&path).unwrap().replace('\r', "");
    let page = updated(&committed);
    if env::var_os("QUORARIUM_FREEZE").is_some() {
        fs::write(&path, &page).unwrap();
    } else {
        assert!(committed == page, "docs/reference/cli.md is stale; run: {REGENERATE}");
    }
}

#[test]
fn reference_page_replaces_stale_help_and_keeps_the_rest() {
    let page = include_str!("../../../docs/reference/cli.md").replace('\r', "");
    let stale = page.replace("- `--json`", "- `--old`").replace("[`lab`](#lab), ", "");
    assert!(stale != page && updated(&stale) == updated(&page));
    assert!(updated(&format!("{page}\nA note.\n")).ends_with("`\n\nA note.\n"));
}

fn updated(page: &str) -> String {
    let mut root = Options::command().disable_help_subcommand(true);
    root.build();
    let link = |command: &Command| format!("[`{0}`](#{0})", command.get_name());
    let links: Vec<String> = root.get_subcommands().map(link).collect();
    let links = wrap(&links.join(", "), "");
    let (commands, introduction): (Vec<&str>, Vec<&str>) =
        page.split(HEADING).partition(|section| section.contains(EXAMPLE));
    let mut blocks: Vec<String> =
        introduction.join(HEADING).split("\n\n").map(str::to_owned).collect();
    *blocks.iter_mut().find(|block| block.starts_with("[`")).unwrap() = links;
    blocks.extend(root.get_subcommands_mut().flat_map(|command| section(command, &commands)));
    blocks.retain(|block| !block.is_empty());
    blocks.join("\n\n") + "\n"
}

/// Returns what follows the example in a command's section.
fn notes(name: &str, sections: &[&str]) -> Option<String> {
    let section = sections.iter().find(|section| section.lines().next() == Some(name))?;
    Some(section.split_once(EXAMPLE)?.1.split_once('\n')?.1.trim().to_owned())
}

/// Returns the Markdown blocks for one command.
fn section(command: &mut Command, old_sections: &[&str]) -> Vec<String> {
    let name = command.get_name().to_owned();
    let usage = command.render_usage().to_string().replace("Usage: ", "");
    let about = command.get_long_about().or(command.get_about()).unwrap().to_string();
    let about: Vec<String> = about.split("\n\n").map(sentence).collect();
    let example = command.get_after_long_help().map_or_default(ToString::to_string);
    let Some(example) = example.strip_prefix("Example:\n  ") else {
        panic!("`{name}` needs an example in commands.rs")
    };
    let mut arguments: Vec<&Arg> = command.get_arguments().collect();
    arguments.retain(|argument| argument.get_id() != "help" && !argument.is_hide_set());
    arguments.sort_by_key(|argument| !argument.is_positional());
    let notes = notes(&name, old_sections).unwrap_or_default();
    let has_json = arguments.iter().any(|argument| argument.get_long() == Some("json"));
    assert!(
        !has_json || notes.contains("\n- `"),
        "list the JSON fields under `## {name}`, after an example"
    );
    vec![
        format!("## {name}"),
        wrap(&about.join(" "), ""),
        format!("```text\n{usage}\n```"),
        arguments.into_iter().map(item).collect::<Vec<_>>().join("\n"),
        format!("Example: `{example}`"),
        notes,
    ]
}

/// Returns the list item for an argument or option.
fn item(argument: &Arg) -> String {
    let help = argument.get_help().unwrap_or_else(|| panic!("{argument} has no help")).to_string();
    let (help, mut default) = match help.split_once(" [default: ") {
        Some((help, default)) => (help, Some(default.trim_end_matches(']').to_owned())),
        None => (help.as_str(), None),
    };
    let short = argument.get_short().map_or_default(|short| format!("-{short}, "));
    let mut parts = vec![format!("- `{short}{argument}`: {}", sentence(help))];
    if argument.get_action().takes_values() {
        let values = argument.get_possible_values();
        let values: Vec<_> = values.iter().map(|value| format!("`{}`", value.get_name())).collect();
        if !values.is_empty() {
            parts.push(format!("Values: {}.", values.join(", ")));
        }
        if let [value] = argument.get_default_values() {
            default = Some(format!("`{}`", value.display()));
        }
    }
    parts.extend(default.map(|default| format!("Default: {default}.")));
    wrap(&parts.join(" "), "  ")
}

/// Restores the final period, which clap removes.
fn sentence(text: &str) -> String {
    format!("{}.", text.trim_end_matches('.'))
}

/// Wraps a paragraph, and starts each continuation line with `indent`.
fn wrap(text: &str, indent: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        match lines.last_mut() {
            Some(line) if line.len() + word.len() < COLUMNS => line.extend([" ", word]),
            Some(_) => lines.push(format!("{indent}{word}")),
            None => lines.push(word.to_owned()),
        }
    }
    lines.join("\n")
}
