//! Tests the rules of the course's lessons, and what their notes ask of the reader.

use sim::Scenario;
use sim::scenario::{Action, Remark, Statement};

use super::{Note, lessons, listed, play, remarks, stories, versions};

/// The starts of the sentences that state a rule or a definition, which would be wrong in fewer words.
const RULES: [&str; 11] = [
    "No quorum has answered",
    "So two logs with the same term",
    "So a follower confirms only",
    "The paper that introduced Raft",
    "An entry that reaches a majority",
    "n2 wins, and entry 9 survives",
    "Any new majority",
    "Any three of four",
    "The numbered order",
    "A *serializable* read",
    "This is a *split vote*",
];

/// The lessons, and the stories of the library.
fn shown() -> Vec<(String, Scenario)> {
    let mut all = listed(&['+', '=']);
    all.retain(|(_, scenario)| remarks(scenario).count() > 0);
    all
}

#[test]
fn lesson_note_has_at_most_14_words_or_22_for_a_rule_and_marks_its_new_word() {
    let (shown, mut wrong) = (shown(), Vec::new());
    assert_eq!(lessons().len(), 33);
    assert!(shown.len() <= 33 + 15, "the library lists at most 15 stories");
    for (name, scenario) in shown {
        for note in versions(scenario).iter().flat_map(play) {
            let text = note.text();
            let words_max = if RULES.iter().any(|rule| text.starts_with(rule)) { 22 } else { 14 };
            let marks = if note.cue.staging.word.is_some() { 2 } else { 0 };
            if text.split(' ').count() > words_max || text.matches('*').count() != marks {
                wrong.push(format!("{name}: {text}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn lesson_about_storage_asks_a_question_and_ends_with_a_task() {
    let lessons = lessons();
    let place = |name: &str| lessons.iter().position(|(own, _)| own == name).expect("it is listed");
    let chapters = [
        place("a-write")..=place("compact-and-defragment"),
        place("etcd-and-zookeeper")..=place("ensemble-stale-read"),
    ];
    for (name, scenario) in chapters.into_iter().flat_map(|chapter| &lessons[chapter]) {
        assert!(remarks(scenario).any(|(_, remark)| matches!(remark, Remark::Ask(_))), "{name}");
        let last = versions(scenario.clone()).last().map(play).and_then(<[Note]>::last);
        assert!(
            last.and_then(|note| note.view.cluster.narration.clone()?.task).is_some(),
            "{name}"
        );
    }
}

#[test]
fn story_with_a_bug_goes_on_without_it_where_the_runs_differ() {
    let mut count = 0;
    for (name, scenario) in shown() {
        let [broken, fixed] = &versions(scenario).iter().map(play).collect::<Vec<_>>()[..] else {
            continue;
        };
        let narration = |note: &Note| note.view.cluster.narration.clone().expect("it is a note");
        let from = narration(&broken[0]).fixed_from.expect("the runs differ") as usize;
        let texts = |notes: &[Note]| {
            notes[1..from - 1].iter().map(|note| note.text().to_owned()).collect::<Vec<_>>()
        };
        assert!(from <= fixed.len() && texts(broken) == texts(fixed), "{name}");
        assert_eq!(narration(&fixed[0]).fixed_from, None, "{name}");
        count += 1;
    }
    assert_eq!(count, 6);
}

#[test]
fn story_shows_a_leaders_votes_only_at_the_note_of_its_election() {
    let (_, scenario) = lessons().into_iter().find(|(name, _)| name == "lost-leader").unwrap();
    let has_votes = |note: &&Note| {
        !note.view.annotations.tallies.is_empty() && note.view.cluster.leader.is_some()
    };
    let notes = play(&scenario);
    let texts: Vec<&str> = notes.iter().filter(has_votes).map(Note::text).collect();
    assert!(
        matches!(texts[..], [won, once] if won.starts_with("Two votes") && once.contains("once per term")),
        "{texts:?}"
    );
}

#[test]
fn a_lesson_gives_a_reason_for_every_answer() {
    let mut questions = 0;
    for (name, scenario) in shown() {
        for note in versions(scenario).iter().flat_map(play) {
            let Remark::Ask(question) = &note.remark else { continue };
            let reasons = &note.view.cluster.narration.as_ref().expect("it is a note").reasons;
            let given = reasons.iter().filter(|reason| !reason.is_empty()).count();
            assert_eq!(given, question.answers.len(), "{name}: {}", question.text);
            assert!(question.right.is_some(), "{name}: {}", question.text);
            questions += 1;
        }
    }
    assert!(questions >= 20, "{questions}");
}

#[test]
fn a_click_is_followed_by_the_action_that_it_announces() {
    let mut clicks = 0;
    for (name, scenario) in stories() {
        for (place, line) in scenario.lines.iter().enumerate() {
            let Statement::Say(_, cue, _) = &line.statement else { continue };
            let Some((node, verb)) = &cue.staging.click else { continue };
            let next = scenario.lines[place..].iter().find_map(|line| match &line.statement {
                Statement::At(_, action) => {
                    (!matches!(action, Action::Expect(_))).then(|| action.to_string())
                }
                Statement::Say(..)
                | Statement::Comment(_)
                | Statement::AtEnd(_)
                | Statement::End(_) => None,
            });
            let is_announced = |next: &String| next.starts_with(&format!("{verb} {node}"));
            assert!(next.as_ref().is_some_and(is_announced), "{name}: {line}, then {next:?}");
            clicks += 1;
        }
    }
    assert!(clicks > 5, "{clicks}");
}

#[test]
fn a_note_beside_another_story_has_a_partner_there() {
    let all = stories();
    let notes =
        |name: &str| all.iter().find(|(own, _)| own == name).map(|it| remarks(&it.1).count());
    let mut pairs = 0;
    for (name, scenario) in &all {
        for other in remarks(scenario).filter_map(|(cue, _)| cue.staging.beside.as_ref()) {
            assert_eq!(notes(other), notes(name), "{name} beside {other}");
            pairs += 1;
        }
    }
    assert!(pairs > 0);
}

#[test]
fn a_source_clause_names_only_functions_that_have_a_link() {
    let table = include_str!("../../../../../../www/sources.txt");
    let mut linking = Vec::new();
    for (name, scenario) in stories() {
        let functions: Vec<&String> =
            remarks(&scenario).flat_map(|(cue, _)| &cue.staging.sources).collect();
        for function in &functions {
            assert!(table.contains(&format!("| {function} ")), "{name}: {function}");
        }
        linking.extend((!functions.is_empty()).then_some(name));
    }
    assert_eq!(
        linking,
        [
            "inside-the-wal",
            "database-commit",
            "lost-or-kept",
            "raft-log",
            "file-size",
            "zookeeper-log",
            "ensemble-stale-read"
        ]
    );
}

#[test]
fn clauses_open_a_record_and_a_later_word_does_not_hide_the_cluster() {
    let story = |clause| {
        Scenario::parse(&format!(
            "cluster etcd\n1s look wal n1 {clause} note a\n2s word cluster note b\n"
        ))
    };
    let first =
        play(&story("open-record 0 16").unwrap())[0].view.cluster.narration.clone().unwrap();
    assert_eq!((first.staging.record, first.staging.hide), (Some((0, 16)), Vec::new()));
    for clause in
        ["open-record", "open-record 0", "open-record -1 0", "open-record 0 18446744073709551616"]
    {
        assert!(story(clause).is_err(), "{clause}");
    }
}
