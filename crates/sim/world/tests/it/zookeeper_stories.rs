//! Tests that the panel data supports what the ZooKeeper stories say about it. These are the claims that `when` cannot
//! express.

use std::path::Path;

use crate::support::{disk_log, records};
use ::zookeeper::server::BootStep;
use sim::view::{DiskFile, Inside, Query, Remark, SessionClient, SheetKind, WalRow, ZookeeperView};
use sim::{Node, World};
use sim_tools::timeline::Timeline;
use sim_tools::viewer::{Viewer, cluster_view};

use crate::support::world;

/// A story that is being played, with a viewer that keeps its caches from note to note as the page's does.
struct Story(Timeline, Viewer);

impl Story {
    fn new(name: &str) -> Story {
        let folder = if name.starts_with("released/") { "tests" } else { "../../../www/scenarios" };
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("{folder}/{name}.scn"));
        Story::of_text(&std::fs::read_to_string(path).unwrap())
    }

    fn of_text(text: &str) -> Story {
        Story(Timeline::new(world(text)), Viewer::new())
    }

    fn world(&self) -> &World {
        self.0.shown()
    }

    /// Plays to the note whose sentence has these words, and returns what its panel is given.
    fn at(&mut self, words: &str) -> (Option<WalRow>, ZookeeperView) {
        let told = |story: &Story| story.world().narration().unwrap();
        while !told(self).text.contains(words) {
            assert!(told(self).number < told(self).of, "no later note says {words:?}");
            let next = told(self).number as usize + 1;
            self.0.step().unwrap();
            while self.world().is_before_note(next) {
                self.0.step().unwrap();
            }
        }
        let look = told(self).look.unwrap();
        let query = Query {
            node: Some(look.node),
            entry: look.index,
            has_sheets: true,
            ..Query::default()
        };
        let server = self.1.view(self.0.shown(), &query).server.unwrap();
        let Inside::Zookeeper(inside) = server.inside else { panic!("it is a ZooKeeper server") };
        (disk_log(&mut self.1, self.0.shown(), query).opened.map(|opened| opened.row), inside)
    }

    /// Returns the zxids of n1's snapshot files, and of the snapshot that it is writing.
    fn snapshots(&mut self) -> (Vec<u64>, Option<i64>) {
        let query = Query { node: Some(Node(1)), has_storage: true, ..Query::default() };
        let files = self.1.view(self.0.shown(), &query).storage.unwrap().files;
        let server = self.world().machine(Node(1)).server().unwrap().zookeeper().server();
        let next = server.view().snapshot().map(|next| next.zxid.0);
        (files.iter().filter_map(DiskFile::snapshot).collect(), next)
    }

    /// Tenths of a second that are left of the worker's session, as the bar's label rounds them.
    fn tenths_left(&mut self, words: &str) -> u64 {
        let sessions = self.at(words).1.sessions;
        assert!(sessions.clock.is_some(), "a bar is drawn only while a server tracks the time");
        let worker = Some(SessionClient::Named("worker".to_owned()));
        let session = sessions.shown.iter().find(|session| session.client == worker).unwrap();
        (session.left_ms + 50) / 100
    }

    fn watch_events(&mut self, words: &str) -> u64 {
        self.at(words);
        cluster_view(self.world()).clients.watchers.iter().map(|watcher| watcher.events).sum()
    }

    /// Returns the zxids of the snapshot that n1's last startup loaded, and of the transactions that it replayed.
    fn startup(&mut self, words: &str) -> (i64, Vec<i64>) {
        self.at(words);
        let started = self.world().machine(Node(1)).started().unwrap();
        let mut loaded = None;
        let mut replayed = Vec::new();
        for step in started.server.zookeeper().server().recovery(&started.disk) {
            match step {
                BootStep::Loaded(progress) => loaded = Some(progress.zxid.0),
                BootStep::Replayed(progress) => replayed.push(progress.zxid.0),
                BootStep::Event(_) | BootStep::Saved | BootStep::Refused(_) => {}
            }
        }
        (loaded.unwrap(), replayed)
    }

    fn remarks(&mut self, words: &str, kind: SheetKind) -> Vec<Remark> {
        let sheet = self.at(words).1.ensemble.into_iter().find(|sheet| sheet.kind == kind).unwrap();
        sheet.remarks.into_iter().map(|(remark, _)| remark).collect()
    }
}

#[test]
fn the_session_bar_has_the_time_that_the_sentence_names_and_the_watch_has_fired() {
    let mut story = Story::new("released/zookeeper-session");
    assert_eq!(story.tenths_left("has one second left"), 10);
    assert_eq!(story.watch_events("receives NodeChildrenChanged"), 1);

    let mut story = Story::new("ensemble-ephemeral");
    assert_eq!(story.tenths_left("expires in one second"), 10);
    assert_eq!(story.tenths_left("four seconds for the worker"), 40);
    assert_eq!(story.watch_events("receive NodeDeleted"), 1);
}

#[test]
fn the_election_table_has_the_reason_that_the_sentence_gives() {
    let mut story = Story::new("ensemble-highest-zxid");
    assert_eq!(story.remarks("Click n2", SheetKind::LastElection), [Remark::WonById]);
    assert_eq!(story.remarks("n1 leads epoch 2", SheetKind::LastElection), [Remark::WonByZxid]);
}

#[test]
fn the_worker_is_at_the_server_that_the_sentence_names() {
    let mut story = Story::new("ensemble-session-moves");
    let mut worker = |words| story.at(words).1.sessions.shown.remove(0);
    let (before, after) = (worker("opens a session"), worker("reconnects to n2"));
    assert_eq!((before.server, after.server, after.id), (Some(Node(1)), Some(Node(2)), before.id));
    assert_eq!(worker("still owns").ephemerals, ["/lock"]);
}

#[test]
fn a_restart_reads_the_files_that_the_sentence_names() {
    let mut story = Story::new("zookeeper-files");
    story.at("five transactions: one");
    assert_eq!((logged(&story).len(), story.snapshots()), (5, (vec![0], None)));
    assert_eq!(story.startup("loads snapshot.0"), (0, vec![1, 2, 3, 4, 5]));
    assert!(story.snapshots().0.contains(&5), "the startup writes a snapshot");
    assert_eq!(story.startup("loads snapshot.5"), (5, vec![6, 7]));
}

#[test]
fn the_fuzzy_snapshot_is_being_written_when_the_node_is_created() {
    let mut story = Story::new("zookeeper-fuzzy-snapshot");
    let (record, _) = story.at("While the server writes snapshot.11a");
    assert_eq!(story.snapshots().1, Some(0x11a));
    assert!(record.unwrap().piece.summary.contains("/plans"));
    story.at("contains /plans but not its ACL");
    let (saved, next) = story.snapshots();
    assert_eq!((saved.iter().max(), next), (Some(&0x11a), None));
    let disk = &story.world().machine(Node(1)).disk;
    let file = disk.open("/var/lib/zookeeper/version-2/snapshot.11a").unwrap();
    let bytes = disk.read_range(file, 0..disk.len(file)).unwrap();
    let has = |part: &[u8]| bytes.windows(part.len()).any(|window| window == part);
    // An ACL entry begins with its permissions; 3 is read and write, and 31 is all of them.
    let acl = |permissions: u8| [&[0, 0, 0, permissions, 0, 0, 0, 5][..], b"world"].concat();
    assert_eq!([has(b"/plans"), has(&acl(31)), has(&acl(3))], [true, true, false]);
    let (loaded, replayed) = story.startup("including 0x11c");
    assert!(loaded == 0x11a && replayed.contains(&0x11c), "{loaded:x}, {replayed:x?}");
}

#[test]
fn a_torn_log_shows_where_it_ends_for_the_server_and_what_follows() {
    // The released text was timed for a server that synced its two log files at once.
    let released = include_str!("../released/zookeeper-torn-tail.scn");
    let text = released.replace("\n2.997s ", "\n3.03s ").replace("\n3s ", "\n3.035s ");
    let mut story = Story::of_text(&text);
    let (_, inside) = story.at("written but not synced");
    assert_eq!(inside.tree.zxid, 0x32c, "a server responds only to what it has applied");
    assert!(records(story.0.shown(), 1).iter().all(|row| row.synced == (row.index <= Some(0x32c))));

    let (gap, _) = story.at("0x32d never reached the disk");
    let (gap, rows) = (gap.unwrap(), records(story.0.shown(), 1));
    assert_eq!((&*gap.piece.kind, gap.crc_ok), ("length 0", false));
    let (before, after) = rows.split_at(rows.iter().position(|row| *row == gap).unwrap());
    assert_eq!((before.last().unwrap().index, after[1].index), (Some(0x32c), Some(0x32f)));
    assert!(before.iter().all(|row| row.piece.damage.is_none()));
    assert!(after.iter().all(|row| row.piece.damage.is_some()));
    assert_eq!(after.iter().filter(|row| row.piece.kind == "torn").count(), 4);
    assert_eq!(logged(&story).last(), Some(&0x32c));

    assert_eq!(story.startup("replays the log up to 0x32c").1.last(), Some(&0x32c));
    assert_eq!((gap.segment, gap.piece.offset), (0x323, 6781));

    assert_eq!(story.at("after the gap").0.unwrap().piece, gap.piece);

    story.at("continues in a new file");
    let rows = records(story.0.shown(), 1);
    let last = rows.last().unwrap();
    assert_eq!((last.segment, last.index, &last.piece.damage), (0x32d, Some(0x32d), &None));
    assert_eq!(rows.iter().filter(|row| row.piece.kind == "length 0").count(), 1);
}

/// Returns the zxids that a startup reads from the log.
fn logged(story: &Story) -> Vec<u64> {
    let rows = records(story.0.shown(), 1).into_iter();
    rows.filter(|row| row.piece.damage.is_none()).filter_map(|row| row.index).collect()
}
