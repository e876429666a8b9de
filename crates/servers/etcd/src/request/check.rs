//! The validation that etcd's gRPC layer performs before a request reaches the server.
//!
//! The checks depend only on the request, so every server rejects the same requests. The types here cannot represent an
//! invalid sort order or sort target.
//!
//! Source: etcd release-3.4, `etcdserver/api/v3rpc/key.go`.

use super::{DeleteRange, Put, Range, Request, RequestError};

impl Request {
    /// Rejects a request that is invalid on every server.
    pub(crate) fn check(&self, txn_ops_max: usize) -> Result<(), RequestError> {
        match self {
            Self::Put(put) => put.check(),
            Self::Range(range) => range.check(),
            Self::DeleteRange(delete) => delete.check(),
            Self::Txn(txn) => txn.check(txn_ops_max),
            Self::MemberAdd(add) => check_urls(&add.peer_urls),
            Self::Signed(_, request) => request.check(txn_ops_max),
            Self::Compact(_)
            | Self::Auth(_)
            | Self::MemberList
            | Self::Status
            | Self::HashKv { .. }
            | Self::LeaseGrant(_)
            | Self::LeaseRevoke { .. }
            | Self::LeaseKeepAlive { .. }
            | Self::LeaseTimeToLive(_)
            | Self::Leases
            | Self::Alarm(_)
            | Self::Defragment
            | Self::Hash
            | Self::MemberRemove { .. }
            // The URLs are checked only when the entry is applied. Invalid URLs are then fatal.
            | Self::MemberUpdate(_)
            | Self::MemberPromote { .. }
            | Self::MoveLeader { .. }
            | Self::Snapshot
            | Self::Log(_) => Ok(()),
        }
    }

    /// Whether a learner serves this request.
    pub(crate) fn is_for_learners(&self, serves_snapshots: bool) -> bool {
        match self {
            Self::Range(range) => range.serializable,
            Self::Status | Self::Log(_) => true,
            Self::Signed(_, request) => request.is_for_learners(serves_snapshots),
            Self::Snapshot => serves_snapshots,
            Self::Put(_)
            | Self::Auth(_)
            | Self::DeleteRange(_)
            | Self::Compact(_)
            | Self::MemberList
            | Self::HashKv { .. }
            | Self::Txn(_)
            | Self::LeaseGrant(_)
            | Self::LeaseRevoke { .. }
            | Self::LeaseKeepAlive { .. }
            | Self::LeaseTimeToLive(_)
            | Self::Leases
            | Self::Alarm(_)
            | Self::Defragment
            | Self::Hash
            | Self::MemberAdd(_)
            | Self::MemberRemove { .. }
            | Self::MemberUpdate(_)
            | Self::MemberPromote { .. }
            | Self::MoveLeader { .. } => false,
        }
    }
}

impl Put {
    pub(super) fn check(&self) -> Result<(), RequestError> {
        if self.key.is_empty() {
            return Err(RequestError::EmptyKey);
        }
        if self.ignore_value && !self.value.is_empty() {
            return Err(RequestError::ValueProvided);
        }
        if self.ignore_lease && self.lease != 0 {
            return Err(RequestError::LeaseProvided);
        }
        Ok(())
    }
}

impl Range {
    pub(super) fn check(&self) -> Result<(), RequestError> {
        if self.key.is_empty() { Err(RequestError::EmptyKey) } else { Ok(()) }
    }
}

impl DeleteRange {
    pub(super) fn check(&self) -> Result<(), RequestError> {
        if self.key.is_empty() { Err(RequestError::EmptyKey) } else { Ok(()) }
    }
}

/// Rejects an empty list and invalid peer URLs.
pub fn check_urls(urls: &[String]) -> Result<(), RequestError> {
    if urls.is_empty() || !urls.iter().all(|url| is_peer_url(url)) {
        return Err(RequestError::MemberBadUrls);
    }
    Ok(())
}

/// Follows Go's `types.NewURLs`. A peer URL has one of four schemes, a host and a port (either may be empty), and no
/// path.
fn is_peer_url(url: &str) -> bool {
    let Some((scheme, rest)) = url.trim().split_once("://") else { return false };
    let knows =
        ["http", "https", "unix", "unixs"].iter().any(|one| scheme.eq_ignore_ascii_case(one));
    let end = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    let (authority, behind) = rest.split_at(end);
    let address = authority.rsplit_once('@').map_or(authority, |(_, address)| address);
    let Some((host, port)) = address.rsplit_once(':') else { return false };
    let is_bracketed = host.starts_with('[') && host.ends_with(']');
    let is_in_host = |one: char| !one.is_ascii_control() && !r" %\^`{|}".contains(one);
    knows
        && !behind.starts_with('/')
        && port.bytes().all(|byte| byte.is_ascii_digit())
        && (is_bracketed || !host.contains([':', '[', ']']))
        && host.chars().all(is_in_host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_that_contradict_a_put_are_refused() {
        let put = Put { key: "a".into(), value: "1".into(), lease: 5, ..Put::default() };
        assert_eq!(put.check(), Ok(()), "sound");
        let keeps_value = Put { ignore_value: true, ..put.clone() };
        assert_eq!(keeps_value.check(), Err(RequestError::ValueProvided), "a value to ignore");
        let keeps_lease = Put { ignore_lease: true, ..put.clone() };
        assert_eq!(keeps_lease.check(), Err(RequestError::LeaseProvided), "a lease to ignore");
        let no_key = Put { key: "".into(), ..put };
        assert_eq!(no_key.check(), Err(RequestError::EmptyKey), "no key");
    }

    #[test]
    fn peer_urls_are_those_that_a_real_server_takes() {
        let is_taken = |url: &str| check_urls(&[url.to_owned()]).is_ok();
        // Each was tried with etcdctl 3.4.23.
        let taken = "http://n4:2380 http://n4: http://:2380 http://[::1]:2380 unix://n4:21 \
                     unixs://n4:1 HTTP://n6:1 http://u:p@n7:1 http://n4:2380?q http://n8:1#f \
                     http://n4:99999";
        for url in taken.split(' ').chain([" http://n5:1 "]) {
            assert!(is_taken(url), "{url:?}");
        }
        let refused = "n4:2380 http://n4 ftp://n4:21 unix://localhost http://n4:2380/path \
                       http://n4:2380/ http://a:b:80 http://n4:x http://n%39:1 nonsense";
        for url in refused.split(' ').chain(["", "http://n 9:1"]) {
            assert!(!is_taken(url), "{url:?}");
        }
        assert_eq!(check_urls(&[]), Err(RequestError::MemberBadUrls), "none");
    }
}
