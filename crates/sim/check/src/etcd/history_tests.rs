//! Compares the check in windows with the check of a whole history, on random clients of a simple store.

use std::sync::Arc;

use bytes::Bytes;
use etcd::request::{
    DeleteRangeReply, KeyValue, PutReply, RangeReply, Reply, Request, ResponseHeader,
};
use ordered::Map;
use sim_core::base::{ClientId, Node};
use sim_core::engine::etcd::call;
use sim_core::engine::{AnswerBody, ClientError, Command};
use sim_core::invariant::{Invariant, State};
use sim_core::machine::{Answer, Certainty};
use sim_core::rng::{Consumer, Stream};
use sim_core::scenario::{Action, Scenario, parse_command};

use super::facts::Facts;
use super::history::History;
use super::{Check as _, Ended};
use crate::{CheckResults, RequestSent};

/// What a client sees: a request, or how it ends.
enum Seen {
    Asked(u64, Arc<Command>),
    Ended(u64, Arc<Command>, Answer),
}

/// The keys and values at each revision.
type Store = Vec<Map<Bytes, KeyValue>>;

fn command(text: &str) -> Arc<Command> {
    let context = Scenario::parse("cluster etcd seed=1").unwrap().cluster.context();
    let Ok(Action::Client(action)) = parse_command(text, context) else { panic!("{text}") };
    Arc::new(action.command)
}

/// Applies a command. A read sees the store as it was `lag` revisions ago.
fn apply(store: &mut Store, command: &Command, lag: usize) -> Answer {
    let mut keys = store[store.len() - 1].clone();
    let header = |store: &Store| ResponseHeader {
        revision: store.len().try_into().unwrap(),
        ..ResponseHeader::default()
    };
    let reply = match call(command.etcd()) {
        Some(Request::Put(put)) => {
            let mod_revision = header(store).revision + 1;
            let kv =
                KeyValue { key: put.key, value: put.value, mod_revision, ..KeyValue::default() };
            keys.insert(kv.key.clone(), kv);
            store.push(keys);
            Reply::Put(PutReply { header: header(store), prev_kv: None })
        }
        Some(Request::DeleteRange(delete)) => {
            let deleted = keys.remove(&delete.key).is_some();
            store.extend(deleted.then_some(keys));
            let deleted = deleted.into();
            Reply::DeleteRange(DeleteRangeReply {
                header: header(store),
                deleted,
                prev_kvs: vec![],
            })
        }
        Some(Request::Range(range)) => {
            let seen = store[(store.len() - 1).saturating_sub(lag)].values();
            let kvs = seen.filter(|kv| !range.range_end.is_empty() || kv.key == range.key);
            let kvs = kvs.cloned().collect();
            Reply::Range(RangeReply { header: header(store), kvs, ..RangeReply::default() })
        }
        _ => unreachable!("the clients send nothing else"),
    };
    Answer { certainty: Certainty::Done, revision: None, body: AnswerBody::Etcd(reply) }
}

/// Runs up to three requests at a time. Some time out, and may take effect much later. The last read lags.
fn random_run(number: u64, lag: usize) -> Vec<Seen> {
    let mut stream = Stream::new(number, Consumer::Clients);
    let mut pick = |count: usize| usize::try_from(stream.below(count as u64)).unwrap();
    let mut store: Store = vec![Map::new()];
    let mut seen = Vec::new();
    let mut in_flight: Vec<(u64, Arc<Command>, Option<Answer>)> = Vec::new();
    let mut timed_out = Vec::new();
    for request in 1..200 {
        if in_flight.is_empty() || in_flight.len() < 3 && pick(2) == 0 {
            let key = pick(4);
            let command = command(&match pick(8) {
                0..4 => format!("put k{key} v{request}"),
                4 => format!("del k{key}"),
                5 => "get k --prefix".to_owned(),
                _ => format!("get k{key}"),
            });
            seen.push(Seen::Asked(request, Arc::clone(&command)));
            in_flight.push((request, command, None));
            continue;
        }
        match in_flight.swap_remove(pick(in_flight.len())) {
            (request, command, Some(answer)) => seen.push(Seen::Ended(request, command, answer)),
            (request, command, None) if pick(12) == 0 => {
                let body = AnswerBody::Unavailable(ClientError::Canceled);
                let answer = Answer { certainty: Certainty::Unknown, revision: None, body };
                timed_out.push(Arc::clone(&command));
                seen.push(Seen::Ended(request, command, answer));
            }
            (request, command, None) => {
                let answer = apply(&mut store, &command, 0);
                in_flight.push((request, command, Some(answer)));
            }
        }
        if let Some(command) = timed_out.pop_if(|_| pick(20) == 0) {
            apply(&mut store, &command, 0);
        }
    }
    let read = command(&format!("get k{}", pick(4)));
    seen.push(Seen::Asked(200, Arc::clone(&read)));
    seen.push(Seen::Ended(200, Arc::clone(&read), apply(&mut store, &read, lag)));
    seen
}

fn is_linearizable(seen: &[Seen], window: u64) -> bool {
    let facts = Facts::new(&[]);
    let node = Node(1);
    let mut results = CheckResults::new();
    let mut history = History::default();
    history.limit_window(window);
    for one in seen {
        match *one {
            Seen::Asked(request, ref command) => {
                let client = ClientId::CONSOLE;
                history
                    .asked(&facts, &RequestSent { request, client, node, retry_of: None, command });
            }
            Seen::Ended(request, ref command, ref answer) => {
                let ended = Ended { node, request, command: command.etcd(), started_ns: 0, answer };
                history.ended(&facts, &ended, &mut results);
            }
        }
    }
    history.decide(&mut results);
    match results.state(Invariant::Linearizable) {
        State::Holds { .. } => true,
        State::Violated { .. } => false,
        State::Unknown { why } => panic!("a short history is decided: {why}"),
    }
}

#[test]
fn a_correct_store_passes_in_windows_of_any_size() {
    for seed in 0..300 {
        let run = random_run(seed, 0);
        for window in [1, 2, 5, 17] {
            assert!(is_linearizable(&run, window), "seed {seed}, windows of {window}");
        }
    }
}

/// Windows miss a read that only contradicts the order of concurrent writes in an earlier window.
#[test]
fn windows_find_nearly_every_stale_read_of_a_value_from_an_earlier_window() {
    let mut stale = 0;
    let mut found = 0;
    for seed in 0..600 {
        let run = random_run(seed, 8);
        let is_stale = !is_linearizable(&run, u64::MAX);
        let is_found = !is_linearizable(&run, 3);
        assert!(is_stale || !is_found, "seed {seed}: a false alarm");
        stale += u32::from(is_stale);
        found += u32::from(is_found);
    }
    assert!(stale > 200 && found * 100 >= stale * 95, "{found} of {stale}");
}
