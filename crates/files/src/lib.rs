//! The files of a data directory of any engine, and the terms in which their content and state are reported.
//!
//! [`DataFile`] is one file: its bytes, or where they can be read ([`PageSource`]). [`archive`] collects them from
//! archives, within limits. What an engine finds in them is reported in the vocabulary of [`report`], which the
//! command line and the page print without knowing the engine.
//!
//! Nothing here knows a file system or a format of a server.

pub mod archive;
pub mod checksum;
mod file;
mod new_files;
mod paged;
pub mod report;

pub use file::{Content, DataFile, FileReader};
pub use new_files::NewFiles;
pub use paged::{CACHE_BYTES_MAX, PIECE_BYTES, PageSource, PageStore, Paged, ReadError};
