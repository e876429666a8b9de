//! Wraps IndexedDB requests and transactions in futures, and converts their errors.
//!
//! Each future can be dropped at any time. A dropped closure throws if the browser calls it, so its owner first removes
//! it from its event.

use std::cell::RefCell;
use std::rc::Rc;

use futures_channel::oneshot;
use phrase::say;
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::{DomException, IdbOpenDbRequest, IdbRequest, IdbTransaction};

use super::error::StoreError;

/// How long a request may be blocked. A closed connection blocks it too, until its last transaction ends.
const BLOCKED_MILLISECONDS: u32 = 1000;

#[wasm_bindgen]
extern "C" {
    #[wasm_bindgen(js_name = setTimeout)]
    fn set_timeout(callback: &JsValue, milliseconds: u32);
}

/// Listens for the end of a transaction.
pub(super) struct Ended {
    transaction: IdbTransaction,
    outcome: Option<oneshot::Receiver<Result<JsValue, StoreError>>>,
    _complete: Closure<dyn FnMut()>,
    _abort: Closure<dyn FnMut()>,
}

impl Drop for Ended {
    fn drop(&mut self) {
        self.transaction.set_oncomplete(None);
        self.transaction.set_onabort(None);
    }
}

impl Ended {
    /// Starts listening.
    pub(super) fn of(transaction: &IdbTransaction) -> Self {
        let (tell, outcome) = teller();
        let complete = Closure::<dyn FnMut()>::new({
            let tell = tell.clone();
            move || tell_once(&tell, Ok(JsValue::UNDEFINED))
        });
        let abort = Closure::<dyn FnMut()>::new({
            let transaction = transaction.clone();
            move || tell_once(&tell, Err(why_aborted(transaction.error())))
        });
        transaction.set_oncomplete(Some(complete.as_ref().unchecked_ref()));
        transaction.set_onabort(Some(abort.as_ref().unchecked_ref()));
        let transaction = transaction.clone();
        Self { transaction, outcome: Some(outcome), _complete: complete, _abort: abort }
    }

    /// Waits for the transaction to end. Only `complete` is a success.
    pub(super) async fn wait(mut self) -> Result<(), StoreError> {
        let outcome = self.outcome.take().expect("waited for once");
        hear(outcome).await.map(|_| ())
    }
}

fn why_aborted(error: Option<DomException>) -> StoreError {
    match error {
        Some(error) => refused(error.into()),
        None => StoreError::Aborted { message: say!("the transaction was aborted") },
    }
}

type Completion<T> = Rc<RefCell<Option<oneshot::Sender<Result<T, StoreError>>>>>;

fn teller<T>() -> (Completion<T>, oneshot::Receiver<Result<T, StoreError>>) {
    let (tell, heard) = oneshot::channel();
    (Rc::new(RefCell::new(Some(tell))), heard)
}

fn tell_once<T>(tell: &Completion<T>, outcome: Result<T, StoreError>) {
    if let Some(tell) = tell.borrow_mut().take() {
        // The receiver may have been dropped.
        let _ = tell.send(outcome);
    }
}

async fn hear<T>(heard: oneshot::Receiver<Result<T, StoreError>>) -> Result<T, StoreError> {
    heard
        .await
        .unwrap_or_else(|_| Err(StoreError::Aborted { message: say!("the request was dropped") }))
}

pub(super) async fn answer(request: &IdbRequest) -> Result<JsValue, StoreError> {
    let (tell, heard) = teller();
    let listeners = listen(request, &tell);
    let outcome = hear(heard).await;
    drop(listeners);
    outcome
}

/// Waits for a request that opens or deletes a database. Nothing can cancel such a request, so a task owns `finish`
/// until the request ends. If this future was dropped, or has returned [`StoreError::Blocked`], the task drops the
/// result of `finish`.
pub(super) async fn answer_in_task<T: 'static>(
    request: IdbOpenDbRequest,
    finish: impl FnOnce(JsValue) -> T + 'static,
) -> Result<T, StoreError> {
    let (tell, heard) = teller();
    let blocked = Closure::<dyn FnMut()>::new({
        let tell = Rc::clone(&tell);
        move || {
            let tell = Rc::clone(&tell);
            let give_up = Closure::once_into_js(move || tell_once(&tell, Err(StoreError::Blocked)));
            set_timeout(&give_up, BLOCKED_MILLISECONDS);
        }
    });
    spawn_local(async move {
        request.set_onblocked(Some(blocked.as_ref().unchecked_ref()));
        let outcome = answer(&request).await;
        request.set_onblocked(None);
        request.set_onupgradeneeded(None);
        tell_once(&tell, outcome.map(finish));
    });
    hear(heard).await
}

struct Listeners {
    request: IdbRequest,
    _success: Closure<dyn FnMut()>,
    _error: Closure<dyn FnMut()>,
}

impl Drop for Listeners {
    fn drop(&mut self) {
        self.request.set_onsuccess(None);
        self.request.set_onerror(None);
    }
}

fn listen(request: &IdbRequest, tell: &Completion<JsValue>) -> Listeners {
    let success = Closure::<dyn FnMut()>::new({
        let (request, tell) = (request.clone(), Rc::clone(tell));
        move || tell_once(&tell, request.result().map_err(refused))
    });
    let error = Closure::<dyn FnMut()>::new({
        let (request, tell) = (request.clone(), Rc::clone(tell));
        move || tell_once(&tell, Err(why_aborted(request.error().ok().flatten())))
    });
    request.set_onsuccess(Some(success.as_ref().unchecked_ref()));
    request.set_onerror(Some(error.as_ref().unchecked_ref()));
    Listeners { request: request.clone(), _success: success, _error: error }
}

fn said(error: &JsValue) -> String {
    match error.dyn_ref::<DomException>() {
        Some(error) => format!("{}: {}", error.name(), error.message()),
        None => format!("{error:?}"),
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is the last stop of an error")]
pub(super) fn refused(error: JsValue) -> StoreError {
    let name = error.dyn_ref::<DomException>().map(DomException::name);
    let message = said(&error).into();
    match name.as_deref() {
        Some("QuotaExceededError") => StoreError::Full { message },
        // WebKit reports a lost connection as `UnknownError`. Only a new connection helps then.
        Some("InvalidStateError" | "UnknownError") => StoreError::Closed { message },
        Some("VersionError") => StoreError::Newer { message },
        _ => StoreError::Aborted { message },
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is the last stop of an error")]
pub(super) fn missing(error: JsValue) -> StoreError {
    StoreError::Missing { message: said(&error).into() }
}
