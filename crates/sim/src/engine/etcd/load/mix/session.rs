//! One client of a mixed load: what it does next, from what it saw before.
//!
//! A session does one operation at a time and stays with its server until one fails it; then it
//! asks the next. It remembers the last state that it saw of a few keys, so that its transactions
//! compare with something, and holds at most one lease.
//!
//! Some revisions change several keys: transactions, what ends with a lease, deletions of a range.
//! These keys are neighbours, [`NEIGHBOURS`] at most, so that the search for an order, which must take
//! keys together that an operation joins, keeps its parts small. Only `replace` joins all keys.
//!
//! What no server did is tried again within the operation's time, as etcd's client does
//! (`clientv3/retry_interceptor.go`): a read whatever became of it, anything else only if it surely
//! did nothing. Each try is a request of its own, which names the operation's first one.

use std::sync::Arc;

use ordered::Map;

use serde::{Deserialize, Serialize};

use super::zipf::Zipf;
use super::{Mix, Weights};
use crate::client::{Ended, Operation, Outcome};
use crate::engine::etcd::{
    Command, Compare, CompareResult, CompareTarget, Delete, Get, Keys, LeaseCommand, Put, Txn,
    TxnRequest, Until, seen,
};
use crate::engine::{self, AnswerBody};
use crate::machine::{Answer, Certainty};
use crate::rng::{Consumer, Stream};
use crate::scenario::{KeyPattern, MILLISECOND_NS, Node, Span};

/// Keys whose last state a session remembers.
const SEEN_MAX: usize = 64;
/// Seconds to live of a session's leases: short, so that some expire within a run.
const LEASE_TTL_S: (u64, u64) = (2, 8);
/// A compaction or a read of the past is up to so many revisions below the newest that the session
/// saw.
const BEHIND: u64 = 100;
/// The first so many keys of a pattern are neighbours, then the next ones.
const NEIGHBOURS: u64 = 2;
/// One deletion in this many is of a range.
const RANGES_ONE_IN: u64 = 6;
/// One deletion in this many is followed by a compaction at its revision, which is that of a tombstone.
const COMPACTED_ONE_IN: u64 = 4;
/// Between two tries: clientv3's 25 ms, a tenth more or less.
const BACKOFF: Span = Span { low_ns: 22 * MILLISECOND_NS, high_ns: 28 * MILLISECOND_NS };

/// What of a session goes into the head.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SessionHead {
    position: u128,
    memory: Memory,
    pub(crate) next_ns: Option<u64>,
}

/// What a session knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Memory {
    server: Node,
    begun: u64,
    revision: i64,
    /// The revision of the deletion that it did just now; 0 after anything else.
    deleted: i64,
    seen: Map<String, i64>,
    lease: Option<Held>,
    trying: Option<Trying>,
}

/// The operation under way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Trying {
    #[serde(with = "crate::scenario::as_line")]
    command: Arc<engine::Command>,
    /// The tries before, once one has come back.
    tried: Option<Tried>,
    deadline_ns: u64,
    /// How often it may be tried again.
    left: u32,
}

/// What there was of an operation that is tried again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Tried {
    /// The first request.
    pub(crate) first: u64,
    /// How the operation would have ended with the last one.
    pub(crate) outcome: Outcome,
}

/// What a session does in its turn.
pub(super) struct SessionTurn {
    pub(super) node: Node,
    pub(super) command: Arc<engine::Command>,
    /// If it tries again.
    pub(super) tried: Option<Tried>,
    pub(super) patience_ns: u64,
}

/// A lease that a session was granted, or asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Held {
    id: i64,
    attached: bool,
    /// No client keeps it alive any more; its own still asks how long it has.
    is_left: bool,
}

/// See the module's head.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    client: u32,
    stream: Stream,
    memory: Memory,
    /// When it acts next; `None` while an operation is under way.
    pub(crate) next_ns: Option<u64>,
}

impl Session {
    pub(crate) fn new(stream: Stream, client: u32, nodes: u32, next_ns: u64) -> Session {
        let memory = Memory {
            server: Node(1 + client % nodes),
            begun: 0,
            revision: 0,
            deleted: 0,
            seen: Map::new(),
            lease: None,
            trying: None,
        };
        Session { client, stream, memory, next_ns: Some(next_ns) }
    }

    pub(super) fn stream(&mut self) -> &mut Stream {
        &mut self.stream
    }

    pub(crate) fn head(&self) -> SessionHead {
        let position = self.stream.position();
        SessionHead { position, memory: self.memory.clone(), next_ns: self.next_ns }
    }

    pub(crate) fn resume(seed: u64, client: u32, head: SessionHead) -> Session {
        let stream = Stream::at(seed, Consumer::Session(client), head.position);
        Session { client, stream, memory: head.memory, next_ns: head.next_ns }
    }

    /// What it does in its turn: it tries the same again, or begins the next operation.
    pub(super) fn turn(&mut self, now_ns: u64, mix: &Mix, zipf: &Zipf) -> SessionTurn {
        self.next_ns = None;
        let again = self.memory.trying.take();
        let trying = again.unwrap_or_else(|| Trying {
            command: Arc::new(self.next(mix, zipf).into()),
            tried: None,
            deadline_ns: now_ns + mix.timeout_ns,
            left: mix.retries,
        });
        let (command, tried) = (Arc::clone(&trying.command), trying.tried);
        let patience_ns = trying.deadline_ns.saturating_sub(now_ns);
        self.memory.trying = Some(trying);
        SessionTurn { node: self.memory.server, command, tried, patience_ns }
    }

    /// Its next operation.
    fn next(&mut self, mix: &Mix, zipf: &Zipf) -> Command {
        self.memory.begun += 1;
        let deleted = std::mem::take(&mut self.memory.deleted);
        if deleted > 0 && mix.weights.compact > 0 && self.stream.below(COMPACTED_ONE_IN) == 0 {
            return Command::Compact { revision: deleted, physical: false };
        }
        let place = self.pick(mix.weights);
        match Weights::NAMES[place] {
            "put" => Command::Put(self.put(mix, zipf)),
            "get" | "stale" => Command::Get(Get {
                keys: Keys::one(self.key(mix, zipf)),
                serializable: Weights::NAMES[place] == "stale",
                ..Get::default()
            }),
            "old" => Command::Get(Get {
                keys: Keys::one(self.key(mix, zipf)),
                revision: self.before_now(),
                ..Get::default()
            }),
            "range" => Command::Get(Get { keys: self.key_range(mix, zipf), ..Get::default() }),
            "del" => {
                let keys = if self.stream.below(RANGES_ONE_IN) == 0 {
                    self.key_range(mix, zipf)
                } else {
                    Keys::one(self.key(mix, zipf))
                };
                Command::Delete(Delete { keys, prev_kv: true })
            }
            "txn" => Command::Txn(self.compare_and_write(mix, zipf)),
            "replace" => Command::Txn(self.replace(mix, zipf)),
            "lease" => self.lease(mix, zipf),
            "compact" => Command::Compact { revision: self.before_now(), physical: false },
            name => unreachable!("{name} is no kind of operation"),
        }
    }

    /// A place in [`Weights::NAMES`]. Before anything was seen there is no past.
    fn pick(&mut self, weights: Weights) -> usize {
        let all = weights.all();
        let total: u64 = all.iter().map(|weight| u64::from(*weight)).sum();
        let mut drawn = self.stream.below(total.max(1));
        for (place, weight) in all.iter().enumerate() {
            match drawn.checked_sub(u64::from(*weight)) {
                Some(rest) => drawn = rest,
                None if self.memory.revision < 2 && is_of_past(Weights::NAMES[place]) => return 1,
                None => return place,
            }
        }
        0
    }

    fn key(&mut self, mix: &Mix, zipf: &Zipf) -> String {
        key_at(mix, zipf.draw(&mut self.stream, mix.keys()))
    }

    /// A key, and by chance some of its neighbours, all different.
    fn neighbours(&mut self, mix: &Mix, zipf: &Zipf) -> Vec<String> {
        let place = zipf.draw(&mut self.stream, mix.keys());
        let first = place / NEIGHBOURS * NEIGHBOURS;
        let all = NEIGHBOURS.min(mix.keys() - first);
        let wanted = 1 + self.stream.below(all);
        (0..wanted).map(|next| key_at(mix, first + (place - first + next) % all)).collect()
    }

    /// From one key to one of its neighbours. `!` comes before whatever a longer key goes on with.
    fn key_range(&mut self, mix: &Mix, zipf: &Zipf) -> Keys {
        let mut keys = self.neighbours(mix, zipf);
        ordered::sort_by(&mut keys, Ord::cmp);
        let until = match &keys[..] {
            [_, .., last] => Until::End(format!("{last}!")),
            _ => Until::One,
        };
        Keys { key: keys.swap_remove(0), until }
    }

    fn put(&mut self, mix: &Mix, zipf: &Zipf) -> Put {
        Put { key: self.key(mix, zipf), value: self.value(mix), ..Put::default() }
    }

    /// `c2-17`, filled with dots; unique as long as the client's number and its own fit.
    fn value(&self, mix: &Mix) -> String {
        let mut value = format!("c{}-{}", self.client, self.memory.begun);
        let bytes = mix.value_bytes as usize;
        value.truncate(bytes);
        let dots = bytes - value.len();
        value.extend(std::iter::repeat_n('.', dots));
        value
    }

    /// Writes a key, and by chance its neighbours, if nobody else did since the session saw it.
    fn compare_and_write(&mut self, mix: &Mix, zipf: &Zipf) -> Txn {
        let keys = self.neighbours(mix, zipf);
        let first = keys[0].clone();
        let get = Get { keys: Keys::one(first.clone()), ..Get::default() };
        let target = CompareTarget::Mod(self.memory.seen.get(&first).copied().unwrap_or(0));
        let success = self.puts(keys, mix, 0);
        Txn {
            compares: vec![Compare { target, key: first, result: CompareResult::Equal }],
            success,
            failure: vec![TxnRequest::Get(get)],
        }
    }

    /// Puts neighbours, and before, between or after the puts deletes all keys from the lowest of them on.
    /// etcd rejects any other deletion that overlaps a put.
    fn replace(&mut self, mix: &Mix, zipf: &Zipf) -> Txn {
        let keys = self.neighbours(mix, zipf);
        let key = keys.iter().min().cloned().unwrap_or_default();
        let delete = Delete { keys: Keys { key, until: Until::FromKey }, prev_kv: true };
        let mut success = self.puts(keys, mix, 0);
        let place = [0, 0, 1, success.len()][crate::scenario::small(self.stream.below(4)) as usize];
        success.insert(place, TxnRequest::Delete(delete));
        Txn { compares: Vec::new(), success, failure: Vec::new() }
    }

    fn puts(&self, keys: Vec<String>, mix: &Mix, lease: i64) -> Vec<TxnRequest> {
        let value = self.value(mix);
        let put = |key| Put { key, value: value.clone(), lease, ..Put::default() };
        keys.into_iter().map(|key| TxnRequest::Put(put(key))).collect()
    }

    /// The next step in the life of its lease.
    fn lease(&mut self, mix: &Mix, zipf: &Zipf) -> Command {
        let Some(held) = self.memory.lease else {
            let (low, high) = LEASE_TTL_S;
            let ttl_s = low + self.stream.below(high - low + 1);
            let id = i64::from(self.client) << 32 | i64::try_from(self.memory.begun).unwrap_or(1);
            self.memory.lease = Some(Held { id, attached: false, is_left: false });
            return Command::Lease(LeaseCommand::Grant { ttl_s: ttl_s.cast_signed(), id });
        };
        if !held.attached {
            self.memory.lease = Some(Held { attached: true, ..held });
            let keys = self.neighbours(mix, zipf);
            let success = self.puts(keys, mix, held.id);
            return Command::Txn(Txn { compares: Vec::new(), success, failure: Vec::new() });
        }
        let time_left = Command::Lease(LeaseCommand::TimeToLive { id: held.id, keys: true });
        if held.is_left {
            if self.stream.below(16) == 0 {
                self.memory.lease = None;
            }
            return time_left;
        }
        match self.stream.below(8) {
            0 => {
                self.memory.lease = None;
                Command::Lease(LeaseCommand::Revoke { id: held.id })
            }
            1 => {
                self.memory.lease = Some(Held { is_left: true, ..held });
                time_left
            }
            _ => Command::Lease(LeaseCommand::KeepAlive { id: held.id, once: true }),
        }
    }

    /// The newest revision that it saw, or one before.
    fn before_now(&mut self) -> i64 {
        let behind = match self.stream.below(4) {
            0 => 0,
            1 => self.stream.below(BEHIND / 10),
            _ => self.stream.below(BEHIND),
        };
        (self.memory.revision - behind.cast_signed()).max(1)
    }

    /// A request came back: the operation is tried again after a moment, or the session learns from
    /// the answer and thinks. Who is `careless` also sends again what may have taken effect.
    pub(super) fn came_back(
        &mut self,
        now_ns: u64,
        mix: &Mix,
        ended: &Ended,
        nodes: u32,
        careless: bool,
    ) {
        let Operation { request, command, .. } = &ended.operation;
        let is_unavailable = matches!(ended.answer.body, AnswerBody::Unavailable(_));
        if is_unavailable {
            self.memory.server = Node(self.memory.server.0 % nodes + 1);
        }
        let surely_did_nothing = ended.answer.certainty == Certainty::NotDone;
        let may_try = is_unavailable && (command.is_read() || surely_did_nothing || careless);
        let again_ns = now_ns + self.stream.within(BACKOFF);
        let trying = self.memory.trying.take();
        let again = trying.filter(|one| may_try && one.left > 0 && again_ns < one.deadline_ns);
        if let Some(trying) = again {
            let first = trying.tried.map_or(*request, |tried| tried.first);
            let tried = Some(Tried { first, outcome: ended.outcome });
            self.memory.trying = Some(Trying { tried, left: trying.left - 1, ..trying });
            self.next_ns = Some(again_ns);
            return;
        }
        if ended.outcome == Outcome::Acknowledged {
            self.learn(command.etcd(), &ended.answer);
        } else {
            self.forget(command.etcd());
        }
        self.think(now_ns, mix);
    }

    /// Gives up the request that will never be answered.
    pub(super) fn abandon(&mut self, now_ns: u64, mix: &Mix) {
        if let Some(trying) = self.memory.trying.take() {
            self.forget(trying.command.etcd());
        }
        self.think(now_ns, mix);
    }

    /// It has nothing under way and acts again at its pace.
    fn think(&mut self, now_ns: u64, mix: &Mix) {
        let next_ns = mix.pace.next_ns(now_ns, self.client, mix.clients, &mut self.stream);
        let next_ns = mix.after_silence(next_ns);
        self.next_ns = Some(next_ns);
    }

    fn learn(&mut self, command: &Command, answer: &Answer) {
        self.memory.revision = self.memory.revision.max(answer.revision.unwrap_or(0));
        if deletes(command) {
            self.memory.deleted = answer.revision.unwrap_or(0);
        }
        for (key, revision) in seen(command, answer) {
            if self.memory.seen.len() == SEEN_MAX && !self.memory.seen.contains_key(&key) {
                self.memory.seen.pop_first();
            }
            self.memory.seen.insert(key, revision);
        }
    }

    /// A lease that was refused is not held. Transactions without a condition attach keys to it.
    fn forget(&mut self, command: &Command) {
        let is_about_lease = matches!(command, Command::Lease(_))
            || matches!(command, Command::Txn(txn) if txn.compares.is_empty() && !deletes(command));
        if is_about_lease {
            self.memory.lease = None;
        }
    }
}

/// The n-th key of the pattern, from 0.
fn key_at(mix: &Mix, place: u64) -> String {
    let KeyPattern { prefix, range, suffix } = &mix.key;
    match range {
        Some((low, _)) => format!("{prefix}{}{suffix}", low + place),
        None => prefix.clone(),
    }
}

fn deletes(command: &Command) -> bool {
    let is_deletion = |request: &TxnRequest| matches!(request, TxnRequest::Delete(_));
    matches!(command, Command::Delete(_))
        || matches!(command, Command::Txn(txn) if txn.success.iter().any(is_deletion))
}

fn is_of_past(name: &str) -> bool {
    matches!(name, "old" | "compact")
}
