//! Matches WAL entries with the revisions that they wrote.

pub(crate) mod attempts;
pub(crate) mod numbering;
pub(crate) mod two_histories;
