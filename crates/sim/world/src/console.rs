//! The console: parses a typed command into an action and formats its result.
//!
//! A client command prints its response as etcdctl would, once the cluster has responded. Any other command is complete
//! as soon as it is recorded. `help` never reaches the world.
//!
//! A client command without a server goes to a server that can respond, and is recorded with that server's name. A
//! scenario line without a server goes to the first running server instead, because existing links depend on that rule.

use phrase::{Phrase, say};

use crate::base::{ClientId, Node, Outcome};
use crate::engine::Ended;
use crate::engine::Subscription;
use crate::fault::{Fault, POINTS, Restart, RestartAlone, RestartExisting};
use crate::scenario::{
    Action, ClientAction, ClusterSpec, Group, ParseError, Target, Verb, find_verb, read_command,
    verbs,
};
use crate::world::{CommandState, Performed, World};

/// The result of entering a command.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Entered {
    /// The command needed no action, such as `help`.
    Answered(Answer),
    /// An action that completes immediately, with its output.
    Acted(Performed, Answer),
    /// A client command. Poll [`answer`] for its response.
    Asked(Performed),
}

/// What the console prints.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    /// Whether the command succeeded.
    pub ok: bool,
    /// The output, which may have several lines.
    pub output: Phrase,
    /// The error message, if the command failed.
    pub error: Option<Phrase>,
    /// The server that received the request.
    pub node: Option<Node>,
    /// The virtual time from the command to its response.
    pub took_ns: u64,
}

impl Answer {
    fn of(output: impl Into<Phrase>) -> Answer {
        Answer { ok: true, output: output.into(), ..Answer::default() }
    }
}

/// Parses and executes one command.
pub fn enter(world: &mut World, line: &str) -> Result<Entered, ParseError> {
    let line = line.trim();
    if line.is_empty() || line.starts_with('#') {
        return Ok(Entered::Answered(Answer::of("")));
    }
    if let Some(topic) = help_topic(line) {
        return Ok(Entered::Answered(help(world.spec(), topic)));
    }
    // Ignoring `--endpoints` would let another server answer.
    if let Some(option) = line.split([' ', '=']).next().filter(|word| word.starts_with('-')) {
        let error = say!(
            "the option `{option}` is not simulated. To choose a server, put `on n2` before the command."
        );
        return Ok(Entered::Answered(Answer { error: Some(error), ..Answer::default() }));
    }
    let mut action = read_command(line, world.spec().context())?;
    if let Action::Client(ClientAction { on: on @ None, command }) = &mut action
        && !command.ends_watches()
        && world.session_for(ClientId::CONSOLE, command).is_none()
    {
        *on = Some(Target::Node(world.contact(command)));
    }
    let is_request = is_request(&action);
    let (output, is_on_host) = (output_of(&action, world), matches!(action, Action::Host(_)));
    let performed = world.perform(action);
    let output = is_on_host.then(|| host_error(world, performed)).flatten().unwrap_or(output);
    Ok(if is_request { Entered::Asked(performed) } else { Entered::Acted(performed, output) })
}

/// Runs an action on the host's files in a copy of the world, and returns its error.
fn host_error(world: &World, performed: Performed) -> Option<Answer> {
    let mut copy = world.clone();
    copy.run_until(performed.at_ns);
    let error = say!("Error: {}", copy.refusal(performed)?);
    Some(Answer { error: Some(error), ..Answer::default() })
}

/// Returns the response to a client command, or `None` while it is pending.
pub fn answer(world: &World, performed: Performed) -> Option<Answer> {
    let ended = match world.command_state(performed) {
        CommandState::Waiting => return None,
        CommandState::Ended(ended) => ended,
        CommandState::Gone => {
            let error = say!("Error: the servers were reloaded before they responded");
            return Some(Answer { error: Some(error), ..Answer::default() });
        }
    };
    Some(answer_of(&ended))
}

/// Formats an operation's response as the engine's real client would.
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

/// Returns the output for an action that gets no server response.
fn output_of(action: &Action, world: &World) -> Answer {
    match preview(action, world) {
        Some(Ok(output)) => return Answer::of(output),
        Some(Err(why)) => {
            return Answer { error: Some(say!("{action}: skipped, {why}")), ..Answer::default() };
        }
        None => {}
    }
    match action {
        Action::Fault(
            Fault::Restart(Restart { target })
            | Fault::RestartExisting(RestartExisting { target })
            | Fault::RestartAlone(RestartAlone { target }),
        ) if is_running(world, *target) => Answer::of(say!("{action}: skipped, already running")),
        Action::Fault(fault) if fault.targets().contains(&Target::Leader) => match world.leader() {
            Some(leader) => Answer::of(format!("{action} ({leader})")),
            None => Answer::of(say!("{action}: skipped, no leader")),
        },
        Action::Client(ClientAction { command, .. })
            if let Some(stream) = command.subscription() =>
        {
            Answer::of(match stream {
                Subscription::Watch(_) => say!("{command}: showing changes until `unwatch`"),
                Subscription::Session(_) => say!("{command}: showing the session's events"),
            })
        }
        Action::Expect(expectation) if expectation.within_ns == 0 => {
            match world.find_with_final_checks(&expectation.what) {
                Ok(()) => Answer::of(say!("{action}: passed")),
                Err(found) => {
                    let error = Some(say!("{action}: failed, {found}"));
                    Answer { error, ..Answer::default() }
                }
            }
        }
        Action::Client(_)
        | Action::Load(_)
        | Action::Fault(_)
        | Action::Expect(_)
        | Action::Bug(_)
        | Action::External(_)
        | Action::Host(_) => Answer::of(action.to_string()),
    }
}

/// Tells what a job on one server will do, or why it cannot act. That is unknown if another action runs first.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other commands print only themselves")]
fn preview(action: &Action, world: &World) -> Option<Result<Phrase, Phrase>> {
    let Action::Fault(fault) = action else { return None };
    let is_next = world.free_ns() == world.now_ns() + 1;
    let node = *world.targets(*fault.targets().first()?).first().filter(|_| is_next)?;
    Some(match fault {
        Fault::Campaign(_) => Err(world.may_campaign(node).err()?),
        Fault::Snapshot(_) if !world.is_serving(node) => Err(say!("{node} is not serving clients")),
        Fault::Purge(_) => Ok(match world.machine(node).old_files().join(", ") {
            names if names.is_empty() => say!("{action}: no file is old enough"),
            names => say!("{action}: deleting {names}"),
        }),
        Fault::RepairFiles(_) => world.machine(node).repaired(world.spec()).map(|(repair, _)| {
            let files::NewFiles { done, discarded, warnings, .. } = repair.result;
            let lost = discarded.iter().map(|what| say!("not kept: {what}"));
            let mut all = Phrase::from(action.to_string());
            for note in done.into_iter().chain(lost).chain(warnings) {
                all.push(&say!("\n  {}", note));
            }
            all
        }),
        _ => return None,
    })
}

/// Whether all of these servers will be running when the next action runs. An action that is scheduled before it, such
/// as a `kill`, may still stop one.
fn is_running(world: &World, target: Target) -> bool {
    let servers = world.targets(target);
    let is_next = world.free_ns() == world.now_ns() + 1;
    is_next && !servers.is_empty() && servers.iter().all(|node| world.machine(*node).is_up())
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
            error: Some(say!("unknown command `{topic}`; type `help` for a list")),
            ..Answer::default()
        },
    }
}

/// The commands whose examples begin the help, as far as the engine has them.
const FIRST_VERBS: [&str; 7] = ["put", "create", "get", "crash", "restart", "isolate", "ls"];

/// The commands that only recordings use. `help COMMAND` still explains them.
const UNLISTED_VERBS: [&str; 2] = ["call", "client"];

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
    let is_standalone = spec.nodes == 1;
    let mut all = if is_standalone {
        say!("Server n1. Type `help COMMAND` for details.")
    } else {
        say!("Servers n1 to n{}. Type `help COMMAND` for details.", spec.nodes)
    };
    all.push(&say!("\n\nFor example"));
    let examples = FIRST_VERBS.iter().filter_map(|name| find_verb(spec.engine.engine(), name));
    for verb in examples.filter(|verb| !is_standalone || verb.group != Group::Network).take(5) {
        all.push(&say!("\n  {}", verb.example));
    }
    // A single server has no network to break.
    for group in groups.into_iter().filter(|group| !is_standalone || *group != Group::Network) {
        all.push(&say!("\n\n{}", group.title()));
        let is_listed = |verb: &&Verb| verb.group == group && !UNLISTED_VERBS.contains(&verb.name);
        for verb in verbs(spec.engine.engine()).filter(is_listed) {
            all.push(&say!("\n  {:<15} {}", verb.name, verb.help));
        }
    }
    if spec.engine.engine().has_host {
        all.push(&say!(
            "\n\nShell lines work too, such as `etcdctl --help`, `ps` and `tail n1.log`."
        ));
    }
    all
}

/// Describes a command, with its syntax and an example.
pub fn about(verb: &Verb) -> Phrase {
    let mut all = say!("{}\n  {}\n  for example: {}", verb.usage, verb.help, verb.example);
    if verb.usage.contains("POINT") {
        let names: Vec<&str> = POINTS.iter().map(|point| point.name).collect();
        all.push(&say!("\n  POINT is one of: {}", names.join(", ")));
    }
    all
}

/// Whether the console waits for a response to this action. A command that opens or ends a stream has none.
pub fn is_request(action: &Action) -> bool {
    let Action::Client(ClientAction { command, .. }) = action else { return false };
    command.subscription().is_none() && !command.ends_watches() && !command.is_on_stream()
}
