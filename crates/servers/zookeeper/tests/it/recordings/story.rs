//! Parses `story.txt`: the actions on the servers, the client requests and the responses.
//!
//! `story.txt` says what happened, and `wire.txt` says when. A JVM takes seconds to start, and thread scheduling orders
//! concurrent writes. A server therefore starts when the real server sent its first vote, and a write is sent when the
//! real leader proposed it.

use std::collections::BTreeMap;

use zookeeper::Acl;
use zookeeper::request::{CreateMode, CreateNode, Read, Reconfig, Request, Write};
use zookeeper::server::quorum::ServerId;

use super::wire::{Sent, Sessions, field, next_leader, rest_of_connection, timed};

/// An external action.
#[derive(Clone, Debug)]
pub(super) enum Action {
    Start(ServerId),
    Kill(ServerId),
    /// `SIGSTOP`.
    Pause(ServerId),
    /// Cuts these servers off from the others; none to end the split.
    Split(Vec<ServerId>),
    /// A client does something at a server.
    Client(String, ServerId, ClientAction),
}

#[derive(Clone, Debug)]
pub(super) enum ClientAction {
    Connect { timeout_ms: i32 },
    Ask { xid: i32, request: Request },
    Drop,
}

/// The responses and events that each client received, in order.
pub(super) type Responses = BTreeMap<String, Vec<String>>;

pub(super) struct Story {
    /// By time.
    pub(super) acts: Vec<(u64, Action)>,
    pub(super) responses: Responses,
}

impl Story {
    /// Whether a server was not killed, or has been started again since.
    pub(super) fn runs(&self, id: ServerId, at_ns: u64) -> bool {
        let before = self.acts.iter().take_while(|(act_ns, _)| *act_ns <= at_ns);
        let own = before
            .filter(|(_, act)| matches!(act, Action::Start(of) | Action::Kill(of) if *of == id));
        !matches!(own.last(), Some((_, Action::Kill(_))))
    }
}

struct Reader<'a> {
    wire: &'a [Sent],
    sessions: &'a mut Sessions,
    /// The name of each client's session.
    clients: BTreeMap<String, String>,
    story: Story,
}

pub(super) fn read(story: &str, wire: &[Sent], sessions: &mut Sessions) -> Story {
    let empty = Story { acts: Vec::new(), responses: Responses::new() };
    let mut reader = Reader { wire, sessions, clients: BTreeMap::new(), story: empty };
    for line in story.lines() {
        let (at_ns, rest) = timed(line);
        reader.line(at_ns, rest);
    }
    reader.story.acts.sort_by_key(|(at_ns, _)| *at_ns);
    reader.story
}

impl Reader<'_> {
    fn line(&mut self, at_ns: u64, line: &str) {
        let message: Vec<&str> = line.split_whitespace().collect();
        let number = |word: &str| word.trim_matches(['[', ']', ',']).parse::<ServerId>().unwrap();
        let act = match message[..] {
            ["==", "server", id, "is", "started"] => return self.starts(at_ns, number(id)),
            ["==", "server", id, "gets", "SIGKILL"] => Action::Kill(number(id)),
            ["==", "server", id, "gets", "SIGSTOP"] => Action::Pause(number(id)),
            ["==", "split:", ref sides @ ..] => Action::Split(
                sides.iter().take_while(|it| **it != "|").map(|it| number(it)).collect(),
            ),
            ["==", "the", "split", "ends"] => Action::Split(Vec::new()),
            [client, "drops", .., id] => {
                Action::Client(client.to_owned(), number(id), ClientAction::Drop)
            }
            [client, "->", id, ref message @ ..] => {
                return self.says(at_ns, client, number(id), message);
            }
            [client, "<-", _, ref responses @ ..] => return self.receives(client, responses),
            ["==" | "--", ..] | [_, _, "not", "sent:", ..] => return,
            _ => panic!("unknown: {line}"),
        };
        self.story.acts.push((at_ns, act));
    }

    /// A server must not start before its leader, or the others would elect a different leader sooner than the real
    /// servers did.
    fn starts(&mut self, at_ns: u64, id: ServerId) {
        let later = &self.wire[self.wire.partition_point(|sent| sent.at_ns <= at_ns)..];
        let leader = next_leader(later, id).unwrap();
        let first_ns = |id| later.iter().find(|sent| sent.from == id).unwrap().at_ns;
        self.story.acts.push((first_ns(id).max(first_ns(leader)), Action::Start(id)));
    }

    fn says(&mut self, at_ns: u64, client: &str, server: ServerId, message: &[&str]) {
        let does = match message {
            ["connect:", "gave", "up", ..] => return,
            ["connect", .., timeout] => ClientAction::Connect {
                timeout_ms: field(timeout, "timeout").unwrap().parse().unwrap(),
            },
            [xid, asked @ ..] => {
                ClientAction::Ask { xid: xid[1..].parse().unwrap(), request: request(asked) }
            }
            [] => panic!("{client} says nothing"),
        };
        let proposed_ns = match &does {
            ClientAction::Ask { xid, .. } => self.proposed_ns(client, *xid),
            ClientAction::Connect { .. } | ClientAction::Drop => None,
        };
        let act = Action::Client(client.to_owned(), server, does);
        self.story.acts.push((proposed_ns.unwrap_or(at_ns), act));
    }

    fn receives(&mut self, client: &str, responses: &[&str]) {
        let text = match responses {
            ["connected", session, timeout, ..] => {
                self.connected(client, field(session, "session").unwrap());
                format!("connected {timeout}")
            }
            ["connection", "closed", ..] | [_, "NO", "ANSWER", ..] => return,
            [first, second, third, ..] => format!("{first} {second} {third}"),
            _ => panic!("unknown: {responses:?}"),
        };
        self.story.responses.entry(client.to_owned()).or_default().push(text);
    }

    /// The story has a request for a new session at the time of its answer, right before it.
    fn connected(&mut self, client: &str, session: &str) {
        if !self.clients.contains_key(client) {
            self.clients.insert(client.to_owned(), self.sessions.name(session));
            let proposed_ns = self.proposed_ns(client, 0).unwrap();
            self.story.acts.last_mut().unwrap().0 = proposed_ns;
        }
    }

    fn proposed_ns(&self, client: &str, xid: i32) -> Option<u64> {
        let request = format!(" session={} cxid={xid} ", self.clients[client]);
        let is_it = |sent: &Sent| sent.text.starts_with("PROPOSAL") && sent.text.contains(&request);
        let from_it_on = &self.wire[self.wire.iter().position(is_it)?..];
        // A leader without followers logs a write that is on the wire only in a later DIFF.
        let is_of_diff = rest_of_connection(from_it_on).any(|sent| sent.name() == "NEWLEADER");
        (!is_of_diff).then_some(from_it_on[0].at_ns)
    }
}

fn request(message: &[&str]) -> Request {
    let line = message.join(" ");
    let (path, watch) = (message[1].to_owned(), message.contains(&"watch"));
    let data = Some("x".into());
    let number = |key| field(&line, key).map_or(-1, |number| number.parse::<i32>().unwrap());
    let list = |key| field(&line, key).filter(|list| *list != "None").map(str::to_owned);
    match message[0] {
        "create" => {
            let is_ephemeral = message.contains(&"ephemeral");
            let mode = if is_ephemeral { CreateMode::Ephemeral } else { CreateMode::Persistent };
            let node = CreateNode { path, data, acl: vec![Acl::world(Acl::ALL)], mode };
            Request::Write(Write::Create { node, with_stat: false })
        }
        "set" => Request::Write(Write::SetData { path, data, version: number("version") }),
        "get" => Request::Read(Read::GetData { path, watch }),
        "exists" => Request::Read(Read::Exists { path, watch }),
        "ls" => Request::Read(Read::GetChildren { path, watch, with_stat: false }),
        "sync" => Request::Read(Read::Sync { path }),
        "close" => Request::CloseSession,
        "reconfig" => Request::Reconfig(Box::new(Reconfig {
            joining: list("joining"),
            leaving: list("leaving"),
            members: list("members"),
            from_version: number("fromConfig").into(),
        })),
        _ => panic!("unknown: {line}"),
    }
}
