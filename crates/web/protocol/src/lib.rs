//! The messages between the page and its workers. [`directory`], [`decoder`] and [`search`] have the messages of those
//! workers. The crate root has the simulation worker's messages.
//!
//! The UI sends a [`Command`] in an [`Envelope`], and the worker sends an [`Event`], each as a postcard-encoded
//! `Uint8Array`. A [`Frame`], the view of the world that panels render, is large, so it is sent as a transferred
//! `ArrayBuffer`. No other message is an `ArrayBuffer`. A saved cluster's file can be larger still, so it travels as a
//! `Blob` beside its command or reply.
//!
//! The ordering rules are:
//!
//! - The UI sends nothing before [`Event::Ready`]. Its first command is [`Command::Tab`].
//! - A [`Request`] gets exactly one [`Event::Reply`]. Replies can arrive in any order.
//! - Each command names the run that the user saw. The worker drops a command for any other run; see [`Envelope`].
//! - A run's first frame comes before the reply to the command that opened it, unless a failed store withholds it.
//! - Between [`Command::Leave`] and its [`Event::Left`], frames and events describe a run that the user has left, and
//!   the UI drops them.
//! - The effect of any other command appears in the next frame.
//! - Any write that a reply or frame shows as acknowledged is already in IndexedDB, unless [`StorageStatus`] has
//!   reported that the session is in memory.
//!
//! The page and its workers always come from one build. A self-describing format would gain nothing, and would double
//! the serialization code.

mod caption;
mod command;
mod crash_test;
pub mod decoder;
pub mod directory;
pub mod element;
mod envelope;
mod event;
mod frame;
mod kind;
mod limit;
pub mod quantity;
mod reply;
mod request;
pub mod search;
mod speed;
mod storage;
mod timeline;
#[cfg(target_arch = "wasm32")]
mod wire;

pub use caption::Caption;
pub use command::{Command, Move, ROWS_MAX, RequestId, Selection};
pub use crash_test::{CrashTestAct, CrashTestLink};
pub use envelope::{Envelope, RunId, Target};
pub use event::{Booted, ConsoleLine, Event, Opening, Recovery, Reopening, Usage};
pub use frame::{Frame, FrameError, Playback, Span};
pub use kind::{Rules, RunKind, Saved, Source};
pub use limit::{Limit, TooLarge};
pub use reply::{Answer, ConsoleAnswer, NodeState, Refusal, SessionState};
pub use request::{BranchAct, ExerciseAct, RUN_EVENTS_MAX, Request, SessionAct, StepsAct};
pub use speed::{Speed, SpeedError};
pub use storage::{
    Entry, MAGIC, MemoryReason, SessionId, SessionLocation, StorageStatus, StoredSession, Unsaved,
    UnsavedRun,
};
pub use timeline::{BranchView, Timeline};
#[cfg(target_arch = "wasm32")]
pub use wire::{pack, pack_with_file, unpack, unpack_with_file};

/// A placeholder that a panel replaces with markup, such as a link.
pub const SLOT: char = '\u{fffc}';
