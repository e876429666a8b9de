//! The `bug ID` command, which enables an injected bug.

use phrase::{say, text};

use super::Action;
use super::error::Problem;
use super::node::Context;
use super::verb::{Group, Verb};
use super::word::Words;
use crate::bugs::{BugId, injected_bugs};
use crate::engine::ENGINES;

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "bug",
    group: Group::Checks,
    usage: "bug ID",
    help: text!("injects a bug into every server at its next startup"),
    example: "bug vote-not-persisted",
    parse,
}];

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let word = words.expect(text!("a bug such as `vote-not-persisted`"))?;
    let ids = || injected_bugs().map(|info| info.id);
    let is_of_others = |bug: &BugId| {
        let others = ENGINES.iter().filter(|engine| engine.name != context.engine.name);
        others.flat_map(|engine| engine.bugs).any(|info| info.bug() == *bug)
    };
    let found = BugId::find(&word.text);
    if found.as_ref().is_some_and(is_of_others) {
        let name = context.engine.name;
        return Err(word.problem(text!("another engine has the bug"), say!("a bug for {name}")));
    }
    found.map(Action::Bug).ok_or_else(|| {
        word.problem(text!("unknown bug"), text!("a bug such as `vote-not-persisted`"))
            .suggest(&word.text, ids())
    })
}
