//! Finds Secrets whose clear text remains in free pages or in the WAL, after they were encrypted or deleted.
//!
//! It searches raw bytes, as `grep` would. A value whose first bytes were overwritten is not found.

use std::collections::BTreeSet;

use etcd_datadir::{FreePages, History, Search, StateError};
use serde::Serialize;

use super::catalog::{Catalog, Content};
use super::summary::NAMES_MAX;
use crate::decode::secret_start;

/// Where clear text remains outside the keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Exposure {
    /// In the free pages of the database.
    pub secrets_in_free_pages: Exposed,
    /// In the WAL's files.
    pub secrets_in_wal: Exposed,
}

/// Secrets that are not in clear text now.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Exposed {
    /// Their number.
    pub count: usize,
    /// The first of them, as `NAMESPACE/NAME`.
    pub names: Vec<String>,
}

impl Catalog {
    /// Searches the free pages and the WAL.
    pub fn exposure(
        &self,
        history: &History,
        free: Option<&FreePages>,
    ) -> Result<Exposure, StateError> {
        Ok(Exposure {
            secrets_in_free_pages: self
                .exposed(&|it| free.map_or(Ok(()), |free| free.search(it)))?,
            secrets_in_wal: self.exposed(&|search| history.search_wal(search))?,
        })
    }

    fn exposed(
        &self,
        search: &dyn Fn(&mut Search<'_>) -> Result<(), StateError>,
    ) -> Result<Exposed, StateError> {
        let mut paths = BTreeSet::new();
        let found = &mut |bytes: &[u8]| _ = paths.insert(secret_start::path(bytes));
        search(&mut Search { markers: &secret_start::MARKERS, found })?;
        for entry in self.entries().iter().filter(|entry| entry.id.is_secret()) {
            if entry.current().is_some_and(|stamp| stamp.content == Content::Plain) {
                paths.remove(&entry.id.path());
            }
        }
        Ok(Exposed { count: paths.len(), names: paths.into_iter().take(NAMES_MAX).collect() })
    }
}
