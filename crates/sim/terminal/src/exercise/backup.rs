//! Says whether the servers of a rehearsal serve the data of the user's backup.

use etcd::auth;
use etcd::mvcc::{KeyRange, RangeOptions};
use etcd::restore::has_wrong_digest;
use etcd::server::View;
use phrase::{Phrase, say};
use sim::host::absolute;
use sim::view::exercise::BackupVerdict;
use sim::{Node, World};

use super::changes::{Keys, lasting, served, served_by};
use crate::ctl::{read_store, status_of, view_of};

/// What a backup contains.
#[derive(Clone)]
pub(super) struct Backup {
    /// The keys without a lease, or why they cannot be read.
    keys: Result<Keys, String>,
    /// Whether a snapshot file does not match its checksum.
    is_damaged: bool,
    /// What the verdict does not cover.
    caveats: Vec<Phrase>,
}

impl Backup {
    /// Reads the database at `path`.
    pub(super) fn read(world: &World, path: &str) -> Backup {
        let (file, mut caveats) = (world.files().read(&absolute(path)), Vec::new());
        let is_damaged = file.as_ref().is_ok_and(has_wrong_digest);
        if is_damaged {
            caveats.push(say!("The backup does not match its checksum, so it is damaged."));
        }
        let keys = file.and_then(|bytes| {
            let len = bytes.len() as u64;
            let file = bolt::File::open(bytes, len).map_err(|error| error.to_string())?;
            let store = read_store(file, crate::server::version(world))?;
            let all = store.range(&KeyRange::all(), RangeOptions::default());
            let pairs: Vec<_> = all.map_err(|error| error.to_string())?.kvs.into_iter().collect();
            if pairs.iter().any(|pair| pair.lease != 0) {
                caveats.push(say!("Keys with a lease may expire, and are not counted."));
            }
            if auth::is_enabled(store.backend()) {
                caveats.push(say!(
                    "The backup has authentication enabled. Real etcd will need `--user`; these servers do not."
                ));
            }
            Ok(lasting(pairs))
        });
        Backup { keys, is_damaged, caveats }
    }

    /// Adds the writes in a directory's WAL. `started` is a world in which a server has started from that directory.
    pub(super) fn replay(&mut self, started: Option<&World>) {
        match started.and_then(served) {
            Some(keys) => self.keys = Ok(keys),
            None => self.caveats.push(say!(
                "No server starts from the directory, so the writes that only its WAL has are not counted."
            )),
        }
    }

    pub(super) fn judge(&self, world: &World) -> BackupVerdict {
        let (is_served, detail) = match &self.keys {
            Ok(keys) => compare(keys, world),
            Err(why) => (false, say!("Its keys cannot be read: {why}.")),
        };
        let headline = match (is_served, self.is_damaged) {
            (true, false) => say!("The backup's data is served."),
            (true, true) => say!("The data of a damaged backup is served."),
            (false, _) => say!("The backup's data is not served."),
        };
        let detail = Phrase::sentences([detail].into_iter().chain(self.caveats.iter().cloned()));
        BackupVerdict { is_passed: is_served && !self.is_damaged, headline, detail }
    }
}

/// The data is served if every server with a quorum has all of it.
fn compare(keys: &Keys, world: &World) -> (bool, Phrase) {
    let found = |node: Node| {
        let own = served_by(world, node).filter(|_| has_quorum(world, node))?;
        let is_same =
            |(key, (value, _)): &(_, &(_, _))| own.get(*key).is_some_and(|it| it.0 == *value);
        Some((keys.iter().filter(is_same).count(), node))
    };
    let (counts, total): (Vec<_>, _) = (world.up().filter_map(found).collect(), keys.len());
    let Some(&(count, _)) = counts.iter().min() else {
        return (false, say!("No server runs with a quorum."));
    };
    let nodes = counts.iter().filter(|(own, _)| *own == count).map(|(_, node)| node.to_string());
    (count == total, say!("Its keys and values on {}: {count} of {total}.", Phrase::list(nodes)))
}

/// A leader keeps its role for a moment after its followers have stopped, so the running voters are counted too.
fn has_quorum(world: &World, node: Node) -> bool {
    let Some(cluster) = view_of(world, node).and_then(View::cluster) else { return false };
    let own = status_of(world, node);
    let is_voter = |other: &Node| {
        let header = status_of(world, *other).header;
        header.cluster_id == own.header.cluster_id && cluster.has_vote(header.member_id)
    };
    let voters = cluster.members().filter(|member| !member.is_learner).count();
    own.leader != 0 && world.up().filter(is_voter).count() > voters / 2
}
