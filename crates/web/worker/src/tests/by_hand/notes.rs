//! Notes keep their moment and their picture through a text, a link, a reload and an edit, and a reader walks them.

use sim::view::{Heading, Look, NarrationView, NoteText, StepChange};
use web_protocol::{Caption, StepsAct};

use super::steps::RUNS;
use super::*;

pub(super) fn look(panel: &str) -> Look {
    Look { panel: panel.to_owned(), node: Node(2), index: None, record: None, zoom: None }
}

fn words(text: &str) -> NoteText {
    NoteText { text: text.to_owned(), ..NoteText::default() }
}

/// What a reader sees at a note: its text, its panel, its time, and the name of the displayed stage.
type Seen = (String, String, u64, Option<String>);

impl Tab {
    pub(super) fn note(&mut self, step: usize, text: &str) {
        self.add_note(step, look("storage"), words(text));
    }

    fn add_note(&mut self, step: usize, look: Look, words: NoteText) {
        self.edit(StepsAct::AddNote(step, look));
        self.edit(StepsAct::Note(words));
        self.edit(StepsAct::Close);
    }

    /// Adds a note to the displayed step, and returns what its author has seen.
    fn note_here(&mut self, panel: &str, text: &str) -> Seen {
        let step = self.list().current.expect("a step is shown");
        self.add_note(step, look(panel), words(text));
        self.seen()
    }

    pub(super) fn note_of(&mut self, step: usize) -> Option<String> {
        self.row(step).notes.pop().map(|note| note.words.text)
    }

    fn told(&mut self) -> NarrationView {
        self.frame().notes.expect("the run has notes")
    }

    fn seen(&mut self) -> Seen {
        let told = self.told();
        let frame = self.frame();
        assert!(!told.is_between, "no note is shown after note {}", told.number);
        let stage = frame.action.stage.map(|(_, stage)| stage.name.to_string());
        (told.text, told.look.expect("it has a picture").panel, frame.view.cluster.now_ns, stage)
    }

    fn go_to_note(&mut self, number: u32, is_animated: bool) -> Seen {
        self.command(Command::GoToNote { number, is_animated });
        for _ in 0..1_000 {
            self.play(1);
            if !self.session.run().is_moving() {
                assert_eq!(self.told().number, number);
                return self.seen();
            }
        }
        panic!("note {number} is not reached");
    }

    fn read(&mut self, is_animated: bool) -> Vec<Seen> {
        (1..=self.told().of).map(|number| self.go_to_note(number, is_animated)).collect()
    }
}

#[test]
fn a_note_at_each_stage_comes_back_in_a_link_and_after_a_reload() {
    for (preset, moves) in &RUNS[..reference::by_tier(2, RUNS.len())] {
        let mut author = Tab::after_moves(preset, moves);
        let count = author.retold().len();
        // From the last stage to the first, so that the order is not that of writing.
        let mut seen: Vec<Seen> = (0..count)
            .map(|number| {
                let seen = author.note_here("wal", &format!("note {number}"));
                author.go(Move::Previous);
                seen
            })
            .collect();
        seen.reverse();
        assert_eq!(author.read(false), seen, "{moves}");
        let mut reader = Tab::of_link(&author.shared());
        assert_eq!(reader.seen(), seen[count - 1], "a link opens at its sender's note");
        assert_eq!(reader.read(true), seen, "{moves}");
        assert_eq!(reader.text(), author.text());
        assert_eq!(author.reloaded().read(false), seen, "{moves}");
    }
}

#[test]
fn the_text_of_a_run_has_its_title_notes_and_questions() {
    let mut author =
        Tab::of_text("cluster etcd nodes=3 seed=1\n2s put a 1\n2s put b 2\n3s get a\n");
    let fingerprint = author.fingerprint_by_replay();
    author.ask(Request::Title(Heading::new("crash leader", "It's <b>.")));
    author.go(Move::Step(0));
    author.note_here("raft", "First of two lines.");
    author.go(Move::Step(1));
    author.go_to("Synced");
    author.note_here("wal", "It's on the disk.");
    let question = NoteText {
        answers: ["answer=x", "", "no", "no", "也许"].map(str::to_owned).into(),
        right: Some(3),
        ..words("`Is` *it*?")
    };
    author.add_note(1, Look { zoom: Some((1_000, 5_000_000_000)), ..look("over-time") }, question);
    let seen = author.read(false);
    let text = author.text();
    let lines: Vec<&str> =
        text.lines().map(|line| line.split_once(' ').unwrap().1.trim()).collect();
    assert_eq!(
        lines,
        [
            "“crash leader”",
            "It's <b>.",
            "etcd nodes=3 seed=1",
            "put a 1",
            "step sent look raft n2 note 'First of two lines.'",
            "put b 2",
            "step synced look wal n2 note \"It's on the disk.\"",
            "step synced look over-time n2 zoom 1us 5s ask '`Is` *it*?' ' answer=x' no 也许 answer=no",
            "get a",
        ]
    );
    let mut again = Tab::of_text(&text);
    assert_eq!(again.frame().heading, Heading::new("crash leader", "It's <b>."));
    assert_eq!((again.read(false), again.text()), (seen, text));
    assert_eq!((again.told().answers.len(), again.told().right), (3, Some(1)));
    author.command(Command::Ask(0, Request::Seek(0)));
    author.play(1);
    assert_eq!(author.fingerprint_by_replay(), fingerprint, "notes do not change a run");
}

#[test]
fn a_note_follows_its_stage_when_an_edit_moves_it_and_stays_when_the_stage_is_gone() {
    let mut tab = Tab::of_text("cluster etcd nodes=3 seed=1\n2s put a 1\n4s get a\n");
    tab.go(Move::Step(0));
    tab.go_to("Committed");
    let (.., before_ns, _) = tab.note_here("raft", "Committed now.");
    tab.change(StepChange::Setting("sync=40ms".into()));
    let (_, _, at_ns, stage) = tab.go_to_note(1, false);
    assert_eq!(stage.as_deref(), Some("Committed"));
    assert!(at_ns > before_ns + 30_000_000, "{before_ns} and {at_ns}");
    assert!(tab.text().contains(&sim::base::print_time(at_ns)), "{}", tab.text());
    tab.change(StepChange::Commands(0, vec!["get b".into()]));
    assert_eq!(tab.go_to_note(1, false).0, "Committed now.");
}

#[test]
fn a_note_stays_valid_without_its_server() {
    let mut tab = Tab::of_text("cluster etcd nodes=3 seed=1\n2s put a 1\n");
    tab.note(0, "About n2.");
    tab.change(StepChange::Setting("nodes=1".into()));
    assert_eq!(Tab::of_link(&tab.shared()).go_to_note(1, false).0, "About n2.");
}

#[test]
fn a_note_long_after_its_step_keeps_its_time() {
    let mut tab = Tab::of_text("cluster etcd nodes=3 seed=1\n1s load put rate=5/s\n90s end\n");
    let mut seen = Vec::new();
    for at_ns in [10_000_000_000, 80_000_000_000] {
        tab.command(Command::SeekTime { at_ns });
        tab.play(20);
        let (text, panel, at_ns, _) = tab.note_here("over-time", &format!("at {at_ns}"));
        seen.push((text, panel, at_ns));
    }
    let mut reader = Tab::of_link(&tab.shared());
    assert_eq!(reader.told().number, 2);
    let read = reader.read(true).into_iter().map(|(text, panel, at_ns, _)| (text, panel, at_ns));
    assert_eq!(read.collect::<Vec<_>>(), seen);
    reader.command(Command::SeekTime { at_ns: 50_000_000_000 });
    reader.play(20);
    assert_eq!((reader.told().number, reader.told().is_between), (1, true));
}

#[test]
fn a_note_moves_only_on_request_and_ends_with_its_text() {
    let mut tab = Tab::of_text("cluster etcd nodes=3 seed=1\n2s put a 1\n");
    tab.session.note_user_command(&Command::Undo);
    tab.go(Move::Step(0));
    tab.edit(StepsAct::AddNote(0, look("raft")));
    tab.go_to("Synced");
    tab.edit(StepsAct::Note(words("Mine.")));
    assert!(tab.session.needs_copy());
    assert!(tab.text().contains("step sent look raft n2 note Mine."), "{}", tab.text());
    tab.edit(StepsAct::MoveNote(look("wal")));
    assert!(tab.text().contains("step synced look wal n2 note Mine."), "{}", tab.text());
    tab.edit(StepsAct::Note(words(" ")));
    tab.edit(StepsAct::Close);
    assert_eq!((tab.row(0).notes, tab.frame().notes), (Vec::new(), None));
}

#[test]
fn a_title_goes_into_a_link_that_is_already_made() {
    for text in ["cluster etcd\n2s put a 1\n", "# A story\ncluster etcd\n2s note Hello.\n"] {
        let mut tab = Tab::of_text(text);
        let heading = Heading::new("put a b", "Look.");
        let caption = Caption { heading: Some(heading.clone()), ..Caption::default() };
        let link = tab.shared().encode().expect("our own link");
        let id = tab.ask(Request::Caption(link, caption));
        let Ok(Answer::Link(link)) = tab.answer(id) else { panic!("there should be a link") };
        let frame = Tab::of_link(&Link::decode(&link).expect("our own link")).frame();
        assert_eq!(frame.heading, heading);
        assert!(frame.view.cluster.narration.is_none_or(|story| story.title == "A story"));
    }
}

#[test]
fn notes_beside_other_remarks_are_the_steps_of_a_story() {
    let text = "cluster etcd\n2s put a 1\n2s step note One.\n2s step note Two.\n2s when value a 1 note Three.\n";
    let mut tab = Tab::of_text(text);
    let story = tab.frame().view.cluster.narration.expect("it is a story");
    assert_eq!((story.of, tab.frame().notes), (3, None));
    assert_eq!(tab.text().matches(" note ").count(), 3);
}

#[test]
fn the_note_of_a_link_from_0_9_0_is_shown_through_its_step() {
    let link = include_str!("../../../../../../tests/releases/df214dbc/edited-link.txt");
    let mut tab = Tab::of_link(&Link::decode(link).expect("a released link"));
    tab.command(Command::GoToNote { number: 1, is_animated: false });
    tab.play(3);
    let note = tab.told();
    assert!(!note.text.is_empty() && note.look.is_none(), "{note:?}");
    let last = tab.frame().action.names.len() - 1;
    tab.go(Move::Stage(last));
    assert_eq!(tab.told(), note);
    assert_eq!(Tab::of_link(&tab.shared()).told(), note, "in a new link too");
}

#[test]
fn question_without_a_text_keeps_its_answers() {
    let mut tab = Tab::after_moves("etcd", "Write");
    let question = NoteText { answers: vec!["yes".into(), "no".into()], ..NoteText::default() };
    tab.add_note(0, look("storage"), question.clone());
    tab.add_note(0, look("storage"), NoteText { answers: vec![String::new()], ..words("") });
    let mut tab = tab.reloaded();
    assert_eq!(Vec::from_iter(tab.row(0).notes.into_iter().map(|note| note.words)), [question]);
    assert!(!tab.text().contains("yes") && tab.frame().notes.is_none(), "readers do not see it");
}
