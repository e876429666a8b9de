//! Decides by its first word whether a line at the prompt is a scenario command or a line for the shell.
//!
//! A line that starts with `etcdctl` always belongs to the shell. Only a run without one, such as the mirror of a live
//! cluster, drops the program's name and reads the rest as a scenario command.

use phrase::{Phrase, say};
use sim::engine::Engine;
use sim::scenario::{ClusterSpec, Group, Node, find_verb, read_command, verbs};
use terminal::without_prompt;
use web_protocol::Usage;

/// The most command lines in a paste. The console keeps no more.
const PASTED_LINES_MAX: usize = 400;
/// The commands whose output in the console is not that of etcdctl.
const REPORTS: [&str; 2] = ["member list", "endpoint "];
/// The client programs whose name may precede a command.
const PROGRAMS: [&str; 3] = ["etcdctl", "zkCli.sh", "zkcli"];
/// The words and signs that start a construct of bash.
const SYNTAX: [&str; 13] = [
    "for", "if", "while", "until", "case", "select", "function", "{", "[", "[[", "!", "then", "do",
];

/// A line at the prompt, by what runs it.
pub(crate) enum Line {
    Shell(String),
    /// A command in the scenario language.
    Command(String),
}

impl Line {
    /// Reads a line for the server `at`. A script of the API (`drive`) has the scenario language, with its quoting.
    pub(crate) fn read(
        spec: &ClusterSpec,
        at: Option<Node>,
        line: &str,
        drive: bool,
        has_shell: bool,
    ) -> Line {
        let prefixed = with_etcdctl(spec, line);
        let line = prefixed.as_deref().unwrap_or(line);
        if has_shell && is_for_shell(spec, line) {
            return Line::Shell(without_prompt(line).to_owned());
        }
        let engine = spec.engine.engine();
        let line = command_in(line);
        let quoted = if drive { None } else { with_zkcli_quoting(engine, line) };
        Line::Command(addressed(engine, at, quoted.unwrap_or_else(|| line.to_owned())))
    }
}

fn first_word(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
    (word, rest.trim_start())
}

fn program(word: &str) -> &str {
    word.rsplit('/').next().unwrap_or_default()
}

/// Extracts the command from a client's command line: `$ bin/zkCli.sh -server host:2181 ls /` yields `ls /`.
pub(crate) fn command_in(line: &str) -> &str {
    let line = line.trim_start().strip_prefix("$ ").unwrap_or(line);
    let (name, rest) =
        first_word(line.trim_start().trim_start_matches("ETCDCTL_API=3").trim_start());
    if !PROGRAMS.contains(&program(name)) {
        return line;
    }
    match first_word(rest) {
        ("-server", after) => Some(first_word(after).1),
        _ => Some(rest),
    }
    .filter(|command| !command.is_empty())
    .unwrap_or("help")
}

/// Rewrites a ZooKeeper client command in the scenario language. zkCli knows no escapes, and a quote counts only around
/// a whole word.
fn with_zkcli_quoting(engine: &'static Engine, line: &str) -> Option<String> {
    find_verb(engine, first_word(line.trim_start()).0)
        .filter(|verb| !engine.has_host && verb.group == Group::Client)?;
    let (mut words, mut rest) = (Vec::new(), line.trim());
    while let Some(first) = rest.chars().next() {
        let word;
        (word, rest) =
            if "'\"".contains(first) { rest[1..].split_once(first)? } else { first_word(rest) };
        rest = rest.trim_start();
        let is_plain = !word.is_empty()
            && !word.contains(|one: char| one.is_whitespace() || "'\"\\".contains(one));
        words.push(if is_plain {
            word.to_owned()
        } else {
            format!("'{}'", word.replace('\'', r"'\''"))
        });
    }
    Some(words.join(" "))
}

/// Returns the shell line for a report with options that only etcdctl has, such as `member list -w table`.
fn with_etcdctl(spec: &ClusterSpec, line: &str) -> Option<String> {
    let is_report = REPORTS.iter().any(|report| line.starts_with(report)) && line.contains(" -");
    (spec.engine.engine().has_host && is_report && read_command(line, spec.context()).is_err())
        .then(|| format!("etcdctl {line}"))
}

/// Whether the terminal runs the line.
pub(crate) fn is_for_shell(spec: &ClusterSpec, line: &str) -> bool {
    let engine = spec.engine.engine();
    let mut words = without_prompt(line)
        .split([' ', '\t', '\n', ';', '|', '&', '>'])
        .filter(|word| !word.is_empty());
    let (first, second) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
    if !engine.has_host {
        return false;
    }
    if first == "help" {
        return find_verb(engine, second).is_none() && terminal::is_program(second);
    }
    // `kill n1` and `kill 101`
    if find_verb(engine, first).is_some() {
        return terminal::is_program(first)
            && second.starts_with(|first: char| first.is_ascii_digit() || "$-".contains(first));
    }
    let is_syntax = SYNTAX.contains(&first)
        || first.contains('(')
        || first.contains('=') && !first.starts_with('-');
    is_syntax || terminal::is_program(program(first))
}

/// Splits a pasted text into command lines, without the comments. The shell says where its own commands end.
pub(crate) fn pasted_lines(spec: &ClusterSpec, text: &str) -> Result<Vec<String>, Phrase> {
    let text = terminal::normalized(text);
    let mut lines = Vec::new();
    let mut rest = without_prompt(&text);
    while !rest.is_empty() {
        let line;
        if is_for_shell(spec, rest) {
            (line, rest) = terminal::split_line(rest).unwrap_or((rest, ""));
            lines.push(line.to_owned());
        } else {
            let mut ends = rest.match_indices('\n').map(|(at, _)| at);
            (line, rest) =
                rest.split_at(ends.find(|at| !rest[..*at].ends_with('\\')).unwrap_or(rest.len()));
            lines.extend(
                (!line.starts_with('#')).then(|| line.replace("\\\n", "").trim_end().to_owned()),
            );
        }
        if lines.len() > PASTED_LINES_MAX {
            return Err(say!("a paste may have at most {PASTED_LINES_MAX} commands; none has run"));
        }
        rest = without_prompt(rest);
    }
    Ok(lines)
}

/// Directs a client command to the server selected at the prompt.
fn addressed(engine: &'static Engine, at: Option<Node>, line: String) -> String {
    let verb = line.split_whitespace().next().and_then(|name| find_verb(engine, name));
    match (at, verb) {
        (Some(node), Some(verb))
            if verb.group == Group::Client
                && verb.name != "on"
                && !line.starts_with("snapshot restore") =>
        {
            format!("on {node} {line}")
        }
        _ => line,
    }
}

/// Returns this engine's commands, sorted by name.
pub fn usages(engine: &'static Engine) -> Vec<Usage> {
    let usage = |verb: &sim::scenario::Verb| Usage {
        name: verb.name.to_owned(),
        usage: verb.usage.to_owned(),
    };
    let mut usages: Vec<Usage> = verbs(engine).map(usage).collect();
    ordered::sort_by(&mut usages, |one, other| one.name.cmp(&other.name));
    usages
}

/// Returns the terminal's programs with their commands and options, if the engine has a terminal.
pub fn programs(engine: &Engine) -> Vec<Usage> {
    let mut programs: Vec<Usage> = Vec::new();
    let words = if engine.has_host { terminal::words() } else { Vec::new() };
    for (command, options) in words {
        let name = command.split(' ').next().unwrap_or_default();
        let form = format!("{command} {}", options.join(" "));
        match programs.last_mut().filter(|last| last.name == name) {
            Some(last) => last.usage.extend([" · ", &form]),
            None => programs.push(Usage { name: name.to_owned(), usage: form }),
        }
    }
    programs
}

#[cfg(test)]
mod tests {
    use sim::engine::ENGINES;

    use super::*;

    #[test]
    fn only_client_commands_follow_the_prompt() {
        let at = Some(Node(2));
        let addressed = |at, line| addressed(ENGINES[0], at, line);
        assert_eq!(addressed(at, "put a 1".into()), "on n2 put a 1");
        assert_eq!(addressed(at, "crash n1".into()), "crash n1");
        assert_eq!(addressed(at, "on n1 get a".into()), "on n1 get a");
        assert_eq!(addressed(at, "nonsense".into()), "nonsense");
        assert_eq!(addressed(None, "put a 1".into()), "put a 1");
    }

    #[test]
    fn prompt_keeps_the_lines_of_the_console_and_gives_the_others_to_the_shell() {
        let spec = ClusterSpec::default();
        let console = "put a b / $ watch a / member remove n3 / kill n9 / help / help put / member list / crahs n1 / --endpoints=n2 get a";
        let shell = "etcdctl / etcdctl put a b / $ etcdctl watch a / etcdctl member remove n3 / kill $P1 / kill -9 1 / $ ps / ls;ps \
            / A=1 / ./bin/etcdutl version / for n in 1; do ls; done / if false; then / f() { / help etcdctl";
        for (lines, expected) in [(console, false), (shell, true)] {
            lines
                .split(" / ")
                .for_each(|line| assert_eq!(is_for_shell(&spec, line), expected, "{line}"));
        }
    }

    #[test]
    fn prompt_adds_etcdctl_only_to_a_report_that_the_console_cannot_read() {
        let with = |line| with_etcdctl(&ClusterSpec::default(), line);
        assert_eq!(with("member list -w table").as_deref(), Some("etcdctl member list -w table"));
        assert_eq!(
            ["member list", "endpoint hashkv --rev 2", "put a -x"].map(with),
            [None, None, None]
        );
    }

    #[test]
    fn a_line_from_a_shell_asks_the_same_here() {
        for (line, command) in [
            ("etcdctl put a b", "put a b"),
            ("$ ETCDCTL_API=3 etcdctl get a --prefix", "get a --prefix"),
            ("etcdctl --endpoints n2:2379 get a", "--endpoints n2:2379 get a"),
            ("zkCli.sh ls /", "ls /"),
            ("$ bin/zkCli.sh -server 127.0.0.1:2181 ls /", "ls /"),
            ("$ bin/zkCli.sh -server 127.0.0.1:2181", "help"),
            ("etcdctl", "help"),
            ("put etcdctl 1", "put etcdctl 1"),
            ("  put a 'b  c'", "  put a 'b  c'"),
        ] {
            assert_eq!(command_in(line), command);
        }
    }
}
