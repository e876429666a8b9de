//! The commands that the page sends to the simulation worker.

use serde::{Deserialize, Serialize};
use sim_view::timeline::BranchId;
use sim_view::{Node, Window};

use crate::{Caption, RunId, Source, Speed};

/// Matches a [`Command`] to its [`Event::Reply`](crate::Event::Reply). The UI chooses it.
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
    /// Executes a console line: a client command (`put greeting hello`) or a simulator command (`crash n1`). The reply
    /// is [`Answer::Console`](crate::Answer::Console), sent once the cluster responds. Without `drive`, the line counts as typed by the user
    /// and appears in [`Event::Console`](crate::Event::Console) with its response.
    Console {
        /// Identifies the reply.
        id: RequestId,
        /// The server that a client command goes to when its line names none.
        at: Option<Node>,
        /// One line of the scenario language, without a time.
        line: String,
        /// If the run is paused, whether to advance it until the response arrives. Otherwise the response waits until
        /// the user plays or steps.
        drive: bool,
    },
    /// Executes several console lines as a script: each waits for the one before it, and a line that cannot be understood
    /// ends the script. The reply is [`Answer::Pasted`](crate::Answer::Pasted).
    Paste {
        /// Identifies the reply.
        id: RequestId,
        /// As for [`Command::Console`].
        at: Option<Node>,
        /// The text, as it was pasted.
        text: String,
    },
    /// Executes a command for a button. The reply is sent as soon as the action is recorded.
    Perform {
        /// Identifies the reply.
        id: RequestId,
        /// One line of the scenario language, without a time: `crash n1`, `partition n1 | n2 n3`.
        line: String,
        /// The number of the action and the position of its stage that the user saw. A crash or a partition happens there,
        /// even if playback has gone on since.
        seen: Option<(u32, usize)>,
    },
    /// Carries out a task, stage by stage. The next frame has its stages, or says why it is not possible.
    Task {
        /// Identifies the reply, which is sent as soon as the task is accepted or refused.
        id: RequestId,
        /// The task.
        task: sim_view::Task,
        /// Its server, and what the user has agreed to.
        options: sim_view::TaskOptions,
    },
    /// Drops the task that waits for the user's consent.
    DeclineOffer,
    /// Goes to a step or a stage, and pauses there.
    Go(Move),
    /// Makes frames list the steps from this one on, until another step opens.
    ListSteps(usize),
    /// Asks for [`Answer::Steps`](crate::Answer::Steps), once the outcomes are known.
    Steps {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Edits the list of steps. The reply to a change comes when the run has replayed.
    EditSteps {
        /// Identifies the reply.
        id: RequestId,
        /// The branch whose steps the user saw.
        branch: BranchId,
        /// The edit.
        act: StepsAct,
    },
    /// Opens, changes or closes the crash test of the last action. Frames have its grid, or say why there is none.
    CrashTest(crate::CrashTestAct),
    /// Asks for [`Answer::Link`](crate::Answer::Link) to the recovery in the crash test's selected cell.
    Recovery {
        /// Identifies the reply.
        id: RequestId,
        /// See [`Caption::screen`].
        screen: String,
    },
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
    /// Plays to the story's next stop, fast-forwarding through idle periods.
    PlayToStop,
    /// Goes to a stop of the story, which is a note or a question, and pauses there.
    GoToStop {
        /// Counted from 1.
        number: u32,
        /// Whether to play from the previous stop, within five seconds, instead of jumping.
        is_animated: bool,
    },
    /// Answers the story's current question and resumes the run.
    Predict {
        /// The answer's index, or `None` if the user skips the question.
        answer: Option<usize>,
    },
    /// Pauses the run.
    Pause,
    /// Pauses and runs this many events.
    RunEvents {
        /// Identifies the reply, which is sent once the events have executed.
        id: RequestId,
        /// Events, at most [`RUN_EVENTS_MAX`] at a time.
        count: u32,
    },
    /// Seeks backward or forward to an event, and pauses there.
    Seek {
        /// Identifies the reply.
        id: RequestId,
        /// The event number.
        event: u64,
    },
    /// Seeks to a past time and pauses there. A later `SeekTime` supersedes this one.
    SeekTime {
        /// Virtual time.
        at_ns: u64,
    },
    /// Seeks to the next match for a time, `event 788`, `revision 12`, `index 40`, or text from an event.
    Find {
        /// Identifies the reply.
        id: RequestId,
        /// The query.
        text: String,
    },
    /// Seeks to the next timeline marker, running until one occurs if necessary, and pauses there.
    NextMark,
    /// Returns to the latest event.
    Newest,
    /// Ends a seek or an *Undo* that is still replaying, and returns to where it began. A steady load stops where it is.
    CancelReplay,
    /// Applies an operation to a branch.
    Branch {
        /// Identifies the reply.
        id: RequestId,
        /// The branch's ID, as in [`Event::Timeline`](crate::Event::Timeline).
        branch: BranchId,
        /// The operation.
        act: BranchAct,
    },
    /// Asks for [`Answer::Marks`](crate::Answer::Marks).
    Marks {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Asks for [`Answer::Requests`](crate::Answer::Requests).
    Requests {
        /// Identifies the reply.
        id: RequestId,
        /// Text that a request or its error must contain.
        text: String,
        /// Whether to list only the requests that failed, waited or lost their response.
        only_hit: bool,
    },
    /// Selects the data that the following frames contain.
    Select(Selection),
    /// Asks for [`Answer::Link`](crate::Answer::Link) to the current point in this run.
    Link {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Asks for [`Answer::Link`](crate::Answer::Link), including the sender's layout and selection.
    Share {
        /// Identifies the reply.
        id: RequestId,
        /// See [`Caption::screen`].
        screen: String,
    },
    /// Asks for [`Answer::Link`](crate::Answer::Link), adding a caption to an existing link.
    Caption {
        /// Identifies the reply.
        id: RequestId,
        /// `#s1=…`
        link: String,
        /// What the sender adds.
        caption: Caption,
    },
    /// Mirrors a cluster that runs in `quorarium lab --clients`. The reply is [`Answer::Followed`](crate::Answer::Followed).
    Follow {
        /// Identifies the reply.
        id: RequestId,
        /// The cluster's next actions, as a scenario. It is complete up to the time of its `end` line.
        piece: String,
        /// Whether this command starts following. If not, the run must already be following.
        begins: bool,
    },
    /// Stops following, because the cluster is gone. The run continues independently.
    Unfollow,
    /// Delivers the followed cluster's response to a forwarded command.
    Forwarded(RequestId, Result<String, String>),
    /// Says whether frames also have a story's run without its injected bugs.
    Beside(bool),
    /// Runs the remaining lines and loads as fast as possible, and pauses at their end.
    RunToEnd,
    /// Asks for [`Answer::Text`](crate::Answer::Text): the sizes of all servers through the run, as CSV.
    Metrics {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Runs until an iteration of this server's `Ready` loop begins or ends, and pauses there.
    NextTurn(Node),
    /// Opens a run in memory, leaving the stored session untouched.
    Open {
        /// Identifies the reply.
        id: RequestId,
        /// What to open.
        source: Source,
    },
    /// Deletes the current session and starts a new session, playing. If the current run is in memory, no stored
    /// session is deleted.
    Reset {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Starts a new session, playing, and keeps the stored sessions.
    Begin {
        /// Identifies the reply.
        id: RequestId,
        /// The name of a preset or a whole `cluster` line. `None` selects the default
        /// cluster.
        cluster: Option<String>,
    },
    /// Asks for [`Answer::Text`](crate::Answer::Text).
    Text {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Answered when everything shown as acknowledged is in IndexedDB.
    Flushed {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Asks for [`Answer::Stop`](crate::Answer::Stop): the stop of the open story that a line of its scenario belongs to.
    StopAtLine {
        /// Identifies the reply.
        id: RequestId,
        /// The line, counted from 1.
        line: u32,
    },
    /// Replaces the attempt at the open challenge.
    Moves {
        /// Identifies the reply.
        id: RequestId,
        /// All moves of the attempt, in the scenario language.
        lines: Vec<String>,
        /// Whether to play them without the injected bug.
        is_fixed: bool,
        /// Whether to animate the last move.
        is_animated: bool,
    },
    /// Changes the attempt at the open exercise.
    Exercise {
        /// Identifies the reply.
        id: RequestId,
        /// The change.
        act: ExerciseAct,
    },
    /// Asks for [`Answer::View`](crate::Answer::View): Storage at a stop of another story, which is not opened.
    StoryStop {
        /// Identifies the reply.
        id: RequestId,
        /// The story's scenario.
        text: String,
        /// The stop, counted from 1.
        number: u32,
    },
    /// Asks for [`Answer::File`](crate::Answer::File): a server's files as a `.tar.gz` archive.
    Archive {
        /// Identifies the reply.
        id: RequestId,
        /// The server whose disk is read.
        node: Node,
        /// The files' modification time, in seconds since the Unix epoch.
        modified: u64,
    },
    /// Asks for [`Answer::Disk`](crate::Answer::Disk): the current contents of a server's disk.
    Disk {
        /// Identifies the reply.
        id: RequestId,
        /// The server whose disk is read.
        node: Node,
    },
    /// Asks for [`Answer::State`](crate::Answer::State).
    State {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Asks for [`Answer::Trail`](crate::Answer::Trail).
    Trail {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Asks for [`Answer::Fingerprint`](crate::Answer::Fingerprint).
    Fingerprint {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Asks for [`Answer::Sessions`](crate::Answer::Sessions).
    Sessions {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Applies an operation to a stored session.
    Stored {
        /// Identifies the reply.
        id: RequestId,
        /// The session. If it has been deleted, the command is refused.
        session: crate::SessionId,
        /// The operation.
        act: SessionAct,
    },
    /// Closes a run opened from a link or a scenario, and reopens the stored session.
    Return {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Asks for [`Answer::Text`](crate::Answer::Text): the scenario that a link carries.
    LinkText {
        /// Identifies the reply.
        id: RequestId,
        /// `#s1=…`
        link: String,
    },
    /// Names the link that stands for this run in the browser's history from now on; see [`Command::Visit`].
    Relink(String),
    /// Opens one of the [unsaved runs](crate::Unsaved::left) again.
    Reopen(RunId),
    /// Deletes some of the [unsaved runs](crate::Unsaved::left).
    Discard(Vec<RunId>),
    /// Asks for the current session as a file, which comes [with](crate::pack_with_file) the reply.
    Save {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Turns the in-memory session into a new stored session.
    Keep {
        /// Identifies the reply.
        id: RequestId,
    },
    /// Continues without IndexedDB, after [`StorageStatus`](crate::StorageStatus) has reported a problem.
    ContinueInMemory,
    /// Takes the session from the tab that holds it. That tab continues in memory and shows a notice.
    TakeOver,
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
    /// Sets the note of a step.
    Note(usize, String),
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

/// Maximum number of events in one [`Command::RunEvents`].
pub const RUN_EVENTS_MAX: u32 = 100_000;

/// The server and the list windows that frames should contain.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each part is chosen independently")]
pub struct Selection {
    /// With `None`, frames contain only the cluster summary.
    pub node: Option<Node>,
    /// Whether the logs of all servers are shown.
    pub has_logs: bool,
    /// Whether the servers are compared.
    pub has_extents: bool,
    /// Set if the server's sizes over time are shown.
    pub over_time: Option<sim_view::Dashed>,
    /// Whether the diagram of recent messages is shown.
    pub has_diagram: bool,
    /// Whether the user's actions have stages.
    pub has_stages: bool,
    /// Whether a person plays, and no script. The speed is then *Auto* by default, and waits for a timer pass quickly.
    pub is_by_hand: bool,
    /// The ID of the selected message.
    pub message: Option<u64>,
    /// Whether the server's loop is shown.
    pub has_loop: bool,
    /// Whether the server's storage is shown.
    pub has_storage: bool,
    /// The box of that picture that is open.
    pub opened: Option<sim_view::Opened>,
    /// The stage of the last startup that the storage is shown at. `None` selects the current state.
    pub stage: Option<sim_view::Stage>,
    /// The record whose bytes are shown, as segment and offset. `None` selects the newest.
    pub record: Option<(u64, u64)>,
    /// The index of the entry whose details are shown. `None` selects the newest.
    pub entry: Option<u64>,
    /// Keys, in key order.
    pub keys: Window,
    /// Steps of the server's last startup.
    pub steps: Window,
    /// The selected startup step. `None` selects the last.
    pub step: Option<u64>,
    /// The revision of the compaction being previewed.
    pub cut: Option<i64>,
    /// The last revision shown in the key history. `None` selects the newest.
    pub until: Option<i64>,
}

/// Maximum number of rows per list in one frame.
pub const ROWS_MAX: u32 = 2_000;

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
    /// Like [`Command::Save`], for the session as it is stored.
    Save,
    /// Deletes the session. If it is the current session, the most recently used session opens.
    Delete,
}
