//! Simple auth tokens. A token consists of letters, a dot and the index of the log entry that issued it.
//!
//! Each server keeps a token in memory from the time it applies that entry until the token has been unused for
//! `--auth-token-ttl`. Tokens therefore do not survive a restart and are not part of a snapshot. A token can be valid on one
//! server and expired on another.

use bytes::Bytes;
use ordered::Map;
use sha2::{Digest as _, Sha256};

const LETTERS: usize = 16;
/// The Common Name of a client certificate travels in place of a token, after this mark. gRPC metadata cannot contain
/// the mark, so a client cannot claim a name.
pub(crate) const COMMON_NAME: char = '\0';

/// The user of each token, and when it expires.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tokens(Map<Bytes, (Bytes, u64)>);

impl Tokens {
    /// The letters of a new token. They are derived from the proposal ID, so that a replay issues the same token.
    pub(crate) fn prefix(id: u64) -> Bytes {
        Sha256::digest(id.to_be_bytes())[..LETTERS].iter().map(|byte| b'a' + byte % 26).collect()
    }

    /// The log index that a server must have applied to recognize the token, or 0 if the token is malformed.
    pub(crate) fn index_of(token: &str) -> u64 {
        if token.starts_with(COMMON_NAME) {
            return 0;
        }
        token.split_once('.').and_then(|(_, index)| index.parse().ok()).unwrap_or(0)
    }

    pub(crate) fn issue(
        &mut self,
        now_ns: u64,
        ttl_ns: u64,
        prefix: &[u8],
        index: u64,
        user: Bytes,
    ) -> Bytes {
        let token = Bytes::from([prefix, format!(".{index}").as_bytes()].concat());
        self.0.retain(|_, (_, expires_ns)| now_ns < *expires_ns);
        self.0.insert(token.clone(), (user, now_ns + ttl_ns));
        token
    }

    /// Returns the token's user and renews the token.
    pub(crate) fn user(&mut self, now_ns: u64, ttl_ns: u64, token: &str) -> Option<Bytes> {
        if let Some(name) = token.strip_prefix(COMMON_NAME) {
            return Some(Bytes::copy_from_slice(name.as_bytes()));
        }
        let (user, expires_ns) = self.0.get_mut(token.as_bytes()).filter(|(_, ns)| now_ns < *ns)?;
        *expires_ns = now_ns + ttl_ns;
        Some(user.clone())
    }

    pub(crate) fn revoke(&mut self, user: &[u8]) {
        self.0.retain(|_, (owner, _)| **owner != *user);
    }
}
