//! The table of differences between etcd releases. The simulated server, `serve` and `verify` all read it.
//!
//! docs/reference/compatibility.md repeats the table, and a test compares the two.

/// A behavior that only some releases have: the first patch with it in each of 3.4, 3.5, 3.6 and 3.7.
///
/// Rules are constants and not variants, so that a program contains only the rows that it uses.
#[derive(Debug, Clone, Copy)]
pub struct Rule([u8; 4]);

/// Every patch of the minor version has the rule.
const ALL: u8 = 0;
/// No patch has the rule.
const NO: u8 = u8::MAX;
/// Only patch 0 has the rule.
const ONLY_FIRST: u8 = u8::MAX - 1;

impl Rule {
    /// Whether a release has the rule. Minor versions after 3.7 count as 3.7.
    pub(super) fn holds_in(self, minor: u16, patch: u16) -> bool {
        match self.0[usize::from(minor.clamp(4, 7) - 4)] {
            NO => false,
            ONLY_FIRST => patch == 0,
            first => patch >= u16::from(first),
        }
    }
}

macro_rules! rules {
    ($($name:ident = $patches:tt: $text:literal;)*) => {
        impl Rule {
            $(#[doc = $text] pub const $name: Rule = Rule($patches);)*
        }

        #[cfg(test)]
        const ROWS: &[(Rule, &str)] = &[$((Rule::$name, $text),)*];
    };
}

rules! {
    // Reading a data directory.
    READS_ALL_MARKS = [8, ALL, ALL, ALL]:
        "startup scans the whole WAL for snapshot records, so any damage is fatal";
    READS_USERS = [21, 5, ALL, ALL]:
        "damaged users or roles prevent startup";
    CHECKS_PAGES = [24, 8, ALL, ALL]:
        "bbolt 1.3.7 or later searches for the second meta page, and checks page IDs and key order";
    LONG_RECORDS = [NO, 5, ALL, ALL]:
        "a WAL record may be 10 MiB or larger";
    LONG_RECORD_IS_TORN = [NO, 7, ALL, ALL]:
        "a WAL record that overruns its file is truncated instead of being fatal";
    SCHEDULED_IS_FLOOR = [32, 14, ALL, ALL]:
        "a restart keeps the revision at or above the scheduled compaction";
    HASHES_COMPACT_REVISION = [27, 10, ALL, ALL]:
        "`endpoint hashkv --rev` accepts the compact revision";
    KEEPS_TOMBSTONE = [34, 16, ALL, ALL]:
        "compaction keeps a tombstone at the compact revision";
    LOSES_REPLACED_KEYS = [34, 16, ALL, ALL]:
        "compaction loses keys deleted and put again at the compact revision (#22376)";
    CHECKS_NESTED_TXN = [42, 28, 9, ALL]:
        "permissions are checked in nested transactions";
    CHECKS_PUTS_IN_TXN = [44, 30, 11, ALL]:
        "a transaction's put needs permission for the returned previous value and its lease's keys";
    LOGS_ONLY_WITH_ZAP = [NO, ALL, ALL, ALL]:
        "all messages use the zap log format";
    CLUSTER_REQUESTS = [NO, ALL, ALL, ALL]:
        "3.6-style member attribute and cluster version entries apply without a `not implemented` panic";
    MEMBERS_IN_DATABASE = [NO, ONLY_FIRST, ALL, ALL]:
        "members and cluster version come from the database, not the `.snap` file";
    PANICS_ON_REMOVAL = [NO, ONLY_FIRST, NO, NO]:
        "replaying a member removal that the database already has prevents startup (#13466)";
    PUBLISHES_TO_DATABASE = [NO, NO, ALL, ALL]:
        "clients are served only after the WAL passes the consistent index";
    KEEPS_LEARNERS = [NO, 31, 12, ALL]:
        "a learner is still listed as a learner after a peer URL update (#21694)";
    REFUSES_API_2 = [NO, NO, ALL, NO]:
        "v2 keys in a snapshot prevent startup";
    REFUSES_API_2_IN_LOG = [NO, NO, ALL, NO]:
        "v2 WAL entries prevent startup, except for members and the cluster version";
    CHECKS_STORAGE_VERSION = [NO, NO, ALL, ALL]:
        "a newer storage version prevents startup";
    LIMITS_LEARNERS = [NO, NO, ALL, ALL]:
        "more than one learner prevents startup";
    CORRECTS_LEARNERS = [NO, NO, ALL, NO]:
        "a learner in the database is listed as a voter if the `.snap` file has it as a voter";
    STARTS_WITHOUT_SNAP_FILES = [NO, NO, NO, ALL]:
        "`.snap` files are ignored: the snapshot comes from the WAL, the voters from the database";
    PANICS_ON_V2_ENTRIES = [NO, NO, NO, ALL]:
        "a v2 WAL entry after the last snapshot prevents startup; 3.4 and 3.5 write one at every start";
    DROPS_V2_METADATA = [NO, NO, NO, 4]:
        "v2 entries for member attributes and the cluster version are dropped instead (#22804)";
    CHECKS_TXN_READS = [NO, NO, NO, ALL]:
        "a transaction's reads are checked on every member and at startup (#18667)";

    // Running a server.
    ANONYMOUS_CORRUPT_ALARM = [23, 7, NO, NO]:
        "a corruption alarm names no member";
    ORDERS_WATCH_RESPONSES = [25, 8, ALL, ALL]:
        "progress responses do not overtake events (#15220), and a snapshot restore resends no events (#15271)";
    CONFIRMS_LESSOR = [31, 13, ALL, ALL]:
        "a leader confirms its leadership for lease requests, and a deposed leader revokes no leases (#15247)";
    TRUSTS_TICKING_LEADER = [34, 16, ALL, ALL]:
        "a leader skips that confirmation unless its raft loop is stalled";
    SURVIVES_FAILED_DEFRAGMENTATION = [35, 17, ALL, ALL]:
        "a failed defragmentation causes no panic (#18843)";
    HOLDS_EARLY_PROGRESS = [38, 22, 2, ALL]:
        "a watch on a future revision gets no early progress notifications";
    FEWER_ENTRIES_PER_SNAPSHOT = [NO, NO, ALL, ALL]:
        "the default `--snapshot-count` is 10,000 instead of 100,000";
    COMPACTS_LOG_WITHOUT_FILE = [NO, NO, ALL, ALL]:
        "the Raft log in memory is also compacted every 100 entries, without a snapshot file";
    SAVES_RAFT_STATE = [NO, ALL, ALL, ALL]:
        "every database commit has the consistent index, `term` and `confState`; WAL snapshot records have the members";
    WRITES_CLUSTER_REQUESTS = [NO, NO, ALL, ALL]:
        "member attributes and the cluster version are v3 entries, and the database has `storageVersion`";
    HASHES_PASSWORDS_FIRST = [NO, ALL, ALL, ALL]:
        "passwords are hashed before they reach the WAL";
    KEEPS_COMPACTION_HASHES = [NO, 5, ALL, ALL]:
        "the hashes of the last ten compactions serve `endpoint hashkv --rev` and the compact hash check";
    FORCED_CLUSTER_DROPS_LEARNERS = [NO, 25, 6, ALL]:
        "`--force-new-cluster` also removes the learners in a snapshot (#20896)";
    ADDS_MEMBER_WITH_QUORUM = [NO, 30, 11, ALL]:
        "`member add` needs a connected quorum of the larger cluster, not all voters";
    COMBINES_ALARMS = [NO, NO, ALL, ALL]:
        "all active alarms are enforced";
    CHECKS_DURING_ALARM = [NO, 36, ALL, ALL]:
        "permissions are checked during an alarm (#22386)";
    CHECKS_TXN_IN_ORDER = [NO, NO, ALL, ALL]:
        "a transaction fails with the error of its first invalid operation, not of its first invalid put";
    IGNORES_EMPTY_ALARM = [NO, ALL, ALL, ALL]:
        "raising an alarm of type `NONE` has no effect";
    COUNTS_NESTED_PUTS = [NO, 33, 14, 1]:
        "puts in nested transactions count toward the quota, and fail during a NOSPACE alarm (#22139)";
    FORCED_CLUSTER_KEEPS_APPLIED = [NO, 22, 1, ALL]:
        "`--force-new-cluster` keeps the entries that the database has applied beyond the WAL's commit index (#20055)";
    FORCED_CLUSTER_CHECKS_WAL = [NO, 36, 17, 4]:
        "it refuses a database that is ahead of the WAL, instead of leaving an unreadable WAL (#22686)";
    SYNCS_RECEIVED_NAME = [NO, 35, 15, 2]:
        "the directory is synced after a database is received from the leader (#22340)";
    SYNCS_DEFRAGMENTED_NAME = [NO, 37, 18, 5]:
        "the directory is synced after a defragmentation";
    ROOT_ROLE_HAS_ALL_KEYS = [NO, NO, ALL, ALL]:
        "`role get root` lists one permission for all keys";
    RENEWS_KNOWN_LEASES_AT_ONCE = [NO, NO, NO, ALL]:
        "a keep-alive for an existing lease does not wait until the committed entries are applied (#20589)";
    CHECKS_LEASE_FIRST = [NO, NO, NO, ALL]:
        "a put in a transaction reports a missing lease before a missing key";
    KEYS_COME_FROM_INDEX = [NO, NO, NO, ALL]:
        "a `keys_only` range has no leases, unless it is sorted by value";
    ANYBODY_READS_AUTH_STATUS = [NO, NO, NO, ALL]:
        "`auth status` needs no user";

    // Running a server, but simulated only from 3.5 on: see `Version::follows`.
    PROMOTES_KNOWN_MEMBERS = [24, 7, ALL, ALL]:
        "promoting an unknown member is rejected without a log entry";
    REMOVES_FAILED_MEMBERS = [ALL, ALL, ALL, ALL]:
        "a follower knows that another follower is down, and accepts its removal";
    LEARNERS_SERVE_SNAPSHOTS = [28, ALL, ALL, ALL]:
        "a learner serves `snapshot save`";
    GUARDS_LEASE_KEYS = [26, 9, ALL, ALL]:
        "listing a lease's keys needs read permission on them";
    REJECTS_NEGATIVE_WATCH = [38, 24, 6, ALL]:
        "a watch from a negative revision is canceled";
    GUARDS_STATUS = [42, 28, ALL, ALL]:
        "`endpoint status` and `move-leader` need the root role";
    GUARDS_ALL_CALLS = [42, 28, 9, ALL]:
        "compaction, alarms and `member list` need the root role; lease requests need a user with access to the keys";
    USERS_LIST_MEMBERS = [43, 29, 10, ALL]:
        "any user may list members and alarms";
    USERS_READ_STATUS = [NO, 32, 12, ALL]:
        "any user may run `endpoint status`";
    CHECKS_PERMISSION_RANGE = [25, 8, ALL, ALL]:
        "a permission with an empty key or an empty range is rejected";
    REJECTS_LONG_PASSWORDS = [28, 10, ALL, ALL]:
        "a new password of more than 72 bytes is rejected";

    // The gRPC and HTTP interfaces.
    HEALTH_EXCLUDES_ALARMS = [16, ALL, ALL, ALL]:
        "`/health` accepts `exclude=ALARM`";
    DEADLINE_HAS_CODE = [28, ALL, ALL, ALL]:
        "an expired deadline is `DEADLINE_EXCEEDED` instead of `UNKNOWN`";
    HEALTH_USES_RANGE = [29, ALL, ALL, ALL]:
        "`/health` waits for its read as long as any request, not for one second";
    HEALTH_MAY_BE_SERIALIZABLE = [29, 3, ALL, ALL]:
        "`/health` accepts `serializable=true`";
    HAS_PROBES = [29, 11, ALL, ALL]:
        "`/livez` and `/readyz` exist";
    HEALTH_HAS_REASON = [NO, ALL, ALL, ALL]:
        "`/health` has a `reason`";
    LEARNERS_ARE_NOT_READY = [NO, 19, ALL, ALL]:
        "`/readyz` has the check `non_learner`";
    HAS_AUTH_STATUS = [NO, ALL, ALL, ALL]:
        "`auth status` exists";
    LINEARIZABLE_MEMBER_LIST = [NO, ALL, ALL, ALL]:
        "a member list can be linearizable";
    ALARMS_HAVE_HEADER = [NO, ALL, ALL, ALL]:
        "alarm responses have a header";
    PRECONDITION_IS_BAD_REQUEST = [NO, ALL, ALL, ALL]:
        "the gateway returns 400 for `FAILED_PRECONDITION`, where Debian's 3.4 returns 412";
    GATEWAY_HAS_HASH_KV = [NO, 10, ALL, ALL]:
        "the gateway has `/v3/maintenance/hashkv`";
    GATEWAY_2 = [NO, NO, ALL, ALL]:
        "the gateway reads standard protobuf JSON, and its errors have only `code` and `message`";
    REPORTS_STORAGE = [NO, NO, ALL, ALL]:
        "`/version`, status and snapshots report the storage version; status has the quota, and `HashKV` the hashed revision";
    REJECTS_SORT_ORDER = [NO, NO, ALL, ALL]:
        "an unknown sort order is rejected";
    LEARNER_FAILS_PRECONDITION = [NO, NO, ALL, ALL]:
        "a learner rejects requests with `FAILED_PRECONDITION` instead of `UNAVAILABLE`";
    ACCEPTS_BEARER_TOKENS = [NO, 32, 13, ALL]:
        "a token may have the prefix `Bearer `";
    MAINTENANCE_ERRORS_HAVE_CODES = [NO, NO, ALL, ALL]:
        "`defrag`, `snapshot save` and hashes report auth errors like other calls, instead of as `UNKNOWN`";
    HAS_DOWNGRADE = [NO, ALL, ALL, ALL]:
        "`downgrade validate` and `downgrade cancel` exist";
    DOWNGRADE_NAMES_MINOR = [NO, NO, ALL, ALL]:
        "they report a version without its patch, and `downgrade cancel` succeeds without a downgrade";
    HAS_RANGE_STREAM = [NO, NO, NO, ALL]:
        "`RangeStream` sends a range in chunks";
    TRIMS_STATUS_ERRORS = [NO, NO, NO, ALL]:
        "an alarm in a status has no trailing space";

    // etcdctl.
    DRAWS_BOXES = [NO, ALL, NO, ALL]:
        "tables have box-drawing characters (in 3.5, those of Debian's build)";
    TIMES_DEFRAGMENTATION = [NO, NO, ALL, ALL]:
        "`defrag` prints how long it took";
    COUNTS_LIVE_KEYS = [NO, NO, ALL, ALL]:
        "`snapshot status` counts the current keys instead of all rows";
    COMPARES_LEASES = [NO, NO, 16, NO]:
        "`txn` compares a lease, given in hexadecimal, instead of panicking (#22542)";

    // Flags.
    HAS_FEATURE_GATES = [NO, NO, ALL, ALL]:
        "`--feature-gates` exists";
    DROPS_OLD_FLAGS = [NO, NO, NO, ALL]:
        "`--discovery`, `--discovery-proxy` and all flags that start with `--experimental-` are unknown";
    GATES_LEASES_AND_PRIORITY = [NO, NO, NO, ALL]:
        "the feature gates `FastLeaseKeepAlive` and `PriorityRequest` exist";
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_of_rules_is_that_of_the_manual() {
        let manual = include_str!("../../../../../docs/reference/compatibility.md");
        let cell = |(first, minor): (u8, u8)| match first {
            ALL => "yes".to_owned(),
            NO => "no".to_owned(),
            ONLY_FIRST => format!("only 3.{minor}.0"),
            first => format!("since 3.{minor}.{first}"),
        };
        for (Rule(patches), text) in ROWS {
            let cells: Vec<String> = patches.iter().copied().zip(4..).map(cell).collect();
            let row = format!("| {text} | {} |", cells.join(" | "));
            assert!(manual.contains(&row), "docs/reference/compatibility.md lacks the row\n{row}");
        }
    }
}
