//! The challenge layout: the moves so far, the task, the cluster with the selected server's moves, and the goals.

use phrase::{Phrase, Text};
use sim_view::{ChallengeView, MOVES_MAX, MoveView, Node};
use yew::prelude::*;

use crate::actions::{Actions, browser, navigation, story, use_actions};
use crate::model::cluster::motion::SharedMotion;
use crate::model::page::{Page, PageEvent};
use crate::model::story::StoryEvent;
use crate::model::view_model::ViewModel;
use crate::panels::cluster_view::{ClusterDiagram, Purpose};
use crate::panels::focus::use_kept_focus;
use crate::panels::logs::{self, Logs};
use crate::panels::notices::notices;
use crate::panels::sentence::{self, sentence};
use crate::panels::server::sessions;
use crate::panels::text::{ToHtml as _, around, button};
use crate::words;

pub(super) fn challenge(
    actions: &Actions,
    page: &Page,
    (scene, attempt): (&ViewModel, &ChallengeView),
    motion: &SharedMotion,
) -> Html {
    let told = |text: &str| sentence(page, scene, &words::story(text), false);
    let is_over = attempt.is_solved() || attempt.is_fixed;
    let selected = page.looked_at().map(|view| view.node);
    html! {
        <>
            { notices(actions, page) }
            { track(actions, attempt) }
            <section class="say">
                <div aria-live="polite" onpointerover={|event| sentence::point(&event)}>
                    { task(attempt, &told) }
                </div>
                { buttons(actions, attempt, is_over) }
            </section>
            <section class="worlds play" data-arrived={(!scene.playback.playing).to_string()}>
                <div class="board">
                    <ClusterDiagram
                        scene={scene.clone()}
                        motion={motion.clone()}
                        selected={selected.filter(|_| !is_over)}
                        purpose={Purpose::Challenge}
                    />
                    <Dock
                        title={words::story_title(&attempt.title)}
                        server={selected}
                        rule={rule(attempt)}
                        moves={attempt.moves.len()}
                        choices={choices(attempt, selected)}
                        ending={is_over.then(|| ending(actions, page, attempt))}
                    />
                </div>
                <div class="score" tabindex="0" role="region" aria-label={words::GOALS.spoken()}>
                    { goals(attempt, &told) }
                    { note(actions, page, scene, attempt) }
                    if let Some(props) = logs::Props::of(page) {
                        <Logs ..props />
                    }
                    if let Some(view) = &attempt.sessions {
                        <div class="held">
                            <h3 class="cap">
                                { words::SESSIONS_NOW.html() }
                                <span>{ words::since_start(attempt.elapsed_ns) }</span>
                            </h3>
                            { sessions::draw(view, true, None) }
                        </div>
                    }
                </div>
            </section>
        </>
    }
}

/// Returns the moves of a server and of the whole cluster. A kind of move that only other servers have is disabled.
fn choices(attempt: &ChallengeView, server: Option<Node>) -> Vec<(MoveView, bool)> {
    let is_own = |one: &MoveView| one.server.is_none() || one.server == server;
    let mut shown: Vec<(MoveView, bool)> = Vec::new();
    for (one, is_possible) in &attempt.choices {
        let mut offered = attempt.choices.iter().filter(|(other, _)| is_own(other)).chain(&shown);
        if is_own(one) {
            shown.push((one.clone(), *is_possible));
        } else if !offered.any(|(other, _)| other.label == one.label) {
            let servers = attempt.choices.iter().filter(|(other, _)| other.label == one.label);
            let servers: Vec<Node> = servers.filter_map(|(other, _)| other.server).collect();
            shown.push((MoveView { help: words::only_on(&servers), ..one.clone() }, false));
        }
    }
    shown
}

/// Draws a dot for each move, and empty ones up to the best solution. A click goes back to that point.
fn track(actions: &Actions, attempt: &ChallengeView) -> Html {
    let count = attempt.moves.len();
    let point = |kept: usize| {
        let name =
            kept.checked_sub(1).and_then(|at| attempt.moves.get(at)).map(|one| one.name.html());
        let onclick = actions.clicking(move |actions| story::play(actions, kept, None, false));
        point(if kept <= count { "been" } else { "" }, (kept, count), name, onclick)
    };
    html! {
        <div class="track">
            <ol class="way" aria-label={words::MOVES.spoken()}>
                { for (0..=count.max(attempt.best.unwrap_or(0))).map(point) }
            </ol>
            <p>
                <b>{ words::move_count(count) }</b>
                if let Some(best) = attempt.best {
                    { " · " }
                    { words::best(best) }
                }
            </p>
        </div>
    }
}

/// Draws the point after `kept` of `count` moves.
pub(super) fn point(
    class: &'static str,
    (kept, count): (usize, usize),
    name: Option<Html>,
    onclick: Callback<MouseEvent>,
) -> Html {
    html! {
        <li {class}>
            <button
                disabled={kept > count}
                aria-current={(kept == count).then_some("step")}
                title={words::BACK_TO_MOVE.spoken()}
                {onclick}
            >
                <i>{ if kept == 0 { "▶".to_owned() } else { kept.to_string() } }</i>
            </button>
            <span>{ if kept == 0 { Some(words::FIRST_POSITION.html()) } else { name } }</span>
        </li>
    }
}

pub(super) fn big(word: Text, is_possible: bool, onclick: Callback<MouseEvent>) -> Html {
    // A disabled button would lose the focus.
    html! {
        <button
            class="big"
            aria-disabled={(!is_possible).to_string()}
            onclick={is_possible.then_some(onclick)}
        >
            { word.html() }
        </button>
    }
}

/// Draws the button that opens the next challenge or exercise of the course.
pub(super) fn next_button(actions: &Actions, page: &Page, class: &'static str) -> Html {
    let next =
        actions.clicking(|actions| navigation::open(actions, story::sequel(&actions.page())));
    html! {
        if page.listed().is_some() && !page.is_embedded {
            { button(class, words::NEXT, next) }
        }
    }
}

fn task(attempt: &ChallengeView, told: &dyn Fn(&str) -> Html) -> Html {
    let count = attempt.moves.len();
    let (headline, text) = if attempt.is_fixed {
        (words::without_the_bug(attempt.is_solved()).html(), &attempt.debrief)
    } else if attempt.is_solved() {
        let compared = attempt.best.map(|best| words::compared_with_best(count, best));
        (
            html! {
                <>
                    <b class="agreed">{ words::solved_in(count) }</b>
                    { " " }
                    { compared }
                </>
            },
            &attempt.debrief,
        )
    } else {
        (told(&attempt.task), &attempt.position)
    };
    html! {
        <>
            <h2>{ headline }</h2>
            <p>{ told(text) }</p>
        </>
    }
}

fn buttons(actions: &Actions, attempt: &ChallengeView, is_over: bool) -> Html {
    let (count, hints) = (attempt.moves.len(), attempt.hints.len());
    let back_to = |kept| actions.clicking(move |actions| story::play(actions, kept, None, false));
    let buttons = vec![
        big(words::UNDO, count > 0, back_to(count.saturating_sub(1))),
        big(words::START_OVER, count > 0, back_to(0)),
        big(
            words::HINT,
            hints > 0 && !is_over,
            actions.changing(move || PageEvent::Story(StoryEvent::Hint(Some(hints)))),
        ),
    ];
    around("div", "go", buttons)
}

fn rule(attempt: &ChallengeView) -> Text {
    let has = |verb: &str| attempt.choices.iter().any(|(one, _)| one.line.starts_with(verb));
    words::rule(has("campaign"), has("wait"))
}

/// Draws the buttons that replace the moves once the challenge is solved.
fn ending(actions: &Actions, page: &Page, attempt: &ChallengeView) -> Html {
    let (count, is_fixed) = (attempt.moves.len(), attempt.is_fixed);
    let switch = actions.clicking(move |actions| story::play(actions, count, None, !is_fixed));
    html! {
        <>
            if attempt.has_bug {
                { button("", if is_fixed { words::BACK_TO_BUG } else { words::TRY_FIXED }, switch) }
            }
            { button("", words::COPY_SOLUTION, actions.clicking(Actions::share)) }
            { next_button(actions, page, "strong") }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct DockProps {
    title: String,
    server: Option<Node>,
    /// The moves of that server and of the whole cluster, each with whether it is possible.
    choices: Vec<(MoveView, bool)>,
    /// The number of moves so far.
    moves: usize,
    rule: Text,
    ending: Option<Html>,
}

/// Draws the moves, and explains the one under the pointer or with the focus.
#[component]
fn Dock(props: &DockProps) -> Html {
    let (actions, pointed) = (use_actions(), use_state_eq(|| None::<String>));
    browser::use_title(props.title.clone());
    let dock = use_node_ref();
    use_kept_focus(&dock, Some("button:last-child"));
    let (kept, is_full) = (props.moves, props.moves >= MOVES_MAX);
    let choice = |(one, is_possible): &(MoveView, bool)| {
        let (line, is_possible) = (one.line.clone(), *is_possible && !is_full);
        let point = |line: Option<String>| {
            let pointed = pointed.setter();
            Callback::from(move |()| pointed.set(line.clone()))
        };
        let (enter, leave) = (point(Some(line.clone())), point(None));
        let play = actions.clicking(move |actions| story::play(actions, kept, Some(&line), false));
        html! {
            <button
                data-move={one.line.clone()}
                aria-disabled={(!is_possible).to_string()}
                onclick={is_possible.then_some(play)}
                onmouseenter={enter.reform(drop)}
                onfocus={enter.reform(drop)}
                onmouseleave={leave.reform(drop)}
                onblur={leave.reform(drop)}
            >
                { one.label.html() }
            </button>
        }
    };
    let help = props.choices.iter().find(|(one, _)| Some(&one.line) == pointed.as_ref());
    let help = match help {
        _ if is_full => Phrase::from(words::LAST_MOVE),
        Some((one, _)) => one.help.clone(),
        None => props.rule.into(),
    };
    html! {
        <div class="dock" ref={dock} tabindex="-1">
            if let Some(ending) = props.ending.clone() {
                <div>{ ending }</div>
            } else {
                <div role="group" aria-label={words::MOVES.spoken()}>
                    <b>{ props.server.map(|node| node.to_string()) }</b>
                    { for props.choices.iter().map(choice) }
                </div>
                <p>{ crate::panels::text::with_code(&help.spoken()) }</p>
            }
        </div>
    }
}

fn goals(attempt: &ChallengeView, told: &dyn Fn(&str) -> Html) -> Html {
    let goal = |(at, text): (usize, &String)| {
        let mark = html! {
            if at < attempt.met {
                <i class="met" role="img" aria-label={words::GOAL_MET.spoken()}>{ "✓" }</i>
            } else if at == attempt.met && attempt.is_fixed {
                <i class="missed">{ "✗" }</i>
            } else {
                <i>{ at + 1 }</i>
            }
        };
        html! {
            <li>
                { mark }
                <span>{ told(text) }</span>
            </li>
        }
    };
    html! {
        <div class="goals">
            <h3 class="cap">
                { words::GOALS.html() }
                if attempt.goals.len() > 1 {
                    <span>{ words::IN_THIS_ORDER.html() }</span>
                }
            </h3>
            <ol>{ for attempt.goals.iter().enumerate().map(goal) }</ol>
        </div>
    }
}

/// Draws the hint, or else what the last move did. In a dead end, it offers to go back to before the move that led there.
fn note(actions: &Actions, page: &Page, scene: &ViewModel, attempt: &ChallengeView) -> Html {
    let hint = page.story.hint.and_then(|at| Some((at, attempt.hints.get(at)?)));
    let dead_end = attempt.dead_end.as_ref().filter(|_| !attempt.is_fixed);
    let (class, title, text) = if let Some((at, hint)) = hint {
        ("hint", words::hint(at + 1, attempt.hints.len()), words::story(hint))
    } else {
        let class = if attempt.is_solved() {
            "won"
        } else if dead_end.is_some() {
            "lost"
        } else {
            ""
        };
        (class, words::after_move(attempt.moves.len()), attempt.news.spoken())
    };
    let way_back = dead_end.map(|&(number, ref why)| {
        let onclick =
            actions.clicking(move |actions| story::play(actions, number - 1, None, false));
        html! {
            <p class="dead-end">
                <b class="broken">{ words::DEAD_END.html() }</b>
                { " " }
                { sentence(page, scene, &words::story(why), false) }
                { " " }
                <button {onclick}>{ words::undo_move(number) }</button>
            </p>
        }
    });
    html! {
        <div class={classes!("news", class)} aria-live="polite">
            <h3 class="cap">{ title }</h3>
            <p>{ sentence(page, scene, &text, false) }</p>
            { way_back }
        </div>
    }
}
