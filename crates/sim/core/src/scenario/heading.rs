//! A scenario's title and summary, which are the comments above its `cluster` line.
//!
//! Translations and commented-out commands are neither. A text that looks like one is written in quotation marks.

use super::commented::is_command;
use super::{Context, Scenario, is_translation};
use crate::view::Heading;

impl Scenario {
    /// Returns the first comment, which lists of scenarios show as the title.
    pub fn title(&self) -> Option<&str> {
        title_in(&self.heading, self.cluster.context())
    }

    /// Returns the other comments as one text.
    pub fn summary(&self) -> String {
        let context = self.cluster.context();
        let lines = self.heading.iter().skip(1).filter_map(|line| prose(line, context));
        lines.collect::<Vec<_>>().join(" ")
    }

    /// Returns both, within the limits of the web app's fields.
    pub fn title_and_summary(&self) -> Heading {
        Heading::new(self.title().unwrap_or_default(), &self.summary())
    }

    /// Replaces the title and the summary where they differ.
    pub fn set_title_and_summary(&mut self, new: &Heading) {
        let context = self.cluster.context();
        let old = self.title_and_summary();
        if old == *new {
            return;
        }
        if self.title().is_none() {
            self.heading.insert(0, String::new());
        }
        if old.title != new.title {
            self.heading[0] = comment(&new.title, context);
        }
        if old.summary != new.summary {
            let mut rest = self.heading.split_off(1);
            rest.retain(|line| is_command(line, context));
            self.heading.extend((!new.summary.is_empty()).then(|| comment(&new.summary, context)));
            self.heading.extend(rest);
        }
        if self.heading == [""] {
            self.heading.clear();
        }
    }
}

/// Returns a heading's first line, unless that is a commented-out command. *Share* puts the title next to the link.
pub fn title_in(heading: &[String], context: Context) -> Option<&str> {
    prose(heading.first()?, context)
}

fn is_prose(text: &str, context: Context) -> bool {
    !is_command(text, context) && !is_translation(text)
}

fn prose(comment: &str, context: Context) -> Option<&str> {
    let quoted = comment.strip_prefix('“').and_then(|rest| rest.strip_suffix('”'));
    let quoted = quoted.filter(|text| !is_prose(text, context));
    quoted.or(is_prose(comment, context).then_some(comment))
}

fn comment(text: &str, context: Context) -> String {
    if is_prose(text, context) { text.to_owned() } else { format!("“{text}”") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn retitled(text: &str, title: &str, summary: &str) -> String {
        let heading = Heading::new(title, summary);
        let mut scenario = Scenario::parse(text).unwrap();
        scenario.set_title_and_summary(&heading);
        let text = scenario.to_string();
        let linked = Scenario::parse(&text).unwrap().without_commented_commands();
        assert_eq!(linked.title_and_summary(), heading, "{text}");
        text.split("cluster etcd").next().unwrap().to_owned()
    }

    #[test]
    fn any_title_and_summary_read_back() {
        let texts = ["", "A title", "crash leader", "zh-CN: 标题", "# <b>", "“quoted”", "1s put a"];
        for before in ["", "# Old\n# One.\n# Two.\n", "# 1s put a b\n# Prose.\n"] {
            for (title, summary) in texts.iter().flat_map(|one| texts.map(|other| (one, other))) {
                retitled(&format!("{before}cluster etcd"), title, summary);
            }
        }
    }

    #[test]
    fn only_what_differs_is_replaced() {
        let text = "# Old\n# One.\n# 1s put a b\n# Two.\ncluster etcd";
        assert_eq!(retitled(text, "New", "One. Two."), "# New\n# One.\n# 1s put a b\n# Two.\n");
        assert_eq!(retitled(text, "Old", "Three."), "# Old\n# Three.\n# 1s put a b\n");
        assert_eq!(retitled("# Old\ncluster etcd", "", ""), "");
    }
}
