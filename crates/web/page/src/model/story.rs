//! Tracks the user's position in a story or in the notes of a run, and selects the picture for each note.

use std::rc::Rc;

use sim_view::exercise::{ExerciseView, Verdict};
use sim_view::{ChallengeView, NarrationView, Node, TryView};

use super::address::Address;
use super::engine::Consensus;
use super::inspected::Panel;
use super::layout::{Layout, LinkState, Origin};
use super::page::Page;
use super::scenarios::{Scenario, WITHOUT_BUG, named};
use super::view_model::ViewModel;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Story {
    /// The note that is shown or is being approached, from 1; 0 is the story's description.
    pub(crate) note: u32,
    /// The note of the newest frame.
    pub(crate) reached: Option<u32>,
    /// Whether that frame is after its note, and before the next.
    pub(crate) is_between: bool,
    /// Whether the user is still at the moment that a link's sender has described.
    pub(crate) shows_summary: bool,
    /// Whether the reader of a run lists its steps.
    pub(crate) lists_steps: bool,
    /// The position of the user's answer to this note's question.
    pub(crate) answer: Option<usize>,
    /// The server that the user clicked instead of the one that the note asks for.
    pub(crate) missed: Option<Node>,
    /// The hint of a challenge that is shown, counted from 0.
    pub(crate) hint: Option<usize>,
    /// Whether the user has asked for the picture of an exercise.
    pub(crate) shows_cluster: bool,
    /// The number of an exercise's commands that would stay, while the user is asked about the others.
    pub(crate) going_back: Option<usize>,
    pub(crate) trial: Option<Trial>,
    /// How many hints the user has asked for.
    pub(super) hints: usize,
}

/// A lesson's task, while the user tries it in the workbench.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Trial {
    pub(crate) task: TryView,
    /// Where the course goes on, if the lesson belongs to it.
    pub(crate) sequel: Option<Address>,
}

/// What the user does in the reader, a challenge or an exercise.
#[derive(Debug, Clone, Copy)]
pub(crate) enum StoryEvent {
    /// Goes to a note, counted from 1.
    Note(u32),
    /// Goes to another stage, step or mark of a run.
    Moved,
    /// Opens or closes the list of a run's steps.
    ListSteps(bool),
    /// Chooses an answer to the note's question.
    Answer(usize),
    /// Clicks another server than the note asks for.
    Missed(Node),
    /// Asks for the picture of an exercise.
    ShowCluster,
    /// Wants to keep only this many commands of an exercise, or answers the question about that.
    GoingBack(Option<usize>),
    /// Asks for the next of this many hints, or hides the hint.
    Hint(Option<usize>),
}

impl Story {
    pub(super) fn follow(&mut self, event: StoryEvent) {
        self.shows_summary &= !matches!(event, StoryEvent::Note(_) | StoryEvent::Moved);
        match event {
            StoryEvent::Note(note) => self.go(note),
            StoryEvent::Moved => {}
            StoryEvent::ListSteps(is_open) => self.lists_steps = is_open,
            StoryEvent::Answer(answer) => self.answer = Some(answer),
            StoryEvent::Missed(node) => self.missed = Some(node),
            StoryEvent::ShowCluster => self.shows_cluster = true,
            StoryEvent::GoingBack(kept) => self.going_back = kept,
            StoryEvent::Hint(count) => self.show_hint(count),
        }
    }

    /// Returns whether the run has come to rest at the note.
    pub(crate) fn has_arrived(&self) -> bool {
        self.reached == Some(self.note)
    }

    fn go(&mut self, note: u32) {
        (self.note, self.answer, self.missed) = (note, None, None);
    }

    /// Shows the next of `count` hints, or hides the hint for `None`.
    fn show_hint(&mut self, count: Option<usize>) {
        self.hint = count.and_then(|count| self.hints.checked_rem(count));
        self.hints += usize::from(self.hint.is_some());
    }
}

impl Page {
    /// Returns the story or the notes of the open run, unless another run is being opened.
    pub(crate) fn narration(&self) -> Option<&NarrationView> {
        let scene = self.scene.as_ref().filter(|_| !self.navigation.is_loading)?;
        scene.narration.as_deref().or(scene.notes.as_deref())
    }

    /// Whether the reader shows a run by its steps, and no story or attempt.
    pub(crate) fn reads_run(&self) -> bool {
        self.navigation.layout == Layout::Story
            && !self.navigation.is_loading
            && self.scene.as_ref().is_some_and(|scene| !scene.is_guided())
    }

    /// Returns the attempt, if the open run is a challenge.
    pub(crate) fn challenge(&self) -> Option<&ChallengeView> {
        self.scene.as_ref().filter(|_| !self.navigation.is_loading)?.challenge.as_deref()
    }

    /// Returns the attempt, if the open run is an exercise.
    pub(crate) fn exercise(&self) -> Option<&Rc<ExerciseView>> {
        self.scene.as_ref().filter(|_| !self.navigation.is_loading)?.exercise.as_ref()
    }

    /// Returns the site's scenario that the address names.
    pub(crate) fn listed(&self) -> Option<&Scenario> {
        let Origin::Story(name) = &self.navigation.origin else { return None };
        Some(named(self.scenarios.as_ref()?, name)?.0)
    }

    /// Returns the note at which the site's story goes on without its injected bug, if the open run has that bug.
    pub(crate) fn fixed_note(&self) -> Option<Address> {
        let note = self.narration()?.fixed_from?;
        Some(Address::Story {
            name: format!("{}{WITHOUT_BUG}", self.listed()?.name),
            note: Some(note),
        })
    }

    /// Returns the name of the site's story or challenge, once the user is at its last note or has solved it.
    pub(crate) fn just_finished(&self) -> Option<&str> {
        let is_read =
            self.narration().is_some_and(|it| it.number == it.of && self.story.has_arrived())
                && self.fixed_note().is_none();
        let is_solved = self.challenge().is_some_and(|it| it.is_solved() && !it.is_fixed);
        let is_repaired =
            self.exercise().and_then(|it| it.verdict.as_ref()).is_some_and(Verdict::is_passed);
        let is_finished =
            self.navigation.layout == Layout::Story && (is_read || is_solved || is_repaired);
        self.listed().filter(|_| is_finished).map(|one| one.name.as_str())
    }

    /// Returns the message that the user has selected, or else the one that a note waits for.
    pub(crate) fn shown_message(&self) -> Option<u64> {
        let is_at_note = self.navigation.layout == Layout::Story && self.story.has_arrived();
        self.picked.or_else(|| self.narration().filter(|_| is_at_note)?.message)
    }

    /// Applies a frame. A story gets the reader, and loses it when an action ends the story.
    pub(super) fn follow_story(&mut self, scene: &ViewModel) {
        if self.navigation.is_loading || scene.playback.span.is_passing {
            return;
        }
        let may_be_story = std::mem::take(&mut self.navigation.may_be_story);
        if scene.challenge.is_some() || scene.exercise.is_some() {
            if self.engine.consensus != Consensus::Raft {
                self.inspected.show(Panel::Keys);
            }
            self.navigation.layout =
                if may_be_story { Layout::Story } else { self.navigation.layout };
            return;
        }
        let has_screen = self.navigation.link == LinkState::Restored;
        if has_screen {
            self.navigation.link = LinkState::Shown;
        }
        let told = scene.narration.as_ref().or(scene.notes.as_ref());
        let was_story = self.scene.as_ref().is_some_and(|it| it.is_guided() && !it.is_outdated);
        let needs_story = was_story || self.navigation.origin.story_name().is_some();
        if told.is_none() && needs_story && self.navigation.layout == Layout::Story {
            self.go(Layout::Workbench);
        } else if told.is_some() && may_be_story {
            self.navigation.layout = Layout::Story;
        }
        let (number, of) = told.map_or((0, 0), |told| (told.number, told.of));
        // An address can name a note after the last. The worker then goes to the last note.
        self.story.note = self.story.note.min(of);
        let before = self.story.reached.replace(number);
        let is_between = told.is_some_and(|told| told.is_between);
        let was_between = std::mem::replace(&mut self.story.is_between, is_between);
        if before == Some(number) && (is_between || !was_between) {
            return;
        }
        // The first frame of a story that an address opened is taken before the jump to its note.
        if before.is_some() || self.navigation.origin.story_name().is_none() {
            self.story.go(number);
            self.picked = None;
        }
        let told = told.filter(|_| self.navigation.layout == Layout::Story && !has_screen);
        match told.and_then(|told| Some((told.look.as_ref()?, &told.staging))) {
            Some((look, staging)) if scene.narration.is_some() => self.point_at(look, staging),
            Some((look, staging)) => self.show_note(look, staging),
            None => {}
        }
    }
}

/// Finds the commands that a sentence offers between backticks.
pub(crate) fn commands(sentence: &str) -> impl Iterator<Item = &str> {
    sentence.split('`').skip(1).step_by(2)
}
