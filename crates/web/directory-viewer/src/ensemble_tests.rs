//! Tests that the data directories of a ZooKeeper ensemble boot as a simulated ensemble.

use std::fs;

use files::DataFile;
use phrase::Phrase;
use sim::engine::zookeeper::DATA_DIR;
use sim::scenario::{Node, SECOND_NS, Scenario};
use sim::world::World;
use zookeeper_datadir::DataDir;

use super::boot::boot;
use super::boot_tests::{act, lived, revived};
use super::dropped::{self, Dropped};
use super::ensemble::SERVERS_MAX;
use web_protocol::directory::{Bootable, DirectoryReply};

fn archive(name: &str) -> Option<Vec<DataFile>> {
    let bytes = fs::read(reference::data(&format!("corpus/zookeeper-ensemble/{name}"))?).unwrap();
    Some(dropped::files(name, vec![Dropped::new(name, bytes)]).unwrap())
}

fn only(files: &[DataFile], folders: &[&str]) -> Vec<DataFile> {
    let is_in = |file: &&DataFile| folders.iter().any(|folder| file.path.starts_with(folder));
    files.iter().filter(is_in).cloned().collect()
}

fn booted(files: &[DataFile]) -> Result<Bootable, Phrase> {
    let told = boot(files);
    if let DirectoryReply::Refused(why) = told {
        return Err(why);
    }
    let DirectoryReply::Bootable(session) = told else { panic!("{told:?}") };
    Ok(*session)
}

/// The servers must elect a leader and accept a write. Each must then have that write and every persistent node of the
/// most advanced directory.
fn agreed(name: &str, files: &[DataFile]) -> (World, Phrase) {
    let session = booted(files).unwrap_or_else(|why| panic!("{name}: {why}"));
    let mut world = revived(&session);
    act(&mut world, "create /booted yes");
    world.run_until(8 * SECOND_NS);
    act(&mut world, "expect same-tree");
    world.run_until(9 * SECOND_NS);
    assert_eq!(world.judgements()[0].ok, Some(true), "{name}: {:?}", world.judgements());
    assert_eq!(world.checks().results().violations(), [], "{name}");
    assert_eq!(world.up().count(), world.machines().len(), "{name}");
    let own = |id| DataDir::from_files(only(files, &[&format!("s{id}/")])).ok();
    let vote = |one: &DataDir| (one.inspect().current_epoch, one.inspect().restored_zxid);
    let best = (1..=5).filter_map(own).max_by_key(vote).unwrap().state().unwrap().database.tree;
    let kept = best.nodes().filter(|(path, node)| {
        node.stat.ephemeral_owner == 0 && !path.is_empty() && !path.starts_with("/zookeeper")
    });
    for path in kept.map(|(path, _)| path).chain(["/booted"]) {
        let has =
            |node: Node| world.machine(node).server().unwrap().value(path.as_bytes()).is_some();
        assert!(world.up().all(has), "{name}: {path}");
    }
    (world, session.said.said)
}

#[reference::test]
fn every_recorded_ensemble_boots_elects_and_agrees() {
    let Some(corpus) = reference::data("corpus/zookeeper-ensemble") else { return };
    let mut count = 0;
    for folder in fs::read_dir(corpus).unwrap().map(|entry| entry.unwrap().path()) {
        for moment in ["before", "between", "after"] {
            let name = format!("{}/data-{moment}.tar.gz", folder.file_name().unwrap().display());
            // Before a cold start there are no data.
            if folder.with_file_name(&name).exists() && name != "cold-start/data-before.tar.gz" {
                agreed(&name, &archive(&name).unwrap());
                count += 1;
            }
        }
    }
    assert!(count >= 27, "{count}");
}

#[reference::test]
fn the_tree_says_who_observes_and_who_was_removed() {
    let Some(files) = archive("observer-joins/data-before.tar.gz") else { return };
    let (world, said) = agreed("observer", &files);
    assert!(said.contains("n4 is server 4, an observer, whose data is not here"), "{said}");
    assert_eq!(world.machine(Node(4)).server().unwrap().members()[3], (Node(4), false));
    // Server 1 has seen neither reconfiguration, and gets both from the leader.
    let behind = only(&archive("reconfig-add-remove/data-before.tar.gz").unwrap(), &["s1/"]);
    let others =
        only(&archive("reconfig-add-remove/data-after.tar.gz").unwrap(), &["s2/", "s3/", "s4/"]);
    let (_, said) = agreed("reconfig", &[behind, others].concat());
    assert!(said.contains("n2 is server 3. n3 is server 4. Server 2 is not in"), "{said}");
}

#[reference::test]
fn a_log_directory_of_its_own_goes_with_its_server() {
    let Some(files) = archive("away-10-writes/data-before.tar.gz") else { return };
    let moved = |to: fn(&str) -> String| -> Vec<DataFile> {
        let is_log = |file: &DataFile| file.path.contains("/log.");
        files
            .iter()
            .map(|file| if is_log(file) { file.at(to(&file.path)) } else { file.clone() })
            .collect()
    };
    let (world, _) = agreed("dataLogDir", &moved(|path| path.replace("/data/", "/log/")));
    assert!(world.machine(Node(1)).server().unwrap().value(b"/n9").is_some());
    let why = booted(&moved(|path| format!("logs-{path}"))).unwrap_err();
    assert!(why.starts_with("logs-s") && why.contains("unknown whose log"), "{why}");
}

#[reference::test]
fn directories_that_are_no_ensemble_are_refused_with_the_reason() {
    let Some(files) = archive("split-leader-in-minority/data-after.tar.gz") else { return };
    let refused = |files: &[DataFile], words: &str| {
        let why = booted(files).unwrap_err();
        assert!(why.contains(words), "{why}");
    };
    refused(&only(&files, &["s1/", "s2/"]), "2 of 5 voting members");
    let copy = only(&files, &["s2/"]).iter().map(|it| it.at(format!("t{}", it.path))).collect();
    refused(&[files.clone(), copy].concat(), "s2/ and ts2/ are both of server 2");
    let nameless: Vec<_> = files.into_iter().filter(|file| file.path != "s3/data/myid").collect();
    refused(&nameless, "s3/: no file myid");
}

#[test]
fn the_limit_is_that_of_the_simulator() {
    let is_read = |nodes| Scenario::parse(&format!("cluster zookeeper nodes={nodes}")).is_ok();
    assert!(is_read(SERVERS_MAX) && !is_read(SERVERS_MAX + 1));
}

#[test]
fn a_simulated_ensemble_boots_again_with_its_observer() {
    let before = lived("cluster zookeeper nodes=3 observers=1\n2s create /a 1\n");
    let files = |node: Node| {
        let found = DataDir::from_disk(&before.machine(node).disk, DATA_DIR).unwrap();
        let named = |file: &DataFile| file.at(format!("s{}/{}", node.0, file.path));
        found.files().iter().map(named).collect::<Vec<_>>()
    };
    let (_, said) = agreed("simulated", &before.up().flat_map(files).collect::<Vec<_>>());
    assert!(said.contains("n2 is server 2. n3 is server 3, an observer. "), "{said}");
}
