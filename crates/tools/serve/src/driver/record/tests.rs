//! Tests recordings at the scenario limits, after a kill and after a panic.

use std::fs;
use std::net::Ipv4Addr;

use sim::Action;
use sim::scenario::{ClientCall, ExternalAction, SECOND_NS};

use super::*;
use crate::{Cluster, Listen, Options};

/// A file that is deleted with its test.
struct Scratch(PathBuf);

impl Scratch {
    fn new(name: &str) -> Scratch {
        let name = format!("quorarium-record-{}-{name}.scn", std::process::id());
        Scratch(std::env::temp_dir().join(name))
    }

    fn read(&self) -> Scenario {
        Scenario::read(&fs::read_to_string(&self.0).unwrap()).unwrap()
    }

    /// Returns the lines after the cluster line, without their times.
    fn commands(&self) -> Vec<String> {
        let command = |line: &Line| line.to_string().split_once(' ').unwrap().1.trim().to_owned();
        self.read().lines.iter().map(command).collect()
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.0);
    }
}

fn start(file: &Scratch, text: &str) -> (World, Recorder) {
    let scenario = Scenario::parse(text).unwrap();
    let mut world = World::of_scenario(&scenario);
    world.run_until(2 * SECOND_NS);
    (world, Recorder::new(Some(&file.0), &scenario).unwrap())
}

fn perform(world: &mut World, action: Action) {
    let at_ns = world.perform(action).at_ns;
    world.run_until(at_ns);
}

fn enter(world: &mut World, line: &str) {
    perform(world, parse_command(line, world.spec().context()).unwrap());
}

fn fingerprint(scenario: &Scenario) -> u64 {
    let mut world = World::of_scenario(scenario);
    world.run_scenario(scenario, scenario.ends_ns(), &mut |_| ());
    world.fingerprint()
}

#[test]
fn a_recording_at_the_line_limit_replays_the_run_up_to_the_first_missing_action() {
    let file = Scratch::new("lines");
    let (mut world, mut recorder) = start(&file, "cluster etcd nodes=1");
    recorder.lines = RECORDING_LINES_MAX as usize - 2;
    enter(&mut world, "put a 1");
    enter(&mut world, "put b 2");
    world.run_until(3 * SECOND_NS);
    let before = world.fingerprint();
    enter(&mut world, "put c 3");
    assert_eq!(recorder.end(&mut world), None);
    assert_eq!(file.commands(), ["put a 1", "put b 2", "end"]);
    assert_eq!(fingerprint(&file.read()), before);
    assert_eq!(recorder.path(), None);
}

#[test]
fn the_size_limit_leaves_room_for_the_final_expectations() {
    let file = Scratch::new("bytes");
    let expectation = format!("expect value k {}", "v".repeat(500));
    let (_, recorder) = start(&file, &format!("cluster zookeeper\n{expectation}"));
    let reserved = recorder.bytes - usize::try_from(file.0.metadata().unwrap().len()).unwrap();
    assert!(reserved > expectation.len() + "2591999.999999999s end\n".len(), "{reserved}");
}

#[test]
fn beyond_the_scenario_limits_the_file_continues_and_the_world_forgets() {
    for (name, lines, bytes) in [("many", LINES_MAX - 1, 0), ("large", 0, TEXT_BYTES_MAX - 50)] {
        let file = Scratch::new(name);
        let (mut world, mut recorder) = start(&file, "cluster zookeeper\nexpect value /c 3");
        (recorder.lines, recorder.bytes) = (lines, bytes);
        enter(&mut world, "create /a 1");
        recorder.write(&mut world);
        assert!(world.remembers_all(), "{name}");
        for line in ["create /b 2222222222222222222222", "create /c 3"] {
            enter(&mut world, line);
            recorder.write(&mut world);
            assert!(world.recorded_lines().is_empty(), "{name}");
        }
        world.run_until(3 * SECOND_NS);
        assert_eq!(recorder.end(&mut world), None);
        assert_eq!(recorder.path(), Some(file.0.clone()));
        assert_eq!(file.commands()[2..], ["create /c 3", "end", "value /c 3"]);
        assert_eq!(fingerprint(&file.read()), world.fingerprint());
    }
}

#[test]
fn an_action_that_the_parser_would_reject_ends_the_recording() {
    use sim::engine::{Command, etcd};
    let put = |value: String| {
        let command = Command::Etcd(etcd::Command::Put(etcd::Put {
            key: "k".to_owned(),
            value,
            lease: 0,
            prev_kv: false,
            ignore_value: false,
            ignore_lease: false,
        }));
        ClientCall::ask(sim::scenario::Node(1), command)
    };
    for (name, value) in [("long", "v".repeat(LINE_BYTES_MAX)), ("break", "a\n9s kill n1".into())] {
        let file = Scratch::new(name);
        let (mut world, mut recorder) = start(&file, "cluster etcd nodes=1");
        enter(&mut world, "put a 1");
        perform(&mut world, Action::External(ExternalAction::real(1, put(value))));
        recorder.write(&mut world);
        assert_eq!(file.commands(), ["put a 1", "end"], "{name}");
    }
}

#[test]
fn a_run_that_outlasts_the_longest_scenario_ends_at_that_time() {
    for (name, has_action) in [("idle", false), ("busy", true)] {
        let file = Scratch::new(name);
        let (mut world, mut recorder) = start(&file, "cluster etcd nodes=1\n1s crash n1");
        world.run_until(TIME_MAX_NS);
        world.wait_until(TIME_MAX_NS + SECOND_NS);
        if has_action {
            enter(&mut world, "restart n1");
        }
        assert_eq!(recorder.end(&mut world), None);
        assert_eq!(file.commands(), ["crash n1", "end"]);
        assert_eq!(file.read().ends_ns(), TIME_MAX_NS);
    }
}

#[test]
fn an_unfinished_recording_replays_at_least_up_to_the_present() {
    let file = Scratch::new("unfinished");
    let (mut world, mut recorder) = start(&file, "cluster etcd nodes=1");
    assert_eq!(file.commands(), [""; 0]);
    for seconds in 3..30 {
        world.run_until(seconds * SECOND_NS);
        if seconds == 20 {
            enter(&mut world, "put a 1");
        }
        recorder.write(&mut world);
        assert!(file.read().ends_ns() >= world.now_ns(), "at {seconds} s");
    }
    recorder.end(&mut world).unwrap();
    assert_eq!(file.commands(), ["put a 1", "end"]);
    assert_eq!(fingerprint(&file.read()), world.fingerprint());
}

#[test]
fn an_action_that_was_running_at_a_panic_is_recorded() {
    let file = Scratch::new("running");
    let (mut world, mut recorder) = start(&file, "cluster etcd nodes=1");
    enter(&mut world, "put a 1");
    recorder.end_at_panic(&mut world);
    assert_eq!(file.commands(), ["put a 1", "end"]);
    assert_eq!(fingerprint(&file.read()), world.fingerprint());
}

#[test]
fn a_panic_of_the_simulation_ends_the_recording_and_the_run() {
    let file = Scratch::new("panic");
    let cluster = Cluster::start(&Options {
        scenario: Scenario::parse("cluster zookeeper").unwrap(),
        listen: Listen::Ports { address: Ipv4Addr::LOCALHOST.into(), port: Some(0) },
        allowed_hosts: Vec::new(),
        clients: Vec::new(),
        scene: None,
        speed: 1.0,
        record: Some(file.0.clone()),
    })
    .unwrap();
    assert!(cluster.control().execute("pause n1").unwrap().ok);
    let control = cluster.control();
    let looked = control.driver.inspect::<()>(|_| panic!("on purpose"));
    assert!(looked.is_err());
    assert!(cluster.run_until(std::future::pending::<()>()).is_none());
    assert!(crate::time_of_day::StartTime::of(&file.read()).is_some());
    assert_eq!(file.commands(), ["pause n1", "end"]);
}
