//! Scenarios and data directories with a marked Secret, password, password hash and token.

use std::fs;
use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use etcd_datadir::{DataDir, DataFile};
use sim::scenario::Node;
use sim::{Scenario, World};

use super::marker::Markers;

pub(super) const SECRET: &str = "zqSECRETxjvkwq7KQ";
pub(super) const PASSWORD: &str = "qxPASSWDzvjkxq9JZ";
/// The hash in a ZooKeeper ACL.
pub(super) const DIGEST: &str = "jqDIGESTxzvkwqzjxkvq8QXZJVK=";
pub(super) const KEY: &str = "/registry/secrets/shop/login";
pub(super) const DB: &str = "member/snap/db";

/// Encodes a length-delimited protobuf field.
pub(super) fn field(number: u32, content: impl AsRef<[u8]>) -> Vec<u8> {
    let mut bytes = Vec::new();
    prost::encoding::bytes::encode(number, &content.as_ref().to_vec(), &mut bytes);
    bytes
}

/// A Secret as the API server stores it. `kubectl apply` copies the data into an annotation.
pub(super) fn protobuf_secret(version: u8) -> Vec<u8> {
    let entry = [field(1, "word"), field(2, format!("{SECRET}{version}"))].concat();
    let metadata = [field(1, "login"), field(3, "shop"), field(12, &entry)].concat();
    let secret = [field(1, metadata), field(2, entry), field(3, "Opaque")].concat();
    let kind = [field(1, "v1"), field(2, "Secret")].concat();
    [b"k8s\0".to_vec(), field(1, kind), field(2, secret), field(3, ""), field(4, "")].concat()
}

pub(super) fn json_secret(version: u8) -> Vec<u8> {
    let data = format!(r#"{{"word":"{}"}}"#, BASE64_STANDARD.encode(format!("{SECRET}{version}")));
    let metadata = format!(r#"{{"name":"api","namespace":"shop","annotations":{data}}}"#);
    format!(r#"{{"kind":"Secret","apiVersion":"v1","metadata":{metadata},"data":{data}}}"#).into()
}

/// Writes the first versions of the Secrets up to revision 5. The first value fills a sector of the WAL.
pub(super) fn etcd_scenario(release: &str) -> String {
    let put = |key: &str, value: &[u8]| ("KV/Put", [field(1, key), field(2, value)].concat());
    let secrets = |version| {
        [
            put(KEY, &protobuf_secret(version)),
            put("/registry/secrets/shop/api", &json_secret(version)),
            put("/registry/secrets/shop/raw", format!("{SECRET}{version}").as_bytes()),
        ]
    };
    let login = [field(1, "root"), field(2, PASSWORD)].concat();
    let rest = [
        put("plain", b"visible"),
        ("Auth/UserAdd", login.clone()),
        ("Auth/UserChangePassword", login.clone()),
        ("Auth/UserGrantRole", [field(1, "root"), field(2, "root")].concat()),
        ("Auth/AuthEnable", Vec::new()),
        ("Auth/Authenticate", login),
    ];
    let calls =
        [put("filler", &[b'.'; 1100])].into_iter().chain(secrets(1)).chain(secrets(2)).chain(rest);
    let line = |(at_ms, (method, message))| {
        format!("{at_ms}ms client 1 on n1 call {method} '{}'\n", BASE64_STANDARD.encode(message))
    };
    let lines: String = (1_000..).step_by(20).zip(calls).map(line).collect();
    format!(
        "cluster etcd nodes=1 segment=32KB auth-token=simple version={release}\n{lines}2s end\n"
    )
}

/// A scenario that writes a Secret, reads it back, and violates an invariant.
pub(super) fn failing_scenario() -> String {
    format!(
        "cluster etcd nodes=3 seed=14\n0s bug local-read\n2s put {KEY} {SECRET}\n3s isolate n1\n\
         4.3s on n3 put {KEY} {PASSWORD}\n4.6s on n1 get {KEY}\n5s end\n"
    )
}

fn finished(text: &str) -> World {
    let scenario = Scenario::parse(text).unwrap();
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    world
}

/// The servers extend their files by megabytes of zeros, which only slow the tests down.
fn without_preallocation(files: &[DataFile]) -> Vec<DataFile> {
    files.iter().map(|file| file.until(32 << 10)).collect()
}

/// The files of a data directory, and what must not be printed from them.
pub(super) struct Sample {
    pub(super) files: Vec<DataFile>,
    pub(super) markers: Markers,
}

impl Sample {
    /// etcd 3.4 logs passwords in clear text, and later releases log their hashes.
    pub(super) fn etcd(release: &str) -> Sample {
        let world = finished(&etcd_scenario(release));
        let directory =
            DataDir::from_disk(&world.machine(Node(1)).disk, sim::engine::etcd::DATA_DIR).unwrap();
        let log: String = directory.log().filter_map(|record| Some(record.request?.text)).collect();
        let token = log.split_once("simple_token:\"").unwrap().1.split_once('"').unwrap().0;
        let files = without_preallocation(directory.files());
        let database = bytes(files.iter().find(|file| file.path == DB).unwrap());
        let mut values = vec![SECRET.as_bytes(), PASSWORD.as_bytes(), token.as_bytes()];
        values
            .extend(positions(&database, b"$2a$").into_iter().map(|at| &database[at + 7..at + 60]));
        assert!(values.len() > 3, "the database has no password hash");
        Sample { markers: Markers::new(&values), files }
    }

    pub(super) fn zookeeper() -> Sample {
        let world = finished(&format!(
            "cluster zookeeper\n1s create /first {}\n1.1s create /vault {SECRET} digest:root:{DIGEST}:cdrwa\n\
             1.2s create /last\n2s end\n",
            ".".repeat(1100)
        ));
        let disk = &world.machine(Node(1)).disk;
        let directory =
            zookeeper_datadir::DataDir::from_disk(disk, sim::engine::zookeeper::DATA_DIR).unwrap();
        let files = without_preallocation(directory.files());
        Sample { files, markers: Markers::new(&[SECRET.as_bytes(), DIGEST.as_bytes()]) }
    }

    /// Returns the files, with a change to the file whose path contains `name`.
    pub(super) fn changed(&self, name: &str, change: impl Fn(&mut [u8])) -> Vec<DataFile> {
        let changed = |file: &DataFile| {
            let mut bytes = bytes(file);
            change(&mut bytes);
            DataFile::new(&*file.path, bytes, file.len())
        };
        let file =
            |file: &DataFile| if file.path.contains(name) { changed(file) } else { file.clone() };
        self.files.iter().map(file).collect()
    }

    /// Overwrites the bytes at `offset` from every occurrence of `part`.
    pub(super) fn overwritten(
        &self,
        name: &str,
        part: &[u8],
        offset: isize,
        new: &[u8],
    ) -> Vec<DataFile> {
        self.changed(name, |bytes| {
            let found = positions(bytes, part);
            assert!(!found.is_empty(), "{name} lacks {}", part.escape_ascii());
            for at in found {
                bytes[at.checked_add_signed(offset).unwrap()..][..new.len()].copy_from_slice(new);
            }
        })
    }

    /// Returns the files with zeros in the second sector of a log, and without a database.
    pub(super) fn with_hole(&self, name: &str) -> Vec<DataFile> {
        let mut files = self.changed(name, |bytes| bytes[512..1024].fill(0));
        files.retain(|file| file.path != DB);
        files
    }
}

pub(super) fn bytes(file: &DataFile) -> Vec<u8> {
    file.range(0, file.len()).unwrap().to_vec()
}

pub(super) fn positions(bytes: &[u8], part: &[u8]) -> Vec<usize> {
    (0..bytes.len()).filter(|at| bytes[*at..].starts_with(part)).collect()
}

/// Writes files into a new directory, and returns its path.
pub(super) fn write(folder: &Path, name: &str, files: &[DataFile]) -> PathBuf {
    for file in files {
        let path = folder.join(name).join(&file.path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes(file)).unwrap();
    }
    folder.join(name)
}
