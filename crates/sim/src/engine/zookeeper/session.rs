//! A client's session, as the client knows it: what it has to say when it comes back.
//!
//! To the world a session is a watch that goes on at the next connection: the server tells on it when it is there, what
//! happened to the nodes that the client watches, and when it is over.

use std::fmt;
use std::sync::Arc;

use ::zookeeper::server::{EventKind, WatchEvent};
use phrase::{say, text};
use serde::Serialize;

use super::socket::Frame;
use crate::client::digest;
use crate::engine::{self, Change, Heard, Subscription, Telling};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::word::{Word, Words, quoted};
use crate::scenario::{MILLISECOND_NS, print_time, small};

/// The timeout that a client asks for when nobody says another one.
const TIMEOUT_MS: i32 = 10_000;
/// The longest one that can be asked for.
const TIMEOUT_MS_MAX: i32 = 3_600_000;

/// See the module's head.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Session {
    /// The client's name, if it is not the only one of its console or load.
    pub client: Option<String>,
    /// The timeout that the client asks for.
    pub timeout_ms: i32,
    /// Its number; 0 before a server gave it one.
    pub id: i64,
    /// What the client watches, to be said again after a break.
    pub watched: Vec<Watched>,
    /// Scheme and credentials of the client, to be sent again after a break too.
    pub auth: Vec<(String, String)>,
    /// The number of its last request. In an ensemble numbers go on at the next server, which knows a request by it.
    pub last_xid: i32,
}

/// A path that a client watches.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Watched {
    /// For what.
    pub kind: WatchedKind,
    /// The path.
    pub path: String,
}

/// For what a path is watched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum WatchedKind {
    /// The node's data and its end, once.
    Data,
    /// Its creation, once.
    Exist,
    /// Its children, once.
    Child,
    /// All of these, until it is removed.
    Persistent,
    /// The same for everything below.
    Recursive,
}

impl WatchedKind {
    const NAMES: [(&str, WatchedKind); 5] = [
        ("data", WatchedKind::Data),
        ("exist", WatchedKind::Exist),
        ("child", WatchedKind::Child),
        ("persistent", WatchedKind::Persistent),
        ("recursive", WatchedKind::Recursive),
    ];

    fn name(self) -> &'static str {
        Self::NAMES.iter().find(|(_, kind)| *kind == self).map_or("", |(name, _)| name)
    }

    /// What its client is told when it removes it.
    fn removed(self) -> EventKind {
        match self {
            WatchedKind::Data | WatchedKind::Exist => EventKind::DataWatchRemoved,
            WatchedKind::Child => EventKind::ChildWatchRemoved,
            WatchedKind::Persistent | WatchedKind::Recursive => EventKind::PersistentWatchRemoved,
        }
    }

    /// The command that sets it.
    fn command(self) -> &'static str {
        match self {
            WatchedKind::Data => "get -w",
            WatchedKind::Exist => "stat -w",
            WatchedKind::Child => "ls -w",
            WatchedKind::Persistent => "addWatch -m PERSISTENT",
            WatchedKind::Recursive => "addWatch",
        }
    }

    /// Whether an event uses it up.
    fn ends_with(self, event: EventKind) -> bool {
        match self {
            WatchedKind::Data => matches!(event, EventKind::DataChanged | EventKind::Deleted),
            WatchedKind::Exist => event != EventKind::ChildrenChanged,
            WatchedKind::Child => matches!(event, EventKind::ChildrenChanged | EventKind::Deleted),
            WatchedKind::Persistent | WatchedKind::Recursive => false,
        }
    }
}

impl Default for Session {
    fn default() -> Session {
        Session {
            client: None,
            timeout_ms: TIMEOUT_MS,
            id: 0,
            watched: Vec::new(),
            auth: Vec::new(),
            last_xid: 0,
        }
    }
}

impl Session {
    /// Reads the options of `connect`. Those after the timeout are what a stored run needs of a client.
    pub(super) fn parse(words: &mut Words) -> Result<Session, Problem> {
        let arguments =
            Arguments::read(words, &[], &["-t", "--session", "--watched", "--auth", "--xid"])?;
        arguments.at_most(0)?;
        let timeout_ms = arguments.value("-t").map_or(Ok(TIMEOUT_MS), timeout_ms)?;
        let id = |word: &Word| word.number(text!("a session ID")).map(u64::cast_signed);
        let id = arguments.value("--session").map_or(Ok(0), id)?;
        let watched = arguments.values("--watched").map(watched).collect::<Result<_, _>>()?;
        let auth = arguments.values("--auth").map(auth).collect::<Result<_, _>>()?;
        let xid = |word: &Word| {
            word.number_in(0, i32::MAX.unsigned_abs().into(), text!("expected" => "an xid"))
        };
        let last_xid = small(arguments.value("--xid").map_or(Ok(0), xid)?).cast_signed();
        Ok(Session { client: None, timeout_ms, id, watched, auth, last_xid })
    }

    pub(super) fn print_options(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.timeout_ms != TIMEOUT_MS {
            write!(f, " -t {}", print_time(nanoseconds(self.timeout_ms)))?;
        }
        if self.id != 0 {
            write!(f, " --session {:#x}", self.id)?;
        }
        if self.last_xid != 0 {
            write!(f, " --xid {}", self.last_xid)?;
        }
        self.watched.iter().try_for_each(|Watched { kind, path }| {
            write!(f, " --watched {}", quoted(&format!("{}:{path}", kind.name())))
        })?;
        self.auth.iter().try_for_each(|(scheme, credentials)| {
            write!(f, " --auth {}", quoted(&format!("{scheme}:{credentials}")))
        })
    }

    fn forget(&mut self, is_over: impl Fn(&Watched) -> bool) {
        self.watched.retain(|one| !is_over(one));
    }

    /// Takes over what the client learns of its session; says whether that changes what it says at its next connection.
    pub(super) fn take(&mut self, told: &Told) -> bool {
        match told {
            Told::Connected { session: id, .. } => self.id = *id,
            Told::Watching(watched) if !self.watched.contains(watched) => {
                self.watched.push(watched.clone());
            }
            Told::NotWatching { path, .. } => self.forget(|one| one.path == *path),
            Told::Event(event) => {
                self.forget(|one| one.path == event.path && one.kind.ends_with(event.kind));
            }
            Told::Known { scheme, credentials } => {
                self.auth.push((scheme.clone(), credentials.clone()));
            }
            Told::Asked { xid } => self.last_xid = *xid,
            Told::Watching(_)
            | Told::Expired { .. }
            | Told::Closed
            | Told::Frame(_)
            | Told::Pong => {
                return false;
            }
        }
        true
    }

    /// What the client's library reports when its watches on a path are removed.
    pub(super) fn removed(&self, path: &str) -> Vec<EventKind> {
        let own = self.watched.iter().filter(|one| one.path == path);
        let mut kinds: Vec<EventKind> = own.map(|one| one.kind.removed()).collect();
        ordered::sort_by_key(&mut kinds, |kind| kind.name());
        kinds.dedup();
        kinds
    }

    /// The watch that an event belongs to.
    fn watch_of(&self, event: &WatchEvent) -> Option<&Watched> {
        let is_below = |above: &str| {
            let rest = event.path.strip_prefix(above.trim_end_matches('/'));
            rest.is_some_and(|rest| rest.starts_with('/'))
        };
        let stays = |kind| matches!(kind, WatchedKind::Persistent | WatchedKind::Recursive);
        self.watched.iter().find(|Watched { kind, path }| {
            *path == event.path && (kind.ends_with(event.kind) || stays(*kind))
                || *kind == WatchedKind::Recursive && is_below(path)
        })
    }

    /// A command of this client.
    fn own_command(&self, command: &str) -> String {
        let client = self.client.iter().map(|client| format!("as {} ", quoted(client)));
        client.chain([command.to_owned()]).collect()
    }
}

pub(super) fn nanoseconds(ms: i32) -> u64 {
    u64::from(ms.unsigned_abs()) * MILLISECOND_NS
}

fn timeout_ms(word: &Word) -> Result<i32, Problem> {
    let ms = word.time()? / MILLISECOND_NS;
    let ms = i32::try_from(ms).ok().filter(|ms| (1..=TIMEOUT_MS_MAX).contains(ms));
    ms.ok_or_else(|| word.problem(text!("invalid session timeout"), text!("1ms to 1h")))
}

fn watched(word: &Word) -> Result<Watched, Problem> {
    let parts = word.text.split_once(':');
    let found = parts.and_then(|(name, path)| {
        let (_, kind) = WatchedKind::NAMES.iter().find(|(known, _)| *known == name)?;
        Some(Watched { kind: *kind, path: path.to_owned() })
    });
    found.ok_or_else(|| word.problem(text!("invalid watch"), text!("a watch such as `data:/path`")))
}

fn auth(word: &Word) -> Result<(String, String), Problem> {
    let parts =
        word.text.split_once(':').map(|(scheme, rest)| (scheme.to_owned(), rest.to_owned()));
    parts.ok_or_else(|| {
        word.problem(text!("problem" => "invalid credentials:"), "`digest:user:password`")
    })
}

/// The line that begins it.
impl fmt::Display for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(client) = &self.client {
            write!(f, "as {} ", quoted(client))?;
        }
        f.write_str("connect")?;
        self.print_options(f)
    }
}

impl From<Session> for engine::Watch {
    fn from(session: Session) -> engine::Watch {
        engine::Watch::Zookeeper(Arc::new(session))
    }
}

impl Subscription for Arc<Session> {
    fn first_revision(&self) -> i64 {
        0
    }

    fn starting_at(&self, _: i64) -> engine::Watch {
        engine::Watch::Zookeeper(self.clone())
    }

    fn is_session(&self) -> bool {
        true
    }

    fn timeout_ns(&self) -> u64 {
        nanoseconds(self.timeout_ms)
    }

    fn client_name(&self) -> Option<&str> {
        self.client.as_deref()
    }

    fn is_of_client(&self, other: &engine::Watch) -> bool {
        self.client == other.zookeeper().client
    }

    fn after(&self, answer: &engine::WatchAnswer) -> Option<engine::Watch> {
        let mut session = (**self).clone();
        session.take(answer.zookeeper()).then(|| session.into())
    }

    fn typed(&self) -> String {
        let (client, timeout_ms) = (self.client.clone(), self.timeout_ms);
        Session { client, timeout_ms, ..Session::default() }.to_string()
    }

    fn typed_for(&self, answer: &engine::WatchAnswer) -> String {
        match answer.zookeeper() {
            Told::Event(event) => self.watch_of(event).map_or_else(
                || self.typed(),
                |Watched { kind, path }| {
                    self.own_command(&format!("{} {}", kind.command(), quoted(path)))
                },
            ),
            Told::NotWatching { path, .. } => {
                self.own_command(&format!("removewatches {}", quoted(path)))
            }
            Told::Connected { .. }
            | Told::Watching(_)
            | Told::Known { .. }
            | Told::Expired { .. }
            | Told::Closed
            | Told::Frame(_)
            | Told::Pong
            | Told::Asked { .. } => self.typed(),
        }
    }
}

/// What a client is told in its session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Told {
    /// The session is there.
    Connected {
        /// Its number.
        session: i64,
        /// After which it ends if nobody hears of the client.
        timeout_ms: i32,
    },
    /// The client's own library notes what it watches.
    Watching(Watched),
    /// The same of a path that it watches no more.
    NotWatching {
        /// The path.
        path: String,
        /// What the library reports of it. It follows from what the client watched, and is no part of the trace.
        #[serde(skip)]
        removed: Vec<EventKind>,
    },
    /// The same of whom the server takes it for.
    Known {
        /// `digest`.
        scheme: String,
        /// `user:password`.
        credentials: String,
    },
    /// Something that it watches has happened.
    Event(WatchEvent),
    /// The server knows no such session any more.
    Expired {
        /// Its number.
        session: i64,
    },
    /// The client has ended it.
    Closed,
    /// Anything, to a program that has a library of its own.
    Frame(Box<Frame>),
    /// The answer to a ping.
    Pong,
    /// The client's own library notes the number of its last request.
    Asked {
        /// The number.
        xid: i32,
    },
}

impl Telling for Told {
    fn heard(&self) -> Heard {
        let reason = match self {
            Told::Expired { session } => say!("session {session:#x} has expired"),
            Told::Closed => say!("closed by the client"),
            Told::Connected { .. } => return Heard::Changes { is_first: true, up_to: None },
            Told::Watching(_)
            | Told::NotWatching { .. }
            | Told::Known { .. }
            | Told::Event(_)
            | Told::Frame(_)
            | Told::Pong
            | Told::Asked { .. } => {
                return Heard::Changes { is_first: false, up_to: None };
            }
        };
        Heard::Ended { reason, compacted: None }
    }

    fn print(&self) -> Result<String, String> {
        let state = |state| format!("WatchedEvent state:{state} type:None path:null");
        Ok(match self {
            Told::Connected { .. } => state("SyncConnected"),
            Told::Event(event) => event.print(),
            Told::Expired { .. } => return Err(state("Expired")),
            Told::Frame(frame) => return frame.print(),
            Told::Closed => return Err(state("Closed")),
            Told::NotWatching { .. } => {
                let events: Vec<String> = self.events().iter().map(|event| event.print()).collect();
                events.join("\n")
            }
            Told::Watching(_) | Told::Known { .. } | Told::Pong | Told::Asked { .. } => {
                String::new()
            }
        })
    }

    fn request(&self) -> Option<String> {
        if let Told::Frame(frame) = self { frame.request() } else { None }
    }

    fn ended_operation(&self) -> Option<(engine::RequestKind, bool)> {
        if let Told::Frame(frame) = self { frame.ended_operation() } else { None }
    }

    fn timeout_ns(&self) -> Option<u64> {
        let Told::Connected { timeout_ms, .. } = self else { return None };
        Some(nanoseconds(*timeout_ms))
    }

    fn events(&self) -> Vec<engine::WatchEvent> {
        match self {
            Told::Event(event) => vec![engine::WatchEvent::Zookeeper(event.clone())],
            Told::NotWatching { path, removed } => {
                let event = |kind: &EventKind| WatchEvent { kind: *kind, path: path.clone() };
                removed.iter().map(event).map(engine::WatchEvent::Zookeeper).collect()
            }
            Told::Connected { .. }
            | Told::Watching(_)
            | Told::Known { .. }
            | Told::Expired { .. }
            | Told::Closed
            | Told::Pong
            | Told::Asked { .. } => Vec::new(),
            Told::Frame(frame) => frame.event().into_iter().collect(),
        }
    }
}

impl Change for WatchEvent {
    fn mark(&self) -> (i64, u64) {
        (0, digest(self.path.as_bytes(), Some(self.kind.name().as_bytes())))
    }

    fn print(&self) -> String {
        format!("WatchedEvent state:SyncConnected type:{} path:{}", self.kind.name(), self.path)
    }
}
