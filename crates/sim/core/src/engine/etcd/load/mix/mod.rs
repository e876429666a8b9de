//! The mixed workload: clients that each run one operation at a time, of several kinds.
//!
//! ```text
//! load mix clients=4 key=k/{0..9} keys=zipf value=16B think=5ms..50ms put=4 get=4 del=1 txn=1 for=30s
//! ```
//!
//! By default a client sends its next operation after the previous one has ended and a think time has passed (closed
//! loop). With `rate=200/s`, clients take turns on a fixed schedule (open loop). The numbers after `put`, `get` and the
//! other operations are weights. An operation that is not listed has weight 0. If none is listed, all except `replace`
//! and `api` have weight 1.

mod api;
mod pace;
mod running;
mod session;
mod zipf;

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use crate::base::{MILLISECOND_NS, SECOND_NS, Span, print_size, print_time};
use crate::engine::etcd::{Keys, Until};
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::word::{Word, Words, quoted};
use crate::scenario::{KeyPattern, VALUE_BYTES_MAX, small};
use crate::workload::{Host, LoadEnd, Workload, parse_rate};
pub use pace::Pace;
use running::RunningMix;

/// The maximum number of clients in one workload.
pub const CLIENTS_MAX: u32 = 64;
/// The maximum number of retries, as in clientv3.
const RETRIES_MAX: u32 = 100;
/// The maximum operation timeout.
const TIMEOUT_MAX_NS: u64 = 60 * SECOND_NS;
/// The period at which a workload with `silence=` pauses.
const CYCLE_NS: u64 = 10 * SECOND_NS;
/// The maximum number of keys for the Zipf distribution.
pub const ZIPF_KEYS_MAX: u64 = 100_000;

/// The settings of a mixed workload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mix {
    /// The number of clients, from 1 to [`CLIENTS_MAX`].
    pub clients: u32,
    /// The pattern that keys are drawn from.
    pub key: KeyPattern,
    /// The distribution of the drawn keys.
    pub distribution: Distribution,
    /// The length of each value. A value starts with its client and sequence number, so it is unique if it is long
    /// enough.
    pub value_bytes: u32,
    /// When the next operation begins.
    pub pace: Pace,
    /// The timeout for an operation, including all retries.
    pub timeout_ns: u64,
    /// The number of retries for a read, or for a write that definitely had no effect.
    pub retries: u32,
    /// The relative frequency of each operation.
    pub weights: Weights,
    /// The number of watches on all keys of the pattern.
    pub watches: u32,
    /// The number of additional watches with slow clients.
    pub slow_watches: u32,
    /// The number of additional watches that start at a future revision. Fingerprints cover their effects, but not this
    /// field.
    #[serde(skip)]
    pub future_watches: u32,
    /// The pause at the end of every `CYCLE_NS`, in which no operation starts. It exposes a write that hangs until the
    /// next write arrives. Fingerprints do not cover this field.
    #[serde(skip)]
    pub silence_ns: u64,
    /// When the workload ends.
    pub until: LoadEnd,
}

/// The distribution that keys are drawn from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Distribution {
    /// All keys are equally likely.
    #[default]
    Even,
    /// The n-th key has weight 1/n, so a few keys are hot.
    Zipf,
}

/// The relative frequency of each operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Weights {
    /// Writes one key.
    pub put: u32,
    /// Reads one key, linearizably.
    pub get: u32,
    /// Reads one key from a server's local state (a serializable read).
    pub stale: u32,
    /// Reads one key at or shortly before a revision that the client has seen.
    pub old: u32,
    /// Reads a few adjacent keys in one request.
    pub range: u32,
    /// Deletes one key.
    pub del: u32,
    /// Writes a key if it is unchanged since the client last saw it.
    pub txn: u32,
    /// Grants a lease, attaches a key, keeps it alive for a while, revokes it or lets it expire.
    pub lease: u32,
    /// Compacts at a revision that the client saw.
    pub compact: u32,
    /// Deletes all keys from some key on and puts some of them, in one transaction. Runs only if it is listed. Not
    /// hashed, so that older runs keep their fingerprints.
    #[serde(skip)]
    pub replace: u32,
    /// Sends any request of etcd's API with random options. Runs only if it is listed, and is not hashed either.
    #[serde(skip)]
    pub api: u32,
}

impl Weights {
    /// The operation names in the scenario language, in order.
    pub const NAMES: [&'static str; 11] =
        ["put", "get", "stale", "old", "range", "del", "txn", "lease", "compact", "replace", "api"];

    /// The weights in the order of [`Weights::NAMES`].
    pub fn all(&self) -> [u32; 11] {
        let Weights { put, get, stale, old, range, del, txn, lease, compact, replace, api } = *self;
        [put, get, stale, old, range, del, txn, lease, compact, replace, api]
    }

    fn of(weights: [u32; 11]) -> Weights {
        let [put, get, stale, old, range, del, txn, lease, compact, replace, api] = weights;
        Weights { put, get, stale, old, range, del, txn, lease, compact, replace, api }
    }
}

const RETRIES: u32 = 3;
const THINKS: Pace = Pace::Think(Span::milliseconds(5, 50));
const SETTINGS: [&str; 14] = [
    "clients", "key", "keys", "value", "think", "rate", "timeout", "retries", "watches", "slow",
    "future", "silence", "for", "count",
];

impl Workload for Mix {
    type Running = RunningMix;

    fn parse(words: &mut Words, _: Context) -> Result<Mix, Problem> {
        let mut mix = Mix::default();
        let mut weights = None;
        for (name, value, word) in words.settings("`clients=3`")? {
            match Weights::NAMES.iter().position(|known| *known == name) {
                Some(place) => {
                    let weight =
                        small(value.number_in(0, 1_000, text!("expected" => "a weight"))?);
                    weights.get_or_insert(([0; 11], word)).0[place] = weight;
                }
                None => mix.set(&name, &value, &word)?,
            }
        }
        mix.weights = match weights {
            None => Weights { replace: 0, api: 0, ..Weights::of([1; 11]) },
            Some((weights, word)) if weights == [0; 11] => {
                return Err(
                    word.problem(text!("all weights are 0:"), text!("at least one weight above 0"))
                );
            }
            Some((weights, _)) => Weights::of(weights),
        };
        Ok(mix)
    }

    fn clients(&self) -> u32 {
        self.clients
    }

    fn start(self, host: &mut dyn Host, client: u32) -> RunningMix {
        RunningMix::start(self, host, client)
    }
}

impl Default for Mix {
    fn default() -> Mix {
        Mix {
            clients: 3,
            key: KeyPattern { prefix: "k/".into(), range: Some((0, 9)), suffix: String::new() },
            distribution: Distribution::Even,
            value_bytes: 16,
            pace: THINKS,
            timeout_ns: 5 * SECOND_NS,
            retries: RETRIES,
            weights: Weights::default(),
            watches: 0,
            slow_watches: 0,
            future_watches: 0,
            silence_ns: 0,
            until: LoadEnd::Never,
        }
    }
}

impl Mix {
    fn set(&mut self, name: &str, value: &Word, word: &Word) -> Result<(), Problem> {
        match name {
            "clients" => {
                self.clients = small(value.number_in(
                    1,
                    u64::from(CLIENTS_MAX),
                    text!("expected" => "clients"),
                )?);
            }
            "key" => self.key = KeyPattern::parse(value)?,
            "keys" => self.distribution = distribution(value)?,
            "value" => self.value_bytes = small(value.size(VALUE_BYTES_MAX)?),
            "think" | "rate" if self.pace != THINKS => {
                return Err(word.problem(
                    text!("conflicting setting"),
                    text!("expected" => "either `think=` or `rate=`"),
                ));
            }
            "think" => {
                let (low_ns, high_ns) = value.time_span()?;
                self.pace = Pace::Think(Span { low_ns, high_ns });
            }
            "rate" => self.pace = Pace::Rate(parse_rate(value)?),
            "timeout" => {
                self.timeout_ns = value.time()?;
                if !(MILLISECOND_NS..=TIMEOUT_MAX_NS).contains(&self.timeout_ns) {
                    return Err(
                        value.problem(text!("out of range:"), text!("a time from 1ms to 60s"))
                    );
                }
            }
            "retries" => {
                self.retries = small(value.number_in(
                    0,
                    u64::from(RETRIES_MAX),
                    text!("expected" => "retries"),
                )?);
            }
            "watches" => {
                self.watches = small(value.number_in(0, 64, text!("expected" => "watches"))?);
            }
            "slow" => {
                self.slow_watches =
                    small(value.number_in(0, 64, text!("expected" => "watches"))?);
            }
            "future" => {
                self.future_watches =
                    small(value.number_in(0, 64, text!("expected" => "watches"))?);
            }
            "silence" => {
                self.silence_ns = value.time()?;
                if self.silence_ns >= CYCLE_NS {
                    return Err(value.problem(text!("out of range:"), text!("a time below 10s")));
                }
            }
            "for" | "count" => self.until.set(name, value, word)?,
            _ => return Err(word.unknown_setting(name, &[&SETTINGS[..], &Weights::NAMES].concat())),
        }
        Ok(())
    }

    /// Delays a start time to the end of the pause, if it falls into one.
    pub(super) fn after_silence(&self, at_ns: u64) -> u64 {
        let ends_ns = (at_ns / CYCLE_NS + 1) * CYCLE_NS;
        if at_ns + self.silence_ns >= ends_ns { ends_ns } else { at_ns }
    }

    /// All keys of the pattern in one range.
    pub fn all_keys(&self) -> Keys {
        let until = if self.key.range.is_some() { Until::Prefix } else { Until::One };
        Keys { key: self.key.prefix.clone(), until }
    }

    /// How many keys the pattern stands for.
    pub fn keys(&self) -> u64 {
        self.key.range.map_or(1, |(low, high)| (high - low).saturating_add(1))
    }
}

fn distribution(word: &Word) -> Result<Distribution, Problem> {
    match word.text.as_str() {
        "even" => Ok(Distribution::Even),
        "zipf" => Ok(Distribution::Zipf),
        _ => Err(word
            .problem(
                text!("problem" => "unknown distribution"),
                text!("expected" => "`even` or `zipf`"),
            )
            .suggest(&word.text, ["even", "zipf"])),
    }
}

impl fmt::Display for Mix {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = quoted(&format!("key={}", self.key));
        write!(f, "load mix clients={} {key}", self.clients)?;
        if self.distribution == Distribution::Zipf {
            f.write_str(" keys=zipf")?;
        }
        write!(f, " value={}", print_size(u64::from(self.value_bytes)))?;
        match self.pace {
            Pace::Think(time) => write!(f, " think={time}")?,
            Pace::Rate(rate) => write!(f, " rate={rate}/s")?,
        }
        if self.timeout_ns != 5 * SECOND_NS {
            write!(f, " timeout={}", print_time(self.timeout_ns))?;
        }
        if self.retries != RETRIES {
            write!(f, " retries={}", self.retries)?;
        }
        for (name, weight) in Weights::NAMES.iter().zip(self.weights.all()) {
            if weight > 0 {
                write!(f, " {name}={weight}")?;
            }
        }
        if self.watches > 0 {
            write!(f, " watches={}", self.watches)?;
        }
        if self.slow_watches > 0 {
            write!(f, " slow={}", self.slow_watches)?;
        }
        if self.future_watches > 0 {
            write!(f, " future={}", self.future_watches)?;
        }
        if self.silence_ns > 0 {
            write!(f, " silence={}", print_time(self.silence_ns))?;
        }
        self.until.print(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_operation_begins_in_a_silence() {
        let mix = Mix { silence_ns: 3 * SECOND_NS, ..Mix::default() };
        for (at_s, begins_s) in [(0, 0), (6, 6), (7, 10), (9, 10), (10, 10), (18, 20)] {
            assert_eq!(mix.after_silence(at_s * SECOND_NS), begins_s * SECOND_NS, "{at_s} s");
        }
        assert_eq!(Mix::default().after_silence(9 * SECOND_NS), 9 * SECOND_NS, "there is none");
    }
}
