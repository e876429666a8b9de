//! What could be on the stage: scenarios to choose from, a cluster of one's own, this run as a text to change.

mod caret;
mod editor;
mod fresh;
mod gallery;

use yew::prelude::*;

use crate::page::actions::{Actions, scenarios};
use crate::page::model::card::{Card, Menu};
use crate::page::model::page::{Page, PageEvent};
use crate::page::panels::text::ToHtml as _;
use crate::page::words;

pub(crate) use gallery::{Sequel, sequel};

/// The sides, and the one that is open.
pub(crate) fn sides(actions: &Actions, menu: Menu, page: &Page) -> Html {
    html! {
        <>
            <div class="sides" role="group" aria-label={words::MENU.spoken()}>
                { for Menu::ALL.into_iter().map(|other| side(actions, other, other == menu)) }
            </div>
            {
                match menu {
                    Menu::Scenarios => gallery::gallery(actions, page.scenarios.as_deref()),
                    Menu::Fresh => html! { <fresh::Fresh /> },
                    Menu::Text => html! { <editor::Editor draft={page.draft.clone()} verbs={page.verbs.clone()} servers={page.servers.clone()} /> },
                }
            }
        </>
    }
}

fn side(actions: &Actions, menu: Menu, is_open: bool) -> Html {
    let actions = actions.clone();
    let open = Callback::from(move |_: MouseEvent| match menu {
        Menu::Scenarios => scenarios::open_menu(&actions),
        Menu::Fresh | Menu::Text => actions.dispatch(PageEvent::Open(Card::Menu(menu))),
    });
    html! {
        <button class="plain" aria-pressed={is_open.to_string()}
            onclick={open}>{ words::side(menu).html() }</button>
    }
}
