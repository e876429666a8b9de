//! Tests that a healthy cluster exercises and satisfies its invariants, and that each injected bug violates its listed
//! invariant.

use sim::bugs::BugId;
use sim::check::{Invariant, State, Violation};
use sim::invariant::INVARIANTS;
use sim::{Scenario, World};
use sim_tools::seed_search;

const BUSY: &str = "\
cluster etcd nodes=3 seed=3 segment=8KB
0s      load put key=k/{0..4} value=64B rate=40/s
1s      put gone soon
2s      get k/1
2s      crash leader
3s      get k/1
4s      restart all
6s      del gone
7s      get gone
8s      load stop
10s     end
";

fn found(text: &str, bug: Option<&str>) -> World {
    let toggles: Vec<BugId> =
        bug.map(|id| BugId::find(id).expect("it is in the list")).into_iter().collect();
    let scenario =
        seed_search::with_bugs(&Scenario::parse(text).expect("it is a scenario"), &toggles);
    let mut world = World::of_scenario(&scenario);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
    world
}

#[test]
fn a_healthy_cluster_keeps_the_promises_that_its_run_puts_to_the_test() {
    let world = found(BUSY, None);
    let checks = world.checks().results();
    assert_eq!(checks.violations(), [], "nothing is broken");
    for id in ["R1", "R2", "R3", "R5", "R6", "R7", "R8", "R9", "R11", "C4"] {
        let invariant = Invariant::find(id).expect("it is in the table");
        assert!(matches!(checks.state(invariant), State::Holds { .. }), "{id} was looked at");
    }
    for id in ["W1", "W2", "W4", "W6", "M1", "M6", "replay", "linearizable"] {
        let invariant = Invariant::find(id).expect("it is in the table");
        assert!(matches!(checks.state(invariant), State::Holds { .. }), "{id} was looked at");
    }
    for id in ["C2", "C3", "at-most-once"] {
        let invariant = Invariant::find(id).expect("it is in the table");
        let state = checks.state(invariant);
        assert!(
            matches!(state, State::Unknown { .. }),
            "nothing could have broken {id}: {state:?}"
        );
    }
}

/// The first and the last of three servers do not hear each other, and campaign without asking first.
const PARTIAL: &str = "\
cluster etcd nodes=3 seed=2 pre-vote=false
2s      move-leader n1
5s      cut n1<->n3
30s     end
";

#[test]
fn a_leader_that_a_quorum_hears_is_not_deposed_by_a_server_that_does_not_hear_it() {
    let world = found(PARTIAL, None);
    let checks = world.checks().results();
    assert_eq!((checks.violations(), world.leader()), (&[][..], Some(sim::Node(1))));
    assert!(matches!(checks.state(Invariant::StableLeader), State::Holds { .. }), "n3 campaigned");
    let world = found(PARTIAL, Some("removed-server-campaigns"));
    assert!(
        world.checks().results().is_broken(Invariant::StableLeader),
        "n2 takes over the terms of n3"
    );
}

#[test]
fn a_partial_partition_in_which_a_majority_hears_each_other_is_no_excuse() {
    let text = "cluster etcd nodes=5 seed=3\n2s cut n1<->n2\n2s cut n3<->n4\n2s crash leader\n\
                3s restart all\n40s end\n";
    let world = found(text, None);
    let state = world.checks().results().state(Invariant::Liveness);
    assert!(matches!(state, State::Holds { .. }), "three of five hear each other: {state:?}");
}

#[test]
fn a_hunt_excuses_a_missing_leader_only_where_a_removed_member_would_have_to_vote() {
    let text = "cluster etcd nodes=2 seed=1\n0s load put rate=300/s\n5s move-leader n1\n\
                8s member remove n1\n8.007s cut n1->n2\n12s mend\n13s restart all\n20s end\n\
                expect leader\n";
    let run =
        |text: &str| seed_search::run(&Scenario::parse(text).expect("it is a scenario"), 1, &[]);
    assert_eq!(run(text).unmet, [], "n2 never learned that the removal is committed");
    let unmet = run("cluster etcd nodes=2 seed=1\n5s crash n1\n20s end\nexpect leader\n").unmet;
    assert_eq!(unmet.len(), 1, "n1 is a member");
}

#[test]
fn bugs_that_any_busy_run_shows_break_the_promises_named_for_them() {
    let shown = ["vote-not-persisted", "acknowledge-before-fsync", "segment-name-not-synced"];
    for id in shown {
        let invariant = BugId::find(id).and_then(BugId::info).expect("it is in the list").invariant;
        let world = found(BUSY, Some(id));
        assert!(world.checks().results().is_broken(invariant), "{id} breaks {}", invariant.id());
    }
}

#[test]
#[ignore = "long tier: slow"]
fn a_short_memory_finds_the_same() {
    for id in [None, Some("vote-not-persisted"), Some("acknowledge-before-fsync")] {
        let toggles = id.map(|id| BugId::find(id).expect("it is in the list"));
        let text = BUSY.replace("rate=40/s", "rate=400/s");
        let text =
            text.replace("6s ", "5s compact 300\n6s ").replace("8s ", "7.5s compact 1000\n8s ");
        let scenario = Scenario::parse(&text).expect("it is a scenario");
        let scenario = seed_search::with_bugs(&scenario, toggles.as_slice());
        let found = |entries| {
            let mut world = World::of_scenario(&scenario);
            world.remember_entries(entries);
            world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
            assert!(
                world
                    .leader()
                    .is_some_and(|leader| world.machine(leader).last_status().commit > 1_000)
            );
            world
                .checks()
                .results()
                .violations()
                .iter()
                .map(|one| (one.invariant, one.event, one.detail.clone()))
                .collect::<Vec<_>>()
        };
        assert_eq!(found(50), found(u64::MAX / 4), "{id:?}");
    }
}

#[test]
fn a_lone_server_that_does_not_wait_for_its_own_disk_acknowledges_too_early() {
    let text = "cluster etcd nodes=1 seed=1\n2s put a b\n4s end\n";
    assert_eq!(found(text, None).checks().results().violations(), [], "the server as it is");
    let world = found(text, Some("own-append-not-awaited"));
    assert!(
        world.checks().results().is_broken(Invariant::W1),
        "the acknowledged entry is not durable"
    );
}

#[test]
fn a_watch_that_misses_a_deletion_is_reported_in_words_of_etcd() {
    let text = "cluster etcd nodes=1 seed=5 version=3.4.30\n1s put color red\n1.1s del color\n\
                2s compact 3 --physical\n3s watch color --rev 3\n4s put color blue\n5s end\n";
    let world = found(text, None);
    let violations = world.checks().results().violations();
    let missed = violations.iter().find(|one| one.invariant == Invariant::WatchReliable);
    assert_eq!(
        missed.map(|one| one.detail.english()),
        Some(
            "`watch --rev 3 color` on n1 advanced from revision 2 to 4 but missed the deletion of \
             color at revision 3"
        )
    );
}

#[test]
fn an_alarm_that_is_cleared_ends_no_check() {
    let world =
        found("cluster etcd nodes=3 seed=1\n2s put a 1\n3s alarm disarm\n4s put a 2\n", None);
    let checks = world.checks().results();
    assert_eq!((checks.violations(), checks.inconclusive_invariants().next()), (&[][..], None));
}

const CHAOS: &str = include_str!("../../../../../www/scenarios/chaos.scn");

#[test]
fn a_healthy_cluster_keeps_its_promises_of_watches_leases_and_pages_in_chaos() {
    // Not every seed exercises L5.
    for seed in [3, 4, 5] {
        let mut chaos = Scenario::parse(CHAOS).expect("it is a scenario");
        chaos.cluster.seed = seed;
        let mut world = World::of_scenario(&chaos);
        world.run_scenario(&chaos, chaos.ends_ns(), &mut |_| {});
        let checks = world.checks().results();
        assert_eq!(checks.violations(), [], "seed {seed}");
        let watched = ["watch-ordered", "watch-unique", "watch-reliable", "watch-atomic"];
        let others =
            ["watch-resumable", "watch-bookmarkable", "watch-exact", "L2", "L3", "L4", "L5"];
        for id in watched.iter().chain(&others).chain(&["W7", "M2", "M3", "M8", "linearizable"]) {
            let invariant = Invariant::find(id).expect("it is in the table");
            let state = checks.state(invariant);
            assert!(matches!(state, State::Holds { .. }), "seed {seed}: {id} is {state:?}");
        }
    }
}

#[test]
fn a_history_without_an_order_is_told_at_its_last_answer_with_the_servers_that_gave_it() {
    let mut chaos = Scenario::parse(CHAOS).expect("it is a scenario");
    chaos.cluster.seed = 1;
    let bug = BugId::find("index-apart-from-data").expect("it is in the list");
    let chaos = seed_search::with_bugs(&chaos, &[bug]);
    let mut world = World::of_scenario(&chaos);
    world.run_scenario(&chaos, chaos.ends_ns(), &mut |_| {});
    let all = world.checks().results().violations();
    let broken = all.iter().find(|one| one.invariant == Invariant::Linearizable);
    let broken = broken.expect("no order explains what clients saw");
    assert!(broken.event < world.event(), "before the end of the run: {broken:?}");
    assert!(!broken.nodes.is_empty() && broken.requests.len() > 1, "{broken:?}");
}

#[test]
fn the_search_for_an_order_sees_a_stale_read() {
    let chaos = Scenario::parse(CHAOS).expect("it is a scenario");
    let bug = BugId::find("local-read").expect("it is in the list");
    let chaos = seed_search::with_bugs(&chaos, &[bug]);
    let invariant = Invariant::Linearizable;
    let is_seen = |seed| {
        let run = seed_search::run(&chaos, seed, &[invariant]);
        run.violations.iter().any(|one| one.invariant == invariant)
    };
    assert!((21..21 + SEEDS_TRIED).any(is_seen), "without a look at any server");
}

/// What a watch is told names a revision; that leads to the entry, its request and its bytes.
#[test]
fn a_broken_promise_names_the_entry_its_request_and_where_it_was_written() {
    let skipped = shown_by("slow-watcher-skips", 10);
    assert!(skipped.revision > 1 && skipped.index > 0, "{skipped:?}");
    assert_eq!(skipped.requests.len(), 1, "who asked for that change: {skipped:?}");
    let [record] = &skipped.records[..] else { panic!("one server told it: {skipped:?}") };
    assert_eq!([record.node], skipped.nodes[..], "its own copy");
    assert!(record.file.contains("/member/wal/") && record.length > 0, "{record:?}");
}

/// A membership violation names the entry with the change, even if the server that installed the snapshot never wrote
/// it.
#[test]
fn a_broken_promise_of_membership_names_the_change_and_where_it_was_written() {
    for (id, first) in [("snapshot-without-configuration", 21), ("removed-server-campaigns", 2)] {
        let broken = shown_by(id, first);
        assert!(broken.index > 0 && !broken.records.is_empty(), "{broken:?}");
    }
}

/// Lists a seed of `chaos.scn` that exposes each injected bug. Any change to the message stream changes the runs, so
/// the next few seeds are tried too.
#[test]
#[ignore = "long tier: slow"]
fn every_bug_that_chaos_shows_within_a_few_seeds_breaks_the_promise_named_for_it() {
    let seeds = [
        ("commit-prior-term", 34),
        ("vote-without-log-check", 1),
        ("change-before-commit", 134),
        ("removed-server-campaigns", 2),
        ("pre-vote-unanswered", 2633),
        ("read-before-commit", 382),
        ("lease-read", 22),
        ("local-read", 2),
        ("snapshot-without-configuration", 21),
        ("index-apart-from-data", 1),
        ("cut-at-any-damage", 4),
        ("snapshot-name-not-synced", 1),
        ("fsync-retried", 6),
        ("tombstone-removed", 1),
        ("slow-watcher-skips", 10),
        ("former-leader-revokes", 1),
        ("retry-without-deduplication", 6),
    ];
    for (id, first) in seeds {
        shown_by(id, first);
    }
}

const SEEDS_TRIED: u64 = 60;

/// Finds the violation of a bug's listed invariant in `chaos.scn`, at seed `first` or soon after.
fn shown_by(id: &str, first: u64) -> Violation {
    let chaos = Scenario::parse(CHAOS).expect("it is a scenario");
    let bug = BugId::find(id).expect("it is in the list");
    let invariant = bug.info().expect("it has a row").invariant;
    let broken = seed_search::with_bugs(&chaos, &[bug]);
    let found = (first..first + SEEDS_TRIED).find_map(|seed| {
        let run = seed_search::run(&broken, seed, &[invariant]);
        run.violations.into_iter().find(|one| one.invariant == invariant)
    });
    found.unwrap_or_else(|| panic!("{id} breaks {} soon after seed {first}", invariant.id()))
}

/// The tombstone is the last of a batch that fills up exactly, and nothing came after it.
#[test]
fn a_compaction_at_a_tombstone_cut_short_takes_the_revision_back_if_its_schedule_is_forgotten() {
    let text = "\
cluster etcd nodes=1 seed=1 compaction-batch=2
2s      put a 1
2.1s    del a
2.2s    crash n1 during compaction-batch
2.3s    compact 3
3s      restart n1
5s      put b 2
7s      end
";
    let world = found(text, None);
    assert_eq!(world.checks().results().violations(), [], "the server as it is");
    assert!(world.faults_fired().contain("crash during compaction-batch"));
    let world = found(text, Some("revision-goes-back"));
    assert!(world.checks().results().is_broken(Invariant::M1), "revision 3 is given again");
}

fn seeded(scenario: &Scenario, seed: u64) -> Scenario {
    let mut scenario = scenario.clone();
    scenario.cluster.seed = seed;
    scenario
}

/// Covers invariants that no injected bug is listed for, and the other violations that some bugs cause. Known failing
/// seeds come first. Other seeds are tried if the message stream has changed.
#[test]
#[ignore = "long tier: slow"]
fn bugs_break_more_promises_than_the_one_that_is_named_for_them() {
    let shown: [(&str, &[u64], &[&str]); 4] = [
        (
            "segment-name-not-synced",
            &[22, 3, 2, 1],
            &["R1", "R3", "R4", "R5", "R6", "W2", "W8", "fatal"],
        ),
        ("acknowledge-before-fsync", &[55], &["R6"]),
        ("index-apart-from-data", &[3, 1], &["M5", "M6", "serializable"]),
        ("vote-without-log-check", &[133], &["watch-atomic", "watch-exact"]),
    ];
    let chaos = Scenario::parse(CHAOS).expect("it is a scenario");
    for (id, hints, expected) in shown {
        let broken = seed_search::with_bugs(&chaos, &[BugId::find(id).expect("it is in the list")]);
        let mut left: Vec<Invariant> =
            expected.iter().filter_map(|id| Invariant::find(id)).collect();
        assert_eq!(left.len(), expected.len(), "{id}: all are in the table");
        for seed in hints.iter().copied().chain(1..SEEDS_TRIED) {
            if left.is_empty() {
                break;
            }
            let mut world = World::of_scenario(&seeded(&broken, seed));
            // Without what is only decided at the end: a search for an order that there is not.
            for tenth in 1..=10 {
                world.run_until(broken.ends_ns() / 10 * tenth);
                left.retain(|invariant| !world.checks().results().is_broken(*invariant));
                if left.is_empty() {
                    break;
                }
            }
        }
        assert_eq!(left, [], "{id} breaks them too");
    }
}

#[test]
fn every_promise_and_every_toggle_has_a_row_in_the_documentation() {
    let invariants = include_str!("../../../../../docs/reference/invariants.md");
    for invariant in sim::check::INVARIANTS {
        assert!(invariants.contains(&format!("\n| {} |", invariant.id())), "{}", invariant.id());
    }
    let bugs = include_str!("../../../../../docs/reference/injected-bugs.md");
    for bug in sim::bugs::injected_bugs() {
        assert!(bugs.contains(&format!("\n| `{}` |", bug.id)), "{}", bug.id);
    }
}

const REPLACED: &str = "\
cluster etcd nodes=1 seed=1
1s      put cfg/a old
1.5s    watch cfg/ --prefix --prev-kv
2s      txn then 'del cfg/ --from-key' 'put cfg/a new'
3s      compact 3 --physical
3.5s    watch cfg/ --prefix --rev 3
4s      get cfg/a
5s      crash n1
6s      restart n1
9s      end
";

#[test]
fn keys_that_a_transaction_replaced_survive_a_compaction_at_its_revision() {
    let world = found(&format!("{REPLACED}expect value cfg/a new\n"), None);
    assert_eq!(world.checks().results().violations(), []);
    assert_eq!(world.judgements()[0].ok, Some(true));
}

#[test]
fn a_server_that_loses_replaced_keys_exits_at_the_first_read() {
    let read = "4s      get cfg/a\n";
    let text = REPLACED.replace(
        read,
        &format!("{read}4.5s expect failed n1 'range failed to find revision pair'\n"),
    );
    let world = found(&format!("{text}expect absent cfg/a\n"), Some("replaced-keys-lost"));
    assert!(world.checks().results().is_broken(Invariant::M4));
    let met: Vec<_> = world.judgements().iter().map(|judgement| judgement.ok).collect();
    assert_eq!(met, [Some(true); 2], "it exits, and starts again without the key");
}

#[test]
#[ignore = "long tier: slow"]
fn random_replacements_violate_nothing_and_find_the_loss_of_replaced_keys() {
    let scenario =
        Scenario::parse(include_str!("../grounds/replace.scn")).expect("it is a scenario");
    let bug = BugId::find("replaced-keys-lost").expect("it is in the list");
    let broken = seed_search::with_bugs(&scenario, &[bug]);
    for seed in 1..=10 {
        assert_eq!(seed_search::run(&scenario, seed, &[]).violations, [], "seed {seed}");
    }
    let finds = |seed| {
        seed_search::run(&broken, seed, &[Invariant::M4])
            .violations
            .iter()
            .any(|one| one.invariant == Invariant::M4)
    };
    assert!((1..=10).any(finds));
}

/// Isolates the leader n1, overwrites a key on the majority side, and reads the key from n1 at 4.6 s.
fn stale_read(early: &str, late: &str) -> String {
    format!(
        "cluster etcd nodes=3 seed=14\n0s expect leader n1 within 3s\n2s put color red\n3s isolate n1\n\
         4.3s on n3 put color blue\n{early}\n4.6s on n1 get color\n{late}\n9s end\n"
    )
}

#[test]
fn timed_expectations_see_a_violation_of_linearizability() {
    let without = found(&stale_read("", ""), Some("local-read"));
    for (early, late, is_met, detail) in [
        ("", "5.6s expect violation linearizable", true, "immediately"),
        ("4.5s expect violation linearizable within 1s", "", true, "after 1s"),
        ("4.5s expect violation linearizable", "", false, "the invariant holds"),
        ("4.5s expect no-violation", "", true, "immediately"),
        ("", "5.6s expect no-violation within 1s", false, "replay: "),
    ] {
        let world = found(&stale_read(early, late), Some("local-read"));
        let judged = world.judgements().last().expect("there is an expectation");
        assert_eq!(judged.ok, Some(is_met), "{judged:?}");
        assert!(judged.detail.starts_with(detail), "{judged:?}");
        let count = |world: &World| world.checks().results().violations().len();
        assert_eq!(count(&world), count(&without), "{judged:?}: each violation is reported once");
    }
}

#[test]
fn local_read_is_the_only_read_bug_that_keeps_an_isolated_leader_in_office() {
    for (bug, steps_down) in [
        (None, true),
        (Some("lease-read"), true),
        (Some("read-before-commit"), true),
        (Some("local-read"), false),
    ] {
        let world = found(&stale_read("", "5s expect campaigning n1 within 3s"), bug);
        let judged = world.judgements().last().expect("there is an expectation");
        assert_eq!(judged.ok, Some(steps_down), "{bug:?}");
    }
}

#[test]
fn invariants_are_all_checked_by_an_engine() {
    let checked = sim::check::invariants_by_cluster_kind().concat();
    let missed: Vec<&Invariant> = INVARIANTS.iter().filter(|one| !checked.contains(one)).collect();
    assert_eq!(missed, [] as [&Invariant; 0]);
}
