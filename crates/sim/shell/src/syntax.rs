//! A parsed command line.

/// Pipelines, in order.
pub(crate) type List = Vec<Pipeline>;

/// Commands that are joined by `|`.
#[derive(Debug)]
pub(crate) struct Pipeline {
    /// Whether the previous status must be success (`&&`) or failure (`||`).
    pub(crate) needs_success: Option<bool>,
    pub(crate) commands: Vec<Command>,
    pub(crate) is_background: bool,
}

#[derive(Debug)]
pub(crate) struct Command {
    pub(crate) body: Body,
    pub(crate) redirections: Vec<Redirection>,
}

#[derive(Debug)]
pub(crate) enum Body {
    Simple { assignments: Vec<(String, Word)>, words: Vec<Word> },
    For { variable: String, words: Vec<Word>, list: List },
}

#[derive(Debug)]
pub(crate) enum Redirection {
    /// `< FILE`
    Input(Word),
    /// `<<END` or `<<< TEXT`
    Here(Word),
    /// `> FILE` or `>> FILE`, for the standard output (0) or the standard error (1).
    Output { stream: usize, path: Word, appends: bool },
    /// `2>&1` or `>&2`: the stream goes where the other one does.
    Join { stream: usize, other: usize },
}

pub(crate) type Word = Vec<Part>;

/// The characters of brace expansion, `~` and file name patterns.
pub(crate) const SIGNS: &str = "{,}~*?[]";

/// A piece of a word. Only the result of an unquoted expansion is split at spaces.
#[derive(Debug)]
pub(crate) enum Part {
    Text(String),
    /// One of [`SIGNS`] outside quotes.
    Sign(char),
    Variable {
        name: String,
        is_quoted: bool,
    },
    Substitution {
        list: List,
        is_quoted: bool,
    },
    Arithmetic(Word),
}

/// Whether a text is the name of a variable.
pub(crate) fn is_name(text: &str) -> bool {
    !text.is_empty()
        && !text.starts_with(|first: char| first.is_ascii_digit())
        && text.chars().all(is_of_name)
}

pub(crate) fn is_of_name(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}
