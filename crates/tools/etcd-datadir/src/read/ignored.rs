//! Reports the files next to a directory or database that no command reads.
//!
//! A Gardener backup is a full snapshot followed by deltas named `Incr-FIRST-LAST-TIME`. Only an export applies them, so
//! other commands report their revisions as lost.

use files::report::{Lost, LostKind};
use phrase::{Phrase, say};

use super::error::first_of;
use super::rows::newest_revision;
use crate::{DataDir, Kind};

/// The revisions that only deltas have.
pub(crate) fn deltas(directory: &DataDir) -> Option<Lost> {
    let mut paths: Vec<String> =
        directory.ignored.iter().filter(|path| last_of(path).is_some()).cloned().collect();
    if paths.is_empty() || directory.kind() == Kind::Etcd {
        return None;
    }
    let newest = directory.backend().ok().as_ref().and_then(newest_revision).unwrap_or(1);
    paths.retain(|path| last_of(path) > Some(newest));
    let last = paths.iter().filter_map(|path| last_of(path)).max()?;
    let detail = say!(
        "the snapshot ends at revision {newest}. Gardener deltas up to revision {last} are not applied: {}. Use \
         `quorarium export` to apply them",
        first_of(&paths)
    );
    let revisions = Lost::new(LostKind::Revisions, &paths[0], detail);
    Some(Lost { revision: Some(newest + 1), last_revision: Some(last), ..revisions })
}

/// Lists the ignored files, except for the deltas that [`deltas`] reports.
pub(crate) fn others(directory: &DataDir) -> Option<Phrase> {
    let has_deltas = deltas(directory).is_some();
    let mut paths = directory.ignored.clone();
    paths.retain(|path| !has_deltas || last_of(path).is_none());
    (!paths.is_empty()).then(|| say!("files that were not read: {}", first_of(&paths)))
}

/// The last revision of a delta.
pub(crate) fn last_of(path: &str) -> Option<i64> {
    path.rsplit('/').next()?.strip_prefix("Incr-")?.split('-').nth(1)?.parse().ok()
}
