//! Storage of two engines side by side: the open story, and the same note of the story that its `beside` clause names.

use std::rc::Rc;

use phrase::Say as _;
use sim_view::{StateView, View};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::actions::{Actions, scenarios, use_actions, use_engine};
use crate::model::engine::Engine;
use crate::model::page::PageEvent;
use crate::model::scenarios::named;
use crate::model::view_model::Part;
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText};
use web_protocol::{Answer, Request};

use super::{Props as Picture, Setting, Storage};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) own: Picture,
    /// The other story's name.
    pub(crate) other: String,
    pub(crate) note: u32,
}

#[component]
pub(crate) fn Both(props: &Props) -> Html {
    let (actions, engine, other) = (use_actions(), use_engine(), use_state(|| None));
    let shown = other.setter();
    use_effect_with((props.other.clone(), props.note), move |(name, note)| {
        let (name, note) = (name.clone(), *note);
        spawn_local(async move {
            match picture(&actions, &name, note).await {
                Ok(found) => shown.set(found),
                Err(why) => actions.dispatch(PageEvent::Refused(why)),
            }
        });
    });
    html! {
        <section
            class="server whole both"
            tabindex="0"
            aria-label={engine.panel(crate::model::inspected::Panel::Storage).spoken()}
        >
            { side(engine, Picture { setting: Setting::Paired, ..props.own.clone() }) }
            if let Some((engine, picture)) = (*other).clone() {
                <ContextProvider<&'static EngineText> context={engine}>
                    { side(engine, Picture { places: props.own.places.clone(), ..picture }) }
                </ContextProvider<&'static EngineText>>
            }
        </section>
    }
}

fn side(engine: &EngineText, picture: Picture) -> Html {
    let motto = words::keeps_values(matches!(picture.view.state, StateView::Trees(_)));
    html! {
        <div>
            <h3>
                <b>{ EngineText::name_of(engine.facts.name) }</b>
                { " " }
                { motto.html() }
            </h3>
            <Storage ..picture />
        </div>
    }
}

async fn picture(
    actions: &Actions,
    name: &str,
    number: u32,
) -> Result<Option<(&'static EngineText, Picture)>, phrase::Phrase> {
    let all = scenarios::all(actions).await?;
    let (story, _) = named(&all, name).ok_or_else(|| words::no_story(name))?;
    let text = story.text.clone();
    let answer = actions.request(Request::StoryNote(text, number)).await;
    let Answer::View(view) = answer.map_err(|refusal| refusal.say())? else { return Ok(None) };
    let View { cluster, server, storage, annotations, writes, .. } = *view;
    let engine = EngineText::of(Engine::of(story.engine(), cluster.nodes.len() > 1));
    Ok(server.zip(storage).map(|(server, storage)| {
        let picture = Picture {
            writes: Rc::new(writes),
            commit: Some(server.summary.commit),
            is_armed: annotations.armed.contains(&server.node),
            palette: annotations.palette,
            ..Picture::apart(
                Rc::new(storage),
                server.node,
                Part::of(&server.summary),
                Setting::Paired,
            )
        };
        (engine, picture)
    }))
}
