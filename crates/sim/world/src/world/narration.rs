//! Tracks a scenario's story as a list of notes.
//!
//! A note is due at its time or, if it has conditions, after the first event from that time on at which all of them are
//! true. A `then` note is due a nanosecond after the note before it. Notes are reached in order, at most one per event.
//! The last note ends the story.

use std::sync::Arc;

use phrase::{Phrase, say};

use super::World;
use super::notes::{self, Due, Note};
use crate::base::Node;
use crate::scenario::{
    Condition, Expected, Highlight, Line, PARTS, Scenario, Statement, is_translation, title_in,
};
use crate::view::{HighlightView, NarrationView, Staging};

/// The parts that only `hide` hides. A lesson that defines the word "cluster" must still draw one.
const WITHOUT_WORD: [&str; 3] = ["cluster", "fields", "zxid"];

/// How long after its line a jump to a note waits for the note's conditions, in virtual time.
const PATIENCE_NS: u64 = 120_000_000_000;

/// A story's notes, and the progress through them.
#[derive(Clone, Debug, Default)]
pub(super) struct Narration {
    notes: Arc<[Note]>,
    /// For each conditional note reached so far, when its conditions were met.
    met_ns: Vec<u64>,
    /// The source lines of the narration, each with its time.
    lines: Arc<[(u64, Line)]>,
}

/// A note whose conditions are never true at the same time. The story cannot go on past it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Unreached {
    /// The note's number, from 1. Scripts know its key in the CLI's JSON as `step`.
    #[serde(rename = "step")]
    pub note: usize,
    /// Its line in the scenario.
    pub line: u32,
    /// Its conditions.
    pub when: String,
}

impl Unreached {
    /// Says which note it is, and what it waits for.
    pub fn say(&self) -> Phrase {
        let Unreached { note, line, when } = self;
        say!(
            "Note {note} is never reached. Line {line} waits for `{when}`, which does not become true."
        )
    }
}

impl Narration {
    pub(super) fn of(scenario: &Scenario) -> Narration {
        let (notes, lines) = notes::read(scenario);
        Narration { notes: notes.into(), met_ns: Vec::new(), lines: lines.into() }
    }

    /// Removes all notes. The source lines stay in the recording.
    pub(super) fn fall_silent(&mut self) {
        self.notes = [].into();
    }

    /// Whether the story has no notes.
    pub(super) fn is_empty(&self) -> bool {
        self.notes.is_empty()
    }

    /// Returns the time of each note, up to the first note whose conditions have not been met yet.
    fn times(&self) -> impl Iterator<Item = u64> {
        let (mut met, mut last_ns) = (self.met_ns.iter().copied(), 0);
        let time = move |note: &Note| {
            let at_ns = match note.due {
                Due::AtItsTime => note.at_ns,
                Due::AfterActions => note.at_ns + 1,
                Due::WhenMet => met.next()?,
                Due::Then => last_ns + 1,
            };
            last_ns = at_ns.max(last_ns);
            Some(last_ns)
        };
        self.notes.iter().map_while(time)
    }

    /// Returns the number of notes reached at a time.
    pub(super) fn reached(&self, now_ns: u64) -> usize {
        self.times().take_while(|at_ns| *at_ns <= now_ns).count()
    }

    fn meanwhile(&self, place: usize) -> Option<&(u64, String)> {
        self.notes.get(place)?.meanwhile.as_ref()
    }

    /// Returns when a scenario line's remark was shown, if it was.
    pub(super) fn said_ns(&self, line: u32) -> Option<u64> {
        let place = self.notes.iter().position(|note| note.lines.contains(&line))?;
        // A remark after the last action is still within the run.
        self.times()
            .nth(place)
            .map(|at_ns| at_ns - u64::from(self.notes[place].due == Due::AfterActions))
    }

    /// Returns the narration at a time. Before the first note, this is the heading.
    pub(super) fn at(&self, world: &World, now_ns: u64) -> Option<NarrationView> {
        let heading = &world.heading;
        if self.notes.is_empty() {
            return None;
        }
        let number = self.reached(now_ns);
        let note = number.checked_sub(1).map(|place| &self.notes[place]);
        let about = heading.iter().skip(1).filter(|line| !is_translation(line));
        let about = || about.map(|line| line.trim()).collect::<Vec<_>>().join(" ");
        let is_between = self.times().take(number).last() != Some(now_ns);
        let question = note.filter(|_| !is_between).and_then(|note| note.question.as_ref());
        let count = |length: usize| u32::try_from(length).expect("a scenario has few lines");
        let meanwhile = |place| self.meanwhile(place).map_or_default(|it| it.1.clone());
        let introduced = |note: &Note| Some((note.staging.word.clone()?, note.text.clone()));
        Some(NarrationView {
            title: title_in(heading, world.spec().context()).unwrap_or_default().trim().to_owned(),
            text: note.map_or_else(about, |note| note.text.clone()),
            number: count(number),
            is_between,
            of: count(self.notes.len()),
            cause: number.checked_sub(1).map_or_default(meanwhile),
            meanwhile: meanwhile(number),
            upcoming: self.notes.get(number).map_or_default(|next| next.text.clone()),
            look: note
                .and_then(|note| Some(highlight_view(world, note.look.as_ref()?, &note.when))),
            staging: self.staging(number),
            message: note.and_then(|note| awaited_messages(world, &note.when).next()),
            words: self.notes[..number].iter().map(introduced).collect(),
            reasons: note.map_or_default(|note| note.reasons.clone()),
            right: question.and_then(|question| question.right),
            answers: question.map_or_default(|question| question.answers.clone()),
            task: note.and_then(|note| note.task.clone()),
            // The first note only announces the bug.
            fixed_from: (1..)
                .zip(&*self.notes)
                .skip(1)
                .find(|(_, note)| note.is_of_bug)
                .map(|it| it.0),
            unreached: self.unreached(world, number).map(|note| note.say()),
        })
    }

    /// Returns the note after the first `reached`, if the run no longer waits for its conditions.
    fn unreached(&self, world: &World, reached: usize) -> Option<Unreached> {
        let note = self.notes.get(reached).filter(|note| note.due == Due::WhenMet)?;
        let is_over = world.now_ns >= note.at_ns.saturating_add(PATIENCE_NS)
            || world.next_event_ns().is_none();
        (is_over && self.times().nth(reached).is_none()).then(|| Unreached {
            note: reached + 1,
            line: note.lines.first().copied().unwrap_or(0),
            when: note.when.iter().map(ToString::to_string).collect::<Vec<_>>().join(" and "),
        })
    }

    /// Returns the clauses of a note, counted from 1. The last note that hides, shows or introduces a part decides
    /// whether it is hidden. Before that, it is hidden if a later note introduces it. The first note's clauses also apply
    /// before it.
    fn staging(&self, number: usize) -> Staging {
        let (past, later) = self.notes.split_at(number.max(1));
        let introduces = |note: &Note, part: &str| {
            note.staging.word.as_deref() == Some(part) && !WITHOUT_WORD.contains(&part)
        };
        let is_hidden = |part: &&str| {
            let has = |parts: &[String]| parts.iter().any(|own| own == part);
            let shows = |note: &Note| introduces(note, part) || has(&note.staging.show);
            let last = past.iter().rfind(|note| shows(note) || has(&note.staging.hide));
            last.map_or_else(
                || later.iter().any(|note| introduces(note, part)),
                |note| !shows(note),
            )
        };
        Staging {
            follow: past.iter().rev().find_map(|note| note.staging.follow.clone()),
            hide: PARTS.into_iter().filter(is_hidden).map(str::to_owned).collect(),
            figure: past
                .iter()
                .map(|note| &note.staging.figure)
                .rfind(|names| !names.is_empty())
                .cloned()
                .unwrap_or_default(),
            ..past[past.len() - 1].staging.clone()
        }
    }

    /// Merges the narration's lines back into a scenario's lines, by time.
    pub(super) fn merged_with(&self, lines: impl Iterator<Item = Line>) -> Vec<Line> {
        let mut said = self.lines.iter().peekable();
        let mut all = Vec::new();
        for line in lines {
            let at_ns = match &line.statement {
                Statement::At(at_ns, _) | Statement::Say(at_ns, ..) | Statement::End(at_ns) => {
                    *at_ns
                }
                Statement::AtEnd(_) | Statement::Comment(_) => u64::MAX,
            };
            while let Some((_, next)) = said.next_if(|(said_ns, _)| *said_ns <= at_ns) {
                all.push(next.clone());
            }
            all.push(line);
        }
        all.extend(said.map(|(_, rest)| rest.clone()));
        all
    }
}

impl World {
    /// Whether more events must run to reach a note, counted from 1. Gives up after two minutes if the note's
    /// conditions are never met.
    pub fn is_before_note(&self, number: usize) -> bool {
        let until_ns = self.next_event_ns().map_or(u64::MAX, |next_ns| next_ns.saturating_sub(1));
        let reached = self.narration.reached(until_ns.max(self.now_ns));
        let next = self.narration.notes.get(reached).filter(|_| reached < number);
        next.is_some_and(|note| self.now_ns < note.at_ns.saturating_add(PATIENCE_NS))
    }

    /// Finds the first note that the story never reaches. A copy of the world runs on to find out.
    pub fn unreached_note(&self) -> Option<Unreached> {
        let notes = self.narration.notes.len();
        if self.narration.times().count() == notes {
            return None;
        }
        let mut world = self.clone();
        while world.is_before_note(notes) && world.step().is_some() {}
        world.narration.unreached(&world, world.narration.times().count())
    }

    /// Whether a story has stopped for a condition at or after a time, and has moved on since.
    pub fn has_told_since(&self, since_ns: u64) -> bool {
        self.narration.met_ns.iter().any(|met_ns| (since_ns..self.now_ns).contains(met_ns))
    }

    /// Returns the messages in flight that the current note waits for.
    pub fn awaited_messages(&self) -> Vec<u64> {
        let place = self.narration.reached(self.now_ns).checked_sub(1);
        place.map_or_else(Vec::new, |place| {
            awaited_messages(self, &self.narration.notes[place].when).collect()
        })
    }

    /// Returns the time of a note, counted from 1, unless an unmet condition precedes it.
    pub fn note_ns(&self, number: usize) -> Option<u64> {
        self.narration.times().nth(number.checked_sub(1)?)
    }

    /// Returns when a lesson's diagram of messages begins: half a second before its first note. A lesson is a story that
    /// hides something.
    pub fn lesson_begins_ns(&self) -> Option<u64> {
        let first = self.narration.notes.first().filter(|note| !note.staging.hide.is_empty())?;
        Some(first.at_ns.saturating_sub(500 * crate::base::MILLISECOND_NS))
    }

    /// Returns the time of the `meanwhile` line that leads to a note, counted from 1.
    pub fn meanwhile_ns(&self, number: usize) -> Option<u64> {
        self.narration.meanwhile(number.checked_sub(1)?).map(|(at_ns, _)| *at_ns)
    }

    /// Returns the note, counted from 1, whose remark is on a line of the scenario, or else the last one before.
    pub fn note_at_line(&self, line: u32) -> usize {
        let is_before = |note: &Note| note.lines.iter().any(|own| *own <= line);
        self.narration.notes.iter().rposition(is_before).map_or(1, |place| place + 1)
    }

    /// Whether a condition is true now.
    pub fn meets(&self, condition: &Condition) -> bool {
        self.find(&condition.what).is_ok() == condition.is_true
    }

    /// Checks after an event whether the story has reached its next note.
    pub(super) fn advance_story(&mut self) {
        let place = self.narration.reached(self.now_ns);
        let notes = Arc::clone(&self.narration.notes);
        // A timed note is shown first, even if an event at the same time satisfies the next note.
        let is_saying = self.narration.times().take(place).last() == Some(self.now_ns)
            && notes[place - 1].due != Due::WhenMet;
        let is_due =
            |note: &&Note| !is_saying && note.due == Due::WhenMet && note.at_ns <= self.now_ns;
        let next = notes.get(place).filter(is_due);
        if next.is_some_and(|note| note.when.iter().all(|one| self.meets(one))) {
            self.narration.met_ns.push(self.now_ns);
        }
    }
}

fn awaited_messages(world: &World, when: &[Condition]) -> impl Iterator<Item = u64> {
    when.iter().filter(|condition| condition.is_true).filter_map(|condition| {
        let Expected::Message { from, to, kind } = &condition.what else { return None };
        world.flight_of(*from, *to, kind)
    })
}

/// Adds the servers and key from a note's conditions, so that the web app highlights what was checked.
#[expect(clippy::wildcard_enum_match_arm, reason = "other conditions name no entry or key")]
fn highlight_view(world: &World, look: &Highlight, when: &[Condition]) -> HighlightView {
    let Highlight { panel, server, index, write } = look.clone();
    let index = index.or_else(|| Some(world.entry_of(write.as_ref()?)?.0));
    let node =
        world.targets(server).first().copied().or_else(|| world.witness()).unwrap_or(Node(1));
    let mut view = HighlightView { panel, node, index, holders: Vec::new(), key: None };
    for condition in when.iter().filter(|condition| condition.is_true) {
        match &condition.what {
            Expected::Log { node, index: at, .. } | Expected::Stored { node, index: at }
                if Some(*at) == index =>
            {
                view.holders.push(*node);
            }
            Expected::WriteStored(node, own) if Some(own) == write.as_ref() => {
                view.holders.push(*node);
            }
            Expected::Value { key, .. } | Expected::Absent { key } if view.key.is_none() => {
                view.key = Some(key.clone());
            }
            _ => {}
        }
    }
    view
}
