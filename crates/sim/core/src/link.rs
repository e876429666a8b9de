//! Encodes a scenario, a point in time and a view as a URL fragment.
//!
//! ```text
//! #s1= base64url( deflate( postcard( version=1 engine scenario moment fingerprint view ) ) crc )
//! ```
//!
//! `crc` is the CRC-32C of the deflated bytes, as four little-endian bytes. The scenario is stored as canonical text,
//! so all limits and checks of the language also apply to links.
//!
//! A link is untrusted input. It may have at most [`ENCODED_BYTES_MAX`] characters and inflate to at most
//! [`INFLATED_BYTES_MAX`] bytes, and every problem is reported as a [`LinkError`]. Links must work forever, so each
//! format version keeps its decoder and has golden links in the tests.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use files::checksum::crc32c;
use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_with_limit};
use percent_encoding::percent_decode_str;
use phrase::{Phrase, Say, say};
use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::scenario::{ParseError, Scenario};

/// The prefix of every link.
pub const PREFIX: &str = "#s1=";
/// The maximum length of a link.
pub const ENCODED_BYTES_MAX: usize = 64 << 10;
/// The maximum size of a link's decompressed content.
pub const INFLATED_BYTES_MAX: usize = 1 << 20;
/// The simulator version that is written into links. A run may differ under another version.
pub const ENGINE: &str = concat!("quorarium/", env!("CARGO_PKG_VERSION"));

const CHECKSUM_BYTES: usize = 4;
/// How many words after a link are tried as not being part of it.
const WORDS_AFTER_MAX: usize = 32;
/// The digits of base64url that mail and chat programs take for punctuation.
const MARKS: [char; 2] = ['_', '-'];
/// How many marks a link may have gained or lost at its end.
const MARKS_MAX: usize = 3;

/// The content of a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// The simulator version that created the link.
    pub engine: String,
    /// The scenario to replay.
    pub scenario: Scenario,
    /// The event number to seek to.
    pub moment: u64,
    /// The fingerprint of the sender's run at that event.
    pub fingerprint: Option<u64>,
    /// The sender's view, in a format that the web app defines.
    pub view: String,
}

/// Format version 1.
#[derive(Serialize, Deserialize)]
struct Version1 {
    version: u32,
    engine: String,
    scenario: String,
    moment: u64,
    fingerprint: Option<u64>,
    view: String,
}

/// Why a link cannot be opened.
#[derive(Clone, Debug, PartialEq, Eq, Error, Say)]
pub enum LinkError {
    /// The text is not a Quorarium link.
    #[say("a link must start with `{PREFIX}`")]
    NotALink,
    /// The link has a newer format.
    #[say("the link has format `{0}`; this version reads `s1`")]
    UnknownFormat(String),
    /// The link exceeds the length limit.
    #[say("the link has {bytes} characters; the limit is {ENCODED_BYTES_MAX}")]
    TooLong {
        /// The length of the link.
        bytes: usize,
    },
    /// The link contains a character that is not base64url.
    #[say("character {position} of the link is not base64url")]
    NotBase64 {
        /// The character's position in the link, from 1.
        position: usize,
    },
    /// The link was truncated or modified.
    #[say("the link is incomplete or was changed (checksum mismatch); copy it again")]
    Checksum,
    /// The decompressed content exceeds the size limit.
    #[say("the link decompresses to more than {INFLATED_BYTES_MAX} bytes")]
    TooLarge,
    /// The content is not valid deflate data.
    #[say("the link cannot be decompressed")]
    NotDeflated,
    /// The content does not match the format.
    #[say("the link's content is not in format version 1")]
    Malformed,
    /// The scenario is invalid.
    #[say("invalid scenario in the link: {0}")]
    Scenario(#[from] ParseError),
}

impl Link {
    /// Creates a link to a point in a run. It omits commented-out commands, which its sender cannot see in it.
    pub fn new(scenario: Scenario, moment: u64, fingerprint: Option<u64>, view: String) -> Link {
        Link::verbatim(scenario.without_commented_commands(), moment, fingerprint, view)
    }

    /// Like [`Link::new`], but keeps every comment.
    pub fn verbatim(
        scenario: Scenario,
        moment: u64,
        fingerprint: Option<u64>,
        view: String,
    ) -> Link {
        Link { engine: ENGINE.to_owned(), scenario, moment, fingerprint, view }
    }

    /// Encodes the link. Fails if the result would be too large to open.
    pub fn encode(&self) -> Result<String, LinkError> {
        let scenario = self.scenario.to_string();
        // Parsing a long recording takes seconds.
        if scenario.len() > INFLATED_BYTES_MAX {
            return Err(LinkError::TooLarge);
        }
        Scenario::parse(&scenario)?;
        let content = Version1 {
            version: 1,
            engine: self.engine.clone(),
            scenario,
            moment: self.moment,
            fingerprint: self.fingerprint,
            view: self.view.clone(),
        };
        let plain = postcard::to_vec(&content).map_err(|_| LinkError::Malformed)?;
        if plain.len() > INFLATED_BYTES_MAX {
            return Err(LinkError::TooLarge);
        }
        let mut bytes = compress_to_vec(&plain, 9);
        bytes.extend(crc32c(&bytes).to_le_bytes());
        let link = format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(&bytes));
        if link.len() > ENCODED_BYTES_MAX {
            return Err(LinkError::TooLong { bytes: link.len() });
        }
        Ok(link)
    }

    /// Returns a warning if the replay may differ from the sender's run. A fingerprint cannot rule that out, because it
    /// ends at the link's moment.
    pub fn notice(&self) -> Option<Phrase> {
        if self.had_simpler_disk_operations() {
            return Some(say!(
                "An earlier version of Quorarium made this link, with simpler disk operations. The replay may differ."
            ));
        }
        self.scenario.notice()
    }

    /// Up to release 0.9, only `upstream-io=true` gave a run the real servers' disk operations.
    fn had_simpler_disk_operations(&self) -> bool {
        let version = self.engine.strip_prefix("quorarium/0.");
        let minor = version.and_then(|rest| rest.split('.').next()?.parse::<u32>().ok());
        self.engine != ENGINE
            && minor.is_some_and(|minor| minor <= 9)
            && self.scenario.upstream_io != Some(true)
    }

    /// Returns whether a text is meant as a link, and not as a scenario.
    pub fn is_meant(text: &str) -> bool {
        let text = unescaped(text);
        let first = text.split_whitespace().next().unwrap_or_default();
        first.contains(PREFIX) || text.trim() == first && first.contains('#')
    }

    /// Decodes a link as mail and chat programs deliver it: after a URL, escaped, wrapped, followed by other text,
    /// or without its final `_` and `-`.
    pub fn decode(text: &str) -> Result<Link, LinkError> {
        let plain = inflate(&checked(payload(&unescaped(text))?)?)?;
        let (content, rest): (Version1, &[u8]) =
            postcard::take_from_bytes(&plain).map_err(|_| LinkError::Malformed)?;
        if !rest.is_empty() || content.version != 1 {
            return Err(LinkError::Malformed);
        }
        let Version1 { engine, scenario, moment, fingerprint, view, .. } = content;
        Ok(Link { engine, scenario: Scenario::parse(&scenario)?, moment, fingerprint, view })
    }
}

/// Undoes percent-encoding, which a link checker may have applied a second time.
fn unescaped(text: &str) -> String {
    let once = percent_decode_str(text).decode_utf8_lossy();
    percent_decode_str(&once).decode_utf8_lossy().into_owned()
}

/// Returns whether a program may have inserted this character to wrap or quote a long line.
fn is_wrapping(one: char) -> bool {
    one.is_whitespace() || matches!(one, '>' | '\u{ad}' | '\u{200b}')
}

/// Returns what follows the prefix.
fn payload(text: &str) -> Result<&str, LinkError> {
    let start = text.find(PREFIX).or_else(|| text.find('#')).ok_or(LinkError::NotALink)?;
    let (format, payload) = text[start + 1..].split_once('=').ok_or(LinkError::NotALink)?;
    let format = format.replace(is_wrapping, "");
    let digits = format.strip_prefix('s').ok_or(LinkError::NotALink)?;
    if digits.is_empty() || digits.len() > 6 || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(LinkError::NotALink);
    }
    if format != "s1" {
        return Err(LinkError::UnknownFormat(format));
    }
    Ok(payload)
}

/// Returns the deflated bytes. The link ends where its checksum matches: at the first character that is not base64url,
/// or at the end of one of the words before it.
fn checked(payload: &str) -> Result<Vec<u8>, LinkError> {
    let is_digit = |one: char| one.is_ascii_alphanumeric() || matches!(one, '-' | '_');
    let end = payload.find(|one| !is_digit(one) && !is_wrapping(one)).unwrap_or(payload.len());
    let (wrapped, rest) = payload.split_at(end);
    let digits = wrapped.replace(is_wrapping, "");
    let bytes = PREFIX.len() + digits.len();
    if bytes > ENCODED_BYTES_MAX {
        return Err(LinkError::TooLong { bytes });
    }
    let words = wrapped.rsplit(is_wrapping).filter(|word| !word.is_empty()).take(WORDS_AFTER_MAX);
    let mut end = digits.len();
    for word in words {
        // Markdown marks emphasis with underscores.
        let marks = word.len() - word.trim_end_matches(MARKS).len();
        let deflated = (0..=marks.min(MARKS_MAX))
            .find_map(|cut| without_checksum(&digits[..end - cut]))
            .or_else(|| with_lost_marks(&digits[..end], MARKS_MAX));
        if let Some(deflated) = deflated {
            return Ok(deflated);
        }
        end -= word.len();
    }
    // A link that ends too early is often followed by punctuation too.
    let goes_on = rest.contains(is_digit);
    Err(if goes_on { LinkError::NotBase64 { position: bytes + 1 } } else { LinkError::Checksum })
}

/// Tries each ending of up to `count` marks. GitHub, for example, leaves a final `_` out of a bare link.
fn with_lost_marks(digits: &str, count: usize) -> Option<Vec<u8>> {
    let count = count.checked_sub(1)?;
    MARKS.iter().find_map(|mark| {
        let longer = format!("{digits}{mark}");
        without_checksum(&longer).or_else(|| with_lost_marks(&longer, count))
    })
}

fn without_checksum(digits: &str) -> Option<Vec<u8>> {
    let mut bytes = URL_SAFE_NO_PAD.decode(digits).ok()?;
    let checksum = bytes.split_off(bytes.len().checked_sub(CHECKSUM_BYTES)?);
    (crc32c(&bytes).to_le_bytes() == *checksum).then_some(bytes)
}

fn inflate(deflated: &[u8]) -> Result<Vec<u8>, LinkError> {
    decompress_to_vec_with_limit(deflated, INFLATED_BYTES_MAX).map_err(|error| {
        if error.status == TINFLStatus::HasMoreOutput {
            LinkError::TooLarge
        } else {
            LinkError::NotDeflated
        }
    })
}
