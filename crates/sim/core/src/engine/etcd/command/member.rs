//! The membership commands: `member list|add|remove|promote|update` and `move-leader`.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::{Command, client_of};
use crate::base::Node;
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Words, quoted};

/// A membership command. Members are named after their machines.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberCommand {
    /// `member list`
    List,
    /// `member add n4`
    Add {
        /// The machine that joins.
        node: Node,
        /// Whether the member joins as a non-voting learner.
        learner: bool,
    },
    /// `member remove n2`
    Remove {
        /// The member that leaves.
        node: Node,
    },
    /// `member promote n4`
    Promote {
        /// The learner that becomes a voter.
        node: Node,
    },
    /// `member update n2 --peer-urls=http://n2:2390`
    Update {
        /// The member to update.
        member: MemberName,
        /// The new URLs, comma-separated and exactly as typed. Servers accept any value.
        peer_urls: String,
    },
}

/// A reference to a member in a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemberName {
    /// The name of the member's machine.
    Node(Node),
    /// The member ID that `member list` shows.
    Id(u64),
}

const NAMES: [&str; 5] = ["list", "add", "remove", "promote", "update"];

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "member",
        group: Group::Client,
        usage: "member list · member add SERVER [--learner] · member remove SERVER · \
                member promote SERVER · member update SERVER|ID --peer-urls=URL[,URL]…",
        help: text!("lists or changes the cluster's members"),
        example: "member list",
        parse: |words, context| {
            client_of(words, context, |words, context| member(words, context).map(Command::Member))
        },
    },
    Verb {
        name: "move-leader",
        group: Group::Client,
        usage: "move-leader SERVER",
        help: text!("transfers leadership to another server"),
        example: "on leader move-leader n2",
        parse: |words, context| {
            client_of(words, context, |words, context| words.node(context).map(Command::MoveLeader))
        },
    },
];

fn member(words: &mut Words, context: Context) -> Result<MemberCommand, Problem> {
    let expected = NAMES.join(", ");
    let name = words.expect(&expected)?;
    Ok(match name.text.as_str() {
        "list" => MemberCommand::List,
        "add" => {
            let node = words.node(context.for_joining())?;
            let arguments = Arguments::read(words, &["--learner"], &[])?;
            arguments.at_most(0)?;
            MemberCommand::Add { node, learner: arguments.has("--learner") }
        }
        "remove" => MemberCommand::Remove { node: words.node(context)? },
        "promote" => MemberCommand::Promote { node: words.node(context)? },
        "update" => update(words, context)?,
        _ => {
            return Err(name
                .problem(text!("problem" => "unknown command"), &expected)
                .suggest(&name.text, NAMES));
        }
    })
}

fn update(words: &mut Words, context: Context) -> Result<MemberCommand, Problem> {
    let arguments = Arguments::read(words, &[], &["--peer-urls"])?;
    arguments.at_most(1)?;
    let expected = text!("a server such as `n2`, or an ID from `member list`");
    let word = arguments.required(0, expected)?;
    let member = match u64::from_str_radix(&word.text, 16) {
        Ok(id) => MemberName::Id(id),
        Err(_) if word.is_node_name() => MemberName::Node(word.node(context)?),
        Err(_) => return Err(word.problem(text!("no such member:"), expected)),
    };
    let urls = arguments.required_value("--peer-urls", "`--peer-urls=http://n2:2380`")?;
    Ok(MemberCommand::Update { member, peer_urls: urls.text.clone() })
}

impl fmt::Display for MemberName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MemberName::Node(node) => node.fmt(f),
            MemberName::Id(id) => write!(f, "{id:x}"),
        }
    }
}

impl fmt::Display for MemberCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MemberCommand::List => f.write_str("member list"),
            MemberCommand::Add { node, learner: false } => write!(f, "member add {node}"),
            MemberCommand::Add { node, learner: true } => write!(f, "member add {node} --learner"),
            MemberCommand::Remove { node } => write!(f, "member remove {node}"),
            MemberCommand::Promote { node } => write!(f, "member promote {node}"),
            MemberCommand::Update { member, peer_urls } => {
                write!(f, "member update {member} {}", quoted(&format!("--peer-urls={peer_urls}")))
            }
        }
    }
}
