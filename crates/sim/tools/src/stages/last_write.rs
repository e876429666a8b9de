//! What a fault does to the user's last write, according to the servers' disks and data.

use disk::Purpose;
use phrase::{Phrase, say};
use sim::base::{ClientId, Node, RequestKind};
use sim::machine::Machine;
use sim::network::Flight;
use sim::trace::TraceEvent;
use sim::view::{
    Claim, Label, LoggedWrite, Outcome, StageName, StageView, Trail, TrailKind, TrailStep,
};
use sim::world::World;

use super::durability::{
    Found, after_power_cut, are_all_reliable, has_synced, in_files, is_reliable,
};
use super::narrator::{Detour, narrator};
use crate::viewer::readers::is_filler;
use crate::viewer::storage_of;

/// A sentence and what it claims.
pub(crate) type Statement = (Phrase, Vec<Claim>);

/// Returns the user's last write and the step in which a server logged it, unless a load has moved on since.
pub(super) fn last_written(world: &World, node: Node) -> Option<(&Trail, &TrailStep)> {
    let trail = world.trails().changes().last()?;
    let mut operations = world.clients().ended().map(|ended| &ended.operation);
    if trail.outcome.is_some()
        && operations.any(|one| one.client != ClientId::CONSOLE && one.request > trail.request)
    {
        return None;
    }
    Some((trail, appended_on(trail, node)?))
}

fn appended_on(trail: &Trail, node: Node) -> Option<&TrailStep> {
    trail.steps.iter().find(|step| (step.kind, step.node) == (TrailKind::Appended, Some(node)))
}

/// Returns that write, if the server logged it since its last start.
fn logged(world: &World, node: Node) -> Option<(&Trail, LoggedWrite)> {
    let (trail, step) = last_written(world, node)?;
    let is_current =
        step.at_ns >= world.machine(node).started_ns && trail.outcome != Some(Outcome::Failed);
    Some((trail, world.trails().logged(trail.request).filter(|_| is_current)?))
}

/// Says what a power cut has done to the write.
pub(super) fn cost(world: &World, node: Node) -> Option<Statement> {
    let (trail, write) = logged(world, node).filter(|(trail, _)| trail.overwritten_in.is_none())?;
    let entry = narrator(world).entry(write.index);
    let mut claims = vec![Claim::Survives(node, write.clone())];
    let sentence = match in_files(world, node, &write) {
        Found::NoStart => return None,
        Found::Nowhere => return loss(world, node, trail, &write),
        Found::InDatabase => {
            claims.push(Claim::NotInLog(node, write));
            say!("The WAL of {node} lost {entry}, but its database has it.")
        }
        Found::InConfiguration => {
            claims.push(Claim::NotInLog(node, write));
            say!("The log of {node} lost {entry}, but its configuration file has that change.")
        }
        Found::InLog if is_kept_by_chance(world, node, trail) => {
            say!("{node} keeps {entry} by chance: it reached the disk without a finished fsync.")
        }
        Found::InLog if is_reliable(world, node) && has_synced(world.machine(node), trail) => {
            say!("{node} loses its memory. It keeps {entry}, which was synced to its disk.")
        }
        Found::InSnapshot => {
            say!("{node} loses its memory. It keeps {entry}, which its snapshot covers.")
        }
        Found::InLog => {
            say!("{node} loses its memory. It keeps {entry} on its disk.")
        }
    };
    Some((sentence, claims))
}

/// Whether the last event's power cut has spared unsynced data. A request's trace does not have an observer's fsyncs.
fn is_kept_by_chance(world: &World, node: Node, trail: &Trail) -> bool {
    let mut records = world.trace().of_event(world.event()).into_iter();
    records.any(|record| matches!(record.what, TraceEvent::PowerCut { node: own, survived: 1.., .. } if own == node))
        && !has_synced(world.machine(node), trail)
        && !world.machine(node).last_status().is_learner
}

/// Says why a server's disk lacks the write after a power cut.
fn loss(world: &World, node: Node, trail: &Trail, write: &LoggedWrite) -> Option<Statement> {
    let entry = narrator(world).entry(write.index);
    let is_synced = has_synced(world.machine(node), trail);
    let mut claims = vec![Claim::DoesNotSurvive(node, write.clone())];
    let sentence = if is_synced && is_reliable(world, node) {
        // The server itself has dropped it, for a new leader's entry.
        return None;
    } else if world.disk(node).skips(Purpose::Log) {
        say!("{node} lost {entry}. The log's fsync is switched off.")
    } else if is_synced {
        say!("{node} lost {entry}, although it had counted it as synced.")
    } else if storage_of(world, node).wal.damaged.is_some() {
        say!("{node} lost {entry}: only a part of the unsynced log reached the disk.")
    } else {
        let (others, more) = elsewhere(world, trail, write).unzip();
        claims.extend(more.into_iter().flatten());
        Phrase::sentences(
            [say!("{node} lost {entry}: it was not synced.")].into_iter().chain(others),
        )
    };
    Some((sentence, claims))
}

/// Says whether a running server has or gets the entry that one server has lost.
fn elsewhere(world: &World, trail: &Trail, write: &LoggedWrite) -> Option<Statement> {
    let mut writers = world.up().filter(|node| appended_on(trail, *node).is_some());
    let Some(other) = writers.find(|node| in_files(world, *node, write).is_kept()) else {
        let is_sent = flights_with(world, write).any(|flight| {
            !flight.is_held()
                && world.is_running(flight.to)
                && world.network().connected(flight.from, flight.to)
        });
        return is_sent
            .then(|| (say!("It was already sent to others, so it can still commit."), Vec::new()));
    };
    Some((say!("{other} still has it."), vec![Claim::InFiles(other, write.clone())]))
}

fn flights_with<'a>(world: &'a World, write: &LoggedWrite) -> impl Iterator<Item = &'a Flight> {
    let flights = world.network().flights().map(|(_, flight)| flight);
    flights.filter(|flight| flight.message.brings(write.index, write.term))
}

fn shows(world: &World, node: Node, write: &LoggedWrite) -> bool {
    world
        .machine(node)
        .server()
        .is_some_and(|server| server.is_serving() && narrator(world).shows(server, write))
}

/// Whether a write can never take effect. Once a disk has lost synced data, an overwritten entry can win again.
fn is_lost(world: &World, trail: &Trail, write: &LoggedWrite) -> bool {
    let lacks_it =
        |node| !shows(world, node, write) && in_files(world, node, write) == Found::Nowhere;
    trail.overwritten_in.is_some() && !trail.is_committed() && are_all_reliable(world)
        || flights_with(world, write).next().is_none()
            && world.machines().iter().map(Machine::node).all(lacks_it)
}

/// The last write of a server that is about to restart.
pub(super) struct LastWrite {
    node: Node,
    request: u64,
    pub(super) label: Label,
    found: Found,
}

impl LastWrite {
    pub(super) fn of(world: &World, node: Node) -> Option<LastWrite> {
        let (trail, write) = logged(world, node)?;
        // Only a lasting value shows whether a server's data has the write.
        write.key.as_ref().filter(|key| !is_filler(key.as_bytes()))?;
        Some(LastWrite {
            node,
            request: trail.request,
            found: in_files(world, node, &write),
            label: write.label,
        })
    }

    /// Says where the write in the server's data has come from.
    fn survival(
        &self,
        world: &World,
        trail: &Trail,
        write: LoggedWrite,
        leader: Node,
    ) -> Option<Statement> {
        let (node, label) = (self.node, &self.label);
        let shown = Claim::Shows(node, write.clone(), true);
        if !self.found.is_kept() {
            let sentence = say!(
                "{node} got {label} back from {leader}. To lose a write everywhere, crash all servers before their fsync."
            );
            return (self.found == Found::Nowhere && leader != node)
                .then(|| (sentence, vec![shown]));
        }
        // After a process has ended, the next one also reads what is only in the page cache.
        let sentence = match (after_power_cut(world, node, trail, &write), self.found) {
            (Found::NoStart, _) => return None,
            (Found::Nowhere, _) => {
                let sentence = say!(
                    "{node} is back with {label}, but the write is not durable there. A power cut can lose it."
                );
                return Some((sentence, vec![shown, Claim::DoesNotSurvive(node, write)]));
            }
            (_, Found::InDatabase) => say!(
                "{node} is back. Its WAL had lost {label}, but the write has survived in its database."
            ),
            _ => say!("{node} is back. The write {label} has survived on its disk."),
        };
        Some((sentence, vec![shown, Claim::Survives(node, write)]))
    }

    /// Says what has become of the write now that `node` serves again, if it is the write of that server.
    pub(super) fn fate(&self, world: &World, node: Node, leader: Node) -> Option<Statement> {
        let trail = world.trails().of(self.request).filter(|_| node == self.node)?;
        let (write, label) = (world.trails().logged(self.request)?, &self.label);
        if shows(world, node, &write) && world.is_serving(leader) && !shows(world, leader, &write) {
            let claims =
                vec![Claim::Shows(node, write.clone(), true), Claim::Shows(leader, write, false)];
            return Some((
                say!("{node} is back with {label}, but the data of the leader {leader} lacks it."),
                claims,
            ));
        }
        if shows(world, node, &write) {
            return self.survival(world, trail, write, leader);
        }
        if is_lost(world, trail, &write) {
            let sentence = if self.found.is_kept() {
                // Otherwise the server has applied it, and it has failed or expired.
                trail.overwritten_in?;
                say!("{node} is back. The write {label} is lost: the leader's log has replaced it.")
            } else if trail.outcome == Some(Outcome::Acknowledged) {
                say!("{node} is back. The write {label} is lost, although the client got OK.")
            } else if leader == node {
                say!(
                    "{node} is back. The write {label} is lost: {node} has found no record of it in its files."
                )
            } else {
                say!(
                    "{node} is back. The write {label} is lost: neither its disk nor the new leader has it."
                )
            };
            return Some((sentence, vec![Claim::Lost(write)]));
        }
        let other = world.up().find(|other| shows(world, *other, &write))?;
        back_without(world, node, other, write)
    }
}

/// Names a write of the user that the leader's data has and a follower's lacks. A follower reports only where its log ends,
/// so the leader does not notice a hole in it.
pub(super) fn missing(world: &World, node: Node, leader: Node) -> Option<Statement> {
    let applied = world.status(node).filter(|_| !are_all_reliable(world))?.applied;
    let writes = world.trails().changes().filter_map(|trail| world.trails().logged(trail.request));
    let write = writes
        .filter(|write| write.key.is_some() && write.index <= applied)
        .find(|write| shows(world, leader, write) && !shows(world, node, write))?;
    back_without(world, node, leader, write)
}

fn back_without(world: &World, node: Node, other: Node, write: LoggedWrite) -> Option<Statement> {
    // A flipped bit can change a row's revision, and a client still reads the value.
    let key = write.key.as_ref()?.as_bytes();
    let value = world.machine(node).server()?.value(key);
    if value.is_some_and(|value| Label::put(key, &value) == write.label) {
        return None;
    }
    let label = &write.label;
    let sentence = say!("{node} is back without {label}, although {other} has it.");
    let claims = vec![Claim::Shows(node, write.clone(), false), Claim::Shows(other, write, true)];
    Some((sentence, claims))
}

/// The request ID of an earlier write that is neither committed nor overwritten.
#[derive(Clone, Copy)]
pub(super) struct Interrupted(u64);

impl Interrupted {
    pub(super) fn of(world: &World) -> Option<Interrupted> {
        let trail = world.trails().changes().last()?;
        // A standalone server has no later commit: its startup decides.
        let is_open =
            !trail.is_committed() && trail.overwritten_in.is_none() && !trail.is_committed_by_sync;
        (trail.kind == RequestKind::Write && is_open).then_some(Interrupted(trail.request))
    }

    /// Whether the write may be decided without another action: its client waits, or a leader is about to commit its position.
    pub(super) fn is_under_way(self, world: &World) -> bool {
        let Some(trail) = world.trails().of(self.0) else { return false };
        let leader = world.leader().filter(|leader| world.votes_in_majority(*leader));
        let status = leader.and_then(|leader| world.status(leader));
        trail.outcome.is_none()
            || status
                .zip(trail.index)
                .is_some_and(|(log, index)| log.commit < index && index <= log.last_index)
    }

    /// Says what has become of the write, once that is decided.
    pub(super) fn fate(self, world: &World) -> Option<StageView> {
        let trail = world
            .trails()
            .of(self.0)
            .filter(|trail| trail.is_committed() || trail.overwritten_in.is_some())?;
        let write = world.trails().logged(self.0)?;
        let label = write.label.clone();
        let stage = |name, sentence| StageView::of_cluster(world.leader(), name, sentence);
        let mut servers = world.machines().iter().filter_map(Machine::server);
        let detour = servers.clone().find_map(|server| narrator(world).detour(&write, server));
        let stage = if let Some(detour) = detour {
            // A client that still waits may send its next request.
            trail.outcome?;
            match detour {
                Detour::Error => stage(
                    StageName::Failed,
                    say!("The leader has rejected {label}, and logged only an error."),
                ),
                Detour::Parent => stage(
                    StageName::LeftOut,
                    say!("The client was still creating parents, so {label} got no transaction."),
                ),
            }
        } else if trail.is_committed()
            && !servers.any(|server| narrator(world).has_replaced(&write, server))
        {
            let sentence = if trail.outcome == Some(Outcome::Unknown) {
                say!(
                    "{label} is committed after all: a copy survived. \
                     To lose a write, crash all servers before their fsync."
                )
            } else {
                say!("The write {label} goes on, and is committed.")
            };
            stage(StageName::Committed, sentence).claiming([Claim::Committed(write)])
        } else if is_lost(world, trail, &write) {
            // A ZooKeeper server that leaves its ensemble applies the rest of its log, and the picture shows that value.
            let has_it = |server| narrator(world).shows(server, &write);
            let mut idle = world.up().filter(|node| !world.is_serving(*node));
            let sentence = if let Some(node) =
                idle.find(|node| world.machine(*node).server().is_some_and(has_it))
            {
                say!(
                    "{label} is lost: the new leader lacks it. {node} has it in memory, but serves no client."
                )
            } else if let [only] = world.machines() {
                say!("{label} is lost: {} does not have it. The client never got OK.", only.node())
            } else {
                say!("{label} is lost: the new leader does not have it. The client never got OK.")
            };
            stage(StageName::WriteLost, sentence).claiming([Claim::Lost(write)])
        } else {
            stage(
                StageName::LeftOut,
                say!("The new leader goes on without {label}. The client never got OK."),
            )
        };
        Some(StageView { label: Some(label), ..stage })
    }
}
