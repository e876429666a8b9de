//! Tests whole sessions natively: runs them, interrupts them at any point, and restores them from the store.

mod by_hand;
mod console;
mod playback;
mod released;
mod storage;
mod terminal;

use std::collections::{BTreeMap, VecDeque};

use sim::link::Link;
use sim::scenario::{Scenario, Statement};
use sim::view::{Condition, NarrationView, View};
use sim::world::World;
use sim_tools::timeline::BranchId;

use super::persistence::{Changes, Keeper, revive};
use super::playback::Player;
use super::position::Time;
use super::run::Run;
use super::session::{Output, Session};
use web_protocol::{
    Answer, BranchAct, Command, ConsoleLine, Event, Frame, MemoryReason, Refusal, Request,
    RequestId, RunKind, Speed, StorageStatus,
};
use web_store::file::{self, FileError};
use web_store::layout::Store;
use web_store::memory::MemoryStore;
use web_store::{Backlog, Key, Slice, StoreError, Stored};

const SCENARIO: &str = "cluster etcd nodes=3 seed=7 tick=20ms\n";
const TURN_NS: u64 = 12_000_000;

/// A simulated tab: a session, its store, and the output that the user saw.
struct Tab {
    session: Session,
    shelf: MemoryStore,
    pending: VecDeque<(Slice, u32)>,
    real_ns: u64,
    replies: BTreeMap<RequestId, Result<Answer, Refusal>>,
    statuses: Vec<StorageStatus>,
    acknowledged_shown: u64,
    /// The clock in the last frame.
    shown_ns: u64,
    /// The console's lines, as the page has them.
    lines: Vec<ConsoleLine>,
    /// The versions that the page was told of.
    versions: Vec<Option<String>>,
    /// The kind, as the page has it.
    kind: RunKind,
    notices: Vec<phrase::Phrase>,
    next_id: RequestId,
}

impl Tab {
    fn fresh(scenario: &str) -> Tab {
        let scenario = Scenario::parse(scenario).expect("well-formed");
        let world = World::of_scenario(&scenario);
        let keeper = Keeper::new(Backlog::fresh(0, world.spec().nodes), &world);
        Tab::of(Session::new(Run::new(world, true), keeper), MemoryStore::default())
    }

    fn of(session: Session, shelf: MemoryStore) -> Tab {
        let mut tab = Tab::untouched(session, shelf);
        tab.command(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
        tab
    }

    fn untouched(session: Session, shelf: MemoryStore) -> Tab {
        sim_repair::install();
        Tab {
            kind: session.run().kind(),
            session,
            shelf,
            pending: VecDeque::new(),
            real_ns: 1,
            replies: BTreeMap::new(),
            statuses: Vec::new(),
            acknowledged_shown: 0,
            shown_ns: 0,
            lines: Vec::new(),
            versions: Vec::new(),
            notices: Vec::new(),
            next_id: 1,
        }
    }

    /// Simulates the next visit, from the stored records.
    fn reopened(shelf: MemoryStore) -> Tab {
        let revived = revive(shelf.read()).expect("the session goes on");
        Tab::of(Session::new(revived.run, revived.keeper), shelf)
    }

    fn command(&mut self, command: Command) {
        assert_eq!(self.session.command(command), None, "it is about this session");
        self.hear();
    }

    fn ask(&mut self, request: Request) -> RequestId {
        let id = self.next_id;
        self.next_id += 1;
        self.command(Command::Ask(id, request));
        id
    }

    fn console(&mut self, line: &str) -> RequestId {
        self.ask(Request::Console { at: None, line: line.to_string(), drive: true })
    }

    fn turn(&mut self) {
        self.real_ns += TURN_NS;
        self.session.turn(self.real_ns, &mut || false);
        self.hear();
    }

    fn complete_one(&mut self) {
        if let Some((slice, attempt)) = self.pending.pop_front() {
            self.shelf.commit(&slice);
            self.session.slice_ended(slice.number, attempt, Ok(()));
            self.hear();
        }
    }

    fn refuse_one(&mut self, error: StoreError) {
        let (slice, attempt) = self.pending.pop_front().expect("a slice is in flight");
        self.session.slice_ended(slice.number, attempt, Err(error));
        self.hear();
    }

    fn play(&mut self, turns: u32) {
        for _ in 0..turns {
            self.turn();
            self.complete_one();
        }
    }

    fn answer(&mut self, id: RequestId) -> Result<Answer, Refusal> {
        for _ in 0..2_000 {
            if let Some(result) = self.replies.get(&id) {
                return result.clone();
            }
            self.play(1);
        }
        panic!("request {id} was never answered");
    }

    fn output(&mut self, line: &str) -> String {
        let id = self.console(line);
        match self.answer(id) {
            Ok(Answer::Console(answer)) => answer.error.unwrap_or(answer.output).into_english(),
            other => panic!("{line}: {other:?}"),
        }
    }

    fn hear(&mut self) {
        for output in self.session.take_outputs() {
            match output {
                Output::Say(Event::Reply { id, result }) => {
                    let before = self.replies.insert(id, result);
                    assert_eq!(before, None, "one reply a command");
                }
                Output::Say(Event::Storage(status)) => self.statuses.push(status),
                Output::Say(Event::Timeline(_) | Event::Opened(_)) => {}
                Output::Say(Event::Kind(kind)) => self.kind = kind,
                Output::Say(Event::Version(version)) => self.versions.push(version),
                Output::Say(Event::Notice(notice)) => self.notices.push(notice),
                Output::Say(Event::Console(lines)) => self.lines = lines,
                Output::Say(other) => panic!("a session does not say {other:?}"),
                Output::Show(bytes) => {
                    let frame = Frame::<View>::decode(&bytes).expect("of this build");
                    self.acknowledged_shown = frame.view.cluster.clients.acknowledged;
                    self.shown_ns = frame.view.cluster.now_ns;
                }
                Output::Write { slice, attempt } => self.pending.push_back((slice, attempt)),
                Output::File { id, slice } => {
                    let file = file::pack(&slice, "", Vec::new()).expect("memory takes any file");
                    self.replies.insert(id, Ok(Answer::File(file)));
                }
            }
        }
    }

    fn fingerprint_by_replay(&mut self) -> (String, String) {
        let id = self.ask(Request::Link);
        let link = match self.answer(id) {
            Ok(Answer::Link(link)) => link,
            other => panic!("there should be a link: {other:?}"),
        };
        let link = Link::decode(&link).expect("our own link");
        let mut world = World::of_scenario(&link.scenario);
        world.run_to_event(link.moment);
        let shared = format!("{:016x}", link.fingerprint.expect("a link carries one"));
        (shared, format!("{:016x}", world.fingerprint()))
    }
}

impl Session {
    fn has_unsaved_changes(&self) -> bool {
        self.changes() != Changes::None
    }

    fn needs_copy(&self) -> bool {
        self.changes() == Changes::NeedCopy
    }

    fn needs_warning(&self) -> bool {
        self.changes() == Changes::NeedWarning
    }
}
