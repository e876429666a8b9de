//! Compares two databases.

use ::zookeeper::database::Database;
use ::zookeeper::tree::{CONFIG, Node as Znode, Tree};
use ::zookeeper::{Acl, Stat, Zxid};
use files::report::excerpt;
use ordered::Set;
use phrase::{Phrase, say};

/// The first difference between two databases at the same transaction.
#[derive(Debug, Default)]
pub struct Difference {
    /// The difference in words.
    pub what: Phrase,
    /// The last transaction that changed the differing item.
    pub since: Zxid,
}

/// Finds a session that is in only one database, or has different timeouts in the two.
fn other_session(live: &Database, restored: &Database) -> Option<Difference> {
    let differs = |id: &&i64| live.sessions.get(id) != restored.sessions.get(id);
    let session = live.sessions.keys().chain(restored.sessions.keys()).find(differs)?;
    let of = |database: &Database| match database.sessions.get(session) {
        Some(timeout_ms) => say!("a timeout of {timeout_ms} ms"),
        None => say!("no such session"),
    };
    let what = say!("session {session:#x}: found {}, expected {}", of(restored), of(live));
    Some(Difference { what, since: live.last_processed })
}

/// Finds a znode that a tree does not list under its owner or its quota. The server would never delete or limit it.
fn other_index(live: &Database, restored: &Database) -> Option<Difference> {
    let tree = &restored.tree;
    let owners = tree.owners();
    let ephemerals = owners.iter().flat_map(|owner| tree.ephemerals(*owner));
    let listed: Set<&str> = ephemerals.chain(tree.transient().map(|(path, _)| path)).collect();
    let (path, node) = tree.nodes().find(|(path, node)| {
        listed.contains(path) == (node.stat.ephemeral_owner == 0)
            || tree.quota(path) != live.tree.quota(path)
    })?;
    let what = say!("{path} is not indexed by its owner, its kind or its quota");
    Some(Difference { what, since: node.stat.czxid })
}

/// The first field in which two stats differ.
fn other_field(was: &Stat, is: &Stat) -> Option<Phrase> {
    let fields = |stat: &Stat| {
        [
            ("cZxid", stat.czxid.0),
            ("mZxid", stat.mzxid.0),
            ("pZxid", stat.pzxid.0),
            ("ctime", stat.ctime),
            ("mtime", stat.mtime),
            ("dataVersion", stat.version.into()),
            ("cversion", stat.cversion.into()),
            ("aclVersion", stat.aversion.into()),
            ("ephemeralOwner", stat.ephemeral_owner),
        ]
    };
    let mut pairs = fields(was).into_iter().zip(fields(is));
    let ((name, was), (_, is)) = pairs.find(|(was, is)| was != is)?;
    Some(say!("{name} {is:#x}, expected {was:#x}"))
}

/// Compares two databases. Ignores the config znode, which an ensemble member sets without a transaction.
pub fn difference(live: &Database, restored: &Database) -> Option<Difference> {
    if live.sessions != restored.sessions {
        return other_session(live, restored);
    }
    let there = |node: &Znode, what| Some(Difference { what, since: node.stat.mzxid });
    let gone = |path: &str, node: &Znode| there(node, say!("a znode" => "{path} is missing"));
    let come = |path: &str, node: &Znode| there(node, say!("a znode" => "{path} should not exist"));
    let is_compared = |(path, _): &(&str, &Znode)| *path != CONFIG;
    let mut before = live.tree.nodes().filter(is_compared);
    let mut after = restored.tree.nodes().filter(is_compared);
    loop {
        match (before.next(), after.next()) {
            (None, None) => return other_index(live, restored),
            (Some((path, node)), None) => return gone(path, node),
            (None, Some((path, node))) => return come(path, node),
            (Some((path, node)), Some((results, _))) if path < results => {
                return gone(path, node);
            }
            (Some((path, _)), Some((results, node))) if path > results => {
                return come(results, node);
            }
            (Some((path, was)), Some((_, is))) => {
                let list = |tree: &Tree, node| tree.acl(node).map(<[_]>::to_vec);
                let data = |node: &Znode| excerpt(node.data.as_deref().unwrap_or_default());
                let (had, has) = (list(&live.tree, was), list(&restored.tree, is));
                let path = if path.is_empty() { "/" } else { path };
                let what = if was.data != is.data {
                    say!("{path} has data `{}`, expected `{}`", data(is), data(was))
                } else if let Some(field) = other_field(&was.stat, &is.stat) {
                    say!("a field of a znode" => "{path} has {field}")
                } else if had != has {
                    say!("{path} has ACL {}, expected {}", print_list(has), print_list(had))
                } else if was.children != is.children {
                    say!("{path} has {} children, expected {}", is.children, was.children)
                } else {
                    continue;
                };
                return there(was, what);
            }
        }
    }
}

fn print_list(acl: Option<Vec<Acl>>) -> String {
    let lines = acl.into_iter().flatten().map(|one| one.to_string());
    format!("[{}]", lines.collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_restart_changed_is_named_with_its_field() {
        let (live, mut restored) = (Database::new(), Database::new());
        assert!(difference(&live, &restored).is_none(), "they are equal");
        restored.sessions.insert(7, 4000);
        let found = difference(&live, &restored).expect("there is one session more");
        assert_eq!(found.what, "session 0x7: found a timeout of 4000 ms, expected no such session");
        let was = Stat { mzxid: Zxid(6), ..Stat::default() };
        let is = Stat { mzxid: Zxid(5), ..was };
        assert_eq!(other_field(&was, &is).as_deref(), Some("mZxid 0x5, expected 0x6"));
        assert_eq!(other_field(&was, &was), None);
    }
}
