//! Defines the IndexedDB object stores and keys.
//!
//! Each session has its own database with version [`SCHEMA`]. Keys are out-of-line. Values
//! are `Uint8Array`s of at most [`RECORD_BYTES_MAX`] bytes, because Chromium stores larger values in separate files.
//!
//! | object store | key | value |
//! |---|---|---|
//! | `meta` | `["writer"]` | the writer's epoch and the number of the last slice |
//! | `meta` | `["checkpoint", part]` | head, disk metadata and page list as of the last checkpoint |
//! | `meta` | `["branches", part]` | the user's branches: a length, then the worker's encoding |
//! | `meta` | `["console", part]` | the console transcript, in the same form |
//! | `meta` | `["steps", part]` | the groups, notes, titles and edits of the steps, in the same form |
//! | `meta` | `["bookmark", part]` | where a run with later steps stands, in the same form |
//! | `meta` | `["session", number]` | a session's entry; only in the session list's database |
//! | `slices` | `[number, part]` | a redo slice: all changes since the previous slice |
//! | `pages` | `[node, file, page]` | a disk page as of the last checkpoint |
//! | `actions` | `[piece]` | the recorded actions as append-only text, split into pieces |

use std::fmt;

use serde::{Deserialize, Serialize};

/// Version of the database and of every record in it.
pub const SCHEMA: u8 = 1;

/// Maximum size of a stored value.
pub const RECORD_BYTES_MAX: usize = 60 * 1024;

/// Auxiliary data that is rewritten completely whenever it changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Note {
    /// All branches except the current branch.
    Branches,
    /// The console's lines.
    Console,
    /// What the user has added to the steps.
    Steps,
    /// Where a run with later steps stands.
    Bookmark,
}

impl Note {
    /// Every kind of note.
    pub const ALL: [Self; 4] = [Self::Branches, Self::Console, Self::Steps, Self::Bookmark];

    /// Returns the key of one part of the note.
    pub fn key(self, part: u32) -> Key {
        match self {
            Self::Branches => Key::Branches(part),
            Self::Console => Key::Console(part),
            Self::Steps => Key::Steps(part),
            Self::Bookmark => Key::Bookmark(part),
        }
    }
}

/// An object store.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Store {
    /// Writer and checkpoint.
    Meta,
    /// Redo slices.
    Slices,
    /// Pages of the checkpoint.
    Pages,
    /// Recorded actions.
    Actions,
}

impl Store {
    /// Every object store.
    pub const ALL: [Self; 4] = [Self::Meta, Self::Slices, Self::Pages, Self::Actions];

    /// Returns the object store's name in IndexedDB.
    pub fn name(self) -> &'static str {
        match self {
            Self::Meta => "meta",
            Self::Slices => "slices",
            Self::Pages => "pages",
            Self::Actions => "actions",
        }
    }
}

/// One page of one file of one server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Address {
    /// Server, from 0 in the world's order.
    pub node: u32,
    /// Inode.
    pub file: u32,
    /// Offset in the file divided by the page size.
    pub page: u32,
}

/// The key of one record; saved files have it in this form.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Key {
    /// The writer's epoch and last slice.
    Writer,
    /// A part of the checkpoint.
    Checkpoint(u32),
    /// A part of a redo slice.
    Slice(u64, u32),
    /// A page.
    Page(Address),
    /// A piece of the actions.
    Actions(u32),
    /// A part of the branches.
    Branches(u32),
    /// A part of the console's lines.
    Console(u32),
    /// A session's entry in the session list.
    Session(u32),
    /// A part of what the user has added to the steps.
    Steps(u32),
    /// A part of the bookmark.
    Bookmark(u32),
}

impl Key {
    /// Returns the object store that contains this key.
    pub fn store(self) -> Store {
        match self {
            Self::Writer
            | Self::Checkpoint(_)
            | Self::Branches(_)
            | Self::Console(_)
            | Self::Steps(_)
            | Self::Bookmark(_)
            | Self::Session(_) => Store::Meta,
            Self::Slice(..) => Store::Slices,
            Self::Page(_) => Store::Pages,
            Self::Actions(_) => Store::Actions,
        }
    }
}

/// `pages [0, 5, 12]`
impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let store = self.store().name();
        match self {
            Self::Writer => write!(f, "{store} [\"writer\"]"),
            Self::Checkpoint(part) => write!(f, "{store} [\"checkpoint\", {part}]"),
            Self::Branches(part) => write!(f, "{store} [\"branches\", {part}]"),
            Self::Console(part) => write!(f, "{store} [\"console\", {part}]"),
            Self::Steps(part) => write!(f, "{store} [\"steps\", {part}]"),
            Self::Bookmark(part) => write!(f, "{store} [\"bookmark\", {part}]"),
            Self::Session(number) => write!(f, "{store} [\"session\", {number}]"),
            Self::Slice(number, part) => write!(f, "{store} [{number}, {part}]"),
            Self::Page(Address { node, file, page }) => {
                write!(f, "{store} [{node}, {file}, {page}]")
            }
            Self::Actions(piece) => write!(f, "{store} [{piece}]"),
        }
    }
}
