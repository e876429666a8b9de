//! Tests an opened snapshot file against its bytes, and against what a restart does after a flip.

use sim::view::{Opened, OpenedSnapshot, Query, StorageView};
use sim::{Node, World};
use sim_tools::viewer::{Viewer, contents};

use crate::support::{run_for, typed, world};

const SCENARIOS: [&str; 2] = [
    "cluster etcd nodes=1 seed=2\n2s put pet cat\n2.5s on n1 snapshot take\n3s put pet dog\n",
    "cluster zookeeper nodes=1 seed=2 snapCount=4\n1s create /pet cat\n\
     1.5s load put key=k value=8B rate=20/s count=4\n",
];

fn saved(scenario: &str) -> World {
    let mut world = world(scenario);
    world.begin_timeline();
    run_for(&mut world, 4);
    world
}

fn view(world: &World, position: Option<u64>, byte: Option<u64>) -> StorageView {
    let opened = Some(Opened::Snapshot(position, byte));
    let query = Query { node: Some(Node(1)), has_storage: true, opened, ..Query::default() };
    Viewer::new().view(world, &query).storage.unwrap()
}

fn opened(world: &World, position: Option<u64>, byte: Option<u64>) -> OpenedSnapshot {
    *view(world, position, byte).opened_snapshot.unwrap()
}

/// Joins the bytes of all parts, each as it is shown when it is selected.
fn shown_bytes(world: &World, position: Option<u64>) -> Vec<u8> {
    let of_part = |part: &files::report::Piece| {
        let mut own = opened(world, position, Some(part.offset));
        own.parts.swap_remove(own.selected).bytes
    };
    opened(world, position, None).parts.iter().flat_map(of_part).collect()
}

fn file(world: &World, path: &str) -> Vec<u8> {
    contents(world, Node(1)).unwrap().into_iter().find(|(own, ..)| own == path).unwrap().2
}

#[test]
fn the_fields_of_a_snapshot_file_name_its_position_and_its_contents() {
    let [etcd, zookeeper] = SCENARIOS.map(saved).map(|world| {
        let mut own = opened(&world, None, None);
        let fields = own.parts.swap_remove(own.selected).fields.into_iter();
        let fields = fields.map(|it| {
            format!("{} {}", it.name, it.text.clone().or(it.content()).unwrap_or_default())
        });
        (view(&world, None, None).wal.snapshot.unwrap(), fields.collect::<Vec<_>>().join("\n"))
    });
    assert!(
        etcd.1.contains(&format!("metadata.index {}\n", etcd.0)) && etcd.1.contains("voters n1"),
        "{etcd:?}"
    );
    assert!(zookeeper.1.contains("path \"/pet\"\ndata \"cat\""), "{zookeeper:?}");
}

#[test]
fn a_flip_anywhere_is_shown_as_damage_exactly_if_a_restart_skips_the_file() {
    for scenario in SCENARIOS {
        let whole = saved(scenario);
        let (position, path) =
            (view(&whole, None, None).wal.snapshot, opened(&whole, None, None).path);
        assert_eq!(opened(&whole, None, None).damage, None);
        let length = file(&whole, &path).len() as u64;
        for byte in (0..24).chain((24..length - 40).step_by(37)).chain(length - 40..length) {
            let mut world = whole.clone();
            typed(&mut world, &format!("flip n1 {path} {byte}"));
            run_for(&mut world, 1);
            let own = opened(&world, position, Some(byte));
            assert_eq!(
                (&own.flipped[..], shown_bytes(&world, position)),
                (&[byte][..], file(&world, &path))
            );
            typed(&mut world, "crash n1");
            typed(&mut world, "restart n1");
            run_for(&mut world, 1);
            let query = Query { stage: Some(sim::view::Stage::Replay), ..Query::default() };
            let query = Query { node: Some(Node(1)), has_storage: true, ..query };
            let loaded = Viewer::new().view(&world, &query).storage.unwrap().wal.snapshot;
            assert_eq!(own.damage.is_some(), loaded != position, "byte {byte} of {path}: {own:?}");
        }
    }
}

#[test]
fn an_unreadable_zookeeper_snapshot_opens_at_the_part_with_the_damage() {
    let intact = saved(SCENARIOS[1]);
    let (position, whole) = (view(&intact, None, None).wal.snapshot, opened(&intact, None, None));
    // Each of these bytes is the top of a length. A seal has its path after its checksum.
    for (kind, at) in [("ACLs", 12), ("znodes", 0), ("seal", 8)] {
        let byte = whole.parts.iter().find(|part| part.kind == kind).unwrap().offset + at;
        let mut world = intact.clone();
        typed(&mut world, &format!("flip n1 {} {byte}", whole.path));
        run_for(&mut world, 1);
        let own = opened(&world, position, None);
        let part = &own.parts[own.selected];
        assert!(own.damage.is_some() && part.damage.is_some(), "{kind}: {own:?}");
        assert!((part.offset..part.offset + part.length).contains(&byte), "{kind}: {own:?}");
    }
}
