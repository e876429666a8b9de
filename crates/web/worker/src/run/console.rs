//! Executes console lines and actions at the displayed time. A client command waits for its response.

use phrase::{Say as _, Text, say};
use sim::Action;
use sim::console::{self, Entered};
use sim::engine::Engine;
use sim::scenario::{Group, Node, SECOND_NS, find_verb, read_command, verbs};
use sim::world::{Performed, World};

use super::prompt::{command_in, is_for_shell, lines, with_etcdctl, with_zkcli_quoting};
use super::{Reply, Run};
use web_protocol::{Answer, ConsoleAnswer, Refusal, RequestId, Usage};

/// The most command lines in a paste. The console keeps no more.
const PASTED_LINES_MAX: usize = 400;
/// The longest that a pasted line waits for its response. A client gives up earlier.
const WAIT_NS_MAX: u64 = 60 * SECOND_NS;

/// A console line that is waiting for its response.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ask {
    pub(super) id: RequestId,
    pub(super) performed: Performed,
    pub(super) drive: bool,
}

impl Run {
    /// Executes a console line, optionally directed at a server. Returns the response if it is available immediately.
    pub fn console(
        &mut self,
        id: RequestId,
        at: Option<Node>,
        line: &str,
        drive: bool,
    ) -> Option<Reply> {
        if let Some(reply) = self.read_line_in_past(id, at, line, drive) {
            return Some(reply);
        }
        self.workbench.has_ended = false;
        let prefixed = with_etcdctl(self.world().spec(), line);
        let line = prefixed.as_deref().unwrap_or(line);
        if self.live.is_none() && is_for_shell(self.world().spec(), line) {
            return self.shell(id, at, terminal::without_prompt(line), drive);
        }
        let line = command_in(line);
        // A script of the API has the scenario language, with its quoting.
        let typed = with_zkcli_quoting(self.engine(), line).filter(|_| !drive);
        let line = addressed(self.engine(), at, typed.unwrap_or_else(|| line.to_owned()));
        if self.forwards(id, &line) {
            return None;
        }
        let entered = self.act(|world| console::enter(world, &line));
        match entered {
            Ok(Entered::Acted(..) | Entered::Asked(_)) if drive => self.end_task(),
            Ok(Entered::Acted(performed, _) | Entered::Asked(performed)) => {
                self.begin_step(&line, performed);
            }
            Ok(Entered::Answered(_)) | Err(_) => {}
        }
        match entered {
            Err(error) => Some((id, Err(syntax(&error)))),
            Ok(Entered::Answered(answer)) => Some((id, Ok(said(answer)))),
            Ok(Entered::Acted(performed, answer)) => {
                self.carry_out(performed);
                Some((id, Ok(said(answer))))
            }
            Ok(Entered::Asked(performed)) => {
                self.carry_out(performed);
                self.asks.push(Ask { id, performed, drive });
                None
            }
        }
    }

    /// Splits a pasted text into command lines.
    pub fn pasted_lines(&self, text: &str) -> Result<Vec<String>, Refusal> {
        let lines = lines(self.world().spec(), text, PASTED_LINES_MAX + 1);
        if lines.len() > PASTED_LINES_MAX {
            let message =
                say!("a paste may have at most {PASTED_LINES_MAX} commands; none has run");
            return Err(Refusal::NotPossible { message });
        }
        Ok(lines)
    }

    /// Runs the world until every console line has its response. A live cluster keeps its own time.
    pub fn await_answers(&mut self) -> Vec<Reply> {
        let (mut replies, until_ns) = (Vec::new(), self.clock_ns() + WAIT_NS_MAX);
        let is_due =
            |run: &Run| run.shown().next_event_ns().is_some_and(|next_ns| next_ns <= until_ns);
        while self.live.is_none()
            && !self.asks.is_empty()
            && is_due(self)
            && self.exceeded_limit().is_none()
            && self.step_world().is_some()
        {
            self.collect(&mut replies);
        }
        self.playhead.move_to(self.clock_ns());
        self.skip_passed_stages();
        replies
    }

    /// Sends a client's request, whose response answers a console line.
    pub(super) fn send(&mut self, id: RequestId, request: Action, drive: bool) -> Performed {
        let line = request.to_string();
        let performed = self.act(|world| world.perform(request));
        if !drive {
            self.begin_step(&line, performed);
        }
        self.carry_out(performed);
        self.asks.push(Ask { id, performed, drive });
        performed
    }

    /// Records an action.
    pub fn perform(&mut self, id: RequestId, line: &str) -> Reply {
        let context = self.world().spec().context();
        match read_command(line, context) {
            Ok(action) => {
                let performed = self.act(|world| world.perform(action));
                self.begin_step(line, performed);
                self.carry_out(performed);
                (id, Ok(Answer::Done))
            }
            Err(error) => (id, Err(syntax(&error))),
        }
    }

    /// Runs `act` on the world at the displayed time.
    pub(super) fn act<T>(&mut self, act: impl FnOnce(&mut World) -> T) -> T {
        let (now_ns, kept) = (self.playhead.now_ns(), self.commentary().placed_times());
        self.branch_off(|timeline| {
            timeline.act_keeping(&kept, |world| {
                // In a new world, power on the servers before any client request.
                if world.event() == 0 {
                    world.settle();
                }
                world.wait_until(now_ns);
                act(world)
            })
        })
    }

    /// Executes an action even while paused, one nanosecond later.
    fn carry_out(&mut self, performed: Performed) {
        if let Some(script) = &mut self.script {
            script.leave_out(performed);
        }
        if !self.mode.is_playing() {
            self.run_next_action(performed.at_ns);
        }
    }

    fn run_next_action(&mut self, due_ns: u64) {
        let recorded = self.world().recorded_count();
        while self.world().recorded_count() == recorded
            && self.world().next_event_ns().is_some_and(|next_ns| next_ns <= due_ns)
        {
            self.timeline.step();
        }
        self.playhead.move_to(self.world().now_ns());
    }

    /// Pauses, and runs an action that has its reply but still waits for the next turn.
    pub fn pause_after_action(&mut self) {
        self.pause();
        let due_ns = self.world().now_ns() + 1;
        let is_due = self.world().given().last().is_some_and(|given| given.at_ns() == due_ns);
        if is_due && self.live.is_none() && !self.timeline.is_earlier() && !self.is_travelling() {
            while self.world().has_action_due(due_ns) {
                self.run_next_action(due_ns);
            }
        }
    }

    pub(super) fn is_driven(&self) -> bool {
        self.asks.iter().any(|ask| ask.drive)
    }

    /// Returns whether a command that advances a paused run is still waiting for its response.
    pub(super) fn waits_for_answer(&self) -> bool {
        self.asks.iter().any(|ask| ask.drive && self.answer(ask).is_none())
    }

    fn answer(&self, ask: &Ask) -> Option<console::Answer> {
        console::answer(self.world(), ask.performed)
    }

    pub(super) fn collect(&mut self, replies: &mut Vec<Reply>) {
        let asks = std::mem::take(&mut self.asks);
        for ask in asks {
            match self.answer(&ask) {
                Some(answer) => replies.push((
                    ask.id,
                    Ok(Answer::Console(self.with_shell_output(ask.id, printed(answer)))),
                )),
                None => self.asks.push(ask),
            }
        }
    }

    /// Fails what a script waits for. A typed line goes on if the user comes back.
    pub fn interrupt(&mut self, why: Text) -> Vec<Reply> {
        let typed: Vec<Ask> = self.asks.extract_if(.., |ask| !ask.drive).collect();
        let waiting =
            self.workbench.waiting.take().filter(|line| typed.iter().any(|ask| ask.id == line.id));
        let replies = self.abandon(why);
        (self.asks, self.workbench.waiting) = (typed, waiting);
        replies
    }

    /// Fails the pending console lines, because their world is being closed.
    pub fn abandon(&mut self, why: Text) -> Vec<Reply> {
        self.workbench.waiting = None;
        let gone = || Refusal::NotPossible { message: why.say() };
        let ids = self.asks.drain(..).map(|ask| ask.id).chain(self.mode.end_seek());
        let ids = ids.chain(self.step_requests.drain(..));
        ids.map(|id| (id, Err(gone()))).collect()
    }
}

fn said(answer: console::Answer) -> Answer {
    Answer::Console(printed(answer))
}

pub(super) fn printed(answer: console::Answer) -> ConsoleAnswer {
    let console::Answer { ok, output, error, node, took_ns } = answer;
    ConsoleAnswer { ok, output, error, node, took_ns }
}

/// Directs a client command to the server selected at the prompt.
fn addressed(engine: &'static Engine, at: Option<Node>, line: String) -> String {
    let verb = line.split_whitespace().next().and_then(|name| find_verb(engine, name));
    match (at, verb) {
        (Some(node), Some(verb))
            if verb.group == Group::Client
                && verb.name != "on"
                && !line.starts_with("snapshot restore") =>
        {
            format!("on {node} {line}")
        }
        _ => line,
    }
}

/// Returns this engine's commands, sorted by name.
pub fn usages(engine: &'static Engine) -> Vec<Usage> {
    let usage = |verb: &sim::scenario::Verb| Usage {
        name: verb.name.to_owned(),
        usage: verb.usage.to_owned(),
    };
    let mut usages: Vec<Usage> = verbs(engine).map(usage).collect();
    ordered::sort_by(&mut usages, |one, other| one.name.cmp(&other.name));
    usages
}

/// Converts a syntax error.
pub fn syntax(error: &sim::scenario::ParseError) -> Refusal {
    Refusal::Syntax { line: error.line, column: error.column, message: error.message() }
}

#[cfg(test)]
mod tests {
    use sim::engine::ENGINES;

    use super::*;

    #[test]
    fn only_client_commands_follow_the_prompt() {
        let at = Some(Node(2));
        let addressed = |at, line| addressed(ENGINES[0], at, line);
        assert_eq!(addressed(at, "put a 1".into()), "on n2 put a 1");
        assert_eq!(addressed(at, "crash n1".into()), "crash n1");
        assert_eq!(addressed(at, "on n1 get a".into()), "on n1 get a");
        assert_eq!(addressed(at, "nonsense".into()), "nonsense");
        assert_eq!(addressed(None, "put a 1".into()), "put a 1");
    }
}
