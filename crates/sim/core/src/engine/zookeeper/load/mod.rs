//! The sessions workload: clients that behave like ZooKeeper applications, and occasionally end their sessions.
//!
//! ```text
//! load sessions clients=3 key=/k/{0..9} value=16B think=5ms..50ms for=30s
//! ```
//!
//! Each client sends a few requests at once, waits for all responses, and continues after a think time. It reads with
//! and without watches, writes, creates persistent and ephemeral znodes, deletes, and sends `multi` requests. Many
//! requests fail, since all clients use the same znodes. In an ensemble a client also sends `sync`, and occasionally a
//! `check` outside a `multi`. With `api=all`, most requests come from [`api`] instead.

mod api;

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use self::api::Api;
use super::command::{Ask, Command, Create, ReadArguments};
use crate::base::{MILLISECOND_NS, Span, print_size};
use crate::engine::{Ended, PATIENCE_NS};
use crate::rng::{Consumer, Stream};
use crate::scenario::as_line::OfAction;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::word::{Words, quoted};
use crate::scenario::{Action, KeyPattern, VALUE_BYTES_MAX, small};
use crate::workload::{
    Host, LoadCommand, LoadEnd, Quota, Running, Stored, Workload, fill, value_text,
};

/// The maximum number of clients in one workload.
const CLIENTS_MAX: u64 = 64;
/// The maximum number of requests that a client sends at once.
const AT_ONCE: u64 = 4;
/// The minimum delay between the end of a client's session and its next session.
const BREAK_NS: u64 = 200 * MILLISECOND_NS;
/// The minimum think time, so that time always advances between turns.
const THINK_NS_MIN: u64 = 1_000;

/// The settings of a sessions workload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sessions {
    /// The number of clients. Each has its own session.
    pub clients: u32,
    /// The pattern that paths are drawn from.
    pub key: KeyPattern,
    /// The length of each written value.
    pub value_bytes: u32,
    /// Time from the last answer to the next requests.
    pub think: Span,
    /// Whether clients use the whole API (`api=all`). Fingerprints cover the effects of this field, but not the field.
    #[serde(skip)]
    pub uses_whole_api: bool,
    /// When the workload ends.
    pub until: LoadEnd,
}

const SETTINGS: [&str; 7] = ["clients", "key", "value", "think", "api", "for", "count"];

impl Default for Sessions {
    fn default() -> Sessions {
        Sessions {
            clients: 3,
            key: KeyPattern { prefix: "/k/".into(), range: Some((0, 9)), suffix: String::new() },
            value_bytes: 16,
            think: Span::milliseconds(5, 50),
            uses_whole_api: false,
            until: LoadEnd::Never,
        }
    }
}

impl Workload for Sessions {
    type Running = RunningSessions;

    fn parse(words: &mut Words, _: Context) -> Result<Sessions, Problem> {
        let mut load = Sessions::default();
        for (name, value, word) in words.settings("`clients=3`")? {
            match name.as_str() {
                "clients" => {
                    load.clients =
                        small(value.number_in(1, CLIENTS_MAX, text!("expected" => "clients"))?);
                }
                "key" => {
                    load.key = KeyPattern::parse(&value)?;
                    if !::zookeeper::request::is_valid_path(&load.first_path()) {
                        return Err(value
                            .problem(text!("invalid path"), text!("a path such as `/k/{0..9}`")));
                    }
                }
                "value" => load.value_bytes = small(value.size(VALUE_BYTES_MAX)?),
                "think" => {
                    let (low_ns, high_ns) = value.time_span()?;
                    load.think = Span { low_ns, high_ns };
                }
                "api" if ["basic", "all"].contains(&value.text.as_str()) => {
                    load.uses_whole_api = value.text == "all";
                }
                "api" => return Err(value.problem(text!("invalid API"), text!("`basic` or `all`"))),
                "for" | "count" => load.until.set(&name, &value, &word)?,
                _ => return Err(word.unknown_setting(&name, &SETTINGS)),
            }
        }
        Ok(load)
    }

    fn clients(&self) -> u32 {
        self.clients
    }

    fn start(self, host: &mut dyn Host, client: u32) -> RunningSessions {
        let (now_ns, seed) = (host.now_ns(), host.spec().seed);
        let clients = (client..client + self.clients).map(|client| {
            let mut stream = Stream::new(seed, Consumer::Session(client));
            let next_ns = Some(now_ns + stream.within(self.think).max(THINK_NS_MIN));
            LoadClient { stream, next_ns }
        });
        let clients: Vec<LoadClient> = clients.collect();
        let quota = Quota::new(now_ns, self.until);
        let running = RunningSessions { load: self, first_client: client, quota, clients };
        for (client, at_ns) in running.turns() {
            host.turn_at(client, at_ns);
        }
        running
    }
}

impl Sessions {
    fn first_path(&self) -> String {
        let KeyPattern { prefix, range, suffix } = &self.key;
        range.map_or_else(|| prefix.clone(), |(low, _)| format!("{prefix}{low}{suffix}"))
    }
}

impl fmt::Display for Sessions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Sessions { clients, key, value_bytes, think, uses_whole_api, until } = self;
        let (key, value) = (quoted(&format!("key={key}")), print_size(u64::from(*value_bytes)));
        write!(f, "load sessions clients={clients} {key} value={value} think={think}")?;
        f.write_str(if *uses_whole_api { " api=all" } else { "" })?;
        until.print(f)
    }
}

impl OfAction for Sessions {
    fn of_action(action: Action) -> Option<Sessions> {
        if let Action::Load(LoadCommand::Sessions(load)) = action { Some(load) } else { None }
    }
}

/// A running sessions workload.
#[derive(Clone, Debug)]
pub struct RunningSessions {
    load: Sessions,
    first_client: u32,
    quota: Quota,
    clients: Vec<LoadClient>,
}

/// One client of the workload.
#[derive(Clone, Debug)]
struct LoadClient {
    stream: Stream,
    /// The time of the client's next turn; `None` while it waits for responses.
    next_ns: Option<u64>,
}

/// The workload's state in the saved metadata: each client's random stream position and next turn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionsHead {
    #[serde(with = "crate::scenario::as_line")]
    load: Sessions,
    first_client: u32,
    quota: Quota,
    clients: Vec<(u128, Option<u64>)>,
}

impl LoadClient {
    /// Draws the client's next requests. A request that ends the session or changes the quota is sent on its own.
    fn requests(
        &mut self,
        load: &Sessions,
        quota: &mut Quota,
        is_ensemble: bool,
        is_first: bool,
    ) -> Vec<Ask> {
        if self.stream.below(60) == 0 {
            quota.begin();
            return vec![Ask::Close];
        }
        if load.uses_whole_api && is_first && self.stream.below(8) == 0 {
            return vec![Api { load, stream: &mut self.stream, number: quota.begin() }.quota()];
        }
        let count = 1 + self.stream.below(AT_ONCE);
        let request = |_| {
            let number = quota.begin();
            if load.uses_whole_api && self.stream.below(8) != 0 {
                return Api { load, stream: &mut self.stream, number }.request();
            }
            let own = if is_ensemble { self.ensemble_request(load) } else { None };
            own.unwrap_or_else(|| self.request(load, number))
        };
        (0..count).map(request).collect()
    }

    /// Occasionally draws a request that is only meaningful in an ensemble.
    fn ensemble_request(&mut self, load: &Sessions) -> Option<Ask> {
        match self.stream.below(100) {
            0 => Some(Ask::Check { path: fill(&load.key, &mut self.stream), version: -1 }),
            1..=6 => Some(Ask::Sync("/".to_owned())),
            _ => None,
        }
    }

    fn request(&mut self, load: &Sessions, number: u64) -> Ask {
        let path = fill(&load.key, &mut self.stream);
        let arguments = |path: String, watch| ReadArguments { path, stat: false, watch };
        let watch = self.stream.below(2) == 0;
        match self.stream.below(20) {
            0..=4 => Ask::Get(arguments(path, watch)),
            5 => Ask::Stat(arguments(path, watch)),
            6 | 7 => Ask::List(arguments(parent(&path), watch)),
            8..=10 => set(path, load, number, true),
            11..=15 => self.write(path, load, number),
            _ => {
                let other = fill(&load.key, &mut self.stream);
                Ask::Multi(vec![self.write(path, load, number), self.write(other, load, number)])
            }
        }
    }

    /// Draws a write that can be part of a `multi`.
    fn write(&mut self, path: String, load: &Sessions, number: u64) -> Ask {
        match self.stream.below(5) {
            0 | 1 => set(path, load, number, false),
            2 | 3 => {
                let data = Some(data(load, number));
                let is_ephemeral = self.stream.below(2) == 0;
                Ask::Create(Create { path, data, is_ephemeral, ..Create::default() })
            }
            _ => Ask::Delete { path, version: -1 },
        }
    }
}

fn parent(path: &str) -> String {
    crate::path::parent(path).to_owned()
}

fn data(load: &Sessions, number: u64) -> String {
    value_text(number, load.value_bytes as usize)
}

fn set(path: String, load: &Sessions, number: u64, creates: bool) -> Ask {
    Ask::Set { path, data: data(load, number), version: -1, stat: false, creates }
}

impl RunningSessions {
    /// The time of each client's next turn.
    fn turns(&self) -> impl Iterator<Item = (u32, u64)> {
        let clients = (self.first_client..).zip(&self.clients);
        clients.filter_map(|(client, one)| Some((client, one.next_ns?)))
    }

    fn think(&mut self, host: &mut dyn Host, client: u32, at_least_ns: u64) {
        let one = &mut self.clients[(client - self.first_client) as usize];
        let think_ns = one.stream.within(self.load.think).max(at_least_ns);
        let next_ns = host.now_ns() + think_ns;
        one.next_ns = Some(next_ns);
        host.turn_at(client, next_ns);
    }
}

impl Running for RunningSessions {
    fn payload(&self) -> LoadCommand {
        LoadCommand::Sessions(self.load.clone())
    }

    fn quota(&self) -> &Quota {
        &self.quota
    }

    fn clients(&self) -> (u32, u32) {
        (self.first_client, self.load.clients)
    }

    fn turn(&mut self, host: &mut dyn Host, client: u32) {
        let Some(node) = host.next_server() else {
            return self.think(host, client, BREAK_NS);
        };
        let one = &mut self.clients[(client - self.first_client) as usize];
        one.next_ns = None;
        let (is_ensemble, is_first) = (host.machines().len() > 1, client == self.first_client);
        for ask in one.requests(&self.load, &mut self.quota, is_ensemble, is_first) {
            host.ask(client, node, Command { client: None, ask }.into(), PATIENCE_NS);
        }
    }

    fn ended(&mut self, host: &mut dyn Host, client: u32, ended: &Ended, _resends_writes: bool) {
        if host.pending(client) == 0 {
            let has_closed = ended.operation.command.zookeeper().ask == Ask::Close;
            self.think(host, client, if has_closed { BREAK_NS } else { THINK_NS_MIN });
        }
    }

    /// Resumes the clients that wait for responses that will never arrive.
    fn wake(&mut self, now_ns: u64) -> Vec<(u32, u64)> {
        for one in self.clients.iter_mut().filter(|one| one.next_ns.is_none()) {
            one.next_ns = Some(now_ns + one.stream.within(self.load.think).max(THINK_NS_MIN));
        }
        self.turns().collect()
    }
}

impl Stored for RunningSessions {
    type Head = SessionsHead;

    fn head(&self) -> SessionsHead {
        let clients = self.clients.iter().map(|one| (one.stream.position(), one.next_ns));
        SessionsHead {
            load: self.load.clone(),
            first_client: self.first_client,
            quota: self.quota,
            clients: clients.collect(),
        }
    }

    fn resume(seed: u64, head: SessionsHead) -> RunningSessions {
        let SessionsHead { load, first_client, quota, clients } = head;
        let clients = (first_client..).zip(clients).map(|(client, (position, next_ns))| {
            LoadClient { stream: Stream::at(seed, Consumer::Session(client), position), next_ns }
        });
        RunningSessions { load, first_client, quota, clients: clients.collect() }
    }
}
