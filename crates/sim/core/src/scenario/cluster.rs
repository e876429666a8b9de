//! The `cluster` line, which starts every scenario.
//!
//! ```text
//! cluster etcd nodes=3 [members=3] seed=42 [tick=100ms] [election=10] [latency=1ms..3ms] [sync=1ms..4ms] …
//! ```
//!
//! Every [engine](crate::engine) accepts these settings and adds its own. With a range such as `members=1..5`, the seed
//! picks the value. The [`log` lines](GivenLog) that may follow are also part of the cluster specification.

use std::fmt;

use phrase::{Phrase, say, text};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Scenario;
use super::error::Problem;
use super::given::GivenLog;
use super::node::Context;
use super::word::{Word, Words};
use crate::base::{MILLISECOND_NS, Node, SECOND_NS, Span, print_size, print_time};
use crate::engine::{ENGINES, Engine, Flags, Settings};
use crate::rng::{Consumer, Stream};

/// The maximum number of servers.
pub const NODES_MAX: u32 = 101;

/// A fixed number, or a range from which the seed picks a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Count {
    /// The lower bound.
    pub low: u32,
    /// The upper bound.
    pub high: u32,
}

impl Count {
    /// Creates a fixed count.
    pub const fn of(number: u32) -> Count {
        Count { low: number, high: number }
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.low == self.high {
            return self.low.fmt(f);
        }
        write!(f, "{}..{}", self.low, self.high)
    }
}

/// How many bytes a disk writes in a second.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Throughput(u64);

impl Throughput {
    /// Parses a rate such as `100MB/s`.
    fn parse(word: &Word) -> Result<Throughput, Problem> {
        let size = word.text.strip_suffix("/s").unwrap_or(&word.text);
        let bytes = word.part(size, 0).size_in(1_000, 100_000_000_000);
        let expected =
            text!("`unlimited`, or a rate in KB/s or MB/s, from `1KB/s` to `100000MB/s`");
        bytes.map(Throughput).map_err(|_| word.problem(text!("invalid throughput"), expected))
    }

    /// Returns the time to write some bytes.
    pub(crate) fn takes_ns(self, bytes: u64) -> u64 {
        let time_ns = u128::from(bytes) * u128::from(SECOND_NS) / u128::from(self.0);
        u64::try_from(time_ns).unwrap_or(u64::MAX)
    }
}

impl fmt::Display for Throughput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/s", print_size(self.0))
    }
}

/// The specification from which a new world is created.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterSpec {
    /// The engine and its specific settings.
    pub engine: Settings,
    /// The number of machines, from 1 to [`NODES_MAX`].
    pub nodes: u32,
    /// How many of these machines a run has gained since its start. The `cluster` line omits them.
    pub added: u32,
    /// The number of initial members; see [`ClusterSpec::founders`]. The other machines wait until they are added and
    /// started.
    pub members: Count,
    /// The source of all randomness in the run.
    pub seed: u64,
    /// One tick of a server's clock (etcd's `--heartbeat-interval`).
    pub tick_ns: u64,
    /// The minimum ticks without a leader before a server campaigns. Each server draws a timeout of up to twice this.
    pub election_ticks: u32,
    /// The one-way latency between two servers, or between a server and a client.
    pub latency: Span,
    /// How long an fsync takes.
    pub sync: Span,
    /// Makes an fsync take at least the time to write its pages. Without it, size costs no time.
    pub throughput: Option<Throughput>,
    /// The initial logs, ordered by server. If there are any, all initial members start from a snapshot.
    pub logs: Vec<GivenLog>,
}

impl Default for ClusterSpec {
    fn default() -> Self {
        ClusterSpec::of((ENGINES[0].usual)())
    }
}

impl ClusterSpec {
    /// Creates an engine's default cluster.
    pub fn of(engine: Settings) -> ClusterSpec {
        let &Engine { nodes_usual: nodes, tick_ns, .. } = engine.engine();
        ClusterSpec {
            engine,
            nodes,
            added: 0,
            members: Count::of(nodes),
            seed: 1,
            tick_ns,
            election_ticks: 10,
            latency: Span::milliseconds(1, 3),
            sync: Span::milliseconds(1, 4),
            throughput: None,
            logs: Vec::new(),
        }
    }

    /// Parses the arguments after `cluster`. Also returns the value of `upstream-io`, which has no effect.
    pub(super) fn parse(words: &mut Words) -> Result<(ClusterSpec, Option<bool>), Problem> {
        let names = || ENGINES.iter().map(|engine| engine.name);
        let quoted = || names().map(|name| format!("`{name}`"));
        let known = || Phrase::join(quoted(), text!("between choices" => " or "));
        let word = words.expect(known())?;
        let engine = ENGINES.iter().find(|engine| engine.name == word.text);
        let unknown = || {
            word.problem(text!("problem" => "unknown engine"), known()).suggest(&word.text, names())
        };
        let mut spec = ClusterSpec::of((engine.ok_or_else(unknown)?.usual)());
        let settings = words.settings("`nodes=3`")?;
        let flags = spec.engine.flags();
        reject_aliases(flags, &settings)?;
        let (first, later): (Vec<_>, Vec<_>) =
            settings.iter().partition(|(name, ..)| flags.is_decisive(name));
        let mut upstream_io = None;
        for (name, value, word) in first.into_iter().chain(later) {
            if name == "upstream-io" {
                upstream_io = Some(yes_or_no(value)?);
            } else {
                spec.set(name, value, word)?;
            }
        }
        if !settings.iter().any(|(name, ..)| name == "members") {
            spec.members = Count::of(spec.nodes);
        }
        if spec.members.high > spec.nodes {
            let what = say!("{} members on {} machines", spec.members.high, spec.nodes);
            return Err(Problem::new(word.column, what, text!("no more members than nodes")));
        }
        spec.engine.flags().check(spec.nodes, word.column)?;
        Ok((spec, upstream_io))
    }

    /// Returns the specification with one `KEY=VALUE` replaced.
    pub fn with(&self, setting: &str) -> Result<ClusterSpec, String> {
        let parsed = Scenario::parse(&format!("{} {setting}", self.line_without(key_of(setting))));
        let parsed =
            parsed.map_err(|error| format!("{}; expected {}", error.problem, error.expected))?;
        let mut spec = ClusterSpec { logs: self.logs.clone(), ..parsed.cluster };
        spec.add_machines(self.added);
        Ok(spec)
    }

    /// Returns the `cluster` line without the setting of this key, under any of its names.
    pub fn line_without(&self, key: &str) -> String {
        let replaced = self.engine.flags().replaced_by(key);
        let stays = |word: &&str| key_of(word) != key && !replaced.contains(&key_of(word));
        let line = ClusterSpec { logs: Vec::new(), ..self.clone() }.to_string();
        line.split(' ').filter(stays).collect::<Vec<_>>().join(" ")
    }

    /// Returns the context for parsing this cluster's commands.
    pub fn context(&self) -> Context {
        Context { engine: self.engine.engine(), nodes: self.nodes }
    }

    /// Whether a server has data on its disk before its first startup.
    pub(crate) fn has_past(&self, node: Node) -> bool {
        !self.logs.is_empty() && node.0 <= self.founders()
    }

    /// Returns the number of initial members, which may depend on the seed.
    pub fn founders(&self) -> u32 {
        let Count { low, high } = self.members;
        if low == high {
            return low;
        }
        let drawn = Stream::new(self.seed, Consumer::Founders).below(u64::from(high - low) + 1);
        low + small(drawn)
    }

    /// Replaces a range of releases with the one that the seed chooses.
    pub fn choose_release(&mut self) {
        self.engine.flags_mut().choose_release(self.seed);
    }

    /// Parses a `log` line.
    pub(super) fn parse_log(&mut self, words: &mut Words) -> Result<(), Problem> {
        self.logs.push(GivenLog::parse(words, self)?);
        ordered::sort_by_key(&mut self.logs, |log| log.node);
        Ok(())
    }

    fn set(&mut self, key: &str, value: &Word, word: &Word) -> Result<(), Problem> {
        match key {
            "nodes" => {
                let most = self.engine.engine().nodes_max;
                self.nodes =
                    small(value.number_in(1, most.into(), text!("expected" => "a number"))?);
            }
            "members" => self.members = count(value)?,
            "seed" => self.seed = value.number(text!("an integer seed"))?,
            "tick" => self.tick_ns = value.time()?.clamp(MILLISECOND_NS, 10 * SECOND_NS),
            _ if Some(key) == self.engine.engine().tick_key => {
                self.tick_ns = time_or_milliseconds(value)?.clamp(MILLISECOND_NS, 10 * SECOND_NS);
            }
            "election" => {
                self.election_ticks =
                    small(value.number_in(2, 1_000, text!("expected" => "ticks"))?);
            }
            "latency" => self.latency = span(value)?,
            "sync" => self.sync = span(value)?,
            "throughput" if value.text == "unlimited" => self.throughput = None,
            "throughput" => self.throughput = Some(Throughput::parse(value)?),
            _ if self.engine.flags_mut().set(key, value)? => {}
            _ => return Err(word.unknown_setting(key, self.engine.engine().keys)),
        }
        Ok(())
    }

    /// Returns the optional settings with their printed values.
    fn printed(&self) -> Vec<(&'static str, String)> {
        let mut settings = vec![
            ("tick", print_time(self.tick_ns)),
            ("election", self.election_ticks.to_string()),
            ("latency", self.latency.to_string()),
            ("sync", self.sync.to_string()),
            ("throughput", self.throughput.map_or_default(|it| it.to_string())),
        ];
        settings.extend(self.engine.flags().printed());
        settings
    }
}

/// Returns the key of `KEY=VALUE`.
fn key_of(setting: &str) -> &str {
    setting.split_once('=').map_or(setting, |(key, _)| key)
}

/// Rejects a setting that is given under two names.
fn reject_aliases(flags: &dyn Flags, settings: &[(String, Word, Word)]) -> Result<(), Problem> {
    let replaces = |one: &str, other: &str| flags.replaced_by(one).contains(&other);
    for (at, (name, _, word)) in settings.iter().enumerate() {
        let mut earlier = settings[..at].iter().map(|(name, ..)| name);
        if let Some(other) = earlier.find(|it| replaces(name, it) && replaces(it, name)) {
            let what = say!("`{other}` and `{name}` are the same setting");
            return Err(Problem::new(word.column, what, text!("each setting once")));
        }
    }
    Ok(())
}

/// Parses `true` or `false`.
pub fn yes_or_no(word: &Word) -> Result<bool, Problem> {
    match word.text.as_str() {
        "true" => Ok(true),
        "false" => Ok(false),
        _ => Err(word.problem(text!("invalid boolean"), text!("expected" => "`true` or `false`"))),
    }
}

/// Parses a time. A bare number means milliseconds, as in the configuration files of real servers.
pub fn time_or_milliseconds(word: &Word) -> Result<u64, Problem> {
    if word.text.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(
            word.number_in(1, 3_600_000, text!("expected" => "milliseconds"))? * MILLISECOND_NS
        );
    }
    word.time_from(MILLISECOND_NS)
}

/// Parses `3`, or an inclusive range such as `1..5`.
fn count(word: &Word) -> Result<Count, Problem> {
    let number = |part: Word| {
        part.number_in(1, u64::from(NODES_MAX), text!("expected" => "a number")).map(small)
    };
    let Some((low, high)) = word.text.split_once("..") else {
        return number(word.part(&word.text, 0)).map(Count::of);
    };
    let skip = small(low.chars().count() as u64 + 2);
    let count = Count { low: number(word.part(low, 0))?, high: number(word.part(high, skip))? };
    if count.low > count.high {
        return Err(word.problem(text!("empty range"), text!("a range such as `1..5`")));
    }
    Ok(count)
}

fn span(word: &Word) -> Result<Span, Problem> {
    let (low_ns, high_ns) = word.time_span()?;
    Ok(Span { low_ns, high_ns })
}

/// Narrows a number that was already checked against a bound below 2³².
pub fn small(number: u64) -> u32 {
    u32::try_from(number).expect("checked against a bound below 2^32")
}

/// Serializes as scenario lines, so that stored data passes the same checks as user input.
impl Serialize for ClusterSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for ClusterSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<ClusterSpec, D::Error> {
        let line = String::deserialize(deserializer)?;
        Scenario::parse(&line).map(|scenario| scenario.cluster).map_err(D::Error::custom)
    }
}

impl fmt::Display for ClusterSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let engine = self.engine.engine();
        write!(f, "cluster {} nodes={}", engine.name, self.initial_nodes())?;
        if self.members != Count::of(self.initial_nodes()) {
            write!(f, " members={}", self.members)?;
        }
        write!(f, " seed={}", self.seed)?;
        let usual = ClusterSpec::of((engine.usual)()).printed();
        let mut settings = self.printed();
        settings.retain(|setting| !usual.contains(setting));
        for key in engine.keys {
            if let Some((_, value)) = settings.iter().find(|(name, _)| name == key) {
                write!(f, " {key}={value}")?;
            }
        }
        self.logs.iter().try_for_each(|log| write!(f, "\n{log}"))
    }
}
