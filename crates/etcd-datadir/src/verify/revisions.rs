//! Finds damage inside etcd's buckets.
//!
//! bbolt pages have no checksums, but revisions have invariants: a value contains its own revision, a key's versions
//! count up from its creation, and no main revision is missing above the compact revision. A flipped bit in these
//! fields violates an invariant.

use bytes::Bytes;
use files::report::{DamageAt, DamageKind};
use ordered::SharedMap;
use phrase::{Phrase, say, text};
use prost::Message as _;

use super::FatalExit;
use super::bucket_pair::InvalidRow;
use super::compaction::Compaction;
use super::mapped::Pair;
use super::pages::{Contents, unreadable};
use crate::read::backend::contents::{REVISION_END, REVISIONS_OF_META};
use crate::read::rows::excerpt;
use etcd::mvcc::Revision;
use etcd::mvcc::revision::StoredRevision;
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::{AlarmMember, AlarmType};
use etcd::proto::strict;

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
pub(super) fn warnings(contents: &Contents) -> Vec<Phrase> {
    let compaction = Compaction::of(contents).ok();
    let mut found: Vec<Phrase> = compaction.and_then(Compaction::broken_off).into_iter().collect();
    // Unreadable rows are reported as damage elsewhere.
    let _ = contents.each("alarm", &mut |pair| {
        found.extend(alarm_warning(&pair.key));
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
pub(super) fn check(path: &str, contents: &Contents, found: &mut Vec<DamageAt>) -> i64 {
    let mut checker =
        Checker { path, page_bytes: contents.page_bytes, found: Vec::new(), first_replacing: None };
    let walk = checker.buckets(contents);
    found.append(&mut checker.found);
    found.extend(walk.err().map(|exit| unreadable(path, &exit)));
    checker.first_replacing.unwrap_or(0)
}

struct Checker<'a> {
    path: &'a str,
    page_bytes: u64,
    found: Vec<DamageAt>,
    /// The first revision that deletes a key and puts it again, or else the last revision.
    first_replacing: Option<i64>,
}

/// All keys. They are copied, because shared bytes would keep their pages in memory.
type Keys = SharedMap<Box<[u8]>, Newest>;

/// The newest revision of a key so far.
#[derive(Clone)]
struct Newest {
    main: i64,
    create: i64,
    version: i64,
    is_tombstone: bool,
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
        let mut keys = Keys::new();
        let mut before: Option<Revision> = None;
        contents.each("key", &mut |pair| {
            self.nested(pair, "key");
            let Some(stored) = Revision::from_bytes(&pair.key) else {
                let detail = say!("{} is not a revision", excerpt(&pair.key));
                self.add(pair, DamageKind::Revision, &say!("bucket key"), detail);
                return Ok(());
            };
            self.gap(pair, stored, before, compact);
            // Skip revisions that are out of order, which the page check has reported.
            if before.is_none_or(|before| before < stored.revision) {
                before = Some(stored.revision);
            }
            // `etcdutl snapshot restore --bump-revision` leaves a revision without a key.
            if pair.value.is_empty() && !stored.tombstone && stored.revision.main <= compact {
                return Ok(());
            }
            match key_value(&pair.value) {
                Ok(kv) => self.version(pair, stored, &kv, &mut keys, compact),
                Err(message) => {
                    let Revision { main, sub } = stored.revision;
                    let detail = format!("failed to unmarshal mvccpb.KeyValue: {message}").into();
                    self.add(pair, DamageKind::Value, &say!("revision {main}_{sub}"), detail);
                }
            }
            Ok(())
        })?;
        Ok(before.map_or(1, |before| before.main))
    }

    /// Checks that no revision is missing above the compact revision.
    fn gap(&mut self, pair: &Pair, stored: StoredRevision, before: Option<Revision>, compact: i64) {
        let Revision { main, sub } = stored.revision;
        let expected = match before {
            Some(before) if before.main == main && before.sub < sub => {
                Revision::new(main, before.sub + 1)
            }
            Some(before) if before.main < main => Revision::new(before.main + 1, 0),
            Some(_) => return,
            None => Revision::new(2, 0),
        };
        // Compacted revisions may be missing.
        let expected = expected.max(Revision::new(compact.saturating_add(1), 0));
        if stored.revision > expected && main > compact {
            let detail = say!(
                "revisions from {}_{} are missing, up to but excluding {main}_{sub}",
                expected.main,
                expected.sub
            );
            self.add(pair, DamageKind::MissingRevision, &say!("revision {main}_{sub}"), detail);
        }
    }

    /// Checks that a value is the next version of its key.
    fn version(
        &mut self,
        pair: &Pair,
        stored: StoredRevision,
        kv: &KeyValue,
        keys: &mut Keys,
        compact: i64,
    ) {
        let Revision { main, sub } = stored.revision;
        let is_tombstone = stored.tombstone;
        let before = keys.get(&kv.key[..]);
        let is_first = before.is_none_or(|before| before.is_tombstone);
        if before.is_some_and(|before| before.is_tombstone && before.main == main) {
            self.first_replacing.get_or_insert(main);
        }
        let wrong = if is_tombstone {
            let rest = KeyValue { key: Bytes::new(), ..kv.clone() };
            if rest != KeyValue::default() {
                Some(say!("the tombstone contains more than a key"))
            } else if before.is_none() && main > compact {
                Some(say!("it deletes a key that did not exist"))
            } else {
                None
            }
        } else if kv.mod_revision != main {
            Some(say!("the value has mod_revision {}", kv.mod_revision))
        } else if kv.create_revision > main
            || kv.create_revision < 1
            // Each version uses up one revision.
            || !(1..=main - kv.create_revision + 1).contains(&kv.version)
        {
            Some(say!("create_revision {}, version {}", kv.create_revision, kv.version))
        } else if (kv.version == 1) != (kv.create_revision == main) && sub == 0 {
            Some(say!("version {} with create_revision {}", kv.version, kv.create_revision))
        } else if is_first && kv.version > 1 && main > compact {
            Some(say!("the key has version {}, but its previous version is missing", kv.version))
        } else {
            before.filter(|_| !is_first).and_then(|before| follows(before, kv))
        };
        if let Some(detail) = wrong {
            let key = excerpt(&kv.key);
            self.add(pair, DamageKind::Value, &say!("revision {main}_{sub} of key {key}"), detail);
        }
        let newest = Newest { main, create: kv.create_revision, version: kv.version, is_tombstone };
        match keys.get_mut(&kv.key[..]) {
            Some(known) => *known = newest,
            None => _ = keys.insert(kv.key[..].into(), newest),
        }
    }
}

fn key_value(value: &Bytes) -> Result<KeyValue, String> {
    strict::check(&strict::KEY_VALUE, value).map_err(|refused| refused.message().to_string())?;
    KeyValue::decode(value.clone()).map_err(|error| error.to_string())
}

fn follows(before: &Newest, kv: &KeyValue) -> Option<Phrase> {
    let is_next = before.version.checked_add(1) == Some(kv.version);
    let is_right = is_next && before.create == kv.create_revision;
    (!is_right).then(|| {
        say!(
            "create_revision {}, version {}, after create_revision {}, version {} at revision {}",
            kv.create_revision,
            kv.version,
            before.create,
            before.version,
            before.main
        )
    })
}
