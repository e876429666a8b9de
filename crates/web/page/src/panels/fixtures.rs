//! The components that tests can mount. Each gets its props from the page, as it does in its layout.

use yew::prelude::*;

use super::over_time::say::{self, Say};
use super::play::client::{self, Client};
use super::play::run_title::{self, RunTitle};
use super::play::servers::{self, ServerActions};
use super::play::stages::{self, Stages};
use super::play::steps::{self, StepList};
use super::server::{self, Server};
use crate::model::page::Page;

/// Draws one component from the page's state.
#[derive(Clone, Copy)]
pub struct Fixture(pub(crate) fn(&Page) -> Html);

/// The client bar.
pub const CLIENT: Fixture = Fixture(|page| html! { <Client ..client::Props::of(page) /> });

/// The actions on the selected server.
pub const SERVER_ACTIONS: Fixture = Fixture(|page| {
    html! {
        if let Some(props) = servers::Props::of(page) {
            <ServerActions ..props />
        }
    }
});

/// The list of steps.
pub const STEPS: Fixture = Fixture(|page| {
    html! {
        if let Some(props) = steps::Props::of(page) {
            <StepList ..props />
        }
    }
});

/// The stages of the open step.
pub const STAGES: Fixture = Fixture(|page| {
    html! {
        if let Some(props) = stages::Props::of(page) {
            <Stages ..props />
        }
    }
});

/// The sentence of the view *Over time*.
pub const SIZES_SENTENCE: Fixture = Fixture(|page| {
    html! {
        if let Some(props) = say::Props::of(page) {
            <Say ..props />
        }
    }
});

/// The words of a link's author.
pub const RUN_TITLE: Fixture = Fixture(|page| {
    html! {
        if let Some(props) = run_title::Props::of(page) {
            <RunTitle ..props />
        }
    }
});

/// The large panel with its tabs.
pub const SERVERS: Fixture = Fixture(|page| html! { <Server ..server::Props::of(page) /> });
