//! The key-value commands: `put`, `get`, `del` and `compact`.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::lease::lease_of;
use super::{Command, client};
use crate::scenario::arguments::{Arguments, arguments, flag, natural, number};
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

/// The arguments of `put`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Put {
    /// The key to write.
    pub key: String,
    /// The value; empty with `ignore_value`.
    pub value: String,
    /// The lease to attach to; 0 for none.
    pub lease: i64,
    /// Whether to return the previous key-value.
    pub prev_kv: bool,
    /// Whether to keep the key's current value.
    pub ignore_value: bool,
    /// Whether to keep the key's current lease.
    pub ignore_lease: bool,
}

/// A key or a key range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keys {
    /// The key, or the first key of the range.
    pub key: String,
    /// The end of the range.
    pub until: Until,
}

/// The end of a key range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Until {
    /// Only the key itself.
    #[default]
    One,
    /// Up to this key, exclusive.
    End(String),
    /// All keys that have the key as a prefix.
    Prefix,
    /// All keys from the key on.
    FromKey,
}

/// The arguments of `get`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Get {
    /// The keys that the command applies to.
    pub keys: Keys,
    /// The revision to read at; 0 for the current revision.
    pub revision: i64,
    /// Whether the server reads its local state without contacting a quorum.
    pub serializable: bool,
    /// The maximum number of keys; 0 for no limit.
    pub limit: i64,
    /// The sort direction.
    pub order: Order,
    /// The field to sort by.
    pub sort_by: SortBy,
    /// The fields to print for each key.
    pub print: Print,
}

/// The sort direction of a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Order {
    /// As stored.
    #[default]
    Stored,
    /// Lowest first.
    Ascend,
    /// Highest first.
    Descend,
}

/// The field that a read is sorted by.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SortBy {
    /// The key to write.
    #[default]
    Key,
    /// The revision that created the key.
    Create,
    /// The revision of the key's last change.
    Modify,
    /// The value.
    Value,
    /// The key's version.
    Version,
}

/// What is printed of each key.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Print {
    /// Key and value.
    #[default]
    Both,
    /// Only the key. The server omits the value.
    Keys,
    /// Only the value.
    Values,
    /// Only the number of keys.
    Count,
}

/// The arguments of `del`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delete {
    /// The keys that the command applies to.
    pub keys: Keys,
    /// Whether to return the deleted key-values.
    pub prev_kv: bool,
}

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "put",
        group: Group::Client,
        usage: "put KEY VALUE [--lease ID] [--prev-kv] · put KEY --ignore-value · \
                put KEY VALUE --ignore-lease",
        help: text!("writes a key; returns once a majority has stored it"),
        example: "put greeting hello",
        parse: |words, _| client(words, |words| put(words).map(Command::Put)),
    },
    Verb {
        name: "get",
        group: Group::Client,
        usage: "get KEY [RANGE_END] [--prefix|--from-key] [--rev N] [--consistency=l|s] \
                [--limit N] [--order=ASCEND|DESCEND] [--sort-by=KEY|CREATE|MODIFY|VALUE|VERSION] \
                [--keys-only|--print-value-only|--count-only]",
        help: text!("reads keys at the current or a past revision"),
        example: "get greeting --rev 2",
        parse: |words, _| client(words, |words| get(words).map(Command::Get)),
    },
    Verb {
        name: "del",
        group: Group::Client,
        usage: "del KEY [RANGE_END] [--prefix|--from-key] [--prev-kv]",
        help: text!("deletes keys; their history remains until compaction"),
        example: "del user/ --prefix",
        parse: |words, _| client(words, |words| delete(words).map(Command::Delete)),
    },
    Verb {
        name: "compact",
        group: Group::Client,
        usage: "compact REVISION [--physical]",
        help: text!("discards key history before a revision"),
        example: "compact 3",
        parse: |words, _| client(words, compact),
    },
    Verb {
        name: "compaction",
        group: Group::Client,
        usage: "compaction REVISION [--physical]",
        help: text!("alias for compact"),
        example: "compaction 3 --physical",
        parse: |words, _| client(words, compact),
    },
];

pub(super) fn put(words: &mut Words) -> Result<Put, Problem> {
    let flags = ["--prev-kv", "--ignore-value", "--ignore-lease"];
    let arguments = Arguments::read(words, &flags, &["--lease"])?;
    let mut put = Put {
        lease: lease_of(&arguments, "--lease")?,
        prev_kv: arguments.has("--prev-kv"),
        ignore_value: arguments.has("--ignore-value"),
        ignore_lease: arguments.has("--ignore-lease"),
        ..Put::default()
    };
    if put.ignore_value {
        let [key] = arguments.plain(1, [text!("expected" => "a key")])?;
        put.key = key.unwrap_or_default();
        return Ok(put);
    }
    let [key, value] =
        arguments.plain(2, [text!("expected" => "a key"), text!("expected" => "a value")])?;
    put.key = key.unwrap_or_default();
    put.value = value.unwrap_or_default();
    Ok(put)
}

const ORDERS: [(&str, Order); 3] =
    [("", Order::Stored), ("ASCEND", Order::Ascend), ("DESCEND", Order::Descend)];
const SORTS: [(&str, SortBy); 5] = [
    ("KEY", SortBy::Key),
    ("CREATE", SortBy::Create),
    ("MODIFY", SortBy::Modify),
    ("VALUE", SortBy::Value),
    ("VERSION", SortBy::Version),
];
const PRINTS: [(&str, Print); 3] = [
    ("--keys-only", Print::Keys),
    ("--print-value-only", Print::Values),
    ("--count-only", Print::Count),
];

pub(super) fn get(words: &mut Words) -> Result<Get, Problem> {
    let flags = ["--prefix", "--from-key", "--keys-only", "--print-value-only", "--count-only"];
    let valued = ["--rev", "--consistency", "--limit", "--order", "--sort-by"];
    let arguments = Arguments::read(words, &flags, &valued)?;
    let print = PRINTS.iter().find(|(name, _)| arguments.has(name));
    Ok(Get {
        revision: arguments.number("--rev")?,
        serializable: arguments.one_of("--consistency", &[("l", false), ("s", true)])?,
        limit: arguments.number("--limit")?,
        order: arguments.one_of("--order", &ORDERS)?,
        sort_by: arguments.one_of("--sort-by", &SORTS)?,
        print: print.map_or(Print::Both, |(_, print)| *print),
        keys: keys(arguments)?,
    })
}

pub(super) fn delete(words: &mut Words) -> Result<Delete, Problem> {
    let arguments = Arguments::read(words, &["--prefix", "--from-key", "--prev-kv"], &[])?;
    let prev_kv = arguments.has("--prev-kv");
    Ok(Delete { keys: keys(arguments)?, prev_kv })
}

/// `KEY [RANGE_END]`, `KEY --prefix` or `KEY --from-key`.
pub(super) fn keys(arguments: Arguments) -> Result<Keys, Problem> {
    let (prefix, from_key) = (arguments.has("--prefix"), arguments.has("--from-key"));
    if (prefix || from_key)
        && let Some(word) = arguments.word(1)
    {
        return Err(word.problem(
            text!("`--prefix` and `--from-key` take no range end:"),
            text!("only one of them"),
        ));
    }
    let [key, end] = arguments.plain(1, [text!("expected" => "a key"), text!("a range end")])?;
    let until = match (prefix, from_key, end) {
        (true, _, _) => Until::Prefix,
        (false, true, _) => Until::FromKey,
        (false, false, Some(end)) => Until::End(end),
        (false, false, None) => Until::One,
    };
    Ok(Keys { key: key.unwrap_or_default(), until })
}

fn compact(words: &mut Words) -> Result<Command, Problem> {
    let arguments = Arguments::read(words, &["--physical"], &[])?;
    let physical = arguments.has("--physical");
    let revision = natural(arguments.required(0, text!("expected" => "a revision"))?)?;
    arguments.at_most(1)?;
    Ok(Command::Compact { revision, physical })
}

impl Keys {
    /// One key.
    pub fn one(key: impl Into<String>) -> Keys {
        Keys { key: key.into(), until: Until::One }
    }

    pub(super) fn print_flags(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        flag(f, "--prefix", self.until == Until::Prefix)?;
        flag(f, "--from-key", self.until == Until::FromKey)
    }

    pub(super) fn print_words(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = if let Until::End(end) = &self.until { Some(end.as_str()) } else { None };
        arguments(f, std::iter::once(self.key.as_str()).chain(end))
    }
}

impl fmt::Display for Put {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("put")?;
        if self.lease != 0 {
            write!(f, " --lease {:x}", self.lease)?;
        }
        flag(f, "--prev-kv", self.prev_kv)?;
        flag(f, "--ignore-value", self.ignore_value)?;
        flag(f, "--ignore-lease", self.ignore_lease)?;
        let value = (!self.ignore_value).then_some(self.value.as_str());
        arguments(f, std::iter::once(self.key.as_str()).chain(value))
    }
}

impl fmt::Display for Get {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("get")?;
        self.keys.print_flags(f)?;
        number(f, "--rev", self.revision)?;
        flag(f, "--consistency=s", self.serializable)?;
        number(f, "--limit", self.limit)?;
        if let Some((name, _)) = ORDERS[1..].iter().find(|(_, order)| *order == self.order) {
            write!(f, " --order={name}")?;
        }
        if let Some((name, _)) = SORTS[1..].iter().find(|(_, by)| *by == self.sort_by) {
            write!(f, " --sort-by={name}")?;
        }
        if let Some((name, _)) = PRINTS.iter().find(|(_, print)| *print == self.print) {
            write!(f, " {name}")?;
        }
        self.keys.print_words(f)
    }
}

impl fmt::Display for Delete {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("del")?;
        self.keys.print_flags(f)?;
        flag(f, "--prev-kv", self.prev_kv)?;
        self.keys.print_words(f)
    }
}
