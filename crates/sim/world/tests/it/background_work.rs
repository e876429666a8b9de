//! Requires each kind of background work to finish, on generated clusters that are idle or under a steady load.

use sim::base::SECOND_NS;
use sim::trace::{TraceEvent, describe_record};

use crate::support::{seeds, world};

/// When the work is requested, in seconds. The cluster has its data and its load by then.
const START: u64 = 6;

/// Some work: more settings, the lines that cause it, and how it ends.
struct Work {
    settings: &'static str,
    lines: &'static str,
    end: End,
}

enum End {
    /// Each command is acknowledged, within the client's timeout.
    Answer,
    /// A server reports something that starts like this, within this many seconds.
    Event(&'static str, u64),
    /// The scenario's expectations hold.
    Expected,
}

const fn work(settings: &'static str, lines: &'static str, end: End) -> Work {
    Work { settings, lines, end }
}

const ETCD: &[Work] = &[
    work("", "6s defrag", End::Answer),
    work("", "6s snapshot save", End::Answer),
    work("", "6s snapshot take n1", End::Answer),
    work("", "6s compact 40 --physical", End::Answer),
    work("", "6s endpoint hashkv", End::Answer),
    work("", "6s get old/1", End::Answer),
    work("", "6s get old/1 --consistency=s", End::Answer),
    work("", "6s txn then 'get old/1'", End::Answer),
    work("", "6s defrag\n6s snapshot save\n6s snapshot take n1\n6s get old/1", End::Answer),
    work(
        "compaction-batch=1",
        "6s compact 60\n6.5s get old/1\n6.5s snapshot take n1\n6.5s defrag",
        End::Answer,
    ),
    work("", "4s load mix clients=8 lease=1 put=0 get=0 think=1ms..2ms\n6s get old/1", End::Answer),
    work("compaction-batch=10", "6s compact 40", End::Event("finished the compaction", 5)),
    work("auto-compaction=5s", "6s put a 1", End::Event("finished the compaction", 8)),
    work("snapshot-count=20", "6s load put count=25", End::Event("saved its snapshot", 5)),
    work("", "6s stop n1\n6s expect failed n1 within 10s", End::Expected),
    work(
        "",
        // On a slow disk the put can take over a second, so the lease must outlast it.
        "5s lease grant 4 --id a\n7s put held 1 --lease a\n8.5s expect value held 1\n\
         8.5s expect absent held within 5s",
        End::Expected,
    ),
    work(
        "nodes=3 snapshot-count=20 catch-up=5",
        "3s isolate n3\n6s put late 1\n6s load put count=50\n10s heal\n10s expect holds n3 late 1 within 8s",
        End::Expected,
    ),
];

const ZOOKEEPER: &[Work] = &[
    work("", "6s snapshot n1", End::Event("wrote snapshot", 2)),
    work("snapCount=20", "6s load put count=21", End::Event("wrote snapshot", 3)),
    work(
        "",
        "6s as w create -e /held 1\n8s expect value /held 1\n8s as w vanish\n8s expect absent /held within 15s",
        End::Expected,
    ),
    work(
        "containerCheckInterval=1s",
        "6s create -t 2000 /brief 1\n6s expect value /brief 1 within 2s\n8s expect absent /brief within 4s",
        End::Expected,
    ),
];

/// Returns a scenario around the work. Each seed has another mix of size, disk and load.
fn scenario(engine: &str, work: &Work, seed: u64) -> String {
    let pick = |every: u64, choices: &[&'static str]| {
        choices[usize::try_from(seed / every).unwrap() % choices.len()]
    };
    let load = pick(1, &["", "4s load put key=busy/{0..9} rate=100/s"]);
    let slow = pick(2, &["10ms", "70ms", "0s", "150ms"]);
    let nodes = if work.settings.contains("nodes") { "" } else { pick(8, &["nodes=1", "nodes=3"]) };
    let io = pick(3, &["", "throughput=50MB/s"]);
    let (release, value) =
        if engine == "etcd" { ("version=3.4..3.7", "1KB") } else { ("", "60KB") };
    let mut lines = vec![
        format!("2.5s load put key=old/{{0..59}} keys=in-order value={value} count=60"),
        format!("4s disk slow all {slow}"),
    ];
    lines.extend([load, work.lines].iter().flat_map(|it| it.lines()).map(str::to_owned));
    let seconds = |line: &String| line.split('s').next().unwrap().parse::<f64>().unwrap();
    lines.sort_by(|one, other| seconds(one).total_cmp(&seconds(other)));
    let Work { settings, .. } = work;
    format!("cluster {engine} {nodes} seed={seed} {release} {io} {settings}\n{}", lines.join("\n"))
}

fn finishes(text: &str, work: &Work) -> bool {
    let mut world = world(text);
    let seconds = if let End::Event(_, seconds) = work.end { seconds } else { 18 };
    while world.now_ns() < (START + seconds) * SECOND_NS {
        world.step();
        let is_reported = |start: &str| {
            world.trace().of_event(world.event()).into_iter().any(|record| {
                matches!(record.what, TraceEvent::Reported(..))
                    && describe_record(&record.what)
                        .is_some_and(|(_, text)| text.starts_with(start))
            })
        };
        let is_done = match work.end {
            End::Answer => {
                let answers = world.clients().console_ended();
                answers.filter(|it| sim::console::answer_of(it).ok).count()
                    == work.lines.lines().filter(|line| !line.contains("load")).count()
            }
            End::Event(start, _) => world.now_ns() > START * SECOND_NS && is_reported(start),
            End::Expected => {
                let held = world.judgements().iter().filter(|it| it.ok == Some(true));
                held.count() == work.lines.matches("expect").count()
            }
        };
        if is_done {
            return world.checks().results().violations().is_empty();
        }
    }
    false
}

fn all_finish(engine: &str, kinds: &[Work]) {
    let seeds = seeds(0..reference::by_tier(4, 48));
    let runs = kinds.iter().flat_map(|work| seeds.clone().map(move |seed| (work, seed)));
    let runs = runs.map(|(work, seed)| (scenario(engine, work, seed), work));
    let stalled: Vec<String> =
        runs.filter(|(text, work)| !finishes(text, work)).map(|it| it.0).collect();
    assert!(stalled.is_empty(), "these do not finish:\n\n{}", stalled.join("\n\n"));
}

#[test]
fn background_work_of_etcd_finishes_under_load_and_when_idle() {
    all_finish("etcd", ETCD);
}

#[test]
fn background_work_of_zookeeper_finishes_under_load_and_when_idle() {
    all_finish("zookeeper", ZOOKEEPER);
}
