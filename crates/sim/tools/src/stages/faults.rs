//! The stages of faults: what was injected, and why a server has stopped.

use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine::Settings;
use sim::fault::{Crash, Delay, Fault};
use sim::machine::{Blame, Machine, Power};
use sim::rule::{self, Links, Selector};
use sim::scenario::{Action, Target};
use sim::trace::TraceEvent;
use sim::view::{Claim, Place, Remedy, StageName, StageView};
use sim::world::World;

use super::durability::{are_all_reliable, is_reliable};
use super::last_write::cost;
use super::narrator::narrator;
use super::request::quoted;

/// Describes a fault, unless the stages of its effects do. `node` is the first server that it names.
#[expect(clippy::wildcard_enum_match_arm, reason = "the line itself describes the other faults")]
pub(super) fn injected(world: &World, fault: &Fault, node: Option<Node>) -> Option<StageView> {
    let records = world.trace().of_event(world.event());
    let has = |is_so: fn(&TraceEvent) -> bool| records.iter().any(|record| is_so(&record.what));
    let flipped = |node: Node| {
        let sentence = say!(
            "One bit on the disk of {node} is flipped. The server notices only if it reads and checks it."
        );
        StageView::inside(node, StageName::BitFlipped, sentence)
    };
    let of_cluster = |name, sentence| StageView::of_cluster(node, name, sentence);
    Some(match fault {
        _ if has(|what| matches!(what, TraceEvent::Skipped(_))) => {
            of_cluster(StageName::Skipped, say!("{} cannot do that in its current state.", node?))
        }
        _ if has(is_miss) => of_cluster(
            StageName::Skipped,
            say!("The disk has no such place, so nothing is damaged."),
        ),
        Fault::Crash(Crash { at_disk_operation: Some(_), .. }) | Fault::CrashDuring(_) => {
            StageView::inside(
                node?,
                StageName::Armed,
                say!("{} loses power when it reaches that point. Give it something to do.", node?),
            )
        }
        Fault::Restart(restart)
            if restart.target != Target::All && world.machine(node?).is_up() =>
        {
            of_cluster(
                StageName::Skipped,
                say!("{} is already running, so nothing happens.", node?),
            )
        }
        Fault::Crash(_)
        | Fault::Kill(_)
        | Fault::Stop(_)
        | Fault::Reload(_)
        | Fault::Restart(_)
        | Fault::RestartExisting(_)
        | Fault::RestartAlone(_)
        | Fault::Snapshot(_)
        | Fault::Purge(_) => return None,
        Fault::Campaign(_) => of_cluster(StageName::Timeout, narrator(world).timeout(world, node?)),
        Fault::RepairFiles(_) => repaired(world, node?),
        Fault::Flip(flip) => flipped(flip.node),
        Fault::DiskRot(rot) => flipped(rot.node),
        Fault::Wipe(_) => {
            StageView::inside(node?, StageName::DiskErased, say!("{} gets an empty disk.", node?))
        }
        Fault::Isolate(_) if !world.is_running(node?) => of_cluster(
            StageName::Isolated,
            say!("No message can pass between {} and the others.", node?),
        ),
        Fault::Isolate(_) => of_cluster(
            StageName::Isolated,
            say!("{} keeps running, but no message passes between it and the others.", node?),
        ),
        Fault::Partition(_) => of_cluster(
            StageName::Partition,
            say!("The network is split. Only a side with a majority can commit writes."),
        ),
        Fault::Delay(delay) if let Some((slowed, time)) = slowed(delay) => StageView::of_cluster(
            None,
            StageName::SlowedDown,
            say!("Every message between {slowed} and another server now takes {time} longer."),
        ),
        Fault::Cut(cut) if let Links::Between(one, other) = cut.links => {
            of_cluster(StageName::Command, say!("No message can pass between {one} and {other}."))
        }
        Fault::Cut(cut) if let Links::From(from, to) = cut.links => {
            of_cluster(StageName::Command, say!("No message from {from} can reach {to}."))
        }
        Fault::Mend(mend)
            if let Links::Between(one, other) = mend.links
                && !world.network().is_cut(one, other) =>
        {
            of_cluster(StageName::Command, say!("{one} and {other} can reach each other again."))
        }
        Fault::Heal(_) => {
            of_cluster(StageName::Healed, say!("The network delivers all messages again."))
        }
        _ => disk_fault(world, fault, node).unwrap_or_else(|| {
            of_cluster(
                StageName::Command,
                say!("The simulator runs: {}", quoted(&fault.to_string())),
            )
        }),
    })
}

/// Returns the server and the time of a fixed delay on all its links.
pub(crate) fn slowed(delay: &Delay) -> Option<(Node, String)> {
    let (Links::Of(node), rule::Delay::Uniform(span)) = (delay.of.links, delay.delay) else {
        return None;
    };
    let is_plain = delay.of == Selector::on(delay.of.links) && span.low_ns == span.high_ns;
    (is_plain && span.low_ns > 0).then(|| (node, delay.delay.to_string()))
}

fn repaired(world: &World, node: Node) -> StageView {
    let product = match world.spec().engine {
        Settings::Etcd(_) => "etcd",
        Settings::Zookeeper(_) => "ZooKeeper",
    };
    let sentence = say!(
        "Quorarium's repair tool, which is not part of {product}, rewrites the files of {node}. The console lists the changes."
    );
    StageView::inside(node, StageName::Repaired, sentence)
}

/// Describes a fault that changes what later disk operations do.
#[expect(clippy::wildcard_enum_match_arm, reason = "the line itself describes the other faults")]
fn disk_fault(world: &World, fault: &Fault, node: Option<Node>) -> Option<StageView> {
    let hits_all = fault.targets().contains(&Target::All);
    let servers =
        if hits_all { Some(say!("each server")) } else { node.map(|node| node.to_string().into()) };
    let sentence = match fault {
        Fault::SkipSync(skip) if skip.names.is_empty() => {
            let sentence = say!("The servers make every fsync again.");
            return Some(StageView::of_cluster(None, StageName::FsyncOn, sentence));
        }
        Fault::SkipSync(_) => {
            let names = world.skipped_syncs().join(", ");
            let sentence = say!(
                "All servers skip these fsyncs: {names}. Only a power cut or a reload shows the difference."
            );
            return Some(StageView::of_cluster(None, StageName::FsyncOff, sentence));
        }
        Fault::DiskLie(_) => {
            say!("The next fsync of a file on {} will report success, and write nothing.", servers?)
        }
        Fault::DiskFailSync(_) => {
            say!("The next fsync on {} will fail with an I/O error.", servers?)
        }
        Fault::DiskFull(_) => {
            say!("The disk of {} is full. A write that needs new space will fail.", servers?)
        }
        _ => return None,
    };
    Some(StageView::of_cluster(node, StageName::DiskFault, sentence))
}

fn is_miss(record: &TraceEvent) -> bool {
    matches!(
        record,
        TraceEvent::Flipped { ok: false, .. } | TraceEvent::DiskTouched { ok: false, .. }
    )
}

/// Describes the power cut or exit among the records of an event.
#[expect(clippy::wildcard_enum_match_arm, reason = "no other record stops a server")]
pub(super) fn outage(
    world: &World,
    records: &[TraceEvent],
    selected: Option<Node>,
) -> Option<StageView> {
    let mut stopped = Vec::new();
    for record in records {
        match record {
            TraceEvent::Acted(action) if matches!(**action, Action::Fault(Fault::Wipe(_))) => {
                return None;
            }
            TraceEvent::PowerCut { node, .. } | TraceEvent::Died(node, _) => stopped.push(*node),
            _ => {}
        }
    }
    let node = selected.filter(|node| stopped.contains(node)).or(stopped.first().copied())?;
    let Power::Failed(fatal) = world.machine(node).power() else {
        return Some(power_cut(world, node, stopped.len() > 1 && world.up().next().is_none()));
    };
    if let Some(explained) = narrator(world).failed_start(world, node) {
        return Some(explained);
    }
    let sentence = match fatal.blames {
        Blame::Removed => {
            return Some(StageView::of_cluster(
                None,
                StageName::Exit,
                say!("{node} learns that it is no longer a member, and exits."),
            ));
        }
        Blame::Signal if world.is_outside(node) => {
            say!("{node} is no longer a member, and has stopped.")
        }
        Blame::Signal => say!(
            "The process on {node} ends. The machine keeps its power, so even unsynced data stays."
        ),
        Blame::Checksum => match &fatal.place {
            Some(place) => say!(
                "{node} finds a wrong checksum in {place}. It exits rather than serve damaged data."
            ),
            None => say!(
                "{node} finds a record with a wrong checksum. It exits rather than serve damaged data."
            ),
        },
        _ => say!("{node} exits: {}", quoted(&fatal.reason)),
    };
    let places = if fatal.blames == Blame::Checksum { &[Place::Wal][..] } else { &[] };
    Some(StageView::inside(node, StageName::Exit, sentence).at(places))
}

fn power_cut(world: &World, node: Node, hits_all: bool) -> StageView {
    let (cost, claims) = cost(world, node).unzip();
    let sentence = match (cost, hits_all) {
        (Some(cost), true) => Phrase::sentences([say!("All servers lose power."), cost]),
        (Some(cost), false) => cost,
        (None, true) if are_all_reliable(world) => say!(
            "All servers lose power. Their memory is gone, and their disks keep what was synced."
        ),
        (None, true) => say!("All servers lose power."),
        (None, false) if is_reliable(world, node) => {
            say!("{node} loses power. Its memory is gone, and its disk keeps what was synced.")
        }
        (None, false) => say!("{node} loses power. Its memory is gone."),
    };
    StageView::inside(node, StageName::PowerCut, sentence).claiming(claims.into_iter().flatten())
}

pub(super) fn may_cost_quorum(record: &TraceEvent) -> bool {
    let is_split =
        |action: &Action| matches!(action, Action::Fault(Fault::Isolate(_) | Fault::Partition(_)));
    matches!(record, TraceEvent::PowerCut { .. } | TraceEvent::Died(..))
        || matches!(record, TraceEvent::Acted(action) if is_split(action))
}

/// Says so if servers are running, and none of them reaches a majority.
pub(super) fn no_quorum(world: &World) -> Option<StageView> {
    let first =
        world.up().next().filter(|_| !world.up().any(|node| world.reaches_majority(node)))?;
    let sentence = say!(
        "No server reaches a majority. Without a quorum, no leader is elected and no new write commits."
    );
    Some(
        StageView::of_cluster(Some(first), StageName::NoQuorum, sentence)
            .claiming([Claim::NoQuorum]),
    )
}

/// Lists the members that have run and are not running, each with what would bring it back.
#[must_use]
pub fn remedies(world: &World) -> Vec<(Node, Remedy)> {
    let remedy = |machine: &Machine| match machine.power() {
        Power::On(_) => None,
        Power::Off => (machine.boots() > 0).then_some(Remedy::Restart),
        Power::Failed(fatal) => match fatal.blames {
            Blame::Removed => None,
            // It could not join the cluster, and has no files yet.
            Blame::Nothing if !machine.has_log() => Some(Remedy::Restart),
            Blame::Signal | Blame::NoSpace | Blame::Call => Some(Remedy::Restart),
            Blame::Nothing | Blame::Checksum | Blame::Header | Blame::Snapshots | Blame::Epochs => {
                Some(Remedy::Repair)
            }
        },
    };
    world
        .machines()
        .iter()
        .filter(|machine| !world.is_outside(machine.node()))
        .filter_map(|machine| Some((machine.node(), remedy(machine)?)))
        .collect()
}
