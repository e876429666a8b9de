//! Writes a world to the store, and withholds output until it is durable.
//!
//! A client response, or a frame that shows more acknowledged operations than the store has, waits for the slice that
//! contains those operations. Virtual time normally continues meanwhile. It stops only if the store falls too far
//! behind ([`Keeper::is_stalled`]).
//!
//! A seek that runs ahead is different, because no client waits to see its responses. It is written in large steps,
//! and its frames wait only for the user's actions. A reload continues it from the last step. The frame at its end
//! waits for everything, as usual.

use disk::{FileId, PageKey};
use phrase::Phrase;
use sim::world::World;
use sim_tools::timeline::BranchId;
use web_protocol::{Answer, RequestId, StorageStatus};
use web_store::{Address, Backlog, Changes, Head, Note, Page, Slice, Source};

use super::branches::{IMAGE_BYTES_MAX, encode_for_file, encode_journal, encode_within};
use super::revive::encode_bookmark;
use crate::reply::Reply;
use crate::run::Run;

/// Real time between the slices of an idle cluster whose disks are unchanged. Such a slice saves only the clock.
const IDLE_SLICE_EVERY_NS: u64 = 5_000_000_000;

/// How far the store may be behind.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Lag {
    /// Real time between slices when no output is waiting.
    every_ns: u64,
    /// The simulation stalls if a slice takes longer than this.
    slice_ns_max: u64,
    /// The simulation stalls if more pages than this are pending.
    pages_max: usize,
}

impl Lag {
    const USUAL: Lag = Lag { every_ns: 250_000_000, slice_ns_max: 1_500_000_000, pages_max: 256 };
    /// A database rewrites its pages many times between two such slices.
    const SEEK: Lag =
        Lag { every_ns: 4_000_000_000, slice_ns_max: 6_000_000_000, pages_max: 32_768 };
}

/// Schedules slices and holds the output that waits for them.
pub struct Keeper {
    backlog: Backlog,
    held: Option<HeldOutput>,
    /// Whether a slice of the previous run is in flight. A second transaction could block the database in Safari.
    awaits_old_slice: bool,
    waiting: Waiting,
    lines_noted: usize,
    /// The number of disks in the backlog.
    disks: u32,
    event_begun: u64,
    /// Acknowledged operations in the last completed slice.
    acknowledged_kept: u64,
    /// Acknowledged operations in the last begun slice.
    acknowledged_begun: u64,
    saved_ns: u64,
    slices: u64,
    begun_at_ns: u64,
    is_first: bool,
    /// The limits for what the run did when it was last observed.
    lag: Lag,
    /// The number of actions that the user had given when the last slice began.
    given_begun: usize,
    /// The same for the last completed slice.
    given_kept: usize,
    /// Whether the world has run before, and the store has nothing of it yet.
    is_copying: bool,
    /// The limit for the disks of the other branches.
    image_bytes_max: u64,
    /// The branches that did not fit into it.
    omitted: Vec<BranchId>,
}

/// Replies that wait for the next slice.
#[derive(Default)]
struct Waiting {
    replies: Vec<Reply>,
    flushes: Vec<RequestId>,
    /// Whether the replay of an edit waits too.
    has_edit: bool,
}

/// The output that a slice in flight releases when it completes.
struct HeldOutput {
    number: u64,
    now_ns: u64,
    acknowledged: u64,
    frame: Option<Vec<u8>>,
    replies: Vec<Reply>,
    flushes: Vec<RequestId>,
    has_edit: bool,
}

/// Output that may now be sent.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Released {
    /// Answers, in order.
    pub(crate) replies: Vec<Reply>,
    /// The newest frame that may be shown.
    pub(crate) frame: Option<Vec<u8>>,
}

impl Keeper {
    /// Starts persisting a world. `backlog` describes what the store already has.
    pub fn new(backlog: Backlog, world: &World) -> Self {
        Self {
            backlog,
            held: None,
            awaits_old_slice: false,
            waiting: Waiting::default(),
            lines_noted: world.recorded_lines().len(),
            disks: disk_count(world),
            event_begun: world.event(),
            acknowledged_kept: world.operations().acknowledged,
            acknowledged_begun: world.operations().acknowledged,
            saved_ns: world.now_ns(),
            slices: 0,
            begun_at_ns: 0,
            is_first: true,
            lag: Lag::USUAL,
            given_begun: world.given().len(),
            given_kept: world.given().len(),
            is_copying: false,
            image_bytes_max: IMAGE_BYTES_MAX,
            omitted: Vec::new(),
        }
    }

    /// Starts persisting a world from scratch, so the first slice contains all of it. `number` is the last stored
    /// slice.
    pub fn anew(number: u64, world: &World) -> Self {
        Self { lines_noted: 0, is_copying: true, ..Self::new(whole(number, world), world) }
    }

    #[cfg(test)]
    pub(crate) fn with_room_for_branches(self, bytes: u64) -> Self {
        Self { image_bytes_max: bytes.min(IMAGE_BYTES_MAX), ..self }
    }

    /// Holds a reply until the current world is stored.
    pub(super) fn hold(&mut self, replies: Vec<Reply>) {
        self.waiting.replies.extend(replies);
    }

    /// Queues a reply for when everything up to now is stored.
    pub(super) fn flush(&mut self, id: RequestId) {
        self.waiting.flushes.push(id);
    }

    /// Makes the next slice due at once, because it has an edit.
    pub(super) fn store_edit(&mut self) {
        self.waiting.has_edit = true;
    }

    /// Whether the store still lacks the last edit.
    pub(super) fn is_storing_edit(&self) -> bool {
        self.waiting.has_edit || self.held.as_ref().is_some_and(|held| held.has_edit)
    }

    /// Whether the world must wait for the store.
    pub(super) fn is_stalled(&self, real_ns: u64) -> bool {
        let is_slow = real_ns.saturating_sub(self.begun_at_ns) > self.lag.slice_ns_max;
        self.is_copying
            || self.backlog.pages_due() > self.lag.pages_max
            || self.is_writing() && is_slow
    }

    fn is_writing(&self) -> bool {
        self.held.is_some() || self.awaits_old_slice
    }

    /// Whether the first slice after [`Keeper::anew`] has yet to complete.
    pub(super) fn is_copying(&self) -> bool {
        self.is_copying
    }

    /// Returns whether a frame of this run may be shown immediately.
    pub(super) fn may_show(&self, run: &Run) -> bool {
        let holds_output = self.held.as_ref().is_some_and(|held| held.frame.is_some());
        run.shown().operations().acknowledged <= self.acknowledged_kept
            || self.lag == Lag::SEEK && !self.is_copying && !holds_output && !self.lacks_input(run)
    }

    /// Whether the store lacks something that the user has done or waits for.
    fn lacks_input(&self, run: &Run) -> bool {
        self.is_waited_for() || run.world().given().len() != self.given_kept
    }

    /// Whether there is anything left to write.
    pub(super) fn is_behind(&self) -> bool {
        self.backlog.is_due() || self.held.is_some() || self.is_waited_for()
    }

    fn is_waited_for(&self) -> bool {
        !self.waiting.replies.is_empty()
            || !self.waiting.flushes.is_empty()
            || self.waiting.has_edit
    }

    /// Whether the store has a place for each disk. If not, the world is [another run](Keeper::change_run).
    pub(super) fn has_disks_of(&self, world: &World) -> bool {
        self.disks == disk_count(world)
    }

    /// Collects the world's changes.
    fn observe(&mut self, run: &mut Run) {
        self.lag = if run.player().is_seeking() { Lag::SEEK } else { Lag::USUAL };
        self.backlog.note(Note::Bookmark, encode_bookmark(run));
        let world = run.timeline_mut().newest_mut();
        let mut changes = Changes::default();
        for (number, disk) in (0..self.disks).zip(world.disks_mut()) {
            let dirty = disk.take_dirty();
            changes.pages.extend(dirty.pages.into_iter().map(|key| address(number, key)));
            changes.metadata.extend(dirty.metadata.then_some(number));
        }
        self.backlog.changed(changes);
        for line in &world.recorded_lines()[self.lines_noted..] {
            self.backlog.recorded(&line.to_string());
        }
        self.lines_noted = world.recorded_lines().len();
        if world.event() != self.event_begun {
            self.backlog.moved();
        }
    }

    /// Returns the next slice, if one is due.
    pub(super) fn next_slice(
        &mut self,
        run: &mut Run,
        real_ns: u64,
        is_idle: bool,
    ) -> Option<Slice> {
        self.observe(run);
        let is_idle = is_idle && self.backlog.pages_due() == 0;
        let every_ns = if is_idle { IDLE_SLICE_EVERY_NS } else { self.lag.every_ns };
        let news = if self.lag == Lag::SEEK {
            run.world().given().len() != self.given_begun
                || self.backlog.pages_due() > self.lag.pages_max / 2
        } else {
            run.world().operations().acknowledged != self.acknowledged_begun
        };
        let is_time = real_ns.saturating_sub(self.begun_at_ns) >= every_ns || self.is_first;
        let wanted = news || self.is_waited_for() || (is_time && self.backlog.is_due());
        if !wanted || self.awaits_old_slice || !self.backlog.has_room() {
            return None;
        }
        run.timeline_mut().newest_mut().settle();
        self.observe(run);
        if !self.has_disks_of(run.world()) {
            return None;
        }
        let slice = self.backlog.begin(&Snapshot(run.world()));
        let acknowledged = run.world().operations().acknowledged;
        let shows_more = acknowledged != self.acknowledged_kept && !self.may_show(run);
        let waiting = std::mem::take(&mut self.waiting);
        self.held = Some(HeldOutput {
            number: slice.number,
            now_ns: run.world().now_ns(),
            acknowledged,
            frame: shows_more.then(|| run.frame(self.is_stalled(real_ns))),
            replies: waiting.replies,
            flushes: waiting.flushes,
            has_edit: waiting.has_edit,
        });
        self.acknowledged_begun = acknowledged;
        self.given_begun = run.world().given().len();
        self.event_begun = run.world().event();
        self.begun_at_ns = real_ns;
        self.is_first = false;
        Some(slice)
    }

    /// Handles the completion of the slice in flight.
    pub(super) fn completed(&mut self, number: u64) -> Released {
        self.backlog.completed(number);
        let held = self.held.take().expect("one is held for each slice in flight");
        assert_eq!(held.number, number, "slices complete in order");
        self.acknowledged_kept = held.acknowledged;
        self.given_kept = self.given_begun;
        self.saved_ns = held.now_ns;
        self.slices += 1;
        self.is_copying = false;
        let flushed = held.flushes.into_iter().map(|id| (id, Ok(Answer::Done)));
        Released { replies: held.replies.into_iter().chain(flushed).collect(), frame: held.frame }
    }

    /// Handles the failure of the slice in flight. Its output waits for the next slice.
    pub(super) fn failed(&mut self) {
        self.backlog.failed();
        let mut waiting = Waiting { has_edit: self.is_storing_edit(), ..Waiting::default() };
        if let Some(held) = self.held.take() {
            waiting.replies.extend(held.replies);
            waiting.flushes.extend(held.flushes);
        }
        waiting.replies.append(&mut self.waiting.replies);
        waiting.flushes.append(&mut self.waiting.flushes);
        self.waiting = waiting;
        self.acknowledged_begun = self.acknowledged_kept;
        self.given_begun = self.given_kept;
    }

    /// Handles a store that is further ahead than it reported. The next slice contains everything.
    pub(super) fn begin_again(&mut self, number: u64, world: &World) {
        let notes = Note::ALL.map(|note| (note, self.backlog.noted(note).to_vec()));
        (self.backlog, self.lines_noted, self.disks) = (whole(number, world), 0, disk_count(world));
        for (note, bytes) in notes {
            self.backlog.note(note, bytes);
        }
    }

    /// Switches to another run, which the next slice contains in full. Slices in flight complete first.
    pub(super) fn change_run(&mut self, world: &World) {
        let number = self.backlog.next_number() - 1;
        self.awaits_old_slice |= self.held.is_some();
        self.failed();
        self.begin_again(number, world);
        self.acknowledged_kept = world.operations().acknowledged;
        self.acknowledged_begun = self.acknowledged_kept;
        // No count of the old run applies, so the next slice is due at once.
        self.given_begun = usize::MAX;
        self.given_kept = usize::MAX;
    }

    /// Handles the end of a slice that began before [`Keeper::change_run`].
    pub(super) fn old_slice_ended(&mut self) {
        self.awaits_old_slice = false;
    }

    /// Stores the other branches of a run, and the journal of all.
    pub(super) fn note_branches(&mut self, run: &Run) {
        let (bytes, omitted) = encode_within(run.timeline(), self.image_bytes_max);
        self.omitted = omitted;
        self.backlog.note(Note::Branches, bytes);
        self.note_journal(run);
    }

    pub(super) fn note_journal(&mut self, run: &Run) {
        for (note, bytes) in encode_journal(run, &self.omitted) {
            self.backlog.note(note, bytes);
        }
    }

    pub(super) fn omitted_branches(&self) -> &[BranchId] {
        &self.omitted
    }

    /// Stops persisting and returns all withheld output, for a session that continues in memory.
    pub(super) fn into_waiting(mut self) -> (Vec<Reply>, Vec<RequestId>) {
        self.failed();
        (self.waiting.replies, self.waiting.flushes)
    }

    /// Returns the storage status for the UI.
    pub(super) fn status(&self, real_ns: u64) -> StorageStatus {
        StorageStatus::Persistent {
            slices: self.slices,
            in_flight: self.is_writing().into(),
            saved_ns: self.saved_ns,
            stalled: self.is_stalled(real_ns),
        }
    }
}

/// Returns the one slice of a session's file.
pub(crate) fn file_slice(run: &mut Run) -> Result<Slice, Phrase> {
    let branches = encode_for_file(run.timeline())?;
    let journal = encode_journal(run, &[]);
    run.timeline_mut().newest_mut().settle();
    let world = run.world();
    let mut backlog = whole(0, world);
    backlog.note(Note::Bookmark, encode_bookmark(run));
    backlog.note(Note::Branches, branches);
    for (note, bytes) in journal {
        backlog.note(note, bytes);
    }
    for line in world.recorded_lines() {
        backlog.recorded(&line.to_string());
    }
    Ok(backlog.begin(&Snapshot(world)))
}

/// Creates a backlog whose next slice has every page of every disk. `number` is the last stored slice.
fn whole(number: u64, world: &World) -> Backlog {
    let pages = |(node, disk): (u32, &disk::Disk)| {
        disk.pages().into_iter().map(move |key| address(node, key))
    };
    let pages = (0..).zip(world.disks()).flat_map(pages).collect();
    let mut backlog = Backlog::fresh(number, disk_count(world));
    backlog.changed(Changes { pages, ..Changes::default() });
    backlog
}

fn disk_count(world: &World) -> u32 {
    world.disks().map(|_| 1).sum()
}

fn address(node: u32, key: PageKey) -> Address {
    Address { node, file: key.file.0, page: key.page }
}

/// Gives a slice read access to the world.
struct Snapshot<'a>(&'a World);

impl Snapshot<'_> {
    fn disk(&self, node: u32) -> &disk::Disk {
        self.0.disks().nth(node as usize).expect("the backlog has the disks of this world")
    }
}

impl Source for Snapshot<'_> {
    fn head(&self) -> Head {
        let head = self.0.head();
        Head {
            event: head.outline.event,
            now_ns: head.outline.now_ns,
            fingerprint: head.outline.fingerprint,
            nodes: disk_count(self.0),
            actions_bytes: 0,
            world: head.encode(),
        }
    }

    fn metadata(&self, node: u32) -> Vec<u8> {
        self.disk(node).export_metadata()
    }

    fn page(&self, address: Address) -> Option<Page> {
        let key = PageKey { file: FileId(address.file), page: address.page };
        self.disk(address.node).page_exporter(key).map(Page::new)
    }
}
