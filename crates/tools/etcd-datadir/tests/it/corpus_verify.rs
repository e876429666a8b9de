//! Compares `verify` with real etcd. For each damaged directory, it must reach etcd 3.4.23's verdict and locate the
//! damage. For undamaged directories, it must report nothing.

use crate::corpus;
use etcd::mvcc::Bucket;
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::rpc::AuthRoleListRequest;
use etcd::request::Range;
use etcd::wal::Encoder;
use etcd_datadir::{
    DamageKind, DataDir, DataFile, ExportAs, LostKind, Release, Verdict, Verification,
};
use prost::Message as _;
use serde_json::Value;

const FIRST_SEGMENT: &str = "0000000000000000-0000000000000000.wal";

/// Where the damage of each case is: the end of the file's name, a byte that it covers, and the record.
const PLACES: [(&str, &str, u64, &str); 31] = [
    ("E01_wal_bitflip_mid", FIRST_SEGMENT, 14621, "#199 entry, index 99, term 2"),
    ("E02_wal_trunc_midrecord", FIRST_SEGMENT, 31560, "#392 state"),
    ("E03_wal_zero_sector_tail", FIRST_SEGMENT, 5_590_528, "#353 entry, index 205, term 2"),
    ("E04_wal_wrong_crc_mid", FIRST_SEGMENT, 10931, "#159 entry, index 79, term 2"),
    ("E05_wal_wrong_crc_last", FIRST_SEGMENT, 31571, "#392 state"),
    ("E06_wal_zero_frame_mid", FIRST_SEGMENT, 19792, "#237 entry, index 118, term 2"),
    ("E07_wal_huge_len", FIRST_SEGMENT, 14568, "#199 entry, index 99, term 2"),
    ("E08_snap_newest_bitflip", "-0000000000000132.snap", 3557, "snapshot at index 306, term 2"),
    ("E09_snap_all_bitflip", "-0000000000000066.snap", 2371, "snapshot at index 102, term 2"),
    ("E10_snap_newest_empty", "-0000000000000132.snap", 0, "snapshot at index 306, term 2"),
    ("E11_db_meta0_bitflip", "db", 48, "meta page 0"),
    ("E12_db_meta1_bitflip", "db", 4144, "meta page 1"),
    ("E13_db_both_meta", "db", 4144, "meta page 1"),
    ("E14_db_newer_meta_zero", "db", 4096, "meta page 1"),
    ("E15_db_leaf_flag", "db", 8200, "page 2"),
    (
        "E16_db_silent_value_bitflip",
        "db",
        30268,
        "page 7 element 21: revision 134_0 of key /registry/pods/default/i",
    ),
    ("E17_db_root_zeroed", "db", 40960, "page 10"),
    ("E18_db_truncated_half", "db", 40960, "page 10"),
    ("E19_db_removed", "db", 0, "the database"),
    ("E20_wal_missing_middle_segment", "0000000000000001-*.wal", 0, "segment 1"),
    ("E21_wal_second_segment_crcrec", "0000000000000001-000000000000006c.wal", 0, "#0 crc"),
    ("E22_wal_metadata_conflict", "0000000000000001-000000000000006c.wal", 16, "#1 metadata"),
    ("E23_stray_files", "README", 0, "the file"),
    ("E24_wal_garbage_after_zero_gap", FIRST_SEGMENT, 31632, "#393"),
    ("E25_wal_garbage_directly_after_tail", FIRST_SEGMENT, 31600, "#393"),
    ("E26_wal_bare_header_tail", FIRST_SEGMENT, 31600, "#393"),
    ("E27_wal_trunc_at_record_end", FIRST_SEGMENT, 31600, "after #392"),
    ("E28_wal_last3_records_lost", FIRST_SEGMENT, 31472, "after #389"),
    ("E29_wal_midfile_zero_hole", FIRST_SEGMENT, 2_315_776, "#264 entry, index 142, term 2"),
    ("E30_wal_bitflip_first_segment", FIRST_SEGMENT, 6642, "#110 entry, index 55, term 2"),
    ("E32_db_key_order", "db", 20544, "page 5 element 2"),
];

fn release(text: &str) -> Release {
    text.parse().unwrap()
}

fn verdict_of(case: &Value) -> Verdict {
    let log = case["key_log"].as_array().unwrap();
    let is_repaired = log.iter().any(|line| line.as_str().unwrap().contains("repaired WAL"));
    match (case["serves"] == true, is_repaired) {
        (true, true) => Verdict::Repairs,
        (true, false) => Verdict::Boots,
        (false, _) => Verdict::Refuses,
    }
}

/// The words after `error=` and `panic:` of the server's last message.
fn message_of(case: &Value) -> String {
    let line = case["key_log"][0].as_str().unwrap();
    let words = line.rsplit_once("error=").map_or(line, |(_, words)| words);
    words.trim_start_matches("panic: ").to_string()
}

#[reference::test]
fn every_damaged_directory_gets_the_real_verdict() {
    let Some(folder) = corpus::folder() else { return };
    let verdicts = corpus::json(&folder, "E_verdicts.json");
    for (case, truth) in verdicts.as_object().unwrap() {
        let found = corpus::open(&folder, case).verify(Some(release("3.4.23")));
        assert_eq!(found.verdict, verdict_of(truth), "{case}: {}", found.reason);
        assert_eq!(found.revision(), truth["revision_after"].as_i64(), "{case}");
        // A server with a low --max-wals leaves the same files.
        let is_purged = case == "E31_wal_first_segment_removed";
        assert_eq!(found.is_clean(), is_purged, "{case}: damage is found");
        assert!(!is_purged || found.warnings.concat().contains("--max-wals"));
        if found.verdict == Verdict::Refuses {
            let words = message_of(truth);
            assert!(found.reason.contains(&words), "{case}: {} beside {words}", found.reason);
        }
    }
    assert!(verdicts.as_object().unwrap().len() >= PLACES.len(), "all cases are there");
}

/// What the description of a damage says of its place: `#199` of `record #199`, `page 7`.
fn place_in(description: &str) -> Option<String> {
    let number = |words: &str| {
        let (_, rest) = description.split_once(words)?;
        let digits: String = rest.chars().take_while(char::is_ascii_digit).collect();
        (!digits.is_empty()).then_some(digits)
    };
    let record = number("record #").map(|number| format!("#{number}"));
    record.or_else(|| number("page ").map(|number| format!("page {number}")))
}

#[test]
#[ignore = "long tier: slow"]
fn every_damaged_place_is_named() {
    let Some(folder) = corpus::folder() else { return };
    let verdicts = corpus::json(&folder, "E_verdicts.json");
    let mut described = 0;
    for (case, file, at, record) in PLACES {
        let found = corpus::open(&folder, case).verify(Some(release("3.4.23")));
        let covers = found.damage.iter().any(|damage| {
            damage.file.ends_with(file)
                && (damage.offset..=damage.offset + damage.length).contains(&at)
                && damage.record == record
        });
        assert!(covers, "{case}: {record} in {file} at {at} is not in {:#?}", found.damage);
        // The corpus describes each damage, and these descriptions name the exact record or page.
        if let Some(place) = place_in(verdicts[case]["damage"].as_str().unwrap()) {
            described += 1;
            assert!(record.contains(&place), "{case}: {record} is not {place}");
        }
    }
    assert_eq!(described, 10, "of so many damages the description names record or page");
}

#[reference::test]
fn undamaged_directories_and_files_are_clean() {
    let Some(folder) = corpus::folder() else { return };
    let clean = |case: &str, found: &Verification| {
        assert!(found.is_clean(), "{case}: {:#?} {:#?}", found.damage, found.lost);
        assert_eq!(found.verdict, Verdict::Boots, "{case}");
    };
    for (case, truth) in corpus::UNDAMAGED {
        let directory = corpus::open(&folder, case);
        let found = directory.verify(None);
        clean(case, &found);
        let voters = match case {
            "C_victim_beta_kill9" => Some(4),
            _ if ["_alpha", "_beta", "_gamma"].iter().any(|name| case.ends_with(name)) => Some(3),
            _ => None,
        };
        assert_eq!(found.quorum.map(|quorum| quorum.voters), voters, "{case}");
        let is_35 = case.starts_with('G');
        assert_eq!(found.release, if is_35 { "3.5.12" } else { "3.4.23" }, "{case}");
        clean(case, &directory.verify(Some(release(if is_35 { "3.5.1" } else { "3.4.34" }))));
        if !matches!(case, "C_delta" | "C_victim_beta_kill9") {
            let revision = corpus::truth(&folder, truth)["revision"].clone();
            assert_eq!(found.revision(), revision.as_i64(), "{case}");
        }
    }
    for case in ["I_bbolt_bigfreelist", "I_bbolt_ps16k"] {
        clean(case, &corpus::open(&folder, case).verify(None));
    }
    for name in ["D_A1_snapshot.db", "D_B1_snapshot.db", "G1_v351_snapshot.db"] {
        clean(name, &corpus::open_file(&folder, name).verify(None));
    }
}

#[reference::test]
fn what_a_hole_in_the_last_segment_costs_is_listed() {
    let Some(folder) = corpus::folder() else { return };
    let found = corpus::open(&folder, "E29_wal_midfile_zero_hole").verify(Some(release("3.4.23")));
    let lost: Vec<u64> = found.lost.iter().filter_map(|lost| lost.index).collect();
    let entries: Vec<u64> = (194..=205).collect();
    assert!(entries.iter().all(|index| lost.contains(index)), "{lost:?}");
    let hole = found.damage.iter().find(|damage| damage.kind == DamageKind::ZeroHole).unwrap();
    assert!(hole.follows.as_ref().unwrap().records > 12, "{hole:?}");
}

#[reference::test]
fn what_broken_key_order_hides_is_listed() {
    let Some(folder) = corpus::folder() else { return };
    let directory = corpus::open(&folder, "E32_db_key_order");
    let found = directory.verify(Some(release("3.4.23")));
    let revisions: Vec<i64> = found.lost.iter().filter_map(|lost| lost.revision).collect();
    assert_eq!(revisions.iter().max(), Some(&164), "the last revision is out of reach");
    // bbolt 1.3.7 and later look at the order when they open a file.
    assert_eq!(directory.verify(Some(release("3.4.34"))).verdict, Verdict::Refuses);
}

#[reference::test]
fn entries_that_come_back_are_told() {
    let Some(folder) = corpus::folder() else { return };
    let found = corpus::open(&folder, "J_22442_resurrected").verify(Some(release("3.4.23")));
    assert_eq!(found.revision(), Some(10), "what the real server served");
    let ghosts = found.lost.iter().filter(|lost| lost.what == LostKind::Resurrected);
    assert_eq!(ghosts.count(), 5, "{:#?}", found.lost);
}

#[reference::test]
fn rules_of_releases_decide() {
    let Some(folder) = corpus::folder() else { return };
    let verdict = |case: &str, version: &str| {
        let found = corpus::open(&folder, case).verify(Some(release(version)));
        (found.verdict, found.reason)
    };
    // From 3.5.7 on a record that does not fit is torn.
    assert_eq!(verdict("E25_wal_garbage_directly_after_tail", "3.5.12").0, Verdict::Repairs);
    assert_eq!(verdict("E25_wal_garbage_directly_after_tail", "3.5.5").0, Verdict::Refuses);
    // Before 3.4.8 the segments in front of the snapshot were not read.
    assert_eq!(verdict("E30_wal_bitflip_first_segment", "3.4.7").0, Verdict::Boots);
    let (refuses, reason) = verdict("G1_v351_single", "3.4.23");
    assert_eq!(refuses, Verdict::Refuses, "{reason}");
    assert!(reason.starts_with("invalid downgrade"), "{reason}");
    assert_eq!(verdict("A3_smallseg", "3.5.12").0, Verdict::Boots, "an upgrade");
    // 3.6 has no keys of the v2 API any more.
    assert_eq!(verdict("A5_v2store", "3.5.12").0, Verdict::Boots);
    let (refuses, reason) = verdict("A5_v2store", "3.6.4");
    assert_eq!(refuses, Verdict::Refuses, "{reason}");
    assert!(reason.starts_with("detected disallowed custom content in v2store"), "{reason}");
    let (refuses, reason) = verdict("E17_db_root_zeroed", "3.5.12");
    assert_eq!(refuses, Verdict::Refuses, "{reason}");
    assert!(reason.contains("Page expected to be: 10, but self identifies as 0"), "{reason}");
}

#[reference::test]
fn a_snapshot_file_with_another_digest_is_refused() {
    let Some(folder) = corpus::folder() else { return };
    let mut files = corpus::one_file(&folder, "D_A1_snapshot.db");
    let mut bytes = files[0].kept().unwrap().to_vec();
    let last = bytes.len() - 1;
    bytes[last] ^= 1;
    files[0] = etcd_datadir::DataFile::new("D_A1_snapshot.db", bytes, 0);
    let found = etcd_datadir::DataDir::from_files(files).unwrap().verify(None);
    assert_eq!(found.verdict, Verdict::Refuses, "{}", found.reason);
    assert_eq!(found.damage[0].kind, DamageKind::Digest, "{:?}", found.damage);
}

#[reference::test]
fn keys_of_a_snapshot_file_with_another_digest_are_told_only_once_it_is_repaired() {
    let Some(folder) = corpus::folder() else { return };
    let original = corpus::one_file(&folder, "D_A1_snapshot.db").remove(0);
    let open = |bytes: Vec<u8>| DataDir::from_files([DataFile::new("s.db", bytes, 0)]).unwrap();
    let mut bytes = original.kept().unwrap().to_vec();
    let right = open(bytes.clone()).state().unwrap().hash_kv(0);
    let last = bytes.len() - 1;
    bytes[last] ^= 1;
    let damaged = open(bytes);
    let error = damaged.state().unwrap_err().to_string();
    assert!(error.contains("s.db") && error.contains("expected"), "{error}");
    assert!(damaged.list(&Range::default()).is_err(), "nor page by page");
    assert!(damaged.export(ExportAs::Snapshot, Vec::new()).is_err(), "nor written anew");
    let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
    let repaired = DataDir::from_files(repaired.files).unwrap();
    assert!(repaired.verify(None).is_clean(), "the digest is right");
    assert_eq!(repaired.state().unwrap().hash_kv(0), right, "and all is there");
}

#[reference::test]
fn every_damaged_directory_is_repaired_with_all_that_can_be_read() {
    let Some(folder) = corpus::folder() else { return };
    for (case, truth) in corpus::json(&folder, "E_verdicts.json").as_object().unwrap() {
        let directory = corpus::open(&folder, case);
        let repaired = directory.repair(Some(release("3.4.23")), 0, Vec::new());
        let repaired = repaired.unwrap_or_else(|error| panic!("{case}: {error}"));
        // The torn tail alone is gone; all else is found again, more than a server would serve.
        let before = truth["revision_source"].as_i64();
        let expected = if case == "E03_wal_zero_sector_tail" { Some(193) } else { before };
        assert!(expected.is_none() || repaired.served == expected, "{case}: {repaired:?}");
        let corrected = etcd_datadir::DataDir::from_files(repaired.files).unwrap();
        let found = corrected.verify(Some(release("3.4.23")));
        assert_eq!(found.verdict, Verdict::Boots, "{case}: {}", found.reason);
        assert!(found.lost.is_empty(), "{case}: {:#?}", found.lost);
    }
}

#[reference::test]
fn repairing_drops_entries_that_raft_took_back() {
    let Some(folder) = corpus::folder() else { return };
    let directory = corpus::open(&folder, "J_22442_resurrected");
    let repaired = directory.repair(Some(release("3.4.23")), 0, Vec::new()).unwrap();
    assert_eq!(repaired.served, Some(5), "without the ghosts: {:?}", repaired.done);
}

/// The files of a case, one of them with other bytes.
fn changed(files: &[DataFile], name: &str, change: impl FnOnce(&mut Vec<u8>)) -> Vec<DataFile> {
    let mut files = files.to_vec();
    let file = files.iter_mut().find(|file| file.path.ends_with(name)).unwrap();
    let mut bytes = file.range(0, file.len()).unwrap().to_vec();
    change(&mut bytes);
    *file = DataFile::new(file.path.clone(), bytes, 0);
    files
}

#[test]
#[ignore = "long tier: slow"]
fn a_bucket_that_became_an_ordinary_pair_stops_the_server() {
    let Some(folder) = corpus::folder() else { return };
    let files = corpus::files(&folder, "A1_single");
    // What etcd 3.4.23 said to each of them; page 10 is the root, 16 bytes its head and each element.
    for (element, name) in Bucket::ALL.map(Bucket::name).into_iter().enumerate() {
        let flags = 10 * 4096 + 16 + 16 * element;
        let files = changed(&files, "snap/db", |bytes| bytes[flags] = 0);
        let found = DataDir::from_files(files).unwrap().verify(Some(release("3.4.23")));
        assert_eq!(found.verdict, Verdict::Refuses, "{name}");
        let words = format!("cannot create bucket {name} (incompatible value)");
        assert!(found.reason.contains(&words), "{name}: {}", found.reason);
    }
}

#[test]
#[ignore = "long tier: slow"]
fn damaged_users_and_roles_get_the_real_verdict_and_are_made_again() {
    let Some(folder) = corpus::folder() else { return };
    let files = corpus::files(&folder, "A1_single");
    let whole = DataDir::from_files(files.clone()).unwrap().inspect().auth;
    // Two flips turn a field tag into a group tag. The third makes a permission end at "c" instead of "b".
    let cases: [(&[u8], usize, u8, Option<&str>); 3] = [
        (b"\x0a\x05u-dev\x12", 7, 1, Some("failed to unmarshal 'authpb.User'")),
        (b"\x0a\x06r1-dev\x12", 8, 1, Some("failed to unmarshal role struct (name: r1-dev)")),
        (b"\x12\x01a\x1a\x01b", 5, 1, None),
    ];
    for (row, at, flip, dies) in cases {
        let files = changed(&files, "snap/db", |bytes| {
            let places = bytes.windows(row.len()).enumerate().filter(|(_, bytes)| *bytes == row);
            for place in places.map(|(place, _)| place + at).collect::<Vec<_>>() {
                bytes[place] ^= flip;
            }
        });
        let damaged = DataDir::from_files(files).unwrap();
        let found = damaged.verify(Some(release("3.4.23")));
        assert!(found.reason.contains(dies.unwrap_or("ready")), "{row:?}: {}", found.reason);
        assert_eq!(found.damage.len(), 1, "{row:?}: {:#?}", found.damage);
        assert_eq!(damaged.verify(Some(release("3.4.20"))).verdict, Verdict::Boots, "{row:?}");
        let later = damaged.verify(Some(release("3.5.12"))).reason;
        assert!(dies.is_none() || later.contains("unmarshal 'authpb."), "{row:?}: {later}");
        let repaired = DataDir::from_files(damaged.repair(None, 0, Vec::new()).unwrap().files);
        assert_eq!(repaired.unwrap().inspect().auth, whole, "{row:?}");
    }
}

/// The files with an entry behind the last one of their log.
fn with_entry(files: &[DataFile], request: &InternalRaftRequest) -> Vec<DataFile> {
    let directory = DataDir::from_files(files.to_vec()).unwrap();
    let last = directory.log().last().unwrap();
    let entries = directory.log().filter(|record| record.kind == "entry");
    let (term, index) =
        entries.last().map(|last| (last.term.unwrap(), last.index.unwrap())).unwrap();
    let mut added = Vec::new();
    let entry =
        raft::Entry { term, index: index + 1, ..raft::Entry::normal(request.encode_to_vec()) };
    Encoder::new(last.crc.unwrap()).entry(&entry, &mut added);
    let end = usize::try_from(last.offset + last.length).unwrap();
    changed(files, &last.file, |bytes| bytes[end..end + added.len()].copy_from_slice(&added))
}

#[reference::test]
fn a_damaged_role_stops_a_server_whose_log_lists_the_roles() {
    let Some(folder) = corpus::folder() else { return };
    let row = b"\x0a\x06r1-dev\x12";
    let files = changed(&corpus::files(&folder, "A1_single"), "snap/db", |bytes| {
        let at = bytes.windows(row.len()).position(|bytes| bytes == row).unwrap();
        bytes[at + 8] ^= 1;
    });
    // This release reads no role at its start.
    let verify = |files| DataDir::from_files(files).unwrap().verify(Some(release("3.4.20")));
    assert_eq!(verify(files.clone()).verdict, Verdict::Boots);
    let auth_role_list = Some(AuthRoleListRequest {});
    let listed = with_entry(&files, &InternalRaftRequest { auth_role_list, ..Default::default() });
    let found = verify(listed);
    let words = "failed to unmarshal 'authpb.Role'";
    assert_eq!((found.verdict, &found.reason[..]), (Verdict::Refuses, words));
}

#[reference::test]
fn a_password_that_is_not_the_logs_is_told() {
    let Some(folder) = corpus::folder() else { return };
    let files = corpus::files(&folder, "A1_single");
    let whole = DataDir::from_files(files.clone()).unwrap();
    let damaged = changed(&files, "snap/db", |bytes| {
        let places = bytes.windows(7).enumerate().filter(|(_, bytes)| *bytes == b"$2a$10$");
        for at in places.map(|(at, _)| at + 40).collect::<Vec<_>>() {
            bytes[at] ^= 1;
        }
    });
    let damage = DataDir::from_files(damaged).unwrap().verify(None).damage;
    assert_eq!(whole.verify(None).damage, []);
    assert!(
        !damage.is_empty() && damage.iter().all(|damage| damage.kind == DamageKind::User),
        "{damage:#?}"
    );
}

#[reference::test]
fn a_directory_whose_log_names_no_member_is_repaired_as_a_new_cluster() {
    let Some(folder) = corpus::folder() else { return };
    let files = corpus::files(&folder, "A1_single");
    // At 96 the log still says whose it is, and the backend knows the others.
    for (len, is_new) in [(0, true), (96, false)] {
        let files = changed(&files, ".wal", |bytes| bytes.truncate(len));
        let repaired = DataDir::from_files(files).unwrap().repair(None, 0, Vec::new()).unwrap();
        assert_eq!(repaired.served, Some(164), "{len}: all that the backend has");
        let is_reported =
            |discarded: &phrase::Phrase| discarded.ends_with("it starts a new cluster");
        let discarded = &repaired.discarded;
        assert_eq!(discarded.iter().any(is_reported), is_new, "{len}: {discarded:?}");
        let found = DataDir::from_files(repaired.files).unwrap().verify(None);
        assert_eq!(found.verdict, Verdict::Boots, "{len}: {}", found.reason);
    }
}

#[reference::test]
fn without_a_backend_the_log_is_repaired_up_to_what_cannot_be_read() {
    let Some(folder) = corpus::folder() else { return };
    let files = corpus::files(&folder, "E01_wal_bitflip_mid");
    // More than the bit that was flipped there, which its checksum would tell.
    let mut files = changed(&files, ".wal", |bytes| bytes[14_621..14_625].fill(0xff));
    files.retain(|file| !file.path.ends_with("snap/db"));
    let repaired = DataDir::from_files(files).unwrap().repair(None, 0, Vec::new()).unwrap();
    let served = repaired.served.unwrap();
    assert!((2..164).contains(&served), "{served}");
    let found = DataDir::from_files(repaired.files).unwrap().verify(None);
    assert_eq!(
        (found.verdict, found.revision()),
        (Verdict::Boots, Some(served)),
        "{}",
        found.reason
    );
}

#[reference::test]
fn a_flipped_bit_of_the_log_is_turned_back_and_nothing_is_lost() {
    let Some(folder) = corpus::folder() else { return };
    let files = corpus::files(&folder, "E01_wal_bitflip_mid");
    let repaired = DataDir::from_files(files).unwrap().repair(None, 0, Vec::new()).unwrap();
    assert_eq!(repaired.discarded, [""; 0], "{:?}", repaired.done);
    let log = |files: &[DataFile]| {
        let is_log = |file: &&DataFile| file.path.starts_with("member/wal/");
        files.iter().find(is_log).unwrap().kept().unwrap().clone()
    };
    let whole = corpus::open(&folder, "A1_single");
    assert!(log(&repaired.files) == log(whole.files()), "the log is as it was, byte for byte");
}

#[reference::test]
fn a_database_without_its_root_is_repaired_with_all_revisions_that_lie_in_it() {
    let Some(folder) = corpus::folder() else { return };
    let file = |bytes: Vec<u8>| DataDir::from_files([DataFile::new("x.db", bytes, 0)]).unwrap();
    let bytes = std::fs::read(folder.join("D_A1_snapshot.db")).unwrap();
    let whole = file(bytes.clone()).state().unwrap();
    let (first, second) = (u64_at(&bytes, 64), u64_at(&bytes, 4096 + 64));
    let meta = if first > second { 0 } else { 4096 };
    let root = usize::try_from(u64_at(&bytes, meta + 32)).unwrap() * 4096;
    let mut damaged = bytes;
    damaged[root..root + 4096].fill(0);
    let repaired = file(damaged).repair(None, 0, Vec::new()).unwrap();
    let state = DataDir::from_files(repaired.files).unwrap().state().unwrap();
    let all =
        etcd::request::Range { range_end: b"\0"[..].into(), ..etcd::request::Range::default() };
    let all = etcd::request::Range { key: b"\0"[..].into(), ..all };
    let keys = |state: &etcd_datadir::State| state.range(&all).unwrap().kvs;
    assert_eq!(keys(&state), keys(&whole), "{:?}", repaired.discarded);
    assert!(
        repaired.discarded.iter().any(|told| told.contains("salvaged from all other pages")),
        "it is told"
    );
}

fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(bytes[at..at + 8].try_into().unwrap())
}

/// A bit in the number to which history was compacted sets the revision itself on: nothing in the file
/// tells, and the log does.
#[reference::test]
fn a_compact_revision_above_all_revisions_is_found_beside_the_log() {
    let Some(folder) = corpus::folder() else { return };
    let files = corpus::files(&folder, "A1_single");
    let files = changed(&files, "snap/db", |bytes| {
        let name = b"finishedCompactRev";
        let places: Vec<usize> = (0..bytes.len() - name.len())
            .filter(|at| bytes[*at..].starts_with(name))
            .map(|at| at + name.len())
            .collect();
        for at in places {
            bytes[at + 5] ^= 0x10;
        }
    });
    let directory = DataDir::from_files(files).unwrap();
    let found = directory.verify(None);
    let is_it = |damage: &etcd_datadir::DamageAt| damage.kind == DamageKind::CompactRevision;
    assert!(found.damage.iter().any(is_it), "{found:?}");
    assert_eq!(directory.repair(None, 0, Vec::new()).unwrap().served, Some(164));
}

#[reference::test]
fn a_backend_of_another_cluster_is_left_for_what_the_log_says() {
    let Some(folder) = corpus::folder() else { return };
    let mut files = corpus::files(&folder, "A1_single");
    let own = |files: &[DataFile]| DataDir::from_files(files.to_vec()).unwrap();
    let hash = own(&files).state().unwrap().hash_kv(0).unwrap();
    let is_db = |file: &DataFile| file.path.ends_with("snap/db");
    let other = corpus::files(&folder, "B1_lowsnap").into_iter().find(is_db).unwrap();
    let place = files.iter().position(is_db).unwrap();
    let path = std::mem::replace(&mut files[place], other).path;
    files[place].path = path;
    let found = own(&files).verify(None);
    assert!(
        found.damage.iter().any(|damage| damage.kind == DamageKind::OtherStore),
        "{:?}",
        found.damage
    );
    let repaired = own(&files).repair(None, 0, Vec::new()).unwrap();
    assert_eq!(own(&repaired.files).state().unwrap().hash_kv(0).unwrap().hash, hash.hash);
}

#[reference::test]
fn an_export_lists_what_a_server_would_lose_or_read_wrongly() {
    let Some(folder) = corpus::folder() else { return };
    let discarded = |case: &str| {
        let exported = corpus::open(&folder, case).export(ExportAs::Directory, Vec::new());
        exported.unwrap().discarded.join("\n")
    };
    let told = discarded("E16_db_silent_value_bitflip");
    assert!(told.contains("revision 134_0") && told.contains("differs from the WAL"), "{told}");
    let told = discarded("E29_wal_midfile_zero_hole");
    assert!(told.contains("burst/"), "{told}");
    assert_eq!(discarded("A3_smallseg"), "", "nothing");
    for (case, is_damaged) in [("E16_db_silent_value_bitflip", true), ("A3_smallseg", false)] {
        let exported = corpus::open(&folder, case).export(ExportAs::Directory, Vec::new()).unwrap();
        assert_eq!(exported.warnings.concat().contains("`quorarium repair`"), is_damaged, "{case}");
    }
}
