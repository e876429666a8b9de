//! The state of the sessions dialog.

use web_protocol::StoredSession;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Sessions {
    /// All sessions, most recently used first.
    pub(crate) list: Vec<StoredSession>,
    /// The session whose deletion awaits confirmation.
    pub(crate) doomed: Option<u32>,
}
