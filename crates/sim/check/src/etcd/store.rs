//! Checks each server's store against the model (M1, M2, M4, M5, M6, M7), and checks its database file (M8).
//!
//! Revisions are compared after each entry. Whole stores are compared after a compaction and at the end of a run. Pages
//! are checked whenever a server loads a file, after a crash or from a leader's snapshot, and at the end.

use bolt::File;
use bytes::Bytes;
use etcd::mvcc::{DiskBackend, KeyRange, RangeOptions, Revision, Store};
use etcd::request::KeyValue;
use etcd::server::{ServerEvent as EtcdEvent, View};
use ordered::Map;
use phrase::say;
use sim_core::base::Node;
use sim_core::invariant::Invariant;
use sim_core::machine::Machine;

use super::facts::model::Model;
use super::facts::replay::Replay;
use super::facts::shadow::view;
use super::facts::{Facts, StepChanges};
use super::{Check, Step, describe};
use crate::CheckResults;

/// The minimum number of revisions between two hash comparisons.
const HASH_EVERY: i64 = 64;

/// The state of the store checks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Stores {
    /// The consistent index of each server's store when it was loaded. Entries up to that index are not applied again.
    restored: Map<Node, u64>,
    /// The revision at which each server's hash is computed next.
    next_hash: Map<Node, i64>,
    /// By revision and compact revision.
    hashes: Map<(i64, i64), (u32, Node)>,
}

impl Check for Stores {
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        _: &StepChanges,
        results: &mut CheckResults,
    ) {
        let Some(store) = view(step.machine).and_then(View::store) else { return };
        let (node, replay) = (step.node, &facts.replay);
        for event in step.events() {
            match event {
                EtcdEvent::StoreRestored { consistent_index, revision } => {
                    self.restored(node, (*consistent_index, *revision), replay, results);
                    pages(node, store.backend().db().file(), results);
                }
                EtcdEvent::Applied { index, revision, .. } => {
                    self.applied(node, (*index, *revision), replay, results);
                }
                EtcdEvent::CompactionFinished { .. } => {
                    compacted(node, store, &replay.model, results);
                }
                _ => {}
            }
        }
        self.hash(node, store, results);
    }

    /// Revisions are tracked from scratch after a restart.
    fn stopped(&mut self, node: Node) {
        self.next_hash.remove(&node);
    }

    /// Whole stores: M5, M6, M7, M8.
    fn at_end(&mut self, facts: &Facts, machines: &[Machine], results: &mut CheckResults) {
        for machine in machines {
            let Some(store) = view(machine).and_then(View::store) else { continue };
            self.whole(machine.node(), store, facts, results);
        }
    }
}

impl Stores {
    /// Checks M2: a store loaded from disk or from a leader's snapshot matches its consistent index.
    fn restored(
        &mut self,
        node: Node,
        (index, revision): (u64, i64),
        replay: &Replay,
        results: &mut CheckResults,
    ) {
        self.restored.insert(node, index);
        let expected = if index == 0 { Some(1) } else { replay.revision_after(index) };
        let Some(expected) = expected.filter(|expected| index > 0 || revision != *expected) else {
            return;
        };
        results.check(Invariant::M2, revision == expected, &[node], index, || {
            say!(
                "{node} loaded a store with consistent index {index} and revision {revision}; expected revision \
                 {expected}"
            )
        });
    }

    /// Checks M1: each entry produces the expected revision.
    fn applied(
        &self,
        node: Node,
        (index, revision): (u64, i64),
        replay: &Replay,
        results: &mut CheckResults,
    ) {
        if self.restored.get(&node).is_some_and(|restored| index <= *restored) {
            return;
        }
        let Some(expected) = replay.revision_after(index) else { return };
        results.check(Invariant::M1, revision == expected, &[node], index, || {
            say!("{node} is at revision {revision} after entry {index}; expected {expected}")
        });
    }

    /// Checks M5: equal revisions have equal hashes.
    fn hash(&mut self, node: Node, store: &Store<DiskBackend>, results: &mut CheckResults) {
        let revision = store.revision();
        let next = self.next_hash.get_or_insert_with(node, || HASH_EVERY);
        if revision < *next {
            return;
        }
        let at = *next;
        // Hash less often as the history grows, so that the total cost stays linear in the history.
        *next = (at + at / 4 + HASH_EVERY).max(revision - revision % HASH_EVERY + HASH_EVERY);
        self.compare_hash(node, store, at, results);
    }

    fn compare_hash(
        &mut self,
        node: Node,
        store: &Store<DiskBackend>,
        at: i64,
        results: &mut CheckResults,
    ) {
        let Ok(hash) = store.hash_kv(at) else { return };
        let key = (at, store.compact_revision());
        if store.compactions().next().is_some() {
            return;
        }
        let Some((first, other)) = self.hashes.get(&key).copied() else {
            self.hashes.insert(key, (hash.hash, node));
            return;
        };
        if other == node && first == hash.hash {
            return;
        }
        results.check(Invariant::M5, first == hash.hash, &[other, node], 0, || {
            let (revision, compact) = key;
            say!(
                "at revision {revision} (compacted at {compact}), {other} has hash {first} but {node} has {}",
                hash.hash
            )
        });
    }

    fn whole(
        &mut self,
        node: Node,
        store: &Store<DiskBackend>,
        facts: &Facts,
        results: &mut CheckResults,
    ) {
        if store.compactions().next().is_none() {
            self.compare_hash(node, store, store.revision(), results);
        }
        rebuilt(node, store, results);
        pages(node, store.backend().db().file(), results);
        let (model, applied) = (&facts.replay.model, facts.shadows.of(node).now.applied);
        if facts.replay.revision_after(applied).is_some() {
            equals_model(Invariant::M6, node, store, model, store.revision(), results);
        }
    }
}

/// Checks M4 after a compaction.
fn compacted(node: Node, store: &Store<DiskBackend>, model: &Model, results: &mut CheckResults) {
    let at = store.compact_revision();
    // A read at revision 0 means the current revision.
    if at > 0 {
        equals_model(Invariant::M4, node, store, model, at, results);
    }
    equals_model(Invariant::M4, node, store, model, store.revision(), results);
    for key in model.deleted_at(at) {
        let is_kept = store
            .index()
            .key(key)
            .is_some_and(|history| history.since(at).iter().any(|revision| revision.main == at));
        results.check_with_revision(Invariant::M4, is_kept, &[node], at, || {
            let key = String::from_utf8_lossy(key);
            say!("{node} compacted at {at} and lost the tombstone of {key} at {at}")
        });
    }
}

/// Checks that the store matches the model at a revision.
fn equals_model(
    invariant: Invariant,
    node: Node,
    store: &Store<DiskBackend>,
    model: &Model,
    at: i64,
    results: &mut CheckResults,
) {
    if !model.remembers(at) {
        return;
    }
    let options = RangeOptions { revision: at, ..RangeOptions::default() };
    let Ok(result) = store.range(&KeyRange::all(), options) else { return };
    let has: Vec<KeyValue> = result.kvs.into_iter().map(KeyValue::from).collect();
    let holds = has.iter().eq(model.all(at));
    let first = || has.iter().find(|kv| model.value(&kv.key, at) != Some(*kv));
    results.check(invariant, holds, &[node], 0, || match first() {
        Some(kv) => {
            say!("{node} has {} at revision {at}, which contradicts the log", describe::pair(kv))
        }
        None => say!("{node} is missing keys at revision {at}"),
    });
}

/// Checks M8: every page is either reachable or free.
fn pages(node: Node, file: &File, results: &mut CheckResults) {
    let check = file.check();
    let first = check.problems.first();
    results.check(Invariant::M8, first.is_none(), &[node], 0, || {
        let what = first.map_or_default(|problem| say!("{problem}"));
        say!("{node}: {} backend problems, starting with: {what}", check.problems.len())
    });
}

/// Checks M7: an index rebuilt from the backend equals the live index.
fn rebuilt(node: Node, store: &Store<DiskBackend>, results: &mut CheckResults) {
    // Restoring a store resumes its compaction, which writes to the backend.
    if store.compactions().next().is_some() || store.backend().busy().is_some() {
        return;
    }
    let again = match Store::restore(store.backend().clone(), store.rules()) {
        Ok(again) => again,
        Err(error) => {
            let detail = say!("{node}: cannot rebuild the index from the backend: {error}");
            results.violated(Invariant::M7, &[node], 0, &[], detail);
            return;
        }
    };
    let holds = store.revision() == again.revision() && histories(store).eq(histories(&again));
    results.check(Invariant::M7, holds, &[node], 0, || {
        say!("{node}: the index rebuilt from the backend differs from the live one")
    });
}

/// Each key with all its readable revisions. Compacted revisions may differ between stores.
fn histories(store: &Store<DiskBackend>) -> impl Iterator<Item = (&Bytes, Vec<Revision>)> {
    let compact = store.compact_revision();
    store.index().iter().filter_map(move |(key, history)| {
        let mut revisions = history.revisions();
        revisions.retain(|revision| revision.main > compact);
        (!revisions.is_empty()).then_some((key, revisions))
    })
}

#[cfg(test)]
mod tests {
    use std::ops::ControlFlow;

    use bytes::Bytes;
    use etcd::mvcc::{Backend as _, Bucket, Revision};
    use sim::world::World;
    use sim_core::engine::etcd::DATA_DIR;
    use sim_core::scenario::Scenario;

    use super::*;

    /// A server that was busy for a while.
    fn busy() -> World {
        let text = "cluster etcd nodes=1 seed=1\n0s load put rate=50/s\n5s compact 100\n9s end\n";
        let scenario = Scenario::parse(text).expect("it is a scenario");
        let mut world = World::of_scenario(&scenario);
        world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
        world
    }

    /// The database file of the server from `busy`.
    fn backend() -> Vec<u8> {
        let world = busy();
        let disk = &world.machine(Node(1)).disk;
        let file = disk.open(&format!("{DATA_DIR}/member/snap/db")).expect("there is one");
        disk.read_range(file, 0..disk.len(file)).expect("it can be read")
    }

    fn violated(bytes: &[u8]) -> Vec<Invariant> {
        let mut results = CheckResults::new();
        let file = File::open(bytes.to_vec().into(), bytes.len() as u64).expect("it opens");
        pages(Node(1), &file, &mut results);
        results.violations().iter().map(|one| one.invariant).collect()
    }

    /// The file offsets at which the root page stores each bucket's root.
    fn roots(bytes: &[u8], page: usize) -> Vec<usize> {
        let u32_at = |at: usize| {
            let word: [u8; 4] = bytes[at..at + 4].try_into().expect("four bytes");
            usize::try_from(u32::from_le_bytes(word)).expect("it fits")
        };
        let count = usize::from(u16::from_le_bytes([bytes[page + 10], bytes[page + 11]]));
        let elements = (0..count).map(|n| page + 16 + 16 * n);
        elements.map(|at| at + u32_at(at + 4) + u32_at(at + 8)).collect()
    }

    #[test]
    fn a_page_that_two_buckets_hold_breaks_m8() {
        let mut bytes = backend();
        assert_eq!(violated(&bytes), [], "as the server left it");
        let file = File::open(bytes.clone().into(), bytes.len() as u64).expect("it opens");
        let page = file.meta().root * u64::from(file.meta().page_bytes);
        let roots = roots(&bytes, usize::try_from(page).expect("it is small"));
        let is_page = |at: &&usize| bytes[**at..**at + 8] != [0; 8];
        let held = *roots.iter().find(is_page).expect("a bucket with a page of its own");
        let other = *roots.iter().find(|at| **at != held).expect("there are several buckets");
        bytes.copy_within(held..held + 8, other);
        assert_eq!(violated(&bytes), [Invariant::M8], "the page is reached twice");
    }

    /// Chaos seed 1896 ended in this state. A store cannot be restored from a backend in the middle of a commit.
    #[test]
    fn no_store_is_built_anew_from_a_backend_within_a_commit() {
        let text = "cluster etcd nodes=1 seed=1\n0s load put rate=50/s\n5s end\n";
        let scenario = Scenario::parse(text).expect("it is a scenario");
        let mut world = World::of_scenario(&scenario);
        let mut commits = 0;
        while world.now_ns() < scenario.ends_ns() {
            world.step().expect("a clock goes on for ever");
            let store = view(world.machine(Node(1))).and_then(View::store);
            if let Some(store) = store.filter(|store| store.backend().busy().is_some()) {
                commits += 1;
                let mut results = CheckResults::new();
                rebuilt(Node(1), store, &mut results);
                assert_eq!(results.violations(), []);
            }
        }
        assert!(commits > 0, "it commits while it serves");
    }

    #[test]
    fn a_row_that_the_index_does_not_know_breaks_m7() {
        let world = busy();
        let store = view(world.machine(Node(1))).and_then(View::store).expect("it is up");
        let violated = |store: &Store<DiskBackend>| {
            let mut results = CheckResults::new();
            rebuilt(Node(1), store, &mut results);
            results.violations().iter().map(|one| one.invariant).collect::<Vec<_>>()
        };
        assert_eq!(violated(store), [], "as the server has it");
        let mut row = Bytes::new();
        store.backend().scan(Bucket::Key, &[], None, &mut |_, value| {
            row = Bytes::copy_from_slice(value);
            ControlFlow::Continue(())
        });
        let mut store = store.clone();
        let next = Revision::new(store.revision() + 1, 0).to_bytes();
        store.backend_mut().put(Bucket::Key, &next, row);
        assert_eq!(violated(&store), [Invariant::M7], "a revision more");
    }
}
