//! Limits each session to one writer, with a Web Lock that the worker holds while the session is open.
//!
//! The lock only keeps two tabs from repeatedly displacing each other. Data safety does not depend on it, because each
//! transaction checks the writer's epoch.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use futures_channel::oneshot;
use js_sys::{Array, Function, Object, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::{JsFuture, spawn_local};
use web_sys::{AbortSignal, DomException};

/// How to request a lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ask {
    /// Succeed only if the lock is free.
    IfAvailable,
    /// Wait a quarter of a second. The browser needs a moment to release a lock that has just been dropped.
    Briefly,
    /// Take the lock from its current holder.
    Steal,
}

/// A held lock, which is released on drop.
pub struct Lock {
    release: Option<Function>,
}

impl Lock {
    /// Takes the lock again if it is free. A page that the Back button restores may have lost its locks without notice.
    pub async fn renew(&mut self, name: &str) {
        let lock = acquire(name, Ask::IfAvailable, || {}).await;
        if let Some(lock) = lock.filter(|lock| lock.release.is_some()) {
            *self = lock;
        }
    }
}

impl Drop for Lock {
    fn drop(&mut self) {
        if let Some(release) = &self.release {
            let _ = release.call0(&JsValue::UNDEFINED);
        }
    }
}

/// Requests a lock, and returns `None` if another tab holds it. `on_stolen` runs if the lock is stolen later. If the
/// browser lacks Web Locks or denies them (as when site data is blocked), every request succeeds.
pub async fn acquire(name: &str, ask: Ask, on_stolen: impl FnOnce() + 'static) -> Option<Lock> {
    let Some((manager, request)) = manager() else { return Some(Lock { release: None }) };
    let (tell, heard) = oneshot::channel();
    let tell = Rc::new(Cell::new(Some(tell)));
    let granted = Closure::once_into_js({
        let tell = Rc::clone(&tell);
        move |lock: JsValue| hold(&lock, &tell)
    });
    let asked = request.call3(&manager, &name.into(), &options(ask), &granted);
    let Ok(Ok(ended)) = asked.map(JsCast::dyn_into::<Promise>) else {
        return Some(Lock { release: None });
    };
    spawn_local(async move {
        if let Err(error) = JsFuture::from(ended).await {
            let code = error.dyn_ref().map(DomException::code);
            let has_timed_out =
                matches!(code, Some(DomException::TIMEOUT_ERR | DomException::ABORT_ERR));
            match tell.take() {
                Some(tell) if has_timed_out => drop(tell.send(None)),
                // The lock was never granted.
                Some(tell) => drop(tell.send(Some(Lock { release: None }))),
                None => on_stolen(),
            }
        }
    });
    heard.await.ok()?
}

/// Like [`acquire`], but waits a second for the lock.
///
/// On a busy thread, a timeout can overtake the grant, and the browser then needs a moment to take the lock back. The
/// first request therefore has no timeout, and a long task spoils only one of the waits.
pub async fn acquire_soon(name: &str) -> Option<Lock> {
    for ask in std::iter::once(Ask::IfAvailable).chain([Ask::Briefly; 4]) {
        if let Some(lock) = acquire(name, ask, || {}).await {
            return Some(lock);
        }
    }
    None
}

/// Returns the names of all locks held in this origin. Empty if the browser lacks Web Locks.
pub async fn held() -> Vec<String> {
    let held = async || {
        let (manager, _) = manager()?;
        let query: Function = Reflect::get(&manager, &"query".into()).ok()?.dyn_into().ok()?;
        let asked: Promise = query.call0(&manager).ok()?.dyn_into().ok()?;
        Reflect::get(&JsFuture::from(asked).await.ok()?, &"held".into()).ok()
    };
    let name = |lock: JsValue| Reflect::get(&lock, &"name".into()).ok()?.as_string();
    held().await.map_or_default(|held| Array::from(&held).iter().filter_map(name).collect())
}

type Completion = Cell<Option<oneshot::Sender<Option<Lock>>>>;

/// Builds the callback that receives the lock, or null. The lock is held until the returned promise resolves.
fn hold(lock: &JsValue, tell: &Completion) -> JsValue {
    let Some(tell) = tell.take() else { return JsValue::UNDEFINED };
    if lock.is_null() || lock.is_undefined() {
        let _ = tell.send(None);
        return JsValue::UNDEFINED;
    }
    let release = Rc::new(RefCell::new(None));
    let held = Promise::new(&mut |resolve, _| *release.borrow_mut() = Some(resolve));
    let _ = tell.send(Some(Lock { release: release.borrow_mut().take() }));
    held.into()
}

fn options(ask: Ask) -> Object {
    let options = Object::new();
    let (name, value) = match ask {
        Ask::IfAvailable => ("ifAvailable", JsValue::TRUE),
        Ask::Briefly => ("signal", AbortSignal::timeout_with_u32(250).into()),
        Ask::Steal => ("steal", JsValue::TRUE),
    };
    let _ = Reflect::set(&options, &name.into(), &value);
    options
}

/// `navigator.locks` and its `request`; web-sys has them only among its unstable interfaces.
fn manager() -> Option<(JsValue, Function)> {
    let navigator = Reflect::get(&js_sys::global(), &"navigator".into()).ok()?;
    let locks = Reflect::get(&navigator, &"locks".into()).ok()?;
    let request = Reflect::get(&locks, &"request".into()).ok()?.dyn_into().ok()?;
    Some((locks, request))
}
