//! Runs scripts in the tests' worker, and stops futures partway.

use std::future::poll_fn;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use js_sys::{Function, Promise};
use wasm_bindgen::JsValue;
use wasm_bindgen_futures::JsFuture;

/// Starts the body of an async function. It can use `input`, `sleep(ms)` and `result(request)`.
fn start(body: &str, input: &JsValue) -> JsFuture {
    let script = format!(
        "const sleep = (ms) => new Promise((done) => setTimeout(done, ms));
        const result = (request) => new Promise((done, failed) => {{
            request.onsuccess = () => done(request.result);
            request.onerror = () => failed(request.error);
        }});
        return (async () => {{ {body} }})()"
    );
    let promise = Function::new_with_args("input", &script).call1(&JsValue::UNDEFINED, input);
    Promise::from(promise.expect("the script starts")).into()
}

/// Runs a script. See [`start`].
pub(crate) async fn run_with(body: &str, input: &JsValue) -> JsValue {
    start(body, input).await.expect("the script succeeds")
}

pub(crate) async fn run(body: &str) -> JsValue {
    run_with(body, &JsValue::UNDEFINED).await
}

/// Fails the test if the future hangs.
pub(crate) async fn in_time<T>(future: impl Future<Output = T>) -> T {
    let mut future = pin!(future);
    let mut timeout = pin!(start("await sleep(15000)", &JsValue::UNDEFINED));
    let output = poll_fn(|context| {
        assert!(timeout.as_mut().poll(context).is_pending(), "the call hangs");
        future.as_mut().poll(context)
    })
    .await;
    // The timer must not wake the task later, because `drop_after` would count that as a step.
    let _ = timeout.poll(&mut Context::from_waker(Waker::noop()));
    output
}

/// Drops the future after this many steps, unless it ends. Polls and the waits between them are steps, so a result
/// that has arrived is dropped too.
pub(crate) async fn drop_after<T>(mut steps: u32, future: impl Future<Output = T>) -> Option<T> {
    let mut future = pin!(future);
    in_time(poll_fn(|context| {
        if steps == 0 {
            return Poll::Ready(None);
        }
        match future.as_mut().poll(context) {
            Poll::Ready(output) => Poll::Ready(Some(output)),
            Poll::Pending if steps == 1 => Poll::Ready(None),
            Poll::Pending => {
                steps -= 2;
                Poll::Pending
            }
        }
    }))
    .await
}

/// Starts to record `uncaught` errors and open `connections`. It keeps each connection alive, so that no garbage
/// collection hides a leak.
pub(crate) async fn watch() {
    run("self.uncaught = [];
        if (self.connections) return;
        self.connections = new Set();
        for (const type of ['error', 'unhandledrejection']) {
            addEventListener(type, (event) => uncaught.push(event.message ?? event.reason));
        }
        const [{ open }, { close }] = [IDBFactory.prototype, IDBDatabase.prototype];
        IDBFactory.prototype.open = function (...all) {
            const request = open.apply(this, all);
            request.addEventListener('success', () => connections.add(request.result));
            return request;
        };
        IDBDatabase.prototype.close = function () {
            connections.delete(this);
            close.call(this);
        };")
    .await;
}

/// Requires that a disk's lock becomes free, that it has no connection, and that no error was uncaught.
pub(crate) async fn assert_clean(name: &str) {
    let script = "await navigator.locks.request(input, () => {});
        const open = [...connections].filter(({ name }) => name === input);
        return [...uncaught, ...open].join()";
    let left = in_time(run_with(script, &format!("quorarium-core/{name}").into())).await;
    assert_eq!(left, "", "left behind by {name}");
}
