//! Selects what one accident deleted, so that a recovery does not bring back what was deleted on purpose before it.

use phrase::{Phrase, say};

use super::notes::{Notes, Topic};
use crate::store::{Deleted, Deletion, Listed, NamespaceDeletion};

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
    objects.retain(|listed| {
        let (id, namespace) = (&listed.id, deleted.of_namespace(&listed.cluster, listed.id.home()));
        if id.is_namespace() && namespace.is_some_and(|it| !it.is_complete) {
            let gap = say!("a compaction has removed part of its deletion, so objects may be missing without a note");
            notes.add(Topic::ToDo, id, gap);
        }
        let revision = match since {
            Since::Revision(revision) => Some(revision),
            Since::NamespaceDeletion => namespace.and_then(|it| it.start).map(|start| start - 1),
        };
        let Some(deletion) = &listed.deletion else {
            return deleted.is_doomed(listed) || deleted.replaced_at(listed) > revision;
        };
        if let Some(why) = revision.and_then(|revision| why_earlier(deletion, revision, since)) {
            notes.add(Topic::LeftOut, id, why);
            return false;
        }
        if let (Since::NamespaceDeletion, Some(doubt)) = (since, namespace.and_then(doubt)) {
            notes.add(Topic::ToDo, id, doubt);
        }
        true
    });
}

fn why_earlier(deletion: &Deletion, revision: i64, since: Since) -> Option<Phrase> {
    Some(match since {
        _ if *deletion.within.start() > revision => return None,
        _ if *deletion.within.end() > revision => {
            say!("the files do not show whether the deletion came after revision {revision}")
        }
        Since::Revision(_) => say!("deleted at revision {revision} or earlier"),
        Since::NamespaceDeletion => {
            say!("deleted before the namespace, whose deletion began at revision {}", revision + 1)
        }
    })
}

/// Returns why the deletion of a Namespace may not be what deleted an object.
fn doubt(namespace: NamespaceDeletion) -> Option<Phrase> {
    if namespace.start.is_none() {
        Some(say!(
            "the files do not show when the deletion of the namespace began; check that nothing here was deleted on purpose"
        ))
    } else if namespace.is_recreated {
        Some(say!(
            "the namespace was created again; check that nothing here was deleted on purpose since then"
        ))
    } else {
        None
    }
}
