//! Names and explains moves. A move without words of its own is shown as its command.

use phrase::{Phrase, say};
use sim::base::Node;
use sim::fault::Point;
use sim::scenario::{Action, ClientAction, Context, Fault, Move, find_verb};
use sim::view::{Color, Label, MoveView};

/// A button's text, the name in the list of moves, and an explanation.
type Words = (Phrase, Phrase, Phrase);

pub(super) fn describe(one: &Move, context: Context) -> MoveView {
    let (line, server) = (one.to_string(), one.server());
    let words = match (one, server) {
        (Move::Wait, _) => named(say!("move" => "Wait"), None, say!("A minute passes.")),
        (Move::Act(Action::Client(request)), _) => client(request, server),
        (Move::Act(Action::Fault(Fault::Heal(_))), _) => {
            named(say!("move" => "Heal"), None, say!("Connects all servers again."))
        }
        (_, Some(node)) => on_server(one, node).unwrap_or_else(|| plain(&line, context)),
        (_, None) => plain(&line, context),
    };
    let (label, name, help) = words;
    MoveView { line, server, label, name, help }
}

fn named(label: Phrase, server: Option<Node>, help: Phrase) -> Words {
    let name = server.map_or_else(|| label.clone(), |node| say!("move" => "{label} {node}"));
    (label, name, help)
}

fn plain(line: &str, context: Context) -> Words {
    let verb = find_verb(context.engine, line.split(' ').next().unwrap_or_default());
    (line.into(), line.into(), verb.map_or_default(|verb| verb.help.into()))
}

#[expect(clippy::wildcard_enum_match_arm, reason = "other faults are shown as commands")]
fn on_server(one: &Move, node: Node) -> Option<Words> {
    let (label, help) = match one {
        Move::Campaign(_) => {
            let help = say!("A minute passes. Then {node} requests votes if it has no leader.");
            return Some((say!("Start election"), say!("Election: {node}"), help));
        }
        Move::Stall(_) => (
            say!("move" => "Stall disk"),
            say!("{node}’s disk completes no fsync until {node} crashes."),
        ),
        Move::Compact(_) => {
            (say!("move" => "Compact"), say!("Discards all old revisions of the keys."))
        }
        Move::Act(Action::Fault(fault)) => match fault {
            Fault::Crash(_) => {
                (say!("move" => "Crash"), say!("Cuts {node}’s power. What is not synced is lost."))
            }
            Fault::Kill(_) => (say!("move" => "Kill"), say!("Kills {node}’s process.")),
            Fault::Restart(_) => (say!("move" => "Restart"), say!("Starts {node} from its disk.")),
            Fault::Wipe(_) => {
                (say!("move" => "Replace disk"), say!("Stops {node} and gives it an empty disk."))
            }
            Fault::Isolate(_) => (
                say!("move" => "Isolate"),
                say!("Cuts {node} off from the other servers. Its client still reaches it."),
            ),
            Fault::Pause(_) => (
                say!("move" => "Pause"),
                say!("Freezes {node}, as a long garbage collection would."),
            ),
            Fault::Resume(_) => {
                (say!("move" => "Resume"), say!("Lets {node} continue where it stopped."))
            }
            Fault::CrashDuring(crash) => {
                let point = crash_point(crash.point());
                let help = say!("{node} will crash {}.", point);
                return Some((say!("Crash {point}"), say!("Crash {node} later"), help));
            }
            _ => return None,
        },
        Move::Wait | Move::Act(_) => return None,
    };
    Some(named(label, Some(node), help))
}

pub(super) fn crash_point(point: &Point) -> Phrase {
    match point.name {
        "vote-granted" => say!("after its next vote"),
        "replication" => say!("after its next append"),
        name => say!("during {name}"),
    }
}

fn client(ClientAction { command, .. }: &ClientAction, server: Option<Node>) -> Words {
    let line = command.to_string();
    let session = command.session();
    let (Some(node), None) = (server, &session) else {
        let label = match (session.as_ref().and_then(|it| it.client_name()), command.key()) {
            (Some(name), Some(key)) if command.is_read() => say!("{name} reads {key}"),
            (Some(name), Some(key)) if command.verb() == "create" => say!("{name} creates {key}"),
            _ => Phrase::from(&line),
        };
        return named(label, None, say!("A client sends `{line}`."));
    };
    let sends = say!("A client sends `{line}` to {node}.");
    match command.label() {
        Label::Put { value, .. } if Color::named(&value).is_some() => {
            (say!("Write {value}"), say!("Write to {node}"), sends)
        }
        Label::Put { key, value } => (say!("Write {key}={value}"), say!("Write to {node}"), sends),
        Label::Other(_) if line.contains(" --consistency=s") => (
            say!("Local read"),
            say!("Local read: {node}"),
            say!("{node} answers a read from its own data, without asking a leader."),
        ),
        Label::Other(_) if command.is_read() && command.key().is_some() => (
            say!("move" => "Read"),
            say!("Read from {node}"),
            say!("A client sends a linearizable read to {node}."),
        ),
        Label::Other(_) if line.starts_with("snapshot take") => {
            let help = say!("{node} takes a snapshot and compacts its log.");
            (say!("Take snapshot"), say!("Snapshot: {node}"), help)
        }
        Label::Other(_) => named(Phrase::from(&line), server, sends),
    }
}
