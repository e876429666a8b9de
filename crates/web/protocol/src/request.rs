//! The commands that get a reply. Each names its [`Answer`](crate::Answer), unless that is `Done`.

use serde::{Deserialize, Serialize};
use sim_view::timeline::BranchId;
use sim_view::{Heading, Look, Node, NoteText, Task, TaskOptions};

use crate::{Caption, SessionId, Source};

/// What [`Command::Ask`](crate::Command::Ask) asks for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Executes a console line: a client command (`put greeting hello`) or a simulator command (`crash n1`). Answers
    /// `Console` once the cluster responds.
    Console {
        /// The server that a client command goes to when its line names none.
        at: Option<Node>,
        /// One line of the scenario language, without a time.
        line: String,
        /// Set by a script: a paused run goes on until the response arrives, and the transcript omits the line.
        drive: bool,
    },
    /// Executes several console lines as a script: each waits for the one before it, and a line that cannot be
    /// understood ends the script. Answers `Pasted`.
    Paste {
        /// As for [`Request::Console`].
        at: Option<Node>,
        /// The text, as it was pasted.
        text: String,
    },
    /// Executes a command for a button, and answers as soon as the action is recorded.
    Perform {
        /// One line of the scenario language, without a time: `crash n1`, `partition n1 | n2 n3`.
        line: String,
        /// The number of the action and the position of its stage that the user saw. A crash or a partition happens
        /// there, even if playback has gone on since.
        seen: Option<(u32, usize)>,
    },
    /// Carries out a task, stage by stage, and answers as soon as it is accepted or refused.
    Task(Task, TaskOptions),
    /// Edits the steps that the user saw in a branch. A change is answered when the run has replayed.
    EditSteps(BranchId, StepsAct),
    /// Sets the run's title and summary.
    Title(Heading),
    /// Applies an operation to a branch.
    Branch(BranchId, BranchAct),
    /// Replaces the attempt at the open challenge.
    Moves {
        /// All moves of the attempt, in the scenario language.
        lines: Vec<String>,
        /// Whether to play them without the injected bug.
        is_fixed: bool,
        /// Whether to animate the last move.
        is_animated: bool,
    },
    /// Changes the attempt at the open exercise.
    Exercise(ExerciseAct),
    /// Mirrors a cluster that runs in `quorarium lab --clients`. Answers `Followed`.
    Follow {
        /// The cluster's next actions, as a scenario. It is complete up to the time of its `end` line.
        piece: String,
        /// Whether this request starts following. If not, the run must already be following.
        begins: bool,
    },

    /// Pauses and runs this many events, at most [`RUN_EVENTS_MAX`].
    RunEvents(u32),
    /// Seeks backward or forward to an event, and pauses there.
    Seek(u64),
    /// Seeks to the next match for a time, `event 788`, `revision 12`, `index 40`, or text from an event.
    Find(String),

    /// Answers `Steps`, once their outcomes are known.
    Steps,
    /// Answers `Marks`.
    Marks,
    /// Answers `Requests`.
    Requests {
        /// Text that a request or its error must contain.
        text: String,
        /// Whether to list only the requests that failed, waited or lost their response.
        only_hit: bool,
    },
    /// Answers `Text`: the run as a scenario.
    Text,
    /// Answers `Text`: the sizes of all servers through the run, as CSV.
    Metrics,
    /// Answers `State`.
    State,
    /// Answers `Trail`.
    Trail,
    /// Answers `Fingerprint`.
    Fingerprint,
    /// Answers `Disk`: the current contents of a server's disk.
    Disk(Node),
    /// Answers `File`: a server's files as a `.tar.gz` archive, with this modification time in Unix seconds.
    Archive(Node, u64),
    /// Answers `Note`: the note of the open story that a line of its scenario belongs to. Lines count from 1.
    NoteAtLine(u32),
    /// Answers `View`: Storage at a note of the story with this scenario, which is not opened. Notes count from 1.
    StoryNote(String, u32),

    /// Answers `Link`, to the current point in this run.
    Link,
    /// Answers `Shared`: the links that also have this [screen](Caption::screen).
    Share(String),
    /// Answers `Shared`: the link to the recovery in the crash test's selected cell, with this screen.
    Recovery(String),
    /// Answers `Link`: an existing link with a caption.
    Caption(String, Caption),
    /// Answers `Text`: the scenario that a link carries.
    LinkText(String),

    /// Opens a run in memory, leaving the stored session untouched.
    Open(Source),
    /// Closes such a run, and reopens the stored session.
    Return,
    /// Starts a new session, playing, from the name of a preset, a whole `cluster` line, or else the default cluster.
    Begin(Option<String>),
    /// Deletes the current session and starts a new session, playing. If the current run is in memory, no stored
    /// session is deleted.
    Reset,
    /// Turns the in-memory session into a new stored session.
    Keep,
    /// Answers when everything shown as acknowledged is in IndexedDB.
    Flushed,
    /// Asks for the current session as a file, which comes with the reply.
    Save,
    /// Answers `Sessions`.
    Sessions,
    /// Applies an operation to a stored session. If that has been deleted, the request is refused.
    Stored(SessionId, SessionAct),
}

/// An operation on the list of steps. Steps count from 0.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum StepsAct {
    /// Pauses, and opens the form of a step.
    OpenStep(usize),
    /// Pauses, and opens the form for a new step after this step.
    OpenInsert(usize),
    /// Pauses, and opens the form of the cluster's settings.
    OpenSettings,
    /// Closes the form.
    Close,
    /// Pauses, adds an empty note to a step, and opens its form. The note is at the displayed moment, if the step has it.
    AddNote(usize, Look),
    /// Goes to a note, as for [`Move::Note`](crate::Move::Note), and opens its form.
    OpenNote(usize, usize),
    /// Sets the text of the open form's note. A note without a text ends with its form.
    Note(NoteText),
    /// Moves that note to the displayed moment.
    MoveNote(Look),
    /// Replays the run with a change, as another branch.
    Change(sim_view::StepChange),
    /// Shows the current step in the run's [counterpart](sim_view::StepsView::counterpart).
    Switch,
}

/// A change to the attempt at an exercise.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExerciseAct {
    /// Runs the command lines in a text, or handles Ctrl-C for `^C`. The reply is
    /// [`Answer::Pasted`](crate::Answer::Pasted).
    Enter(String),
    /// Keeps only this many lines.
    GoBack(usize),
    /// Starts over with these lines.
    Replace(Vec<String>),
    /// Judges the repair.
    Check,
}

/// Maximum number of events in one [`Request::RunEvents`].
pub const RUN_EVENTS_MAX: u32 = 100_000;

/// An operation on a branch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum BranchAct {
    /// Switches to the branch, at its latest event.
    Open,
    /// Sets a new name.
    Rename(String),
    /// Deletes the branch, unless it is the current branch.
    Delete,
}

/// An operation on a stored session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionAct {
    /// Opens the session. The current session remains stored, and remains open if this fails.
    Open,
    /// Opens a session that another tab holds. That tab continues in memory and shows a notice.
    TakeOver,
    /// Sets a new name.
    Rename(String),
    /// Like [`Request::Save`], for the session as it is stored.
    Save,
    /// Deletes the session. If it is the current session, the most recently used session opens.
    Delete,
}
