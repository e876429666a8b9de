//! An ensemble's configuration: its servers and its quorum rule.
//!
//! ```text
//! server.1=n1:2888:3888:participant;0.0.0.0:2181     host, quorum port, election port, role, client address
//! server.4=n4:2888:3888:observer;0.0.0.0:2181
//! version=100000000                                  hexadecimal
//! ```
//!
//! Not implemented: groups, weights, and multiple addresses per server.
//!
//! Source: release-3.8, `QuorumMaj.java`, `QuorumPeer.QuorumServer`.

use std::fmt;
use std::str::FromStr;

use ordered::Map;

use crate::Zxid;

/// A server ID, as stored in `myid`.
pub type ServerId = i64;

/// One server of a configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// The host name or address.
    pub host: String,
    /// The port for learners, open while the server leads.
    pub quorum_port: u16,
    /// The port for election messages.
    pub election_port: u16,
    /// Whether the server is a non-voting observer.
    pub is_observer: bool,
    /// The client address, if the configuration includes it.
    pub client_address: Option<String>,
}

/// An ensemble configuration.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Members {
    /// The servers.
    pub servers: Map<ServerId, Member>,
    /// The zxid that created this configuration, or 0 if it comes from `zoo.cfg`.
    pub version: Zxid,
}

/// A configuration parse error, with ZooKeeper's message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MembersError {
    /// A server address is incomplete or malformed.
    #[error(
        "{0} does not have the form server_config or server_config;client_config where server_config is the pipe \
         separated list of host:port:port or host:port:port:type and client_config is port or host:port"
    )]
    Address(String),
    /// A line is neither a server nor the version.
    #[error("Unrecognised parameter: {0}")]
    Parameter(String),
}

impl Members {
    /// The servers that vote.
    pub fn voters(&self) -> impl Iterator<Item = ServerId> {
        self.servers.iter().filter(|(_, member)| !member.is_observer).map(|(id, _)| *id)
    }

    /// Whether a server votes.
    pub fn is_voter(&self, id: ServerId) -> bool {
        self.servers.get(&id).is_some_and(|member| !member.is_observer)
    }

    /// Whether a server is listed as an observer.
    pub fn is_observer(&self, id: ServerId) -> bool {
        self.servers.get(&id).is_some_and(|member| member.is_observer)
    }

    /// Whether `holds` is true for a majority of the voters.
    pub fn is_quorum(&self, holds: &dyn Fn(ServerId) -> bool) -> bool {
        self.voters().filter(|id| holds(*id)).count() > self.voters().count() / 2
    }

    /// Adds or replaces the server of a line `server.N=ADDRESS`.
    pub(super) fn add(&mut self, line: &str) -> Result<(), MembersError> {
        let (key, address) = line.split_once('=').unwrap_or((line, ""));
        let id = key.trim().strip_prefix("server.").and_then(|id| id.parse().ok());
        let id = id.ok_or_else(|| MembersError::Parameter(key.trim().to_owned()))?;
        self.servers.insert(id, address.trim().parse()?);
        Ok(())
    }

    /// Returns the `server.N` lines for a configuration file. The version goes in the file name.
    pub(super) fn lines(&self) -> String {
        let lines = self.servers.iter().map(|(id, member)| format!("server.{id}={member}"));
        lines.collect::<Vec<_>>().join("\n")
    }
}

impl FromStr for Members {
    type Err = MembersError;

    fn from_str(text: &str) -> Result<Members, MembersError> {
        let mut members = Members::default();
        let is_setting = |line: &&str| !line.is_empty() && !line.starts_with('#');
        for line in text.lines().map(str::trim).filter(is_setting) {
            match line.strip_prefix("version=").and_then(Zxid::from_hex) {
                Some(version) => members.version = version,
                None => members.add(line)?,
            }
        }
        Ok(members)
    }
}

impl fmt::Display for Members {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\nversion={:x}", self.lines(), self.version.0)
    }
}

impl FromStr for Member {
    type Err = MembersError;

    fn from_str(text: &str) -> Result<Member, MembersError> {
        member(text).ok_or_else(|| MembersError::Address(text.to_owned()))
    }
}

fn member(text: &str) -> Option<Member> {
    let (server, client_address) = match text.split_once(';') {
        Some((server, client)) => (server, Some(client_address(client)?)),
        None => (text, None),
    };
    // The colons of an IPv6 address are in brackets.
    let brackets = server.find(']').unwrap_or(0);
    let (host, rest) = server.split_at(brackets + server[brackets..].find(':')?);
    let mut parts = rest.split(':').skip(1);
    let (quorum_port, election_port) = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
    let is_observer = match parts.next().map(str::to_ascii_lowercase).as_deref() {
        None | Some("participant") => false,
        Some("observer") => true,
        Some(_) => return None,
    };
    let is_right = parts.next().is_none() && !host.is_empty() && quorum_port != election_port;
    let host = host.to_owned();
    is_right.then_some(Member { host, quorum_port, election_port, is_observer, client_address })
}

fn client_address(text: &str) -> Option<String> {
    let (host, port) = text.rsplit_once(':').unwrap_or(("0.0.0.0", text));
    Some(format!("{host}:{}", port.parse::<u16>().ok()?))
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let role = if self.is_observer { "observer" } else { "participant" };
        write!(f, "{}:{}:{}:{role}", self.host, self.quorum_port, self.election_port)?;
        self.client_address.iter().try_for_each(|address| write!(f, ";{address}"))
    }
}

/// Traces contain the version and the roles.
impl serde::Serialize for Members {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let roles: Vec<_> = self.servers.iter().map(|(id, one)| (*id, one.is_observer)).collect();
        (self.version, roles).serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_printed_as_a_real_server_prints_it() {
        let text =
            "# three\r\nserver.1 = a:1:2\r\nserver.3=[::1]:1:2:OBSERVER;2181\r\nversion=100000005";
        let members: Members = text.parse().expect("a list");
        assert_eq!(
            members.to_string(),
            "server.1=a:1:2:participant\nserver.3=[::1]:1:2:observer;0.0.0.0:2181\nversion=100000005"
        );
        assert_eq!(members.to_string().parse(), Ok(members));
    }

    #[test]
    fn observers_are_no_part_of_a_quorum() {
        let text = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2:observer";
        let members: Members = text.parse().expect("a list");
        assert!(!members.is_quorum(&|id| id != 2));
        assert!(members.is_quorum(&|id| id != 3));
    }

    #[test]
    fn a_line_that_no_server_writes_is_named() {
        for address in ["", "a", "a:1", "a:1:1", ":1:2", "a:1:x", "a:1:2:voter", "a:1:2;", "]é:1"]
        {
            let error = MembersError::Address(address.to_owned());
            assert_eq!(format!("server.1={address}").parse::<Members>(), Err(error));
        }
        let error = MembersError::Parameter("group.1".to_owned());
        assert_eq!("group.1=1:2".parse::<Members>(), Err(error));
    }
}
