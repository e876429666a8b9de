//! The one table of verbs: reading, `help` and completion all go through it.
//!
//! A new verb is one row in the `VERBS` of its family's file. What clients ask is in the table of their
//! [engine](Engine). A fault's verb stands in the fault's own file
//! ([`KINDS`]), the grammar of a workload in the workloads' table.

use phrase::{Text, text};

use super::error::Problem;
use super::node::Context;
use super::word::Words;
use super::{Action, bug, client, expect, program};
use crate::engine::Engine;
use crate::fault::KINDS;
use crate::workload;

/// A command of the language.
#[derive(Debug)]
pub struct Verb {
    /// The word that it begins with.
    pub name: &'static str,
    /// Where `help` lists it.
    pub group: Group,
    /// Its grammar, on one line.
    pub usage: &'static str,
    /// What it does, in half a sentence.
    pub help: Text,
    /// A line that can be typed.
    pub example: &'static str,
    pub(crate) parse: fn(&mut Words, Context) -> Result<Action, Problem>,
}

/// What verbs are about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    /// Requests to a server.
    Client,
    /// Load on its own.
    Load,
    /// Power.
    Machines,
    /// Links.
    Network,
    /// Bytes.
    Disks,
    /// Faults drawn at random.
    Plans,
    /// What should be true.
    Checks,
}

impl Group {
    /// The heading in `help`.
    pub fn title(self) -> Text {
        match self {
            Group::Client => text!("commands" => "Ask a server"),
            Group::Load => text!("commands" => "Load"),
            Group::Machines => text!("commands" => "Machines"),
            Group::Network => text!("commands" => "Network"),
            Group::Disks => text!("commands" => "Disks"),
            Group::Plans => text!("commands" => "Plans"),
            Group::Checks => text!("commands" => "Checks"),
        }
    }
}

/// All verbs of a cluster in the order in which `help` lists them.
pub fn verbs(engine: &Engine) -> impl Iterator<Item = &'static Verb> {
    let groups = [Group::Machines, Group::Network, Group::Disks, Group::Plans];
    let faults = groups.into_iter().flat_map(|group| {
        let verbs = KINDS.iter().filter_map(|kind| kind.verb.as_ref());
        verbs.filter(move |verb| verb.group == group)
    });
    let clients = engine
        .verbs
        .iter()
        .copied()
        .chain([client::VERBS, program::VERBS, workload::VERBS])
        .flatten();
    clients.chain(faults).chain(expect::VERBS).chain(bug::VERBS)
}

/// The verb of that name.
pub fn find(engine: &Engine, name: &str) -> Option<&'static Verb> {
    verbs(engine).find(|verb| verb.name == name)
}

/// Words that begin lines of a scenario and no command.
pub(super) const OF_SCENARIO: [&str; 6] = ["cluster", "log", "note", "ask", "meanwhile", "end"];

/// Reads one command, without a time, to its end.
pub(super) fn parse_action(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let mut word = words.expect(text!("expected" => "a command"))?;
    // A few verbs have two words: `disk full`.
    if find(context.engine, &word.text).is_none()
        && let Some(second) = words.peek()
        && verbs(context.engine).any(|verb| verb.name.split(' ').next() == Some(word.text.as_str()))
    {
        word.text = format!("{} {second}", word.text);
        words.take();
    }
    if OF_SCENARIO.contains(&word.text.as_str()) {
        return Err(word.problem(
            text!("only a scenario has"),
            text!("a command, or a whole scenario to open"),
        ));
    }
    let Some(verb) = find(context.engine, &word.text) else {
        let names = verbs(context.engine).map(|verb| verb.name).chain(OF_SCENARIO);
        return Err(word
            .problem(text!("problem" => "unknown command"), text!("one that `help` lists"))
            .suggest(&word.text, names));
    };
    let action = (verb.parse)(words, context).map_err(|mut problem| {
        if problem.expected.is_empty() {
            problem.expected = verb.usage.into();
        }
        problem
    })?;
    words.finish()?;
    Ok(action)
}
