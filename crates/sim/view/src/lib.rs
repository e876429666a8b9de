//! A simulated world as plain data, for the web app's panels and for tests.
//!
//! This crate has no presentation logic and no simulation logic; `sim_tools::viewer` and the engines build the views. The page
//! depends on it and not on the simulator, so a change to an engine does not rebuild the page. A [`View`] always contains
//! the cluster, and can contain one server in detail and the trace of the last console request.

pub mod base;
pub mod invariant;
pub mod search;
pub mod timeline;

mod annotations;
mod challenge;
mod claim;
mod cluster;
mod crash_test;
mod diagram;
mod disk_files;
mod ensemble;
pub mod exercise;
mod external;
mod history;
mod logs;
mod notes;
mod outcome;
mod over_time;
mod pages;
mod palette;
mod raft_log;
mod response;
mod server;
mod side;
mod sizes;
mod stage_name;
mod stages;
mod step_moment;
mod steps;
mod storage;
mod story;
mod task;
mod trail;
mod turns;
mod what_if;
mod writes;
mod znodes;

use std::ops::Range;

use serde::{Deserialize, Serialize};

pub use crate::base::{Node, Outcome, RecordPosition, RequestKind, Role, Timer, Tone};

pub use annotations::{Annotations, Client, ClientName, ClientView, Reply, Tally, Value};
pub use challenge::{ChallengeView, MOVES_MAX, MoveView};
pub use claim::{Claim, Fact, LoggedWrite, Saved};
pub use cluster::{
    ClientsView, ClusterView, Condition, Endpoint, ExpectationView, InvariantView, LogLine,
    LossView, MessageClass, MessageView, NodeView, WatcherView,
};
pub use crash_test::{
    CellId, CrashCell, CrashGrid, CrashMode, CrashOptions, CrashRow, CrashTestView, CrashVerdict,
};
pub use diagram::{DiagramView, Fate, Hop, MessageCard, Party, Tag};
pub use disk_files::{
    Chain, DiskFile, FileRole, LogFile, Mark, OpenedRecord, OpenedSnapshot, RecordSlice, TickKind,
    WalRow, short_name,
};
pub use ensemble::{Remark, Sheet, SheetKind, ZabPhase};
pub use external::{ExternalClientView, LeaseView};
pub use history::{
    ChangeView, CompactionEffect, CompactionPhase, CompactionView, KeyHistory, KeyIndexView,
    Lifeline, WatchCursor,
};
pub use logs::{Cargo, Content, Damage, Entries, EntryRun, LogView, Transit};
pub use notes::{Heading, Look, Note, NoteText, one_line};
pub use outcome::{StepOutcome, StepResult};
pub use over_time::{CurvesView, Dashed, DashedView, Effect, OverTimeView, SteadyLoad};
pub use pages::{
    MetaPage, OpenedPage, PagePick, PageRow, PageStrip, PageTree, TreeLevel, TreePage,
};
pub use palette::Palette;
pub use raft_log::{
    DroppedBy, DroppedView, Ents, Lookup, LookupError, RaftView, Slot, SnapshotMetadata,
    StorageMethod, Unstable,
};
pub use response::{Items, List, Response};
pub use server::{
    EntryState, EntryView, EtcdView, Inside, KeyRevision, KeyView, ServerView, StoreView,
};
pub use side::SideView;
pub use sizes::{Cause, CauseKind, Metric, Sample, Sizes, SlowWrite};
pub use stage_name::StageName;
pub use stages::{ActionView, ArrivalView, Call, Offer, Picture, Place, Remedy, Scope, StageView};
pub use step_moment::{StepMessage, StepMoment};
pub use steps::{RunRow, StepsView};
pub use storage::{
    DatabaseView, DiskLog, Gauge, IndexRow, IndexView, MemoryLog, NodeSample, OldEntry, Opened,
    Quota, Revisions, Stage, StateView, StorageChange, StorageView, Tile, TileState, Transfer,
    TreeSample, Trees,
};
pub use story::{HighlightView, NarrationView, Staging, TryView};
pub use task::{Task, TaskOptions};
pub use trail::{Ending, Trail, TrailKind, TrailStep};
pub use turns::{LoopView, MemberView, ProgressView, TurnView};
pub use what_if::{Anchor, Comparison, StepChange, StepForm, StepsForm};
pub use writes::{Color, ITEM, Label, WriteView, escape_bidi};
pub use znodes::{
    SessionClient, SessionView, SessionsView, SnapshotsView, TreeView, ZnodeView, ZookeeperView,
};

/// A view of the world at one point in time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct View {
    /// All servers and in-flight messages.
    pub cluster: ClusterView,
    /// The attempt, if the run is a challenge.
    pub challenge: Option<ChallengeView>,
    /// The attempt, if the run is an exercise.
    pub exercise: Option<exercise::ExerciseView>,
    /// The values, clients and votes in the cluster picture.
    pub annotations: Annotations,
    /// The recent messages, if the query asked for them.
    pub diagram: Option<DiagramView>,
    /// The selected message.
    pub card: Option<MessageCard>,
    /// The logs of all servers, if the query asked for them.
    pub logs: Vec<LogView>,
    /// The messages in flight that those logs are drawn with.
    pub transits: Vec<Transit>,
    /// The selected server's sizes through the run, if the user looks at them.
    pub over_time: Option<OverTimeView>,
    /// This run and the same run without its bugs, while a story compares them.
    pub sides: Vec<SideView>,
    /// The selected server.
    pub server: Option<ServerView>,
    /// Where the selected server keeps its data, if the query asked for it.
    pub storage: Option<StorageView>,
    /// The followed writes, oldest first.
    pub writes: Vec<WriteView>,
    /// The trace of the last console request.
    pub trail: Option<Trail>,
}

/// Selects the server to show, and a window of each long list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each part is chosen independently")]
pub struct Query {
    /// The server, or `None` for only the cluster.
    pub node: Option<Node>,
    /// Whether to include the logs of all servers.
    pub has_logs: bool,
    /// Whether to include the tables of an ensemble.
    pub has_sheets: bool,
    /// Whether to include the recent messages.
    pub has_diagram: bool,
    /// The ID of the selected message.
    pub message: Option<u64>,
    /// Whether to include the server's Ready loop.
    pub has_loop: bool,
    /// Whether to include where the server keeps its data.
    pub has_storage: bool,
    /// The box of that picture that is open.
    pub opened: Option<Opened>,
    /// Whether the opened record, page or snapshot file has its Secrets, passwords and hashes masked.
    pub masks_secrets: bool,
    /// The stage of the last startup to show there, instead of the current state.
    pub stage: Option<Stage>,
    /// The index of the selected entry. The default is the newest entry.
    pub entry: Option<u64>,
    /// A byte in the selected record, as segment sequence number and offset. The default is the record for `entry`, or
    /// else the newest record.
    pub record: Option<(u64, u64)>,
    /// The window of keys, in key order.
    pub keys: Window,
    /// The revision at which to preview a compaction. The default is the last compact revision.
    pub cut: Option<i64>,
    /// The last revision shown in the key history. The default is the newest revision.
    pub until: Option<i64>,
}

/// A range of rows in a long list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Window {
    /// First row, from 0.
    pub first: u32,
    /// Number of rows.
    pub rows: u32,
}

/// The number of rows that may share one line of a list. A window starts at the beginning of a line.
const LINE: u64 = 8;

impl Window {
    /// Resolves the window against a list of `total` rows. A window past the end gives the last rows.
    pub fn of(self, total: u64) -> Range<u64> {
        let last = total.saturating_sub(self.rows.into());
        let start = last.min(self.first.into()) / LINE * LINE;
        start..total.min(start + u64::from(self.rows) + LINE)
    }
}

impl Default for Window {
    fn default() -> Self {
        Window { first: 0, rows: 200 }
    }
}
