//! Tests that the ensemble panels match the servers' state.

use crate::support::{played, run_for, typed, world};
use phrase::Phrase;
use sim::console::enter;
use sim::scenario::SECOND_NS;
use sim::view::{
    Ending, Inside, Query, Remark, Role, SessionClient, Sheet, SheetKind, Tone, TrailKind,
    ZabPhase, ZookeeperView,
};
use sim::{Node, World};
use sim_tools::viewer::{Viewer, cluster_view};

/// An ensemble that has elected its last voter, and has a node.
fn ensemble(settings: &str) -> World {
    let mut world = world(&format!(
        "cluster zookeeper {settings} seed=42 tickTime=500ms\n3s as worker on n1 create -e /worker ready\n"
    ));
    world.run_until(5 * SECOND_NS);
    world
}

fn inside(world: &World, node: u32) -> ZookeeperView {
    let query = Query { node: Some(Node(node)), has_sheets: true, ..Query::default() };
    let Inside::Zookeeper(inside) = Viewer::new().view(world, &query).server.unwrap().inside else {
        panic!("it is a server of ZooKeeper");
    };
    inside
}

fn sheet(world: &World, node: u32, kind: SheetKind) -> Sheet {
    inside(world, node).ensemble.into_iter().find(|sheet| sheet.kind == kind).unwrap()
}

/// The sentences of a table, each with its values in one text.
fn remarks(sheet: &Sheet) -> Vec<(Remark, String)> {
    sheet.remarks.iter().map(|(remark, values)| (*remark, values.join(" "))).collect()
}

/// The rows of a table, each in one text.
fn texts(sheet: &Sheet) -> Vec<String> {
    let text = |row: &Vec<(Tone, Phrase)>| {
        row.iter().map(|(_, text)| &**text).collect::<Vec<_>>().join(" ")
    };
    sheet.rows.iter().map(text).collect()
}

fn tones(sheet: &Sheet) -> Vec<Vec<Tone>> {
    sheet.rows.iter().map(|row| row.iter().map(|(tone, _)| *tone).collect()).collect()
}

fn act(world: &mut World, line: &str) {
    enter(world, line).unwrap();
    world.step();
}

fn step_until(world: &mut World, is_so: impl Fn(&World) -> bool) {
    world.run_while(world.now_ns() + 30 * SECOND_NS, |world| !is_so(world));
    assert!(is_so(world), "it has not come about in 30 s");
}

#[test]
fn the_server_that_is_foretold_wins_and_passes_the_phases_in_their_order() {
    let mut world = ensemble("nodes=3");
    assert_eq!(world.leader(), Some(Node(3)));
    let first = sheet(&world, 1, SheetKind::LastElection);
    assert_eq!(remarks(&first), [(Remark::WonById, "n3 n2".into())]);
    assert_eq!(texts(&first), ["n1 0 0x0 1", "n2 0 0x0 2", "n3 0 0x0 3"], "the votes of that time");
    for line in ["crash n2", "on n1 create /a b", "crash n3", "restart n2"] {
        typed(&mut world, line);
    }
    step_until(&mut world, |world| cluster_view(world).nodes[1].phase.is_some());
    let forecast = sheet(&world, 1, SheetKind::NextElection);
    assert_eq!(remarks(&forecast), [(Remark::LaterZxid, "n1 n2".into())]);
    assert_eq!(tones(&forecast), [[Tone::Plain; 4]; 2], "only the remark predicts");

    let mut passed = Vec::new();
    while world.leader() != Some(Node(1)) && world.now_ns() < 60 * SECOND_NS {
        world.step();
        let n1 = &cluster_view(&world).nodes[0];
        passed.push((n1.role, n1.phase.unwrap()));
    }
    passed.dedup();
    let led = [ZabPhase::Discovery, ZabPhase::Synchronization, ZabPhase::Broadcast];
    let before = [(Role::Follower, ZabPhase::Broadcast), (Role::Candidate, ZabPhase::Election)];
    assert_eq!(passed, [&before[..], &led.map(|phase| (Role::Leader, phase))].concat());
    assert_eq!(remarks(&sheet(&world, 2, SheetKind::Phases))[0].0, Remark::DiffFromMemory);

    typed(&mut world, "restart n3");
    run_for(&mut world, 2);
    let votes = sheet(&world, 1, SheetKind::LastElection);
    assert_eq!(remarks(&votes), [(Remark::WonByZxid, "n1 n2".into())]);
    assert_eq!(texts(&votes), texts(&forecast), "n3 joined after the election");
    let lost = [Tone::Plain, Tone::Plain, Tone::Broken, Tone::Plain];
    assert_eq!(tones(&votes), [[Tone::Agreed; 4], lost]);
}

#[test]
fn the_last_election_is_explained_as_the_servers_compared_it() {
    let story = include_str!("../../../../../www/scenarios/ensemble-later-epoch.scn");
    let verdict = |text: &str| remarks(&sheet(&played(text), 1, SheetKind::LastElection));
    let ignored = [(Remark::WonByZxid, "n3 n1".into()), (Remark::IgnoresEpochs, String::new())];
    assert_eq!(verdict(story), ignored);
    let fixed = story.replace("0s      bug votes-ignore-epoch\n", "");
    assert_eq!(verdict(&fixed), [(Remark::WonByEpoch, "n1 n3".into())]);
    let story = include_str!("../../../../../www/scenarios/ensemble-reconfig.scn");
    assert_eq!(verdict(story), [(Remark::Designated, "n2".into())]);
}

#[test]
fn a_committed_write_that_a_wipe_lost_is_never_called_uncommitted() {
    let mut world = ensemble("nodes=3");
    for line in ["kill n1", "as w on n3 create /acknowledged 1", "kill n3", "wipe n2"] {
        typed(&mut world, line);
    }
    let zxid = format!("{:#x}", crate::support::records(&world, 3).pop().unwrap().index.unwrap());
    typed(&mut world, "restart n1");
    typed(&mut world, "restart n2");
    step_until(&mut world, |world| world.leader() == Some(Node(1)));
    let tails = sheet(&world, 3, SheetKind::Logs);
    assert_eq!(tones(&tails)[2].last(), Some(&Tone::Broken));
    assert_eq!(remarks(&tails).last(), Some(&(Remark::Lost, zxid.clone())));

    typed(&mut world, "restart n3");
    run_for(&mut world, 1);
    let events: Vec<_> =
        cluster_view(&world).log.iter().map(|line| line.text.to_string()).collect();
    let sync =
        events.iter().rfind(|line| line.contains(&format!("n3, which is at {zxid}"))).unwrap();
    assert!(
        sync.contains("is not in the leader's history") && !sync.contains("committed"),
        "{sync}"
    );
}

#[test]
fn no_winner_is_foretold_without_a_quorum_and_none_that_is_cut_off() {
    let mut world = ensemble("nodes=3");
    for line in ["crash all", "isolate n3", "restart all"] {
        act(&mut world, line);
    }
    step_until(&mut world, |world| {
        cluster_view(world).nodes.iter().all(|node| node.phase.is_some())
    });
    let expected = [(Remark::HigherId, "n2 n1".into()), (Remark::CutOff, "n3".into())];
    assert_eq!(remarks(&sheet(&world, 3, SheetKind::NextElection)), expected);
    act(&mut world, "crash n1");
    assert_eq!(
        remarks(&sheet(&world, 1, SheetKind::NextElection)),
        [(Remark::NoQuorum, "1 3".into())]
    );
}

#[test]
fn a_write_that_only_the_old_leader_has_is_not_committed_and_is_cut_off() {
    let mut world = ensemble("nodes=3");
    typed(&mut world, "on n3 create /a b");
    act(&mut world, "isolate n3");
    act(&mut world, "on n3 set /a lost");
    run_for(&mut world, 1);
    let end = |world: &World| sheet(world, 3, SheetKind::Logs).rows[2].last().unwrap().0;
    assert_eq!(end(&world), Tone::Undecided);
    let waiting = sheet(&world, 3, SheetKind::Proposals).rows;
    assert_eq!((&*waiting[0][1].1, &*waiting[0][2].1), ("setData /a", "n3"));

    step_until(&mut world, |world| world.leader() == Some(Node(2)));
    assert_eq!(end(&world), Tone::Broken);
    assert_eq!(
        remarks(&sheet(&world, 3, SheetKind::Logs)),
        [(Remark::Logs, String::new())],
        "no loss"
    );
    run_for(&mut world, 2);
    let trail = world.trails().last().unwrap();
    assert_eq!((trail.ending(), trail.overwritten_in), (Some(Ending::Overwritten), Some(2)));
    assert!(trail.steps.iter().all(|step| step.kind != TrailKind::Applied), "{trail:?}");
}

#[test]
fn a_write_goes_from_an_observer_to_the_leader_and_only_the_disks_of_voters_count() {
    let mut world = ensemble("nodes=4 observers=1");
    typed(&mut world, "on n4 create /a b");
    run_for(&mut world, 1);
    let trail = world.trails().last().unwrap();
    let at = |kind| {
        let steps = trail.steps.iter().filter(move |step| step.kind == kind);
        steps.map(|step| (step.node.unwrap().0, step.peer.map(|peer| peer.0))).collect::<Vec<_>>()
    };
    assert_eq!(at(TrailKind::Forwarded), [(4, Some(3))]);
    assert_eq!((at(TrailKind::Appended).len(), at(TrailKind::Synced).len()), (4, 3));
    assert_eq!((at(TrailKind::Committed)[0], at(TrailKind::Replied)[0]), ((3, None), (4, None)));
    assert_eq!(at(TrailKind::Applied).len(), 4);
}

#[test]
fn every_server_shows_where_a_session_is_and_its_time_by_the_leaders_clock() {
    let mut world = ensemble("nodes=3");
    let sessions = inside(&world, 2).sessions;
    let worker = &sessions.shown[0];
    assert_eq!(worker.client, Some(SessionClient::Named("worker".to_owned())));
    assert_eq!((sessions.clock, worker.server), (Some(Node(3)), Some(Node(1))));
    assert!((1..worker.timeout_ms).contains(&worker.left_ms), "{worker:?}");
    assert!([1, 3].iter().all(|node| inside(&world, *node).sessions == sessions));

    act(&mut world, "crash n1");
    run_for(&mut world, 8);
    let moved = &inside(&world, 1).sessions.shown[0];
    assert_eq!((moved.id, moved.is_connected, moved.server), (worker.id, true, Some(Node(2))));
    act(&mut world, "crash n3");
    run_for(&mut world, 20);
    let sessions = inside(&world, 2).sessions;
    assert_eq!((sessions.clock, sessions.shown[0].is_connected), (None, false));
    assert_eq!(sessions.shown[0].left_ms, worker.timeout_ms, "no clock runs");
}
