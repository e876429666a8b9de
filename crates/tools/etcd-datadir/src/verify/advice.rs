//! Explains why a server does not or should not start, and gives the next step that etcd's maintainers advise.

use files::report::{Advice, DamageKind, Remedy, RemedyKind, Verdict, Verification};
use phrase::{Phrase, Text, say, text};

use super::boot::{Boot, Note};
use super::stale::Stale;
use super::{Release, Rule, api_2};
use crate::read::kind::SNAP_DIRECTORY;
use crate::read::leaves::{each_row, revision_of};
use crate::read::release::release_of;
use crate::read::wal::{Contents, cluster_versions, log_outline};
use crate::read::whole_history::{OlderLog, older_log};
use crate::read::{etcd_2, leftovers, members, snap};
use crate::{DataDir, DataFile, Kind, LogRecord};
use etcd::membership::Cluster;
use etcd::mvcc::Revision;
use etcd::mvcc::revision::REVISION_BYTES;
use etcd::wal::RecordKind;

/// The cause of a failed startup, if more is known than the server's message says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Cause {
    /// The first startup was interrupted before the WAL had an entry.
    NothingStored,
    /// The database is behind the startup snapshot.
    DatabaseBehind {
        /// The database's consistent index.
        database: u64,
        /// The snapshot's index.
        snapshot: u64,
    },
    /// The cluster has this version, which is newer than the server.
    TooOld(String),
    /// The WAL has a request that the server does not support.
    NewerRequest,
    /// There are v2 keys or requests, which the server no longer supports.
    Api2,
    /// The WAL has a v2 entry after its last snapshot, which the server cannot decode.
    V2Entry,
    /// The database lists more than one learner.
    TooManyLearners,
    /// The database does not list the member itself.
    NotListed,
    /// A WAL record is longer than the server accepts, or its length is damaged.
    LongRecord,
    /// The WAL starts after entry 1, and the snapshot before it is missing.
    NoSnapshot,
    /// The WAL removes a member that the database no longer lists.
    RemovedTwice,
}

/// The size of a database that has its buckets and no keys.
const FIRST_DATABASE_BYTES: u64 = 32 << 10;

const EMPTY_DIRECTORY: Text =
    text!("remove the directory and start etcd with an empty one. No write was acknowledged");
/// For a member whose database has no rows, and whose WAL is incomplete.
pub(crate) const USE_BACKUP: Text = text!(
    "replace the member if its cluster has a quorum. Otherwise pass the newest backup to `quorarium repair --with`: \
     it adds the later writes, if the WAL reaches back to the backup"
);
const REPAIR: Text = text!(
    "`quorarium repair` writes all readable data to a new directory that etcd can start from"
);

/// Advice for a member's directory, or `None` if the server starts and nothing is wrong.
pub(super) fn on_member(
    directory: &DataDir,
    release: Release,
    boot: &Boot,
    found: &Verification,
) -> Option<Advice> {
    if leftovers::has_unfinished_write(directory) {
        return Some(Advice::new(leftovers::INTERRUPTED, leftovers::COMPLETE_WRITE));
    }
    let is_foreign = found.damage.iter().any(|damage| damage.kind == DamageKind::OtherStore);
    let mut advice = match found.verdict {
        _ if is_foreign && older_log(directory) != Some(OlderLog::ToBeApplied) => Advice::new(
            text!(
                "the database and the WAL have different histories, as when a restored database is copied into a \
                 live directory"
            ),
            RemedyKind::RepairAndMore.with(text!(
                "to continue from the database, restore it into an empty directory. `quorarium repair` uses the \
                 WAL if it is complete, and otherwise the database; it never merges them"
            )),
        ),
        Verdict::Refuses => on_refusal(directory, release, boot, found),
        Verdict::Boots | Verdict::Repairs => on_start(directory, boot, found)?,
    };
    if advice.kind != RemedyKind::Other
        && let Some(remedy) = no_downgrade(directory, release, &advice.remedy)
    {
        advice.remedy = remedy;
        if advice.kind == RemedyKind::RepairOnly {
            advice.kind = RemedyKind::RepairAndMore;
        }
    }
    Some(advice)
}

/// Extends the remedy if damage hides that the release is too old for the cluster, which no repair can fix.
fn no_downgrade(directory: &DataDir, release: Release, remedy: &Phrase) -> Option<Phrase> {
    let versions = cluster_versions(directory, &Contents::of(directory));
    let version = versions.iter().find(|version| release.is_below_cluster(version))?;
    Some(say!(
        "{remedy}. etcd {release} will still reject cluster version {version}: repair without --as, then start {}",
        server_of(version)
    ))
}

/// Names the newest release for a cluster version.
fn server_of(version: &str) -> Phrase {
    let newest = Release::newest_of(version);
    newest.map_or_else(|| say!("etcd {version}"), |it| format!("etcd {it}").into())
}

/// Advice for a server that does not start.
fn on_refusal(directory: &DataDir, release: Release, boot: &Boot, found: &Verification) -> Advice {
    let cause = boot.died.as_ref().and_then(|exit| exit.cause.clone());
    let other = || other_release(directory, release).map(Remedy::from);
    let other_or_remedy = || other().unwrap_or_else(|| remedy(directory));
    match cause {
        Some(Cause::NothingStored) if stores_nothing(directory) => Advice::new(
            text!("the first startup was interrupted before any data was stored"),
            EMPTY_DIRECTORY,
        ),
        Some(Cause::DatabaseBehind { database, snapshot }) => behind(directory, database, snapshot),
        Some(Cause::TooOld(version)) => {
            let back = if release.has(Rule::LOGS_ONLY_WITH_ZAP) {
                text!("To downgrade from 3.6 or later, first run `etcdctl downgrade enable`")
            } else {
                text!(
                    "A downgrade from 3.5 needs 3.4.32 or later and --next-cluster-version-compatible"
                )
            };
            Advice::new(
                say!("etcd {release} is older than the cluster version, {version}"),
                say!("start it with {}. {back}", server_of(&version)),
            )
        }
        Some(Cause::NewerRequest) => Advice::new(
            text!("the WAL has unapplied requests from a newer etcd release"),
            other().unwrap_or_else(|| RemedyKind::RepairOnly.with(REPAIR)),
        ),
        Some(Cause::Api2) => api_2::advice(directory, release),
        Some(Cause::V2Entry) => api_2::advice_on_entry(directory, release),
        Some(Cause::TooManyLearners) => Advice::new(
            text!(
                "the database still lists promoted members as learners: etcd 3.5.1 to 3.5.19 do not write \
                 promotions to it"
            ),
            text!("go back to 3.5, upgrade all members to 3.5.26 or later, and then to 3.6"),
        ),
        Some(Cause::NotListed) => Advice::new(
            text!("the database does not list this member, as after a restore by etcdctl 3.4"),
            RemedyKind::RepairAndMore.with(text!(
                "restore the snapshot again with etcdutl 3.5 or later. In a single-member cluster, `quorarium \
                 repair` adds the member"
            )),
        ),
        Some(Cause::LongRecord) if found.damage.is_empty() => Advice::new(
            text!(
                "a WAL record is 10 MiB or larger. etcd 3.4 and 3.5.0 to 3.5.4 write such records but cannot read them"
            ),
            other().unwrap_or_else(|| RemedyKind::RepairOnly.with(REPAIR)),
        ),
        Some(Cause::NoSnapshot) => {
            let first = log_outline(directory).first().map_or(0, |first| first.index);
            let cause = say!(
                "the WAL begins at entry {first}, and the snapshot before it is missing or damaged"
            );
            Advice::new(cause, other_or_remedy())
        }
        Some(Cause::RemovedTwice) => Advice::new(
            text!(
                "etcd 3.5.0 exits when the WAL removes a member that the database no longer lists (etcd issue 13466)"
            ),
            other_or_remedy(),
        ),
        Some(Cause::NothingStored | Cause::LongRecord) | None => {
            Advice::new(first_damage(found), other_or_remedy())
        }
    }
}

/// Advice for a server that starts.
fn on_start(directory: &DataDir, boot: &Boot, found: &Verification) -> Option<Advice> {
    if boot.notes.contains(&Note::Joining) && found.lost.is_empty() {
        return Some(Advice::new(
            text!("the member was stopped during its first startup and has no cluster data yet"),
            text!(
                "start the member, and the leader sends it the data. If the cluster no longer lists it, add it \
                 again with an empty data directory"
            ),
        ));
    }
    if older_log(directory) == Some(OlderLog::ToBeApplied) {
        return Some(Advice::new(
            text!(
                "a snapshot was restored next to the old WAL. etcd replays that WAL over the restored keys, so \
                 deleted keys and writes made after the snapshot reappear"
            ),
            RemedyKind::RepairAndMore.with(text!(
                "to continue from the snapshot, restore it again with an empty --wal-dir. To continue from the end \
                 of the old WAL, use `quorarium repair`"
            )),
        ));
    }
    if boot.notes.contains(&Note::NoLog) {
        return Some(Advice::new(
            text!(
                "the WAL is missing. With --initial-cluster-state=existing, etcd starts a new WAL on top of this \
                 database"
            ),
            RemedyKind::RepairAndMore.with(say!(
                "if etcd ran with --wal-dir (ETCD_WAL_DIR), link that directory to member/wal and verify again. If \
                 the WAL is lost, {}",
                remedy(directory).1
            )),
        ));
    }
    let cause = if let Some(gap) = log_behind(boot) {
        gap
    } else if !found.lost.is_empty() {
        say!("etcd starts, but silently drops the data listed as lost")
    } else if found.damage.iter().any(|damage| is_harmful(damage.kind)) {
        say!("etcd starts, but {}", first_damage(found))
    } else {
        let missing = found.damage.iter().find(|damage| damage.kind == DamageKind::MissingFile)?;
        let remedy = text!("start etcd, which does not need this file");
        return Some(Advice::new(say!("{} is missing", missing.file), remedy));
    };
    Some(Advice::new(cause, remedy(directory)))
}

/// Whether damage affects the data. Missing or stray files do not count, nor does a torn WAL tail, which the server
/// repairs.
pub(crate) fn is_harmful(kind: DamageKind) -> bool {
    !matches!(kind, DamageKind::MissingFile | DamageKind::StrayFile | DamageKind::Torn)
}

/// Names the first damage.
fn first_damage(found: &Verification) -> Phrase {
    let harmful = found.damage.iter().find(|damage| is_harmful(damage.kind));
    harmful.or(found.damage.first()).map_or_else(
        || say!("something is missing"),
        |damage| {
            if damage.kind == DamageKind::MissingFile {
                return say!("{} is missing", damage.file);
            }
            say!("{} is damaged (first finding: {})", damage.file, damage.record)
        },
    )
}

/// Describes a WAL that ends before the database, as in a copy of a running server.
fn log_behind(boot: &Boot) -> Option<Phrase> {
    let (database, _) = boot.backend.as_ref()?;
    let last = boot.read.as_ref()?.entries.last().map_or(boot.snapshot.index, |entry| entry.index);
    (*database > last).then(|| {
        say!(
            "the database is at entry {database}, but the WAL ends at {last}: the WAL was truncated, or copied \
             before the database. etcd ignores new writes until the WAL passes entry {database}"
        )
    })
}

/// Advice for a database that is behind the startup snapshot.
fn behind(directory: &DataDir, database: u64, snapshot: u64) -> Advice {
    if etcd_2::is_one(directory) {
        return Advice::new(
            text!(
                "this etcd 2 directory has a snapshot but no database, which later releases require"
            ),
            RemedyKind::RepairAndMore.with(text!(
                "start etcd 3.0 to create the database, then upgrade one minor version at a time. Or run \
                 `quorarium repair` to add an empty database for 3.4 or 3.5"
            )),
        );
    }
    let first = log_outline(directory).first().map(|first| first.index);
    // A damaged page can hide rows that `repair` still finds.
    let is_damaged = database == 0
        && directory.backend().is_ok_and(|file| !file.file().check().problems.is_empty());
    let cause = if directory.stale() == Some(Stale::Root) {
        say!("the root page of the database has old contents, so etcd takes the database for empty")
    } else if is_damaged {
        say!("the database has a damaged page, and etcd finds no consistent index in it")
    } else if database == 0 {
        say!(
            "the database is missing or empty, but etcd needs it for the snapshot at entry {snapshot}"
        )
    } else {
        say!(
            "the database ends at entry {database}, before the snapshot at entry {snapshot}: it is an old copy, or \
             the database received with the snapshot is missing"
        )
    };
    match first.filter(|first| *first <= database + 1) {
        Some(first) => Advice::new(
            cause,
            RemedyKind::RepairAndMore.with(say!(
                "the WAL still has entry {first} and later: `quorarium repair` applies them to the database"
            )),
        ),
        None if database == 0 && !is_damaged && has_no_rows(directory) => {
            Advice::new(cause, RemedyKind::RepairAndMore.with(USE_BACKUP))
        }
        None => Advice::new(cause, remedy(directory)),
    }
}

fn has_no_rows(directory: &DataDir) -> bool {
    let mut is_empty = true;
    if let Ok(file) = directory.backend() {
        each_row(&file, &mut |name, row| is_empty &= revision_of(name, row).is_none());
    }
    is_empty
}

/// The remedy for a damaged member: replace it if it has a cluster, and otherwise repair it.
fn remedy(directory: &DataDir) -> Remedy {
    let log = Contents::of(directory);
    let id = log.metadata().map(|metadata| metadata.node_id);
    let listed = || members::of_backend(&directory.backend().ok()?).ok();
    // Without a WAL, only the database lists the members.
    let cluster = log.members(directory).ok().map(|members| members.raft);
    let cluster = cluster.filter(Cluster::has_voters).or_else(listed).unwrap_or_default();
    let is_single_member =
        id.map_or(cluster.members().count() <= 1, |id| cluster.is_lone_voter(id));
    if is_single_member || !cluster.has_voters() {
        return RemedyKind::RepairOnly.with(REPAIR);
    }
    let id = id.map_or_else(|| "ID".to_owned(), |id| format!("{id:x}"));
    RemedyKind::ReplaceMember.with(say!(
        "if the cluster still has a quorum, replace the member: run `etcdctl member remove {id}` and `etcdctl \
         member add`, then start it with an empty data directory and --initial-cluster-state=existing. If all \
         members are lost, {REPAIR}"
    ))
}

/// Suggests a release that the directory can be upgraded to, if that release starts with all data intact. A release that
/// takes a damaged record for a torn one also starts, but discards the records after it.
fn other_release(directory: &DataDir, release: Release) -> Option<Phrase> {
    let keeps_all = |other: &Release| {
        let (found, ..) = super::findings(directory, *other);
        found.verdict == Verdict::Boots
            && found.lost.is_empty()
            && !found.damage.iter().any(|damage| is_harmful(damage.kind))
    };
    let found =
        release_of(directory).accepting().filter(|other| *other != release).find(keeps_all)?;
    Some(say!("start it with etcd {found}, which accepts the directory"))
}

/// Whether no file has anything that a client wrote. A WAL without entries may also have lost them.
fn stores_nothing(directory: &DataDir) -> bool {
    let is_later_entry =
        |record: LogRecord| record.kind == RecordKind::Entry.as_str() && record.term > Some(1);
    let mut databases =
        directory.files().iter().filter(|file| file.path.starts_with(SNAP_DIRECTORY));
    !databases.any(may_have_rows)
        && snap::files(directory).next().is_none()
        && !directory.log().any(is_later_entry)
}

/// Whether a database may have a revision. Its bytes are searched, because a damaged database may not open.
fn may_have_rows(file: &DataFile) -> bool {
    // Bucket names with an underscore also decode, to huge numbers.
    let is_early = |Revision { main, sub }| main.max(sub) < 1 << 48;
    let is_revision =
        |key: &[u8]| Revision::from_bytes(key).is_some_and(|stored| is_early(stored.revision));
    file.len() > FIRST_DATABASE_BYTES
        || file
            .range(0, file.len())
            .map_or(true, |bytes| bytes.windows(REVISION_BYTES).any(is_revision))
}

/// Advice for a snapshot file or bare database that is damaged or has no digest.
pub(super) fn on_file(kind: Kind, found: &Verification) -> Option<Advice> {
    let is_digest = found.damage.iter().any(|damage| damage.kind == DamageKind::Digest);
    if is_digest {
        Some(Advice::new(
            text!("the file was changed after it was saved, or is incomplete"),
            RemedyKind::RepairAndMore.with(text!(
                "take a new snapshot, or run `quorarium repair` to write the readable data to a new file"
            )),
        ))
    } else if !found.damage.is_empty() {
        Some(Advice::new(
            text!("the file is damaged"),
            RemedyKind::RepairOnly
                .with(text!("`quorarium repair` writes the readable data to a new snapshot file")),
        ))
    } else if kind == Kind::Bbolt && found.served.is_some() {
        Some(Advice::new(
            text!("a copy of member/snap/db has no digest"),
            text!(
                "restore it with --skip-hash-check, or add a digest with `quorarium export --as etcd-snapshot`"
            ),
        ))
    } else {
        None
    }
}

/// Advice for a snapshot whose only problem is that later Gardener deltas exist.
pub(super) fn on_deltas() -> Advice {
    Advice::new(
        text!("a restore of the snapshot omits the deltas"),
        text!("`quorarium export` applies the deltas"),
    )
}
