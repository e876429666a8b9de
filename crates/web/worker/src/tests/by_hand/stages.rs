//! The stages of actions: their order, pace and words, and a power cut at each of them.

use std::fmt::Write as _;

use sim::view::Call;

use super::*;

/// A line that starts with `>` is a move of the user. The lines after it are what the app says.
const TRANSCRIPT: &str = include_str!("stages.txt");
const SOURCES: &str = include_str!("../../../../../../www/sources.txt");

/// Returns the task of a button, by its name in the transcript.
fn task(name: &str, node: Node) -> Option<Task> {
    let key = "pet".to_owned();
    Some(match name {
        "Write" => Task::Write { key, value: "cat".to_owned() },
        "Read" => Task::Read(key),
        "Delete" => Task::Delete(key),
        "WriteMany" => Task::WriteMany(key),
        "Watch" => Task::Watch(key),
        "WriteOwned" => Task::WriteOwned { key, value: "cat".to_owned() },
        "WriteTwo" => Task::WriteTwo { key, value: "cat".to_owned() },
        "Snapshot" => Task::Snapshot(node),
        "SnapshotNext" => Task::SnapshotAfter(node, 1),
        "CompactLog" => Task::CompactLog(node),
        "CompactKeys" => Task::CompactKeys(node),
        "Defragment" => Task::Defragment(node),
        "Purge" => Task::Purge(node),
        "FlipBit" => Task::FlipBit(node),
        "Campaign" => Task::Campaign(node),
        "AddServer" => Task::AddServer,
        "RestartAll" => Task::RestartAll,
        "RemoveServer" => Task::RemoveServer(node),
        "Repair" => Task::Repair(node),
        "Replace" => Task::Replace(node),
        _ => return None,
    })
}

pub(super) fn make_move(tab: &mut Tab, line: &str) {
    let (name, rest) = line.split_once(' ').unwrap_or((line, ""));
    let node = rest.strip_prefix('n').and_then(|number| number.parse().ok()).map_or(Node(1), Node);
    match (name, task(name, node)) {
        (_, Some(task)) => tab.start(task),
        ("Cut", _) => tab.cut_at(rest),
        ("CutAll", _) => {
            tab.go_to(rest);
            tab.perform("crash all");
        }
        ("At", _) => tab.go_to(rest),
        // A fault comes after the previous move, unless the user has paused at one of its stages.
        _ => {
            tab.session.run_mut().finish_action();
            tab.type_in(line);
        }
    }
}

pub(super) fn assert_well_formed(StageView { sentence, call, .. }: &StageView) {
    assert!(sentence.split_whitespace().count() <= 20, "too long: {sentence}");
    if let Some(Call { function, .. }) = call {
        assert!(SOURCES.contains(&format!("| {function} ")), "no link for {function}");
    }
}

/// Plays the moves of one cluster, and returns its part of the transcript.
fn retell(part: &str) -> String {
    let preset = part.lines().next().expect("a part starts with its preset");
    let (mut tab, mut told) = (Tab::by_hand(preset), format!("{preset}\n"));
    for moves in part.lines().filter_map(|line| line.strip_prefix("> ")) {
        writeln!(told, "> {moves}").unwrap();
        moves.split("; ").for_each(|line| make_move(&mut tab, line));
        tab.command(Command::Play { speed: None });
        if let Some(why) = tab.frame().action.refusal {
            writeln!(told, "Refused: {why}").unwrap();
            continue;
        }
        for stage in tab.watch() {
            assert_well_formed(&stage);
            writeln!(told, "{}: {}", stage.name, stage.sentence).unwrap();
            if let Some(Call { function, arguments, branch }) = stage.call {
                writeln!(told, "    {function}({arguments}) · {branch}").unwrap();
            }
        }
    }
    tab.assert_replays();
    told
}

#[test]
#[ignore = "long: plays every action on each engine"]
fn stages_say_what_the_transcript_has() {
    assert_retold("stages.txt", TRANSCRIPT, retell);
}

/// Asserts that each part of a transcript is told again with the same words.
pub(super) fn assert_retold(name: &str, transcript: &str, retell: fn(&str) -> String) {
    let told = transcript.split("\n\n").map(retell).collect::<Vec<_>>().join("\n");
    if told != transcript {
        let path = std::env::temp_dir().join(name);
        std::fs::write(&path, told).unwrap();
        panic!("the words have changed: compare {} with {name}", path.display());
    }
}

#[test]
fn stages_each_hold_the_clock_and_a_wait_takes_at_most_two_seconds() {
    let mut tab = Tab::by_hand("etcd");
    let leader = tab.leader();
    tab.type_in(&format!("isolate {leader}"));
    tab.go_to("Isolated");
    tab.type_in(&format!("on {leader} put pet cat"));
    tab.go_to("Appended");
    tab.command(Command::Play { speed: None });
    let frames = tab.frames();
    let position = |frame: &Frame<View>| frame.action.stage.as_ref().map(|(at, _)| *at);
    let shown: Vec<_> = frames.chunk_by(|one, next| position(one) == position(next)).collect();
    assert_eq!(shown.len(), frames[0].action.names.len() - 2);
    for frames in shown {
        let held = frames
            .iter()
            .filter(|frame| frame.view.cluster.now_ns == frames[0].view.cluster.now_ns)
            .count();
        assert!(
            (8..=9).contains(&held) && frames.len() - held <= 20,
            "{held} of {}: {:?}",
            frames.len(),
            frames[0].action.stage
        );
    }
    assert!(
        tab.world().now_ns() - frames[0].view.cluster.now_ns > 4_900_000_000,
        "the client has timed out"
    );
}

#[test]
fn stages_of_one_event_do_not_show_each_other() {
    for preset in PRESETS {
        let mut tab = Tab::by_hand(preset);
        // ZooKeeper logs a new session too.
        tab.start(Task::Read("pet".to_owned()));
        tab.write("cat");
        let (written, applied, leader) =
            (tab.stage_named("Written"), tab.stage_named("Applied"), tab.leader());
        // Backward, so that each stage is also found in the past.
        for at in (1..=applied).rev() {
            tab.command(Command::Go(Move::Stage(at)));
            let Frame { view, action, playback, .. } = tab.frame();
            assert_eq!((action.stage.map(|(at, _)| at), playback.playing), (Some(at), false));
            assert_eq!(
                view.storage.unwrap().wal.unsynced.len(),
                usize::from(at == written),
                "{preset} at {at}"
            );
            let has_value =
                view.annotations.values.get(leader.index()).is_some_and(Option::is_some);
            assert_eq!(has_value, at == applied, "{preset} at {at}");
        }
    }
}

#[test]
fn stages_end_at_once_when_the_next_action_begins() {
    let mut tab = Tab::by_hand("etcd");
    tab.start(Task::WriteMany("pet".to_owned()));
    tab.start(Task::CompactLog(tab.leader()));
    tab.write("dog");
    tab.type_in("on n3 get pet");
    tab.watch();
    assert_eq!(tab.world().operations().acknowledged, 104);
    let answers: Vec<_> =
        tab.lines.iter().map(|line| line.answer.as_ref().expect("it is answered")).collect();
    assert_eq!((answers.len(), answers[4].output.trim()), (5, "pet\ndog"));
    tab.assert_replays();
}

/// Cuts the power at each stage of some moves, restarts the servers, and reads an earlier write.
fn cut_at_every_stage(preset: &str, moves: &str) {
    for at in 0.. {
        let mut tab = Tab::by_hand(preset);
        tab.start(Task::Write { key: "/cup".to_owned(), value: "tea".to_owned() });
        moves.split("; ").for_each(|line| make_move(&mut tab, line));
        let action = tab.frame().action;
        assert_eq!(action.refusal, None, "{preset}: {moves}");
        let Some(name) = action.names.get(at) else { return assert!(at > 0, "{preset}: {moves}") };
        let place = format!("{preset}: {moves}, at {name}");
        tab.command(Command::Go(Move::Stage(at)));
        let node = tab.frame().action.stage.and_then(|(_, stage)| stage.node);
        let Some(node) = node.filter(|node| tab.world().machine(*node).is_up()) else { continue };
        let event = tab.world().event();
        tab.perform(&format!("crash {node}"));
        tab.go_to("Power cut");
        assert!(!tab.world().machine(node).is_up() && tab.world().event() <= event + 3, "{place}");
        tab.command(Command::Play { speed: None });
        tab.watch().iter().for_each(assert_well_formed);
        tab.type_in("restart all");
        tab.watch().iter().for_each(assert_well_formed);
        tab.start(Task::Read("/cup".to_owned()));
        assert_eq!(
            tab.watch().last().unwrap().sentence,
            "The client gets the value tea.",
            "{place}\n{}",
            tab.session.run().text()
        );
        assert_eq!(tab.world().checks().results().violations(), [], "{place}");
        tab.assert_replays();
    }
}

#[test]
#[ignore = "long: a cluster for each stage of each action"]
fn power_cut_at_any_stage_of_any_action_keeps_earlier_writes() {
    let common = ["Write", "Write; Read", "Write; Delete", "Snapshot n1", "crash n1; restart n1"];
    let replicated =
        ["Campaign n1", "AddServer", "RemoveServer n1", "crash leader", "FlipBit n1; Replace n1"];
    let etcd = [
        "CompactLog n2",
        "CompactKeys n1",
        "Defragment n2",
        "crash n1; WriteMany; CompactLog n2; restart n1",
    ];
    let all = [
        [&common[..], &replicated, &etcd].concat(),
        [&common[..], &["Purge n1"]].concat(),
        [common, replicated].concat(),
    ];
    for (preset, all) in PRESETS.into_iter().zip(all) {
        for moves in all {
            cut_at_every_stage(preset, moves);
        }
    }
}

#[test]
fn remedy_is_not_offered_for_a_server_that_the_task_restarts() {
    let mut tab = Tab::by_hand("etcd");
    make_move(&mut tab, "FlipBit n1");
    let mut offered: Vec<_> = tab.frames().into_iter().map(|it| it.action.remedies).collect();
    offered.dedup();
    assert_eq!(offered, [vec![], vec![(Node(1), sim::view::Remedy::Repair)]]);
}

#[test]
fn preparation_leaves_the_users_key_in_the_picture() {
    for (preset, task, key) in
        [("etcd", "CompactKeys n2", "pet"), ("zookeeper", "Purge n1", "/pet")]
    {
        let mut tab = Tab::by_hand(preset);
        tab.write("cat");
        make_move(&mut tab, task);
        assert!(
            tab.frames().iter().all(|frame| frame.view.annotations.key.as_deref() == Some(key)),
            "{preset}"
        );
        assert!(tab.recorded().iter().any(|line| line.contains("filler")), "{preset}");
    }
}

/// The removal ends in the middle of a nanosecond, so it is a save that reaches the event of the election's line.
#[test]
fn removed_ensemble_member_stays_removed_during_an_election() {
    let mut tab = Tab::by_hand("ensemble-3");
    for line in ["AddServer", "RemoveServer n4", "Campaign n1"] {
        make_move(&mut tab, line);
    }
    for Frame { view, action, .. } in tab.frames() {
        assert_eq!((&view.annotations.removed[..], action.remedies), (&[Node(4)][..], vec![]));
        assert_eq!(view.annotations.clients, [], "the administrator has closed the session");
    }
}

#[test]
fn purge_shrinks_the_log_although_its_oldest_file_is_small() {
    let mut tab = Tab::by_hand("ensemble-3");
    tab.look_at(Node(1));
    for line in ["Write", "crash n1", "restart n1", "WriteMany"] {
        make_move(&mut tab, line);
    }
    let log_bytes = |tab: &mut Tab| {
        tab.frames()
            .pop()
            .unwrap()
            .view
            .storage
            .unwrap()
            .wal
            .files
            .iter()
            .map(|file| file.used_bytes)
            .sum::<u64>()
    };
    let before = log_bytes(&mut tab);
    make_move(&mut tab, "Purge n1");
    let after = log_bytes(&mut tab);
    assert!(after < before / 5 * 4, "{before} bytes before, {after} after");
    make_move(&mut tab, "Snapshot n1");
    make_move(&mut tab, "Purge n1");
    assert_eq!(tab.frame().action.names, ["Purged"], "an old snapshot needs no preparation");
}

#[test]
fn restart_of_all_servers_at_their_power_cut_does_not_bring_back_the_write() {
    let mut tab = Tab::by_hand("etcd");
    for line in ["Write", "CutAll Written", "At Power cut", "RestartAll"] {
        make_move(&mut tab, line);
    }
    let last = tab.watch().pop().unwrap().sentence;
    assert!(last.contains("pet=cat is lost"), "{last}");
}

#[test]
fn restart_of_all_servers_shows_none_of_them_down_at_any_stage() {
    for preset in ["etcd", "ensemble-3"] {
        let mut tab = Tab::by_hand(preset);
        tab.look_at(Node(1));
        for line in ["crash all", "RestartAll"] {
            make_move(&mut tab, line);
        }
        let stages = tab.watch().len();
        for at in (tab.stage_named("Load snapshot")..stages).rev() {
            tab.command(Command::Go(Move::Stage(at)));
            assert_eq!(tab.frame().action.remedies, [], "{preset}, stage {at}");
        }
    }
}

#[test]
fn task_that_has_interrupted_a_write_ends_before_the_next_task() {
    let mut tab = Tab::by_hand("etcd");
    for line in ["Write", "FlipBit n1", "Replace n1"] {
        make_move(&mut tab, line);
    }
    assert_eq!(tab.rows()[1], "Flip a bit on n1: n1 exits");
}

#[test]
fn the_request_trace_has_the_events_and_servers_of_the_stages() {
    use sim::view::StageName::{Applied, Committed, Synced, Written};
    for (preset, line, count) in [
        ("etcd", "put pet cat", 4),
        ("zookeeper", "create /pet cat", 3),
        ("ensemble-3", "create /pet cat", 4),
    ] {
        let mut tab = Tab::by_hand(preset);
        let follower = Node(tab.leader().0 % tab.world().spec().nodes + 1);
        tab.type_in(&format!("on {follower} {line}"));
        tab.command(Command::Pause);
        let mut shown = Vec::new();
        for at in 0..tab.frame().action.names.len() {
            tab.command(Command::Go(Move::Stage(at)));
            let (_, stage) = tab.frame().action.stage.expect("it is shown");
            if [Written, Synced, Committed, Applied].contains(&stage.name) {
                shown.push((tab.world().event(), stage.node));
            }
        }
        let trail = tab.session.run().trail().expect("there is a request");
        let names = ["record", "synced", "committed", "revision"];
        let stages = trail.stages().into_iter().filter(|(name, _)| names.contains(name));
        let traced: Vec<_> =
            stages.filter_map(|(_, it)| it).map(|it| (it.event, it.node)).collect();
        assert_eq!((traced.len(), traced), (count, shown), "{preset}");
    }
}
