//! What a client asks a ZooKeeper server, written as for zkCli.
//!
//! Each client has a session. That of the console begins with its first command; `as NAME …` is another client with
//! one of its own.

mod call;
mod ensemble;
mod line;
mod nodes;
mod others;
mod quota;
mod session;

use std::sync::Arc;

use ::zookeeper::Acl;
use ::zookeeper::wire::Call;
use phrase::text;

pub use ensemble::Reconfig;
pub use quota::Limit;

use super::session::Session;
use crate::engine::{self, Request, RequestKind};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::verb::Verb;
use crate::scenario::word::{Word, Words};
use crate::scenario::{Action, ClientAction, Node};

/// A command and whose it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    /// The client; without a name the console, or the client of a load.
    pub client: Option<String>,
    /// What is asked.
    pub ask: Ask,
}

/// What is asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ask {
    /// `create PATH`
    Create(Create),
    /// `get PATH`
    Get(Look),
    /// `ls PATH`
    List(Look),
    /// `ls -R PATH`
    ListAll(Look),
    /// `stat PATH`
    Stat(Look),
    /// `set PATH DATA`
    Set {
        /// The node.
        path: String,
        /// Its new data.
        data: String,
        /// The version that it must have; -1 for any.
        version: i32,
        /// Print its stat.
        stat: bool,
        /// Create the node, and those above it, if there is none.
        creates: bool,
    },
    /// `delete PATH`
    Delete {
        /// The node.
        path: String,
        /// The version that it must have; -1 for any.
        version: i32,
    },
    /// `deleteall PATH`
    DeleteAll(String),
    /// `check PATH VERSION`, in a `multi`.
    Check {
        /// The node.
        path: String,
        /// The version that it must have.
        version: i32,
    },
    /// `multi 'REQUEST'…`
    Multi(Vec<Ask>),
    /// `getAcl PATH`
    GetAcl(Look),
    /// `setAcl PATH ACL`
    SetAcl {
        /// The node.
        path: String,
        /// Its new list.
        acl: Vec<Acl>,
        /// The version that its list must have; -1 for any.
        version: i32,
        /// Print its stat.
        stat: bool,
    },
    /// `addauth SCHEME CREDENTIALS`
    AddAuth {
        /// `digest`.
        scheme: String,
        /// `user:password`.
        credentials: String,
    },
    /// `whoami`
    WhoAmI,
    /// `sync PATH`
    Sync(String),
    /// `addWatch PATH`
    AddWatch {
        /// The node, whether it exists or not.
        path: String,
        /// Whether everything below it is watched too.
        is_recursive: bool,
    },
    /// `removewatches PATH`
    RemoveWatches(String),
    /// `getEphemerals [PREFIX]`
    Ephemerals(String),
    /// `getAllChildrenNumber PATH`
    Count(String),
    /// `setquota -n N PATH`
    SetQuota {
        /// The node.
        path: String,
        /// What may not become more.
        limit: Limit,
        /// Than this.
        most: i64,
    },
    /// `listquota PATH`
    ListQuota(String),
    /// `delquota PATH`
    DeleteQuota(String),
    /// `mntr`
    Monitor,
    /// `dump`
    Dump,
    /// `srvr`
    Summary,
    /// `conf`
    Settings,
    /// `config`
    Config(Look),
    /// `reconfig`
    Reconfig(Reconfig),
    /// `connect`
    Connect(Session),
    /// `close`
    Close,
    /// `vanish`
    Vanish,
    /// `call TYPE FRAME`
    Call(Arc<Call>),
}

/// A node that is to be created.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Create {
    /// Its path, without the number of a sequential one.
    pub path: String,
    /// Its data.
    pub data: Option<String>,
    /// Its access list; everything for everybody if there is none.
    pub acl: Vec<Acl>,
    /// Its name gets the next number of its parent.
    pub is_sequential: bool,
    /// It ends with the session.
    pub is_ephemeral: bool,
    /// It is a container: the server deletes it after its last child.
    pub is_container: bool,
    /// The server deletes it after so many milliseconds without a change or a child; 0 for never.
    pub ttl_ms: i64,
}

/// A read of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Look {
    /// The node.
    pub path: String,
    /// Print its stat too.
    pub stat: bool,
    /// Tell of its next change, once.
    pub watch: bool,
}

/// The families of commands, in the order in which `help` lists them.
pub(super) const FAMILIES: &[&[Verb]] =
    &[nodes::VERBS, others::VERBS, quota::VERBS, ensemble::VERBS, session::VERBS, call::VERBS];

type Parse = fn(&mut Words) -> Result<Ask, Problem>;

fn client(words: &mut Words, parse: Parse) -> Result<Action, Problem> {
    let command = Command { client: None, ask: parse(words)? };
    Ok(Action::Client(ClientAction { on: None, command: command.into() }))
}

/// A path that a server accepts.
fn path(word: &Word) -> Result<String, Problem> {
    if ::zookeeper::request::is_valid_path(&word.text) {
        Ok(word.text.clone())
    } else {
        Err(word.problem(text!("invalid path"), text!("a path such as `/app/config`")))
    }
}

/// The first plain word, which is the only one.
fn only_path(arguments: &Arguments) -> Result<String, Problem> {
    arguments.at_most(1)?;
    path(arguments.required(0, text!("expected" => "a path"))?)
}

/// `-v N`; -1 without it.
fn version(arguments: &Arguments) -> Result<i32, Problem> {
    arguments.value("-v").map_or(Ok(-1), version_of)
}

fn version_of(word: &Word) -> Result<i32, Problem> {
    let expected = text!("a version number, or -1 for any");
    let parsed = word.text.parse().ok().filter(|version| *version >= -1);
    parsed.ok_or_else(|| word.problem(text!("invalid version"), expected))
}

impl From<Command> for engine::Command {
    fn from(command: Command) -> Self {
        engine::Command::Zookeeper(command)
    }
}

/// What a load writes: its keys are paths, whose nodes may be new.
pub(super) fn write(key: String, data: String, session: Option<Node>) -> engine::Command {
    let path = if key.starts_with('/') { key } else { format!("/{key}") };
    let ask = Ask::Set { path, data, version: -1, stat: false, creates: true };
    Command { client: session.map(|node| node.to_string()), ask }.into()
}

impl Command {
    /// The session of who asks, as it is before any server has heard of it.
    pub(super) fn own_session(&self) -> Session {
        let session = if let Ask::Connect(session) = &self.ask {
            session.clone()
        } else {
            Session::default()
        };
        Session { client: self.client.clone(), ..session }
    }
}

impl Request for Command {
    fn verb(&self) -> &'static str {
        self.ask.verb()
    }

    fn watch(&self) -> Option<engine::Watch> {
        matches!(self.ask, Ask::Connect(_)).then(|| self.own_session().into())
    }

    fn session(&self) -> Option<engine::Watch> {
        let needs_none = matches!(self.ask, Ask::Connect(_) | Ask::Call(_)) || self.ask.is_word();
        (!needs_none).then(|| self.own_session().into())
    }

    fn ends_watches(&self) -> bool {
        self.ask == Ask::Vanish
    }

    fn is_on_stream(&self) -> bool {
        matches!(self.ask, Ask::Call(_))
    }

    fn stream_operation(&self) -> Option<RequestKind> {
        if let Ask::Call(call) = &self.ask { super::socket::operation(call) } else { None }
    }

    fn keeps_alive(&self) -> Option<i64> {
        None
    }

    fn is_about_members(&self) -> bool {
        false
    }

    fn is_about_server(&self) -> bool {
        self.ask.is_word()
    }

    fn is_for_leader(&self) -> bool {
        false
    }

    fn is_passed_on(&self) -> bool {
        false
    }

    fn kind(&self) -> RequestKind {
        let is_act = matches!(
            self.ask,
            Ask::AddAuth { .. }
                | Ask::WhoAmI
                | Ask::Sync(_)
                | Ask::AddWatch { .. }
                | Ask::RemoveWatches(_)
        ) || self.ask.is_word();
        RequestKind::of(is_act, self.is_read())
    }

    fn is_committed_by_sync(&self) -> bool {
        true
    }

    fn is_read(&self) -> bool {
        !self.ask.is_write()
    }
}

impl Ask {
    /// Whether it is a four-letter word, which needs no session.
    fn is_word(&self) -> bool {
        matches!(self, Ask::Monitor | Ask::Dump | Ask::Summary | Ask::Settings)
    }

    /// Whether another client could see what it does.
    pub(super) fn is_write(&self) -> bool {
        match self {
            Ask::Get(_)
            | Ask::List(_)
            | Ask::ListAll(_)
            | Ask::Stat(_)
            | Ask::Check { .. }
            | Ask::GetAcl(_)
            | Ask::AddAuth { .. }
            | Ask::WhoAmI
            | Ask::Sync(_)
            | Ask::AddWatch { .. }
            | Ask::RemoveWatches(_)
            | Ask::Ephemerals(_)
            | Ask::Count(_)
            | Ask::ListQuota(_)
            | Ask::Monitor
            | Ask::Dump
            | Ask::Summary
            | Ask::Settings
            | Ask::Config(_)
            | Ask::Connect(_)
            | Ask::Vanish => false,
            Ask::Create(_)
            | Ask::Set { .. }
            | Ask::Delete { .. }
            | Ask::DeleteAll(_)
            | Ask::Multi(_)
            | Ask::SetAcl { .. }
            | Ask::SetQuota { .. }
            | Ask::DeleteQuota(_)
            | Ask::Reconfig(_)
            | Ask::Call(_)
            | Ask::Close => true,
        }
    }

    /// The node that it is about.
    pub(super) fn path(&self) -> Option<&str> {
        match self {
            Ask::Create(create) => Some(&create.path),
            Ask::Get(look)
            | Ask::List(look)
            | Ask::ListAll(look)
            | Ask::Stat(look)
            | Ask::Config(look)
            | Ask::GetAcl(look) => Some(&look.path),
            Ask::Reconfig(_) => Some(::zookeeper::tree::CONFIG),
            Ask::Set { path, .. }
            | Ask::Delete { path, .. }
            | Ask::DeleteAll(path)
            | Ask::Check { path, .. }
            | Ask::SetAcl { path, .. }
            | Ask::Sync(path)
            | Ask::AddWatch { path, .. }
            | Ask::RemoveWatches(path)
            | Ask::Ephemerals(path)
            | Ask::Count(path)
            | Ask::SetQuota { path, .. }
            | Ask::ListQuota(path)
            | Ask::DeleteQuota(path) => Some(path),
            Ask::Multi(_)
            | Ask::AddAuth { .. }
            | Ask::WhoAmI
            | Ask::Monitor
            | Ask::Dump
            | Ask::Summary
            | Ask::Settings
            | Ask::Connect(_)
            | Ask::Close
            | Ask::Call(_)
            | Ask::Vanish => None,
        }
    }

    pub(super) fn verb(&self) -> &'static str {
        match self {
            Ask::Create(_) => "create",
            Ask::Get(_) => "get",
            Ask::List(_) | Ask::ListAll(_) => "ls",
            Ask::Stat(_) => "stat",
            Ask::Set { .. } => "set",
            Ask::Delete { .. } => "delete",
            Ask::DeleteAll(_) => "deleteall",
            Ask::Check { .. } => "check",
            Ask::Multi(_) => "multi",
            Ask::GetAcl(_) => "getAcl",
            Ask::SetAcl { .. } => "setAcl",
            Ask::AddAuth { .. } => "addauth",
            Ask::WhoAmI => "whoami",
            Ask::Sync(_) => "sync",
            Ask::AddWatch { .. } => "addWatch",
            Ask::RemoveWatches(_) => "removewatches",
            Ask::Ephemerals(_) => "getEphemerals",
            Ask::Count(_) => "getAllChildrenNumber",
            Ask::SetQuota { .. } => "setquota",
            Ask::ListQuota(_) => "listquota",
            Ask::DeleteQuota(_) => "delquota",
            Ask::Monitor => "mntr",
            Ask::Dump => "dump",
            Ask::Summary => "srvr",
            Ask::Settings => "conf",
            Ask::Config(_) => "config",
            Ask::Reconfig(_) => "reconfig",
            Ask::Connect(_) => "connect",
            Ask::Close => "close",
            Ask::Vanish => "vanish",
            Ask::Call(_) => "call",
        }
    }
}
