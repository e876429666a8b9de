//! Builds the views of all logs, and of the messages that change them. Each engine's [`Reader`] reads one server.

use ordered::{Map, Set};
use sim::base::Node;
use sim::engine::Message;
use sim::machine::Machine;
use sim::network::Flight;
use sim::view::{Cargo, Content, Damage, Entries, LogView, TileState, Transit};
use sim::world::World;

use super::engine::{Caches, Views};
use super::runs::{first_failing, mark_tails};

/// The number of entries at the end of each log whose contents a view has.
const NEWEST: u64 = 14;
/// The same in a larger cluster, where reading them would slow down each frame.
const NEWEST_OF_MANY: u64 = 4;
const FEW_SERVERS: usize = 9;
/// The most such positions of all logs together.
const CONTENTS_MAX: usize = 28;
/// More messages in flight would hide the logs.
const TRANSITS_MAX: usize = 12;

/// An engine's functions that read logs.
pub(super) struct Reader {
    /// Reads a server's memory and disk. The caller adds what depends on other servers, and the contents.
    pub(super) read: fn(&mut Caches, &World, &Machine) -> LogView,
    /// Marks the conflicts in all logs, and adds what only the leader knows.
    pub(super) compare: fn(&World, &mut [LogView]),
    /// Whether a leader has committed a server's entry with this position and term.
    pub(super) is_committed: fn(&World, Node, u64, u64) -> bool,
    /// Reads an entry in memory.
    pub(super) in_memory: fn(&Machine, u64) -> Option<Content>,
    /// Reads an entry in the files that `read` has listed.
    pub(super) on_disk: fn(&Caches, &Machine, u64) -> Option<Content>,
    pub(super) cargo: fn(&Message) -> Cargo,
    /// Whether a message tells its receiver only what that server knows now.
    pub(super) repeats: fn(&World, &Flight) -> bool,
    /// Reads the first entry in a message.
    pub(super) in_message: fn(&Message) -> Option<Content>,
}

/// Describes all logs. They also have the content of the `selected` entry.
pub(super) fn of_all(caches: &mut Caches, world: &World, selected: Option<u64>) -> Vec<LogView> {
    let reader = &Views::of(world.spec()).logs;
    let voters = super::voters(world);
    let read = |machine: &Machine| LogView {
        is_voter: voters.contains(&machine.node()),
        has_lost_power: super::power_cut(world, machine).is_some(),
        ..(reader.read)(caches, world, machine)
    };
    let mut logs: Vec<LogView> = world.machines().iter().map(read).collect();
    (reader.compare)(world, &mut logs);
    let positions = notable(&logs, selected);
    let setup = setup(reader, caches, world, &logs);
    for (log, machine) in logs.iter_mut().zip(world.machines()) {
        let is_committed =
            |position, term| (reader.is_committed)(world, machine.node(), position, term);
        log.decided = decided(log, &is_committed);
        log.setup = setup;
        mark_unsynced(log);
        log.contents = contents(reader, caches, machine, log, &positions);
    }
    logs
}

/// Classifies the tile of a damaged record.
pub(super) fn damage(state: TileState) -> Damage {
    if state == TileState::Torn { Damage::Torn } else { Damage::Corrupt }
}

/// Finds the end of the bootstrap: the first members, the first leader's empty entry, and the members' attributes.
fn setup(reader: &Reader, caches: &Caches, world: &World, logs: &[LogView]) -> u64 {
    let whole = logs.iter().zip(world.machines()).filter(|(log, _)| log.disk.run_of(1).is_some());
    let Some((log, machine)) = whole.max_by_key(|(log, _)| log.committed) else { return 0 };
    let elected = log.disk.runs.iter().find(|run| run.term > 1).map(|run| run.first);
    let is_setup = |position: &u64| {
        let content = (reader.on_disk)(caches, machine, *position);
        content == Some(Content::Internal)
            || Some(*position) == elected && content == Some(Content::Empty)
    };
    (1..=log.disk.last().0).take_while(is_setup).last().unwrap_or(0)
}

/// Finds the last committed entry of a log.
fn decided(log: &LogView, is_committed: &dyn Fn(u64, u64) -> bool) -> u64 {
    let known = log.committed.min(log.last().0);
    let later = log.current().runs.iter().rev().filter(|run| run.last > known);
    let mut ends = later.filter_map(|run| {
        let first = run.first.max(known + 1);
        let end = first_failing(first, run.last, &|position| is_committed(position, run.term));
        (end > first).then(|| end - 1)
    });
    ends.next().unwrap_or(known)
}

/// Marks the entries in memory that a power cut would lose.
fn mark_unsynced(log: &mut LogView) {
    let Some(mut memory) = log.memory.take() else { return };
    let is_kept = |position, term| position <= log.disk.base.0 || log.has_synced(position, term);
    mark_tails(&mut memory, &is_kept, |run| run.is_synced = false);
    log.memory = Some(memory);
}

/// Returns the positions that can get a column of their own: near the end of a log, or the first conflict.
fn notable(logs: &[LogView], selected: Option<u64>) -> Vec<u64> {
    let newest = if logs.len() <= FEW_SERVERS { NEWEST } else { NEWEST_OF_MANY };
    let mut all = Set::new();
    for entries in logs.iter().flat_map(|log| log.memory.iter().chain([&log.disk])) {
        let positions = entries.runs.iter().rev().flat_map(|run| (run.first..=run.last).rev());
        all.extend((0..newest).zip(positions).map(|(_, position)| position));
    }
    let mut positions: Vec<u64> = all.iter().rev().take(CONTENTS_MAX).copied().collect();
    let runs = logs.iter().flat_map(|log| &log.current().runs);
    let conflict = runs.filter(|run| run.is_conflict).map(|run| run.first).min();
    positions.extend(conflict.into_iter().chain(selected));
    positions.sort_unstable();
    positions.dedup();
    positions
}

fn contents(
    reader: &Reader,
    caches: &Caches,
    machine: &Machine,
    log: &LogView,
    positions: &[u64],
) -> Vec<(u64, u64, Content)> {
    let mut contents = Vec::new();
    for &position in positions.iter().filter(|position| **position > log.setup) {
        let term = |entries: &Entries| Some(entries.run_of(position)?.term);
        let in_memory = log.memory.as_ref().and_then(term);
        if let Some(term) = in_memory {
            contents.extend((reader.in_memory)(machine, position).map(|it| (position, term, it)));
        }
        if let Some(term) = term(&log.disk).filter(|term| Some(*term) != in_memory) {
            let content = (reader.on_disk)(caches, machine, position);
            contents.extend(content.map(|it| (position, term, it)));
        }
    }
    contents
}

/// Says what a message carries.
pub(crate) fn cargo(world: &World, message: &Message) -> Cargo {
    (Views::of(world.spec()).logs.cargo)(message)
}

/// Whether a message only keeps the cluster alive, as far as its receiver's state tells before it arrives.
pub(crate) fn is_routine(world: &World, flight: &Flight) -> bool {
    cargo(world, &flight.message).is_routine()
        || (Views::of(world.spec()).logs.repeats)(world, flight)
}

pub(crate) fn transit(world: &World, id: u64, flight: &Flight) -> Transit {
    Transit {
        id,
        from: flight.from,
        to: flight.to,
        sent_ns: flight.sent_ns,
        arrives_ns: (!flight.is_held()).then_some(flight.arrives_ns),
        cargo: cargo(world, &flight.message),
        content: (Views::of(world.spec()).logs.in_message)(&flight.message),
    }
}

/// Returns one message for each link: the next to arrive of those that change a log, or else of the others.
pub(super) fn transits(world: &World) -> Vec<Transit> {
    let is_news =
        |cargo: &Cargo| matches!(cargo, Cargo::Commit(_) | Cargo::Accepted(_) | Cargo::Other(_));
    let mut links: Map<(Node, Node), Transit> = Map::new();
    for (id, flight) in world.network().flights() {
        let link = (flight.from, flight.to);
        let known = links.get(&link).map(|transit| &transit.cargo);
        let has_room = known.map_or(links.len() < TRANSITS_MAX, is_news);
        // A connection keeps its segments for a stopped server, which never reads them.
        let is_stranded = flight.is_held() && !world.machine(flight.to).is_up();
        if !has_room || is_stranded {
            continue;
        }
        let cargo = cargo(world, &flight.message);
        // Each ZooKeeper server sends its vote to all others, and its row has that vote.
        let is_drawn = !is_routine(world, flight) && !matches!(cargo, Cargo::Ballot(_));
        if is_drawn && (known.is_none() || !is_news(&cargo)) {
            links.insert(link, transit(world, id, flight));
        }
    }
    links.values().cloned().collect()
}
