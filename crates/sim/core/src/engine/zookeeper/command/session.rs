//! The session commands: `connect`, `close`, `vanish`, and `as` for additional clients.

use phrase::text;

use super::{Ask, Command, client};
use crate::engine;
use crate::engine::zookeeper::client::session::Session;
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::Words;
use crate::scenario::{Action, ClientAction};

pub(super) const VERBS: &[Verb] = &[
    Verb {
        name: "connect",
        group: Group::Client,
        usage: "connect [-t TIMEOUT]",
        help: text!(
            "opens a session with this timeout; otherwise the first command opens a 10 s session"
        ),
        example: "connect -t 4s",
        parse: |words, _| client(words, |words| Session::parse(words).map(Ask::Connect)),
    },
    Verb {
        name: "close",
        group: Group::Client,
        usage: "close",
        help: text!("closes the session and deletes its ephemeral znodes"),
        example: "close",
        parse: |words, _| client(words, |_| Ok(Ask::Close)),
    },
    Verb {
        name: "vanish",
        group: Group::Client,
        usage: "vanish",
        help: text!("kills the client without closing its session, which then times out"),
        example: "as worker vanish",
        parse: |words, _| client(words, |_| Ok(Ask::Vanish)),
    },
    Verb {
        name: "as",
        group: Group::Client,
        usage: "as NAME [on SERVER] COMMAND",
        help: text!("runs a command as another client, in its own session"),
        example: "as worker create -e /workers/b ready",
        parse: other_client,
    },
];

fn other_client(words: &mut Words, context: Context) -> Result<Action, Problem> {
    let name = words.expect(text!("a client name"))?;
    let on = words.take_if("on").then(|| words.one_target(context)).transpose()?;
    let expected = text!("a client command such as `create` or `get`");
    let verb = words.expect(expected)?;
    let known = || {
        super::FAMILIES
            .iter()
            .copied()
            .flatten()
            .filter(|known| known.group != Group::Disks)
            .filter(|known| known.name != "as")
    };
    let found = known().find(|known| known.name == verb.text).ok_or_else(|| {
        verb.problem(text!("not a client command:"), expected)
            .suggest(&verb.text, known().map(|known| known.name))
    })?;
    let action = (found.parse)(words, context)?;
    let Action::Client(ClientAction { command: engine::Command::Zookeeper(command), .. }) = action
    else {
        return Ok(action);
    };
    let command = Command { client: Some(name.text), ..command };
    Ok(Action::Client(ClientAction { on, command: command.into() }))
}
