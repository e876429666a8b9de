//! Remembers which stored session this tab has open.
//!
//! A reload returns to that session, even if other tabs have opened different sessions. If the browser blocks site
//! data, the most recently used session opens instead.

use web_sys::Storage;

const SESSION_KEY: &str = "quorarium-session";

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
