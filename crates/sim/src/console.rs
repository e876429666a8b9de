//! The console: a typed line becomes an action, its outcome becomes text.
//!
//! Client commands answer as etcdctl prints them, once the cluster has answered; everything else
//! is done when it is recorded. `help` never reaches the world.
//!
//! A client command that names no server goes to one that can answer, and is recorded with its name. A
//! scenario's line without a server keeps its own rule (the first server that is up), since links rest
//! on it.

use phrase::{Phrase, say};

use crate::client::{CONSOLE, Ended, Outcome};
use crate::engine::Command;
use crate::scenario::{
    Action, ClientAction, ClusterSpec, Group, Node, ParseError, Target, Verb, find_verb,
    read_command, verbs,
};
use crate::world::{Fate, Performed, World};

/// What a line led to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Entered {
    /// There is nothing to wait for.
    Answered(Answer),
    /// An action that is done as soon as it runs; this is what to say of it.
    Acted(Performed, Answer),
    /// A client command: [`answer`] knows when there is one.
    Asked(Performed),
}

/// What the console prints.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// Whether it was done.
    pub ok: bool,
    /// What to print; may have several lines.
    pub output: Phrase,
    /// Why it was not done.
    pub error: Option<Phrase>,
    /// The server that was asked.
    pub node: Option<Node>,
    /// Virtual time from the line to its answer.
    pub took_ns: u64,
}

impl Answer {
    fn of(output: impl Into<Phrase>) -> Answer {
        Answer { ok: true, output: output.into(), ..Answer::default() }
    }
}

/// Takes up one line.
pub fn enter(world: &mut World, line: &str) -> Result<Entered, ParseError> {
    let line = line.trim();
    if line.is_empty() || line.starts_with('#') {
        return Ok(Entered::Answered(Answer::of("")));
    }
    if let Some(topic) = help_topic(line) {
        return Ok(Entered::Answered(help(world.spec(), topic)));
    }
    let mut action = read_command(line, world.spec().context())?;
    if let Action::Client(ClientAction { on: on @ None, command }) = &mut action
        && !command.ends_watches()
        && world.session_for(CONSOLE, command).is_none()
    {
        *on = Some(Target::Node(world.contact(command)));
    }
    let asks = |command: &Command| {
        command.watch().is_none() && !command.ends_watches() && !command.is_on_stream()
    };
    let is_request = matches!(&action, Action::Client(client) if asks(&client.command));
    let said = said(&action, world);
    let performed = world.perform(action);
    Ok(if is_request { Entered::Asked(performed) } else { Entered::Acted(performed, said) })
}

/// The answer to a client command, once there is one.
pub fn answer(world: &World, performed: Performed) -> Option<Answer> {
    let ended = match world.fate(performed) {
        Fate::Waiting => return None,
        Fate::Ended(ended) => ended,
        Fate::Gone => {
            let error = say!("Error: the servers were reloaded before they answered");
            return Some(Answer { error: Some(error), ..Answer::default() });
        }
    };
    Some(answer_of(&ended))
}

/// The answer to an operation, as its client prints it.
pub fn answer_of(ended: &Ended) -> Answer {
    let operation = &ended.operation;
    let (node, took_ns) = (Some(operation.node), ended.at_ns - operation.started_ns);
    match ended.answer.body.print(&operation.command, operation.node) {
        Ok(output) => Answer { ok: true, output, error: None, node, took_ns },
        Err(error) => {
            let error = Some(match ended.outcome {
                Outcome::Unknown => {
                    say!("{error}\nOutcome unknown: the write may or may not take effect.")
                }
                Outcome::Acknowledged | Outcome::Failed => error.into(),
            });
            Answer { ok: false, output: Phrase::new(), error, node, took_ns }
        }
    }
}

/// What to say of an action that needs no answer.
fn said(action: &Action, world: &World) -> Answer {
    match action {
        Action::Fault(fault) if fault.targets().contains(&Target::Leader) => match world.leader() {
            Some(leader) => Answer::of(format!("{action} ({leader})")),
            None => Answer::of(say!("{action}: no leader, nothing done")),
        },
        Action::Client(ClientAction { command, .. }) if command.watch().is_some() => {
            Answer::of(say!("{command}: changes are shown as they come, until `unwatch`"))
        }
        Action::Expect(expectation) if expectation.within_ns == 0 => {
            match world.find(&expectation.what) {
                Ok(()) => Answer::of(say!("{action}: it holds")),
                Err(found) => {
                    let error = Some(say!("{action}: it does not hold, {found}"));
                    Answer { error, ..Answer::default() }
                }
            }
        }
        Action::Client(_)
        | Action::Load(_)
        | Action::Fault(_)
        | Action::Expect(_)
        | Action::Bug(_)
        | Action::Program(_) => Answer::of(action.to_string()),
    }
}

// ---- help ----

fn help_topic(line: &str) -> Option<&str> {
    let rest = line.strip_prefix("help").or_else(|| line.strip_prefix('?'))?;
    (rest.is_empty() || rest.starts_with(' ')).then(|| rest.trim())
}

fn help(spec: &ClusterSpec, topic: &str) -> Answer {
    match (topic, find_verb(spec.engine.engine(), topic)) {
        ("", _) => Answer::of(overview(spec)),
        (_, Some(verb)) => Answer::of(about(verb)),
        (_, None) => Answer {
            error: Some(say!("there is no command `{topic}`; `help` lists them all")),
            ..Answer::default()
        },
    }
}

fn overview(spec: &ClusterSpec) -> Phrase {
    let groups = [
        Group::Client,
        Group::Load,
        Group::Machines,
        Group::Network,
        Group::Disks,
        Group::Plans,
        Group::Checks,
    ];
    let is_alone = spec.nodes == 1;
    let mut all = if is_alone {
        say!("Server n1. `help COMMAND` says more.")
    } else {
        say!("Servers n1 to n{}. `help COMMAND` says more.", spec.nodes)
    };
    // One server has no network to cut.
    for group in groups.into_iter().filter(|group| !is_alone || *group != Group::Network) {
        all.push(&say!("\n\n{}", group.title()));
        for verb in verbs(spec.engine.engine()).filter(|verb| verb.group == group) {
            all.push(&say!("\n  {:<15} {}", verb.name, verb.help));
        }
    }
    all
}

fn about(verb: &Verb) -> Phrase {
    say!("{}\n  {}\n  for example: {}", verb.usage, verb.help, verb.example)
}
