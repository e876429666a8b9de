//! Four-letter words: four letters in place of the first length, answered with a text.
//!
//! They only look at a server, so they are no actions, and a health check does not fill the recording. Figures that
//! only a JVM has are left out.
//! Source: release-3.8, `server/command/`.

use std::collections::BTreeMap;

use sim::engine::zookeeper::{dump, monitor};
use zookeeper::server::View;

use super::traffic::{Counted, Counts, Traffic};
use crate::connection::Client;
use crate::peers::{Peer, Shared};

/// Clients take the release from the front, and some insist on the rest.
const VERSION: &str = "3.8.0-quorarium, built on 2024-01-01 00:00 UTC";
const NOT_SERVING: &str = "This ZooKeeper instance is not currently serving requests\n";

/// What a word can look at.
struct Server<'a> {
    view: View<'a>,
    traffic: &'a mut Traffic,
    peers: &'a BTreeMap<u32, Peer>,
    port: u16,
}

/// The answer; `None` if these bytes are no word.
pub(super) async fn answer(
    word: [u8; 4],
    client: &Client,
    traffic: &Shared<Traffic>,
) -> Option<String> {
    let text: fn(&mut Server<'_>) -> String = match &word {
        b"ruok" => |_| "imok".to_owned(),
        b"isro" => |_| "rw".to_owned(),
        b"envi" => |_| format!("Environment:\nzookeeper.version={VERSION}\n"),
        b"srvr" => |server| server.summary(""),
        b"stat" => |server| server.summary(&format!("Clients:\n{}", server.connections(false))),
        b"cons" => |server| server.connections(true),
        b"conf" => |server| server.settings(),
        b"mntr" => |server| server.figures(),
        b"dump" => |server| dump(server.view) + "\n",
        b"wchs" => |server| server.watch_summary(),
        b"wchc" => |server| listed(&grouped(server.watches())),
        b"wchp" => |server| listed(&server.watches_by_path()),
        b"srst" => |server| server.reset(),
        b"crst" => |server| server.reset_connections(),
        b"dirs" | b"gtmk" | b"stmk" | b"hash" => {
            let word = word.escape_ascii();
            return Some(format!("{word} is not executed because it is not in the whitelist.\n"));
        }
        _ => return None,
    };
    let (node, host) = (client.node, &client.common.host);
    let port = client.common.addresses[node.index()].1.port();
    let (traffic, peers) = (traffic.clone(), host.peers.lock().clone());
    let text = host.look(move |world| {
        let view = world.machine(node).server()?.zookeeper().server().view();
        Some(text(&mut Server { view, traffic: &mut traffic.lock(), peers: &peers, port }))
    });
    Some(text.await.ok().flatten().unwrap_or_else(|| NOT_SERVING.to_owned()))
}

impl Server<'_> {
    fn summary(&self, clients: &str) -> String {
        let (all, figures) = (self.traffic.all, self.view.monitor());
        let (least, average, most) = all.latency_ms();
        format!(
            "Zookeeper version: {VERSION}\n{clients}Latency min/avg/max: {least}/{average:.1}/{most}\nReceived: {}\n\
             Sent: {}\nConnections: {}\nOutstanding: {}\nZxid: {:#x}\nMode: standalone\nNode count: {}\n",
            all.received,
            all.sent,
            self.peers.len(),
            figures.outstanding_requests,
            self.view.database().map_or(0, |database| database.last_processed.0),
            figures.znode_count,
        )
    }

    fn connections(&self, with_sessions: bool) -> String {
        let line = |(number, peer): (&u32, &Peer)| {
            let counted = self.traffic.connections.get(number).copied().unwrap_or_default();
            let Counted { counts, queued, session } = counted;
            let (least, average, most) = counts.latency_ms();
            let more = session.filter(|_| with_sessions).map_or_else(String::new, |(id, ms)| {
                format!(",sid={id:#x},to={ms},minlat={least},avglat={average:.0},maxlat={most}")
            });
            let (address, reads) = (peer.address, u8::from(session.is_some()));
            let Counts { received, sent, .. } = counts;
            format!(" /{address}[{reads}](queued={queued},recved={received},sent={sent}{more})\n")
        };
        self.peers.iter().map(line).collect::<String>() + "\n"
    }

    fn settings(&self) -> String {
        let config = self.view.config();
        format!(
            "clientPort={}\nsecureClientPort=-1\ndataDir={}\ndataLogDir={}\ntickTime={}\nmaxClientCnxns={}\n\
             minSessionTimeout={}\nmaxSessionTimeout={}\nserverId={}\n",
            self.port,
            config.snapshot_dir(),
            config.log_dir(),
            config.tick_ms,
            crate::ports::CONNECTIONS_MAX,
            config.negotiate(0),
            config.negotiate(i32::MAX),
            config.server_id,
        )
    }

    fn figures(&self) -> String {
        let Counts { received, sent, .. } = self.traffic.all;
        let (least, average, most) = self.traffic.all.latency_ms();
        format!(
            "zk_version\t{VERSION}\n{}\nzk_min_latency\t{least}\nzk_avg_latency\t{average:.1}\n\
             zk_max_latency\t{most}\nzk_packets_received\t{received}\nzk_packets_sent\t{sent}\n",
            monitor(self.view),
        )
    }

    /// Sessions with paths. A real server lists no watches on children either.
    fn watches(&self) -> impl Iterator<Item = (String, String)> {
        self.view.connections().flat_map(|one| {
            let on_data = self.view.watches(one.id).filter(|(_, what)| *what != "children");
            on_data.map(move |(path, _)| (format!("{:#x}", one.session), path.to_owned()))
        })
    }

    fn watches_by_path(&self) -> Groups {
        grouped(self.watches().map(|(session, path)| (path, session)))
    }

    fn watch_summary(&self) -> String {
        let (sessions, paths) = (grouped(self.watches()).len(), self.watches_by_path().len());
        let all = self.watches().count();
        format!("{sessions} connections watching {paths} paths\nTotal watches:{all}\n")
    }

    fn reset(&mut self) -> String {
        self.traffic.all = Counts::default();
        "Server stats reset.\n".to_owned()
    }

    fn reset_connections(&mut self) -> String {
        self.traffic.connections.values_mut().for_each(|one| one.counts = Counts::default());
        "Connection stats reset.\n".to_owned()
    }
}

type Groups = BTreeMap<String, Vec<String>>;

fn grouped(pairs: impl Iterator<Item = (String, String)>) -> Groups {
    let mut groups = Groups::new();
    pairs.for_each(|(head, member)| groups.entry(head).or_default().push(member));
    groups
}

fn listed(groups: &Groups) -> String {
    let group =
        |(head, members): (&String, &Vec<String>)| format!("{head}\n\t{}\n", members.join("\n\t"));
    groups.iter().map(group).collect::<String>() + "\n"
}
