//! Plays a run. This module is independent of storage and of the browser.
//!
//! | module | contents |
//! |---|---|
//! | `mode` | whether the run is paused, playing or seeking |
//! | `playback` | play, pause, story stops and questions; one turn of the worker |
//! | `seek` | seeking to another point in time |
//! | `replay` | the progress of a long seek, and cancelling it |
//! | `limits` | pausing before the run outgrows the worker's memory |
//! | `past_read` | reading at an earlier time without a branch |
//! | `story` | going to a story step, immediately or animated |
//! | `action` | adding the lines of a button or the prompt |
//! | `steps` | the list of steps, and the open step |
//! | `what_if` | notes, and changes to the steps |
//! | `original` | the original of a changed run |
//! | `over_time` | the sizes through the run, and running a load to its end |
//! | `reload` | playing the stages of a reload |
//! | `stages` | the speed *Auto*, and going to a stage of the open step |
//! | `crash_test` | the crash test of the last action |
//! | `undo` | taking back the last action |
//! | `animation` | playing to a story step, or through a turn of a challenge |
//! | `pace` | the speed on the way to a stage, a step or the end of a turn |
//! | `challenge` | the moves of a challenge |
//! | `exercise` | the command lines of an exercise |
//! | `prompt` | whether a line is for the console or for the shell |
//! | `shell` | shell lines in the workbench |
//! | `script` | console lines for the commands of a scenario or link |
//! | `console` | console lines, actions and their pending responses |
//! | `follow` | mirroring a live cluster |
//! | `branches` | branches, and a story's run without its bugs |
//! | `stored_branches` | the stored form of the other branches |
//! | `frame` | frames and summaries |
//! | `link` | links |

mod action;
mod animation;
mod branches;
mod challenge;
mod console;
mod crash_test;
mod exercise;
mod follow;
mod frame;
mod hold_back;
mod interrupt;
mod limits;
mod link;
mod mode;
mod original;
mod over_time;
mod pace;
mod past_read;
mod playback;
mod prompt;
mod reload;
mod replay;
mod script;
mod seek;
mod shell;
mod stages;
mod steps;
mod stored_branches;
mod story;
#[cfg(test)]
mod story_tests;
mod undo;
mod what_if;

use sim::engine::Engine;
use sim::scenario::{Scenario, Statement};
use sim::view::Query;
use sim::world::{Guess, World};
use sim_tools::steps::Steps;
use sim_tools::timeline::{Beside, Timeline};
use sim_tools::viewer::Viewer;

pub use self::console::{syntax, usages};
pub use self::limits::Limits;
pub use self::link::{MOMENT_MAX, captioned, link_text};
pub use self::shell::programs;
pub use self::story::story_step;

use self::action::Actions;
use self::animation::Animation;
use self::branches::TimelineVersion;
use self::challenge::Game;
use self::console::Ask;
use self::crash_test::OpenTest;
use self::limits::Growth;
use self::mode::{Mode, Until};
use self::replay::Departure;
use self::script::Script;
use super::journal::Journal;
use super::live::Live;
use super::playhead::Playhead;
use web_protocol::{Answer, Refusal, RequestId, Speed};

/// A reply to the UI.
pub type Reply = (RequestId, Result<Answer, Refusal>);

/// A timeline of worlds, and the user's position in it.
pub struct Run {
    /// The console's lines.
    pub journal: Journal,
    timeline: Timeline,
    /// The branch with the later actions, if an action in the past has started the current branch.
    left_branch: Option<u32>,
    /// The branches that did not fit into the store.
    omitted_branches: Vec<u32>,
    /// Whether there was a change that the recorded actions may not show: a waiting task, a note or a branch's name.
    is_edited: bool,
    /// A story's run without its injected bugs, while it is shown beside this one.
    beside: Option<Box<Beside>>,
    /// Set while the run mirrors a live cluster.
    live: Option<Live>,
    viewer: Viewer,
    query: Query,
    /// As in the last [`Selection`](web_protocol::Selection).
    has_stages: bool,
    is_by_hand: bool,
    over_time: Option<sim::view::Dashed>,
    /// Whether the speed that the user chose last is *Auto*.
    chose_auto: Option<bool>,
    actions: Actions,
    steps: Steps,
    /// The first step that the user has asked to list, and the number of the action that was open then.
    listed: Option<(u32, usize)>,
    /// The requests for all rows, which wait for their outcomes.
    step_requests: Vec<RequestId>,
    /// The open form of the list.
    form: Option<sim::view::StepsForm>,
    /// The replay that finds the original outcomes of an edit of 0.9.0.
    migration: Option<Box<sim_tools::steps::Migration>>,
    /// The branch that the user has left last for its counterpart.
    switched_from: Option<u32>,
    /// The real time for which the clock still waits at a reload.
    reload_wait_ns: u64,
    crash_test: Option<Box<OpenTest>>,
    playhead: Playhead,
    mode: Mode,
    growth: Growth,
    /// Where the current seek began.
    departure: Option<Box<Departure>>,
    /// The playback mode when the user left the latest event.
    at_newest: Option<Until>,
    /// The playback mode to resume after the open question.
    after_question: Until,
    /// The user's answers to the scenario's questions, up to the displayed point in time.
    guesses: Vec<Guess>,
    /// Set while a story step or a move is being animated.
    animation: Option<Animation>,
    /// Set if the run is an attempt at a challenge.
    game: Option<Box<Game>>,
    /// Set if the run is an attempt at an exercise.
    exercise: Option<Box<terminal::exercise::Attempt>>,
    workbench: shell::Workbench,
    /// Set if the console shows the commands of the run's scenario.
    script: Option<Script>,
    /// The time of that scenario's `end` line, or 0.
    end_ns: u64,
    asks: Vec<Ask>,
    /// Replies to requests from a branch that is no longer open.
    unanswered: Vec<Reply>,
    /// The timeline state last sent to the UI.
    told: Option<TimelineVersion>,
    frames: u32,
}

impl Run {
    /// Starts to play a world.
    pub fn new(world: World, playing: bool) -> Self {
        Self {
            journal: Journal::default(),
            playhead: Playhead::at(world.now_ns(), Speed::DEFAULT),
            timeline: Timeline::new(world),
            left_branch: None,
            omitted_branches: Vec::new(),
            is_edited: false,
            beside: None,
            live: None,
            viewer: Viewer::new(),
            query: Query::default(),
            has_stages: false,
            is_by_hand: false,
            over_time: None,
            chose_auto: None,
            actions: Actions::default(),
            steps: Steps::default(),
            listed: None,
            step_requests: Vec::new(),
            form: None,
            migration: None,
            switched_from: None,
            reload_wait_ns: 0,
            crash_test: None,
            mode: Mode::of(playing.then_some(Until::Question)),
            growth: Growth::default(),
            departure: None,
            at_newest: None,
            after_question: Until::Stop,
            animation: None,
            game: None,
            exercise: None,
            workbench: shell::Workbench::default(),
            script: None,
            end_ns: 0,
            asks: Vec::new(),
            guesses: Vec::new(),
            unanswered: Vec::new(),
            told: None,
            frames: 0,
        }
    }

    /// Opens a scenario, paused at its beginning. The console shows its commands as they run.
    pub fn of_scenario(scenario: &Scenario) -> Self {
        let has_end = scenario.lines.iter().any(|line| matches!(line.statement, Statement::End(_)));
        let end_ns = if has_end { scenario.ends_ns() } else { 0 };
        Self {
            script: Some(Script::default()),
            end_ns,
            ..Self::new(World::of_scenario(scenario), false)
        }
    }

    /// Returns the world at the latest event, which is what the store persists.
    pub fn world(&self) -> &World {
        self.timeline.newest()
    }

    /// Returns the world at the displayed point in time.
    pub fn shown(&self) -> &World {
        self.timeline.shown()
    }

    /// Returns the current branch.
    pub fn branch(&self) -> u32 {
        self.timeline.branch().id
    }

    /// Returns the run's engine.
    pub fn engine(&self) -> &'static Engine {
        self.world().spec().engine.engine()
    }

    /// Returns the world mutably, so that the store can collect its disk changes.
    pub fn world_mut(&mut self) -> &mut World {
        self.timeline.newest_mut()
    }

    /// Returns the time at which the timeline ends.
    #[must_use]
    pub fn last_ns(&self) -> u64 {
        self.world().now_ns().max(self.end_ns)
    }

    /// Returns the time up to which the run is known. The curves can reach further than the timeline.
    pub fn known_ns(&self) -> u64 {
        self.last_ns().max(self.timeline.branch().known_ns())
    }

    /// The time that the user sees.
    fn clock_ns(&self) -> u64 {
        self.playhead.now_ns().max(self.shown().now_ns())
    }
}
