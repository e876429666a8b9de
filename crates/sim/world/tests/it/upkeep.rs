//! Tests `campaign`, `repair-files`, ZooKeeper's `snapshot` and `purge`, and the settings of automatic purges.

use sim::{Node, Scenario, World};

use crate::support::{conditions, played, run_for, transcript, typed};

#[test]
fn campaign_wins_without_a_leader_and_is_ignored_within_the_lease() {
    let world = played("cluster etcd\n100ms campaign n3\n3s campaign n1");
    assert_eq!((world.leader(), world.status(Node(1)).unwrap().term), (Some(Node(3)), 2));
}

#[test]
fn campaign_starts_an_epoch_only_on_the_leader_of_an_ensemble() {
    let epoch = |line| {
        let world = played(&format!("cluster zookeeper nodes=3\n2s {line}"));
        assert_eq!(world.checks().results().violations(), []);
        world.status(Node(1)).unwrap().term
    };
    assert_eq!(["campaign n1", "campaign leader"].map(epoch), [1, 2]);
}

#[test]
fn upkeep_commands_say_why_they_cannot_act() {
    let mut world = played("cluster zookeeper nodes=3\n1s crash n1");
    for (line, why) in [
        ("campaign n1", "not running"),
        ("snapshot n1", "not serving"),
        ("repair-files n2", "stopped"),
    ] {
        assert!(typed(&mut world, line).error.unwrap().to_string().contains(why), "{line}");
    }
    assert!(transcript("cluster etcd\n2s repair-files n1").contains("command skipped"));
}

#[test]
fn purge_keeps_three_snapshots_and_all_data_through_a_power_cut() {
    let mut world = played(
        "cluster zookeeper snapCount=10\n1s load put key=a value=2B rate=5/s count=60\n15s end",
    );
    let count = |world: &World, prefix| {
        let entries = world.disk(Node(1)).list(sim::engine::zookeeper::LOG_DIR).unwrap();
        entries.iter().filter(|entry| entry.name.starts_with(prefix)).count()
    };
    assert!(typed(&mut world, "purge n1").output.to_string().contains("log.1,"));
    typed(&mut world, "crash n1");
    assert_eq!(count(&world, "snapshot."), 3);
    assert!(count(&world, "log.") <= 4);
    typed(&mut world, "restart n1");
    run_for(&mut world, 1);
    assert_eq!(world.machine(Node(1)).server().unwrap().value(b"/a").unwrap(), b"60");
}

/// On such files, `PurgeTxnLog` of 3.8.0 deletes `log.1`.
#[test]
fn purge_deletes_the_log_before_one_that_starts_at_the_oldest_kept_snapshot() {
    let mut world = played(
        "cluster zookeeper\n1s create /a\n1.5s close\n2s kill n1\n3s restart n1\n4s connect\n4.5s snapshot n1\n\
         5s create /b\n5.5s snapshot n1\n6s create /c\n6.5s snapshot n1\n7s end",
    );
    typed(&mut world, "purge n1");
    let files = world.disk(Node(1)).list(sim::engine::zookeeper::LOG_DIR).unwrap();
    let names: Vec<&str> = files.iter().map(|file| &*file.name).collect();
    assert_eq!(names, ["log.4", "snapshot.4", "snapshot.5", "snapshot.6"]);
}

#[test]
fn repair_files_corrects_bit_rot_for_good() {
    let mut world = played("cluster etcd\n3s crash n2\n3s disk rot n2 7\n4s restart n2");
    assert_eq!(conditions(&world), "ufu");
    assert!(
        typed(&mut world, "repair-files n2").output.to_string().contains("corrected flipped bit")
    );
    typed(&mut world, "disk repair n2");
    typed(&mut world, "reload");
    run_for(&mut world, 3);
    assert_eq!(conditions(&world), "uuu");
}

#[test]
fn repair_files_preallocates_a_new_wal_like_the_cluster() {
    for (setting, segment_bytes) in [("segment=32KiB", 32 << 10), ("", 64_000_000)] {
        let mut world = played(&format!("cluster etcd nodes=1 {setting}\n2s put a 1\n3s kill n1"));
        let wal = sim::engine::etcd::LOG_DIR;
        for file in world.disk(Node(1)).list(wal).unwrap() {
            world.disk_mut(Node(1)).remove(&format!("{wal}/{}", file.name)).unwrap();
        }
        typed(&mut world, "repair-files n1");
        let files = world.disk(Node(1)).list(wal).unwrap();
        assert_eq!(files.iter().map(|file| file.len).collect::<Vec<_>>(), [segment_bytes]);
        typed(&mut world, "restart n1");
        run_for(&mut world, 3);
        assert_eq!(world.machine(Node(1)).server().unwrap().value(b"a"), Some(b"1".to_vec()));
    }
}

fn count_files(world: &World, directory: &str, part: &str) -> usize {
    let entries = world.disk(Node(1)).list(directory).unwrap();
    entries.iter().filter(|entry| entry.name.contains(part)).count()
}

#[test]
fn purge_of_etcd_keeps_as_many_files_as_the_settings_or_the_flags_say() {
    // Startup takes one more snapshot, so the run lasts until the second purge.
    let kept = |settings: &str, start: &str| {
        let world = played(&format!(
            "cluster etcd nodes=1 segment=4KiB snapshot-count=1 {settings}\n\
             2s load put value=1KB rate=20/s count=40\n5s kill n1\n6s {start}\n37s heal"
        ));
        let layout = &world.spec().engine.engine().layout;
        [(layout.log_dir, ".wal"), (sim::engine::etcd::SNAP_DIR, ".snap")]
            .map(|(directory, part)| count_files(&world, directory, part))
    };
    assert_eq!(kept("", "restart n1"), [5, 5]);
    assert_eq!(kept("max-wals=2 max-snapshots=3", "restart n1"), [2, 3]);
    assert!(kept("max-wals=0 max-snapshots=0", "restart n1").iter().all(|count| *count > 9));
    assert_eq!(kept("max-wals=2 max-snapshots=3", "start n1 --max-wals=4"), [4, 3]);
}

#[test]
fn autopurge_runs_at_its_interval_and_after_a_restart() {
    for nodes in [1, 3] {
        let kept = |settings: &str, line: &str| {
            let world = played(&format!(
                "cluster zookeeper nodes={nodes} tick=500ms snapCount=10 {settings}\n\
                 2s load put key=a value=2B rate=10/s count=80\n15s {line}"
            ));
            assert_eq!(world.machine(Node(1)).server().unwrap().value(b"/a").unwrap(), b"80");
            assert_eq!(world.checks().results().violations(), []);
            count_files(&world, sim::engine::zookeeper::LOG_DIR, "snapshot.")
        };
        assert!(kept("autopurge.purgeInterval=0", "reload") > 7);
        assert!(kept("autopurge.purgeInterval=1", "heal") > 7);
        assert_eq!(kept("autopurge.purgeInterval=2s", "heal"), 3);
        assert_eq!(kept("autopurge.purgeInterval=1 autopurge.snapRetainCount=5", "reload"), 5);
    }
}

#[test]
fn autopurge_settings_take_hours_and_at_least_three_snapshots() {
    let parsed = |setting: &str| Scenario::parse(&format!("cluster zookeeper autopurge.{setting}"));
    assert_eq!(
        parsed("purgeInterval=2").unwrap().cluster,
        parsed("purgeInterval=7200s").unwrap().cluster
    );
    for setting in ["snapRetainCount=2", "purgeInterval=1ms", "purgeInterval=99999999999"] {
        assert!(parsed(setting).is_err(), "{setting}");
    }
}
