//! Tests the notes and questions that a scenario shows while it runs.

use crate::support::{scenario, world};
use sim::scenario::{Line, Remark, SECOND_NS, Statement};
use sim::{Scenario, World};

const STORY: &str = "\
# Title
# About it.
cluster etcd nodes=3 seed=3
1s      put a 1
# The leader goes.
2s      crash leader
2s      ask 'Who can win?' n1 'any other' answer='any other'
4s      note 'There is a leader, and it''s new.'
9s      end
";

fn story() -> Scenario {
    scenario(&STORY.replace("''", r"'\''"))
}

fn played(scenario: &Scenario) -> World {
    let mut world = World::of_scenario(scenario);
    world.run_scenario(scenario, scenario.ends_ns(), &mut |_| {});
    world
}

#[test]
fn a_run_is_the_same_without_what_is_said() {
    let told = story();
    let mut silent = told.clone();
    silent.lines.retain(|line| !matches!(line.statement, Statement::Say(..)));
    assert_eq!(silent.lines.len() + 2, told.lines.len());
    let (one, other) = (played(&told), played(&silent));
    assert_eq!((one.event(), one.fingerprint()), (other.event(), other.fingerprint()));
    let text = told.to_string();
    assert_eq!(Scenario::parse(&text).map(|again| again.to_string()), Ok(text));
}

#[test]
fn a_recording_says_it_again() {
    let recorded = played(&story()).recorded();
    let remark = |line: &Line| {
        if let Statement::Say(_, _, remark) = &line.statement { Some(remark.clone()) } else { None }
    };
    let said: Vec<Remark> = recorded.lines.iter().filter_map(remark).collect();
    let [Remark::Ask(question), Remark::Note(note)] = &said[..] else { panic!("{said:?}") };
    assert_eq!((question.answers.len(), question.right), (2, Some(1)));
    assert_eq!(note, "There is a leader, and it's new.");
    assert_eq!(Scenario::parse(&recorded.to_string()).expect("it reads back").lines.len(), 5);
}

#[test]
fn a_question_has_its_answers_only_at_its_time() {
    let world = World::of_scenario(&story());
    let at = |at_ns| world.narrate(at_ns).expect("it has a story");
    assert_eq!(at(SECOND_NS).text, "About it.");
    let asked = at(2 * SECOND_NS);
    assert_eq!(asked.text, "The leader goes. Who can win?");
    assert_eq!((asked.answers, asked.right), (vec!["n1".into(), "any other".into()], Some(1)));
    let later = at(3 * SECOND_NS);
    assert_eq!((later.number, later.is_between, later.answers.len()), (1, true, 0));
}

#[test]
fn a_step_follows_a_last_question() {
    let world = world("cluster etcd nodes=1\n1s put a 1\n2s ask 'Is it?' yes no answer=yes\n");
    let end = world.narrate(6 * SECOND_NS).expect("without a title too");
    assert_eq!((end.number, end.of), (2, 2));
}

#[test]
fn a_note_on_a_step_reports_its_errors() {
    let long = format!("step note {}", "é".repeat(281));
    for (line, error) in [
        ("step syncd note x", "did you mean `synced`"),
        ("step look wal n1 zoom 1s note x", "note"),
        ("step try a b", "unknown stage"),
        (&long, "at most 280 characters"),
    ] {
        let found = Scenario::parse(&format!("cluster etcd\n1s put a 1\n{line}")).unwrap_err();
        assert!(found.to_string().contains(error), "{line}: {found}");
    }
}

#[test]
fn a_note_with_conditions_is_reached_by_the_event_that_makes_them_true() {
    let text = "\
cluster etcd nodes=3 seed=3
1s      put a 1
1s      meanwhile 'It is on its way.'
1s      if fixed when value a 1 and not value a 2 look keys n1 note written
1s      if broken when up n1 note never
2s      crash leader
2s      when leader ask 'Who leads?' one other answer=other
9s      end
";
    let scenario = scenario(text);
    assert_eq!(scenario.to_string(), text);
    let mut world = World::of_scenario(&scenario);
    let mut notes = Vec::new();
    while world.next_event_ns().is_some_and(|next_ns| next_ns <= scenario.ends_ns()) {
        let on_the_way = world.narration().expect("it has a story").meanwhile;
        let before = world.leader();
        world.step();
        if world.notes_reached(world.now_ns()) > notes.len() {
            notes.push((on_the_way, before, world.narration().expect("a note")));
        }
    }
    let [(on_the_way, _, written), (_, before, asked)] = &notes[..] else { panic!("{notes:?}") };
    assert_eq!((&**on_the_way, &*written.text), ("It is on its way.", "written"));
    assert_eq!(written.look.as_ref().map(|look| &*look.panel), Some("keys"));
    assert_eq!((*before, asked.answers.len()), (None, 2), "asked as soon as there is a leader");
    assert_eq!(world.said_ns(5), None, "no known bug is on");
}

#[test]
fn a_note_by_the_clock_is_read_before_the_event_of_its_time_is_asked_about() {
    let text =
        "cluster etcd nodes=3\n2s crash n1\n2s note off\n2s when down n1 ask 'Why?' a b\n9s end\n";
    let mut world = world(text);
    let mut said = |until_ns| {
        world.run_until(until_ns);
        world.narrate(until_ns).expect("it has a story").text
    };
    assert_eq!(said(2 * SECOND_NS + 1), "off", "it follows the crash of its time");
    assert_eq!(said(3 * SECOND_NS), "Why?");
}

#[test]
fn a_run_with_a_bug_and_one_without_it_are_asked_apart() {
    let apart = "cluster etcd nodes=3\n1s if broken ask 'So?' a b\n1s if fixed ask 'So?' a b\n";
    assert!(Scenario::parse(apart).is_ok());
}

#[test]
fn what_is_said_late_is_reached_all_the_same() {
    let late = scenario("cluster etcd nodes=1\n1s put a 1\n9s note later\n");
    assert_eq!(late.ends_ns(), 9 * SECOND_NS);
    let soon = scenario("cluster etcd nodes=1\n1s put a 1\n2s note soon\n");
    assert_eq!(soon.ends_ns(), 6 * SECOND_NS, "as without the note");
}

#[test]
fn a_question_that_cannot_be_answered_is_refused_where_it_stands() {
    for (text, column, part) in [
        ("1s ask", 7, "a question in quotes"),
        ("1s ask 'Is it?' yes", 20, "at least two answers"),
        ("1s ask 'Is it?' yes yes", 21, "duplicate answer"),
        ("1s ask 'Is it?' yes no answer=y", 24, "unlisted answer"),
        ("1s ask 'Is it?' yes no answer=no x", 34, "unexpected argument"),
        ("1s ask 'Is it?' 1 2 3 4 5 6 7", 29, "at most 6 answers"),
        ("1s note", 8, "a sentence"),
        ("1s when leader n4 note a", 16, "n4"),
        ("1s when leader", 15, "`note`, `ask` or `meanwhile`"),
        ("1s if broken crash n1", 14, "a cue cannot precede"),
        ("1s look stage n1 note a", 9, "unknown panel"),
        ("1s when leader meanwhile a", 1, "takes no cue"),
        ("1s ask a b c\nask a b c", 1, "one question at a time"),
    ] {
        let error = Scenario::parse(&format!("cluster etcd nodes=3\n{text}\n")).expect_err(text);
        assert_eq!(error.column, column, "{text}: {error}");
        assert!(error.to_string().contains(part), "{text}: {error}");
    }
}

#[test]
fn remark_that_is_never_reached_is_named_with_its_line() {
    let unreached = |lines: &str| {
        let scenario = Scenario::parse(&format!("cluster etcd nodes=3 seed=1\n{lines}")).unwrap();
        World::of_scenario(&scenario).unreached_note().map(|it| (it.note, it.line, it.when))
    };
    assert_eq!(unreached("1s when leader note a\n1s then note b\n2s note c\n"), None);
    assert_eq!(unreached("1s when elapsed 30s note 'after the end'\n2s end\n"), None);
    let never = Some((2, 3, "leader and down n2".to_owned()));
    assert_eq!(
        unreached("1s when leader note a\n1s when leader and down n2 note b\n2s note c\n"),
        never
    );
    assert_eq!(
        unreached("1s crash all\n1s when leader note a\n"),
        Some((1, 3, "leader".to_owned()))
    );
}

#[test]
fn remark_names_a_write_whatever_its_index() {
    for (nodes, index) in [(1, 5), (3, 9), (5, 13)] {
        let text = format!(
            "cluster etcd nodes={nodes} seed=1\n3s      put color red\n\
             3s      when stored n1 color=red and committed n1 color=red look logs n1 color=red show vote focus timer note here\n\
             3s      try 'Crash n1.' 'It is down.'\n"
        );
        let scenario = Scenario::parse(&text).unwrap();
        assert_eq!(scenario.to_string(), text);
        let mut world = World::of_scenario(&scenario);
        while world.is_before_note(1) && world.step().is_some() {}
        assert_eq!(world.narration().and_then(|it| it.look?.index), Some(index), "{nodes} servers");
    }
}

#[test]
fn remark_about_a_write_is_false_once_its_entry_is_overwritten() {
    let text = "cluster etcd nodes=3 seed=1\n2s isolate n1\n2s on n1 put color red\n\
                2.1s when stored n1 color=red and not stored n2 color=red note a\n6s heal\n\
                6s when committed n1 9 and not stored n1 color=red and not committed n1 color=red note b\n";
    assert_eq!(World::of_scenario(&Scenario::parse(text).unwrap()).unreached_note(), None);
}
