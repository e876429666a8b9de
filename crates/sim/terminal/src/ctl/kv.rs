//! `put`, `get`, `del` and `compaction`.

use etcd::proto::rpc::PutRequest;
use etcd::request::{RangeReply, Reply};
use etcd_output::fields;
use etcd_output::json::{self, Object, array};
use shell::{Sink, Stream};
use sim::engine::etcd::{Command, Delete, Get, Keys, Order, Print, Put, SortBy, Until};

use super::arguments::Arguments;
use super::client::{Answer, call};
use super::{Format, Ran, Run, bad_arguments, error, lease};

/// Reads the arguments of `put`. `input` is the standard input.
pub(super) fn put_request(arguments: &Arguments, input: &str) -> Ran<Put> {
    let set = |name| arguments.is_set(name);
    let (prev_kv, ignore_value, ignore_lease) =
        (set("prev-kv"), set("ignore-value"), set("ignore-lease"));
    let (key, value) = match &arguments.operands[..] {
        [key] if ignore_value || !input.is_empty() => (key.clone(), input.to_owned()),
        [_, _, ..] if ignore_value => {
            return Err(bad_arguments(
                "put command needs only 1 argument when 'ignore-value' is set",
            ));
        }
        [key, value, ..] => (key.clone(), value.clone()),
        _ => {
            return Err(bad_arguments(
                "put command needs 1 argument and input from stdin or 2 arguments",
            ));
        }
    };
    let lease = lease::id(arguments.text("lease"))?;
    Ok(Put { key, value, lease, prev_kv, ignore_value, ignore_lease })
}

pub(super) fn put(run: &mut Run<'_, '_>) -> Ran {
    let format = run.format(&[Format::Json])?;
    let put = put_request(&run.arguments, run.call.input)?;
    let command = if put.key.chars().chain(put.value.chars()).any(char::is_control) {
        let Put { key, value, lease, prev_kv, ignore_value, ignore_lease } = put;
        call(
            "KV/Put",
            &PutRequest {
                key: key.into(),
                value: value.into(),
                lease,
                prev_kv,
                ignore_value,
                ignore_lease,
            },
            false,
        )
    } else {
        Command::Put(put)
    };
    let answer = run.ask(command)?;
    print(run, format, &answer);
    Ok(())
}

/// Reads the operands and options that select keys.
pub(super) fn keys(arguments: &Arguments, problem: &str) -> Ran<Keys> {
    let (is_prefix, is_from_key) = (arguments.is_set("prefix"), arguments.is_set("from-key"));
    let (key, rest) = arguments.operands.split_first().ok_or_else(|| bad_arguments(problem))?;
    let until = match (is_prefix, is_from_key, rest.first()) {
        (true, true, _) => {
            return Err(bad_arguments(
                "`--prefix` and `--from-key` cannot be set at the same time, choose one",
            ));
        }
        (false, false, end) => end.map_or(Until::One, |end| Until::End(end.clone())),
        (_, _, Some(_)) => {
            return Err(bad_arguments(
                "too many arguments, only accept one argument when `--prefix` or `--from-key` is set",
            ));
        }
        (true, false, None) => Until::Prefix,
        (false, true, None) => Until::FromKey,
    };
    Ok(Keys { key: key.clone(), until })
}

/// Reads the arguments of `get`.
pub(super) fn get_request(arguments: &Arguments) -> Ran<Get> {
    let keys = keys(
        arguments,
        "get command needs one argument as key and an optional argument as range_end",
    )?;
    let serializable = match arguments.text("consistency") {
        "s" => true,
        "l" => false,
        other => return Err(error(4, &format!("unknown consistency flag {other:?}"))),
    };
    let order = match arguments.text("order").to_ascii_uppercase().as_str() {
        "" => Order::Stored,
        "ASCEND" => Order::Ascend,
        "DESCEND" => Order::Descend,
        _ => return Err(error(4, &format!("bad sort order {}", arguments.text("order")))),
    };
    let sort_by = match arguments.text("sort-by").to_ascii_uppercase().as_str() {
        "" | "KEY" => SortBy::Key,
        "CREATE" => SortBy::Create,
        "MODIFY" => SortBy::Modify,
        "VALUE" => SortBy::Value,
        "VERSION" => SortBy::Version,
        _ => return Err(error(4, &format!("bad sort target {}", arguments.text("sort-by")))),
    };
    let (limit, revision) = (arguments.number("limit").max(0), arguments.number("rev").max(0));
    let print = printed_part(arguments)?;
    Ok(Get { keys, revision, serializable, limit, order, sort_by, print })
}

pub(super) fn get(run: &mut Run<'_, '_>) -> Ran {
    let format = run.format(&[Format::Json, Format::Fields])?;
    let get = get_request(&run.arguments)?;
    if get.print == Print::Count && format != Format::Fields {
        return Err(bad_arguments("--count-only is only for `--write-out=fields`"));
    }
    if run.arguments.is_set("print-value-only") && format != Format::Simple {
        return Err(bad_arguments("print-value-only is only for `--write-out=simple`"));
    }
    let part = get.print;
    let answer = run.ask(Command::Get(get))?;
    if let (Reply::Range(reply), Format::Simple) = (&answer.reply, format) {
        print_pairs(run, part, reply);
    } else {
        print(run, format, &answer);
    }
    Ok(())
}

fn printed_part(arguments: &Arguments) -> Ran<Print> {
    match ["count-only", "keys-only", "print-value-only"].map(|name| arguments.is_set(name)) {
        [true, true, _] => Err(bad_arguments(
            "`--keys-only` and `--count-only` cannot be set at the same time, choose one",
        )),
        [true, ..] => Ok(Print::Count),
        [_, true, _] => Ok(Print::Keys),
        [_, _, true] => Ok(Print::Values),
        _ => Ok(Print::Both),
    }
}

/// Reads the arguments of `del`.
pub(super) fn delete_request(arguments: &Arguments) -> Ran<Delete> {
    let problem = "del command needs one argument as key and an optional argument as range_end";
    Ok(Delete { keys: keys(arguments, problem)?, prev_kv: arguments.is_set("prev-kv") })
}

pub(super) fn delete(run: &mut Run<'_, '_>) -> Ran {
    let format = run.format(&[Format::Json])?;
    let answer = run.ask(Command::Delete(delete_request(&run.arguments)?))?;
    print(run, format, &answer);
    Ok(())
}

pub(super) fn compact(run: &mut Run<'_, '_>) -> Ran {
    let [text] = run.operands("compaction command needs 1 argument")?;
    let revision = text
        .parse()
        .map_err(|_| error(1, &format!("strconv.ParseInt: parsing {text:?}: invalid syntax")))?;
    let answer =
        run.ask(Command::Compact { revision, physical: run.arguments.is_set("physical") })?;
    print(run, Format::Simple, &answer);
    Ok(())
}

fn print(run: &mut Run<'_, '_>, format: Format, answer: &Answer) {
    let pairs = |all: &[_]| array(all.iter().map(json::pair));
    let object = match (&answer.reply, format) {
        (Reply::Range(reply), Format::Fields) => return run.output.line(&with_fields(reply)),
        (Reply::Range(reply), Format::Json) => Object::with(&reply.header)
            .value("kvs", &pairs(&reply.kvs))
            .value("more", &reply.more)
            .value("count", &reply.count),
        (Reply::Put(reply), Format::Json) => Object::with(&reply.header)
            .value("prev_kv", &reply.prev_kv.as_ref().map_or_default(json::pair)),
        (Reply::DeleteRange(reply), Format::Json) => Object::with(&reply.header)
            .value("deleted", &reply.deleted)
            .value("prev_kvs", &pairs(&reply.prev_kvs)),
        _ => return run.output.print(Stream::Out, &answer.simple()),
    };
    run.output.line(&object.end());
}

fn with_fields(reply: &RangeReply) -> String {
    let mut parts = vec![fields::header(&reply.header)];
    parts.extend(reply.kvs.iter().map(fields::pair));
    parts.push(fields::footer(reply.more, reply.count));
    parts.join("\n")
}

/// Pipes and files hold only text. One `?` for each other byte keeps the length of a value.
fn print_pairs(run: &mut Run<'_, '_>, part: Print, reply: &RangeReply) {
    let is_shown = matches!(run.call.sinks[0], Sink::Terminal(_) | Sink::Nowhere);
    let (mut text, mut replaced) = (String::new(), 0);
    let pairs = reply.kvs.iter().map(|pair| [&pair.key, &pair.value]);
    for bytes in pairs.flat_map(|both| both.into_iter().skip((part == Print::Values).into())) {
        for chunk in bytes.utf8_chunks() {
            text.push_str(chunk.valid());
            text.extend(chunk.invalid().iter().map(|_| if is_shown { '\u{fffd}' } else { '?' }));
            replaced += chunk.invalid().len();
        }
        text.push('\n');
    }
    run.output.print(Stream::Out, &text);
    if replaced > 0 && !is_shown {
        run.host.session.news.warn(
            "etcdctl: pipes and files hold only text here, so other bytes became `?`. `-w json` keeps them.",
        );
    }
}
