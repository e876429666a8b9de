//! The `log` line, which gives a server an initial log, as in the figures of the Raft paper: `log n1 1 1 1 4 4`.
//!
//! The numbers are the terms of the entries. `log` lines follow the `cluster` line, and must describe a reachable
//! state. A term has only one leader, so two logs that share a term must match up to the first entry of that term.

use std::fmt;

use phrase::{say, text};

use super::cluster::{ClusterSpec, small};
use super::error::Problem;
use super::word::{Word, Words};
use crate::base::Node;

/// The maximum number of entries in an initial log.
pub const GIVEN_ENTRIES_MAX: usize = 99;
/// The maximum term of an entry.
const TERM_MAX: u64 = 1_000_000;

/// A server's initial log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GivenLog {
    /// The server.
    pub node: Node,
    /// The term of each entry, in log order.
    pub terms: Vec<u32>,
    /// A later term that has begun, and has no entries yet.
    pub term: Option<u32>,
}

impl GivenLog {
    /// Parses a `log` line and checks it against the cluster's other initial logs.
    pub(super) fn parse(words: &mut Words, cluster: &ClusterSpec) -> Result<GivenLog, Problem> {
        let verb = words.expect("`log n1 1 1 2`")?;
        if cluster.engine.engine().write_past.is_none() {
            return Err(verb.problem(text!("only etcd supports"), text!("expected" => "a command")));
        }
        let word = words.expect(text!("a server such as `n1`"))?;
        let node = word.node(cluster.context())?;
        if node.0 > cluster.members.low {
            let expected = text!("an initial member");
            return Err(word.problem(text!("not always an initial member:"), expected));
        }
        if cluster.logs.iter().any(|log| log.node == node) {
            return Err(
                word.problem(text!("duplicate `log` line for"), text!("one `log` line per server"))
            );
        }
        let mut terms: Vec<(u32, Word)> = Vec::new();
        while terms.is_empty() || words.peek().is_some_and(|word| !word.starts_with("term=")) {
            let lowest = terms.last().map_or(1, |(last, _)| *last);
            let word = words.expect(text!("entry terms such as `1 1 2`"))?;
            let term =
                small(word.number_in(lowest.into(), TERM_MAX, text!("expected" => "a term"))?);
            if terms.len() == GIVEN_ENTRIES_MAX {
                let expected = say!("expected" => "at most {GIVEN_ENTRIES_MAX}");
                return Err(Problem::new(word.column, text!("too many entries"), expected));
            }
            terms.push((term, word));
        }
        cluster.logs.iter().try_for_each(|other| other.may_stand_beside(&terms))?;
        let terms: Vec<u32> = terms.into_iter().map(|(term, _)| term).collect();
        let later = |word: Word| {
            let (lowest, (_, value)) = (terms[terms.len() - 1], word.key_value("`term=8`")?);
            value.number_in(lowest.into(), TERM_MAX, text!("expected" => "a term")).map(small)
        };
        let term = words.take().map(later).transpose()?;
        words.finish()?;
        Ok(GivenLog { node, terms, term })
    }

    /// Checks that two logs share no term after the point where they diverge.
    fn may_stand_beside(&self, terms: &[(u32, Word)]) -> Result<(), Problem> {
        let is_same = |((term, _), other): &(&(u32, Word), &u32)| term == *other;
        let same = terms.iter().zip(&self.terms).take_while(is_same).count();
        let shared = terms[same..].iter().find(|(term, _)| self.terms[same..].contains(term));
        let Some((term, word)) = shared else { return Ok(()) };
        let what = say!("{} differs from another log before term {term}", self.node);
        let expected = text!("logs that match up to the first entry of any term they share");
        Err(Problem::new(word.column, what, expected))
    }
}

impl fmt::Display for GivenLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "log {}", self.node)?;
        self.terms.iter().try_for_each(|term| write!(f, " {term}"))?;
        self.term.iter().try_for_each(|term| write!(f, " term={term}"))
    }
}
