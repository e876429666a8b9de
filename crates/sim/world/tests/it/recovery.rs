//! Tests that the steps of a repeated startup, from which its stages are told, match the server's real startup.

use ::etcd::server::{BootStep, ServerEvent};
use ::zookeeper::server::BootStep as TreeStep;
use sim::scenario::SECOND_NS;
use sim::view::{Query, TileState};
use sim::{Node, World};
use sim_tools::timeline::Timeline;
use sim_tools::viewer::Viewer;

use crate::support::{disk_log, raft_log, records, world};

const LOADED: &str = "cluster etcd nodes=1 seed=3 snapshot-count=20 catch-up=5\n\
    2s load put key=user/{0..9} value=64B rate=50/s count=50\n";
const FIRST_SEGMENT: &str = "member/wal/0000000000000000-0000000000000000.wal";

/// Plays a scenario up to a second, or to the end of all that happens.
fn at(scenario: &str, seconds: u64) -> Timeline {
    let mut timeline = Timeline::new(world(scenario));
    while timeline.shown().now_ns() < seconds * SECOND_NS && timeline.step().is_some() {}
    timeline
}

fn etcd_steps(world: &World) -> Vec<BootStep> {
    let started = world.machine(Node(1)).started().expect("it has started");
    started.server.etcd().server().recovery(&started.disk)
}

fn zookeeper_steps(world: &World) -> Vec<TreeStep> {
    let started = world.machine(Node(1)).started().expect("it has started");
    started.server.zookeeper().server().recovery(&started.disk)
}

#[test]
fn a_start_loads_a_snapshot_and_then_reads_the_log_in_order() {
    let timeline = at(&format!("{LOADED}6s crash n1\n7s restart n1\n"), 9);
    let steps = etcd_steps(timeline.shown());
    let now = raft_log(timeline.shown(), Node(1), None).expect("it runs");
    let loaded = steps.iter().filter_map(BootStep::event).find_map(|event| {
        if let ServerEvent::SnapshotLoaded { index, .. } = event { Some(*index) } else { None }
    });
    assert!((20..=now.saved_snapshot).contains(&loaded.expect("a snapshot")), "{loaded:?}");
    let read = steps.iter().filter_map(BootStep::record);
    let commits: Vec<u64> = read.map(|read| read.hard_state.commit).collect();
    assert!(commits.is_sorted() && commits.last() > commits.first(), "{commits:?}");
}

#[test]
fn a_refused_start_checks_each_intact_record_and_ends_at_the_damaged_one() {
    let intact = records(at(&format!("{LOADED}6s crash n1\n"), 7).shown(), 1);
    // A bit in a record's data, and a high bit of the second record's length field.
    for flipped in [400, 22] {
        let faults =
            format!("6s crash n1\n6.5s flip n1 {FIRST_SEGMENT} {flipped}\n7s restart n1\n");
        let steps = etcd_steps(at(&format!("{LOADED}{faults}"), 8).shown());
        let mut offsets = Vec::new();
        for step in &steps {
            if let BootStep::RecordChecked { offset, .. } = step {
                offsets.push(*offset);
            } else if let BootStep::Unreadable(error) = step {
                offsets.push(error.place().expect("the damaged record").1);
            }
        }
        let starts = intact.iter().map(|row| row.piece.offset);
        let expected: Vec<u64> = starts.take_while(|offset| *offset <= flipped).collect();
        assert_eq!(offsets, expected);
        assert!(matches!(steps.last(), Some(BootStep::Refused(_))), "{steps:?}");
    }
}

#[test]
fn a_start_cuts_only_a_torn_write() {
    let cuts = |seed: u64| {
        let scenario = format!(
            "cluster etcd nodes=1 seed={seed}\n1s load put key=k value=2000B rate=2000/s count=40\n\
             1.01s crash n1 torn\n3s restart n1\n"
        );
        let steps = etcd_steps(at(&scenario, 4).shown());
        steps.iter().any(|step| matches!(step, BootStep::TornEndCut { .. }))
    };
    assert_eq!([2, 3, 7].map(cuts), [false, true, true], "seeds 3 and 7 tear a record");
}

#[test]
fn a_start_has_the_members_of_its_snapshot() {
    let voters = |crash| {
        let timeline = at(&format!("{LOADED}{crash} crash n1\n7s restart n1\n"), 8);
        etcd_steps(timeline.shown()).iter().find_map(|step| {
            if let BootStep::InitialState(members) = step {
                Some(members.voters.len())
            } else {
                None
            }
        })
    };
    assert_eq!(voters("6s"), Some(1));
    assert_eq!(voters("2s"), Some(0), "there is no snapshot yet");
}

#[test]
fn a_start_reports_the_compaction_that_it_resumes() {
    let resumed = |crash: &str| {
        let scenario = format!(
            "cluster etcd nodes=1 compaction-batch=1\n1s load put key=k value=1B rate=100/s count=20\n\
             2s compact 20\n{crash} crash n1\n4s restart n1\n"
        );
        let timeline = at(&scenario, 5);
        let steps = etcd_steps(timeline.shown());
        let last = steps.last().and_then(BootStep::event);
        let events = Viewer::new().view(timeline.shown(), &Query::default()).cluster.log;
        let line = "resumes the scheduled compaction at revision 20";
        let lines = events.iter().filter(|event| event.text == line).count();
        (matches!(last, Some(ServerEvent::CompactionResumed { revision: 20 })), lines)
    };
    assert_eq!(resumed("2.08s"), (true, 1), "between two batches");
    assert_eq!(resumed("3.5s"), (false, 0), "after the last batch");
}

#[test]
fn zookeeper_replays_each_transaction_up_to_a_damaged_one() {
    let restarted = |fault: &str| {
        let writes = "cluster zookeeper nodes=1\n1s create /a 1\n2s create /b 2\n3s crash n1\n";
        at(&format!("{writes}{fault}4s restart n1\n6s get /a\n"), 5)
    };
    let trees = |steps: &[TreeStep]| {
        let tree = |step: &TreeStep| {
            let (TreeStep::Loaded(tree) | TreeStep::Replayed(tree)) = step else { return None };
            Some((tree.zxid.0, tree.nodes, tree.sessions))
        };
        steps.iter().filter_map(tree).collect::<Vec<_>>()
    };
    let timeline = restarted("");
    let whole = zookeeper_steps(timeline.shown());
    assert_eq!(trees(&whole), [(0, 4, 0), (1, 4, 1), (2, 5, 1), (3, 6, 1)]);
    assert!(matches!(whole.last(), Some(TreeStep::Saved)), "{whole:?}");

    let rows = records(timeline.shown(), 1);
    let offset = rows.iter().find(|row| row.index == Some(3)).expect("that of /b").piece.offset;
    let damaged =
        zookeeper_steps(restarted(&format!("3.5s flip n1 wal {}\n", offset + 30)).shown());
    assert_eq!(trees(&damaged), trees(&whole)[..3]);
    assert!(matches!(damaged.last(), Some(TreeStep::Refused(_))), "{damaged:?}");
}

#[test]
fn zookeeper_shows_the_same_end_of_a_torn_log_with_and_without_a_cache() {
    let mut torn = 0;
    for seed in 1..=6 {
        let text = format!(
            "cluster zookeeper nodes=1 seed={seed} sync=40ms..80ms\n1s load put key=k value=600B rate=100/s for=1s\n\
             1.9s crash n1 torn\n3s restart n1\n5s get /k\n"
        );
        let mut timeline = Timeline::new(world(&text));
        let mut viewer = Viewer::new();
        let query = Query { node: Some(Node(1)), ..Query::default() };
        while timeline.shown().now_ns() < 4 * SECOND_NS {
            timeline.step().expect("the scenario goes on");
            if timeline.shown().event().is_multiple_of(64) {
                disk_log(&mut viewer, timeline.shown(), query);
            }
        }
        let followed = disk_log(&mut viewer, timeline.shown(), query);
        assert_eq!(followed, disk_log(&mut Viewer::new(), timeline.shown(), query), "seed {seed}");

        // The server skips an incomplete record, and exits at a wrong checksum.
        let mut slices = followed.files.iter().flat_map(|file| &file.slices);
        let is_damaged =
            slices.any(|slice| matches!(slice.state, TileState::Torn | TileState::Corrupt));
        let is_refused =
            matches!(zookeeper_steps(timeline.shown()).last(), Some(TreeStep::Refused(_)));
        assert!(!is_refused || is_damaged, "seed {seed}");
        torn += usize::from(is_damaged && !is_refused);
    }
    assert!(torn >= 2, "only {torn} power cuts have torn the log");
}
