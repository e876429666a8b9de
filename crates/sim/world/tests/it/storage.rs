//! Tests the storage panels: revisions under a compaction, the compaction's trace, and the data directory.

use sim::scenario::SECOND_NS;
use sim::view::{
    CompactionEffect, CompactionPhase, FileRole, KeyHistory, KeyIndexView, Lifeline, Opened, Query,
    StateView, TrailKind,
};
use sim::{Node, World};
use sim_tools::viewer::{Viewer, contents};

use crate::support::{typed, world};

/// Revisions 2, 4, 5 (deleted), 6, 8 and 10 of one key, and 3, 7, 9, 11 and 12 of another.
const TWO_KEYS: &str = "\
cluster etcd nodes=1 seed=1 compaction-batch=3
2s put user/1 a
2s put user/2 a
2.1s put user/1 b
2.2s del user/1
2.3s put user/1 c
2.4s put user/2 b
2.5s put user/1 d
2.6s put user/2 c
2.7s put user/1 e
2.8s put user/2 d
2.9s put user/2 e
";

fn two_keys() -> World {
    let mut world = world(TWO_KEYS);
    world.run_until(4 * SECOND_NS);
    world
}

fn index_at(world: &World, key: Option<u64>, query: Query) -> KeyIndexView {
    let opened = Some(Opened::KeyIndex(key));
    let query = Query { node: Some(Node(1)), has_storage: true, opened, ..query };
    let storage = Viewer::new().view(world, &query).storage.expect("it was asked for");
    let StateView::Revisions(state) = storage.state else { panic!("etcd has revisions") };
    *state.opened_index.expect("its box is open")
}

fn index(world: &World, query: Query) -> KeyIndexView {
    index_at(world, None, query)
}

/// Returns each key's revisions that have this fate.
fn with(index: &KeyIndexView, fate: CompactionEffect) -> Vec<Vec<i64>> {
    let of = |row: &Lifeline| {
        row.history.changes.iter().filter(|one| one.fate == fate).map(|one| one.revision).collect()
    };
    index.rows.iter().map(of).collect()
}

#[test]
fn a_compaction_that_is_considered_shows_what_a_reader_there_needs() {
    let world = two_keys();
    let before = world.fingerprint();
    let index = index(&world, Query { cut: Some(11), ..Query::default() });
    assert_eq!(with(&index, CompactionEffect::Stays), [[10], [11]]);
    assert_eq!(with(&index, CompactionEffect::Goes), [vec![2, 4, 5, 6, 8], vec![3, 7, 9]]);
    assert_eq!(with(&index, CompactionEffect::Later), [vec![], vec![12]]);
    let [one, other] = [0, 1].map(|row| &index.rows[row].history);
    let generations =
        |key: &KeyHistory| key.changes.chunk_by(|a, b| a.created == b.created).count();
    assert_eq!((generations(one), one.goes, one.stays), (2, 5, Some(10)));
    assert_eq!((generations(other), other.goes, other.stays), (1, 3, Some(11)));
    assert_eq!(world.fingerprint(), before, "nothing was compacted");
}

#[test]
fn earlier_revisions_are_shown_up_to_the_one_that_is_asked_for() {
    let index = index(&two_keys(), Query { until: Some(5), ..Query::default() });
    assert_eq!(with(&index, CompactionEffect::Later), [vec![2, 4, 5], vec![3]]);
    assert!(index.rows[0].history.changes.last().expect("the tombstone").is_tombstone);
}

#[test]
fn what_a_compaction_deletes_is_shown_until_the_file_has_lost_it() {
    let mut world = two_keys();
    sim::console::enter(&mut world, "compact 11").expect("a command");
    let mut seen = Vec::new();
    for _ in 0..2_000 {
        world.step().expect("it goes on");
        let now = index(&world, Query::default());
        if now.compaction.is_some_and(|it| matches!(it.stage, CompactionPhase::Backend(_))) {
            seen.push(with(&now, CompactionEffect::Deleted).concat().len());
        }
    }
    assert!(seen.is_sorted_by(|one, next| one >= next), "fewer and fewer: {seen:?}");
    assert!(seen.iter().any(|left| (1..8).contains(left)), "batch by batch: {seen:?}");
    let last = index(&world, Query::default());
    assert_eq!(with(&last, CompactionEffect::Deleted).concat().len(), 0, "and then none");
    let compaction = last.compaction.expect("the last one");
    assert_eq!(compaction.stage, CompactionPhase::Finished);
    assert_eq!((compaction.kept, compaction.deleted, compaction.batches), (2, 8, 4));
}

#[test]
fn a_removed_key_and_an_ended_generation_stay_in_the_picture_between_the_passes() {
    let mut world = world(
        "cluster etcd nodes=1 seed=1\n1s put pet cat\n1.1s del pet\n1.2s put food egg\n1.3s del food\n\
         1.4s put pet fox\n1.5s put pet owl\n2s compact 7\n",
    );
    world.run_until(2 * SECOND_NS);
    let between = std::iter::from_fn(|| world.step().map(|_| index(&world, Query::default())))
        .take(1_000)
        .find(|index| !with(index, CompactionEffect::Deleted).concat().is_empty())
        .expect("the first pass ends before the second");
    let keys: Vec<_> = between.rows.iter().map(|row| (&*row.key, row.position)).collect();
    assert_eq!(keys, [("food", None), ("pet", Some(0))]);
    assert_eq!(between.compaction.unwrap().stage, CompactionPhase::Commit);
    let pet = between.rows[1].history.changes.iter();
    let pet: Vec<_> = pet.map(|change| (change.revision, change.created)).collect();
    assert_eq!(pet, [(2, 2), (3, 2), (6, 6), (7, 6)]);
    assert_eq!(with(&between, CompactionEffect::Stays), [vec![], vec![7]]);
}

#[test]
fn the_key_index_opens_at_the_last_write_by_hand_and_counts_older_revisions() {
    let mut world = world(
        "cluster etcd nodes=1 seed=1\n1s put pet cat\n\
         2s load put key=k/{1..7} value=20B rate=500/s count=140 keys=in-order\n",
    );
    world.run_until(4 * SECOND_NS);
    let keys = |key| {
        let rows = index_at(&world, key, Query::default()).rows.into_iter();
        rows.map(|row| (row.key, row.older + row.history.changes.len() as u64)).collect::<Vec<_>>()
    };
    let last = [("k/6", 20), ("k/7", 20), ("pet", 1)].map(|(key, count)| (key.to_owned(), count));
    assert_eq!([keys(None), keys(Some(u64::MAX))], [last.clone(), last]);
    assert_eq!((keys(Some(4)).len(), &*keys(Some(4))[0].0), (5, "k/1"));
}

#[test]
fn the_way_of_a_compaction_leads_over_its_batches_to_the_finished_mark() {
    let mut world = two_keys();
    assert!(typed(&mut world, "compact 11").ok);
    world.run_until(6 * SECOND_NS);
    let trail = world.trails().last().expect("it was asked at the console");
    let storage =
        [TrailKind::Scheduled, TrailKind::Walked, TrailKind::Deleted, TrailKind::Finished];
    let kinds: Vec<TrailKind> =
        trail.steps.iter().map(|step| step.kind).filter(|kind| storage.contains(kind)).collect();
    let deleted = kinds.iter().filter(|kind| **kind == TrailKind::Deleted).count();
    assert_eq!((deleted, kinds.last()), (3, Some(&TrailKind::Finished)), "{kinds:?}");

    assert_eq!(trail.deleted, [3, 3, 2], "of revisions 2 to 4, 5 to 7, and 8 to 10; 10 stays");

    let refused = typed(&mut world, "compact 11");
    assert!(!refused.ok, "it was done already");
}

#[test]
fn a_compaction_is_scheduled_on_disk_before_its_index_walk_and_its_reply() {
    for (seed, nodes, batch) in [(1, 3, 2), (2, 3, 1), (3, 1, 2), (4, 1, 1000), (5, 3, 1000)] {
        let mut world = world(&format!(
            "cluster etcd nodes={nodes} seed={seed} compaction-batch={batch}\n\
             2s load put key=a value=1B rate=200/s count=20\n"
        ));
        world.run_until(3 * SECOND_NS);
        // With small batches, the later compactions arrive while the first is still deleting.
        for line in ["compact 15", "compact 17", "compact 19 --physical"] {
            assert!(typed(&mut world, line).ok, "{line}");
        }
        world.run_until(4 * SECOND_NS);
        for trail in world.trails().all() {
            let first = |kind| trail.steps.iter().find(|step| step.kind == kind).expect("it ran");
            let stages = [TrailKind::Scheduled, TrailKind::Walked, TrailKind::Finished];
            let events = stages.map(|kind| first(kind).event);
            assert!(events.is_sorted(), "seed {seed}, {}: {events:?}", trail.command);
            let reply = first(TrailKind::Replied);
            let is_followed = reply.node == first(TrailKind::Scheduled).node;
            assert!(!is_followed || events[0] <= reply.event, "seed {seed}, {}", trail.command);
        }
    }
}

#[test]
fn a_batch_that_keeps_all_its_revisions_has_deleted_none() {
    let puts = "2s put a 1\n2.1s put b 1\n2.2s put c 1\n2.3s put c 2\n";
    let mut world =
        world(&format!("cluster etcd nodes=1 compaction-batch=2\n{puts}3s compact 5\n"));
    world.run_until(4 * SECOND_NS);
    assert_eq!(world.trails().last().expect("the compaction").deleted, [0, 1]);
}

#[test]
fn a_key_shows_the_generation_that_a_compaction_picks_and_the_walk_from_its_end() {
    let walk = |version: &str, at| {
        let mut world = world(&TWO_KEYS.replace("seed=1", &format!("seed=1 version={version}")));
        world.run_until(4 * SECOND_NS);
        let row = index(&world, Query { cut: Some(at), ..Query::default() }).rows.remove(0).history;
        (row.generation, row.skipped, row.stays, row.keeps_tombstone)
    };
    // The generations are [2 4 5t] and [6 8 10].
    assert_eq!(walk("3.4.34", 1), (0, 3, None, false));
    assert_eq!(walk("3.4.34", 4), (0, 1, Some(4), false));
    assert_eq!(walk("3.4.34", 5), (0, 0, Some(5), true));
    assert_eq!(walk("3.4.33", 5), (1, 3, None, false));
    assert_eq!(walk("3.4.34", 7), (1, 2, Some(6), false));
    assert_eq!(walk("3.4.34", 11), (1, 0, Some(10), false));
}

#[test]
fn the_data_directory_is_shown_as_it_would_be_read() {
    let mut world = two_keys();
    assert!(typed(&mut world, "snapshot take n1").ok);
    let query = Query { node: Some(Node(1)), has_storage: true, ..Query::default() };
    let view = Viewer::new().view(&world, &query).storage.unwrap();
    let roles: Vec<_> = view.files.iter().map(|file| file.role).collect();
    assert!(
        matches!(
            roles[..],
            [FileRole::Snapshot(12..), FileRole::Database, FileRole::NextLog, FileRole::Log]
        ),
        "{roles:?}"
    );
    assert!(view.wal.files[0].replay_from.is_some() && view.wal.files[0].starts[0] == 0);

    let StateView::Revisions(state) = view.state else { panic!("etcd has revisions") };
    let tree = state.tree.expect("a database");
    assert_eq!(tree.file.pages - tree.file.free, 3, "buckets this small are all on one page");

    let files = contents(&world, Node(1)).expect("the disk is sound");
    let database = files.iter().find(|(path, ..)| path == "member/snap/db").expect("it is there");
    assert_eq!(database.1 % 4096, 0, "in whole pages");
}
