//! Lists this browser's stored sessions, and operates on them whether or not they are open.

use std::rc::Rc;

use phrase::Say;
use wasm_bindgen_futures::spawn_local;

use super::Shell;
use web_protocol::{
    Answer, Event, Refusal, SessionAct, SessionLocation, StorageStatus, StoredSession,
};
use web_store::database::{Database, Durability, delete};
use web_store::file::{self, FileError};
use web_store::lock::{Ask, held};
use web_store::sessions::{self, Entry};
use web_store::{Records, StoreError, registry};

/// Milliseconds between updates of the current session's list entry.
const ENLIST_EVERY_MS: f64 = 60_000.0;

impl Shell {
    /// Updates the current session's list entry. A new session also gets its name.
    pub(super) fn enlist(self: &Rc<Self>, name: Option<String>) {
        let (number, session) = (self.number(), self.session.borrow());
        let Some((number, session)) = number.zip(session.as_ref()) else { return };
        self.list_at_ms.set(self.now_ms() + ENLIST_EVERY_MS);
        let engine = session.run().engine().name;
        let bytes = self.bytes();
        let change = move |entry: &mut Entry| {
            let now_ms = today_ms();
            if let Some(name) = name {
                *entry = Entry { created_ms: now_ms, ..Entry::default() };
                entry.rename(&name);
            }
            (entry.opened_ms, entry.bytes) = (now_ms, bytes);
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
        if self.number() == Some(number) {
            self.say(&Event::Named(entry));
        }
        Ok(())
    }

    /// Returns the size of the current session's disks.
    fn bytes(&self) -> u64 {
        let session = self.session.borrow();
        let machines = session.as_ref().map_or(&[][..], |it| it.run().world().machines());
        machines.iter().map(|machine| machine.disk.used_bytes()).sum()
    }

    /// Lists all sessions of this browser.
    pub(super) async fn list(&self) -> Result<Answer, Refusal> {
        let (list, locks) = (registry::list().await.map_err(failed)?, held().await);
        let mut found = Vec::new();
        for mut entry in list {
            let place = if self.number() == Some(entry.number) {
                entry.bytes = self.bytes();
                SessionLocation::Here
            } else if locks.contains(&sessions::lock(entry.number)) {
                SessionLocation::OtherTab
            } else {
                SessionLocation::Closed
            };
            found.push(StoredSession { entry, place });
        }
        Ok(Answer::Sessions(found))
    }

    /// Applies an operation to a stored session.
    pub(super) async fn do_with(
        self: &Rc<Self>,
        number: u32,
        act: SessionAct,
    ) -> Result<Answer, Refusal> {
        let change: Box<dyn FnOnce(&mut Entry)> = match act {
            SessionAct::Open | SessionAct::TakeOver => {
                let ask = if act == SessionAct::Open { Ask::IfAvailable } else { Ask::Steal };
                return self.open_session(number, ask).await;
            }
            SessionAct::Save => {
                let records = records(number).await.map_err(failed)?;
                let file = file::pack_records(&records.into_pairs()).map(Answer::File);
                let refused = |why: FileError| Refusal::NotPossible { message: why.say() };
                return file.map_err(refused);
            }
            SessionAct::Delete => {
                if self.number() == Some(number) {
                    self.return_next();
                }
                self.delete(number).await?;
                Box::new(|entry| *entry = Entry::default())
            }
            SessionAct::Rename(name) => Box::new(move |entry| entry.rename(&name)),
        };
        self.change_entry(number, change).await.map_err(failed)?;
        Ok(Answer::Done)
    }

    /// Deletes a session, which no other tab may have open.
    pub(super) async fn delete(self: &Rc<Self>, number: u32) -> Result<(), Refusal> {
        if self.number() == Some(number) {
            self.discard();
        }
        let lock = self.lock(number, Ask::IfAvailable).await;
        let _lock = lock.ok_or(StorageStatus::HeldByOtherTab)?;
        delete(&sessions::database(number)).await.map_err(failed)
    }
}

async fn records(number: u32) -> Result<Records, StoreError> {
    Database::open(&sessions::database(number), Durability::Relaxed).await?.read().await
}

fn failed(error: StoreError) -> Refusal {
    StorageStatus::from(error).into()
}

#[expect(clippy::cast_possible_truncation, reason = "whole milliseconds are enough")]
#[expect(clippy::cast_sign_loss, reason = "it is after 1970")]
fn today_ms() -> u64 {
    js_sys::Date::now() as u64
}
