//! Lists the invariants: which hold, where they were violated, and which were not exercised.

use sim_view::invariant::{Invariant, InvariantGroup, InvariantInfo, State, Violation};
use sim_view::search::Failure;
use sim_view::{ExpectationView, InvariantView};
use yew::prelude::*;

use crate::actions::{Actions, scenarios};
use crate::model::card::Card;
use crate::model::invariants::{Tally, firsts};
use crate::model::page::{Page, PageEvent};
use crate::model::view_model::ViewModel;
use crate::panels::notice::{Notice, Tone};
use crate::panels::position::place;
use crate::panels::search;
use crate::panels::text::{ToHtml as _, around, button, slotted, with_code, within};
use crate::words::{self, EngineText};
use web_protocol::quantity::time;

/// Invariants that the drawer lists while none is violated.
const LISTED: usize = 3;

/// Draws the drawer: the violations with their searches, or else the first few invariants.
pub(crate) fn drawer(actions: &Actions, page: &Page, scene: &ViewModel) -> Html {
    let (engine, violated) = (EngineText::of(page.engine), Tally::of(&scene.promises).broken);
    let mut head =
        vec![within("h2", if violated > 0 { "broken" } else { "" }, words::violated(violated))];
    if !scene.bugs.is_empty() {
        head.push(button("", words::MENDED, actions.clicking(scenarios::run_without_bugs)));
    }
    head.push(button("", words::SHOW_ALL, actions.changing(|| PageEvent::Open(Card::Promises))));
    let mut body =
        vec![page.search.as_ref().map_or_default(|search| search::said(actions, search))];
    let unmet = scene
        .expectations
        .iter()
        .filter(|one| one.ok == Some(false))
        .map(|one| expectation(actions, one));
    body.push(within("section", "expectations", around("ul", "", unmet.collect())));
    if violated > 0 {
        body.push(violations(actions, engine, scene));
    } else {
        let first = scene.promises.iter().take(LISTED).filter_map(|one| row(None, one));
        body.extend([
            within("section", "", around("ul", "", first.collect())),
            within("p", "quiet", words::PAUSES_AT_VIOLATION),
        ]);
    }
    around(
        "div",
        "invariants",
        vec![
            around("div", "panel-head", head),
            html! { <div class="promise-list" tabindex="0">{ for body }</div> },
        ],
    )
}

/// Draws the violation that a story's sentence names, or else the first, in one line with its searches.
pub(crate) fn first_violation(actions: &Actions, page: &Page, scene: &ViewModel) -> Option<Html> {
    let sentence = page.narration().map_or("", |story| &story.text);
    let named =
        scene.violations.iter().find(|one| sentence.contains(&format!("({})", one.invariant.id())));
    let first = named.or(scene.violations.first())?;
    let search = page.search.as_ref().map(|search| search::said(actions, search));
    let choices = search::choices(actions, &Failure::Broken(first.invariant));
    let text = html! { <b>{ words::violation(first.invariant.info()) }</b> };
    Some(html! {
        <div class="violation">
            <Notice tone={Tone::Broken} {text}>{ choices }</Notice>
            { search }
        </div>
    })
}

fn violations(actions: &Actions, engine: &EngineText, scene: &ViewModel) -> Html {
    around(
        "ul",
        "violations",
        firsts(&scene.violations)
            .map(|(one, times)| violation(actions, engine, one, times))
            .collect(),
    )
}

/// Draws the violations, the scenario's expectations, and all invariants by group.
pub(crate) fn list(actions: &Actions, engine: &EngineText, scene: &ViewModel) -> Html {
    let ViewModel { promises, expectations, .. } = scene;
    html! {
        <div class="promise-list" tabindex="0">
            <p>{ words::PROMISES_TEXT.html() }</p>
            { violations(actions, engine, scene) }
            if !expectations.is_empty() {
                <section class="expectations">
                    <h3>{ words::EXPECTATIONS.html() }</h3>
                    <ul>{ for expectations.iter().map(|one| expectation(actions, one)) }</ul>
                </section>
            }
            { for words::PROMISE_GROUPS.iter().filter_map(|(group, title)| {
                let rows: Vec<Html> = promises.iter().filter_map(|one| row(Some(*group), one)).collect();
                (!rows.is_empty()).then(|| html! { <section><h3>{ title.html() }</h3><ul>{ for rows }</ul></section> })
            }) }
        </div>
    }
}

#[expect(clippy::similar_names, reason = "the macro's own bindings")]
fn row(group: Option<InvariantGroup>, promise: &InvariantView) -> Option<Html> {
    let info: &InvariantInfo = Invariant::find(&promise.id)?.info();
    if group.is_some_and(|group| group != info.group) {
        return None;
    }
    let (kind, mark, note) = match &promise.state {
        State::Holds { looked } => ("agreed", "✓", words::looked(*looked)),
        State::Violated { times } => ("broken", "✗", words::broken_times(*times)),
        State::Unknown { why } => ("undecided", "?", why.to_string()),
    };
    Some(html! {
        <li key={info.id} data-kind={kind} title={info.name}>
            <b class={kind}>{ mark }</b>
            <span class="id">{ words::invariant(info) }</span>
            <span>
                { with_code(info.says.spoken()) }
                { " " }
                <span class="quiet">{ with_code(&note) }</span>
            </span>
        </li>
    })
}

fn expectation(actions: &Actions, expectation: &ExpectationView) -> Html {
    let (kind, mark) = match expectation.ok {
        Some(true) => ("agreed", "✓"),
        Some(false) => ("broken", "✗"),
        None => ("undecided", "?"),
    };
    let fate = Failure::Unmet(expectation.text.clone());
    html! {
        <li data-kind={kind}>
            <b class={kind}>{ mark }</b>
            <span>
                { &expectation.text }
                { " " }
                <span class="quiet">{ expectation.detail.to_string() }</span>
            </span>
            if expectation.ok == Some(false) {
                <span class="choices">{ search::choices(actions, &fate) }</span>
            }
        </li>
    }
}

fn violation(actions: &Actions, engine: &EngineText, violation: &Violation, times: u64) -> Html {
    let info = violation.invariant.info();
    let event = violation.event;
    let look = {
        let actions = actions.clone();
        Callback::from(move |_| {
            actions.dispatch(PageEvent::Close);
            actions.go_to(event.saturating_sub(1));
        })
    };
    let when = format!(
        "{} · {} · {}",
        time(violation.virtual_ns),
        words::event(event),
        words::list(&violation.nodes)
    );
    let records = violation.records.iter().map(|record| {
        let at = place(actions, record.node, &record.file, record.offset);
        html! { <p class="tag">{ slotted(&words::wrote(record.node, record.length), at) }</p> }
    });
    html! {
        <li>
            <p>
                <b class="broken">{ format!("✗ {}", words::invariant(info)) }</b>
                { " " }
                { with_code(info.says.spoken()) }
                { " " }
                if times > 1 {
                    <span class="quiet">{ words::broken_first(times) }</span>
                }
            </p>
            <p class="fatal">{ violation.detail.html() }</p>
            <p class="tag">{ when }</p>
            if let Some(involved) = words::evidence(engine, violation) {
                <p class="tag">{ involved }</p>
            }
            { for records }
            <div
                class="choices"
            >
                <button onclick={look}>{ words::LOOK_BEFORE.html() }</button>
                { search::choices(actions, &Failure::Broken(violation.invariant)) }
            </div>
        </li>
    }
}
