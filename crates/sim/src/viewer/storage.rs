//! Builds the view of where a server keeps its data, now or at a stage of its last startup.
//!
//! A startup takes only a few events, so its stages are not points in the run. They are views of a copy of the server,
//! which starts again from the disk that the server had then.

use std::collections::VecDeque;
use std::sync::Arc;

use disk::Disk;

use crate::base::{MILLISECOND_NS, Node};
use crate::engine::storage::{Followed, Subject};
use crate::engine::{Caches, Server};
use crate::machine::{Effects, Input, Machine, Started};
use crate::trace::{Record, TraceEvent};
use crate::view::{Stage, StateView, StorageView, Tile, Transfer, WriteView};
use crate::world::World;

/// How long the view shows a change or a completed transfer.
const RECENT_NS: u64 = 500 * MILLISECOND_NS;

/// Describes a server's current state.
pub(super) fn current(
    caches: &mut Caches,
    world: &World,
    node: Node,
    writes: &[Followed],
) -> StorageView {
    let machine = world.machine(node);
    let (server, power) = (running(machine), (machine.boots(), machine.has_power()));
    let subject = Subject { node, server, disk: &machine.disk, power, writes, startup: None };
    let mut view = (world.spec().engine.engine().storage)(caches, &subject);
    view.stages = stages(world, machine).to_vec();
    if server.is_some() {
        let started = recent(world)
            .take_while(|record| !matches!(record.what, TraceEvent::Booted(own, _) if own == node));
        view.changes.extend(started.filter_map(|record| {
            let TraceEvent::Reported(own, event) = &record.what else { return None };
            event.storage_change().filter(|_| *own == node)
        }));
        view.transfer =
            view.transfer.or_else(|| transfer(world, node, &view, &writes.last()?.view));
    }
    view
}

fn running(machine: &Machine) -> Option<&Server> {
    machine.server().filter(|server| !server.is_booting())
}

/// Returns the recent notable records, newest first.
fn recent(world: &World) -> impl Iterator<Item = &Record> {
    world.trace().notable().rev().take_while(|record| record.at_ns + RECENT_NS > world.now_ns())
}

/// Returns the stages of a running server's last startup, if it found a log then.
fn stages(world: &World, machine: &Machine) -> &'static [Stage] {
    let engine = world.spec().engine.engine();
    let started = machine.started().filter(|_| running(machine).is_some());
    let files = started
        .and_then(|started| started.disk.list(engine.layout.log_dir).ok())
        .unwrap_or_default();
    if files.iter().any(|file| (engine.layout.is_log)(&file.name)) { engine.stages } else { &[] }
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
    let has = |tiles: &[Tile]| tiles.iter().any(|tile| tile.write == Some(write.request));
    let (is_applied, is_saved) = match &view.state {
        StateView::Revisions(state) => (
            state.batch.as_deref().is_some_and(has),
            has(&state.unsynced)
                || state.database.as_ref().is_some_and(|database| has(&database.rows)),
        ),
        StateView::Trees { memory, .. } => (
            memory
                .iter()
                .flat_map(|tree| &tree.nodes)
                .any(|node| node.write == Some(write.request)),
            false,
        ),
    };
    let transfer = match () {
        () if is_saved => Transfer::Commit,
        () if is_applied => Transfer::Apply,
        () if has(&view.wal.unsynced) => Transfer::Append,
        () if has(&view.wal.synced) && Some(write.entry?.0) > view.log.as_ref()?.applied => {
            Transfer::Fsync
        }
        () => return None,
    };
    Some(transfer(write.request))
}

/// The startup stage that was viewed last.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache(Option<(Arc<Started>, Vec<WriteView>, StorageView)>);

impl Cache {
    /// Describes a stage of a server's last startup. Returns `None` if there is no such stage.
    pub(super) fn view(
        &mut self,
        world: &World,
        node: Node,
        writes: &[Followed],
        stage: Stage,
    ) -> Option<StorageView> {
        let (machine, views) = (world.machine(node), writes.iter().map(|write| &write.view));
        let stages = stages(world, machine);
        let started = machine.started().filter(|_| stages.contains(&stage))?;
        if let Some((of, known, view)) = &self.0
            && Arc::ptr_eq(of, started)
            && view.stage == Some(stage)
            && known.iter().eq(views.clone())
        {
            return Some(view.clone());
        }
        let (server, disk) = start_again(started)?;
        let startup = Some((stage, &started.disk));
        let subject =
            Subject { node, server: Some(&server), disk: &disk, power: (0, true), writes, startup };
        let view = (world.spec().engine.engine().storage)(&mut Caches::default(), &subject);
        let view = StorageView { stages: stages.to_vec(), ..view };
        self.0 = Some((Arc::clone(started), views.cloned().collect(), view.clone()));
        Some(view)
    }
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
