//! Represents the files of a data directory and the reports about them, for any engine.
//!
//! [`DataFile`] is one file, either in memory or read on demand from a [`PageSource`]. Engines describe their
//! findings with the types in [`report`], which the CLI and the web app display without engine-specific code.
//!
//! This crate does not access a file system or parse any server's formats.

pub mod checksum;
mod new_files;
pub mod report;
mod text;

pub use new_files::NewFiles;
pub use paged::{
    CACHE_BYTES_MAX, Content, DataFile, FileReader, PIECE_BYTES, PageSource, PageStore, Paged,
    ReadError,
};
pub use text::decode_text;

/// The most files and directories that are read from an archive or a folder.
pub const FILES_MAX: usize = 20_000;
