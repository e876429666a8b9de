//! Damages the leases, users, roles and members of a directory whose WAL cannot restore them.

use etcd::proto::authpb::{Role, User};
use etcd::proto::leasepb::Lease;
use etcd::request::{LeaseGrant, Put, Request};
use etcd_datadir::{DataDir, DataFile, ExportAs};
use prost::Message as _;

use crate::fixtures::{DB, listed};
use crate::handmade::{HandmadeDirectory, member};
use crate::machine::{Machine, changed, directory};

/// The files of an export, whose WAL has no entries.
fn exported(source: &DataDir) -> Vec<DataFile> {
    source.export(ExportAs::Directory, Vec::new()).unwrap().files
}

fn database(files: &[DataFile]) -> &DataFile {
    files.iter().find(|file| file.path == DB).unwrap()
}

fn flipped(files: &[DataFile], at: usize, bit: usize) -> DataDir {
    let db = changed(database(files), |bytes| bytes[at] ^= 1 << bit);
    directory(files.iter().filter(|file| file.path != DB).cloned().chain([db]).collect())
}

#[test]
fn small_buckets_need_only_one_repair_after_any_flipped_bit() {
    let (mut made, alone) = (HandmadeDirectory::default(), member(1, "m1", false));
    made.add(&alone);
    made.publish(&alone);
    made.put("kept", "value");
    let lease = Lease { id: 77, ttl: 3600, remaining_ttl: 0 };
    made.row("lease", 77_i64.to_be_bytes(), lease.encode_to_vec());
    let user = User { name: "alice".into(), roles: vec!["reader".into()], ..User::default() };
    made.row("authUsers", "alice", user.encode_to_vec());
    let role = Role { name: "reader".into(), ..Role::default() };
    made.row("authRoles", "reader", role.encode_to_vec());
    let files = exported(&made.directory());
    let file = bolt::File::of(database(&files)).unwrap();
    let mut failures = Vec::new();
    for name in ["lease", "authUsers", "authRoles", "members", "cluster"] {
        let bucket = file.root().bucket(name.as_bytes()).unwrap().unwrap();
        let Some(row) = bucket.cursor().next().unwrap() else { continue };
        let value = usize::try_from(row.offset).unwrap();
        for at in value - row.key.len()..value + row.value.len() {
            let repaired = flipped(&files, at, at % 8).repair(None, 0, Vec::new());
            let found = repaired.map(|repaired| directory(repaired.files).verify(None));
            if !found.as_ref().is_ok_and(|found| found.is_clean() && found.advice.is_none()) {
                failures.push(format!("{name}, byte {at}: {found:?}"));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn small_buckets_keep_a_lease_under_the_id_that_its_keys_have() {
    let mut machine = Machine::boot(&[]);
    machine.call(Request::LeaseGrant(LeaseGrant { ttl: 3600, id: 77 })).unwrap();
    machine.call(Request::Put(Put { key: "held".into(), lease: 77, ..Put::default() })).unwrap();
    let files = exported(&directory(machine.files()));
    let file = bolt::File::of(database(&files)).unwrap();
    let row = file.root().bucket(b"lease").unwrap().unwrap().cursor().next().unwrap().unwrap();
    let value = usize::try_from(row.offset).unwrap();
    // The last byte of the key, and the ID in the value.
    for at in [value - 1, value + 1] {
        let repaired = directory(flipped(&files, at, 1).repair(None, 0, Vec::new()).unwrap().files);
        let leases = repaired.inspect().leases.unwrap();
        assert_eq!(leases.iter().map(|lease| lease.id).collect::<Vec<_>>(), [77], "byte {at}");
        assert_eq!(listed(&repaired, 0)[0].lease, 77);
    }
}
