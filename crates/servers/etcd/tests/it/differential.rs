//! Sends random request sequences to this server and to real etcd, without restarting either. Responses must match
//! field by field, and watch streams must match response by response.
//!
//! `SEQUENCES=1..8001` selects the sequences. A sequence's number determines its requests, and it starts from the state
//! that the earlier sequences left.

use std::ops::Range as Numbers;
use std::path::Path;

use crate::ours::Ours;
use crate::real::requests::{ALARMS, MEMBERS, RequestGenerator};
use crate::real::{RealEtcd, Stream, gateway};
use bytes::Bytes;
use etcd::bugs::{Bug, Bugs};
use etcd::release::Rule;
use etcd::request::{
    AlarmAction, AlarmChange, HashKvReply, LeaseGrant, Operation, Put, Range, Reply, Request, Txn,
    WatchCreate, WatchRequest,
};
use etcd::server::ServerConfig;
use reference::Etcd;
use serde_json::{Value, json};

const OPERATIONS: u64 = 12;
/// The key that each sequence ends with, behind all others.
const MARKER: &[u8] = b"marker";

fn sequences() -> Numbers<u64> {
    reference::range("SEQUENCES", 1..301)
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
        let mut draw = RequestGenerator::new(number);
        draw.revision = pair.revision();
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
    let mut draw = RequestGenerator::new(1);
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
        let mut draw = RequestGenerator::new(number);
        draw.revision = pair.revision();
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
