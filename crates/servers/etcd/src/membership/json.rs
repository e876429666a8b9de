//! Encodes and decodes members in etcd's JSON formats, for `ConfChange` contexts and the v2 store.

use serde::{Deserialize, Serialize};

use super::{Member, MembershipError};
use crate::v2store::Node;

/// The context of a `ConfChange` entry. The field order matches etcd's JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Context {
    pub(super) id: u64,
    #[serde(rename = "peerURLs")]
    pub(super) peer_urls: Option<Vec<String>>,
    #[serde(rename = "isLearner", default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_learner: bool,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(super) name: String,
    #[serde(rename = "clientURLs", default, skip_serializing_if = "Option::is_none")]
    pub(super) client_urls: Option<Vec<String>>,
    #[serde(rename = "isPromote", default, skip_serializing_if = "std::ops::Not::not")]
    pub(super) is_promote: bool,
}

/// The attributes that a server publishes at startup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Attributes {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub(super) name: String,
    #[serde(rename = "clientURLs", default, skip_serializing_if = "Option::is_none")]
    pub(super) client_urls: Option<Vec<String>>,
}

/// The part of a member that raft needs, as the v2 store keeps it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
struct RaftAttributes {
    #[serde(rename = "peerURLs", default)]
    peer_urls: Option<Vec<String>>,
    #[serde(rename = "isLearner", default, skip_serializing_if = "std::ops::Not::not")]
    is_learner: bool,
}

/// The `ConfChange` context that adds a member.
pub fn join_context(member: &Member) -> String {
    let client_urls = Some(member.client_urls.clone()).filter(|urls| !urls.is_empty());
    go_json(&Context {
        id: member.id,
        peer_urls: Some(member.peer_urls.clone()),
        is_learner: member.is_learner,
        name: member.name.clone(),
        client_urls,
        is_promote: false,
    })
}

/// The `ConfChange` context that promotes a learner.
pub fn promote_context(id: u64) -> String {
    go_json(&Context {
        id,
        peer_urls: None,
        is_learner: false,
        name: String::new(),
        client_urls: None,
        is_promote: true,
    })
}

/// The JSON attributes that a member publishes.
pub fn attributes(name: &str, client_urls: &[String]) -> String {
    let client_urls = Some(client_urls.to_vec()).filter(|urls| !urls.is_empty());
    go_json(&Attributes { name: name.to_owned(), client_urls })
}

/// Raft's configuration as etcd 3.5 and later store it in the backend.
pub fn conf_state_json(state: &raft::ConfState) -> String {
    let ids = |ids: &[u64]| ids.iter().map(u64::to_string).collect::<Vec<_>>().join(",");
    let learners = match state.learners.as_slice() {
        [] => String::new(),
        learners => format!("\"learners\":[{}],", ids(learners)),
    };
    format!("{{\"voters\":[{}],{learners}\"auto_leave\":false}}", ids(&state.voters))
}

/// Encodes JSON as Go does: compact, with the characters that are special in HTML and JavaScript escaped.
pub(crate) fn go_json(value: &impl Serialize) -> String {
    let json = serde_json::to_string(value).expect("plain data is JSON");
    let minded = [
        ('<', "\\u003c"),
        ('>', "\\u003e"),
        ('&', "\\u0026"),
        ('\u{2028}', "\\u2028"),
        ('\u{2029}', "\\u2029"),
    ];
    minded.into_iter().fold(json, |json, (character, escape)| {
        if json.contains(character) { json.replace(character, escape) } else { json }
    })
}

pub(super) fn stored_member(name: &str, node: &Node) -> Result<Member, MembershipError> {
    let bad = |detail: String| MembershipError::BadNode { path: node.path().to_owned(), detail };
    let json = |error: serde_json::Error| bad(error.to_string());
    let id = stored_id(name, node)?;
    let raft = node.child("raftAttributes");
    let raft = raft.ok_or_else(|| bad("raftAttributes key doesn't exist".to_owned()))?;
    let raft: RaftAttributes = serde_json::from_str(raft.text()).map_err(json)?;
    let attributes = match node.child("attributes") {
        Some(attributes) => serde_json::from_str(attributes.text()).map_err(json)?,
        None => Attributes::default(),
    };
    Ok(Member {
        id,
        name: attributes.name,
        peer_urls: raft.peer_urls.unwrap_or_default(),
        client_urls: attributes.client_urls.unwrap_or_default(),
        is_learner: raft.is_learner,
    })
}

pub(super) fn stored_id(name: &str, node: &Node) -> Result<u64, MembershipError> {
    u64::from_str_radix(name, 16).map_err(|error| MembershipError::BadNode {
        path: node.path().to_owned(),
        detail: format!("{name}: {error}"),
    })
}

pub(super) fn raft_attributes(member: &Member) -> String {
    let peer_urls = Some(member.peer_urls.clone());
    go_json(&RaftAttributes { peer_urls, is_learner: member.is_learner })
}

pub(super) fn parse_context(id: u64, bytes: &[u8]) -> Result<Context, MembershipError> {
    let context: Context = parse("member", bytes)?;
    if context.id == id {
        Ok(context)
    } else {
        Err(MembershipError::DifferentId { conf_change: id, context: context.id })
    }
}

pub(super) fn parse<'a, T: Deserialize<'a>>(
    what: &'static str,
    bytes: &'a [u8],
) -> Result<T, MembershipError> {
    serde_json::from_slice(bytes)
        .map_err(|error| MembershipError::BadJson { what, detail: error.to_string() })
}
