//! Judges a repair, and finds the command lines that lost writes.

use phrase::{Phrase, say};
use sim::check::{Fork, LostWrite};
use sim::engine::etcd::{Command, Put};
use sim::scenario::{
    ClientAction, Condition, Expected, Goal, HostAction, SECOND_NS, Statement, Target,
};
use sim::view::exercise::Verdict;
use sim::{Action, Node, World};

use super::changes::Changes;
use super::{Attempt, EVENTS_MAX, State};

/// The seconds of client traffic before the goals are judged.
const TRAFFIC_S: u64 = 60;
/// How many of those writes are as large as the goals ask for. Room for a single one is no repair.
const LARGE_WRITES: u64 = 8;
/// The most lost writes that a debrief lists.
const LISTED: usize = 12;

pub(super) fn judge(attempt: &Attempt) -> Verdict {
    // The check's own writes must not count as lost if the servers form two clusters.
    let (busy, quiet) = (
        after_a_minute(attempt.world(), Some(largest_write(attempt))),
        after_a_minute(attempt.world(), None),
    );
    let is_about_loss =
        |goal: &Goal| goal.when.iter().any(|one| matches!(one.what, Expected::LostWrites(_)));
    let goals = &attempt.challenge().goals;
    let lost = lost_of_setup(attempt, &quiet);
    let changes = Changes::find(attempt, &quiet, &lost).filter(|_| goals.iter().any(is_about_loss));
    let misses: Vec<Option<Phrase>> = goals
        .iter()
        .map(|goal| {
            if is_about_loss(goal) {
                miss(goal, &quiet, &lost).or_else(|| changes.as_ref().map(Changes::sentence))
            } else {
                miss(goal, &busy, &lost)
            }
        })
        .collect();
    let fails = |about_loss| {
        goals
            .iter()
            .zip(&misses)
            .any(|(goal, miss)| miss.is_some() && is_about_loss(goal) == about_loss)
    };
    let (is_harmed, is_healthy) =
        (lost.len() as u64 > allowed_loss(attempt).unwrap_or(u64::MAX), !fails(false));
    let is_passed = is_healthy && !fails(true);
    let row = |write: &LostWrite| (write.command.clone(), write.revision, holders(attempt, write));
    let mut verdict = Verdict {
        headline: headline(is_passed, is_harmed.then_some(lost.len()), is_healthy),
        consequence: match lost.len() {
            1.. if is_harmed => consequence(attempt, &quiet, &lost),
            1.. if is_passed => say!("The writes below had to be lost."),
            _ => Phrase::new(),
        },
        lost: lost.iter().take(LISTED).map(row).collect(),
        more_lost: lost.len().saturating_sub(LISTED),
        blames: if is_harmed { blames(attempt, &lost) } else { Vec::new() },
        advice: (is_passed || is_harmed).then(|| attempt.challenge().debrief.clone()),
        misses,
    };
    if let Some(changes) = changes.filter(|_| !is_harmed) {
        verdict.headline = say!("Keys of the application are deleted or changed.");
        verdict.blames.extend(changes.blame(attempt));
        verdict.advice = Some(attempt.challenge().debrief.clone());
    } else if let Some(node) =
        attempt.state().terminal.session.forced_server(&quiet).filter(|_| is_passed)
    {
        verdict.headline = say!("Repaired, but {node} still runs with --force-new-cluster.");
        verdict.consequence = say!(
            "Restart it without that flag. Another start with it would remove the other members."
        );
    }
    verdict
}

/// Returns the lost writes of the application. The player's own writes are no loss.
fn lost_of_setup(attempt: &Attempt, world: &World) -> Vec<LostWrite> {
    let (start, lost) = (&attempt.states[0].world, world.lost_writes());
    let (were_stored, were_lost) = (start.has_copies(&lost), start.lost_writes());
    let is_of_setup = |write: &LostWrite| {
        were_lost.iter().any(|one| (&one.command, one.revision) == (&write.command, write.revision))
    };
    lost.into_iter()
        .zip(were_stored)
        .filter(|(write, was_stored)| *was_stored || is_of_setup(write))
        .map(|(write, _)| write)
        .collect()
}

fn allowed_loss(attempt: &Attempt) -> Option<u64> {
    let mut conditions = attempt.challenge().goals.iter().flat_map(|goal| &goal.when);
    conditions
        .find_map(|one| if let Expected::LostWrites(most) = one.what { Some(most) } else { None })
}

/// Whether a server runs beside the others, in a cluster of its own.
fn is_apart(world: &World, node: Node) -> bool {
    let cluster = |node| crate::ctl::status_of(world, node).header.cluster_id;
    world.up().count() > 1
        && world.up().all(|other| other == node || cluster(other) != cluster(node))
}

fn largest_write(attempt: &Attempt) -> usize {
    let size = |one: &Condition| {
        if let Expected::Writable { bytes, .. } = one.what {
            usize::try_from(bytes).ok()
        } else {
            None
        }
    };
    attempt.challenge().goals.iter().flat_map(|goal| &goal.when).filter_map(size).max().unwrap_or(1)
}

/// Returns a copy of the world a minute later. With `traffic`, a client writes to one server each second, and its
/// first values have that size.
fn after_a_minute(world: &World, traffic: Option<usize>) -> World {
    let (mut world, start_ns, last_event) =
        (world.clone(), world.now_ns(), world.event() + EVENTS_MAX);
    for (second, turn) in (1..=TRAFFIC_S + 5).zip(0..) {
        let servers: Vec<Node> = world.up().collect();
        if let Some(bytes) = traffic.filter(|_| second <= TRAFFIC_S && !servers.is_empty()) {
            let value = "x".repeat(if second <= LARGE_WRITES { bytes } else { 1 });
            let put = Put { key: "check".to_owned(), value, ..Put::default() };
            let on = Some(Target::Node(servers[turn % servers.len()]));
            world.perform(Action::Client(ClientAction { on, command: Command::Put(put).into() }));
        }
        world.run_while(start_ns + second * SECOND_NS, |world| world.event() < last_event);
    }
    world
}

/// Says why a goal is not met.
fn miss(goal: &Goal, world: &World, lost: &[LostWrite]) -> Option<Phrase> {
    goal.when.iter().find_map(|Condition { what, is_true }| {
        match (world.find(what), is_true, what) {
            (_, true, Expected::LostWrites(most)) => match lost.len() {
                count if count as u64 <= *most => None,
                1 => Some(say!("an acknowledged write is lost")),
                count => Some(say!("{count} acknowledged writes are lost")),
            },
            (Ok(()), true, Expected::Up(node)) if is_apart(world, *node) => {
                Some(say!("{node} is running, but is not a member of this cluster"))
            }
            (Err(why), true, Expected::Value { key, .. }) => {
                Some(say!("a key" => "`{key}`: {why}"))
            }
            (Err(why), true, _) => Some(why),
            (Ok(()), false, Expected::Absent { key }) => Some(say!("the key `{key}` is gone")),
            (Ok(()), false, Expected::Up(node)) => Some(say!("{node} is running")),
            (Ok(()), false, _) => Some(say!("`{what}` is still true", what = what.to_string())),
            _ => None,
        }
    })
}

fn headline(is_passed: bool, lost: Option<usize>, is_healthy: bool) -> Phrase {
    match (lost, is_healthy) {
        _ if is_passed => say!("Repaired. No write was lost that could be saved."),
        (None, _) => say!("Not repaired yet."),
        (Some(1), true) => say!("The cluster is healthy, but an acknowledged write is lost."),
        (Some(1), false) => say!("An acknowledged write is lost."),
        (Some(count), true) => {
            say!("The cluster is healthy, but {count} acknowledged writes are lost.")
        }
        (Some(count), false) => say!("{count} acknowledged writes are lost."),
    }
}

fn consequence(attempt: &Attempt, world: &World, lost: &[LostWrite]) -> Phrase {
    let text = match allowed_loss(attempt) {
        Some(0) | None => say!("None had to be lost."),
        Some(most) => say!("At most {most} had to be lost."),
    };
    let revisions = || lost.iter().map(|write| write.revision);
    let compacted =
        |node| crate::ctl::view_of(world, node)?.store().map(etcd::mvcc::Store::compact_revision);
    // After a revision bump, watches are canceled and no revision returns.
    if let Some((first, last)) = revisions().min().zip(revisions().max())
        && world.up().filter_map(compacted).all(|revision| revision < first)
    {
        return Phrase::sentences([
            text,
            if first == last {
                say!("The clients have seen no error, and revision {first} will be used again.")
            } else {
                say!(
                    "The clients have seen no error, and revisions {first} to {last} will be used again."
                )
            },
        ]);
    }
    text
}

/// Says which servers stored a write.
fn holders(attempt: &Attempt, write: &LostWrite) -> Phrase {
    let start = &attempt.states[0].world;
    let Some(running) = attempt.writers.get(&write.revision) else { return Phrase::new() };
    let stopped: Vec<Node> =
        (1..=start.spec().founders()).map(Node).filter(|node| !running.contains(node)).collect();
    let names = |nodes: &[Node]| match nodes {
        [others @ .., last] if !others.is_empty() => {
            say!("{} and {last}", Phrase::list(others.iter().map(Node::to_string)))
        }
        _ => Phrase::list(nodes.iter().map(Node::to_string)),
    };
    match stopped[..] {
        [] => say!("on {}", names(running)),
        [node] => say!("on {}, while {node} was stopped", names(running)),
        _ => say!("on {}, while the others were stopped", names(running)),
    }
}

/// Finds the lines that started a cluster without the writes, and the line that removed their last copy.
fn blames(attempt: &Attempt, lost: &[LostWrite]) -> Vec<(usize, Phrase)> {
    let (mut blames, mut had) = (Vec::new(), attempt.states[0].world.has_copies(lost));
    for (index, pair) in attempt.states.windows(2).enumerate() {
        let [State { world: before, .. }, State { world: after, .. }] = pair else { continue };
        let is_of_line =
            |fork: &&Fork| before.now_ns() < fork.at_ns && fork.at_ns <= after.now_ns();
        if let Some(fork) = lost.iter().filter_map(|write| write.fork.as_ref()).find(is_of_line) {
            blames.push((
                restoring_line(attempt, index, fork).unwrap_or(index),
                forked(fork, before),
            ));
        }
        let has = after.has_copies(lost);
        match had.iter().zip(&has).filter(|(had, has)| **had && !**has).count() {
            0 => {}
            1 if lost.len() == 1 => {
                blames.push((index, say!("This removed the last copy of the write.")));
            }
            count if count == lost.len() => {
                blames.push((index, say!("This removed the last copy of the writes.")));
            }
            count => {
                blames.push((index, say!("This removed the last copy of {count} of the writes.")));
            }
        }
        had = has;
    }
    if blames.is_empty() {
        let has_them = |state: &State| lost.iter().any(|write| state.world.serves(write));
        let line = attempt
            .states
            .iter()
            .rposition(has_them)
            .filter(|line| line + 1 < attempt.states.len());
        blames.extend(
            line.map(|index| (index, say!("After this, no running server had the lost writes."))),
        );
    }
    ordered::sort_by_key(&mut blames, |(line, _)| *line);
    blames
}

/// Returns the first line that restored a snapshot since the server had stopped. The start only revealed its effect.
fn restoring_line(attempt: &Attempt, start: usize, fork: &Fork) -> Option<usize> {
    let worlds: Vec<&World> = attempt.states.iter().map(|state| &state.world).collect();
    let stopped =
        worlds[..=start].iter().rposition(|world| world.is_running(fork.node)).unwrap_or(0);
    let restores = |line: &usize| {
        let new =
            worlds[line + 1].recorded_lines().iter().skip(worlds[*line].recorded_lines().len());
        new.into_iter().any(|one| {
            matches!(one.statement, Statement::At(_, Action::Host(HostAction::Restore(..))))
        })
    };
    (stopped..=start).find(restores).filter(|_| !fork.is_forced)
}

fn forked(Fork { node, cause, is_forced, revision, .. }: &Fork, before: &World) -> Phrase {
    let text = match revision {
        Some(revision) if *is_forced => say!("You forced {node}, at revision {revision}."),
        Some(revision) => say!("{cause}, at revision {revision}."),
        None => say!("{cause}."),
    };
    let stored = before
        .machines()
        .iter()
        .filter_map(|machine| Some((before.stored_revision(machine.node())?, machine.node())));
    if let Some((highest, other)) = stored
        .max_by_key(|(revision, _)| *revision)
        .filter(|(highest, _)| Some(*highest) > *revision)
    {
        return Phrase::sentences([text, say!("{other} had revision {highest}.")]);
    }
    text
}
