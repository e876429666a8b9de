//! The console's state: the transcript sent by the worker, the input line and the history.

use std::collections::VecDeque;
use std::rc::Rc;

use sim_view::Node;

pub(crate) use web_protocol::ConsoleLine as Exchange;
use web_protocol::RequestId;

/// Maximum number of history entries.
pub(crate) const HISTORY_MAX: usize = 200;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Transcript {
    /// Oldest first.
    pub(crate) exchanges: Rc<VecDeque<Exchange>>,
    /// The text at the prompt.
    pub(crate) draft: String,
    /// The server that receives client commands. `None` picks any available server.
    pub(crate) at: Option<Node>,
    /// Whether the user's last action was a line, whose response the footer then shows.
    pub(crate) has_asked: bool,
    history: VecDeque<String>,
    /// The history position, counted from the newest entry, and the draft to restore afterwards.
    recalled: Option<(usize, String)>,
}

impl Transcript {
    /// Replaces the draft.
    pub(crate) fn type_in(&mut self, draft: String) {
        self.draft = draft;
        self.recalled = None;
    }

    /// Records a submitted line.
    pub(crate) fn asked(&mut self, line: &str) {
        if self.history.back().map(String::as_str) != Some(line) {
            self.history.push_back(line.to_owned());
        }
        if self.history.len() > HISTORY_MAX {
            self.history.pop_front();
        }
        self.has_asked = true;
        self.type_in(String::new());
    }

    /// Applies the transcript up to the current point in time. Lines from earlier visits are also added to the history.
    pub(crate) fn heard(&mut self, lines: Vec<Exchange>) {
        if self.history.is_empty() {
            let newest = lines.len().saturating_sub(HISTORY_MAX);
            self.history = lines[newest..].iter().map(|line| line.line.clone()).collect();
        }
        self.exchanges = Rc::new(lines.into());
    }

    /// Returns whether the transcript contains a request.
    pub(crate) fn knows(&self, id: RequestId) -> bool {
        self.exchanges.iter().any(|line| line.id == id)
    }

    /// Returns whether a request's output is an error or has more than one line.
    pub(crate) fn is_long(&self, id: RequestId) -> bool {
        let answer =
            self.exchanges.iter().rfind(|line| line.id == id).and_then(|line| line.answer.as_ref());
        answer.is_some_and(|answer| {
            answer.error.is_some() || answer.output.to_string().trim_end().contains('\n')
        })
    }

    /// Recalls the previous history entry.
    pub(crate) fn older(&mut self) {
        let place = self.recalled.as_ref().map_or(0, |(place, _)| place + 1);
        self.recall(place);
    }

    /// Recalls the next history entry, or the draft after the last entry.
    pub(crate) fn newer(&mut self) {
        match self.recalled.take() {
            Some((0, typed)) => self.draft = typed,
            Some((place, typed)) => {
                self.recalled = Some((place, typed));
                self.recall(place - 1);
            }
            None => {}
        }
    }

    /// The commands that are still waiting for a response.
    pub(crate) fn waiting(&self) -> usize {
        self.exchanges.iter().filter(|exchange| exchange.answer.is_none()).count()
    }

    fn recall(&mut self, place: usize) {
        let Some(line) = self.history.iter().rev().nth(place).cloned() else { return };
        let typed = self.recalled.take().map_or_else(|| self.draft.clone(), |(_, typed)| typed);
        self.recalled = Some((place, typed));
        self.draft = line;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(id: RequestId, line: &str) -> Exchange {
        Exchange { id, at: None, line: line.to_owned(), at_ns: 0, answer: None }
    }

    #[test]
    fn up_goes_back_and_down_returns_to_what_was_being_typed() {
        let mut console = Transcript::default();
        console.asked("put a 1");
        console.asked("get a");
        console.type_in("del".into());
        console.older();
        assert_eq!(console.draft, "get a");
        console.older();
        console.older();
        assert_eq!(console.draft, "put a 1");
        console.newer();
        assert_eq!(console.draft, "get a");
        console.newer();
        assert_eq!(console.draft, "del");
        console.newer();
        assert_eq!(console.draft, "del");
    }

    #[test]
    fn up_finds_the_lines_of_before_a_reload_but_not_those_of_another_run() {
        let mut console = Transcript::default();
        console.heard(vec![line(9, "put a 1")]);
        console.asked("get a");
        console.heard(vec![line(8, "put b 2")]);
        console.older();
        console.older();
        assert_eq!(console.draft, "put a 1");
        assert!(console.knows(8) && !console.knows(9), "the lines are those of the run alone");
    }
}
