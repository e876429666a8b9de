//! The `watch` and `unwatch` commands.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::kv::{Keys, keys};
use super::{Command, client};
use crate::scenario::arguments::{Arguments, flag, number};
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// The arguments of `watch`.
#[allow(clippy::struct_excessive_bools, reason = "the flags of etcdctl's watch")]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watch {
    /// The keys to watch.
    pub keys: Keys,
    /// The start revision; 0 to start with the next change.
    pub revision: i64,
    /// Whether events include the previous key-value.
    pub prev_kv: bool,
    /// Whether an idle watch receives periodic progress notifications.
    pub progress_notify: bool,
    /// Whether to filter out puts.
    pub no_put: bool,
    /// Whether to filter out deletions.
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
