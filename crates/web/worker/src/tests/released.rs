//! Tests clusters that earlier releases have saved, whose past may replay differently now.

use super::*;

/// Each sample with its number of notices. The simpler disk operations of releases up to 0.9 do not show in every run.
const SAMPLES: [(&str, usize); 8] = [
    ("e50df9f5/saved-cluster.bin", 1),
    ("721b10d6/host-disk.bin", 1),
    ("7516808a/saved-cluster.bin", 1),
    ("e675a622/saved-cluster.bin", 1),
    ("1490fbe8/branch-disks.bin", 0),
    ("7279a67f/saved-cluster.bin", 0),
    ("4e047c65/saved-cluster.bin", 0),
    ("4d1a8ef5/saved-cluster.bin", 0),
];

/// Opens a release's file as a stored session.
fn opened(release: &str) -> Tab {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/releases");
    let file = std::fs::read(format!("{folder}/{release}")).expect("a sample");
    let (records, _) = file::unpack(&file[..], u64::MAX).expect("a released file");
    let stored = Stored::from_records(records).expect("undamaged").expect("a session");
    let run = revive(stored).expect("it goes on").run;
    let keeper = Keeper::anew(0, run.world());
    let mut tab = Tab::of(Session::new(run, keeper), MemoryStore::default());
    tab.play(200);
    tab
}

fn seek(tab: &mut Tab, event: u64) -> u64 {
    let id = tab.ask(Request::Seek(event));
    tab.answer(id).expect("the event is in the run");
    tab.session.run().shown().fingerprint()
}

#[test]
fn released_cluster_opens_whole_and_says_once_if_its_past_differs() {
    let mut found = Vec::new();
    for (release, _) in SAMPLES {
        let mut tab = opened(release);
        while tab.session.run().is_surveying() {
            tab.play(1);
        }
        assert_eq!(tab.output("get greeting"), "greeting\nagain", "{release}");
        let event = tab.session.run().world().event();
        let fingerprint = tab.session.run().world().fingerprint();
        assert_eq!(tab.output("put since then"), "OK", "{release}");
        let first = tab.session.run().playback(false).span.first_ns;
        tab.command(Command::SeekTime { at_ns: first });
        tab.play(5);
        assert_eq!(seek(&mut tab, event), fingerprint, "{release}: the run since it opened");
        found.push((release, tab.notices.len()));
    }
    assert_eq!(found, SAMPLES);
}

#[test]
fn branch_whose_past_differs_is_stored_as_its_disks() {
    let mut tab = opened("e50df9f5/saved-cluster.bin");
    assert_eq!(tab.output("put since then"), "OK");
    tab.command(Command::Pause);
    tab.play(5);
    let left = tab.session.run().world().clone();
    seek(&mut tab, 100);
    tab.console("isolate n1");
    tab.play(50);
    assert_eq!(tab.session.run().branch(), BranchId(1));

    // The second time, the branch has come back from its disks.
    for _ in 0..2 {
        tab = Tab::reopened(tab.shelf);
        tab.play(50);
        tab.ask(Request::Branch(BranchId(0), BranchAct::Rename("new".into())));
        tab.play(50);
    }
    let id = tab.ask(Request::Branch(BranchId(1), BranchAct::Open));
    tab.answer(id).expect("the branch is there");
    assert!(tab.session.run().playback(false).span.first_ns >= left.now_ns(), "it is no replay");
    tab.command(Command::Play { speed: Some(Speed { num: 1, den: 1 }) });
    tab.play(200);
    assert_eq!(tab.output("get since"), "since\nthen");
    assert_eq!(tab.output("get typed"), "typed\nby-hand");
}
