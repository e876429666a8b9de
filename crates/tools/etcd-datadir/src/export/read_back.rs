//! Reopens newly written files and compares them with the state that they were written from.
//!
//! The check is independent of the writer: the writer copies backend rows after all compactions, and the expected keys
//! come from the index before the compactions. Both sides are reduced to checksums, so values do not accumulate in
//! memory.

use bytes::Bytes;
use files::checksum::crc32c_append;
use phrase::{Phrase, Say as _, Text, text};

use super::{ExportAs, ExportError, Identity, Written};
use crate::read::rows::main_of;
use crate::{DataDir, DataFile, State};
use etcd::mvcc::{Bucket, KeyRange, Revision};

/// What a store contains up to a revision.
#[derive(Debug, PartialEq, Eq)]
struct Summary {
    /// The number of live keys.
    keys: usize,
    /// The checksum of their rows.
    values: u32,
    /// The checksum of all rows after the compact revision.
    history: u32,
}

impl Summary {
    /// `compacted` is the source's compact revision, which a bump raises in the new files.
    fn of(state: &State, compacted: i64, last: i64) -> Summary {
        let all = KeyRange::all();
        // The empty row of a bump is not a key.
        let keys = state.store().index().range(&all, last).filter(|(key, _)| !key.is_empty());
        let mut live: Vec<Revision> = keys.map(|(_, found)| found.modified).collect();
        live.sort_unstable();
        let (mut values, mut history) = (0, 0);
        state.store().backend().each(Bucket::Key, &mut |name, value| {
            let add = |sum: u32| crc32c_append(crc32c_append(sum, name), value);
            if Revision::from_bytes(name).is_some_and(|at| live.binary_search(&at.revision).is_ok())
            {
                values = add(values);
            }
            if compacted < main_of(name) && main_of(name) <= last {
                history = add(history);
            }
        });
        Summary { keys: live.len(), values, history }
    }
}

/// What the new files must contain. It does not borrow the state, so only one index is in memory at a time.
pub(super) struct Expected<'a> {
    summary: Summary,
    compacted: i64,
    /// The rows of [`OTHER_BUCKETS`].
    others: [Vec<(Bytes, Bytes)>; 5],
    /// Users whose passwords are only in the WAL. These passwords are hashed during the write.
    hashed: Vec<Bytes>,
    identity: &'a Identity,
    range: Written,
}

const OTHER_BUCKETS: [Bucket; 5] =
    [Bucket::Lease, Bucket::Alarm, Bucket::Auth, Bucket::AuthUsers, Bucket::AuthRoles];

/// The rows of a bucket, without the values of the `hashed` users.
fn rows(state: &State, bucket: Bucket, hashed: &[Bytes]) -> Vec<(Bytes, Bytes)> {
    let mut rows = state.store().backend().bucket(bucket);
    for (name, value) in &mut rows {
        if bucket == Bucket::AuthUsers && hashed.contains(name) {
            value.clear();
        }
    }
    rows
}

impl<'a> Expected<'a> {
    /// Revisions come from `history`, everything else from `state`.
    pub(super) fn of(
        state: &State,
        history: &State,
        identity: &'a Identity,
        range: Written,
    ) -> Expected<'a> {
        let compacted = history.store().compact_revision();
        let hashed: Vec<Bytes> = state.passwords().keys().cloned().collect();
        let others = OTHER_BUCKETS.map(|bucket| {
            let is_written = range.has_auth || matches!(bucket, Bucket::Lease | Bucket::Alarm);
            if is_written { rows(state, bucket, &hashed) } else { Vec::new() }
        });
        let summary = Summary::of(history, compacted, range.last);
        Expected { summary, compacted, others, hashed, identity, range }
    }

    /// Fails if the files are unreadable or differ from the expected contents.
    pub(super) fn check(&self, files: &[DataFile], form: ExportAs) -> Result<(), ExportError> {
        let unreadable = ExportError::ReadBack;
        let directory =
            DataDir::from_files(files.to_vec()).map_err(|error| unreadable(error.say()))?;
        let read =
            State::before_compactions(&directory).map_err(|error| unreadable(error.say()))?;
        let header = directory.response_header();
        let Identity { id, cluster_id, index, .. } = *self.identity;
        let is_member =
            form == ExportAs::Snapshot || (header.member_id, header.cluster_id) == (id, cluster_id);
        let difference = if is_member && read.backend_index() == index {
            self.difference(&read)
        } else {
            Some(text!("the member or the consistent index differs"))
        };
        let problem = read.problem().map(|problem| problem.say());
        problem.or(difference.map(Phrase::from)).map_or(Ok(()), |why| Err(unreadable(why)))
    }

    fn difference(&self, read: &State) -> Option<Text> {
        let Written { last, bumped, .. } = self.range;
        let store = read.store();
        // Entries that were not known to be committed may add to the state.
        let has_tail = read.applied_index() > read.backend_index();
        let revisions = (bumped.unwrap_or(last), bumped.unwrap_or(self.compacted));
        if !has_tail && (store.revision(), store.compact_revision()) != revisions {
            return Some(text!("the revision or the compact revision differs"));
        }
        if Summary::of(read, self.compacted, last) != self.summary {
            return Some(text!("keys or their history differ"));
        }
        let others = OTHER_BUCKETS.map(|bucket| rows(read, bucket, &self.hashed));
        (!has_tail && others != self.others)
            .then_some(text!("leases, alarms, users or roles differ"))
    }
}
