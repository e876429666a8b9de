//! Serves ZooKeeper's four-letter words. The client sends four letters in place of the first frame length, and gets a
//! text response.
//!
//! These commands only read server state. They are not recorded as actions, so health checks do not fill the recording.
//! JVM metrics are omitted.
//!
//! Source: release-3.8, `server/command/`.

use std::collections::BTreeMap;
use std::time::UNIX_EPOCH;

use sim::engine::zookeeper::{NOT_SERVING, dump, monitor, print_settings, summary};
use sim::scenario::Node;
use zookeeper::server::{Phase, View};

use super::last_request::LastRequest;
use super::traffic::{Counted, Counts, Traffic};
use crate::client::Client;
use crate::driver::{ConnectionInfo, Shared};
use crate::limit::CONNECTIONS_MAX;

/// Clients parse the release from the start of this string, and some also require the build date.
const VERSION: &str = "3.8.0-quorarium, built on 2024-01-01 00:00 UTC";

/// The server state that a four-letter word can read.
struct Server<'a> {
    view: View<'a>,
    traffic: &'a mut Traffic,
    connections: &'a BTreeMap<u32, ConnectionInfo>,
    node: Node,
    port: u16,
    /// The time on the server's clock.
    now_ns: u64,
}

/// Returns the response, or `None` if the bytes are not a known four-letter word.
pub(super) fn answer(word: [u8; 4], client: &Client, traffic: &Shared<Traffic>) -> Option<String> {
    let text: fn(&mut Server<'_>) -> String = match &word {
        b"ruok" => return Some("imok".to_owned()),
        b"isro" => |_| "rw".to_owned(),
        b"envi" => return Some(format!("Environment:\nzookeeper.version={VERSION}\n")),
        b"srvr" => |server| server.summary(""),
        b"stat" => |server| server.summary(&format!("Clients:\n{}", server.connections(false))),
        b"cons" => |server| server.connections(true),
        b"conf" => |server| print_settings(server.view, server.port, CONNECTIONS_MAX) + "\n",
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
    let (node, driver) = (client.node, &client.port.driver);
    let port = client.port.addresses[node.index()].1.port();
    let mut connections = driver.connections.lock().clone();
    connections.retain(|_, connection| connection.node == node);
    let text = driver.inspect(|world| {
        let view = world.machine(node).server()?.zookeeper().server().view();
        let now_ns = world.machine(node).clock_ns(world.now_ns());
        let mut server = Server {
            view,
            traffic: &mut traffic.lock(),
            connections: &connections,
            node,
            port,
            now_ns,
        };
        (view.phase() == Phase::Serving).then(|| text(&mut server))
    });
    let otherwise = if word == *b"isro" { "null".to_owned() } else { format!("{NOT_SERVING}\n") };
    Some(text.ok().flatten().unwrap_or(otherwise))
}

impl Server<'_> {
    fn counts(&self) -> Counts {
        self.traffic.servers.get(&self.node).copied().unwrap_or_default()
    }

    fn summary(&self, clients: &str) -> String {
        let all = self.counts();
        let (least, average, most) = all.latency_ms();
        format!(
            "Zookeeper version: {VERSION}\n{clients}Latency min/avg/max: {least}/{average:.1}/{most}\nReceived: {}\n\
             Sent: {}\nConnections: {}\n{}\n",
            all.received,
            all.sent,
            self.connections.len(),
            summary(self.view),
        )
    }

    fn connections(&self, with_sessions: bool) -> String {
        let line = |(number, connection): (&u32, &ConnectionInfo)| {
            let counted = self.traffic.connections.get(number).copied().unwrap_or_default();
            let Counted { counts, queued, session, .. } = counted;
            let more = self.session_fields(&counted).filter(|_| with_sessions).unwrap_or_default();
            let (address, reads) = (connection.address, u8::from(session.is_some()));
            let Counts { received, sent, .. } = counts;
            format!(" /{address}[{reads}](queued={queued},recved={received},sent={sent}{more})\n")
        };
        self.connections.iter().map(line).collect::<String>() + "\n"
    }

    /// The fields that `cons` adds for a connection with a session.
    fn session_fields(&self, counted: &Counted) -> Option<String> {
        let (id, timeout_ms) = counted.session?;
        let established = counted.established?.duration_since(UNIX_EPOCH).ok()?.as_millis();
        let LastRequest { operation, xid, zxid, answered_at, latency } = counted.last;
        let first_zxid = || Some(self.view.connections().find(|one| one.session == id)?.first_zxid);
        let zxid = zxid.or_else(first_zxid)?.0;
        let xid = xid.map_or_else(String::new, |xid| format!(",lcxid={xid:#x}"));
        let (least, average, most) = counted.counts.latency_ms();
        Some(format!(
            ",sid={id:#x},lop={operation},est={established},to={timeout_ms}{xid},lzxid={zxid:#x},lresp={},llat={},\
             minlat={least},avglat={average:.0},maxlat={most}",
            answered_at.as_millis(),
            latency.as_millis(),
        ))
    }

    fn figures(&self) -> String {
        let Counts { received, sent, .. } = self.counts();
        let (least, average, most) = self.counts().latency_ms();
        format!(
            "zk_version\t{VERSION}\n{}\nzk_min_latency\t{least}\nzk_avg_latency\t{average:.1}\n\
             zk_max_latency\t{most}\nzk_packets_received\t{received}\nzk_packets_sent\t{sent}\n",
            monitor(self.view, self.now_ns),
        )
    }

    /// Returns (session, path) pairs. Like real ZooKeeper, it omits child watches.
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
        self.traffic.servers.remove(&self.node);
        "Server stats reset.\n".to_owned()
    }

    fn reset_connections(&mut self) -> String {
        let all = self.traffic.connections.iter_mut();
        let own = all.filter(|(number, _)| self.connections.contains_key(number));
        own.for_each(|(_, one)| (one.counts, one.last) = (Counts::default(), LastRequest::RESET));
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
