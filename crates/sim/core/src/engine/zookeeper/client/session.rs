//! The client's side of a session: the state that it sends again when it reconnects.
//!
//! Each connection of a session has a stream. On that stream, the server reports when the session is established, the
//! client's watch events, and the end of the session.

use std::fmt;
use std::sync::Arc;

use ::zookeeper::server::{EventKind, WatchEvent};
use phrase::{Phrase, say, text};
use serde::Serialize;

use super::socket::Frame;
use crate::base::{MILLISECOND_NS, RequestKind, print_time};
use crate::engine::{self, Change, SessionState, StreamResponse, digest};
use crate::scenario::arguments::Arguments;
use crate::scenario::error::Problem;
use crate::scenario::small;
use crate::scenario::word::{Word, Words, quoted};
use crate::view::Label;

/// The default session timeout.
const TIMEOUT_MS: i32 = 10_000;
/// The maximum session timeout that a client can request.
const TIMEOUT_MS_MAX: i32 = 3_600_000;

/// The session state that a client keeps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Session {
    /// The client's name, if its console or workload has several clients.
    pub client: Option<String>,
    /// The timeout that the client asks for.
    pub timeout_ms: i32,
    /// The session ID; 0 until a server assigns one.
    pub id: i64,
    /// The client's watches, which it sets again on reconnect.
    pub watched: Vec<Watched>,
    /// The client's auth schemes and credentials, which it sends again on reconnect.
    pub auth: Vec<(String, String)>,
    /// The xid of the last request. In an ensemble, xids identify requests and continue at the next server.
    pub last_xid: i32,
}

/// A path that a client watches.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Watched {
    /// The watch type.
    pub kind: WatchedKind,
    /// The znode's path.
    pub path: String,
}

/// The type of a watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum WatchedKind {
    /// A one-time watch for a data change or deletion.
    Data,
    /// A one-time watch for the znode's creation.
    Exist,
    /// A one-time watch for changes to the children.
    Child,
    /// A watch for all of these events, until it is removed.
    Persistent,
    /// A persistent watch that also covers all descendants.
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

    /// The event that the client receives when it removes the watch.
    fn removed(self) -> EventKind {
        match self {
            WatchedKind::Data | WatchedKind::Exist => EventKind::DataWatchRemoved,
            WatchedKind::Child => EventKind::ChildWatchRemoved,
            WatchedKind::Persistent | WatchedKind::Recursive => EventKind::PersistentWatchRemoved,
        }
    }

    /// The command that sets the watch.
    fn command(self) -> &'static str {
        match self {
            WatchedKind::Data => "get -w",
            WatchedKind::Exist => "stat -w",
            WatchedKind::Child => "ls -w",
            WatchedKind::Persistent => "addWatch -m PERSISTENT",
            WatchedKind::Recursive => "addWatch",
        }
    }

    /// Whether an event consumes the watch.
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
    /// Parses the options of `connect`. The options after the timeout restore a client's state in a saved run.
    pub(in crate::engine::zookeeper) fn parse(words: &mut Words) -> Result<Session, Problem> {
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

    pub(in crate::engine::zookeeper) fn print_options(
        &self,
        f: &mut fmt::Formatter<'_>,
    ) -> fmt::Result {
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

    /// Updates the session from a message. Returns whether that changes what the client sends on reconnect.
    pub(in crate::engine::zookeeper) fn take(&mut self, update: &SessionMessage) -> bool {
        match update {
            SessionMessage::Connected { session: id, .. } => self.id = *id,
            SessionMessage::Watching(watched) if !self.watched.contains(watched) => {
                self.watched.push(watched.clone());
            }
            SessionMessage::NotWatching { path, .. } => self.forget(|one| one.path == *path),
            SessionMessage::Event(event) => {
                self.forget(|one| one.path == event.path && one.kind.ends_with(event.kind));
            }
            SessionMessage::Known { scheme, credentials } => {
                self.auth.push((scheme.clone(), credentials.clone()));
            }
            SessionMessage::Asked { xid } => self.last_xid = *xid,
            SessionMessage::Watching(_)
            | SessionMessage::Expired { .. }
            | SessionMessage::Closed
            | SessionMessage::Frame(_)
            | SessionMessage::Pong => {
                return false;
            }
        }
        true
    }

    /// What the client's library reports when its watches on a path are removed.
    pub(in crate::engine::zookeeper) fn removed(&self, path: &str) -> Vec<EventKind> {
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

/// Converts milliseconds to nanoseconds.
pub fn nanoseconds(ms: i32) -> u64 {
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

/// Formats the `connect` line that opens the session.
impl fmt::Display for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(client) = &self.client {
            write!(f, "as {} ", quoted(client))?;
        }
        f.write_str("connect")?;
        self.print_options(f)
    }
}

impl From<Session> for engine::Session {
    fn from(session: Session) -> engine::Session {
        engine::Session::Zookeeper(Arc::new(session))
    }
}

impl SessionState for Arc<Session> {
    fn timeout_ns(&self) -> u64 {
        nanoseconds(self.timeout_ms)
    }

    fn accepted_timeout_ns(&self, answer: &engine::WatchAnswer) -> Option<u64> {
        let SessionMessage::Connected { timeout_ms, .. } = answer.zookeeper() else { return None };
        Some(nanoseconds(*timeout_ms))
    }

    fn client_name(&self) -> Option<&str> {
        self.client.as_deref()
    }

    fn after(&self, answer: &engine::WatchAnswer) -> Option<engine::Session> {
        let mut session = (**self).clone();
        session.take(answer.zookeeper()).then(|| session.into())
    }

    fn typed(&self) -> String {
        let (client, timeout_ms) = (self.client.clone(), self.timeout_ms);
        Session { client, timeout_ms, ..Session::default() }.to_string()
    }

    fn watched_key(&self, answer: &engine::WatchAnswer) -> Option<&str> {
        let SessionMessage::Event(event) = answer.zookeeper() else { return None };
        Some(&self.watch_of(event)?.path)
    }

    fn typed_for(&self, answer: &engine::WatchAnswer) -> String {
        match answer.zookeeper() {
            SessionMessage::Event(event) => self.watch_of(event).map_or_else(
                || self.typed(),
                |Watched { kind, path }| {
                    self.own_command(&format!("{} {}", kind.command(), quoted(path)))
                },
            ),
            SessionMessage::NotWatching { path, .. } => {
                self.own_command(&format!("removewatches {}", quoted(path)))
            }
            SessionMessage::Connected { .. }
            | SessionMessage::Watching(_)
            | SessionMessage::Known { .. }
            | SessionMessage::Expired { .. }
            | SessionMessage::Closed
            | SessionMessage::Frame(_)
            | SessionMessage::Pong
            | SessionMessage::Asked { .. } => self.typed(),
        }
    }
}

/// A message that a client receives on its session stream.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum SessionMessage {
    /// The session is established.
    Connected {
        /// The session ID.
        session: i64,
        /// The negotiated session timeout.
        timeout_ms: i32,
    },
    /// The client library records a new watch.
    Watching(Watched),
    /// The client library drops its watches on a path.
    NotWatching {
        /// The znode's path.
        path: String,
        /// The events that the library reports. They follow from the client's watches, and are not part of the trace.
        #[serde(skip)]
        removed: Vec<EventKind>,
    },
    /// The client library records credentials that it has sent.
    Known {
        /// `digest`.
        scheme: String,
        /// `user:password`.
        credentials: String,
    },
    /// A watch has fired.
    Event(WatchEvent),
    /// The session has expired.
    Expired {
        /// The session ID.
        session: i64,
    },
    /// The client has closed the session.
    Closed,
    /// A raw frame for an external client, which has its own library.
    Frame(Box<Frame>),
    /// The answer to a ping.
    Pong,
    /// The client library records the xid of its last request.
    Asked {
        /// The last xid used.
        xid: i32,
    },
}

impl StreamResponse for SessionMessage {
    fn end_reason(&self) -> Option<Phrase> {
        if let SessionMessage::Expired { session } = self {
            return Some(say!("session {session:#x} has expired"));
        }
        (*self == SessionMessage::Closed).then(|| say!("closed by the client"))
    }

    fn print(&self) -> Result<String, String> {
        let state = |state| format!("WatchedEvent state:{state} type:None path:null");
        Ok(match self {
            SessionMessage::Connected { .. } => state("SyncConnected"),
            SessionMessage::Event(event) => event.print(),
            SessionMessage::Expired { .. } => return Err(state("Expired")),
            SessionMessage::Frame(frame) => return frame.print(),
            SessionMessage::Closed => return Err(state("Closed")),
            SessionMessage::NotWatching { .. } => {
                let events: Vec<String> = self.events().iter().map(|event| event.print()).collect();
                events.join("\n")
            }
            SessionMessage::Watching(_)
            | SessionMessage::Known { .. }
            | SessionMessage::Pong
            | SessionMessage::Asked { .. } => String::new(),
        })
    }

    fn request(&self) -> Option<String> {
        if let SessionMessage::Frame(frame) = self { frame.request() } else { None }
    }

    fn ended_operation(&self) -> Option<(RequestKind, bool)> {
        if let SessionMessage::Frame(frame) = self { frame.ended_operation() } else { None }
    }

    fn events(&self) -> Vec<engine::WatchEvent> {
        match self {
            SessionMessage::Event(event) => vec![engine::WatchEvent::Zookeeper(event.clone())],
            SessionMessage::NotWatching { path, removed } => {
                let event = |kind: &EventKind| WatchEvent { kind: *kind, path: path.clone() };
                removed.iter().map(event).map(engine::WatchEvent::Zookeeper).collect()
            }
            SessionMessage::Connected { .. }
            | SessionMessage::Watching(_)
            | SessionMessage::Known { .. }
            | SessionMessage::Expired { .. }
            | SessionMessage::Closed
            | SessionMessage::Pong
            | SessionMessage::Asked { .. } => Vec::new(),
            SessionMessage::Frame(frame) => frame.event().into_iter().collect(),
        }
    }
}

impl Change for WatchEvent {
    fn mark(&self) -> (i64, u64) {
        (0, digest(self.path.as_bytes(), Some(self.kind.name().as_bytes())))
    }

    fn summary(&self) -> String {
        Label::of_key(self.kind.name(), self.path.as_bytes()).to_string()
    }

    fn print(&self) -> String {
        format!("WatchedEvent state:SyncConnected type:{} path:{}", self.kind.name(), self.path)
    }
}
