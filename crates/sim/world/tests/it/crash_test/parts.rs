//! Tests the parts of a crash test that need no run.

use sim::Node;
use sim_tools::crash_test::{Cut, short_file_name};

#[test]
fn subsets_split_the_writes_among_the_servers() {
    let on = |first, second| Cut::Subset(vec![(Node(1), first), (Node(2), second)]);
    let all = Cut::subsets(&vec![(Node(1), 2), (Node(2), 1)]);
    let between = [on(1, 0), on(2, 0), on(3, 0), on(0, 1), on(1, 1), on(2, 1)];
    assert_eq!(all, Some([&[Cut::LOST][..], &between, &[Cut::KEPT]].concat()));
    assert_eq!(Cut::subsets(&vec![(Node(1), 0)]), Some(vec![Cut::LOST]));
    assert_eq!(Cut::subsets(&vec![(Node(1), 3), (Node(2), 2)]), None);
}

#[test]
fn file_names_lose_only_their_padding() {
    assert_eq!(short_file_name("0000000000000000-000000000000006e.wal"), "…0-…6e.wal");
    assert_eq!(short_file_name("0000000000000100.snap.db"), "…100.snap.db");
    assert_eq!(short_file_name("log.100000001"), "log.100000001");
}
