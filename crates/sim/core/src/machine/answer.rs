//! Server responses: an engine-specific body, and the facts that every client needs.

use crate::engine::AnswerBody;

/// A server's response to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// Whether the request took effect.
    pub certainty: Certainty,
    /// The store revision, if the response has one.
    pub revision: Option<i64>,
    /// The engine-specific response.
    pub body: AnswerBody,
}

/// What a response implies about the effect of its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certainty {
    /// The request took effect.
    Done,
    /// The request did not and will not take effect.
    NotDone,
    /// The request may still take effect.
    Unknown,
}
