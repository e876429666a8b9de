//! Checks that scenarios have the same fingerprints on every platform. This file runs natively and, as a module of
//! `crates/dev/wasm-tests`, in wasm. Both compare with `fingerprints.txt`. The native run covers every file in
//! `www/scenarios`, each challenge with its solution, and the released texts of rewritten stories in `tests/released`.
//! The wasm run has no file system and covers a few of them.
//!
//! `runs/NAME.txt` has each run's transcript as `quorarium run` prints it. If server behavior changes, the diff shows
//! the effect on elections, lost data and client responses.
//!
//! `QUORARIUM_FREEZE=1 cargo test -p quorarium-sim --test determinism` rewrites the transcripts, and appends the
//! fingerprints of new scenarios. It never changes an existing fingerprint. If a change to the event stream is
//! intended, delete the fingerprint's line first.

use std::sync::LazyLock;

use sim::bugs::BugId;
use sim::scenario::{Expected, Statement};
use sim::{Action, Scenario, World};
use sim_tools::challenge::Attempt;
use sim_tools::seed_search;
use sim_tools::transcript::Transcript;

#[cfg(target_arch = "wasm32")]
use wasm_bindgen_test::wasm_bindgen_test;

const FINGERPRINTS: &str = include_str!("fingerprints.txt");

/// A test-only scenario that exercises as many features as possible.
const EVERYTHING: &str = "\
cluster etcd nodes=5 seed=18446744073709551615 tick=50ms latency=500us..7ms sync=1ms..20ms segment=8KB
0s load put key=a/{0..20} value=100B rate=40/s
1s load put key=b/{0..3} value=0B rate=15/s count=60
2s loss 3%
2s delay 15ms n4
3s put a b
3s del a
3.1s get --prefix a/
3.2s on n3 get a --consistency=s
3.5s compact 20
4s isolate leader
5s crash n2 torn at disk-operation 7
6s heal
7s restart all
8s crash all torn
8.5s restart all
10s reload
10.000000001s member list
11s endpoint status
12s flip n5 member/wal/0000000000000000-0000000000000000.wal 0x333 5
12s crash n5
13s restart n5
14s partition n1 n2 n3 | n4 n5
15s end
expect leader within 5s
";

/// What `quorarium serve` recorded of real clients, each with a crash in the middle.
const RECORDINGS: [(&str, &str); 2] = [
    ("zkcli", include_str!("recordings/zkcli.scn")),
    ("etcdctl-auth", include_str!("recordings/etcdctl-auth.scn")),
];

/// Names and texts.
type Texts = Vec<(String, String)>;

/// The files with an extension in a folder of this crate. A name starts with `prefix`.
#[cfg(not(target_arch = "wasm32"))]
fn files(folder: &str, extension: &str, prefix: &str) -> Texts {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let entries = std::fs::read_dir(folder).expect("the folder is there");
    let paths = entries.map(|entry| entry.expect("it can be listed").path());
    let file = |path: std::path::PathBuf| {
        let name = path.file_stem().expect("it has a name").to_string_lossy();
        (format!("{prefix}{name}"), std::fs::read_to_string(&path).expect("it can be read"))
    };
    paths.filter(|path| path.extension().is_some_and(|it| it == extension)).map(file).collect()
}

/// Every scenario that the page offers or has offered, except challenges.
#[cfg(not(target_arch = "wasm32"))]
fn offered() -> Texts {
    [files("../../../www/scenarios", "scn", ""), files("tests/released", "scn", "released/")]
        .concat()
}

#[cfg(not(target_arch = "wasm32"))]
fn challenges() -> Texts {
    files("../../../www/scenarios/challenge", "scn", "challenge/")
}

#[cfg(target_arch = "wasm32")]
fn challenges() -> Texts {
    let text = include_str!("../../../../www/scenarios/challenge/ok-means-ok.scn");
    vec![("challenge/ok-means-ok".to_owned(), text.to_owned())]
}

/// One of each kind: calm, busy, torn, with a bug, of the other engine as an ensemble and alone.
#[cfg(target_arch = "wasm32")]
fn offered() -> Texts {
    [
        ("split", include_str!("../../../../www/scenarios/split.scn")),
        ("chaos", include_str!("../../../../www/scenarios/chaos.scn")),
        ("power-cut", include_str!("../../../../www/scenarios/power-cut.scn")),
        ("figure-8", include_str!("../../../../www/scenarios/figure-8.scn")),
        ("ensemble-away", include_str!("../../../../www/scenarios/ensemble-away.scn")),
        ("zookeeper-torn-tail", include_str!("../../../../www/scenarios/zookeeper-torn-tail.scn")),
    ]
    .map(|(name, text)| (name.to_owned(), text.to_owned()))
    .into()
}

/// Runs a scenario; gives the world at its end, and the run as text.
fn run(scenario: &Scenario) -> (World, String) {
    let (mut world, mut transcript) = (World::of_scenario(scenario), Transcript::default());
    world.run_scenario(scenario, scenario.ends_ns(), &mut |world| transcript.take(world));
    let text = transcript.lines(scenario, &world, scenario.ends_ns()).join("\n") + "\n";
    (world, text)
}

/// Parses a scenario. A challenge becomes the run of its solution.
fn parsed(text: &str) -> Scenario {
    let scenario = Scenario::parse(text).unwrap_or_else(|error| panic!("{error}"));
    let Some(challenge) = &scenario.challenge else { return scenario };
    Attempt::new(&scenario, &challenge.solution, false).expect("it can be played").run
}

/// What a run shows.
struct Shown {
    name: String,
    /// Its line of the table: name, events, fingerprint.
    line: String,
    /// The run as text.
    #[cfg_attr(target_arch = "wasm32", expect(dead_code, reason = "it is compared with files"))]
    text: String,
    /// Failed expectations, and violations that the scenario does not expect.
    surprises: Vec<String>,
}

fn shown(name: &str, scenario: &Scenario) -> Shown {
    let (world, text) = run(scenario);
    let unmet = world.judgements().iter().filter(|judgement| judgement.ok != Some(true));
    let broken = world.checks().results().violations().iter();
    let unannounced = broken.filter(|violation| !world.announces(violation.invariant));
    Shown {
        name: name.to_owned(),
        line: format!("{name} {} {:016x}", world.event(), world.fingerprint()),
        text,
        surprises: unmet
            .map(|judgement| format!("{judgement:?}"))
            .chain(unannounced.map(|violation| format!("{violation:?}")))
            .collect(),
    }
}

/// A run of each scenario, by name.
static RUNS: LazyLock<Vec<Shown>> = LazyLock::new(|| {
    let mut texts = [offered(), challenges()].concat();
    texts.push(("everything".to_owned(), EVERYTHING.to_owned()));
    texts.extend(RECORDINGS.map(|(name, text)| (name.to_owned(), text.to_owned())));
    let mut runs = each(texts, |name, text| shown(name, &parsed(text)));
    runs.sort_by(|one, other| one.name.cmp(&other.name));
    runs
});

#[cfg(target_arch = "wasm32")]
fn each<T>(texts: Texts, test: impl Fn(&str, &str) -> T) -> Vec<T> {
    texts.into_iter().map(|(name, text)| test(&name, &text)).collect()
}

/// A few at a time, the long ones first.
#[cfg(not(target_arch = "wasm32"))]
fn each<T: Send>(mut texts: Texts, test: impl Fn(&str, &str) -> T + Sync) -> Vec<T> {
    use std::sync::Mutex;

    texts.sort_by_key(|(_, text)| text.contains(" chaos for="));
    let (open, done) = (Mutex::new(texts), Mutex::new(Vec::new()));
    let next = || open.lock().expect("no test failed").pop();
    std::thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| {
                while let Some((name, text)) = next() {
                    let result = test(&name, &text);
                    done.lock().expect("no test failed").push(result);
                }
            });
        }
    });
    done.into_inner().expect("no test failed")
}

#[cfg_attr(not(target_arch = "wasm32"), test)]
#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test)]
fn every_scenario_has_its_frozen_fingerprint() {
    let is_known = |run: &&Shown| FINGERPRINTS.lines().any(|line| name_of(line) == run.name);
    let (known, new): (Vec<&Shown>, Vec<&Shown>) = RUNS.iter().partition(is_known);
    let new = lines(new);
    if std::env::var_os("QUORARIUM_FREEZE").is_some() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fingerprints.txt");
        std::fs::write(path, FINGERPRINTS.to_owned() + &new).expect("the table can be written");
    } else {
        assert!(new.is_empty(), "not in fingerprints.txt, QUORARIUM_FREEZE=1 appends it:\n{new}");
    }
    let is_frozen = |run: &&Shown| FINGERPRINTS.lines().any(|line| line == run.line);
    let changed = lines(known.into_iter().filter(|run| !is_frozen(run)));
    assert!(changed.is_empty(), "not as in fingerprints.txt:\n{changed}");
}

fn name_of(line: &str) -> &str {
    line.split(' ').next().unwrap_or(line)
}

fn lines<'a>(runs: impl IntoIterator<Item = &'a Shown>) -> String {
    runs.into_iter().flat_map(|run| [run.line.as_str(), "\n"]).collect()
}

#[cfg(not(target_arch = "wasm32"))]
#[test]
fn every_run_is_as_its_text_has_it() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/runs");
    let freezes = std::env::var_os("QUORARIUM_FREEZE").is_some();
    let mut changed = String::new();
    for run in RUNS.iter() {
        let path = folder.join(format!("{}.txt", run.name));
        if freezes {
            std::fs::write(&path, &run.text).expect("the text can be written");
        }
        let kept = std::fs::read_to_string(&path).unwrap_or_default();
        changed
            .extend(first_difference(&kept, &run.text).map(|lines| format!("{}{lines}", run.name)));
    }
    assert!(changed.is_empty(), "QUORARIUM_FREEZE=1 writes these texts again:\n{changed}");
}

/// The first line that differs, as it was and as it is.
#[cfg(not(target_arch = "wasm32"))]
fn first_difference(was: &str, is: &str) -> Option<String> {
    let line = |text: &str, place| text.lines().nth(place).unwrap_or("(ends)").to_owned();
    let lines = was.lines().count().max(is.lines().count());
    let place = (0..lines).find(|place| line(was, *place) != line(is, *place))?;
    Some(format!(", line {}:\n- {}\n+ {}\n", place + 1, line(was, place), line(is, place)))
}

#[cfg(not(target_arch = "wasm32"))]
#[test]
fn every_frozen_fingerprint_and_text_is_of_a_scenario() {
    let is_run = |name: &str| RUNS.iter().any(|run| run.name == name);
    for line in FINGERPRINTS.lines() {
        assert!(is_run(name_of(line)), "{line}");
    }
    for prefix in ["", "released/", "challenge/"] {
        for (name, _) in files(&format!("tests/runs/{prefix}"), "txt", prefix) {
            assert!(is_run(&name), "{name}");
        }
    }
}

#[cfg_attr(not(target_arch = "wasm32"), test)]
#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test)]
fn every_scenario_is_canonical() {
    for (name, text) in offered().into_iter().filter(|(_, text)| !text.contains("\nplay ")) {
        let printed = parsed(&text).to_string();
        // Released texts have this setting, which is no longer printed.
        let text = text.replace(" upstream-io=true", "");
        assert_eq!(
            printed.lines().zip(text.lines()).find(|(one, other)| one != other),
            None,
            "{name}"
        );
        assert_eq!(printed, text, "{name}");
    }
}

#[cfg_attr(not(target_arch = "wasm32"), test)]
#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test)]
fn every_scenario_meets_its_expectations_and_breaks_no_promise_that_it_does_not_announce() {
    // These are solved through an injected bug or a replaced disk, and a challenge has no `expect` lines.
    let breaking = ["figure-8", "ok-means-ok", "old-news", "one-new-disk", "two-leaders"];
    let breaks =
        |name: &str| name.strip_prefix("challenge/").is_some_and(|it| breaking.contains(&it));
    for run in RUNS.iter().filter(|run| !breaks(&run.name)) {
        assert_eq!(run.surprises, <[&str; 0]>::default(), "{}", run.name);
    }
}

/// Broken beside fixed: what is left without the lines about the bug goes well.
#[cfg_attr(not(target_arch = "wasm32"), test)]
#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test)]
fn a_scenario_of_a_bug_announces_its_promise_and_breaks_none_without_the_bug() {
    for (name, text) in offered() {
        let mut scenario = parsed(&text);
        let bugs: Vec<BugId> =
            scenario.lines.iter().filter_map(|line| bug(&line.statement)).collect();
        for info in bugs.iter().filter_map(|bug| bug.info()) {
            let announced = format!("expect violation {}", info.invariant.id());
            assert!(text.trim_end().ends_with(&announced), "{name} does not end with {announced}");
        }
        if bugs.is_empty() {
            continue;
        }
        let is_about = |statement: &Statement| {
            let is_violation = matches!(statement, Statement::AtEnd(expectation)
                if matches!(expectation.what, Expected::Violation(_)));
            bug(statement).is_some() || is_violation
        };
        scenario.lines.retain(|line| !is_about(&line.statement));
        assert_eq!(shown(&name, &scenario).surprises, <[&str; 0]>::default(), "{name}");
    }
}

fn bug(statement: &Statement) -> Option<BugId> {
    match statement {
        Statement::At(_, Action::Bug(bug)) => Some(*bug),
        Statement::At(..)
        | Statement::Say(..)
        | Statement::Comment(_)
        | Statement::AtEnd(_)
        | Statement::End(_) => None,
    }
}

#[cfg_attr(not(target_arch = "wasm32"), test)]
#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test)]
fn a_scenario_run_twice_is_the_same_run() {
    let again = shown("everything", &parsed(EVERYTHING)).line;
    assert!(RUNS.iter().any(|run| run.line == again), "{again}");
}

#[cfg_attr(not(target_arch = "wasm32"), test)]
#[cfg_attr(target_arch = "wasm32", wasm_bindgen_test)]
fn a_hunt_runs_what_a_visitor_sees() {
    let scenario = parsed(EVERYTHING);
    let mut world = World::of_scenario(&scenario);
    world.run_until(scenario.ends_ns());
    let hunted = seed_search::run(&scenario, scenario.cluster.seed, &[]);
    assert_eq!(hunted.events, world.event(), "it keeps no trace");
    assert_eq!(hunted.fingerprint, world.fingerprint(), "and is the same run");
}
