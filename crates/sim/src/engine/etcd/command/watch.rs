//! Watches: `watch KEY`, until `unwatch`.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::kv::{Keys, keys};
use super::{Command, client};
use crate::scenario::arguments::{Arguments, flag, number};
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// Every change of some keys, as it happens.
#[allow(clippy::struct_excessive_bools, reason = "the flags of etcdctl's watch")]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    /// The keys.
    pub keys: Keys,
    /// From this revision on; 0 from now on.
    pub revision: i64,
    /// With what was there before.
    pub prev_kv: bool,
    /// Tell now and then how far it is when there is nothing to tell.
    pub progress_notify: bool,
    /// Without puts.
    pub no_put: bool,
    /// Without deletions.
    pub no_delete: bool,
}

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "watch",
        group: Group::Client,
        usage: "watch KEY [RANGE_END] [--prefix|--from-key] [--rev N] [--prev-kv] \
                [--progress-notify] [--no-put] [--no-delete]",
        help: text!("streams changes to keys; reconnects to another server on failure"),
        example: "watch user/ --prefix --rev 2",
        parse: |words, _| client(words, |words| watch(words).map(Command::Watch)),
    },
    Verb {
        name: "unwatch",
        group: Group::Client,
        usage: "unwatch",
        help: text!("cancels the console's watches"),
        example: "unwatch",
        parse: |words, _| client(words, |_| Ok(Command::Unwatch)),
    },
];

fn watch(words: &mut Words) -> Result<Watch, Problem> {
    let flags =
        ["--prefix", "--from-key", "--prev-kv", "--progress-notify", "--no-put", "--no-delete"];
    let arguments = Arguments::read(words, &flags, &["--rev"])?;
    Ok(Watch {
        revision: arguments.number("--rev")?,
        prev_kv: arguments.has("--prev-kv"),
        progress_notify: arguments.has("--progress-notify"),
        no_put: arguments.has("--no-put"),
        no_delete: arguments.has("--no-delete"),
        keys: keys(arguments)?,
    })
}

impl fmt::Display for Watch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("watch")?;
        self.keys.print_flags(f)?;
        number(f, "--rev", self.revision)?;
        flag(f, "--prev-kv", self.prev_kv)?;
        flag(f, "--progress-notify", self.progress_notify)?;
        flag(f, "--no-put", self.no_put)?;
        flag(f, "--no-delete", self.no_delete)?;
        self.keys.print_words(f)
    }
}
