//! The view model: a frame split into one reference-counted part per panel.
//!
//! An unchanged part keeps its pointer, so a panel can skip rendering after a pointer comparison.

use std::rc::Rc;

use sim_view::exercise::ExerciseView;
use sim_view::invariant::Violation;
use sim_view::{
    ActionView, Annotations, ChallengeView, ClientsView, ClusterView, Condition, CrashTestView,
    DiagramView, ExpectationView, Heading, InvariantView, LogLine, LogView, MessageCard,
    NarrationView, Node, NodeView, OverTimeView, Role, ServerView, SideView, StepsView,
    StorageView, Trail, Transit, View, WriteView,
};

use web_protocol::{Frame, Playback};

use super::engine::inside::Inside;

/// With more events between two frames, most tiles change in every frame.
const BUSY_EVENTS: u64 = 30;

/// A frame, as sent by the worker.
pub(crate) type ViewFrame = Frame<View>;

/// The newest frame, split into parts.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ViewModel {
    pub(crate) playback: Playback,
    /// Virtual time.
    pub(crate) now_ns: u64,
    /// Number of events executed.
    pub(crate) event: u64,
    /// Length of a server's tick.
    pub(crate) tick_ns: u64,
    /// The servers, in the order of their numbers.
    pub(crate) nodes: Rc<Vec<NodeView>>,
    /// The values, clients and votes in the cluster picture.
    pub(crate) annotations: Rc<Annotations>,
    /// The recent messages, if a panel shows them.
    pub(crate) diagram: Option<Rc<DiagramView>>,
    /// The selected message.
    pub(crate) card: Option<Rc<MessageCard>>,
    /// The servers' logs, if a panel shows them.
    pub(crate) logs: Rc<Vec<LogView>>,
    /// The messages in flight that those logs are drawn with.
    pub(crate) transits: Rc<Vec<Transit>>,
    /// The selected server's sizes through the run, while they are shown.
    pub(crate) over_time: Option<Rc<OverTimeView>>,
    /// A story's run with and without its injected bugs.
    pub(crate) sides: Rc<Vec<SideView>>,
    /// The names of the injected bugs.
    pub(crate) bugs: Rc<Vec<String>>,
    pub(crate) leader: Option<Node>,
    /// Groups of servers that can reach each other.
    pub(crate) groups: Rc<Vec<Vec<Node>>>,
    /// The members that have a vote, while the network is partitioned.
    pub(crate) voters: Rc<Vec<Node>>,
    /// Whether a link disturbs messages, or is cut in one direction.
    pub(crate) has_link_faults: bool,
    /// The sender and the receiver of each direction that is cut on its own.
    pub(crate) cuts: Rc<Vec<(Node, Node)>>,
    /// The servers with a delay on all their messages.
    pub(crate) slowed: Rc<Vec<Node>>,
    /// Clients and loads.
    pub(crate) clients: Rc<ClientsView>,
    /// The story's text.
    pub(crate) narration: Option<Rc<NarrationView>>,
    /// The notes on the steps, in the form of a story's notes.
    pub(crate) notes: Option<Rc<NarrationView>>,
    pub(crate) heading: Rc<Heading>,
    /// The attempt, if the run is a challenge.
    pub(crate) challenge: Option<Rc<ChallengeView>>,
    /// The attempt, if the run is an exercise.
    pub(crate) exercise: Option<Rc<ExerciseView>>,
    /// Recent events.
    pub(crate) log: Rc<Vec<LogLine>>,
    /// Every `expect`.
    pub(crate) expectations: Rc<Vec<ExpectationView>>,
    /// The status of each invariant.
    pub(crate) promises: Rc<Vec<InvariantView>>,
    pub(crate) violations: Rc<Vec<Violation>>,
    /// The selected server's details.
    pub(crate) server: Option<Depth>,
    /// Whether the panel is [from the frame before](ViewModel::take_turns).
    pub(crate) has_old_panel: bool,
    /// Whether another run has opened since this frame.
    pub(crate) is_outdated: bool,
    /// The followed writes, oldest first.
    pub(crate) writes: Rc<Vec<WriteView>>,
    /// The trace of the console's last request.
    pub(crate) trail: Option<Rc<Trail>>,
    /// The stages of the step at the displayed time.
    pub(crate) action: Rc<ActionView>,
    /// The list of steps, if the run has one.
    pub(crate) steps: Option<Rc<StepsView>>,
    /// The open crash test. The view then shows the servers of its selected cell.
    pub(crate) crash_test: Option<Rc<CrashTestView>>,
}

/// A server's details, split into parts.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Depth {
    pub(crate) node: Node,
    /// Where it keeps its data, if a panel shows that.
    pub(crate) storage: Option<Rc<StorageView>>,
    /// Engine-specific details.
    pub(crate) inside: Inside,
}

impl ViewModel {
    /// Splits a frame into parts, reusing the unchanged parts of `before`.
    pub(crate) fn after(before: Option<&ViewModel>, picture: ViewFrame) -> ViewModel {
        let View {
            cluster,
            challenge,
            exercise,
            annotations,
            diagram,
            card,
            logs,
            transits,
            over_time,
            sides,
            server,
            storage,
            writes,
            trail,
        } = picture.view;
        let trail_before = before.and_then(|scene| scene.trail.as_ref());
        let depth_before = before.and_then(|scene| scene.server.as_ref());
        ViewModel {
            logs: keep(before.map(|scene| &scene.logs), logs),
            transits: keep(before.map(|scene| &scene.transits), transits),
            annotations: keep(before.map(|scene| &scene.annotations), annotations),
            diagram: diagram.map(|now| keep(before.and_then(|scene| scene.diagram.as_ref()), now)),
            card: card.map(|now| keep(before.and_then(|scene| scene.card.as_ref()), now)),
            challenge: challenge
                .map(|now| keep(before.and_then(|scene| scene.challenge.as_ref()), now)),
            exercise: exercise
                .map(|now| keep(before.and_then(|scene| scene.exercise.as_ref()), now)),
            over_time: over_time
                .map(|now| keep(before.and_then(|scene| scene.over_time.as_ref()), now)),
            sides: Rc::new(sides),
            server: server.map(|server| Depth::after(depth_before, server, storage)),
            writes: keep(before.map(|scene| &scene.writes), writes),
            trail: trail.map(|trail| keep(trail_before, trail)),
            action: keep(before.map(|scene| &scene.action), picture.action),
            steps: picture
                .steps
                .map(|now| keep(before.and_then(|scene| scene.steps.as_ref()), now)),
            notes: picture
                .notes
                .map(|now| keep(before.and_then(|scene| scene.notes.as_ref()), now)),
            heading: keep(before.map(|scene| &scene.heading), picture.heading),
            crash_test: picture
                .crash_test
                .map(|now| keep(before.and_then(|scene| scene.crash_test.as_ref()), *now)),
            ..ViewModel::of_cluster(before, picture.playback, cluster)
        }
    }

    /// Under a heavy load, lets the cluster and the panel take turns: each keeps its last picture in every other frame.
    /// They are unreadable at that rate, and drawing both would make the messages stutter. A paused run and a stage
    /// always show one moment.
    pub(crate) fn take_turns(&mut self, before: &ViewModel) {
        let is_busy = self.playback.playing
            && !self.playback.is_auto
            && self.clients.has_load
            && self.event > before.event + BUSY_EVENTS
            && self.nodes.len() == before.nodes.len();
        self.has_old_panel = is_busy && !before.has_old_panel;
        if self.has_old_panel {
            self.server.clone_from(&before.server);
            self.logs.clone_from(&before.logs);
            self.transits.clone_from(&before.transits);
            self.diagram.clone_from(&before.diagram);
        } else if is_busy {
            self.nodes.clone_from(&before.nodes);
            self.annotations.clone_from(&before.annotations);
            self.clients.clone_from(&before.clients);
            self.steps.clone_from(&before.steps);
        }
    }

    fn of_cluster(
        before: Option<&ViewModel>,
        playback: Playback,
        cluster: ClusterView,
    ) -> ViewModel {
        ViewModel {
            playback,
            now_ns: cluster.now_ns,
            event: cluster.event,
            tick_ns: cluster.tick_ns,
            leader: cluster.leader,
            nodes: keep(before.map(|scene| &scene.nodes), cluster.nodes),
            groups: keep(before.map(|scene| &scene.groups), cluster.groups),
            has_link_faults: cluster.has_link_faults,
            cuts: keep(before.map(|scene| &scene.cuts), cluster.cuts),
            slowed: keep(before.map(|scene| &scene.slowed), cluster.slowed),
            clients: keep(before.map(|scene| &scene.clients), cluster.clients),
            narration: cluster
                .narration
                .map(|told| keep(before.and_then(|scene| scene.narration.as_ref()), told)),
            log: keep(before.map(|scene| &scene.log), cluster.log),
            expectations: keep(before.map(|scene| &scene.expectations), cluster.expectations),
            promises: keep(before.map(|scene| &scene.promises), cluster.invariants),
            violations: keep(before.map(|scene| &scene.violations), cluster.violations),
            bugs: keep(before.map(|scene| &scene.bugs), cluster.bugs),
            voters: keep(before.map(|scene| &scene.voters), cluster.voters),
            logs: Rc::default(),
            transits: Rc::default(),
            annotations: Rc::default(),
            challenge: None,
            exercise: None,
            diagram: None,
            card: None,
            over_time: None,
            sides: Rc::default(),
            server: None,
            has_old_panel: false,
            is_outdated: false,
            writes: Rc::default(),
            trail: None,
            action: Rc::default(),
            steps: None,
            notes: None,
            heading: Rc::default(),
            crash_test: None,
        }
    }

    /// Returns the title of the story, challenge, exercise or run.
    pub(crate) fn title(&self) -> Option<&str> {
        let of_exercise = self.exercise.as_ref().map(|exercise| exercise.title.as_str());
        let of_story = self.narration.as_ref().map(|story| story.title.as_str());
        self.challenge
            .as_ref()
            .map(|challenge| challenge.title.as_str())
            .or(of_story)
            .or(of_exercise)
            .or(Some(self.heading.title.as_str()).filter(|title| !title.is_empty()))
    }

    /// Whether the run is a story, a challenge or an exercise, whose scenario says what to show.
    pub(crate) fn is_guided(&self) -> bool {
        self.narration.is_some() || self.challenge.is_some() || self.exercise.is_some()
    }

    /// Whether the user follows a step: one just made, or one that is paused at a stage.
    pub(crate) fn is_following_step(&self) -> bool {
        !(self.action.names.is_empty() || self.action.is_replayed && self.playback.playing)
    }

    /// Returns a server by its number.
    pub(crate) fn node(&self, node: Node) -> Option<&NodeView> {
        self.nodes.iter().find(|view| view.node == node)
    }

    /// Returns whether the network has no partition, loss or delay.
    pub(crate) fn is_whole(&self) -> bool {
        self.groups.len() < 2 && !self.has_link_faults
    }
}

impl Depth {
    fn after(before: Option<&Depth>, server: ServerView, storage: Option<StorageView>) -> Depth {
        Depth {
            node: server.node,
            storage: storage.map(|now| keep(before.and_then(|depth| depth.storage.as_ref()), now)),
            inside: Inside::after(before.map(|depth| &depth.inside), server.inside),
        }
    }
}

/// Reuses the previous pointer if the value is unchanged.
pub(super) fn keep<T: PartialEq>(before: Option<&Rc<T>>, now: T) -> Rc<T> {
    match before {
        Some(before) if **before == now => Rc::clone(before),
        _ => Rc::new(now),
    }
}

/// A server's displayed role: its raft role, or why it is not running.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part {
    /// ◆
    Leader,
    /// △, in the pre-vote phase.
    PreCandidate,
    /// △
    Candidate,
    /// ○
    Follower,
    /// □, a follower without a vote.
    Learner,
    /// ○ with a dashed outline: reading its disk.
    Booting,
    /// ○ with a dashed outline: never started.
    New,
    /// ✗, powered off.
    Down,
    /// ✗, exited with an error.
    Failed,
}

impl Part {
    pub(crate) fn of(node: &NodeView) -> Part {
        match (&node.condition, node.role) {
            (Condition::Down, _) if node.boots == 0 => Part::New,
            (Condition::Down, _) => Part::Down,
            (Condition::Failed { .. }, _) => Part::Failed,
            (Condition::Booting, _) => Part::Booting,
            (Condition::Up, Role::Leader) => Part::Leader,
            (Condition::Up, Role::Candidate) => Part::Candidate,
            (Condition::Up, Role::PreCandidate) => Part::PreCandidate,
            (Condition::Up, Role::Follower) if node.is_learner => Part::Learner,
            (Condition::Up, Role::Follower) => Part::Follower,
        }
    }

    /// Returns whether the process is running or starting.
    pub(crate) fn is_up(self) -> bool {
        self != Part::New && !self.is_gone()
    }

    /// Returns whether the process has run and is now down.
    pub(crate) fn is_gone(self) -> bool {
        matches!(self, Part::Down | Part::Failed)
    }

    /// Class name in the stylesheets.
    pub(crate) fn class(self) -> &'static str {
        match self {
            Part::Leader => "leader",
            Part::Candidate | Part::PreCandidate => "candidate",
            Part::Follower => "follower",
            Part::Learner => "learner",
            Part::Booting | Part::New => "booting",
            Part::Down | Part::Failed => "down",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn picture(now_ns: u64, commit: u64) -> ViewFrame {
        let mut view = View::default();
        view.cluster.now_ns = now_ns;
        view.cluster.clients.acknowledged = commit;
        Frame {
            playback: Playback::default(),
            action: sim_view::ActionView::default(),
            steps: None,
            heading: Heading::default(),
            notes: None,
            crash_test: None,
            view,
        }
    }

    #[test]
    fn heavy_load_updates_cluster_and_panel_in_turns_and_both_at_a_pause() {
        let mut shown = ViewModel::after(None, picture(0, 0));
        let commits = [1, 2, 3, 4, 5].map(|number| {
            let mut frame = picture(number, number);
            frame.playback = Playback { playing: number < 5, is_auto: false, ..frame.playback };
            frame.view.cluster.event = number * 100;
            frame.view.cluster.clients.has_load = true;
            frame.view.logs = vec![LogView { committed: number, ..LogView::default() }];
            let mut next = ViewModel::after(Some(&shown), frame);
            next.take_turns(&shown);
            shown = next;
            (shown.clients.acknowledged, shown.logs.first().map(|log| log.committed))
        });
        assert_eq!(commits, [(1, None), (1, Some(2)), (3, Some(2)), (3, Some(4)), (5, Some(5))]);
    }

    #[test]
    fn a_piece_that_did_not_change_is_the_same_piece() {
        let one = ViewModel::after(None, picture(1, 7));
        let two = ViewModel::after(Some(&one), picture(2, 7));
        assert!(Rc::ptr_eq(&one.clients, &two.clients));
        assert!(Rc::ptr_eq(&one.log, &two.log));
        assert_eq!(two.now_ns, 2);
        let three = ViewModel::after(Some(&two), picture(3, 8));
        assert!(!Rc::ptr_eq(&two.clients, &three.clients));
    }
}
