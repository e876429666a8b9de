//! The `skip-sync` fault: switches off some of the fsyncs of every server, until the next `skip-sync`.
//!
//! A skipped fsync takes as long as before and reports success, so the run differs only after a power cut.

use std::fmt;

use phrase::{say, text};
use serde::{Deserialize, Serialize};

use super::{Kind, Survival};
use crate::scenario::Action;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// Selects the fsyncs that sync nothing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SkipSync {
    /// Names from the engine's [table of fsyncs](crate::engine::Layout::fsyncs), in the table's order.
    pub names: Vec<String>,
}

pub(super) static KIND: Kind = Kind {
    name: "skip-sync",
    survival: Survival::NotSurvived("a power cut can lose anything that was not synced"),
    verb: Some(Verb {
        name: "skip-sync",
        group: Group::Disks,
        usage: "skip-sync NAME[,NAME]… · skip-sync none",
        help: text!(
            "switches off fsyncs on all servers. etcd: wal, db-pages, db-meta, snapshot, directory. ZooKeeper: log, \
             snapshot, directory"
        ),
        example: "skip-sync directory",
        parse,
    }),
    draw: None,
};

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let known = || context.engine.layout.fsyncs.iter().map(|fsync| fsync.name);
    let expected =
        say!("expected" => "`none`, or names from {}", known().collect::<Vec<_>>().join(", "));
    let word = words.expect(&expected)?;
    let given: Vec<&str> = word.text.split(',').filter(|_| word.text != "none").collect();
    if let Some(unknown) = given.iter().find(|name| !known().any(|known| known == **name)) {
        let problem = word.part(unknown, 0).problem(text!("problem" => "unknown fsync"), &expected);
        return Err(problem.suggest(unknown, known()));
    }
    let names = known().filter(|name| given.contains(name)).map(str::to_owned).collect();
    Ok(Action::Fault(SkipSync { names }.into()))
}

impl fmt::Display for SkipSync {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.names.is_empty() {
            return f.write_str("skip-sync none");
        }
        write!(f, "skip-sync {}", self.names.join(","))
    }
}
