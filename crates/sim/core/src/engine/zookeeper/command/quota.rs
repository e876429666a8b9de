//! The quota commands: `setquota`, `listquota` and `delquota`.

use phrase::text;

use super::nodes::only;
use super::{Ask, client, path_with_parents};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// What a quota limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limit {
    /// A soft limit on znodes. Exceeding it logs a warning.
    Count,
    /// A soft limit on data bytes. Exceeding it logs a warning.
    Bytes,
    /// A hard limit on znodes, if the server enforces quotas.
    CountHard,
    /// A hard limit on data bytes, if the server enforces quotas.
    BytesHard,
}

impl Limit {
    const ALL: [Limit; 4] = [Limit::Count, Limit::Bytes, Limit::CountHard, Limit::BytesHard];

    pub(super) fn option(self) -> &'static str {
        match self {
            Limit::Count => "-n",
            Limit::Bytes => "-b",
            Limit::CountHard => "-N",
            Limit::BytesHard => "-B",
        }
    }

    /// The limit's name in the znode that stores the limits.
    fn name(self) -> &'static str {
        match self {
            Limit::Count => "count",
            Limit::Bytes => "bytes",
            Limit::CountHard => "countHardLimit",
            Limit::BytesHard => "byteHardLimit",
        }
    }

    /// Returns the stored limits string with this limit set to `most`.
    pub(in crate::engine::zookeeper) fn set_in(self, limits: &str, most: i64) -> String {
        let [count, bytes, count_hard, bytes_hard] =
            Limit::ALL.map(|limit| if limit == self { most } else { limit.of(limits) });
        format!(
            "count={count},bytes={bytes}=;byteHardLimit={bytes_hard};countHardLimit={count_hard}"
        )
    }

    /// Reads this limit from the stored limits string; -1 if it is not set.
    fn of(self, limits: &str) -> i64 {
        let mut pairs = limits.split([',', ';']).filter_map(|pair| pair.split_once('='));
        let found = pairs.find(|(name, _)| *name == self.name());
        found.and_then(|(_, most)| most.trim_end_matches('=').parse().ok()).unwrap_or(-1)
    }
}

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "setquota",
        group: Group::Client,
        usage: "setquota -n|-b|-N|-B NUMBER PATH",
        help: text!(
            "limits a subtree's znodes (-n) or bytes (-b); -N and -B are hard limits if the server enforces quotas"
        ),
        example: "setquota -n 10 /workers",
        parse: |words, _| client(words, set),
    },
    Verb {
        name: "listquota",
        group: Group::Client,
        usage: "listquota PATH",
        help: text!("shows a znode's quota and usage"),
        example: "listquota /workers",
        parse: |words, _| client(words, |words| only(words).map(Ask::ListQuota)),
    },
    Verb {
        name: "delquota",
        group: Group::Client,
        usage: "delquota PATH",
        help: text!("removes a znode's quota"),
        example: "delquota /workers",
        parse: |words, _| client(words, |words| only(words).map(Ask::DeleteQuota)),
    },
];

fn set(words: &mut Words) -> Result<Ask, Problem> {
    let column = words.column();
    let arguments = Arguments::read(words, &[], &Limit::ALL.map(Limit::option))?;
    let given =
        Limit::ALL.into_iter().find_map(|limit| Some((limit, arguments.value(limit.option())?)));
    let (limit, most) = given.ok_or_else(|| {
        Problem::new(
            column,
            text!("missing limit"),
            text!("`-n`, `-b`, `-N` or `-B` with a number"),
        )
    })?;
    let most =
        most.number_in(0, i64::MAX.unsigned_abs(), text!("expected" => "a number"))?.cast_signed();
    arguments.at_most(1)?;
    let path = path_with_parents(arguments.required(0, text!("expected" => "a path"))?)?;
    Ok(Ask::SetQuota { path, limit, most })
}
