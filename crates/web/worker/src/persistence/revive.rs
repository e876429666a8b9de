//! Rebuilds a run from a stored session.
//!
//! At the end of a run's actions, the servers restart from their disks, as after a power failure. Each disk is imported
//! from its pages. A page with a corrupt record is imported as is if it is still well-formed, and as garbage otherwise.
//! In both cases, the affected server finds the damage during startup and the other servers are unaffected.
//!
//! A run that has later steps is replayed instead, so that those steps keep their outcomes. The store is not written
//! until that replay has arrived at the stored fingerprint. If it does not, the disks still have the user's data, and
//! the servers restart from them.

use phrase::{Phrase, Say, Text, say, text};

use disk::{Disk, FileId, ImportError, PAGE_BYTES, PageKey};
use sim::HeadError;
use sim::head::Head;
use sim::scenario::{Node, Scenario};
use sim::world::World;
use sim_tools::timeline::Curves;
use thiserror::Error;

use super::branches::restore_branches;
use super::keeper::Keeper;
use crate::journal::Journal;
use crate::run::{Bookmark, Original, Run};
use web_protocol::{Recovery, Reopening, StorageStatus};
use web_store::{Backlog, Stored, StoredDisk, StoredPage};

/// Why a stored session cannot be resumed.
#[derive(Debug, Clone, PartialEq, Eq, Error, Say)]
pub enum ReviveError {
    /// The head cannot be decoded.
    #[say("the saved cluster: {0}")]
    Head(#[from] HeadError),
    /// A disk cannot be imported, although its checksums are valid.
    #[say("the stored disk of {node}: {error}")]
    Disk {
        /// The disk's server.
        node: Node,
        /// The import error.
        error: ImportError,
    },
}

impl From<ReviveError> for StorageStatus {
    fn from(error: ReviveError) -> StorageStatus {
        let message = error.say();
        match error {
            ReviveError::Head(HeadError::Newer(_)) => StorageStatus::Newer { message },
            ReviveError::Head(_) | ReviveError::Disk { .. } => StorageStatus::Damaged { message },
        }
    }
}

/// Must change whenever the encoding of a [`Bookmark`] changes.
const BOOKMARK_FORMAT: u8 = 1;

/// A run rebuilt from the store.
pub struct Revived {
    /// The run.
    pub run: Run,
    /// Persists the run from now on.
    pub keeper: Keeper,
    /// The summary for the UI.
    pub recovery: Recovery,
}

/// A stored session that has been read, and has yet to run.
pub struct StoredRun {
    /// Its machines are off.
    world: World,
    journal: Journal,
    branches: (Vec<u8>, Option<Phrase>),
    bookmark: Option<Bookmark>,
    /// What the store has.
    backlog: Backlog,
    recovery: Recovery,
    damaged_pages: Vec<Phrase>,
}

/// Rebuilds a stored session's run in one call, which lasts as long as its replay.
pub fn revive(stored: Stored) -> Result<Revived, ReviveError> {
    let stored = StoredRun::read(stored)?;
    let mut replay = stored.replay();
    if let Some(run) = &mut replay {
        run.turn(0, &mut || false);
    }
    Ok(stored.open(replay))
}

impl StoredRun {
    /// Decodes a stored session, and imports its disks.
    pub fn read(stored: Stored) -> Result<StoredRun, ReviveError> {
        let head = Head::decode(&stored.head.world)?;
        let mut recovery = Recovery {
            servers: head.nodes(),
            now_ns: head.outline.now_ns,
            is_taken_over: head.is_taken_over(),
            ..Recovery::default()
        };
        let damaged = stored.damaged_pages();
        let damaged_pages = damaged.map(|(at, it)| named(at.node, head.nodes(), it)).collect();
        let disks = stored.disks.into_iter().enumerate().map(|(index, disk)| {
            import(disk).map_err(|error| ReviveError::Disk { node: Node::at(index), error })
        });
        let mut world = World::resume(head, disks.collect::<Result<_, _>>()?)?;
        recovery.may_lose_writes = world.may_lose_writes();
        let notes = stored.notes.map(|note| match note {
            Ok(bytes) => (bytes, None),
            Err(damage) => (Vec::new(), Some(damage.say())),
        });
        let stored_notes = notes.each_ref().map(|(bytes, _)| bytes.clone());
        let [branches, console, steps, bookmark] = notes;
        let mut journal = Journal::default();
        let is_read = journal.read_transcript(&console.0).is_some();
        note_lost(&mut recovery, text!("the console's lines"), console.1, is_read);
        let is_read = journal.read_steps(&steps.0).is_some();
        note_lost(&mut recovery, text!("the notes and edits"), steps.1, is_read);
        let decoded = decode_bookmark(&bookmark.0);
        let is_read = decoded.is_some() || bookmark.0.is_empty();
        note_lost(&mut recovery, text!("the place in the run"), bookmark.1, is_read);
        let actions = stored.actions.unwrap_or_default();
        // The actions of another format no longer reproduce this world.
        if !recovery.is_taken_over {
            remember(&mut world, &actions);
            recovery.actions_complete = world.remembers_all();
        }
        let bookmark = decoded.or_else(|| Bookmark::of_world(&world));
        let backlog = Backlog::resumed(
            stored.slice,
            stored.loose,
            stored.lists,
            actions.into(),
            stored_notes,
        );
        Ok(StoredRun { world, journal, branches, bookmark, backlog, recovery, damaged_pages })
    }

    /// Starts the replay of a run that has later steps. It seeks until it is ready for [`StoredRun::open`].
    pub fn replay(&self) -> Option<Run> {
        let bookmark = self.bookmark.as_ref().filter(|_| self.recovery.actions_complete)?;
        bookmark.replay(&self.world)
    }

    /// Goes on with the replay if it has arrived at the stored world, and else restarts the servers.
    pub fn open(self, replay: Option<Run>) -> Revived {
        let StoredRun {
            mut world,
            journal,
            branches,
            bookmark,
            backlog,
            mut recovery,
            damaged_pages,
        } = self;
        let point = |world: &World| (world.event(), world.fingerprint());
        let replay = replay.filter(|run| point(run.world()) == point(&world));
        let last_slice = backlog.next_number() - 1;
        let mut original = None;
        let (mut run, mut keeper) = if let Some((replay, bookmark)) = replay.zip(bookmark) {
            recovery.reopening = Reopening::Replayed;
            // A fingerprint does not cover every byte of the disks.
            let keeper = Keeper::anew(last_slice, replay.world());
            (bookmark.reopen(replay), keeper)
        } else {
            recovery.damaged.splice(..0, damaged_pages);
            if world.has_action_due(u64::MAX) {
                recovery.reopening = Reopening::RestartedEarly;
            }
            if recovery.actions_complete {
                let curves = || world.series().map_or_default(|_| Curves::of(&world));
                original = Original::of(&world, curves);
            }
            // Create the keeper first, so that it stores the reload action.
            let keeper = if recovery.is_taken_over {
                Keeper::anew(last_slice, &world)
            } else {
                Keeper::new(backlog, &world)
            };
            world.reload_resumed();
            (Run::new(world, true), keeper)
        };
        run.journal = journal;
        let is_read = recovery.is_taken_over || restore_branches(run.timeline_mut(), &branches.0);
        note_lost(&mut recovery, text!("the branches beside the run"), branches.1, is_read);
        let original = original.filter(|_| is_read && !run.commentary().is_edit());
        let has_new_branch = original.map(|original| run.keep_original(original)).is_some();
        if has_new_branch || keeper.is_copying() {
            keeper.note_branches(&run);
        }
        run.become_saved();
        Revived { run, keeper, recovery }
    }
}

/// Returns the stored form of a run's bookmark, which is empty without one.
pub(super) fn encode_bookmark(run: &Run) -> Vec<u8> {
    let encode = |bookmark| postcard::to_vec(&(BOOKMARK_FORMAT, bookmark)).expect("plain data");
    run.bookmark().map_or_default(encode)
}

fn decode_bookmark(bytes: &[u8]) -> Option<Bookmark> {
    postcard::from_bytes(bytes.strip_prefix(&[BOOKMARK_FORMAT])?).ok()
}

/// Describes a note that is corrupt or cannot be decoded.
fn note_lost(recovery: &mut Recovery, what: Text, damage: Option<Phrase>, is_read: bool) {
    let why = damage.or_else(|| (!is_read).then(|| say!("not of this release")));
    recovery.damaged.extend(why.map(|why| say!("{what}: {why}")));
}

/// Gives a resumed world its earlier actions. If they no longer parse, the run continues but cannot be shared as a link.
pub(crate) fn remember(world: &mut World, actions: &str) {
    if let Ok(scenario) = Scenario::parse(&format!("{}\n{actions}", world.spec().initial())) {
        world.remember(scenario.lines);
    }
}

fn named(node: u32, servers: u32, damage: &web_store::Damage) -> Phrase {
    if node == servers {
        return say!("the terminal's files: {damage}");
    }
    say!("{}: {damage}", Node(node + 1))
}

/// Frees each record as soon as the disk has its page.
fn import(StoredDisk { metadata, pages }: StoredDisk) -> Result<Disk, ImportError> {
    let record = |((file, page), StoredPage { bytes, damage }): (_, StoredPage)| {
        let key = PageKey { file: FileId(file), page };
        let is_junk = damage.is_some() && Disk::import(&metadata, [(key, bytes.clone())]).is_err();
        (key, if is_junk { junk() } else { bytes })
    };
    Disk::import(&metadata, pages.into_iter().map(record))
}

/// Returns a garbage page in the disk's export format.
fn junk() -> Vec<u8> {
    let mut disk = Disk::new(1 << 20);
    let written = disk.create("/junk").and_then(|file| {
        disk.write(file, 0, &[0xdb; PAGE_BYTES])?;
        let ticket = disk.sync_file(file)?;
        disk.complete(ticket);
        Ok(file)
    });
    let file = written.expect("an empty disk has room for a page");
    disk.export_page(PageKey { file, page: 0 }).expect("the page is there")
}
