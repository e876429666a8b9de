//! Tests the verdict, cause and remedy for directories from clusters that are being upgraded from 3.4 to 3.7.

use crate::handmade::{HandmadeDirectory, member};
use crate::machine::changed;
use etcd::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
use etcd::proto::rpc::{self, AlarmMember, AlarmType, PutRequest};
use etcd_datadir::{
    DamageAt, DamageKind, DataDir, DataFile, ExportAs, RaftRole, Release, Verdict, Verification,
};
use files::report::Status;
use prost::Message as _;

/// What a server of a release makes of a directory.
pub(crate) fn verify(directory: &DataDir, release: &str) -> Verification {
    directory.verify(Some(release.parse::<Release>().unwrap()))
}

pub(crate) fn cause(found: &Verification) -> &str {
    found.advice.as_ref().map_or("", |advice| &advice.cause)
}

pub(crate) fn remedy(found: &Verification) -> &str {
    found.advice.as_ref().map_or("", |advice| &advice.remedy)
}

/// A lone member that has published itself, as 3.5 does it, and has a key.
fn lone() -> HandmadeDirectory {
    let mut made = HandmadeDirectory::default();
    let alone = member(1, "m1", false);
    made.add(&alone);
    made.publish(&alone);
    made.api_2("/0/version", "3.5.0");
    made.row("cluster", "clusterVersion", "3.5.0");
    made.put("a", "1");
    made
}

/// The same of 3.6 or 3.7.
fn lone_since_36(version: &str) -> HandmadeDirectory {
    let mut made = HandmadeDirectory::default();
    let alone = member(1, "m1", false);
    made.add(&alone);
    made.publish_as_36(&alone);
    made.version_as_36(version);
    made.row("meta", "storageVersion", version);
    made.put("a", "1");
    made
}

#[test]
fn promotions_that_the_database_lacks_stop_3_6() {
    let mut made = lone();
    for id in [2, 3] {
        made.add(&member(id, &format!("m{id}"), true));
        made.promote(id);
    }
    let directory = made.directory();
    let found = directory.verify(None);
    assert_eq!((found.verdict, &*found.release), (Verdict::Boots, "3.5.12"), "{found:#?}");
    assert!(found.is_clean() && found.warnings.len() == 1, "{:?}", found.warnings);
    assert!(found.warnings[0].contains("3.6 will list them as learners"), "{:?}", found.warnings);
    let found = verify(&directory, "3.6.4");
    assert_eq!(found.verdict, Verdict::Refuses);
    assert!(found.reason.ends_with("membership: too many learner members in cluster"), "{found:?}");
    assert!(remedy(&found).contains("3.5.26 or later"), "{found:?}");
    let repaired = directory.repair(Some("3.6.4".parse().unwrap()), 0, Vec::new()).unwrap();
    let found = verify(&DataDir::from_files(repaired.files).unwrap(), "3.6.4");
    assert_eq!((found.verdict, found.warnings), (Verdict::Boots, Vec::new()));
}

#[test]
fn a_removed_member_that_the_database_still_has_comes_back_in_3_6() {
    let mut made = lone();
    made.row("members", "2", etcd::membership::join_context(&member(2, "alpha", false)));
    made.row("members_removed", "2", "removed");
    for (release, words) in [("3.5.12", "3.6 will list it again"), ("3.6.4", "is listed again")] {
        let found = verify(&made.directory(), release);
        assert_eq!(found.verdict, Verdict::Boots, "{release}");
        assert!(found.warnings[0].starts_with("member alpha (2)"), "{:?}", found.warnings);
        assert!(found.warnings[0].contains(words), "{:?}", found.warnings);
    }
    // 3.7 does not start with the v2 entries of 3.5.
    let mut made = lone_since_36("3.6.0");
    made.row("members", "2", etcd::membership::join_context(&member(2, "alpha", false)));
    made.row("members_removed", "2", "removed");
    assert_eq!(verify(&made.directory(), "3.7.1").quorum.unwrap().voters, 2, "it has a vote again");
}

#[test]
fn a_directory_of_3_7_is_healthy_and_too_new_for_older_servers() {
    let mut made = lone_since_36("3.7.0");
    let directory = made.directory();
    let found = directory.verify(None);
    assert_eq!(
        (found.verdict, &*found.release, found.revision()),
        (Verdict::Boots, "3.7.1", Some(2))
    );
    assert!(found.is_clean() && found.warnings.is_empty(), "{found:#?}");
    for (release, words) in
        [("3.6.14", "version \"3.7.0\" is not supported"), ("3.5.16", "invalid downgrade")]
    {
        let found = verify(&directory, release);
        assert_eq!(found.verdict, Verdict::Refuses, "{release}");
        assert!(found.reason.contains(words), "{release}: {}", found.reason);
        assert!(found.damage.is_empty() && remedy(&found).contains("3.7.5"), "{found:#?}");
    }
    assert_eq!(
        verify(&directory, "3.4.23").verdict,
        Verdict::Boots,
        "it skips what the database has"
    );
    made.applied = Some(1);
    assert_eq!(verify(&made.directory(), "3.4.23").reason, "panic: not implemented");
}

#[test]
fn a_newer_release_is_judged_by_the_newest_rules_and_that_is_said() {
    let found = verify(&lone_since_36("3.7.0").directory(), "3.9.2");
    assert_eq!((found.verdict, &*found.release), (Verdict::Boots, "3.9.2"));
    assert!(
        found.not_checked.last().unwrap().ends_with("the rules of 3.7.5 were used"),
        "{found:?}"
    );
}

#[test]
fn names_and_urls_are_read_in_the_form_of_3_6_and_exported() {
    let directory = lone_since_36("3.6.0").directory();
    let exported = directory.export(ExportAs::Directory, Vec::new()).unwrap();
    for directory in [directory, DataDir::from_files(exported.files).unwrap()] {
        let members = directory.inspect().members.unwrap();
        assert_eq!(
            (&*members[0].name, &members[0].client_urls[..]),
            ("m1", &["http://m1:2379".into()][..])
        );
    }
}

#[test]
fn a_learner_whose_url_was_changed_is_listed_as_a_voter_and_has_no_vote() {
    let mut made = lone();
    made.add(&member(2, "m2", true));
    made.publish(&member(2, "m2", true));
    made.update(2, "http://elsewhere:2380");
    made.promote(2);
    let found = made.directory().verify(None);
    assert_eq!((found.verdict, found.quorum), (Verdict::Boots, None), "the first is alone");
    assert!(found.warnings[0].contains("cannot be promoted. Remove it"), "{:?}", found.warnings);
    let found = verify(&made.directory(), "3.5.31");
    let has_no_vote =
        |warning: &phrase::Phrase| warning.contains("is listed as a voter, but is a learner");
    assert!(!found.warnings.iter().any(has_no_vote), "it stays a learner: {:?}", found.warnings);
    let members = made.directory().inspect().members.unwrap();
    assert_eq!((members[1].is_learner, members[1].in_raft), (false, Some(RaftRole::Learner)));
}

#[test]
fn a_record_of_10_mib_is_no_damage_and_a_limit_of_older_releases() {
    let mut made = lone();
    made.put("big", vec![b'x'; 11 << 20]);
    made.put("c", "3");
    let directory = made.directory();
    assert!(verify(&directory, "3.5.25").is_clean());
    assert_eq!(directory.state().unwrap().store().revision(), 4, "all entries are read");
    let found = verify(&directory, "3.5.4");
    assert_eq!(found.verdict, Verdict::Refuses);
    assert!(found.reason.contains("max entry size limit exceeded") && found.damage.is_empty());
    assert!(remedy(&found).contains("3.5.37"), "another release starts: {found:?}");
}

#[test]
fn v2_requests_stop_3_6_and_3_7() {
    let mut made = lone();
    made.api_2("/1/some/key", "value");
    let found = verify(&made.directory(), "3.6.4");
    assert!(found.reason.contains("detected disallowed v2 WAL"), "{found:?}");
    assert!(remedy(&found).contains("etcdutl check v2store"), "{found:?}");
    assert_eq!(verify(&made.directory(), "3.5.12").verdict, Verdict::Boots);
    let found = verify(&made.directory(), "3.7.1");
    assert!(found.reason.contains("unmarshal should never fail"), "{found:?}");
    assert!(remedy(&found).contains("start etcd 3.5.37 with --enable-v2"), "{found:?}");
}

#[test]
fn from_3_7_4_only_v2_entries_for_keys_stop_a_start() {
    let mut made = lone();
    assert_eq!(verify(&made.directory(), "3.7.3").verdict, Verdict::Refuses);
    for release in ["3.7.4", "3.7.5", "3.7"] {
        let found = verify(&made.directory(), release);
        assert!(found.is_clean() && found.not_checked.is_empty(), "{found:?}");
    }
    made.api_2("/1/some/key", "value");
    let found = verify(&made.directory(), "3.7.5");
    assert_eq!(&*found.reason, "panic: unexpected non-metadata legacy v2 request");
}

#[test]
fn database_ahead_of_the_wal_has_a_warning_against_a_forced_start() {
    let warns = |made: &HandmadeDirectory, release| {
        verify(&made.directory(), release).warnings.concat().contains("--force-new-cluster")
    };
    let mut made = lone();
    assert!(!warns(&made, "3.5.30"));
    made.applied = Some(made.last() + 1);
    // The files do not show the patch release, so `verify` without `--as` warns too.
    assert!(made.directory().verify(None).warnings.concat().contains("--force-new-cluster"));
    assert!(warns(&made, "3.5.30") && warns(&made, "3.6.18"));
}

#[test]
fn v2_entries_of_a_3_5_start_stop_3_7_until_a_snapshot_or_a_repair() {
    let directory = lone().directory();
    assert_eq!(verify(&directory, "3.6.14").verdict, Verdict::Boots);
    for release in ["3.7.0", "3.7.1"] {
        let found = verify(&directory, release);
        assert_eq!((found.verdict, &found.damage[..]), (Verdict::Refuses, &[][..]), "{found:?}");
        assert!(remedy(&found).contains("3.6.18 with --snapshot-count=1"), "{found:?}");
    }
    let repaired = directory.repair("3.7.1".parse().ok(), 0, Vec::new()).unwrap();
    assert!(verify(&DataDir::from_files(repaired.files).unwrap(), "3.7.1").is_clean());
}

/// 3.4.23 refuses to start with such a directory, and starts with the repaired one; 3.1.12 starts with both.
#[test]
fn snapshots_of_etcd_2_get_the_database_that_later_servers_need() {
    let mut made = HandmadeDirectory::default();
    let alone = member(1, "m1", false);
    made.add(&alone);
    made.publish(&alone);
    made.api_2("/0/version", "2.3.0");
    let mut files = made.directory().export(ExportAs::Directory, Vec::new()).unwrap().files;
    files.retain(|file| file.path != "member/snap/db");
    let directory = DataDir::from_files(files).unwrap();
    let found = directory.verify(None);
    assert_eq!((found.verdict, &found.damage[..]), (Verdict::Refuses, &[][..]));
    assert!(remedy(&found).starts_with("start etcd 3.0"), "{found:#?}");
    let repaired = directory.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(repaired.discarded, [""; 0]);
    let corrected = DataDir::from_files(repaired.files).unwrap();
    assert!(corrected.verify(None).is_clean(), "{:#?}", corrected.verify(None));
    assert_eq!(corrected.log().count(), directory.log().count(), "the log is kept");
    assert_eq!(corrected.files().len(), directory.files().len() + 1, "the database is new");
}

#[test]
fn a_start_that_was_interrupted_stored_nothing_and_a_joining_member_is_healthy() {
    let nothing = HandmadeDirectory::default();
    let found = nothing.directory().verify(None);
    assert_eq!(found.verdict, Verdict::Refuses, "it waits for ever");
    assert!(cause(&found).contains("before any data was stored"), "{found:#?}");
    assert!(remedy(&found).contains("start etcd with an empty one"), "{found:#?}");
    assert_eq!(found.damage, [], "nothing is damaged");
    // A log from a cluster that has other members.
    let log = nothing.files().pop().unwrap();
    let joining = changed(&log, |bytes| *bytes = joining_log());
    for files in [vec![joining.clone()], vec![joining, nothing.files().remove(0)]] {
        let directory = DataDir::from_files(files).unwrap();
        let found = directory.verify(None);
        assert_eq!((found.verdict, found.revision()), (Verdict::Boots, None));
        assert!(found.is_clean() && remedy(&found).starts_with("start the member"), "{found:#?}");
        let repaired = directory.repair(None, 0, Vec::new()).unwrap();
        let kept =
            |files: &[DataFile]| files.iter().map(|file| file.path.clone()).collect::<Vec<_>>();
        assert_eq!(kept(&repaired.files), kept(directory.files()), "it stays what it is");
    }
}

fn joining_log() -> Vec<u8> {
    use etcd::proto::etcdserverpb::Metadata;
    use etcd::wal::{Encoder, SnapshotMark};
    let (mut encoder, mut bytes) = (Encoder::new(0), Vec::new());
    let metadata = Metadata { node_id: 2, cluster_id: etcd::membership::cluster_id(&[1, 2, 3]) };
    encoder.crc_record(&mut bytes);
    encoder.metadata(&metadata.encode_to_vec().into(), &mut bytes);
    encoder.snapshot(&SnapshotMark::default(), &mut bytes);
    bytes.resize(64_000, 0);
    bytes
}

/// Entries 1 to 23 put ten keys twice; the database is a copy from after the first round, and the log begins there.
#[test]
fn a_log_that_puts_the_same_again_is_applied_to_the_copy_that_it_continues() {
    let mut made = lone();
    (0..10).for_each(|number| made.put(&format!("key {number}"), "same"));
    let copy = made.files().remove(0);
    let mut later = HandmadeDirectory::default();
    later.begins_after = made.last();
    for number in 0..10 {
        let put = PutRequest {
            key: format!("key {number}").into(),
            value: "same".into(),
            ..PutRequest::default()
        };
        later.request(&InternalRaftRequest { put: Some(put), ..InternalRaftRequest::default() });
    }
    let directory = DataDir::from_files([copy, later.files().pop().unwrap()]).unwrap();
    let found = directory.verify(None);
    let is_of_index = |damage: &DamageAt| damage.kind == DamageKind::ConsistentIndex;
    assert!(!found.damage.iter().any(is_of_index), "it is right: {found:#?}");
    let repaired = directory.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(repaired.served, Some(22), "both rounds: {repaired:?}");
}

#[test]
fn delete_without_permission_during_an_alarm_prevents_a_proof() {
    let none = InternalRaftRequest::default;
    for (author, is_proved) in [("root", true), ("bob", false)] {
        let mut made = lone();
        for name in ["root", "bob"] {
            let add = rpc::AuthUserAddRequest { name: name.into(), ..Default::default() };
            made.request(&InternalRaftRequest { auth_user_add: Some(add), ..none() });
        }
        let grant = rpc::AuthUserGrantRoleRequest { user: "root".into(), role: "root".into() };
        made.request(&InternalRaftRequest { auth_user_grant_role: Some(grant), ..none() });
        made.request(&InternalRaftRequest {
            auth_enable: Some(rpc::AuthEnableRequest {}),
            ..none()
        });
        let action = rpc::AlarmAction::Activate.into();
        let alarm = rpc::AlarmRequest { action, member_id: 1, alarm: AlarmType::Nospace.into() };
        made.request(&InternalRaftRequest { alarm: Some(alarm), ..none() });
        let header = Some(RequestHeader { username: author.into(), auth_revision: 99, id: 1 });
        let delete = rpc::DeleteRangeRequest { key: "a".into(), ..Default::default() };
        made.request(&InternalRaftRequest { header, delete_range: Some(delete), ..none() });

        let mut files = made.files();
        files.retain(|file| file.path != "member/snap/db");
        let repaired = DataDir::from_files(files).unwrap().repair(None, 0, Vec::new()).unwrap();
        let status = repaired.proof.status;
        assert_eq!(matches!(status, Status::Proved { .. }), is_proved, "{author}: {status:?}");
    }
}

#[test]
fn alarms_come_with_what_still_works_and_the_cure() {
    let mut made = lone();
    for alarm in [AlarmType::Nospace, AlarmType::Corrupt] {
        let raised = AlarmMember { member_id: 1, alarm: alarm.into() };
        made.row("alarm", raised.encode_to_vec(), Vec::new());
    }
    let found = made.directory().verify(None);
    let has = |words: &str| found.warnings.iter().any(|warning| warning.contains(words));
    assert!(has("Run `etcdctl compact") && has("serves reads. Replace the member"), "{found:#?}");
}

#[test]
fn a_database_whose_first_pages_were_never_written_is_reported_in_the_words_of_the_server() {
    let files = lone().files();
    let db = changed(&files[0], |bytes| {
        bytes.truncate(4 * 4096);
        bytes[2 * 4096..].fill(0);
        // The meta pages refer to a freelist, as they do in a new database.
        for (page, transaction) in [(0, 0_u64), (4096, 1)] {
            let meta = &mut bytes[page + 16..page + 80];
            meta[16..24].copy_from_slice(&3_u64.to_le_bytes());
            meta[32..40].copy_from_slice(&2_u64.to_le_bytes());
            meta[40..48].copy_from_slice(&4_u64.to_le_bytes());
            meta[48..56].copy_from_slice(&transaction.to_le_bytes());
            let fnv =
                |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
            let checksum = meta[..56].iter().fold(0xcbf2_9ce4_8422_2325, fnv);
            meta[56..].copy_from_slice(&checksum.to_le_bytes());
        }
    });
    let directory = DataDir::from_files([db]).unwrap();
    for release in ["3.4.23", "3.5.16"] {
        let found = verify(&directory, release);
        assert_eq!(found.reason, "invalid freelist page: 0, page type is unknown<00>", "{release}");
    }
    let found = directory.verify(None);
    assert!(found.damage.iter().any(|damage| damage.kind == DamageKind::Page), "{found:#?}");
    assert!(cause(&found).contains("before any data was stored"), "{found:#?}");
}

#[test]
fn one_promotion_is_corrected_by_3_6_itself() {
    let mut made = lone();
    made.add(&member(2, "m2", true));
    made.promote(2);
    for release in ["3.5.12", "3.6.4"] {
        let found = verify(&made.directory(), release);
        assert_eq!((found.verdict, &found.warnings[..]), (Verdict::Boots, &[][..]), "{release}");
    }
    assert!(verify(&made.directory(), "3.7.1").warnings[0].contains("is listed as a learner"));
}

#[test]
fn a_peer_url_that_the_database_lacks_comes_back_with_3_6() {
    let mut made = lone();
    made.add(&member(2, "m2", false));
    made.update(2, "http://elsewhere:2380");
    let found = made.directory().verify(None);
    assert!(found.warnings[0].contains("with its old peer URL"), "{:?}", found.warnings);
}

/// `etcdctl snapshot restore` of 3.4 leaves the old members in the database, and does not add the new one.
#[test]
fn a_member_that_its_own_database_does_not_list_cannot_run_3_6() {
    let source = lone();
    let exported = source.directory().export(ExportAs::Directory, Vec::new()).unwrap().files;
    let mut old = HandmadeDirectory::default();
    old.applied = Some(source.last());
    old.row("members", "2", etcd::membership::join_context(&member(2, "old", false)));
    let others = exported.into_iter().filter(|file| file.path != "member/snap/db");
    let directory = DataDir::from_files(others.chain([old.files().remove(0)])).unwrap();
    let found = directory.verify(None);
    assert_eq!(found.verdict, Verdict::Boots, "{found:#?}");
    assert!(found.warnings[0].contains("does not list this member"), "{:?}", found.warnings);
    let found = verify(&directory, "3.6.4");
    assert_eq!(found.reason, "panic: failed to update; member unknown");
    assert!(remedy(&found).contains("etcdutl 3.5 or later"), "{found:?}");
}

#[test]
fn a_database_that_is_older_than_the_snapshot_is_the_cause() {
    let source = lone();
    let exported = source.directory().export(ExportAs::Directory, Vec::new()).unwrap().files;
    let mut old = lone();
    old.applied = Some(1);
    let others = exported.into_iter().filter(|file| file.path != "member/snap/db");
    let found = DataDir::from_files(others.chain([old.files().remove(0)])).unwrap().verify(None);
    assert_eq!(found.verdict, Verdict::Refuses);
    let words = format!("ends at entry 1, before the snapshot at entry {}", source.last());
    assert!(cause(&found).contains(&words), "{found:#?}");
}

#[test]
fn a_snapshot_file_is_to_be_unpacked_and_a_wrong_digest_is_printed_as_etcdctl_does() {
    let saved = lone().directory().export(ExportAs::Snapshot, Vec::new()).unwrap().files.remove(0);
    assert_eq!(DataDir::from_files([saved.clone()]).unwrap().verify(None).warnings, [""; 0]);
    let packed = DataDir::from_files([saved.clone().packed()]).unwrap().verify(None);
    assert!(packed.warnings[0].ends_with("unpack it first"), "{:?}", packed.warnings);
    let zeros = changed(&saved, |bytes| {
        let digest = bytes.len() - 32;
        bytes[digest..].fill(0);
    });
    let found = DataDir::from_files([zeros]).unwrap().verify(None);
    assert!(found.reason.starts_with("expected sha256 [0 0 0 0 "), "{}", found.reason);
    assert!(found.reason.contains("], got ["), "{}", found.reason);
}
