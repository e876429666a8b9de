//! A lesson's claim about a write or a file holds in the same experiment as a stage's.

use sim::scenario::{Remark, SECOND_NS, Statement};
use sim::view::Claim::{
    AheadOf, Committed, DatabaseAt, DoesNotStart, DoesNotSurvive, Dropped, HasFile, Keeps, Lost,
    NoQuorum, OnMajority, Shows, Shrunk, Survives,
};
use sim::view::{Claim, Label, LoggedWrite, Saved};
use sim::{Node, World};

use super::{WORDS, experiment};
use crate::stories::{Note, lessons, listed, play, versions};
use crate::support::{run_for, scenario, typed};

const N1: Node = Node(1);
const N2: Node = Node(2);
const N3: Node = Node(3);
/// Stands for the event of the note before.
const BEFORE: u64 = 0;

/// A lesson, a part of a note's text, and what it claims.
type Row = (&'static str, &'static str, fn(&World) -> Claim);

const ROWS: &[Row] = &[
    ("three-servers", "color=blue is committed", |at| Committed(write(at, "blue"))),
    ("a-write", "Could a power cut still lose it", |at| DoesNotSurvive(N1, write(at, "dog"))),
    ("a-write", "onto n1’s disk", |at| Survives(N1, write(at, "dog"))),
    ("a-write", "not a majority yet", |at| OnMajority(N1, write(at, "dog"), false)),
    ("a-write", "A majority has synced", |at| OnMajority(N1, write(at, "dog"), true)),
    ("a-write", "it is committed", |at| Committed(write(at, "dog"))),
    ("a-write", "waits in memory", |_| Keeps(N1, Saved::Database(12), false)),
    ("a-write", "goes to the *database*", |_| Keeps(N1, Saved::Database(12), true)),
    ("power-cut", "not in the database yet", |_| Keeps(N1, Saved::Database(12), false)),
    ("power-cut", "pet=fox is not synced", |at| DoesNotSurvive(N1, write(at, "fox"))),
    ("power-cut", "pet=dog survived", |at| Shows(N1, write(at, "dog"), true)),
    ("power-cut", "pet=fox is gone", |at| Lost(write(at, "fox"))),
    ("inside-the-wal", "share the next one", |at| DoesNotSurvive(N1, write(at, "red"))),
    ("inside-the-wal", "What does a restart do", |_| DoesNotStart(N2)),
    ("inside-the-wal", "*purge*", |_| HasFile(N1, format!("{0:016}-{0:016}.wal", 0), false)),
    ("database-commit", "database has its value", |at| Survives(N1, write(at, "cat"))),
    ("database-commit", "overwrites no page", |_| DatabaseAt(N1, 8)),
    ("database-commit", "old tree is whole", |_| DatabaseAt(N1, 8)),
    ("database-commit", "includes entry 55", |_| Keeps(N1, Saved::Database(55), true)),
    ("database-commit", "the copies are synced", |_| Keeps(N1, Saved::Database(56), false)),
    ("database-commit", "the new tree is the", |_| Keeps(N1, Saved::Database(56), true)),
    ("early-answer", "sure to keep", |at| DoesNotSurvive(N2, write(at, "red"))),
    ("early-answer", "only one disk", |at| OnMajority(N1, write(at, "red"), false)),
    ("early-answer", "majority has lost it", |at| OnMajority(N2, write(at, "red"), false)),
    ("early-answer", "a majority of the disks", |at| OnMajority(N2, write(at, "blue"), true)),
    ("why-fsync", "pet=cat is on disk", |at| Survives(N1, write(at, "cat"))),
    ("why-fsync", "sure to survive", |at| DoesNotSurvive(N1, write(at, "dog"))),
    ("why-fsync", "it is lost", |at| Lost(write(at, "dog"))),
    ("why-fsync", "pet=fox is on disk", |at| Survives(N1, write(at, "fox"))),
    ("lost-or-kept", "write is lost", |at| Lost(write(at, "red"))),
    ("lost-or-kept", "write is kept", |at| OnMajority(N3, write(at, "round"), true)),
    ("snapshot-and-tail", "saves its effect", |_| Keeps(N1, Saved::Database(1001), true)),
    ("snapshot-and-tail", "drops old entries", |_| Keeps(N1, Saved::Snapshot(1001), true)),
    ("snapshot-and-tail", "The last 100 stay", |_| Dropped(N1, 901)),
    ("raft-log", "Until it is synced", |at| DoesNotSurvive(N1, write(at, "cat"))),
    ("raft-log", "After the fsync", |at| Survives(N1, write(at, "cat"))),
    ("file-size", "no shorter", |_| shrunk(false)),
    ("file-size", "is shorter", |_| shrunk(true)),
    ("figure-8", "on two of three disks", |_| Survives(N1, photo())),
    ("figure-8", "and answers OK", |_| Shows(N1, photo(), true)),
    ("figure-8", "is lost", |_| Lost(photo())),
    ("membership", "Two of four is no majority", |_| NoQuorum),
    ("membership", "it is committed", |at| Committed(write(at, "blue"))),
    ("etcd-and-zookeeper", "first sync", |at| Survives(N1, write(at, "dog"))),
    ("zookeeper-beside", "is in the log", |at| Survives(N3, write(at, "dog"))),
    ("ensemble-highest-zxid", "is higher than n2’s", |_| AheadOf(N1, N2)),
    ("zookeeper-log", "It is not synced", |at| DoesNotSurvive(N1, write(at, "dog"))),
    ("zookeeper-log", "`commit` syncs", |at| Survives(N1, write(at, "dog"))),
];

/// Returns the last write of a value.
fn write(world: &World, value: &str) -> LoggedWrite {
    let all = world.trails().all().filter_map(|trail| world.trails().logged(trail.request));
    all.filter(|write| write.label.to_string().ends_with(value)).last().expect(value)
}

/// The write of a load has no trace.
fn photo() -> LoggedWrite {
    let (label, key) = (Label::put(b"photo", &vec![b'0'; 1_000_000]), Some("photo".to_owned()));
    LoggedWrite { index: 9, term: 2, label, key, deleted: None, revision: Some(2) }
}

fn shrunk(is_so: bool) -> Claim {
    Shrunk { node: N1, since: BEFORE, has_fewer_pages: is_so, is_shorter: is_so }
}

/// Returns the false claims of a note, and the phrases that lack one.
fn faults(note: &Note, before: &Note, claims: &[Claim]) -> Vec<String> {
    let world_at = |event| if event == BEFORE { &before.world } else { &note.world }.clone();
    let is_false = |claim: &&Claim| !experiment::confirms(claim, note.world.event(), &world_at);
    let unclaimed = WORDS.iter().filter(|(_, kind)| !claims.iter().any(kind));
    let unclaimed =
        unclaimed.flat_map(|(phrases, _)| *phrases).filter(|it| note.text().contains(**it));
    let wrong = claims.iter().filter(is_false).map(|claim| format!("false: {claim:?}"));
    wrong.chain(unclaimed.map(|phrase| format!("no claim for `{phrase}`"))).collect()
}

#[test]
fn claims_of_lessons_hold() {
    let beside = listed(&['-']).into_iter().filter(|(name, _)| name == "zookeeper-beside");
    let (mut unused, mut wrong) = (ROWS.to_vec(), Vec::new());
    for (name, scenario) in lessons().into_iter().chain(beside) {
        for notes in versions(scenario).iter().map(play) {
            for (at, note) in notes.iter().enumerate() {
                let applies = |row: &Row| row.0 == name && note.text().contains(row.1);
                unused.retain(|row| !applies(row));
                let claims: Vec<Claim> =
                    ROWS.iter().filter(|row| applies(row)).map(|row| row.2(&note.world)).collect();
                let faults = faults(note, &notes[at.saturating_sub(1)], &claims);
                wrong.extend(faults.iter().map(|fault| format!("{name}/{}: {fault}", at + 1)));
            }
        }
    }
    wrong.extend(unused.iter().map(|(name, text, _)| format!("{name} does not say `{text}`")));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Starts a stopped ZooKeeper server with only its newest snapshot, and the logs that an answer of the lesson on
/// autopurge keeps. Returns its data, or `None` if those logs lack a transaction after the snapshot's zxid. Whether the
/// fuzzy snapshot has that transaction anyway is a race.
fn data_after_cleanup(stopped: &World, answer: &str) -> Option<Vec<Option<Vec<u8>>>> {
    let mut world = stopped.for_trials();
    let disk = world.disk_mut(N1);
    let files_of = |prefix: &str| -> std::collections::BTreeMap<u64, String> {
        let zxid = |name: &str| u64::from_str_radix(name.strip_prefix(prefix)?, 16).ok();
        disk.files()
            .into_iter()
            .filter_map(|(path, file)| Some((zxid(&file.name)?, path)))
            .collect()
    };
    let mut snapshots = files_of("snapshot.");
    let logs = files_of("log.");
    let (snapshot, _) = snapshots.pop_last().unwrap();
    let first_kept = match answer {
        "All of them" => logs.keys().next(),
        "Only the newest" => logs.keys().next_back(),
        "The log it began in, and later" => logs.keys().rfind(|first| **first <= snapshot),
        other => panic!("no rule for `{other}`"),
    };
    let first_kept = first_kept.filter(|first| **first <= snapshot + 1)?;
    for (_, path) in logs.range(..first_kept).chain(&snapshots) {
        disk.remove(path).unwrap();
    }
    typed(&mut world, "restart n1");
    run_for(&mut world, 1);
    let server = world.machine(N1).server().expect("it starts");
    let value = |node| server.value(format!("/node-{node}").as_bytes());
    Some((1..=200).map(value).collect())
}

#[test]
fn files_that_the_autopurge_lesson_keeps_have_every_write() {
    let lesson = scenario(include_str!("../../../../../../www/scenarios/zookeeper-autopurge.scn"));
    let question = lesson.lines.iter().find_map(|line| {
        let Statement::Say(_, _, Remark::Ask(question)) = &line.statement else { return None };
        Some(question)
    });
    let question = question.unwrap();
    // The first snapshot under load is taken at 24 s.
    let mut world = World::of_scenario(&lesson);
    world.run_until(26 * SECOND_NS);
    world.cancel_actions();
    typed(&mut world, "stop n1");
    run_for(&mut world, 1);
    let all = data_after_cleanup(&world, "All of them");
    assert!(all.as_ref().is_some_and(|values| values.iter().all(Option::is_some)));
    assert_eq!(data_after_cleanup(&world, &question.answers[question.right.unwrap()]), all);
    assert!(data_after_cleanup(&world, "Only the newest").is_none(), "it can lose a write");
}
