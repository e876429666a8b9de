//! Tests the picture of a server's files, records and pages. At every stage of each task, it is compared with what the
//! data directory readers find in the downloaded archive.

use etcd_datadir::{DataDir, PageKind};
use sim::view::{
    FileRole, Mark, Opened, PagePick, PageTree, Query, Revisions, Scope, StateView, StorageView,
    Task, Tile, TileState,
};
use sim::{Node, World};
use sim_tools::stages::Preview;
use sim_tools::tasks::{plan, plan_at};
use sim_tools::viewer::{Viewer, archive};

use crate::support::{run_for, typed};
use crate::tasks::bench::{etcd, started, write, zookeeper};

const DATABASE: &str = "member/snap/db";

/// A user who looks at the leader.
struct User {
    world: World,
    node: Node,
    /// One viewer sees all moments, so that its caches are tested too.
    viewer: Viewer,
    /// The name and the sentence of each stage of the last action, and the world at it.
    stages: Vec<(String, String, World)>,
}

impl User {
    fn new(cluster: &str) -> User {
        let mut world = started(cluster);
        world.begin_timeline();
        User { node: world.leader().unwrap(), world, viewer: Viewer::new(), stages: Vec::new() }
    }

    fn press(&mut self, task: &Task) {
        self.watch(Preview::of(&self.world, plan(&self.world, task).unwrap(), Some(self.node)));
    }

    fn enter(&mut self, line: &str) {
        sim::console::enter(&mut self.world, &line.replace("SERVER", &self.node.to_string()))
            .unwrap();
        self.watch(Preview::of(&self.world, Vec::new(), Some(self.node)));
    }

    fn watch(&mut self, mut preview: Preview) {
        preview.set_scope(Scope::Database);
        self.stages.clear();
        for stage in &preview.stages {
            self.world = preview.world_at(stage.event);
            self.compare(stage.view.name.words().english());
            assert!(stage.view.sentence.split(' ').count() <= 20, "{}", stage.view.sentence);
            self.stages.push((
                stage.view.name.to_string(),
                stage.view.sentence.to_string(),
                self.world.clone(),
            ));
        }
        self.world = preview.world_at(preview.end.0);
    }

    /// Goes to a stage, and returns its sentence.
    fn at(&mut self, name: &str) -> String {
        let names: Vec<_> = self.stages.iter().map(|(name, ..)| name).collect();
        let (_, sentence, world) = self
            .stages
            .iter()
            .rfind(|(own, ..)| own == name)
            .unwrap_or_else(|| panic!("no {name} in {names:?}"));
        self.world = world.clone();
        sentence.clone()
    }

    fn view(&mut self, opened: Opened) -> StorageView {
        let query = Query {
            node: Some(self.node),
            has_storage: true,
            opened: Some(opened),
            ..Query::default()
        };
        self.viewer.view(&self.world, &query).storage.unwrap()
    }

    fn database(&mut self, page: Option<PagePick>) -> Revisions {
        let StateView::Revisions(state) = self.view(Opened::Database(page)).state else {
            panic!("etcd has revisions")
        };
        *state
    }

    fn tree(&mut self) -> PageTree {
        *self.database(None).tree.unwrap()
    }

    fn write_many(&mut self) {
        self.press(&Task::WriteMany("pet".to_owned()));
        assert_eq!(
            self.at("Result"),
            "The load has ended: 100 of 100 writes got OK.",
            "the result"
        );
        run_for(&mut self.world, 1);
    }

    fn compare(&mut self, stage: &str) {
        let view = self.view(Opened::Log);
        let files =
            archive::read("files.tar.gz", &archive(&self.world, self.node, 0).unwrap()).unwrap();
        let drawn = view
            .files
            .iter()
            .filter(|file| file.mark != Mark::Removed)
            .map(|file| (format!("{}/{}", self.node, file.path), file.bytes));
        let found: Vec<_> = files.iter().map(|file| (file.path.clone(), file.len())).collect();
        assert_eq!(drawn.collect::<Vec<_>>(), found, "{stage}");
        let StateView::Revisions(database) = &view.state else { return };
        let directory = DataDir::from_files(files).unwrap();
        for log in view.wal.files.iter().filter(|_| view.wal.damaged.is_none()) {
            let records: Vec<_> = directory
                .pieces(&format!("member/wal/{}", log.name))
                .unwrap()
                .map(|one| (one.offset, one.length))
                .collect();
            let end = records.last().map_or(0, |(offset, length)| offset + length);
            assert_eq!((log.records, log.used_bytes), (records.len() as u64, end), "{stage}");
            assert!(
                log.slices.iter().all(|one| records.contains(&(one.offset, one.length))),
                "{stage}"
            );
        }
        compare_pages(database.tree.as_ref().unwrap(), &directory, stage);
    }
}

fn compare_pages(tree: &PageTree, directory: &DataDir, stage: &str) {
    let index = directory.piece_index(DATABASE).unwrap();
    let roles = (0..index.len()).map_while(|number| index.role(number));
    let pages: Vec<_> = roles.flat_map(|role| (0..role.pages).map(move |_| role)).collect();
    // The archive has unsynced writes too, so a written meta page already selects the copies.
    let levels = if tree.metas[1].mark == Mark::Unsynced { &tree.copies } else { &tree.levels };
    for page in levels.iter().flat_map(|level| &level.pages) {
        let role = pages[usize::try_from(page.id).unwrap()];
        assert_eq!(
            (role.kind == PageKind::Branch, role.bucket),
            (page.is_branch, Some(&*page.bucket)),
            "{stage}"
        );
    }
    if tree.copies.is_empty() && tree.file.per_cell == 1 {
        let drawn: Vec<_> = tree.file.cells.iter().map(|mark| *mark == Mark::Free).collect();
        assert_eq!(
            drawn,
            pages.iter().map(|role| role.kind == PageKind::Free).collect::<Vec<_>>(),
            "{stage}"
        );
    }
}

fn copies(tree: &PageTree) -> Vec<Mark> {
    tree.copies.iter().flat_map(|level| &level.pages).map(|page| page.mark).collect()
}

#[test]
fn disk_picture_shows_a_commit_copy_a_path_and_a_power_cut_leave_the_old_tree() {
    let mut user = User::new(&etcd(3));
    user.write_many();
    let before = user.tree().metas[0];
    user.press(&write("pet", "dog"));
    user.at("Meta synced");
    assert_eq!(user.tree().metas[0].id, 1 - before.id);
    let row = user.database(Some(PagePick::Revision(102, 0))).tree.unwrap().opened.unwrap();
    assert!(
        row.piece.bytes.ends_with(b"dog")
            && row.rows.last().unwrap().label.to_string() == "pet=dog"
    );
    user.at("Meta written");
    assert_eq!(
        (copies(&user.tree()), user.tree().metas[1].mark),
        (vec![Mark::Changed; 3], Mark::Unsynced)
    );
    user.at("Pages copied");
    assert_eq!(copies(&user.tree()), [Mark::Unsynced; 3]);
    let free = user.tree().file.free;
    user.enter("crash SERVER");
    user.at("Commit lost");
    assert_eq!(user.tree().file.free, free + 3);
    assert_eq!(
        (copies(&user.tree()), user.tree().metas[0].transaction),
        (vec![Mark::Lost; 3], before.transaction)
    );
}

#[test]
fn disk_picture_shows_freed_pages_reused_and_packed() {
    let mut user = User::new(&etcd(1));
    user.write_many();
    user.write_many();
    user.press(&Task::CompactKeys(user.node));
    let compacted = user.tree().file;
    assert!(compacted.free * 3 > compacted.pages * 2, "{compacted:?}");
    user.write_many();
    let reused = user.tree().file;
    assert!(reused.pages == compacted.pages && reused.free < compacted.free, "{reused:?}");
    user.press(&Task::Defragment(user.node));
    assert!(user.tree().file.pages < reused.pages);
    user.at("Copied");
    assert!(user.database(None).next_file.unwrap().1.cells.contains(&Mark::Unsynced));
    user.enter("kill SERVER");
    user.enter("restart SERVER");
    assert!(user.at("Clean up").contains("db.tmp"));
}

#[test]
fn disk_picture_shows_why_a_segment_stays_and_that_it_goes() {
    let mut user = User::new(&etcd(3));
    user.press(&Task::FillLog(user.node));
    assert!(user.at("Old file kept").contains("until it has a snapshot"));
    user.press(&Task::Snapshot(user.node));
    assert!(user.at("Old file kept").contains("it has 2 segments, and max-wals is 2"));
    user.press(&Task::FillLog(user.node));
    user.press(&Task::Snapshot(user.node));
    assert!(user.at("Segment deleted").contains("deletes 0-0.wal"));
    let logs = user.view(Opened::Log).files.into_iter().filter(|file| file.role == FileRole::Log);
    assert_eq!(
        logs.map(|file| file.mark).collect::<Vec<_>>(),
        [Mark::Removed, Mark::Durable, Mark::Durable]
    );
}

#[test]
fn disk_picture_shows_a_torn_record_wherever_the_log_ends() {
    for cluster in [etcd(1), etcd(3), zookeeper(1), zookeeper(3)] {
        let mut start = started(&cluster);
        for round in 0..reference::by_tier(6, 120) {
            let (mut world, node) = (start.clone(), Node(1 + round % start.spec().nodes));
            let steps = plan(&world, &Task::Tear(node))
                .unwrap_or_else(|why| panic!("{why} {node}\n{}", world.recorded()));
            let preview = Preview::of(&world, steps, Some(node));
            world = preview.world_at(preview.end.0);
            let mut user = User { world, node, viewer: Viewer::new(), stages: Vec::new() };
            assert!(
                user.view(Opened::Log).wal.opened.unwrap().row.is_torn,
                "{}",
                user.world.recorded()
            );
            typed(&mut user.world, &format!("restart {node}"));
            run_for(&mut user.world, 5);
            assert!(user.world.is_serving(node), "{}", user.world.recorded());
            let verb = if cluster.contains("cluster etcd") { "put" } else { "set -p" };
            assert!(
                typed(&mut start, &format!("{verb} /pet {}", "x".repeat(200 + round as usize))).ok
            );
        }
    }
}

#[test]
fn disk_picture_names_the_torn_record_that_zookeeper_leaves_in_its_file() {
    let mut user = User::new(&zookeeper(1));
    user.press(&Task::Tear(user.node));
    let torn = user.view(Opened::Log).wal.opened.unwrap().row;
    let log = |world: &World| {
        let files = archive::read("files.tar.gz", &archive(world, Node(1), 0).unwrap());
        files.unwrap().into_iter().find(|file| file.path.ends_with("/log.1")).unwrap()
    };
    let (offset, length) = (torn.piece.offset, torn.piece.length);
    let before = log(&user.world);
    user.enter("restart SERVER");
    assert_eq!(
        log(&user.world).range(offset, length).unwrap(),
        before.range(offset, length).unwrap()
    );
    assert!(user.at("Torn record").contains(&format!("offset {offset} of log.1 is torn")));
}

#[test]
fn disk_picture_names_the_snapshot_that_zookeeper_skips() {
    let mut user = User::new(&zookeeper(1));
    user.write_many();
    user.enter("snapshot SERVER");
    user.enter("kill SERVER");
    let files = user.view(Opened::Log).files.into_iter();
    let zxid = |role| if let FileRole::Snapshot(zxid) = role { Some(zxid) } else { None };
    let newest = files.max_by_key(|file| zxid(file.role)).unwrap();
    let stopped = user.world.clone();
    for offset in [40, newest.bytes - 1] {
        (user.world, user.viewer) = (stopped.clone(), Viewer::new());
        user.enter(&format!("flip SERVER {} {offset}", newest.path));
        let logs =
            user.viewer.view(&user.world, &Query { has_logs: true, ..Query::default() }).logs;
        assert!(
            Some(logs[0].disk.base.0) < zxid(newest.role),
            "the log ends count a damaged snapshot"
        );
        user.enter("restart SERVER");
        assert!(user.at("Snapshot skipped").contains(newest.name()));
    }
}

#[test]
fn disk_picture_keeps_an_overwritten_entry_in_its_file() {
    let mut user = User::new(&etcd(3));
    for line in ["isolate SERVER", "on SERVER put pet owl"] {
        sim::console::enter(&mut user.world, &line.replace("SERVER", &user.node.to_string()))
            .unwrap();
        user.world.run_until(user.world.now_ns() + 2);
    }
    run_for(&mut user.world, 3);
    user.enter("heal");
    let records = user.view(Opened::Log).wal.files.remove(0).slices.into_iter();
    let overwritten = records.filter(|record| record.state == TileState::Overwritten);
    assert_eq!(
        overwritten.map(|record| record.label.unwrap().to_string()).collect::<Vec<_>>(),
        ["pet=owl"]
    );
}

#[test]
fn disk_picture_leads_into_the_quota_and_out_of_it() {
    let mut user = User::new(&format!("{} quota=128KiB\n", etcd(3).trim()));
    user.press(&Task::FillQuota(user.node));
    assert!(user.at("Result").contains("database space exceeded"));
    assert!(user.database(None).quota.unwrap().has_alarm);
    user.press(&Task::CompactKeys(user.node));
    user.press(&Task::DefragmentAll);
    user.enter("alarm disarm");
    user.write_many();
    assert!(!user.database(None).quota.unwrap().has_alarm);
}

#[test]
fn disk_picture_shows_a_log_roll_and_a_group_commit() {
    let mut user = User::new(&zookeeper(3));
    user.press(&Task::FillLog(user.node));
    assert_eq!(user.view(Opened::Log).wal.files.len(), 2);
    user.at("Log rolled");
    user.at("Result");
    user.press(&Task::WriteDistinct("pet".to_owned()));
    assert!(user.at("Group commit").contains("transactions were waiting"));
}

#[test]
fn disk_picture_survives_a_flip_in_any_header_of_the_database() {
    let mut user = User::new(&etcd(1));
    user.write_many();
    typed(&mut user.world, "crash n1");
    let (sound, pages, mut damaged) = (user.world.clone(), user.tree().file.pages, 0);
    for (page, byte) in (0..pages).flat_map(|page| (0..48).map(move |byte| (page, byte))) {
        (user.world, user.viewer) = (sound.clone(), Viewer::new());
        user.world
            .disk_mut(user.node)
            .corrupt(&format!("/var/lib/etcd/{DATABASE}"), page * 4_096 + byte, 0x82)
            .unwrap();
        let state = user.database(Some(PagePick::Id(page)));
        let tree = state.tree.expect("one meta page is left");
        assert!(state.database.is_some() || tree.damage.is_some(), "page {page}, byte {byte}");
        damaged += usize::from(tree.damage.is_some());
    }
    assert!(damaged > 100, "{damaged}");
}

#[test]
fn disk_picture_stops_at_a_broken_frame_in_an_old_segment() {
    let mut user = User::new(&etcd(1));
    user.write_many();
    // This is a high byte of the second record's length.
    typed(&mut user.world, "flip n1 wal~1 20");
    run_for(&mut user.world, 1);
    for _ in 0..2 {
        let wal = user.view(Opened::Log).wal;
        assert_eq!(
            (wal.files.len(), wal.files[0].records, wal.damaged.unwrap().state),
            (1, 1, TileState::Corrupt)
        );
    }
}

#[test]
fn disk_picture_counts_no_record_as_safe_in_a_file_whose_name_is_not_synced() {
    for cluster in [etcd(1), zookeeper(1)] {
        let mut user = User::new(&cluster);
        user.enter("skip-sync directory");
        user.press(&Task::FillLog(user.node));
        user.press(&write("pet", "cat"));
        let wal = user.view(Opened::Log).wal;
        let newest = wal.files.last().unwrap();
        assert!(newest.synced_bytes == 0 && !wal.unsynced.is_empty(), "{wal:?}");
        user.enter("crash n1");
        let view = user.view(Opened::Log);
        assert_eq!(view.wal.at_power_cut.last().unwrap().state, TileState::Lost);
        assert!(view.files.iter().any(|file| file.name() == newest.name
            && file.mark == Mark::Removed
            && !file.is_name_synced));
    }
}

#[test]
fn disk_picture_reads_at_a_revision_and_loads_the_chosen_server() {
    let mut user = User::new(&etcd(3));
    user.press(&write("a key", "cat"));
    let steps = plan_at(&user.world, &Task::WriteMany("pet".to_owned()), Some(Node(3))).unwrap();
    user.watch(Preview::of(&user.world, steps, None));
    assert!(user.at("Result").contains("100 of 100"));
    assert!(
        user.world.clients().ended().rev().take(20).all(|ended| ended.operation.node == Node(3))
    );
    assert!(typed(&mut user.world, "get pet-5").output.contains("item 100..."));
    user.press(&write("a key", "dog"));
    user.press(&Task::ReadRevision(user.node, 2));
    assert_eq!(user.at("Reply"), "The client gets the value cat.");
}

#[test]
fn disk_picture_counts_every_entry_and_labels_the_selected_one_however_old() {
    for cluster in [etcd(1), zookeeper(1)] {
        let mut user = User::new(&cluster);
        user.write_many();
        let whole = user.view(Opened::Log).wal.synced;
        let (first, last) = (whole[0].first, whole.last().unwrap().last);
        for entry in last - 90..last {
            let query = Query {
                node: Some(user.node),
                has_storage: true,
                entry: Some(entry),
                ..Query::default()
            };
            let tiles = user.viewer.view(&user.world, &query).storage.unwrap().wal.synced;
            assert!(
                tiles.iter().any(|tile| tile.last == entry && tile.label.is_some()),
                "{entry} in {tiles:?}"
            );
            assert!(tiles.windows(2).all(|pair| pair[0].last + 1 == pair[1].first), "{tiles:?}");
            assert_eq!(tiles.iter().map(|tile| tile.count).sum::<u64>(), last + 1 - first);
        }
    }
}

#[test]
fn disk_picture_links_a_znode_to_its_row_in_the_opened_tree() {
    let mut user = User::new(&zookeeper(1));
    for path in ["/a", "/a-b", "/a/c", "/a/c.d", "/a/c/e", "/a-b/f", "/-", "/a0"] {
        typed(&mut user.world, &format!("create {path} 1"));
    }
    let StateView::Trees(trees) = user.view(Opened::Log).state else { panic!("it has a tree") };
    let server = user.world.machine(user.node).server().unwrap().zookeeper().server();
    let (tree, nodes) = (&server.view().database().unwrap().tree, trees.memory.unwrap().nodes);
    assert_eq!(nodes.len(), 8);
    for node in nodes {
        let row = tree.walk().nth(node.position.try_into().unwrap());
        assert_eq!(row.map(|(path, _)| path), node.label.key());
    }
}

#[test]
fn disk_picture_names_a_file_that_autopurge_deletes() {
    let mut user =
        User::new("cluster zookeeper nodes=1 tick=500ms snapCount=10 autopurge.purgeInterval=1s");
    user.enter("load put key=/a value=2B rate=50/s count=100");
    let sentence = user.at("Purged");
    let files = user.view(Opened::Log).files;
    let is_named = |name: &str| sentence.contains(&format!(" {name}."));
    assert!(
        files.iter().any(|file| file.mark == Mark::Removed && is_named(file.name())),
        "{sentence} {files:?}"
    );
}

#[test]
fn disk_picture_shows_the_unsynced_end_of_an_older_log_file_and_the_hole_that_it_leaves() {
    let mut user = User::new(&zookeeper(3));
    for line in [
        "create /pet cat",
        "disk fail-sync SERVER",
        "on SERVER set /pet dog",
        "restart SERVER",
        "on SERVER create /b fox",
    ] {
        user.enter(line);
        run_for(&mut user.world, 2);
    }
    let labels = |tiles: Vec<Tile>| -> Vec<String> {
        tiles.iter().filter_map(|tile| Some(tile.label.as_ref()?.to_string())).collect()
    };
    assert_eq!(labels(user.view(Opened::Log).wal.unsynced), ["/pet=dog"]);
    // The server takes the transaction for synced, and so does the picture of its memory.
    let in_memory = user.view(Opened::Log).log.unwrap().entries;
    assert!(in_memory.iter().all(|tile| tile.state == TileState::Plain), "{in_memory:?}");
    assert_eq!(labels(in_memory), ["/pet=cat", "/pet=dog", "/b=fox"]);
    let wal = user.view(Opened::Log).wal;
    assert_eq!(wal.opened.unwrap().row.index, wal.synced.last().map(|tile| tile.last));
    user.enter("crash SERVER");
    assert_eq!(labels(user.view(Opened::Log).wal.at_power_cut), ["/pet=dog"]);
    for line in ["restart SERVER", "crash SERVER", "restart SERVER"] {
        user.enter(line);
    }
    assert!(user.at("Ready").contains("is back without /pet=dog"), "{}", user.at("Ready"));
}

#[test]
fn disk_picture_counts_no_empty_snapshot_file_as_a_snapshot() {
    let mut user = User::new(&etcd(1));
    for line in ["put pet cat", "skip-sync snapshot", "on SERVER snapshot take"] {
        user.enter(line);
        run_for(&mut user.world, 1);
    }
    assert!(user.view(Opened::Log).wal.snapshot.is_some());
    user.enter("crash SERVER");
    assert_eq!(user.view(Opened::Log).wal.snapshot, None);
    user.enter("restart SERVER");
    assert!(user.at("Snapshot skipped").contains(".broken"));
}

#[test]
fn disk_picture_keeps_the_promise_that_a_snapshot_skips_to_the_purge() {
    for fault in ["heal", "skip-sync wal,snapshot"] {
        let mut user = User::new(&etcd(3));
        user.enter(fault);
        (0..3).for_each(|_| user.write_many());
        assert!(user.at("Old file kept").contains("Press Snapshot"), "{fault}");
        user.press(&Task::Snapshot(user.node));
        assert!(user.at("Segment deleted").contains("0-0.wal"), "{fault}");
    }
}

#[test]
fn disk_picture_finds_no_skipped_deletion_in_the_database() {
    let mut user = User::new(&etcd(3));
    user.enter("skip-sync wal");
    user.write_many();
    for line in ["put pet cat", "crash all", "restart all"] {
        user.enter(line);
        run_for(&mut user.world, 3);
    }
    user.enter("del pet");
    assert!(user.at("Committed").contains("no majority is sure"), "{}", user.at("Committed"));
}
