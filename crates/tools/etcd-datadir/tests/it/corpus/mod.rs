//! Loads the corpus: data directories from real etcd, and truth files with the servers' responses for them.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd::mvcc::{HashKv, MvccError};
use etcd::request::KeyValue;
use etcd_datadir::{DataDir, DataFile, State};
use serde_json::Value;

/// Undamaged directories and the truth file of each.
pub(crate) const UNDAMAGED: [(&str, &str); 19] = [
    ("A1_single", "A1_single"),
    ("A2_multiseg64m", "A2_multiseg64m"),
    ("A3_smallseg", "A3_smallseg"),
    ("A4_nospace", "A4_nospace"),
    ("A5_v2store", "A5_v2store"),
    ("A6_purged", "A6_purged"),
    ("A7_compact_on_tombstone", "A7_compact_on_tombstone"),
    ("A8_compact_head_delete", "A8_compact_head_delete"),
    ("B1_lowsnap", "B1_lowsnap"),
    ("B2_kill9", "B2_kill9"),
    ("C_alpha", "C_cluster"),
    ("C_beta", "C_cluster"),
    ("C_gamma", "C_cluster"),
    ("C_delta", "C_cluster"),
    ("C_victim_beta_kill9", "C_cluster"),
    ("G1_v351_single", "G1_v351_single"),
    ("G2_v351_alpha", "G2_v351_learner"),
    ("G2_v351_beta", "G2_v351_learner"),
    ("G2_v351_gamma", "G2_v351_learner"),
];

/// Where the etcd cases are, or `None` after saying that the test is skipped.
pub(crate) fn folder() -> Option<PathBuf> {
    reference::data("corpus/etcd")
}

/// The files of one archive, zeros at their ends left out.
pub(crate) fn files(folder: &Path, case: &str) -> Vec<DataFile> {
    // Most tests read every archive, and inflating the preallocated segments takes longer than most tests.
    static UNPACKED: Mutex<BTreeMap<PathBuf, Vec<DataFile>>> = Mutex::new(BTreeMap::new());
    let mut unpacked = UNPACKED.lock().unwrap_or_else(PoisonError::into_inner);
    let path = folder.join(format!("{case}.tar.gz"));
    unpacked.entry(path).or_insert_with_key(|path| unpack(path)).clone()
}

fn unpack(path: &Path) -> Vec<DataFile> {
    let file = File::open(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(file));
    let entries = archive.entries().unwrap().map(Result::unwrap);
    let files = entries.filter(|entry| entry.header().entry_type().is_file());
    files
        .map(|mut entry| {
            let path = entry.path().unwrap().to_str().unwrap().to_string();
            let (bytes, len) = read_trimmed(&mut entry);
            DataFile::new(path, bytes, len)
        })
        .collect()
}

/// The data directory in one archive.
pub(crate) fn open(folder: &Path, case: &str) -> DataDir {
    DataDir::from_files(files(folder, case)).unwrap_or_else(|error| panic!("{case}: {error}"))
}

/// One JSON file.
pub(crate) fn json(folder: &Path, name: &str) -> Value {
    serde_json::from_slice(&std::fs::read(folder.join(name)).unwrap()).unwrap()
}

/// What the real servers say about a case.
pub(crate) fn truth(folder: &Path, name: &str) -> Value {
    json(folder, &format!("{name}.truth.json"))
}

/// What a real server did with each damaged case.
pub(crate) fn verdicts(folder: &Path) -> Value {
    json(folder, "E_verdicts.json")
}

/// Compares a hash with what `etcdctl endpoint hashkv` answered; says whether that was a hash and not a
/// refusal.
pub(crate) fn is_hash(place: &str, ours: Result<HashKv, MvccError>, theirs: &Value) -> bool {
    match (ours, theirs.get(0)) {
        (Ok(ours), Some(theirs)) => {
            let theirs = &theirs["HashKV"];
            assert_eq!(theirs["hash"], ours.hash, "{place}");
            assert_eq!(theirs["compact_revision"], ours.compact_revision, "{place}");
            true
        }
        (Err(ours), None) => {
            assert!(theirs.as_str().unwrap().contains(&ours.to_string()), "{place}");
            false
        }
        (ours, _) => panic!("{place}: {ours:?}, etcd says {theirs}"),
    }
}

/// What `etcd-dump-logs` printed for a case.
pub(crate) fn dump_logs(folder: &Path, case: &str, truth: &str) -> String {
    let truth = self::truth(folder, truth);
    truth["offline"][case]["dump_logs"].as_str().unwrap().to_string()
}

fn read_trimmed(source: &mut impl Read) -> (Vec<u8>, u64) {
    let zeros = vec![0; 1 << 20];
    let (mut chunk, mut bytes, mut len) = (zeros.clone(), Vec::new(), 0);
    loop {
        let read = source.read(&mut chunk).unwrap();
        if read == 0 {
            return (bytes, len as u64);
        }
        // Comparing is fast even without optimisation: most of a log is a hole of 64 MB.
        if chunk[..read] != zeros[..read] {
            bytes.resize(len, 0);
            bytes.extend(&chunk[..read]);
        }
        len += read;
    }
}

/// A file that is no archive, as a source of one file.
pub(crate) fn one_file(folder: &Path, name: &str) -> Vec<DataFile> {
    let mut file = File::open(folder.join(name)).unwrap();
    let (bytes, len) = read_trimmed(&mut file);
    vec![DataFile::new(name, bytes, len)]
}

/// A file that is no archive.
pub(crate) fn open_file(folder: &Path, name: &str) -> DataDir {
    DataDir::from_files(one_file(folder, name)).unwrap()
}

/// The state of the data directory in one archive.
pub(crate) fn state(folder: &Path, case: &str) -> State {
    open(folder, case).state().unwrap_or_else(|error| panic!("{case}: {error}"))
}

/// Reads a number, which etcd prints as a number or a string, and omits if it is 0.
pub(crate) fn number(value: &Value) -> i64 {
    value.as_i64().unwrap_or_else(|| value.as_str().map_or(0, |text| text.parse().unwrap()))
}

/// The field names of a key in etcd's JSON.
pub(crate) const ETCD_FIELDS: [&str; 6] =
    ["key", "value", "create_revision", "mod_revision", "version", "lease"];
/// The field names of a key in the ranges of a truth file.
pub(crate) const SHORT_FIELDS: [&str; 6] = ["k", "v", "cr", "mr", "ver", "lease"];

/// Compares a key with its JSON form, whose fields have these names.
pub(crate) fn check_key(case: &str, kv: &KeyValue, truth: &Value, names: [&str; 6]) {
    let [key, value, numbers @ ..] = names;
    assert_eq!(STANDARD.encode(&kv.key), truth[key].as_str().unwrap(), "{case}");
    let ours = [kv.create_revision, kv.mod_revision, kv.version, kv.lease];
    assert_eq!(ours, numbers.map(|name| number(&truth[name])), "{case}");
    let value = truth[value].as_str().unwrap_or_default();
    // Long values are in the truth as digests; the hash of the history covers them.
    assert!(value.starts_with("sha256:") || value == STANDARD.encode(&kv.value), "{case}");
}
