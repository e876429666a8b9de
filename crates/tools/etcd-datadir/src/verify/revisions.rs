//! Finds damage inside etcd's buckets.

use bytes::Bytes;
use files::report::{DamageAt, DamageKind, Verification};
use phrase::{Phrase, say, text};
use prost::Message as _;

use super::FatalExit;
use super::bucket_pair::InvalidRow;
use super::compaction::Compaction;
use super::mapped::Pair;
use super::pages::{Contents, unreadable};
use super::sequence::{self, Sequence};
use crate::read::backend::contents::{REVISION_END, REVISIONS_OF_META};
use crate::read::rows::{excerpt, number_excerpt};
use etcd::mvcc::Revision;
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::{AlarmMember, AlarmType};
use etcd::proto::strict;
use etcd_fields::masking::key_of_row;

/// All buckets that releases up to 3.6 create.
const BUCKETS: [&str; 10] = [
    "alarm",
    "auth",
    "authRoles",
    "authUsers",
    "cluster",
    "key",
    "lease",
    "members",
    "members_removed",
    "meta",
];
/// Maximum number of findings of each kind.
const SHOWN: usize = 100;

/// Warns about active alarms and an interrupted compaction.
fn warnings(contents: &Contents) -> Vec<Phrase> {
    let compaction = Compaction::of(contents).ok();
    let mut found: Vec<Phrase> = compaction.and_then(Compaction::broken_off).into_iter().collect();
    // Unreadable rows are reported as damage elsewhere.
    let _ = contents.each("alarm", &mut |pair| {
        // Each member raises its own alarm.
        found.extend(alarm_warning(&pair.key).filter(|warning| !found.contains(warning)));
        Ok(())
    });
    found
}

/// Describes an alarm's effect and remedy, given its database key.
pub(crate) fn alarm_warning(key: &[u8]) -> Option<Phrase> {
    let message = match AlarmMember::decode(key).ok()?.alarm() {
        AlarmType::Nospace => {
            text!(
                "alarm NOSPACE: etcd rejects writes that need space. Run `etcdctl compact REVISION`, `etcdctl \
                 defrag` and `etcdctl alarm disarm`, in that order. If that frees too little, delete keys or raise \
                 --quota-backend-bytes"
            )
        }
        AlarmType::Corrupt => {
            text!(
                "alarm CORRUPT: the members have different data. etcd rejects writes but serves reads. Replace the \
                 member that differs, then run `etcdctl alarm disarm`. Disarming does not fix the data"
            )
        }
        AlarmType::None => return None,
    };
    Some(message.into())
}

/// Checks all buckets. Returns a revision before which no transaction deletes a key and puts it again.
pub(super) fn check(path: &str, contents: &Contents, found: &mut Verification) -> i64 {
    let (page_bytes, warnings) = (contents.page_bytes, warnings(contents));
    let mut checker =
        Checker { path, page_bytes, found: Vec::new(), warnings, first_replacing: None };
    let walk = checker.buckets(contents);
    found.damage.append(&mut checker.found);
    found.damage.extend(walk.err().map(|exit| unreadable(path, &exit)));
    found.warnings.append(&mut checker.warnings);
    checker.first_replacing.unwrap_or(0)
}

struct Checker<'a> {
    path: &'a str,
    page_bytes: u64,
    found: Vec<DamageAt>,
    warnings: Vec<Phrase>,
    /// The first revision that deletes a key and puts it again, or else the last revision.
    first_replacing: Option<i64>,
}

impl Checker<'_> {
    fn buckets(&mut self, contents: &Contents) -> Result<(), FatalExit> {
        for (name, keys) in contents.buckets().filter(|bucket| bucket.0 != "key") {
            let mut first = None;
            contents.each(name, &mut |pair| {
                first.get_or_insert(pair.offset);
                self.nested(pair, name);
                if name == "meta" {
                    self.meta(pair);
                } else if let Some(invalid) = InvalidRow::of(name, &pair.key, &pair.value) {
                    self.add(pair, invalid.kind, &invalid.record, invalid.detail);
                }
                Ok(())
            })?;
            if !BUCKETS.contains(&name) {
                let detail = say!("unknown bucket with {keys} keys");
                let record = say!("bucket {:?}", excerpt(name.as_bytes()));
                let at = (first.unwrap_or(0), 0);
                self.found.push(DamageAt::new(self.path, at, DamageKind::Bucket, record, detail));
            }
        }
        let compaction = Compaction::of(contents)?;
        let newest = self.history(contents, compaction.revision())?;
        self.first_replacing.get_or_insert(newest);
        self.found.extend(compaction.invalid(newest).map(|detail| {
            DamageAt::new(
                self.path,
                (0, 0),
                DamageKind::CompactRevision,
                text!("compaction markers in bucket meta"),
                detail,
            )
        }));
        Ok(())
    }

    fn add(&mut self, pair: &Pair, kind: DamageKind, what: &Phrase, detail: Phrase) {
        let of_kind = self.found.iter().filter(|found| found.kind == kind).count();
        if of_kind < SHOWN {
            let page = pair.offset / self.page_bytes;
            let record = say!("page {page} element {}: {what}", pair.index);
            let length = pair.value_offset + pair.value.len() as u64;
            let at = pair.value_offset - pair.key.len() as u64;
            let place = (at, length.saturating_sub(at));
            let revision = Revision::from_bytes(&pair.key).map(|stored| stored.revision.main);
            let found = DamageAt::new(self.path, place, kind, record, detail);
            self.found.push(DamageAt { revision, key: Some(pair.key.to_vec()), ..found });
        }
    }

    fn meta(&mut self, pair: &Pair) {
        let name = excerpt(&pair.key);
        let is_right = match &pair.key[..] {
            b"consistent_index" | b"term" => pair.value.len() == 8,
            name if REVISIONS_OF_META.contains(&name) => Revision::from_bytes(&pair.value)
                .is_some_and(|stored| !stored.tombstone && stored.revision.main < REVISION_END),
            b"confState" => serde_json::from_slice::<serde::de::IgnoredAny>(&pair.value).is_ok(),
            sequence::KNOWN_FLAWS => sequence::decode(&pair.value).is_some(),
            b"storageVersion" => pair.value.is_ascii(),
            _ => {
                let detail = say!("unknown key");
                return self.add(pair, DamageKind::Meta, &say!("meta {name:?}"), detail);
            }
        };
        if !is_right {
            let detail = say!("invalid value {}", excerpt(&pair.value));
            let is_index = pair.key[..] == *b"consistent_index";
            let kind = if is_index { DamageKind::ConsistentIndex } else { DamageKind::Meta };
            self.add(pair, kind, &say!("meta {name}"), detail);
        }
    }

    /// etcd has no nested buckets.
    fn nested(&mut self, pair: &Pair, name: &str) {
        if pair.is_bucket {
            let what = say!("bucket {name}, key {}", excerpt(&pair.key));
            self.add(pair, DamageKind::Element, &what, say!("it is marked as a bucket"));
        }
    }

    /// Checks the revisions and returns the last revision.
    fn history(&mut self, contents: &Contents, compact: i64) -> Result<i64, FatalExit> {
        let known = contents.value("meta", sequence::KNOWN_FLAWS)?;
        let known = known.and_then(|value| sequence::decode(&value)).unwrap_or_default();
        let mut sequence = Sequence::new(compact, known);
        contents.each("key", &mut |pair| {
            self.nested(pair, "key");
            self.revision(pair, &mut sequence, compact);
            Ok(())
        })?;
        self.first_replacing = sequence.first_replacing;
        self.warnings.extend(sequence.warning());
        Ok(sequence.last())
    }

    fn revision(&mut self, pair: &Pair, sequence: &mut Sequence, compact: i64) {
        let Some(stored) = Revision::from_bytes(&pair.key) else {
            let detail = say!("{} is not a revision", number_excerpt(&pair.key));
            return self.add(pair, DamageKind::Revision, &say!("bucket key"), detail);
        };
        let Revision { main, sub } = stored.revision;
        if let Some(detail) = sequence.take_revision(stored.revision) {
            self.add(pair, DamageKind::MissingRevision, &say!("revision {main}_{sub}"), detail);
        }
        // `etcdutl snapshot restore --bump-revision` leaves a revision without a key.
        if pair.value.is_empty() && !stored.tombstone && main <= compact {
            return;
        }
        match key_value(&pair.value) {
            Ok(kv) => {
                let Some(detail) = sequence.take_version(stored, &kv) else { return };
                let key = excerpt(key_of_row(&pair.value, &kv.key));
                self.add(
                    pair,
                    DamageKind::Value,
                    &say!("revision {main}_{sub} of key {key}"),
                    detail,
                );
            }
            Err(message) => {
                let detail = format!("failed to unmarshal mvccpb.KeyValue: {message}").into();
                self.add(pair, DamageKind::Value, &say!("revision {main}_{sub}"), detail);
            }
        }
    }
}

fn key_value(value: &Bytes) -> Result<KeyValue, String> {
    strict::check(&strict::KEY_VALUE, value).map_err(|refused| refused.message().to_string())?;
    KeyValue::decode(value.clone()).map_err(|error| error.to_string())
}
