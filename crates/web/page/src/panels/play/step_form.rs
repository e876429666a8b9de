//! The forms that change a step, add a step, or change a setting of the cluster.
//!
//! A choice takes effect at once, and a command on *Done*. A form that is refused stays open with its text.

use std::cell::RefCell;
use std::rc::Rc;

use phrase::{Phrase, Say as _};
use sim_view::timeline::BranchId;
use sim_view::{StepChange, StepForm, StepsForm};
use wasm_bindgen::JsCast as _;
use web_protocol::{Request, StepsAct};
use web_sys::{Element, HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::presence::use_question_before_unload;
use crate::actions::{Actions, browser, use_actions, use_engine};
use crate::model::page::PageEvent;
use crate::panels::field::Field;
use crate::panels::text::{ToHtml as _, option, single};
use crate::panels::typing::{self, use_first_field};
use crate::words::{self, steps};

/// The name of the fields that *Done* sends. The other fields take effect at once.
const SENT: &str = "sent";

/// Returns a click handler that edits the steps of a branch.
pub(super) fn editing(actions: &Actions, branch: BranchId, act: StepsAct) -> Callback<MouseEvent> {
    single(actions.clicking(move |actions| {
        browser::ask_to_keep();
        if matches!(act, StepsAct::Change(_) | StepsAct::Switch) {
            actions.dispatch(PageEvent::Acted);
        }
        send(actions, branch, act.clone());
    }))
}

/// Edits the steps of a branch. If that opens a form, the form gets what the user types from now on.
pub(super) fn send(actions: &Actions, branch: BranchId, act: StepsAct) {
    let opens_form = matches!(
        act,
        StepsAct::OpenStep(_)
            | StepsAct::OpenInsert(_)
            | StepsAct::OpenSettings
            | StepsAct::AddNote(..)
            | StepsAct::OpenNote(..)
    );
    if opens_form {
        typing::await_form();
    }
    actions.try_or_else(Request::EditSteps(branch, act), move || {
        if opens_form {
            typing::end_wait();
        }
    });
}

/// The commands that were typed into forms without *Done* or *Cancel*. A form opens with them again.
#[derive(Clone, PartialEq)]
pub(super) struct Drafts {
    all: Rc<RefCell<Vec<Draft>>>,
    has_text: UseStateSetter<bool>,
}

type Draft = (StepsForm, Vec<String>);

/// No store has a draft, so the browser asks before it leaves one.
#[hook]
pub(super) fn use_drafts() -> Drafts {
    let has_text = use_state_eq(|| false);
    use_question_before_unload(*has_text);
    Drafts { all: use_mut_ref(Vec::new), has_text: has_text.setter() }
}

/// A step keeps its draft when it moves to another stage.
fn is_same(one: &StepsForm, other: &StepsForm) -> bool {
    match (one, other) {
        (StepsForm::Step(one), StepsForm::Step(other)) => {
            (one.step, &one.commands) == (other.step, &other.commands)
        }
        _ => one == other,
    }
}

impl Drafts {
    fn of(&self, form: &StepsForm) -> Option<Vec<String>> {
        self.all.borrow().iter().find(|(own, _)| is_same(own, form)).map(|(_, texts)| texts.clone())
    }

    fn set(&self, form: &StepsForm, texts: Vec<String>) {
        let mut all = self.all.borrow_mut();
        all.retain(|(own, _)| !is_same(own, form));
        if matches!(
            typed_change(form, texts.clone()),
            Some(StepChange::Commands(..) | StepChange::Insert(..))
        ) {
            all.push((form.clone(), texts));
        }
        let has_text = all.iter().flat_map(|(_, texts)| texts).any(|text| !text.is_empty());
        drop(all);
        self.has_text.set(has_text);
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) drafts: Drafts,
    pub(super) form: StepsForm,
    pub(super) branch: BranchId,
}

#[component]
pub(super) fn Form(Props { drafts, form, branch }: &Props) -> Html {
    let (actions, error) = (use_actions(), use_state_eq(|| None));
    let (element, draft) = (use_node_ref(), use_memo(form.clone(), |form| drafts.of(form)));
    use_first_field(&element, true);
    let (drafts, own) = (drafts.clone(), form.clone());
    let set_draft = Callback::from(move |texts| drafts.set(&own, texts));
    let send = sender(&actions, *branch, error.setter(), set_draft.reform(|()| Vec::new()));
    let (own, fields) = (form.clone(), element.clone());
    let oninput = filtered(&set_draft, move |_| Some(typed(&fields.cast()?)));
    let draft = draft.as_deref().unwrap_or_default();
    let onsubmit = send.reform(move |event: SubmitEvent| {
        event.prevent_default();
        let change = typed_change(&own, typed(&event.target_unchecked_into()));
        change.map(StepsAct::Change).into_iter().chain([StepsAct::Close]).collect()
    });
    let on_act = send.reform(|act| vec![act]);
    let fields = match form.clone() {
        StepsForm::Step(form) => {
            html! { <StepFields {form} draft={draft.to_vec()} on_act={on_act.clone()} /> }
        }
        StepsForm::Insert(step) => html! {
            <>
                <Field
                    name={SENT}
                    label={steps::COMMAND}
                    placeholder={steps::EXAMPLE}
                    text={draft.concat()}
                />
                <p>{ steps::insert_hint(step + 1) }</p>
            </>
        },
        StepsForm::Settings(settings) => html! { <SettingFields {settings} /> },
        StepsForm::Note(..) => Html::default(),
    };
    html! {
        <form class="step-form" ref={element} {onsubmit} {oninput}>
            <div class="step-fields">{ fields }</div>
            if !draft.is_empty() {
                <p class="step-warning">{ steps::DRAFT.html() }</p>
            }
            if let Some(why) = &*error {
                <p class="step-warning broken" role="alert">{ why.html() }</p>
            }
            <div class="step-buttons">
                <button>{ steps::DONE.html() }</button>
                if error.is_some() || !draft.is_empty() || !matches!(form, StepsForm::Step(_)) {
                    <button type="button" onclick={on_act.reform(|_| StepsAct::Close)}>
                        { words::CANCEL.html() }
                    </button>
                }
            </div>
        </form>
    }
}

/// Returns a callback that sends edits one by one, up to the first that is refused.
fn sender(
    actions: &Actions,
    branch: BranchId,
    error: UseStateSetter<Option<Phrase>>,
    on_close: Callback<()>,
) -> Callback<Vec<StepsAct>> {
    let actions = actions.clone();
    Callback::from(move |acts: Vec<StepsAct>| {
        let (sender, error, on_close) = (actions.clone(), error.clone(), on_close.clone());
        error.set(None);
        actions.spawn(async move {
            for act in acts {
                if act == StepsAct::Close {
                    on_close.emit(());
                }
                if let Err(refusal) = sender.request(Request::EditSteps(branch, act)).await {
                    return error.set(Some(refusal.say()));
                }
            }
        });
    })
}

/// Returns the values of a form's commands, or of its setting and value.
fn typed(form: &Element) -> Vec<String> {
    let fields = form.query_selector_all(&format!("[name={SENT}]")).expect("a valid selector");
    let value = |field: web_sys::Node| match field.dyn_into::<HtmlSelectElement>() {
        Ok(select) => select.value(),
        Err(input) => input.unchecked_into::<HtmlInputElement>().value(),
    };
    (0..fields.length()).filter_map(|at| fields.get(at)).map(value).collect()
}

fn typed_change(form: &StepsForm, texts: Vec<String>) -> Option<StepChange> {
    match (form, &texts[..]) {
        (StepsForm::Step(form), [_, ..]) if texts != form.commands => {
            Some(StepChange::Commands(form.step, texts))
        }
        (StepsForm::Insert(step), [text]) => Some(StepChange::Insert(*step, text.clone())),
        (StepsForm::Settings(all), [key, value])
            if !all.contains(&(key.clone(), value.clone())) =>
        {
            Some(StepChange::Setting(format!("{key}={}", value.trim())))
        }
        _ => None,
    }
}

/// Like `Callback::filter_reform`, whose result cannot handle an event.
fn filtered<T: 'static, U: 'static>(
    next: &Callback<U>,
    map: impl Fn(T) -> Option<U> + 'static,
) -> Callback<T> {
    let next = next.filter_reform(map);
    Callback::from(move |input| _ = next.emit(input))
}

fn chosen(event: &Event) -> usize {
    event.target_unchecked_into::<HtmlSelectElement>().selected_index().try_into().unwrap_or(0)
}

#[derive(Properties, PartialEq)]
struct StepProps {
    form: StepForm,
    draft: Vec<String>,
    on_act: Callback<StepsAct>,
}

#[component]
fn StepFields(StepProps { form, draft, on_act }: &StepProps) -> Html {
    use_language();
    let on_change = on_act.reform(StepsAct::Change);
    let command = |(at, text): (usize, &String)| {
        let (key, text) = (format!("{at} {text}"), draft.get(at).unwrap_or(text).clone());
        html! { <Field {key} name={SENT} label={steps::COMMAND} {text} /> }
    };
    html! {
        <>
            { server(form, &on_change).unwrap_or_else(|| form.commands.iter().enumerate().map(command).collect()) }
            if !form.moments.is_empty() {
                { moment(form, &on_change) }
            }
        </>
    }
}

/// Draws a command that only names a server as a choice of servers.
fn server(form: &StepForm, on_change: &Callback<StepChange>) -> Option<Html> {
    let (verb, own) =
        form.commands.first().filter(|_| !form.servers.is_empty())?.split_once(' ')?;
    let change = |server| StepChange::Commands(form.step, vec![format!("{verb} {server}")]);
    let changes: Vec<_> = form.servers.iter().map(change).collect();
    let choose = filtered(on_change, move |event| changes.get(chosen(&event)).cloned());
    Some(html! {
        <>
            <code>{ verb }</code>
            <select aria-label={steps::SERVER.spoken()} onchange={choose}>
                { for form.servers.iter().map(|server| option(server, server, server == own)) }
            </select>
        </>
    })
}

fn moment(form: &StepForm, on_change: &Callback<StepChange>) -> Html {
    let (step, moments) = (form.step, form.moments.clone());
    let choose = filtered(on_change, move |at: usize| {
        Some(StepChange::Stage(step, moments.get(at)?.1.clone()))
    });
    let choice = |(at, (name, _)): (usize, &(Phrase, _))| {
        option(&at.to_string(), &name.spoken(), at == form.moment)
    };
    let nudge = |word: phrase::Text, to: Option<usize>| {
        let (is_disabled, onclick) = (to.is_none().to_string(), filtered(&choose, move |_| to));
        html! {
            <button type="button" aria-disabled={is_disabled} {onclick}>{ word.html() }</button>
        }
    };
    html! {
        <>
            { steps::AT.html() }
            <select
                class="grows"
                aria-label={steps::MOMENT.spoken()}
                onchange={choose.reform(|event| chosen(&event))}
            >
                { for form.moments.iter().enumerate().map(choice) }
            </select>
            <p>{ steps::moment(step, form.was.as_ref()) }</p>
            { nudge(steps::EARLIER, form.moment.checked_sub(1)) }
            { nudge(steps::LATER, Some(form.moment + 1).filter(|at| *at < form.moments.len())) }
        </>
    }
}

#[derive(Properties, PartialEq)]
struct SettingProps {
    settings: Vec<(String, String)>,
}

/// Offers the engine's main settings. *More* adds all others.
#[component]
fn SettingFields(SettingProps { settings }: &SettingProps) -> Html {
    let main = use_engine().facts.main_settings;
    let select = use_node_ref();
    let has_all = use_state_eq(|| false);
    let picked = use_state(|| main[0].to_owned());
    let key = (*picked).clone();
    let text = settings.iter().find(|(own, _)| *own == key).map(|(_, value)| value.clone());
    let mut offered = main.to_vec();
    if *has_all {
        offered
            .extend(settings.iter().map(|(own, _)| own.as_str()).filter(|own| !main.contains(own)));
    }
    let onchange =
        move |event: Event| picked.set(event.target_unchecked_into::<HtmlSelectElement>().value());
    let show_all = {
        let has_all = has_all.clone();
        let select = select.clone();
        move |_| {
            has_all.set(true);
            // The button disappears.
            select.cast::<Element>().iter().for_each(browser::focus);
        }
    };
    html! {
        <>
            <select
                ref={select}
                name={SENT}
                class="mono grows"
                aria-label={steps::SETTING.spoken()}
                {onchange}
            >
                { for offered.iter().map(|own| option(own, own, *own == key)) }
            </select>
            if !*has_all {
                <button type="button" class="plain" onclick={show_all}>
                    { words::MORE.html() }
                </button>
            }
            <Field
                key={key.clone()}
                name={SENT}
                label={steps::NEW_VALUE}
                placeholder={steps::DEFAULT.spoken()}
                text={text.unwrap_or_default()}
            />
            <p>
                { steps::SETTINGS_HINT.html() }
                { " " }
                <a href={steps::SETTINGS_PAGE} target="_blank">{ steps::ABOUT_SETTINGS.html() }</a>
            </p>
        </>
    }
}
