//! Steps a copy of the world, and collects the stages of what an action has started: a request, an election, or a
//! server's way back into its cluster.

use phrase::{Phrase, say};
use sim::base::{ClientId, Node};
use sim::engine::Operation;
use sim::scenario::{Action, Fault};
use sim::trace::TraceEvent;
use sim::view::{StageName, StageView, StorageChange};
use sim::workload::LoadCommand;
use sim::world::World;

use super::consequences::Consequences;
use super::durability::are_all_reliable;
use super::last_write::{Interrupted, LastWrite, last_written, missing};
use super::load::Load;
use super::narrator::{Startup, Topic, narrator};
use super::request::Request;
use super::watches::Watches;
use super::{Stage, autopurge, expectation, faults};
use crate::tasks::Step;
use crate::viewer::power_cut;

pub(super) struct Observer {
    world: World,
    selected: Option<Node>,
    stages: Vec<Stage>,
    /// The position of the current line's first stage.
    line_start: usize,
    /// The last event that belongs to the action, and its time.
    end: (u64, u64),
    /// Whether a line is scheduled and has not run yet.
    awaits_action: bool,
    /// Whether that line only prepares a later one.
    is_preparation: bool,
    /// The servers that the current line names.
    named: Vec<Node>,
    /// Whether the current line asks for work on their files. A new ZooKeeper leader takes a snapshot unasked.
    is_about_files: bool,
    /// The positions of the stages of each candidate's campaign. Only one campaign is kept, if possible the winner's.
    campaigns: Vec<(usize, Node)>,
    /// The reason and the position of each *Prerequisite* stage.
    preparations: Vec<(Phrase, usize)>,
    consequences: Consequences,
    request: Option<Request>,
    watches: Watches,
    /// The position of the current line's expectation, until it has a verdict.
    expectation: Option<usize>,
    interrupted: Option<Interrupted>,
    joining: Option<Joining>,
    last_write: Option<LastWrite>,
    /// When a server last stopped, or the network split.
    outage_ns: Option<u64>,
    /// The running servers that reach no majority.
    cut_off: Vec<Node>,
    load: Option<Load>,
}

/// A server that is rejoining the cluster.
struct Joining {
    node: Node,
    /// The last stage of its startup, which waits for the end of the startup.
    started: Option<StageView>,
    /// The leader's commit index when the server first followed it.
    target: Option<u64>,
    has_installed_snapshot: bool,
    /// Whether it has started from files.
    had_log: bool,
}

impl Joining {
    fn new(node: Node, started: Option<StageView>) -> Joining {
        Joining { node, started, target: None, has_installed_snapshot: false, had_log: true }
    }
}

impl Observer {
    pub(super) fn new(mut world: World, selected: Option<Node>) -> Observer {
        world.keep_records();
        Observer {
            selected,
            stages: Vec::new(),
            line_start: 0,
            end: (world.event(), world.now_ns()),
            awaits_action: false,
            is_preparation: false,
            named: Vec::new(),
            is_about_files: false,
            campaigns: Vec::new(),
            preparations: Vec::new(),
            consequences: Consequences::default(),
            request: None,
            watches: Watches::default(),
            expectation: None,
            interrupted: Interrupted::of(&world),
            joining: None,
            last_write: None,
            outage_ns: None,
            cut_off: cut_off(&world),
            load: None,
            world,
        }
    }

    pub(super) fn world(&self) -> &World {
        &self.world
    }

    pub(super) fn enter(&mut self, line: &Step, is_preparation: bool) {
        self.world.perform_at(line.at_ns, line.action.clone());
        (self.is_preparation, self.awaits_action) = (is_preparation, true);
    }

    /// Runs up to and including the next action.
    pub(super) fn run_action(&mut self) {
        self.awaits_action = true;
        while self.awaits_action && self.world.has_action_due(u64::MAX) && self.step() {}
    }

    pub(super) fn finish(mut self) -> (Vec<Stage>, (u64, u64)) {
        let candidates = self.campaigns.iter().map(|(_, candidate)| *candidate);
        let told = candidates.min_by_key(|node| Some(*node) != self.world.leader());
        for (at, candidate) in self.campaigns.into_iter().rev() {
            if Some(candidate) != told {
                self.stages.remove(at);
            }
        }
        (self.stages, self.end)
    }

    /// Whether more stages are to be expected.
    pub(super) fn is_busy(&self) -> bool {
        let world = &self.world;
        let is_unsettled = || {
            // A server starts a nanosecond after its `restart`.
            world.next_event_ns() <= Some(world.now_ns() + 1)
                || self.interrupted.is_some_and(|write| write.is_under_way(world))
                || self.consequences.are_pending(world)
        };
        self.awaits_action
            || self.request.is_some()
            || self.watches.is_busy(world)
            || self.expectation.is_some()
            || self.joining.is_some()
            || self.load.is_some()
            || self.has_begun() && (is_electing(world) || is_unsettled())
    }

    fn has_begun(&self) -> bool {
        !self.stages.is_empty() || !self.named.is_empty()
    }

    /// Says why the next line is needed. If a reason repeats, only its last round has stages.
    pub(super) fn prepare(&mut self, reason: &Phrase) {
        if let Some(&(_, at)) = self.preparations.iter().find(|(known, _)| known == reason) {
            self.preparations.retain(|(_, preparation)| *preparation <= at);
            self.stages.truncate(at + 1);
            self.campaigns.retain(|(campaign, _)| *campaign < at);
            self.line_start = at + 1;
        } else {
            self.preparations.push((reason.clone(), self.stages.len()));
            self.add(StageView::of_cluster(self.selected, StageName::Prerequisite, reason.clone()));
        }
    }

    fn add(&mut self, view: StageView) {
        self.extend_to_now();
        self.stages.push(Stage { event: self.end.0, at_ns: self.end.1, place: 0, view });
    }

    fn extend_to_now(&mut self) {
        self.end = (self.world.event(), self.world.now_ns());
    }

    /// Adds the stages whose names the current line does not have yet. Servers retry, and several do the same.
    fn add_new(&mut self, views: impl IntoIterator<Item = StageView>) {
        for view in views {
            if !self.has_stage(view.name) {
                self.add(view);
            }
        }
    }

    fn has_stage(&self, name: StageName) -> bool {
        self.stages[self.line_start..].iter().any(|known| known.view.name == name)
    }

    /// Runs one event. Returns false if there is none.
    pub(super) fn step(&mut self) -> bool {
        let loads = self.world.clients().workloads().count();
        // An action can add a machine.
        self.world.report_decisions();
        self.watches.prepare(&self.world);
        let Some(event) = self.world.step() else { return false };
        let records: Vec<TraceEvent> = self
            .world
            .trace()
            .of_event(event)
            .into_iter()
            .map(|record| record.what.clone())
            .collect();
        self.follow_request();
        for record in &records {
            self.observe(record, loads);
        }
        let outage = faults::outage(&self.world, &records, self.selected);
        let work = outage
            .as_ref()
            .and_then(|stage| narrator(&self.world).interrupted_work(&self.world, stage.node?));
        self.add_new(outage.into_iter().chain(work));
        self.follow_expectation();
        self.follow_interrupted();
        self.follow_joining();
        self.follow_load();
        self.follow_quorum(&records);
        self.consequences.observe(&self.world, &records, self.end.0 == event);
        true
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "most records are no stage")]
    fn observe(&mut self, record: &TraceEvent, loads: usize) {
        let of_load = self.load.as_mut().and_then(|load| load.observe(&self.world, record));
        self.add_new(of_load);
        if let Some(request) = &mut self.request {
            request.observe(&self.world, record);
        }
        match record {
            TraceEvent::Acted(action) => self.acted(action, loads),
            TraceEvent::Booted(node, _) => self.booted(*node),
            TraceEvent::WatchReceived { stream, answer } => {
                let stage = self.watches.received(*stream, answer);
                self.add_new(stage);
            }
            TraceEvent::Purged { node, files, retained }
                if retained.is_none() || self.selected == Some(*node) =>
            {
                self.add_new([autopurge::stage(*node, files, *retained)]);
            }
            TraceEvent::Reported(node, event) => {
                if let Some(joining) = self.joining.as_mut().filter(|joining| joining.node == *node)
                {
                    joining.has_installed_snapshot |=
                        event.storage_change() == Some(StorageChange::SnapshotInstalled);
                }
                self.offer(narrator(&self.world).event(event, &self.world, *node));
                if self.request.is_some() && self.world.leader() == Some(*node) {
                    self.add_new(narrator(&self.world).new_log_file(event, &self.world, *node));
                }
            }
            _ => {}
        }
    }

    fn acted(&mut self, action: &Action, loads: usize) {
        if std::mem::take(&mut self.awaits_action) {
            self.line_start = self.stages.len();
            self.extend_to_now();
        }
        self.is_about_files =
            matches!(action, Action::Client(_) | Action::Fault(Fault::Snapshot(_)));
        if let Action::Fault(fault) = action {
            self.named =
                fault.targets().into_iter().flat_map(|target| self.world.targets(target)).collect();
            if matches!(fault, Fault::Reload(_)) {
                self.named = self.world.members();
            }
            self.add_new(faults::injected(&self.world, fault, self.named.first().copied()));
            let shown = self.named.iter().min_by_key(|node| Some(**node) != self.selected);
            self.last_write = shown
                .filter(|_| matches!(fault, Fault::Restart(_)))
                .and_then(|node| LastWrite::of(&self.world, *node));
            let before = std::mem::replace(&mut self.cut_off, cut_off(&self.world));
            let is_back =
                |node: &Node| self.world.machine(*node).is_up() && !self.cut_off.contains(node);
            if let Some(node) =
                before.into_iter().filter(is_back).max_by_key(|node| Some(*node) == self.selected)
            {
                self.joining = Some(Joining::new(node, None));
            }
        } else if let Action::Client(request) = action {
            if !self.is_preparation {
                let stage = self.watches.begin(&self.world, &request.command);
                self.add_new(stage);
            }
            self.requested();
        } else if matches!(action, Action::Expect(_)) {
            self.expectation = self.world.judgements().len().checked_sub(1);
        } else if self.world.clients().workloads().count() > loads {
            let is_told =
                !self.is_preparation && matches!(action, Action::Load(LoadCommand::Start(_)));
            let watched = self.selected.or(self.world.leader()).filter(|_| is_told);
            self.load = Some(Load::begin(&self.world, loads, watched));
        }
    }

    fn requested(&mut self) {
        let world = &self.world;
        let is_new =
            |one: &&Operation| one.client == ClientId::CONSOLE && one.started_ns == world.now_ns();
        let Some(operation) = world.clients().all_pending().filter(is_new).last() else { return };
        let has_key = operation.command.key().is_some();
        if !(self.is_preparation && has_key) {
            let (request, sent) = Request::begin(world, operation);
            (self.request, self.interrupted) = (Some(request), None);
            self.named = Vec::from_iter((!has_key).then_some(operation.node));
            self.add_new(sent);
        }
    }

    /// Adds a server's stage if the action is about its topic.
    fn offer(&mut self, offered: Option<(Topic, StageView)>) {
        let Some((topic, view)) = offered else { return };
        let joining = self.joining.as_ref().map(|joining| joining.node);
        let is_wanted = match topic {
            // An ensemble member finds the leader that is already there by an election of its own.
            Topic::Election(node) | Topic::Vote(node, _) | Topic::Refusal(node)
                if joining == Some(node) =>
            {
                self.world.reaches_majority(node)
                    && self.world.leader().is_none_or(|leader| leader == node)
            }
            Topic::Election(node) | Topic::Vote(_, node) | Topic::Refusal(node) => {
                self.world.reaches_majority(node) || self.named.contains(&node)
            }
            Topic::Ignored(node) => self.named.contains(&node) && joining != Some(node),
            Topic::CatchUp(node) => joining == Some(node),
            Topic::Files(node) => {
                self.is_about_files && joining.is_none() && self.named.contains(&node)
            }
            // A request for a key names no server.
            Topic::Members => self.request.is_some() && !self.named.is_empty(),
        };
        if !is_wanted {
            return;
        }
        self.end_startup();
        let (Topic::Election(candidate) | Topic::Vote(_, candidate)) = topic else {
            return self.add_new([view]);
        };
        let is_told = |(at, own): &(usize, Node)| {
            *own == candidate && self.stages[*at].view.name == view.name
        };
        if !self.campaigns.iter().any(is_told) {
            self.campaigns.push((self.stages.len(), candidate));
            self.add(view);
        }
    }

    /// Servers that restart together boot in consecutive events of one instant. Its stages show all of them booting.
    fn extend_stages_of_instant(&mut self) {
        let now = (self.world.event(), self.world.now_ns());
        for stage in self.stages.iter_mut().rev().take_while(|stage| stage.at_ns == now.1) {
            (stage.event, self.end) = (now.0, now);
        }
    }

    fn booted(&mut self, node: Node) {
        self.extend_stages_of_instant();
        let is_other_shown = self.selected.is_some_and(|selected| {
            selected != node
                && self.named.contains(&selected)
                && !self.world.machine(selected).is_up()
        });
        let started = self.world.machine(node).started();
        let Some(started) = started.filter(|_| self.joining.is_none() && !is_other_shown) else {
            return;
        };
        let written = last_written(&self.world, node)
            .filter(|(trail, _)| trail.overwritten_in.is_none())
            .and_then(|(trail, _)| trail.index);
        let cut = power_cut(&self.world, self.world.machine(node)).map(AsRef::as_ref);
        let mut stages = narrator(&self.world).startup(&Startup { node, started, written, cut });
        let had_log = started.disk.exists(self.world.spec().engine.engine().layout.log_dir);
        self.joining = Some(Joining { had_log, ..Joining::new(node, stages.pop()) });
        self.add_new(stages);
    }

    /// Adds the last stage of a startup that has ended.
    fn end_startup(&mut self) {
        let is_over = |joining: &&mut Joining| {
            self.world.machine(joining.node).server().is_some_and(|server| !server.is_booting())
        };
        let last = self.joining.as_mut().filter(is_over).and_then(|joining| joining.started.take());
        self.add_new(last);
    }

    fn follow_request(&mut self) {
        let Some(mut request) = self.request.take() else { return };
        self.add_new(request.new_stages(&self.world));
        if !self.is_preparation {
            self.add_new(request.reply(&self.world));
        }
        if request.is_over(&self.world) {
            let is_silent = self.stages.len() == self.line_start;
            self.add_new(request.ending(&self.world, is_silent && !self.is_preparation));
            self.interrupted = Interrupted::of(&self.world);
            self.extend_to_now();
        } else {
            self.request = Some(request);
        }
    }

    fn follow_expectation(&mut self) {
        if let Some(verdict) = self.expectation.and_then(|at| expectation::verdict(&self.world, at))
        {
            self.expectation = None;
            self.add_new([verdict]);
        }
    }

    fn follow_interrupted(&mut self) {
        if let Some(fate) = self.interrupted.and_then(|write| write.fate(&self.world)) {
            self.interrupted = None;
            self.add_new([fate]);
        }
    }

    fn follow_joining(&mut self) {
        self.end_startup();
        let Some(mut joining) = self.joining.take() else { return };
        let (world, node) = (&self.world, joining.node);
        let Some(server) = world.machine(node).server() else { return };
        let status = server.status();
        if !status.is_booting && !world.reaches_majority(node) {
            let sentence = say!("{node} is running, but it reaches no majority.");
            return self.add_new([StageView::inside(node, StageName::NoQuorum, sentence)]);
        }
        let leader = world.leader().filter(|leader| status.leader == Some(*leader));
        joining.target =
            joining.target.or(leader.map(|leader| world.machine(leader).last_status().commit));
        let is_current = |leader: &Node| {
            let both = joining.target.zip(world.machine(*leader).server());
            both.is_some_and(|(target, leader)| {
                status.applied >= target && narrator(world).has_saved(server, leader, target)
            })
        };
        let Some(leader) = leader.filter(|it| is_current(it) && server.is_serving()) else {
            self.joining = Some(joining);
            return;
        };
        self.add_new([self.ready(&joining, leader)]);
    }

    /// Ends a recovery with the write that the outage has affected, if there is one.
    fn ready(&self, joining: &Joining, leader: Node) -> StageView {
        let (node, write) = (joining.node, self.last_write.as_ref());
        // A damaged value would otherwise pass for a missing write.
        let fate = narrator(&self.world)
            .damaged_value(&self.world, node)
            .or_else(|| write?.fate(&self.world, node, leader));
        let (fate, claims) = fate.or_else(|| missing(&self.world, node, leader)).unzip();
        let sentence = match fate {
            Some(fate) => fate,
            None if leader == node && !joining.had_log => {
                say!("{node} serves clients again. It has started from an empty disk.")
            }
            None if leader == node => {
                say!("{node} serves clients again, with the data from its disk.")
            }
            None if joining.has_installed_snapshot => {
                say!(
                    "{node} has caught up with a snapshot from {leader}, in place of the old log entries."
                )
            }
            // The same position means the same data only while no disk has lost anything.
            None if !are_all_reliable(&self.world) => {
                say!("{node} follows {leader}, and serves clients.")
            }
            None => say!("{node} has caught up, and follows {leader}."),
        };
        StageView {
            label: write.map(|write| write.label.clone()),
            claims: claims.unwrap_or_default(),
            ..StageView::inside(node, StageName::Ready, sentence)
        }
    }

    /// Looks for a quorum at the end of a fault's instant. One restarted server can exit before the others boot.
    fn follow_quorum(&mut self, records: &[TraceEvent]) {
        let now_ns = self.world.now_ns();
        if records.iter().any(faults::may_cost_quorum) {
            self.outage_ns = Some(now_ns);
        }
        let is_due = self.outage_ns == Some(now_ns) && self.world.next_event_ns() != Some(now_ns);
        if is_due && self.joining.is_none() && !self.is_preparation {
            self.add_new(faults::no_quorum(&self.world));
        }
    }

    fn follow_load(&mut self) {
        if let Some(load) = self.load.take_if(|load| load.has_ended(&self.world)) {
            self.add_new(load.ending(&self.world));
            self.extend_to_now();
        }
        self.load.take_if(|load| load.is_overdue(&self.world));
    }
}

fn cut_off(world: &World) -> Vec<Node> {
    world.up().filter(|node| !world.is_running(*node) || !world.reaches_majority(*node)).collect()
}

/// Whether a majority can talk, but has no leader that serves it.
fn is_electing(world: &World) -> bool {
    let is_able = |node: Node| world.is_running(node) && world.reaches_majority(node);
    !world.leader().is_some_and(|leader| is_able(leader) && world.is_serving(leader))
        && world.up().any(is_able)
}
