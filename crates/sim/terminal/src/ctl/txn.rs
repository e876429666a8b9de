//! `etcdctl txn`, which reads three lists of lines: comparisons, requests for success, and requests for failure.
//!
//! The lines have the syntax of etcdctl's `txn_command.go`. The scenario command `txn` has its own syntax and parser.

use etcd::proto::go::quote;
use etcd::proto::rpc;
use etcd::release::{Rule, Version};
use etcd::request::Request;
use shell::{Output, Stream};
use sim::engine::etcd::{Command, Compare, CompareResult, CompareTarget, Txn, TxnRequest};
use sim::scenario::{ClientAction, parse_command};
use sim::{Action, World};

use super::arguments::Arguments;
use super::client::{Answer, call};
use super::{Ran, Run, error, kv, not_simulated, quoting, table, untimed};
use crate::host::Failure;

/// etcdctl's exit code for invalid input.
const INVALID_INPUT: u8 = 3;

pub(super) fn txn(run: &mut Run<'_, '_>) -> Ran {
    run.format(&[])?;
    run.operands::<0>("txn command does not accept argument")?;
    let mut input = run.call.input;
    if input.is_empty() {
        return Err(not_simulated("typing a transaction without `<<EOF` or a pipe"));
    }
    let version = run.version();
    let txn = Txn {
        compares: list(run, &mut input, "compares:", |line| compare(line, version))?,
        success: list(run, &mut input, "success requests (get, put, del):", request)?,
        failure: list(run, &mut input, "failure requests (get, put, del):", request)?,
    };
    let command = recordable(run.host.world(), txn);
    untimed::ask(run, command, print)
}

/// Parses lines up to an empty line, which also the last list needs.
fn list<T>(
    run: &mut Run<'_, '_>,
    input: &mut &str,
    prompt: &str,
    parse: impl Fn(&str) -> Ran<T>,
) -> Ran<Vec<T>> {
    if run.arguments.is_set("interactive") {
        run.output.line(prompt);
    }
    let mut items = Vec::new();
    loop {
        let (line, rest) = input.split_once('\n').ok_or_else(|| error(INVALID_INPUT, "EOF"))?;
        *input = rest;
        match line.trim() {
            "" => return Ok(items),
            line => items.push(parse(line)?),
        }
    }
}

fn request(line: &str) -> Ran<TxnRequest> {
    let words = quoting::words(line).ok_or_else(|| error(INVALID_INPUT, "invalid syntax"))?;
    if words.len() < 2 {
        return Err(invalid("invalid txn compare request", line));
    }
    let words = words.into_iter().map(text).collect::<Ran<Vec<_>>>()?;
    let unknown = || invalid("invalid txn request", line);
    let arguments = Arguments::of(&table::IN_TXN, "txn", &words).map_err(|_| unknown())?;
    match arguments.name.as_str() {
        _ if arguments.is_set("help") => Err(unknown()),
        "put" => kv::put_request(&arguments, "").map(TxnRequest::Put),
        "get" => kv::get_request(&arguments).map(TxnRequest::Get),
        "del" => kv::delete_request(&arguments).map(TxnRequest::Delete),
        _ => Err(unknown()),
    }
}

/// What follows the target of a comparison: `"KEY") OPERATOR "VALUE"`.
#[derive(Default)]
struct Operands<'a> {
    key: Vec<u8>,
    operator: &'a str,
    value: Vec<u8>,
}

impl<'a> Operands<'a> {
    /// Fills the fields up to the first error. The operator needs spaces around it, and text after the value is ignored.
    fn scan(&mut self, mut rest: &'a str) -> Option<()> {
        (self.key, rest) = quoting::literal(rest)?;
        rest = rest.strip_prefix(')')?.strip_prefix(char::is_whitespace)?.trim_start();
        (self.operator, rest) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
        (self.value, _) = quoting::literal(rest)?;
        Some(())
    }
}

fn compare(line: &str, version: Version) -> Ran<Compare> {
    let malformed = |detail: &str| invalid("malformed comparison", &format!("{line}{detail}"));
    let (target, rest) = line.split_once('(').ok_or_else(|| malformed(""))?;
    let mut operands = Operands::default();
    let is_complete = operands.scan(rest).is_some();
    let Operands { key, operator, value } = operands;
    if !is_complete {
        return Err(malformed(&format!("; got {target}({}) {operator} \"\"", quote(&key))));
    }
    let value = text(value)?;
    let in_base = |base| {
        i64::from_str_radix(&value, base).map_err(|_| invalid("invalid txn compare request", line))
    };
    let target = match target {
        "c" | "create" => CompareTarget::Create(in_base(10)?),
        "m" | "mod" => CompareTarget::Mod(in_base(10)?),
        "ver" | "version" => CompareTarget::Version(in_base(10)?),
        "val" | "value" => CompareTarget::Value(value),
        "lease" if version.has(Rule::COMPARES_LEASES) => CompareTarget::Lease(in_base(16)?),
        // The other releases pass the ID as a string, where the client library needs a number.
        "lease" => return Err(go_panic("bad value")),
        _ => return Err(malformed(&format!(" (unknown target {target})"))),
    };
    let result = match operator {
        "=" => CompareResult::Equal,
        "!=" => CompareResult::NotEqual,
        ">" => CompareResult::Greater,
        "<" => CompareResult::Less,
        _ => return Err(go_panic("Unknown result op")),
    };
    Ok(Compare { target, key: text(key)?, result })
}

fn text(bytes: Vec<u8>) -> Ran<String> {
    String::from_utf8(bytes).map_err(|_| not_simulated("a key or value that is not UTF-8"))
}

fn invalid(problem: &str, line: &str) -> Failure {
    error(INVALID_INPUT, &format!("{problem}: {line}"))
}

fn go_panic(message: &str) -> Failure {
    Failure::Exit(2, format!("panic: {message}"))
}

/// Returns the readable command if a scenario line can express it. A value with a line break needs a `call`.
fn recordable(world: &World, txn: Txn) -> Command {
    let command = Command::Txn(txn);
    let action = Action::Client(ClientAction { on: None, command: command.clone().into() });
    if parse_command(&action.to_string(), world.spec().context()).is_ok_and(|read| read == action) {
        return command;
    }
    let Some(Request::Txn(txn)) = sim::engine::etcd::call(&command) else {
        unreachable!("the command is a transaction");
    };
    call("KV/Txn", &rpc::TxnRequest::from(txn), false)
}

/// etcdctl prints the response without regard to the requests' options, such as `--print-value-only`.
fn print(answer: &Answer, output: &mut Output) {
    output.print(Stream::Out, &answer.simple_for(&Command::Txn(Txn::default()).into()));
}
