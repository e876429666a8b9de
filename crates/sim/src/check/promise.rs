//! The one table of promises: what each check is called and what it holds the cluster to.
//!
//! A new promise is a row here and the code that reports on it in the file of its group.

use phrase::{Text, text};
use serde::{Deserialize, Serialize};

/// What a promise is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum PromiseGroup {
    /// Consensus.
    Raft,
    /// Changes of the configuration.
    Membership,
    /// The log on disk and what survives.
    Durability,
    /// Keys and their history.
    Mvcc,
    /// What watches tell.
    Watch,
    /// Leases.
    Lease,
    /// What clients see.
    Clients,
    /// The cluster as a whole.
    Cluster,
    /// Sessions, and the nodes that end with them.
    Session,
}

/// A row of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PromiseInfo {
    /// As scenarios and reports name it: `R1`.
    pub id: &'static str,
    /// The same in words: `one-leader-a-term`. Scenarios may use either.
    pub name: &'static str,
    /// The promise.
    pub says: Text,
    /// What it is about.
    pub group: PromiseGroup,
}

macro_rules! promises {
    ($($variant:ident $id:literal $name:literal $group:ident text!($says:literal);)*) => {
        /// A promise of the cluster, by its row in the table.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        pub enum Promise {
            $(#[doc = $says] $variant,)*
        }

        /// All promises, in the order of the table.
        pub const PROMISES: &[Promise] = &[$(Promise::$variant),*];

        const ROWS: &[PromiseInfo] = &[$(PromiseInfo {
            id: $id,
            name: $name,
            says: text!($says),
            group: PromiseGroup::$group,
        }),*];
    };
}

promises! {
    R1 "R1" "one-leader-a-term" Raft text!("There is at most one leader, ever, in a term.");
    R2 "R2" "leader-appends-only" Raft text!("A leader only appends to its log.");
    R3 "R3" "logs-match" Raft text!("Two logs that agree in index and term of an entry agree up to it.");
    R4 "R4" "leader-complete" Raft text!("What was committed in a term is in the log of every leader of a later term.");
    R5 "R5" "committed-prefixes" Raft text!("Committed parts of logs are prefixes of each other.");
    R6 "R6" "quorum-holds-committed" Raft text!("Every quorum has a member that holds all that is committed.");
    R7 "R7" "commit-is-durable" Raft text!("A leader commits only what is durable on a quorum.");
    R8 "R8" "vote-is-durable" Raft text!("Term and vote are durable before a message carries them; there is one vote a term.");
    R9 "R9" "nothing-goes-back" Raft text!("Term and commit index never go back; applied is at most committed.");
    R10 "R10" "commits-own-term" Raft text!("A leader moves its commit index only to an entry of its own term.");
    R11 "R11" "leader-up-to-date" Raft text!("A leader's log was at least as up to date as that of each of its voters.");
    C1 "C1" "quorums-intersect" Membership text!("Configurations that follow one another have intersecting quorums.");
    C2 "C2" "change-after-inherited" Membership text!("A leader proposes a change only when all that it inherited is applied.");
    C3 "C3" "no-campaign-with-change" Membership text!("No server campaigns while a committed membership change is unapplied.");
    C4 "C4" "learners-never-count" Membership text!("A leader has the votes of a quorum of voters; learners do not count.");
    C5 "C5" "snapshot-configuration" Membership text!("A snapshot carries the configuration that was in force at its index.");
    C6 "C6" "removed-cannot-depose" Membership text!("A removed server cannot depose a live leader.");
    W1 "W1" "acknowledged-is-durable" Durability text!("What was acknowledged is recoverable after any crash.");
    W2 "W2" "recovered-prefix" Durability text!("What is recovered is what was written, and all that was synced.");
    W3 "W3" "only-torn-tail-cut" Durability text!("Only a torn tail is cut from a log; any other damage stops the server.");
    W4 "W4" "chain-spans-segments" Durability text!("The chain of checksums goes on from segment to segment.");
    W5 "W5" "no-ack-after-sync-error" Durability text!("After an fsync failed nothing is acknowledged.");
    W6 "W6" "names-are-synced" Durability text!("A server relies on a file only after its directory entry is synced.");
    W7 "W7" "snapshot-before-record" Durability text!("A snapshot's file is durable before the record that names it.");
    W8 "W8" "recovery-repeats" Durability text!("A crash during recovery changes nothing of what is recovered.");
    M1 "M1" "one-revision-a-write" Mvcc text!("Each write makes one revision, the same on every server, also after a restart.");
    M2 "M2" "index-with-data" Mvcc text!("Data and consistent index move together.");
    M3 "M3" "old-reads-stay" Mvcc text!("Reads at or above the compact revision do not change; below it they fail.");
    M4 "M4" "compaction-keeps" Mvcc text!("Compaction keeps the latest version, and a tombstone at its revision.");
    M5 "M5" "equal-hashes" Mvcc text!("Servers with equal revisions have equal hashes.");
    M6 "M6" "version-arithmetic" Mvcc text!("Version, create and mod revisions are exact.");
    M7 "M7" "index-from-backend" Mvcc text!("An index rebuilt from the backend equals the live one.");
    M8 "M8" "pages-once" Mvcc text!("Every page of the backend is reachable or free, exactly once.");
    WatchOrdered "watch-ordered" "revisions-ascend" Watch text!("A watch delivers revisions in their order.");
    WatchUnique "watch-unique" "told-once" Watch text!("A watch delivers each event once.");
    WatchReliable "watch-reliable" "nothing-skipped" Watch text!("A watch skips no event; it reports compacted revisions.");
    WatchAtomic "watch-atomic" "revisions-whole" Watch text!("A watch delivers all events of a revision together.");
    WatchResumable "watch-resumable" "goes-on-after-break" Watch text!("A watch that resumes misses nothing that happened meanwhile.");
    WatchBookmarkable "watch-bookmarkable" "progress-is-true" Watch text!("A progress notification follows every event up to its revision.");
    WatchExact "watch-exact" "events-are-right" Watch text!("Events are what was asked for, from the start on: kind, key, value, revisions and previous value.");
    L1 "L1" "lives-its-time" Lease text!("A lease does not expire before its TTL, by its leader's clock.");
    L2 "L2" "leader-revokes" Lease text!("Only the leader of the term ends leases that expired.");
    L3 "L3" "keys-go-together" Lease text!("The end of a lease deletes all its keys in one revision.");
    L4 "L4" "kept-alive-is-there" Lease text!("A keep-alive that succeeded means that the lease is there.");
    L5 "L5" "time-is-bounded" Lease text!("The time that a lease has left is at most what it was granted, or its checkpoint, and an election timeout.");
    L6 "L6" "ends-in-time" Lease text!("A lease that nobody keeps alive ends after its TTL, as soon as a quorum is left alone.");
    Linearizable "linearizable" "black-box" Clients text!("Some order of all operations explains every answer (searched).");
    Replay "replay" "strict-serializable" Clients text!("The order in which entries were applied explains every answer.");
    Serializable "serializable" "past-state" Clients text!("A serializable read matches some past state.");
    AtMostOnce "at-most-once" "no-second-effect" Clients text!("An operation takes effect at most once, whatever its client was told.");
    Liveness "liveness" "progress" Cluster text!("A quorum that is up and connected makes progress.");
    Fatal "fatal" "no-reasonless-death" Cluster text!("No server exits unless an injected fault explains it.");
    StableLeader "stable-leader" "heard-leader-stays" Cluster text!("A leader that a quorum hears stays leader.");
    Z1 "Z1" "replay-equals-apply" Durability text!("What a restart restores is what the transactions had made: nodes, access lists, sessions.");
    Z2 "Z2" "ephemerals-end" Session text!("No ephemeral node outlives its session.");
    Z3 "Z3" "client-order" Session text!("A client's requests take effect and are answered in their order, and no answer is older than what it has seen.");
    Z4 "Z4" "multi-atomic" Durability text!("All changes of a `multi` are in the tree, or none, also after a restart.");
    Z5 "Z5" "event-before-data" Watch text!("A client hears the event of its watch before it sees the new data.");
    Z6 "Z6" "one-leader-an-epoch" Raft text!("At most one leader is established in an epoch.");
    Z7 "Z7" "one-history" Raft text!("Servers serve the same transactions in the same order; what was dropped never returns.");
    Z8 "Z8" "epochs-ascend" Durability text!("Epochs and zxids on a disk never go back; currentEpoch is at most acceptedEpoch.");
    Z9 "Z9" "sessions-expire" Session text!("A session ends once its client is gone, also across a leader change.");
}

impl Promise {
    /// Its row.
    pub fn info(self) -> &'static PromiseInfo {
        &ROWS[self.place()]
    }

    /// As reports name it.
    pub fn id(self) -> &'static str {
        self.info().id
    }

    /// Its place in the table.
    pub(crate) fn place(self) -> usize {
        self as usize
    }

    /// The promise of that id or name, in whatever case.
    pub fn find(word: &str) -> Option<Promise> {
        let is = |name: &str| name.eq_ignore_ascii_case(word);
        PROMISES.iter().copied().find(|promise| is(promise.id()) || is(promise.info().name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::ENGINES;

    #[test]
    fn every_promise_is_looked_at_by_an_engine_s_checks() {
        let looked: Vec<Promise> =
            ENGINES.iter().flat_map(|engine| (engine.promises)()).flatten().collect();
        let missed: Vec<&Promise> = PROMISES.iter().filter(|one| !looked.contains(one)).collect();
        assert_eq!(missed, [] as [&Promise; 0]);
    }

    #[test]
    fn every_promise_is_found_by_its_id_and_by_its_name_and_no_word_means_two() {
        for &promise in PROMISES {
            let info = promise.info();
            assert_eq!(Promise::find(info.id), Some(promise), "{}", info.id);
            assert_eq!(Promise::find(&info.name.to_uppercase()), Some(promise), "{}", info.name);
        }
        assert_eq!(Promise::find("R12"), None, "there is no such promise");
    }
}
