//! Tests the log writer on a simulated disk.

use disk::Disk;
use zookeeper::database::Files;
use zookeeper::txn::{Header, Logged, Txn};
use zookeeper::txnlog::{TxnLog, contains};
use zookeeper::{FileKind, Zxid};

use crate::corpus;

const DIRECTORY: &str = "/version-2";

fn disk() -> Disk {
    let mut disk = Disk::new(1 << 40);
    disk.create_dir(DIRECTORY).unwrap();
    disk
}

fn logged(zxid: i64) -> Logged {
    let header = Header { session: 1, cxid: 1, zxid: Zxid(zxid), time: 5 };
    Logged { header, txn: Txn::CreateSession { timeout_ms: 4000 }, digest: None }
}

fn names(disk: &Disk) -> Vec<String> {
    disk.list(DIRECTORY).unwrap().into_iter().map(|entry| entry.name).collect()
}

/// Writes transactions, each with a commit of its own, and returns the file's bytes and length.
fn write(zxid: Zxid, entries: &[Logged], preallocation_bytes: u64) -> (Vec<u8>, u64) {
    let mut disk = disk();
    let mut log = TxnLog::new(DIRECTORY.into(), preallocation_bytes);
    for logged in entries {
        log.append(&mut disk, logged).unwrap();
        log.commit(&mut disk).unwrap();
    }
    let file = disk.open(&format!("{DIRECTORY}/{}", FileKind::Log.name(zxid))).unwrap();
    (disk.read_range(file, 0..disk.data_end(file)).unwrap(), disk.len(file))
}

#[reference::test]
fn what_a_real_server_has_logged_is_written_with_the_same_bytes() {
    let Some(folder) = corpus::folder() else { return };
    let (mut compared, mut as_long) = (0, 0);
    for case in corpus::cases(&folder) {
        for log in Files::of(&case.files).logs {
            let (mut reader, mut entries) = (log.entries(), Vec::new());
            while let Ok(entry) = reader.read() {
                entries.push(entry.logged);
            }
            let is_named_by_first =
                entries.first().is_some_and(|first| first.header.zxid == log.zxid);
            if !is_named_by_first {
                continue;
            }
            let place = (&case.name, &log.file.path);
            let preallocation_bytes = if log.file.len() > 1 << 26 { 1 << 26 } else { 1 << 16 };
            let (ours, len) = write(log.zxid, &entries, preallocation_bytes);
            let end = reader.offset();
            let theirs = log.file.range(0, end).unwrap();
            assert_eq!(ours[..theirs.len()], *theirs, "{place:?}");
            assert!(ours[theirs.len()..].iter().all(|byte| *byte == 0), "{place:?}");
            compared += 1;
            as_long += usize::from(len == log.file.len());
        }
    }
    assert!(compared > 40, "{compared}");
    // The others were cut, or written without preallocation.
    assert!(as_long * 2 > compared, "{as_long} of {compared}");
}

#[test]
fn a_file_is_longer_than_its_content_by_the_preallocation() {
    let one = write(Zxid(1), &[logged(1)], 64 << 10);
    assert_eq!(one.1, (64 << 10) + 16);
    assert_eq!(write(Zxid(1), &[logged(1)], 0).1, 16 + 13 + 36);
}

#[test]
fn a_rolled_log_goes_on_in_a_file_named_by_its_first_transaction() {
    let (mut disk, mut log) = (disk(), TxnLog::new(DIRECTORY.into(), 0));
    for zxid in 1..=5 {
        assert!(!log.append(&mut disk, &logged(zxid)).unwrap().is_out_of_order);
        if zxid == 3 {
            log.roll(&mut disk).unwrap();
        }
    }
    assert_eq!(names(&disk), ["log.1", "log.4"]);
    let mut commit = || {
        let (tickets, has_next_file) = log.commit(&mut disk).unwrap();
        (tickets.len(), has_next_file)
    };
    assert_eq!(commit(), (1, true), "the first file");
    assert_eq!(commit(), (2, false), "the second file and the directory");
    assert_eq!(commit(), (1, false));
    assert_eq!([5, 6].map(|zxid| contains(&disk, DIRECTORY, Zxid(zxid))), [Ok(true), Ok(false)]);
    assert!(log.append(&mut disk, &logged(5)).unwrap().is_out_of_order, "a server warns");
}
