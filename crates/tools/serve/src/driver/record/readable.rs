//! Converts requests to readable commands, so a recording has `put a 1` instead of `call KV/Put CgFhEgEx`.
//!
//! A command replaces a message only if it makes the same request, encodes to the same bytes, and parses back from its
//! text. Every other request is recorded byte for byte.

#![expect(clippy::wildcard_enum_match_arm, reason = "the rest is recorded byte for byte")]

use bytes::Bytes;
use etcd::mvcc::prefix_end;
use etcd::proto::{calls, rpc};
use etcd::request::{self, Call, CallBody, LeaseTimeToLive, Request, SortOrder, SortTarget};
use prost::Message as _;
use sim::engine::etcd::{
    self as commands, Command, Delete, Get, Keys, LeaseCommand, Maintenance, MemberCommand, Order,
    Print, Put, SortBy, Until,
};
use sim::scenario::{Action, ClientAction, Context, parse_command};

/// Builds a request that the server issues internally.
pub(crate) fn internal_call(method: &str, message: Bytes) -> Call {
    Call::new(method, message, false).expect("the server knows its own methods")
}

/// Longer messages are not converted, because they would not be readable anyway.
const BYTES_MAX: usize = 1024;

/// Returns the readable command for a call if there is one, otherwise the raw call.
pub(crate) fn command(call: Call, context: Context) -> Command {
    let typed = typed(&call).filter(|typed| reads_back(typed, context));
    typed.unwrap_or(Command::Call(call))
}

fn typed(call: &Call) -> Option<Command> {
    let CallBody::Request(request) = call.body() else { return None };
    if call.requires_leader() || !call.token().is_empty() || call.message().len() > BYTES_MAX {
        return None;
    }
    let command = of(request)?;
    let is_same = commands::call(&command).as_ref() == Some(request);
    (is_same && sent(request)? == *call.message()).then_some(command)
}

fn reads_back(command: &Command, context: Context) -> bool {
    let text = command.to_string();
    let is_it = |action| matches!(action, Action::Client(ClientAction { on: None, command: read }) if read.etcd() == command);
    !text.contains(['\n', '\r']) && parse_command(&text, context).is_ok_and(is_it)
}

/// Encodes a request as current clients do.
fn sent(request: &Request) -> Option<Vec<u8>> {
    Some(match request.clone() {
        Request::Put(put) => rpc::PutRequest::from(put).encode_to_vec(),
        Request::Range(range) => rpc::RangeRequest::from(range).encode_to_vec(),
        Request::DeleteRange(delete) => rpc::DeleteRangeRequest::from(delete).encode_to_vec(),
        Request::Txn(txn) => rpc::TxnRequest::from(txn).encode_to_vec(),
        Request::Compact(compact) => rpc::CompactionRequest::from(compact).encode_to_vec(),
        Request::LeaseGrant(grant) => rpc::LeaseGrantRequest::from(grant).encode_to_vec(),
        Request::LeaseRevoke { id } | Request::LeaseKeepAlive { id } => {
            rpc::LeaseRevokeRequest { id }.encode_to_vec()
        }
        Request::LeaseTimeToLive(LeaseTimeToLive { id, keys }) => {
            calls::LeaseTimeToLiveRequest { id, keys }.encode_to_vec()
        }
        Request::HashKv { revision } => calls::HashKvRequest { revision }.encode_to_vec(),
        Request::Leases | Request::MemberList | Request::Status | Request::Defragment => Vec::new(),
        _ => return None,
    })
}

fn of(request: &Request) -> Option<Command> {
    Some(match request {
        Request::Put(one) => Command::Put(put(one)?),
        Request::Range(range) => Command::Get(get(range)?),
        Request::DeleteRange(one) => Command::Delete(delete(one)?),
        Request::Txn(one) => Command::Txn(txn(one)?),
        Request::Compact(compact) => {
            Command::Compact { revision: compact.revision, physical: compact.physical }
        }
        Request::LeaseGrant(grant) => {
            Command::Lease(LeaseCommand::Grant { ttl_s: grant.ttl, id: grant.id })
        }
        Request::LeaseRevoke { id } => Command::Lease(LeaseCommand::Revoke { id: *id }),
        Request::LeaseKeepAlive { id } => {
            Command::Lease(LeaseCommand::KeepAlive { id: *id, once: true })
        }
        Request::LeaseTimeToLive(LeaseTimeToLive { id, keys }) => {
            Command::Lease(LeaseCommand::TimeToLive { id: *id, keys: *keys })
        }
        Request::HashKv { revision } => {
            Command::Maintenance(Maintenance::HashKv { revision: *revision })
        }
        Request::Leases => Command::Lease(LeaseCommand::List),
        Request::MemberList => Command::Member(MemberCommand::List),
        Request::Status => Command::Maintenance(Maintenance::Status),
        Request::Defragment => Command::Maintenance(Maintenance::Defrag),
        _ => return None,
    })
}

fn text(bytes: &Bytes) -> Option<String> {
    String::from_utf8(bytes.to_vec()).ok()
}

fn put(put: &request::Put) -> Option<Put> {
    Some(Put {
        key: text(&put.key)?,
        value: text(&put.value)?,
        lease: put.lease,
        prev_kv: put.prev_kv,
        ignore_value: put.ignore_value,
        ignore_lease: put.ignore_lease,
    })
}

fn keys(key: &Bytes, range_end: &Bytes) -> Option<Keys> {
    let until = match range_end {
        end if end.is_empty() => Until::One,
        end if end == &b"\0"[..] => Until::FromKey,
        end if *end == prefix_end(key) => Until::Prefix,
        end => Until::End(text(end)?),
    };
    Some(Keys { key: text(key)?, until })
}

fn get(range: &request::Range) -> Option<Get> {
    Some(Get {
        keys: keys(&range.key, &range.range_end)?,
        revision: range.revision,
        serializable: range.serializable,
        limit: range.limit,
        order: match range.sort_order {
            SortOrder::None => Order::Stored,
            SortOrder::Ascend => Order::Ascend,
            SortOrder::Descend => Order::Descend,
        },
        sort_by: match range.sort_target {
            SortTarget::Key => SortBy::Key,
            SortTarget::Create => SortBy::Create,
            SortTarget::Mod => SortBy::Modify,
            SortTarget::Value => SortBy::Value,
            SortTarget::Version => SortBy::Version,
        },
        print: match (range.keys_only, range.count_only) {
            (true, _) => Print::Keys,
            (false, true) => Print::Count,
            (false, false) => Print::Both,
        },
    })
}

fn delete(delete: &request::DeleteRange) -> Option<Delete> {
    let keys = keys(&delete.key, &delete.range_end)?;
    Some(Delete { keys, prev_kv: delete.prev_kv })
}

fn txn(txn: &request::Txn) -> Option<commands::Txn> {
    let operation = |one: &request::Operation| {
        Some(match one {
            request::Operation::Put(one) => commands::TxnRequest::Put(put(one)?),
            request::Operation::Range(range) => commands::TxnRequest::Get(get(range)?),
            request::Operation::DeleteRange(one) => commands::TxnRequest::Delete(delete(one)?),
            request::Operation::Txn(_) => return None,
        })
    };
    Some(commands::Txn {
        compares: txn.compares.iter().map(compare).collect::<Option<_>>()?,
        success: txn.success.iter().map(operation).collect::<Option<_>>()?,
        failure: txn.failure.iter().map(operation).collect::<Option<_>>()?,
    })
}

fn compare(compare: &request::Compare) -> Option<commands::Compare> {
    use request::{CompareResult, CompareTarget};
    Some(commands::Compare {
        key: text(&compare.key)?,
        result: match compare.result {
            CompareResult::Equal => commands::CompareResult::Equal,
            CompareResult::NotEqual => commands::CompareResult::NotEqual,
            CompareResult::Greater => commands::CompareResult::Greater,
            CompareResult::Less => commands::CompareResult::Less,
        },
        target: match &compare.target {
            CompareTarget::Version(version) => commands::CompareTarget::Version(*version),
            CompareTarget::Create(revision) => commands::CompareTarget::Create(*revision),
            CompareTarget::Mod(revision) => commands::CompareTarget::Mod(*revision),
            CompareTarget::Value(value) => commands::CompareTarget::Value(text(value)?),
            CompareTarget::Lease(lease) => commands::CompareTarget::Lease(*lease),
        },
    })
}

#[cfg(test)]
mod tests {
    use sim::scenario::ClusterSpec;

    use super::*;

    fn recorded(method: &str, message: Vec<u8>) -> String {
        let call = Call::new(method, message.into(), false).expect("a call");
        command(call, ClusterSpec::default().context()).to_string()
    }

    fn put(key: &[u8], value: &[u8]) -> Vec<u8> {
        let (key, value) = (Bytes::copy_from_slice(key), Bytes::copy_from_slice(value));
        rpc::PutRequest { key, value, ..rpc::PutRequest::default() }.encode_to_vec()
    }

    #[test]
    fn what_a_line_can_say_is_recorded_as_it_is_typed() {
        assert_eq!(recorded("KV/Put", put(b"a", b"it's 1")), "put a \"it's 1\"");
        let all = rpc::RangeRequest {
            key: "user/".into(),
            range_end: "user0".into(),
            ..Default::default()
        };
        assert_eq!(recorded("KV/Range", all.encode_to_vec()), "get --prefix user/");
        assert_eq!(recorded("Maintenance/Status", Vec::new()), "endpoint status");
    }

    #[test]
    fn what_no_line_can_say_is_recorded_byte_for_byte() {
        assert_eq!(recorded("KV/Put", put(b"\xff", b"1")), "call KV/Put CgH/EgEx");
        let lines = recorded("KV/Put", put(b"a", b"1\n2"));
        assert!(lines.starts_with("call KV/Put "), "{lines}");
        let mut later = put(b"a", b"1");
        later.extend([0xf8, 0x07, 0x01]);
        assert_eq!(recorded("KV/Put", later), "call KV/Put CgFhEgEx+AcB", "an unknown field");
    }
}
