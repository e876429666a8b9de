//! A run: its kind and its parts, and what the user can do with them. It needs neither storage nor a browser.
//!
//! Its parts are the [`Player`], the list of steps and the console, which share the [`Journal`]. A change to several of
//! them is a method of [`Run`]:
//!
//! | module | what the user does |
//! |---|---|
//! | `kind` | opens a run of some kind, makes a move in a challenge, types in an exercise, follows a live cluster |
//! | `turn` | waits while the run plays or seeks |
//! | `navigate` | plays, pauses, goes to a step or a stage, undoes an action |
//! | `action` | presses a button, or types a line |
//! | `terminal`, `past_read` | types a shell line, or reads at an earlier time |
//! | `edit`, `branches` | changes the steps, or opens another branch |
//! | `notes` | writes a title or a note, or reads the notes |
//! | `bookmark` | saves a run that has later steps, and returns to it |
//! | `crash_test` | tests the last action |
//! | `frame`, `over_time`, `link` | looks at the run, or shares it |

mod action;
mod bookmark;
mod branches;
mod crash_test;
mod edit;
mod frame;
mod kind;
mod link;
mod live;
mod messages;
mod navigate;
mod notes;
mod over_time;
mod past_read;
#[cfg(test)]
mod story_tests;
mod terminal;
mod turn;

use sim::engine::Engine;
use sim::world::World;
use sim_tools::steps::Commentary;
use sim_tools::timeline::{BranchId, Timeline};
use web_protocol::RunKind;

use self::action::Remarks;
pub(crate) use self::bookmark::Bookmark;
pub(crate) use self::branches::Original;
use self::crash_test::OpenTest;
use self::frame::Screen;
pub use self::frame::story_note;
use self::kind::Kind;
pub use self::link::{MOMENT_MAX, captioned, link_text};
use crate::console::Console;
use crate::journal::Journal;
use crate::playback::{Growth, Limits, Player};
use crate::position::Time;
use crate::reply::Reply;
use crate::steps::{Shown, StepList};

/// A run that is open, or waits in memory.
pub struct Run {
    kind: Kind,
    player: Player,
    list: StepList,
    console: Console,
    /// What the user has added beside the worlds: the transcript, the groups of lines, and the notes.
    pub journal: Journal,
    /// The numbers of the lines that had the notes, if the run was opened from a scenario.
    note_lines: Vec<u32>,
    screen: Screen,
    remarks: Remarks,
    growth: Growth,
    crash_test: Option<Box<OpenTest>>,
    /// The branch with the later actions, if an action in the past has started the current branch.
    left_branch: Option<BranchId>,
    /// The branch that the user has left last for its counterpart.
    switched_from: Option<BranchId>,
    /// Whether there was a change that the recorded actions may not show: a waiting task, a note or a branch's name.
    is_edited: bool,
    /// The real time for which the clock still waits at a reload.
    reload_wait_ns: u64,
    /// Refusals that the next turn sends.
    refused: Vec<Reply>,
}

impl Run {
    /// Opens a world as the user's cluster.
    pub fn new(world: World, is_playing: bool) -> Run {
        Run::of(RunKind::Own, Player::new(world, Time(0), is_playing))
    }

    fn of(kind: Kind, player: Player) -> Run {
        Run {
            kind,
            player,
            list: StepList::default(),
            console: Console::default(),
            journal: Journal::default(),
            note_lines: Vec::new(),
            screen: Screen::default(),
            remarks: Remarks::default(),
            growth: Growth::default(),
            crash_test: None,
            left_branch: None,
            switched_from: None,
            is_edited: false,
            reload_wait_ns: 0,
            refused: Vec::new(),
        }
    }

    /// Returns the run's playback. [`Run::steer`] changes it.
    pub fn player(&self) -> &Player {
        &self.player
    }

    pub(crate) fn timeline(&self) -> &Timeline {
        self.player.timeline()
    }

    /// For the store, which restores the branches and collects the disks' changes.
    pub(crate) fn timeline_mut(&mut self) -> &mut Timeline {
        self.player.timeline_mut()
    }

    /// Returns the world at the latest event, which is what the store persists.
    pub fn world(&self) -> &World {
        self.timeline().newest()
    }

    /// Returns the world at the displayed point in time.
    pub fn shown(&self) -> &World {
        self.player.shown()
    }

    /// Returns the current branch.
    pub fn branch(&self) -> BranchId {
        self.player.branch()
    }

    /// Returns the run's engine.
    pub fn engine(&self) -> &'static Engine {
        self.world().spec().engine.engine()
    }

    /// Returns the notes and edits of the current branch.
    pub fn commentary(&self) -> &Commentary {
        self.journal.commentary(self.branch())
    }

    /// Sets the limits. A run has none before.
    pub fn set_limits(&mut self, limits: Limits) {
        self.growth = Growth::within(limits, self.world());
    }

    /// A live cluster keeps its own time, so its mirror cannot wait at a stage.
    fn has_stages(&self) -> bool {
        self.screen.selection.has_stages && !self.is_live()
    }

    /// Whether the speed is *Auto*.
    fn is_auto(&self) -> bool {
        self.has_stages()
            && !self.player.is_travelling()
            && self.player.chose_auto().unwrap_or(self.screen.selection.is_by_hand)
    }

    /// Whether the user sees the list of steps.
    fn has_list(&self) -> bool {
        self.has_stages() && self.kind.rules().is_listed
    }

    fn steps_shown(&self) -> Shown {
        if self.has_list() {
            Shown::Rows
        } else if self.has_stages() {
            Shown::Stages
        } else if self.screen.selection.over_time.is_some() && !self.is_live() {
            Shown::Curves
        } else {
            Shown::Nothing
        }
    }

    fn update_steps(&mut self) {
        self.list.update(&self.player, &self.journal);
    }
}
