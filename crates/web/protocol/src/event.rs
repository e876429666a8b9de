//! The events that the simulation worker sends to the page.

use phrase::Phrase;
use serde::{Deserialize, Serialize};
use sim_view::Node;

use crate::{
    Answer, Caption, ConsoleAnswer, Entry, Refusal, RequestId, RunId, RunKind, SessionId,
    StorageStatus, StoredSession, Timeline, Unsaved,
};

/// A message from the worker to the UI.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// The worker is ready for commands.
    Ready {
        /// The package's version.
        version: String,
    },
    /// The next session's engine. Sent before any other event of that session.
    Engine {
        /// The ID that commands for this session must name.
        run: RunId,
        /// What the run is.
        kind: RunKind,
        /// As a scenario names it: `etcd`.
        name: String,
        /// Whether the servers form a ZooKeeper ensemble.
        is_ensemble: bool,
        /// The simulated release, if the engine has several.
        version: Option<String>,
        /// The syntax of the available commands.
        verbs: Vec<Usage>,
        /// The same for the programs of the terminal.
        programs: Vec<Usage>,
    },
    /// The run's kind from now on.
    Kind(RunKind),
    /// The simulated release from now on, because the open branch has other settings.
    Version(Option<String>),
    /// A warning that the open run differs from what was written, shared or saved.
    Notice(Phrase),
    /// The user's first change has saved the open run as a copy. This stored session was the user's cluster before.
    Copied(Option<SessionId>),
    /// A session has opened. Its frames follow.
    Opened(Opening),
    /// The answer to [`crate::Command::Leave`]. No run is open until the next [`Event::Opened`].
    Left,
    /// The tab's stored session from now on, for [`crate::Command::Tab`] after a reload.
    Home(u32),
    /// That session's name, which may be empty. Sent after it opens, and when it is renamed.
    Named(Entry),
    /// All stored sessions, after another tab may have changed them.
    Listed(Vec<StoredSession>),
    /// The answer to a command.
    Reply {
        /// The command's ID.
        id: RequestId,
        /// The command's result.
        result: Result<Answer, Refusal>,
    },
    /// The timeline's data. Sent when it changes.
    Timeline(Timeline),
    /// The console transcript up to the current event, oldest first. Sent when it changes, and before the reply to a
    /// console line.
    Console(Vec<ConsoleLine>),
    /// The storage status. Sent when it changes, and about once a second while the session grows.
    Storage(StorageStatus),
    /// The user's work that a reload would end. Sent when it changes, and before a change is shown.
    Unsaved(Unsaved),
    /// The browser has refused the worker more memory. The worker will not recover.
    OutOfMemory,
    /// The worker panicked and will not recover.
    Panicked {
        /// The panic message.
        message: Phrase,
        /// A link that reproduces the panic, if one could be created.
        link: Option<String>,
    },
}

/// A scenario command's syntax, for completion. The UI does not include the scenario parser.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// The command's first word.
    pub name: String,
    /// Its grammar, on one line.
    pub usage: String,
}

/// A description of servers booted from data directories.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Booted {
    /// Identifies the servers, and states what had to be assumed.
    pub said: Phrase,
    /// Whether they are too few for a quorum of their cluster.
    pub is_short: bool,
}

/// How the current session was opened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Opening {
    /// At its beginning. Its [`RunKind`] says what it is.
    New,
    /// From IndexedDB.
    Recovered(Recovery),
    /// The user's cluster, as it was left.
    Resumed,
    /// The run of a link or a scenario, as it was left. No other run has been open since.
    Continued,
    /// A run with unsaved changes, as it was left.
    Changed {
        /// Whether the link in the address has opened it.
        is_linked: bool,
    },
    /// From a link, in memory, paused at the link's point in time.
    Link {
        /// Whether the fingerprint differs from the sender's, which means that another simulator version created the
        /// link.
        differs: bool,
        /// What its sender added.
        caption: Caption,
    },
    /// From a file, in memory.
    File(Recovery),
    /// From data directories, in memory and paused.
    Directories(Booted),
    /// The link in the URL is invalid. Another [`Opening`] follows.
    LinkRefused {
        /// The error and its position.
        message: Phrase,
    },
    /// No session is open because the saved cluster failed to open; [`StorageStatus`] has the reason. The user chooses among
    /// [`crate::Command::ContinueInMemory`], [`crate::Command::TakeOver`] and [`crate::Request::Begin`].
    Waiting,
}

impl Opening {
    /// Whether it is about the user's own cluster.
    pub fn is_own(&self, kind: RunKind) -> bool {
        matches!(self, Self::Recovered(_) | Self::Resumed | Self::Waiting)
            || *self == Self::New && kind == RunKind::Own
    }
}

/// How a stored run has come back.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reopening {
    /// Every server boots from its own disk, after the last action.
    #[default]
    Restarted,
    /// It has later steps, so it was replayed. It is paused where the user left it.
    Replayed,
    /// That replay was not possible or was cancelled, so the servers boot before the later steps.
    RestartedEarly,
}

/// A summary of a stored session at the time it was opened.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recovery {
    /// How it has come back.
    pub reopening: Reopening,
    /// Servers that boot.
    pub servers: u32,
    /// The virtual time of the last write batch, in nanoseconds.
    pub now_ns: u64,
    /// A description of each damaged item: its object store, its key, and the server affected.
    pub damaged: Vec<Phrase>,
    /// Whether the recorded actions were complete; without them there is no link.
    pub actions_complete: bool,
    /// Whether an earlier release stored the session in another format. Servers and disks are restored, but loads,
    /// watches, faults and clocks are not.
    pub is_taken_over: bool,
    /// Whether the run's own faults or settings can make the reload lose an acknowledged write.
    pub may_lose_writes: bool,
}

/// A line that was typed into the console. Sessions are stored with these: see `worker::journal`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsoleLine {
    /// The command's ID.
    pub id: RequestId,
    /// The server selected at the prompt.
    pub at: Option<Node>,
    /// As typed.
    pub line: String,
    /// The virtual time at which the line was executed, in nanoseconds.
    pub at_ns: u64,
    /// `None` while the cluster has not answered.
    pub answer: Option<ConsoleAnswer>,
}
