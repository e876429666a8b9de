//! Tests that every note of every gallery story is reached, matches the view at that note, and fits the story layout.

mod claims;
mod course;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Mutex, OnceLock};

use sim::scenario::{
    Action, Cue, Expected, Line, Question, Remark, Runs, Statement, is_translation,
};
use sim::view::{Condition, HighlightView, Inside, Query, View};
use sim::{Scenario, World};
use sim_tools::timeline::Timeline;
use sim_tools::viewer::Viewer;

/// The scenarios that the gallery lists with a reading time, by name, in the groups that start with one of `marks`.
pub(crate) fn listed(marks: &[char]) -> Vec<(String, Scenario)> {
    let www = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../www");
    let gallery = std::fs::read_to_string(www.join("gallery.txt")).expect("there is a gallery");
    let (mut found, mut is_wanted) = (Vec::new(), false);
    for (name, _) in gallery.lines().filter_map(|line| line.split_once(' ')) {
        if name.len() == 1 {
            is_wanted = name.starts_with(marks);
        } else if is_wanted {
            let text = std::fs::read_to_string(www.join(format!("scenarios/{name}.scn")));
            let scenario = Scenario::parse(&text.expect("it is there")).expect("it can be read");
            found.extend(scenario.challenge.is_none().then(|| (name.to_owned(), scenario)));
        }
    }
    found
}

fn stories() -> Vec<(String, Scenario)> {
    listed(&['+', '=', '-'])
}

pub(crate) fn lessons() -> Vec<(String, Scenario)> {
    listed(&['+'])
}

/// The story as it is, and without its bug if it has one.
pub(crate) fn versions(scenario: Scenario) -> Vec<Scenario> {
    let mut fixed = scenario.clone();
    fixed.lines.retain(|line| !line.is_bug());
    if fixed == scenario { vec![scenario] } else { vec![scenario, fixed] }
}

/// A note of a story, with the data that the web app draws there.
pub(crate) struct Note {
    cue: Cue,
    remark: Remark,
    view: View,
    pub(crate) world: World,
    /// The note's conditions that are false there. A `then` note has the conditions of the note before it.
    unmet: Vec<String>,
    /// Whether those conditions say that a server is down or has exited.
    awaits_outage: bool,
}

impl Note {
    pub(crate) fn text(&self) -> &str {
        &self.view.cluster.narration.as_ref().expect("a note has a sentence").text
    }
}

/// The notes and questions that apply to this version of a story.
fn remarks(scenario: &Scenario) -> impl Iterator<Item = (&Cue, &Remark)> {
    let other = if scenario.lines.iter().any(Line::is_bug) { Runs::Fixed } else { Runs::Broken };
    scenario.lines.iter().filter_map(move |line| {
        let Statement::Say(_, cue, remark) = &line.statement else { return None };
        let is_note = matches!(remark, Remark::Note(_) | Remark::Ask(_));
        (cue.runs != other && is_note).then_some((&**cue, remark))
    })
}

/// Returns the notes that a story reaches. Six tests read every lesson, so each story is played only once.
pub(crate) fn play(scenario: &Scenario) -> &'static [Note] {
    static PLAYED: Mutex<BTreeMap<String, &OnceLock<Vec<Note>>>> = Mutex::new(BTreeMap::new());
    let empty = || &*Box::leak(Box::default());
    let notes = *PLAYED.lock().unwrap().entry(scenario.to_string()).or_insert_with(empty);
    notes.get_or_init(|| reached_notes(scenario))
}

fn reached_notes(scenario: &Scenario) -> Vec<Note> {
    let (mut timeline, mut viewer) = (Timeline::new(World::of_scenario(scenario)), Viewer::new());
    let (mut notes, mut when) = (Vec::new(), &Vec::new());
    for (number, (cue, remark)) in (1..).zip(remarks(scenario)) {
        while timeline.shown().is_before_note(number) && timeline.step().is_some() {}
        let world = timeline.shown();
        let Some(at_ns) = world.note_ns(number).filter(|at_ns| *at_ns <= scenario.ends_ns()) else {
            return notes;
        };
        when = if cue.is_then { when } else { &cue.when };
        let unmet = when.iter().filter(|one| !world.meets(one)).map(ToString::to_string).collect();
        let awaits_outage = when.iter().any(|one| {
            one.is_true
                && matches!(
                    one.what,
                    Expected::Down(_) | Expected::Failed(_) | Expected::FailedWith { .. }
                )
        });
        let narration = world.narrate(at_ns);
        let look = narration.as_ref().and_then(|narration| narration.look.as_ref());
        let query = Query {
            node: look.map(|look| look.node),
            entry: look.and_then(|look| look.index),
            has_logs: true,
            has_sheets: true,
            has_storage: true,
            opened: Some(sim::view::Opened::Log),
            ..Query::default()
        };
        let mut view = viewer.view(world, &query);
        (view.cluster.now_ns, view.cluster.narration) = (at_ns, narration);
        notes.push(Note {
            cue: cue.clone(),
            remark: remark.clone(),
            view,
            world: world.clone(),
            unmet,
            awaits_outage,
        });
    }
    notes
}

/// Whether the panel has the server's data, and the entry or key that the note highlights.
fn is_drawn(note: &Note, look: &HighlightView) -> bool {
    let Some(server) = &note.view.server else { return false };
    let is_up = matches!(server.summary.condition, Condition::Up | Condition::Booting);
    let is_entry = |shown: Option<u64>| look.index.is_none() || look.index == shown;
    match (look.panel.as_str(), &server.inside) {
        ("logs", _) => note.view.logs.get(look.node.index()).is_some_and(|log| {
            look.index.is_none_or(|index| index > log.current().base.0 && index <= log.last().0)
        }),
        ("wal", _) => claims::record(&note.view)
            .is_some_and(|record| is_entry(record.index) || record.piece.damage.is_some()),
        ("raft" | "loop", Inside::Etcd(_)) => {
            let raft = crate::support::raft_log(&note.world, look.node, look.index);
            is_up && is_entry(raft.and_then(|raft| Some(raft.entry?.index)))
        }
        ("keys", inside) => {
            let has = |key: &str| inside.values().iter().any(|(one, _)| *one == key);
            is_up && awaited_key(&note.cue).is_none_or(has)
        }
        ("sessions", Inside::Zookeeper(_)) | ("over-time", _) => is_up,
        ("storage" | "messages" | "crash-test" | "database", _) => is_up || note.awaits_outage,
        ("ensemble", Inside::Zookeeper(zookeeper)) => !zookeeper.ensemble.is_empty(),
        ("recovery", _) => server.summary.boots > 1,
        ("console", _) => {
            let clients = note.world.clients();
            let watchers = note.view.cluster.clients.watchers.len();
            clients.ended().count() + clients.all_pending().len() + watchers > 0
        }
        _ => false,
    }
}

/// The first key that a note expects to have a value.
fn awaited_key(cue: &Cue) -> Option<&str> {
    cue.when.iter().filter(|condition| condition.is_true).find_map(|condition| {
        let Expected::Value { key, .. } = &condition.what else { return None };
        Some(key.as_str())
    })
}

/// Whether the highlighted server is part of the right answer.
fn gives_away(question: &Question, look: &HighlightView) -> bool {
    let answer = question.right.map_or("", |right| &question.answers[right]);
    answer.split(|sign: char| !sign.is_alphanumeric()).any(|word| word == look.node.to_string())
}

fn faults_of(note: &Note) -> Vec<String> {
    let look = note.view.cluster.narration.as_ref().and_then(|narration| narration.look.as_ref());
    let Some(look) = look else { return vec!["it has no `look`".to_owned()] };
    let claims = claims::false_claims(note.text(), &note.view);
    let mut faults: Vec<String> = claims.iter().map(|claim| format!("false: {claim}")).collect();
    faults.extend(note.unmet.iter().map(|condition| format!("`{condition}` is false")));
    if !is_drawn(note, look) {
        faults.push(format!("{} of {} lacks what the note points at", look.panel, look.node));
    }
    if matches!(&note.remark, Remark::Ask(question) if gives_away(question, look)) {
        faults.push(format!("highlighting {} gives the answer away", look.node));
    }
    faults
}

#[test]
fn every_note_is_reached_and_true_of_its_view() {
    let mut wrong = Vec::new();
    for (name, scenario) in stories() {
        for version in versions(scenario) {
            let name = format!("{name}, bug {}", version.lines.iter().any(Line::is_bug));
            let (notes, of) = (play(&version), remarks(&version).count());
            if notes.len() < of || of == 0 {
                wrong.push(format!("{name}: note {} of {of} is not reached", notes.len() + 1));
            }
            let mut last_ns = None;
            for (number, note) in (1..).zip(notes) {
                let mut faults = faults_of(note);
                // The web app finds a note by its time.
                if last_ns.replace(note.view.cluster.now_ns) == last_ns {
                    faults.push("it has the time of the note before".to_owned());
                }
                let line = |fault| format!("{name}, note {number}: {fault}: {}", note.text());
                wrong.extend(faults.iter().map(line));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_false_claim_is_found() {
    let text = "cluster etcd nodes=3 seed=1\n2s isolate n1\n2s on n1 put a b\n\
                2.1s when log n1 9 2 look logs n1 9 note here\n3s end\n";
    let notes = play(&Scenario::parse(text).expect("it can be read"));
    let false_claims = |text| claims::false_claims(text, &notes[0].view);
    let true_text =
        "n1 is the leader in term 2, and n1 is isolated. Entry 9 is on one of three disks.";
    assert_eq!(false_claims(true_text), [""; 0]);
    assert_eq!(false_claims("Try entry 10. Is it true that n2 is down?"), [""; 0]);
    for claim in [
        "n2 is the leader",
        "n3 is down",
        "n2 is isolated",
        "term 3",
        "entry 10",
        "entry 9 is committed",
        "on two of three disks",
        "all three logs match",
    ] {
        assert_eq!(false_claims(claim), [claim]);
    }
    assert_eq!(false_claims("This violates Leader Completeness (R4)."), ["violates R4"]);
}

#[test]
fn every_text_fits_its_place_on_the_screen() {
    let mut long = Vec::new();
    for (name, scenario) in stories() {
        for line in &scenario.lines {
            let Statement::Say(_, _, remark) = &line.statement else { continue };
            let texts = match remark {
                Remark::Note(text) => vec![(text, 150)],
                Remark::Meanwhile(text) => vec![(text, 80)],
                Remark::Reason(_, text) => vec![(text, 110)],
                Remark::Stage(_) => Vec::new(),
                Remark::Try(one) => vec![(&one.task, 150), (&one.result, 200)],
                Remark::Ask(Question { text, answers, .. }) => {
                    answers.iter().map(|answer| (answer, 30)).chain([(text, 110)]).collect()
                }
            };
            let too_long = texts.into_iter().filter(|(text, max)| text.chars().count() > *max);
            long.extend(too_long.map(|(text, max)| format!("{name}, over {max}: {text}")));
        }
    }
    assert!(long.is_empty(), "{}", long.join("\n"));
}

#[test]
fn the_first_note_announces_an_injected_bug() {
    // The wording of `stale-read` names its bug in the last note.
    for (name, scenario) in stories().into_iter().filter(|(name, _)| name != "stale-read") {
        for version in versions(scenario) {
            let first = remarks(&version).next().map(|(_, remark)| remark);
            let announces =
                matches!(first, Some(Remark::Note(text)) if text.contains("an injected bug"));
            assert_eq!(announces, version.lines.iter().any(Line::is_bug), "{name}: {first:?}");
        }
    }
}

#[test]
fn every_note_waits_for_a_condition() {
    for (name, scenario) in stories() {
        for line in &scenario.lines {
            let is_timed = match &line.statement {
                Statement::Comment(text) => !is_translation(text),
                Statement::Say(_, cue, remark) => {
                    cue.is_timed() && matches!(remark, Remark::Note(_) | Remark::Ask(_))
                }
                Statement::At(..) | Statement::AtEnd(_) | Statement::End(_) => false,
            };
            assert!(!is_timed, "{name}, line {}: {line}", line.number);
        }
    }
}

#[test]
fn the_last_note_comes_after_the_last_action() {
    for (name, scenario) in stories() {
        let acts = |line: &Line| {
            let Statement::At(_, action) = &line.statement else { return false };
            !matches!(action, Action::Expect(_))
        };
        let is_told = |line: &Line| matches!(line.statement, Statement::Say(..));
        let place = |is_it: &dyn Fn(&Line) -> bool| scenario.lines.iter().rposition(is_it);
        assert!(place(&acts) < place(&is_told), "{name} has an action after its last note");
    }
}
