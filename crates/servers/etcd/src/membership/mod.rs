//! Cluster membership: the member list that the log builds.
//!
//! A `ConfChange` entry adds a member, and carries the member as JSON in its context. At startup, each server publishes
//! its name and client URLs with the v2 request `PUT /0/members/<id>/attributes`. `PUT /0/version` sets the cluster
//! version. All of this is also kept in the v2 store, which a snapshot contains and a server restores at startup.
//!
//! Source: etcd release-3.4, `etcdserver/api/membership/`.

mod ids;
mod json;

pub use ids::{cluster_id, joining_member_id, member_id};
pub(crate) use json::go_json;
pub use json::{attributes, conf_state_json, join_context, promote_context};

use ordered::{Map, Set};
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use raft::{ConfChange, ConfChangeType};

use self::json::{Attributes, parse, parse_context, raft_attributes, stored_id, stored_member};
use crate::proto::etcdserverpb::InternalRaftRequest;
use crate::request::RequestError;
use crate::v2store::{CLUSTER_PREFIX, Node, V2Store};

/// A cluster member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// The member ID, which is also the raft node ID.
    pub id: u64,
    /// Empty until the member has published its attributes.
    pub name: String,
    /// The URLs that other members connect to.
    pub peer_urls: Vec<String>,
    /// The URLs that clients connect to. Empty until the member has published its attributes.
    pub client_urls: Vec<String>,
    /// Whether the member is listed as non-voting.
    pub is_learner: bool,
}

/// Invalid membership data in a log entry or snapshot. The server exits, as etcd does.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MembershipError {
    /// The JSON of a member or of its attributes cannot be read.
    #[error("failed to unmarshal {what}: {detail}")]
    BadJson {
        /// What the JSON describes: `member` or `attributes`.
        what: &'static str,
        /// The parser's error message.
        detail: String,
    },
    /// A `ConfChange` entry and its context have different member IDs.
    #[error("got different member ID: conf change {conf_change:x}, context {context:x}")]
    DifferentId {
        /// The ID in the entry.
        conf_change: u64,
        /// The ID in its context.
        context: u64,
    },
    /// A snapshot's v2 store contains an invalid member.
    #[error("{path}: {detail}")]
    BadNode {
        /// The node's path in the v2 store.
        path: String,
        /// What is wrong with it.
        detail: String,
    },
}

/// The path in the v2 store under which a member publishes its attributes.
pub fn attributes_path(id: u64) -> String {
    format!("/0/members/{id:x}/attributes")
}

/// The path in the v2 store of the cluster's version.
pub const VERSION_PATH: &str = "/0/version";

const MEMBERS_PATH: &str = "/0/members";
const REMOVED_MEMBERS_PATH: &str = "/0/removed_members";

/// The cluster membership as of the last applied entry. `v2` mirrors the members and the version, except for a name and
/// client URLs that came with the entry that added a member.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Cluster {
    members: Map<u64, Member>,
    removed: Set<u64>,
    /// The members that raft treats as learners. [`Member::is_learner`] can disagree after a member update.
    learners: Set<u64>,
    version: Option<String>,
    v2: Arc<V2Store>,
}

impl Cluster {
    /// All members by ID.
    pub fn members(&self) -> impl Iterator<Item = &Member> {
        self.members.values()
    }

    /// The member with this ID, if it exists.
    pub fn member(&self, id: u64) -> Option<&Member> {
        self.members.get(&id)
    }

    /// Whether the ID belongs to a removed member. Such an ID can never be reused.
    pub fn is_removed(&self, id: u64) -> bool {
        self.removed.contains(&id)
    }

    /// The IDs of the removed members, in order.
    pub fn removed(&self) -> impl Iterator<Item = u64> {
        self.removed.iter().copied()
    }

    /// The version that the cluster has agreed on, such as `3.4.0`.
    pub fn version(&self) -> Option<&str> {
        self.version.as_deref()
    }

    /// The v2 store that a snapshot would hold.
    pub fn v2(&self) -> &V2Store {
        &self.v2
    }

    /// The members that are not listed as learners.
    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.values().filter(|member| !member.is_learner)
    }

    /// Whether raft treats the member as a voter.
    pub fn has_vote(&self, id: u64) -> bool {
        self.members.contains_key(&id) && !self.learners.contains(&id)
    }

    /// Whether raft treats any member as a voter.
    pub fn has_voters(&self) -> bool {
        self.members.keys().any(|id| self.has_vote(*id))
    }

    /// Whether the member is the only voter.
    pub fn is_lone_voter(&self, id: u64) -> bool {
        self.has_vote(id) && self.members.keys().all(|other| *other == id || !self.has_vote(*other))
    }

    /// Copies the set of learners from raft's configuration.
    pub fn set_learners(&mut self, learners: &[u64]) {
        self.learners = learners.iter().copied().collect();
    }

    /// Validates a committed configuration change, and returns the reason to reject it, if any. The result is the same
    /// on every member.
    ///
    /// A removed ID cannot be reused, only existing members can be updated or removed, peer URLs must be unique, and
    /// there can be at most one learner.
    ///
    /// Source: etcd release-3.4, `etcdserver/api/membership/cluster.go` (`ValidateConfigurationChange`).
    pub fn judge(&self, change: &ConfChange) -> Result<Option<RequestError>, MembershipError> {
        let id = change.node_id;
        let known = self.members.get(&id);
        if self.is_removed(id) {
            return Ok(Some(RequestError::MemberNotFound));
        }
        let refused = match change.change_type {
            ConfChangeType::AddNode | ConfChangeType::AddLearnerNode => {
                let context = parse_context(id, &change.context)?;
                match known {
                    None if context.is_promote => Some(RequestError::MemberNotFound),
                    Some(member) if context.is_promote => {
                        (!member.is_learner).then_some(RequestError::MemberNotLearner)
                    }
                    Some(_) => Some(RequestError::MemberExists),
                    None if self.has_peer_url(context.peer_urls.as_deref(), id) => {
                        Some(RequestError::PeerUrlExists)
                    }
                    None if context.is_learner && self.members.values().any(|m| m.is_learner) => {
                        Some(RequestError::TooManyLearners)
                    }
                    None => None,
                }
            }
            ConfChangeType::RemoveNode | ConfChangeType::UpdateNode if known.is_none() => {
                Some(RequestError::MemberNotFound)
            }
            ConfChangeType::RemoveNode => None,
            ConfChangeType::UpdateNode => {
                let context = parse_context(id, &change.context)?;
                self.has_peer_url(context.peer_urls.as_deref(), id)
                    .then_some(RequestError::PeerUrlExists)
            }
        };
        Ok(refused)
    }

    /// Whether a member other than `id` has one of the URLs.
    fn has_peer_url(&self, urls: Option<&[String]>, id: u64) -> bool {
        let urls = urls.unwrap_or_default();
        let others = self.members.values().filter(|member| member.id != id);
        others.flat_map(|member| &member.peer_urls).any(|url| urls.contains(url))
    }

    /// Applies a configuration change that adds a member or promotes a learner.
    pub fn add(&mut self, conf_change_id: u64, context: &[u8]) -> Result<(), MembershipError> {
        let context = parse_context(conf_change_id, context)?;
        if context.is_promote {
            if let Some(member) = self.members.get_mut(&context.id) {
                member.is_learner = false;
                self.learners.remove(&context.id);
                self.update_raft_attributes(context.id);
            }
            return Ok(());
        }
        let member = Member {
            id: context.id,
            name: context.name,
            peer_urls: context.peer_urls.unwrap_or_default(),
            client_urls: context.client_urls.unwrap_or_default(),
            is_learner: context.is_learner,
        };
        self.store_mut().set(&raft_attributes_path(member.id), &raft_attributes(&member));
        if member.is_learner {
            self.learners.insert(member.id);
        }
        self.members.insert(member.id, member);
        Ok(())
    }

    /// Updates a member's peer URLs. The update replaces all raft attributes, so a learner is then listed as a voter
    /// although raft gives it no vote (etcd issue 21694, before 3.5.31 and 3.6.12).
    pub fn update(&mut self, conf_change_id: u64, context: &[u8]) -> Result<(), MembershipError> {
        let context = parse_context(conf_change_id, context)?;
        if let Some(member) = self.members.get_mut(&context.id) {
            member.peer_urls = context.peer_urls.unwrap_or_default();
            member.is_learner = context.is_learner;
            self.update_raft_attributes(context.id);
        }
        Ok(())
    }

    /// Lists a member as a learner, even if an update cleared that flag.
    pub fn list_as_learner(&mut self, id: u64) {
        if let Some(member) = self.members.get_mut(&id) {
            member.is_learner = true;
            self.update_raft_attributes(id);
        }
    }

    /// Removes a member permanently.
    pub fn remove(&mut self, id: u64) {
        self.members.remove(&id);
        self.learners.remove(&id);
        self.removed.insert(id);
        let store = self.store_mut();
        store.remove(&format!("{MEMBERS_PATH}/{id:x}"));
        store.set(&format!("{REMOVED_MEMBERS_PATH}/{id:x}"), "");
    }

    /// Applies a v2 request from the log. Only requests about the cluster take effect. The v2 store records that other
    /// writes were skipped.
    pub fn apply_v2(
        &mut self,
        method: &[u8],
        path: &str,
        value: &str,
    ) -> Result<(), MembershipError> {
        let is_internal = path == CLUSTER_PREFIX || path.starts_with("/0/");
        match method {
            b"PUT" if is_internal => self.apply_v2_put(path, value),
            b"PUT" | b"POST" | b"DELETE" if !is_internal => {
                self.store_mut().pass_over();
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Applies a v2 put of the cluster version or of a member's attributes. Other paths are ignored.
    pub fn apply_v2_put(&mut self, path: &str, value: &str) -> Result<(), MembershipError> {
        if path == VERSION_PATH {
            self.version = Some(value.to_owned());
            self.store_mut().set(path, value);
        } else if let Some(id) = id_of_attributes_path(path) {
            let attributes: Attributes = parse("attributes", value.as_bytes())?;
            if let Some(member) = self.members.get_mut(&id) {
                let value = go_json(&attributes);
                member.name = attributes.name;
                member.client_urls = attributes.client_urls.unwrap_or_default();
                self.store_mut().set(path, &value);
            }
        }
        Ok(())
    }

    /// Applies a request that sets the cluster version or a member's attributes, in the format that etcd writes since
    /// 3.6.
    pub fn apply_v3(&mut self, request: &InternalRaftRequest) -> Result<(), MembershipError> {
        let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).into_owned();
        if let Some(set) = &request.cluster_version_set {
            self.apply_v2_put(VERSION_PATH, &text(&set.ver))?;
        }
        if let Some(set) = &request.cluster_member_attr_set {
            let given = set.member_attributes.clone().unwrap_or_default();
            let client_urls: Vec<String> = given.client_urls.iter().map(text).collect();
            let value = attributes(&text(&given.name), &client_urls);
            self.apply_v2_put(&attributes_path(set.member_id), &value)?;
        }
        Ok(())
    }

    /// Removes the v2 API keys, so that snapshots do not contain them.
    pub fn remove_v2_keys(&mut self) {
        self.store_mut().remove_keys();
    }

    fn store_mut(&mut self) -> &mut V2Store {
        Arc::make_mut(&mut self.v2)
    }

    fn update_raft_attributes(&mut self, id: u64) {
        let Some(member) = self.members.get(&id) else { return };
        let value = raft_attributes(member);
        self.store_mut().update(&raft_attributes_path(id), &value);
    }
}

/// Restores the membership from a snapshot's v2 store.
impl TryFrom<V2Store> for Cluster {
    type Error = MembershipError;

    fn try_from(store: V2Store) -> Result<Self, MembershipError> {
        let mut cluster = Self::default();
        for (name, node) in store.get(MEMBERS_PATH).into_iter().flat_map(Node::children) {
            let member = stored_member(name, node)?;
            if member.is_learner {
                cluster.learners.insert(member.id);
            }
            cluster.members.insert(member.id, member);
        }
        for (name, node) in store.get(REMOVED_MEMBERS_PATH).into_iter().flat_map(Node::children) {
            cluster.removed.insert(stored_id(name, node)?);
        }
        cluster.version = store.get(VERSION_PATH).map(|node| node.text().to_owned());
        cluster.v2 = Arc::new(store);
        Ok(cluster)
    }
}

fn raft_attributes_path(id: u64) -> String {
    format!("{MEMBERS_PATH}/{id:x}/raftAttributes")
}

fn id_of_attributes_path(path: &str) -> Option<u64> {
    let id = path.strip_prefix("/0/members/")?.strip_suffix("/attributes")?;
    u64::from_str_radix(id, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_join_context_is_the_json_that_etcd_writes() {
        let member = Member {
            id: 15_232_951_895_697_225_528,
            name: "alpha".to_owned(),
            peer_urls: vec!["http://127.0.0.1:24001".to_owned()],
            ..Member::default()
        };
        let context = join_context(&member);
        assert_eq!(
            context,
            r#"{"id":15232951895697225528,"peerURLs":["http://127.0.0.1:24001"],"name":"alpha"}"#,
            "as in a real log"
        );
        let mut cluster = Cluster::default();
        cluster.add(member.id, context.as_bytes()).unwrap();
        assert_eq!(cluster.member(member.id), Some(&member), "and reads back");
        let other = cluster.add(1, context.as_bytes()).unwrap_err();
        assert!(other.to_string().starts_with("got different member ID"), "{other}");
    }

    #[test]
    fn published_attributes_and_version_reach_the_cluster() {
        let mut cluster = Cluster::default();
        let member = Member { id: 0xa, peer_urls: vec!["p".to_owned()], ..Member::default() };
        cluster.add(0xa, join_context(&member).as_bytes()).unwrap();
        let value = attributes("a&b", &["http://n1:2379".to_owned()]);
        assert_eq!(value, r#"{"name":"a\u0026b","clientURLs":["http://n1:2379"]}"#, "Go's JSON");
        cluster.apply_v2_put(&attributes_path(0xa), &value).unwrap();
        cluster.apply_v2_put(VERSION_PATH, "3.4.0").unwrap();
        cluster.apply_v2_put("/1/user", "ignored").unwrap();
        let member = cluster.member(0xa).unwrap();
        assert_eq!(member.name, "a&b", "the name");
        assert_eq!(member.client_urls, ["http://n1:2379"], "where clients connect");
        assert_eq!(cluster.version(), Some("3.4.0"), "the agreed version");
    }

    #[test]
    fn removed_ids_stay_removed_and_learners_are_promoted() {
        let mut cluster = Cluster::default();
        let learner = r#"{"id":7,"peerURLs":["http://x"],"isLearner":true}"#;
        cluster.add(7, learner.as_bytes()).unwrap();
        assert!(cluster.member(7).unwrap().is_learner, "it joined without a vote");
        cluster.add(7, br#"{"id":7,"peerURLs":null,"isPromote":true}"#).unwrap();
        assert!(!cluster.member(7).unwrap().is_learner, "now it has one");
        cluster.remove(7);
        assert!(cluster.is_removed(7) && cluster.member(7).is_none(), "gone");
    }

    #[test]
    fn the_v2_store_of_a_snapshot_gives_the_same_cluster() {
        let mut cluster = Cluster::default();
        for id in [0xa, 0xd366_510a_9fa5_7738, 7] {
            let peer_urls = vec![format!("http://{id}")];
            let member = Member { id, peer_urls, is_learner: id == 7, ..Member::default() };
            cluster.add(id, join_context(&member).as_bytes()).unwrap();
        }
        cluster.apply_v2_put(&attributes_path(0xa), &attributes("n1", &["c".to_owned()])).unwrap();
        cluster.apply_v2_put(VERSION_PATH, "3.4.0").unwrap();
        cluster.add(7, br#"{"id":7,"peerURLs":null,"isPromote":true}"#).unwrap();
        cluster.update(0xa, br#"{"id":10,"peerURLs":["http://other"]}"#).unwrap();
        cluster.remove(0xd366_510a_9fa5_7738);
        let read = V2Store::from_json(cluster.v2().to_json().as_bytes()).unwrap();
        assert_eq!(Cluster::try_from(read).unwrap(), cluster, "members, removed, version, tree");
        assert_eq!(cluster.v2().index(), 9, "a removal changes the tree twice");
    }

    #[test]
    fn a_snapshot_with_members_that_are_none_is_refused_with_the_node() {
        let mut store = V2Store::default();
        store.set("/0/members/a/attributes", "{}");
        let error = Cluster::try_from(store.clone()).unwrap_err().to_string();
        assert_eq!(error, "/0/members/a: raftAttributes key doesn't exist", "as etcd says it");
        store.set("/0/members/x/raftAttributes", "{}");
        store.remove("/0/members/a");
        let error = Cluster::try_from(store).unwrap_err().to_string();
        assert!(error.starts_with("/0/members/x: x: "), "{error}");
    }
}
