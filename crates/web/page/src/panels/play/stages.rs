//! The stages of the open step: their names, one sentence, the upstream call, and the moves between them.

use std::rc::Rc;

use phrase::Phrase;
use sim_view::{
    ActionView, Call, CrashOptions, Label, MessageCard, Node, Offer, Remedy, StageView,
};
use web_protocol::{Command, Move};
use yew::prelude::*;

use super::servers::stopped;
use super::steps::{MoveProps, Moves};
use crate::actions::language::use_language;
use crate::actions::{Actions, browser, crash_test, use_actions, use_engine};
use crate::model::page::Page;
use crate::model::situation::Situation;
use crate::panels::focus::use_kept_focus;
use crate::panels::source::use_declarations;
use crate::panels::text::ToHtml as _;
use crate::panels::tile::halves;
use crate::words::{self, play};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    action: Rc<ActionView>,
    situation: Situation,
    has_steps: bool,
    moves: Option<MoveProps>,
    stopped: Option<(Node, Remedy)>,
}

impl Props {
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let scene = page.scene.as_ref()?;
        let has_steps = page.has_steps();
        Some(Props {
            action: scene.action.clone(),
            situation: Situation::of(scene).with_task(page.story.trial.is_some() || has_steps),
            has_steps,
            moves: MoveProps::of(page),
            stopped: stopped(page),
        })
    }
}

#[component]
pub(crate) fn Stages(Props { action, situation, has_steps, moves, stopped }: &Props) -> Html {
    let (actions, next) = (use_actions(), use_node_ref());
    use_kept_focus(&next, None);
    // On a small phone, an action on the disk would play below the screen.
    use_effect_with((action.can_test && !action.is_replayed).then_some(action.number), |number| {
        if number.is_some() {
            browser::reveal(".steps-folded .inside.tight .logfile > .heading");
        }
    });
    let (at, stage) = action.stage.as_ref().map(|(at, stage)| (*at, stage)).unzip();
    let is_at_stage = action.told() == stage;
    let name = |(own, name): (usize, &Phrase)| {
        html! {
            <li>
                <button
                    class={classes!((Some(own + usize::from(is_at_stage)) <= at).then_some("done"))}
                    aria-current={(Some(own) == at && is_at_stage).then_some("step")}
                    title={play::GO_TO_STAGE.spoken()}
                    onclick={actions.sending(Command::Go(Move::Stage(own)))}
                >
                    { name.html() }
                </button>
            </li>
        }
    };
    let is_about_stage =
        action.refusal.is_none() && action.offer.is_none() && action.past_read.is_none();
    let call = stage.and_then(|stage| stage.call.clone()).filter(|_| is_about_stage);
    let said = match &**action {
        ActionView { refusal: Some(why), .. } => {
            html! { <span class="broken">{ why.html() }</span> }
        }
        ActionView { offer: Some(offer), .. } => offer.sentence.html(),
        ActionView { past_read: Some((span_ns, result)), .. } => {
            play::past_read(span_ns, result).into()
        }
        _ if let Some(stage) = action.told() => sentence(stage),
        ActionView { undone: Some((line, _)), .. } => play::undone(line).into(),
        _ if *situation == Situation::NotStarted && *has_steps => words::steps::BEFORE_FIRST.html(),
        ActionView { .. } => play::situation(*situation).into(),
    };
    let bar = html! {
        <section
            class="play-stages"
            aria-label={play::STAGES.spoken()}
            data-action={action.number.to_string()}
            data-over={action.is_over.to_string()}
        >
            <ol>
                { for action.names.iter().enumerate().map(name) }
                if action.names.is_empty() && !has_steps {
                    <Ahead />
                }
            </ol>
            <p class="sentence" aria-live="polite">{ said }</p>
            if let Some(offer) = action.offer.clone() {
                <p class="call hint offer">{ offer_buttons(&actions, offer) }</p>
            } else if let Some(arrival) = action.arrival.as_ref().filter(|_| is_about_stage) {
                { message_line(&arrival.card) }
            } else if let Some((node, Remedy::Repair)) = stopped.filter(|_| call.is_none() || action.is_over) {
                <p class="call hint">{ play::remedies(node) }</p>
            } else {
                <CallLine {call} />
            }
            if !action.dropped.is_empty() {
                <p class="dropped" role="status">{ play::dropped(&action.dropped) }</p>
            }
            <div class="next" ref={next} tabindex="-1">
                if action.can_test {
                    <button
                        class="test"
                        title={words::crash_test::TEST_TITLE.spoken()}
                        onclick={actions.clicking(|actions| crash_test::open(actions, CrashOptions::default()))}
                    >
                        { words::crash_test::TEST.html() }
                    </button>
                }
            </div>
        </section>
    };
    html! {
        <>
            { bar }
            if let Some(props) = moves.clone() {
                <Moves ..props />
            }
        </>
    }
}

/// Says what a message asks, and gives its upstream name.
fn message_line(card: &MessageCard) -> Html {
    html! {
        <p class="call hint message">
            <b>{ format!("{} → {}", words::party(card.hop.from), words::party(card.hop.to)) }</b>
            <q>{ card.headline.html() }</q>
            if !card.fields.is_empty() {
                <span>{ card.fields.html() }</span>
            }
            <code>
                { &card.kind }
            </code>
        </p>
    }
}

fn offer_buttons(actions: &Actions, offer: Offer) -> Html {
    let label = offer.button.html();
    html! {
        <>
            <button
                class="strong"
                onclick={actions.clicking(move |actions| actions.accept(offer.clone()))}
            >
                { label }
            </button>
            <button onclick={actions.sending(Command::DeclineOffer)}>
                { words::CANCEL.html() }
            </button>
        </>
    }
}

/// Draws the stages that a write would have.
#[component]
fn Ahead() -> Html {
    let names = play::write_stages(use_engine().facts.consensus);
    names
        .iter()
        .map(|name| {
            html! {
                <li aria-hidden="true">
                    <span>{ name.html() }</span>
                </li>
            }
        })
        .collect()
}

/// Draws a stage's sentence. The write in it is shortened as on its tile.
pub(crate) fn sentence(stage: &StageView) -> Html {
    emphasized(&stage.sentence, stage.label.as_ref())
}

/// Draws a sentence that may name a write.
pub(super) fn emphasized(sentence: &Phrase, write: Option<&Label>) -> Html {
    let text = sentence.spoken();
    let split = write.and_then(|label| Some((label, text.split_once(&label.to_string())?)));
    match split {
        Some((label, (before, after))) => {
            html! {
                <>
                    { before }
                    <b>
                        <bdi>{ halves(label).concat() }</bdi>
                    </b>
                    { after }
                </>
            }
        }
        None => text.as_str().into(),
    }
}

#[derive(Properties, PartialEq)]
struct CallProps {
    call: Option<Call>,
}

#[component]
fn CallLine(props: &CallProps) -> Html {
    use_language();
    let names = Vec::from_iter(props.call.as_ref().map(|call| call.function.clone()));
    let found = use_declarations(&names).pop().flatten();
    let Some(Call { function, arguments, branch }) = &props.call else {
        return html! { <p class="call" /> };
    };
    let function = found.as_ref().map_or(function, |it| &it.name);
    let (href, title) =
        found.as_ref().map(|it| (it.address.clone(), play::source_at(&it.tag))).unzip();
    html! {
        <p class="call">
            <a {href} {title} target="_blank" rel="noreferrer">{ function }</a>
            { format!("({arguments}) · ") }
            { branch.html() }
        </p>
    }
}
