//! Steps, stages and outcomes are the same whatever has made the run: buttons, a text, a link or a reload.

use sim::view::{RunRow, Scope};
use sim_tools::steps::Group;
use web_protocol::Caption;

use super::stages::make_move;
use super::*;

/// Moves with overlapping actions, and with tasks that have several lines and reasons.
pub(super) const RUNS: [(&str, &str); 6] = [
    ("etcd", "Write; Write; Cut Written; restart all; Read"),
    ("etcd", "CompactLog n1; Snapshot n2; FlipBit n3; Repair n3; isolate n1; heal"),
    ("etcd", "AddServer; At Voter added; crash n1; Write; expect leader; watch pet"),
    ("zookeeper", "Write; Snapshot n1; Write; CutAll Written; restart n1; Read"),
    ("ensemble-3", "Write; Campaign n1; WriteMany; crash all; restart all; Read"),
    ("etcd", "Snapshot n2; CompactLog n1; FlipBit n3; Repair n3"),
];

impl Tab {
    pub(super) fn after_moves(preset: &str, moves: &str) -> Tab {
        let mut tab = Tab::by_hand(preset);
        for line in moves.split("; ") {
            match line.strip_prefix("Stage ").and_then(|at| at.parse().ok()) {
                Some(at) => {
                    tab.command(Command::Go(Move::Stage(at)));
                    continue;
                }
                None => make_move(&mut tab, line),
            }
            tab.command(Command::Play { speed: None });
        }
        tab.watch();
        // A link looks this far ahead for the last outcomes.
        let until_ns = tab.world().now_ns() + sim::scenario::AFTERMATH_NS;
        tab.session.run_mut().steer(|player| player.look_for(None, Time(until_ns)));
        tab.play(1);
        tab
    }

    pub(super) fn visiting(run: Run) -> Tab {
        let mut tab = Tab::of(Session::new(run, MemoryReason::Visiting), MemoryStore::default());
        tab.command(Command::Pause);
        tab.command(Command::AutoSpeed);
        tab.look_at(Node(1));
        tab
    }

    pub(super) fn of_text(text: &str) -> Tab {
        Tab::visiting(Run::open(&Scenario::parse(text).expect("well-formed")).expect("it opens"))
    }

    /// Returns the default link, and the link with the original if that differs.
    pub(super) fn links(&mut self) -> (Link, Option<Link>) {
        let id = self.ask(Request::Share(String::new()));
        let Ok(Answer::Shared { link, with_original, .. }) = self.answer(id) else {
            panic!("there should be a link")
        };
        let decode = |link: String| Link::decode(&link).expect("our own link");
        (decode(link), with_original.map(decode))
    }

    /// Returns the link that has all of the run.
    pub(super) fn shared(&mut self) -> Link {
        let (link, with_original) = self.links();
        with_original.unwrap_or(link)
    }

    /// Opens a link as the worker's shell does.
    pub(super) fn of_link(link: &Link) -> Tab {
        let (run, caption) = Run::of_link(link).expect("it opens");
        let mut tab = Tab::visiting(run);
        while tab.session.run().player().is_seeking() {
            tab.play(1);
        }
        tab.session.run_mut().show_linked(&caption);
        tab
    }

    pub(super) fn go(&mut self, to: Move) {
        self.command(Command::Go(to));
        self.play(1);
    }

    pub(super) fn all_rows(&mut self) -> Vec<RunRow> {
        let id = self.ask(Request::Steps);
        let Ok(Answer::Steps(rows)) = self.answer(id) else { panic!("there should be rows") };
        rows
    }

    /// Returns each step with its outcome.
    pub(super) fn rows(&mut self) -> Vec<String> {
        let steps = self.all_rows().into_iter().filter(|row| row.step.is_some());
        steps.map(|row| format!("{}: {}", row.text, row.outcome.unwrap_or_default())).collect()
    }

    pub(super) fn shown_stage(&mut self) -> (usize, String) {
        let Frame { action, steps, .. } = self.frame();
        let Some((_, stage)) = &action.stage else { panic!("no stage: {action:?} {steps:#?}") };
        let step = steps.and_then(|steps| steps.current).expect("a step is shown");
        (step, format!("{}: {}", stage.name, stage.sentence))
    }

    /// Moves by stages as far as possible, and returns them.
    fn walk(&mut self, to: Move) -> Vec<(usize, String)> {
        let mut stages = vec![self.shown_stage()];
        let can_move = |steps: sim::view::StepsView| {
            if to == Move::Next { steps.has_next } else { steps.has_previous }
        };
        while self.frame().steps.is_some_and(can_move) {
            assert!(stages.len() < 500, "the walk does not end: {stages:#?}");
            self.go(to);
            stages.push(self.shown_stage());
        }
        stages
    }

    pub(super) fn retold(&mut self) -> Vec<(usize, String)> {
        self.go(Move::Step(0));
        self.walk(Move::Next)
    }

    /// Plays at the speed *Auto* from the start, and returns the stages that were shown.
    fn played(&mut self) -> Vec<(usize, String)> {
        self.command(Command::Ask(0, Request::Seek(0)));
        self.command(Command::Play { speed: None });
        let mut stages = Vec::new();
        for _ in 0..2_000 {
            self.real_ns += 200_000_000;
            self.play(1);
            let Frame { action, steps, .. } = self.frame();
            if action.stage.is_some() {
                stages.push(self.shown_stage());
            }
            if action.is_over && steps.is_some_and(|steps| !steps.has_next) {
                stages.dedup();
                return stages;
            }
        }
        panic!("the run does not end: {stages:#?}");
    }
}

/// Returns the sender and the stages, if a link retells them.
fn assert_link_retells(preset: &str, moves: &str) -> (Tab, Vec<(usize, String)>) {
    let mut sender = Tab::after_moves(preset, moves);
    let (rows, stages) = (sender.rows(), sender.retold());
    let mut reader = Tab::of_link(&sender.shared());
    assert_eq!(reader.rows(), rows, "{preset}: {moves}");
    assert_eq!(reader.retold(), stages, "{preset}: {moves}");
    let mut back = reader.walk(Move::Previous);
    back.reverse();
    assert_eq!(back, stages, "Previous, {preset}: {moves}");
    assert_eq!(reader.played(), stages, "the reader's Play, {preset}: {moves}");
    (sender, stages)
}

#[test]
fn link_has_the_rows_stages_and_sentences_of_its_sender() {
    for (preset, moves) in &RUNS[..reference::by_tier(1, RUNS.len())] {
        let (mut sender, stages) = assert_link_retells(preset, moves);
        assert_eq!(sender.played(), stages, "the sender's Play, {preset}: {moves}");
    }
}

#[test]
#[ignore = "long tier: plays each run four times"]
fn link_retells_random_moves() {
    let moves = "Write; Write; Read; Delete; WriteMany; Snapshot N; CompactLog N; CompactKeys N; FlipBit N; \
        Campaign N; Repair N; Replace N; AddServer; RestartAll; RestartAll; crash N; crash all; isolate N; heal; \
        Stage 0; Stage 1; Stage 2; Stage 3";
    let moves: Vec<&str> = moves.split("; ").collect();
    for seed in reference::range("SEEDS", 0..9) {
        let mut random = sim::rng::Stream::at(seed, sim::rng::Consumer::Session(0), 0);
        let mut pick =
            |count: usize| usize::try_from(random.below(count as u64)).expect("it is small");
        let (preset, mut own) = (PRESETS[pick(PRESETS.len())], vec!["Write".to_owned()]);
        let servers = if preset == "zookeeper" { 1 } else { 3 };
        for _ in 0..7 {
            let line = moves[pick(moves.len())];
            own.push(line.replace(" N", &format!(" n{}", 1 + pick(servers))));
        }
        assert_link_retells(preset, &(own.join("; ") + "; RestartAll"));
    }
}

#[test]
fn rows_say_what_was_done_and_how_it_ended() {
    let rows = RUNS.map(|(preset, moves)| Tab::after_moves(preset, moves).rows().join("\n"));
    assert_eq!(rows.join("\n\n"), include_str!("steps.txt").trim_end());
}

#[test]
fn power_cut_names_the_servers_without_the_write_if_another_has_synced_it() {
    for (preset, moves, outcome) in [
        ("etcd", "CutAll Written", "entry 9 not synced"),
        ("etcd", "CutAll Synced", "entry 9 not synced on n1, n3"),
        ("etcd-5", "CutAll Synced", "entry 13 not synced on 4 servers"),
        ("ensemble-3", "CutAll Synced", "transaction 0x100000002 not synced on n1, n2"),
    ] {
        // With slow disks, the followers are still syncing when the leader has finished.
        let rows = Tab::after_moves(preset, &format!("disk slow all 50ms; Write; {moves}")).rows();
        assert_eq!(rows[2], format!("Crash all servers: {outcome}"), "{preset}: {moves}");
    }
}

#[test]
fn replayed_task_keeps_the_stages_that_it_had_when_it_was_new() {
    for (preset, task) in
        [("etcd", "CompactKeys n1"), ("etcd", "Replace n3"), ("ensemble-3", "Purge n1")]
    {
        let mut tab = Tab::by_hand(preset);
        make_move(&mut tab, task);
        let names = tab.frame().action.names;
        assert!(names.iter().any(|name| name == "Prerequisite"), "{task}: {names:?}");
        // The task has not entered all its lines yet.
        let mut reader = Tab::of_link(&tab.shared());
        reader.go(Move::Step(0));
        assert_eq!((reader.rows().len(), reader.frame().action.names), (1, names), "{task}");
    }
}

#[test]
fn link_opens_at_the_stage_of_its_sender() {
    for (preset, moves) in &[RUNS[0], RUNS[4]][..reference::by_tier(1, 2)] {
        let mut sender = Tab::after_moves(preset, moves);
        let count = sender.retold().len();
        sender.go(Move::Step(0));
        for _ in 0..count {
            assert_eq!(Tab::of_link(&sender.shared()).shown_stage(), sender.shown_stage());
            sender.go(Move::Next);
        }
    }
}

/// Releases up to 0.8.0 name no stage, and another release may count the stages differently.
#[test]
fn link_with_no_stage_or_an_outdated_position_opens_at_the_stage_of_its_event() {
    let mut sender = Tab::after_moves("etcd", "Snapshot n2");
    sender.go(Move::Step(0));
    sender.go_to("Snapshot written");
    let mut link = sender.shared();
    for stage in [None, Some((0, 0)), Some((0, 2)), Some((0, 99))] {
        link.view = Caption { stage, ..Caption::decode(&link.view) }.encode();
        let (_, shown) = Tab::of_link(&link).frame().action.stage.expect("a stage");
        assert_eq!(shown.name, sim::view::StageName::SnapshotWritten, "{stage:?}");
    }
}

#[test]
fn link_opens_at_a_stage_that_only_the_opened_database_has() {
    let opened = Some(sim::view::Opened::Database(None));
    let in_database = Selection {
        query: Query { opened, ..Query::default() },
        has_stages: true,

        hides_future: false,
        is_by_hand: true,
        ..Selection::default()
    };
    let mut sender = Tab::after_moves("etcd", "Write");
    sender.command(Command::Select(in_database));
    let count = sender.retold().len();
    sender.go(Move::Step(0));
    let mut scopes = Vec::new();
    for _ in 0..count {
        let mut reader = Tab::of_link(&sender.shared());
        reader.command(Command::Select(in_database));
        assert_eq!(reader.shown_stage(), sender.shown_stage());
        scopes.extend(reader.frame().action.stage.map(|(_, stage)| stage.scope));
        sender.go(Move::Next);
    }
    assert!(scopes.contains(&Scope::Database));
}

#[test]
fn reload_keeps_the_steps_and_is_one_with_the_stages_of_its_recovery() {
    let mut tab = Tab::after_moves("etcd", "Write; CompactLog n1; WriteMany");
    let (mut rows, stages) = (tab.rows(), tab.retold());
    tab.command(Command::Newest);
    let mut tab = tab.reloaded();
    rows.push("Reload: all servers lose power: serving; n2 replayed 109 entries, 29 kB".to_owned());
    assert_eq!(tab.rows(), rows);
    let after = tab.retold();
    assert_eq!(after[..stages.len()], stages);
    assert!(
        after[stages.len()..].iter().any(|(_, stage)| stage.starts_with("Replay WAL")),
        "{after:#?}"
    );
}

#[test]
fn load_has_no_count_until_the_run_before_the_reload_has_replayed() {
    let mut tab = Tab::by_hand("etcd");
    tab.type_in("load put key=a rate=50/s count=60");
    tab.command(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
    tab.play(200);
    let mut tab = Tab::reopened(tab.shelf);
    tab.look_at(Node(1));
    let mut outcomes = Vec::new();
    while tab.session.run().timeline().is_recalling() {
        tab.play(1);
        let rows = tab.frame().steps.expect("there is a list").rows;
        outcomes.extend(rows.into_iter().find(|row| row.step == Some(0)).map(|row| row.outcome));
    }
    outcomes.dedup();
    let outcomes: Vec<_> =
        outcomes.into_iter().map(|it| it.map(phrase::Phrase::into_english)).collect();
    assert_eq!(outcomes, [None, Some("60 OK".to_owned())]);
}

#[test]
fn load_is_counted_across_a_reload() {
    let mut tab = Tab::by_hand("etcd");
    tab.type_in("load put key=a rate=20/s count=60");
    tab.command(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
    tab.play(80);
    let mut tab = tab.reloaded();
    tab.command(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
    tab.play(400);
    let acknowledged = tab.world().operations().acknowledged;
    assert!((25..=60).contains(&acknowledged), "{acknowledged}");
    assert!(
        tab.rows()[0].starts_with(&format!("Write 60 values: {acknowledged} ")),
        "{:?}",
        tab.rows()
    );
}

#[test]
fn every_line_of_a_text_has_a_stage_and_an_outcome() {
    let text = "cluster etcd nodes=3 seed=1 tick=20ms\n0s put a 0\n2s put a 1\n2s put b 2\n2s get a --prefix\n\
        3s crash leader\n3s restart n2\n5s expect leader\n5s delay 5ms\n6s del nothing\n7s restart all\n";
    let mut tab = Tab::of_text(text);
    let rows = tab.all_rows();
    assert!(
        rows.iter().all(|row| row.event.is_some() && row.step.is_some() == row.outcome.is_some())
    );
    let leaders = rows.iter().filter(|row| row.step.is_none() && row.text.contains("leader"));
    assert_eq!(leaders.count(), 2, "{rows:#?}");
    let stages = tab.retold();
    let mut steps: Vec<usize> = stages.iter().map(|(step, _)| *step).collect();
    steps.dedup();
    assert_eq!(steps, (0..10).collect::<Vec<_>>());
    assert_eq!(Tab::of_text(text).played(), stages);
}

#[test]
fn proposal_that_misses_its_leader_explains_the_timeout() {
    for fault in ["isolate n2", "crash n2", "pause n2"] {
        let mut tab = Tab::of_text(&format!(
            "cluster etcd nodes=3 seed=5\n2s put a 1\n3s {fault}\n3100ms on n1 put a 2\n12s on n1 get a\n"
        ));
        let said = "Waiting: n1 has forwarded the request to n2, but no WAL has it yet. n1 does not send it again.";
        let stages = tab.retold();
        assert!(stages.contains(&(2, said.to_owned())), "{fault}: {stages:#?}");
        let rows = tab.rows();
        assert!(rows[2].ends_with(": timeout") && rows[3].ends_with(": gets 1"), "{rows:?}");
    }
}

#[test]
fn action_in_the_past_lists_no_consequence_twice() {
    let mut tab = Tab::after_moves("etcd", "Write; crash leader; Write");
    let before = tab.all_rows();
    tab.go(Move::Step(2));
    tab.type_in("heal");
    let after = tab.all_rows();
    assert_eq!(after[..after.len() - 2], before[..before.len() - 1]);
}

#[test]
fn steps_of_a_stopped_cluster_replay() {
    let mut tab = Tab::by_hand("etcd");
    for line in ["crash all", "isolate n1", "heal", "restart n1", "restart n2"] {
        tab.perform(line);
        tab.watch();
        tab.play(400);
    }
    assert_eq!(
        tab.rows()[3..],
        [
            "Restart n1: serving; n1 replayed 8 entries, 418 B",
            "Restart n2: serving; n2 replayed 8 entries, 418 B"
        ]
    );
    let stages = tab.retold();
    assert_eq!(tab.played(), stages);
}

#[test]
fn rows_name_what_lines_with_several_servers_did() {
    let rows = |text: &str| -> Vec<String> {
        let all = Tab::of_text(text).all_rows().into_iter().skip_while(|row| row.step.is_none());
        all.map(|row| format!("{}: {}", row.text, row.outcome.unwrap_or_default())).collect()
    };
    let at_once = rows("cluster etcd nodes=3 seed=1 tick=20ms\n1s crash n1\n1s crash n2\n");
    assert_eq!(at_once, ["Crash n1: down", "Crash n2: down"]);
    let ensemble = rows("cluster zookeeper nodes=3 seed=1\n3s kill n1\n4s kill all\n");
    assert_eq!(ensemble[1], "Kill all servers: done");

    let mut tab = Tab::after_moves("ensemble-3", "RemoveServer n1; AddServer");
    assert!(tab.rows()[1].starts_with("Add n1"), "{:?}", tab.rows());
    let mut tab = Tab::by_hand("etcd");
    tab.start(Task::DefragmentAll);
    tab.start(Task::Tear(tab.leader()));
    let rows = tab.rows();
    assert!(rows[0].starts_with("Defragment each") && rows[1].starts_with("crash n2"), "{rows:?}");
}

#[test]
fn action_before_an_unfinished_task_starts_a_branch_there() {
    let mut tab = Tab::by_hand("etcd");
    let before_ns = tab.world().now_ns();
    tab.start(Task::AddServer);
    tab.command(Command::SeekTime { at_ns: before_ns / 2 });
    tab.play(1);
    tab.command(Command::Play { speed: None });
    tab.write("cat");
    assert!(tab.world().now_ns() < before_ns);
    assert_eq!(tab.rows().len(), 1);
}

#[test]
fn link_cannot_make_a_step_run_for_days() {
    let text = "cluster etcd nodes=3 seed=1 tick=20ms\n1s put a 1\n2000000s put a 2\n";
    let (second, far) = (sim::scenario::SECOND_NS, 2_000_000 * sim::scenario::SECOND_NS);
    let mut tab = Tab::of_text(text);
    let id = tab.ask(Request::Seek(1_000));
    tab.session.run_mut().select(&Selection::default());
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    let run = tab.session.run_mut();
    run.show_linked(&Caption { stage: Some((1, 0)), ..Caption::default() });
    let group = Group { begins_ns: second, times: vec![second, far], watched: None, task: None };
    run.journal.groups_mut(BranchId(0)).insert(group);
    run.show_linked(&Caption::default());
    assert_eq!(tab.world().event(), 1_000);
    assert_ne!(tab.frame().action.names, [""; 0]);
}

#[test]
fn way_to_a_step_shows_no_other_stage() {
    let mut tab = Tab::after_moves("etcd", "Write; Write");
    tab.command(Command::Go(Move::Step(0)));
    let mut is_over = false;
    tab.session.turn(tab.real_ns + TURN_NS, &mut || std::mem::replace(&mut is_over, true));
    assert!(tab.session.run().player().is_seeking(), "one look is not enough");
    assert!(!tab.session.take_outputs().iter().any(|output| matches!(output, Output::Show(_))));
}

#[test]
fn groups_of_a_link_are_not_trusted() {
    let text = "cluster etcd nodes=3 seed=1 tick=20ms\n2s put a 1\n3s crash n1\n4s restart n1\n";
    let second = |count: u64| count * sim::scenario::SECOND_NS;
    for (begins_ns, times, node) in [
        (u64::MAX, vec![second(2), second(3), second(9)], Node(0)),
        (0, vec![second(4), 0], Node(u32::MAX)),
        (0, Vec::new(), Node(4)),
    ] {
        let task = Some((Task::Replace(node), Some(node)));
        let mut tab = Tab::of_text(text);
        let group = Group { begins_ns, times, watched: Some(node), task };
        tab.session.run_mut().journal.groups_mut(BranchId(0)).insert(group);
        let last = tab.retold().pop().expect("there are stages");
        assert!(last.1.starts_with("Ready"), "{last:?}");
    }
}

#[test]
fn reload_plays_the_stages_that_its_link_has() {
    for preset in PRESETS {
        let mut tab = Tab::after_moves(preset, "Write");
        let id = tab.ask(Request::Flushed);
        assert_eq!(tab.answer(id), Ok(Answer::Done));
        let mut revived = revive(tab.shelf.read()).expect("the session goes on");
        revived.run.await_reload_stages();
        let mut tab = Tab::of(Session::new(revived.run, revived.keeper), tab.shelf);
        tab.command(Command::AutoSpeed);
        tab.play(20);
        tab.look_at(Node(1));
        let played = tab.watch().into_iter().map(|it| (1, format!("{}: {}", it.name, it.sentence)));
        let mut linked = Tab::of_link(&tab.shared()).retold();
        linked.retain(|(step, _)| *step == 1);
        assert_eq!(played.collect::<Vec<_>>(), linked, "{preset}");
    }
}

#[test]
fn reload_that_replays_differently_plays_no_stages() {
    let mut tab = Tab::after_moves("etcd", "Write");
    let id = tab.ask(Request::Flushed);
    assert_eq!(tab.answer(id), Ok(Answer::Done));
    let mut stored = tab.shelf.read();
    stored.actions = stored.actions.map(|lines| lines.replace("put pet cat", "get pet-cat"));
    let mut revived = revive(stored).expect("the session goes on");
    revived.run.await_reload_stages();
    let mut tab = Tab::of(Session::new(revived.run, revived.keeper), tab.shelf);
    tab.command(Command::AutoSpeed);
    tab.look_at(Node(1));
    tab.play(2);
    assert!(tab.world().remembers_all() && tab.frame().action.names.is_empty());
}

#[test]
fn violation_keeps_its_row_after_a_reload() {
    let mut tab = Tab::after_moves(
        "etcd",
        "skip-sync wal; skip-sync db; Write; crash all; restart all; Read",
    );
    let violations = |tab: &mut Tab| {
        let texts = tab.all_rows().into_iter().map(|row| row.text.into_english());
        // The servers go on skipping fsyncs, so more violations follow the reload.
        texts
            .take_while(|text| !text.starts_with("Reload"))
            .filter(|text| text.contains("violat"))
            .collect::<Vec<_>>()
    };
    let before = violations(&mut tab);
    assert!(!before.is_empty(), "{:?}", tab.all_rows());
    tab.command(Command::Newest);
    assert_eq!(violations(&mut tab.reloaded()), before);
}

#[test]
fn first_stage_of_a_read_has_its_options() {
    let mut tab = Tab::of_text("cluster etcd nodes=1 seed=1\n2s get a --rev=1\n");
    assert_eq!(tab.retold()[0].1, "Sent: The client sends get --rev 1 a to n1.");
}
