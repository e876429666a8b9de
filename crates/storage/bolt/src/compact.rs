//! Implements etcd's defragmentation, which copies a database to a new file without its free pages.
//!
//! Buckets and keys are copied in order, with pages filled to 90%, in transactions of at most [`ITEMS_PER_TX`] items.
//! The copy has a temporary name and replaces the original only when it is durable, so a power failure leaves one
//! complete file. Nested buckets and sequence numbers are copied too, although etcd does not use them.
//!
//! Unlike etcd, this also syncs the directory before it uses the copy. Otherwise a power failure could undo the rename
//! and lose later writes. Source: etcd release-3.4, `mvcc/backend/backend.go` (`defrag`, `defragdb`).

use bytes::Bytes;
use disk::{Disk, Ticket};

use super::commit::{Commit, Progress};
use super::db::{Db, DbError};
use super::tx::{BucketId, Tx, sound};
use super::{Bucket, Cursor, File, Item};

/// Maximum number of items copied in one transaction.
pub const ITEMS_PER_TX: usize = 10_000;
/// Page fill, in percent.
const FILL_PERCENT: u32 = 90;

/// A defragmentation that is waiting for a sync. The original must not change until it is done.
#[derive(Debug, Clone)]
pub struct Compact {
    source: File,
    copy: Db,
    path: String,
    temporary: String,
    /// The path of buckets being copied, each with its last copied key.
    ancestors: Vec<(Bytes, Option<Bytes>)>,
    /// The last top-level bucket that was copied or started.
    root_after: Option<Bytes>,
    phase: Phase,
}

#[derive(Debug, Clone)]
enum Phase {
    Create(Ticket),
    Commit { commit: Commit, is_last: bool },
    Rename(Ticket),
}

/// The state of a defragmentation after a sync completes.
#[derive(Debug, Clone)]
pub enum CompactProgress {
    /// The copy is still waiting for a sync.
    Waiting(Box<Compact>),
    /// The copy has replaced the original.
    Done(Box<Db>),
}

impl Compact {
    /// Starts copying the database at `path` to `temporary`, which must be a new file in the same directory.
    pub fn begin(
        db: &Db,
        disk: &mut Disk,
        path: &str,
        temporary: &str,
    ) -> Result<Compact, DbError> {
        let id = disk.create(temporary)?;
        let mut options = db.options;
        options.page_bytes = db.file.meta().page_bytes;
        let (copy, ticket) = Db::create(disk, id, options)?;
        Ok(Compact {
            source: db.file.clone(),
            copy,
            path: path.into(),
            temporary: temporary.into(),
            ancestors: Vec::new(),
            root_after: None,
            phase: Phase::Create(ticket),
        })
    }

    /// The sync that the copy is waiting for.
    pub fn ticket(&self) -> Ticket {
        match &self.phase {
            Phase::Create(ticket) | Phase::Rename(ticket) => *ticket,
            Phase::Commit { commit, .. } => commit.ticket(),
        }
    }

    /// The name of the copy until it replaces the original.
    pub fn temporary(&self) -> &str {
        &self.temporary
    }

    /// Whether the copy is durable and has the name of the original.
    pub fn is_whole(&self) -> bool {
        matches!(self.phase, Phase::Rename(_))
    }

    /// Handles a completed sync. Unrelated tickets are ignored.
    pub fn on_synced(
        mut self,
        ticket: Ticket,
        disk: &mut Disk,
    ) -> Result<CompactProgress, DbError> {
        if ticket != self.ticket() {
            return Ok(CompactProgress::Waiting(Box::new(self)));
        }
        self.phase = match self.phase.clone() {
            Phase::Create(_) => self.copy_some(disk)?,
            Phase::Commit { commit, is_last } => {
                match commit.on_synced(ticket, &mut self.copy, disk)? {
                    Progress::Waiting(commit) => Phase::Commit { commit, is_last },
                    Progress::Done if is_last => self.rename(disk)?,
                    Progress::Done => self.copy_some(disk)?,
                }
            }
            Phase::Rename(_) => {
                let options = self.copy.options;
                let db = Db::open(disk, self.copy.id, options)?;
                return Ok(CompactProgress::Done(Box::new(db)));
            }
        };
        Ok(CompactProgress::Waiting(Box::new(self)))
    }

    /// Blocks until the copy has replaced the original, and returns it. See [`Disk::wait`].
    pub fn wait(self, disk: &mut Disk) -> Result<Db, DbError> {
        let mut waiting = Some(self);
        let mut copy = None;
        disk.wait(|disk, ticket| {
            match waiting.take().map(|compact| compact.on_synced(ticket, disk)).transpose()? {
                Some(CompactProgress::Waiting(compact)) => waiting = Some(*compact),
                Some(CompactProgress::Done(db)) => copy = Some(*db),
                None => {}
            }
            Ok::<(), DbError>(())
        })?;
        Ok(copy.expect("the copy waits only for syncs"))
    }

    fn rename(&self, disk: &mut Disk) -> Result<Phase, DbError> {
        disk.rename(&self.temporary, &self.path)?;
        Ok(Phase::Rename(disk.sync_dir(directory_of(&self.path))?))
    }

    /// Copies one transaction's worth of items.
    fn copy_some(&mut self, disk: &mut Disk) -> Result<Phase, DbError> {
        let source = self.source.clone();
        let mut tx = self.copy.begin();
        let mut left = ITEMS_PER_TX;
        let is_last = self.copy_items(&source, &mut tx, &mut left);
        self.copy.has_small_map = true;
        let commit = self.copy.commit(tx, disk)?;
        Ok(Phase::Commit { commit, is_last })
    }

    /// Copies up to `left` items. Returns `true` if none remain.
    fn copy_items(&mut self, source: &File, tx: &mut Tx, left: &mut usize) -> bool {
        loop {
            let (bucket, after) = self.here(source);
            let target = self.target(tx, &bucket);
            let mut cursor = bucket.cursor();
            let mut item = go_after(&mut cursor, after.as_deref());
            loop {
                let Some(Item { key, value, is_bucket, .. }) = item else {
                    if self.ancestors.pop().is_none() {
                        return true;
                    }
                    break;
                };
                if *left == 0 {
                    return false;
                }
                *left -= 1;
                self.set_after(key.clone());
                if is_bucket {
                    self.ancestors.push((key, None));
                    break;
                }
                tx.put_bytes(target, &key, value).expect("what a database holds can be put");
                item = sound(cursor.next());
            }
        }
    }

    fn set_after(&mut self, key: Bytes) {
        match self.ancestors.last_mut() {
            Some((_, after)) => *after = Some(key),
            None => self.root_after = Some(key),
        }
    }

    /// Returns the current source bucket and its last copied key.
    fn here<'a>(&self, source: &'a File) -> (Bucket<'a>, Option<Bytes>) {
        let mut bucket = source.root();
        for (name, _) in &self.ancestors {
            bucket = sound(bucket.bucket(name)).expect("the source does not change");
        }
        let after = self.ancestors.last().map_or(&self.root_after, |(_, after)| after);
        (bucket, after.clone())
    }

    /// Returns the current bucket in the copy.
    fn target(&self, tx: &mut Tx, source: &Bucket<'_>) -> BucketId {
        let mut bucket = tx.root();
        for (name, _) in &self.ancestors {
            let made = tx.create_bucket_if_missing(bucket, name);
            bucket = made.expect("a name of the source is a name");
        }
        if tx.sequence(bucket) != source.sequence() {
            tx.set_sequence(bucket, source.sequence());
        }
        tx.set_fill_percent(bucket, FILL_PERCENT);
        bucket
    }
}

/// Returns the parent directory of an absolute path.
pub fn directory_of(path: &str) -> &str {
    path.rsplit_once('/')
        .map(|(directory, _)| directory)
        .filter(|name| !name.is_empty())
        .unwrap_or("/")
}

fn go_after(cursor: &mut Cursor<'_>, after: Option<&[u8]>) -> Option<Item> {
    let Some(after) = after else { return sound(cursor.first()) };
    match sound(cursor.seek(after)) {
        Some(found) if found.key[..] == *after => sound(cursor.next()),
        found => found,
    }
}
