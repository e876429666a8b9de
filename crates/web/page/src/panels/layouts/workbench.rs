//! The workbench layout: stages, client, cluster view, steps, one panel, prompt and drawers.

use yew::prelude::*;

use crate::actions::Actions;
use crate::actions::table::Possible;
use crate::model::cluster::motion::SharedMotion;
use crate::model::page::Page;
use crate::panels::cluster_view::{ClusterDiagram, Controls, Purpose};
use crate::panels::drawers::{drawer, foot};
use crate::panels::notices::notices;
use crate::panels::over_time::say::{self, Say};
use crate::panels::play::client::{self, Client};
use crate::panels::play::crash_test::{self, Finding, Grid};
use crate::panels::play::run_title::{self, RunTitle};
use crate::panels::play::stages::{self, Stages};
use crate::panels::play::steps::{self, StepList};
use crate::panels::server::{self, Server};

pub(super) fn workbench(actions: &Actions, page: &Page, motion: &SharedMotion) -> Html {
    let inside = html! {
        <>
            { stages(page) }
            <Server ..server::Props::of(page) />
        </>
    };
    let parts = [
        notices(actions, page),
        stage(page, motion),
        inside,
        drawer(actions, page),
        foot(actions, page),
    ];
    parts.into_iter().collect()
}

fn stages(page: &Page) -> Html {
    html! {
        if let Some(props) = crash_test::Props::of(page) {
            <Finding ..props />
        } else if let Some(props) = say::Props::of(page) {
            <Say ..props />
        } else if let Some(props) = stages::Props::of(page) {
            <Stages ..props />
        }
    }
}

/// Draws the client, the cluster and the steps, unless a crash test takes their place.
fn stage(page: &Page, motion: &SharedMotion) -> Html {
    if page.scene.is_none() {
        return super::starting(page);
    }
    let cover = crash_test::Props::of(page).map(|props| html! { <Grid ..props /> });
    let (is_hidden, title) = (cover.is_some(), run_title::Props::of(page));
    // The client stays mounted at the same position among its siblings. Otherwise its fields would lose their text.
    html! {
        <>
            { cover.unwrap_or_default() }
            <div class="play-cluster" hidden={is_hidden}>
                { title.map_or_default(|props| html! { <RunTitle ..props /> }) }
                <Client ..client::Props::of(page) />
                if !is_hidden {
                    { cluster_and_steps(page, motion) }
                }
            </div>
        </>
    }
}

fn cluster_and_steps(page: &Page, motion: &SharedMotion) -> Html {
    html! {
        <>
            { diagram(page, motion) }
            { steps::Props::of(page).map_or_default(|props| html! { <StepList ..props /> }) }
        </>
    }
}

fn diagram(page: &Page, motion: &SharedMotion) -> Html {
    let Some(scene) = page.scene.clone() else { return Html::default() };
    let purpose = Purpose::Work(Box::new(Controls {
        marked: page.marked.clone(),
        possible: Possible::on(page),
        picked: page.picked_message().cloned(),
    }));
    let (selected, card) = (page.looked_at().map(|node| node.node), page.picked_card().cloned());
    html! { <ClusterDiagram {scene} {card} motion={motion.clone()} {selected} {purpose} /> }
}
