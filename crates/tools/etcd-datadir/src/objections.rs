//! The two findings of `verify` that the checker asks for. Each disqualifies a source, and neither supplies any data.

use std::collections::BTreeSet;

use bytes::Bytes;
use phrase::{Phrase, say};

use crate::matching::{Applied, Matching};
use crate::proof::{Checker, Objections, Witness};
use crate::read::unloaded::Unloaded;
use crate::read::writes::named;
use crate::verify::{Scan, backend_damage};
use crate::{DamageKind, DataDir, Release};
use etcd::mvcc::{FileBackend, Row, Store};
use etcd::restore::DATABASE;

/// Returns the checker for a directory of this release.
pub(crate) fn checker<'a>(
    directory: &'a DataDir,
    scan: &Scan,
    witnesses: &'a [Witness],
    release: &'a Release,
) -> Checker<'a> {
    Checker::new(directory, scan, witnesses, release.rules(), release)
}

impl Objections for Release {
    fn has_damaged_database(&self, member: &DataDir) -> bool {
        let damage = backend_damage(member, DATABASE, *self).0.damage;
        // One valid meta page is enough, and nothing reads the bytes after the last page.
        damage.iter().any(|it| !matches!(it.kind, DamageKind::MetaPage | DamageKind::Length))
    }

    fn other_values(
        &self,
        backup: &Store<FileBackend>,
        entries: &[raft::Entry],
        unloaded: &Unloaded,
    ) -> Option<Phrase> {
        let (rows, index) = (backup.backend(), backup.consistent_index());
        let applied = Applied { entries, unloaded, index, is_end_known: true };
        let found = Matching::new(applied, rows).mismatches(applied, rows, &|_| false);
        let damaged =
            found.damaged.values().filter_map(|row| Some(row.slice_ref(Row::read(row)?.key)));
        let keys: BTreeSet<Bytes> =
            damaged.chain(found.suspect.0.into_iter().map(|it| it.1)).collect();
        (!keys.is_empty())
            .then(|| say!("the WAL has other values for {}", named(&Vec::from_iter(&keys))))
    }
}
