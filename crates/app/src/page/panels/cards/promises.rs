//! The promises of the cluster: how many hold, which are broken and where to look, which nobody can
//! tell of yet.

use sim::check::{Promise, PromiseGroup, PromiseInfo, State, Violation};
use sim::hunt::Fate;
use sim::view::{ExpectationView, PromiseView};
use yew::prelude::*;

use crate::page::actions::Actions;
use crate::page::model::card::Card;
use crate::page::model::page::PageEvent;
use crate::page::model::promises::{Tally, firsts};
use crate::page::model::scene::Scene;
use crate::page::panels::place::place;
use crate::page::panels::search;
use crate::page::panels::text::{ToHtml as _, slotted};
use crate::page::words::quantity::{count, time};
use crate::page::words::{self, EngineText};

/// `PROMISES ✓ 18 ✗ 0 ? 3`, and the way to their list.
pub(crate) fn summary(actions: &Actions, tally: Tally) -> Html {
    let Tally { kept, broken, unknown } = tally;
    let kinds = [("agreed", "✓", kept), ("broken", "✗", broken), ("undecided", "?", unknown)];
    html! {
        <button class={classes!("promises", "end", (broken > 0).then_some("alarm"))} title={words::PROMISES_TITLE.spoken()}
            aria-label={words::promises(kept, broken, unknown)}
            onclick={actions.dispatching(|_| PageEvent::Open(Card::Promises))}>
            <span class="title">{ words::PROMISES.html() }</span>
            { for kinds.into_iter().map(|(kind, mark, number)| html! {
                <span data-kind={kind} data-none={(number == 0).to_string()}><b>{ format!("{mark} {}", count(number)) }</b></span>
            }) }
        </button>
    }
}

/// Draws what was broken, what the scenario expected, then every promise by group.
pub(crate) fn list(actions: &Actions, engine: &EngineText, scene: &Scene) -> Html {
    let Scene { promises, violations, expectations, .. } = scene;
    html! {
        <div class="promise-list">
            <p>{ words::PROMISES_TEXT }{ " " }if scene.has_bugs { { search::beside_fix(actions, "link") } }</p>
            if !violations.is_empty() {
                <ul class="violations">{ for firsts(violations).map(|(one, times)| violation(actions, engine, one, times)) }</ul>
            }
            if !expectations.is_empty() {
                <section class="expectations"><h3>{ words::EXPECTATIONS.html() }</h3><ul>{ for expectations.iter().map(|one| expectation(actions, one)) }</ul></section>
            }
            { for words::PROMISE_GROUPS.iter().filter_map(|(group, title)| {
                let rows: Vec<Html> = promises.iter().filter_map(|one| row(*group, one)).collect();
                (!rows.is_empty()).then(|| html! { <section><h3>{ title.html() }</h3><ul>{ for rows }</ul></section> })
            }) }
        </div>
    }
}

#[expect(clippy::similar_names, reason = "the macro's own bindings")]
fn row(group: PromiseGroup, promise: &PromiseView) -> Option<Html> {
    let info: &PromiseInfo = Promise::find(&promise.id)?.info();
    if info.group != group {
        return None;
    }
    let (kind, mark, note) = match &promise.state {
        State::Holds { looked } => ("agreed", "✓", words::looked(*looked)),
        State::Broken { times } => ("broken", "✗", words::broken_times(*times)),
        State::Unknown { why } => ("undecided", "?", why.to_string()),
    };
    Some(html! {
        <li key={info.id} data-kind={kind} title={info.name}>
            <b class={kind}>{ mark }</b><span class="id">{ info.id }</span>
            <span>{ info.says }{ " " }<span class="quiet">{ note }</span></span>
        </li>
    })
}

fn expectation(actions: &Actions, expectation: &ExpectationView) -> Html {
    let (kind, mark) = match expectation.ok {
        Some(true) => ("agreed", "✓"),
        Some(false) => ("broken", "✗"),
        None => ("undecided", "?"),
    };
    let fate = Fate::Unmet(expectation.text.clone());
    html! {
        <li data-kind={kind}>
            <b class={kind}>{ mark }</b>
            <span>{ &expectation.text }{ " " }<span class="quiet">{ expectation.detail.to_string() }</span></span>
            if expectation.ok == Some(false) { <span class="choices">{ search::choices(actions, &fate) }</span> }
        </li>
    }
}

fn violation(actions: &Actions, engine: &EngineText, violation: &Violation, times: u64) -> Html {
    let info = violation.promise.info();
    let event = violation.event;
    let look = {
        let actions = actions.clone();
        Callback::from(move |_| {
            actions.dispatch(PageEvent::Close);
            actions.go_to(event.saturating_sub(1));
        })
    };
    html! {
        <li>
            <p>
                <b class="broken">{ format!("✗ {} ", info.id) }</b>{ info.says }{ " " }
                if times > 1 { <span class="quiet">{ words::broken_first(times) }</span> }
            </p>
            <p class="fatal">{ violation.detail.html() }</p>
            <p class="tag">{ format!("{} · {} · {}", time(violation.virtual_ns), words::event(event), words::list(&violation.nodes)) }</p>
            if let Some(involved) = words::evidence(engine, violation) { <p class="tag">{ involved }</p> }
            { for violation.records.iter().map(|record| html! {
                <p class="tag">{ slotted(&words::wrote(record.node, record.length), place(actions, record.node, &record.file, record.offset)) }</p>
            }) }
            <div class="choices">
                <button onclick={look}>{ words::LOOK_BEFORE.html() }</button>
                { search::choices(actions, &Fate::Broken(violation.promise)) }
            </div>
        </li>
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_group_of_promises_has_a_title() {
        for promise in sim::check::PROMISES {
            let group = promise.info().group;
            assert!(words::PROMISE_GROUPS.iter().any(|(known, _)| *known == group), "{group:?}");
        }
    }
}
