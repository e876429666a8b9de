//! `window.quorarium`, the web app's JavaScript API for embedding pages and tests.
//!
//! `docs/reference/javascript-api.md` documents every member, and `tests/e2e/session.mjs` checks that the list is
//! complete. Every method returns a promise, which rejects with an `Error` on failure. The exception is `run`, which
//! resolves with `ok: false` if its command fails. 64-bit integers are `BigInt` values.

mod results;

use std::future::Future;
use std::pin::Pin;
use std::rc::Rc;

use js_sys::{BigInt, Error, Object, Promise, Reflect, Uint8Array};
use phrase::{Phrase, Say, say};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, future_to_promise};
use web_sys::{Blob, File};

use crate::actions::scenarios;
use crate::bridge::Bridge;
use web_protocol::{Answer, Command, ConsoleAnswer, Refusal, Request, Source, Speed};

use results::{CommandResult, Marker, RequestTrace, ScenarioSummary, StepRow, to_js};

/// Resolves to the inspection report of an imported file, or to an error message.
pub(crate) type Imported = Pin<Box<dyn Future<Output = Result<JsValue, String>>>>;

/// The `quorarium` object under construction.
struct Api {
    object: Object,
    on_call: Rc<dyn Fn()>,
}

/// Defines `window.quorarium`. `on_call` runs before every method call, and `import` opens a file.
pub(crate) fn install(
    bridge: &Bridge,
    on_call: Rc<dyn Fn()>,
    import: impl Fn(File) -> Imported + 'static,
) -> Result<(), JsValue> {
    let api = Api { object: Object::new(), on_call };
    Reflect::set(&api.object, &"version".into(), &env!("CARGO_PKG_VERSION").into())?;
    call(&api, bridge, "load", |bridge, what| async move {
        if let Some(file) = what.dyn_ref::<Blob>() {
            return done(bridge.open_file(file, None).await);
        }
        let text = what.as_string();
        let text = text.ok_or_else(|| wanted("a scenario, a link or a saved session"))?;
        let text = scenario_named(&text).await?.unwrap_or(text);
        done(bridge.request(Request::Open(Source::Text(text))).await)
    })?;
    call(&api, bridge, "save", |bridge, _| async move {
        bridge.request_file(Request::Save).await.map(JsValue::from).map_err(refused)
    })?;
    call(&api, bridge, "run", |bridge, line| {
        let line = line.as_string().ok_or_else(|| wanted("a console line"));
        async move {
            let line = line?;
            console(bridge.request(Request::Console { at: None, line, drive: true }).await)
        }
    })?;
    call(&api, bridge, "play", |bridge, speed| {
        let speed = read_speed(&speed);
        async move {
            bridge.send(Command::Play { speed: speed? });
            taken(&bridge).await
        }
    })?;
    call(&api, bridge, "pause", |bridge, _| async move {
        bridge.send(Command::Pause);
        taken(&bridge).await
    })?;
    call(&api, bridge, "step", |bridge, count| {
        let count = if count.is_undefined() { Ok(1) } else { whole(&count) };
        async move {
            let count = u32::try_from(count?).map_err(|_| wanted("a smaller number of events"))?;
            done(bridge.request(Request::RunEvents(count)).await)
        }
    })?;
    call(&api, bridge, "seek", |bridge, event| {
        let event = whole(&event);
        async move {
            let event = event?;
            done(bridge.request(Request::Seek(event)).await)
        }
    })?;
    call(&api, bridge, "marks", |bridge, _| async move {
        let answer = bridge.request(Request::Marks).await.map_err(refused)?;
        let Answer::Marks(marks) = answer else { return Err(unexpected()) };
        to_js(&marks.iter().map(Marker::of).collect::<Vec<_>>())
    })?;
    call(&api, bridge, "steps", |bridge, _| async move {
        let answer = bridge.request(Request::Steps).await.map_err(refused)?;
        let Answer::Steps(rows) = answer else { return Err(unexpected()) };
        to_js(&rows.iter().filter(|row| !row.is_setting()).map(StepRow::of).collect::<Vec<_>>())
    })?;
    call(&api, bridge, "metrics", |bridge, _| async move {
        text(bridge.request(Request::Metrics).await)
    })?;
    call(&api, bridge, "scenarios", |_, _| async move {
        let scenarios = scenarios::load().await.map_err(|why| Error::new(&why))?;
        to_js(&scenarios.iter().map(ScenarioSummary::of).collect::<Vec<_>>())
    })?;
    call(&api, bridge, "state", |bridge, _| async move {
        let answer = bridge.request(Request::State).await.map_err(refused)?;
        let Answer::State(state) = answer else { return Err(unexpected()) };
        to_js(&state)
    })?;
    call(&api, bridge, "trail", |bridge, _| async move {
        let answer = bridge.request(Request::Trail).await.map_err(refused)?;
        let Answer::Trail(trail) = answer else { return Err(unexpected()) };
        to_js(&trail.as_deref().map(RequestTrace::of))
    })?;
    call(&api, bridge, "fingerprint", |bridge, _| async move {
        text(bridge.request(Request::Fingerprint).await)
    })?;
    call(
        &api,
        bridge,
        "link",
        |bridge, _| async move { text(bridge.request(Request::Link).await) },
    )?;
    call(&api, bridge, "importFile", move |_, file| {
        let opened = file.dyn_into::<File>().map(&import);
        async move { opened.map_err(|_| wanted("a File"))?.await.map_err(|why| Error::new(&why).into()) }
    })?;
    call(&api, bridge, "flushed", |bridge, _| async move {
        done(bridge.request(Request::Flushed).await)
    })?;
    call(
        &api,
        bridge,
        "reset",
        |bridge, _| async move { done(bridge.request(Request::Reset).await) },
    )?;
    Reflect::set(&js_sys::global(), &"quorarium".into(), &api.object).map(|_| ())
}

/// Returns the text of the gallery scenario named `word`, or `None` if `word` does not look like a name.
async fn scenario_named(word: &str) -> Result<Option<String>, JsValue> {
    let is_name = !word.is_empty()
        && word.bytes().all(|one| one.is_ascii_alphanumeric() || b"-/".contains(&one));
    if !is_name {
        return Ok(None);
    }
    let scenarios = scenarios::load().await.map_err(|why| Error::new(&why))?;
    let found = scenarios.into_iter().find(|scenario| scenario.name == word);
    let found = found.ok_or_else(|| Error::new(&format!("there is no scenario `{word}`")))?;
    Ok(Some(found.text))
}

/// Adds a method that takes at most one argument. The closure is never freed.
fn call<Reply>(
    api: &Api,
    bridge: &Bridge,
    name: &str,
    answer: impl Fn(Bridge, JsValue) -> Reply + 'static,
) -> Result<(), JsValue>
where
    Reply: Future<Output = Result<JsValue, JsValue>> + 'static,
{
    let bridge = bridge.clone();
    offer(api, name, Box::new(move |argument| Box::pin(answer(bridge.clone(), argument))))
}

/// The result of any method. Boxing avoids generating promise code for each future type.
type MethodFuture = Pin<Box<dyn Future<Output = Result<JsValue, JsValue>>>>;

fn offer(
    api: &Api,
    name: &str,
    answer: Box<dyn Fn(JsValue) -> MethodFuture>,
) -> Result<(), JsValue> {
    let on_call = Rc::clone(&api.on_call);
    let function = Closure::<dyn Fn(JsValue) -> Promise>::new(move |argument: JsValue| {
        on_call();
        future_to_promise(answer(argument))
    });
    Reflect::set(&api.object, &name.into(), &function.into_js_value()).map(|_| ())
}

/// Reads a whole file. Rejects a file larger than `bytes_max` without reading it.
#[expect(clippy::cast_precision_loss, reason = "limits are far below 2^53")]
pub(crate) async fn content(file: &Blob, bytes_max: usize) -> Result<Vec<u8>, Phrase> {
    if file.size() > bytes_max as f64 {
        return Err(say!("the file has {} bytes, at most {bytes_max} are read", file.size()));
    }
    let buffer = JsFuture::from(file.array_buffer()).await;
    let buffer = buffer.map_err(|error| say!("the file cannot be read: {error:?}"))?;
    Ok(Uint8Array::new(&buffer).to_vec())
}

/// Resolves when the worker has processed all earlier commands.
async fn taken(bridge: &Bridge) -> Result<JsValue, JsValue> {
    bridge.request(Request::State).await.map_err(refused)?;
    Ok(JsValue::UNDEFINED)
}

fn done(result: Result<Answer, Refusal>) -> Result<JsValue, JsValue> {
    result.map(|_| JsValue::UNDEFINED).map_err(refused)
}

fn text(result: Result<Answer, Refusal>) -> Result<JsValue, JsValue> {
    let (Answer::Link(text) | Answer::Fingerprint(text) | Answer::Text(text)) =
        result.map_err(refused)?
    else {
        return Err(unexpected());
    };
    Ok(text.into())
}

fn console(result: Result<Answer, Refusal>) -> Result<JsValue, JsValue> {
    let answer = match result {
        Ok(Answer::Console(answer)) => answer,
        Ok(_) => return Err(unexpected()),
        Err(refusal) => ConsoleAnswer { error: Some(refusal.say()), ..Default::default() },
    };
    to_js(&CommandResult::of(&answer))
}

#[expect(clippy::needless_pass_by_value, reason = "it is the last stop of a refusal")]
fn refused(refusal: Refusal) -> JsValue {
    Error::new(refusal.say().english()).into()
}

fn unexpected() -> JsValue {
    Error::new("the worker gave an answer to another question").into()
}

fn wanted(what: &str) -> JsValue {
    Error::new(&format!("expected {what}")).into()
}

/// Parses a non-negative integer from a number or a `BigInt`.
fn whole(value: &JsValue) -> Result<u64, JsValue> {
    // `BigInt()` throws for fractions such as 1.5 and for non-numbers.
    let exact = value.as_f64().map(|_| BigInt::new(value)).transpose();
    let exact = exact.ok().flatten().map_or_else(|| value.clone(), JsValue::from);
    u64::try_from(exact).map_err(|_| wanted("a whole number from 0 on"))
}

fn read_speed(value: &JsValue) -> Result<Option<Speed>, JsValue> {
    if value.is_undefined() || value.is_null() {
        return Ok(None);
    }
    let text = value
        .as_string()
        .or_else(|| value.as_f64().map(|number| number.to_string()))
        .ok_or_else(|| wanted("a speed: 0.1 or \"1/10\""))?;
    text.parse().map(Some).map_err(|error: web_protocol::SpeedError| wanted(&error.to_string()))
}
