//! The ensemble configuration commands: `config` and `reconfig`.

use std::fmt;

use ::zookeeper::request::Reconfig as Request;
use ::zookeeper::tree::CONFIG;
use phrase::text;

use super::{Ask, Command, ReadArguments, client};
use crate::base::Node;
use crate::engine::zookeeper::ensemble::{CLIENT_PORT, member};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Word, Words, quoted};
use crate::scenario::{Action, ClientAction, small};

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "config",
        group: Group::Client,
        usage: "config [-s] [-w]",
        help: text!("prints the ensemble's configuration and its version"),
        example: "config",
        parse: |words, _| client(words, config),
    },
    Verb {
        name: "reconfig",
        group: Group::Client,
        usage: "reconfig [-s] [-v VERSION] [-add SERVER,…] [-remove SERVER,…] · reconfig [-s] [-v VERSION] -members SERVER,…",
        help: text!(
            "changes the membership (needs `reconfigEnabled=true skipACL=true`); a server is `n4`, `n4:observer` \
             or a config line"
        ),
        example: "reconfig -add n1:participant",
        parse: reconfig,
    },
];

/// A change of the configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reconfig {
    /// `-add`
    joining: Vec<Named>,
    /// `-remove`
    leaving: Vec<Named>,
    /// `-members`
    members: Vec<Named>,
    /// The version that the configuration must have.
    version: Option<i64>,
    /// Whether to print the config znode's stat.
    pub stat: bool,
}

/// A server in a `reconfig` argument.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Named {
    /// `n4` or `n4:observer`.
    Machine { node: Node, is_observer: bool },
    /// A config line as zkCli accepts it. The server validates it.
    Text(String),
}

fn config(words: &mut Words) -> Result<Ask, Problem> {
    let arguments = Arguments::read(words, &["-s", "-w"], &[])?;
    arguments.at_most(0)?;
    let (stat, watch) = (arguments.has("-s"), arguments.has("-w"));
    Ok(Ask::Config(ReadArguments { path: CONFIG.to_owned(), stat, watch }))
}

fn reconfig(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let column = words.column();
    let arguments = Arguments::read(words, &["-s"], &["-add", "-remove", "-members", "-v"])?;
    arguments.at_most(0)?;
    let list = |option| servers(arguments.values(option), context);
    let reconfig = Reconfig {
        joining: servers(arguments.values("-add"), context.for_joining())?,
        leaving: list("-remove")?,
        members: list("-members")?,
        version: arguments.value("-v").map(version).transpose()?,
        stat: arguments.has("-s"),
    };
    let is_incremental = !reconfig.joining.is_empty() || !reconfig.leaving.is_empty();
    if is_incremental != reconfig.members.is_empty() {
        let what = if is_incremental {
            text!("conflicting options")
        } else {
            text!("problem" => "no change")
        };
        return Err(Problem::new(
            column,
            what,
            text!("expected" => "`-add` and `-remove`, or `-members`"),
        ));
    }
    let command = Command { client: None, ask: Ask::Reconfig(reconfig) };
    Ok(Action::Client(ClientAction { on: None, command: command.into() }))
}

fn version(word: &Word) -> Result<i64, Problem> {
    let digits = word.text.strip_prefix("0x").unwrap_or(&word.text);
    let parsed = i64::from_str_radix(digits, 16).ok().filter(|version| *version >= 0);
    parsed.ok_or_else(|| {
        word.problem(text!("invalid version"), text!("a hexadecimal number such as `100000000`"))
    })
}

fn servers<'a>(
    lists: impl Iterator<Item = &'a Word>,
    context: Context,
) -> Result<Vec<Named>, Problem> {
    let mut servers = Vec::new();
    for list in lists {
        let mut skip = 0;
        for text in list.text.split(',') {
            servers.push(server(&list.part(text, skip), context)?);
            skip += small(text.chars().count() as u64 + 1);
        }
    }
    Ok(servers)
}

fn server(word: &Word, context: Context) -> Result<Named, Problem> {
    let is_number = word.text.parse::<i64>().is_ok();
    if is_number || word.text.contains('=') {
        return Ok(Named::Text(word.text.clone()));
    }
    let (name, role) = word.text.split_once(':').unwrap_or((&word.text, "participant"));
    let node = word.part(name, 0).node(context)?;
    match role {
        "participant" | "observer" => Ok(Named::Machine { node, is_observer: role == "observer" }),
        _ => Err(word.problem(
            text!("unknown role in"),
            text!("expected" => "`n4`, `n4:participant` or `n4:observer`"),
        )),
    }
}

impl Reconfig {
    /// The highest machine that `-add` names.
    pub(super) fn last_joining(&self) -> Option<Node> {
        let machine =
            |one: &Named| if let Named::Machine { node, .. } = one { Some(*node) } else { None };
        self.joining.iter().filter_map(machine).max()
    }

    /// What zkCli sends.
    pub(in crate::engine::zookeeper) fn request(&self) -> Request {
        let list = |servers: &[Named], text: fn(&Named) -> String| {
            (!servers.is_empty()).then(|| joined(servers, text))
        };
        Request {
            joining: list(&self.joining, Named::line),
            leaving: list(&self.leaving, Named::id),
            members: list(&self.members, Named::line),
            from_version: self.version.unwrap_or(-1),
        }
    }
}

fn joined(servers: &[Named], text: fn(&Named) -> String) -> String {
    servers.iter().map(text).collect::<Vec<_>>().join(",")
}

impl Named {
    fn line(&self) -> String {
        let Named::Machine { node, is_observer } = *self else { return self.typed() };
        // The leader rejects a joining server that has no client port.
        format!("server.{}={};{CLIENT_PORT}", node.0, member(node, is_observer))
    }

    fn id(&self) -> String {
        if let Named::Machine { node, .. } = self { node.0.to_string() } else { self.typed() }
    }

    fn typed(&self) -> String {
        match self {
            Named::Machine { node, is_observer: false } => node.to_string(),
            Named::Machine { node, is_observer: true } => format!("{node}:observer"),
            Named::Text(text) => text.clone(),
        }
    }
}

impl fmt::Display for Reconfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.stat { " -s" } else { "" })?;
        self.version.map_or(Ok(()), |version| write!(f, " -v {version:x}"))?;
        let lists =
            [("-add", &self.joining), ("-remove", &self.leaving), ("-members", &self.members)];
        lists.into_iter().filter(|(_, servers)| !servers.is_empty()).try_for_each(
            |(option, servers)| write!(f, " {option} {}", quoted(&joined(servers, Named::typed))),
        )
    }
}
