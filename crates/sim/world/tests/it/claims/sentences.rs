//! What the stages say in situations that have misled readers. Every claim on the way is checked.

use std::fmt::Write as _;

use sim::machine::Power;
use sim::view::{Claim, Task};
use sim::{Node, World};
use sim_tools::stages::Preview;
use sim_tools::tasks::{offer, plan};

use super::{check_all, experiment};
use crate::support::{run_for, world};
use crate::tasks::bench::{etcd, write, zookeeper};

/// A user who watches one server. `SERVER` in a line stands for it.
pub(super) struct Reader {
    pub(super) world: World,
    pub(super) node: Node,
}

impl Reader {
    pub(super) fn of_leader(cluster: &str) -> Reader {
        let mut world = world(cluster);
        world.begin_timeline();
        run_for(&mut world, 2);
        Reader { node: world.leader().unwrap(), world }
    }

    pub(super) fn of_follower(cluster: &str) -> Reader {
        let Reader { world, node: leader } = Reader::of_leader(cluster);
        let node = world.up().find(|node| *node != leader).unwrap();
        Reader { world, node }
    }

    pub(super) fn typing(&self, line: &str) -> Preview {
        let mut world = self.world.clone();
        sim::console::enter(&mut world, &line.replace("SERVER", &self.node.to_string())).unwrap();
        Preview::of(&world, Vec::new(), Some(self.node))
    }

    pub(super) fn preview(&self, task: &Task) -> Preview {
        Preview::of(&self.world, plan(&self.world, task).unwrap(), Some(self.node))
    }

    /// Returns a reader who has paused at a stage.
    pub(super) fn at(&self, action: &Preview, name: &str) -> Reader {
        let stage = action.stages.iter().find(|stage| stage.view.name.words() == name);
        let stage = stage.unwrap_or_else(|| panic!("no {name} in\n{}", told(action)));
        Reader { world: action.world_at(stage.event), node: self.node }
    }

    /// Plays an action and one more second, and returns its stages.
    pub(super) fn finish(&mut self, action: &Preview) -> String {
        self.world = action.world_at(action.end.0);
        run_for(&mut self.world, 1);
        told(action)
    }

    /// Plays lines, and returns the stages of the last one.
    pub(super) fn says(&mut self, lines: &[&str]) -> String {
        lines.iter().fold(String::new(), |_, line| self.finish(&self.typing(line)))
    }

    fn press(&mut self, task: &Task) -> String {
        self.finish(&self.preview(task))
    }

    /// Flips the lowest bit of the last byte of a text, wherever a file has it.
    fn flip(&mut self, suffix: &str, text: &str) {
        let disk = self.world.disk(self.node);
        let (path, entry) =
            disk.files().into_iter().find(|(path, _)| path.contains(suffix)).unwrap();
        let bytes = disk.read_range(entry.file, 0..disk.data_end(entry.file)).unwrap();
        for at in (0..=bytes.len()).filter(|at| bytes[..*at].ends_with(text.as_bytes())) {
            self.says(&[&format!("flip SERVER {path} {} 0", at - 1)]);
        }
    }
}

/// Checks an action's stages, and returns a line for each.
fn told(action: &Preview) -> String {
    check_all(action).unwrap_or_else(|why| panic!("{why}"));
    let mut text = String::new();
    for view in action.stages.iter().map(|stage| &stage.view) {
        assert!(view.sentence.split_whitespace().count() <= 20, "too long: {}", view.sentence);
        writeln!(text, "{}: {}", view.name, view.sentence).unwrap();
    }
    text
}

#[track_caller]
pub(super) fn assert_says(said: &str, parts: &[&str]) {
    for part in parts {
        assert!(said.contains(part), "no `{part}` in\n{said}");
    }
}

fn names(said: &str) -> String {
    said.lines().map(|line| line.split_once(':').unwrap().0).collect::<Vec<_>>().join(", ")
}

#[test]
fn claims_of_a_write_with_missing_parents_follow_each_transaction() {
    for (nodes, own) in [(1, "Synced, Applied"), (3, "Synced, Committed, Applied")] {
        let mut reader = Reader::of_leader(&zookeeper(nodes));
        let said = reader.press(&write("/app/db/host", "x"));
        assert_eq!(
            names(&said),
            format!("Sent, No such znode, Parents, Prepared, Appended, Written, {own}")
        );
        assert_says(&said, &["The first is /app, in 0x", "applies /app/db/host=x to its tree"]);
        let said = reader.press(&write("/app/web/port", "80"));
        assert_says(&names(&said), &["No such znode, Already there, Parents, Prepared"]);
        assert_says(&said, &["The first is /app/web, in 0x"]);
        assert_eq!(names(&reader.says(&["create /app 1"])), "Sent, Error logged, Failed");
    }
    let said = Reader::of_follower(&zookeeper(3)).says(&["on SERVER set -p /app/db/host x"]);
    assert_says(&names(&said), &["No such znode, Parents, Prepared, Appended, Written"]);
}

#[test]
fn claims_after_a_crash_among_the_parents_do_not_take_a_parent_for_the_write() {
    for nodes in [1, 3] {
        let reader = Reader::of_leader(&zookeeper(nodes));
        let action = reader.preview(&write("/app/db/host", "x"));
        for stage in &action.stages {
            let mut crashed = reader.at(&action, stage.view.name.words().english());
            let said = crashed.says(&["crash SERVER"]) + &crashed.says(&["restart SERVER"]);
            let server = crashed.world.machine(reader.node).server().unwrap();
            let is_kept = ["committed after all", "is committed.", "has survived", "back from"];
            assert_eq!(
                is_kept.iter().any(|words| said.contains(words)),
                server.value(b"/app/db/host").is_some(),
                "at {}:\n{said}",
                stage.view.name
            );
        }
    }
}

#[test]
fn claims_after_a_flipped_bit_in_a_row_name_the_damaged_value() {
    for (nodes, later) in [(3, "get pet"), (3, "put cup tea"), (1, "get pet")] {
        let mut reader = Reader::of_leader(&etcd(nodes));
        reader.says(&["put pet cow", later]);
        reader.flip("snap/db", "cow");
        let said = reader.says(&["crash SERVER", "restart SERVER"]);
        let ready = format!("so {} serves the damaged value pet=cov.\n", reader.node);
        assert!(said.ends_with(&ready) && !said.contains("back without"), "{said}");
        assert_says(&reader.says(&["on SERVER get pet"]), &["The client gets the value cov."]);
    }
}

#[test]
fn claims_name_no_damaged_value_if_the_flip_has_hit_an_old_revision() {
    let mut reader = Reader::of_leader(&etcd(3));
    reader.says(&["put pet cow", "put pet cov"]);
    reader.flip("snap/db", "cow");
    let said = reader.says(&["crash SERVER", "restart SERVER"]);
    assert!(said.ends_with("runs with a damaged row in its bucket “key”.\n"), "{said}");
    assert!(!said.contains("damaged value"), "{said}");
}

#[test]
fn claims_name_a_damaged_key_in_place_of_a_write_that_has_survived() {
    let mut reader = Reader::of_leader(&etcd(3));
    reader.says(&["put zebra 1", "put pet cow"]);
    reader.flip("snap/db", "zebra");
    let said = reader.says(&["crash SERVER", "restart SERVER"]);
    assert!(said.ends_with("runs with a damaged row in its bucket “key”.\n"), "{said}");
}

#[test]
fn claims_name_a_damaged_member_in_place_of_a_write_that_has_survived() {
    let mut reader = Reader::of_leader(&etcd(3));
    reader.says(&["put pet cow"]);
    reader.flip("snap/db", "peerURLs\":[\"http");
    let said = reader.says(&["crash SERVER", "restart SERVER"]);
    assert!(said.ends_with("runs with a damaged row in its bucket “members”.\n"), "{said}");
    assert_says(&reader.press(&Task::Repair(reader.node)), &["Repaired"]);
    assert!(!reader.says(&["crash SERVER", "restart SERVER"]).contains("damaged"));
}

#[test]
fn repair_without_a_complete_wal_keeps_the_names_of_the_members() {
    let mut reader = Reader::of_follower(&etcd(3));
    reader.says(&["put a 1", "put pet cow", "put c 3"]);
    // Only a single flipped bit can be corrected.
    reader.flip(".wal", "cow");
    reader.flip(".wal", "pet");
    reader.says(&["crash SERVER", "restart SERVER"]);
    assert_says(&reader.press(&Task::Repair(reader.node)), &["Repaired"]);
    reader.says(&["on SERVER member list"]);
    let listed = sim::console::answer_of(reader.world.clients().console_ended().last().unwrap());
    assert_eq!(listed.output.matches(", started, n").count(), 3, "{}", listed.output);
    assert_eq!(reader.world.checks().results().violations(), []);
}

#[test]
fn claims_name_no_data_on_a_disk_that_was_erased() {
    let mut reader = Reader::of_leader(&zookeeper(1));
    let said = reader.says(&["crash SERVER", "wipe SERVER", "restart SERVER"]);
    assert!(said.ends_with("It has started from an empty disk.\n"), "{said}");
}

#[test]
fn claims_of_a_failed_start_name_the_damage() {
    const RESTART: [&str; 2] = ["crash SERVER", "restart SERVER"];
    let mut reader = Reader::of_leader(&etcd(3));
    reader.says(&["put pet cow"]);
    let root =
        sim::engine::etcd::sizes::durable(reader.world.disk(reader.node)).unwrap().meta().root;
    reader.says(&[&format!("flip SERVER member/snap/db {}", root * 4_096)]);
    assert_says(&reader.says(&RESTART), &[&format!("page {root} of its database is damaged")]);
    reader.says(&["flip SERVER member/snap/db 16", "flip SERVER member/snap/db 4112"]);
    assert_says(&reader.says(&RESTART), &["its database has no valid meta page"]);

    let mut reader = Reader::of_leader("cluster etcd nodes=1 seed=1 segment=4KiB max-wals=1");
    reader.says(&[&format!("put long {}", "x".repeat(5_000)), "put pet cat", "put pet dog"]);
    reader.says(&["snapshot take n1"]);
    run_for(&mut reader.world, 31);
    reader.flip(".snap", "peerURLs");
    for _ in 0..2 {
        assert_says(&reader.says(&RESTART), &[".snap is damaged, and the WAL segments"]);
    }
    assert_eq!(sim_tools::stages::remedies(&reader.world), [(Node(1), sim::view::Remedy::Repair)]);

    let mut reader = Reader::of_leader(&zookeeper(1));
    reader.says(&["create /pet cow"]);
    reader.flip("snapshot.0", "quota");
    assert_says(&reader.says(&RESTART), &["none of its snapshots is readable"]);
}

#[test]
fn claims_blame_a_received_snapshot_and_not_the_gap_that_it_covers() {
    // Without a later entry, the WAL is readable, and raft panics at the commit index.
    for later in [&[][..], &["put pet fox"]] {
        let mut reader =
            Reader::of_follower("cluster etcd nodes=3 seed=1 snapshot-count=10 catch-up=2");
        reader.says(&["isolate SERVER", "load put count=30"]);
        run_for(&mut reader.world, 3);
        reader.says(&["heal"]);
        run_for(&mut reader.world, 3);
        reader.says(later);
        reader.flip(".snap", "peerURLs");
        for _ in 0..2 {
            let said = reader.says(&["crash SERVER", "restart SERVER"]);
            assert_says(&said, &[".snap is damaged, and its WAL lacks the entries"]);
            let Power::Failed(exit) = reader.world.machine(reader.node).power() else {
                panic!("{said}")
            };
            assert_eq!(exit.reason.contains("state.commit"), later.is_empty(), "{}", exit.reason);
        }
    }
}

#[test]
fn claims_explain_a_database_that_is_older_than_the_snapshot() {
    for restart in [&["crash SERVER", "restart SERVER"][..], &["reload"]] {
        let mut reader = Reader::of_leader(&etcd(3));
        let fsyncs = reader.world.spec().engine.engine().layout.fsyncs.iter().map(|it| it.name);
        let skipped: Vec<&str> = fsyncs.filter(|name| name.starts_with("db")).collect();
        let skip = format!("skip-sync {}", skipped.join(","));
        reader.says(&[&skip, "put pet cat", "put pet dog", "compact 3", "snapshot take SERVER"]);
        let why = "its database (consistent index 8) is older than its snapshot (index 11).";
        assert_says(&reader.says(restart), &[why]);
    }
}

#[test]
fn claims_blame_a_damaged_log_and_not_the_work_after_it() {
    let mut reader = Reader::of_leader(&etcd(3));
    reader.says(&["put pet cow", "put pet dog"]);
    reader.flip(".wal", "cow");
    for (line, count) in
        [("put pet cat", 2), ("on SERVER compact 3", 1), ("snapshot take SERVER", 2)]
    {
        let said = reader.says(&[line]);
        assert_eq!(said.matches(" is damaged").count(), count, "{said}");
        assert!(!said.contains("might not"), "{said}");
    }
    let mut reader = Reader::of_leader(&zookeeper(1));
    reader.says(&["create /pet cow", "set /pet dog"]);
    reader.flip("/log.", "cow");
    for line in ["set /pet cat", "snapshot SERVER"] {
        assert_says(&reader.says(&[line]), &["But its log is damaged, so it cannot restart."]);
    }
}

#[test]
fn claims_after_a_snapshot_say_why_the_sentinel_is_before_it() {
    let mut reader = Reader::of_leader(&etcd(3));
    let snapshot = |reader: &mut Reader| reader.says(&["put pet cat", "snapshot take SERVER"]);
    assert_says(&snapshot(&mut reader), &["The sentinel moves to 1, not to 9: n2 keeps up to 50"]);
    assert_says(&snapshot(&mut reader), &["The sentinel stays at 1: n2 keeps up to 50"]);
    reader.press(&Task::WriteMany("pet".to_owned()));
    // Entry 111 is the 101st after the last snapshot, so the log is compacted before the request arrives.
    assert_says(&snapshot(&mut reader), &["The sentinel stays at 61: n2 keeps up to 50"]);
    assert_says(&snapshot(&mut reader), &["The sentinel moves to 62, not to 112"]);
}

#[test]
fn claims_of_a_log_compaction_without_a_file_are_told_once_per_action() {
    const TOLD: &str = "compacts its log without a snapshot file";
    let cluster = "cluster etcd nodes=1 seed=1 version=3.6 catch-up=50";
    let mut reader = Reader::of_leader(cluster);
    let said = reader.says(&["load put key=k rate=500/s count=350"]);
    assert_eq!(said.matches(TOLD).count(), 1, "{said}");

    let mut reader = Reader::of_leader(cluster);
    let applied = reader.world.machine(reader.node).last_status().applied;
    let said = reader.says(&[&format!("load put key=k rate=100/s count={}", 100 - applied)]);
    assert!(!said.contains(TOLD), "{said}");
    assert_says(&reader.says(&["put pet cat"]), &[TOLD, "It drops entries up to 51 from memory."]);

    let mut reader = Reader::of_leader(&cluster.replace("3.6", "3.5"));
    assert!(!reader.says(&["load put key=k rate=500/s count=350"]).contains(TOLD));
}

#[test]
fn claims_of_a_kept_segment_name_the_entry_that_a_snapshot_must_pass() {
    let mut reader = Reader::of_leader("cluster etcd nodes=1 seed=1 segment=4KiB max-wals=1");
    reader.says(&[&format!("put long {}", "x".repeat(5_000))]);
    let snapshot = |reader: &mut Reader| reader.says(&["put pet cat", "snapshot take n1"]);
    assert_says(&snapshot(&mut reader), &["keeps 0-0.wal until it has a snapshot after entry 6,"]);
    assert_says(&snapshot(&mut reader), &["A snapshot covers 0-0.wal"]);
}

#[test]
fn claims_of_a_purge_count_the_snapshots() {
    let (mut reader, mut reasons) = (Reader::of_leader(&zookeeper(3)), String::new());
    for _ in 0..5 {
        let files = reader.world.disk(reader.node).files();
        let count = files.iter().filter(|(_, file)| file.name.starts_with("snapshot.")).count();
        let steps = plan(&reader.world, &Task::Purge(reader.node)).unwrap();
        let reason = steps[0].reason.as_ref().map_or(String::new(), ToString::to_string);
        let counted =
            if count > 3 { format!("has {count} snap") } else { format!("only {count}.") };
        assert!(!reason.contains("snapshots") || reason.contains(&counted), "{count}: {reason}");
        reasons += &reason;
        reader.press(&Task::WriteMany("pet".to_owned()));
    }
    assert_says(&reasons, &["A purge keeps three snapshots", "still need most of its log"]);
}

#[test]
fn rolling_the_log_asks_before_it_writes() {
    for nodes in [1, 3] {
        let Reader { world, node } = Reader::of_leader(&zookeeper(nodes));
        let task = Task::FillLog(node);
        let offer = offer(&task, &plan(&world, &task).unwrap()).expect("it asks");
        assert!(
            offer.sentence.ends_with("writes. That writes the extra key /filler."),
            "{offer:?}"
        );
    }
}

#[test]
fn claims_that_no_log_has_a_forwarded_request_hold_only_if_it_was_lost() {
    let forwarded = |cluster: &str, faults: &[&str], request: &str| {
        let mut reader = Reader::of_follower(cluster);
        let leader = reader.world.leader().unwrap().to_string();
        for fault in faults {
            let fault = fault.replace("LEADER", &leader);
            sim::console::enter(
                &mut reader.world,
                &fault.replace("SERVER", &reader.node.to_string()),
            )
            .unwrap();
            reader.world.run_until(reader.world.now_ns() + 2);
        }
        let action = reader.typing(&format!("on SERVER {request}"));
        (told(&action), action)
    };
    let (said, lost) = forwarded(&etcd(3), &["crash LEADER"], "put pet cat");
    assert_says(&said, &["but no WAL has it yet"]);
    // The leader logs this request, and its disk and the follower's are too slow to commit it soon.
    let (said, logged) = forwarded(&etcd(3), &["disk slow all 400ms"], "put pet cat");
    assert!(said.contains("Waiting") && !said.contains("has forwarded"), "{said}");
    let mut claims = lost.stages.iter().flat_map(|stage| &stage.view.claims);
    let claim = claims.find(|claim| matches!(claim, Claim::NotLoggedAfter(..))).unwrap();
    assert!(!experiment::confirms(claim, logged.end.0, &|event| logged.world_at(event)));
    // A follower of an ensemble loses its connection instead.
    for fault in ["crash LEADER", "isolate LEADER", "pause LEADER"] {
        let (said, _) = forwarded(&zookeeper(3), &[fault], "create /pet cat");
        assert!(said.contains("Sent") && !said.contains("has forwarded"), "{said}");
    }
}
