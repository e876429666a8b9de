//! The table of invariants, with their IDs, names and descriptions.
//!
//! To add an invariant, add a row here, and a check in the engine's folder in `sim-check`.

use phrase::{Text, text};
use serde::{Deserialize, Serialize};

/// The area that an invariant covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum InvariantGroup {
    /// Consensus.
    Raft,
    /// Membership changes.
    Membership,
    /// The on-disk log and crash recovery.
    Durability,
    /// Keys and their history.
    Mvcc,
    /// Watch guarantees.
    Watch,
    /// Lease guarantees.
    Lease,
    /// Consistency as observed by clients.
    Clients,
    /// The cluster as a whole.
    Cluster,
    /// Sessions and ephemeral nodes.
    Session,
}

/// The description of an invariant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InvariantInfo {
    /// The ID used in scenarios and reports, such as `R1`.
    pub id: &'static str,
    /// A readable name, such as `one-leader-a-term`. Scenarios accept the ID or the name.
    pub name: &'static str,
    /// The invariant as one sentence.
    pub says: Text,
    /// The area that the invariant covers.
    pub group: InvariantGroup,
}

macro_rules! invariants {
    ($($variant:ident $id:literal $name:literal $group:ident text!($says:literal);)*) => {
        /// An invariant that a correct cluster never violates.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Invariant {
            $(#[doc = $says] $variant,)*
        }

        /// All invariants, in table order.
        pub const INVARIANTS: &[Invariant] = &[$(Invariant::$variant),*];

        const ROWS: &[InvariantInfo] = &[$(InvariantInfo {
            id: $id,
            name: $name,
            says: text!($says),
            group: InvariantGroup::$group,
        }),*];
    };
}

invariants! {
    R1 "R1" "one-leader-a-term" Raft text!("Each term has at most one leader.");
    R2 "R2" "leader-appends-only" Raft text!("A leader only appends to its log.");
    R3 "R3" "logs-match" Raft text!("If two logs have an entry with the same index and term, they match up to that \
        entry.");
    R4 "R4" "leader-complete" Raft text!("A committed entry is in the log of every leader of a later term.");
    R5 "R5" "committed-prefixes" Raft text!("Of any two committed logs, one is a prefix of the other.");
    R6 "R6" "quorum-holds-committed" Raft text!("Every quorum has a member that stores all committed entries.");
    R7 "R7" "commit-is-durable" Raft text!("A leader commits only entries that are durable on a quorum.");
    R8 "R8" "vote-is-durable" Raft text!("A server persists its term and vote before sending them, and votes once \
        per term.");
    R9 "R9" "nothing-goes-back" Raft text!("Term and commit index never decrease; only committed entries are applied.");
    R10 "R10" "commits-own-term" Raft text!("A leader advances its commit index only to an entry from its own term.");
    R11 "R11" "leader-up-to-date" Raft text!("A new leader's log is at least as up to date as its voters' logs.");
    C1 "C1" "quorums-intersect" Membership text!("Consecutive configurations have intersecting quorums.");
    C2 "C2" "change-after-inherited" Membership text!("A leader proposes a membership change only after applying all inherited entries.");
    C3 "C3" "no-campaign-with-change" Membership text!("No server campaigns while a committed membership change is unapplied.");
    C4 "C4" "learners-never-count" Membership text!("A leader has the votes of a quorum of voters; learners do not count.");
    C5 "C5" "snapshot-configuration" Membership text!("A snapshot contains the configuration in effect at its index.");
    C6 "C6" "removed-cannot-depose" Membership text!("A removed server cannot depose a live leader.");
    W1 "W1" "acknowledged-is-durable" Durability text!("An acknowledged write survives any crash.");
    W2 "W2" "recovered-prefix" Durability text!("Recovery returns all synced data, and only data that was written.");
    W3 "W3" "only-torn-tail-cut" Durability text!("Recovery truncates only a torn log tail; other damage stops the server.");
    W4 "W4" "chain-spans-segments" Durability text!("The CRC chain continues across WAL segments.");
    W5 "W5" "no-ack-after-sync-error" Durability text!("No write is acknowledged after a failed fsync.");
    W6 "W6" "names-are-synced" Durability text!("A server relies on a file only after its directory entry is synced.");
    W7 "W7" "snapshot-before-record" Durability text!("A snapshot file is durable before the WAL record that refers to it.");
    W8 "W8" "recovery-repeats" Durability text!("A crash during recovery does not change the recovered state.");
    M1 "M1" "one-revision-a-write" Mvcc text!("Each write creates one revision, identical on all servers and across restarts.");
    M2 "M2" "index-with-data" Mvcc text!("Data and consistent index are updated atomically.");
    M3 "M3" "old-reads-stay" Mvcc text!("Reads at or above the compact revision never change; older reads fail.");
    M4 "M4" "compaction-keeps" Mvcc text!("Compaction keeps each key's latest version, and tombstones at the \
        compact revision.");
    M5 "M5" "equal-hashes" Mvcc text!("Servers with equal revisions have equal hashes.");
    M6 "M6" "version-arithmetic" Mvcc text!("Version, create and mod revisions are exact.");
    M7 "M7" "index-from-backend" Mvcc text!("An index rebuilt from the backend equals the live index.");
    M8 "M8" "pages-once" Mvcc text!("Every backend page is either reachable or free, exactly once.");
    WatchOrdered "watch-ordered" "revisions-ascend" Watch text!("A watch delivers events in revision order.");
    WatchUnique "watch-unique" "told-once" Watch text!("A watch delivers each event once.");
    WatchReliable "watch-reliable" "nothing-skipped" Watch text!("A watch skips no event; it reports compacted revisions.");
    WatchAtomic "watch-atomic" "revisions-whole" Watch text!("A watch delivers all events of a revision together.");
    WatchResumable "watch-resumable" "goes-on-after-break" Watch text!("A resumed watch misses no events.");
    WatchBookmarkable "watch-bookmarkable" "progress-is-true" Watch text!("A progress notification comes after all events up to its revision.");
    WatchExact "watch-exact" "events-are-right" Watch text!("Events match the watch request, with the correct \
        type, key, value, revisions and previous value.");
    L1 "L1" "lives-its-time" Lease text!("A lease does not expire before its TTL, by its leader's clock.");
    L2 "L2" "leader-revokes" Lease text!("Only the current leader revokes expired leases.");
    L3 "L3" "keys-go-together" Lease text!("Revoking a lease deletes all its keys in one revision.");
    L4 "L4" "kept-alive-is-there" Lease text!("A keep-alive succeeds only if the lease exists.");
    L5 "L5" "time-is-bounded" Lease text!("A lease's remaining TTL never exceeds its granted or checkpointed TTL \
        plus an election timeout.");
    L6 "L6" "ends-in-time" Lease text!("A lease without keep-alives expires after its TTL once a quorum is fault-free.");
    Linearizable "linearizable" "black-box" Clients text!("A search finds an operation order that explains every response.");
    Replay "replay" "strict-serializable" Clients text!("The order in which entries were applied explains every response.");
    Serializable "serializable" "past-state" Clients text!("A serializable read matches some past state.");
    AtMostOnce "at-most-once" "no-second-effect" Clients text!("An operation takes effect at most once, whatever response its client got.");
    Liveness "liveness" "progress" Cluster text!("A quorum that is up and connected makes progress.");
    Fatal "fatal" "no-reasonless-death" Cluster text!("No server exits unless an injected fault explains it.");
    StableLeader "stable-leader" "heard-leader-stays" Cluster text!("A leader that can reach a quorum stays leader.");
    Z1 "Z1" "replay-equals-apply" Durability text!("A restart restores the znodes, ACLs and sessions that the transactions produced.");
    Z2 "Z2" "ephemerals-end" Session text!("No ephemeral node outlives its session.");
    Z3 "Z3" "client-order" Session text!("A client's requests are applied and answered in order, and it never sees \
        older state than before.");
    Z4 "Z4" "multi-atomic" Durability text!("A `multi` applies all of its changes or none, even across a restart.");
    Z5 "Z5" "event-before-data" Watch text!("A client receives a watch event before it sees the new data.");
    Z6 "Z6" "one-leader-an-epoch" Raft text!("Each epoch has at most one established leader.");
    Z7 "Z7" "one-history" Raft text!("All servers serve the same transactions in the same order; discarded ones \
        never return.");
    Z8 "Z8" "epochs-ascend" Durability text!("Epochs and zxids on disk never decrease; currentEpoch is at most acceptedEpoch.");
    Z9 "Z9" "sessions-expire" Session text!("A session expires once its client is gone, even across a leader change.");
    M9 "M9" "metadata-matches" Mvcc
        text!("Leases, alarms, users and members match the log, in every store and response.");
    Permissions "permissions" "access-is-granted" Clients
        text!("A request is denied if and only if its user lacks a permission.");
}

impl Invariant {
    /// Returns the invariant's row in the table.
    pub fn info(self) -> &'static InvariantInfo {
        &ROWS[self.place()]
    }

    /// Returns the ID used in reports.
    pub fn id(self) -> &'static str {
        self.info().id
    }

    /// Returns the index in the table.
    pub fn place(self) -> usize {
        self as usize
    }

    /// Looks up an invariant by ID or name, ignoring case.
    pub fn find(word: &str) -> Option<Invariant> {
        let is = |name: &str| name.eq_ignore_ascii_case(word);
        INVARIANTS.iter().copied().find(|invariant| is(invariant.id()) || is(invariant.info().name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_promise_is_found_by_its_id_and_by_its_name_and_no_word_means_two() {
        for &invariant in INVARIANTS {
            let info = invariant.info();
            assert_eq!(Invariant::find(info.id), Some(invariant), "{}", info.id);
            assert_eq!(
                Invariant::find(&info.name.to_uppercase()),
                Some(invariant),
                "{}",
                info.name
            );
        }
        assert_eq!(Invariant::find("R12"), None, "there is no such promise");
    }
}
