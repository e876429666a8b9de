//! Tracks which stage of the open step the user sees.
//!
//! At the speed *Auto*, the clock stands still during a stage. One event can have several stages, and the earlier ones
//! take parts of the view from before the event. A power cut always comes after the whole event.

use sim::view::{Query, Scope, View};
use sim_tools::stages::{Preview, Stage};
use sim_tools::steps::Step;
use sim_tools::viewer::Viewer;

use super::StepList;
use crate::playback::{Entrance, Pace, Player};
use crate::position::{EventId, Position as _, Time};

/// The step whose stages are known.
pub(super) struct OpenStep {
    pub(super) index: usize,
    pub(super) step: Step,
    pub(super) preview: Preview,
    /// The user's last line as it was entered, if the user has just made the step.
    pub(super) own_line: Option<String>,
    progress: Progress,
}

/// How far a step has played.
#[derive(Default)]
struct Progress {
    /// The number of stages that have been shown. Only this tells apart the stages of one event.
    reached: usize,
    /// The real time for which the last of them is still held.
    held_ns: u64,
    /// The [place](Stage::place) of the stage that the user has gone to. Another picture may not have that stage.
    chosen: Option<usize>,
    /// The view before an event, for a stage that shows only a part of that event.
    before: Option<(EventId, Query, View)>,
}

impl OpenStep {
    pub(super) fn new(
        index: usize,
        step: Step,
        preview: Preview,
        own_line: Option<String>,
    ) -> Self {
        OpenStep { index, step, preview, own_line, progress: Progress::default() }
    }

    pub(super) fn stage_of(&self, entrance: Entrance) -> usize {
        match entrance {
            Entrance::First => 0,
            Entrance::Last => self.preview.stages.len().saturating_sub(1),
        }
    }

    /// Returns the [place](Stage::place) of the stage that the user has gone to last.
    pub(super) fn chosen(&self) -> Option<usize> {
        self.progress.chosen
    }

    /// Returns the number of stages up to an event.
    fn happened(&self, event: EventId) -> usize {
        self.preview.stages.partition_point(|stage| stage.event_id() <= event)
    }

    /// Returns the number of stages up to the displayed time.
    pub(super) fn reached(&self, player: &Player) -> usize {
        let passed = self.preview.stages.partition_point(|stage| stage.time() < player.clock());
        let happened = self.happened(player.event());
        let is_held = (passed + 1..=happened).contains(&self.progress.reached);
        if is_held { self.progress.reached } else { happened }
    }

    /// Returns the event of the next stage or of the step's end, and the pace on the way there.
    pub(super) fn hold(&self, player: &Player) -> Option<(EventId, Pace)> {
        if self.progress.held_ns > 0 {
            return Some((player.event(), Pace::holding(player.clock())));
        }
        let (shown, ahead) = self.preview.stages.split_at(self.progress.reached);
        let (event, time) = match ahead.first() {
            Some(stage) => (stage.event_id(), stage.time()),
            None => (EventId(self.preview.end.0), Time(self.preview.end.1)),
        };
        let from = shown.last().map_or(Time(self.preview.first_ns()), Stage::time);
        (!ahead.is_empty() || player.event() < event).then(|| (event, Pace::between(from, time)))
    }

    pub(super) fn hold_reached(&mut self, event: EventId) {
        if self.progress.held_ns == 0 && self.progress.reached < self.happened(event) {
            self.progress.reached += 1;
            self.progress.held_ns = Pace::STAGE_NS;
        }
    }

    /// Shows the stage at a [place](Stage::place) if it belongs to this event, and returns its time.
    pub(super) fn show_place(&mut self, place: usize, event: EventId) -> Option<Time> {
        let stage = self.preview.stage_at(place).filter(|stage| stage.event_id() == event)?;
        self.progress.chosen = Some(place);
        if let Some(at) = self.preview.stages.iter().position(|stage| stage.place == place) {
            self.progress.reached = at + 1;
        }
        Some(stage.time())
    }
}

impl StepList {
    /// Switches to the stages of another picture, and stays at the shown stage if that picture has it.
    pub(crate) fn set_scope(&mut self, player: &Player, scope: Scope) {
        if std::mem::replace(&mut self.scope, scope) == scope {
            return;
        }
        let shown = self.shown_stage(player).map(|(_, stage)| stage.place);
        let event = player.event();
        let Some(open) = &mut self.open else { return };
        open.preview.set_scope(scope);
        let same = [open.progress.chosen, shown].into_iter().flatten().find_map(|place| {
            open.preview.stages.iter().position(|it| it.event_id() == event && it.place == place)
        });
        open.progress.reached = same.map_or(open.happened(event), |at| at + 1);
    }

    /// Counts all stages up to the displayed event as shown.
    pub(crate) fn skip_passed_stages(&mut self, player: &Player) {
        if let Some(open) = &mut self.open {
            open.progress =
                Progress { reached: open.happened(player.event()), ..Progress::default() };
        }
    }

    /// Makes *Auto* go on from the stage that the user sees, after a seek or a pause.
    pub(crate) fn resume_stages(&mut self, player: &Player) {
        let (reached, _) = self.stage_counts(player);
        if let Some(open) = &mut self.open {
            open.progress = Progress { reached, ..Progress::default() };
        }
    }

    /// Counts real time toward the end of the stage that is held.
    pub(crate) fn count_held(&mut self, elapsed_ns: u64) {
        if let Some(open) = &mut self.open {
            open.progress.held_ns = open.progress.held_ns.saturating_sub(elapsed_ns);
        }
    }

    /// Chooses a stage of the open step, and returns the point to which the run must go.
    pub(crate) fn visit(&mut self, at: usize) -> Option<(EventId, Time)> {
        let open = self.open.as_mut()?;
        let stage = open.preview.stages.get(at)?;
        open.progress =
            Progress { reached: at + 1, chosen: Some(stage.place), ..Progress::default() };
        self.visits += 1;
        Some((stage.event_id(), stage.time()))
    }

    /// Returns the view before an event of the open step.
    pub(crate) fn view_before(&mut self, event: EventId, query: &Query) -> Option<View> {
        let OpenStep { preview, progress, .. } = self.open.as_deref_mut()?;
        progress.before.take_if(|(known, asked, _)| *known != event || asked != query);
        let build = || (event, *query, Viewer::new().view(&preview.world_at(event.0 - 1), query));
        Some(progress.before.get_or_insert_with(build).2.clone())
    }
}
