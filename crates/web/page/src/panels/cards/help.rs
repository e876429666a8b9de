//! The help dialog: shortcuts, shapes and colors.

use yew::prelude::*;

use crate::actions::table;
use crate::panels::glyph::{message_path, role_path};
use crate::panels::source::{DetailLevel, source};
use crate::panels::text::ToHtml as _;
use crate::panels::topbar::{manual, project};
use crate::words::{self, EngineText};

pub(super) fn help(engine: &EngineText) -> Html {
    let links = manual("").chain(project()).enumerate().map(|(at, link)| {
        html! {
            <>
                if at > 0 {
                    { " · " }
                }
                { link }
            </>
        }
    });
    let keys = table::keys().map(|(caps, does)| {
        let caps = caps.into_iter().map(|cap| html! { <kbd>{ cap }</kbd> });
        html! {
            <>
                <dt>{ for caps }</dt>
                <dd>{ does.html() }</dd>
            </>
        }
    });
    html! {
        <>
            <p>{ words::about(engine) }</p>
            <p>{ for links }</p>
            <div class="columns">
                <div>
                    <h3>{ words::HELP_KEYS.html() }</h3>
                    <dl>{ for keys }</dl>
                </div>
                <div>{ shapes(engine) }</div>
            </div>
            <p>{ words::HELP_COLOURS.html() }</p>
            { source("@stage", DetailLevel::List) }
        </>
    }
}

fn shapes(engine: &EngineText) -> Html {
    let shapes = engine.shapes.iter().map(|(part, word)| {
        html! {
            <>
                <dt>
                    <svg viewBox="-12 -12 24 24" aria-hidden="true">
                        <g class={classes!("node", part.class())}>
                            <path class="glyph" d={role_path(*part, 8.0)} />
                        </g>
                    </svg>
                </dt>
                <dd>{ word.html() }</dd>
            </>
        }
    });
    let messages = engine.messages.iter().map(|(class, reply, letter, word)| {
        html! {
            <>
                <dt>
                    <svg viewBox="-15 -15 30 30" aria-hidden="true">
                        <g class={classes!("msg", *class, reply.then_some("reply"))}>
                            <path class="shape" d={message_path(class)} />
                            <text>{ letter.to_string() }</text>
                        </g>
                    </svg>
                </dt>
                <dd>{ word.html() }</dd>
            </>
        }
    });
    html! {
        <>
            <h3>{ words::HELP_SERVERS.html() }</h3>
            <dl>{ for shapes }</dl>
            <h3 class="second">{ words::HELP_MESSAGES.html() }</h3>
            <dl>{ for messages }</dl>
        </>
    }
}
