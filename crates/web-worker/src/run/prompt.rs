//! Decides whether a line at the prompt is a command of the console or a line for the shell.
//!
//! A line that the console understands stays with the console, also after `etcdctl`, so that its request can be watched
//! in slow motion.

use sim::scenario::{ClusterSpec, find_verb, read_command};

/// The commands whose output in the console is not that of etcdctl.
const REPORTS: [&str; 2] = ["member list", "endpoint "];
/// The client programs whose name may precede a command.
const PROGRAMS: [&str; 4] = ["etcdctl", "zkCli.sh", "zkcli", "./zkCli.sh"];

/// Extracts the command from a shell line: `$ etcdctl put a b` yields `put a b`.
pub(super) fn command_in(line: &str) -> &str {
    let mut rest = line.trim_start_matches(['$', ' ']);
    rest = rest.strip_prefix("ETCDCTL_API=3").unwrap_or(rest).trim_start();
    let next = |text: &str| text.find(char::is_whitespace).unwrap_or(text.len());
    if !PROGRAMS.contains(&&rest[..next(rest)]) {
        return line;
    }
    rest = rest[next(rest)..].trim_start();
    if rest.is_empty() { "help" } else { rest }
}

/// Removes the `$ ` that comes along from a web page.
pub(super) fn without_prompt(line: &str) -> &str {
    line.trim_start().strip_prefix("$ ").unwrap_or(line).trim_start()
}

/// Returns the shell line for a report with options that only etcdctl has, such as `member list -w table`.
pub(super) fn with_etcdctl(spec: &ClusterSpec, line: &str) -> Option<String> {
    let is_report = REPORTS.iter().any(|report| line.starts_with(report)) && line.contains(" -");
    (spec.engine.engine().has_host && is_report && read_command(line, spec.context()).is_err())
        .then(|| format!("etcdctl {line}"))
}

/// Whether the terminal runs the line.
pub(super) fn is_for_shell(spec: &ClusterSpec, line: &str) -> bool {
    let (engine, command) = (spec.engine.engine(), command_in(line));
    let mut words =
        without_prompt(line).split([' ', '\t', ';', '|', '&', '>']).filter(|word| !word.is_empty());
    let (first, second) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
    if !engine.has_host || first == "help" {
        return false;
    }
    if command != line {
        let has_syntax = command.contains(['$', '|', ';', '>', '&', '`']);
        let is_known = command == "help" || read_command(command, spec.context()).is_ok();
        return has_syntax || !is_known || REPORTS.iter().any(|report| command.starts_with(report));
    }
    if find_verb(engine, first).is_some() {
        return terminal::is_program(first)
            && second.starts_with(|first: char| first.is_ascii_digit() || "$-".contains(first));
    }
    let name = first.rsplit('/').next().unwrap_or_default();
    first == "for" || first.contains('=') && !first.starts_with('-') || terminal::is_program(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prompt_keeps_the_lines_of_the_console_and_gives_the_others_to_the_shell() {
        let spec = ClusterSpec::default();
        let console = "put a b / etcdctl put a b / $ etcdctl watch a / etcdctl member remove n3 / etcdctl member add n3 / kill n9 / help \
            / member list / etcdctl / crahs n1 / --endpoints=n2 get a";
        let shell = "etcdctl member list / etcdctl --endpoints=n2:2379 get a / etcdctl get a | tail -1 / kill $P1 / kill -9 1 / $ ps / ls;ps \
            / A=1 / ./bin/etcdutl version / for n in 1; do ls; done / etcdctl member add n4 --peer-urls=http://n4:2380";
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
            ("etcdctl", "help"),
            ("put etcdctl 1", "put etcdctl 1"),
            ("  put a 'b  c'", "  put a 'b  c'"),
        ] {
            assert_eq!(command_in(line), command);
        }
    }
}
