//! The commands that the page sends to the simulation worker.

use serde::{Deserialize, Serialize};
use sim_view::{Node, Query};

use crate::{Request, RunId, Speed};

/// Matches a [`Request`] to its [`Event::Reply`](crate::Event::Reply). The UI chooses it.
pub type RequestId = u32;

/// A message from the UI to the worker.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Describes the browser tab.
    Tab {
        /// The stored session that this tab last had open.
        session: Option<u32>,
        /// Whether the web app is embedded. If so, storage is neither read nor written.
        is_embedded: bool,
        /// Whether the tab's previous worker has stopped. The cause may be in the stored session, so it is not opened
        /// unasked, and its unfinished edit is not replayed.
        has_stopped: bool,
    },
    /// Opens what the address without a fragment shows: the saved cluster, or else Welcome's cluster.
    Hello,
    /// Opens Welcome's cluster, in memory.
    Welcome,
    /// Opens a link, paused and in memory. If it is invalid, [`Command::Enter`] follows. If this tab has
    /// changes to the link's run that could not be saved, the changed run opens.
    Visit {
        /// `location.hash` (`#s1=…`).
        link: String,
    },
    /// Gives the workbench a run, unless it has one: the run that was left last, or else the saved cluster. Welcome's
    /// cluster becomes the saved cluster if there is none yet.
    Enter,
    /// Puts the open run aside, and releases its lock. [`Event::Left`](crate::Event::Left) is its last event.
    Leave,
    /// Stops or restarts the clock, while nobody looks at the run. Work that a command has asked for goes on.
    Rest(bool),
    /// Drops the task that waits for the user's consent.
    DeclineOffer,
    /// Goes to a step or a stage, and pauses there.
    Go(Move),
    /// Makes frames list the steps from this one on, until another step opens.
    ListSteps(usize),
    /// Opens, changes or closes the crash test of the last action. Frames have its grid, or say why there is none.
    CrashTest(crate::CrashTestAct),
    /// Goes back to before the last action. What is undone remains as a branch.
    Undo,
    /// Selects the speed *Auto*, until another command names a speed.
    AutoSpeed,
    /// Selects a speed, and neither resumes nor pauses the run.
    FixedSpeed(Speed),
    /// Resumes the run at the given speed, or at the previous speed.
    Play {
        /// The ratio of virtual time to real time.
        speed: Option<Speed>,
    },
    /// Goes to a note or a question of the story or of the steps, and pauses there.
    GoToNote {
        /// Counted from 1.
        number: u32,
        /// Whether to play from the previous note, within five seconds, instead of jumping.
        is_animated: bool,
    },
    /// Pauses the run.
    Pause,
    /// Seeks to a past time and pauses there. A later `SeekTime` supersedes this one.
    SeekTime {
        /// Virtual time.
        at_ns: u64,
    },
    /// Seeks to the next timeline marker, running until one occurs if necessary, and pauses there.
    NextMark,
    /// Returns to the latest event.
    Newest,
    /// Ends a seek or an *Undo* that is still replaying, and returns to where it began. A steady load stops where it is.
    CancelReplay,
    /// Selects the data that the following frames contain.
    Select(Selection),
    /// Stops following, because the cluster is gone. The run continues independently.
    Unfollow,
    /// Delivers the followed cluster's response to a forwarded command.
    Forwarded(RequestId, Result<String, String>),
    /// Says whether frames also have a story's run without its injected bugs.
    Beside(bool),
    /// Runs the remaining lines and loads as fast as possible, and pauses at their end.
    RunToEnd,
    /// Runs until an iteration of this server's `Ready` loop begins or ends, and pauses there.
    NextTurn(Node),
    /// Names the link that stands for this run in the browser's history from now on; see [`Command::Visit`].
    Relink(String),
    /// Opens one of the [unsaved runs](crate::Unsaved::left) again.
    Reopen(RunId),
    /// Deletes some of the [unsaved runs](crate::Unsaved::left).
    Discard(Vec<RunId>),
    /// Continues without IndexedDB, after [`StorageStatus`](crate::StorageStatus) has reported a problem.
    ContinueInMemory,
    /// Takes the session from the tab that holds it. That tab continues in memory and shows a notice.
    TakeOver,
    /// Asks for something, and gets exactly one [`Event::Reply`](crate::Event::Reply) with this ID.
    Ask(RequestId, Request),
}

/// A way through the steps of a run. Positions count from 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Move {
    /// To the first stage of a step.
    Step(usize),
    /// To a stage of the open step.
    Stage(usize),
    /// Back by one stage, also into the step before.
    Previous,
    /// Forward by one stage, also into the next step.
    Next,
    /// To a note: its step, and its position among that step's notes.
    Note(usize, usize),
}

/// What frames should contain.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Selection {
    /// The server, and the parts of its view.
    pub query: Query,
    /// Set if the server's sizes over time are shown.
    pub over_time: Option<sim_view::Dashed>,
    /// Whether the user's actions have stages.
    pub has_stages: bool,
    /// Whether *Next* and *Previous* also stop at messages.
    pub stops_at_messages: bool,
    /// Whether the pictures must not show what comes after the displayed time.
    pub hides_future: bool,
    /// Whether a person plays, and no script. The speed is then *Auto* by default, and waits for a timer pass quickly.
    pub is_by_hand: bool,
}

/// Maximum number of rows per list in one frame.
pub const ROWS_MAX: u32 = 2_000;
