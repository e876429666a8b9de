//! Converts messages between servers, from `wire.txt` or from this crate, to a common form.
//!
//! The form is the recording's, without the fields that cannot match: lengths, and digests, which depend on times. A
//! session is named by its server and its index on that server: `1.2`.

use std::collections::BTreeMap;

use zookeeper::Zxid;
use zookeeper::server::quorum::{Body, Notification, Packet, Proposal, ServerId};
use zookeeper::txn::Txn;

/// A vote or a packet.
#[derive(Clone, Debug)]
pub(super) struct Sent {
    pub(super) at_ns: u64,
    pub(super) from: ServerId,
    pub(super) to: ServerId,
    pub(super) text: String,
}

impl Sent {
    pub(super) fn name(&self) -> &str {
        self.text.split(' ').next().unwrap()
    }

    pub(super) fn field(&self, key: &str) -> Option<&str> {
        field(&self.text, key)
    }

    pub(super) fn involves(&self, id: ServerId) -> bool {
        self.from == id || self.to == id
    }

    pub(super) fn is_vote(&self) -> bool {
        self.name() == "NOTIFICATION"
    }

    /// Whether its zxid has the counter 0.
    pub(super) fn is_of_epoch(&self) -> bool {
        self.field("zxid").is_some_and(|zxid| zxid.ends_with("00000000"))
    }

    /// Whether a connection to a leader begins with it.
    pub(super) fn is_introduction(&self) -> bool {
        matches!(self.name(), "FOLLOWERINFO" | "OBSERVERINFO")
    }
}

/// The next leader that a server follows, or itself if it leads next.
pub(super) fn next_leader(later: &[Sent], id: ServerId) -> Option<ServerId> {
    later.iter().find(|sent| sent.is_introduction() && sent.involves(id)).map(|sent| sent.to)
}

/// What follows a packet on its connection, in both directions.
pub(super) fn rest_of_connection(from_it_on: &[Sent]) -> impl Iterator<Item = &Sent> {
    let Sent { from, to, .. } = from_it_on[0];
    let own = from_it_on[1..].iter().filter(move |sent| sent.involves(from) && sent.involves(to));
    own.take_while(|sent| !sent.is_introduction())
}

/// The value of a word `key=value`.
pub(super) fn field<'a>(text: &'a str, key: &str) -> Option<&'a str> {
    text.split(' ').find_map(|word| word.strip_prefix(key)?.strip_prefix('='))
}

/// The time at the head of a line, and the rest of it.
pub(super) fn timed(line: &str) -> (u64, &str) {
    let (seconds, rest) = line.trim().split_once(' ').unwrap();
    (seconds.replace('.', "").parse::<u64>().unwrap() * 1_000_000, rest.trim())
}

/// The names of sessions, by their numbers in hexadecimal.
#[derive(Default)]
pub(super) struct Sessions(BTreeMap<String, String>);

impl Sessions {
    pub(super) fn name(&mut self, number: &str) -> String {
        let server = i64::from_str_radix(&number[2..], 16).unwrap() >> 56;
        let before = self.0.values().filter(|name| name.starts_with(&format!("{server}."))).count();
        self.0.entry(number.to_owned()).or_insert(format!("{server}.{}", before + 1)).clone()
    }

    fn of(&mut self, number: i64) -> String {
        self.name(&format!("{number:#x}"))
    }
}

/// The votes and packets of a recording. No two have the same time.
pub(super) fn read(wire: &str, sessions: &mut Sessions) -> Vec<Sent> {
    let sent = |(place, line): (u64, &str)| {
        let (at_ns, rest) = timed(line);
        let message: Vec<&str> = rest.split_whitespace().collect();
        let (from, to) = message[0].split_once('>')?;
        let is_message = message[2].chars().all(|letter| letter.is_ascii_uppercase());
        (is_message && !["HELLO", "PING"].contains(&message[2])).then(|| Sent {
            at_ns: at_ns + place,
            from: from.parse().unwrap(),
            to: to.parse().unwrap(),
            text: comparable(&message[2..], sessions),
        })
    };
    (0..).zip(wire.lines()).filter_map(sent).collect()
}

fn comparable(message: &[&str], sessions: &mut Sessions) -> String {
    const LEFT_OUT: [&str; 6] = ["sid=", "protocol=", "digest=", "authinfo=", "bytes", "(held)"];
    let is_request = message[0] == "REQUEST";
    let is_kept = |word: &&&str| {
        let is_path = is_request && word.starts_with('/');
        !is_path && word.parse::<u64>().is_err() && !LEFT_OUT.iter().any(|it| word.starts_with(it))
    };
    let named = |word: &&str| match word.strip_prefix("session=") {
        Some(number) => format!("session={}", sessions.name(number)),
        None => (*word).to_owned(),
    };
    let text = message.iter().filter(is_kept).map(named).collect::<Vec<_>>().join(" ");
    match text.split_once("deletes=[") {
        Some((head, paths)) => format!("{head}{}", deletes(paths.trim_end_matches(']').split(' '))),
        None => text,
    }
}

/// A real server has them in the order of a hash set.
fn deletes<'a>(paths: impl Iterator<Item = &'a str>) -> String {
    let mut paths: Vec<&str> = paths.collect();
    paths.sort_unstable();
    format!("deletes=[{}]", paths.join(" "))
}

/// Converts a message from this crate. Returns `None` for pings and for connection setup or teardown.
pub(super) fn text(body: &Body, sessions: &mut Sessions) -> Option<String> {
    match body {
        Body::Notification(notification) => Some(vote(notification)),
        Body::Packet(Packet::Ping(_) | Packet::Pong { .. })
        | Body::Connect
        | Body::Accept
        | Body::Refuse
        | Body::Close
        | Body::Reset
        | Body::Hello => None,
        Body::Packet(packet) => {
            let zxid = packet.zxid();
            let zxid = if zxid == Zxid(-1) { "-1".to_owned() } else { zxid.to_string() };
            let text = format!("{} zxid={zxid} {}", packet.name(), data(packet, sessions));
            Some(text.trim_end().to_owned())
        }
    }
}

fn vote(Notification { state, vote, round, members }: &Notification) -> String {
    let or_none = |number: i64, text: String| if number == i64::MIN { "none".into() } else { text };
    format!(
        "NOTIFICATION {} leader={} zxid={} round={round} peerEpoch={} configVersion={:x}",
        state.name(),
        or_none(vote.leader, vote.leader.to_string()),
        or_none(vote.zxid.0, vote.zxid.to_string()),
        or_none(vote.epoch, vote.epoch.to_string()),
        members.version.0,
    )
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the others have no data")]
fn data(packet: &Packet, sessions: &mut Sessions) -> String {
    match packet {
        Packet::LearnerInfo { config_version, .. } => format!("configVersion={config_version}"),
        Packet::AckEpoch { current_epoch, .. } => format!("currentEpoch={current_epoch}"),
        Packet::NewLeader { members, .. } => format!("config={}", quoted(&members.to_string())),
        Packet::Proposal(proposal) | Packet::Inform(proposal) => transaction(proposal, sessions),
        Packet::CommitAndActivate { leader, .. } => format!("designatedLeader={leader}"),
        Packet::Request(request) => {
            let session = sessions.of(request.session);
            format!("{} session={session} cxid={}", request.name(), request.cxid)
        }
        Packet::Revalidate { session, timeout_ms } => {
            format!("session={} timeout={timeout_ms}", sessions.of(*session))
        }
        Packet::Revalidated { session, is_valid } => {
            let valid = if *is_valid { "True" } else { "False" };
            format!("session={} valid={valid}", sessions.of(*session))
        }
        _ => String::new(),
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "no recording has the others")]
fn transaction(Proposal(logged): &Proposal, sessions: &mut Sessions) -> String {
    let record = match &logged.txn {
        Txn::CreateSession { timeout_ms } => format!("timeout={timeout_ms}"),
        Txn::CloseSession { paths } => deletes(paths.iter().flatten().map(String::as_str)),
        Txn::Error { code } => format!("err={code}"),
        Txn::Create(create) => {
            let is_ephemeral =
                create.kind == zookeeper::txn::CreateKind::Node { is_ephemeral: true };
            let kind = if is_ephemeral { " ephemeral" } else { "" };
            format!("{}{kind} parentCVersion={}", create.path, create.parent_cversion)
        }
        Txn::SetData { path, data, version, is_reconfig: true } => {
            let list = String::from_utf8_lossy(data.as_deref().unwrap());
            format!("{path} {} version={version}", quoted(&list))
        }
        Txn::SetData { path, version, .. } => format!("{path} version={version}"),
        other => format!("{other:?}"),
    };
    let (session, cxid) = (sessions.of(logged.header.session), logged.header.cxid);
    format!("{} session={session} cxid={cxid} {record}", logged.txn.name())
}

fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\n', "\\n"))
}
