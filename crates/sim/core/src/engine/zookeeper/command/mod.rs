//! ZooKeeper's client commands, in zkCli syntax.
//!
//! Each client has a session. The console's first command opens its session. `as NAME …` runs a command as another
//! client with a separate session.

mod call;
mod ensemble;
mod line;
mod nodes;
mod others;
mod quota;
mod session;
mod upkeep;

use std::sync::Arc;

use ::zookeeper::Acl;
use ::zookeeper::wire::Call;
use phrase::text;

pub use ensemble::Reconfig;
pub use quota::Limit;

use super::client::session::Session;
use crate::base::{Node, RequestKind};
use crate::engine::{self, Request, Subscription};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::verb::Verb;
use crate::scenario::word::{Word, Words};
use crate::scenario::{Action, ClientAction};
use crate::view::Label;

/// A command and the client that runs it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Command {
    /// The client's name; `None` for the console or a workload's client.
    pub client: Option<String>,
    /// The operation that a client requests.
    pub ask: Ask,
}

/// The operation that a client requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Ask {
    /// `create PATH`
    Create(Create),
    /// `get PATH`
    Get(ReadArguments),
    /// `ls PATH`
    List(ReadArguments),
    /// `ls -R PATH`
    ListAll(ReadArguments),
    /// `stat PATH`
    Stat(ReadArguments),
    /// `set PATH DATA`
    Set {
        /// The znode's path.
        path: String,
        /// The new data.
        data: String,
        /// The expected version; -1 for any.
        version: i32,
        /// Whether to print the znode's stat.
        stat: bool,
        /// Whether to create the znode and its ancestors if they are missing.
        creates: bool,
    },
    /// `delete PATH`
    Delete {
        /// The znode's path.
        path: String,
        /// The expected version; -1 for any.
        version: i32,
    },
    /// `deleteall PATH`
    DeleteAll(String),
    /// `check PATH VERSION`, in a `multi`.
    Check {
        /// The znode's path.
        path: String,
        /// The expected version.
        version: i32,
    },
    /// `multi 'REQUEST'…`
    Multi(Vec<Ask>),
    /// `getAcl PATH`
    GetAcl(ReadArguments),
    /// `setAcl PATH ACL`
    SetAcl {
        /// The znode's path.
        path: String,
        /// The new ACL.
        acl: Vec<Acl>,
        /// The expected ACL version; -1 for any.
        version: i32,
        /// Whether to print the znode's stat.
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
        /// The znode's path. The znode need not exist.
        path: String,
        /// Whether the znode's descendants are watched too.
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
        /// The znode's path.
        path: String,
        /// The quantity to limit.
        limit: Limit,
        /// The maximum value.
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
    Config(ReadArguments),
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

/// The arguments of `create`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Create {
    /// The path, without the sequence number.
    pub path: String,
    /// The initial data, if any.
    pub data: Option<String>,
    /// The ACL. If it is empty, everyone has all permissions.
    pub acl: Vec<Acl>,
    /// Whether the parent's next sequence number is appended to the name.
    pub is_sequential: bool,
    /// Whether the znode is deleted when the session ends.
    pub is_ephemeral: bool,
    /// Whether the znode is a container, which the server deletes after its last child.
    pub is_container: bool,
    /// The server deletes the znode after this many milliseconds without a change or a child; 0 for never.
    pub ttl_ms: i64,
}

/// The arguments of a read of one znode.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReadArguments {
    /// The znode's path.
    pub path: String,
    /// Whether to print the znode's stat too.
    pub stat: bool,
    /// Whether to set a one-time watch.
    pub watch: bool,
}

/// The families of commands, in the order in which `help` lists them.
pub(super) const FAMILIES: &[&[Verb]] = &[
    nodes::VERBS,
    others::VERBS,
    quota::VERBS,
    ensemble::VERBS,
    session::VERBS,
    call::VERBS,
    upkeep::VERBS,
];

type Parse = fn(&mut Words) -> Result<Ask, Problem>;

fn client(words: &mut Words, parse: Parse) -> Result<Action, Problem> {
    let command = Command { client: None, ask: parse(words)? };
    Ok(Action::Client(ClientAction { on: None, command: command.into() }))
}

/// Parses a path that a server accepts.
fn path(word: &Word) -> Result<String, Problem> {
    if ::zookeeper::request::is_valid_path(&word.text) {
        Ok(word.text.clone())
    } else {
        Err(word.problem(text!("invalid path"), text!("a path such as `/app/config`")))
    }
}

/// Parses a path for which the client builds a request per level. Each has its own copy of a part of the path.
fn path_with_parents(word: &Word) -> Result<String, Problem> {
    const BYTES_MAX: usize = 4_000_000;
    if word.text.matches('/').count().saturating_mul(word.text.len()) > BYTES_MAX {
        let expected = text!("a path whose levels times its bytes are at most 4,000,000");
        return Err(word.problem(text!("too many levels in"), expected));
    }
    path(word)
}

/// Parses the path, which must be the only positional argument.
fn only_path(arguments: &Arguments) -> Result<String, Problem> {
    arguments.at_most(1)?;
    path(arguments.required(0, text!("expected" => "a path"))?)
}

/// Parses `-v N`; -1 if it is absent.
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

/// Builds a workload's write. Keys are paths, and the znode may not exist yet.
pub(super) fn write(key: String, data: String, session: Option<Node>) -> engine::Command {
    let path = if key.starts_with('/') { key } else { format!("/{key}") };
    let ask = Ask::Set { path, data, version: -1, stat: false, creates: true };
    Command { client: session.map(|node| node.to_string()), ask }.into()
}

impl Command {
    /// The client's session in its initial state, before it has connected.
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

    fn method(&self) -> Option<&str> {
        if let Ask::Call(call) = &self.ask { Some(call.name()) } else { None }
    }

    fn label(&self) -> Label {
        if let Ask::Set { path, data, .. } | Ask::Create(Create { path, data: Some(data), .. }) =
            &self.ask
        {
            return Label::put(path.as_bytes(), data.as_bytes());
        }
        let verb = self.method().unwrap_or(self.verb());
        match self.key() {
            Some(path) => Label::of_key(verb, path.as_bytes()),
            None => Label::Other(verb.to_owned()),
        }
    }

    fn key(&self) -> Option<&str> {
        self.ask.path()
    }

    fn sets_lasting_value(&self) -> bool {
        let Ask::Create(create) = &self.ask else { return matches!(self.ask, Ask::Set { .. }) };
        let expires = create.is_ephemeral || create.is_container || create.ttl_ms > 0;
        create.data.is_some() && !create.is_sequential && !expires
    }

    fn is_conditional(&self) -> bool {
        matches!(self.ask, Ask::Set { version: 0.., .. })
    }

    fn watched_key(&self) -> Option<&str> {
        let has_flag = matches!(
            &self.ask,
            Ask::Get(look) | Ask::List(look) | Ask::ListAll(look) | Ask::Stat(look) | Ask::Config(look)
                if look.watch
        );
        self.ask.path().filter(|_| has_flag || matches!(self.ask, Ask::AddWatch { .. }))
    }

    fn subscription(&self) -> Option<Subscription> {
        matches!(self.ask, Ask::Connect(_))
            .then(|| Subscription::Session(self.own_session().into()))
    }

    fn session(&self) -> Option<engine::Session> {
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
        if let Ask::Call(call) = &self.ask { super::client::socket::operation(call) } else { None }
    }

    fn keeps_alive(&self) -> Option<i64> {
        None
    }

    fn joining(&self) -> Option<Node> {
        if let Ask::Reconfig(reconfig) = &self.ask { reconfig.last_joining() } else { None }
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

    fn is_query(&self) -> bool {
        if let Ask::Get(look)
        | Ask::List(look)
        | Ask::ListAll(look)
        | Ask::Stat(look)
        | Ask::Config(look) = &self.ask
        {
            return !look.watch;
        }
        let changes_session = matches!(
            self.ask,
            Ask::AddAuth { .. }
                | Ask::AddWatch { .. }
                | Ask::RemoveWatches(_)
                | Ask::Connect(_)
                | Ask::Vanish
        );
        self.is_read() && !changes_session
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

    /// Whether another client could see the command's effect.
    pub fn is_write(&self) -> bool {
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

    /// The path that the command applies to.
    pub fn path(&self) -> Option<&str> {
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

    /// The first word of the command.
    pub fn verb(&self) -> &'static str {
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
