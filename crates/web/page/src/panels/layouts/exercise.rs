//! The exercise layout: the commands so far, the alert, the terminal or the debrief, the goals and the cluster.

use phrase::{Phrase, Text};
use sim_view::exercise::{ExerciseView, Verdict};
use web_protocol::ExerciseAct;
use yew::prelude::*;

use super::challenge::{big, next_button, point};
use crate::actions::{Actions, browser, story, use_actions};
use crate::model::page::{Page, PageEvent};
use crate::model::story::StoryEvent;
use crate::model::view_model::ViewModel;
use crate::panels::cluster_view::{ClusterDiagram, Purpose};
use crate::panels::notices::notices;
use crate::panels::terminal::Terminal;
use crate::panels::text::{ToHtml as _, around, button, with_code, within};
use crate::words;

pub(super) fn exercise(
    actions: &Actions,
    page: &Page,
    scene: &ViewModel,
    attempt: &std::rc::Rc<ExerciseView>,
) -> Html {
    let ended = attempt.verdict.as_ref().filter(|verdict| verdict.advice.is_some());
    let picture = if page.story.shows_cluster || ended.is_some() || attempt.goals.is_empty() {
        html! { <ClusterDiagram scene={scene.clone()} motion={None} purpose={Purpose::Challenge} /> }
    } else {
        let show = actions.changing(|| PageEvent::Story(StoryEvent::ShowCluster));
        around(
            "div",
            "curtain",
            vec![within("p", "", words::VEILED), button("", words::SHOW_CLUSTER, show)],
        )
    };
    let left = match ended {
        Some(verdict) => debrief(actions, attempt, verdict),
        None => {
            html! {
                <Terminal
                    attempt={attempt.clone()}
                    transcript={page.console.clone()}
                    programs={page.programs.clone()}
                    version={page.version.clone()}
                />
            }
        }
    };
    let hint = if ended.is_some() { Html::default() } else { hint(page, attempt) };
    html! {
        <>
            { notices(actions, page) }
            <Track attempt={attempt.clone()} going_back={page.story.going_back} />
            <section class="say">
                <div aria-live="polite">{ alert(attempt) }</div>
                { buttons(actions, page, attempt, ended) }
            </section>
            <section class="worlds play practice">
                { left }
                <div class="score">{ goals(attempt) }{ hint }{ picture }</div>
            </section>
        </>
    }
}

fn told(text: &str) -> Html {
    with_code(&words::story(text))
}

fn go_back(actions: &Actions, lines: usize) -> Callback<MouseEvent> {
    actions.clicking(move |actions| story::practice(actions, ExerciseAct::GoBack(lines)))
}

/// Going back discards what the user has typed since, so a click only offers that.
fn offer_going_back(actions: &Actions, kept: usize) -> Callback<MouseEvent> {
    actions.changing(move || PageEvent::Story(StoryEvent::GoingBack(Some(kept))))
}

#[derive(Properties, PartialEq)]
struct TrackProps {
    attempt: std::rc::Rc<ExerciseView>,
    going_back: Option<usize>,
}

/// Draws a dot for each command, and the question before going back.
#[component]
fn Track(TrackProps { attempt, going_back }: &TrackProps) -> Html {
    let actions = use_actions();
    let count = attempt.entries.len();
    use_effect_with(count, {
        let end_question = actions.dispatching(|()| PageEvent::Story(StoryEvent::GoingBack(None)));
        move |_| end_question.emit(())
    });
    let question = going_back.filter(|kept| *kept < count);
    // The button that has led here can be far away.
    use_effect_with(question, |_| {
        browser::focus_first(".going-back button:last-child");
    });
    let cancel = actions.changing(|| PageEvent::Story(StoryEvent::GoingBack(None)));
    let blames = attempt.verdict.as_ref().map_or(&[][..], |verdict| &verdict.blames);
    let command = |kept: usize| {
        let label = kept.checked_sub(1).map(|at| attempt.entries[at].label.as_str().into());
        let class = if blames.iter().any(|(at, _)| at + 1 == kept) { "been harm" } else { "been" };
        point(class, (kept, count), label, offer_going_back(&actions, kept))
    };
    html! {
        <div class={classes!("track", (count > 14).then_some("long"))}>
            <ol class="way" aria-label={words::COMMANDS.spoken()}>
                { for (0..=count).map(command) }
            </ol>
            if count == 0 {
                { within("p", "", words::NO_COMMANDS) }
            } else if let Some(kept) = question {
                <div class="going-back" role="status">
                    <button class="strong" onclick={go_back(&actions, kept)}>
                        { words::discard_from(kept + 1) }
                    </button>
                    { button("", words::CANCEL, cancel) }
                </div>
            }
        </div>
    }
}

fn alert(attempt: &ExerciseView) -> Html {
    let badge = (!attempt.goals.is_empty()).then(|| within("span", "alert", words::ALERT));
    let (headline, text) = match &attempt.verdict {
        Some(verdict) if verdict.is_passed() => {
            (within("b", "agreed", verdict.headline.html()), verdict.consequence.html())
        }
        Some(verdict) if verdict.advice.is_some() => {
            (within("b", "broken", verdict.headline.html()), verdict.consequence.html())
        }
        Some(verdict) => {
            let mut unmet =
                attempt.goals.iter().zip(&verdict.misses).filter(|(_, miss)| miss.is_some());
            let goal = unmet.next().map(|(goal, _)| told(goal));
            (
                verdict.headline.html(),
                html! { <>{ words::NOT_MET.html() }{ words::COLON }{ goal }</> },
            )
        }
        None => match attempt.backup.as_ref().filter(|_| !attempt.entries.is_empty()) {
            Some(backup) => (
                within(
                    "b",
                    if backup.is_passed { "backup agreed" } else { "backup" },
                    backup.headline.html(),
                ),
                with_code(&backup.detail.spoken()),
            ),
            None => (html! { <>{ badge }{ told(&attempt.alert) }</> }, told(&attempt.position)),
        },
    };
    html! { <>{ within("h2", "", headline) }{ within("p", "", text) }</> }
}

fn buttons(
    actions: &Actions,
    page: &Page,
    attempt: &ExerciseView,
    ended: Option<&Verdict>,
) -> Html {
    let (count, hints) =
        (attempt.entries.len(), attempt.hints.len() + usize::from(!attempt.solution.is_empty()));
    let mut buttons = vec![big(words::RESTART_EXERCISE, count > 0, offer_going_back(actions, 0))];
    match ended {
        Some(verdict) if verdict.is_passed() => {
            buttons.extend([
                big(words::TO_TERMINAL, true, go_back(actions, count)),
                next_button(actions, page, "big strong"),
            ]);
        }
        Some(verdict) => {
            let kept = verdict.blames.first().map_or(count, |(at, _)| *at);
            let onclick =
                if kept < count { offer_going_back(actions, kept) } else { go_back(actions, kept) };
            buttons.push(html! {
                <button class="big strong" {onclick}>{ words::try_again(kept + 1) }</button>
            });
        }
        None => {
            let check = actions.clicking(|actions| story::practice(actions, ExerciseAct::Check));
            buttons.extend((hints > 0).then(|| {
                big(
                    words::HINT,
                    true,
                    actions.changing(move || PageEvent::Story(StoryEvent::Hint(Some(hints)))),
                )
            }));
            buttons.extend(
                (!attempt.goals.is_empty())
                    .then(|| button("big strong", words::CHECK_REPAIR, check)),
            );
        }
    }
    around("div", "go", buttons)
}

fn goals(attempt: &ExerciseView) -> Html {
    let goal = |(at, text): (usize, &String)| {
        let miss = attempt.verdict.as_ref().and_then(|verdict| verdict.misses.get(at));
        let mark = |class, label: Text, sign| {
            html! { <i {class} role="img" aria-label={label.spoken()}>{ sign }</i> }
        };
        let (mark, why) = match miss {
            None => (within("i", "", at + 1), None),
            Some(None) => (mark("met", words::GOAL_MET, "✓"), None),
            Some(Some(why)) => (
                mark("missed", words::GOAL_MISSED, "✗"),
                Some(within("small", "", with_code(&why.spoken()))),
            ),
        };
        html! {
            <li>
                { mark }
                <span>{ told(text) }{ why }</span>
            </li>
        }
    };
    html! {
        if !attempt.goals.is_empty() {
            <div class="goals">
                <h3 class="cap">
                    { words::GOALS.html() }
                    if attempt.verdict.is_none() {
                        <span>{ words::JUDGED_LATER.html() }</span>
                    }
                </h3>
                <ol>{ for attempt.goals.iter().enumerate().map(goal) }</ol>
            </div>
        }
    }
}

/// Draws the hint that was asked for. The solution follows the last one.
fn hint(page: &Page, attempt: &ExerciseView) -> Html {
    let Some(at) = page.story.hint else { return Html::default() };
    let (title, text) = match attempt.hints.get(at) {
        Some(hint) => (words::hint(at + 1, attempt.hints.len()), within("p", "", told(hint))),
        None => (words::A_SOLUTION.to_string(), within("pre", "", attempt.solution.join("\n"))),
    };
    html! { <div class="news hint" aria-live="polite">{ within("h3", "cap", title) }{ text }</div> }
}

fn debrief(actions: &Actions, attempt: &ExerciseView, verdict: &Verdict) -> Html {
    let part = |title: Text, rows: Vec<Html>| {
        html! {
            if !rows.is_empty() {
                <div>{ within("h3", "cap", title) }{ for rows }</div>
            }
        }
    };
    let lost = |(write, revision, place): &(String, i64, Phrase)| {
        around(
            "p",
            "lost-write",
            vec![
                within("code", "", write),
                within("span", "", words::lost_revision(*revision)),
                within("span", "", place.html()),
            ],
        )
    };
    let more = (verdict.more_lost > 0)
        .then(|| within("p", "lost-write", words::more(verdict.more_lost as u64)));
    let blame = |(at, why): &(usize, Phrase)| {
        let text = vec![
            within("code", "", &attempt.entries[*at].line),
            within("p", "", with_code(&why.spoken())),
        ];
        around(
            "div",
            "blame",
            vec![
                within("i", "", at + 1),
                around("div", "", text),
                button("", words::BACK_BEFORE, offer_going_back(actions, *at)),
            ],
        )
    };
    let advice = verdict.advice.iter().map(|text| within("p", "", told(text))).collect();
    let parts = [
        part(words::WHAT_WAS_LOST, verdict.lost.iter().map(lost).chain(more).collect()),
        part(words::WHICH_COMMAND, verdict.blames.iter().map(blame).collect()),
        part(
            if verdict.is_passed() { words::TO_REMEMBER } else { words::WOULD_HAVE_WORKED },
            advice,
        ),
        part(
            words::A_SOLUTION,
            verdict
                .is_passed()
                .then(|| within("pre", "", attempt.solution.join("\n")))
                .into_iter()
                .collect(),
        ),
    ];
    html! {
        <div class="debrief" tabindex="0" role="region" aria-label={words::DEBRIEF.spoken()}>
            { for parts }
        </div>
    }
}
