//! `--write-out=json`: responses as Go's `encoding/json` writes them.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd::membership::Member;
use etcd::release::Version;
use etcd::request::{KeyValue, ResponseHeader, StatusReply};

use crate::rows::{status_errors, storage_version};

/// A JSON object in the order of its fields. As in Go, a field with the zero value is usually left out.
#[derive(Debug, Default)]
#[must_use]
pub struct Object(Vec<String>);

impl Object {
    /// Creates an object with the header of a response.
    pub fn with(response: &ResponseHeader) -> Object {
        Object::default().json("header", &Object::of_header(response).end())
    }

    /// Creates an object with the fields of a header.
    pub fn of_header(header: &ResponseHeader) -> Object {
        Object::default()
            .value("cluster_id", &header.cluster_id)
            .value("member_id", &header.member_id)
            .value("revision", &header.revision)
            .value("raft_term", &header.raft_term)
    }

    /// Adds a field, whatever its value.
    pub fn json(mut self, name: &str, value: &str) -> Object {
        self.0.push(format!("\"{name}\":{value}"));
        self
    }

    /// Adds a number, a boolean or JSON text, unless it is the zero value.
    pub fn value(self, name: &str, value: &dyn std::fmt::Display) -> Object {
        let value = value.to_string();
        if matches!(value.as_str(), "" | "0" | "false" | "[]" | "\"\"") {
            self
        } else {
            self.json(name, &value)
        }
    }

    /// Adds a string, unless it is empty.
    pub fn text(self, name: &str, text: &str) -> Object {
        self.value(name, &string(text))
    }

    /// Adds a list of strings, unless it is empty.
    pub fn texts(self, name: &str, texts: &[String]) -> Object {
        self.value(name, &strings(texts))
    }

    /// Returns the object's text.
    pub fn end(self) -> String {
        format!("{{{}}}", self.0.join(","))
    }
}

/// Returns a JSON string.
pub fn string(text: &str) -> String {
    serde_json::to_string(text).expect("a string is valid JSON")
}

/// Returns a JSON array of strings.
pub fn strings(texts: &[String]) -> String {
    array(texts.iter().map(|text| string(text)))
}

/// Returns a JSON array of these JSON values.
pub fn array(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.collect::<Vec<_>>().join(","))
}

/// Returns a key with its value.
pub fn pair(pair: &KeyValue) -> String {
    Object::default()
        .text("key", &STANDARD.encode(&pair.key))
        .value("create_revision", &pair.create_revision)
        .value("mod_revision", &pair.mod_revision)
        .value("version", &pair.version)
        .text("value", &STANDARD.encode(&pair.value))
        .value("lease", &pair.lease)
        .end()
}

/// Returns a member.
pub fn member(member: &Member) -> String {
    Object::default()
        .value("ID", &member.id)
        .text("name", &member.name)
        .texts("peerURLs", &member.peer_urls)
        .texts("clientURLs", &member.client_urls)
        .value("isLearner", &member.is_learner)
        .end()
}

/// Returns the status of a server.
pub fn status(version: Version, status: &StatusReply, quota_bytes: u64) -> String {
    let object = Object::with(&status.header)
        .text("version", &status.version)
        .value("dbSize", &status.db_size_bytes)
        .value("leader", &status.leader)
        .value("raftIndex", &status.raft_index)
        .value("raftTerm", &status.raft_term)
        .value("raftAppliedIndex", &status.raft_applied_index)
        .texts("errors", &status_errors(version, status))
        .value("dbSizeInUse", &status.db_size_in_use_bytes)
        .value("isLearner", &status.is_learner);
    let Some(storage) = storage_version(version) else { return object.end() };
    object
        .text("storageVersion", &storage)
        .value("dbSizeQuota", &quota_bytes.cast_signed())
        .json("downgradeInfo", "{}")
        .end()
}
