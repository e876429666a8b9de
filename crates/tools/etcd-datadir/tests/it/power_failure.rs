//! Directories of real etcd whose pages were lost or kept old contents. The hashes are real etcd's, from before the damage.

use etcd_datadir::{Agreement, DamageKind, DataDir, DataFile, ExportAs, RepairError, Repaired};

use crate::corpus;
use crate::fixtures::{DB, listed, without_earlier_commits};
use crate::machine::directory;
use crate::releases::remedy;

fn input(name: &str) -> Option<DataDir> {
    Some(corpus::open(&reference::data("reports5")?, name))
}

fn repaired(input: &DataDir) -> (Repaired, DataDir) {
    let repaired = input.repair(None, 0, Vec::new()).unwrap();
    let output = directory(repaired.files.clone());
    assert!(output.verify(None).is_clean());
    (repaired, output)
}

fn hash(directory: &DataDir) -> u32 {
    directory.state().unwrap().hash_kv(0).unwrap().hash
}

/// The directory that has lost its database, with a backup in its place.
fn with_backup() -> Option<DataDir> {
    let backup =
        corpus::open_file(&reference::data("reports5")?, "backup.db.gz").files()[0].at(DB.into());
    let others = input("database-deleted")?.files().to_vec();
    Some(directory(others.into_iter().filter(|file| file.path != DB).chain([backup]).collect()))
}

#[reference::test]
fn power_failure_old_pages_are_found_and_every_key_is_restored() {
    for (name, keys, revision, right) in [
        ("old-root-page", 96, 635, Some(2_596_361_313)),
        ("old-branch-page", 309, 495, Some(1_617_605_138)),
        ("old-leaf-page", 309, 475, Some(1_681_174_835)),
        ("old-pages-complete-wal", 86, 418, Some(2_366_649_332)),
        ("old-pages-after-restore", 87, 431, None),
        ("old-root-page-harmless", 309, 485, Some(3_180_692_929)),
    ] {
        let Some(input) = input(name) else { return };
        let found = input.verify(None);
        assert!(
            found.damage.iter().any(|one| one.kind == DamageKind::StalePage),
            "{name}: {found:?}"
        );
        assert!(input.export(ExportAs::Snapshot, Vec::new()).is_err(), "{name}");
        let (repaired, output) = repaired(&input);
        assert_eq!((repaired.keys, repaired.served), (keys, Some(revision)), "{name}");
        assert_eq!(repaired.discarded, [""; 0], "{name}");
        assert!(right.is_none_or(|right| right == hash(&output)), "{name}");
    }
}

#[reference::test]
fn power_failure_rows_ahead_of_an_old_root_page_need_no_intact_commit() {
    let Some(input) = input("old-root-page-harmless") else { return };
    let input = directory(without_earlier_commits(input.files().to_vec()));
    assert!(input.verify(None).damage.iter().any(|one| one.kind == DamageKind::StalePage));
    let (repaired, output) = repaired(&input);
    assert_eq!((repaired.served, hash(&output)), (Some(485), 3_180_692_929));
    assert_eq!(repaired.discarded, [""; 0]);
}

#[reference::test]
fn power_failure_keys_are_salvaged_after_etcd_has_overwritten_both_meta_pages() {
    let Some(restarted) = input("old-root-page-restarted") else { return };
    let right = listed(&repaired(&input("old-root-page").unwrap()).1, 0);
    let values = |rows: Vec<etcd::request::KeyValue>| {
        rows.into_iter().map(|row| (row.key, row.value)).collect::<Vec<_>>()
    };
    assert_eq!(values(listed(&repaired(&restarted).1, 0)), values(right));
}

#[reference::test]
fn power_failure_compacted_keys_come_back_from_an_incomplete_wal() {
    let Some(input) = input("zeroed-page") else { return };
    let (repaired, output) = repaired(&input);
    assert_eq!((repaired.keys, hash(&output)), (309, 1_166_838_855));
    assert_eq!(repaired.discarded, [""; 0]);
}

#[reference::test]
fn power_failure_a_truncated_database_gets_every_value_that_the_wal_has() {
    let Some(input) = input("truncated-database") else { return };
    let right = listed(&repaired(&with_backup().unwrap()).1, 0);
    let kept = listed(&repaired(&input).1, 0);
    let wrong: Vec<_> = kept
        .iter()
        .filter(|row| !right.iter().any(|it| (&it.key, &it.value) == (&row.key, &row.value)))
        .map(|row| &row.key)
        .collect();
    assert_eq!((kept.len(), wrong), (95, Vec::new()));
}

#[reference::test]
fn power_failure_an_empty_result_is_refused_and_a_backup_gets_the_later_writes() {
    let Some(input) = input("database-deleted") else { return };
    let without_file =
        directory(input.files().iter().filter(|file| file.path != DB).cloned().collect());
    for input in [&input, &without_file] {
        assert!(remedy(&input.verify(None)).contains("newest backup to `quorarium repair --with`"));
        let error = input.repair(None, 0, Vec::new()).unwrap_err();
        assert!(error.to_string().contains("pass the newest backup"), "{error}");
        let backup = corpus::open_file(&reference::data("reports5").unwrap(), "backup.db.gz");
        let advised = input.repair_with(&[("backup".into(), backup)], None, 0, Vec::new()).unwrap();
        assert_eq!((advised.keys, advised.served), (102, Some(616)));
        crate::verdicts::assert_matches(&advised.proof, &["backup"]);
    }
    assert_eq!(input.repair(None, 0, Vec::new()).unwrap_err(), RepairError::Empty);
    let (repaired, _) = repaired(&with_backup().unwrap());
    assert_eq!((repaired.keys, repaired.served), (102, Some(616)));
    assert_eq!(repaired.discarded, [""; 0]);
    assert!(!repaired.warnings.concat().contains("incomplete database"), "{:?}", repaired.warnings);
}

#[reference::test]
fn power_failure_the_best_member_has_lost_the_fewest_keys_in_any_order() {
    let Some(folder) = reference::data("reports5") else { return };
    let files = corpus::files(&folder, "three-members");
    let [a, b, c] = ["a", "b", "c"].map(|name| {
        let own = files.iter().filter(|file| file.path.contains(&format!("{name}/member/")));
        repaired(&directory(own.cloned().collect())).1
    });
    let best = |members: &[&DataDir]| {
        Agreement::of(&members.iter().copied().cloned().collect::<Vec<_>>(), None).unwrap().best
    };
    assert_eq!(listed(&c, 0).len(), 95);
    assert_eq!([best(&[&a, &b, &c]), best(&[&c, &b, &a])], [Some(2), Some(0)]);
    assert_eq!(best(&[&a, &a, &c]), Some(2), "a majority with the same loss");
    assert_eq!([best(&[&a, &b]), best(&[&b, &a])], [Some(0), Some(1)]);
}

#[reference::test]
fn power_failure_a_segment_that_etcd_has_cut_can_be_put_back() {
    let Some(input) = input("wal-cut-by-etcd") else { return };
    assert!(input.verify(None).warnings.concat().contains("replace the segment in the copy"));
    let files = input.files().iter().filter(|file| !file.path.ends_with(".wal"));
    let files: Vec<DataFile> =
        files.map(|file| file.at(file.path.replace(".broken", ""))).collect();
    assert_eq!(repaired(&directory(files)).0.served, Some(422));
}

#[reference::test]
fn power_failure_leftovers_that_a_server_removes_are_only_warnings() {
    let Some(input) = input("leftovers") else { return };
    let journal = DataFile::new("member/snap/db.quorarium-patch", "x", 1);
    let found = directory([input.files(), &[journal]].concat()).verify(None);
    assert!(found.is_clean() && found.advice.is_none(), "{found:?}");
    assert_eq!(found.warnings.iter().filter(|one| one.starts_with("member/snap/")).count(), 4);
}
