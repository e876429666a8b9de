//! A readable summary of a data directory: key sentences first, then facts by topic.
//!
//! An engine fills in an [`Overview`], which the CLI prints and the web app displays. Machine-readable values are in
//! each engine's own summary type.

use std::fmt::{self, Display};

use phrase::{Phrase, Text, say};
use serde::{Deserialize, Serialize};

/// A name and its value.
pub type Fact = (Phrase, Phrase);

/// A readable summary of a data directory.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Overview {
    /// The kind of input, such as `etcd data directory`.
    pub kind: Phrase,
    /// The most important statements, shown first.
    pub summary: Vec<Phrase>,
    /// Topics with at least one fact.
    pub topics: Vec<Topic>,
}

/// A titled group of facts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topic {
    /// The heading.
    pub title: Phrase,
    /// The facts in display order.
    pub facts: Vec<Fact>,
}

/// Creates a fact from a name and a value.
pub fn fact(name: impl Into<Phrase>, value: impl Into<Phrase>) -> Fact {
    (name.into(), value.into())
}

impl Overview {
    /// Creates an overview and omits empty topics.
    pub fn new(kind: Phrase, summary: Vec<Phrase>, topics: Vec<(Text, Vec<Fact>)>) -> Overview {
        let topic = |(title, facts): (Text, Vec<Fact>)| Topic { title: title.into(), facts };
        let topics = topics.into_iter().filter(|(_, facts)| !facts.is_empty()).map(topic).collect();
        Overview { kind, summary, topics }
    }

    /// Truncates each topic to `facts_max` facts. `all` tells the user how to see the rest.
    #[must_use]
    pub fn shortened(mut self, facts_max: usize, all: Text) -> Overview {
        for Topic { facts, .. } in &mut self.topics {
            let left = facts.len().saturating_sub(facts_max);
            if left > 0 {
                facts.truncate(facts_max);
                facts.push(fact("…", say!("{left} more: {all}")));
            }
        }
        self
    }
}

/// Names longer than this do not widen the name column.
const NAME_CHARS_MAX: usize = 60;

impl Display for Overview {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for sentence in &self.summary {
            writeln!(f, "{sentence}")?;
        }
        self.kind.fmt(f)?;
        self.topics.iter().try_for_each(|topic| write!(f, "\n\n{topic}"))
    }
}

impl Display for Topic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let widths = self.facts.iter().map(|(name, _)| name.chars().count());
        let width = widths.filter(|width| *width <= NAME_CHARS_MAX).max().unwrap_or(0);
        self.title.fmt(f)?;
        self.facts.iter().try_for_each(|(name, value)| write!(f, "\n  {name:<width$}  {value}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn overview() -> Overview {
        let files = (0..4).map(|number| fact(format!("{number}.wal"), "64 bytes")).collect();
        let keys = vec![fact("revision", "8"), fact("compacted", "never")];
        Overview::new(
            "etcd data directory".into(),
            vec!["It is open.".into()],
            vec![
                (Text::of("Keys"), keys),
                (Text::of("Damage"), Vec::new()),
                (Text::of("Files"), files),
            ],
        )
    }

    #[test]
    fn facts_are_printed_in_columns_by_topic_and_empty_topics_are_left_out() {
        let expected = "It is open.\n\
                        etcd data directory\n\
                        \n\
                        Keys\n  revision   8\n  compacted  never\n\
                        \n\
                        Files\n  0.wal  64 bytes\n  1.wal  64 bytes\n  …      2 more: --json";
        assert_eq!(overview().shortened(2, Text::of("--json")).to_string(), expected);
    }
}
