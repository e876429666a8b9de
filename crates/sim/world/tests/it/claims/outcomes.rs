//! The outcome of each step holds in a replay that shares no code with the list.
//!
//! The replay has no timeline, so its world notes no outcomes. It asks the clients and the servers directly.

use sim::client::Watcher;
use sim::console::answer_of;
use sim::scenario::{AFTERMATH_NS, Action, Fault, Scenario, Statement};
use sim::trace::TraceEvent;
use sim::view::RunRow;
use sim::{CommandState, Node, Performed, World};
use sim_tools::steps::{Groups, Steps};
use sim_tools::timeline::Timeline;

use super::MOVES;
use super::user::User;
use crate::support::seeds;

/// Lists the steps of a scenario that has not run yet. Without groups, each line is one.
fn steps_of(scenario: &Scenario) -> Vec<RunRow> {
    let (timeline, mut steps) = (Timeline::new(World::of_scenario(scenario)), Steps::default());
    steps.update(&timeline, &Groups::NONE, &[]);
    steps.look_ahead(&timeline, 0, &mut || false);
    steps.update(&timeline, &Groups::NONE, &[]);
    steps.rows(&timeline, 0..steps.count()).into_iter().filter(|row| row.step.is_some()).collect()
}

fn last_line_ns(world: &World) -> u64 {
    world.scheduled_actions().map(|(at_ns, _)| at_ns).max().unwrap_or(world.now_ns())
}

fn long_after_last_line(world: &World) -> u64 {
    last_line_ns(world) + 60 * sim::scenario::SECOND_NS
}

/// Returns what the client of the next action prints, unless it gets no response.
fn printed(mut world: World, action: u64) -> Option<Result<String, String>> {
    let performed = Performed { at_ns: 0, action };
    // With an injected bug, the client sends a write again. The last attempt decides the step's outcome.
    let retries = |world: &World| world.clients().all_pending().any(|one| one.action == action);
    // Without a quorum, those attempts never end.
    let until_ns = long_after_last_line(&world);
    while matches!(world.command_state(performed), CommandState::Waiting) || retries(&world) {
        world.step().filter(|_| world.now_ns() < until_ns)?;
    }
    let CommandState::Ended(ended) = world.command_state(performed) else { return None };
    let (answer, revision) = (answer_of(&ended), ended.answer.revision.unwrap_or(0));
    let output = format!("{} revision {revision} zxid {revision:#x} ", answer.output);
    Some(answer.error.map_or(Ok(output), |error| Err(error.into_english())))
}

/// Whether all servers that are down now come to serve together. `replay` is empty, or `; n1 replayed 9 entries, 1 kB`.
fn comes_to_serve(mut world: World, fault: &Fault, replay: &str) -> bool {
    let targets = fault.targets().into_iter().flat_map(|target| world.targets(target));
    let down: Vec<_> = targets.filter(|node| !world.machine(*node).is_up()).collect();
    let nodes = if matches!(fault, Fault::Reload(_)) { world.members() } else { down };
    world.step();
    world.run_while(long_after_last_line(&world), |world| {
        !nodes.iter().all(|node| world.is_serving(*node))
    });
    if nodes.is_empty() || !nodes.iter().all(|node| world.is_serving(*node)) {
        return false;
    }
    let count = |node: Node| world.machine(node).server().unwrap().replayed().count;
    let most = nodes.iter().map(|node| count(*node)).max().unwrap();
    let said = replay.replace(',', "");
    let names = |node: &Node| {
        count(*node) == most && said.starts_with(&format!("; {node} replayed {most} "))
    };
    if most == 0 { replay.is_empty() } else { nodes.iter().any(names) }
}

/// Whether the next action, a power cut, finds data that is not synced on these servers: `n1, n3`, `4 servers`, or any.
fn loses_data(mut world: World, servers: Option<&str>) -> bool {
    world.step();
    let records = world.trace().of_event(world.event());
    let unsynced = records.iter().filter_map(|it| {
        let TraceEvent::PowerCut { node, survived, lost } = it.what else { return None };
        (survived + lost > 0).then(|| node.to_string())
    });
    let unsynced: Vec<String> = unsynced.collect();
    let Some(servers) = servers else { return !unsynced.is_empty() };
    match servers.strip_suffix(" servers") {
        Some(count) => unsynced.len() >= count.parse().unwrap(),
        None => servers.split(", ").all(|name| unsynced.iter().any(|own| own == name)),
    }
}

/// Checks the outcome of the next action, a client's command.
fn request_holds(outcome: &str, id: u64, before: &World) -> bool {
    let printed = printed(before.clone(), id);
    let has = |part: &str| matches!(&printed, Some(Ok(output)) if output.contains(part));
    let holds = |part: &str| match part.split_once(' ').unwrap_or((part, "")) {
        ("no", "such key") => has("") && !has("\n"),
        // zkCli prints nothing for a deletion.
        ("deleted", count) => has(&format!("{count} revision")) || count == "1" && has(""),
        ("created", path) => has(&format!("Created {path}")),
        ("compacted", at) if at.starts_with("at ") => has(&format!("compacted {}", &at[3..])),
        ("snapshot" | "compacted", at) => at.rsplit(' ').next().is_some_and(has),
        ("defragmented" | "accepted" | "session" | "wrote", _) => has(""),
        (_, members) if members.starts_with("voter") => has(""),
        (_, "is the leader") => has("Leadership transferred"),
        ("OK,", position) => has(&format!(" {position} ")),
        ("gets", value) => has(value.trim_matches('…')),
        ("lease", grant) => {
            let (lease, ttl) = grant.trim_end_matches(" s").split_once(" for ").unwrap();
            has(&format!("{lease} granted with TTL({ttl}s)"))
        }
        ("watching", _) => watch_holds(0, id, before, has("")),
        (count, "event" | "events") => watch_holds(count.parse().unwrap(), id, before, has("")),
        ("failed:" | "timeout" | "no" | "waiting", _) => !has(""),
        _ => false,
    };
    match outcome.split(' ').next() {
        // A transaction has a part for each operation.
        Some("wrote" | "created") => outcome.split("; ").all(holds),
        Some("nothing") => !has("Created") && printed.is_some(),
        Some("cancelled:") => {
            watched(id, before, long_after_last_line(before)).is_some_and(|it| it.ended.is_some())
        }
        _ => holds(outcome),
    }
}

/// Runs until a time, and returns the last state of the etcd watch that the next action starts.
fn watched(id: u64, before: &World, until_ns: u64) -> Option<Watcher> {
    let mut world = before.clone();
    let mut last = None;
    while world.next_event_ns().is_some_and(|next_ns| next_ns <= until_ns) {
        world.step();
        let mut all = world.clients().watchers();
        last = all.find(|it| it.action == id && it.watch().is_some()).cloned().or(last);
    }
    last
}

/// Whether the next action's watch gets this many events. `is_confirmed` says that ZooKeeper has accepted it.
fn watch_holds(count: u64, id: u64, before: &World, is_confirmed: bool) -> bool {
    // The list looks ahead at least this far, and further while a request is pending.
    let least_ns = last_line_ns(before) + AFTERMATH_NS;
    let most_ns = long_after_last_line(before);
    if let Some(watch) = watched(id, before, least_ns) {
        return (watch.events..=watched(id, before, most_ns).unwrap().events).contains(&count);
    }
    // A ZooKeeper watch shares its session's stream with the other watches.
    let mut world = before.clone();
    let mut received = 0;
    while received < count && world.now_ns() < most_ns && world.step().is_some() {
        received = world.clients().watchers().map(|session| session.events).sum();
    }
    is_confirmed && received >= count
}

/// Checks an outcome in the world just before its line. `None` if the outcome claims nothing.
fn holds(outcome: &str, action: &Action, id: u64, before: &World) -> Option<bool> {
    let Action::Fault(fault) = action else {
        let Action::Client(_) = action else { return None };
        return Some(request_holds(outcome, id, before));
    };
    Some(match outcome {
        _ if outcome.starts_with("serving") => {
            comes_to_serve(before.clone(), fault, &outcome["serving".len()..])
        }
        _ if outcome.contains(" not synced") => {
            loses_data(before.clone(), outcome.split_once(" on ").map(|(_, servers)| servers))
        }
        "down" => {
            let mut after = before.clone();
            after.step();
            let mut nodes = fault.targets().into_iter().flat_map(|target| before.targets(target));
            nodes.all(|node| !after.machine(node).is_up())
        }
        _ => return None,
    })
}

/// Checks the steps of a random user, and returns how many of their outcomes claim something.
fn check(seed: u64, edit: fn(&str) -> String) -> Result<usize, String> {
    let mut user = User::new(seed);
    for _ in 0..MOVES {
        let preview = user.random_action();
        user.watch(&preview);
    }
    let scenario = user.scenario();
    let (mut world, mut count) = (World::of_scenario(&scenario), 0);
    let lines = scenario.lines.iter().filter_map(|line| {
        if let Statement::At(_, action) = &line.statement { Some(action) } else { None }
    });
    for ((action, row), id) in lines.zip(steps_of(&scenario)).zip(1..) {
        world.run_to_event(row.event.expect("the forecast has run the line") - 1);
        let outcome = edit(&row.outcome.expect("every step has an outcome"));
        match holds(&outcome, action, id, &world) {
            Some(false) => return Err(format!("false: {action}: {outcome}\n{scenario}")),
            checked => count += usize::from(checked.is_some()),
        }
    }
    Ok(count)
}

#[test]
fn outcomes_of_random_users_hold() {
    let seeds = seeds(reference::by_tier(0..6, 0..150));
    let checked = seeds
        .clone()
        .map(|seed| check(seed, str::to_owned).unwrap_or_else(|why| panic!("seed {seed}: {why}")));
    let claims = checked.sum::<usize>();
    let count = seeds.count();
    // One user in 15 makes fewer claims, so the mean says nothing when a single seed is repeated.
    assert!(count == 1 || claims >= 5 * count, "too few claims");
}

#[test]
fn planted_false_outcomes_are_found() {
    let edits: [fn(&str) -> String; 3] = [
        |outcome| outcome.replace("revision ", "revision 1"),
        |outcome| outcome.replace("no reply", "OK"),
        |outcome| {
            if outcome == "skipped" {
                "serving".to_owned()
            } else {
                outcome.replace("not serving yet", "serving")
            }
        },
    ];
    for (at, edit) in edits.into_iter().enumerate() {
        assert!((0..60).any(|seed| check(seed, edit).is_err()), "edit {at} passes");
    }
}
