//! The results of commands.

use phrase::{Phrase, Say, say};
use serde::{Deserialize, Serialize};
use sim_view::timeline::{Mark, RequestRow};
use sim_view::{Node, Trail, View};
use thiserror::Error;

use crate::{RequestId, StorageStatus, StoredSession};

/// The result of a successful command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// Success, without data.
    Done,
    /// The response to a console line.
    Console(ConsoleAnswer),
    /// The command lines of a paste that have run, and how many after them have not.
    Pasted(Vec<String>, usize),
    /// `#s1=…`
    Link(String),
    /// The links that Share offers.
    Shared {
        /// The link without what its sender has taken out of the run.
        link: String,
        /// The link with the steps that are left out and the commands that are commented out, if there are any.
        with_original: Option<String>,
        /// Whether they have the requests of real clients, so that the user must agree before they are shown or copied.
        needs_consent: bool,
    },
    /// The number of actions received from the followed cluster, and the commands to send to it.
    Followed(usize, Vec<(RequestId, String)>),
    /// A summary of the session.
    State(Box<SessionState>),
    /// The trace of the console's last request.
    Trail(Option<Box<Trail>>),
    /// 16 hexadecimal digits, as the command line prints it.
    Fingerprint(String),
    /// The content of a file.
    File(Vec<u8>),
    /// Each file's path, length and bytes. Trailing zeros are omitted from the bytes.
    Disk(Vec<(String, u64, Vec<u8>)>),
    /// A story's note, counted from 1. A challenge has one, and a run without a story has none.
    Note(Option<u32>),
    /// A view of another run.
    View(Box<View>),
    /// The run's timeline markers, oldest first.
    Marks(Vec<Mark>),
    /// The latest matching requests of external clients, newest first, and the number of all matches.
    Requests(Vec<RequestRow>, usize),
    /// All steps of the run, and their consequences.
    Steps(Vec<sim_view::RunRow>),
    /// The run as a scenario.
    Text(String),
    /// All stored sessions, most recently used first.
    Sessions(Vec<StoredSession>),
}

/// The response to a console line.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsoleAnswer {
    /// Whether the command succeeded.
    pub ok: bool,
    /// As etcdctl would print it; may have several lines.
    pub output: Phrase,
    /// The error message, if not `ok`.
    pub error: Option<Phrase>,
    /// The server that received the request.
    pub node: Option<Node>,
    /// Virtual time from the line to its answer, nanoseconds.
    pub took_ns: u64,
}

/// The result of `window.quorarium.state()`. Its field names, and those of [`NodeState`], are the keys in JavaScript.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionState {
    /// The event number.
    pub event: u64,
    /// Virtual time, nanoseconds.
    pub virtual_ns: u64,
    /// Whether the run is playing.
    pub playing: bool,
    /// The running leader with the highest term, if any.
    pub leader: Option<String>,
    /// In name order.
    pub nodes: Vec<NodeState>,
}

/// One server of [`SessionState`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeState {
    /// `n1`.
    pub name: String,
    /// `leader`, `follower`, `candidate`, `pre-candidate`, `down`.
    pub role: String,
    /// Raft term.
    pub term: u64,
    /// Raft commit index.
    pub commit: u64,
    /// Raft applied index.
    pub applied: u64,
    /// Whether the process runs.
    pub up: bool,
    /// The exit message, if the server exited with an error.
    pub fatal: Option<String>,
}

/// Why a command was rejected. The session is unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Error, Say, Serialize, Deserialize)]
pub enum Refusal {
    /// A scenario syntax error.
    #[say("line {line}, column {column}: {message}")]
    Syntax {
        /// From 1.
        line: u32,
        /// From 1.
        column: u32,
        /// What was expected.
        message: Phrase,
    },
    /// A link that cannot be decoded.
    #[say("{message}")]
    Link {
        /// The error message.
        message: Phrase,
    },
    /// A valid command that is not possible in the current state.
    #[say("{message}")]
    NotPossible {
        /// The error message.
        message: Phrase,
    },
    /// The command was for a run that is no longer open.
    #[say("Another cluster was opening, so the command did not run.")]
    Stale,
    /// The command came during a long replay.
    #[say("A replay was in progress, so the command did not run.")]
    Replaying,
    /// An IndexedDB error.
    #[say("{message}")]
    Storage {
        /// The error message.
        message: Phrase,
    },
}

impl From<Phrase> for Refusal {
    fn from(message: Phrase) -> Refusal {
        Refusal::NotPossible { message }
    }
}

impl From<StorageStatus> for Refusal {
    fn from(status: StorageStatus) -> Refusal {
        Refusal::Storage { message: status.say() }
    }
}

impl Refusal {
    /// Formats the error for display below its console line.
    pub fn in_console(&self) -> Phrase {
        match self {
            Refusal::Syntax { line: 1, column: 1, message } => message.clone(),
            Refusal::Syntax { line: 1, column, message } => say!("column {column}: {message}"),
            Refusal::Syntax { .. }
            | Refusal::Link { .. }
            | Refusal::NotPossible { .. }
            | Refusal::Stale
            | Refusal::Replaying
            | Refusal::Storage { .. } => self.say(),
        }
    }
}
