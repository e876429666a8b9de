//! Tests the console's lines.

use super::*;

impl Tab {
    /// Types a line, and waits for its answer.
    fn typed(&mut self, line: &str) {
        let line = line.to_owned();
        let id = self.ask(Request::Console { at: None, line, drive: false });
        assert!(self.answer(id).is_ok(), "it is answered");
        self.play(1);
    }

    /// The console as the page shows it.
    fn console_lines(&self) -> String {
        let said = |line: &ConsoleLine| {
            let answer = line.answer.as_ref().map(|it| it.error.as_ref().unwrap_or(&it.output));
            format!("{}: {}\n", line.line, answer.map_or("…", |it| it.english()))
        };
        self.lines.iter().map(said).collect()
    }
}

#[test]
fn the_console_goes_back_with_the_run_and_has_its_branches() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    tab.typed("put a 1");
    tab.play(5);
    let fork = tab.session.run().shown().event();
    tab.play(5);
    tab.typed("crash n1");
    tab.typed("put a 2");
    let all = "put a 1: OK\ncrash n1: crash n1\nput a 2: OK\n";
    assert_eq!(tab.console_lines(), all);

    tab.ask(Request::Seek(fork));
    tab.play(5);
    assert_eq!(tab.console_lines(), "put a 1: OK\n", "up to the moment");
    tab.command(Command::Newest);
    tab.play(5);
    assert_eq!(tab.console_lines(), all, "nothing is lost by looking back");
    tab.ask(Request::Seek(fork));
    tab.play(5);
    tab.command(Command::Play { speed: None });
    tab.typed("put branch 1");
    let branch = "put a 1: OK\nput branch 1: OK\n";
    assert_eq!(tab.console_lines(), branch, "the common lines and its own");

    let mut tab = Tab::reopened(tab.shelf);
    tab.play(5);
    assert_eq!(tab.console_lines(), branch, "after a reload");
    tab.ask(Request::Branch(BranchId(1), BranchAct::Open));
    tab.play(60);
    assert_eq!(tab.console_lines(), all, "the other branch, from the store");
}

#[test]
fn the_console_shows_no_answer_before_its_slice_completed() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let line = "put a 1".to_owned();
    tab.ask(Request::Console { at: None, line, drive: false });
    assert_eq!(tab.console_lines(), "put a 1: …\n", "at once");
    (0..60).for_each(|_| tab.turn());
    assert_eq!(tab.console_lines(), "put a 1: …\n");
    tab.play(4);
    assert_eq!(tab.console_lines(), "put a 1: OK\n");
}

#[test]
fn a_line_that_is_refused_stays_in_the_console() {
    let mut tab = Tab::fresh(SCENARIO);
    tab.play(60);
    let line = "put a 1 --frobnicate".to_owned();
    let id = tab.ask(Request::Console { at: None, line, drive: false });
    assert!(tab.answer(id).is_err());
    assert!(tab.console_lines().contains("column 9"), "{}", tab.console_lines());
}
