//! The `client` command, which replays an external client's action: `client 3 on n1 put a 1`.
//!
//! `quorarium serve` records these lines. Each connection and each watch stream has its own client number. Unlike the
//! console, an external client sets its own timeout, and the simulator never retries for it.
//!
//! A client is a real program unless its line says `simulated`, so every recording counts as real traffic, also one of
//! an earlier release. The terminal's programs and the lessons have simulated clients.
//!
//! `held=` and `lost` record what the client did not get. Neither changes what the servers do.

use std::fmt;

use phrase::text;
use serde::Serialize;

use super::error::Problem;
use super::node::Context;
use super::verb::{Group, Verb};
use super::word::Words;
use super::{Action, ClientAction, Line, Scenario, Statement, Target};
use crate::base::{ClientId, Node, print_time};
use crate::engine::Command;

/// One action of an external client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ExternalAction {
    /// The client's number, below [`ClientId::NUMBERS_MAX`].
    pub client: u32,
    /// Whether Quorarium or an author has made it up. It does not affect the run.
    #[serde(skip)]
    pub is_simulated: bool,
    /// The action.
    pub does: ClientCall,
}

/// What an external client can do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum ClientCall {
    /// Sends a request, or a message on its watch stream.
    Ask {
        /// The server that the client is connected to.
        on: Node,
        /// The request timeout, or `None` to wait indefinitely.
        timeout_ns: Option<u64>,
        /// How long a fault may have held the request in its connection. It does not affect the run.
        #[serde(skip)]
        held_ns: u64,
        /// The command to execute.
        command: Command,
    },
    /// Cancels the request with this ID.
    Cancel(u64),
    /// Closes the connection or stream.
    Close,
    /// Notes that the client did not get the response to the request with this ID, or the last message on its stream.
    Lost(Option<u64>),
}

impl ExternalAction {
    /// An action of a real program.
    pub fn real(client: u32, does: ClientCall) -> ExternalAction {
        ExternalAction { client, is_simulated: false, does }
    }

    /// An action of a simulated program.
    pub fn simulated(client: u32, does: ClientCall) -> ExternalAction {
        ExternalAction { client, is_simulated: true, does }
    }
}

impl Action {
    /// Whether a real client has sent it. It may then have any password, token or value, so a link with it needs the
    /// user's consent.
    pub fn is_real_traffic(&self) -> bool {
        matches!(self, Action::External(action) if !action.is_simulated)
    }

    /// Returns its line, with only the method of a `call`.
    pub fn without_bytes(&self) -> String {
        let line = self.to_string();
        let (Action::Client(ClientAction { command, .. })
        | Action::External(ExternalAction { does: ClientCall::Ask { command, .. }, .. })) = self
        else {
            return line;
        };
        let before = line.strip_suffix(&command.to_string()).expect("the command ends its line");
        format!("{before}{}", command.without_bytes())
    }
}

impl Scenario {
    /// Whether any line is [real traffic](Action::is_real_traffic).
    pub fn has_real_traffic(&self) -> bool {
        let is_real =
            |line: &Line| matches!(&line.statement, Statement::At(_, it) if it.is_real_traffic());
        self.lines.iter().any(is_real)
    }
}

impl ClientCall {
    /// A request without a timeout, or a message on a stream.
    pub fn ask(on: Node, command: Command) -> ClientCall {
        ClientCall::Ask { on, timeout_ns: None, held_ns: 0, command }
    }
}

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "client",
    group: Group::Client,
    usage: "client N [simulated] on SERVER [timeout=T] [held=T] COMMAND · client N cancel REQUEST · client N lost [REQUEST] · client N close",
    help: text!("replays an external client's action recorded by `quorarium serve`"),
    example: "client 3 on n1 timeout=5s get /greeting",
    parse,
}];

fn parse(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let number = words.expect(text!("a client number"))?;
    let client = number.number_in(
        0,
        u64::from(ClientId::NUMBERS_MAX) - 1,
        text!("expected" => "a number"),
    )?;
    let client = super::small(client);
    let is_simulated = words.take_if("simulated");
    let verb = words.one_of(&["on", "cancel", "lost", "close"], text!("unknown client action"))?;
    let does = match verb.as_str() {
        "cancel" => ClientCall::Cancel(request_id(words)?),
        "lost" if words.peek().is_none() => ClientCall::Lost(None),
        "lost" => ClientCall::Lost(Some(request_id(words)?)),
        "close" => ClientCall::Close,
        _ => ask(words, context)?,
    };
    Ok(Action::External(ExternalAction { client, is_simulated, does }))
}

fn request_id(words: &mut Words) -> Result<u64, Problem> {
    words.expect(text!("a request ID"))?.number(text!("a request ID"))
}

/// Reads the next word if it is a time after this prefix.
fn time(words: &mut Words, prefix: &str) -> Result<Option<u64>, Problem> {
    if !words.peek().is_some_and(|word| word.starts_with(prefix)) {
        return Ok(None);
    }
    let word = words.expect(text!("expected" => "a time"))?;
    word.key_value("`timeout=5s`")?.1.time().map(Some)
}

fn ask(words: &mut Words, context: Context) -> Result<ClientCall, Problem> {
    let on = words.node(context)?;
    let timeout_ns = time(words, "timeout=")?;
    let held_ns = time(words, "held=")?.unwrap_or(0);
    let column = words.column();
    if let Action::Client(ClientAction { on: None, command }) =
        super::client::command(words, context)?
        && command.subscription().is_none()
        && !command.ends_watches()
    {
        return Ok(ClientCall::Ask { on, timeout_ns, held_ns, command });
    }
    Err(Problem::new(
        column,
        text!("not an external client's request"),
        text!("expected" => "one request"),
    ))
}

impl fmt::Display for ExternalAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "client {} ", self.client)?;
        f.write_str(if self.is_simulated { "simulated " } else { "" })?;
        match &self.does {
            ClientCall::Ask { on, timeout_ns, held_ns, command } => {
                write!(f, "on {} ", Target::Node(*on))?;
                if let Some(timeout_ns) = timeout_ns {
                    write!(f, "timeout={} ", print_time(*timeout_ns))?;
                }
                if *held_ns > 0 {
                    write!(f, "held={} ", print_time(*held_ns))?;
                }
                command.fmt(f)
            }
            ClientCall::Cancel(request) => write!(f, "cancel {request}"),
            ClientCall::Lost(Some(request)) => write!(f, "lost {request}"),
            ClientCall::Lost(None) => f.write_str("lost"),
            ClientCall::Close => f.write_str("close"),
        }
    }
}
