//! Parsers for arguments that several faults share: links, message kinds and percentages.

use phrase::{say, text};

use crate::rule::{Kinds, Links, MessageKind, Selector};
use crate::scenario::error::Problem;
use crate::scenario::node::Context;
use crate::scenario::word::{Word, Words};

/// Rejects a fault that TCP connections rule out, if the engine uses connections.
pub(super) fn refuse_on_connections(
    name: &str,
    column: u32,
    context: Context,
) -> Result<(), Problem> {
    if !context.has_connections() {
        return Ok(());
    }
    let what = say!("an ensemble does not support `{name}`: TCP delivers once and in order");
    Err(Problem::new(column, what, text!("`loss`, which breaks connections, `delay` or `clog`")))
}

/// Parses optional links followed by an optional `kinds=`.
pub(super) fn selector(words: &mut Words, context: Context) -> Result<Selector, Problem> {
    let mut of = Selector::default();
    if words.peek().is_some_and(|word| !word.starts_with("kinds=")) {
        of.links = links(&words.expect(text!("expected" => "a link"))?, context)?;
    }
    if let Some(word) = words.take() {
        let (key, value) = word.key_value("`kinds=append,vote`")?;
        if key != "kinds" {
            return Err(word
                .problem(text!("problem" => "unknown setting"), "`kinds=`")
                .suggest(key, ["kinds"]));
        }
        of.kinds = kinds(&value)?;
    }
    Ok(of)
}

/// Parses optional links. The default is all links.
pub(super) fn optional_links(words: &mut Words, context: Context) -> Result<Links, Problem> {
    words.take().map_or(Ok(Links::All), |word| links(&word, context))
}

pub(crate) fn links(word: &Word, context: Context) -> Result<Links, Problem> {
    let (name, two_way) = match word.text.split_once("<->") {
        Some(pair) => (Some(pair), true),
        None => (word.text.split_once("->"), false),
    };
    let Some((one, other)) = name else { return word.node(context).map(Links::Of) };
    let arrow = if two_way { 3 } else { 2 };
    let skip = u32::try_from(one.chars().count() + arrow).unwrap_or(0);
    let (one, other) = (word.part(one, 0).node(context)?, word.part(other, skip).node(context)?);
    if one == other {
        return Err(word.problem(
            text!("link from a server to itself:"),
            text!("expected" => "two servers: `n1->n2`"),
        ));
    }
    Ok(if two_way { Links::Between(one, other) } else { Links::From(one, other) })
}

fn kinds(value: &Word) -> Result<Kinds, Problem> {
    let names = || MessageKind::ALL.iter().map(|(_, name)| *name);
    let mut kinds = Kinds::ALL;
    let mut skip = 0;
    for name in value.text.split(',') {
        let word = value.part(name, skip);
        let found = MessageKind::ALL.iter().find(|(_, known)| *known == name);
        let Some((kind, _)) = found else {
            let expected = say!("expected" => "any of {}", names().collect::<Vec<_>>().join(","));
            return Err(word
                .problem(text!("unknown message kind"), &expected)
                .suggest(name, names()));
        };
        if !kinds.insert(*kind) {
            return Err(word.problem(text!("problem" => "listed twice:"), text!("each kind once")));
        }
        skip += u32::try_from(name.chars().count() + 1).unwrap_or(0);
    }
    Ok(kinds)
}
