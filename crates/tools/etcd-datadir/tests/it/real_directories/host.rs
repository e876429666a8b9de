//! A loopback address and a data directory, on which one real server runs at a time.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use etcd_datadir::{DataFile, Release};
use reference::Etcd;
use serde_json::{Value, json};

use crate::real::{RealEtcd, gateway};

/// Flags that shorten elections and logins.
const FAST: [&str; 3] = ["--heartbeat-interval=5", "--election-timeout=50", "--bcrypt-cost=4"];

/// What a real server serves.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Served {
    pub(super) revision: i64,
    /// The result of `endpoint hashkv`.
    pub(super) hash: u64,
    /// The value of each key.
    pub(super) keys: BTreeMap<Bytes, Bytes>,
}

pub(super) struct Host {
    etcd: Etcd,
    address: Ipv4Addr,
    folder: PathBuf,
}

impl Host {
    pub(super) fn new(etcd: Etcd, name: &str) -> Host {
        let name = format!("real-{name}-{}", etcd.version);
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        Host { etcd, address: reference::own_address(), folder }
    }

    pub(super) fn release(&self) -> Release {
        self.etcd.version.parse().unwrap()
    }

    pub(super) fn start(&self, flags: &[&str]) -> RealEtcd {
        RealEtcd::start_at(&self.etcd, self.address, &self.folder, &[&FAST, flags].concat())
    }

    /// Replaces the data directory.
    pub(super) fn install(&self, files: &[DataFile]) {
        self.keep("data", files);
    }

    /// Writes files to a new folder, and returns its path.
    pub(super) fn keep(&self, name: &str, files: &[DataFile]) -> PathBuf {
        let root = self.folder.join(name);
        let _ = fs::remove_dir_all(&root);
        fs::create_dir_all(&root).unwrap();
        for file in files {
            let path = root.join(&file.path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            let bytes = file.kept().cloned().unwrap_or_else(|| file.range(0, file.len()).unwrap());
            let mut copy = fs::File::create(path).unwrap();
            copy.write_all(&bytes).unwrap();
            copy.set_len(file.len()).unwrap();
        }
        root
    }

    /// The paths of the files in the data directory.
    pub(super) fn paths(&self) -> Vec<String> {
        let list = |folder: &'static str| {
            let entries = fs::read_dir(self.folder.join("data").join(folder)).unwrap();
            entries.map(move |entry| format!("{folder}/{}", entry.unwrap().file_name().display()))
        };
        list("member/snap").chain(list("member/wal")).collect()
    }

    /// Reads a file of the data directory. The preallocated end of a WAL segment takes no memory.
    pub(super) fn read(&self, path: &str) -> DataFile {
        const ZEROS: [u8; 4096] = [0; 4096];
        let bytes = fs::read(self.folder.join("data").join(path)).unwrap();
        let mut used = &bytes[..];
        while let Some(rest) = used.strip_suffix(&ZEROS).filter(|_| path.starts_with("member/wal"))
        {
            used = rest;
        }
        DataFile::new(path, used.to_vec(), bytes.len() as u64)
    }

    /// Starts a server on a copy of the files, and returns what it serves.
    pub(super) fn serve(&self, files: &[DataFile]) -> Served {
        self.install(files);
        let mut server = self.start(&[]);
        server.log_in("root");
        let all = json!({ "key": gateway::bytes(b"\0"), "range_end": gateway::bytes(b"\0") });
        let range = server.send("/v3/kv/range", &all).unwrap();
        let bytes =
            |text: &Value| Bytes::from(STANDARD.decode(text.as_str().unwrap_or("")).unwrap());
        let pairs = range["kvs"].as_array().into_iter().flatten();
        Served {
            revision: revision_of(&range).unwrap(),
            hash: server.hash_kv(0)["hash"].as_u64().unwrap(),
            keys: pairs.map(|kv| (bytes(&kv["key"]), bytes(&kv["value"]))).collect(),
        }
    }
}

pub(super) fn revision_of(response: &Value) -> Option<i64> {
    response["header"]["revision"].as_str()?.parse().ok()
}
