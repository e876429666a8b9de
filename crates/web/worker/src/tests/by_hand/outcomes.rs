//! Each command has a row and a sentence that say what came back, and a what-if marks exactly what differs.

use std::fmt::Write as _;

use sim::console::answer_of;
use sim::rng::{Consumer, Stream};
use sim::scenario::{Group, verbs};
use sim::view::{RunRow, StepChange};
use sim::{CommandState, Performed};

use super::stages::{assert_retold, assert_well_formed};
use super::*;

/// Each part is a `cluster` line and commands after `>`. A command is followed by its outcome, its last stage, and the rows
/// of its consequences.
const TRANSCRIPT: &str = include_str!("outcomes.txt");
const ETCD: &str = "cluster etcd nodes=3 seed=1 tick=20ms";
const ZOOKEEPER: &str = "cluster zookeeper nodes=3 seed=1";

/// Returns a scenario with one command a second.
fn scenario<'a>(cluster: &str, commands: impl IntoIterator<Item = &'a str>) -> String {
    let mut text = format!("{cluster}\n");
    for (command, second) in commands.into_iter().zip(2..) {
        writeln!(text, "{second}s {command}").unwrap();
    }
    text
}

fn commands(part: &str) -> impl Iterator<Item = &str> {
    part.lines().filter_map(|line| line.strip_prefix("> "))
}

fn retell(part: &str) -> String {
    let cluster = part.lines().next().expect("a part starts with its cluster");
    let mut tab = Tab::of_text(&scenario(cluster, commands(part)));
    let mut told = format!("{cluster}\n");
    let mut commands = commands(part);
    for row in tab.all_rows().into_iter().skip_while(|row| row.step.is_none()) {
        let Some(step) = row.step else {
            writeln!(told, "· {}", row.text).unwrap();
            row.reason.inspect(|reason| writeln!(told, "  {reason}").unwrap());
            continue;
        };
        writeln!(told, "> {}", commands.next().expect("each line is a step")).unwrap();
        writeln!(told, "= {}", row.outcome.expect("each step has an outcome")).unwrap();
        tab.go(Move::Step(step));
        let names = tab.frame().action.names;
        for (at, name) in names.iter().enumerate() {
            if at + 1 == names.len() || ["Reply", "Watch event"].contains(&name.english()) {
                tab.go(Move::Stage(at));
                let (_, stage) = tab.frame().action.stage.expect("the step has that stage");
                assert_well_formed(&stage);
                writeln!(told, "{}: {}", stage.name, stage.sentence).unwrap();
            }
        }
    }
    told
}

#[test]
fn rows_and_replies_say_what_the_transcript_has() {
    assert_retold("outcomes.txt", TRANSCRIPT, retell);
}

#[test]
fn each_verb_is_in_the_transcript_and_says_what_came_back() {
    for cluster in [ETCD, ZOOKEEPER] {
        let engine = Scenario::parse(cluster).expect("well-formed").cluster.engine.engine();
        let parts = TRANSCRIPT.split("\n\n").filter(|part| part.starts_with(&cluster[..12]));
        let told: Vec<String> = parts.flat_map(commands).map(|it| format!(" {it} ")).collect();
        for verb in verbs(engine).filter(|verb| verb.group == Group::Client) {
            let word = format!(" {} ", verb.name);
            assert!(told.iter().any(|line| line.contains(&word)), "add `{}`", verb.name);
        }
    }
    for fallback in ["= OK\n", "= done\n", "= waiting\n", "The simulator runs"] {
        assert!(!TRANSCRIPT.contains(fallback), "{fallback}");
    }
}

#[test]
fn range_read_shows_the_writes_that_were_left_out() {
    let commands = ["put k1 red", "put k2 green", "get k --prefix"];
    let mut tab = Tab::of_text(&scenario(ETCD, commands));
    tab.change(StepChange::LeaveOut(0));
    tab.change(StepChange::LeaveOut(0));
    assert_eq!(tab.differences(), ["get --prefix k: 2 keys: k1, k2 → 0 keys"]);
    assert_eq!(tab.list().comparison.map(|it| it.outcomes), Some(Some(1)));
}

#[test]
fn responses_with_the_same_words_differ() {
    let mut tab = Tab::of_text(&scenario(ETCD, ["put k1 red", "get k --prefix"]));
    tab.change(StepChange::Commands(0, vec!["put k1 blue".into()]));
    assert_eq!(tab.differences(), ["get --prefix k: 1 key: k1 → 1 key: k1"]);
}

#[test]
fn watch_whose_events_differ_is_marked() {
    for (cluster, commands, marked) in [
        (ETCD, ["put a 1", "watch a", "put a 2"], "watch a: 1 event → watching"),
        (ZOOKEEPER, ["create /a", "addWatch /a", "set /a 2"], "addWatch /a: 1 event → watching"),
        (ZOOKEEPER, ["create /a 1", "get -w /a", "set /a 2"], "get -w /a: gets 1 → gets 1"),
    ] {
        let mut tab = Tab::of_text(&scenario(cluster, commands));
        tab.change(StepChange::LeaveOut(2));
        assert_eq!(tab.differences(), [marked]);
    }
}

#[test]
fn row_of_a_conditional_write_has_its_condition() {
    let mut tab = Tab::of_text(&scenario(ZOOKEEPER, ["create /a 1", "set -v 5 /a 3"]));
    assert_eq!(tab.row(1).text, "set -v 5 /a 3");
}

#[test]
fn changed_setting_has_a_row_with_both_values() {
    let mut tab = Tab::of_text(&scenario(ETCD, ["put a 1"]));
    tab.change(StepChange::Setting("tick=30ms".into()));
    tab.change(StepChange::Setting("auto-compaction=1m".into()));
    assert_eq!(
        tab.differences(),
        ["Setting auto-compaction: default → 60s", "Setting tick: 20ms → 30ms"]
    );
    assert_eq!(tab.list().comparison.map(|it| it.edits), Some(2));
}

#[test]
fn fault_that_hits_another_server_is_marked() {
    let commands = ["on leader move-leader n1", "on leader move-leader n2", "isolate leader"];
    let mut tab = Tab::of_text(&scenario(ETCD, commands));
    tab.change(StepChange::LeaveOut(1));
    let differences = tab.differences();
    assert!(differences[0].ends_with("done (n2) → done (n1)"), "{differences:?}");
}

/// `K` is one of a few keys, and `V` one of a few values.
const REQUESTS: [(&str, &[&str]); 2] = [
    (
        ETCD,
        &[
            "put K V",
            "put K V",
            "put K V --prev-kv",
            "get K",
            "get K --rev 3",
            "get k --prefix",
            "get k --prefix --count-only",
            "get k --prefix --keys-only",
            "get k --prefix --limit 1",
            "del K",
            "del k --prefix",
            "compact 3",
            "txn if 'value(\"K\") = \"V\"' then 'put K V' else 'get K'",
            "lease grant 60 --id 1",
            "put K V --lease=1",
            "lease timetolive 1 --keys",
            "on n1 endpoint hashkv",
            "on n1 endpoint status",
        ],
    ),
    (
        ZOOKEEPER,
        &[
            "create /K V",
            "create /K V",
            "create -s /K V",
            "set /K V",
            "get /K",
            "get -s /K",
            "ls /",
            "ls -R /",
            "stat /K",
            "delete /K",
            "deleteall /K",
            "multi 'check /K 0' 'set /K V'",
            "getAllChildrenNumber /",
        ],
    ),
];

/// Returns what the client prints for each line, in a world that notes no outcomes. A write also shows its revision.
fn printed(text: &str) -> Vec<String> {
    let scenario = Scenario::parse(text).expect("well-formed");
    let mut world = World::of_scenario(&scenario);
    let count = world.scheduled_actions().count() as u64;
    let of_action = |action| {
        loop {
            if let CommandState::Ended(ended) = world.command_state(Performed { at_ns: 0, action })
            {
                let answer = answer_of(&ended);
                let command = &ended.operation.command;
                let is_write = command.verb() == "put" || command.sets_lasting_value();
                let revision = ended.answer.revision.filter(|_| is_write && answer.error.is_none());
                return format!("{} {:?} {revision:?}", answer.output, answer.error);
            }
            world.step().expect("each request ends");
        }
    };
    (1..=count).map(of_action).collect()
}

#[test]
fn marked_steps_are_those_whose_printed_responses_differ() {
    let mut counts = [0, 0];
    for seed in reference::range("SEEDS", reference::by_tier(0..8, 0..200)) {
        let mut random = Stream::at(seed, Consumer::Session(0), 0);
        let mut pick = |count: usize| usize::try_from(random.below(count as u64)).expect("small");
        let (cluster, requests) = REQUESTS[pick(REQUESTS.len())];
        let mut request = || {
            let request = requests[pick(requests.len())].replace('K', ["k1", "k2", "k3"][pick(3)]);
            request.replace('V', ["red", "blue"][pick(2)])
        };
        let lines: Vec<String> = std::iter::repeat_with(&mut request).take(12).collect();
        let mut tab = Tab::of_text(&scenario(cluster, lines.iter().map(String::as_str)));
        let mut before = printed(&tab.text());
        let step = pick(4);
        tab.change(StepChange::LeaveOut(step));
        before.remove(step);
        let after = printed(&tab.text());
        let rows: Vec<RunRow> = tab.all_rows().into_iter().filter(|it| it.step.is_some()).collect();
        assert_eq!(rows.len(), after.len());
        for ((row, before), after) in rows.iter().zip(&before).zip(&after) {
            assert_eq!(
                row.was.is_some(),
                before != after,
                "seed {seed}: {row:?}\n{before}\n{after}"
            );
            counts[usize::from(before != after)] += 1;
        }
    }
    assert!(counts.iter().all(|count| *count >= 5), "too few of one kind: {counts:?}");
}
