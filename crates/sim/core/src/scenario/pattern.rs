//! Arguments that all workloads share: key patterns and value sizes.

use std::fmt;

use phrase::text;
use serde::{Deserialize, Serialize};

use super::error::Problem;
use super::word::Word;

/// The largest value that a workload can write: above etcd's request limit (1.5 MiB) and below gRPC's (2 MiB).
pub const VALUE_BYTES_MAX: u64 = 2_000_000;

/// A key with at most one `{low..high}` placeholder, which is replaced by a random number from the range.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyPattern {
    /// Text before the number.
    pub prefix: String,
    /// The inclusive range, or `None` for a constant key.
    pub range: Option<(u64, u64)>,
    /// Text after the number.
    pub suffix: String,
}

impl KeyPattern {
    pub(crate) fn parse(word: &Word) -> Result<KeyPattern, Problem> {
        let expected = text!("a key such as `user/{0..99}`");
        let text = word.text.as_str();
        if text.is_empty() || text.len() > 1_024 {
            return Err(word.problem(text!("invalid key length (1 to 1024 bytes):"), expected));
        }
        let Some((prefix, rest)) = text.split_once('{') else {
            return Ok(KeyPattern { prefix: text.to_owned(), range: None, suffix: String::new() });
        };
        let range = rest.split_once('}').and_then(|(range, suffix)| {
            let (low, high) = range.split_once("..")?;
            let bounds = (low.parse().ok()?, high.parse().ok()?);
            (bounds.0 <= bounds.1).then_some((bounds, suffix))
        });
        let (bounds, suffix) =
            range.ok_or_else(|| word.problem(text!("invalid range in"), expected))?;
        Ok(KeyPattern { prefix: prefix.to_owned(), range: Some(bounds), suffix: suffix.to_owned() })
    }
}

impl fmt::Display for KeyPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.prefix)?;
        if let Some((low, high)) = self.range {
            write!(f, "{{{low}..{high}}}")?;
        }
        f.write_str(&self.suffix)
    }
}
