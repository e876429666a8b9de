//! The sentence at each message's arrival is true, and nearly every message has one of its own.

use std::collections::BTreeMap;

use sim::World;
use sim::view::{Claim, Fact, StageView};
use sim_tools::stages::{Preview, describe_next};

use super::user::User;
use super::{MOVES, check_at};
use crate::support::{seeds, world};

/// The most arrivals of an action that are checked. A load repeats itself.
const ARRIVALS_MAX: usize = 60;
/// Begins the sentence that says only that a message has arrived.
const PLAIN: &str = "# gets ";

/// Describes and checks each arrival, and returns the sentences.
fn check_arrivals(
    start: impl Iterator<Item = World>,
    edit: &dyn Fn(&mut StageView),
) -> Result<Vec<String>, String> {
    let check = |mut world: World| {
        let mut effect =
            describe_next(&mut world).and_then(|it| it.effect).expect("it is an arrival");
        edit(&mut effect);
        check_at(&effect, world.event(), &|_| world.clone())?;
        Ok(effect.sentence.into_english())
    };
    start.map(check).collect()
}

/// Lists the worlds just before the arrivals of an action, except those that still lack a line of it.
fn before_arrivals(preview: &Preview) -> impl Iterator<Item = World> {
    let is_plain = |event: &u64| preview.steps.iter().all(|line| line.event + 1 != *event);
    let events = preview
        .arrivals()
        .map(|(arrival, _)| arrival.event)
        .take_while(|event| *event <= preview.end.0 + 50);
    events.filter(is_plain).take(ARRIVALS_MAX).map(|event| preview.world_at(event - 1))
}

fn play(seed: u64, edit: &dyn Fn(&mut StageView)) -> Result<Vec<String>, String> {
    let mut user = User::new(seed);
    let mut sentences = Vec::new();
    for _ in 0..MOVES {
        let preview = user.random_action();
        sentences.extend(check_arrivals(before_arrivals(&preview), edit)?);
        user.watch(&preview);
    }
    Ok(sentences)
}

/// Replaces each word that has a digit.
fn pattern(sentence: &str) -> String {
    let words = sentence
        .split(' ')
        .map(|word| if word.contains(|it: char| it.is_ascii_digit()) { "#" } else { word });
    words.collect::<Vec<_>>().join(" ")
}

fn assert_true(seeds: std::ops::Range<u64>) {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    let mut failures = Vec::new();
    for seed in seeds {
        match play(seed, &|_| {}) {
            Ok(sentences) => {
                for sentence in sentences {
                    *counts.entry(pattern(&sentence)).or_default() += 1;
                }
            }
            Err(why) => failures.push(format!("seed {seed}: {why}")),
        }
    }
    println!("{counts:#?}");
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
    let all: usize = counts.values().sum();
    let plain: usize = counts
        .iter()
        .filter(|(it, _)| it.starts_with(PLAIN) && !it.contains(" so "))
        .map(|(_, count)| count)
        .sum();
    assert!(100 * plain < all, "{plain} of {all} sentences give no reason");
}

#[test]
fn claims_at_the_messages_of_a_few_users_hold() {
    assert_true(0..6);
}

#[test]
#[ignore = "long: an experiment for each message of 120 users"]
fn claims_at_the_messages_of_many_users_hold() {
    assert_true(seeds(6..126));
}

#[test]
fn claims_at_messages_that_are_turned_around_are_refuted() {
    let opposites: [fn(Fact) -> Option<Fact>; 2] = [
        |fact| {
            if let Fact::Has(index, term, is_so) = fact {
                Some(Fact::Has(index, term, !is_so))
            } else {
                None
            }
        },
        |fact| {
            if let Fact::Sends(to, _) = fact {
                Some(Fact::Sends(to, sim::view::StageName::Snapshot))
            } else {
                None
            }
        },
    ];
    for opposite in opposites {
        let plant = |stage: &mut StageView| {
            stage.sentence = "Planted.".to_owned().into();
            for claim in &mut stage.claims {
                if let Claim::On(_, fact) = claim {
                    *fact = opposite(*fact).unwrap_or(*fact);
                }
            }
        };
        let why = (0..6).find_map(|seed| play(seed, &plant).err()).expect("an experiment fails");
        assert!(why.starts_with("false: Planted."), "{why}");
    }
}

#[test]
fn a_repair_is_told_message_by_message() {
    let mut world = world(include_str!("../../../../../../www/scenarios/log-matching.scn"));
    let mut sentences = Vec::new();
    while world.now_ns() < 6 * sim::scenario::SECOND_NS {
        if let Some(effect) = describe_next(&mut world).and_then(|it| it.effect) {
            check_at(&effect, world.event(), &|_| world.clone())
                .unwrap_or_else(|why| panic!("{why}"));
            sentences.push(effect.sentence.into_english());
        }
    }
    let mut rest = sentences.iter();
    for part in [
        "n1 has no entry 10 of term 3, so it rejects",
        "steps back, and tries again from entry 10",
        "Entry 10 on n1 is from term 2, not 3",
    ] {
        assert!(rest.any(|sentence| sentence.contains(part)), "{part}: {sentences:#?}");
    }
}
