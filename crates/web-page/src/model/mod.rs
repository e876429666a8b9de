//! The UI state, as plain data that is tested without a browser.

pub(crate) mod address;
pub(crate) mod card;
pub(crate) mod completion;
pub(crate) mod console;
pub(crate) mod course;
pub(crate) mod diagram;
pub(crate) mod directory;
pub(crate) mod engine;
pub(crate) mod inspected;
pub(crate) mod invariants;
pub(crate) mod layout;
pub(crate) mod logs;
pub(crate) mod page;
pub(crate) mod requests;
pub(crate) mod sandbox;
pub(crate) mod scenarios;
pub(crate) mod search;
pub(crate) mod sentence;
pub(crate) mod sessions;
pub(crate) mod situation;
pub(crate) mod sources;
pub(crate) mod storage;
pub(crate) mod story;
pub(crate) mod timeline;
pub(crate) mod trail;
pub(crate) mod view_model;
