//! Rebuilds a world from a stored session, with its servers about to boot.
//!
//! Each disk is imported from its pages. A page with a corrupt record is imported as is if it is still well-formed, and
//! as garbage otherwise. In both cases, the affected server finds the damage during startup and the other servers are
//! unaffected. The `reload` action follows, which crashes and restarts all servers.

use phrase::{Phrase, Say, Text, say, text};

use disk::{Disk, FileId, ImportError, PAGE_BYTES, PageKey};
use sim::HeadError;
use sim::head::Head;
use sim::scenario::{Action, Fault, Node, Scenario};
use sim::world::World;
use sim_tools::timeline::Curves;
use thiserror::Error;

use super::branches::restore_branches;
use super::keeper::Keeper;
use crate::journal::Journal;
use crate::run::{Original, Run};
use web_protocol::{Recovery, StorageStatus};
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

/// A world rebuilt from the store.
pub struct Revived {
    /// The run, with all servers about to boot.
    pub run: Run,
    /// Persists the run from the reload on.
    pub keeper: Keeper,
    /// The summary for the UI.
    pub recovery: Recovery,
}

/// Rebuilds a stored session's world and applies the `reload` action.
pub fn revive(stored: Stored) -> Result<Revived, ReviveError> {
    let head = Head::decode(&stored.head.world)?;
    let mut recovery = Recovery {
        servers: head.nodes(),
        now_ns: head.outline.now_ns,
        damaged: stored
            .damaged_pages()
            .map(|(at, damage)| named(at.node, head.nodes(), damage))
            .collect(),
        actions_complete: false,
        is_taken_over: head.is_taken_over(),
        may_lose_writes: false,
    };
    let disks = stored.disks.into_iter().enumerate().map(|(index, disk)| {
        import(disk).map_err(|error| ReviveError::Disk { node: Node::at(index), error })
    });
    let mut world = World::resume(head, disks.collect::<Result<_, _>>()?)?;
    recovery.may_lose_writes = world.may_lose_writes();
    let [branches, console] = stored.notes.map(|note| match note {
        Ok(bytes) => (bytes, None),
        Err(damage) => (Vec::new(), Some(damage.say())),
    });
    let lines = Journal::decode(&console.0);
    note_lost(&mut recovery, text!("the console's lines"), console.1, lines.is_some());
    let journal = lines.unwrap_or_default();
    if recovery.is_taken_over {
        // The actions no longer reproduce this world, so drop them and rewrite the disks.
        let keeper = Keeper::anew(stored.slice, &world);
        reload(&mut world);
        let mut run = Run::new(world, true);
        run.journal = journal;
        run.become_saved();
        return Ok(Revived { run, keeper, recovery });
    }
    let actions = stored.actions.unwrap_or_default();
    remember(&mut world, &actions);
    recovery.actions_complete = world.remembers_all();
    let notes = [branches.0.clone(), console.0];
    let actions = actions.into_bytes();
    let backlog = Backlog::resumed(stored.slice, stored.loose, stored.lists, actions, notes);
    // Create the keeper first, so that it stores the reload action.
    let mut keeper = Keeper::new(backlog, &world);
    let curves = || world.series().map_or_default(|_| Curves::of(&world));
    let original = if world.remembers_all() { Original::of(&world, curves) } else { None };
    reload(&mut world);
    let mut run = Run::new(world, true);
    run.journal = journal;
    let is_read = restore_branches(run.timeline_mut(), &branches.0);
    note_lost(&mut recovery, text!("the branches beside the run"), branches.1, is_read);
    if let Some(original) = original
        && is_read
        && !run.commentary().is_edit()
    {
        run.keep_original(original);
        keeper.note_branches(&run);
    }
    run.become_saved();
    Ok(Revived { run, keeper, recovery })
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

/// Applies the `reload` action, before the first frame is shown.
pub(crate) fn reload(world: &mut World) {
    let recorded = world.recorded_count();
    world.perform(Action::Fault(Fault::Reload(sim::fault::Reload)));
    while world.recorded_count() == recorded {
        world.step().expect("the action is ahead");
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
