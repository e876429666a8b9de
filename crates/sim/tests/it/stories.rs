//! Every story of the gallery is true: each of its sentences waits for what it says, and that happens.

use std::path::Path;

use sim::scenario::{Action, Line, Remark, Statement, is_translation};
use sim::{Scenario, World};

/// Scenarios that the gallery gives some minutes to, by name.
fn stories() -> Vec<(String, Scenario)> {
    let www = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../www");
    let gallery = std::fs::read_to_string(www.join("gallery.txt")).expect("there is a gallery");
    let has_minutes = |line: &&str| !line.starts_with(['#', '=']) && line.contains(' ');
    let names = gallery.lines().filter(has_minutes).filter_map(|line| line.split(' ').next());
    let story = |name: &str| {
        let text = std::fs::read_to_string(www.join(format!("scenarios/{name}.scn")));
        let scenario = Scenario::parse(&text.expect("it is there")).expect("it can be read");
        (name.to_owned(), scenario)
    };
    names.map(story).collect()
}

fn is_bug(line: &Line) -> bool {
    matches!(line.statement, Statement::At(_, Action::Bug(_)))
}

/// The story as it is, and without its bug if it has one.
fn versions(scenario: Scenario) -> Vec<Scenario> {
    let mut fixed = scenario.clone();
    fixed.lines.retain(|line| !is_bug(line));
    if fixed == scenario { vec![scenario] } else { vec![scenario, fixed] }
}

/// Plays a story; gives the stops that it came by, each with its event and its words.
fn play(scenario: &Scenario) -> (World, Vec<(u64, String)>) {
    let mut world = World::of_scenario(scenario);
    let mut stops: Vec<(u64, String)> = Vec::new();
    while world.next_event_ns().is_some_and(|next_ns| next_ns <= scenario.ends_ns()) {
        world.step();
        let reached = world.stops(world.now_ns());
        assert!(reached <= stops.len() + 1, "two stops after one event: {:?}", stops.last());
        if reached > stops.len() {
            let told = world.narration().expect("it has a story");
            let look = told.look.as_ref().expect("every sentence is about a server");
            let is_dark = !world.machine(look.node).is_up();
            let has_memory = ["raft", "loop", "keys"].contains(&&*look.panel);
            assert!(!is_dark || !has_memory, "{} has lost what it shows: {}", look.node, told.text);
            assert!(!told.text.contains("zh-CN"), "a translation is told: {}", told.text);
            stops.push((world.event(), told.text));
        }
    }
    (world, stops)
}

#[test]
fn every_sentence_of_a_story_waits_for_what_it_says_and_that_happens() {
    let mut wrong = Vec::new();
    for (name, scenario) in stories() {
        for version in versions(scenario) {
            let has_bug = version.lines.iter().any(is_bug);
            let (world, stops) = play(&version);
            let of = world.narration().map_or(0, |told| told.of) as usize;
            if stops.len() < of || of == 0 {
                let last = stops.last().map_or("its beginning", |(_, text)| text.as_str());
                wrong.push(format!(
                    "{name}, bug {has_bug}: {}/{of}, not on from: {last}",
                    stops.len()
                ));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_story_says_nothing_by_the_clock() {
    for (name, scenario) in stories() {
        for line in &scenario.lines {
            let is_timed = match &line.statement {
                Statement::Comment(text) => !is_translation(text),
                Statement::Say(_, cue, remark) => {
                    cue.when.is_empty() && !matches!(remark, Remark::Meanwhile(_))
                }
                Statement::At(..) | Statement::AtEnd(_) | Statement::End(_) => false,
            };
            assert!(!is_timed, "{name}, line {}: {line}", line.number);
        }
    }
}

#[test]
fn a_story_ends_after_everything_that_it_does() {
    for (name, scenario) in stories() {
        let acts = |line: &Line| {
            let Statement::At(_, action) = &line.statement else { return false };
            !matches!(action, Action::Expect(_))
        };
        let is_told = |line: &Line| matches!(line.statement, Statement::Say(..));
        let place = |is_it: &dyn Fn(&Line) -> bool| scenario.lines.iter().rposition(is_it);
        assert!(place(&acts) < place(&is_told), "{name} goes on after its last words");
    }
}
