//! Opens and closes sessions: each [`Source`], links, stored sessions and new clusters.

use std::rc::Rc;

use phrase::{Phrase, Say, say, text};
use sim::link::{Link, LinkError};
use sim::scenario::Scenario;
use sim::world::World;

use super::home::Parked;
use super::loading::{Content, LoadedSession};
use super::replay::{Replay, visiting};
use super::stored::{failed, new_entry};
use super::{CommandFuture, Shell, Store, TURN_MS, files, nanoseconds, pause};
use crate::persistence::{Keeper, Revived, StoredRun};
use crate::playback::{Limits, Player};
use crate::position::Position as _;
use crate::reply::syntax;
use crate::run::{MOMENT_MAX, Run};
use crate::session::Session;
use crate::welcome::{FIRST_VISIT, welcome};
use web_protocol::{
    Answer, Booted, Caption, Command, Entry, Event, Limit, MemoryReason, Opening, Refusal,
    Reopening, RequestId, RunId, Source, StorageStatus,
};
use web_store::lock::Ask;
use web_store::{Backlog, StoreError, file, registry};

impl Shell {
    pub(super) fn open(self: &Rc<Self>, id: RequestId, source: Source) -> CommandFuture<'_> {
        match source {
            Source::Text(text) => Box::pin(self.load(text)),
            Source::File(boots) => Box::pin(self.open_file(id, boots)),
            Source::Backup(backup) => {
                Box::pin(async { self.visit_new(Run::of_rehearsal(backup)?).await })
            }
        }
    }

    pub(super) async fn visit_or_enter(self: &Rc<Self>, text: String) -> Result<Answer, Refusal> {
        self.park().await;
        let opened = match open_link(&text) {
            Ok(linked) => match self.changed_run_of(&text) {
                Some(parked) => {
                    self.stage(parked.resume(), Opening::Changed { is_linked: true });
                    Ok(())
                }
                None => Box::pin(self.visit(linked, text)).await,
            },
            Err(error) => Err(error),
        };
        let Err(error) = opened else { return Ok(Answer::Done) };
        self.say(&Event::Opened(Opening::LinkRefused { message: error.say() }));
        self.enter().await
    }

    fn changed_run_of(&self, link: &str) -> Option<Parked> {
        let mut parking = self.parking.borrow_mut();
        parking.forget_visited();
        parking.changed.take(|parked| parked.session.link.as_deref() == Some(link))
    }

    /// Opens the default cluster in memory.
    pub(super) fn begin_in_memory(self: &Rc<Self>, why: MemoryReason) {
        self.stage(Session::new(Run::new(world_of(FIRST_VISIT), true), why), Opening::New);
    }

    /// Opens a run in memory, leaving the stored session untouched.
    fn visit_new(self: &Rc<Self>, run: Run) -> CommandFuture<'_> {
        let session = Session::new(run, MemoryReason::Visiting);
        Box::pin(async move {
            self.park().await;
            self.stage(session, Opening::New);
            Ok(Answer::Done)
        })
    }

    pub(super) async fn welcome(self: &Rc<Self>) -> Result<Answer, Refusal> {
        self.visit_new(Run::of_welcome(world_of(FIRST_VISIT))).await
    }

    async fn load(self: &Rc<Self>, text: String) -> Result<Answer, Refusal> {
        if Link::is_meant(&text) {
            let linked =
                open_link(text.trim()).map_err(|error| Refusal::Link { message: error.say() })?;
            self.park().await;
            if let Err(error) = Box::pin(self.visit(linked, text)).await {
                self.return_next();
                return Err(Refusal::Link { message: error.say() });
            }
        } else {
            let scenario = Scenario::read(&text).map_err(|error| syntax(&error))?;
            self.visit_new(Run::open(&scenario)?).await?;
            if let Some(notice) = scenario.notice() {
                self.say(&Event::Notice(notice));
            }
        }
        Ok(Answer::Done)
    }

    /// Opens a session file in memory, leaving the stored session untouched. A session made from data directories
    /// pauses as its servers start to boot.
    async fn open_file(
        self: &Rc<Self>,
        id: RequestId,
        boots: Option<Booted>,
    ) -> Result<Answer, Refusal> {
        let file = self.files.borrow_mut().remove(&id).expect("the command comes with its file");
        let (stored, name) = read_file(files::reader(file), self.room_bytes())?;
        self.park().await;
        let Some(Revived { run, recovery, .. }) = self.revive(stored, visiting()).await else {
            return Ok(Answer::Done);
        };
        let mut run = run.visited();
        if boots.is_some() {
            let started = run.world().event_id().plus(recovery.servers.into());
            run.steer(Player::pause);
            run.steer(|player| player.look_for(None, started));
        }
        let opening = boots.map_or(Opening::File(recovery), Opening::Directories);
        let mut session = Session::new(run, MemoryReason::Visiting);
        if !name.is_empty() {
            session.name = name;
        }
        self.stage(session, opening);
        Ok(Answer::Done)
    }

    /// Opens a link's run, paused at its point in time, leaving the stored session untouched.
    async fn visit(self: &Rc<Self>, linked: Linked, text: String) -> Result<(), LinkRefusal> {
        let Linked { run, caption, fingerprint, notice } = linked;
        let mut session = Session::new(run, MemoryReason::Visiting);
        session.link = Some(text);
        self.put(session);
        // A cancelled link is closed, because a part of its run would look like the whole.
        if self.replay(visiting()).await == Replay::Cancelled {
            self.discard();
            return Err(LinkRefusal::Cancelled);
        }
        let differs = self.session.borrow_mut().as_mut().is_some_and(|session| {
            let run = session.run_mut();
            // A replay that has ended early says nothing about the fingerprint.
            let is_whole = !run.player().is_seeking() && run.playback(false).limit.is_none();
            let differs = is_whole && fingerprint.is_some_and(|it| it != run.world().fingerprint());
            run.show_linked(&caption);
            differs
        });
        self.staged(Opening::Link { differs, caption });
        if !differs && let Some(notice) = notice {
            self.say(&Event::Notice(notice));
        }
        Ok(())
    }

    /// Opens the tab's stored session, or a new one. Without storage, a cluster starts in memory.
    pub(super) async fn open_home(self: &Rc<Self>, ask: Ask) {
        let home = self.find_home().await;
        let listed = home.clone().ok().flatten();
        let opened = if self.has_stopped.get() && self.run.get() == RunId::default() {
            Err(StorageStatus::Unopened)
        } else {
            // If the list cannot be read, the session's own database may still open.
            let unlisted = home.is_err().then(|| self.home.get().unwrap_or(1));
            let number = listed.as_ref().map(|entry| entry.number).or(unlisted);
            Box::pin(self.stored_or_new_session(number, ask)).await
        };
        match opened {
            Ok(found) => self.open_stored(found, listed).await,
            Err(StorageStatus::Missing { .. }) => self.begin_in_memory(MemoryReason::NoStorage),
            // No session is open until the user decides how to continue.
            Err(status) => {
                self.say(&Event::Storage(status));
                self.say(&Event::Opened(Opening::Waiting));
                if let Some(entry) = listed {
                    self.say(&Event::Named(entry));
                }
                self.send_list().await;
            }
        }
    }

    /// Finds the stored session that this tab last had open, or else the most recently used session.
    pub(super) async fn find_home(&self) -> Result<Option<Entry>, StoreError> {
        let list = registry::list().await?;
        let had = list.iter().find(|entry| Some(entry.number) == self.home.get());
        let home = had.or(list.first()).cloned();
        self.home.set(home.as_ref().map(|entry| entry.number));
        Ok(home)
    }

    /// Opens another stored session. The current session is closed only if that succeeds, or if its memory is needed.
    pub(super) async fn open_session(
        self: &Rc<Self>,
        entry: &Entry,
        ask: Ask,
    ) -> Result<(), Refusal> {
        if self.number() == Some(entry.number) {
            return Ok(());
        }
        let needs_room = (self.room_bytes()..=Limit::OPEN_BYTES).contains(&entry.bytes);
        if needs_room {
            self.close().await;
        }
        let found = Box::pin(self.stored_session(entry.number, ask)).await.map_err(Refusal::from);
        let found = found.and_then(|found| found.ok_or_else(|| failed(StoreError::Deleted)));
        if found.is_err() && needs_room {
            self.return_next();
        }
        let found = found?;
        self.close().await;
        self.open_stored(found, Some(entry.clone())).await;
        Ok(())
    }

    /// Makes a stored session the current session.
    async fn open_stored(
        self: &Rc<Self>,
        LoadedSession { store, content }: LoadedSession,
        entry: Option<Entry>,
    ) {
        let (session, opening) = match content {
            Content::Session(session, opening) => (*session, opening),
            Content::Stored(stored) => {
                self.home.set(Some(store.number));
                // The page shows the name during a replay.
                if let Some(entry) = entry {
                    self.say(&Event::Named(entry));
                }
                let saved = StorageStatus::Persistent {
                    slices: 0,
                    in_flight: 0,
                    saved_ns: 0,
                    stalled: false,
                };
                let Some(Revived { mut run, keeper, recovery }) = self.revive(*stored, saved).await
                else {
                    return;
                };
                if recovery.reopening != Reopening::Replayed {
                    run.await_reload_stages();
                }
                if self.has_stopped.get() {
                    run.drop_postponed_edit();
                }
                (Session::new(run, keeper), Opening::Recovered(recovery))
            }
        };
        self.settle(store);
        self.stage(session, opening);
    }

    /// Attaches this store to the current session.
    pub(super) fn settle(&self, store: Store) {
        self.parking.borrow_mut().forget_unsaved();
        self.home.set(Some(store.number));
        self.say(&Event::Home(store.number));
        *self.store.borrow_mut() = Some(store);
    }

    /// Stores the current run as a new session. A session that the browser has deleted keeps its entry.
    pub(super) async fn keep(self: &Rc<Self>) -> Result<Answer, Refusal> {
        let entry = match self.memory_reason() {
            Some(MemoryReason::Deleted) => self.entry.borrow().clone(),
            _ => new_entry(&self.name()),
        };
        let store = self.new_store(entry).await?;
        self.session.borrow_mut().iter_mut().for_each(Session::save_as_copy);
        self.settle(store);
        self.enlist();
        Ok(Answer::Done)
    }

    /// Returns the name of the current cluster, which may be empty.
    pub(super) fn name(&self) -> String {
        if self.number().is_some() {
            return self.entry.borrow().name.clone();
        }
        self.session.borrow().as_ref().map_or_default(|session| session.name.clone())
    }

    /// Starts a new stored session, or an in-memory session if storage is unavailable. With `forgets`, it replaces the
    /// current session or the session that failed to open.
    pub(super) async fn begin(
        self: &Rc<Self>,
        cluster: Option<String>,
        forgets: bool,
    ) -> Result<Answer, Refusal> {
        let welcome = welcome_of(cluster.as_deref())?;
        let is_in_memory = self.memory_reason().is_some();
        let replaced = if forgets && !is_in_memory { self.home.get() } else { None };
        if let Some(home) = replaced
            && let Err(refusal) = self.delete(home).await
        {
            // Reopen the previous session, or report again why that fails.
            self.return_next();
            return Err(refusal);
        }
        let (store, session) = match self.new_store(new_entry("")).await {
            Ok(store) => (Some(store), fresh_session(welcome)),
            Err(StorageStatus::Missing { .. }) => {
                let run = Run::new(world_of(welcome), true);
                (None, Session::new(run, MemoryReason::NoStorage))
            }
            Err(status) => {
                if replaced.is_some() {
                    // The previous session is gone. Open another session, or report why that fails.
                    self.return_next();
                }
                return Err(status.into());
            }
        };
        self.close().await;
        self.parking.borrow_mut().forget_unsaved();
        if let Some(store) = store {
            self.settle(store);
        }
        self.stage(session, Opening::New);
        Ok(Answer::Done)
    }

    /// Returns the current session's number, if it is stored.
    pub(super) fn number(&self) -> Option<u32> {
        self.store.borrow().as_ref().map(|store| store.number)
    }

    /// Pauses the session and stores all its changes.
    pub(super) async fn come_to_rest(self: &Rc<Self>) {
        if let Some(session) = self.session.borrow_mut().as_mut() {
            session.leave();
            session.run_mut().steer(Player::pause);
        }
        while self.session.borrow().as_ref().is_some_and(|session| !session.is_at_rest()) {
            self.turn();
            pause(TURN_MS).await;
        }
        self.enlist();
    }

    /// Closes the session without waiting for the store.
    pub(super) fn discard(&self) {
        if let Some(session) = self.session.borrow_mut().as_mut() {
            session.leave();
        }
        self.flush_words();
        self.session.take();
        self.store.take();
    }

    pub(super) fn stage(self: &Rc<Self>, session: Session, opening: Opening) {
        self.put(session);
        self.staged(opening);
    }

    pub(super) fn put(&self, mut session: Session) {
        self.owes_run.set(false);
        self.parking.borrow_mut().forget_visited();
        session.run_mut().set_limits(Limits::of_worker(self.used_memory));
        session.command(Command::Rest(self.is_resting.get()));
        self.run.set(RunId(self.run.get().0 + 1));
        self.say(&session.engine_event(self.run.get()));
        *self.session.borrow_mut() = Some(session);
    }

    fn staged(self: &Rc<Self>, opening: Opening) {
        self.say(&Event::Opened(opening));
        if let Some(session) = self.session.borrow_mut().as_mut() {
            session.run_mut().select(&self.selection.get());
            session.introduce(nanoseconds(self.now_ms()), &mut self.turn_budget());
        }
        self.renew_at_ms.set(0.0);
        self.enlist();
        self.carry_out();
    }
}

/// Returns a new session's scenario, from a preset name or a `cluster` line.
fn welcome_of(cluster: Option<&str>) -> Result<&str, Refusal> {
    let Some(line) = cluster.filter(|cluster| cluster.contains(' ')) else {
        let Some(name) = cluster else { return Ok(FIRST_VISIT) };
        let unknown = || Refusal::NotPossible { message: say!("unknown cluster `{name}`") };
        return welcome(name).ok_or_else(unknown);
    };
    Scenario::parse(line).map_err(|error| syntax(&error))?;
    Ok(line)
}

fn world_of(welcome: &str) -> World {
    let scenario = Scenario::parse(welcome).expect("the welcome is well-formed");
    World::of_scenario(&scenario)
}

/// Decodes a session file, and returns the name of its cluster too.
fn read_file(file: impl std::io::Read, bytes_max: u64) -> Result<(StoredRun, String), Phrase> {
    let (records, name) = file::unpack(file, bytes_max).map_err(|error| error.say())?;
    let stored = file::stored(records).map_err(|error| error.say())?;
    let stored = stored.ok_or(text!("the file is empty"))?;
    Ok((StoredRun::read(stored).map_err(|error| error.say())?, name))
}

/// Creates a session for an empty store.
pub(super) fn fresh_session(welcome: &str) -> Session {
    let world = world_of(welcome);
    let keeper = Keeper::new(Backlog::fresh(0, world.spec().nodes), &world);
    Session::new(Run::new(world, true), keeper)
}

/// The run of a link, which has yet to replay.
struct Linked {
    run: Run,
    caption: Caption,
    /// The fingerprint at the link's point in time, as its sender had it.
    fingerprint: Option<u64>,
    /// Why the run may differ, although no fingerprint shows that.
    notice: Option<Phrase>,
}

fn open_link(text: &str) -> Result<Linked, LinkRefusal> {
    let link = Link::decode(text)?;
    if link.moment > MOMENT_MAX {
        return Err(LinkRefusal::TooLate(link.moment));
    }
    let (run, caption) = Run::of_link(&link).map_err(LinkRefusal::Challenge)?;
    Ok(Linked { run, caption, fingerprint: link.fingerprint, notice: link.notice() })
}

#[derive(Debug, thiserror::Error, Say)]
enum LinkRefusal {
    #[say("{0}")]
    Challenge(Phrase),
    #[say("{0}")]
    Decode(#[from] LinkError),
    #[say("the link's moment is event {0}, at most {MOMENT_MAX} events are replayed")]
    TooLate(u64),
    #[say("the replay was cancelled")]
    Cancelled,
}
