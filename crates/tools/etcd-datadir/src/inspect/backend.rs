//! Adds the backend's contents to the output of `inspect`.

use phrase::{Say, say};

use super::summary::{AlarmSummary, BackendSummary, FileDamage, Inspection, LeaseSummary, NotRead};
use super::{auth, summarise_member};
use crate::read::backend::{BackendError, BackendFile, check_digest};
use crate::read::members;
use crate::{DataDir, Kind, Space};
use bolt::Check;
use etcd::mvcc::Rules;
use etcd::proto::leasepb::Lease;
use etcd::proto::rpc::{AlarmMember, AlarmType};

/// Maximum number of page problems to list.
const PROBLEMS_SHOWN: usize = 100;

/// Fills in what the backend contains.
pub(crate) fn inspect(directory: &DataDir, inspection: &mut Inspection) {
    if directory.kind() == Kind::EtcdSnapshot {
        let digests = directory.files().iter().filter_map(|file| check_digest(file).err());
        inspection.damage.extend(digests.map(|error| damage(&error)));
    }
    let backend = match BackendFile::of(directory) {
        Ok(backend) => backend,
        Err(error) => return not_read(inspection, &ALL_FIELDS, &error),
    };
    let check = backend.file().check();
    inspection.damage.extend(damaged_pages(&backend, &check));
    let contents = backend.status();
    let total_keys = contents.as_ref().ok().map(|contents| contents.total_keys);
    inspection.backend = Some(summarise(&backend, &check, total_keys));
    match contents {
        Ok(contents) => inspection.snapshot_hash = Some(contents.hash),
        Err(error) => not_read(inspection, &["snapshot_hash"], &error),
    }
    if backend.lacks_keys() {
        let (fields, reason) = (KEY_FIELDS.to_vec(), say!("no `key` bucket: not an etcd database"));
        return inspection.not_read.push(NotRead { fields, reason });
    }
    fill(&backend, directory.kind(), inspection);
    // If the revisions are unreadable, that damage is already listed.
    inspection.space = Space::of(&backend, b"").ok().filter(|space| space.revisions > 0);
}

const KEY_FIELDS: [&str; 4] = ["revision", "compact_revision", "consistent_index", "hash_kv"];
const ALL_FIELDS: [&str; 8] = [
    "backend",
    "revision",
    "compact_revision",
    "consistent_index",
    "hash_kv",
    "leases",
    "alarms",
    "auth",
];

fn fill(backend: &BackendFile, kind: Kind, inspection: &mut Inspection) {
    match backend.survey(Rules::CURRENT) {
        Ok(found) => {
            inspection.revision = Some(found.hash.revision);
            inspection.compact_revision = Some(found.hash.compact_revision);
            inspection.consistent_index = Some(found.consistent_index);
            inspection.hash_kv = Some(found.hash.hash);
        }
        Err(error) => not_read(inspection, &KEY_FIELDS, &error),
    }
    match backend.leases() {
        Ok(leases) => inspection.leases = Some(leases.iter().map(lease).collect()),
        Err(error) => not_read(inspection, &["leases"], &error),
    }
    match backend.alarms() {
        Ok(alarms) => inspection.alarms = Some(alarms.iter().map(alarm).collect()),
        Err(error) => not_read(inspection, &["alarms"], &error),
    }
    match auth::read(backend) {
        Ok(auth) => inspection.auth = Some(auth),
        Err(error) => not_read(inspection, &["auth"], &error),
    }
    match backend.versions() {
        Ok(versions) => {
            for version in versions {
                if !inspection.versions.contains(&version) {
                    inspection.versions.push(version);
                }
            }
        }
        Err(error) => not_read(inspection, &["versions"], &error),
    }
    if kind != Kind::Etcd {
        match members::of_backend(backend) {
            Ok(listed) => {
                let member = |member| summarise_member(member, &listed);
                inspection.members = Some(listed.members().map(member).collect());
            }
            Err(error) => not_read(inspection, &["members"], &error),
        }
    }
}

/// Records which fields are missing, and adds the damage unless it is already listed.
fn not_read(inspection: &mut Inspection, fields: &[&'static str], error: &BackendError) {
    let is_damage = !matches!(error, BackendError::Missing { .. });
    let found = damage(error);
    if is_damage && !inspection.damage.contains(&found) {
        inspection.damage.push(found);
    }
    let (fields, reason) = (fields.to_vec(), error.say());
    inspection.not_read.push(NotRead { fields, reason });
}

fn damage(error: &BackendError) -> FileDamage {
    let (file, detail) = error.parts();
    FileDamage { file, offset: error.offset(), detail }
}

/// Lists an invalid meta page and the problems that the page check found.
fn damaged_pages(backend: &BackendFile, check: &Check) -> Vec<FileDamage> {
    let page_bytes = u64::from(backend.file().meta().page_bytes);
    let metas = backend.file().meta_faults().map(|(page, fault)| FileDamage {
        file: backend.path().into(),
        offset: Some(page * page_bytes),
        detail: say!("meta page {page}: {fault}; the other meta page is used"),
    });
    let pages = check.problems.iter().take(PROBLEMS_SHOWN).map(|problem| FileDamage {
        file: backend.path().into(),
        offset: Some(problem.offset),
        detail: say!("page {}: {}", problem.page, problem.fault),
    });
    metas.chain(pages).collect()
}

fn summarise(backend: &BackendFile, check: &Check, total_keys: Option<u64>) -> BackendSummary {
    let (file, found) = (backend.file(), &check.statistics);
    let page_size = file.meta().page_bytes;
    BackendSummary {
        file: backend.path().into(),
        page_size,
        transaction: file.meta().transaction,
        size: file.size_bytes(),
        size_in_use: file.size_bytes().saturating_sub(found.free_pages * u64::from(page_size)),
        total_keys,
        free_pages: found.free_pages,
        buckets: found.buckets,
    }
}

fn lease(lease: &Lease) -> LeaseSummary {
    let Lease { id, ttl, remaining_ttl } = *lease;
    LeaseSummary { id, ttl, remaining_ttl: Some(remaining_ttl).filter(|left| *left != 0) }
}

fn alarm(alarm: &AlarmMember) -> AlarmSummary {
    let name = match alarm.alarm() {
        AlarmType::None => "NONE",
        AlarmType::Nospace => "NOSPACE",
        AlarmType::Corrupt => "CORRUPT",
    };
    AlarmSummary { member_id: alarm.member_id, alarm: name }
}
