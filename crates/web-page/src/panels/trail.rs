//! The Write path drawer: the stages of the last request, each linked to the panel that shows it.

use std::rc::Rc;

use phrase::Text;
use sim_view::{RequestKind, Trail};
use yew::prelude::*;

use crate::actions::{Actions, use_actions, use_engine, walk};
use crate::model::page::PageEvent;
use crate::model::trail::{Passed, StepStatus};
use crate::model::walk::{Walk, Way};
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText};

use super::glyph::Icon;
use super::text::{around, with_code, within};
use super::walk::caption;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The trace of the console's last request.
    pub(crate) trail: Option<Rc<Trail>>,
    /// The request's stages.
    pub(crate) way: Rc<Way>,
    /// How the user steps through them.
    pub(crate) walk: Walk,
}

/// The steps, and below them what happens at the step that the user has gone to.
#[component]
pub(crate) fn WritePath(props: &Props) -> Html {
    let (actions, engine, way) = (use_actions(), use_engine(), &props.way);
    let Some(trail) = &props.trail else {
        let head = within("div", "panel-head", within("h2", "", words::trail(RequestKind::Write)));
        return around(
            "div",
            "trail",
            vec![head, within("p", "quiet", with_code(engine.trail_empty.spoken()))],
        );
    };
    let go = |place| actions.clicking(move |actions| walk::go(actions, place, false));
    let step = |(place, passed)| step(&actions, engine, passed, way.at == Some(place), go(place));
    html! {
        <div class="trail">
            <div class="panel-head">
                <h2>{ words::trail(trail.kind).html() }</h2>
                <code class="what" title={trail.command.clone()}>{ &trail.command }</code>
                { controls(&actions, way, props.walk.is_playing) }
            </div>
            <ol class="steps">{ for way.stages.iter().enumerate().map(step) }</ol>
            { caption(engine, trail.kind, way, &props.walk) }
        </div>
    }
}

/// Draws the buttons that step through the stages.
fn controls(actions: &Actions, way: &Way, is_playing: bool) -> Html {
    let to = |word: Text, label: Option<Text>, place: Option<usize>, plays: bool| {
        let go =
            place.map(|place| actions.clicking(move |actions| walk::go(actions, place, plays)));
        html! { <button disabled={go.is_none()} aria-label={label.map(Text::spoken)} title={label.or(plays.then_some(words::WALK_TITLE)).map(Text::spoken)} onclick={go}>{ word.html() }</button> }
    };
    let from = way.at.filter(|_| is_playing || way.on.is_some()).unwrap_or(0);
    html! {
        <span class="walk">
            if way.at.is_some() {
                { to(words::STEP_BACK, Some(words::STAGE_BEFORE), way.back, false) }
                { to(words::STEP_ON, Some(words::STAGE_AFTER), way.on, false) }
            }
            { to(if is_playing { words::STOP } else { words::WALK }, None, Some(from), !is_playing) }
        </span>
    }
}

fn step(
    actions: &Actions,
    engine: &EngineText,
    passed: &Passed,
    is_at: bool,
    go: Callback<MouseEvent>,
) -> Html {
    let Passed { stage, standing, is_later, .. } = *passed;
    html! {
        <li key={format!("{} {}", engine.stage(stage), passed.batch)} data-standing={words::standing(standing)} data-later={is_later.to_string()}>
            <button disabled={standing == StepStatus::Ahead} aria-current={is_at.then_some("step")} onclick={go}>
                <span class="pip" aria-hidden="true" />
                <span class="name">{ engine.stage(stage).html() }</span>
                <span class="fact">{ words::stage_fact(engine, passed) }</span>
                <span class="after">{ words::stage_after(passed) }</span>
            </button>
            { crash(actions, passed) }
        </li>
    }
}

/// Offers a crash after each compaction stage that changes the disk.
fn crash(actions: &Actions, passed: &Passed) -> Html {
    let after = words::crash_after(passed.stage)
        .filter(|_| passed.compacts.is_some() && passed.is_passed());
    let Some(((after, event), node)) = after.zip(passed.event).zip(passed.node) else {
        return html! {};
    };
    let actions = actions.clone();
    let click = Callback::from(move |_| {
        actions.dispatch(PageEvent::Select(node));
        actions.crash_at(event, node);
    });
    html! { <button class="crash" title={after.spoken()} aria-label={after.spoken()} onclick={click}>{ Icon::Power.draw() }</button> }
}
