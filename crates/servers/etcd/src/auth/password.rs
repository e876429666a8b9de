//! Hashes passwords with bcrypt. etcd 3.4 writes passwords to the log in clear text, and each member hashes them
//! separately.

use base64::Engine as _;
use base64::alphabet::BCRYPT;
use base64::engine::GeneralPurpose;
use base64::engine::general_purpose::NO_PAD;
use bytes::Bytes;
use sha2::{Digest as _, Sha256};

/// The default of etcd's `--bcrypt-cost`.
const COST: u32 = 10;
/// The highest bcrypt cost that is verified. Each increment doubles the time.
const COST_MAX: u32 = 12;
const ENGINE: GeneralPurpose = GeneralPurpose::new(&BCRYPT, NO_PAD);
/// The number of bytes that bcrypt reads, including the terminating zero.
pub(crate) const BYTES_MAX: usize = 72;

/// A clear-text password from a log entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClearText {
    pub(crate) password: Bytes,
    /// The request's unique ID.
    pub(crate) request: u64,
}

impl ClearText {
    /// The hash to store in the backend. The salt is derived from the request ID and the user name, and is not secret.
    pub fn hashed(&self, user: &[u8]) -> Bytes {
        self.hashed_at(COST, user)
    }

    /// Hashes the password with the given `--bcrypt-cost`.
    pub(crate) fn hashed_at(&self, cost: u32, user: &[u8]) -> Bytes {
        let digest = Sha256::new().chain_update(self.request.to_be_bytes()).chain_update(user);
        let salt = digest.finalize()[..16].try_into().expect("half of 32 bytes");
        self.with(cost, salt).into()
    }

    /// Whether `hash` matches this password, using the cost and salt encoded in `hash`. Returns `None` if the cost
    /// exceeds `COST_MAX`.
    pub fn is_hashed_as(&self, hash: &[u8]) -> Option<bool> {
        let parts = || {
            let (cost, salt) =
                std::str::from_utf8(hash).ok()?.strip_prefix("$2a$")?.split_once('$')?;
            let salt = ENGINE.decode(salt.get(..22)?).ok()?.try_into().ok()?;
            Some((cost.parse().ok().filter(|cost| (4..=31).contains(cost))?, salt))
        };
        match parts() {
            Some((cost, _)) if cost > COST_MAX => None,
            Some((cost, salt)) => Some(self.with(cost, salt).as_bytes() == hash),
            None => Some(false),
        }
    }

    fn with(&self, cost: u32, salt: [u8; 16]) -> String {
        let mut password = [&self.password[..], &[0]].concat();
        password.truncate(BYTES_MAX);
        let hash = bcrypt::bcrypt(cost, salt, &password);
        format!("$2a${cost:02}${}{}", ENGINE.encode(salt), ENGINE.encode(&hash[..23]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_is_one_that_etcd_can_check() {
        let clear = ClearText { password: "secret".into(), request: 7 };
        let hashed = clear.hashed(b"root");
        assert!(hashed.starts_with(b"$2a$10$") && hashed.len() == 60, "{hashed:?}");
        let other = ClearText { request: 8, ..clear.clone() };
        assert_ne!(hashed, other.hashed(b"root"), "each request has a salt of its own");
        assert_ne!(hashed, clear.hashed(b"bob"), "and each user");
        assert_eq!(clear.is_hashed_as(&hashed), Some(true));
        let of_cost = |cost: &[u8]| clear.is_hashed_as(&[b"$2a$", cost, &hashed[6..]].concat());
        let found = [&b"11"[..], b"1", b"99", b"30"].map(of_cost);
        assert_eq!(found, [Some(false), Some(false), Some(false), None], "30 would take days");
    }
}
