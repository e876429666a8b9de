//! Compares what is read from a server's files with what the running server reports.

use bytes::Bytes;
use etcd::request::{
    Compact, KeyValue, LeaseGrant, MemberAdd, MemberUpdate, Put, Range, Reply, Request,
};
use etcd::server::ServerConfig;
use etcd_datadir::{DataDir, DataFile, Export, ExportAs, Verdict};

use crate::lab::Lab;

#[test]
fn a_directory_tells_what_its_running_server_tells() {
    let mut lab = Lab::new(3);
    let leader = lab.elect();
    lab.fill(leader);
    for node in 0..3 {
        let directory = DataDir::from_disk(&lab.machines[node].disk, "/var/lib/etcd").unwrap();
        let check = directory.backend().unwrap().file().check();
        assert_eq!(check.problems, [], "every page is in use or free, exactly once");
        assert_eq!(check.statistics.buckets, 10, "as many as a real one makes");
        let store = lab.view(node).store().unwrap();
        let state = directory.state().unwrap();
        assert_eq!(state.hash_kv(0), store.hash_kv(0), "of machine {node}");
        let index = state.backend_index();
        assert!(index > 100 && index <= lab.view(node).log().applied, "the backend is at {index}");
        let inspection = directory.inspect();
        assert_eq!(inspection.damage, [], "nothing is damaged");
    }
}

#[test]
fn of_several_members_logs_only_what_the_commit_index_covers_counts() {
    let mut lab = Lab::new(3);
    let leader = lab.elect();
    lab.put(leader, "a", "1").unwrap();
    lab.ticks(2);
    lab.cut_off.insert(leader);
    lab.ask(leader, Request::put("b", "2"));
    lab.settle();
    let directory = DataDir::from_disk(&lab.machines[leader].disk, "/var/lib/etcd").unwrap();
    let wal = directory.inspect().wal.unwrap();
    assert!(wal.last_index > wal.hard_state.commit, "nobody else has the entry");
    let state = directory.state().unwrap();
    let held = |key: &str| state.store().index().key(key.as_bytes()).is_some();
    assert!(held("a") && !held("b"), "it may still be overwritten");
    let found = directory.verify(None);
    assert!(found.is_clean(), "nothing is lost by that: {found:#?}");
}

fn listed(directory: &DataDir, revision: i64) -> Result<Vec<KeyValue>, String> {
    let all = Range { range_end: Bytes::from_static(b"\0"), revision, ..Range::default() };
    let mut listing = directory.list(&all).map_err(|error| error.to_string())?;
    let page = listing.next_page(i64::MAX).map_err(|error| error.to_string())?;
    Ok(page.expect("a first page").kvs)
}

/// The directory of a lone server that compacted at the end, and what it had told at each revision.
fn compacted(keys: &str) -> (DataDir, Vec<(i64, Vec<KeyValue>)>) {
    let mut lab = Lab::new(1);
    lab.elect();
    let mut told = Vec::new();
    for number in 0..40 {
        let key = format!("{keys}{}", number % 7);
        match number % 5 {
            4 => _ = lab.call(0, Request::delete(key)).unwrap(),
            _ => _ = lab.put(0, &key, &number.to_string()).unwrap(),
        }
        let from = Bytes::from_static(b"\0");
        let all = Range { key: from.clone(), range_end: from, ..Range::default() };
        let Ok(Reply::Range(now)) = lab.call(0, Request::Range(all)) else { panic!("a range") };
        told.push((now.header.revision, now.kvs));
    }
    let revision = lab.view(0).store().unwrap().revision();
    lab.call(0, Request::Compact(Compact { revision, physical: true })).unwrap();
    lab.ticks(5);
    (DataDir::from_disk(&lab.machines[0].disk, "/var/lib/etcd").unwrap(), told)
}

#[test]
fn revisions_that_the_backend_compacted_are_read_and_exported_by_the_whole_log() {
    let (directory, told) = compacted("key");
    let state = directory.state().unwrap();
    assert_eq!(state.store().compact_revision(), told.last().unwrap().0, "all was compacted");
    for (revision, kvs) in &told {
        assert_eq!(listed(&directory, *revision).as_ref(), Ok(kvs), "at {revision}");
    }
    let (revision, kvs) = &told[12];
    let exported = directory
        .export(Export { revision: *revision, ..ExportAs::Directory.into() }, Vec::new())
        .unwrap();
    let exported = DataDir::from_files(exported.files).unwrap();
    assert_eq!(exported.verify(None).damage, [], "it is whole");
    assert_eq!(listed(&exported, 0).as_ref(), Ok(kvs), "as it was then");
    assert_eq!(exported.state().unwrap().store().revision(), *revision, "and nothing later");
}

#[test]
fn a_log_that_does_not_begin_or_tells_of_other_keys_makes_no_revision_again() {
    let (own, told) = compacted("key");
    let (other, _) = compacted("other");
    let revision = told[12].0;
    let is_log = |file: &&DataFile| file.path.starts_with("member/wal");
    let backend = own.files().iter().filter(|file| !is_log(file));
    let mixed = DataDir::from_files(backend.chain(other.files().iter().filter(is_log)).cloned());
    let compacted = Err("etcdserver: mvcc: required revision has been compacted".to_owned());
    assert_eq!(listed(&mixed.unwrap(), revision), compacted, "the log of another server");
    let alone = own.files().iter().filter(|file| !is_log(file)).cloned();
    let alone = DataDir::from_files(alone).unwrap();
    assert_eq!(listed(&alone, revision), compacted, "no log");
}

#[test]
fn an_export_of_the_past_lists_the_leases_that_have_ended_since() {
    let mut lab = Lab::new(1);
    lab.elect();
    for id in [7, 8] {
        lab.call(0, Request::LeaseGrant(LeaseGrant { ttl: 600, id })).unwrap();
        let put = Put { key: format!("key{id}").into(), lease: id, ..Put::default() };
        lab.call(0, Request::Put(put)).unwrap();
    }
    let revision = lab.view(0).store().unwrap().revision();
    lab.call(0, Request::LeaseRevoke { id: 7 }).unwrap();
    lab.ticks(5);
    let directory = DataDir::from_disk(&lab.machines[0].disk, "/var/lib/etcd").unwrap();
    let exported = |revision| {
        let exported = directory
            .export(Export { revision, ..ExportAs::Directory.into() }, Vec::new())
            .unwrap();
        exported.discarded.into_iter().filter(|what| what.contains("lease")).collect::<Vec<_>>()
    };
    assert_eq!(exported(revision), ["lease 7, which has since ended; 1 keys were attached"]);
    assert_eq!(exported(0), [""; 0], "now nothing is missing");
}

#[test]
fn rows_of_members_are_in_the_file() {
    let mut lab = Lab::new(3);
    lab.elect();
    lab.ticks(5);
    let directory = DataDir::from_disk(&lab.machines[0].disk, "/var/lib/etcd").unwrap();
    let backend = directory.backend().unwrap();
    for config in &lab.configs {
        let ServerConfig { id, name, .. } = config;
        let row = backend.value("members", &format!("{id:x}")).unwrap().expect("there is a row");
        let row = String::from_utf8_lossy(&row).into_owned();
        let expected = format!(
            r#"{{"id":{id},"peerURLs":["http://{name}:2380"],"name":"{name}","clientURLs":["http://{name}:2379"]}}"#
        );
        assert_eq!(row, expected);
    }
    let version = backend.value("cluster", "clusterVersion").unwrap();
    assert_eq!(version.as_deref(), Some(&b"3.4.0"[..]));
}

#[test]
fn a_snapshot_is_the_last_closed_batch_and_its_digest() {
    let mut lab = Lab::new(1);
    lab.elect();
    lab.fill(0);
    lab.put(0, "just", "before").unwrap();
    let Ok(Reply::Snapshot(reply)) = lab.call(0, Request::Snapshot) else { panic!("a snapshot") };
    let file = DataFile::new("snapshot.db", reply.blob, 0);
    let found = DataDir::from_files([file.clone()]).unwrap();
    assert_eq!(found.verify(None).damage, [], "the digest is that of the file");
    let store = lab.view(0).store().unwrap();
    assert_eq!(found.state().unwrap().hash_kv(0), store.hash_kv(0), "with the last put");
}

/// A server with the only vote commits all that it stored, and so meets them again for sure.
#[test]
fn a_directory_whose_log_has_urls_that_are_none_is_told_to_kill_its_server() {
    let mut lab = Lab::new(1);
    let leader = lab.elect();
    lab.ticks(60);
    let learner = MemberAdd { peer_urls: vec!["http://n4:2380".to_owned()], is_learner: true };
    let Ok(Reply::MemberChange(added)) = lab.call(leader, Request::MemberAdd(learner)) else {
        panic!("a member")
    };
    let id = added.member.unwrap().id;
    let verify = |lab: &Lab| {
        let directory = DataDir::from_disk(&lab.machines[leader].disk, "/var/lib/etcd").unwrap();
        directory.verify(None)
    };
    assert_eq!(verify(&lab).verdict, Verdict::Boots);
    lab.ask(
        leader,
        Request::MemberUpdate(MemberUpdate { id, peer_urls: vec!["nonsense".to_owned()] }),
    );
    lab.ticks(2);
    let fatal = lab.machines[leader].died_of.take().expect("it stops").reason;
    let found = verify(&lab);
    assert_eq!((found.verdict, &*found.reason), (Verdict::Refuses, &*fatal));
    assert!(found.damage.iter().any(|one| one.detail == fatal), "{:?}", found.damage);
}

#[test]
fn verify_accepts_the_files_of_simulated_3_5_and_3_6_servers() {
    for (version, storage) in [("3.5.33", None), ("3.6.14", Some(&b"3.6.0"[..]))] {
        let mut lab = Lab::with(2, |config| {
            config.version = version.parse().unwrap();
            config.snapshot_count = 50;
        });
        let leader = lab.elect();
        lab.fill(leader);
        lab.power_cut(0, false);
        lab.boot(0);
        lab.elect();
        lab.ticks(5);
        let directory = DataDir::from_disk(&lab.machines[0].disk, "/var/lib/etcd").unwrap();
        let found = directory.verify(Some(version.parse().unwrap()));
        assert!(found.is_clean() && found.verdict == Verdict::Boots, "{found:#?}");
        let meta = |key| directory.backend().unwrap().value("meta", key).unwrap();
        assert_eq!(meta("storageVersion").as_deref(), storage, "{version}");
        let mut voters: Vec<u64> = lab.configs.iter().map(|config| config.id).collect();
        voters.sort_unstable();
        let conf_state =
            format!(r#"{{"voters":[{},{}],"auto_leave":false}}"#, voters[0], voters[1]);
        assert_eq!(meta("confState").unwrap(), conf_state);
        let older = directory.verify(Some("3.4.45".parse().unwrap()));
        assert_eq!(older.verdict, Verdict::Refuses, "{version}");
    }
}
