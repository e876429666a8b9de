//! A handle acknowledges a write only while its files are its own, whatever happens to their paths.

use quorarium_core::{Bolt, Bytes, Change, Disk, Error, Store, Unsynced, Wal};
#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test as test;

type Add = Box<dyn FnMut(&mut Disk, &str) -> Result<(), Error>>;
/// Returns a handle, as a function that adds an item, and the items that it has found.
type Open = fn(&mut Disk, &str) -> Result<(Add, Vec<Bytes>), Error>;
type Edit = fn(&mut Disk, &str) -> Result<(), Error>;

const STORE: Open = |disk, path| {
    let mut store = Store::open(disk, path)?;
    let found = store.list("").into_iter().map(|it| it.key).collect();
    Ok((Box::new(move |disk, item| store.put(disk, item, "").map(drop)), found))
};
const BOLT: Open = |disk, path| {
    let mut db = Bolt::open(disk, path)?;
    let found = db.list("items", "").into_iter().map(|it| it.0).collect();
    Ok((Box::new(move |disk, item| db.write(disk, &[("items", Change::put(item, ""))])), found))
};
const WAL: Open = |disk, path| {
    let (mut wal, found) = Wal::open(disk, path)?;
    let found = found.entries.into_iter().map(|it| it.data).collect();
    Ok((Box::new(move |disk, item| wal.append(disk, item).map(drop)), found))
};

const SEGMENT: &str = "0000000000000000-0000000000000000.wal";
const SNAPSHOT: &str = "0000000000000001-0000000000000001.snap";

const EDITS: [Edit; 7] = [
    |disk, path| disk.remove(path),
    |disk, path| disk.remove(path).and_then(|()| disk.write(path, 0, b"")),
    |disk, path| disk.rename(path, "/away"),
    |disk, path| disk.rename(path, "/away").and_then(|()| disk.rename("/away", path)),
    |disk, path| disk.write("/other", 0, b"").and_then(|()| disk.rename("/other", path)),
    |disk, path| disk.write(path, 0, b"raw"),
    |disk, path| disk.set_len(path, 0),
];

#[test]
fn a_moved_directory_has_one_writer() -> Result<(), Error> {
    for open in [STORE, BOLT, WAL] {
        let disk = &mut Disk::new();
        let (mut old, _) = open(disk, "/old/db")?;
        disk.rename("/old/", "/new/")?;
        open(disk, "/new/db")?.0(disk, "a")?;
        assert_eq!(old(disk, "b"), Err(Error::Closed("/old/db".into())));
        disk.crash(Unsynced::Lost);
        assert_eq!(open(disk, "/new/db")?.1, ["a"]);
    }
    Ok(())
}

#[test]
fn an_edit_under_any_spelling_closes_the_handle_or_fails() -> Result<(), Error> {
    let (segment, snapshot) = (format!("/a/b/c/wal/{SEGMENT}"), format!("/a/b/c/snap/{SNAPSHOT}"));
    let paths = ["/a", "/a/b", "/a/b/c", "/a/b/c/wal", "/a/b/c/snap", &segment, &snapshot];
    let spellings = ["@", "@/", "@//", "/@", "@/.", "/.@", "/a/..@"];
    for path in paths.iter().flat_map(|path| spellings.map(|it| it.replace('@', path))) {
        for (open, edit) in [STORE, BOLT, WAL].into_iter().flat_map(|it| EDITS.map(|e| (it, e))) {
            let disk = &mut Disk::new();
            let ((mut add, _), (mut neighbor, _)) = (open(disk, "/a/b/c")?, open(disk, "/ab")?);
            let is_edited = edit(disk, &path).is_ok();
            neighbor(disk, "a")?;
            if is_edited {
                assert_eq!(add(disk, "a"), Err(Error::Closed("/a/b/c".into())), "{path}");
            } else {
                add(disk, "a")?;
                disk.crash(Unsynced::Lost);
                assert_eq!(open(disk, "/a/b/c")?.1, ["a"], "{path}");
            }
        }
    }
    Ok(())
}

#[test]
fn a_handle_writes_neither_to_a_clone_nor_after_a_crash() -> Result<(), Error> {
    for open in [STORE, BOLT, WAL] {
        let disk = &mut Disk::new();
        let (mut add, _) = open(disk, "/db")?;
        let clone = &mut disk.clone();
        open(clone, "/db")?.0(clone, "a")?;
        assert_eq!(add(clone, "b"), Err(Error::Closed("/db".into())));
        add(disk, "c")?;
        disk.crash(Unsynced::Kept);
        assert_eq!(add(disk, "d"), Err(Error::Closed("/db".into())));
        assert_eq!([open(clone, "/db")?.1, open(disk, "/db")?.1], [["a"], ["c"]]);
    }
    Ok(())
}

#[test]
fn a_store_follows_its_file_through_a_defragmentation() -> Result<(), Error> {
    for edit in EDITS {
        let disk = &mut Disk::new();
        let mut store = Store::open(disk, "/db")?;
        store.defragment(disk)?;
        store.put(disk, "a", "")?;
        store.defragment(disk)?;
        edit(disk, "/db/")?;
        assert_eq!(store.put(disk, "b", ""), Err(Error::Closed("/db".into())));
    }
    Ok(())
}

#[test]
fn a_store_under_a_reserved_name_closes_when_its_file_is_removed() -> Result<(), Error> {
    let mut removed = 0;
    for path in (0..8).map(|number| format!("/db.tmp.{number}")) {
        let disk = &mut Disk::new();
        let mut store = Store::open(disk, "/db")?;
        let (mut add, _) = STORE(disk, &path)?;
        removed += usize::from(store.defragment(disk).is_err());
        assert_eq!(add(disk, "a").is_ok(), disk.exists(&path));
    }
    assert_eq!(removed, 1, "one name is that of the copy");
    Ok(())
}

#[test]
fn a_log_does_not_open_over_a_database() -> Result<(), Error> {
    let (segment, snapshot) = (format!("wal.tmp/{SEGMENT}"), format!("snap/{SNAPSHOT}"));
    for name in ["wal.tmp/db", "wal.tmp/0.tmp", &segment, "wal/0.tmp", "wal/1.tmp", &snapshot] {
        let (disk, path) = (&mut Disk::new(), format!("/l/{name}"));
        if !name.starts_with("wal.tmp") {
            Wal::open(disk, "/l")?;
            disk.remove("/l/wal/0.tmp")?;
        }
        let (mut add, _) = STORE(disk, &path)?;
        add(disk, "a")?;
        let error = Wal::open(disk, "/l").err();
        assert!(matches!(&error, Some(Error::Invalid(text)) if text.contains(&path)), "{error:?}");
        add(disk, "b")?;
        assert_eq!(STORE(disk, &path)?.1, ["a", "b"]);
    }
    Ok(())
}

#[test]
fn a_new_log_does_not_delete_a_log_that_was_moved_aside() -> Result<(), Error> {
    let disk = &mut Disk::new();
    WAL(disk, "/l")?.0(disk, "a")?;
    disk.rename("/l/wal", "/l/wal.tmp")?;
    assert!(matches!(Wal::open(disk, "/l"), Err(Error::Invalid(_))));
    disk.rename("/l/wal.tmp", "/l/wal")?;
    assert_eq!(WAL(disk, "/l")?.1, ["a"]);
    Ok(())
}

#[test]
fn a_log_closes_only_for_files_that_recovery_reads() -> Result<(), Error> {
    let disk = &mut Disk::new();
    let (mut add, _) = WAL(disk, "/l")?;
    for path in ["/l/notes", "/l/snap/db/", "/l/wal/a.broken/"] {
        disk.write(path, 0, b"other")?;
        disk.remove(path)?;
        add(disk, "a")?;
    }
    // The write fails, but it has created a segment.
    disk.set_capacity(0);
    let next = "/l/wal/0000000000000001-0000000000000001.wal";
    assert_eq!(disk.write(next, 0, b"raw"), Err(Error::NoSpace));
    assert_eq!(add(disk, "b"), Err(Error::Closed("/l".into())));
    Ok(())
}

#[test]
fn a_log_that_was_copied_without_syncs_keeps_its_appends() -> Result<(), Error> {
    let (source, disk) = (&mut Disk::new(), &mut Disk::new());
    let (mut wal, _) = Wal::open_with_segment_bytes(source, "/l", 1024)?;
    wal.append(source, [7; 1100])?;
    wal.checkpoint(source, "state")?;
    for folder in ["/l/wal", "/l/snap"] {
        disk.create_dir(folder)?;
        for path in source.list(folder)?.iter().map(|name| format!("{folder}/{name}")) {
            disk.write(&path, 0, &source.read(&path)?)?;
        }
    }
    WAL(disk, "/l")?.0(disk, "a")?;
    disk.crash(Unsynced::Lost);
    assert_eq!(WAL(disk, "/l")?.1, ["a"]);
    Ok(())
}
