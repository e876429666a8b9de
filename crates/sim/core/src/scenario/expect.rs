//! The `expect` command, which checks a condition at a given time or polls it until a deadline.
//!
//! An `expect` line without a time is evaluated at the end of the run.

use std::fmt;

use phrase::{Text, say, text};
use serde::{Deserialize, Serialize};

use super::Action;
use super::cue::CLAUSES;
use super::error::Problem;
use super::node::Context;
use super::verb::{Group, Verb, parse_action};
use super::word::{Word, Words, quoted};
use crate::base::{Node, print_time};
use crate::engine::PATIENCE_NS;
use crate::invariant::{INVARIANTS, Invariant};
use crate::rule::MessageKind;

/// A condition with a time limit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expectation {
    /// The condition to check.
    pub what: Expected,
    /// How long the condition may take to become true. 0 means immediately.
    pub within_ns: u64,
}

/// A condition that `expect` and `when` can check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Expected {
    /// There is a leader, and it is this server if one is given.
    Leader(Option<Node>),
    /// The key has this value on the leader or, without a leader, on the server with the highest applied index.
    Value {
        /// The key.
        key: String,
        /// The value.
        value: String,
    },
    /// The key does not exist.
    Absent {
        /// The key.
        key: String,
    },
    /// The store's revision is exactly this.
    Revision(i64),
    /// The server is running.
    Up(Node),
    /// The server's machine is off.
    Down(Node),
    /// The server exited with an error.
    Failed(Node),
    /// The invariant with this ID is violated.
    Violation(String),
    /// No invariant is violated.
    NoViolation,
    /// The client history so far is linearizable.
    Linearizable,
    /// The server exited, and its exit message contains this text.
    FailedWith {
        /// The server.
        node: Node,
        /// A substring of the exit message.
        words: String,
    },
    /// One of the scenario's watches received this.
    Watch(Received),
    /// The server's log has an entry with this index and term. Uses the on-disk log if the machine is off.
    Log {
        /// The server.
        node: Node,
        /// The entry's index.
        index: u64,
        /// The entry's term.
        term: u64,
    },
    /// The server's commit index is at least this index.
    Committed {
        /// The server.
        node: Node,
        /// The index.
        index: u64,
    },
    /// The server is a candidate or pre-candidate.
    Campaigning(Node),
    /// The server is disconnected from at least one other server.
    Apart(Node),
    /// All servers can reach each other.
    Together,
    /// At least this many client operations were acknowledged.
    Acknowledged(u64),
    /// The server is running and has finished reading its disk.
    Ready(Node),
    /// The ensemble member serves clients, and the leader synchronized it in this mode.
    Synced {
        /// The server.
        node: Node,
        /// `diff`, `trunc` or `snap`.
        by: String,
    },
    /// The ensemble's leader is serving in this epoch.
    Epoch(u64),
    /// All running ensemble members have the same zxid, tree and sessions.
    SameTree,
    /// A message of this kind is in flight between two servers.
    Message {
        /// The sender.
        from: Node,
        /// The receiver.
        to: Node,
        /// The name of a [`MessageKind`].
        kind: String,
    },
    /// This server has applied this value.
    Holds {
        /// The server.
        node: Node,
        /// The key.
        key: String,
        /// The value.
        value: String,
    },
    /// The server has synced its log up to this index.
    Stored {
        /// The server.
        node: Node,
        /// The index.
        index: u64,
    },
    /// The server is running in this term or epoch.
    Term {
        /// The server.
        node: Node,
        /// The term.
        term: u64,
    },
    /// A client is waiting for a response.
    Waiting,
    /// The latest response to a command ended with this line.
    Answer {
        /// The command, printed canonically. Without `on`, any server may have received it.
        command: String,
        /// The last line of the output or of the error.
        text: String,
    },
    /// This much time has passed.
    Elapsed(u64),
    /// A write would be acknowledged in time. It is tried on a copy of the world.
    Writable {
        /// The server to write to; `None` for each running server.
        node: Option<Node>,
        /// The size of the value.
        bytes: u64,
        /// The longest acceptable latency.
        within_ns: u64,
    },
    /// This many servers are running, and they are the voters of one cluster.
    Members(u64),
    /// All running servers have the same cluster ID, revision, keys and values.
    SameData,
    /// At most this many acknowledged writes are missing from all running servers.
    LostWrites(u64),
    /// The server serves clients, and its data has this hash.
    Data {
        /// The server.
        node: Node,
        /// The hash of the lasting keys, the members and the compact revision.
        hash: u64,
    },
    /// The server has synced the entry of a write.
    WriteStored(Node, Write),
    /// The server has committed the entry of a write.
    WriteCommitted(Node, Write),
}

/// Names the log entry of the latest request that sets a key to a value: `color=red`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Write {
    /// The key.
    pub key: String,
    /// The value.
    pub value: String,
}

impl Write {
    /// Takes the next word if it names a write.
    pub(super) fn parse(words: &mut Words) -> Option<Write> {
        let (key, value) = words.peek()?.split_once('=')?;
        let write = Write { key: key.to_owned(), value: value.to_owned() };
        words.take().map(|_| write)
    }
}

impl fmt::Display for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&quoted(&format!("{}={}", self.key, self.value)))
    }
}

/// What a watch can receive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Received {
    /// A key was written.
    Put {
        /// The key.
        key: String,
        /// The new value.
        value: String,
    },
    /// A key was deleted.
    Delete {
        /// The key.
        key: String,
    },
    /// A change at this revision.
    Revision(i64),
    /// The watch was canceled because history is compacted up to this revision.
    Compacted(i64),
    /// The watch was canceled because history is compacted.
    AnyCompacted,
    /// No watch has skipped revisions without an error.
    Complete,
}

const RECEIVED: [&str; 5] = ["put", "del", "revision", "compacted", "complete"];

const WHAT: [&str; 33] = [
    "leader",
    "value",
    "absent",
    "revision",
    "up",
    "down",
    "failed",
    "watch",
    "violation",
    "no-violation",
    "linearizable",
    "log",
    "committed",
    "campaigning",
    "apart",
    "together",
    "acknowledged",
    "ready",
    "synced",
    "epoch",
    "same-tree",
    "message",
    "holds",
    "stored",
    "term",
    "waiting",
    "answer",
    "elapsed",
    "writable",
    "members",
    "same-data",
    "lost-writes",
    "data",
];

/// The keywords that can follow a condition.
const NEXT: [&str; 6] = ["within", "and", "look", "note", "ask", "meanwhile"];

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "expect",
    group: Group::Checks,
    usage: "expect leader [SERVER] · expect value KEY VALUE · expect absent KEY · \
            expect revision N · expect up SERVER · expect down SERVER · \
            expect failed SERVER [WORDS] · \
            expect watch put KEY VALUE · expect watch del KEY · \
            expect watch revision N · expect watch compacted [N] · expect watch complete · \
            expect violation CHECK · expect no-violation · expect linearizable · \
            expect log SERVER INDEX TERM · expect committed SERVER INDEX|KEY=VALUE · \
            expect campaigning SERVER · expect apart SERVER · expect together · \
            expect acknowledged N · expect ready SERVER · \
            expect synced SERVER diff|trunc|snap · expect epoch N · expect same-tree · \
            expect message SERVER->SERVER KIND · expect holds SERVER KEY VALUE · \
            expect stored SERVER INDEX|KEY=VALUE · expect term SERVER N · expect waiting · \
            expect answer COMMAND TEXT · expect elapsed TIME · \
            expect writable [SERVER] [SIZE] [within TIME] · expect members N · expect same-data · \
            expect lost-writes N · expect data SERVER HASH · expect … [within TIME]",
    help: text!("checks that a condition is true now, or within a time"),
    example: "expect leader within 3s",
    parse,
}];

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let what = parse_what(words, context)?;
    let within_ns = if words.take_if("within") {
        words.expect(text!("a time such as `3s`"))?.time()?
    } else {
        0
    };
    Ok(Action::Expect(Expectation { what, within_ns }))
}

/// Parses a condition.
pub(super) fn parse_what(words: &mut Words, context: Context) -> Result<Expected, Problem> {
    let column = words.column();
    Ok(match words.one_of(&WHAT, text!("problem" => "unknown condition"))?.as_str() {
        what @ ("synced" | "epoch" | "same-tree") if !context.has_connections() => {
            let problem = say!("`{what}` needs a ZooKeeper ensemble");
            return Err(Problem::new(
                column,
                problem,
                text!("`cluster zookeeper nodes=3` as the first line"),
            ));
        }
        what @ ("writable" | "members" | "same-data") if !context.engine.has_host => {
            return Err(Problem::new(column, say!("`{what}` needs an etcd cluster"), ""));
        }
        "writable" => writable(words, context)?,
        "members" => Expected::Members(number(words, text!("expected" => "a number"))?),
        "same-data" => Expected::SameData,
        "data" => {
            let (node, expected) = (words.node(context)?, text!("a hash such as `0x1f`"));
            Expected::Data { node, hash: words.expect(expected)?.number(expected)? }
        }
        "lost-writes" => Expected::LostWrites(number(words, text!("expected" => "a number"))?),
        "synced" => {
            let node = words.node(context)?;
            let by = words.one_of(&["diff", "trunc", "snap"], text!("unknown sync mode"))?;
            Expected::Synced { node, by }
        }
        "epoch" => Expected::Epoch(number(words, text!("expected" => "an epoch"))?),
        "same-tree" => Expected::SameTree,
        "leader" if is_last(words) => Expected::Leader(None),
        "leader" => Expected::Leader(Some(words.node(context)?)),
        "value" => {
            let (key, value) = key_value(words)?;
            Expected::Value { key, value }
        }
        "absent" => Expected::Absent { key: words.expect(text!("expected" => "a key"))?.text },
        "revision" => Expected::Revision(revision(words)?),
        "up" => Expected::Up(words.node(context)?),
        "down" => Expected::Down(words.node(context)?),
        "failed" => {
            let node = words.node(context)?;
            if is_last(words) {
                Expected::Failed(node)
            } else {
                Expected::FailedWith { node, words: words.expect(text!("an exit message"))?.text }
            }
        }
        "watch" => Expected::Watch(received(words)?),
        "violation" => violation(words)?,
        "no-violation" => Expected::NoViolation,
        "linearizable" => Expected::Linearizable,
        "log" => {
            let node = words.node(context)?;
            Expected::Log {
                node,
                index: number(words, text!("expected" => "an index"))?,
                term: number(words, text!("expected" => "a term"))?,
            }
        }
        what @ ("committed" | "stored") => entry(words, context, what == "stored")?,
        "campaigning" => Expected::Campaigning(words.node(context)?),
        "apart" => Expected::Apart(words.node(context)?),
        "together" => Expected::Together,
        "acknowledged" => Expected::Acknowledged(number(words, text!("a number of operations"))?),
        "ready" => Expected::Ready(words.node(context)?),
        "message" => message(words, context)?,
        "holds" => {
            let (node, (key, value)) = (words.node(context)?, key_value(words)?);
            Expected::Holds { node, key, value }
        }
        "term" => Expected::Term {
            node: words.node(context)?,
            term: number(words, text!("expected" => "a term"))?,
        },
        "waiting" => Expected::Waiting,
        "answer" => answer(words, context)?,
        _ => Expected::Elapsed(words.expect(text!("a time such as `3s`"))?.time()?),
    })
}

/// Parses the rest of `stored` or `committed`.
fn entry(words: &mut Words, context: Context, is_stored: bool) -> Result<Expected, Problem> {
    let node = words.node(context)?;
    Ok(match Write::parse(words) {
        Some(write) if is_stored => Expected::WriteStored(node, write),
        Some(write) => Expected::WriteCommitted(node, write),
        None => {
            let index = number(words, text!("an index, or a write such as `color=red`"))?;
            if is_stored {
                Expected::Stored { node, index }
            } else {
                Expected::Committed { node, index }
            }
        }
    })
}

fn writable(words: &mut Words, context: Context) -> Result<Expected, Problem> {
    let is_named = words.peek().is_some_and(|word| word.starts_with('n') && !NEXT.contains(&word));
    let node = is_named.then(|| words.node(context)).transpose()?;
    let size = (!is_last(words)).then(|| words.take()).flatten();
    let bytes = size.map_or(Ok(1), |size| size.size_in(1, 1 << 20))?;
    let time =
        words.take_if("within").then(|| words.expect(text!("a time such as `3s`"))).transpose()?;
    let within_ns = time.as_ref().map_or(Ok(PATIENCE_NS), Word::time)?;
    if let Some(time) = time.filter(|_| within_ns > PATIENCE_NS) {
        return Err(time.problem(
            text!("out of range:"),
            say!("expected" => "at most {most}", most = print_time(PATIENCE_NS)),
        ));
    }
    if words.peek() == Some("within") {
        words.finish()?;
    }
    Ok(Expected::Writable { node, bytes, within_ns })
}

fn message(words: &mut Words, context: Context) -> Result<Expected, Problem> {
    let expected = text!("a link such as `n1->n2`");
    let link = words.expect(expected)?;
    let ends = link.text.split_once("->");
    let (from, to) = ends.ok_or_else(|| link.problem(text!("not a link:"), expected))?;
    let (from, to) = (link.part(from, 0).node(context)?, link.part(to, 0).node(context)?);
    let kinds = MessageKind::ALL.map(|(_, name)| name);
    Ok(Expected::Message { from, to, kind: words.one_of(&kinds, text!("unknown message kind"))? })
}

fn answer(words: &mut Words, context: Context) -> Result<Expected, Problem> {
    let expected = text!("a client command in quotes, such as `'get color'`");
    let word = words.expect(expected)?;
    let Action::Client(command) = quoted_action(&word, context)? else {
        return Err(word.problem(text!("not a client command:"), expected));
    };
    let text = words.expect(text!("the last line of its output"))?.text;
    Ok(Expected::Answer { command: command.to_string(), text })
}

/// Parses a command that is written as one word. A problem is reported at the start of that word.
pub(super) fn quoted_action(word: &Word, context: Context) -> Result<Action, Problem> {
    let mut words = Words::split(&word.text).map_err(|it| Problem { column: word.column, ..it })?;
    // An `expect` could contain another quoted command, without a bound on the depth.
    if words.peek() == Some("expect") {
        return Err(word.problem(text!("not allowed here:"), text!("expected" => "a command")));
    }
    parse_action(&mut words, context).map_err(|it| Problem { column: word.column, ..it })
}

/// Whether the condition ends here.
fn is_last(words: &Words) -> bool {
    words.peek().is_none_or(|word| NEXT.contains(&word) || CLAUSES.contains(&word))
}

fn number(words: &mut Words, what: Text) -> Result<u64, Problem> {
    words.expect(what)?.number_in(0, 1 << 62, what)
}

fn key_value(words: &mut Words) -> Result<(String, String), Problem> {
    Ok((
        words.expect(text!("expected" => "a key"))?.text,
        words.expect(text!("expected" => "a value"))?.text,
    ))
}

fn revision(words: &mut Words) -> Result<i64, Problem> {
    let revision = words.expect(text!("expected" => "a revision"))?.number_in(
        0,
        1 << 62,
        text!("expected" => "a revision"),
    )?;
    Ok(revision.cast_signed())
}

fn received(words: &mut Words) -> Result<Received, Problem> {
    Ok(match words.one_of(&RECEIVED, text!("unknown watch event"))?.as_str() {
        "put" => {
            let (key, value) = key_value(words)?;
            Received::Put { key, value }
        }
        "del" => Received::Delete { key: words.expect(text!("expected" => "a key"))?.text },
        "complete" => Received::Complete,
        "revision" => Received::Revision(revision(words)?),
        _ if is_last(words) => Received::AnyCompacted,
        _ => Received::Compacted(revision(words)?),
    })
}

fn violation(words: &mut Words) -> Result<Expected, Problem> {
    let word = words.expect(text!("an invariant such as `R7`"))?;
    let ids = || INVARIANTS.iter().map(|invariant| invariant.id());
    match Invariant::find(&word.text) {
        Some(invariant) => Ok(Expected::Violation(invariant.id().to_owned())),
        None => Err(word
            .problem(text!("unknown invariant"), text!("an invariant such as `R7`"))
            .suggest(&word.text, ids())),
    }
}

impl fmt::Display for Expectation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "expect {}", self.what)?;
        if self.within_ns > 0 {
            write!(f, " within {}", print_time(self.within_ns))?;
        }
        Ok(())
    }
}

impl fmt::Display for Expected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Expected::Leader(None) => f.write_str("leader"),
            Expected::Leader(Some(node)) => write!(f, "leader {node}"),
            Expected::Value { key, value } => write!(f, "value {} {}", quoted(key), quoted(value)),
            Expected::Absent { key } => write!(f, "absent {}", quoted(key)),
            Expected::Revision(revision) => write!(f, "revision {revision}"),
            Expected::Up(node) => write!(f, "up {node}"),
            Expected::Down(node) => write!(f, "down {node}"),
            Expected::Failed(node) => write!(f, "failed {node}"),
            Expected::Violation(check) => write!(f, "violation {check}"),
            Expected::NoViolation => f.write_str("no-violation"),
            Expected::Linearizable => f.write_str("linearizable"),
            Expected::FailedWith { node, words } => write!(f, "failed {node} {}", quoted(words)),
            Expected::Watch(received) => write!(f, "watch {received}"),
            Expected::Log { node, index, term } => write!(f, "log {node} {} {term}", place(*index)),
            Expected::Committed { node, index } => write!(f, "committed {node} {}", place(*index)),
            Expected::Campaigning(node) => write!(f, "campaigning {node}"),
            Expected::Apart(node) => write!(f, "apart {node}"),
            Expected::Together => f.write_str("together"),
            Expected::Acknowledged(operations) => write!(f, "acknowledged {operations}"),
            Expected::Ready(node) => write!(f, "ready {node}"),
            Expected::Synced { node, by } => write!(f, "synced {node} {by}"),
            Expected::Epoch(epoch) => write!(f, "epoch {epoch}"),
            Expected::SameTree => f.write_str("same-tree"),
            Expected::Message { from, to, kind } => write!(f, "message {from}->{to} {kind}"),
            Expected::Holds { node, key, value } => {
                write!(f, "holds {node} {} {}", quoted(key), quoted(value))
            }
            Expected::Stored { node, index } => write!(f, "stored {node} {}", place(*index)),
            Expected::WriteStored(node, write) => write!(f, "stored {node} {write}"),
            Expected::WriteCommitted(node, write) => write!(f, "committed {node} {write}"),
            Expected::Term { node, term } => write!(f, "term {node} {term}"),
            Expected::Writable { node, bytes, within_ns } => {
                f.write_str("writable")?;
                node.iter().try_for_each(|node| write!(f, " {node}"))?;
                if *bytes > 1 {
                    write!(f, " {}", super::print_size(*bytes))?;
                }
                if *within_ns < PATIENCE_NS {
                    write!(f, " within {}", print_time(*within_ns))
                } else {
                    Ok(())
                }
            }
            Expected::Members(count) => write!(f, "members {count}"),
            Expected::SameData => f.write_str("same-data"),
            Expected::LostWrites(most) => write!(f, "lost-writes {most}"),
            Expected::Data { node, hash } => write!(f, "data {node} {hash:#x}"),
            Expected::Waiting => f.write_str("waiting"),
            Expected::Answer { command, text } => {
                write!(f, "answer {} {}", quoted(command), quoted(text))
            }
            Expected::Elapsed(time_ns) => write!(f, "elapsed {}", print_time(*time_ns)),
        }
    }
}

/// Formats an index, in hexadecimal if it is a zxid with an epoch.
pub(super) fn place(index: u64) -> String {
    if index >> 32 == 0 { index.to_string() } else { format!("{index:#x}") }
}

impl fmt::Display for Received {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Received::Put { key, value } => write!(f, "put {} {}", quoted(key), quoted(value)),
            Received::Delete { key } => write!(f, "del {}", quoted(key)),
            Received::Revision(revision) => write!(f, "revision {revision}"),
            Received::Compacted(revision) => write!(f, "compacted {revision}"),
            Received::Complete => f.write_str("complete"),
            Received::AnyCompacted => f.write_str("compacted"),
        }
    }
}
