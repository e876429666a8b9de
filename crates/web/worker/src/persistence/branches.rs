//! The stored form of the branches beside the current branch.
//!
//! ```text
//! postcard(the current branch's name, its first event, [StoredBranch])  postcard([Image])  postcard([Curves])
//! ```
//!
//! A branch is stored as its scenario. If no scenario reproduces it, as in a cluster that was booted from files, its
//! `lines` are empty and the next image has its disks. Such a branch comes back like the current branch: its servers
//! restart. Each branch has its curves, so that they need no replay. Earlier releases wrote only the first part, or
//! two.

use bytes::Bytes;
use disk::{Disk, PageKey};
use phrase::{Phrase, say};
use serde::{Deserialize, Serialize};
use sim::head::Head;
use sim::scenario::Scenario;
use sim::world::World;
use sim_tools::timeline::{Branch, BranchId, Curves, MAIN, Timeline};
use web_store::Note;

use super::revive::remember;
use crate::run::Run;

/// The limit for the disks of all images, which are written again whenever the list of branches changes.
pub(super) const IMAGE_BYTES_MAX: u64 = 64_000_000;
/// The same for a file. Unlike the current branch, the images are encoded in one piece.
const FILE_IMAGE_BYTES_MAX: u64 = 512 << 20;

#[derive(Serialize, Deserialize)]
struct StoredBranch {
    name: String,
    /// The event at which the branch diverged from another branch.
    began: Option<u64>,
    lines: String,
    /// The furthest event reached, and its time.
    left_at: (u64, u64),
}

/// A branch's latest world.
#[derive(Serialize, Deserialize)]
struct Image {
    head: Vec<u8>,
    actions: Vec<String>,
    disks: Vec<DiskImage>,
}

#[derive(Serialize, Deserialize)]
struct DiskImage {
    metadata: Vec<u8>,
    /// Serde would copy a `Vec<u8>` byte by byte. The stored form is the same.
    pages: Vec<(PageKey, Bytes)>,
}

/// Encodes the other branches, and returns those whose disks do not fit.
pub(super) fn encode_within(timeline: &Timeline, mut free_bytes: u64) -> (Vec<u8>, Vec<BranchId>) {
    let on = timeline.branch();
    let mut others = Vec::new();
    let mut images = Vec::new();
    let mut curves = Vec::new();
    let mut omitted = Vec::new();
    let branches = timeline.branches().iter().filter(|branch| branch.id != on.id);
    let branches: Vec<_> = branches.map(|it| (it, scenario_of(it.newest()))).collect();
    // A branch whose lines may replay differently gets only the room that the branches without any lines leave.
    let without_lines = branches.iter().filter(|(_, lines)| lines.is_none());
    let needed_bytes = without_lines.map(|(branch, _)| branch.newest().file_bytes()).sum();
    let mut spare_bytes = free_bytes.saturating_sub(needed_bytes);
    for (branch, lines) in branches {
        let bytes = branch.newest().file_bytes();
        let mut lines = lines.unwrap_or_default();
        if !lines.is_empty() && branch.needs_disks() && bytes <= spare_bytes {
            spare_bytes -= bytes;
            lines.clear();
        }
        if lines.is_empty() {
            if bytes > free_bytes {
                omitted.push(branch.id);
                continue;
            }
            free_bytes -= bytes;
            images.push(Image::of(branch.newest().clone()));
        }
        curves.push(branch.curves());
        let name = branch.name.clone();
        others.push(StoredBranch { name, began: branch.began, lines, left_at: branch.reached() });
    }
    if others.is_empty() && on.began.is_none() && on.name == MAIN {
        return (Vec::new(), omitted);
    }
    let bytes = postcard::to_vec(&(&on.name, on.began, others, images, curves));
    (bytes.expect("plain data"), omitted)
}

/// Encodes all other branches for a file, unless they exceed its limit.
pub(super) fn encode_for_file(timeline: &Timeline) -> Result<Vec<u8>, Phrase> {
    let (bytes, omitted) = encode_within(timeline, FILE_IMAGE_BYTES_MAX);
    if omitted.is_empty() {
        return Ok(bytes);
    }
    let limit = FILE_IMAGE_BYTES_MAX >> 20;
    Err(say!("the other branches have more than {limit} MiB of files: delete some of them"))
}

/// Whether the store would omit a branch if another one started now.
pub(crate) fn lacks_room_for_branch(timeline: &Timeline) -> bool {
    let worlds = timeline.branches().iter().map(Branch::newest);
    worlds.filter(|world| !world.remembers_all()).map(World::file_bytes).sum::<u64>()
        > IMAGE_BYTES_MAX
}

/// Encodes the journal of the current branch and of the encoded branches, in their order.
pub(super) fn encode_journal(run: &Run, omitted: &[BranchId]) -> [(Note, Vec<u8>); 2] {
    let on = run.branch();
    let all = run.timeline().branches().iter().map(|branch| branch.id);
    let others = all.filter(|id| *id != on && !omitted.contains(id));
    let branches: Vec<_> = std::iter::once(on).chain(others).collect();
    [
        (Note::Console, run.journal.encode_transcript(&branches)),
        (Note::Steps, run.journal.encode_steps(&branches)),
    ]
}

/// Restores the stored branches, and returns whether all could be decoded.
pub(super) fn restore_branches(timeline: &mut Timeline, bytes: &[u8]) -> bool {
    if bytes.is_empty() {
        return true;
    }
    let decoded = postcard::take_from_bytes::<(_, _, Vec<StoredBranch>)>(bytes);
    let Ok(((name, began, others), trailer)) = decoded else { return false };
    timeline.call(name, began);
    let (images, trailer) = postcard::take_from_bytes::<Vec<Image>>(trailer).unwrap_or_default();
    let mut images = images.into_iter();
    let mut is_complete = true;
    // The journal numbers its transcripts in the same way.
    let ids = (1..).map(BranchId);
    for (id, StoredBranch { name, began, lines, left_at }) in ids.clone().zip(others) {
        let world = if lines.is_empty() {
            images.next().and_then(Image::into_world)
        } else {
            Scenario::parse(&lines).ok().as_ref().map(World::of_scenario)
        };
        match world {
            Some(world) => timeline.restore(id, name, began, world, left_at),
            None => is_complete = false,
        }
    }
    let Ok(curves) = postcard::from_bytes::<Vec<Curves>>(trailer) else {
        return is_complete && trailer.is_empty();
    };
    ids.zip(curves).for_each(|(id, curves)| timeline.foresee(id, curves));
    is_complete
}

/// Returns the scenario that reproduces a world. A very long run exceeds the limits of the scenario language.
fn scenario_of(world: &World) -> Option<String> {
    let lines = world.remembers_all().then(|| world.recorded().to_string())?;
    Scenario::parse(&lines).is_ok().then_some(lines)
}

impl Image {
    fn of(mut world: World) -> Image {
        world.settle();
        Image {
            head: world.head().encode(),
            actions: world.recorded_lines().iter().map(ToString::to_string).collect(),
            disks: world.disks().map(DiskImage::of).collect(),
        }
    }

    fn into_world(self) -> Option<World> {
        let disks = self.disks.into_iter().map(DiskImage::into_disk);
        let mut world =
            World::resume(Head::decode(&self.head).ok()?, disks.collect::<Option<_>>()?).ok()?;
        remember(&mut world, &self.actions.join("\n"));
        world.reload_resumed();
        Some(world)
    }
}

impl DiskImage {
    fn of(disk: &Disk) -> DiskImage {
        let pages = disk.pages().into_iter().filter_map(|key| Some((key, disk.export_page(key)?)));
        let pages = pages.map(|(key, page)| (key, page.into()));
        DiskImage { metadata: disk.export_metadata(), pages: pages.collect() }
    }

    fn into_disk(self) -> Option<Disk> {
        let pages = self.pages.into_iter().map(|(key, page)| (key, page.into()));
        Disk::import(&self.metadata, pages).ok()
    }
}
