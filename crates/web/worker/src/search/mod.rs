//! Searches alternative runs to find when a failure became inevitable, or the shortest scenario that causes it.
//!
//! Both searches can take minutes, so they run in their own worker. The worker receives one [`Search`] and sends a
//! [`Finding`] whenever it makes progress. The UI can terminate it at any time, and the last finding remains valid.

#[cfg(target_arch = "wasm32")]
mod shell;

use phrase::{Phrase, say};
use sim::trace::describe_record;
use sim::view::search::{Sample, steepest};
use sim::{Scenario, World};
use sim_tools::seed_search::{FUTURES, Failure, Inevitable};
use sim_tools::shrink::Shrink;
use web_protocol::search::{Finding, Question, Search};

#[cfg(target_arch = "wasm32")]
pub use shell::{is_wanted, start};

/// Maximum number of runs when shrinking.
const RUNS_MAX: u32 = 2_000;
/// Runs between progress reports when there is no new result.
const RUNS_PER_FINDING: u32 = 16;

/// Runs a search to completion. If the scenario does not reproduce the failure, reports only that the search is done.
pub fn search(search: &Search, say: &mut dyn FnMut(Finding)) {
    let scenario = Scenario::parse(&search.text).ok();
    match (search.question, scenario) {
        (Question::Cause, Some(scenario)) => cause(&scenario, &search.fate, say),
        (Question::Fewest, Some(scenario)) => fewest(&scenario, &search.fate, say),
        (_, None) => nothing(say),
    }
}

fn cause(scenario: &Scenario, fate: &Failure, say: &mut dyn FnMut(Finding)) {
    let Some(mut search) = Inevitable::new(scenario, fate.clone()) else { return nothing(say) };
    let (mut runs, mut is_done) = (0, false);
    while !is_done {
        is_done = !search.step();
        runs += u32::from(!is_done);
        if is_done || runs % FUTURES == 0 {
            let moments: Vec<Sample> = search.samples().collect();
            let cause = is_done.then(|| deciding(scenario, &moments)).flatten();
            say(Finding { runs, is_done, moments, cause, ..Finding::default() });
        }
    }
}

fn fewest(scenario: &Scenario, fate: &Failure, say: &mut dyn FnMut(Finding)) {
    let Failure::Broken(promise) = fate else { return nothing(say) };
    let Some(mut search) = Shrink::new(scenario, Some(*promise)) else { return nothing(say) };
    let (mut said, mut said_runs, mut is_done) = (None, 0, false);
    while !is_done {
        is_done = !search.step() || search.runs() >= RUNS_MAX;
        let found = search.scenario();
        let is_news = said.as_ref() != Some(found);
        if is_done || is_news || search.runs() - said_runs >= RUNS_PER_FINDING {
            (said, said_runs) = (Some(found.clone()), search.runs());
            let (runs, scenario) = (search.runs(), Some(found.to_string()));
            let fails_at = Some(search.fails_at());
            say(Finding { runs, is_done, scenario, fails_at, ..Finding::default() });
        }
    }
}

/// Describes the one event after which most reruns fail.
fn deciding(scenario: &Scenario, moments: &[Sample]) -> Option<Phrase> {
    let (_, after) = steepest(moments).filter(|(before, after)| before.event + 1 == after.event)?;
    let mut world = World::of_scenario(scenario);
    world.run_to_event(after.event);
    let (node, what) = world
        .trace()
        .of_event(after.event)
        .iter()
        .find_map(|record| describe_record(&record.what))?;
    Some(node.map_or_else(|| what.clone(), |node| say!("{node}: {what}")))
}

fn nothing(say: &mut dyn FnMut(Finding)) {
    say(Finding { is_done: true, ..Finding::default() });
}

#[cfg(test)]
mod tests {
    use sim::check::Invariant;

    use super::*;

    const LOST: &str = "\
cluster etcd nodes=3 seed=1
0s bug acknowledge-before-fsync
0s load put key=k/{0..4} rate=40/s
3s crash all
3.5s restart all
6s end
";

    fn all(text: &str, fate: Failure, question: Question) -> Vec<Finding> {
        let mut findings = Vec::new();
        let asked = Search { text: text.to_owned(), fate, question };
        search(&asked, &mut |finding| findings.push(finding));
        findings
    }

    #[test]
    fn the_fewest_steps_break_the_promise_too() {
        let findings = all(LOST, Failure::Broken(Invariant::R7), Question::Fewest);
        let last = findings.last().expect("the search ends");
        assert!(last.is_done && findings.iter().filter(|one| one.is_done).count() == 1);
        let text = last.scenario.as_deref().expect("the run breaks it");
        assert!(!text.contains("crash"), "it breaks before: {text}");
        assert!(last.fails_at.is_some_and(|event| event > 0), "{last:?}");
        assert_ne!(all(text, Failure::Broken(Invariant::R7), Question::Cause)[0].moments, []);
    }

    #[test]
    fn a_run_that_does_not_come_to_it_has_no_cause() {
        for question in [Question::Cause, Question::Fewest] {
            let nothing = Finding { is_done: true, ..Finding::default() };
            assert_eq!(all(LOST, Failure::Broken(Invariant::M4), question), [nothing]);
        }
    }
}
