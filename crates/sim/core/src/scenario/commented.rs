//! Finds the commands that an author has commented out. Other comments are a scenario's title and narration.
//!
//! A comment counts as a command if it is valid as one. It need not be valid if it starts with a time and a command's
//! name, with an engine's `cluster` line or with `etcdctl` and a flag or subcommand,
//! since a line is often commented out for an error.

use super::{
    Context, Cue, NODES_MAX, Remark, Scenario, Statement, find_verb, parse_time, read_command,
    word::Words,
};
use crate::engine::ENGINES;

impl Scenario {
    /// Returns the scenario without its commented-out commands. The run stays the same.
    #[must_use]
    pub fn without_commented_commands(mut self) -> Scenario {
        let context = self.cluster.context();
        self.heading.retain(|text| !is_command(text, context));
        self.lines.retain(|line| {
            !matches!(&line.statement, Statement::Comment(text) if is_command(text, context))
        });
        self
    }
}

pub(super) fn is_command(comment: &str, context: Context) -> bool {
    let text = comment.trim_start_matches(|sign: char| sign == '#' || sign.is_whitespace());
    let mut words = text.split_whitespace();
    let (Some(first), Some(second)) = (words.next(), words.next()) else { return false };
    let is_verb = |name| ENGINES.iter().any(|engine| find_verb(engine, name).is_some());
    match first {
        "cluster" => ENGINES.iter().any(|engine| engine.name == second),
        "etcdctl" => {
            is_verb(second) || second.starts_with('-') || matches!(second, "auth" | "role" | "user")
        }
        _ if parse_time(first).is_some() => {
            is_verb(second)
                || parse_time(second).is_none() && is_command(&text[first.len()..], context)
        }
        // A command may name a server that the scenario has since lost or not yet added.
        _ => {
            read_command(text, Context { nodes: NODES_MAX, ..context }).is_ok()
                || is_remark(text, context)
        }
    }
}

/// Whether the text is a valid `note`, `ask` or the like.
fn is_remark(text: &str, context: Context) -> bool {
    let parsed = Words::split(text).and_then(|mut words| {
        Cue::parse(&mut words, context)?;
        Remark::parse(&mut words, Context { nodes: NODES_MAX, ..context })
    });
    matches!(parsed, Ok(Some(_)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_kept(cluster: &str, comment: &str) -> bool {
        let text = format!("# Title\n#{comment}\n{cluster}\n#{comment}\n1s crash n1\n#{comment}\n");
        let scenario = Scenario::parse(&text).unwrap().without_commented_commands();
        assert_eq!(scenario.title(), Some("Title"));
        let count = scenario.to_string().matches(comment.trim()).count();
        assert!(count == 0 || count == 3, "{comment} is kept in {count} of 3 places");
        count == 3
    }

    #[test]
    fn a_commented_out_command_is_removed_also_with_an_error() {
        for comment in [
            " 1s put pw SECRET",
            "1500ms   put pw SECRET",
            "# 1s put pw SECRET",
            " put pw SECRET",
            " on n9 put pw SECRET",
            " 1s put pw 'SECRET",
            " 1s put pw SECRET (the old one)",
            " 1s create /pw SECRET",
            " 2s note 'the password is SECRET'",
            " etcdctl user add root:SECRET",
            " 1s etcdctl put pw SECRET",
            " etcdctl --user root:SECRET get a",
            " cluster zookeeper superDigest=super:SECRET",
        ] {
            assert!(!is_kept("cluster etcd nodes=3", comment), "{comment}");
        }
        assert!(!is_kept("cluster zookeeper", " addauth digest me:SECRET"));
    }

    #[test]
    fn a_commented_out_command_is_no_title() {
        let scenario = Scenario::parse("# 1s put pw SECRET\ncluster etcd").unwrap();
        assert_eq!(scenario.title(), None);
    }

    #[test]
    fn prose_stays() {
        for comment in [
            " Put a key, then crash the leader.",
            " put the cluster under load, and watch its files",
            " 5s later, the follower is back.",
            " cluster of three",
            " Try: put greeting hello",
            " zh-CN: 写入",
        ] {
            assert!(is_kept("cluster etcd nodes=3", comment), "{comment}");
        }
    }
}
