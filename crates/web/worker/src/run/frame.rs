//! Builds frames and summaries for the displayed point in time.

use phrase::{Phrase, say};
use sim::scenario::{Node, Scenario};
use sim::view::{
    ActionView, Comparison, Condition, Dashed, Opened, Picture, Query, Role, Scope, StepsView,
    View, Window,
};
use sim::world::World;
use sim_tools::stages::remedies;
use sim_tools::timeline::Beside;
use sim_tools::viewer::{Viewer, archive, card, contents, diagram};
use web_protocol::{
    Answer, Frame, NodeState, Playback, ROWS_MAX, Refusal, RunKind, Selection, SessionState,
};

use super::{Run, messages};
use crate::position::{Position as _, Time};
use crate::reply::syntax;
use crate::steps::{hold_back, hold_back_startup};

/// The most events on the way to a note of a story that is not open. They run in one turn of the worker.
const STORY_EVENTS_MAX: u64 = 200_000;

/// What the page wants to see, and what it has got.
#[derive(Default)]
pub(super) struct Screen {
    pub(super) selection: Selection,
    /// A story's run without its injected bugs, while it is shown beside this one.
    pub(super) beside: Option<Box<Beside>>,
    pub(super) found: messages::Found,
    viewer: Viewer,
}

impl Screen {
    /// Takes over from the screen of a run that this one replaces.
    pub(super) fn follow(&mut self, old: &Screen) {
        self.selection = old.selection;
    }

    pub(super) fn is_beside_behind(&self, clock: Time) -> bool {
        self.beside.as_ref().is_some_and(|beside| beside.is_behind(clock.0))
    }
}

impl Run {
    /// Sets the data that frames contain.
    pub fn select(&mut self, selection: &Selection) {
        let is_in_database = matches!(selection.query.opened, Some(Opened::Database(_)));
        let scope = if is_in_database { Scope::Database } else { Scope::Overview };
        self.list.set_scope(&self.player, scope);
        self.screen.selection = *selection;
    }

    pub(super) fn query(&self) -> Query {
        let query = self.screen.selection.query;
        let keys = Window { rows: query.keys.rows.min(ROWS_MAX), ..query.keys };
        let servers = 1..=self.crashed().unwrap_or(self.world()).spec().nodes;
        let node = query.node.filter(|node| servers.contains(&node.0));
        // A simulated cluster has no secrets, and lessons show its password hashes.
        let masks_secrets = query.masks_secrets && self.kind.rules().may_hold_secrets;
        Query { node, keys, masks_secrets, ..query }
    }

    /// Shows a story's run without its injected bugs beside it, or hides that run.
    pub(crate) fn show_beside(&mut self, is_shown: bool) {
        let beside = if is_shown { Beside::without_bugs(self.timeline()) } else { None };
        self.screen.beside = beside.map(Box::new);
    }

    /// Builds and encodes a frame.
    pub fn frame(&mut self, stalled: bool) -> Vec<u8> {
        self.follow_step();
        let mut view = self.staged_view();
        self.show_crashed(&mut view);
        view.cluster.now_ns = self.player.clock().0.max(view.cluster.now_ns);
        view.cluster.narration = self.shown().narrate(self.player.clock().0);
        if let Some(game) = self.game() {
            game.attempt.show(&mut view);
        }
        if let Some(attempt) = self.exercise() {
            view.exercise = Some(attempt.view());
            // The picture shows only the servers, as they are after the last line.
            view.annotations =
                sim::view::Annotations { remarks: attempt.remarks(), ..Default::default() };
            view.cluster.messages.clear();
            view.cluster.losses.clear();
        }
        if view.diagram.is_some() && self.player.is_earlier() && !self.screen.selection.hides_future
        {
            let whole = diagram(self.world());
            if whole.since_ns <= view.cluster.now_ns {
                view.diagram = Some(whole);
                view.card =
                    view.card.or_else(|| card(self.world(), self.screen.selection.query.message?));
            }
        }
        if let Some(beside) = &mut self.screen.beside {
            let own = self.screen.viewer.side(self.player.shown());
            view.sides = vec![own, beside.view(view.cluster.now_ns)];
        }
        view.over_time = self.over_time_view();
        let arrival = self.arrival().map(Box::new);
        if let Some((diagram, arrival)) = view.diagram.as_mut().zip(arrival.as_ref()) {
            messages::show_in(diagram, &arrival.card.hop);
        }
        let frame = Frame {
            playback: self.playback(stalled),
            action: ActionView { arrival, ..self.action_view() },
            steps: self.has_list().then(|| self.steps_view()),
            heading: self.commentary().heading.clone(),
            notes: self.list.narration(&self.player, self.commentary()),
            crash_test: self.crash_test_view(),
            view,
        };
        frame.encode().expect("a picture is plain data")
    }

    /// Builds the view of the displayed time, without what the later stages of the same event do.
    fn staged_view(&mut self) -> View {
        let mut query = self.query();
        let world = self.player.pictured();
        let is_booting = |node| world.machine(node).server().is_some_and(|it| it.is_booting());
        let stage = self.list.shown_stage(&self.player).map(|(_, stage)| stage).filter(|stage| {
            stage
                .view
                .node
                .is_some_and(|node| stage.time() == self.player.clock() || is_booting(node))
        });
        if let Some(stage) = stage
            && let Picture::Startup(startup) = stage.view.picture
            && stage.view.node == query.node
        {
            query.stage = Some(startup);
        }
        self.screen.viewer.enter_branch(self.player.branch());
        let mut view = self.screen.viewer.view(world, &query);
        if let Some(stage) = stage
            && let Picture::Startup(startup) = stage.view.picture
            && let Some(log) = stage.view.node.and_then(|node| view.logs.get_mut(node.index()))
        {
            hold_back_startup(log, startup);
        }
        if let Some((picture, event)) = stage.map(|stage| (stage.view.picture, stage.event_id()))
            && matches!(
                picture,
                Picture::BeforeWrite
                    | Picture::Buffered
                    | Picture::BeforeApply
                    | Picture::BeforeMeta
            )
            && let Some(before) = self.list.view_before(event, &query)
        {
            hold_back(&mut view, before, picture);
        }
        view
    }

    fn action_view(&self) -> ActionView {
        let is_earlier = self.player.is_earlier();
        let idle = ActionView {
            refusal: self.remarks.refusal.clone(),
            offer: self.remarks.offer.clone(),
            dropped: self.remarks.dropped.clone(),
            undone: if is_earlier { None } else { self.remarks.undone.clone() },
            past_read: if is_earlier { self.remarks.past_read.clone() } else { None },
            remedies: remedies(self.player.pictured()),
            ..ActionView::default()
        };
        self.list.describe(&self.player, idle, !self.is_live())
    }

    fn steps_view(&mut self) -> StepsView {
        let mut view = self.list.view(&self.player, &self.journal, !self.is_surveying());
        self.add_message_moves(&mut view);
        let with_effect = |it| Comparison { effect: self.effect(Dashed::Original, None), ..it };
        StepsView {
            can_change: self.kind.rules().is_editable,
            can_note: !self.is_narrated(),
            comparison: view.comparison.map(with_effect),
            counterpart: self.counterpart(),
            ..view
        }
    }

    /// Returns the playback state.
    pub fn playback(&self, stalled: bool) -> Playback {
        let player = &self.player;
        let pace = player.pace(self.pacing());
        Playback {
            playing: player.is_playing(),
            speed: pace.map_or(player.selected_speed(), |pace| pace.speed(self.shown())),
            is_auto: self.is_auto(),
            can_undo: self.undone_time().is_some() && player.replay_percent().is_none(),
            stalled,
            behind: player.is_behind(),
            is_skipping: player.is_skipping(),
            is_idle: self.is_idle(),
            replay_percent: player.replay_percent(),
            is_running_ahead: player.is_running_ahead(),
            limit: if self.is_moving() { None } else { self.growth.reached(player) },
            span: player.span(),
        }
    }

    /// Returns a server's disk contents at the displayed point in time.
    pub fn disk(&self, node: Node) -> Result<Answer, Refusal> {
        self.read_disk(node, |world| {
            contents(world, node).map(Answer::Disk).map_err(|error| say!("{error}"))
        })
    }

    /// Returns the same files as an archive.
    pub fn archive(&self, node: Node, modified: u64) -> Result<Answer, Refusal> {
        self.read_disk(node, |world| archive(world, node, modified).map(Answer::File))
    }

    fn read_disk(
        &self,
        node: Node,
        read: impl FnOnce(&World) -> Result<Answer, Phrase>,
    ) -> Result<Answer, Refusal> {
        let world = self.crashed().unwrap_or(self.shown());
        if !(1..=world.spec().nodes).contains(&node.0) {
            return Err(say!("server" => "there is no {node}").into());
        }
        read(world).map_err(|error| say!("the disk of {node} cannot be read: {error}").into())
    }

    /// Returns a summary of the session.
    pub fn state(&self) -> SessionState {
        let View { cluster, .. } = Viewer::new().view(self.shown(), &Query::default());
        let nodes = cluster.nodes.into_iter().map(|node| {
            let up = matches!(node.condition, Condition::Up | Condition::Booting);
            NodeState {
                name: node.name,
                role: if up { role(node.role) } else { "down" }.to_string(),
                term: node.term,
                commit: node.commit,
                applied: node.applied,
                up,
                fatal: match node.condition {
                    Condition::Failed { reason } => Some(reason),
                    Condition::Up | Condition::Booting | Condition::Down => None,
                },
            }
        });
        SessionState {
            event: cluster.event,
            virtual_ns: self.player.clock().0,
            playing: self.player.is_playing(),
            leader: cluster.leader.map(|node| node.to_string()),
            nodes: nodes.collect(),
        }
    }

    /// Returns the trace of the console's last request.
    pub(crate) fn trail(&self) -> Option<Box<sim::view::Trail>> {
        self.shown().trails().last().cloned().map(Box::new)
    }

    /// Finds the note that a line of the scenario belongs to. There is none if the run opens in the workbench.
    pub(crate) fn find_note(&self, line: u32) -> Answer {
        let is_story = self.is_narrated() || self.is_attempt();
        let note = is_story.then(|| self.world().note_at_line(line)).or(self.note_at_line(line));
        Answer::Note(note.and_then(|note| note.try_into().ok()))
    }

    /// Makes the next frame and the next transcript complete, for a page that has shown another run.
    pub(crate) fn forget_what_was_sent(&mut self) {
        self.screen.viewer = Viewer::new();
        if let RunKind::Challenge(game) = &self.kind {
            self.screen.viewer.follow(game.attempt.key.as_deref());
        }
        self.journal.forget_what_was_sent();
    }

    /// Returns the run as the text of a scenario.
    pub fn text(&self) -> String {
        self.with_notes(self.scenario()).to_string()
    }

    /// Returns the fingerprint as 16 hexadecimal digits.
    pub fn fingerprint(&self) -> String {
        format!("{:016x}", self.shown().fingerprint())
    }
}

/// Returns the Storage picture at a note of a story that is not open.
pub fn story_note(text: &str, number: u32) -> Result<Answer, Refusal> {
    let mut run = Run::of_scenario(&Scenario::parse(text).map_err(|error| syntax(&error))?);
    while run.shown().is_before_note(number as usize)
        && run.shown().event() < STORY_EVENTS_MAX
        && run.run_event()
    {}
    let at_ns = run.shown().note_ns(number as usize);
    let note = at_ns.and_then(|at_ns| run.shown().narrate(at_ns));
    let note = note.ok_or_else(|| say!("the story does not reach note {number}"))?;
    let server = note.look.as_ref().map(|look| look.node);
    let query =
        Query { node: server, has_storage: true, stage: note.staging.stage, ..Query::default() };
    let mut view = Viewer::new().view(run.shown(), &query);
    view.cluster.narration = Some(note);
    Ok(Answer::View(Box::new(view)))
}

fn role(role: Role) -> &'static str {
    match role {
        Role::Leader => "leader",
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::PreCandidate => "pre-candidate",
    }
}
