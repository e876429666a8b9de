//! Generates the sample directories in `www/samples.tgz`, and tests that each matches its button's label.

use files::report::{NoteKind, Verdict};
use sim::scenario::{Node, SECOND_NS};
use sim::view::Query;
use sim_tools::viewer::{Viewer, contents};

use super::boot_tests::{act, lived, revived};
use super::directory::Directory;
use super::dropped::Dropped;
use super::rewrite_tests::{lines, reopened, repaired, verdict};
use super::tests::{Written, archive};
use web_protocol::directory::{self, DirectoryReply, Question};

const SAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/samples.tgz");
const KUBERNETES: &str = "kubernetes-snapshot/snapshot.db";

/// Each scenario ends with an unsynced write that is long enough to reach into a second sector.
const SCENARIOS: [(&str, &str); 2] = [
    (
        "etcd",
        "cluster etcd nodes=1 seed=7 segment=64KB
2s put greeting hello
2.1s put config/colour green
2.2s put config/replicas 3
2.3s put config/colour blue
2.4s del config/replicas
3s load put key=user/{0..4} value=16B rate=20/s count=12
7s disk slow n1 5s
7.5s load put key=report value=600B rate=10/s count=1
",
    ),
    (
        "zookeeper",
        "cluster zookeeper nodes=1 seed=7
2s create /greeting hello
2.1s create /config settings
2.2s create /config/colour green
2.3s set /config/colour blue
2.4s as worker create -e /worker ready
3s load put key=user/{0..4} value=16B rate=20/s count=12
7s disk slow n1 5s
7.5s create /report LONG
",
    ),
];

/// `cargo test -p quorarium-web-directory-viewer --lib samples -- --ignored` writes them again.
#[test]
#[ignore = "writes a file into the repository"]
fn the_samples_are_written() {
    let mut files = Vec::new();
    for (engine, scenario) in SCENARIOS {
        let world = lived(&scenario.replace("LONG", &"report".repeat(100)));
        let (record, opened) = (Some((u64::MAX, 0)), Some(sim::view::Opened::Log));
        let query =
            Query { node: Some(Node(1)), has_storage: true, record, opened, ..Query::default() };
        let wal = Viewer::new().view(&world, &query).storage.expect("it was asked for").wal;
        let last = wal.opened.expect("the last one").row.piece.offset;
        let last = usize::try_from(last).expect("it is small");
        for state in ["healthy", "flipped", "torn"] {
            for (path, length, mut bytes) in contents(&world, Node(1)).expect("it can be read") {
                if path.ends_with(&wal.files[0].name) {
                    damage(state, &mut bytes, last);
                }
                bytes.resize(usize::try_from(length).expect("it is small"), 0);
                files.push(Written { path: format!("{engine}-{state}/{path}"), bytes });
            }
        }
    }
    files.push(Written { path: KUBERNETES.to_owned(), bytes: kubernetes_snapshot() });
    std::fs::write(SAMPLES, archive(&files)).expect("the repository can be written");
}

/// Returns the file that `KUBERNETES_SAMPLE` names, or else the current sample. `tests/kubernetes/make-sample.sh` makes
/// such a file with a real API server.
fn kubernetes_snapshot() -> Vec<u8> {
    if let Some(path) = std::env::var_os("KUBERNETES_SAMPLE") {
        return std::fs::read(path).expect("KUBERNETES_SAMPLE names a file");
    }
    let directory = sample("kubernetes", "snapshot");
    let file = &directory.files()[0];
    file.range(0, file.len()).expect("in memory").to_vec()
}

/// Applies a sample's damage. For a torn tail, at most one sector of the last record (at `last`) reaches the disk.
fn damage(state: &str, log: &mut Vec<u8>, last: usize) {
    log.truncate(if state == "torn" { (last + 16).next_multiple_of(512) } else { last });
    if state == "flipped" {
        let at = log.windows(5).position(|bytes| bytes == b"hello").expect("it was written");
        log[at] ^= 2;
    }
}

pub(super) fn sample(engine: &str, state: &str) -> Directory {
    let file = Dropped::new(directory::SAMPLES, std::fs::read(SAMPLES).expect("it is there"));
    Directory::open("samples", vec![file], &format!("{engine}-{state}/")).expect("it opens")
}

#[test]
fn each_sample_has_the_damage_of_its_name_and_a_flipped_bit_is_put_back() {
    for (engine, _) in SCENARIOS {
        assert!(verdict(&sample(engine, "healthy")).is_fine(), "{engine}");
        let torn = verdict(&sample(engine, "torn"));
        assert!(torn.verdict != Verdict::Refuses && torn.damage_total == 1, "{torn:?}");
        let flipped = sample(engine, "flipped");
        assert_eq!(verdict(&flipped).verdict, Verdict::Refuses, "{engine}");
        let made = repaired(&flipped).expect("one bit");
        assert_eq!(lines(&made.notes, NoteKind::NotKept), [""; 0]);
        assert!(verdict(&reopened(&made)).is_fine(), "{engine}");
    }
}

#[test]
fn only_the_kubernetes_sample_starts_the_decoder() {
    let starts_decoder = |directory: &Directory| {
        let Directory::Etcd(opened) = directory else { panic!("it is an etcd directory") };
        super::kubernetes::is_likely(&opened.directory)
    };
    let snapshot = sample("kubernetes", "snapshot");
    assert!(starts_decoder(&snapshot) && verdict(&snapshot).is_fine());
    assert!(!starts_decoder(&sample("etcd", "healthy")));
}

#[test]
fn a_directory_of_zookeeper_boots_with_its_tree_and_its_sessions_expire() {
    let DirectoryReply::Bootable(session) = sample("zookeeper", "torn").answer(&Question::Boot)
    else {
        panic!("it does not boot")
    };
    let mut world = revived(&session);
    let values = |world: &sim::World| {
        let server = world.machine(Node(1)).server().expect("it runs");
        ["/greeting", "/worker"].map(|path| server.value(path.as_bytes()))
    };
    assert_eq!(values(&world), [Some(b"hello".to_vec()), Some(b"ready".to_vec())]);
    act(&mut world, "set /greeting again");
    world.run_until(60 * SECOND_NS);
    assert_eq!(values(&world), [Some(b"again".to_vec()), None]);
    assert_eq!(world.checks().results().violations(), []);
}
