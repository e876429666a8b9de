//! Lists this browser's stored sessions, and operates on them whether or not they are open.
//!
//! Each change to the list is announced to the other tabs. A tab can still show an old list, so an operation names its
//! session by [`SessionId`], and is refused unless the list has it.

use std::rc::Rc;

use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::spawn_local;
use web_sys::BroadcastChannel;

use super::{IS_DEAD, Shell, files};
use web_protocol::{
    Answer, Event, Refusal, RequestId, SessionAct, SessionId, SessionLocation, StorageStatus,
    StoredSession,
};
use web_store::database::{Database, Durability, delete};
use web_store::file::Packer;
use web_store::lock::{Ask, held};
use web_store::sessions::{self, Entry};
use web_store::{StoreError, registry};

/// Milliseconds between updates of the current session's list entry.
const ENLIST_EVERY_MS: f64 = 60_000.0;

impl Shell {
    /// Sends the page the list whenever another tab has changed it.
    pub(super) fn listen_to_tabs(self: &Rc<Self>) {
        // A browser that blocks site data may refuse the channel, and then has no list either.
        let Ok(tabs) = BroadcastChannel::new(sessions::LIST) else { return };
        let shell = Rc::clone(self);
        let on_change = Closure::<dyn FnMut()>::new(move || {
            let shell = Rc::clone(&shell);
            spawn_local(async move { shell.send_list().await });
        });
        tabs.set_onmessage(Some(on_change.into_js_value().unchecked_ref()));
        self.tabs.replace(Some(tabs));
    }

    /// If the list cannot be read, the user's next operation on it reports that.
    pub(super) async fn send_list(&self) {
        if !IS_DEAD.get()
            && let Ok(list) = self.list().await
        {
            self.say(&Event::Listed(list));
        }
    }

    /// Tells the other tabs that the list has changed.
    fn announce(&self) {
        if let Some(tabs) = self.tabs.borrow().as_ref() {
            // It fails only for a closed channel.
            let _ = tabs.post_message(&JsValue::NULL);
        }
    }

    /// Updates the current session's list entry.
    pub(super) fn enlist(self: &Rc<Self>) {
        let (number, session) = (self.number(), self.session.borrow());
        let Some((number, session)) = number.zip(session.as_ref()) else { return };
        self.list_at_ms.set(self.now_ms() + ENLIST_EVERY_MS);
        let engine = session.run().engine().name;
        let bytes = self.bytes();
        let change = move |entry: &mut Entry| {
            (entry.opened_ms, entry.bytes) = (today_ms(), bytes);
            engine.clone_into(&mut entry.engine);
        };
        // The session is stored even if this update fails.
        let shell = Rc::clone(self);
        spawn_local(async move { drop(shell.change_entry(number, Box::new(change)).await) });
    }

    /// Changes a list entry. The page shows the current session's name, so it gets that session's entry.
    async fn change_entry(
        &self,
        number: u32,
        change: Box<dyn FnOnce(&mut Entry)>,
    ) -> Result<(), StoreError> {
        let entry = registry::change(number, change).await?;
        self.announce();
        if self.number() == Some(number) {
            self.entry.replace(entry.clone());
            self.say(&Event::Named(entry));
        }
        Ok(())
    }

    /// Returns the size of the current session's disks.
    fn bytes(&self) -> u64 {
        self.session.borrow().as_ref().map_or(0, |it| it.run().world().file_bytes())
    }

    /// Lists all sessions of this browser.
    pub(super) async fn list(&self) -> Result<Vec<StoredSession>, Refusal> {
        let (list, locks) = (registry::list().await.map_err(failed)?, held().await);
        let mut found = Vec::new();
        for mut entry in list {
            let place = if self.number() == Some(entry.number) {
                entry.bytes = self.bytes();
                self.entry.replace(entry.clone());
                SessionLocation::Here
            } else if locks.contains(&sessions::lock(entry.number)) {
                SessionLocation::OtherTab
            } else {
                SessionLocation::Closed
            };
            found.push(StoredSession { entry, place });
        }
        Ok(found)
    }

    /// Applies an operation to a stored session.
    pub(super) async fn do_with(
        self: &Rc<Self>,
        request: RequestId,
        id: SessionId,
        act: SessionAct,
    ) -> Result<Answer, Refusal> {
        let list = registry::list().await.map_err(failed)?;
        let entry = list.into_iter().find(|entry| entry.id() == id);
        let entry = entry.ok_or_else(|| failed(StoreError::Deleted))?;
        match act {
            SessionAct::Open => self.open_session(&entry, Ask::IfAvailable).await?,
            SessionAct::TakeOver => self.open_session(&entry, Ask::Steal).await?,
            SessionAct::Save => {
                let name = sessions::database(id.number);
                let database = Database::open_existing(&name, Durability::Relaxed).await;
                let start = |count| Packer::new(files::writer(), count);
                let packer = database.map_err(failed)?.stream(start, Packer::add).await;
                let file = packer.map_err(failed)?.finish(&entry.name);
                let file = file.and_then(|it| files::finish(it, &entry.name));
                return self.attach(request, file);
            }
            SessionAct::Delete => {
                let has_failed =
                    self.session.borrow().is_none() && self.home.get() == Some(id.number);
                if self.number() == Some(id.number) || has_failed {
                    self.return_next();
                }
                self.delete(id.number).await?;
            }
            SessionAct::Rename(name) => {
                let rename = Box::new(move |entry: &mut Entry| entry.rename(&name));
                self.change_entry(id.number, rename).await.map_err(failed)?;
            }
        }
        Ok(Answer::Done)
    }

    /// Deletes a session, which no other tab may have open.
    pub(super) async fn delete(self: &Rc<Self>, number: u32) -> Result<(), Refusal> {
        if self.number() == Some(number) {
            self.discard();
        }
        let lock = self.lock(number, Ask::IfAvailable).await;
        let _lock = lock.ok_or(StorageStatus::HeldByOtherTab)?;
        delete(&sessions::database(number)).await.map_err(failed)?;
        self.parking.borrow_mut().take_stored(number);
        self.change_entry(number, Box::new(|entry| *entry = Entry::default())).await.map_err(failed)
    }
}

/// Returns the entry of a session that has no number yet.
pub(super) fn new_entry(name: &str) -> Entry {
    let now_ms = today_ms();
    let mut entry = Entry { created_ms: now_ms, opened_ms: now_ms, ..Entry::default() };
    entry.rename(name);
    entry
}

pub(super) fn failed(error: StoreError) -> Refusal {
    StorageStatus::from(error).into()
}

#[expect(clippy::cast_possible_truncation, reason = "whole milliseconds are enough")]
#[expect(clippy::cast_sign_loss, reason = "it is after 1970")]
fn today_ms() -> u64 {
    js_sys::Date::now() as u64
}
