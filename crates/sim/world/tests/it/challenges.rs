//! Tests the verdicts of the course's challenges, and the rules of turn-based play.

use sim::Scenario;
use sim::link::Link;
use sim_tools::challenge::{Attempt, is_same};

/// Each challenge's name, a solution other than its own, and a near miss. Semicolons separate moves.
const CASES: [(&str, &str, &str); 12] = [
    (
        "take-the-lead",
        "restart n3; crash n2; crash n1; restart n1; campaign n3",
        // n3 has not caught up.
        "crash n1; restart n3; campaign n3",
    ),
    (
        "timed-out",
        "crash n3; restart n1; campaign n1; on n2 get color",
        // The new leader overwrites blue.
        "campaign n2; restart n1; campaign n1; on n1 get color",
    ),
    (
        "two-of-five",
        "crash n1; crash n2; restart n3; restart n4; restart n5; campaign n5; on n4 get color",
        // n2 has blue, and commits it.
        "crash n1; restart n3; restart n4; campaign n2; on n2 get color",
    ),
    (
        "ok-means-ok",
        "disk stall n2; on n1 put color blue; crash n2; crash n1; restart n3; restart n2; campaign n3; on n3 get color",
        // n2 has synced blue.
        "on n1 put color blue; crash n1; crash n2; restart n2; restart n3; campaign n2; on n2 get color",
    ),
    (
        "one-new-disk",
        "crash n2; crash n1; wipe n2; restart n2; restart n3; campaign n3; on n2 get color",
        // n2 still has its disk.
        "crash n1; restart n3; campaign n3; campaign n2; on n3 get color",
    ),
    (
        "no-appends",
        "on n1 put size 1; on n1 put size 1; snapshot take n2; snapshot take n1; on n3 get color --consistency=s",
        // Only the leader sends snapshots.
        "on n1 put size 1; snapshot take n2; on n3 get color --consistency=s",
    ),
    (
        "the-watcher",
        "isolate n3; on n1 put color blue; on n1 put color blue; on n1 put color blue; on n1 compact; crash n3",
        // The revision that the watch needs next is the one that the compaction keeps.
        "isolate n3; on n1 put color blue; on n1 compact; crash n3",
    ),
    (
        "old-news",
        "pause n1; isolate n1; campaign n3; on n2 put color blue; resume n1; on n1 get color",
        // A running leader steps down while the election is held.
        "isolate n1; campaign n2; on n2 put color blue; on n1 get color",
    ),
    (
        "two-leaders",
        "crash n3 during vote-granted; campaign n2; crash n2; restart n3; restart n1; campaign n1",
        // n2 has the first leader's entry, so the second election is for a later term.
        "campaign n3; crash n3; crash n2; restart n1; restart n2; campaign n2",
    ),
    (
        "figure-8",
        "crash n2 during replication; campaign n1; on n1 get photo --keys-only --consistency=s; crash n1; restart n3; restart n2; campaign n3; on n2 get photo --keys-only",
        // n2 also gets the leader's entry of the new term, and refuses its vote to n3.
        "campaign n1; on n1 get photo --keys-only --consistency=s; crash n1; restart n3; campaign n3; on n3 get photo --keys-only",
    ),
    (
        "two-owners",
        "as A get /lock; isolate n1; wait; as B create -e /lock B; as A get /lock",
        // A reads before B has the lock.
        "isolate n1; wait; as A get /lock; as B create -e /lock B",
    ),
    (
        "dead-owner",
        "wait; kill n3; restart n3; wait; kill n2; wait; as B create -e /lock B",
        // B is refused by its own lock.
        "wait; wait; wait; as B create -e /lock B; as B create -e /lock B",
    ),
];

fn text(name: &str) -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/scenarios/challenge");
    std::fs::read_to_string(format!("{folder}/{name}.scn")).expect("it is there")
}

fn parsed(text: &str) -> Scenario {
    Scenario::parse(text).unwrap_or_else(|error| panic!("{error}"))
}

fn attempt(scenario: &Scenario, moves: &str) -> Attempt {
    let lines: Vec<String> = moves.split_terminator("; ").map(str::to_owned).collect();
    let challenge = scenario.challenge.as_ref().expect("it is a challenge");
    let moves = challenge.read_moves(&lines, scenario.cluster.context());
    Attempt::new(scenario, &moves.unwrap_or_else(|error| panic!("{error}")), false).unwrap()
}

fn solved(scenario: &Scenario, is_fixed: bool) -> Attempt {
    let challenge = scenario.challenge.as_ref().expect("it is a challenge");
    Attempt::new(scenario, &challenge.solution, is_fixed).unwrap()
}

#[test]
#[ignore = "long tier: slow"]
fn challenge_verdicts_depend_on_the_outcome() {
    let mut wrong = Vec::new();
    for (name, other, near_miss) in CASES {
        let scenario = parsed(&text(name));
        let own = solved(&scenario, false);
        assert_eq!(own.met.last().map(|met| met.1), own.view.best, "{name} has a needless move");
        let without_bug =
            own.view.has_bug.then(|| ("without the bug", solved(&scenario, true), false));
        let plays = [
            ("the solution", own, true),
            ("doing nothing", attempt(&scenario, ""), false),
            ("another solution", attempt(&scenario, other), true),
            ("a near miss", attempt(&scenario, near_miss), false),
        ];
        for (what, played, is_solved) in plays.into_iter().chain(without_bug) {
            if played.view.is_solved() != is_solved {
                let news: Vec<String> = played.news.iter().map(ToString::to_string).collect();
                wrong.push(format!("{name}, {what}: {news:#?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn challenge_news_name_the_event_that_decided_a_move() {
    let figure_8 = "crash n2 during replication; campaign n1; on n1 get photo --keys-only --consistency=s; crash n1; \
                    restart n2; restart n3; campaign n3; on n3 get photo --keys-only --consistency=s";
    for (name, moves, event) in [
        ("figure-8", figure_8, "the goal needs a linearizable read"),
        (
            "old-news",
            "pause n1; campaign n2; isolate n1; resume n1",
            "during its pause. They tell it about term 3.",
        ),
        (
            "timed-out",
            "campaign n2; restart n1",
            "overwrites color=blue on n1. That was its last copy.",
        ),
        (
            "two-of-five",
            "crash n1; restart n3; restart n4; restart n5; campaign n3",
            "overwrites color=blue on n2.",
        ),
        (
            "take-the-lead",
            "crash n1; restart n3; campaign n3",
            "n1 is down. n2 refuses: it has entry 10, and n3 does not.",
        ),
        ("two-owners", "isolate n1; wait", "A’s session expires, so the leader deletes /lock."),
        ("dead-owner", "wait; wait", "A’s session expires, so the leader deletes /lock."),
    ] {
        let news = attempt(&parsed(&text(name)), moves).view.news.to_string();
        assert!(news.contains(event), "{name}: {news}");
        // In two-of-five, n1 is down and still has a copy.
        assert_eq!(news.contains("last copy"), name == "timed-out", "{name}: {news}");
    }
}

#[test]
fn challenge_offers_no_election_under_a_working_leader() {
    let scenario = parsed(&text("old-news"));
    let can_campaign = |moves| {
        let choices = attempt(&scenario, moves).view.choices;
        ["campaign n1", "campaign n2"]
            .map(|line| choices.iter().any(|(one, can)| *can && one.line == line))
    };
    assert_eq!(can_campaign(""), [false, false]);
    assert_eq!(can_campaign("isolate n2"), [false, true]);
    assert_eq!(can_campaign("isolate n1"), [true, true]);
    assert_eq!(can_campaign("pause n1"), [false, true]);
}

/// Moves that lead into a dead end with their last one.
const DEAD_ENDS: [(&str, &str); 9] = [
    ("timed-out", "campaign n2"),
    ("timed-out", "campaign n3"),
    ("two-of-five", "crash n1; restart n3; restart n4; campaign n2"),
    ("ok-means-ok", "on n1 put color blue"),
    ("one-new-disk", "restart n3"),
    ("old-news", "on n1 put color blue"),
    ("figure-8", "campaign n1"),
    ("two-owners", "isolate n1; wait; as B create -e /lock B; heal"),
    ("dead-owner", "wait; wait"),
];

#[test]
fn challenge_announces_a_dead_end_at_the_move_that_leads_there() {
    for (name, moves) in DEAD_ENDS {
        let view = attempt(&parsed(&text(name)), moves).view;
        assert_eq!(
            view.dead_end.map(|(number, _)| number),
            Some(view.moves.len()),
            "{name}: {moves}"
        );
    }
}

#[test]
#[ignore = "long tier: slow"]
fn challenge_in_a_dead_end_is_solved_by_no_later_moves() {
    for (name, moves) in DEAD_ENDS {
        let scenario = parsed(&text(name));
        let challenge = scenario.challenge.as_ref().unwrap();
        let solution: Vec<String> = challenge.solution.iter().map(ToString::to_string).collect();
        // Each allowed move is tried before each end of the solution.
        for (first, skipped) in
            challenge.allowed.iter().flat_map(|one| [(one, 0), (one, solution.len() / 2)])
        {
            let moves = format!("{moves}; {first}; {}", solution[skipped..].join("; "));
            assert!(!attempt(&scenario, &moves).view.is_solved(), "{name}: {moves}");
        }
    }
}

#[test]
fn challenge_solutions_use_only_enabled_buttons_and_pass_no_dead_end() {
    for (name, ..) in CASES {
        let scenario = parsed(&text(name));
        let solution = &scenario.challenge.as_ref().unwrap().solution;
        for (done, next) in solution.iter().enumerate() {
            let view = Attempt::new(&scenario, &solution[..done], false).unwrap().view;
            assert_eq!(view.dead_end, None, "{name}, before {next}");
            let choices = view.choices;
            let is_enabled = choices.iter().any(|(one, can)| *can && one.line == next.to_string());
            assert!(is_enabled, "{name}: {next}");
        }
    }
}

#[test]
fn challenge_links_carry_the_rules_and_the_moves() {
    for (name, ..) in CASES {
        let mut scenario = parsed(&text(name));
        let challenge = scenario.challenge.as_mut().unwrap();
        challenge.moves = challenge.solution.clone();
        let again =
            Link::decode(&Link::new(scenario.clone(), 0, None, String::new()).encode().unwrap())
                .unwrap()
                .scenario;
        assert_eq!(again.challenge, scenario.challenge, "{name}");
        assert!(is_same(&scenario, &again), "{name}");
    }
}

#[test]
fn challenge_with_edited_rules_is_another_challenge() {
    let text = text("ok-means-ok");
    let is_same_after = |old: &str, new: &str| {
        assert!(text.contains(old), "{old}");
        is_same(&parsed(&text), &parsed(&text.replacen(old, new, 1)))
    };
    assert!(is_same_after("# OK means OK", "# Mine"));
    assert!(!is_same_after("'get color' red", "'get color' blue"));
    assert!(!is_same_after("'on n1 put color red' 'crash n3'", "'on n1 put color red'"));
    assert!(!is_same_after("allow crash", "allow wipe crash"));
    assert!(!is_same_after("acknowledge-before-fsync", "local-read"));
    assert!(!is_same_after("seed=1", "seed=2"));
}

#[test]
fn challenge_lines_in_the_wrong_form_get_a_clear_error() {
    let rules = "play turns x\ngoal g leader n2\nallow crash\n";
    let crashes = |count| format!("{rules}moves{}\n", " 'crash n1'".repeat(count));
    for (lines, message) in [
        ("goal g leader n2\n".to_owned(), "a `play` line before it"),
        ("play turns x\nallow crash\n".to_owned(), "has no `goal` line"),
        ("play turns x\ngoal g leader n2\n".to_owned(), "has no `allow` line"),
        (format!("{rules}setup 'crash n1'\n"), "misplaced `setup` line"),
        (format!("{rules}moves 'restart n1'\n"), "this move is not allowed"),
        (format!("{rules}allow 'bug local-read'\n"), "not a move"),
        (format!("{rules}1s crash n1\n"), "a challenge cannot continue with"),
        (crashes(21), "at most 20"),
    ] {
        let error = Scenario::parse(&format!("cluster etcd nodes=3\n{lines}")).unwrap_err();
        assert!(error.to_string().contains(message), "{lines}{error}");
    }
    parsed(&format!("cluster etcd nodes=3\n{}", crashes(20)));
    let error = Scenario::parse(&format!("cluster etcd nodes=9\n{rules}")).unwrap_err();
    assert!(error.to_string().contains("too many servers"), "{error}");
}
