//! One client of a mixed workload. It chooses its next operation from the responses that it has seen.
//!
//! A session runs one operation at a time. It stays with one server until an operation fails, then moves to the next
//! server. It remembers the last state of a few keys for its transactions to compare against, and holds at most one
//! lease.
//!
//! Transactions, lease revocations and range deletions change several keys in one revision. Those keys come from one
//! group of at most [`NEIGHBOURS`] adjacent keys. This keeps the linearizability search small, since it must check all
//! keys that an operation connects together. Only `replace` connects all keys.
//!
//! Failed operations are retried until their timeout, as in etcd's client (`clientv3/retry_interceptor.go`). A read is
//! retried whatever its outcome, and any other operation only if it definitely had no effect. Each attempt is a
//! separate request that refers to the operation's first request.

use std::sync::Arc;

use ordered::Map;

use serde::{Deserialize, Serialize};

use super::api::{self, Api};
use super::zipf::Zipf;
use super::{Mix, Weights};
use crate::base::{MILLISECOND_NS, Node, Outcome, Span};
use crate::engine::etcd::{
    Command, Compare, CompareResult, CompareTarget, Delete, Get, Keys, LeaseCommand, Put, Txn,
    TxnRequest, Until, seen,
};
use crate::engine::{self, AnswerBody, Ended, Operation};
use crate::machine::{Answer, Certainty};
use crate::rng::{Consumer, Stream};
use crate::scenario::KeyPattern;
use crate::workload::Host;

/// The maximum number of keys whose last state a session remembers.
const SEEN_MAX: usize = 64;
/// The TTL range of a session's leases. TTLs are short, so that some leases expire during a run.
const LEASE_TTL_S: (u64, u64) = (2, 8);
/// The maximum distance of a compaction or historical read below the newest revision that the session has seen.
const BEHIND: u64 = 100;
/// The size of the groups of adjacent keys into which a pattern is divided.
const NEIGHBOURS: u64 = 2;
/// One deletion in this many deletes a range.
const RANGES_ONE_IN: u64 = 6;
/// One deletion in this many is followed by a compaction at its tombstone's revision.
const COMPACTED_ONE_IN: u64 = 4;
/// The delay between attempts: clientv3's 25 ms, plus or minus 10%.
const BACKOFF: Span = Span { low_ns: 22 * MILLISECOND_NS, high_ns: 28 * MILLISECOND_NS };

/// A session's state in the saved metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SessionHead {
    position: u128,
    memory: Memory,
    pub(crate) next_ns: Option<u64>,
}

/// The state that a session has learned from responses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Memory {
    server: Node,
    begun: u64,
    revision: i64,
    /// The revision of the session's last operation if that was a deletion, otherwise 0.
    deleted: i64,
    seen: Map<String, i64>,
    lease: Option<HeldLease>,
    trying: Option<Trying>,
}

/// The operation under way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Trying {
    #[serde(with = "crate::scenario::as_line")]
    command: Arc<engine::Command>,
    /// The earlier attempts, once one has ended.
    tried: Option<Tried>,
    deadline_ns: u64,
    /// The number of retries left.
    left: u32,
}

/// The earlier attempts of an operation that is being retried.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Tried {
    /// The first request.
    pub(crate) first: u64,
    /// The outcome of the last attempt.
    pub(crate) outcome: Outcome,
}

/// What a session does in its turn.
pub(super) struct SessionTurn {
    pub(super) node: Node,
    pub(super) command: Arc<engine::Command>,
    /// Set if this turn is a retry.
    pub(super) tried: Option<Tried>,
    pub(super) patience_ns: u64,
}

/// A lease that a session has requested or been granted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct HeldLease {
    id: i64,
    attached: bool,
    /// Whether the session has stopped renewing the lease. It still queries the remaining TTL.
    is_left: bool,
}

/// One client of a mixed workload.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    client: u32,
    stream: Stream,
    memory: Memory,
    /// The token of the session's last login, or an empty string. No token outlasts a reload.
    token: String,
    /// The time of the session's next turn; `None` while an operation is in progress.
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
        Session { client, stream, memory, token: String::new(), next_ns: Some(next_ns) }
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
        Session { client, stream, memory: head.memory, token: String::new(), next_ns: head.next_ns }
    }

    /// Retries the current operation or starts the next one.
    pub(super) fn turn(&mut self, host: &dyn Host, mix: &Mix, zipf: &Zipf) -> SessionTurn {
        let now_ns = host.now_ns();
        self.next_ns = None;
        let again = self.memory.trying.take();
        let trying = again.unwrap_or_else(|| Trying {
            command: Arc::new(self.next(host, mix, zipf).into()),
            tried: None,
            deadline_ns: now_ns + mix.timeout_ns,
            left: mix.retries,
        });
        let (command, tried) = (Arc::clone(&trying.command), trying.tried);
        let patience_ns = trying.deadline_ns.saturating_sub(now_ns);
        self.memory.trying = Some(trying);
        SessionTurn { node: self.memory.server, command, tried, patience_ns }
    }

    /// Chooses the next operation.
    fn next(&mut self, host: &dyn Host, mix: &Mix, zipf: &Zipf) -> Command {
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
            "api" => {
                let (value, revision) = (self.value(mix).into(), self.memory.revision);
                Api { stream: &mut self.stream, host, mix, value, revision, token: &self.token }
                    .draw()
            }
            name => unreachable!("{name} is no kind of operation"),
        }
    }

    /// Draws an index into [`Weights::NAMES`]. Operations on past revisions need a revision that the session has seen.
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

    /// Draws a key and a random subset of its neighbors, without duplicates.
    fn neighbours(&mut self, mix: &Mix, zipf: &Zipf) -> Vec<String> {
        let place = zipf.draw(&mut self.stream, mix.keys());
        let first = place / NEIGHBOURS * NEIGHBOURS;
        let all = NEIGHBOURS.min(mix.keys() - first);
        let wanted = 1 + self.stream.below(all);
        (0..wanted).map(|next| key_at(mix, first + (place - first + next) % all)).collect()
    }

    /// Draws a range from a key to one of its neighbors. `!` sorts before any character that could extend a key.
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

    /// Builds a value such as `c2-17`, padded with dots. It is unique if the client and sequence numbers fit.
    fn value(&self, mix: &Mix) -> String {
        let mut value = format!("c{}-{}", self.client, self.memory.begun);
        let bytes = mix.value_bytes as usize;
        value.truncate(bytes);
        let dots = bytes - value.len();
        value.extend(std::iter::repeat_n('.', dots));
        value
    }

    /// Builds a transaction that writes a key, and possibly its neighbors, if the key is unchanged since the session
    /// saw it.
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

    /// Chooses the next operation on the session's lease.
    fn lease(&mut self, mix: &Mix, zipf: &Zipf) -> Command {
        let Some(held) = self.memory.lease else {
            let (low, high) = LEASE_TTL_S;
            let ttl_s = low + self.stream.below(high - low + 1);
            let id = i64::from(self.client) << 32 | i64::try_from(self.memory.begun).unwrap_or(1);
            self.memory.lease = Some(HeldLease { id, attached: false, is_left: false });
            return Command::Lease(LeaseCommand::Grant { ttl_s: ttl_s.cast_signed(), id });
        };
        if !held.attached {
            self.memory.lease = Some(HeldLease { attached: true, ..held });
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
                self.memory.lease = Some(HeldLease { is_left: true, ..held });
                time_left
            }
            _ => Command::Lease(LeaseCommand::KeepAlive { id: held.id, once: true }),
        }
    }

    /// Draws the newest revision that the session has seen, or an earlier one.
    fn before_now(&mut self) -> i64 {
        let behind = match self.stream.below(4) {
            0 => 0,
            1 => self.stream.below(BEHIND / 10),
            _ => self.stream.below(BEHIND),
        };
        (self.memory.revision - behind.cast_signed()).max(1)
    }

    /// Handles the end of a request. The session either retries after a backoff, or records the response and waits for
    /// its next turn. A `resends_writes` session also retries writes that may have taken effect.
    pub(super) fn came_back(
        &mut self,
        now_ns: u64,
        mix: &Mix,
        ended: &Ended,
        nodes: u32,
        resends_writes: bool,
    ) {
        let Operation { request, command, .. } = &ended.operation;
        let is_unavailable = matches!(ended.answer.body, AnswerBody::Unavailable(_));
        if is_unavailable {
            self.memory.server = Node(self.memory.server.0 % nodes + 1);
        }
        let surely_did_nothing = ended.answer.certainty == Certainty::NotDone;
        let may_try = is_unavailable && (command.is_read() || surely_did_nothing || resends_writes);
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

    pub(super) fn log_out(&mut self) {
        self.token.clear();
    }

    /// Abandons a request that will never get a response.
    pub(super) fn abandon(&mut self, now_ns: u64, mix: &Mix) {
        if let Some(trying) = self.memory.trying.take() {
            self.forget(trying.command.etcd());
        }
        self.think(now_ns, mix);
    }

    /// Schedules the session's next operation according to the pace.
    fn think(&mut self, now_ns: u64, mix: &Mix) {
        let next_ns = mix.pace.next_ns(now_ns, self.client, mix.clients, &mut self.stream);
        let next_ns = mix.after_silence(next_ns);
        self.next_ns = Some(next_ns);
    }

    fn learn(&mut self, command: &Command, answer: &Answer) {
        self.memory.revision = self.memory.revision.max(answer.revision.unwrap_or(0));
        if let Some(token) = api::token(command, answer) {
            self.token = token;
        }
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

    /// Forgets a lease after a request that used it was rejected. Transactions without a condition attach keys to the
    /// lease.
    fn forget(&mut self, command: &Command) {
        let is_about_lease = matches!(command, Command::Lease(_))
            || matches!(command, Command::Txn(txn) if txn.compares.is_empty() && !deletes(command));
        if is_about_lease {
            self.memory.lease = None;
        }
    }
}

/// The n-th key of the pattern, from 0.
pub(super) fn key_at(mix: &Mix, place: u64) -> String {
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
