//! Replies to the page's requests.

use phrase::Phrase;
use sim::scenario::ParseError;
use web_protocol::{Answer, Refusal, RequestId};

/// A request, and its result.
pub type Reply = (RequestId, Result<Answer, Refusal>);

pub(crate) fn refusal(id: RequestId, why: impl Into<Phrase>) -> Reply {
    (id, Err(why.into().into()))
}

/// Converts a syntax error.
pub fn syntax(error: &ParseError) -> Refusal {
    Refusal::Syntax { line: error.line, column: error.column, message: error.message() }
}
