//! Finds objects that cause trouble: values that the API server cannot decode, and objects that managers fight over.

use std::cmp::Reverse;

use etcd_datadir::{History, StateError};
use serde::{Deserialize, Serialize};

use super::catalog::{Catalog, Content, Entry};
use super::layout::Id;
use super::steps::Steps;
use crate::decode::{self, DecodeError};

/// The objects with the most versions are examined, each in its last versions.
const EXAMINED_OBJECTS: usize = 20;
const EXAMINED_VERSIONS: usize = 100;
/// An object is contested if its writer changed at least this often.
const TURNS_MIN: usize = 10;

/// An object whose current value cannot be decoded. While it exists, the API server cannot list objects of its kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Undecodable {
    /// The key in etcd.
    pub key: String,
    /// The type and name.
    pub id: Id,
    /// What is wrong.
    pub error: DecodeError,
}

/// An object in which managers overwrite the same field in turn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contested {
    /// The key in etcd.
    pub key: String,
    /// The type and name.
    pub id: Id,
    /// The managers, sorted.
    pub managers: Vec<String>,
    /// How often one of them changed a field that another had just changed.
    pub overwrites: usize,
}

impl Catalog {
    /// Yields the undecodable objects. The catalog must be read with [`Checks::Structure`](super::Checks::Structure).
    pub fn undecodable(
        &self,
        history: &History,
    ) -> impl Iterator<Item = Result<Undecodable, StateError>> {
        self.entries().iter().filter_map(|entry| {
            let stamp = entry.current().filter(|stamp| stamp.content == Content::Undecodable)?;
            let error = history
                .version(stamp.at)
                .map(|found| decode::check(&found.value.unwrap_or_default()).err());
            let found = |error| Undecodable { key: entry.key.clone(), id: entry.id.clone(), error };
            Some(error.transpose()?.map(found))
        })
    }

    /// Returns the contested objects among those with the most versions.
    pub fn contested(&self, history: &History) -> Result<Vec<Contested>, StateError> {
        let mut busy: Vec<&Entry> =
            self.entries().iter().filter(|one| one.versions.len() > TURNS_MIN).collect();
        ordered::sort_by_key(&mut busy, |entry| Reverse(entry.versions.len()));
        busy.iter()
            .take(EXAMINED_OBJECTS)
            .filter_map(|entry| contest(entry, history).transpose())
            .collect()
    }
}

/// Two managers that write different fields, such as spec and status, are not in a contest.
fn contest(entry: &Entry, history: &History) -> Result<Option<Contested>, StateError> {
    let (mut steps, mut managers, mut overwrites) = (Steps::default(), Vec::new(), 0);
    let mut last: Option<(String, Vec<String>)> = None;
    for stamp in &entry.versions[entry.versions.len().saturating_sub(EXAMINED_VERSIONS)..] {
        let step = steps.describe(&history.version(stamp.at)?);
        let paths = step.changes.into_iter().flatten().map(|change| change.path);
        let paths: Vec<String> = paths.filter(|path| path != "metadata.generation").collect();
        let next = step.writer.map(|writer| (writer.manager, paths));
        if let (Some((before, old)), Some((manager, new))) = (&last, &next)
            && before != manager
            && new.iter().any(|path| old.contains(path))
        {
            managers.extend([before.clone(), manager.clone()]);
            overwrites += 1;
        }
        last = next;
    }
    ordered::sort_by(&mut managers, Ord::cmp);
    managers.dedup();
    let found = Contested { key: entry.key.clone(), id: entry.id.clone(), managers, overwrites };
    Ok((overwrites >= TURNS_MIN).then_some(found))
}
