//! Tests that a manual bit flip affects a simulated server as `verify` predicts for a real one.

use etcd_datadir::{DataDir, Release, Verdict};
use sim::engine::ENGINES;
use sim::engine::etcd::DATA_DIR;
use sim::machine::Power;
use sim::rng::{Consumer, Stream};
use sim::scenario::{Context, Node, parse_command};
use sim::{Scenario, World};

const N1: Node = Node(1);
const BACKEND: &str = "member/snap/db";

/// A server of a release, without power, with a backend of some pages.
fn written(release: &str) -> World {
    let text = format!(
        "\
cluster etcd nodes=1 seed=1 version={release}
1s      load put key=k/{{0..99}} value=100B rate=100/s
6s      load stop
8s      crash n1
9s      end
"
    );
    let scenario = Scenario::parse(&text).unwrap();
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    world
}

fn perform(world: &mut World, line: &str) {
    world.perform(parse_command(line, Context { engine: ENGINES[0], nodes: 1 }).unwrap());
}

/// Whether a real server of that release starts after this flip, and ours.
fn starts(written: &World, release: Release, offset: u64, bit: u64) -> (bool, bool) {
    let mut world = written.clone();
    perform(&mut world, &format!("flip n1 {BACKEND} {offset} {bit}"));
    world.run_until(world.now_ns() + 1_000_000);
    let directory = DataDir::from_disk(&world.machine(N1).disk, DATA_DIR).unwrap();
    let real = directory.verify(Some(release)).verdict != Verdict::Refuses;
    perform(&mut world, "restart n1");
    world.run_until(world.now_ns() + 3_000_000_000);
    let ours = match world.machine(N1).power() {
        Power::On(_) => true,
        Power::Failed(_) => false,
        Power::Off => panic!("it was started"),
    };
    (real, ours)
}

/// How many of these flips stop ours alone.
fn stops_ours_alone(flips: u32, release: &str) -> u32 {
    let written = written(release);
    let release: Release = release.parse().unwrap();
    let disk = &written.machine(N1).disk;
    let file = disk.open(&format!("{DATA_DIR}/{BACKEND}")).unwrap();
    let pages = disk.data_end(file) / 4096;
    let mut stream = Stream::new(1, Consumer::LinkFaults);
    let (mut both, mut neither, mut ours_alone) = (0, 0, 0);
    for number in 0..flips {
        // Every second one where headers and elements are.
        let within = if number % 2 == 0 { 64 } else { 4096 };
        let (offset, bit) = (stream.below(pages) * 4096 + stream.below(within), stream.below(8));
        match starts(&written, release, offset, bit) {
            (true, true) => both += 1,
            (false, false) => neither += 1,
            (true, false) => ours_alone += 1,
            (false, true) => panic!("bit {bit} at {offset}: a real server does not start"),
        }
    }
    assert!(both > flips / 4 && neither > flips / 4, "{both} start, {neither} do not");
    ours_alone
}

/// Where ours alone gives up, bbolt follows an element out of its page and serves what it meets there,
/// or etcd takes a key for a revision that no reader will find.
#[test]
fn a_bit_of_the_backend_stops_our_server_wherever_it_stops_a_real_one_and_hardly_elsewhere() {
    let (flips, most) = reference::by_tier((80, 2), (400, 10));
    let ours_alone = stops_ours_alone(flips, "3.4.34");
    assert!(ours_alone <= most, "{ours_alone} of {flips} stop ours alone");
}

/// Until 3.4.25 bbolt also opened files whose keys are out of order.
#[test]
#[ignore = "long tier: slow"]
fn the_same_holds_of_an_older_release_but_for_keys_out_of_order() {
    let ours_alone = stops_ours_alone(200, "3.4.23");
    assert!(ours_alone <= 10, "{ours_alone} of 200 stop ours alone");
}
