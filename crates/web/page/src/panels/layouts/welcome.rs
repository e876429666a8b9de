//! Welcome: a live cluster with one automatic write, buttons that crash and restart servers, and the entry points.

use gloo_timers::callback::Timeout;
use phrase::Text;
use sim_view::{Ending, Node};
use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, use_actions};
use crate::model::address::Address;
use crate::model::cluster::motion::SharedMotion;
use crate::model::page::Page;
use crate::model::scenarios::featured;
use crate::model::situation::Situation;
use crate::model::view_model::ViewModel;
use crate::panels::cluster_view::{ClusterDiagram, Purpose};
use crate::panels::glyph::drawn;
use crate::panels::menu::action_button;
use crate::panels::notices::notices;
use crate::panels::play::stages::sentence;
use crate::panels::storage::{self, Storage};
use crate::panels::text::{ToHtml as _, link};
use crate::words;
use web_protocol::Request;

/// Time to look at the idle cluster before the automatic write.
const WRITE_AFTER_MS: u32 = 1_200;

/// The drawings of the entry points.
const RECORDS: &str = r#"<path d="M8 18h44v22H8zM8 50h44v22H8z"/>
    <path class="new" d="M55 18h28v22H55zM55 50h28v22H55z"/>
    <path class="line" stroke-dasharray="5 4" d="M87 19h24v20H87z"/>"#;
const TREE: &str = r#"<path class="line" d="M24 18v27h24m0 0v27h24M24 45v0"/><circle cx="24" cy="18" r="7"/>
    <circle cx="48" cy="45" r="7"/><circle cx="72" cy="72" r="7"/><path class="new" d="M84 62h28v20H84z"/>"#;
const SAWTOOTH: &str = r#"<path d="M8 78l34-34v26l34-34v30l34-34v46z"/>
    <path class="line" stroke-dasharray="5 4" d="M42 44L76 10"/><circle class="new" cx="42" cy="70" r="6"/>
    <circle class="new" cx="76" cy="66" r="6"/>"#;
const STEPS: &str = r#"<circle cx="20" cy="20" r="8"/><circle class="new" cx="20" cy="45" r="8"/>
    <circle cx="20" cy="70" r="8"/><path d="M36 16h56v8H36zM36 66h48v8H36z"/><path class="new" d="M36 41h72v8H36z"/>"#;

pub(super) fn welcome(actions: &Actions, page: &Page, motion: &SharedMotion) -> Html {
    let scene = page.scene.as_ref();
    let lab =
        scene.map_or_else(|| super::starting(page), |scene| lab(actions, page, scene, motion));
    html! {
        <>
            { notices(actions, page) }
            <section class="lab">
                <header>
                    <h1>{ words::HEADLINE.html() }</h1>
                    <p>{ words::INTRODUCTION.html() }</p>
                </header>
                { lab }
            </section>
            <aside class="side">{ scene.map(|_| side(page)) }</aside>
            { doors() }
        </>
    }
}

fn write(actions: &Actions) {
    let line = words::GREETINGS[actions.page().console.exchanges.len() % words::GREETINGS.len()]
        .to_owned();
    actions.ask(Request::Console { at: None, line, drive: false });
}

fn lab(actions: &Actions, page: &Page, scene: &ViewModel, motion: &SharedMotion) -> Html {
    let (is_playing, stopped) = (scene.playback.playing, &scene.action.remedies);
    let is_untouched = stopped.is_empty() && scene.nodes.iter().all(|node| node.boots == 1);
    let fault = |class, label: String, verb: &'static str, node: Option<Node>| {
        let onclick = node.map(|node| actions.playing_on(verb, node));
        html! {
            <button {class} aria-disabled={onclick.is_none().then_some("true")} {onclick}>
                { label }
            </button>
        }
    };
    let (down, has_quorum) =
        (stopped.first().map(|(node, _)| *node), 2 * stopped.len() < scene.nodes.len());
    let crash = if down.is_some() { words::CRASH_ANOTHER } else { words::CRASH_LEADER };
    let pause = if is_playing { words::PAUSE } else { words::PLAY };
    html! {
        <>
            <FirstWrite
                is_due={is_playing && is_untouched && scene.trail.is_none() && scene.leader.is_some()}
            />
            <ClusterDiagram
                scene={scene.clone()}
                motion={motion.clone()}
                purpose={Purpose::Welcome { has_labels: is_untouched && scene.leader.is_some() }}
            />
            <footer>
                <p class="phase" aria-live="polite">{ caption(scene, is_untouched) }</p>
                if let Some(node) = down {
                    { fault("big strong restart", words::restart(node), "restart", Some(node)) }
                }
                if has_quorum {
                    { fault("big strong crash", crash.to_string(), "crash", scene.leader) }
                }
                <button
                    class="big"
                    disabled={scene.leader.is_none() && has_quorum}
                    onclick={actions.clicking(write)}
                >
                    { words::WRITE_KEY.spoken() }
                </button>
                { action_button(actions, Possible::on(page), Action::Play, "big plain pause", pause) }
            </footer>
        </>
    }
}

#[derive(Properties, PartialEq)]
struct FirstWriteProps {
    is_due: bool,
}

#[component]
fn FirstWrite(props: &FirstWriteProps) -> Html {
    let writer = use_actions();
    use_effect_with(props.is_due, move |should| {
        let timer = should.then(|| Timeout::new(WRITE_AFTER_MS, move || write(&writer)));
        move || drop(timer)
    });
    Html::default()
}

/// Says what the last action does, and afterwards what to try next. `is_untouched` means that no server has crashed.
fn caption(scene: &ViewModel, is_untouched: bool) -> Html {
    let action = &scene.action;
    let is_written =
        scene.trail.as_ref().is_some_and(|trail| trail.ending() == Some(Ending::Acknowledged));
    match (&action.stage, scene.leader) {
        _ if action.is_over && is_untouched && is_written => words::AFTER_WRITE.into(),
        (Some((_, stage)), Some(_)) if action.is_over && !action.is_crash => {
            html! { <>{ sentence(stage) }{ " " }{ words::AFTER_RESTART }</> }
        }
        (_, Some(leader)) if action.is_over && action.is_crash && is_written => {
            words::survived(leader).into()
        }
        (Some((_, stage)), _) => sentence(stage),
        (None, Some(leader)) => words::heartbeats(leader).into(),
        (None, None) if action.remedies.is_empty() => words::FIRST_ELECTION.into(),
        (None, None) => words::play::situation(Situation::of(scene)).into(),
    }
}

fn side(page: &Page) -> Html {
    let server = page.in_panel().map(|server| server.node);
    html! {
        <section class="keeps">
            <header>
                <h2>{ server.map(words::inside_of) }</h2>
            </header>
            if let Some(props) = storage::Props::of(page) {
                <Storage ..props />
            }
        </section>
    }
}

fn doors() -> Html {
    let (_, paths) = featured().next().unwrap_or_default();
    let figure = |inside: &str| {
        drawn(format!(
            "<svg class=\"sketch\" viewBox=\"0 0 120 90\" aria-hidden=\"true\">{inside}</svg>"
        ))
    };
    let run = |link: Text| Address::Link(link.spoken().to_owned());
    let door = |address: Address, figure: Html, [kind, title, text]: [Text; 3]| {
        let inside = html! {
            <>
                <figure>{ figure }</figure>
                <div>
                    <span class="cap">{ kind.html() }</span>
                    <b>{ title.html() }</b>
                    <p>{ text.html() }</p>
                </div>
            </>
        };
        link("door", &address, inside)
    };
    html! {
        <nav class="doors">
            { door(Address::Workbench, figure(RECORDS), words::TO_SERVER) }
            { door(Address::story(words::FIRST_LESSON), super::gallery::picture(paths), words::TO_STORY) }
            { door(Address::story(words::SIZE_LESSONS[0].0), figure(SAWTOOTH), words::TO_GROWTH) }
            { door(run(words::ENSEMBLE_RUN), figure(TREE), words::TO_ENSEMBLE) }
            { door(run(words::EXAMPLE_RUN), figure(STEPS), words::TO_EXAMPLE) }
        </nav>
    }
}
