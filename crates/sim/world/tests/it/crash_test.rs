//! Tests crash tests, and uses them to test the storage code of both engines.

mod actions;
mod cases;
mod disk_operations;
mod mistakes;
mod parts;

use sim::view::{CrashGrid, CrashMode, CrashOptions, CrashVerdict};
use sim::{Node, Scenario, World};
use sim_tools::crash_test::{CrashTest, POINTS_MAX, Run, Subject};

const WRITE: &str = "cluster etcd nodes=1\n2s put pet cat\n3s put pet dog\n";

fn begin(text: &str, options: &CrashOptions) -> CrashTest {
    sim_repair::install();
    let subject = Subject::of_scenario(&Scenario::parse(text).unwrap(), None).unwrap();
    CrashTest::new(subject, options).unwrap_or_else(|why| panic!("{why}\n{text}"))
}

fn skipping(names: &str) -> CrashOptions {
    CrashOptions {
        only: None,
        skipped: Some(names.split_terminator(',').map(String::from).collect()),
    }
}

/// Runs a whole test, and shows each run to `observe`.
fn finished(source: &str, options: &CrashOptions, mut observe: impl FnMut(&Run)) -> CrashGrid {
    let mut test = begin(source, options);
    while let Some(run) = test.advance() {
        observe(&run);
    }
    test.grid().clone()
}

fn grid(text: &str, skipped: &str) -> CrashGrid {
    finished(text, &skipping(skipped), |_| {})
}

/// Prints one line for each row.
fn lines(grid: &CrashGrid) -> Vec<String> {
    let line = |row: &sim::view::CrashRow| {
        let cells = row.cells.iter().map(|cell| {
            let mark = if cell.verdict == CrashVerdict::Failed { "! " } else { "" };
            format!("{mark}{}, {}", cell.read, cell.detail)
        });
        format!("{}: {}", row.operation, cells.collect::<Vec<_>>().join(" | "))
    };
    grid.rows.iter().map(line).collect()
}

/// Replays a run's scenario from its text, and judges it as `quorarium run` does.
fn is_accepted(run: &Run) -> bool {
    let scenario = Scenario::parse(&run.scenario().unwrap().to_string()).unwrap();
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    let violations = world.checks().results().violations();
    world.judgements().iter().all(|judgement| judgement.ok == Some(true))
        && violations.iter().all(|one| world.announces(one.invariant))
}

#[test]
fn write_on_one_server_has_the_rows_of_a_wal_append_and_a_commit() {
    let grid = grid(WRITE, "");
    assert_eq!(
        lines(&grid),
        [
            "write entry 6 to the WAL: cat, not on disk | cat, all 4 subsets | cat, not on disk",
            "fsync the WAL: cat, not on disk | cat or dog, all 8 subsets | dog, from the WAL",
            "write the database's pages: dog, from the WAL | dog, all 4 subsets | dog, from the WAL",
            "fsync those pages: dog, from the WAL | dog, all 16 subsets | dog, from the WAL",
            "write the meta page: dog, from the WAL | dog, all 4 subsets | dog, from the WAL",
            "fsync the meta page: dog, from the WAL | dog, all 8 subsets | dog, in the database",
            "do anything else: dog, in the database | dog, all 4 subsets | dog, in the database",
        ]
    );
    assert_eq!((grid.rows_before_reply, grid.single_server()), (Some(2), Some(Node(1))));
    assert_eq!(
        grid.conclusion.unwrap(),
        "Wherever the power fails, no acknowledged write is lost."
    );
}

#[test]
fn write_without_the_wal_fsync_is_lost_only_after_its_reply() {
    let grid = grid(WRITE, "wal");
    assert_eq!(grid.first_failure(), Some((2, CrashMode::Lost)), "{:#?}", lines(&grid));
    assert_eq!(
        grid.cell((2, CrashMode::Lost)).unwrap().sentence,
        "Without the WAL's fsync, the client has OK, and pet=dog is gone after the restart."
    );
    assert!(
        grid.rows.iter().all(|row| row.cells[2].verdict != CrashVerdict::Failed),
        "kept data needs no fsync"
    );
}

#[test]
fn scenario_of_a_run_is_accepted_exactly_if_the_run_passes() {
    for (text, skipped) in
        [(WRITE, "wal,db-pages"), ("cluster zookeeper\n1s create /a 1\n2s set /a 2\n", "log")]
    {
        let grid = finished(text, &skipping(skipped), |run| {
            assert_eq!(is_accepted(run), run.failure.is_none(), "{}", run.scenario().unwrap());
        });
        assert!((1..grid.runs).contains(&grid.failed_runs), "{:#?}", lines(&grid));
    }
}

#[test]
fn repeated_cell_is_the_run_that_the_grid_shows() {
    let mut test = begin(WRITE, &skipping("wal,db-pages"));
    assert!(test.repeat((0, CrashMode::Lost)).is_none(), "it has not run yet");
    while test.advance().is_some() {}
    for cell in (0..test.grid().rows.len()).flat_map(|row| CrashMode::ALL.map(|mode| (row, mode))) {
        let (run, shown) = (test.repeat(cell).unwrap(), test.grid().cell(cell).unwrap());
        assert_eq!(
            run.failure,
            (shown.verdict == CrashVerdict::Failed).then(|| shown.sentence.clone())
        );
        assert!(!run.crashed.machine(Node(1)).has_power(), "{cell:?}");
    }
}

#[test]
fn one_server_of_three_can_lose_power_without_its_wal_fsync() {
    let text = "cluster etcd nodes=3\n3s put pet cat\n4s put pet dog\n";
    let options = CrashOptions { only: Some(Node(2)), ..skipping("wal") };
    let grid = finished(text, &options, |run| assert_eq!(run.crashed.up().count(), 2));
    assert_eq!(grid.single_server(), Some(Node(2)));
    assert!(lines(&grid).iter().all(|line| !line.contains("write lost")), "{:#?}", lines(&grid));
}

#[test]
fn subject_is_the_last_action_or_the_given_line() {
    let text =
        "cluster etcd nodes=1\n2s put a 1\n2s put b 2\n3s skip-sync wal\n3s expect value a 9\n";
    let action = |line| {
        let subject = Subject::of_scenario(&Scenario::parse(text).unwrap(), line);
        subject
            .and_then(|subject| CrashTest::new(subject, &CrashOptions::default()))
            .map(|test| test.grid().action.clone())
    };
    assert_eq!(
        (action(None).unwrap(), action(Some(2)).unwrap()),
        ("put b 2".into(), "put a 1".into())
    );
    for line in [0, 1, 4, 5, 6] {
        assert_eq!(
            action(Some(line)).unwrap_err(),
            format!("line {line} has no action to test, such as `put` or `restart`")
        );
    }
    assert!(Subject::of_scenario(&Scenario::parse("cluster etcd\n").unwrap(), None).is_err());
}

#[test]
fn long_action_is_sampled_with_a_notice() {
    let test =
        begin("cluster etcd nodes=1\n2s load put rate=100/s count=300\n", &CrashOptions::default());
    assert_eq!(test.grid().rows.len(), POINTS_MAX + 1);
    assert!(
        test.grid().notices[0].ends_with("The test takes a sample of 500."),
        "{:?}",
        test.grid().notices
    );
}

#[test]
fn cluster_that_cannot_serve_is_refused_with_the_reason() {
    let text = "cluster etcd nodes=1\n2s put a 1\n3s crash n1\n3s disk rot n1 3\n4s restart n1\n";
    let subject = Subject::of_scenario(&Scenario::parse(text).unwrap(), None).unwrap();
    let why = CrashTest::new(subject, &CrashOptions::default()).err().unwrap();
    assert_eq!(why, "Even without a power cut, no server serves clients after this action.");
}

#[test]
fn skipped_fsyncs_stay_off_after_a_reload_until_they_are_switched_on() {
    let value_after = |lines: &[&str]| {
        let scenario = Scenario::parse(
            "cluster etcd nodes=1 batch-interval=60s\n2s put pet cat\n3s skip-sync wal\n",
        )
        .unwrap();
        let mut world = World::of_scenario(&scenario);
        world.run_until(4_000_000_000);
        let head = sim::Head::decode(&world.head().encode()).unwrap();
        let mut world = World::resume(head, world.disks().cloned().collect()).unwrap();
        for line in lines {
            sim::console::enter(&mut world, line).unwrap();
            world.run_until(world.now_ns() + 3_000_000_000);
        }
        world.machine(Node(1)).server().unwrap().value(b"pet").unwrap()
    };
    assert_eq!(value_after(&["reload", "put pet dog", "reload"]), b"cat");
    assert_eq!(value_after(&["reload", "skip-sync none", "put pet dog", "reload"]), b"dog");
}

#[test]
fn servers_whose_logs_diverge_are_reported_as_stuck() {
    let source = "cluster etcd nodes=3 seed=42 tick=50ms latency=6ms..18ms\n2s put pet cat\n\
                  2.5s skip-sync wal\n2.5s put pet cow\n3s put pet dog\n";
    let mut test = begin(source, &skipping("wal"));
    let mut failures = std::iter::from_fn(|| test.advance()).filter_map(|run| run.failure);
    assert!(failures.any(|failure| failure.ends_with("runs, but never serves clients again.")));
}

#[test]
fn lines_of_a_run_reject_wrong_arguments() {
    for (line, problem) in [
        ("crash n1 keep 0", "out of range: `0`"),
        ("crash n1 keep 1,33", "out of range: `33`"),
        ("crash n1 keep", "the line ends too early"),
        ("skip-sync wl", "did you mean `wal`?"),
        ("skip-sync log", "unknown fsync `log`"),
        ("skip-sync none,wal", "unknown fsync `none`"),
        ("expect data n1 zz", "invalid number `zz`"),
    ] {
        let error = Scenario::parse(&format!("cluster etcd\n1s {line}\n")).unwrap_err().to_string();
        assert!(error.contains(problem), "{line}: {error}");
    }
}
