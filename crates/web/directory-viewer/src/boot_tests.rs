//! Tests that data directories boot as simulated clusters.
#![expect(clippy::wildcard_enum_match_arm, reason = "a test says which answer it wants")]

use std::path::PathBuf;

use etcd_datadir::{DataDir, DataFile, ExportAs, Verdict};
use sim::engine::Settings;
use sim::engine::etcd::DATA_DIR;
use sim::machine::{Machine, Power};
use sim::scenario::{Node, SECOND_NS, Scenario, parse_command};
use sim::view::Role;
use sim::world::World;

use super::boot::boot;
use super::directory::Directory;
use super::dropped::{self, Dropped};
use web_protocol::directory::{Bootable, DirectoryReply, Question};
use web_store::{Stored, file};
use web_worker::persistence::revive;

const CLUSTER: &str = "cluster etcd nodes=3 seed=7 segment=16KB snapshot-count=60 catch-up=10
2s load put key=user/{0..9} value=40B rate=50/s for=3s
6s put greeting hello
";

/// Returns these servers' files, one folder each. The members have the names and URLs of other machines.
fn files_of(world: &World, nodes: &[u32]) -> Vec<DataFile> {
    let files = |node: &u32| {
        let directory = DataDir::from_disk(&world.machine(Node(*node)).disk, DATA_DIR);
        let directory = directory.expect("a server ran there");
        let named = |file: &DataFile| file.at(format!("m{node}.etcd/{}", file.path));
        directory.files().iter().map(named).collect::<Vec<_>>()
    };
    nodes.iter().flat_map(files).collect()
}

pub(super) fn lived(text: &str) -> World {
    let scenario = Scenario::parse(text).expect("well-formed");
    let mut world = World::of_scenario(&scenario);
    world.run_until(8 * SECOND_NS);
    world
}

fn session(files: &[DataFile]) -> Bootable {
    match boot(files) {
        DirectoryReply::Bootable(session) => *session,
        other => panic!("{other:?}"),
    }
}

/// Boots the session and returns its world after a few seconds.
pub(super) fn revived(session: &Bootable) -> World {
    let (records, _) = file::unpack(&session.file[..], u64::MAX).expect("our own file");
    let stored = Stored::from_records(records).expect("it is whole").expect("it is there");
    let revived = revive(stored).expect("it goes on");
    let mut world = revived.run.world().clone();
    world.run_until(5 * SECOND_NS);
    world
}

pub(super) fn act(world: &mut World, line: &str) {
    let action = parse_command(line, world.spec().context()).expect("well-formed");
    world.perform(action);
}

#[test]
fn a_directory_boots_with_the_minor_version_that_wrote_it() {
    for (written, simulated) in [("3.4.23", "3.4.34"), ("3.5.12", "3.5.37"), ("3.6.4", "3.6.18")] {
        let before =
            lived(&format!("cluster etcd nodes=1 segment=16KB version={written}\n3s put a 1\n"));
        let session = session(&files_of(&before, &[1]));
        assert!(session.said.said.english().contains(simulated), "{}", session.said.said);
        assert_eq!(revived(&session).leader(), Some(Node(1)), "{written}");
    }
}

#[test]
fn members_of_one_cluster_go_on_as_it() {
    let before = lived(CLUSTER);
    let session = session(&files_of(&before, &[1, 2, 3]));
    assert!(!session.said.is_short, "{}", session.said.said);
    let mut world = revived(&session);
    let leader = world.leader().expect("they elect one");
    let ids =
        |world: &World| -> Vec<u64> { world.machines().iter().map(Machine::member_id).collect() };
    assert_eq!(ids(&world), ids(&before), "the members are who they were");
    act(&mut world, "expect value greeting hello");
    act(&mut world, "put greeting again");
    world.run_until(7 * SECOND_NS);
    act(&mut world, "expect value greeting again");
    world.run_until(8 * SECOND_NS);
    assert!(world.judgements().iter().all(|one| one.ok == Some(true)), "{:?}", world.judgements());
    assert!(!world.remembers_all(), "no link can carry its disks");
    assert_eq!(world.checks().results().violations(), [], "led by {leader}");
}

#[test]
fn a_member_without_the_others_leads_only_by_force() {
    let session = session(&files_of(&lived(CLUSTER), &[2]));
    assert!(
        session.said.is_short && session.said.said.contains("1 of 3 voting members"),
        "{}",
        session.said.said
    );
    let mut world = revived(&session);
    assert_eq!(world.leader(), None, "one of three");
    act(&mut world, "kill n1");
    world.run_until(6 * SECOND_NS);
    act(&mut world, "restart n1 force-new-cluster");
    world.run_until(12 * SECOND_NS);
    assert_eq!(world.leader(), Some(Node(1)));
    let server = world.machine(Node(1)).server().expect("it runs");
    assert_eq!(server.members().len(), 1, "the others were removed");
    act(&mut world, "expect value greeting hello");
    world.run_until(13 * SECOND_NS);
    assert!(world.judgements().iter().all(|one| one.ok == Some(true)), "{:?}", world.judgements());
}

#[test]
fn a_snapshot_is_restored_and_boots() {
    let before = lived(CLUSTER);
    let directory = DataDir::from_files(files_of(&before, &[1])).expect("it is there");
    let exported = directory.export(ExportAs::Snapshot, Vec::new()).expect("it is whole");
    let session = session(&exported.files);
    assert!(session.said.said.contains("etcdctl snapshot restore"), "{}", session.said.said);
    let mut world = revived(&session);
    assert_eq!(world.machine(Node(1)).last_status().role, Role::Leader);
    act(&mut world, "expect value greeting hello");
    world.run_until(6 * SECOND_NS);
    assert_eq!(world.judgements()[0].ok, Some(true));
}

#[test]
fn what_a_server_refuses_is_refused_by_the_server_on_the_stage() {
    let mut files = files_of(&lived(CLUSTER), &[1]);
    let segment = files.iter().position(|file| file.path.contains("/wal/")).expect("it has a log");
    let mut bytes = files[segment].kept().expect("in memory").to_vec();
    bytes[0x150] ^= 4;
    files[segment] = DataFile::new(files[segment].path.clone(), bytes, files[segment].len());
    let verdict = DataDir::from_files(files.clone()).expect("it is one").verify(None);
    let world = revived(&session(&files));
    let Power::Failed(fatal) = world.machine(Node(1)).power() else {
        panic!("it runs; verify says: {verdict:?}")
    };
    assert!(fatal.reason.contains("crc mismatch"), "{fatal:?}; verify says: {}", verdict.reason);
    assert_eq!(world.checks().results().violations(), [], "that is no fault of the cluster");
}

#[test]
fn directories_that_do_not_belong_together_are_refused() {
    let (one, other) = (lived(CLUSTER), lived("cluster etcd nodes=1 seed=7\n2s put a 1\n"));
    let mut files = files_of(&one, &[1]);
    files.extend(files_of(&other, &[1]).iter().map(|file| file.at(format!("other/{}", file.path))));
    let refused = |files: &[DataFile]| match boot(files) {
        DirectoryReply::Refused(why) => why,
        other => panic!("{other:?}"),
    };
    assert!(refused(&files).contains("different clusters"));
    let twice = files_of(&one, &[1]);
    let copy = twice.iter().map(|file| file.at(format!("copy/{}", file.path)));
    assert!(
        refused(&twice.iter().cloned().chain(copy).collect::<Vec<_>>()).contains("same member")
    );
}

/// Simulated servers must fail to start on exactly those real directories, intact or damaged, that `verify` rejects.
#[test]
#[ignore = "long tier: slow"]
fn servers_on_the_stage_boot_what_real_ones_boot() {
    let Some(folder) = reference::data("corpus/etcd") else { return };
    let mut archives: Vec<PathBuf> =
        std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
    archives.retain(|path| {
        let name = path.file_name().unwrap().to_str().unwrap();
        name.ends_with(".tar.gz") && name.starts_with(['A', 'B', 'C', 'E', 'G', 'J'])
    });
    archives.sort();
    assert!(archives.len() > 40, "{archives:?}");
    let mut different = Vec::new();
    for path in archives.into_iter().step_by(reference::by_tier(5, 1)) {
        let name = path.file_name().unwrap().to_str().unwrap();
        let dropped = vec![Dropped::new(name, std::fs::read(&path).unwrap())];
        let files = dropped::files(name, dropped).unwrap();
        let world = revived(&session(&files));
        let Settings::Etcd(settings) = &world.spec().engine else { panic!("{name} is not etcd") };
        let release = settings.version.to_string().parse().unwrap();
        let verdict = DataDir::from_files(files).unwrap().verify(Some(release));
        let failed = match world.machine(Node(1)).power() {
            Power::Failed(fatal) => Some(fatal.reason.clone()),
            Power::On(_) | Power::Off => None,
        };
        let broken = world.checks().results().violations();
        if !broken.is_empty() {
            different.push(format!("{name}: {broken:?}"));
        }
        // A removed member starts, and exits when it learns of its removal.
        let is_removed = verdict.reason == etcd::server::REMOVED;
        if failed.is_some() != (verdict.verdict == Verdict::Refuses || is_removed) {
            different.push(format!("{name}: verify {:?}; stage {failed:?}", verdict.reason));
        }
    }
    assert!(different.is_empty(), "{}", different.join("\n"));
}

#[reference::test]
fn real_directories_of_zookeeper_boot_take_a_write_and_break_no_promise() {
    let Some(corpus) = reference::data("corpus/zookeeper") else { return };
    let inside = |folder: PathBuf| {
        std::fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path())
    };
    let mut booted = 0;
    for path in
        inside(corpus).flat_map(inside).filter(|path| path.to_str().unwrap().ends_with(".tar.gz"))
    {
        let dropped = vec![Dropped::new("archive", std::fs::read(&path).unwrap())];
        let mut directory = Directory::open("archive", dropped, "").unwrap();
        let DirectoryReply::Bootable(session) = directory.answer(&Question::Boot) else {
            panic!("{}", path.display())
        };
        let mut world = revived(&session);
        act(&mut world, "create /booted yes");
        world.run_until(60 * SECOND_NS);
        assert_eq!(world.checks().results().violations(), [], "{}", path.display());
        assert_eq!(world.operations().acknowledged, 1, "{}", path.display());
        booted += 1;
    }
    assert_eq!(booted, 24, "the undamaged directories of the corpus");
}
