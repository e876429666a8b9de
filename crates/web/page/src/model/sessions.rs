//! The state of the sessions dialog.

use web_protocol::{SessionId, StoredSession};

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Sessions {
    /// All sessions, most recently used first when the dialog opened.
    pub(crate) list: Vec<StoredSession>,
    /// The session whose deletion awaits confirmation.
    pub(crate) doomed: Option<SessionId>,
}

impl Sessions {
    /// Takes a newer list. Rows keep their order and new rows come last, so that no other row moves under a click.
    pub(crate) fn refreshed(&self, mut list: Vec<StoredSession>) -> Sessions {
        let place = |one: &StoredSession| {
            let place = self.list.iter().position(|shown| shown.entry.id() == one.entry.id());
            place.unwrap_or(usize::MAX)
        };
        ordered::sort_by_key(&mut list, place);
        Sessions { list, doomed: self.doomed }
    }
}

#[cfg(test)]
mod tests {
    use web_protocol::{Entry, SessionLocation};

    use super::*;

    fn list(numbers: &[u32]) -> Vec<StoredSession> {
        let session = |number: &u32| StoredSession {
            entry: Entry { number: *number, ..Entry::default() },
            place: SessionLocation::Closed,
        };
        numbers.iter().map(session).collect()
    }

    #[test]
    fn a_newer_list_moves_no_row_up_past_another() {
        let shown = Sessions::default().refreshed(list(&[3, 1, 2]));
        assert_eq!(shown.list, list(&[3, 1, 2]));
        assert_eq!(shown.refreshed(list(&[5, 2, 4, 3])).list, list(&[3, 2, 5, 4]));
    }
}
