//! Builds the view of where a server keeps its data, now or at a stage of its last startup.
//!
//! A startup takes only a few events, so its stages are not points in the run. They are views of a copy of the server,
//! which starts again from the disk that the server had then.

use std::collections::VecDeque;
use std::sync::Arc;

use disk::Disk;
use sim::activity::PowerCut;
use sim::base::{MILLISECOND_NS, Node};
use sim::engine::Server;
use sim::machine::{Effects, Input, Machine, Started};
use sim::trace::{Record, TraceEvent};
use sim::view::{
    DiskLog, Query, Stage, StateView, StorageChange, StorageView, Tile, TileState, TrailKind,
    Transfer, WriteView,
};
use sim::world::World;

use super::engine::Views;
use crate::viewer::engine::Caches;
use crate::viewer::readers::Subject;

/// How long the view shows a change or a completed transfer.
const RECENT_NS: u64 = 500 * MILLISECOND_NS;

/// What was built last from a copy of a disk. That takes too long for every frame.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache {
    startup: Option<(Arc<Started>, Query, StorageView)>,
    power_cut: Option<(Arc<PowerCut>, Vec<Tile>)>,
}

impl Cache {
    /// Describes a server at the query's stage, if its last startup had that stage, or else now.
    pub(super) fn view(
        &mut self,
        caches: &mut Caches,
        world: &World,
        node: Node,
        query: &Query,
        writes: &[WriteView],
    ) -> StorageView {
        let past = world.activity.iter().map(|past| &past.storage);
        let deleted: Vec<_> = past.flat_map(|past| past.deleted(node, world.now_ns())).collect();
        let flips: Vec<_> = world.activity.iter().flat_map(|past| past.flips_of(node)).collect();
        let subject =
            Subject { writes, deleted: &deleted, flips: &flips, ..subject(world, node, query) };
        let stage = query.stage.and_then(|stage| self.stage(world, &subject, stage));
        let mut view = stage.unwrap_or_else(|| current(caches, world, &subject, writes.last()));
        name_members(&mut view, world);
        view.fsyncs = fsyncs(world);
        if subject.server.is_none() || view.stage == Some(Stage::Load) {
            self.show_power_cut(world, world.machine(node), &mut view.wal);
        }
        view
    }

    fn stage(&mut self, world: &World, now: &Subject<'_>, stage: Stage) -> Option<StorageView> {
        let machine = world.machine(now.node);
        let started = machine.started().filter(|_| stages(world, machine).contains(&stage))?;
        if let Some((of, query, view)) = &self.startup
            && Arc::ptr_eq(of, started)
            && query == now.query
        {
            return Some(view.clone());
        }
        let (server, disk) = start_again(started)?;
        let startup = Some((stage, &started.disk));
        let subject = Subject { server: Some(&server), disk: &disk, startup, deleted: &[], ..*now };
        let view = (Views::of(world.spec()).storage.view)(&mut Caches::default(), &subject);
        self.startup = Some((Arc::clone(started), *now.query, view.clone()));
        Some(view)
    }

    /// Adds the entries that were not synced when the power failed. A torn record keeps its label until a startup reads it.
    fn show_power_cut(&mut self, world: &World, machine: &Machine, wal: &mut DiskLog) {
        let Some(cut) = power_cut(world, machine) else { return };
        self.power_cut.take_if(|(known, _)| !Arc::ptr_eq(known, cut));
        let compare = Views::of(world.spec()).storage.fates;
        let (_, fates) = self
            .power_cut
            .get_or_insert_with(|| (Arc::clone(cut), compare(&cut.before, &cut.after)));
        // After a flip, the first damaged record may be another one.
        let is_same_damage = machine.disk.corruptions() == cut.after.corruptions();
        let torn = fates.iter().rfind(|tile| is_same_damage && tile.state == TileState::Torn);
        if let Some((damaged, torn)) = wal.damaged.as_mut().zip(torn) {
            *damaged = Tile { state: damaged.state, ..torn.clone() };
        }
        if !machine.has_power() && machine.has_log() {
            wal.at_power_cut.clone_from(fates);
        }
    }
}

/// Describes a server's storage without a cache.
pub(crate) fn storage_of(world: &World, node: Node) -> StorageView {
    current(&mut Caches::default(), world, &subject(world, node, &Query::default()), None)
}

/// Whether a power cut has torn a log record of the disk as it was `before`.
pub(crate) fn has_torn(world: &World, node: Node, before: &Disk) -> bool {
    let fates = (Views::of(world.spec()).storage.fates)(before, world.disk(node));
    fates.iter().any(|tile| tile.state == TileState::Torn)
}

/// Returns the first key that a revision has changed, if a running server still has it.
pub(crate) fn key_of_revision(world: &World, node: Node, revision: u64) -> Option<Vec<u8>> {
    (Views::of(world.spec()).storage.key_of_revision)(world.machine(node).server()?, revision)
}

/// Returns the power cut that has ended a machine's last process.
pub(crate) fn power_cut<'a>(world: &'a World, machine: &Machine) -> Option<&'a Arc<PowerCut>> {
    let cut = world.activity.as_ref()?.storage.last_power_cut(machine.node());
    cut.filter(|cut| cut.boots + u32::from(machine.has_power()) == machine.boots())
}

/// Adds the server's name to each field that has a member's ID.
fn name_members(view: &mut StorageView, world: &World) {
    let record = view.wal.opened.iter_mut().map(|record| &mut record.row.piece);
    let parts = view.opened_snapshot.iter_mut().flat_map(|file| &mut file.parts);
    for field in record.chain(parts).flat_map(|piece| &mut piece.fields) {
        let own = field.name.rsplit('.').next().unwrap_or_default();
        if matches!(own, "vote" | "node_id" | "voters" | "learners") && field.value > Some(0) {
            let member = world.machines().iter().find(|it| Some(it.member_id()) == field.value);
            field.text = member.map(|machine| machine.node().to_string());
        }
    }
}

fn fsyncs(world: &World) -> Vec<(String, phrase::Phrase, bool)> {
    let is_off = |name: &str| world.skipped_syncs().iter().any(|skipped| skipped == name);
    let all = world.spec().engine.engine().layout.fsyncs.iter();
    all.map(|fsync| (fsync.name.to_owned(), fsync.noun.into(), is_off(fsync.name))).collect()
}

fn subject<'a>(world: &'a World, node: Node, query: &'a Query) -> Subject<'a> {
    let machine = world.machine(node);
    Subject {
        node,
        server: machine.server().filter(|server| !server.is_booting()),
        disk: &machine.disk,
        watching: (world.clients(), world.machines()),
        query,
        writes: &[],
        deleted: &[],
        flips: &[],
        power_cut: power_cut(world, machine).map(Arc::as_ref),
        now_ns: world.now_ns(),
        levels: world.activity.as_ref().map_or_default(|past| past.storage.levels(node)),
        startup: None,
    }
}

/// Describes a server's current state, and the last move of the newest followed write.
fn current(
    caches: &mut Caches,
    world: &World,
    subject: &Subject<'_>,
    write: Option<&WriteView>,
) -> StorageView {
    let (mut view, node) = ((Views::of(world.spec()).storage.view)(caches, subject), subject.node);
    let failed_ns = world.activity.as_ref().and_then(|past| past.storage.failed_sync_ns(node));
    if failed_ns.is_some_and(|at_ns| at_ns + RECENT_NS > world.now_ns()) {
        view.changes.push(StorageChange::SyncFailed);
    }
    if subject.server.is_some() {
        let started = recent(world)
            .take_while(|record| !matches!(record.what, TraceEvent::Booted(own, _) if own == node));
        view.changes.extend(started.filter_map(|record| {
            let TraceEvent::Reported(own, event) = &record.what else { return None };
            event.storage_change().filter(|_| *own == node)
        }));
        let is_installed = view.changes.contains(&StorageChange::SnapshotInstalled)
            && matches!(view.state, StateView::Revisions(_));
        view.transfer = view.transfer.or(is_installed.then_some(Transfer::Install));
        view.transfer = view.transfer.or_else(|| transfer(world, node, &view, write?));
    }
    view
}

/// Returns the recent notable records, newest first.
fn recent(world: &World) -> impl Iterator<Item = &Record> {
    world.trace().notable().rev().take_while(|record| record.at_ns + RECENT_NS > world.now_ns())
}

/// Returns the stages of a starting or running server's last startup, if it found a log then.
fn stages(world: &World, machine: &Machine) -> &'static [Stage] {
    let engine = world.spec().engine.engine();
    let started = machine.started().filter(|_| machine.is_up());
    let files = started
        .and_then(|started| started.disk.list(engine.layout.log_dir).ok())
        .unwrap_or_default();
    if files.iter().any(|file| (engine.layout.is_log)(&file.name)) {
        Views::of(world.spec()).stages
    } else {
        &[]
    }
}

/// Returns when a server first appended the entry of a request.
fn appended_ns(world: &World, request: u64, node: Node) -> Option<u64> {
    let mut steps = world.trails().of(request)?.steps.iter();
    Some(steps.find(|step| (step.kind, step.node) == (TrailKind::Appended, Some(node)))?.at_ns)
}

/// Whether a server's copy of a write is what its reports say. A server also reports an fsync that is skipped, and
/// does not report one that a crash cuts short.
pub(super) fn is_certain(world: &World, request: u64, (node, is_synced): (Node, bool)) -> bool {
    let machine = world.machine(node);
    let is_syncing =
        machine.is_up() && appended_ns(world, request, node) >= Some(machine.started_ns);
    (is_synced || is_syncing) && world.disk(node).is_reliable() && world.syncs_everything()
}

/// Returns the last move of a write within a server, unless that was long ago or before the server started.
fn transfer(world: &World, node: Node, view: &StorageView, write: &WriteView) -> Option<Transfer> {
    let step =
        world.trails().of(write.request)?.steps.iter().rfind(|step| step.node == Some(node))?;
    let is_restarted = |record: &Record| {
        record.event > step.event
            && matches!(record.what, TraceEvent::Booted(own, _) if own == node)
    };
    if step.at_ns + RECENT_NS <= world.now_ns() || recent(world).any(is_restarted) {
        return None;
    }
    furthest_move(view, write, appended_ns(world, write.request, node).is_some())
}

fn furthest_move(view: &StorageView, write: &WriteView, is_appended: bool) -> Option<Transfer> {
    let (index, _) = write.entry?;
    let is_applied = Some(index) <= view.log.as_ref()?.applied;
    match &view.state {
        StateView::Revisions(state) if is_applied => {
            let revision = write.revision?;
            let is_in_batch = has(state.batch.as_ref()?, revision);
            Some(if is_in_batch { Transfer::Apply(revision) } else { Transfer::Commit(revision) })
        }
        StateView::Trees(trees) if is_applied => {
            let is_in_tree = trees.memory.as_ref()?.nodes.iter().any(|node| node.zxid == index);
            is_in_tree.then_some(Transfer::Apply(index))
        }
        _ if !is_appended => None,
        _ if has(&view.wal.unsynced, index) => Some(Transfer::Append(index)),
        StateView::Revisions(_) | StateView::Trees(_) => {
            has(&view.wal.synced, index).then_some(Transfer::Fsync(index))
        }
    }
}

fn has(tiles: &[Tile], position: u64) -> bool {
    tiles.iter().any(|tile| (tile.first..=tile.last).contains(&position))
}

/// Starts a copy of a server, completing every fsync at once. Returns it and its disk at the end of the startup.
fn start_again(started: &Started) -> Option<(Server, Disk)> {
    let (mut server, mut disk) = (started.server.clone(), started.disk.clone());
    disk.disarm_crash();
    disk.watch(Vec::new());
    let mut inputs = VecDeque::from([Input::Boot]);
    while let Some(input) = inputs.pop_front() {
        server.step(0, input, &mut disk, &mut Effects::default()).ok()?;
        if !server.is_booting() {
            return Some((server, disk));
        }
        for ticket in disk.take_issued() {
            disk.end_sync(ticket).ok()?;
            inputs.push_back(Input::Synced(ticket));
        }
    }
    None
}
