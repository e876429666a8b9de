//! Simple tokens: letters, a dot, and the index of the entry that issued the token.
//!
//! Each server keeps them in memory, from applying that entry until it has not seen the token for five minutes. So a
//! restart or a snapshot loses them, and one server may know a token that another has forgotten.

use bytes::Bytes;
use ordered::Map;
use sha2::{Digest as _, Sha256};

/// `--auth-token-ttl`.
const TTL_NS: u64 = 300_000_000_000;
const LETTERS: usize = 16;

/// The user of each token, and when it expires.
#[derive(Debug, Clone, Default)]
pub(crate) struct Tokens(Map<Bytes, (Bytes, u64)>);

impl Tokens {
    /// The letters of a new token. They follow from a proposal's id, since a replay must issue the same.
    pub(crate) fn prefix(id: u64) -> Bytes {
        Sha256::digest(id.to_be_bytes())[..LETTERS].iter().map(|byte| b'a' + byte % 26).collect()
    }

    /// The entry that a server must have applied to know a token; 0 if it is malformed.
    pub(crate) fn index_of(token: &str) -> u64 {
        token.split_once('.').and_then(|(_, index)| index.parse().ok()).unwrap_or(0)
    }

    pub(crate) fn issue(&mut self, now_ns: u64, prefix: &[u8], index: u64, user: Bytes) -> Bytes {
        let token = Bytes::from([prefix, format!(".{index}").as_bytes()].concat());
        self.0.retain(|_, (_, expires_ns)| now_ns < *expires_ns);
        self.0.insert(token.clone(), (user, now_ns + TTL_NS));
        token
    }

    /// The user of a token, which is renewed by that.
    pub(crate) fn user(&mut self, now_ns: u64, token: &str) -> Option<Bytes> {
        let (user, expires_ns) = self.0.get_mut(token.as_bytes()).filter(|(_, ns)| now_ns < *ns)?;
        *expires_ns = now_ns + TTL_NS;
        Some(user.clone())
    }

    pub(crate) fn revoke(&mut self, user: &[u8]) {
        self.0.retain(|_, (owner, _)| **owner != *user);
    }
}
