//! The eight exercises: their solutions, another correct repair, and the classic wrong move.

use sim::Scenario;
use sim::view::exercise::Verdict;
use terminal::exercise::Attempt;

const NAMES: [&str; 8] = [
    "member-down",
    "will-not-start",
    "writes-refused",
    "slow-writes",
    "no-leader",
    "nothing-answers",
    "missing-keys",
    "two-answers",
];

fn exercise(name: &str) -> Scenario {
    let path = format!("{}/../../../www/scenarios/exercise/{name}.scn", env!("CARGO_MANIFEST_DIR"));
    Scenario::parse(&std::fs::read_to_string(path).expect("the exercise exists"))
        .expect("it is valid")
}

fn attempt(scenario: &Scenario, lines: &[String]) -> Attempt {
    let mut attempt = Attempt::new(scenario).expect("it is an exercise");
    for line in lines {
        attempt.enter(line).expect("the line is short");
    }
    attempt
}

fn solution(name: &str) -> Vec<String> {
    exercise(name)
        .challenge
        .and_then(|challenge| challenge.shell)
        .expect("it is an exercise")
        .solution
}

/// Turns short forms into command lines: `remove n3`, `add n4`, `join 4 1 2`, `lead n1` and `restore n3 FLAGS`.
fn lines(script: &str) -> Vec<String> {
    const CTL: &str = "etcdctl --endpoints=$ALL";
    let id = |name: &str| format!("$({CTL} member list | grep {name}: | cut -d, -f1)");
    let line = |line: &str| match line.trim().split(' ').collect::<Vec<_>>()[..] {
        ["remove", name] => format!("{CTL} member remove {}", id(name)),
        ["lead", name] => format!("{CTL} move-leader {}", id(name)),
        ["promote", name] => format!("{CTL} member promote {}", id(name)),
        ["add", name, ref flags @ ..] => {
            format!("{CTL} member add {name} --peer-urls=http://{name}:2380 {}", flags.join(" "))
        }
        ["join", ref numbers @ ..] => {
            let members: Vec<String> =
                numbers.iter().map(|number| format!("n{number}=http://n{number}:2380")).collect();
            format!(
                "etcd $N{} --initial-cluster {} --initial-cluster-state existing",
                numbers[0],
                members.join(",")
            )
        }
        ["restore", name, ref flags @ ..] => format!(
            "rm -rf {name}.etcd; etcdutl snapshot restore snapshot.db --name {name} --data-dir {name}.etcd \
             --initial-advertise-peer-urls http://{name}:2380 {}",
            flags.join(" ")
        ),
        _ => line.trim().to_owned(),
    };
    script.split(" / ").map(line).collect()
}

fn verdict(name: &str, script: &str) -> Verdict {
    attempt(&exercise(name), &lines(script)).check().clone()
}

fn misses(verdict: &Verdict) -> String {
    verdict.misses.iter().flatten().map(ToString::to_string).collect::<Vec<_>>().join("; ")
}

#[test]
fn exercises_fail_without_a_repair_and_pass_with_their_solution() {
    for name in NAMES {
        for seed in 1..=reference::by_tier(1, 3) {
            let mut scenario = exercise(name);
            scenario.cluster.seed = seed;
            assert!(!attempt(&scenario, &[]).check().is_passed(), "{name}");
            let mut solved = attempt(&scenario, &solution(name));
            let verdict = solved.check().clone();
            assert_eq!(misses(&verdict), "", "{name}, seed {seed}: {:#?}", solved.view().entries);
            assert_eq!(
                verdict.headline.to_string(),
                "Repaired. No write was lost that could be saved."
            );
            let results = solved.world().checks().results();
            assert_eq!(results.violations(), [], "{name}, seed {seed}");
            // In these two, a cluster has led without some of the writes.
            let inconclusive: String =
                results.inconclusive_invariants().map(|(one, _)| one.id()).collect();
            assert_eq!(
                inconclusive,
                if ["missing-keys", "two-answers"].contains(&name) { "W1" } else { "" },
                "{name}, seed {seed}"
            );
        }
    }
}

#[test]
fn exercises_pass_with_another_repair() {
    for (name, script) in [
        ("member-down", "remove n3 / add n4 --learner / join 4 1 2 / promote n4"),
        ("will-not-start", "remove n3 / add n4 / join 4 1 2"),
        (
            "writes-refused",
            r#"kill $P1 $P2 $P3 / for N in "$N1" "$N2" "$N3"; do etcd $N --quota-backend-bytes 67108864; done / etcdctl alarm disarm"#,
        ),
        ("slow-writes", "kill $P1 / etcd $N1"),
        (
            "no-leader",
            "etcdctl snapshot save snapshot.db / kill $P1 / restore n1 --initial-cluster $CLUSTER / restore n2 --initial-cluster $CLUSTER \
             / restore n3 --initial-cluster $CLUSTER / etcd $N1; etcd $N2; etcd $N3",
        ),
        (
            "nothing-answers",
            "etcd $N2 --force-new-cluster / add n1 / join 1 2 / add n3 / rm -r n3.etcd / join 3 1 2",
        ),
        (
            "missing-keys",
            "kill $P1 $P2 $P3; rm -r n2.etcd n3.etcd / restore n1 --initial-cluster n1=http://n1:2380 --bump-revision 1000 --mark-compacted \
             / etcd $N1 / add n2 / join 2 1 / add n3 / join 3 1 2",
        ),
        (
            "two-answers",
            "etcdctl snapshot save snapshot.db / kill $P1 $P2 $P3 / restore n1 --initial-cluster $CLUSTER / restore n2 --initial-cluster $CLUSTER \
             / restore n3 --initial-cluster $CLUSTER / etcd $N1; etcd $N2; etcd $N3",
        ),
    ] {
        assert_eq!(misses(&verdict(name, script)), "", "{name}");
    }
}

#[test]
fn exercises_explain_the_classic_wrong_move() {
    for (name, script, explanation) in [
        (
            "member-down",
            "kill $P1; wait $P1; etcd $N1 --strict-reconfig-check=false / add n4",
            "a write to n1",
        ),
        (
            "will-not-start",
            "remove n3 / add n3 / join 3 1 2",
            "n3 is running, but does not serve clients",
        ),
        ("writes-refused", "etcdctl alarm disarm", "database space exceeded"),
        (
            "writes-refused",
            "etcdctl defrag --cluster / etcdctl alarm disarm",
            "database space exceeded",
        ),
        ("slow-writes", "lead n2 / lead n1", "a write to n2 takes more than 100ms"),
        (
            "no-leader",
            "etcdctl member remove 9b116f88cab4dc9 / etcdctl member remove 5aa594b5d9b66c42",
            "9b116f88cab4dc9, but no running server",
        ),
        (
            "missing-keys",
            "kill $P1 $P2 $P3 / restore n1 --initial-cluster $CLUSTER / restore n2 --initial-cluster $CLUSTER \
             / restore n3 --initial-cluster $CLUSTER / etcd $N1; etcd $N2; etcd $N3",
            "`watch --prefix k` skips the new revisions 5 to 7, without an error",
        ),
        (
            "two-answers",
            "kill $P3 / restore n3 --initial-cluster $CLUSTER --initial-cluster-token restored / etcd $N3",
            "n3 is running, but does not serve",
        ),
    ] {
        let verdict = verdict(name, script);
        assert!(misses(&verdict).contains(explanation), "{name}: {}", misses(&verdict));
        assert_eq!(
            (verdict.headline.to_string().as_str(), verdict.advice),
            ("Not repaired yet.", None),
            "{name}"
        );
    }
}

#[test]
fn debrief_names_the_lost_writes_and_the_lines_that_lost_them() {
    let forced = "ls / etcd $N3 --force-new-cluster / add n2 / rm -r n2.etcd / join 2 3 / add n1 / join 1 2 3";
    let blames = |verdict: &Verdict| {
        verdict.blames.iter().map(|(line, why)| format!("{line}: {why}")).collect::<Vec<_>>()
    };
    let found = verdict("nothing-answers", forced);
    assert_eq!(
        found.headline.to_string(),
        "The cluster is healthy, but 3 acknowledged writes are lost."
    );
    assert_eq!(
        found.consequence.to_string(),
        "None had to be lost. The clients have seen no error, and revisions 5 to 7 will be used again."
    );
    let rows: Vec<String> = found
        .lost
        .iter()
        .map(|(write, revision, place)| format!("{write}, {revision}, {place}"))
        .collect();
    assert_eq!(
        rows,
        [4, 5, 6].map(|key| format!(
            "put k{key} v{key}, {}, on n1 and n2, while n3 was stopped",
            key + 1
        ))
    );
    assert_eq!(
        blames(&found),
        [
            "1: You forced n3, at revision 4. n2 had revision 7.",
            "3: This removed the last copy of the writes."
        ]
    );

    // With a copy left, the writes are not gone, and going back to the copies is a repair.
    let copied = forced.replace("ls", "cp -a n2.etcd n2.copy; cp -a n3.etcd n3.copy");
    assert_eq!(blames(&verdict("nothing-answers", &copied)).len(), 1);
    let undone = "kill -9 $(ps | grep etcd | cut -d' ' -f1); rm -r n1.etcd n2.etcd n3.etcd; mv n2.copy n2.etcd; mv n3.copy n3.etcd \
        / etcd $N3; etcd $N2 / remove n1 / add n1 / join 1 2 3";
    assert_eq!(misses(&verdict("nothing-answers", &format!("{copied} / {undone}"))), "");

    let emptied = verdict(
        "no-leader",
        r#"kill $P1; rm -r n1.etcd / for N in "$N1" "$N2" "$N3"; do etcd $N --initial-cluster $CLUSTER; done"#,
    );
    assert_eq!(
        blames(&emptied),
        [
            "0: This removed the last copy of the writes.",
            "1: n1 started a new cluster with an empty data directory, at revision 1."
        ]
    );
}

#[test]
fn debrief_explains_losses_that_began_in_the_setup() {
    let spread = "etcdctl --endpoints=n3:2379 snapshot save snapshot.db / kill $P1 $P2 $P3; cp -a n1.etcd n1.copy \
        / restore n1 --initial-cluster n1=http://n1:2380 / etcd $N1";
    assert_eq!(
        verdict("two-answers", spread).blames.iter().map(|(line, _)| *line).collect::<Vec<_>>(),
        [1]
    );
}

#[test]
fn debrief_blames_the_restore_of_a_wrong_file_and_not_the_start() {
    let old = "etcdctl snapshot save snapshot.db / kill $P1 $P2 $P3 / restore n1 --initial-cluster n1=http://n1:2380 / ls / etcd $N1";
    let text = "cluster etcd nodes=3 seed=1 version=3.5.30\n3s on n1 snapshot save old.db\n4s put a 1\n9s end\nplay shell 'x'\ngoal 'y' lost-writes 0";
    let wrong: Vec<String> = lines(old)
        .iter()
        .map(|line| line.replace("restore snapshot.db", "restore old.db"))
        .collect();
    let blames = attempt(&Scenario::parse(text).unwrap(), &wrong).check().blames.clone();
    assert_eq!(blames.iter().map(|(line, _)| *line).collect::<Vec<_>>(), [2]);
}

/// Returns the verdict on a solution with another line before its line `at`.
fn verdict_with(name: &str, at: usize, line: &str) -> Verdict {
    let mut lines = solution(name);
    lines.insert(at, line.to_owned());
    attempt(&exercise(name), &lines).check().clone()
}

#[test]
fn verdict_ignores_harmless_commands_anywhere_in_a_solution() {
    let harmless = "etcdctl --endpoints=$ALL put own 1; etcdctl --endpoints=n3:2379 put own 2; etcdctl del none; ls *.log";
    for name in NAMES {
        let places = (0..=solution(name).len()).step_by(reference::by_tier(99, 1));
        for at in places {
            assert_eq!(misses(&verdict_with(name, at, harmless)), "", "{name}, before line {at}");
        }
    }
}

#[test]
fn verdict_names_the_keys_that_a_command_has_destroyed() {
    let harmful = ["del '' --prefix", "del k2", "put k2 other"];
    for (name, command) in NAMES
        .into_iter()
        .flat_map(|name| harmful.map(|one| (name, one)))
        .step_by(reference::by_tier(7, 1))
    {
        let at = solution(name).len();
        let verdict =
            verdict_with(name, at, &format!("sleep 10; etcdctl --endpoints=$ALL {command}"));
        assert!(
            !verdict.is_passed() && misses(&verdict).contains("`k"),
            "{name}, {command}: {}",
            misses(&verdict)
        );
    }
    let verdict = verdict_with("member-down", 1, "etcdctl del '' --prefix");
    assert_eq!(misses(&verdict), "your commands deleted or changed `k1`, `k2`, `k3`");
    assert_eq!(verdict.blames[0].0, 1);
    let emptied = "etcdctl del '' --prefix / etcdctl compact $(etcdctl get a -w fields | grep Revision | cut -d' ' -f3) \
        / etcdctl defrag --cluster / etcdctl alarm disarm";
    assert!(misses(&self::verdict("writes-refused", emptied)).contains("the key `big` is gone"));
}

#[test]
fn verdict_names_a_forced_server_and_a_server_apart() {
    let mut lines = solution("no-leader");
    lines.remove(2);
    let forced = attempt(&exercise("no-leader"), &lines).check().clone();
    assert_eq!(
        forced.headline.to_string(),
        "Repaired, but n1 still runs with --force-new-cluster."
    );
    let apart = verdict("member-down", "etcd $N4");
    assert_eq!(
        apart.misses[4].as_ref().unwrap().to_string(),
        "n4 is running, but is not a member of this cluster"
    );
}

#[test]
fn terminal_without_goals_lets_no_lease_expire_between_lines() {
    let lines = ["L=$(etcdctl lease grant 5 | cut -d' ' -f2)", "etcdctl put a 1 --lease $L"]
        .map(str::to_owned);
    assert_eq!(
        attempt(&exercise("terminal"), &lines).view().entries[1].output,
        [(false, "OK\n".to_owned())]
    );
}

#[test]
fn attempts_go_back_and_replay_from_their_scenario() {
    let typed =
        ["etcdctl put a \\\n 'b c'", "etcdctl watch a --rev=1", "^C", "ps"].map(str::to_owned);
    let mut whole = attempt(&exercise("slow-writes"), &typed);
    let shared = Scenario::parse(&whole.scenario().to_string()).expect("the attempt is a scenario");
    assert_eq!(attempt(&shared, &[]).view(), whole.view());
    let labels: Vec<String> = whole.view().entries.into_iter().map(|entry| entry.label).collect();
    assert_eq!(labels, ["put", "watch", "^C", "ps"]);
    whole.go_back(2);
    assert!(whole.is_blocked());
    assert_eq!(
        whole.world().fingerprint(),
        attempt(&exercise("slow-writes"), &typed[..2]).world().fingerprint()
    );
}

#[test]
#[ignore = "long tier: plays 320 attempts"]
fn exercises_survive_mistyped_and_reordered_solutions() {
    let mut dice = 1_u64;
    let mut roll = |sides: usize| {
        dice = dice.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(dice >> 33).expect("it has 31 bits") % sides
    };
    let all: Vec<String> = NAMES.into_iter().flat_map(solution).collect();
    let words: Vec<&str> = all
        .iter()
        .flat_map(|line| line.split(' '))
        .chain(["''", "é", "..", "/", "-1", "n9"])
        .collect();
    for name in NAMES.repeat(40) {
        let mut lines = solution(name);
        for _ in 0..3 {
            lines.insert(roll(lines.len() + 1), all[roll(all.len())].clone());
            let at = roll(lines.len());
            let mut line: Vec<&str> = lines[at].split(' ').collect();
            let place = roll(line.len());
            line[place] = words[roll(words.len())];
            lines[at] = line.join(" ");
        }
        let mut attempt = attempt(&exercise(name), &lines);
        let verdict = attempt.check().clone();
        assert_eq!(
            verdict.is_passed(),
            verdict.headline.to_string().starts_with("Repaired"),
            "{lines:#?}"
        );
        let recorded = Scenario::parse(&attempt.world().recorded().to_string())
            .expect("the recording is valid");
        let mut replay = sim::World::of_scenario(&recorded);
        replay.run_to_event(attempt.world().event());
        assert_eq!(replay.fingerprint(), attempt.world().fingerprint(), "{name}: {lines:#?}");
    }
}
