//! The `call` command, which replays an external client's request byte for byte: `call KV/Put CgFhEgEx`.

use std::fmt;

use ::etcd::request::{AlarmAction, Call, CallBody, Request};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use phrase::{say, text};

use super::{Command, client};
use crate::scenario::arguments::{Arguments, flag};
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Words, quoted};

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "call",
    group: Group::Client,
    usage: "call METHOD MESSAGE [--hasleader] [--token=TOKEN] [--common-name=USER]",
    help: text!("replays an external client's gRPC message (base64)"),
    example: "call KV/Put CgFhEgEx",
    parse: |words, _| client(words, call),
}];

fn call(words: &mut Words) -> Result<Command, Problem> {
    let arguments = Arguments::read(words, &["--hasleader"], &["--token", "--common-name"])?;
    arguments.at_most(2)?;
    let method = arguments.required(0, text!("a method such as `KV/Put`"))?;
    let message = arguments.required(1, text!("a base64 message ('' if empty)"))?;
    let bytes = STANDARD.decode(&message.text);
    let bytes = bytes.map_err(|_| {
        message.problem(text!("problem" => "not base64:"), text!("a base64 message"))
    })?;
    if !Call::methods().any(|known| known == method.text) {
        let problem =
            method.problem(text!("problem" => "unknown method"), text!("an etcd API method"));
        return Err(problem.suggest(&method.text, Call::methods()));
    }
    let call = Call::new(&method.text, bytes.into(), arguments.has("--hasleader"));
    let token = arguments.value("--token").map_or("", |word| &word.text);
    // As in etcd, a token takes precedence.
    let sign = |call: Call| match arguments.value("--common-name") {
        Some(name) if token.is_empty() => call.certified(&name.text),
        _ => call.signed(token),
    };
    call.map(|call| Command::Call(sign(call))).map_err(|error| {
        message.problem(text!("problem" => "invalid message"), say!("a valid request ({error})"))
    })
}

pub(super) fn print(call: &Call, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let message = STANDARD.encode(call.message());
    let message = if message.is_empty() { "''" } else { &message };
    write!(f, "call {} {message}", call.method())?;
    if let Some(name) = call.common_name() {
        write!(f, " --common-name={}", quoted(name))?;
    } else if !call.token().is_empty() {
        write!(f, " --token={}", quoted(call.token()))?;
    }
    flag(f, "--hasleader", call.requires_leader())
}

/// The request, or `None` for a message on a watch stream.
pub(crate) fn request(call: &Call) -> Option<&Request> {
    match call.body() {
        CallBody::Request(request) => Some(request),
        CallBody::Watch(_) => None,
    }
}

/// Whether a request changes nothing that another client could see.
pub(super) fn is_read(request: &Request) -> bool {
    match request {
        Request::Txn(txn) => txn.is_read_only(),
        Request::Alarm(change) => change.action == AlarmAction::Get,
        Request::Signed(_, request) => is_read(request),
        Request::Put(_)
        | Request::Auth(_)
        | Request::DeleteRange(_)
        | Request::Compact(_)
        | Request::LeaseGrant(_)
        | Request::LeaseRevoke { .. }
        | Request::LeaseKeepAlive { .. }
        | Request::MemberAdd(_)
        | Request::MemberRemove { .. }
        | Request::MemberUpdate(_)
        | Request::MemberPromote { .. }
        | Request::MoveLeader { .. } => false,
        Request::Range(_)
        | Request::MemberList
        | Request::Status
        | Request::HashKv { .. }
        | Request::LeaseTimeToLive(_)
        | Request::Leases
        | Request::Defragment
        | Request::Hash
        | Request::Snapshot
        | Request::Log(_) => true,
    }
}

/// Whether followers forward the request to the leader.
pub(super) fn is_passed_on(request: &Request) -> bool {
    matches!(
        request,
        Request::MemberPromote { .. }
            | Request::LeaseKeepAlive { .. }
            | Request::LeaseTimeToLive(_)
    )
}

/// Whether the request changes or lists members.
pub(super) fn is_about_members(request: &Request) -> bool {
    matches!(
        request,
        Request::MemberAdd(_)
            | Request::MemberRemove { .. }
            | Request::MemberUpdate(_)
            | Request::MemberPromote { .. }
            | Request::MemberList
    )
}

/// Whether the request acts on one server instead of the cluster.
pub(super) fn is_act(request: &Request) -> bool {
    matches!(
        request,
        Request::Status
            | Request::HashKv { .. }
            | Request::Hash
            | Request::Defragment
            | Request::Snapshot
            | Request::Log(_)
            | Request::LeaseKeepAlive { .. }
            | Request::MoveLeader { .. }
    )
}
