//! The writes that the pictures follow, and the short form in which they show a command.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::base::{Node, Outcome};

/// The start of a workload's value with `values=text`. A number and dots follow.
pub const ITEM: &str = "item ";

/// Returns such a value without its dots.
fn item(value: &[u8]) -> Option<&[u8]> {
    let digits = value
        .strip_prefix(ITEM.as_bytes())?
        .iter()
        .take_while(|byte| byte.is_ascii_digit())
        .count();
    let (text, padding) = value.split_at(ITEM.len() + digits);
    (digits > 0 && padding.iter().all(|byte| *byte == b'.')).then_some(text)
}

/// Formats bytes as one line, which cannot reverse the words around a label.
fn excerpt(bytes: &[u8]) -> String {
    escape_bidi(&files::report::excerpt(bytes))
}

/// Escapes Unicode's bidirectional controls, with which a user's text could reorder the words around it. A `<bdi>`
/// element is not enough, because U+2069 ends its isolation. Right-to-left letters stay.
pub fn escape_bidi(text: &str) -> String {
    let is_control = |sign| matches!(sign, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    let mut escaped = String::new();
    for sign in text.chars() {
        if is_control(sign) {
            escaped.extend(sign.escape_default());
        } else {
            escaped.push(sign);
        }
    }
    escaped
}

/// A command or log entry, short enough for a tile. Unprintable bytes are escaped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Label {
    /// Sets a key.
    Put {
        /// The key or path.
        key: String,
        /// The new value.
        value: String,
    },
    /// Any other command, such as `del cup`.
    Other(String),
}

impl Label {
    /// Labels a write of a value.
    pub fn put(key: &[u8], value: &[u8]) -> Label {
        Label::Put { key: excerpt(key), value: Label::value(value) }
    }

    /// Shortens a value. A workload's values are counters with leading zeros, so their end tells them apart.
    /// Of a very large one, the size says more.
    pub fn value(value: &[u8]) -> String {
        match value.last_chunk::<5>() {
            _ if value.len() >= 100_000 && value.starts_with(b"0000") => {
                crate::base::print_size(value.len() as u64)
            }
            Some(end) if value.len() > 8 && value.starts_with(b"0000") => {
                format!("…{}", excerpt(end))
            }
            _ => excerpt(item(value).unwrap_or(value)),
        }
    }

    /// Returns the key that is set.
    pub fn key(&self) -> Option<&str> {
        if let Label::Put { key, .. } = self { Some(key) } else { None }
    }

    /// Returns its usual color. A run's [`Palette`](crate::Palette) may give it another.
    pub fn color(&self) -> Color {
        if let Label::Put { value, .. } = self { Color::of(value) } else { Color::Slate }
    }

    /// Whether the command is etcd's `del`, whose revision is a tombstone.
    pub fn is_deletion(&self) -> bool {
        matches!(self, Label::Other(text) if text.starts_with("del "))
    }

    /// Labels a command by its verb and its key.
    pub fn of_key(verb: &str, key: &[u8]) -> Label {
        Label::Other(format!("{verb} {}", excerpt(key)))
    }
}

impl fmt::Display for Label {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Label::Put { key, value } => write!(f, "{key}={value}"),
            Label::Other(text) => f.write_str(text),
        }
    }
}

/// The color of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names are the colors")]
pub enum Color {
    Teal,
    Amber,
    Blue,
    Pink,
    Lime,
    Violet,
    Green,
    Slate,
}

impl Color {
    /// The colors of values that name none.
    pub(crate) const HASHED: [Color; 6] =
        [Color::Teal, Color::Amber, Color::Blue, Color::Pink, Color::Lime, Color::Violet];

    /// Returns the usual color of a value in the form of [`Label::value`].
    pub fn of(value: &str) -> Color {
        // A workload's counters would flash through all colors, and hide the writes between them.
        if value.starts_with('…') || item(value.as_bytes()).is_some() {
            return Color::Slate;
        }
        // These numbers give the values of each lesson different colors.
        let hash = value.bytes().fold(0, |hash, byte| (hash * 7 + usize::from(byte)) % 1021);
        Color::named(value).unwrap_or(Color::HASHED[hash % Color::HASHED.len()])
    }

    /// Returns the color that a value names, if any.
    pub fn named(value: &str) -> Option<Color> {
        Some(match value.to_ascii_lowercase().as_str() {
            "teal" | "cyan" => Color::Teal,
            "amber" | "yellow" | "orange" => Color::Amber,
            "blue" => Color::Blue,
            // Red itself marks conflicts and damage.
            "pink" | "red" => Color::Pink,
            "lime" => Color::Lime,
            "violet" | "purple" => Color::Violet,
            "green" => Color::Green,
            _ => return None,
        })
    }
}

/// A write whose progress the pictures follow: one of the newest from the console or a scenario line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WriteView {
    /// The request ID.
    pub request: u64,
    /// What it writes.
    pub label: Label,
    /// Its color.
    pub color: Color,
    /// The index and term of its log entry, or its zxid and 0.
    pub entry: Option<(u64, u64)>,
    /// The revision that it created.
    pub revision: Option<u64>,
    /// The result for the client, once it has stopped waiting.
    pub outcome: Option<Outcome>,
    /// The servers that have synced its entry (`true`), or are syncing it.
    pub copies: Vec<(Node, bool)>,
}
