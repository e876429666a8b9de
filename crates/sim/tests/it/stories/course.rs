//! Tests the rules of the course's lessons, and what their steps ask of the reader.

use sim::scenario::{Action, Remark, Statement};

use super::{lessons, play, remarks, stories, versions};

/// The steps that state a rule, which would be wrong in fewer words.
const RULES: [(&str, usize); 4] =
    [("ensemble-highest-zxid", 7), ("figure-7", 9), ("find-the-order", 6), ("split", 6)];

#[test]
fn lesson_step_has_at_most_14_words_or_22_for_a_rule_and_marks_its_new_word() {
    let (lessons, mut wrong) = (lessons(), Vec::new());
    assert_eq!(lessons.len(), 21);
    for (name, scenario) in lessons {
        for (step, number) in
            versions(scenario).iter().flat_map(|one| play(one).into_iter().zip(1..))
        {
            let words_max = if RULES.contains(&(name.as_str(), number)) { 22 } else { 14 };
            let marks = if step.cue.staging.word.is_some() { 2 } else { 0 };
            let text = step.text();
            if text.split(' ').count() > words_max || text.matches('*').count() != marks {
                wrong.push(format!("{name}: {text}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_lesson_gives_a_reason_for_every_answer() {
    let mut questions = 0;
    for (name, scenario) in lessons() {
        for step in versions(scenario).iter().flat_map(play) {
            let Remark::Ask(question) = &step.remark else { continue };
            let reasons = &step.view.cluster.narration.as_ref().expect("it is a step").reasons;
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
fn a_step_beside_another_story_has_a_partner_there() {
    let all = stories();
    let steps =
        |name: &str| all.iter().find(|(own, _)| own == name).map(|it| remarks(&it.1).count());
    let mut pairs = 0;
    for (name, scenario) in &all {
        for other in remarks(scenario).filter_map(|(cue, _)| cue.staging.beside.as_ref()) {
            assert_eq!(steps(other), steps(name), "{name} beside {other}");
            pairs += 1;
        }
    }
    assert!(pairs > 0);
}

#[test]
fn a_source_clause_names_only_functions_that_have_a_link() {
    let table = include_str!("../../../../../www/sources.txt");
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
        ["lost-or-kept", "compaction", "ensemble-stale-read"],
        "the ends of chapters"
    );
}
