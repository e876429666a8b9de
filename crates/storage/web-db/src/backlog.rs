//! Tracks the changes that are not yet in IndexedDB, and builds the next write batch ("slice").
//!
//! The writer reports changes ([`Backlog::changed`], [`Backlog::recorded`]), requests the next slice
//! ([`Backlog::begin`]) and reports the result of its transaction ([`Backlog::completed`], [`Backlog::failed`]). When a
//! slice fails, its contents become pending again.
//!
//! One slice is in flight at a time. If a worker ends with two transactions in flight, Safari can block all later ones,
//! also after a reload: <https://bugs.webkit.org/show_bug.cgi?id=324094>.
//!
//! Invariants:
//! - a page is pending, in flight, or stored as it was when its slice began;
//! - `since_checkpoint` holds every page and disk that a completed redo slice has written since the last completed
//!   checkpoint;
//! - `lists` is exactly the set of keys in `pages`.

use ordered::Set;

use super::layout::{Address, Note, RECORD_BYTES_MAX};
use super::slice::{Head, Kind, Page, PageList, Slice};

/// Maximum number of redo slices between checkpoints.
pub const SLICES_PER_CHECKPOINT: u32 = 64;

/// Maximum number of changed pages between checkpoints.
pub const PAGES_PER_CHECKPOINT: usize = 512;

/// The size of one piece of the recorded actions.
pub const PIECE_BYTES: usize = 32 * 1024;
const _: () = assert!(PIECE_BYTES < RECORD_BYTES_MAX, "a piece fits a record");

/// The parts of the world that a slice reads.
pub trait Source {
    /// Returns all state except the disks. The backlog fills in `actions_bytes`.
    fn head(&self) -> Head;
    /// A disk's metadata.
    fn metadata(&self, node: u32) -> Vec<u8>;
    /// A page, or `None` when it is a hole.
    fn page(&self, address: Address) -> Option<Page>;
}

/// Pages and disks whose metadata changed.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Changes {
    /// Pages whose contents changed.
    pub pages: Set<Address>,
    /// Disks whose metadata changed.
    pub metadata: Set<u32>,
}

impl Changes {
    fn is_empty(&self) -> bool {
        self.pages.is_empty() && self.metadata.is_empty()
    }

    fn add(&mut self, other: Self) {
        self.pages.extend(other.pages);
        self.metadata.extend(other.metadata);
    }
}

#[derive(Debug)]
struct InFlight {
    number: u64,
    kind: Kind,
    changes: Changes,
    lists: Vec<PageList>,
    actions_bytes: usize,
    notes: Vec<Note>,
}

/// A note's current value, and whether it still has to be written.
#[derive(Debug, Default)]
struct NoteState {
    bytes: Vec<u8>,
    is_due: bool,
}

/// The changes that are pending or in flight.
#[derive(Debug)]
pub struct Backlog {
    completed: u64,
    begun: u64,
    redo_slices: u32,
    due: Changes,
    since_checkpoint: Changes,
    in_flight: Option<InFlight>,
    lists: Vec<PageList>,
    is_fresh: bool,
    actions: Vec<u8>,
    actions_begun: usize,
    actions_completed: usize,
    /// In the order of [`Note::ALL`].
    notes: [NoteState; Note::ALL.len()],
    touched: bool,
}

impl Backlog {
    /// Creates the backlog of a new session, whose first slice replaces anything stored. `number` is the last stored
    /// slice, or 0 if there is none.
    pub fn fresh(number: u64, nodes: u32) -> Self {
        Self {
            completed: number,
            begun: number,
            redo_slices: 0,
            due: Changes { metadata: (0..nodes).collect(), ..Changes::default() },
            since_checkpoint: Changes::default(),
            in_flight: None,
            lists: vec![PageList::new(); usize::try_from(nodes).expect("few nodes")],
            is_fresh: true,
            actions: Vec::new(),
            actions_begun: 0,
            actions_completed: 0,
            notes: Note::ALL.map(|_| NoteState { bytes: Vec::new(), is_due: true }),
            touched: true,
        }
    }

    /// Creates the backlog of a session read from the store. `loose` is the content of its redo slices, and `lists` is
    /// the content of `pages`. `actions` and the notes (`stored`) are as stored.
    pub fn resumed(
        number: u64,
        loose: Changes,
        lists: Vec<PageList>,
        actions: Vec<u8>,
        stored: [Vec<u8>; Note::ALL.len()],
    ) -> Self {
        let nodes = u32::try_from(lists.len()).expect("few nodes");
        let length = actions.len();
        Self {
            since_checkpoint: loose,
            lists,
            is_fresh: false,
            due: Changes::default(),
            actions_begun: length,
            actions_completed: length,
            actions,
            redo_slices: SLICES_PER_CHECKPOINT,
            notes: stored.map(|bytes| NoteState { bytes, is_due: false }),
            touched: false,
            ..Self::fresh(number, nodes)
        }
    }

    /// Records changed pages and disks.
    pub fn changed(&mut self, changes: Changes) {
        self.touched |= !changes.is_empty();
        self.due.add(changes);
    }

    /// Records that only the head changed, for example because time passed.
    pub fn moved(&mut self) {
        self.touched = true;
    }

    /// Records an action, as one line of canonical text.
    pub fn recorded(&mut self, line: &str) {
        self.actions.extend(line.as_bytes());
        self.actions.push(b'\n');
        self.touched = true;
    }

    /// Replaces the note of this kind.
    pub fn note(&mut self, note: Note, bytes: Vec<u8>) {
        let noted = &mut self.notes[note as usize];
        if noted.bytes != bytes {
            *noted = NoteState { bytes, is_due: true };
            self.touched = true;
        }
    }

    /// Returns the current note of this kind.
    pub fn noted(&self, note: Note) -> &[u8] {
        &self.notes[note as usize].bytes
    }

    /// Returns whether any change is not yet in a slice.
    pub fn is_due(&self) -> bool {
        self.touched
    }

    /// Whether a slice may begin.
    pub fn has_room(&self) -> bool {
        self.in_flight.is_none()
    }

    /// Returns the number of pending pages.
    pub fn pages_due(&self) -> usize {
        self.due.pages.len()
    }

    /// The number that the next slice will have.
    pub fn next_number(&self) -> u64 {
        self.begun + 1
    }

    /// Builds the next slice from all pending changes and the current world.
    pub fn begin(&mut self, source: &impl Source) -> Slice {
        assert!(self.has_room(), "a slice is in flight");
        let kind = self.next_kind();
        let changes = std::mem::take(&mut self.due);
        self.touched = false;
        let covered = if kind == Kind::Redo { changes.clone() } else { self.covered(&changes) };
        let pages = covered.pages.iter().map(|address| (*address, source.page(*address)));
        // A file can come and go between two checkpoints. Its pages then have no records to delete.
        let is_needed = |(address, page): &(Address, Option<Page>)| {
            let list = &self.lists[address.node as usize];
            page.is_some() || kind == Kind::Redo || list.contains(&(address.file, address.page))
        };
        let pages: Vec<_> = pages.filter(is_needed).collect();
        let lists = self.lists_after(kind, &pages);
        let due = Note::ALL.into_iter().filter(|note| self.notes[*note as usize].is_due);
        let notes: Vec<_> = due.map(|note| (note, self.noted(note).to_vec())).collect();
        let slice = Slice {
            number: self.begun + 1,
            kind,
            head: Head { actions_bytes: self.actions.len() as u64, ..source.head() },
            metadata: covered.metadata.iter().map(|node| (*node, source.metadata(*node))).collect(),
            pages,
            lists: lists.clone(),
            actions: self.pieces(kind),
            notes,
        };
        self.begun = slice.number;
        self.actions_begun = self.actions.len();
        self.notes.iter_mut().for_each(|noted| noted.is_due = false);
        self.in_flight = Some(InFlight {
            number: slice.number,
            kind,
            changes,
            lists,
            actions_bytes: self.actions.len(),
            notes: slice.notes.iter().map(|(note, _)| *note).collect(),
        });
        slice
    }

    fn next_kind(&self) -> Kind {
        if self.is_fresh {
            Kind::Fresh
        } else if self.redo_slices >= SLICES_PER_CHECKPOINT
            || self.since_checkpoint.pages.len() + self.due.pages.len() >= PAGES_PER_CHECKPOINT
        {
            Kind::Checkpoint
        } else {
            Kind::Redo
        }
    }

    /// Returns a checkpoint's content: all changes since the last checkpoint, and every disk's metadata.
    fn covered(&self, changes: &Changes) -> Changes {
        let mut all = self.since_checkpoint.clone();
        all.add(changes.clone());
        all.metadata = (0..u32::try_from(self.lists.len()).expect("few nodes")).collect();
        all
    }

    fn lists_after(&self, kind: Kind, pages: &[(Address, Option<Page>)]) -> Vec<PageList> {
        if kind == Kind::Redo {
            return Vec::new();
        }
        let mut lists = self.lists.clone();
        for (Address { node, file, page }, bytes) in pages {
            let list = &mut lists[usize::try_from(*node).expect("few nodes")];
            if bytes.is_some() {
                list.insert((*file, *page));
            } else {
                list.remove(&(*file, *page));
            }
        }
        lists
    }

    /// Returns the action pieces that no slice contains in full.
    fn pieces(&self, kind: Kind) -> Vec<(u32, Vec<u8>)> {
        let from = if kind == Kind::Fresh { 0 } else { self.actions_begun };
        if from == self.actions.len() {
            return Vec::new();
        }
        let first = from / PIECE_BYTES;
        let chunks = self.actions.chunks(PIECE_BYTES).enumerate().skip(first);
        chunks
            .map(|(piece, text)| (u32::try_from(piece).expect("few pieces"), text.to_vec()))
            .collect()
    }

    /// Records that the slice in flight completed.
    pub fn completed(&mut self, number: u64) {
        let slice = self.in_flight.take().expect("a slice that completes was in flight");
        assert_eq!(slice.number, number, "slices complete in order");
        self.completed = number;
        self.actions_completed = slice.actions_bytes;
        if slice.kind == Kind::Redo {
            self.since_checkpoint.add(slice.changes);
            self.redo_slices += 1;
        } else {
            self.since_checkpoint = Changes::default();
            self.lists = slice.lists;
            self.redo_slices = 0;
            self.is_fresh = false;
        }
    }

    /// Records that a slice aborted. Its contents become pending again.
    pub fn failed(&mut self) {
        if let Some(slice) = self.in_flight.take() {
            self.due.add(slice.changes);
            for note in slice.notes {
                self.notes[note as usize].is_due = true;
            }
        }
        self.begun = self.completed;
        self.actions_begun = self.actions_completed;
        self.touched = true;
    }
}
