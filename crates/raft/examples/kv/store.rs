//! The replicated state machine: a key-value map that only committed commands can change.

use std::collections::BTreeMap;
use std::fmt::Write as _;

/// A key-value map. Servers that have applied the same commands have identical maps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Store(BTreeMap<String, String>);

impl Store {
    /// Applies a `KEY=VALUE` command. Every server ignores any other payload.
    pub(crate) fn apply(&mut self, command: &[u8]) {
        let text = std::str::from_utf8(command).unwrap_or_default();
        if let Some((key, value)) = text.split_once('=') {
            self.0.insert(key.to_owned(), value.to_owned());
        }
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Encodes the store as a snapshot with one line per key.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut text = String::new();
        for (key, value) in &self.0 {
            writeln!(text, "{key}={value}").expect("a string takes everything");
        }
        text.into_bytes()
    }

    /// Decodes a snapshot. The error names the first malformed line.
    pub(crate) fn decode(data: &[u8]) -> Result<Self, String> {
        let text = std::str::from_utf8(data).map_err(|error| error.to_string())?;
        let mut keys = BTreeMap::new();
        for (number, line) in text.lines().enumerate() {
            let (key, value) =
                line.split_once('=').ok_or_else(|| format!("line {} is no pair", number + 1))?;
            keys.insert(key.to_owned(), value.to_owned());
        }
        Ok(Self(keys))
    }
}
