//! Tests that an opened record, page or snapshot file of real data can be shown without its secrets.

use files::report::Piece;
use sim::view::{Opened, PagePick, Query, StateView};
use sim::{Node, World};
use sim_tools::viewer::Viewer;

use crate::support::{run_for, world};

const SECRET: &str = "zqzqzqzqzqzqzqzqzqzqzqzq";

/// Whether any opened record, page or snapshot part has `part`.
fn shows(world: &World, masks_secrets: bool, part: &str) -> bool {
    let records = (1..12).map(|entry| (Opened::Log, Some(entry)));
    let picks = (2..12).map(PagePick::Id).chain([PagePick::Revision(2, 0)]);
    let pages = picks.map(|pick| (Opened::Database(Some(pick)), None));
    let parts = (0..200).step_by(20).map(|byte| {
        let newest = storage(world, Query::default()).wal.snapshot;
        (Opened::Snapshot(newest, Some(byte)), None)
    });
    records.chain(pages).chain(parts).any(|(opened, entry)| {
        let query = Query { opened: Some(opened), entry, masks_secrets, ..Query::default() };
        let view = storage(world, query);
        let mut pieces = view.opened_snapshot.map_or_default(|file| file.parts);
        pieces.extend(view.wal.opened.map(|record| record.row.piece));
        pieces.extend(opened_page(view.state));
        pieces.iter().any(|piece| has(piece, part))
    })
}

fn has(piece: &Piece, part: &str) -> bool {
    format!("{piece:?}").contains(part) || String::from_utf8_lossy(&piece.bytes).contains(part)
}

fn opened_page(state: StateView) -> Option<Piece> {
    let StateView::Revisions(state) = state else { return None };
    Some(state.tree?.opened?.piece)
}

fn storage(world: &World, query: Query) -> sim::view::StorageView {
    let query = Query { node: Some(Node(1)), has_storage: true, ..query };
    Viewer::new().view(world, &query).storage.unwrap()
}

#[test]
fn masking_removes_secrets_and_hashes_and_keeps_other_values() {
    // The call adds the user `root` with the password `SECRET`.
    let etcd = format!(
        "cluster etcd nodes=1 auth-token=simple version=3.4.23
        1s put /registry/secrets/a/b {SECRET}
        1.2s client 1 on n1 call Auth/UserAdd CgRyb290Ehh6cXpxenF6cXpxenF6cXpxenF6cXpxenE=
        1.5s put other visible"
    );
    let zookeeper = format!(
        "cluster zookeeper nodes=1 snapCount=4
        1s create /a visible digest:root:{SECRET}:r
        1.5s load put key=k value=8B rate=20/s count=4"
    );
    for (scenario, secrets) in [(etcd, &["qzq", "$2a$"][..]), (zookeeper, &["qzq"])] {
        let mut world = world(&scenario);
        world.begin_timeline();
        run_for(&mut world, 3);
        for secret in secrets {
            assert!(shows(&world, false, secret), "{secret} in {scenario}");
            assert!(!shows(&world, true, secret), "{secret} in {scenario}");
        }
        assert!(shows(&world, true, "visible"), "{scenario}");
    }
}

#[test]
fn damaged_secret_is_masked_in_its_row_and_in_its_page() {
    const KEY: &str = "/registry/secrets/a/b";
    let open = |scenario: &str, pick, masks_secrets| {
        let mut world = world(scenario);
        world.begin_timeline();
        run_for(&mut world, 3);
        let opened = Some(Opened::Database(Some(pick)));
        let query = Query { opened, masks_secrets, ..Query::default() };
        opened_page(storage(&world, query).state).expect("the page opens")
    };
    // The long value does not fit into the bytes that are shown.
    for repeats in [4, 200] {
        let intact = format!("cluster etcd nodes=1\n1s put {KEY} {}", SECRET.repeat(repeats));
        let revision = PagePick::Revision(2, 0);
        let row = open(&intact, revision, false);
        assert!(has(&row, "qzq"));
        let find = |text: &str| {
            let at = row.bytes.windows(text.len()).position(|bytes| bytes == text.as_bytes());
            row.offset + at.expect("the row has it") as u64
        };
        // The tags, the lengths and the revisions around the key.
        let before_key = find(KEY) - 2..find(KEY);
        for offset in before_key.chain(find(KEY) + KEY.len() as u64..find(SECRET)) {
            for bit in [0, 6] {
                let damaged = format!("{intact}\n2s flip n1 member/snap/db {offset} {bit}");
                for pick in [revision, PagePick::Id(row.offset / 4_096)] {
                    let piece = open(&damaged, pick, true);
                    assert!(!has(&piece, "qzq"), "{repeats}: {pick:?}, bit {bit} at {offset}");
                    assert!(piece.is_masked(), "{repeats}: {pick:?}, bit {bit} at {offset}");
                }
            }
        }
    }
}

#[test]
fn one_viewer_masks_and_reveals_an_unchanged_page() {
    let mut world = world(&format!("cluster etcd nodes=1\n1s put /registry/secrets/a/b {SECRET}"));
    world.begin_timeline();
    run_for(&mut world, 3);
    let mut viewer = Viewer::new();
    let opened = Some(Opened::Database(Some(PagePick::Revision(2, 0))));
    let query = Query { node: Some(Node(1)), has_storage: true, opened, ..Query::default() };
    for masks_secrets in [true, false, true] {
        let view = viewer.view(&world, &Query { masks_secrets, ..query });
        let piece = opened_page(view.storage.unwrap().state).expect("the page opens");
        assert_eq!(has(&piece, "qzq"), !masks_secrets);
    }
}
