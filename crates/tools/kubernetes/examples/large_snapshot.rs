//! Writes a large snapshot of an invented Kubernetes cluster, to measure speed and memory.
//!
//! ```text
//! cargo run --release -p quorarium-kubernetes --example large_snapshot -- OUT.db OBJECTS [--changed]
//! ```
//!
//! The objects are `ConfigMap`s and Pods in protobuf and custom resources in JSON, in 200 namespaces. One in 20 has two
//! old revisions. The file takes about 11 KB per object, and is built in memory. `--changed` writes a later snapshot of
//! the same cluster, in which 1% of the objects have changed.

use std::error::Error;
use std::fs::File;
use std::io::Write as _;

use bolt::Build;
use etcd::mvcc::{Bucket, Revision};
use serde_json::json;
use sha2::{Digest as _, Sha256};

#[expect(dead_code, reason = "the tests use the rest")]
#[path = "../tests/it/wire.rs"]
mod wire;

use wire::{bytes, integer, message, stored};

const NAMESPACES: i64 = 200;
/// 2026-01-01, in seconds.
const CREATED: i64 = 1_767_225_600;

/// One version of an object.
struct Version {
    number: i64,
    /// Starts at 1.
    version: i64,
}

impl Version {
    fn namespace(&self) -> String {
        format!("team-{:03}", self.number % NAMESPACES)
    }

    fn name(&self) -> String {
        format!("item-{:07}", self.number)
    }

    fn uid(&self) -> String {
        format!("00000000-0000-4000-8000-{:012}", self.number)
    }

    /// Returns names and values. Only the first value differs between versions.
    fn settings(&self, count: i64) -> impl Iterator<Item = (String, String)> {
        (0..count).map(|at| {
            let version = if at == 0 { self.version } else { 1 };
            let text = format!("value {version} of setting {at:03} in object {:07}; ", self.number);
            (format!("SETTING_{at:03}"), text.repeat(2))
        })
    }

    fn metadata(&self) -> Vec<u8> {
        let time = |field, seconds| message(field, &[integer(1, seconds), integer(2, 0)]);
        let managed = [
            bytes(1, "deployer"),
            bytes(2, "Update"),
            bytes(3, "v1"),
            time(4, CREATED + self.version),
            bytes(6, "FieldsV1"),
            message(7, &[bytes(1, r#"{"f:metadata":{"f:labels":{".":{},"f:app":{}}}}"#)]),
        ];
        let fields = [
            bytes(1, self.name()),
            bytes(3, self.namespace()),
            bytes(5, self.uid()),
            time(8, CREATED),
            message(11, &[bytes(1, "app"), bytes(2, "shop")]),
            message(17, &managed),
        ];
        message(1, &fields)
    }

    /// Encodes the settings as a map or as environment variables, which have the same form.
    fn pairs(&self, field: u64) -> Vec<u8> {
        let pair = |(name, value)| message(field, &[bytes(1, name), bytes(2, value)]);
        self.settings(78).flat_map(pair).collect()
    }

    fn config_map(&self) -> Vec<u8> {
        stored("v1", "ConfigMap", &[self.metadata(), self.pairs(2)])
    }

    fn pod(&self) -> Vec<u8> {
        let container = [bytes(1, "web"), bytes(2, "registry.example/web:1"), self.pairs(7)];
        stored("v1", "Pod", &[self.metadata(), message(2, &[message(2, &container)])])
    }

    fn report(&self) -> Vec<u8> {
        let results = self.settings(68).map(|(name, text)| json!({ "name": name, "text": text }));
        let metadata = json!({
            "name": self.name(), "namespace": self.namespace(), "uid": self.uid(),
            "creationTimestamp": "2026-01-01T00:00:00Z", "generation": self.version,
        });
        let report = json!({
            "apiVersion": "shop.example/v1", "kind": "Report", "metadata": metadata,
            "spec": { "results": results.collect::<Vec<_>>() },
        });
        format!("{report}\n").into_bytes()
    }

    /// Encodes etcd's `KeyValue`.
    fn row(&self, revision: i64) -> Vec<u8> {
        let (resource, value) = match self.number % 3 {
            0 => ("configmaps", self.config_map()),
            1 => ("pods", self.pod()),
            _ => ("shop.example/reports", self.report()),
        };
        let key = format!("/registry/{resource}/{}/{}", self.namespace(), self.name());
        let (created, version) = (integer(2, self.number + 2), integer(4, self.version));
        [bytes(1, key), created, integer(3, revision), version, bytes(5, value)].concat()
    }
}

/// Yields the writes, from revision 2 on.
fn writes(objects: i64, is_changed: bool) -> impl Iterator<Item = Version> {
    let every = move |first, step, version| {
        (first..objects).step_by(step).map(move |number| Version { number, version })
    };
    let changes = every(1, 100, 2).filter(move |_| is_changed);
    every(0, 1, 1).chain(every(0, 20, 2)).chain(every(0, 20, 3)).chain(changes)
}

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (path, objects, is_changed) = match &arguments[..] {
        [path, objects] => (path, objects.parse()?, false),
        [path, objects, option] if option == "--changed" => (path, objects.parse()?, true),
        _ => return Err("usage: large_snapshot OUT.db OBJECTS [--changed]".into()),
    };
    let (mut file, mut database) = (File::create_new(path)?, Vec::new());
    let mut build = Build::begin(&mut database);
    for bucket in Bucket::ALL {
        build.bucket(bucket.name().as_bytes())?;
        if bucket == Bucket::Key {
            for (write, revision) in writes(objects, is_changed).zip(2..) {
                build.put(&Revision::new(revision, 0).to_bytes(), &write.row(revision))?;
            }
        } else if bucket == Bucket::Meta {
            let index = writes(objects, is_changed).count() as u64;
            build.put(b"consistent_index", &index.to_be_bytes())?;
        }
    }
    println!("{} bytes", build.finish()?);
    file.write_all(&database)?;
    Ok(file.write_all(&Sha256::digest(&database))?)
}
