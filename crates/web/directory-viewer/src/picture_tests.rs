//! Tests that an open directory is displayed like the running server that wrote it.

use etcd::mvcc::KeyRange;
use etcd_datadir::{DataDir, DataFile};
use sim::engine::etcd::DATA_DIR;
use sim::scenario::{Node, SECOND_NS, Scenario};
use sim::view::{
    EtcdView, Inside, LogFile, Mark, Opened, OpenedRecord, Query, ServerView, StateView,
    StorageView, Window,
};
use sim::world::World;
use sim_tools::viewer::Viewer;
use sim_tools::viewer::etcd::history_view;

use super::directory::Directory;
use web_protocol::directory::{DirectoryReply, Keys, Past, Question, ROWS_MAX, Records};

const SCENARIO: &str = "cluster etcd nodes=1 seed=7 segment=16KB snapshot-count=60 catch-up=10
1s put a 1
1.1s put b 1
1.2s put a 2
1.3s del b
1.4s put c 3
1.5s load put key=user/{0..9} value=40B rate=50/s for=3s
";

const ALL: Window = Window { first: 0, rows: 100 };

fn world() -> World {
    let mut world = World::of_scenario(&Scenario::parse(SCENARIO).expect("well-formed"));
    world.run_until(9 * SECOND_NS);
    world
}

fn opened(world: &World) -> Directory {
    let directory = DataDir::from_disk(&world.machine(Node(1)).disk, DATA_DIR);
    let files: Vec<DataFile> = directory.expect("a server ran there").files().to_vec();
    Directory::of("n1", files).expect("it is one")
}

fn live(world: &World, past: Past) -> ServerView {
    let Past { cut, until } = past;
    let query = Query { node: Some(Node(1)), keys: ALL, cut, until, ..Query::default() };
    Viewer::new().view(world, &query).server.expect("it runs")
}

fn etcd(server: ServerView) -> EtcdView {
    let Inside::Etcd(etcd) = server.inside else { panic!("it is one of etcd") };
    etcd
}

fn keys(directory: &mut Directory, past: Past) -> Keys {
    let asked = Question::Keys { revision: 0, prefix: String::new(), first: 0, rows: 100, past };
    let DirectoryReply::Keys(keys) = directory.answer(&asked) else {
        panic!("keys were asked for")
    };
    keys
}

#[test]
fn revisions_are_drawn_as_those_of_the_server_that_wrote_them() {
    let world = world();
    let mut directory = opened(&world);
    for past in [
        Past::default(),
        Past { cut: Some(5), until: None },
        Past { cut: Some(40), until: Some(30) },
    ] {
        let store =
            world.machine(Node(1)).server().unwrap().etcd().server().view().store().unwrap();
        let listed = etcd(live(&world, past)).store;
        let expected = history_view(store, &KeyRange::all(), &listed, (past.cut, past.until));
        let found = keys(&mut directory, past).store.history.expect("those of now are drawn");
        assert!(found.rows.iter().any(|row| !row.history.changes.is_empty()), "{found:?}");
        assert_eq!(*found, expected, "{past:?}");
    }
}

#[test]
fn keys_of_an_older_revision_have_no_picture() {
    let asked = Question::Keys {
        revision: 4,
        prefix: String::new(),
        first: 0,
        rows: 9,
        past: Past::default(),
    };
    let DirectoryReply::Keys(keys) = opened(&world()).answer(&asked) else { panic!("keys") };
    assert_eq!((keys.store.revision, keys.store.history), (4, None));
}

fn storage(world: &World, query: Query) -> StorageView {
    let query = Query { node: Some(Node(1)), has_storage: true, ..query };
    Viewer::new().view(world, &query).storage.expect("it was asked for")
}

/// Returns the server's record at an offset of a segment.
fn record(world: &World, segment: u64, offset: u64) -> OpenedRecord {
    let (record, opened) = (Some((segment, offset)), Some(Opened::Log));
    *storage(world, Query { record, opened, ..Query::default() }).wal.opened.expect("a record")
}

fn records(directory: &mut Directory, first: u64) -> Records {
    let DirectoryReply::Records(records) = directory.answer(&Question::Records { first, rows: 5 })
    else {
        panic!("records were asked for")
    };
    records
}

#[test]
fn the_log_is_drawn_as_that_of_the_server_and_a_byte_leads_to_its_record() {
    let world = world();
    let mut directory = opened(&world);
    let found = records(&mut directory, u64::MAX);
    assert!(found.files.len() > 1 && found.files.iter().any(|file| file.replay_from.is_some()));
    let mut own = storage(&world, Query::default()).wal.files;
    let on_disk = |file: LogFile| LogFile {
        slices: Vec::new(),
        synced_bytes: file.used_bytes,
        is_deletable: false,
        ..file
    };
    let newest: Vec<_> = own.drain(own.len() - found.files.len()..).map(on_disk).collect();
    assert_eq!(found.files, newest);
    let (segment, offset) = (found.files[1].seq, found.files[1].starts[1]);
    let asked = Question::At { segment, offset: offset + 3 };
    let DirectoryReply::Found(Some(number)) = directory.answer(&asked) else { panic!("a record") };
    let (row, own) =
        (&records(&mut directory, number).rows[0], record(&world, segment, offset).row);
    assert_eq!((row.segment, row.piece.offset, row.chain), (segment, offset, own.chain));
}

#[test]
fn the_pages_of_a_database_are_drawn_as_those_of_the_server_and_lead_to_their_bytes() {
    let world = world();
    let StateView::Revisions(state) = storage(&world, Query::default()).state else {
        panic!("it is of etcd")
    };
    let asked = Question::Pieces { file: "member/snap/db".into(), first: 0, rows: ROWS_MAX };
    let DirectoryReply::Pieces(pages) = opened(&world).answer(&asked) else { panic!("its pages") };
    let (map, own) = (pages.map.expect("a database is drawn"), state.tree.expect("it has one"));
    assert!(own.file.pages > 4, "{own:?}");
    let outline = |tree: &sim::view::PageTree| {
        let pages = tree.levels.iter().flat_map(|level| &level.pages);
        let free: Vec<bool> = tree.file.cells.iter().map(|mark| *mark == Mark::Free).collect();
        (pages.map(|page| (page.id, page.parent, page.revisions)).collect::<Vec<_>>(), free)
    };
    assert_eq!((outline(&map.tree), map.tree.damage), (outline(&own), None));
    for (id, number) in map.pieces {
        let piece = &pages.rows[usize::try_from(number).unwrap()];
        assert!((piece.offset..piece.offset + piece.length).contains(&(id * own.file.page_bytes)));
    }
}
