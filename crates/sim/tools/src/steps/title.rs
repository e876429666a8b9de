//! Says in plain words what a step does. A line whose options the words would hide is quoted instead.

use phrase::{Phrase, say};
use sim::activity::name_of;
use sim::base::{Node, print_duration};
use sim::engine::Command;
use sim::fault::{Chosen, Crash, Deliver, Lose};
use sim::machine::Survivors;
use sim::rule::Links;
use sim::scenario::word::quoted;
use sim::scenario::{Action, ClientAction, Fault, LoadCommand, LoadEnd, Target};
use sim::view::Label;

use crate::stages::{shortened, slowed};

/// What a step does.
#[derive(Clone, Debug)]
pub(super) struct Title {
    pub(super) text: Phrase,
    /// The user's own words in the text.
    pub(super) subject: Option<String>,
    /// The position of the line that the step is for, among its own.
    pub(super) purpose: usize,
    /// Whether that line is about exactly one key.
    pub(super) has_one_key: bool,
}

impl Title {
    pub(super) fn of(lines: &[&Action]) -> Title {
        if let Some((purpose, node)) = replacement(lines) {
            return Title { purpose, ..Title::plain(say!("step" => "Replace {node}")) };
        }
        let purpose = lines.iter().rposition(|action| !is_routine(action)).unwrap_or(0);
        let title = match lines[purpose] {
            _ if lines.len() > 1 && lines.iter().all(|action| is_defragmentation(action)) => {
                Some(Title::plain(say!("step" => "Defragment each running server")))
            }
            Action::Client(request) => of_request(request),
            Action::Fault(fault) => of_fault(fault).map(Title::plain),
            Action::Load(load) => Some(Title::plain(of_load(load))),
            Action::External(_) => Some(Title::plain(say!("step" => "External clients"))),
            Action::Expect(_) | Action::Bug(_) | Action::Host(_) => None,
        };
        let quoted = || {
            let line = shortened(lines[purpose]);
            Title { subject: Some(line.clone()), ..Title::plain(line.into()) }
        };
        Title { purpose, ..title.unwrap_or_else(quoted) }
    }

    fn plain(text: Phrase) -> Title {
        Title { text, subject: None, purpose: 0, has_one_key: false }
    }

    fn of_key(text: Phrase, subject: String) -> Title {
        Title { text, subject: Some(subject), purpose: 0, has_one_key: true }
    }
}

/// Whether a line of a task only stops or starts a server, or ends a session.
pub fn is_routine(action: &Action) -> bool {
    use Fault::{Kill, Restart, Stop};
    matches!(action, Action::Fault(Kill(_) | Stop(_) | Restart(_)))
        || matches!(action, Action::Fault(Fault::Crash(crash)) if is_plain(*crash))
        || matches!(action, Action::Client(request) if request.command.verb() == "close")
}

fn is_plain(crash: Crash) -> bool {
    crash.survivors == Survivors::Nothing && crash.at_disk_operation.is_none()
}

fn is_defragmentation(action: &Action) -> bool {
    matches!(action, Action::Client(request) if request.command.to_string() == "defrag")
}

/// Finds the server that several lines erase and start again, unless it joins as a further member.
fn replacement(lines: &[&Action]) -> Option<(usize, Node)> {
    let is_change = |action: &&&Action| matches!(action, Action::Client(request) if request.command.is_about_members() || request.command.verb() == "reconfig");
    let [.., Action::Fault(Fault::Restart(restart))] = lines else { return None };
    let Target::Node(node) = restart.target else { return None };
    let is_wiped = lines.iter().any(|action| matches!(action, Action::Fault(Fault::Wipe(_))));
    (is_wiped && lines.iter().filter(is_change).count() != 1).then_some((lines.len() - 1, node))
}

fn of_request(ClientAction { on, command }: &ClientAction) -> Option<Title> {
    if let Some(node) = command.joining() {
        return Some(Title::plain(say!("step" => "Add {node}")));
    }
    if name_of(command).is_some() {
        return None;
    }
    if let Some(revision) = command.compacts() {
        return Some(Title::plain(say!("step" => "Compact keys at {revision}")));
    }
    let work = || {
        let (Some(Target::Node(node)), words) = (on, command.to_string()) else { return None };
        Some(match words.split(' ').take(2).collect::<Vec<_>>()[..] {
            ["snapshot", "take"] => say!("step" => "Snapshot {node}"),
            ["raft", "compact"] => say!("step" => "Compact the log of {node}"),
            ["defrag"] => say!("step" => "Defragment {node}"),
            _ => return None,
        })
    };
    of_key(command).or_else(|| work().map(Title::plain))
}

fn of_key(command: &Command) -> Option<Title> {
    let (key, verb) = (command.key()?, command.verb());
    if let label @ Label::Put { .. } = command.label() {
        let title = || Title::of_key(say!("step" => "Write {label}"), label.to_string());
        return (command.sets_lasting_value() && !command.is_conditional()).then(title);
    }
    let short = files::report::excerpt(key.as_bytes());
    let text = match verb {
        "get" => say!("step" => "Read {short}"),
        "del" | "delete" => say!("step" => "Delete {short}"),
        _ => return None,
    };
    (command.to_string() == format!("{verb} {}", quoted(key))).then(|| Title::of_key(text, short))
}

fn of_load(load: &LoadCommand) -> Phrase {
    if let LoadCommand::Start(load) = load
        && let LoadEnd::Count(count @ 2..) = load.until
    {
        say!("step" => "Write {count} values")
    } else if let LoadCommand::Start(load) = load
        && let LoadEnd::For(time_ns) = load.until
    {
        say!("step" => "Write {} a second for {}", load.rate, print_duration(time_ns))
    } else if *load == LoadCommand::Stop {
        say!("step" => "Stop the load")
    } else {
        say!("step" => "Start a load")
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the line itself describes the other faults")]
fn of_fault(fault: &Fault) -> Option<Phrase> {
    let who = match fault.targets().first() {
        Some(Target::Node(node)) => node.to_string().into(),
        Some(Target::Leader) => say!("step" => "the leader"),
        Some(Target::All) | None => say!("step" => "all servers"),
    };
    Some(match fault {
        Fault::Crash(crash) if is_plain(*crash) => say!("step" => "Crash {who}"),
        Fault::Restart(_) => say!("step" => "Restart {who}"),
        Fault::Kill(_) => say!("step" => "Kill {who}"),
        Fault::Stop(_) => say!("step" => "Stop {who}"),
        Fault::Isolate(_) => say!("step" => "Isolate {who}"),
        Fault::Partition(split) => {
            let sides =
                split.groups.iter().map(|side| Phrase::list(side.iter().map(Node::to_string)));
            say!("step" => "Split the network: {}", Phrase::join(sides, phrase::Text::of(" | ")))
        }
        Fault::Delay(delay) => say!("step" => "Slow down {}", slowed(delay)?.0),
        Fault::Cut(cut) if let Links::Between(one, other) = cut.links => {
            say!("Cut {one} ↔ {other}")
        }
        Fault::Cut(cut) if let Links::From(from, to) = cut.links => say!("Cut {from} → {to}"),
        Fault::Mend(mend) if let Links::Between(one, other) = mend.links => {
            say!("Restore {one} ↔ {other}")
        }
        Fault::Heal(_) => say!("step" => "Heal the network"),
        Fault::Hold(hold) => say!("step" => "Hold message {}", hold.message),
        Fault::Twin(twin) => say!("step" => "Duplicate message {}", twin.message),
        Fault::Deliver(Deliver { message: Chosen::Number(number) }) => {
            say!("step" => "Deliver message {number}")
        }
        Fault::Lose(Lose { message: Chosen::Number(number) }) => {
            say!("step" => "Drop message {number}")
        }
        Fault::Reload(_) => say!("step" => "Reload: all servers lose power"),
        Fault::Campaign(_) => say!("step" => "Start an election on {who}"),
        Fault::Snapshot(_) => say!("step" => "Snapshot {who}"),
        Fault::Purge(_) => say!("step" => "Purge the old files of {who}"),
        Fault::RepairFiles(_) => say!("step" => "Repair {who}"),
        Fault::Wipe(_) => say!("step" => "Erase the disk of {who}"),
        Fault::Flip(flip) => say!("step" => "Flip a bit on {}", flip.node),
        _ => return None,
    })
}
