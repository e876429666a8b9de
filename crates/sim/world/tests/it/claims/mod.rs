//! Every claim of a sentence holds in an experiment, whatever the user has done before.
//!
//! `user` plays random buttons and faults, and interrupts them at random stages. `experiment` checks a claim on a copy of
//! the world, without any code of `sim_tools`. [`WORDS`] ties a sentence to its claims.

mod arrivals;
mod experiment;
mod facts;
mod interrupted;
mod lessons;
mod outcomes;
mod planted;
mod sentences;
mod user;

use sim::World;
use sim::scenario::Statement;
use sim::view::{Claim, CrashOptions, Fact, Outcome, Saved, StageView, Task};
use sim_tools::crash_test::{CrashTest, Subject};
use sim_tools::stages::{Preview, Stage};

use self::user::User;
use crate::support::{run_for, seeds};
use crate::tasks::bench::{etcd, zookeeper};

const MOVES: usize = 14;

/// Tells whether a claim is of some kind.
type Kind = fn(&Claim) -> bool;

/// A sentence with one of these phrases must carry a claim of that kind.
const WORDS: &[(&[&str], Kind)] = &[
    (
        &[
            "survives a power cut",
            "keeps entry",
            "keeps transaction",
            "database has it",
            "has survived",
        ],
        |claim| matches!(claim, Claim::Survives(..)),
    ),
    (&["can lose", "lost entry", "lost transaction"], |claim| {
        matches!(claim, Claim::DoesNotSurvive(..) | Claim::NotInLog(..))
    }),
    (&["might not start"], |claim| matches!(claim, Claim::DoesNotStart(_))),
    (&["still has it."], |claim| matches!(claim, Claim::InFiles(..))),
    (&["is lost"], |claim| matches!(claim, Claim::Lost(_))),
    (&["has survived", "back from"], |claim| matches!(claim, Claim::Shows(_, _, true))),
    (&["back without"], |claim| matches!(claim, Claim::Shows(_, _, false))),
    (&["That is a majority", "on disk, so", "only voter, so", "on disk anyway"], |claim| {
        matches!(claim, Claim::OnMajority(_, _, true))
    }),
    (&["no majority is sure"], |claim| matches!(claim, Claim::OnMajority(_, _, false))),
    (&["it is committed", "and is committed", "committed after all"], |claim| {
        matches!(claim, Claim::Committed(_))
    }),
    (&["is ahead of", "refuses: its log ends"], |claim| matches!(claim, Claim::AheadOf(..))),
    (&["is shorter"], |claim| matches!(claim, Claim::Shrunk { is_shorter: true, .. })),
    (&["no shorter"], |claim| matches!(claim, Claim::Shrunk { is_shorter: false, .. })),
    (&["restart does not apply", "replays only", "restart resumes"], |claim| {
        matches!(claim, Claim::Keeps(_, _, true))
    }),
    (&["might not recover"], |claim| matches!(claim, Claim::Keeps(_, _, false))),
    (&["from memory."], |claim| matches!(claim, Claim::Dropped(..))),
    (&["ignores this file", "without a snapshot file"], |claim| {
        matches!(claim, Claim::Keeps(_, Saved::Snapshot(_), false))
    }),
    (&["without that snapshot"], |claim| {
        matches!(claim, Claim::HasFile(_, _, false) | Claim::Keeps(_, _, false))
    }),
    (&["WAL is damaged", "log is damaged"], |claim| matches!(claim, Claim::LogDamaged(_))),
    (&["older than its snapshot"], |claim| matches!(claim, Claim::DatabaseBehind { .. })),
    (&["serves the damaged value"], |claim| matches!(claim, Claim::Serves(..))),
    (&["no WAL has it"], |claim| matches!(claim, Claim::NotLoggedAfter(..))),
    (&["error transaction", "missing parent"], |claim| matches!(claim, Claim::Transaction(..))),
    (&["old tree", "old file is whole", "overwrites no page"], |claim| {
        matches!(claim, Claim::DatabaseAt(..))
    }),
    (&["the new tree is the database"], |claim| matches!(claim, Claim::Keeps(_, _, true))),
    (&["Without a quorum"], |claim| matches!(claim, Claim::NoQuorum)),
    (&["so it rejects"], |claim| matches!(claim, Claim::On(_, Fact::Has(.., false)))),
    (&["appends it.", "appends what follows", "overwrites its log", "so it logs it"], |claim| {
        matches!(claim, Claim::On(_, Fact::Has(.., true)))
    }),
    (&["commits it.", "commits it too", "applies it to its tree"], |claim| {
        matches!(claim, Claim::On(_, Fact::Commits(_, true)))
    }),
    (&["which is no majority"], |claim| matches!(claim, Claim::On(_, Fact::Commits(_, false)))),
    (&["votes for it.", "keeps its vote"], |claim| {
        matches!(claim, Claim::On(_, Fact::VotesFor(_)))
    }),
    (&["has compacted it"], |claim| matches!(claim, Claim::Dropped(..))),
];

fn check(preview: &Preview, Stage { event, view, .. }: &Stage) -> Result<(), String> {
    check_at(view, *event, &|event| preview.world_at(event))
}

fn check_at(view: &StageView, event: u64, world_at: &dyn Fn(u64) -> World) -> Result<(), String> {
    let StageView { sentence, claims, .. } = view;
    for (phrases, kind) in WORDS {
        if phrases.iter().any(|phrase| sentence.contains(phrase)) && !claims.iter().any(kind) {
            return Err(format!("no claim for: {sentence}"));
        }
    }
    match claims.iter().find(|claim| !experiment::confirms(claim, event, world_at)) {
        Some(claim) => Err(format!("false: {sentence}\n{claim:?}\n{}", scenario(&world_at(event)))),
        None => Ok(()),
    }
}

/// Checks every stage, and returns the number of claims.
fn check_all(preview: &Preview) -> Result<usize, String> {
    preview.stages.iter().map(|stage| check(preview, stage).map(|()| stage.view.claims.len())).sum()
}

fn scenario(world: &World) -> String {
    format!("{}# at {} ns", world.recorded(), world.now_ns())
}

/// Plays a seed, and returns the number of claims that it has checked. `edit` may falsify a stage first.
fn play(seed: u64, edit: &dyn Fn(&mut StageView)) -> Result<usize, String> {
    let (mut user, mut count) = (User::new(seed), 0);
    for _ in 0..MOVES {
        let mut preview = user.random_action();
        if seed.is_multiple_of(2) {
            preview.set_scope(sim::view::Scope::Database);
        }
        preview.stages.iter_mut().for_each(|stage| edit(&mut stage.view));
        count += check_all(&preview)?;
        user.watch(&preview);
    }
    Ok(count)
}

fn assert_true(seeds: std::ops::Range<u64>) {
    let (mut count, mut failures) = (0, Vec::new());
    for seed in seeds.clone() {
        match play(seed, &|_| {}) {
            Ok(checked) => count += checked,
            Err(why) => failures.push(format!("seed {seed}: {why}")),
        }
    }
    println!("{count} claims hold");
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
    assert!(count >= seeds.count(), "too few claims: {count}");
}

#[test]
fn claims_of_a_few_users_hold() {
    assert_true(0..8);
}

/// Replays the actions of users who have found a false claim. A seed would play others as soon as a button changes.
#[test]
fn claims_that_were_false_hold() {
    for text in include_str!("regressions.txt").split("\n\n") {
        let mut start = crate::support::scenario(text);
        let lines: Vec<_> = start
            .lines
            .extract_if(.., |line| matches!(line.statement, Statement::At(1.., _)))
            .collect();
        let (mut world, mut count) = (World::of_scenario(&start), 0);
        world.begin_timeline();
        for line in lines {
            let Statement::At(at_ns, action) = line.statement else { unreachable!("only those") };
            world.run_until(at_ns - 1);
            world.wait_until(at_ns - 1);
            sim::console::enter(&mut world, &action.to_string()).unwrap();
            for selected in world.machines() {
                count += check_all(&Preview::of(&world, Vec::new(), Some(selected.node())))
                    .unwrap_or_else(|why| panic!("{why}"));
            }
        }
        assert!(count > 0, "{text}");
    }
}

/// Enters lines a second apart, checks their claims, and returns the sentences of the last one.
fn sentences_after(cluster: &str, lines: &[&str]) -> String {
    let mut world = World::of_scenario(&crate::support::scenario(cluster));
    world.begin_timeline();
    run_for(&mut world, 2);
    let (node, mut sentences) = (world.leader().unwrap(), String::new());
    for line in lines {
        sim::console::enter(&mut world, &line.replace("SERVER", &node.to_string())).unwrap();
        let preview = Preview::of(&world, Vec::new(), Some(node));
        check_all(&preview).unwrap_or_else(|why| panic!("{why}"));
        sentences = preview.stages.iter().map(|stage| &*stage.view.sentence).collect();
        world = preview.world_at(preview.end.0);
        run_for(&mut world, 1);
    }
    sentences
}

#[test]
fn claims_after_a_restart_do_not_take_the_page_cache_for_the_disk() {
    let lines = [
        "on SERVER create /pet cat",
        "disk fail-sync SERVER",
        "on SERVER set /pet dog",
        "restart SERVER",
    ];
    let sentences = sentences_after(&zookeeper(3), &lines);
    assert!(sentences.contains("the write is not durable there"), "{sentences}");
}

#[test]
fn claims_of_a_commit_name_no_server_that_the_leader_has_not_counted() {
    let sentences =
        sentences_after(&etcd(3), &["put pet cat", "disk lie SERVER", "on SERVER put pet dog"]);
    assert!(sentences.contains("counting a copy that is not durable"), "{sentences}");
}

#[test]
fn claims_after_a_lying_fsync_are_about_the_commit_that_it_has_hit() {
    let lines = [
        "put pet cat",
        "disk lie SERVER",
        "on SERVER snapshot take",
        "put pet dog",
        "crash SERVER",
    ];
    let sentences = sentences_after(&etcd(3), &lines[..3]);
    assert!(sentences.contains("database first, but might not recover it"), "{sentences}");
    let sentences = sentences_after(&etcd(3), &lines);
    assert!(sentences.contains("It keeps entry") && !sentences.contains("old tree"), "{sentences}");
}

#[test]
fn claims_of_a_single_voter_name_no_others() {
    let sentences = sentences_after(&etcd(1), &["crash n1", "restart n1"]);
    assert!(sentences.contains("only voter") && !sentences.contains("others"), "{sentences}");
}

#[test]
#[ignore = "long: an experiment for each claim of 300 users"]
fn claims_of_many_users_hold() {
    assert_true(seeds(8..308));
}

#[test]
#[ignore = "long: a crash test, and a power cut after each event of its write"]
fn claims_of_the_crash_test_hold() {
    let mut count = 0;
    for seed in seeds(0..40) {
        let mut user = User::new(seed);
        for _ in 0..seed % 4 {
            let preview = user.random_action();
            user.watch(&preview);
        }
        let write = Task::Write { key: "/cup".to_owned(), value: "tea".to_owned() };
        let Some(preview) = user.press(&write, None) else { continue };
        let outcome =
            preview.world_at(preview.end.0).trails().last().and_then(|trail| trail.outcome);
        if outcome != Some(Outcome::Acknowledged) {
            continue;
        }
        let test = Subject::of_preview(&preview)
            .and_then(|subject| CrashTest::new(subject, &CrashOptions::default()));
        let Ok(mut test) = test else { continue };
        while test.advance().is_some() {}
        if let Some(claim) = test.claim() {
            let is_true =
                experiment::confirms(&claim, preview.end.0, &|event| preview.world_at(event));
            assert!(
                is_true,
                "seed {seed}: {:?}\n{}",
                test.grid().conclusion,
                scenario(&preview.world_at(preview.end.0))
            );
            count += 1;
        }
    }
    assert!(count > 0, "no crash test has passed");
}
