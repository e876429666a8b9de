//! A run being played: time, in both directions, the console lines that wait for an answer, pictures.
//!
//! Nothing here knows of storage or of a browser. A turn runs events until the playhead or the
//! caller's patience is reached, so that no world, however busy, hangs the worker.

use files::report::Piece;
use phrase::{Phrase, Say, Text, say, text};
use sim::console::{self, Entered};
use sim::engine::Engine;
use sim::link::Link;
use sim::scenario::{Group, Node, Scenario, find_verb, read_command, verbs};
use sim::timeline::{Beside, MAIN, Mark, Timeline, Wanted};
use sim::view::{Condition, NarrationView, Query, Role, Trail, View, Viewer, Window, contents};
use sim::world::{Guess, Performed, World};

use super::journal::Journal;
use super::live::Live;
use super::playhead::Playhead;
use crate::protocol::{
    Answer, BranchAct, BranchView, Caption, ConsoleAnswer, Event, Frame, NodeState, Other,
    Playback, ROWS_MAX, Refusal, RequestId, STEP_EVENTS_MAX, Selection, SessionState, Span, Speed,
    Usage,
};

/// Events between two looks at the clock and at the console's answers.
const EVENTS_PER_LOOK: u32 = 16;

/// Later moments have no link: replaying so many events would take minutes.
pub const MOMENT_MAX: u64 = 20_000_000;

/// Events of before the session was opened that one turn plays again.
const RECALLED_A_TURN: u32 = 64;

/// Virtual time after which nobody waits any longer for something to happen.
const QUIET_NS: u64 = 60_000_000_000;

/// On the way to a stop, time in which nothing can be seen passes so many times faster.
const QUIET_PACE: u32 = 10;

/// A run that follows a cluster at its pace or faster is at most so far behind it.
const LAG_NS: u64 = 300_000_000;

/// Characters of a branch's name.
const BRANCH_NAME_MAX: usize = 60;

/// An answer on its way to the page.
pub type Reply = (RequestId, Result<Answer, Refusal>);

/// See the module.
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
pub struct Run {
    /// The console's lines.
    pub journal: Journal,
    timeline: Timeline,
    /// The run that is shown beside this one.
    beside: Option<Box<Beside>>,
    /// Set while the run follows a cluster elsewhere.
    live: Option<Live>,
    viewer: Viewer,
    query: Query,
    playhead: Playhead,
    playing: bool,
    /// Whether time stops by itself at the next stop of the scenario's story.
    to_stop: bool,
    behind: bool,
    asks: Vec<Ask>,
    goal: Option<Goal>,
    /// Whether time ran when the visitor left the newest moment.
    played_on: bool,
    /// Whether quiet time passes quickly in this turn.
    is_quick: bool,
    /// What the visitor answered to the scenario's questions, up to the moment that is looked at.
    guesses: Vec<Guess>,
    /// Whether time ran freely when the last question stopped it.
    ran_freely: bool,
    /// To those who asked in a branch that is not on the stage any more.
    unanswered: Vec<Reply>,
    /// What the page knows of the timeline.
    told: Option<Told>,
    frames: u32,
}

/// A console line without an answer so far.
#[derive(Debug, Clone, Copy)]
struct Ask {
    id: RequestId,
    performed: Performed,
    drive: bool,
}

/// Changes when there is news for the page's timeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Told {
    on: u32,
    branches: usize,
    marks: usize,
    last_mark: Option<u64>,
}

/// Somewhere to go with time stopped.
#[derive(Debug, Clone)]
struct Goal {
    /// Who is told on arrival.
    id: Option<RequestId>,
    moment: Wanted,
    /// It ends as soon as the run has more marks than these.
    marks: usize,
    /// Whether a question on the way ends it.
    is_asked: bool,
    /// It ends as soon as this server's loop is not at this step any more.
    turn: Option<(Node, Option<u64>)>,
}

impl Run {
    /// A world on the stage.
    pub fn new(world: World, playing: bool) -> Self {
        Self {
            journal: Journal::default(),
            playhead: Playhead::at(world.now_ns(), Speed::DEFAULT),
            timeline: Timeline::new(world),
            beside: None,
            live: None,
            viewer: Viewer::new(),
            query: Query::default(),
            playing,
            to_stop: false,
            behind: false,
            asks: Vec::new(),
            goal: None,
            played_on: false,
            is_quick: false,
            guesses: Vec::new(),
            ran_freely: false,
            unanswered: Vec::new(),
            told: None,
            frames: 0,
        }
    }

    /// The newest moment: what a store keeps.
    pub fn world(&self) -> &World {
        self.timeline.newest()
    }

    /// The moment that is looked at.
    pub fn shown(&self) -> &World {
        self.timeline.shown()
    }

    /// Which of the visitor's branches is on the stage.
    pub fn branch(&self) -> u32 {
        self.timeline.branch().id
    }

    /// What its servers run.
    pub fn engine(&self) -> &'static Engine {
        self.world().spec().engine.engine()
    }

    /// The world, for the store that follows its disks.
    pub fn world_mut(&mut self) -> &mut World {
        self.timeline.newest_mut()
    }

    /// Whether a turn would do anything.
    pub fn is_moving(&self) -> bool {
        self.playing || self.goal.is_some() || self.is_driven() || self.is_beside_behind()
    }

    /// Whether a jump to an event is under way.
    pub fn is_travelling(&self) -> bool {
        self.goal.is_some()
    }

    fn is_beside_behind(&self) -> bool {
        self.beside.as_ref().is_some_and(|beside| beside.is_behind(self.clock_ns()))
    }

    fn is_driven(&self) -> bool {
        self.asks.iter().any(|ask| ask.drive)
    }

    // ---- commands ----

    /// Lets time run.
    pub fn play(&mut self, speed: Option<Speed>) {
        if let Some(speed) = speed.filter(|speed| speed.den > 0) {
            self.playhead.set_speed(speed);
        }
        self.playing = true;
        self.to_stop = false;
    }

    /// Lets time run to the next stop of the story.
    pub fn play_to_stop(&mut self) {
        self.play(None);
        self.to_stop = true;
    }

    /// Stops time, at the moment that is on the clock.
    pub fn pause(&mut self) {
        self.playing = false;
        self.behind = false;
    }

    /// Takes the answer to the question at which time stands, by its place, or nothing if it is skipped. Time goes on:
    /// to the next stop, unless it ran freely.
    pub fn predict(&mut self, answer: Option<usize>) {
        let open = self.shown().question(self.clock_ns(), &self.guesses);
        let Some((stop, _)) = open.filter(|(_, count)| answer.is_none_or(|one| one < *count))
        else {
            return;
        };
        self.guesses.push((stop, answer));
        if self.ran_freely { self.play(None) } else { self.play_to_stop() }
    }

    /// The time that the visitor sees.
    fn clock_ns(&self) -> u64 {
        self.playhead.now_ns().max(self.shown().now_ns())
    }

    fn narration(&self) -> Option<NarrationView> {
        self.shown().narrate(self.clock_ns(), &self.guesses)
    }

    /// Stops of the story that are reached.
    fn stops(&self) -> usize {
        self.shown().stops(self.clock_ns())
    }

    /// When the next question comes, as far as that is known.
    fn question_ns(&self) -> Option<u64> {
        self.shown().next_question_ns(self.clock_ns(), &self.guesses)
    }

    fn is_asked(&self) -> bool {
        self.shown().question(self.clock_ns(), &self.guesses).is_some()
    }

    /// What the panels look at.
    pub fn select(&mut self, selection: &Selection) {
        let window = |window: Window| Window { rows: window.rows.min(ROWS_MAX), ..window };
        self.query = Query {
            node: selection.node.as_deref().and_then(|name| self.node_named(name)),
            has_logs: selection.has_logs,
            has_loop: selection.has_loop,
            log: window(selection.log),
            entry: selection.entry,
            wal: window(selection.wal),
            record: selection.record,
            keys: window(selection.keys),
            steps: window(selection.steps),
            step: selection.step,
            cut: selection.cut,
            until: selection.until,
        };
    }

    fn node_named(&self, name: &str) -> Option<Node> {
        (1..=self.world().spec().nodes).map(Node).find(|node| node.to_string() == name)
    }

    /// What a server has on its disk at the moment that is looked at.
    pub fn disk(&self, node: Node) -> Result<Answer, Refusal> {
        let refused = |message: Phrase| Refusal::NotPossible { message };
        if !(1..=self.world().spec().nodes).contains(&node.0) {
            return Err(refused(say!("server" => "there is no {node}")));
        }
        let contents = contents(self.shown(), node).map(Answer::Disk);
        contents.map_err(|error| refused(say!("the disk of {node} cannot be read: {error}")))
    }

    /// Pauses and goes a number of events further.
    pub fn step(&mut self, id: RequestId, count: u32) {
        let count = u64::from(count.min(STEP_EVENTS_MAX));
        self.travel(Some(id), self.shown().event() + count);
        if let Some(goal) = &mut self.goal {
            goal.is_asked = true;
        }
    }

    /// Pauses and goes to an event, back or on.
    pub fn travel(&mut self, id: Option<RequestId>, event: u64) {
        self.look_for(id, Wanted::Event(event));
    }

    /// Pauses and goes to a moment; whether there is such a one.
    pub fn look_for(&mut self, id: Option<RequestId>, wanted: Wanted) -> bool {
        let Some(moment) = self.timeline.look_for(wanted) else { return false };
        self.set_out(Goal { id, moment, marks: usize::MAX, is_asked: false, turn: None });
        true
    }

    /// Pauses and goes on to the next thing that happens.
    pub fn next_mark(&mut self) {
        let (marks, event) = (self.timeline.branch().marks(), self.shown().event());
        if let Some(next) = marks.iter().find(|mark| mark.event > event) {
            let event = next.event;
            return self.travel(None, event);
        }
        let marks = marks.len();
        self.timeline.look_at_newest();
        let moment = Wanted::Time(self.world().now_ns() + QUIET_NS);
        self.set_out(Goal { id: None, moment, marks, is_asked: true, turn: None });
    }

    /// Pauses and goes on until a turn of a server's loop begins or ends.
    pub fn next_turn(&mut self, node: Node) {
        let (moment, turn) =
            (Wanted::Time(self.shown().now_ns() + QUIET_NS), Some((node, self.turns(node))));
        self.set_out(Goal { id: None, moment, marks: usize::MAX, is_asked: true, turn });
    }

    fn turns(&self, node: Node) -> Option<u64> {
        Some(self.shown().machines().get(node.index())?.server()?.turns())
    }

    fn is_ahead(&self, goal: &Goal) -> bool {
        goal.moment.is_ahead_of(self.shown())
            && self.timeline.branch().marks().len() <= goal.marks
            && goal.turn.is_none_or(|(node, turns)| self.turns(node) == turns)
    }

    fn set_out(&mut self, goal: Goal) {
        self.played_on |= self.playing;
        self.pause();
        self.give_up_goal();
        self.goal = Some(goal);
        self.playhead.move_to(self.shown().now_ns());
    }

    /// Goes back to the newest moment, and on if time ran there.
    pub fn return_to_newest(&mut self) {
        self.timeline.look_at_newest();
        self.playhead.move_to(self.world().now_ns());
        self.give_up_goal();
        self.playing = std::mem::take(&mut self.played_on);
    }

    /// Whoever waits for another moment is told that the visitor went elsewhere.
    fn give_up_goal(&mut self) {
        let id = self.goal.take().and_then(|goal| goal.id);
        let message = || say!("another moment was asked for meanwhile");
        self.unanswered.extend(id.map(|id| (id, Err(Refusal::NotPossible { message: message() }))));
    }

    /// Takes up a console line, typed at a server's prompt if there is one; an answer that is there at once is
    /// given.
    pub fn console(
        &mut self,
        id: RequestId,
        at: Option<Node>,
        line: String,
        drive: bool,
    ) -> Option<Reply> {
        let line = addressed(self.engine(), at, line);
        if self.forwards(id, &line) {
            return None;
        }
        match self.act(|world| console::enter(world, &line)) {
            Err(error) => Some((id, Err(syntax(&error)))),
            Ok(Entered::Answered(answer)) => Some((id, Ok(said(answer)))),
            Ok(Entered::Acted(performed, answer)) => {
                self.carry_out(performed);
                Some((id, Ok(said(answer))))
            }
            Ok(Entered::Asked(performed)) => {
                self.carry_out(performed);
                self.asks.push(Ask { id, performed, drive });
                None
            }
        }
    }

    /// Takes the next actions of a cluster that runs elsewhere. A run that does not follow one is left alone.
    pub fn follow(&mut self, piece: &str, begins: bool) -> Result<Answer, Refusal> {
        if begins {
            self.live = Some(Live::default());
            self.play(Some(Speed { num: 1, den: 1 }));
        }
        let Some(live) = &mut self.live else { return Ok(Answer::Done) };
        let answer = live.take(
            self.timeline.newest_mut(),
            Scenario::parse(piece).map_err(|error| syntax(&error))?,
        );
        let (near_ns, Speed { num, den }) =
            (live.until_ns.saturating_sub(LAG_NS), self.playhead.speed());
        if self.playing
            && num >= den
            && !self.timeline.is_earlier()
            && self.playhead.now_ns() < near_ns
        {
            self.playhead.move_to(near_ns);
        }
        answer
    }

    /// Pauses, and follows that cluster no longer. Lines that were not sent are refused.
    pub fn unfollow(&mut self) -> Vec<Reply> {
        let Some(live) = self.live.take() else { return Vec::new() };
        self.pause();
        let refusal =
            Refusal::NotPossible { message: say!("the cluster is not followed any more") };
        live.outbox.into_iter().map(|(id, _)| (id, Err(refusal.clone()))).collect()
    }

    /// Queues a line for the cluster that is followed; returns whether there is one.
    pub fn forwards(&mut self, id: RequestId, line: &str) -> bool {
        self.live.as_mut().map(|live| live.outbox.push((id, line.to_owned()))).is_some()
    }

    /// Records an action.
    pub fn perform(&mut self, id: RequestId, line: &str) -> Reply {
        let context = self.world().spec().context();
        match read_command(line, context) {
            Ok(action) => {
                let performed = self.act(|world| world.perform(action));
                self.carry_out(performed);
                (id, Ok(Answer::Done))
            }
            Err(error) => (id, Err(syntax(&error))),
        }
    }

    /// The world's clock shows what the visitor sees: what is done now takes place then.
    fn act<T>(&mut self, act: impl FnOnce(&mut World) -> T) -> T {
        let (now_ns, branch) = (self.playhead.now_ns(), self.branch());
        let said = self.timeline.act(|world| {
            // Servers of a fresh world get their power before a client comes.
            if world.event() == 0 {
                world.settle();
            }
            world.wait_until(now_ns);
            act(world)
        });
        if self.branch() != branch {
            self.leave_branch();
        }
        said
    }

    fn leave_branch(&mut self) {
        let unanswered = self.abandon(text!("the run went on in another branch"));
        self.unanswered.extend(unanswered);
        self.played_on = false;
    }

    /// Does something with a branch.
    pub fn branch_out(&mut self, branch: u32, act: BranchAct) -> Result<Answer, Refusal> {
        if act == BranchAct::Compare
            && let Some((event, differences)) = self.timeline.compare(branch)
        {
            return Ok(Answer::Differences(event, differences));
        }
        let is_done = match act {
            BranchAct::Open => {
                let is_there = self.timeline.switch(branch);
                if is_there {
                    self.leave_branch();
                    let (event, _) = self.timeline.branch().reached();
                    self.travel(None, event);
                }
                is_there
            }
            BranchAct::Rename(name) => {
                let name: String = name.trim().chars().take(BRANCH_NAME_MAX).collect();
                self.told = None;
                !name.is_empty() && self.timeline.rename(branch, name)
            }
            BranchAct::Delete => self.timeline.delete(branch),
            BranchAct::Compare => false,
        };
        let message = || say!("there is no such branch, or it is on the stage");
        if is_done { Ok(Answer::Done) } else { Err(Refusal::NotPossible { message: message() }) }
    }

    /// While time stands still, an action takes place all the same, a nanosecond later.
    fn carry_out(&mut self, performed: Performed) {
        let recorded = self.world().recorded_count();
        while !self.playing
            && self.world().recorded_count() == recorded
            && self.world().next_event_ns().is_some_and(|next_ns| next_ns <= performed.at_ns)
        {
            self.timeline.step();
        }
        if !self.playing {
            self.playhead.move_to(self.world().now_ns());
        }
    }

    // ---- time ----

    /// Real time passed: runs events as far as they are due, until `out_of_time`. Gives the answers
    /// that came.
    pub fn turn(&mut self, elapsed_ns: u64, out_of_time: &mut dyn FnMut() -> bool) -> Vec<Reply> {
        let mut replies = std::mem::take(&mut self.unanswered);
        let stops = self.stops();
        if self.playing && !self.is_beside_behind() {
            self.advance(elapsed_ns);
        }
        let mut finished = false;
        while !finished && !out_of_time() {
            finished = self.look(&mut replies);
        }
        self.behind = self.playing && !finished;
        if finished && self.playing && self.has_arrived(stops) {
            self.ran_freely = !self.to_stop;
            self.pause();
            self.to_stop = false;
        }
        let now_ns = self.shown().now_ns();
        if self.behind || !self.playing && now_ns > self.playhead.now_ns() {
            self.playhead.move_to(now_ns);
        }
        if self.goal.is_none() {
            // A visitor who has gone back is asked again.
            let stops = self.stops();
            self.guesses.retain(|(stop, _)| *stop < stops);
        }
        let clock_ns = self.clock_ns();
        if let Some(beside) = &mut self.beside {
            beside.follow(&self.timeline, clock_ns, out_of_time);
        }
        if !self.behind {
            self.recall();
        }
        replies
    }

    /// Moves the playhead, at most to where time stops.
    fn advance(&mut self, elapsed_ns: u64) {
        let next_ns = self.shown().next_stop_ns(self.clock_ns()).filter(|_| self.to_stop);
        let end_ns = self
            .question_ns()
            .into_iter()
            .chain(next_ns)
            .chain(self.live.as_ref().map(|live| live.until_ns))
            .min();
        self.is_quick = self.to_stop && self.shown().is_quiet();
        for _ in 0..if self.is_quick { QUIET_PACE } else { 1 } {
            self.playhead.advance(elapsed_ns);
        }
        if let Some(end_ns) = end_ns.filter(|end_ns| *end_ns <= self.playhead.now_ns()) {
            self.playhead.move_to(end_ns);
        }
    }

    /// Whether time has come to where it stops, from a moment with so many stops behind it.
    fn has_arrived(&self, stops: usize) -> bool {
        self.to_stop && self.stops() > stops || self.is_asked()
    }

    /// A part of what happened before the session was opened is played again beside what happens now.
    fn recall(&mut self) {
        for _ in 0..RECALLED_A_TURN {
            if !self.timeline.recall() {
                break;
            }
        }
    }

    /// Whether that goes on.
    pub fn is_recalling(&self) -> bool {
        self.timeline.is_recalling()
    }

    /// A few events; whether there was nothing more to do.
    fn look(&mut self, replies: &mut Vec<Reply>) -> bool {
        let mut finished = false;
        for _ in 0..EVENTS_PER_LOOK {
            let stops = self.shown().stops(self.shown().now_ns());
            finished = !self.is_next_due()
                || self.timeline.step().is_none()
                || self.goal.is_none() && self.is_held_up(stops);
            if finished {
                break;
            }
        }
        self.collect(replies);
        if let Some(goal) = &self.goal
            && (finished || !self.is_ahead(goal))
        {
            replies.extend(goal.id.map(|id| (id, Ok(Answer::Done))));
            if let Some(at_ns) = self.question_before(goal) {
                self.playhead.move_to(at_ns);
                self.ran_freely = false;
            }
            self.goal = None;
        }
        finished
    }

    /// Whether the last event is one to look at: the playhead goes back to it.
    fn is_held_up(&mut self, stops: usize) -> bool {
        // The playhead is ahead of the event.
        let now_ns = self.shown().now_ns();
        let is_asked = || self.shown().question(now_ns, &self.guesses).is_some();
        let is_stop = self.shown().stops(now_ns) > stops && (self.to_stop || is_asked());
        let begins = self.is_quick && !self.shown().is_quiet();
        if is_stop || begins {
            self.playhead.move_to(now_ns);
        }
        is_stop || begins
    }

    /// The question that comes before the next event on the way to a goal.
    fn question_before(&self, goal: &Goal) -> Option<u64> {
        let at_ns = self.question_ns().filter(|_| goal.is_asked)?;
        let is_next = self.shown().next_event_ns().is_none_or(|next_ns| next_ns > at_ns);
        (is_next && self.is_ahead(goal)).then_some(at_ns)
    }

    fn is_next_due(&self) -> bool {
        if self.live.as_ref().is_some_and(|live| self.shown().next_event_ns() > Some(live.until_ns))
            && !self.timeline.is_earlier()
        {
            return false;
        }
        match &self.goal {
            Some(goal) => self.is_ahead(goal) && self.question_before(goal).is_none(),
            None if self.playing => {
                self.shown().next_event_ns().is_some_and(|ns| ns <= self.playhead.now_ns())
            }
            None => self.asks.iter().any(|ask| ask.drive && self.answer(ask).is_none()),
        }
    }

    fn answer(&self, ask: &Ask) -> Option<console::Answer> {
        console::answer(self.world(), ask.performed)
    }

    fn collect(&mut self, replies: &mut Vec<Reply>) {
        let asks = std::mem::take(&mut self.asks);
        for ask in asks {
            match self.answer(&ask) {
                Some(answer) => replies.push((ask.id, Ok(said(answer)))),
                None => self.asks.push(ask),
            }
        }
    }

    /// Console lines that will never be answered: their world leaves the stage.
    pub fn abandon(&mut self, why: Text) -> Vec<Reply> {
        let gone = || Refusal::NotPossible { message: why.say() };
        let ids = self.asks.drain(..).map(|ask| ask.id).chain(self.goal.take().and_then(|g| g.id));
        ids.map(|id| (id, Err(gone()))).collect()
    }

    // ---- pictures ----

    /// How time runs.
    pub fn playback(&self, stalled: bool) -> Playback {
        let speed = self.playhead.speed();
        let replaying_to = match self.goal {
            Some(Goal { moment: Wanted::Event(event), .. }) if event > self.world().event() => {
                Some(event)
            }
            _ => None,
        };
        let span = Span {
            first_ns: self.timeline.branch().first().now_ns(),
            newest: self.world().event(),
            newest_ns: self.world().now_ns(),
            is_passing: self.goal.is_some(),
            is_earlier: self.timeline.is_earlier(),
        };
        Playback { playing: self.playing, speed, stalled, behind: self.behind, replaying_to, span }
    }

    /// The branches beside the run, for the store.
    pub fn kept_branches(&self) -> Vec<u8> {
        let on = self.timeline.branch();
        let others = self.timeline.kept();
        if others.is_empty() && on.began.is_none() && on.name == MAIN {
            return Vec::new();
        }
        postcard::to_allocvec(&(&on.name, on.began, others)).expect("plain data")
    }

    /// The console's lines of the branch on the stage and of those beside it, for the store.
    pub fn kept_lines(&self) -> Vec<u8> {
        let on = self.branch();
        let all = self.timeline.branches().iter();
        let others = all.filter(|one| one.id != on && one.newest().remembers_all());
        let ids: Vec<u32> = std::iter::once(on).chain(others.map(|one| one.id)).collect();
        self.journal.encode(&ids)
    }

    /// Brings back what the store has of them; whether it can be read.
    pub fn bring_back(&mut self, branches: &[u8]) -> bool {
        if branches.is_empty() {
            return true;
        }
        let Ok((name, began, others)) = postcard::from_bytes(branches) else { return false };
        self.timeline.call(name, began);
        self.timeline.bring_back(others);
        true
    }

    /// What the page's timeline shows, if there is news.
    pub fn timeline_news(&mut self) -> Option<Event> {
        if !self.has_timeline_news() {
            return None;
        }
        self.told = Some(self.to_tell());
        let on = self.timeline.branch();
        let branches = self.timeline.branches().iter().map(|branch| {
            let (newest, newest_ns) = branch.reached();
            BranchView {
                id: branch.id,
                name: branch.name.clone(),
                began: branch.began,
                newest,
                newest_ns,
                actions: branch.actions(),
            }
        });
        Some(Event::Timeline { branches: branches.collect(), on: on.id, marks: self.marks() })
    }

    /// Whether there is.
    pub fn has_timeline_news(&self) -> bool {
        self.told != Some(self.to_tell())
    }

    fn to_tell(&self) -> Told {
        let on = self.timeline.branch();
        Told {
            on: on.id,
            branches: self.timeline.branches().len(),
            marks: on.marks().len(),
            last_mark: on.marks().last().map(|mark| mark.event),
        }
    }

    /// What happened in the run, oldest first.
    pub fn marks(&self) -> Vec<Mark> {
        self.timeline.branch().marks().iter().map(|mark| Mark::clone(mark)).collect()
    }

    /// One picture, encoded.
    pub fn frame(&mut self, stalled: bool) -> Vec<u8> {
        self.frames = self.frames.wrapping_add(1);
        let mut view: View = self.viewer.view(self.timeline.shown(), &self.query);
        view.cluster.now_ns = self.clock_ns();
        view.cluster.narration = self.narration();
        view.whole_trail = self.whole_trail(view.trail.as_ref());
        if let Some(beside) = &mut self.beside {
            let name = Some(self.timeline.branch().name.clone());
            view.sides = vec![
                self.viewer.side(self.timeline.shown(), name),
                beside.view(view.cluster.now_ns),
            ];
        }
        let frame = Frame { number: self.frames, playback: self.playback(stalled), view };
        frame.encode().expect("a picture is plain data")
    }

    /// Shows another run beside this one from now on, or none.
    pub fn show_beside(&mut self, other: Option<Other>) -> Result<Answer, Refusal> {
        let beside = other.map(|other| match other {
            Other::Branch(id) => {
                Beside::branch(&self.timeline, id).ok_or(text!("there is no such branch"))
            }
            Other::WithoutBugs => Beside::without_bugs(&self.timeline)
                .ok_or(text!("this run cannot be played again from its beginning")),
        });
        let beside =
            beside.transpose().map_err(|why| Refusal::NotPossible { message: why.say() })?;
        self.beside = beside.map(Box::new);
        Ok(Answer::Done)
    }

    /// Finds the first log record of the request whose way is shown. The newest moment has it before an earlier one does.
    pub fn record(&self) -> Option<Box<Piece>> {
        let trail = self.world().trails().of(self.trail()?.request)?;
        let (node, place) = trail.steps.iter().find_map(|step| step.node.zip(step.record))?;
        Viewer::new().record(self.world(), node, place, trail.index?).map(Box::new)
    }

    /// All that the run knows of a request's way, where an earlier moment is looked at.
    fn whole_trail(&self, trail: Option<&Trail>) -> Option<Trail> {
        let trails = self.world().trails();
        let whole = match trail {
            _ if !self.timeline.is_earlier() => None,
            Some(trail) => trails.of(trail.request),
            None => trails.all().next(),
        };
        whole.cloned()
    }

    /// The session in short.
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
            playing: self.playing,
            leader: cluster.leader.map(|node| node.to_string()),
            nodes: nodes.collect(),
        }
    }

    /// The way of the console's last request.
    pub fn trail(&self) -> Option<&Trail> {
        self.shown().trails().last()
    }

    /// 16 hexadecimal digits.
    pub fn fingerprint(&self) -> String {
        format!("{:016x}", self.shown().fingerprint())
    }

    /// The link to this moment.
    pub fn link(&self) -> Result<String, Refusal> {
        let (event, fingerprint) = (self.shown().event(), self.shown().fingerprint());
        if event > MOMENT_MAX {
            let message = say!("it has {event} events, and a link replays at most {MOMENT_MAX}");
            return Err(Refusal::NotPossible { message });
        }
        if !self.world().remembers_all() {
            let message =
                say!("it cannot be replayed from its actions alone, and a link carries no disks");
            return Err(Refusal::NotPossible { message });
        }
        Link::new(self.world().recorded(), event, Some(fingerprint), String::new())
            .encode()
            .map_err(|error| Refusal::Link { message: error.say() })
    }
}

/// Adds the sender's words to a link.
pub fn captioned(link: &str, caption: &Caption) -> Result<Answer, Refusal> {
    let link = Link::decode(link).and_then(|link| Link { view: caption.encode(), ..link }.encode());
    link.map(Answer::Link).map_err(|error| Refusal::Link { message: error.say() })
}

fn role(role: Role) -> &'static str {
    match role {
        Role::Leader => "leader",
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::PreCandidate => "pre-candidate",
    }
}

fn said(answer: console::Answer) -> Answer {
    let console::Answer { ok, output, error, node, took_ns } = answer;
    Answer::Console(ConsoleAnswer { ok, output, error, node, took_ns })
}

/// The line as the world takes it: a client command typed at a server's prompt goes to that server.
fn addressed(engine: &'static Engine, at: Option<Node>, line: String) -> String {
    let verb = line.split_whitespace().next().and_then(|name| find_verb(engine, name));
    match (at, verb) {
        (Some(node), Some(verb)) if verb.group == Group::Client && verb.name != "on" => {
            format!("on {node} {line}")
        }
        _ => line,
    }
}

/// All that can be typed where servers run this engine, by name.
pub fn usages(engine: &'static Engine) -> Vec<Usage> {
    let usage = |verb: &sim::scenario::Verb| Usage {
        name: verb.name.to_owned(),
        usage: verb.usage.to_owned(),
    };
    let mut usages: Vec<Usage> = verbs(engine).map(usage).collect();
    ordered::sort_by(&mut usages, |one, other| one.name.cmp(&other.name));
    usages
}

/// A line that the language does not know.
pub fn syntax(error: &sim::scenario::ParseError) -> Refusal {
    Refusal::Syntax { line: error.line, column: error.column, message: error.message() }
}

#[cfg(test)]
mod tests {
    use sim::engine::ENGINES;

    use super::*;

    #[test]
    fn only_client_commands_follow_the_prompt() {
        let at = Some(Node(2));
        let addressed = |at, line| addressed(ENGINES[0], at, line);
        assert_eq!(addressed(at, "put a 1".into()), "on n2 put a 1");
        assert_eq!(addressed(at, "crash n1".into()), "crash n1");
        assert_eq!(addressed(at, "on n1 get a".into()), "on n1 get a");
        assert_eq!(addressed(at, "nonsense".into()), "nonsense");
        assert_eq!(addressed(None, "put a 1".into()), "put a 1");
    }
}
