//! The `call` command, which replays an external client's frame byte for byte:
//! `call getData AAAAAQAAAAQAAAACL2EA # /a`.

use std::fmt;
use std::sync::Arc;

use ::zookeeper::wire::Call;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use phrase::text;

use super::{Ask, client};
use crate::scenario::error::Problem;
use crate::scenario::verb::{Group, Verb};
use crate::scenario::word::{Words, quoted};

/// Characters of a path that the comment shows.
const PATH_SHOWN: usize = 100;

pub(super) const VERBS: &[Verb] = &[Verb {
    name: "call",
    group: Group::Client,
    usage: "call TYPE FRAME",
    help: text!("replays an external client's protocol frame (base64)"),
    example: "client 1 on n1 call getData AAAAAQAAAAQAAAACL2EA",
    parse: |words, _| client(words, parse),
}];

fn parse(words: &mut Words) -> Result<Ask, Problem> {
    let name = words.expect(text!("`connect`, or a request type such as `getData`"))?;
    let expected = text!("a base64 frame without its length");
    let frame = words.expect(expected)?;
    let bytes = STANDARD
        .decode(&frame.text)
        .map_err(|_| frame.problem(text!("problem" => "not base64:"), expected))?;
    let read = if name.text == "connect" { Call::first } else { Call::request };
    let call = read(bytes.into());
    if call.name() != name.text {
        return Err(name.problem(text!("the frame is not of type"), format!("`{}`", call.name())));
    }
    Ok(Ask::Call(Arc::new(call)))
}

/// The path follows as a comment, so that people can read and search a recording.
pub(super) fn print(call: &Call, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write!(f, " {} {}", call.name(), quoted(&STANDARD.encode(call.payload())))?;
    let Some(path) = call.path() else { return Ok(()) };
    let shown = path.chars().filter(|one| !one.is_control()).take(PATH_SHOWN);
    write!(f, " # {}", shown.collect::<String>())
}
