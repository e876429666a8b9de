//! Selects what one accident deleted, so that a recovery does not bring back what was deleted on purpose before it.

use phrase::say;

use super::notes::{Notes, Topic};
use crate::store::{Deleted, Listed};

/// The revision after which an object must have been deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Since {
    /// The user's choice. 0 selects every deletion.
    Revision(i64),
    /// For the objects of a deleted Namespace, the start of that deletion. Other objects are all selected.
    NamespaceDeletion,
}

/// Removes the objects that were deleted earlier, or that may have been.
pub fn keep_accident(
    objects: &mut Vec<Listed>,
    deleted: &Deleted,
    since: Since,
    notes: &mut Notes,
) {
    objects.retain(|Listed { cluster, id, deletion, .. }| {
        let Some(deletion) = deletion else {
            if id.is_namespace() {
                notes.add(Topic::ToDo, id, say!("still terminating; wait until it is gone before you apply the file"));
            }
            return true;
        };
        let namespace = deleted.of_namespace(cluster, id.home());
        let revision = match (since, namespace.map(|it| it.start)) {
            (Since::Revision(revision), _) => revision,
            (Since::NamespaceDeletion, Some(Some(start))) => start - 1,
            (Since::NamespaceDeletion, None) => return true,
            (Since::NamespaceDeletion, Some(None)) => {
                let doubt = say!(
                    "the files do not show when the deletion of the namespace began; check that nothing here was \
                     deleted on purpose"
                );
                notes.add(Topic::ToDo, id, doubt);
                return true;
            }
        };
        if *deletion.within.start() > revision {
            return true;
        }
        let why = match since {
            _ if *deletion.within.end() > revision => {
                say!("the files do not show whether the deletion came after revision {revision}")
            }
            Since::Revision(_) => say!("deleted at revision {revision} or earlier"),
            Since::NamespaceDeletion => {
                say!("deleted before the namespace, whose deletion began at revision {}", revision + 1)
            }
        };
        notes.add(Topic::LeftOut, id, why);
        false
    });
}
