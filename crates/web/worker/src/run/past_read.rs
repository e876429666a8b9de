//! Reads at an earlier time on a copy of the world, so that looking at the past starts no branch.
//!
//! Only running a shell line shows what it does. So each line runs on the copy first. If it has sent anything other than
//! queries, the copy is dropped, and the line runs again as an ordinary action.

use phrase::Phrase;
use sim::scenario::Node;
use sim::view::Task;
use sim::world::GivenAction;
use sim_tools::tasks;
use web_protocol::{Answer, ConsoleAnswer, ConsoleLine, RequestId};

use super::Run;
use crate::reply::Reply;

impl Run {
    /// Returns the reply to a console line, if the displayed time is in the past and the line only reads.
    pub(super) fn read_line_in_past(
        &mut self,
        id: RequestId,
        at: Option<Node>,
        line: &str,
        drive: bool,
    ) -> Option<Reply> {
        let mut copy = self.copy_of_past()?;
        copy.console.set_terminal(copy.player.timeline(), self.console.terminal(self.timeline()));
        let reply = copy.console(id, at, line, drive);
        let answer = self.finish_read(&mut copy, reply)?;
        self.console.set_terminal(self.player.timeline(), copy.console.terminal(copy.timeline()));
        self.console.set_exited(copy.console.has_exited());
        Some((id, Ok(Answer::Console(answer))))
    }

    /// Carries out a task, if the displayed time is in the past and the task only reads.
    pub(super) fn read_key_in_past(&mut self, task: &Task, server: Option<Node>) -> Option<()> {
        let (Task::Read(_) | Task::ReadRevision(..)) = task else { return None };
        let mut copy = self.copy_of_past()?;
        let planned = copy.act(|world| tasks::plan_at(world, task, server)).ok()?.pop()?;
        // The plan may wait for an election.
        copy.timeline_mut().newest_mut().run_to_event(planned.event);
        let id = self.next_own_id();
        let reply = copy.console(id, None, &planned.line, false);
        let answer = Some(self.finish_read(&mut copy, reply)?);
        let at_ns = self.shown().now_ns();
        self.journal
            .typed(self.branch(), ConsoleLine { id, at: None, line: planned.line, at_ns, answer });
        Some(())
    }

    fn copy_of_past(&self) -> Option<Run> {
        if !self.player.is_earlier() || self.is_live() {
            return None;
        }
        let placed = self.commentary().placed_times();
        let mut world = self.timeline().start_of_branch(&placed);
        // An edit schedules the later steps. They must not interrupt the read, as they do not in the original run.
        if !placed.is_empty() {
            world.drop_future();
        }
        let mut copy = Run::new(world, false);
        copy.player.set_clock(self.player.clock());
        copy.screen.selection.has_stages = self.has_stages();
        Some(copy)
    }

    /// Runs the copy to its response, unless it does more than read.
    fn finish_read(&mut self, copy: &mut Run, reply: Option<Reply>) -> Option<ConsoleAnswer> {
        if !copy.has_only_read() {
            return None;
        }
        // The rest of a shell line runs after the response, and may write a file.
        let reply = reply.or_else(|| copy.await_answers().pop());
        let (true, Some((_, Ok(Answer::Console(answer))))) = (copy.has_only_read(), reply) else {
            return None;
        };
        let span = self.player.clock().0..copy.player.clock().0;
        self.remarks.forget_task();
        self.remarks.past_read = Some((span, copy.last_sentence().unwrap_or_default()));
        // No time has passed in this run, and its console hides a response until its time.
        Some(ConsoleAnswer { took_ns: 0, ..answer })
    }

    fn has_only_read(&self) -> bool {
        let given = self.world().given();
        !given.is_empty() && given.iter().all(GivenAction::is_query)
    }

    /// Returns the sentence at the response. Later stages tell of an election that was under way.
    fn last_sentence(&self) -> Option<Phrase> {
        let mut stages = self.list.preview(&self.player)?.stages.iter();
        Some(stages.rfind(|stage| stage.event <= self.world().event())?.view.sentence.clone())
    }
}
