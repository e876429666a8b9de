//! Determines a server's member identity, and whether the running members let it start.

use ::etcd::membership::{Cluster, Member};
use ::etcd::proto::etcdserverpb::Metadata;
use ::etcd::server::{Peer, ServerConfig};
use ::etcd::wal::{Decoder, RecordKind, Segment, SegmentName};
use bytes::Bytes;
use disk::{Disk, PAGE_BYTES};
use prost::Message as _;
use serde::{Deserialize, Serialize};

use super::config::{founder, spare};
use super::{LOG_DIR, request};
use crate::base::Node;
use crate::engine::{Server, StartContext};
use crate::machine::Start;
use crate::scenario::ClusterSpec;

/// The current and former member identities of a machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Memory {
    /// Set once the machine has joined a running cluster.
    identity: Option<Identity>,
    /// The machine's member IDs from before its disk was replaced. They are never reused.
    former: Vec<u64>,
}

impl Memory {
    /// Notes that the machine's disk was wiped.
    pub(crate) fn wiped(&mut self) {
        self.identity = None;
    }

    /// Retires a member ID, so that the machine joins as a new member.
    pub(crate) fn retire(&mut self, member: u64) {
        self.former.push(member);
    }

    /// Records which machine runs which member, when only the disks show that. The URLs and names in the log then refer
    /// to other machines.
    pub(crate) fn meet(&mut self, machines: &[(u64, Node)]) {
        let Some(own) = self.identity.as_mut().filter(|own| own.peers.is_empty()) else { return };
        let peer = |&(id, node): &(u64, Node)| Peer {
            id,
            name: node.to_string(),
            peer_url: request::peer_url(node),
        };
        own.peers = machines.iter().map(peer).collect();
    }

    /// Takes the identity that an operator's start gives the machine. Returns the machines of the members that it knew
    /// under that identity, whose URLs may name other hosts.
    pub(super) fn launch(&mut self, config: &ServerConfig) -> Vec<(u64, Node)> {
        let (id, cluster_id) = (config.id, config.cluster_id);
        let known =
            self.identity.take().filter(|known| (known.id, known.cluster_id) == (id, cluster_id));
        let peers = known.map_or_else(|| config.peers.clone(), |known| known.peers);
        let machines = peers
            .iter()
            .filter_map(|peer| Some((peer.id, request::node_named(&peer.name)?)))
            .collect();
        self.identity = Some(Identity { id, cluster_id, peers });
        machines
    }

    /// Finds the identity of a starting server. A machine that was added to a running cluster joins it. So does a
    /// member without a log that starts with `--initial-cluster-state=existing`.
    pub(super) fn join(&mut self, site: &StartContext<'_>) -> Option<Identity> {
        if self.identity.is_none() {
            self.identity = site.other.and_then(|other| {
                let is_added = |one: &Identity| {
                    one.id != founder(site.spec, site.node).id && !self.former.contains(&one.id)
                };
                let is_existing = site.start == Start::Existing && !site.has_log;
                Identity::of_member(site, other).filter(|one| is_existing || is_added(one))
            });
        }
        self.identity.clone()
    }
}

/// Returns a machine's member ID. If the saved metadata had another format and the ID is not remembered, it is read
/// from the WAL.
pub(super) fn member_id(spec: &ClusterSpec, node: Node, disk: &Disk, memory: &mut Memory) -> u64 {
    memory.identity = memory.identity.take().or_else(|| Identity::on_disk(spec, node, disk));
    memory.identity.as_ref().map_or_else(|| founder(spec, node).id, |identity| identity.id)
}

/// The identity of a server that was added to a running cluster. The server starts with it from then on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Identity {
    id: u64,
    cluster_id: u64,
    /// The cluster's members when the server was added.
    peers: Vec<Peer>,
}

impl Identity {
    /// Looks up the machine's identity in another server's member list.
    fn of_member(site: &StartContext<'_>, other: &Server) -> Option<Identity> {
        let view = other.etcd().server().view();
        let id = member_at(view.cluster()?, site)?.id;
        let peers = view.cluster()?.members().map(|member| {
            let peer_url = member.peer_urls.first().cloned().unwrap_or_default();
            let node = if member.id == id { Some(site.node) } else { request::node_at(&peer_url) };
            let name = node.map_or_else(|| member.name.clone(), |node| node.to_string());
            Peer { id: member.id, name, peer_url }
        });
        Some(Identity { id, cluster_id: view.cluster_id(), peers: peers.collect() })
    }

    /// Reads a joined server's identity from the start of its WAL, which also lists the members.
    fn on_disk(spec: &ClusterSpec, node: Node, disk: &Disk) -> Option<Identity> {
        let Metadata { node_id: id, cluster_id } = ids_on_disk(disk)?;
        (id != founder(spec, node).id).then_some(Identity { id, cluster_id, peers: Vec::new() })
    }

    pub(super) fn config(self, spec: &ClusterSpec, node: Node) -> ServerConfig {
        let Identity { id, cluster_id, peers } = self;
        ServerConfig { id, cluster_id, peers, joins: true, ..spare(spec, node) }
    }
}

/// Reads the member ID and the cluster ID from the start of a WAL.
pub(super) fn ids_on_disk(disk: &Disk) -> Option<Metadata> {
    let entries = disk.list(LOG_DIR).ok()?;
    let name = entries.iter().find_map(|entry| SegmentName::parse(&entry.name))?;
    let file = disk.open(&format!("{LOG_DIR}/{name}")).ok()?;
    let mut bytes = vec![0; PAGE_BYTES];
    disk.read(file, 0, &mut bytes).ok()?;
    let segments = [Segment::new(name, &Bytes::from(bytes), PAGE_BYTES as u64)];
    let mut records = Decoder::new(&segments);
    loop {
        let record = records.next_record().ok()??;
        if record.kind == RecordKind::Metadata {
            return Metadata::decode(record.data?).ok();
        }
    }
}

/// The member with the machine's peer URL. A client may add a member under any other URL: the next machine that starts
/// with an empty disk becomes that member, as if its operator had given it that URL.
fn member_at<'a>(cluster: &'a Cluster, site: &StartContext<'_>) -> Option<&'a Member> {
    let url = request::peer_url(site.node);
    let is_vacant = |member: &&Member| {
        let names_machine = member.peer_urls.iter().any(|url| request::node_at(url).is_some());
        member.name.is_empty() && !names_machine && !site.taken.contains(&member.id)
    };
    let own = cluster.members().find(|member| member.peer_urls.contains(&url));
    own.or_else(|| cluster.members().find(is_vacant).filter(|_| !site.has_log))
}

/// Runs the checks that a server without a log makes against the running members at startup.
///
/// A joining server must be in their member list under an ID that the machine never had (`former`). With
/// `--initial-cluster-state=existing`, any ID is accepted. Source: etcd release-3.4, `etcdserver/server.go`,
/// `NewServer`.
pub(super) fn may_start(site: &StartContext<'_>, memory: &Memory) -> Result<(), String> {
    let StartContext { spec, node, has_log, other, start, .. } = *site;
    let existing = start == Start::Existing;
    let former = &memory.former;
    if has_log || site.launch.is_some() {
        return Ok(());
    }
    let joins = existing || node.0 > spec.founders() || !former.is_empty();
    let Some(other) = other else {
        let error = "cannot fetch cluster info from peer urls: could not retrieve cluster \
                     information from the given URLs";
        return if joins { Err(error.to_owned()) } else { Ok(()) };
    };
    let cluster = other.etcd().server().view().cluster();
    let own = cluster.and_then(|cluster| cluster.member(founder(spec, node).id));
    if let Some(own) = own.filter(|own| !existing && !own.client_urls.is_empty()) {
        return Err(format!("member {:x} has already been bootstrapped", own.id));
    }
    let known = cluster.and_then(|cluster| member_at(cluster, site));
    let is_welcome = |member: &Member| existing || !former.contains(&member.id);
    if !joins || known.is_some_and(is_welcome) {
        return Ok(());
    }
    let why = match own.filter(|_| existing) {
        Some(Member { id, peer_urls, .. }) => {
            let urls = peer_urls.join(" ");
            format!("PeerURLs: no match found for existing member ({id:x}, [{urls}])")
        }
        None => "member count is unequal".to_owned(),
    };
    Err(format!("error validating peerURLs: {why}"))
}
