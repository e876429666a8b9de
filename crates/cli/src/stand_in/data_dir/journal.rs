//! Updates etcd's files in place, through a redo journal.
//!
//! Writing in place keeps a file's owner, permissions and links. It also gives the new data to an etcd that has opened
//! the database and waits for its lock.
//!
//! 1. **Prepare.** Each change becomes a journal file next to its target, and its disk space is reserved. An error or
//!    a crash leaves the old data.
//! 2. **Commit.** A marker overwrites the database's meta pages. etcd now refuses to start, so it never sees a mix of
//!    old and new files.
//! 3. **Apply.** The changes are made. The block with the first meta page is written last.
//!
//! Startup repeats step 3 if the database has the marker. Otherwise it deletes the journal, which is either unfinished
//! or obsolete. A journal therefore never overwrites what etcd or a restore has written since.

use std::fs::{self, File};
use std::io;

use etcd_datadir::{DataFile, PATCH_SUFFIX, WRITE_MARKER};

use super::file_io::{self, at, read_at, write_at};
use super::member::{DATABASE, FOLDERS, Member, Role};
use super::patch::{self, Patch};

/// The offsets at which a meta page can start, for page sizes from 4 KiB to 64 KiB.
const META_OFFSETS: [u64; 6] = [0, 1 << 12, 1 << 13, 1 << 14, 1 << 15, 1 << 16];

/// What a journal file does to its target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// The journal file is renamed to its target.
    Create,
    Patch,
    Remove,
}

impl Change {
    fn suffix(self) -> &'static str {
        match self {
            Change::Create => ".quorarium-create",
            Change::Patch => PATCH_SUFFIX,
            Change::Remove => ".quorarium-remove",
        }
    }

    /// The path of the journal file for a target.
    pub(super) fn file(self, member: &Member, target: &str) -> std::path::PathBuf {
        member.path(&format!("{target}{}", self.suffix()))
    }
}

/// Gives the directory these files, and removes the files in `removed`.
pub(super) fn write(member: &Member, files: &[DataFile], removed: &[&str]) -> io::Result<()> {
    check_in_place(member, DATABASE)?;
    if let Err(error) = prepare(member, files, removed) {
        // The next startup deletes the journal if this fails too.
        let _ = discard(member);
        return Err(io::Error::other(format!("{error}; the directory keeps its earlier data")));
    }
    commit(member).and_then(|()| apply(member)).map_err(|error| {
        io::Error::other(format!("{error}; start the stand-in again to complete the write"))
    })
}

/// Completes a committed update, and deletes any other journal. Returns whether it completed an update.
pub(super) fn recover(member: &Member) -> io::Result<bool> {
    let mut start = [0; WRITE_MARKER.len()];
    read_at(&member.database, 0, &mut start)?;
    let is_committed = start == WRITE_MARKER;
    if is_committed { apply(member) } else { discard(member) }?;
    Ok(is_committed)
}

fn prepare(member: &Member, files: &[DataFile], removed: &[&str]) -> io::Result<()> {
    for file in files {
        prepare_file(member, file).map_err(at(&file.path))?;
    }
    for target in removed {
        member.owner.create_file(&Change::Remove.file(member, target))?;
    }
    sync_folders(member)
}

fn prepare_file(member: &Member, new: &DataFile) -> io::Result<()> {
    let create = |change: Change| member.owner.create_file(&change.file(member, &new.path));
    let role = Role::of(&new.path);
    let (old, forced) = match member.file(&new.path) {
        Some(old) if role == Some(Role::Database) => (old, &META_OFFSETS[..]),
        Some(old) if patch::is_equal(old, new)? => return Ok(()),
        Some(old) if role == Some(Role::Segment) => (old, &[][..]),
        // etcd never changes a snapshot file in place either.
        _ => return patch::fill(&create(Change::Create)?, new),
    };
    check_in_place(member, &new.path)?;
    let patch = Patch::write(create(Change::Patch)?, old, new, forced)?;
    // etcd accepts an empty database, but not one of zeros.
    if old.metadata()?.len() > 0 { patch.reserve(old) } else { Ok(()) }
}

fn check_in_place(member: &Member, target: &str) -> io::Result<()> {
    let replaced = || io::Error::other("the file was deleted or replaced while the server ran");
    member.is_at_its_path(target).then_some(()).ok_or_else(replaced)
}

fn commit(member: &Member) -> io::Result<()> {
    let database = &*member.database;
    let len = database.metadata()?.len();
    write_at(database, 0, WRITE_MARKER)?;
    // Without the first marker on disk, the others would be damage.
    database.sync_all()?;
    for offset in META_OFFSETS.into_iter().filter(|offset| (1..len).contains(offset)) {
        write_at(database, offset, WRITE_MARKER)?;
    }
    database.sync_all()
}

fn apply(member: &Member) -> io::Result<()> {
    let database = open_patch(member, DATABASE)?;
    apply_to_others(member)?;
    let is_meta = |offset| META_OFFSETS.contains(&offset);
    database.apply(&member.database, |offset| !is_meta(offset))?;
    // A meta page must not be valid before the pages after it.
    for (offset, block) in database.blocks(is_meta)?.iter().rev() {
        write_at(&member.database, *offset, block)?;
        member.database.sync_data()?;
    }
    discard(member)
}

/// Makes the changes to segments and snapshots.
fn apply_to_others(member: &Member) -> io::Result<()> {
    for (change, target) in changes(member)? {
        let path = member.path(&target);
        match change {
            _ if matches!(Role::of(&target), None | Some(Role::Database)) => Ok(()),
            Change::Create => fs::rename(change.file(member, &target), &path),
            Change::Patch => {
                let file = member.file(&target).ok_or(io::ErrorKind::NotFound.into());
                file.and_then(|file| open_patch(member, &target)?.apply(file, |_| true))
            }
            Change::Remove => file_io::remove(&path),
        }
        .map_err(at(&target))?;
    }
    sync_folders(member)
}

fn open_patch(member: &Member, target: &str) -> io::Result<Patch> {
    let path = Change::Patch.file(member, target);
    File::open(&path).map(Patch).map_err(at(&path))
}

/// Lists the journal's changes with their targets.
fn changes(member: &Member) -> io::Result<Vec<(Change, String)>> {
    let parse = |name: String| {
        let target =
            |change: Change| Some((change, name.strip_suffix(change.suffix())?.to_owned()));
        [Change::Create, Change::Patch, Change::Remove].into_iter().find_map(target)
    };
    Ok(member.list()?.into_iter().filter_map(parse).collect())
}

/// Deletes the journal. The next update syncs the folders before it commits.
fn discard(member: &Member) -> io::Result<()> {
    let remove =
        |(change, target): (Change, String)| file_io::remove(&change.file(member, &target));
    changes(member)?.into_iter().try_for_each(remove)
}

fn sync_folders(member: &Member) -> io::Result<()> {
    FOLDERS.into_iter().try_for_each(|folder| file_io::sync_folder(&member.path(folder)))
}

#[cfg(test)]
mod tests {
    use std::path::{Path, PathBuf};

    use super::*;

    const PURGED: &str = "member/wal/0000000000000000-0000000000000000.wal";
    const LAST: &str = "member/wal/0000000000000001-0000000000000005.wal";
    const SNAPSHOT: &str = "member/snap/0000000000000002-0000000000000009.snap";

    fn file(path: &str, byte: u8, len: usize) -> DataFile {
        DataFile::new(path, vec![byte; len], 0)
    }

    fn old() -> Vec<DataFile> {
        vec![file(DATABASE, 1, 1 << 17), file(PURGED, 2, 100), file(LAST, 3, 9000)]
    }

    /// The database's first blocks stay the same, and the last segment shrinks.
    fn new() -> Vec<DataFile> {
        let database = DataFile::new(DATABASE, [vec![1; 1 << 14], vec![4; 1 << 17]].concat(), 0);
        vec![file(SNAPSHOT, 5, 10), database, file(LAST, 6, 5000)]
    }

    /// Returns a directory with the old files, in which an update stopped after some steps.
    fn interrupted(name: &str, steps: usize) -> PathBuf {
        let root = std::env::temp_dir().join(format!("quorarium-{name}-{}", std::process::id()));
        crate::write_out::directory(&root, &old()).unwrap();
        let member = Member::open(&root).unwrap();
        prepare(&member, &new(), &[PURGED]).unwrap();
        let half = |member: &Member| {
            open_patch(member, DATABASE)?.apply(&member.database, |offset| offset > 1 << 15)
        };
        for step in [commit, apply_to_others, half].into_iter().take(steps) {
            step(&member).unwrap();
        }
        root
    }

    /// Recovers, checks that exactly the expected files are left, and deletes the directory.
    fn recovers_to(root: &Path, expected: &[DataFile]) -> bool {
        let member = Member::open(root).unwrap();
        let has_completed = recover(&member).unwrap();
        assert_eq!(member.list().unwrap().len(), expected.len());
        for file in expected {
            let bytes = fs::read(root.join(&file.path)).unwrap();
            assert!(bytes == file.range(0, file.len()).unwrap(), "{}", file.path);
        }
        fs::remove_dir_all(root).unwrap();
        has_completed
    }

    #[test]
    fn an_update_is_completed_from_any_step_after_its_commit() {
        for steps in 1..=3 {
            assert!(recovers_to(&interrupted("committed", steps), &new()), "{steps}");
        }
    }

    #[test]
    fn an_update_before_its_commit_leaves_the_old_data_and_reserved_zeros() {
        let mut expected = old();
        expected[0] = DataFile::new(DATABASE, vec![1; 1 << 17], new()[1].len());
        assert!(!recovers_to(&interrupted("prepared", 0), &expected));
    }

    #[test]
    fn a_journal_is_not_applied_to_a_restored_database() {
        let root = interrupted("restored", 1);
        fs::write(root.join(DATABASE), vec![1; 1 << 17]).unwrap();
        assert!(!recovers_to(&root, &old()));
    }
}
