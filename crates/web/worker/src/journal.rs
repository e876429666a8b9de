//! The console transcript, which is part of the run: it rewinds, branches and is stored with the run.
//!
//! Each line has its virtual time, and each response has its duration. An earlier point in time therefore shows only
//! the lines and responses up to that point, and a new branch starts with them. A response is stored as soon as it is
//! known, but the UI sees it only when its reply is sent.
//!
//! The stored form is a format byte followed by each branch's postcard-encoded lines, with the current branch first.

use std::ops::Range;

use ordered::{Map, Set};
use phrase::{Phrase, say};

use web_protocol::{Answer, ConsoleAnswer, ConsoleLine, Event, Refusal, RequestId};

/// The IDs of the lines that the worker enters itself. The UI counts up from 1, and scripts down from the top.
pub const OWN_LINES: Range<RequestId> = 1 << 31..3 << 30;
/// Those of them that continue a task. *Undo* takes them back together with the task's first line.
pub const CONTINUED_LINES: Range<RequestId> = 5 << 29..OWN_LINES.end;

/// Must change whenever the encoding of [`ConsoleLine`] changes.
const FORMAT: u8 = 1;
/// Maximum number of lines per branch.
const LINES_MAX: usize = 400;
/// Maximum bytes per branch. The newest line is always kept.
const BYTES_MAX: usize = 1 << 20;
/// Maximum bytes stored for all branches together.
const STORED_BYTES_MAX: usize = 64 << 10;
/// Maximum bytes stored for one output.
const OUTPUT_BYTES_MAX: usize = 4 << 10;

/// The transcripts of all branches.
#[derive(Debug, Default)]
pub struct Journal {
    /// Each branch's lines, in time order.
    branches: Map<u32, Vec<ConsoleLine>>,
    /// Lines whose answer is known and must not be shown yet.
    held: Set<RequestId>,
    /// Counts the changes.
    changes: u64,
    /// The state last sent to the UI.
    told: Option<JournalVersion>,
}

/// A value that changes whenever the UI needs new lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct JournalVersion {
    changes: u64,
    branch: u32,
    lines: usize,
    answers: usize,
}

impl Journal {
    /// Records a typed line.
    pub fn typed(&mut self, branch: u32, line: ConsoleLine) {
        self.changes += 1;
        let lines = self.branches.get_or_default(branch);
        // Make room first, because a line that is typed in the past can be the oldest.
        let mut bytes = size(&line);
        let fit = lines.iter().rev().take(LINES_MAX - 1).take_while(|line| {
            bytes += size(line);
            bytes <= BYTES_MAX
        });
        let surplus = lines.len() - fit.count();
        lines.drain(..surplus);
        let place = lines.partition_point(|other| other.at_ns <= line.at_ns);
        lines.insert(place, line);
    }

    /// Records a request's response. Requests without a console line are ignored.
    pub fn answered(&mut self, id: RequestId, result: &Result<Answer, Refusal>) {
        let mut lines = self.branches.values_mut().flatten();
        let Some(line) = lines.find(|line| line.id == id && line.answer.is_none()) else { return };
        line.answer = Some(match result {
            Ok(Answer::Console(answer)) => answer.clone(),
            Ok(_) => ConsoleAnswer { ok: true, ..ConsoleAnswer::default() },
            Err(refusal) => failed(refusal.in_console()),
        });
        self.held.insert(id);
        self.changes += 1;
    }

    /// Records that a request's reply was sent, so its response may be shown.
    pub fn replied(&mut self, id: RequestId) {
        self.changes += u64::from(self.held.remove(&id));
    }

    /// Starts a branch with its parent's lines up to the branch point.
    pub fn branched(&mut self, from: u32, branch: u32, at_ns: u64) {
        let mut lines = self.branches.get(&from).cloned().unwrap_or_default();
        lines.retain(|line| line.at_ns <= at_ns);
        for line in lines.iter_mut().filter(|line| !is_answered(line, at_ns)) {
            line.answer = Some(failed(say!("the run went on in another branch")));
        }
        self.branches.insert(branch, lines);
        self.changes += 1;
    }

    /// Returns the lines for the UI if they have changed, either up to an earlier time or all of them.
    pub fn news(&mut self, branch: u32, until_ns: Option<u64>) -> Option<Event> {
        let until_ns = until_ns.unwrap_or(u64::MAX);
        let all = self.branches.get(&branch).map_or(&[][..], Vec::as_slice);
        let lines = &all[..all.partition_point(|line| line.at_ns <= until_ns)];
        let is_shown =
            |line: &ConsoleLine| is_answered(line, until_ns) && !self.held.contains(&line.id);
        let answers = lines.iter().filter(|line| is_shown(line)).count();
        let told = JournalVersion { changes: self.changes, branch, lines: lines.len(), answers };
        if self.told == Some(told) {
            return None;
        }
        let shown = |line: &ConsoleLine| ConsoleLine {
            answer: line.answer.clone().filter(|_| is_shown(line)),
            ..line.clone()
        };
        let lines = lines.iter().map(shown).collect();
        self.told = Some(told);
        Some(Event::Console(lines))
    }

    /// Whether the line at this time continues a task.
    pub fn is_continued(&self, branch: u32, at_ns: u64) -> bool {
        let mut lines = self.branches.get(&branch).into_iter().flatten();
        lines.any(|line| line.at_ns == at_ns && CONTINUED_LINES.contains(&line.id))
    }

    /// Makes the next news complete.
    pub fn forget_what_was_told(&mut self) {
        self.told = None;
    }

    /// Returns the change counter, which determines when to store the transcript.
    pub fn changes(&self) -> u64 {
        self.changes
    }

    /// Encodes these branches for the store, keeping the newest lines and truncating long outputs.
    pub fn encode(&self, branches: &[u32]) -> Vec<u8> {
        let mut bytes = 0;
        let mut newest = |branch: &u32| {
            let lines = self.branches.get(branch).map_or(&[][..], Vec::as_slice);
            let mut kept: Vec<ConsoleLine> = Vec::new();
            for line in lines.iter().rev().map(shortened) {
                bytes += size(&line);
                if bytes > STORED_BYTES_MAX {
                    break;
                }
                kept.push(line);
            }
            kept.reverse();
            kept
        };
        let branches: Vec<Vec<ConsoleLine>> = branches.iter().map(&mut newest).collect();
        if branches.iter().all(Vec::is_empty) {
            return Vec::new();
        }
        let lines = postcard::to_allocvec(&branches).expect("plain data encodes");
        [&[FORMAT], &lines[..]].concat()
    }

    /// Decodes a stored transcript, or returns `None` for another format. Lines without a response will never get one.
    pub fn decode(bytes: &[u8]) -> Option<Journal> {
        let Some((format, bytes)) = bytes.split_first() else { return Some(Journal::default()) };
        let read = postcard::from_bytes::<Vec<Vec<ConsoleLine>>>(bytes);
        let mut branches = read.ok().filter(|_| *format == FORMAT)?;
        // Count down, since the IDs of new lines count up.
        for (line, count) in branches.iter_mut().flatten().zip(1..) {
            let end = if CONTINUED_LINES.contains(&line.id) {
                CONTINUED_LINES.end
            } else {
                RequestId::MAX
            };
            line.id = end - count;
            let lost = || failed(say!("The page was closed before this was answered."));
            line.answer.get_or_insert_with(lost);
        }
        Some(Journal { branches: (0..).zip(branches).collect(), ..Journal::default() })
    }
}

fn is_answered(line: &ConsoleLine, at_ns: u64) -> bool {
    line.answer.as_ref().is_some_and(|answer| line.at_ns.saturating_add(answer.took_ns) <= at_ns)
}

fn failed(error: Phrase) -> ConsoleAnswer {
    ConsoleAnswer { error: Some(error), ..ConsoleAnswer::default() }
}

/// Estimates a line's size in bytes.
fn size(line: &ConsoleLine) -> usize {
    let answer = line.answer.as_ref();
    let said = answer.map_or(0, |it| {
        it.output.stored_bytes() + it.error.as_ref().map_or(0, Phrase::stored_bytes)
    });
    line.line.len() + said + 24
}

fn shortened(line: &ConsoleLine) -> ConsoleLine {
    let mut line = line.clone();
    if let Some(ConsoleAnswer { output, .. }) = &mut line.answer
        && output.stored_bytes() > OUTPUT_BYTES_MAX
    {
        output.truncate(OUTPUT_BYTES_MAX);
        output.push(&"\n…");
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(id: RequestId, at_ns: u64) -> ConsoleLine {
        ConsoleLine { id, at: None, line: format!("put {id}"), at_ns, answer: None }
    }

    fn answer(output: &str, took_ns: u64) -> Answer {
        let output = output.into();
        Answer::Console(ConsoleAnswer { ok: true, output, took_ns, ..ConsoleAnswer::default() })
    }

    /// Each line's id and output, as the page sees them.
    fn shown(journal: &mut Journal, branch: u32, until_ns: Option<u64>) -> Vec<(u32, String)> {
        journal.told = None;
        let Some(Event::Console(lines)) = journal.news(branch, until_ns) else { panic!("news") };
        let said = |line: ConsoleLine| {
            let answer = line.answer.map(|answer| answer.error.unwrap_or(answer.output));
            (line.id, answer.unwrap_or_default().into_english())
        };
        lines.into_iter().map(said).collect()
    }

    #[test]
    fn an_earlier_moment_has_the_lines_and_answers_up_to_it() {
        let mut journal = Journal::default();
        journal.typed(0, line(1, 10));
        journal.answered(1, &Ok(answer("OK", 5)));
        assert_eq!(
            shown(&mut journal, 0, None),
            [(1, String::new())],
            "its reply waits for the store"
        );
        journal.replied(1);
        journal.typed(0, line(2, 30));
        let ok = |id| (id, "OK".to_owned());
        assert_eq!(shown(&mut journal, 0, None), [ok(1), (2, String::new())]);
        assert_eq!(shown(&mut journal, 0, Some(20)), [ok(1)]);
        assert_eq!(shown(&mut journal, 0, Some(14)), [(1, String::new())]);
        assert_eq!(shown(&mut journal, 0, Some(9)), []);
        assert!(journal.news(0, Some(8)).is_none(), "nothing else is to be seen there");
    }

    #[test]
    fn a_branch_has_the_common_lines_and_its_own() {
        let mut journal = Journal::default();
        for (id, at_ns) in [(1, 10), (2, 20), (3, 30)] {
            journal.typed(0, line(id, at_ns));
            journal.answered(id, &Ok(answer("OK", 5)));
            journal.replied(id);
        }
        journal.branched(0, 1, 22);
        journal.typed(1, line(4, 23));
        let ids = |lines: Vec<(u32, String)>| lines.iter().map(|(id, _)| *id).collect::<Vec<_>>();
        let branch = shown(&mut journal, 1, None);
        assert!(branch[1].1.contains("another branch"), "its answer came later: {branch:?}");
        assert_eq!(ids(branch), [1, 2, 4]);
        assert_eq!(ids(shown(&mut journal, 0, None)), [1, 2, 3]);
    }

    #[test]
    fn full_journal_keeps_a_new_line_before_all_others() {
        let mut journal = Journal::default();
        (10..1_000).for_each(|id| journal.typed(0, line(id, id.into())));
        journal.typed(0, line(1, 1));
        assert_eq!(shown(&mut journal, 0, Some(1)), [(1, String::new())]);
        assert_eq!(shown(&mut journal, 0, None).len(), LINES_MAX);
    }

    #[test]
    fn what_is_stored_reads_back_and_is_bounded() {
        let mut journal = Journal::default();
        for id in 1..1_000 {
            journal.typed(0, line(id, u64::from(id)));
            journal.answered(id, &Ok(answer(&"é".repeat(3_000), 0)));
        }
        journal.typed(0, line(1_000, 1_000));
        let stored = journal.encode(&[0, 7]);
        assert!(stored.len() <= STORED_BYTES_MAX + 16, "{} bytes", stored.len());
        let mut read = Journal::decode(&stored).expect("our own");
        let lines = shown(&mut read, 0, None);
        assert!(lines.len() > 10 && lines[0].1.ends_with("é\n…"), "{lines:?}");
        assert!(lines.last().is_some_and(|(_, said)| said.contains("closed")), "{lines:?}");
        assert!(
            Journal::decode(&[FORMAT + 1]).is_none() && Journal::decode(&[FORMAT, 9]).is_none()
        );
        assert!(Journal::default().encode(&[0]).is_empty());
        assert!(Journal::decode(&[]).is_some());
    }

    #[test]
    fn the_stored_form_stays_as_it_is() {
        let mut journal = Journal::default();
        journal.typed(0, line(1, 10));
        journal.answered(1, &Ok(answer("OK", 5)));
        let stored = [1, 1, 1, 1, 0, 5, 112, 117, 116, 32, 49, 10, 1, 1, 2, 79, 75, 0, 0, 5];
        assert_eq!(journal.encode(&[0]), stored, "raise FORMAT, and read this one too");
    }
}
