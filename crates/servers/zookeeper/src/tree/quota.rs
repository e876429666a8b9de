//! Quota limits and usage counts for subtrees.
//!
//! The operator writes `/zookeeper/quota/<path>/zookeeper_limits`, and the server maintains `…/zookeeper_stats`. Each
//! change below the path rewrites the stats node's data, without a transaction or a stat change. Both nodes use the
//! format `count=4,bytes=5=;byteHardLimit=10;countHardLimit=10`. The second `=` hides hard limits from servers before
//! 3.7.
//!
//! ZooKeeper 3.8 exits if a quota node is directly below `/zookeeper/quota` or contains no numbers. Like later
//! releases, this implementation ignores the node or counts from -1.
//!
//! Source: `DataTree.java`, `StatsTrack.java`.

use bytes::Bytes;
use ordered::Map;

use super::{QUOTA, Tree, split};

const LIMITS: &str = "/zookeeper_limits";
const STATS: &str = "/zookeeper_stats";

/// The contents of a limits node or stats node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Usage {
    values: Map<String, i64>,
}

const COUNT: &str = "count";
const BYTES: &str = "bytes";

impl Usage {
    /// Creates a value with a node count and a byte count.
    pub fn new(count: i64, bytes: i64) -> Usage {
        Usage { values: Map::from([(COUNT.to_owned(), count), (BYTES.to_owned(), bytes)]) }
    }

    /// Parses a node's data, ignoring values that are not numbers.
    pub fn parse(data: &[u8]) -> Usage {
        let text = String::from_utf8_lossy(data);
        let pairs = text.split([',', ';']).filter_map(|pair| {
            let mut parts = pair.split('=');
            let (name, value) = (parts.next()?, parts.next()?);
            Some((name.to_owned(), value.parse().ok()?))
        });
        Usage { values: pairs.collect() }
    }

    fn get(&self, name: &str) -> i64 {
        self.values.get(name).copied().unwrap_or(-1)
    }

    /// Returns the node count or its soft limit, or -1 if unset.
    pub fn count(&self) -> i64 {
        self.get(COUNT)
    }

    /// Returns the byte count or its soft limit, or -1 if unset.
    pub fn bytes(&self) -> i64 {
        self.get(BYTES)
    }

    /// Returns the hard node limit, or -1 if unset.
    pub fn count_hard_limit(&self) -> i64 {
        self.get("countHardLimit")
    }

    /// Returns the hard byte limit, or -1 if unset.
    pub fn byte_hard_limit(&self) -> i64 {
        self.get("byteHardLimit")
    }

    /// Serializes the value as node data.
    pub fn to_data(&self) -> Bytes {
        let mut text = format!("{COUNT}={},{BYTES}={}", self.count(), self.bytes());
        let others =
            self.values.iter().filter(|(name, _)| ![COUNT, BYTES].contains(&name.as_str()));
        for (at, (name, value)) in others.enumerate() {
            let separator = if at == 0 { "=;" } else { ";" };
            text.extend([separator, name, "=", &value.to_string()]);
        }
        text.into()
    }

    pub(super) fn bytes_of(len: usize) -> i64 {
        i64::try_from(len).unwrap_or(i64::MAX)
    }
}

/// A path with a quota.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Quota {
    /// The path.
    pub path: String,
    /// The configured limits.
    pub limits: Usage,
    /// The current usage.
    pub usage: Usage,
}

/// If `path` is a quota node of this kind, returns the path that it limits.
fn limited<'a>(path: &'a str, kind: &str) -> Option<&'a str> {
    let limited = path.strip_prefix(QUOTA)?.strip_suffix(kind)?;
    (limited.starts_with('/')).then_some(limited)
}

impl Tree {
    /// The innermost quota that applies to a path.
    pub fn quota(&self, path: &str) -> Option<Quota> {
        let path = self.quota_path(path)?;
        let usage = |kind| {
            let node = self.node(&format!("{QUOTA}{path}{kind}"))?;
            Some(Usage::parse(node.data.as_deref().unwrap_or_default()))
        };
        Some(Quota { limits: usage(LIMITS)?, usage: usage(STATS)?, path: path.to_owned() })
    }

    fn quota_path<'a>(&self, path: &'a str) -> Option<&'a str> {
        if self.quotas.is_empty() {
            return None;
        }
        let mut path = path;
        while !path.is_empty() {
            if self.quotas.contains(path) {
                return Some(path);
            }
            path = split(path)?.0;
        }
        None
    }

    /// Counts a change below a quota.
    pub(super) fn count_in_quota(&mut self, path: &str, nodes: i64, bytes: i64) {
        let Some(path) = self.quota_path(path) else { return };
        let stats = format!("{QUOTA}{path}{STATS}");
        // zkCli creates the limits node first. Nothing is counted until the stats node exists.
        let _ = self.change(&stats, |node| {
            let mut usage = Usage::parse(node.data.as_deref().unwrap_or_default());
            usage.values.insert(COUNT.to_owned(), usage.count().wrapping_add(nodes));
            usage.values.insert(BYTES.to_owned(), usage.bytes().wrapping_add(bytes));
            node.data = Some(usage.to_data());
        });
    }

    pub(super) fn quota_node_created(&mut self, path: &str) {
        if let Some(limited) = limited(path, LIMITS) {
            self.quotas.insert(limited.into());
        } else if let Some(limited) = limited(path, STATS) {
            self.count_again(limited);
        }
    }

    pub(super) fn quota_node_deleted(&mut self, path: &str) {
        if let Some(limited) = limited(path, LIMITS) {
            self.quotas.remove(limited);
        }
    }

    /// Finds the quotas of a tree that was loaded.
    pub(super) fn find_quotas(&mut self) {
        let limits = self.below(QUOTA).filter_map(|(path, _)| limited(path, LIMITS));
        let limits: Vec<String> = limits.map(str::to_owned).collect();
        for path in limits {
            self.count_again(&path);
            self.quotas.insert(path.into());
        }
    }

    fn count_again(&mut self, path: &str) {
        let itself = self.node(path).into_iter();
        let nodes = itself.chain(self.below(path).map(|(_, node)| node));
        let (count, bytes) = nodes.fold((0, 0), |(count, bytes), node| {
            (count + 1, bytes + Usage::bytes_of(node.data_len()))
        });
        let data = Usage::new(count, bytes).to_data();
        let _ = self.change(&format!("{QUOTA}{path}{STATS}"), |node| node.data = Some(data));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hard_limits_are_written_so_that_old_servers_skip_them() {
        let text = b"count=4,bytes=5=;byteHardLimit=10;countHardLimit=9";
        let usage = Usage::parse(text);
        assert_eq!((usage.count(), usage.bytes()), (4, 5));
        assert_eq!((usage.count_hard_limit(), usage.byte_hard_limit()), (9, 10));
        assert_eq!(&*usage.to_data(), text);
    }

    #[test]
    fn text_without_numbers_has_no_limits() {
        for text in ["", "x", "count=", "count=x,=,;;", "=1"] {
            let usage = Usage::parse(text.as_bytes());
            assert_eq!((usage.count(), usage.bytes()), (-1, -1), "{text}");
        }
    }
}
