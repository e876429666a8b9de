//! The stored form of a [`Journal`]. It has two parts, and neither needs the other to be readable.
//!
//! ```text
//! transcript   TRANSCRIPT_FORMAT  postcard([[ConsoleLine]])
//! steps        STEPS_FORMAT       postcard([(groups, Commentary, FaultStages)], Option<Edit>)
//! ```
//!
//! Each list has one item for each branch, with the current branch first. Releases up to 0.10 had no second part. They
//! wrote the groups, the commentaries and the edit behind the transcript, as far as there were any.

use std::ops::Range;

use phrase::say;
use sim_tools::steps::{Commentary, Edit, FaultStages, Group};
use sim_tools::timeline::BranchId;
use web_protocol::{ConsoleAnswer, ConsoleLine, RequestId};

use super::{Journal, OWN_LINES, UnfinishedEdit, failed, size};

/// The IDs with which earlier releases marked the lines that continue a task.
pub(super) const CONTINUED_LINES: Range<RequestId> = 5 << 29..OWN_LINES.end;

/// Must change whenever the encoding of [`ConsoleLine`] changes.
pub(super) const TRANSCRIPT_FORMAT: u8 = 1;
const STEPS_FORMAT: u8 = 1;
/// Maximum bytes stored for the transcripts of all branches together.
pub(super) const STORED_BYTES_MAX: usize = 64 << 10;
/// Maximum bytes stored for one output.
const OUTPUT_BYTES_MAX: usize = 4 << 10;

type BranchSteps = (Vec<Group>, Commentary, FaultStages);

impl Journal {
    /// Encodes the transcripts of these branches, keeping the newest lines and truncating long outputs.
    pub fn encode_transcript(&self, branches: &[BranchId]) -> Vec<u8> {
        let mut bytes = 0;
        let mut newest = |branch: &BranchId| {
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
        postcard::to_vec(&(TRANSCRIPT_FORMAT, &branches)).expect("plain data encodes")
    }

    /// Encodes the groups, notes, titles and edits of these branches.
    pub fn encode_steps(&self, branches: &[BranchId]) -> Vec<u8> {
        let of_branch = |id: &BranchId| {
            let mut commentary = self.commentary(*id).clone();
            // A restored branch has its position as its ID.
            let original = (0..)
                .map(BranchId)
                .zip(branches)
                .find(|(_, id)| Some(**id) == commentary.original_branch);
            commentary.original_branch = original.map(|(position, _)| position);
            let stages = std::mem::take(&mut commentary.stages);
            (self.groups(*id).as_slice().to_vec(), commentary, stages)
        };
        let branches: Vec<BranchSteps> = branches.iter().map(of_branch).collect();
        postcard::to_vec(&(STEPS_FORMAT, branches, self.unfinished_edit()))
            .expect("plain data encodes")
    }

    /// Reads stored transcripts, or returns `None` for another format. Lines without a response will never get one.
    pub fn read_transcript(&mut self, bytes: &[u8]) -> Option<()> {
        let Some((format, bytes)) = bytes.split_first() else { return Some(()) };
        let read = postcard::take_from_bytes::<Vec<Vec<ConsoleLine>>>(bytes);
        let (mut branches, trailer) = read.ok().filter(|_| *format == TRANSCRIPT_FORMAT)?;
        self.read_trailer(&branches, trailer)?;
        // Count down, since the IDs of new lines count up.
        for (line, count) in branches.iter_mut().flatten().zip(1..) {
            line.id = RequestId::MAX - count;
            let lost = || failed(say!("The page was closed before this was answered."));
            line.answer.get_or_insert_with(lost);
        }
        self.branches = (0..).map(BranchId).zip(branches).collect();
        Some(())
    }

    /// Reads what releases up to 0.10 wrote behind the transcripts.
    fn read_trailer(&mut self, branches: &[Vec<ConsoleLine>], trailer: &[u8]) -> Option<()> {
        let (groups, trailer): (Vec<Vec<Group>>, _) = if trailer.is_empty() {
            (branches.iter().map(|lines| groups_of_continued(lines)).collect(), trailer)
        } else {
            postcard::take_from_bytes(trailer).ok()?
        };
        let (commentaries, trailer): (Vec<Commentary>, _) = if trailer.is_empty() {
            (Vec::new(), trailer)
        } else {
            postcard::take_from_bytes(trailer).ok()?
        };
        let edit =
            if trailer.is_empty() { None } else { Some(postcard::from_bytes(trailer).ok()?) };
        self.commentaries = (0..).map(BranchId).zip(commentaries).collect();
        for (id, groups) in (0..).map(BranchId).zip(groups) {
            self.commentaries.get_or_default(id).stages = FaultStages::of_released(&groups);
            self.groups.insert(id, groups.into());
        }
        self.edit = edit.map(UnfinishedEdit::Postponed);
        Some(())
    }

    /// Reads the output of [`Journal::encode_steps`] after the transcripts, or returns `None` for another format.
    pub fn read_steps(&mut self, bytes: &[u8]) -> Option<()> {
        let Some((format, bytes)) = bytes.split_first() else { return Some(()) };
        let read = postcard::from_bytes::<(Vec<BranchSteps>, Option<Edit>)>(bytes);
        let (branches, edit) = read.ok().filter(|_| *format == STEPS_FORMAT)?;
        for (id, (groups, mut commentary, stages)) in (0..).map(BranchId).zip(branches) {
            commentary.stages = stages;
            self.groups.insert(id, groups.into());
            self.commentaries.insert(id, commentary);
        }
        self.edit = edit.map(UnfinishedEdit::Postponed);
        Some(())
    }
}

/// Finds the tasks in a transcript that an earlier release has stored.
fn groups_of_continued(lines: &[ConsoleLine]) -> Vec<Group> {
    let tasks = lines.chunk_by(|_, next| CONTINUED_LINES.contains(&next.id));
    let group = |task: &[ConsoleLine]| {
        let times = task.iter().map(|line| line.at_ns).collect();
        Group { begins_ns: task[0].at_ns, times, watched: None, task: None }
    };
    tasks.filter(|task| task.len() > 1).map(group).collect()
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
