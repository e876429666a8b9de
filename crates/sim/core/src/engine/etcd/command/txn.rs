//! The `txn` command. A transaction is written on one line, with each comparison and request as one quoted word.
//!
//! ```text
//! txn if 'mod("k") > "0"' 'value("k") = "a"' then 'put k b' 'get k' else 'put k a'
//! ```
//!
//! Comparisons and requests look like etcdctl's, but a request is quoted like any scenario line. As in etcdctl,
//! transactions cannot be nested.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};
use winnow::Parser;
use winnow::ascii::space0;
use winnow::combinator::{alt, delimited, preceded, repeat, terminated};
use winnow::error::{ContextError, ErrMode};
use winnow::token::{any, none_of, take_while};

use super::kv::{Delete, Get, Put};
use super::{Command, client, kv};
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Word, Words, quoted};

/// A transaction. It atomically runs `success` if all comparisons hold, and `failure` otherwise.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Txn {
    /// The comparisons, which must all hold for success.
    pub compares: Vec<Compare>,
    /// The requests to run if all comparisons hold.
    pub success: Vec<TxnRequest>,
    /// The requests to run otherwise.
    pub failure: Vec<TxnRequest>,
}

/// `mod("key") > "0"`
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compare {
    /// The field to compare, and the operand.
    pub target: CompareTarget,
    /// The key to compare.
    pub key: String,
    /// The comparison operator.
    pub result: CompareResult,
}

/// The field of a key to compare, with the operand.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CompareTarget {
    /// The key's version.
    Version(i64),
    /// The key's create revision.
    Create(i64),
    /// The key's mod revision.
    Mod(i64),
    /// The key's value.
    Value(String),
    /// The ID of the key's lease.
    Lease(i64),
}

/// A comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CompareResult {
    /// `=`
    Equal,
    /// `!=`
    NotEqual,
    /// `>`
    Greater,
    /// `<`
    Less,
}

/// One request of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TxnRequest {
    /// `put`
    Put(Put),
    /// `get`
    Get(Get),
    /// `del`
    Delete(Delete),
}

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "txn",
    group: Group::Client,
    usage: "txn [if 'COMPARE'…] [then 'REQUEST'…] [else 'REQUEST'…]",
    help: text!("compares keys, then atomically runs one of two lists of put, get and del"),
    example: "txn if 'create(\"k\") = \"0\"' then 'put k first' else 'get k'",
    parse: |words, _| client(words, |words| txn(words).map(Command::Txn)),
}];

fn txn(words: &mut Words) -> Result<Txn, Problem> {
    let mut txn = Txn::default();
    if words.take_if("if") {
        txn.compares = until(words, &["then", "else"], compare)?;
    }
    if words.take_if("then") {
        txn.success = until(words, &["else"], request)?;
    }
    if words.take_if("else") {
        txn.failure = until(words, &[], request)?;
    }
    match words.take() {
        Some(word) => Err(word
            .problem(text!("invalid txn clause"), text!("expected" => "`if`, `then` or `else`"))),
        None => Ok(txn),
    }
}

fn until<T>(
    words: &mut Words,
    ends: &[&str],
    read: fn(&Word) -> Result<T, Problem>,
) -> Result<Vec<T>, Problem> {
    let mut items = Vec::new();
    while words.peek().is_some_and(|word| !ends.contains(&word)) {
        let word = words.expect(text!("a quoted comparison or request"))?;
        items.push(read(&word)?);
    }
    Ok(items)
}

fn request(word: &Word) -> Result<TxnRequest, Problem> {
    let expected = text!("`put …`, `get …` or `del …` in quotes");
    let inside = |mut problem: Problem| {
        problem.column = word.column;
        problem
    };
    let mut words = Words::split(&word.text).map_err(inside)?;
    let verb = words.expect(expected).map_err(inside)?;
    let request = match verb.text.as_str() {
        "put" => kv::put(&mut words).map(TxnRequest::Put),
        "get" => kv::get(&mut words).map(TxnRequest::Get),
        "del" => kv::delete(&mut words).map(TxnRequest::Delete),
        _ => Err(verb.problem(text!("invalid txn request"), expected)),
    };
    request.map_err(inside)
}

fn compare(word: &Word) -> Result<Compare, Problem> {
    let expected = text!("a comparison such as `mod(\"key\") > \"0\"` in quotes");
    let wrong = || word.problem(text!("invalid comparison"), expected);
    let mut input = word.text.as_str();
    let (target, key, result, value) =
        parts.parse_next(&mut input).ok().filter(|_| input.is_empty()).ok_or_else(wrong)?;
    let number = || value.parse::<i64>().map_err(|_| wrong());
    let target = match target {
        "c" | "create" => CompareTarget::Create(number()?),
        "m" | "mod" => CompareTarget::Mod(number()?),
        "ver" | "version" => CompareTarget::Version(number()?),
        "val" | "value" => CompareTarget::Value(value),
        "lease" => CompareTarget::Lease(i64::from_str_radix(&value, 16).map_err(|_| wrong())?),
        _ => return Err(wrong()),
    };
    Ok(Compare { target, key, result })
}

type Parts<'a> = (&'a str, String, CompareResult, String);

fn parts<'a>(input: &mut &'a str) -> Result<Parts<'a>, ErrMode<ContextError>> {
    let target = take_while(1.., 'a'..='z');
    let key = delimited('(', text, ')');
    let result = alt((
        "!=".value(CompareResult::NotEqual),
        "=".value(CompareResult::Equal),
        ">".value(CompareResult::Greater),
        "<".value(CompareResult::Less),
    ));
    let result = delimited(space0, result, space0);
    terminated((target, key, result, text), space0).parse_next(input)
}

/// `"…"` with `\"` and `\\`.
fn text(input: &mut &str) -> Result<String, ErrMode<ContextError>> {
    let inside = repeat(0.., alt((preceded('\\', any), none_of(['"', '\\']))));
    delimited('"', inside, '"').parse_next(input)
}

impl Txn {
    /// Whether any of its requests could change something.
    pub fn writes(&self) -> bool {
        let requests = self.success.iter().chain(&self.failure);
        requests.into_iter().any(|request| !matches!(request, TxnRequest::Get(_)))
    }
}

impl fmt::Display for Txn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("txn")?;
        print_all(f, "if", &self.compares)?;
        print_all(f, "then", &self.success)?;
        print_all(f, "else", &self.failure)
    }
}

fn print_all<T: fmt::Display>(f: &mut fmt::Formatter<'_>, word: &str, all: &[T]) -> fmt::Result {
    if all.is_empty() {
        return Ok(());
    }
    write!(f, " {word}")?;
    all.iter().try_for_each(|one| write!(f, " {}", quoted(&one.to_string())))
}

impl fmt::Display for Compare {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (target, value) = match &self.target {
            CompareTarget::Version(version) => ("version", version.to_string()),
            CompareTarget::Create(revision) => ("create", revision.to_string()),
            CompareTarget::Mod(revision) => ("mod", revision.to_string()),
            CompareTarget::Value(value) => ("value", value.clone()),
            CompareTarget::Lease(lease) => ("lease", format!("{lease:x}")),
        };
        let result = match self.result {
            CompareResult::Equal => "=",
            CompareResult::NotEqual => "!=",
            CompareResult::Greater => ">",
            CompareResult::Less => "<",
        };
        write!(f, "{target}({}) {result} {}", escaped(&self.key), escaped(&value))
    }
}

fn escaped(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

impl fmt::Display for TxnRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TxnRequest::Put(put) => put.fmt(f),
            TxnRequest::Get(get) => get.fmt(f),
            TxnRequest::Delete(delete) => delete.fmt(f),
        }
    }
}
