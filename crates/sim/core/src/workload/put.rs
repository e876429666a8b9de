//! The `put` workload: an open loop that writes at a constant rate, regardless of responses. Each value is the
//! operation's number.
//!
//! ```text
//! load put key=user/{0..99} value=16B rate=200/s [for=10s | count=500] [on=leader|SERVER] [values=text] [keys=in-order]
//! ```

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Host, LoadCommand, LoadEnd, Quota, Running, Stored, Workload};
use crate::base::{Node, SECOND_NS, print_size};
use crate::engine::PATIENCE_NS;
use crate::rng::Stream;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::word::{Word, Words, quoted};
use crate::scenario::{KeyPattern, VALUE_BYTES_MAX, small};
use crate::view::ITEM;

/// The maximum rate, in operations per second.
pub const RATE_MAX: u64 = 100_000;
/// A workload pauses at this many pending operations, or at the byte limit below, because each also occupies the
/// servers' queues and logs.
const PENDING_MAX: usize = 1_000;
const PENDING_BYTES_MAX: usize = 16 << 20;
/// How often a finished workload checks whether it can close its session.
const CLOSE_RETRY_NS: u64 = SECOND_NS / 10;

/// The settings of a `put` workload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Load {
    /// The pattern from which keys are drawn.
    pub key: KeyPattern,
    /// The length of each value. Its content is the operation's number.
    pub value_bytes: u32,
    /// Operations per second, from 1 to [`RATE_MAX`].
    pub rate: u32,
    /// When the workload ends.
    pub until: LoadEnd,
    /// Whether writes go to the leader while there is one, and not to each server in turn. It is hashed only if set, so
    /// older runs keep their fingerprints.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_on_leader: bool,
    /// The only server that gets writes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server: Option<Node>,
    /// Whether a value reads `item 7` and is padded with dots.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_text: bool,
    /// Whether the keys are used in turn, and not drawn.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_in_order: bool,
}

const SETTINGS: [&str; 8] = ["key", "value", "rate", "for", "count", "on", "values", "keys"];

impl Workload for Load {
    type Running = RunningLoad;

    fn parse(words: &mut Words, context: Context) -> Result<Load, Problem> {
        let mut load = Load {
            key: KeyPattern { prefix: "key/".into(), range: Some((0, 99)), suffix: String::new() },
            value_bytes: 16,
            rate: 100,
            until: LoadEnd::Never,
            is_on_leader: false,
            server: None,
            has_text: false,
            is_in_order: false,
        };
        for (name, value, word) in words.settings("`rate=200/s`")? {
            let unknown = |expected| value.problem(text!("problem" => "unknown value"), expected);
            match name.as_str() {
                "key" => load.key = KeyPattern::parse(&value)?,
                "value" => load.value_bytes = small(value.size(VALUE_BYTES_MAX)?),
                "rate" => load.rate = parse_rate(&value)?,
                "for" | "count" => load.until.set(&name, &value, &word)?,
                "on" if value.text == "leader" => (load.is_on_leader, load.server) = (true, None),
                "on" if value.is_node_name() => {
                    (load.is_on_leader, load.server) = (false, Some(value.node(context)?));
                }
                "on" => return Err(unknown("`on=leader`, `on=n1`")),
                "values" if value.text == "text" => load.has_text = true,
                "values" => return Err(unknown("`values=text`")),
                "keys" if value.text == "in-order" => load.is_in_order = true,
                "keys" => return Err(unknown("`keys=in-order`")),
                _ => return Err(word.unknown_setting(&name, &SETTINGS)),
            }
        }
        Ok(load)
    }

    fn start(self, host: &mut dyn Host, client: u32) -> RunningLoad {
        let quota = Quota::new(host.now_ns(), self.until);
        let next_ns = host.now_ns() + 1;
        host.turn_at(client, next_ns);
        RunningLoad { client, load: self, quota, next_ns }
    }
}

/// Parses a rate such as `200/s`.
pub(crate) fn parse_rate(word: &Word) -> Result<u32, Problem> {
    let number = Word {
        text: word.text.strip_suffix("/s").unwrap_or(&word.text).to_owned(),
        column: word.column,
    };
    number.number_in(1, RATE_MAX, text!("operations per second")).map(small)
}

impl Load {
    /// Time from one operation to the next.
    fn interval_ns(&self) -> u64 {
        SECOND_NS / u64::from(self.rate)
    }

    fn key(&self, number: u64, host: &mut dyn Host) -> String {
        let KeyPattern { prefix, range, suffix } = &self.key;
        match range.filter(|_| self.is_in_order) {
            Some((low, high)) => {
                format!("{prefix}{}{suffix}", low + (number - 1) % (high - low).saturating_add(1))
            }
            None => fill(&self.key, host.shared_stream()),
        }
    }

    fn value(&self, number: u64) -> String {
        let bytes = self.value_bytes as usize;
        if !self.has_text {
            return value_text(number, bytes);
        }
        let mut value = String::with_capacity(bytes);
        value.push_str(ITEM);
        value.push_str(&number.to_string());
        value.push_str(&".".repeat(bytes.saturating_sub(value.len())));
        value.truncate(bytes);
        value
    }

    fn target(&self, host: &mut dyn Host) -> Option<Node> {
        if let Some(server) = self.server {
            return (server.index() < host.machines().len()).then_some(server);
        }
        self.is_on_leader.then(|| host.leader()).flatten().or_else(|| host.next_server())
    }
}

impl fmt::Display for Load {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = quoted(&format!("key={}", self.key));
        let value = print_size(u64::from(self.value_bytes));
        write!(f, "load put {key} value={value} rate={}/s", self.rate)?;
        self.until.print(f)?;
        if let Some(server) = self.server {
            write!(f, " on={server}")?;
        }
        let options = [
            (self.is_on_leader, "on=leader"),
            (self.has_text, "values=text"),
            (self.is_in_order, "keys=in-order"),
        ];
        options
            .iter()
            .filter(|(is_set, _)| *is_set)
            .try_for_each(|(_, option)| write!(f, " {option}"))
    }
}

/// A running `put` workload. All of it is part of the saved metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunningLoad {
    client: u32,
    #[serde(with = "crate::scenario::as_line")]
    load: Load,
    quota: Quota,
    next_ns: u64,
}

impl Running for RunningLoad {
    fn payload(&self) -> LoadCommand {
        LoadCommand::Start(self.load.clone())
    }

    fn quota(&self) -> &Quota {
        &self.quota
    }

    fn clients(&self) -> (u32, u32) {
        (self.client, 1)
    }

    fn turn(&mut self, host: &mut dyn Host, client: u32) {
        self.next_ns = host.now_ns() + self.load.interval_ns().max(1);
        host.turn_at(client, self.next_ns);
        let (under_way, bytes) = (host.pending(client), self.load.value_bytes as usize);
        if under_way >= PENDING_MAX || under_way * bytes >= PENDING_BYTES_MAX {
            return;
        }
        let number = self.quota.begin();
        let (key, value) = (self.load.key(number, host), self.load.value(number));
        if let Some(node) = self.load.target(host) {
            let has_many = host.spec().context().has_connections() && !self.load.is_on_leader;
            let session = has_many.then_some(node);
            let put = (host.spec().engine.engine().write)(key, value, session);
            host.ask(client, node, put, PATIENCE_NS);
        }
    }

    /// Closes the session of `on=leader` after the last response, so that repeated loads leave no clients behind.
    fn finish(&mut self, host: &mut dyn Host, client: u32) -> bool {
        let close = host.spec().engine.engine().close.filter(|_| self.load.is_on_leader);
        let Some(close) = close else { return true };
        if let Some(leader) = host.leader().filter(|_| host.pending(client) == 0) {
            host.ask(client, leader, close(), PATIENCE_NS);
            return true;
        }
        self.next_ns = host.now_ns() + CLOSE_RETRY_NS;
        host.turn_at(client, self.next_ns);
        false
    }

    fn wake(&mut self, _now_ns: u64) -> Vec<(u32, u64)> {
        vec![(self.client, self.next_ns)]
    }
}

impl Stored for RunningLoad {
    type Head = RunningLoad;

    fn head(&self) -> RunningLoad {
        self.clone()
    }

    fn resume(_seed: u64, head: RunningLoad) -> RunningLoad {
        head
    }
}

/// Formats the operation's number, zero-padded or truncated on the left to `bytes`.
pub(crate) fn value_text(number: u64, bytes: usize) -> String {
    let digits = number.to_string();
    match bytes.checked_sub(digits.len()) {
        Some(missing) => "0".repeat(missing) + &digits,
        None => digits[digits.len() - bytes..].to_owned(),
    }
}

/// Draws a key from the pattern.
pub(crate) fn fill(pattern: &KeyPattern, stream: &mut Stream) -> String {
    let Some((low, high)) = pattern.range else { return pattern.prefix.clone() };
    let width = (high - low).saturating_add(1);
    let number = low + stream.below(width);
    format!("{}{number}{}", pattern.prefix, pattern.suffix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_has_its_length_whatever_its_number() {
        assert_eq!(value_text(42, 5), "00042");
        assert_eq!(value_text(12_345, 3), "345");
        assert_eq!(value_text(1, 0), "");
        assert_eq!(value_text(7, 1 << 20).len(), 1 << 20);
    }
}
