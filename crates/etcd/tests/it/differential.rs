//! Sends random request sequences to this server and to real etcd, without restarting either. Responses must match
//! field by field, and watch streams must match response by response.
//!
//! `SEQUENCES=1..8001` selects the sequences. A sequence's number determines its requests, and it starts from the state
//! that the earlier sequences left.

use std::ops::Range as Numbers;
use std::path::Path;

use crate::ours::Ours;
use crate::real::{RealEtcd, Stream, gateway};
use bytes::Bytes;
use etcd::bugs::{Bug, Bugs};
use etcd::release::Rule;
use etcd::request::{
    AlarmAction, AlarmChange, AlarmKind, Compact, Compare, CompareResult, CompareTarget,
    DeleteRange, HashKvReply, LeaseGrant, LeaseTimeToLive, Operation, Put, Range, Reply, Request,
    SortOrder, SortTarget, Txn, WatchCreate, WatchRequest,
};
use etcd::server::ServerConfig;
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use reference::Etcd;
use serde_json::{Value, json};

const OPERATIONS: u64 = 12;
/// Members in whose name alarms are raised.
const MEMBERS: u64 = 2;
const ALARMS: [AlarmKind; 2] = [AlarmKind::NoSpace, AlarmKind::Corrupt];
/// The key that each sequence ends with, behind all others.
const MARKER: &[u8] = b"marker";

fn sequences() -> Numbers<u64> {
    reference::range("SEQUENCES", 1..301)
}

/// What a sequence asks.
struct RequestGenerator {
    rng: ChaCha8Rng,
    revision: i64,
}

impl RequestGenerator {
    fn below(&mut self, bound: u64) -> u64 {
        self.rng.next_u64() % bound
    }

    fn chance(&mut self, one_in: u64) -> bool {
        self.below(one_in) == 0
    }

    fn key(&mut self) -> Bytes {
        if self.chance(60) { Bytes::new() } else { Bytes::from(format!("k{}", self.below(12))) }
    }

    fn value(&mut self) -> Bytes {
        if self.chance(20) { Bytes::new() } else { Bytes::from(format!("v{}", self.below(1_000))) }
    }

    fn range_end(&mut self) -> Bytes {
        match self.below(6) {
            0 => Bytes::from_static(b"\0"),
            1 => Bytes::from(format!("k{}", self.below(12))),
            2 => Bytes::from_static(b"l"),
            _ => Bytes::new(),
        }
    }

    fn around(&mut self, middle: i64) -> i64 {
        (middle + self.below(12).cast_signed() - 9).max(0)
    }

    fn lease(&mut self) -> i64 {
        if self.chance(3) { 1 + self.below(12).cast_signed() } else { 0 }
    }

    fn put(&mut self) -> Put {
        let (ignore_value, ignore_lease) = (self.chance(12), self.chance(12));
        let keeps_value = self.chance(4);
        Put {
            key: self.key(),
            value: if ignore_value && !keeps_value { Bytes::new() } else { self.value() },
            lease: if ignore_lease && !keeps_value { 0 } else { self.lease() },
            prev_kv: self.chance(2),
            ignore_value,
            ignore_lease,
        }
    }

    fn range(&mut self) -> Range {
        let revision = self.revision;
        let bound = |draw: &mut Self| if draw.chance(10) { draw.around(revision) } else { 0 };
        Range {
            key: self.key(),
            range_end: self.range_end(),
            limit: if self.chance(3) { self.below(5).cast_signed() } else { 0 },
            revision: if self.chance(3) { self.around(revision) } else { 0 },
            sort_order: [SortOrder::None, SortOrder::Ascend, SortOrder::Descend]
                [usize::try_from(self.below(3)).unwrap()],
            sort_target: [
                SortTarget::Key,
                SortTarget::Version,
                SortTarget::Create,
                SortTarget::Mod,
                SortTarget::Value,
            ][usize::try_from(self.below(5)).unwrap()],
            serializable: self.chance(3),
            keys_only: self.chance(5),
            count_only: self.chance(6),
            min_mod_revision: bound(self),
            max_mod_revision: bound(self),
            min_create_revision: bound(self),
            max_create_revision: bound(self),
        }
    }

    fn delete(&mut self) -> DeleteRange {
        DeleteRange { key: self.key(), range_end: self.range_end(), prev_kv: self.chance(2) }
    }

    fn compare(&mut self) -> Compare {
        let results = [
            CompareResult::Equal,
            CompareResult::Greater,
            CompareResult::Less,
            CompareResult::NotEqual,
        ];
        let revision = self.revision;
        let target = match self.below(5) {
            0 => CompareTarget::Version(self.below(4).cast_signed()),
            1 => CompareTarget::Create(self.around(revision)),
            2 => CompareTarget::Mod(self.around(revision)),
            3 => CompareTarget::Value(self.value()),
            _ => CompareTarget::Lease(self.lease()),
        };
        let range_end = if self.chance(4) { self.range_end() } else { Bytes::new() };
        let result = results[usize::try_from(self.below(4)).unwrap()];
        Compare { key: self.key(), range_end, result, target }
    }

    /// No deletion of all keys from one on: followed by a put that keeps something, it is let in by
    /// the real server, which then stops. Ours does so too; that ends the comparison.
    fn delete_in_txn(&mut self) -> DeleteRange {
        let mut delete = self.delete();
        if &delete.range_end[..] == b"\0" {
            delete.range_end = Bytes::from_static(b"l");
        }
        delete
    }

    fn txn(&mut self, depth: u32) -> Txn {
        let operations = |draw: &mut Self| {
            let count = draw.below(4);
            (0..count).map(|_| draw.operation(depth)).collect::<Vec<_>>()
        };
        let (success, failure) = (operations(self), operations(self));
        let compares = self.below(3);
        Txn { compares: (0..compares).map(|_| self.compare()).collect(), success, failure }
    }

    /// Puts of different keys and deletions of all keys from one on, in any order, some in nested transactions.
    fn replacement(&mut self) -> Txn {
        let first = self.below(12);
        let operation = |number: u64| {
            let operation = if self.chance(3) {
                let range_end = Bytes::from_static(b"\0");
                Operation::DeleteRange(DeleteRange { range_end, ..self.delete() })
            } else {
                let key = Bytes::from(format!("k{}", (first + number) % 12));
                let put = Put { key, ignore_value: false, ignore_lease: false, ..self.put() };
                Operation::Put(Put { lease: if self.chance(3) { put.lease } else { 0 }, ..put })
            };
            if self.chance(4) {
                return Operation::Txn(Txn { success: vec![operation], ..Txn::default() });
            }
            operation
        };
        Txn { success: (0..5).map(operation).collect(), ..Txn::default() }
    }

    /// A compaction just before or at the current revision.
    fn recent_compaction(&mut self) -> Request {
        let revision = self.revision - self.below(3).cast_signed() / 2;
        Request::Compact(Compact { revision, physical: true })
    }

    fn operation(&mut self, depth: u32) -> Operation {
        match self.below(7) {
            0..=2 => Operation::Put(self.put()),
            3 | 4 => Operation::Range(self.range()),
            5 if depth > 0 => Operation::Txn(self.txn(depth - 1)),
            _ => Operation::DeleteRange(self.delete_in_txn()),
        }
    }

    /// A watch that the marker is part of: from now on, or, late, from around the revision where the
    /// sequence began, which may be compacted.
    fn watch(&mut self, is_late: bool) -> WatchCreate {
        let next = self.revision + 1;
        let filter = self.below(6);
        WatchCreate {
            key: if self.chance(2) { Bytes::from_static(b"\0") } else { self.key() },
            range_end: Bytes::from_static(if self.chance(2) { b"\0" } else { b"n" }),
            start_revision: if is_late {
                self.around(next).clamp(1, next)
            } else {
                self.below(2).cast_signed() * next
            },
            no_put: filter == 0,
            no_delete: filter == 1,
            prev_kv: self.chance(2),
            ..WatchCreate::default()
        }
    }

    fn alarm(&mut self) -> AlarmChange {
        let actions = [AlarmAction::Get, AlarmAction::Activate, AlarmAction::Deactivate];
        let action = actions[usize::try_from(self.below(3)).unwrap()];
        let alarm = ALARMS[usize::try_from(self.below(2)).unwrap()];
        AlarmChange { action, member_id: 1 + self.below(MEMBERS), alarm }
    }

    /// What is asked of one server, its alarms and its members.
    fn of_server(&mut self) -> Request {
        match self.below(15) {
            0..=5 => Request::Alarm(self.alarm()),
            6 => Request::Defragment,
            7..=9 => Request::Status,
            10 | 11 => Request::MemberList,
            12 => Request::MemberRemove { id: 7 },
            13 => Request::MemberPromote { id: 7 },
            _ => Request::MoveLeader { target: 7 },
        }
    }

    fn request(&mut self) -> Request {
        match self.below(21) {
            7..=9 => Request::Range(self.range()),
            10 | 11 => Request::DeleteRange(self.delete()),
            12..=15 => Request::Txn(self.txn(1)),
            16 => {
                let id = 1 + self.below(12).cast_signed();
                Request::LeaseGrant(LeaseGrant { ttl: 10_000, id })
            }
            17 => match self.below(4) {
                0 => Request::LeaseRevoke { id: 1 + self.below(12).cast_signed() },
                1 => Request::LeaseKeepAlive { id: 1 + self.below(12).cast_signed() },
                2 => Request::Leases,
                _ => {
                    let id = 1 + self.below(12).cast_signed();
                    Request::LeaseTimeToLive(LeaseTimeToLive { id, keys: true })
                }
            },
            18 => {
                let revision = self.around(self.revision - 5);
                Request::Compact(Compact { revision, physical: true })
            }
            19 => self.of_server(),
            _ => Request::Put(self.put()),
        }
    }
}

/// A time to live is what is left of it: both sides' clocks run on their own.
fn without_time(mut answer: Value) -> Value {
    if answer.get("grantedTTL").is_some() {
        answer.as_object_mut().unwrap().remove("TTL");
    }
    answer
}

/// Both servers, which are asked the same.
struct Pair {
    real: RealEtcd,
    ours: Ours,
    answers: u64,
}

impl Pair {
    fn start(etcd: &Etcd, name: &str, ours: ServerConfig) -> Pair {
        let folder =
            Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}-{}", etcd.version));
        Pair { real: RealEtcd::start(etcd, &folder), ours: Ours::start(ours), answers: 0 }
    }

    fn revision(&self) -> i64 {
        self.ours.server.view().store().unwrap().revision()
    }

    fn ask(&mut self, request: &Request, place: &str) {
        let (path, body) = gateway::request(request);
        let mut theirs = gateway::theirs(self.real.call(path, &body.to_string()));
        if let Request::Alarm(_) = request {
            // From 3.5 this response has a header, which `serve` adds.
            theirs.as_object_mut().unwrap().remove("header");
        }
        let mine = gateway::answer(&self.ours.call(request));
        assert_eq!(without_time(mine), without_time(theirs), "{place}: {path} {body}");
        self.answers += 1;
    }

    /// Changes keys several times in one revision, compacts at it or next to it, and reads all keys. An open
    /// watch would race with the compaction for previous values, so that is done only if `compacts`.
    fn replace_and_compact(&mut self, draw: &mut RequestGenerator, compacts: bool, place: &str) {
        self.ask(&Request::Txn(draw.replacement()), place);
        if draw.chance(3) {
            self.ask(&Request::Put(draw.put()), place);
        }
        draw.revision = self.revision();
        if compacts {
            self.ask(&draw.recent_compaction(), place);
        }
        let all = Bytes::from_static(b"\0");
        self.ask(
            &Request::Range(Range { key: all.clone(), range_end: all, ..Range::default() }),
            place,
        );
    }

    /// The hash of the history up to a revision, as members tell each other.
    fn compare_hashes(&mut self, revision: i64, place: &str) {
        let theirs = self.real.hash_kv(revision);
        let mine = match self.ours.call(&Request::HashKv { revision }) {
            Ok(Reply::HashKv(HashKvReply { header, hash_kv })) => {
                let mut json = json!({ "header": { "revision": header.revision } });
                json["hash"] = hash_kv.hash.into();
                json["compact_revision"] = hash_kv.compact_revision.into();
                json
            }
            _ => Value::Null,
        };
        assert_eq!(mine, theirs, "{place}: hash at {revision}");
        self.answers += 1;
    }

    fn clear_alarms(&mut self, place: &str) {
        let action = AlarmAction::Deactivate;
        for alarm in ALARMS {
            for member_id in 1..=MEMBERS {
                self.ask(&Request::Alarm(AlarmChange { action, member_id, alarm }), place);
            }
        }
    }

    /// Opens a watch and, where nothing can come between, asks how far it has come.
    fn watch(&mut self, watch: &WatchCreate, is_late: bool) -> Stream {
        let mut body = gateway::watch(watch).to_string();
        let mut requests = vec![WatchRequest::Create(watch.clone())];
        if !is_late {
            body += &json!({ "progress_request": {} }).to_string();
            requests.push(WatchRequest::Progress);
        }
        if !is_late && watch.start_revision > self.revision() {
            // The progress request may get no response. The refusal of an empty range shows that the server has handled
            // it, before the next write reaches the watch's revision.
            let empty =
                WatchCreate { key: "b".into(), range_end: "a".into(), ..WatchCreate::default() };
            body += &gateway::watch(&empty).to_string();
            requests.push(WatchRequest::Create(empty));
        }
        let mut stream = self.real.stream("/v3/watch", &body);
        self.ours.watch(requests);
        let mine: Vec<Value> =
            self.ours.watched.drain(..).map(|told| gateway::watch_response(&told)).collect();
        // Newer releases send no progress to a watch on a future revision. An extra response of the real server would
        // fail the comparison of the events.
        let mut theirs: Vec<Value> =
            mine.iter().map(|_| gateway::theirs(stream.next()["result"].take())).collect();
        if self.ours.server.view().config().version.has(Rule::ORDERS_WATCH_RESPONSES) {
            // Progress then shares its queue with events, and races with the response to the creation.
            theirs.sort_by_key(|response| response["created"] != true);
        }
        assert_eq!(mine, theirs, "what {watch:?} told first");
        stream
    }

    /// Both tell the same, response by response, until the marker goes or the watch ends.
    fn compare_watches(&mut self, watch: &WatchCreate, mut stream: Stream, place: &str) {
        let key = gateway::bytes(MARKER);
        let last = if watch.no_delete { Value::Null } else { "DELETE".into() };
        let is_last = |response: &Value| {
            let mut events = response["events"].as_array().into_iter().flatten();
            let is_marker = |event: &Value| event["kv"]["key"] == key && event["type"] == last;
            response["canceled"] == true || events.any(is_marker)
        };
        let mut theirs = Vec::new();
        while !theirs.last().is_some_and(is_last) {
            theirs.push(gateway::theirs(stream.next()["result"].take()));
        }
        assert_eq!(self.ours.watched(is_last), theirs, "{place}: what {watch:?} told");
        self.answers += theirs.len() as u64;
    }
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn every_answer_is_that_of_a_real_server() {
    Etcd::v3_4().iter().for_each(compare_sequences);
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn every_answer_is_that_of_a_real_3_5_server() {
    Etcd::v3_5().iter().for_each(compare_sequences);
}

fn compare_sequences(etcd: &Etcd) {
    let mut pair = Pair::start(etcd, "differential", Ours::config(&etcd.version));
    // Newer real servers lose replaced keys in a compaction (etcd issue 22376), and then exit.
    let keeps_replaced_keys =
        !pair.ours.server.view().config().version.has(Rule::LOSES_REPLACED_KEYS);
    for number in sequences() {
        let place = format!("sequence {number}");
        let mut draw =
            RequestGenerator { rng: ChaCha8Rng::seed_from_u64(number), revision: pair.revision() };
        // A watch that comes late waits for its turn, which real servers take every 100 ms.
        let is_late = number % 10 == 0;
        let watch = draw.watch(is_late);
        let stream = (!is_late).then(|| pair.watch(&watch, is_late));
        for _ in 0..OPERATIONS {
            pair.ask(&draw.request(), &place);
            draw.revision = pair.revision();
        }
        if draw.chance(3) && keeps_replaced_keys {
            pair.replace_and_compact(&mut draw, is_late, &place);
        }
        pair.compare_hashes(draw.around(draw.revision), &place);
        pair.clear_alarms(&place);
        pair.ask(&Request::put(MARKER, "end"), &place);
        pair.ask(&Request::delete(MARKER), &place);
        let stream = stream.unwrap_or_else(|| pair.watch(&watch, is_late));
        pair.compare_watches(&watch, stream, &place);
    }
    println!("{} answers compared", pair.answers);
}

/// Many keys that are equal by version, revision or value: Go's sort leaves those in an order of its own.
#[test]
#[ignore = "long tier: needs a real etcd"]
fn sorted_ranges_come_in_the_order_of_a_real_server() {
    // The order of ties depends on the Go version, and a newer Go built the real 3.5.
    let Some(etcd) = Etcd::v3_4() else { return };
    let mut pair = Pair::start(&etcd, "sorted", Ours::config(&etcd.version));
    let mut draw = RequestGenerator { rng: ChaCha8Rng::seed_from_u64(1), revision: 0 };
    let key = |number: u64| format!("k{number:03}");
    for number in 0..30 {
        // Puts of one transaction have one revision.
        let mut keys: Vec<u64> = (0..20).map(|_| draw.below(200)).collect();
        keys.sort_unstable();
        keys.dedup();
        let put = |number: u64| {
            Operation::Put(Put {
                key: key(number).into(),
                value: format!("v{}", number * number % 9).into(),
                ..Put::default()
            })
        };
        let success = keys.into_iter().map(put).collect();
        pair.ask(
            &Request::Txn(Txn { success, ..Txn::default() }),
            &format!("transaction {number}"),
        );
    }
    for number in 0..500 {
        let (from, len) = (draw.below(200), draw.below(200));
        let range =
            Range { key: key(from).into(), range_end: key(from + len).into(), ..draw.range() };
        pair.ask(&Request::Range(range), &format!("range {number}"));
    }
}

/// 3.4.23 keeps replaced keys, so servers with later rules must have the same keys.
fn compare_replacements(etcd: &Etcd, name: &str, bugs: Bugs) {
    let mut pair = Pair::start(etcd, name, ServerConfig { bugs, ..Ours::config("3.4.34") });
    for id in 1..=12 {
        pair.ask(&Request::LeaseGrant(LeaseGrant { ttl: 10_000, id }), "grant");
    }
    for number in sequences() {
        let place = format!("sequence {number}");
        let mut draw =
            RequestGenerator { rng: ChaCha8Rng::seed_from_u64(number), revision: pair.revision() };
        pair.replace_and_compact(&mut draw, true, &place);
        let id = 1 + draw.below(12).cast_signed();
        pair.ask(&Request::LeaseRevoke { id }, &place);
        pair.ask(&Request::LeaseGrant(LeaseGrant { ttl: 10_000, id }), &place);
    }
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn replaced_keys_are_those_of_a_real_server_unless_the_bug_is_injected() {
    let Some(etcd) = Etcd::v3_4() else { return };
    compare_replacements(&etcd, "replaced", Bugs::NONE);
    let bugs = Bugs::NONE.with(Bug::ReplacedKeysLost);
    let failure = std::panic::catch_unwind(|| compare_replacements(&etcd, "replaced-bug", bugs));
    let message = failure.unwrap_err().downcast::<String>().unwrap();
    assert!(message.contains("range failed to find revision pair"), "{message}");
}
