//! Client authentication and ACL checks.
//!
//! | scheme | ID in an ACL | matches |
//! |---|---|---|
//! | `world` | `anyone` | every client |
//! | `auth` | anything | replaced by the identities of the client that sets the ACL |
//! | `digest` | `user:base64(sha1(user:password))` | clients authenticated with these credentials |
//! | `ip` | `address` or `address/bits`, IPv4 | clients that connect from this address |
//! | `super` | none | the configured superuser, who has every permission |
//!
//! Source: release-3.8, `DigestAuthenticationProvider.java`, `IPAuthenticationProvider.java`,
//! `PrepRequestProcessor.fixupACL`, `ZooKeeperServer.checkACL`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use sha1::{Digest as _, Sha1};

use crate::acl::Acl;
use crate::code::Code;

/// A client's identity under one authentication scheme.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Identity {
    /// `digest`, `ip` or `super`.
    pub scheme: String,
    /// The ID in the scheme's format.
    pub id: String,
}

const DIGEST: &str = "digest";
const IP: &str = "ip";
const SUPER: &str = "super";

impl Identity {
    pub(crate) fn new(scheme: &str, id: &str) -> Identity {
        Identity { scheme: scheme.to_owned(), id: id.to_owned() }
    }

    /// Returns the `ip` identity that every connection has.
    pub(crate) fn ip(address: &str) -> Identity {
        Identity::new(IP, address)
    }

    /// Returns the identity without its password hash.
    #[must_use]
    pub fn public(&self) -> Identity {
        let id = match self.scheme.as_str() {
            DIGEST => self.id.split(':').next().unwrap_or_default(),
            SUPER => "",
            _ => &self.id,
        };
        Identity::new(&self.scheme, id)
    }
}

/// Returns the ACL ID for the credentials: `user:base64(sha1(user:password))`.
pub(crate) fn digest(credentials: &[u8]) -> String {
    let user = credentials.split(|byte| *byte == b':').next().unwrap_or_default();
    let digest = STANDARD.encode(Sha1::digest(credentials));
    format!("{}:{digest}", String::from_utf8_lossy(user))
}

/// Returns the identities that the credentials prove, or `None` if authentication fails.
pub fn authenticate(
    scheme: &str,
    credentials: &[u8],
    address: &str,
    super_digest: Option<&str>,
) -> Option<Vec<Identity>> {
    match scheme {
        IP => Some(vec![Identity::ip(address)]),
        DIGEST => {
            let digest = digest(credentials);
            let is_super = super_digest == Some(&digest);
            let superuser = is_super.then(|| Identity::new(SUPER, ""));
            Some(superuser.into_iter().chain([Identity::new(DIGEST, &digest)]).collect())
        }
        _ => None,
    }
}

/// Whether `acl` grants the client at least one of `perms`.
pub fn may(acl: &[Acl], perms: i32, client: &[Identity]) -> bool {
    let matches = |acl: &Acl| {
        acl.perms & perms != 0
            && (is_anyone(acl) || client.iter().any(|identity| is_matched(acl, identity)))
    };
    acl.is_empty()
        || client.iter().any(|identity| identity.scheme == SUPER)
        || acl.iter().any(matches)
}

fn is_anyone(acl: &Acl) -> bool {
    acl.scheme == "world" && acl.id == "anyone"
}

fn is_matched(acl: &Acl, identity: &Identity) -> bool {
    acl.scheme == identity.scheme
        && match acl.scheme.as_str() {
            DIGEST => acl.id == identity.id,
            IP => Network::parse(&acl.id)
                .zip(Network::parse(&identity.id))
                .is_some_and(|(network, address)| network.contains(address)),
            _ => false,
        }
}

/// Returns the ACL to store: duplicates are removed, and `auth` is replaced by the client's identities.
pub fn resolve(acls: &[Acl], client: &[Identity]) -> Result<Vec<Acl>, Code> {
    let mut resolved = Vec::with_capacity(acls.len());
    for (at, acl) in acls.iter().enumerate() {
        if acls[..at].contains(acl) {
            continue;
        }
        match acl.scheme.as_str() {
            "auth" => {
                let known = client.iter().filter(|identity| identity.scheme == DIGEST);
                let before = resolved.len();
                resolved.extend(known.map(|Identity { scheme, id }| Acl {
                    perms: acl.perms,
                    scheme: scheme.clone(),
                    id: id.clone(),
                }));
                if resolved.len() == before {
                    return Err(Code::InvalidAcl);
                }
            }
            _ if is_valid(acl) => resolved.push(acl.clone()),
            _ => return Err(Code::InvalidAcl),
        }
    }
    if resolved.is_empty() { Err(Code::InvalidAcl) } else { Ok(resolved) }
}

fn is_valid(acl: &Acl) -> bool {
    match acl.scheme.as_str() {
        "world" => acl.id == "anyone",
        // Like Java's `split`, ignore trailing empty parts.
        DIGEST => acl.id.trim_end_matches(':').split(':').count() == 2,
        IP => Network::parse(&acl.id).is_some(),
        _ => false,
    }
}

/// The first `bits` of an address.
#[derive(Debug, Clone, Copy)]
struct Network {
    address: u32,
    bits: u32,
}

impl Network {
    fn parse(text: &str) -> Option<Network> {
        let (address, bits) = match text.split_once('/') {
            Some((address, bits)) => (address, bits.parse().ok().filter(|bits| *bits <= 32)?),
            None => (text, 32),
        };
        let bytes: Vec<u8> =
            address.split('.').map(|part| part.parse().ok()).collect::<Option<_>>()?;
        let address = <[u8; 4]>::try_from(bytes).ok().map(u32::from_be_bytes)?;
        Some(Network { address, bits })
    }

    fn contains(self, other: Network) -> bool {
        let mask = u32::MAX.checked_shl(32 - self.bits).unwrap_or(0);
        (self.address ^ other.address) & mask == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl(perms: i32, scheme: &str, id: &str) -> Acl {
        Acl { perms, scheme: scheme.into(), id: id.into() }
    }

    #[test]
    fn a_digest_hides_the_password() {
        // From ZooKeeper's documentation of the superuser.
        assert_eq!(digest(b"super:test"), "super:D/InIHSb7yEEbrWz8b9l71RjZJU=");
    }

    #[test]
    fn a_network_contains_its_addresses() {
        let list = [acl(Acl::READ, IP, "10.1.0.0/16")];
        assert!(may(&list, Acl::READ, &[Identity::ip("10.1.2.3")]));
        assert!(!may(&list, Acl::READ, &[Identity::ip("10.2.2.3")]));
        assert!(!may(&list, Acl::WRITE, &[Identity::ip("10.1.2.3")]));
        assert!(may(&[acl(1, IP, "0.0.0.0/0")], 1, &[Identity::ip("10.2.2.3")]));
    }

    #[test]
    fn auth_stands_for_who_sets_the_list() {
        let me = Identity::new(DIGEST, "me:x");
        let auth = acl(31, "auth", "");
        assert_eq!(resolve(std::slice::from_ref(&auth), &[me]), Ok(vec![acl(31, DIGEST, "me:x")]));
        assert_eq!(resolve(&[auth], &[Identity::ip("10.1.2.3")]), Err(Code::InvalidAcl));
    }

    #[test]
    fn a_list_that_matches_nobody_is_refused() {
        for (scheme, id) in [
            ("world", "me"),
            (DIGEST, "me"),
            (DIGEST, "me:"),
            (IP, "10.1"),
            (IP, "10.1.1.1/33"),
            (IP, "::1"),
            ("x509", "me"),
            (SUPER, ""),
        ] {
            assert_eq!(
                resolve(&[acl(31, scheme, id)], &[]),
                Err(Code::InvalidAcl),
                "{scheme}:{id}"
            );
        }
        assert_eq!(resolve(&[], &[]), Err(Code::InvalidAcl));
    }
}
