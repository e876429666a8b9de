//! Tests that a restart is reported by what it replays, and not by its simulated duration.

use sim::Node;

use crate::support::{played, transcript};

/// Thirty writes of 100 KB, and a restart.
fn restart(cluster: &str) -> String {
    format!(
        "cluster {cluster}\n2s load put key=/k value=100KB rate=20/s count=30\n\
         6s kill n1\n7s restart n1\n7s expect ready n1 within 5s\n"
    )
}

#[test]
fn a_run_and_its_expectation_give_the_replayed_records_and_their_size() {
    // etcd has also logged its member, an election, its attributes and its version; ZooKeeper the start and end of a session.
    for (cluster, amount) in
        [("etcd nodes=1", "34 entries, 3.0 MB"), ("zookeeper", "32 transactions, 3.0 MB")]
    {
        let text = transcript(&restart(cluster));
        assert!(text.contains(&format!("replays {amount}, up to")), "{text}");
        assert!(text.contains(&format!("within 5s: after replaying {amount}")), "{text}");
    }
}

#[test]
fn etcd_counts_the_data_of_the_entries_after_its_snapshot() {
    let world = played(&restart("etcd nodes=1 snapshot-count=20"));
    let view = world.machine(Node(1)).server().unwrap().etcd().server().view();
    let entries = view.entries(22..35);
    let bytes = entries.iter().map(|entry| entry.data.len() as u64).sum();
    assert_eq!((view.log().snapshot, entries.len()), (21, 13));
    assert_eq!(view.replayed(), etcd::server::Replayed { entries: 13, bytes });
}
