//! Builds frames and summaries for the displayed point in time.
use phrase::{Phrase, say};
use sim::scenario::Node;
use sim::view::{Condition, Opened, Query, Role, Scope, Trail, View, Window};
use sim::world::World;
use sim_tools::viewer::{Viewer, archive, card, contents, diagram};

use super::Run;
use web_protocol::{
    Answer, Frame, NodeState, Playback, ROWS_MAX, Refusal, Selection, SessionState, Span,
};

impl Run {
    /// Sets the data that frames contain.
    pub fn select(&mut self, selection: &Selection) {
        let window = |window: Window| Window { rows: window.rows.min(ROWS_MAX), ..window };
        (self.has_stages, self.is_by_hand) = (selection.has_stages, selection.is_by_hand);
        self.over_time = selection.over_time;
        let is_in_database = matches!(selection.opened, Some(Opened::Database(_)));
        self.set_scope(if is_in_database { Scope::Database } else { Scope::Overview });
        self.query = Query {
            node: selection.node.as_deref().and_then(|name| self.node_named(name)),
            has_logs: selection.has_logs,
            has_extents: selection.has_extents,
            has_diagram: selection.has_diagram,
            message: selection.message,
            has_loop: selection.has_loop,
            has_storage: selection.has_storage,
            opened: selection.opened,
            stage: selection.stage,
            entry: selection.entry,
            record: selection.record,
            keys: window(selection.keys),
            steps: window(selection.steps),
            step: selection.step,
            cut: selection.cut,
            until: selection.until,
        };
    }

    fn node_named(&self, name: &str) -> Option<Node> {
        (1..=self.crashed().unwrap_or(self.world()).spec().nodes)
            .map(Node)
            .find(|node| node.to_string() == name)
    }

    /// Builds and encodes a frame.
    pub fn frame(&mut self, stalled: bool) -> Vec<u8> {
        self.frames = self.frames.wrapping_add(1);
        self.follow_step();
        let mut view = self.staged_view();
        self.show_crashed(&mut view);
        view.cluster.now_ns = self.clock_ns().max(view.cluster.now_ns);
        view.cluster.narration = self.shown().narrate(self.clock_ns(), &self.guesses);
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
        // A story must not give away what comes next.
        if view.diagram.is_some() && self.timeline.is_earlier() && view.cluster.narration.is_none()
        {
            let whole = diagram(self.world());
            if whole.since_ns <= view.cluster.now_ns {
                view.diagram = Some(whole);
                view.card = view.card.or_else(|| card(self.world(), self.query.message?));
            }
        }
        if let Some(beside) = &mut self.beside {
            let own = self.viewer.side(self.timeline.shown());
            view.sides = vec![own, beside.view(view.cluster.now_ns)];
        }
        view.over_time = self.over_time_view();
        let frame = Frame {
            number: self.frames,
            playback: self.playback(stalled),
            action: self.action_view(),
            steps: self.steps_view(),
            crash_test: self.crash_test_view(),
            view,
        };
        frame.encode().expect("a picture is plain data")
    }

    /// Returns the playback state.
    pub fn playback(&self, stalled: bool) -> Playback {
        let speed = self.pace().map_or(self.playhead.speed(), |pace| pace.speed(self.shown()));
        let (is_auto, can_undo) =
            (self.is_auto(), self.undone_ns().is_some() && self.replay_percent().is_none());
        let span = Span {
            first_ns: self.timeline.branch().first().now_ns(),
            newest: self.world().event(),
            newest_ns: self.world().now_ns(),
            end_ns: self.end_ns,
            is_passing: self.is_travelling(),
            is_earlier: self.timeline.is_earlier(),
        };
        let (playing, behind) = (self.mode.is_playing(), self.mode.is_behind());
        let is_skipping = self.mode.is_skipping();
        Playback {
            playing,
            speed,
            is_auto,
            can_undo,
            stalled,
            behind,
            is_skipping,
            is_idle: self.is_idle(),
            replay_percent: self.replay_percent(),
            is_running_ahead: self.is_running_ahead(),
            limit: self.reached_limit(),
            span,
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
        let refused = |message: Phrase| Refusal::NotPossible { message };
        let world = self.crashed().unwrap_or(self.shown());
        if !(1..=world.spec().nodes).contains(&node.0) {
            return Err(refused(say!("server" => "there is no {node}")));
        }
        read(world).map_err(|error| refused(say!("the disk of {node} cannot be read: {error}")))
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
            virtual_ns: cluster.now_ns.max(self.playhead.now_ns()),
            playing: self.mode.is_playing(),
            leader: cluster.leader.map(|node| node.to_string()),
            nodes: nodes.collect(),
        }
    }

    /// Returns the trace of the console's last request.
    pub fn trail(&self) -> Option<&Trail> {
        self.shown().trails().last()
    }

    /// Makes the next frame and the next news complete, for a UI that has shown another run.
    pub fn forget_what_was_told(&mut self) {
        (self.viewer, self.told) = (Viewer::new(), None);
        if let Some(game) = &self.game {
            self.viewer.follow(game.attempt.key.as_deref());
        }
        self.journal.forget_what_was_told();
    }

    /// Returns the run as the text of a scenario.
    pub fn text(&self) -> String {
        self.scenario().to_string()
    }

    /// Returns the fingerprint as 16 hexadecimal digits.
    pub fn fingerprint(&self) -> String {
        format!("{:016x}", self.shown().fingerprint())
    }
}

fn role(role: Role) -> &'static str {
    match role {
        Role::Leader => "leader",
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::PreCandidate => "pre-candidate",
    }
}
