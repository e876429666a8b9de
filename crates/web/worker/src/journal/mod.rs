//! The console transcript, which is part of the run: it rewinds, branches and is stored with the run.
//!
//! Each line has its virtual time, and each response has its duration. An earlier point in time therefore shows only
//! the lines and responses up to that point, and a new branch starts with them. A response is stored as soon as it is
//! known, but the UI sees it only when its reply is sent.
//!
//! The journal also has each branch's [groups](Groups), which say which lines came from one button, and its
//! [`Commentary`]. It also has the [`Edit`] of the current branch whose replay has not ended.

mod stored;

use std::ops::Range;

use ordered::{Map, Set};
use phrase::{Phrase, say};
use sim::world::World;
use sim_tools::steps::{Commentary, Edit, Groups};
use sim_tools::timeline::BranchId;

use web_protocol::{Answer, ConsoleAnswer, ConsoleLine, Event, Refusal, RequestId};

use crate::position::Time;

/// The IDs of the lines that the worker enters itself. The UI counts up from 1, and scripts down from the top.
pub const OWN_LINES: Range<RequestId> = 1 << 31..3 << 30;

/// Maximum number of lines per branch.
const LINES_MAX: usize = 400;
/// Maximum bytes per branch. The newest line is always kept.
const BYTES_MAX: usize = 1 << 20;

/// The transcripts of all branches.
#[derive(Debug, Default)]
pub struct Journal {
    /// Each branch's lines, in time order.
    branches: Map<BranchId, Vec<ConsoleLine>>,
    groups: Map<BranchId, Groups>,
    commentaries: Map<BranchId, Commentary>,
    no_commentary: Commentary,
    edit: Option<UnfinishedEdit>,
    /// Lines whose answer is known and must not be shown yet.
    held: Set<RequestId>,
    /// Counts the changes.
    changes: u64,
    /// The state last sent to the UI.
    sent: Option<JournalVersion>,
}

#[derive(Debug)]
enum UnfinishedEdit {
    Replaying(Edit),
    /// It waits for the run to open again.
    Postponed(Edit),
}

/// A value that changes whenever the UI needs new lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct JournalVersion {
    changes: u64,
    branch: BranchId,
    lines: usize,
    answers: usize,
}

impl Journal {
    /// Records a typed line.
    pub fn typed(&mut self, branch: BranchId, line: ConsoleLine) {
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

    /// Starts a branch with its parent's lines up to the branch point, and with the groups of its world's lines.
    pub fn branched(
        &mut self,
        from: BranchId,
        (branch, world): (BranchId, &World),
        Time(at_ns): Time,
    ) {
        *self.groups_mut(branch) = self.groups(from).clone();
        self.groups_mut(branch).keep_lines_of(world);
        *self.commentary_mut(branch) = self.commentary(from).clone();
        self.commentary_mut(branch).keep_lines_of(world);
        let mut lines = self.branches.get(&from).cloned().unwrap_or_default();
        lines.retain(|line| line.at_ns <= at_ns);
        for line in lines.iter_mut().filter(|line| !is_answered(line, at_ns)) {
            line.answer = Some(failed(say!("the run went on in another branch")));
        }
        self.branches.insert(branch, lines);
        self.changes += 1;
    }

    /// Returns a branch's lines that had their responses at a time.
    pub fn answered_by(&self, branch: BranchId, Time(at_ns): Time) -> Vec<ConsoleLine> {
        let lines = self.branches.get(&branch).into_iter().flatten();
        lines.filter(|line| is_answered(line, at_ns)).cloned().collect()
    }

    /// Returns the lines for the UI if they have changed, either up to an earlier time or all of them.
    pub fn news(&mut self, branch: BranchId, until: Option<Time>) -> Option<Event> {
        let Time(until_ns) = until.unwrap_or(Time(u64::MAX));
        let all = self.branches.get(&branch).map_or(&[][..], Vec::as_slice);
        let lines = &all[..all.partition_point(|line| line.at_ns <= until_ns)];
        let is_shown =
            |line: &ConsoleLine| is_answered(line, until_ns) && !self.held.contains(&line.id);
        let answers = lines.iter().filter(|line| is_shown(line)).count();
        let sent = JournalVersion { changes: self.changes, branch, lines: lines.len(), answers };
        if self.sent == Some(sent) {
            return None;
        }
        let shown = |line: &ConsoleLine| ConsoleLine {
            answer: line.answer.clone().filter(|_| is_shown(line)),
            ..line.clone()
        };
        let lines = lines.iter().map(shown).collect();
        self.sent = Some(sent);
        Some(Event::Console(lines))
    }

    /// Returns a branch's groups.
    pub fn groups(&self, branch: BranchId) -> &Groups {
        static NONE: Groups = Groups::NONE;
        self.groups.get(&branch).unwrap_or(&NONE)
    }

    /// Returns a branch's groups, to change them.
    pub fn groups_mut(&mut self, branch: BranchId) -> &mut Groups {
        self.changes += 1;
        self.groups.get_or_default(branch)
    }

    /// Returns a branch's commentary.
    pub fn commentary(&self, branch: BranchId) -> &Commentary {
        self.commentaries.get(&branch).unwrap_or(&self.no_commentary)
    }

    /// Returns a branch's commentary, to change it.
    pub fn commentary_mut(&mut self, branch: BranchId) -> &mut Commentary {
        self.changes += 1;
        self.commentaries.get_or_default(branch)
    }

    /// Notes that the replay of an edit begins.
    pub fn begin_edit(&mut self, edit: Edit) {
        self.edit = Some(UnfinishedEdit::Replaying(edit));
        self.changes += 1;
    }

    /// Notes that no edit is being replayed. A postponed edit stays.
    pub fn end_edit(&mut self) {
        let ended = self.edit.take_if(|edit| matches!(edit, UnfinishedEdit::Replaying(_)));
        self.changes += u64::from(ended.is_some());
    }

    /// Keeps the edit that is being replayed until the run opens again.
    pub fn postpone_edit(&mut self) {
        self.edit = self.unfinished_edit().cloned().map(UnfinishedEdit::Postponed);
    }

    /// Whether an edit waits for the run to open again.
    pub fn has_postponed_edit(&self) -> bool {
        matches!(self.edit, Some(UnfinishedEdit::Postponed(_)))
    }

    /// Removes the postponed edit.
    pub fn take_postponed_edit(&mut self) -> Option<Edit> {
        let Some(UnfinishedEdit::Postponed(edit)) = &self.edit else { return None };
        let edit = edit.clone();
        self.edit = None;
        self.changes += 1;
        Some(edit)
    }

    /// Returns the edit that is being replayed or is postponed.
    pub fn unfinished_edit(&self) -> Option<&Edit> {
        let (UnfinishedEdit::Replaying(edit) | UnfinishedEdit::Postponed(edit)) =
            self.edit.as_ref()?;
        Some(edit)
    }

    /// Forgets a branch.
    pub fn remove(&mut self, branch: BranchId) {
        self.branches.remove(&branch);
        self.groups.remove(&branch);
        self.commentaries.remove(&branch);
    }

    /// Makes the next news complete.
    pub fn forget_what_was_sent(&mut self) {
        self.sent = None;
    }

    /// Returns the change counter, which determines when to store the transcript.
    pub fn changes(&self) -> u64 {
        self.changes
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

#[cfg(test)]
mod tests {
    use sim_tools::steps::Group;

    use super::stored::{CONTINUED_LINES, STORED_BYTES_MAX, TRANSCRIPT_FORMAT};
    use super::*;

    fn of_transcript(bytes: &[u8]) -> Option<Journal> {
        let mut journal = Journal::default();
        journal.read_transcript(bytes).map(|()| journal)
    }

    fn line(id: RequestId, at_ns: u64) -> ConsoleLine {
        ConsoleLine { id, at: None, line: format!("put {id}"), at_ns, answer: None }
    }

    fn answer(output: &str, took_ns: u64) -> Answer {
        let output = output.into();
        Answer::Console(ConsoleAnswer { ok: true, output, took_ns, ..ConsoleAnswer::default() })
    }

    /// Each line's id and output, as the page sees them.
    fn shown(journal: &mut Journal, branch: u32, until_ns: Option<u64>) -> Vec<(u32, String)> {
        journal.sent = None;
        let Some(Event::Console(lines)) = journal.news(BranchId(branch), until_ns.map(Time)) else {
            panic!("news")
        };
        let said = |line: ConsoleLine| {
            let answer = line.answer.map(|answer| answer.error.unwrap_or(answer.output));
            (line.id, answer.unwrap_or_default().into_english())
        };
        lines.into_iter().map(said).collect()
    }

    #[test]
    fn an_earlier_moment_has_the_lines_and_answers_up_to_it() {
        let mut journal = Journal::default();
        journal.typed(BranchId(0), line(1, 10));
        journal.answered(1, &Ok(answer("OK", 5)));
        assert_eq!(
            shown(&mut journal, 0, None),
            [(1, String::new())],
            "its reply waits for the store"
        );
        journal.replied(1);
        journal.typed(BranchId(0), line(2, 30));
        let ok = |id| (id, "OK".to_owned());
        assert_eq!(shown(&mut journal, 0, None), [ok(1), (2, String::new())]);
        assert_eq!(shown(&mut journal, 0, Some(20)), [ok(1)]);
        assert_eq!(shown(&mut journal, 0, Some(14)), [(1, String::new())]);
        assert_eq!(shown(&mut journal, 0, Some(9)), []);
        assert!(
            journal.news(BranchId(0), Some(Time(8))).is_none(),
            "nothing else is to be seen there"
        );
    }

    #[test]
    fn a_branch_has_the_common_lines_and_its_own() {
        let mut journal = Journal::default();
        for (id, at_ns) in [(1, 10), (2, 20), (3, 30)] {
            journal.typed(BranchId(0), line(id, at_ns));
            journal.answered(id, &Ok(answer("OK", 5)));
            journal.replied(id);
        }
        journal.branched(
            BranchId(0),
            (BranchId(1), &World::new(sim::scenario::ClusterSpec::default())),
            Time(22),
        );
        journal.typed(BranchId(1), line(4, 23));
        let ids = |lines: Vec<(u32, String)>| lines.iter().map(|(id, _)| *id).collect::<Vec<_>>();
        let branch = shown(&mut journal, 1, None);
        assert!(branch[1].1.contains("another branch"), "its answer came later: {branch:?}");
        assert_eq!(ids(branch), [1, 2, 4]);
        assert_eq!(ids(shown(&mut journal, 0, None)), [1, 2, 3]);
    }

    #[test]
    fn full_journal_keeps_a_new_line_before_all_others() {
        let mut journal = Journal::default();
        (10..1_000).for_each(|id| journal.typed(BranchId(0), line(id, id.into())));
        journal.typed(BranchId(0), line(1, 1));
        assert_eq!(shown(&mut journal, 0, Some(1)), [(1, String::new())]);
        assert_eq!(shown(&mut journal, 0, None).len(), LINES_MAX);
    }

    #[test]
    fn what_is_stored_reads_back_and_is_bounded() {
        let mut journal = Journal::default();
        for id in 1..1_000 {
            journal.typed(BranchId(0), line(id, u64::from(id)));
            journal.answered(id, &Ok(answer(&"é".repeat(3_000), 0)));
        }
        journal.typed(BranchId(0), line(1_000, 1_000));
        let stored = journal.encode_transcript(&[0, 7].map(BranchId));
        assert!(stored.len() <= STORED_BYTES_MAX + 16, "{} bytes", stored.len());
        let mut read = of_transcript(&stored).expect("our own");
        let lines = shown(&mut read, 0, None);
        assert!(lines.len() > 10 && lines[0].1.ends_with("é\n…"), "{lines:?}");
        assert!(lines.last().is_some_and(|(_, said)| said.contains("closed")), "{lines:?}");
        assert!(
            of_transcript(&[TRANSCRIPT_FORMAT + 1]).is_none()
                && of_transcript(&[TRANSCRIPT_FORMAT, 9]).is_none()
        );
        assert_eq!(Journal::default().encode_transcript(&[BranchId(0)]), b"");
        assert!(of_transcript(&[]).is_some());
    }

    #[test]
    fn tasks_of_an_earlier_release_become_groups() {
        let mut journal = Journal::default();
        let ids = [1, OWN_LINES.start + 1, CONTINUED_LINES.start + 2, CONTINUED_LINES.start + 3, 2];
        ids.into_iter()
            .zip(1..)
            .for_each(|(id, at_ns)| journal.typed(BranchId(0), line(id, at_ns)));
        let read = of_transcript(&journal.encode_transcript(&[BranchId(0)])).expect("our own");
        let task = Group { begins_ns: 2, times: vec![2, 3, 4], watched: None, task: None };
        assert_eq!(read.groups(BranchId(0)).as_slice(), [task]);
    }

    #[test]
    fn the_stored_form_of_groups_stays_as_it_is() {
        use sim::view::{Node, Task};
        let task = Some((Task::Replace(Node(3)), Some(Node(1))));
        let group = Group { begins_ns: 7, times: vec![8, 9], watched: Some(Node(2)), task };
        let mut journal = Journal::default();
        journal.groups_mut(BranchId(0)).insert(group.clone());
        let groups = [1, 7, 2, 8, 9, 1, 2, 1, 21, 3, 1, 1];
        let stored = [&[1, 1][..], &groups, &[0; 10]].concat();
        assert_eq!(journal.encode_steps(&[BranchId(0)]), stored, "links have this form too");
        let mut read = Journal::default();
        read.read_steps(&stored).expect("our own");
        let released = of_transcript(&[&[1, 1, 0, 1][..], &groups].concat()).expect("of 0.10");
        for journal in [read, released] {
            assert_eq!(journal.groups(BranchId(0)).as_slice(), std::slice::from_ref(&group));
        }
    }

    #[test]
    fn the_stored_form_stays_as_it_is() {
        let mut journal = Journal::default();
        journal.typed(BranchId(0), line(1, 10));
        journal.answered(1, &Ok(answer("OK", 5)));
        let stored = [1, 1, 1, 1, 0, 5, 112, 117, 116, 32, 49, 10, 1, 1, 2, 79, 75, 0, 0, 5];
        assert_eq!(
            journal.encode_transcript(&[BranchId(0)]),
            stored,
            "raise its format, and read this one too"
        );
    }
}
