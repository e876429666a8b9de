//! Starts a server as an operator does: its identity follows from its data directory, or else from its flags.
//!
//! A flag that is not given has the value of the `cluster` line. `--name`, `--data-dir` and the advertised URLs default
//! to the machine's own. Errors are the messages that etcd exits with.
//!
//! Source: etcd release-3.5, `etcdserver/{server,cluster_util}.go`, and the observed behavior of 3.5.30.

use std::fmt;

use ::etcd::flags::{FlagError, Flags, InitialCluster, Url};
use ::etcd::membership::Member;
use ::etcd::server::{Peer, ServerConfig, View};
use phrase::{say, text};
use serde::{Serialize, Serializer};

use super::config::spare;
use super::flags::{unsimulated, with_flags};
use super::identity::ids_on_disk;
use super::request::{node_of_host, peer_url};
use crate::base::Node;
use crate::machine::{Machine, Start};
use crate::scenario::ClusterSpec;
use crate::scenario::error::Problem;
use crate::scenario::word::{Words, quoted};

/// The maximum size of a server's flags.
const FLAGS_BYTES_MAX: usize = 8 << 10;

/// The flags of one server, as a scenario has them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerFlags(pub Flags);

impl ServerFlags {
    /// Parses the rest of a line.
    pub(crate) fn parse(words: &mut Words) -> Result<ServerFlags, Problem> {
        let column = words.column();
        let arguments: Vec<String> = std::iter::from_fn(|| Some(words.take()?.text)).collect();
        let flags = ServerFlags::read(&arguments, column)?;
        match unsimulated(&flags.0).first() {
            Some((name, _)) => Err(Problem::new(column, say!("`--{name}` is not simulated"), "")),
            None => Ok(flags),
        }
    }

    /// Parses the flags of `etcd`. `column` is their position in the line, for errors.
    pub fn read(arguments: &[String], column: u32) -> Result<ServerFlags, Problem> {
        if arguments.iter().map(String::len).sum::<usize>() > FLAGS_BYTES_MAX {
            return Err(Problem::new(
                column,
                text!("the line is too long"),
                say!("at most {FLAGS_BYTES_MAX} bytes"),
            ));
        }
        Flags::parse(arguments, &[]).map(ServerFlags).map_err(|error| match error {
            FlagError::Help => Problem::new(column, text!("problem" => "unknown option"), ""),
            FlagError::Usage(_) | FlagError::Invalid(_) | FlagError::Conflict(_) => {
                Problem::new(column, error.to_string(), "")
            }
        })
    }

    /// Returns the flags as words.
    pub fn arguments(&self) -> Vec<String> {
        self.0.arguments()
    }

    /// Returns the path of a machine's data directory.
    pub fn data_dir(&self, node: Node) -> String {
        self.completed(node, &[]).data_dir()
    }

    /// Returns the flags for a later `restart`, which does not force a new cluster again.
    #[must_use]
    pub fn for_restart(&self) -> ServerFlags {
        let mut arguments = self.arguments();
        arguments.retain(|argument| !argument.starts_with("--force-new-cluster="));
        ServerFlags(Flags::parse(&arguments, &[]).expect("these flags were parsed before"))
    }

    /// Adds the machine's defaults before the flags, and `more` after them.
    fn completed(&self, node: Node, more: &[&str]) -> Flags {
        let mut arguments = vec![
            format!("--name={node}"),
            format!("--advertise-client-urls=http://{node}:2379"),
            format!("--initial-advertise-peer-urls={}", peer_url(node)),
        ];
        arguments
            .extend(self.arguments().into_iter().chain(more.iter().map(|&one| one.to_owned())));
        Flags::parse(&arguments, &[]).expect("these flags were parsed before")
    }
}

impl fmt::Display for ServerFlags {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.arguments().iter().try_for_each(|argument| write!(f, " {}", quoted(argument)))
    }
}

impl Serialize for ServerFlags {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.arguments().serialize(serializer)
    }
}

/// Returns the machine that a host name or address reaches. `localhost` is n1.
pub fn node_of_address(host: &str) -> Option<Node> {
    if matches!(host, "" | "localhost" | "127.0.0.1") { Some(Node(1)) } else { node_of_host(host) }
}

/// What a server starts with.
#[derive(Clone, Debug)]
pub struct Launch {
    /// The cluster's settings with the server's flags.
    pub spec: ClusterSpec,
    pub(super) config: ServerConfig,
    /// The machines of the members that the server knows at its start.
    pub(super) machines: Vec<(u64, Node)>,
}

impl Launch {
    /// Prepares the start of `own`. `peers` are the running servers that it can reach.
    pub fn new(
        spec: &ClusterSpec,
        own: &Machine,
        flags: &ServerFlags,
        start: Start,
        peers: &[&Machine],
    ) -> Result<Launch, String> {
        let more: &[&str] = match start {
            Start::Usual => &[],
            Start::Existing => &["--initial-cluster-state=existing"],
            Start::ForceNewCluster => &["--force-new-cluster"],
        };
        let flags = flags.completed(own.node(), more);
        let spec = with_flags(spec, &flags)?;
        let config = ServerConfig {
            name: flags.text("name"),
            client_url: flags.list("advertise-client-urls").into_iter().next().unwrap_or_default(),
            forces_new_cluster: flags.is_true("force-new-cluster"),
            peers: Vec::new(),
            ..spare(&spec, own.node())
        };
        let mut launch = Launch { spec, config, machines: Vec::new() };
        match (flags.text("initial-cluster-state").as_str(), own.has_log()) {
            (state @ ("new" | "existing"), true) => launch.resume(own, &flags, state == "new"),
            ("new", false) => launch.bootstrap(&InitialCluster::of(&flags)?, peers)?,
            ("existing", false) => launch.join(&InitialCluster::of(&flags)?, peers)?,
            (state, _) => return Err(format!("unexpected clusterState {state:?}")),
        }
        Ok(launch)
    }

    /// Whether the server drops the other members.
    pub fn is_forced(&self) -> bool {
        self.config.forces_new_cluster
    }

    /// With a WAL, the flags that start with `initial` do not matter, unless they repeat a first start that wrote no entry.
    fn resume(&mut self, own: &Machine, flags: &Flags, is_new: bool) {
        let Some(ids) = ids_on_disk(&own.disk) else { return };
        let is_same = |listed: &InitialCluster| {
            is_new && (listed.own_id, listed.cluster_id()) == (ids.node_id, ids.cluster_id)
        };
        if let Some(listed) = InitialCluster::of(flags).ok().filter(is_same) {
            self.list(&listed.members);
            self.config.joins = false;
        }
        (self.config.id, self.config.cluster_id) = (ids.node_id, ids.cluster_id);
    }

    fn bootstrap(&mut self, listed: &InitialCluster, peers: &[&Machine]) -> Result<(), String> {
        let known = answering(listed, peers).and_then(|view| view.cluster()?.member(listed.own_id));
        if let Some(member) = known.filter(|member| !member.client_urls.is_empty()) {
            return Err(format!("member {:x} has already been bootstrapped", member.id));
        }
        self.list(&listed.members);
        (self.config.id, self.config.cluster_id) = (listed.own_id, listed.cluster_id());
        self.config.joins = false;
        Ok(())
    }

    /// Takes the IDs from a running member, whose list must have the same peer URLs as the flags.
    fn join(&mut self, listed: &InitialCluster, peers: &[&Machine]) -> Result<(), String> {
        let view = answering(listed, peers).ok_or(
            "cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs",
        )?;
        let mut members: Vec<Member> =
            view.cluster().iter().flat_map(|all| all.members()).cloned().collect();
        let invalid = |why| {
            format!("error validating peerURLs {}: {why}", described(view.cluster_id(), &members))
        };
        if members.len() != listed.members.len() {
            return Err(invalid("member count is unequal".to_owned()));
        }
        let flagged =
            |member: &Member| listed.members.iter().find(|one| is_at_same_urls(one, member));
        if let Some(Member { id, peer_urls, .. }) =
            members.iter().find(|one| flagged(one).is_none())
        {
            let urls = peer_urls.join(" ");
            return Err(invalid(format!(
                "PeerURLs: no match found for existing member ({id:x}, [{urls}])"
            )));
        }
        for member in &mut members {
            let Some(own) = flagged(member) else { continue };
            member.name.clone_from(&own.name);
            if own.id == listed.own_id {
                self.config.id = member.id;
            }
        }
        self.config.cluster_id = view.cluster_id();
        self.list(&members);
        Ok(())
    }

    fn list(&mut self, members: &[Member]) {
        let peer = |Member { id, name, peer_urls, .. }: &Member| Peer {
            id: *id,
            name: name.clone(),
            peer_url: peer_urls.first().cloned().unwrap_or_default(),
        };
        self.config.peers = members.iter().map(peer).collect();
        self.machines =
            members.iter().filter_map(|member| Some((member.id, machine_of(member)?))).collect();
        self.machines.retain(|(_, node)| (1..=self.spec.nodes).contains(&node.0));
    }
}

/// Returns the machine that listens on a URL.
fn listener(url: &str) -> Option<Node> {
    let (host, port) = Url::parse(url).ok()?.host_and_port()?;
    node_of_address(host).filter(|_| port == 2380)
}

fn machine_of(member: &Member) -> Option<Node> {
    member.peer_urls.iter().find_map(|url| listener(url))
}

/// etcd resolves host names before it compares URLs.
fn is_at_same_urls(one: &Member, other: &Member) -> bool {
    let is_same = |(one, other): (&String, &String)| {
        let is_local = |url: &str| url.contains("localhost") || url.contains("127.0.0.1");
        one == other
            || is_local(one) == is_local(other)
                && listener(one).is_some()
                && listener(one) == listener(other)
    };
    one.peer_urls.len() == other.peer_urls.len()
        && one.peer_urls.iter().zip(&other.peer_urls).all(is_same)
}

/// Returns the first listed server that can tell its members.
fn answering<'a>(listed: &InitialCluster, peers: &[&'a Machine]) -> Option<View<'a>> {
    let is_listed =
        |peer: &&&Machine| listed.members.iter().any(|one| machine_of(one) == Some(peer.node()));
    let mut views = peers
        .iter()
        .filter(is_listed)
        .filter_map(|peer| Some(peer.server()?.etcd().server().view()));
    views.find(|view| view.cluster().is_some())
}

/// Formats a cluster as Go does.
fn described(cluster_id: u64, members: &[Member]) -> String {
    let members: Vec<String> =
        members.iter().map(|member| format!("&{}", described_member(member))).collect();
    format!("{{ClusterID:{cluster_id:x} Members:[{}] RemovedMemberIDs:[]}}", members.join(" "))
}

pub(super) fn described_member(
    Member { id, name, peer_urls, client_urls, is_learner }: &Member,
) -> String {
    let (peers, clients) = (peer_urls.join(" "), client_urls.join(" "));
    format!(
        "{{ID:{id:x} RaftAttributes:{{PeerURLs:[{peers}] IsLearner:{is_learner}}} \
         Attributes:{{Name:{name} ClientURLs:[{clients}]}}}}"
    )
}
