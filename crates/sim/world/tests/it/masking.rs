//! Tests that an opened record, page or snapshot file of real data can be shown without its secrets.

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
        if let StateView::Revisions(state) = view.state {
            pieces.extend(state.tree.and_then(|tree| tree.opened).map(|page| page.piece));
        }
        pieces.iter().any(|piece| {
            format!("{piece:?}").contains(part)
                || String::from_utf8_lossy(&piece.bytes).contains(part)
        })
    })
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
