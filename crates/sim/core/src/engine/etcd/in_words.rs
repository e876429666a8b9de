//! Describes an external client's request on one line, and shortens the values in a response.
//!
//! The text follows etcdctl's syntax, but is only for reading: it omits most options, passwords and tokens.

#![expect(clippy::wildcard_enum_match_arm, reason = "the others have no key, value or lease")]

use std::fmt::Write as _;

use ::etcd::mvcc::prefix_end;
use ::etcd::proto::rpc::AuthUserGetRequest;
use ::etcd::request::{
    Call, CallBody, Compare, CompareResult, CompareTarget, DeleteRange, KeyValue, Operation,
    OperationReply, Put, Range, Reply, Request, Txn, WatchRequest,
};
use bytes::Bytes;
use prost::Message as _;

use super::Command;

/// A longer value is cut, so that it fits on a line.
const VALUE_BYTES_MAX: usize = 60;
const KEY_BYTES_MAX: usize = 200;
/// The comparisons and operations that are listed in each part of a transaction.
const LISTED_MAX: usize = 4;
/// A command that can be typed is shown as it is, up to this length.
const TYPED_BYTES_MAX: usize = 160;

pub(super) fn command(command: &Command) -> String {
    let Command::Call(call) = command else {
        let typed = command.to_string();
        let short = || request(&super::call(command)?);
        return (typed.len() > TYPED_BYTES_MAX).then(short).flatten().unwrap_or(typed);
    };
    let words = match call.body() {
        CallBody::Request(one) => request(one),
        CallBody::Watch(WatchRequest::Create(create)) => {
            let from = number("rev", create.start_revision);
            Some(format!("watch {}{from}", keys(&create.key, &create.range_end)))
        }
        CallBody::Watch(WatchRequest::Cancel { watch_id }) => {
            Some(format!("cancel watch {watch_id}"))
        }
        CallBody::Watch(_) => Some("request watch progress".to_owned()),
    };
    words.unwrap_or_else(|| method(call))
}

/// Adds the user or role to the name of a method. In the Auth service, each message has it in its first field.
fn method(call: &Call) -> String {
    let named = AuthUserGetRequest::decode(call.message().clone()).unwrap_or_default();
    if call.method().starts_with("Auth/") && !named.name.is_empty() {
        format!("{} {}", call.method(), short(&named.name, KEY_BYTES_MAX))
    } else {
        call.method().to_owned()
    }
}

fn request(request: &Request) -> Option<String> {
    Some(match request {
        Request::Put(one) => put(one),
        Request::Range(range) => get(range),
        Request::DeleteRange(one) => delete(one),
        Request::Txn(one) => txn(one),
        Request::Compact(compact) => format!("compact {}", compact.revision),
        Request::LeaseGrant(grant) => format!("lease grant {}", grant.ttl),
        Request::LeaseRevoke { id } => format!("lease revoke {id:x}"),
        Request::LeaseKeepAlive { id } => format!("lease keep-alive {id:x}"),
        Request::LeaseTimeToLive(lease) => format!("lease timetolive {:x}", lease.id),
        _ => return None,
    })
}

fn put(put: &Put) -> String {
    let lease = if put.lease == 0 { String::new() } else { format!(" --lease={:x}", put.lease) };
    let value = if put.ignore_value { "--ignore-value".to_owned() } else { value(&put.value) };
    format!("put {} {value}{lease}", short(&put.key, KEY_BYTES_MAX))
}

fn get(range: &Range) -> String {
    let (revision, limit) = (number("rev", range.revision), number("limit", range.limit));
    format!("get {}{revision}{limit}", keys(&range.key, &range.range_end))
}

fn delete(delete: &DeleteRange) -> String {
    format!("del {}", keys(&delete.key, &delete.range_end))
}

fn txn(txn: &Txn) -> String {
    let operation = |operation: &Operation| match operation {
        Operation::Put(one) => put(one),
        Operation::Range(range) => get(range),
        Operation::DeleteRange(one) => delete(one),
        Operation::Txn(inner) => format!("({})", self::txn(inner)),
    };
    let mut text = "txn".to_owned();
    add_list(&mut text, " if ", &mut txn.compares.iter().map(compare));
    add_list(&mut text, " then ", &mut txn.success.iter().map(operation));
    add_list(&mut text, " else ", &mut txn.failure.iter().map(operation));
    text
}

fn add_list(text: &mut String, clause: &str, items: &mut dyn ExactSizeIterator<Item = String>) {
    for (place, item) in (&mut *items).take(LISTED_MAX).enumerate() {
        text.push_str(if place == 0 { clause } else { ", " });
        text.push_str(&item);
    }
    if items.len() > 0 {
        let _ = write!(text, " and {} more", items.len());
    }
}

fn compare(compare: &Compare) -> String {
    let (target, operand) = match &compare.target {
        CompareTarget::Version(version) => ("version", version.to_string()),
        CompareTarget::Create(revision) => ("create", revision.to_string()),
        CompareTarget::Mod(revision) => ("mod", revision.to_string()),
        CompareTarget::Value(bytes) => ("value", value(bytes)),
        CompareTarget::Lease(lease) => ("lease", format!("{lease:x}")),
    };
    let result = match compare.result {
        CompareResult::Equal => "=",
        CompareResult::NotEqual => "!=",
        CompareResult::Greater => ">",
        CompareResult::Less => "<",
    };
    format!("{target}({}) {result} {operand}", keys(&compare.key, &compare.range_end))
}

fn keys(key: &Bytes, range_end: &Bytes) -> String {
    let name = short(key, KEY_BYTES_MAX);
    match &range_end[..] {
        [] => name,
        [0] => format!("--from-key {name}"),
        _ if *range_end == prefix_end(key) => format!("--prefix {name}"),
        end => format!("{name} {}", short(end, KEY_BYTES_MAX)),
    }
}

fn number(option: &str, number: i64) -> String {
    if number == 0 { String::new() } else { format!(" --{option}={number}") }
}

/// Text is cut, and binary data shows only its size.
fn value(bytes: &[u8]) -> String {
    let is_binary = str::from_utf8(bytes).is_err() || bytes.contains(&0);
    if is_binary { format!("({} bytes)", bytes.len()) } else { short(bytes, VALUE_BYTES_MAX) }
}

/// Escapes control characters and invalid UTF-8, and cuts the text after about `bytes_max` bytes.
fn short(bytes: &[u8], bytes_max: usize) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        for one in chunk.valid().chars() {
            if text.len() >= bytes_max {
                return format!("{text}… ({} bytes)", bytes.len());
            } else if one.is_control() {
                text.extend(one.escape_default());
            } else {
                text.push(one);
            }
        }
        text.extend(chunk.invalid().escape_ascii().map(char::from));
        if text.len() > bytes_max + VALUE_BYTES_MAX {
            return format!("{text}… ({} bytes)", bytes.len());
        }
    }
    if text.is_empty() { "''".to_owned() } else { text }
}

/// Makes a key's value fit on one line.
fn shorten(kv: &mut KeyValue) {
    if !kv.value.is_empty() {
        kv.value = value(&kv.value).into();
    }
}

/// Makes the value of each event fit on one line.
pub(crate) fn shorten_events(response: &mut super::WatchAnswer) {
    for event in &mut response.events {
        event.prev_kv.iter_mut().chain([&mut event.kv]).for_each(shorten);
    }
}

/// Makes each value in a response fit on one line.
pub(crate) fn shorten_values(reply: &mut Reply) {
    match reply {
        Reply::Put(put) => put.prev_kv.iter_mut().for_each(shorten),
        Reply::Range(range) => range.kvs.iter_mut().for_each(shorten),
        Reply::DeleteRange(delete) => delete.prev_kvs.iter_mut().for_each(shorten),
        Reply::Txn(txn) => txn.responses.iter_mut().for_each(shorten_operation),
        _ => {}
    }
}

fn shorten_operation(reply: &mut OperationReply) {
    match reply {
        OperationReply::Put(put) => put.prev_kv.iter_mut().for_each(shorten),
        OperationReply::Range(range) => range.kvs.iter_mut().for_each(shorten),
        OperationReply::DeleteRange(delete) => delete.prev_kvs.iter_mut().for_each(shorten),
        OperationReply::Txn(txn) => txn.responses.iter_mut().for_each(shorten_operation),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_of_a_kubernetes_update_name_the_key_and_the_size_of_the_object() {
        let key = Bytes::from("/registry/pods/a/b");
        let (target, result) = (CompareTarget::Mod(7), CompareResult::Equal);
        let update = Txn {
            compares: vec![Compare { key: key.clone(), range_end: Bytes::new(), result, target }],
            success: vec![Operation::Put(Put {
                key: key.clone(),
                value: "k8s\0\n".into(),
                ..Put::default()
            })],
            failure: vec![Operation::Range(Range { key, ..Range::default() }); 6],
        };
        let reads = ["get /registry/pods/a/b"; 4].join(", ");
        assert_eq!(
            txn(&update),
            format!(
                "txn if mod(/registry/pods/a/b) = 7 then put /registry/pods/a/b (5 bytes) else {reads} and 2 more"
            )
        );
    }

    #[test]
    fn words_stay_on_one_short_line() {
        assert_eq!(short(b"a\n\xff\x1b", 60), r"a\n\xff\u{1b}");
        assert_eq!(value("名".repeat(30).as_bytes()), format!("{}… (90 bytes)", "名".repeat(20)));
        assert!(short(&[0xff; 10_000], KEY_BYTES_MAX).len() < 2 * KEY_BYTES_MAX);
        assert_eq!(keys(&"a/".into(), &"a0".into()), "--prefix a/");
    }
}
