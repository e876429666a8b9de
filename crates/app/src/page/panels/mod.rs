//! What the page draws.

pub(crate) mod cards;
pub(crate) mod console;
pub(crate) mod directory;
pub(crate) mod events;
pub(crate) mod glyph;
pub(crate) mod logs;
pub(crate) mod notices;
mod place;
pub(crate) mod scenarios;
mod scroll;
mod search;
pub(crate) mod server;
mod size;
pub(crate) mod source;
pub(crate) mod stage;
pub(crate) mod tabs;
mod text;
pub(crate) mod timeline;
pub(crate) mod topbar;
pub(crate) mod trail;
pub(crate) mod transport;
mod watches;
