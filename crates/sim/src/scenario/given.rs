//! `log n1 1 1 1 4 4`: a server begins with entries of these terms on its disk, as in the figures of the Raft paper.
//!
//! The lines follow the cluster's. What they say must be possible: only one server leads in a term, so logs with
//! entries of the same term are the same up to the first of these.

use std::fmt;

use phrase::{say, text};

use super::cluster::{ClusterSpec, small};
use super::error::Problem;
use super::node::Node;
use super::word::{Word, Words};

/// Most entries of a log.
pub const GIVEN_ENTRIES_MAX: usize = 99;
/// Highest term of an entry.
const TERM_MAX: u64 = 1_000_000;

/// What a server begins with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GivenLog {
    /// The server.
    pub node: Node,
    /// The terms of its entries, in their order.
    pub terms: Vec<u32>,
}

impl GivenLog {
    /// Reads the line of a cluster whose other logs are known.
    pub(super) fn parse(words: &mut Words, cluster: &ClusterSpec) -> Result<GivenLog, Problem> {
        let verb = words.expect("`log n1 1 1 2`")?;
        if cluster.engine.engine().write_past.is_none() {
            return Err(verb.problem(
                text!("only etcd's servers can begin with a"),
                text!("expected" => "a command"),
            ));
        }
        let word = words.expect(text!("a server such as `n1`"))?;
        let node = word.node(cluster.context())?;
        if node.0 > cluster.members.low {
            let expected = text!("a server that the cluster begins with");
            return Err(word.problem(text!("not always a member from the beginning:"), expected));
        }
        if cluster.logs.iter().any(|log| log.node == node) {
            return Err(
                word.problem(text!("a second log of"), text!("one `log` line for each server"))
            );
        }
        let mut terms: Vec<(u32, Word)> = Vec::new();
        while terms.is_empty() || !words.is_empty() {
            let lowest = terms.last().map_or(1, |(last, _)| *last);
            let word = words.expect(text!("the terms of its entries, such as `1 1 2`"))?;
            let term =
                small(word.number_in(lowest.into(), TERM_MAX, text!("expected" => "a term"))?);
            if terms.len() == GIVEN_ENTRIES_MAX {
                let expected = say!("expected" => "at most {GIVEN_ENTRIES_MAX}");
                return Err(Problem::new(word.column, text!("too many entries"), expected));
            }
            terms.push((term, word));
        }
        cluster.logs.iter().try_for_each(|other| other.may_stand_beside(&terms))?;
        Ok(GivenLog { node, terms: terms.into_iter().map(|(term, _)| term).collect() })
    }

    /// Where two logs part they have no term in common any more.
    fn may_stand_beside(&self, terms: &[(u32, Word)]) -> Result<(), Problem> {
        let is_same = |((term, _), other): &(&(u32, Word), &u32)| term == *other;
        let same = terms.iter().zip(&self.terms).take_while(is_same).count();
        let shared = terms[same..].iter().find(|(term, _)| self.terms[same..].contains(term));
        let Some((term, word)) = shared else { return Ok(()) };
        let what = say!("{} has entries of term {term} after others", self.node);
        let expected = text!("logs that are the same up to the first entry of a term in both");
        Err(Problem::new(word.column, what, expected))
    }
}

impl fmt::Display for GivenLog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "log {}", self.node)?;
        self.terms.iter().try_for_each(|term| write!(f, " {term}"))
    }
}
