//! Workloads, which generate client traffic. Each kind has its own file.
//!
//! A kind consists of a payload, which is the parsed `load` line (`Workload`), and its running state (`Running`), which
//! schedules the clients' turns and acts on its `Host`. To add a kind, add a file and a row to the table below. Append
//! the row at the end, because its position enters saved metadata and fingerprints. An engine-specific workload lives
//! in the engine's folder and is also listed in the engine's row.
//!
//! ```text
//! load KIND … ─→ start ─→ scheduled turn ─→ request ─→ ended ─→ next turn …
//!                                         └ no request: schedules its next turn
//! ```
//!
//! A workload has one client number or several consecutive numbers. It ends at its limit (`Quota`) or on `load stop`;
//! pending requests still get their responses. A reload drops all pending requests, so every client then gets a new
//! turn (`Running::wake`).

mod host;
mod put;
mod quota;

use std::fmt;

use ordered::Map;
use phrase::{Phrase, say, text};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

pub use put::{Load, RATE_MAX};
pub(crate) use put::{fill, parse_rate, value_text};
pub use quota::LoadEnd;
pub(crate) use quota::Quota;

use crate::engine::{Ended, Mix, Operator, Sessions};
use crate::rng::Stream;
use crate::scenario::Action;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;

pub use self::host::Host;

/// The maximum number of concurrent workloads. Further workloads do not start.
pub const LOADS_MAX: usize = 64;

/// The parsed `load` line of one kind of workload.
pub trait Workload: fmt::Display + Sized {
    /// The state of the running workload.
    type Running: Stored;

    /// Parses the arguments after the kind's name.
    fn parse(words: &mut Words, context: Context) -> Result<Self, Problem>;

    /// Returns the number of clients.
    fn clients(&self) -> u32 {
        1
    }

    /// Starts the workload with consecutive client numbers from `client`, and schedules the first turns.
    fn start(self, host: &mut dyn Host, client: u32) -> Self::Running;
}

/// A running workload.
pub trait Running {
    /// Returns the command that started the workload.
    fn payload(&self) -> LoadCommand;

    /// Returns the workload's limit and progress.
    fn quota(&self) -> &Quota;

    /// Returns the first client number and the number of clients.
    fn clients(&self) -> (u32, u32);

    /// Runs one client's turn.
    fn turn(&mut self, host: &mut dyn Host, client: u32);

    /// Runs in place of a turn once the limit is reached. Returns false if the workload has scheduled another turn.
    fn finish(&mut self, _host: &mut dyn Host, _client: u32) -> bool {
        true
    }

    /// Handles the end of a client's request. With `resends_writes`, an injected bug, the client also resends writes that may
    /// have taken effect.
    fn ended(&mut self, _host: &mut dyn Host, _client: u32, _ended: &Ended, _resends_writes: bool) {
    }

    /// Whether the workload's clients have their own retry logic for when a request reaches no server.
    fn tries_again(&self) -> bool {
        false
    }

    /// Returns the clients' own random streams, if they have any.
    fn streams(&mut self) -> Vec<&mut Stream> {
        Vec::new()
    }

    /// Returns each client's next turn after a reload, ordered by client.
    fn wake(&mut self, now_ns: u64) -> Vec<(u32, u64)>;
}

/// A running workload that can be saved and resumed.
pub trait Stored: Running + Clone {
    /// The workload's state in the saved metadata.
    type Head: Serialize + DeserializeOwned;

    /// Returns the state to save.
    fn head(&self) -> Self::Head;

    /// Restores the workload from its saved state.
    fn resume(seed: u64, head: Self::Head) -> Self;
}

macro_rules! workloads {
    (
        help: $help:expr,
        $(#[doc = $first_doc:literal])*
        $first:ident($first_payload:ident) = $first_module:ident $first_usage:literal,
        $(
            $(#[doc = $doc:literal])*
            $variant:ident($payload:ident) = $module:ident $usage:literal,
        )*
    ) => {
        /// Starts or stops workloads.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum LoadCommand {
            $(#[doc = $first_doc])* $first($first_payload),
            /// Stops all workloads; pending requests still get their responses. Must stay the second variant, because
            /// its position enters fingerprints.
            Stop,
            $($(#[doc = $doc])* $variant($payload),)*
        }

        const NAMES: &[&str] = &[stringify!($first_module), $(stringify!($module),)* "stop"];
        const LOADS: &str = concat!("`", stringify!($first_module), "`", $(", `", stringify!($module), "`",)*);

        pub(crate) const VERBS: &[Verb] = &[Verb {
            name: "load",
            group: Group::Load,
            usage: concat!(
                "load ", stringify!($first_module), " ", $first_usage, " · ",
                $("load ", stringify!($module), " ", $usage, " · ",)*
                "load stop"
            ),
            help: $help,
            example: "load put key=user/{0..99} value=16B rate=200/s",
            parse,
        }];

        fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
            let word = words.expect(or_stop(LOADS))?;
            let is_of_any = [stringify!($first_module), "stop"].contains(&word.text.as_str());
            let is_known = NAMES.contains(&word.text.as_str());
            if is_known && !is_of_any && !context.engine.loads.contains(&word.text.as_str()) {
                let expected = or_stop(concat!("`", stringify!($first_module), "`"));
                return Err(word.problem(text!("this engine has no workload"), expected));
            }
            let command = match word.text.as_str() {
                "stop" => LoadCommand::Stop,
                stringify!($first_module) => LoadCommand::$first(Workload::parse(words, context)?),
                $(stringify!($module) => LoadCommand::$variant(Workload::parse(words, context)?),)*
                _ => {
                    let problem = word.problem(text!("problem" => "unknown workload"), or_stop(LOADS));
                    return Err(problem.suggest(&word.text, NAMES.iter().copied()));
                }
            };
            Ok(Action::Load(command))
        }

        impl fmt::Display for LoadCommand {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    LoadCommand::Stop => f.write_str("load stop"),
                    LoadCommand::$first(load) => load.fmt(f),
                    $(LoadCommand::$variant(load) => load.fmt(f),)*
                }
            }
        }

        impl LoadCommand {
            /// Returns the number of clients that the workload needs.
            pub fn clients(&self) -> u32 {
                match self {
                    LoadCommand::Stop => 0,
                    LoadCommand::$first(load) => load.clients(),
                    $(LoadCommand::$variant(load) => load.clients(),)*
                }
            }

            /// Starts the workload with consecutive client numbers from `client`. Returns `None` for `load stop`.
            pub fn start(self, host: &mut dyn Host, client: u32) -> Option<AnyRunning> {
                Some(match self {
                    LoadCommand::Stop => return None,
                    LoadCommand::$first(load) => AnyRunning::$first(Box::new(load.start(host, client))),
                    $(LoadCommand::$variant(load) => AnyRunning::$variant(Box::new(load.start(host, client))),)*
                })
            }
        }

        /// A running workload of any kind.
        #[derive(Clone, Debug)]
        pub enum AnyRunning {
            /// A running workload of this kind.
            $first(Box<<$first_payload as Workload>::Running>),
            $(#[doc = "A running workload of this kind."] $variant(Box<<$payload as Workload>::Running>),)*
        }

        /// A workload's state in the saved metadata.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
        pub enum WorkloadHead {
            /// The state of this kind of workload.
            $first(<<$first_payload as Workload>::Running as Stored>::Head),
            $(#[doc = "The state of this kind of workload."] $variant(<<$payload as Workload>::Running as Stored>::Head),)*
        }

        impl AnyRunning {
            fn get(&self) -> &dyn Running {
                match self {
                    AnyRunning::$first(running) => &**running,
                    $(AnyRunning::$variant(running) => &**running,)*
                }
            }

            /// Returns the workload behind its trait.
            pub fn get_mut(&mut self) -> &mut dyn Running {
                match self {
                    AnyRunning::$first(running) => &mut **running,
                    $(AnyRunning::$variant(running) => &mut **running,)*
                }
            }

            fn head(&self) -> WorkloadHead {
                match self {
                    AnyRunning::$first(running) => WorkloadHead::$first(running.head()),
                    $(AnyRunning::$variant(running) => WorkloadHead::$variant(running.head()),)*
                }
            }

            fn resume(seed: u64, head: WorkloadHead) -> AnyRunning {
                match head {
                    WorkloadHead::$first(head) => AnyRunning::$first(Box::new(Stored::resume(seed, head))),
                    $(WorkloadHead::$variant(head) => AnyRunning::$variant(Box::new(Stored::resume(seed, head))),)*
                }
            }
        }
    };
}

workloads! {
    help: text!(
        "runs a workload: `put` (steady writes), `mix` (mixed operations), `operator` (membership changes) or \
         `sessions` (ZooKeeper clients that come and go)"
    ),
    /// Starts a workload that puts keys at a constant rate.
    Start(Load) = put "key=PATTERN value=SIZE rate=N/s [for=T | count=N] [on=leader|SERVER] [values=text] [keys=in-order]",
    /// Starts a workload of mixed operations.
    Mix(Mix) = mix "[clients=N] [key=PATTERN] [keys=even|zipf] [value=SIZE] [think=T..T | rate=N/s] \
        [timeout=T] [retries=N] [put=W] [get=W] [stale=W] [old=W] [range=W] [del=W] [txn=W] [lease=W] \
        [compact=W] [replace=W] [api=W] [watches=N] [slow=N] [future=N] [silence=T] [for=T | count=N]",
    /// Starts a simulated operator who changes the membership.
    Operator(Operator) = operator "[think=T..T] [hurry=true] [defrag=true] [for=T | count=N]",
    /// Starts a workload of clients with sessions.
    Sessions(Sessions) = sessions "[clients=N] [key=PATTERN] [value=SIZE] [think=T..T] [api=basic|all] \
        [for=T | count=N]",
}

fn or_stop(loads: &str) -> Phrase {
    say!("expected" => "{loads} or `stop`")
}

/// All running workloads, keyed by their first client.
#[derive(Clone, Debug, Default)]
pub struct Workloads {
    running: Map<u32, AnyRunning>,
}

/// A summary of a running workload, for panels and tests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkloadSummary {
    /// The first client number.
    pub client: u32,
    /// Returns the command that started the workload.
    pub load: LoadCommand,
    /// The number of operations started.
    pub begun: u64,
    /// When it ends, if its limit is a duration.
    pub ends_ns: Option<u64>,
}

impl Workloads {
    /// Returns the state of all workloads for the saved metadata.
    pub fn head(&self) -> Vec<WorkloadHead> {
        self.running.values().map(AnyRunning::head).collect()
    }

    /// Restores the workloads from their saved state.
    pub fn resume(seed: u64, heads: Vec<WorkloadHead>) -> Workloads {
        let all = heads.into_iter().map(|head| AnyRunning::resume(seed, head));
        Workloads { running: all.map(|one| (one.get().clients().0, one)).collect() }
    }

    /// Moves the workloads' random streams to another stretch.
    pub fn reseed(&mut self, stretch: u32) {
        let streams = self.running.values_mut().flat_map(|one| one.get_mut().streams());
        streams.for_each(|stream| stream.move_to(stretch));
    }

    /// Returns every client's next turn after a reload.
    pub fn wake(&mut self, now_ns: u64) -> Vec<(u32, u64)> {
        self.running.values_mut().flat_map(|one| one.get_mut().wake(now_ns)).collect()
    }

    /// Returns the first client of the workload that a client belongs to.
    pub fn first_of(&self, client: u32) -> Option<u32> {
        let (_, one) = self.running.range(..=client).next_back()?;
        let (first, clients) = one.get().clients();
        (client - first < clients).then_some(first)
    }

    /// Whether a client has its own retry logic for when a request reaches no server.
    pub fn tries_again(&self, client: u32) -> bool {
        let first = self.first_of(client).and_then(|first| self.running.get(&first));
        first.is_some_and(|one| one.get().tries_again())
    }

    /// Whether another workload can start.
    pub fn has_capacity(&self) -> bool {
        self.running.len() < LOADS_MAX
    }

    /// Stops all workloads.
    pub fn clear(&mut self) {
        self.running.clear();
    }

    /// Adds a workload that has started.
    pub fn insert(&mut self, workload: AnyRunning) {
        self.running.insert(workload.get().clients().0, workload);
    }

    /// Removes the workload that a client belongs to.
    pub fn take(&mut self, client: u32) -> Option<AnyRunning> {
        self.running.remove(&self.first_of(client)?)
    }

    /// Describes the running workloads.
    pub fn shown(&self) -> impl Iterator<Item = WorkloadSummary> {
        self.running.iter().map(|(client, one)| {
            let one = one.get();
            WorkloadSummary {
                client: *client,
                load: one.payload(),
                begun: one.quota().begun(),
                ends_ns: one.quota().ends_ns(),
            }
        })
    }
}
