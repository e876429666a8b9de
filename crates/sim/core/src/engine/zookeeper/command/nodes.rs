//! The znode commands: `create`, `get`, `set`, `ls`, `stat`, `delete`, `deleteall` and `multi`.

use phrase::{Text, say, text};

use super::others::acl;
use super::{Ask, Create, ReadArguments, client, only_path, path, version, version_of};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Word, Words};

/// The maximum number of requests in a `multi`.
const REQUESTS_MAX: usize = 128;

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "create",
        group: Group::Client,
        usage: "create [-s] [-e] [-c] [-t MILLISECONDS] PATH [DATA] [ACL]",
        help: text!("creates a znode: -s sequential, -e ephemeral, -c container, -t with a TTL"),
        example: "create -e /workers/a ready",
        parse: |words, _| client(words, create),
    },
    Verb {
        name: "get",
        group: Group::Client,
        usage: "get [-s] [-w] PATH",
        help: text!("reads a znode: -s adds its stat, -w sets a watch"),
        example: "get -s /config",
        parse: |words, _| client(words, |words| look(words).map(Ask::Get)),
    },
    Verb {
        name: "set",
        group: Group::Client,
        usage: "set [-p] [-s] [-v VERSION] PATH DATA",
        help: text!("sets a znode's data: -v only at that version, -p creates missing znodes"),
        example: "set -v 3 /config on",
        parse: |words, _| client(words, set),
    },
    Verb {
        name: "ls",
        group: Group::Client,
        usage: "ls [-s] [-w] [-R] PATH",
        help: text!("lists a znode's children, -R recursively"),
        example: "ls -R /",
        parse: |words, _| client(words, list),
    },
    Verb {
        name: "stat",
        group: Group::Client,
        usage: "stat [-w] PATH",
        help: text!("shows a znode's zxids, times, versions and owner"),
        example: "stat /config",
        parse: |words, _| client(words, |words| look(words).map(Ask::Stat)),
    },
    Verb {
        name: "delete",
        group: Group::Client,
        usage: "delete [-v VERSION] PATH",
        help: text!("deletes a znode that has no children"),
        example: "delete /config",
        parse: |words, _| client(words, delete),
    },
    Verb {
        name: "deleteall",
        group: Group::Client,
        usage: "deleteall PATH",
        help: text!("deletes a subtree in one transaction"),
        example: "deleteall /workers",
        parse: |words, _| client(words, |words| only(words).map(Ask::DeleteAll)),
    },
    Verb {
        name: "multi",
        group: Group::Client,
        usage: "multi 'create …' 'set …' 'delete …' 'check PATH VERSION'",
        help: text!("runs several requests as one atomic transaction"),
        example: "multi 'check /config 3' 'set /config on' 'create /log/change on'",
        parse: |words, _| client(words, multi),
    },
];

/// A path and no options.
pub(super) fn only(words: &mut Words) -> Result<String, Problem> {
    only_path(&Arguments::read(words, &[], &[])?)
}

pub(super) fn look(words: &mut Words) -> Result<ReadArguments, Problem> {
    let arguments = Arguments::read(words, &["-s", "-w"], &[])?;
    Ok(ReadArguments {
        path: only_path(&arguments)?,
        stat: arguments.has("-s"),
        watch: arguments.has("-w"),
    })
}

fn list(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &["-s", "-w", "-R"], &[])?;
    let (path, stat, watch) = (only_path(&arguments)?, arguments.has("-s"), arguments.has("-w"));
    // zkCli prints no stat for a recursive listing.
    let (is_all, stat) = (arguments.has("-R"), stat && !arguments.has("-R"));
    let look = ReadArguments { path, stat, watch };
    Ok(if is_all { Ask::ListAll(look) } else { Ask::List(look) })
}

fn create(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &["-s", "-e", "-c"], &["-t"])?;
    arguments.at_most(3)?;
    let has = |name| arguments.has(name);
    let word = arguments.required(0, text!("expected" => "a path"))?;
    // A sequential znode's name may consist of only its number.
    let is_nameless = has("-s") && word.text.len() > 1 && word.text.ends_with('/');
    let path = if is_nameless {
        path(&word.part(&word.text[..word.text.len() - 1], 0))?;
        word.text.clone()
    } else {
        path(word)?
    };
    let ttl_ms = match arguments.value("-t") {
        Some(word) => {
            let most = ::zookeeper::Owner::TTL_MS_MAX.unsigned_abs();
            word.number_in(1, most, text!("expected" => "milliseconds"))?.cast_signed()
        }
        None => 0,
    };
    // The error messages are zkCli's.
    if has("-c") && (has("-s") || has("-e")) {
        let what = text!("-c cannot be combined with -s or -e");
        return Err(Problem::new(1, what, text!("-c without -s and -e")));
    }
    if ttl_ms > 0 && (has("-e") || has("-c")) {
        return Err(Problem::new(
            1,
            text!("TTLs cannot be used with Ephemeral or Container znodes"),
            text!("only one of them"),
        ));
    }
    Ok(Ask::Create(Create {
        path,
        data: arguments.word(1).map(|word| word.text.clone()),
        acl: arguments.word(2).map_or(Ok(Vec::new()), acl)?,
        is_sequential: has("-s"),
        is_ephemeral: has("-e"),
        is_container: has("-c"),
        ttl_ms,
    }))
}

fn set(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &["-p", "-s"], &["-v"])?;
    arguments.at_most(2)?;
    let parse = if arguments.has("-p") { super::path_with_parents } else { path };
    Ok(Ask::Set {
        path: parse(arguments.required(0, text!("expected" => "a path"))?)?,
        data: arguments.required(1, text!("the new data"))?.text.clone(),
        version: version(&arguments)?,
        stat: arguments.has("-s"),
        creates: arguments.has("-p"),
    })
}

fn delete(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &[], &["-v"])?;
    Ok(Ask::Delete { path: only_path(&arguments)?, version: version(&arguments)? })
}

fn check(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &[], &[])?;
    arguments.at_most(2)?;
    let version = version_of(arguments.required(1, text!("expected" => "a version"))?)?;
    Ok(Ask::Check { path: path(arguments.required(0, text!("expected" => "a path"))?)?, version })
}

fn multi(words: &mut Words) -> Result<Ask, Problem> {
    let mut requests = Vec::new();
    while let Some(word) = words.take() {
        if requests.len() == REQUESTS_MAX {
            return Err(word.problem(
                text!("problem" => "too many:"),
                say!("expected" => "at most {REQUESTS_MAX}"),
            ));
        }
        requests.push(request(&word)?);
    }
    if requests.is_empty() {
        return Err(Problem::new(words.column(), text!("the line ends too early"), REQUEST));
    }
    Ok(Ask::Multi(requests))
}

const REQUEST: Text = text!("`create …`, `set …`, `delete …` or `check …` in quotes");

fn request(word: &Word) -> Result<Ask, Problem> {
    let inside = |mut problem: Problem| {
        problem.column = word.column;
        problem
    };
    let mut words = Words::split(&word.text).map_err(inside)?;
    let verb = words.expect(REQUEST).map_err(inside)?;
    let request = match verb.text.as_str() {
        "create" => create(&mut words),
        "set" => set(&mut words),
        "delete" => delete(&mut words),
        "check" => check(&mut words),
        _ => Err(verb.problem(text!("invalid `multi` request"), REQUEST)),
    };
    request.map_err(inside)
}
