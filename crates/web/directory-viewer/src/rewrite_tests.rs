//! Tests that repaired and exported files open again.
#![expect(clippy::wildcard_enum_match_arm, reason = "a test says which answer it wants")]

use std::fs;

use files::report::{Finding, Findings, Note, NoteKind, Verdict};
use phrase::Phrase;

use super::directory::Directory;
use super::dropped::Dropped;
use super::rewrite::Rewritten;
use web_protocol::directory::{DirectoryReply, ExportOptions, Past, Question, Rewrite};

fn open(name: &str, bytes: Vec<u8>) -> Directory {
    Directory::open(name, vec![Dropped::new(name, bytes)], "").expect(name)
}

pub(super) fn repaired(directory: &Directory) -> Result<Rewritten, Phrase> {
    directory.rewrite(&Rewrite::Repair { release: String::new() })
}

/// Opens the new file as a user would after downloading it.
pub(super) fn reopened(made: &Rewritten) -> Directory {
    let mut bytes = Vec::new();
    made.write(1_600_000_000, &mut bytes).expect("in memory");
    open(&made.name, bytes)
}

pub(super) fn verdict(directory: &Directory) -> Findings {
    directory.verify("").expect("the release that wrote it")
}

/// Keys with their values, as the page lists them.
fn pairs(directory: &mut Directory) -> Vec<(String, Option<String>)> {
    let asked = Question::Keys {
        revision: 0,
        prefix: String::new(),
        first: 0,
        rows: 200,
        past: Past::default(),
    };
    match directory.answer(&asked) {
        DirectoryReply::Keys(keys) => {
            keys.store.keys.iter().map(|key| (key.key.clone(), key.value.clone())).collect()
        }
        other => panic!("{other:?}"),
    }
}

fn fixture(name: &str) -> Directory {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/e2e/fixtures");
    open(name, fs::read(format!("{folder}/{name}")).expect("it is in the repository"))
}

pub(super) fn lines(notes: &[Note], kind: NoteKind) -> Vec<&str> {
    notes.iter().filter(|note| note.kind == kind).map(|note| note.text.english()).collect()
}

#[test]
#[ignore = "long tier: slow"]
fn every_damaged_directory_of_a_real_server_boots_after_the_repair_and_loses_nothing_more() {
    let Some(folder) = reference::data("corpus") else { return };
    let mut cases: Vec<String> = fs::read_dir(folder.join("etcd"))
        .expect("a folder")
        .map(|entry| entry.expect("an entry").file_name().into_string().expect("plain names"))
        .filter(|name| name.starts_with('E') && name.ends_with(".tar.gz"))
        .collect();
    cases.sort();
    assert!(cases.len() >= 30, "{cases:?}");
    for case in cases {
        let damaged = open(&case, fs::read(folder.join("etcd").join(&case)).expect("it is there"));
        let made = repaired(&damaged).unwrap_or_else(|why| panic!("{case}: {why}"));
        assert_eq!(made.name, case.replace(".tar.gz", "-repaired.tar.gz"));
        let found = verdict(&reopened(&made));
        assert_eq!((found.verdict, found.lost_total), (Verdict::Boots, 0), "{case}: {found:?}");
        // A missing `.snap` file or segment that no server needs is not recreated.
        let is_gone = |damage: &Finding| damage.title.starts_with("missing file: ");
        assert!(found.damage.iter().all(is_gone), "{case}: {found:?}");
    }
}

#[reference::test]
fn repair_loses_nothing_if_the_database_has_what_a_missing_segment_had() {
    let Some(folder) = reference::data("corpus/etcd") else { return };
    let name = "E20_wal_missing_middle_segment.tar.gz";
    let made = repaired(&open(name, fs::read(folder.join(name)).expect("it is there")));
    let notes = made.expect("the database has what the segment had").notes;
    assert_eq!(lines(&notes, NoteKind::NotKept), [""; 0]);
    assert_eq!(lines(&notes, NoteKind::Served), ["revision 272"]);
}

#[test]
fn an_export_is_a_snapshot_file_or_a_directory_with_the_same_keys() {
    let mut source = fixture("n1.tar.gz");
    let kept = pairs(&mut source);
    for (is_snapshot, name) in [(true, "n1-exported.db"), (false, "n1-exported.tar.gz")] {
        let wanted = ExportOptions { is_snapshot, ..ExportOptions::default() };
        let made = source.rewrite(&Rewrite::Export(wanted)).expect("it is intact");
        assert_eq!((made.name.as_str(), lines(&made.notes, NoteKind::NotKept).len()), (name, 0));
        let mut again = reopened(&made);
        assert_eq!(pairs(&mut again), kept, "{name}");
        assert!(verdict(&again).is_fine(), "{name}");
    }
}

#[test]
fn an_export_ends_where_it_is_told_and_refuses_what_is_not_there() {
    let source = fixture("n1.tar.gz");
    let until = |until| {
        source.rewrite(&Rewrite::Export(ExportOptions { until, ..ExportOptions::default() }))
    };
    let made = until(3).expect("revision 3 is there");
    assert_eq!(lines(&made.notes, NoteKind::Served), ["revision 3"]);
    let refused = until(99).expect_err("the last one is 8");
    assert!(refused.contains("future"), "{refused}");
}

#[test]
fn zookeeper_is_repaired_and_exported_as_a_directory() {
    let source = fixture("zookeeper.tar.gz");
    let exported = Rewrite::Export(ExportOptions { until: 1, ..ExportOptions::default() });
    for (rewrite, name, last) in [
        (Rewrite::Repair { release: String::new() }, "zookeeper-repaired.tar.gz", "0x2"),
        (exported, "zookeeper-exported.tar.gz", "0x1"),
    ] {
        let made = source.rewrite(&rewrite).expect("it is intact");
        assert_eq!(made.name, name);
        assert!(lines(&made.notes, NoteKind::Served)[0].ends_with(last), "{:?}", made.notes);
        let found = verdict(&reopened(&made));
        assert_eq!(
            (found.verdict, found.damage_total, found.lost_total),
            (Verdict::Boots, 0, 0),
            "{found:?}"
        );
    }
}
