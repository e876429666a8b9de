//! Remembers which stored session this tab has open.
//!
//! A reload returns to that session, even if other tabs have opened different sessions. If the browser blocks site
//! data, the most recently used session opens instead.

use web_sys::Storage;

const SESSION_KEY: &str = "quorarium-session";
/// Exists from a [`note_stop`] until the next worker starts.
const STOPPED_KEY: &str = "quorarium-stopped";

fn storage() -> Option<Storage> {
    web_sys::window()?.session_storage().ok()?
}

/// Returns the number of this tab's session.
pub(super) fn session() -> Option<u32> {
    storage()?.get_item(SESSION_KEY).ok()??.parse().ok()
}

/// Stores the session number for the lifetime of the tab.
pub(super) fn remember(session: u32) {
    let kept = storage().map(|storage| storage.set_item(SESSION_KEY, &session.to_string()));
    // If storage is blocked, a reload opens the most recently used session.
    drop(kept);
}

/// Tells the worker after the next reload that this one has stopped.
pub(crate) fn note_stop() {
    // If storage is blocked, the tab has no stored session either.
    drop(storage().map(|storage| storage.set_item(STOPPED_KEY, "true")));
}

/// Returns whether the tab's previous worker has stopped, and forgets that.
pub(super) fn take_stop() -> bool {
    storage().is_some_and(|storage| {
        matches!(storage.get_item(STOPPED_KEY), Ok(Some(_)))
            && storage.remove_item(STOPPED_KEY).is_ok()
    })
}
