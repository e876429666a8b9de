//! etcd's client library: it waits until an endpoint accepts connections, sends the request, and gives up at its timeout.

use std::sync::Arc;

use etcd::membership::Member;
use etcd::mvcc::{KeyRange, RangeOptions};
use etcd::proto::mvccpb::KeyValue;
use etcd::release::Rule;
use etcd::request::{Call, Code, Reply, RequestError, StatusReply};
use etcd::server::{Phase, View};
use etcd_output::json;
use etcd_output::log::{Level, log_line};
use sim::engine::etcd::{Command, Get, Keys, MemberCommand, node_of_address};
use sim::engine::{AnswerBody, ClientError, Ended, PATIENCE_NS};
use sim::scenario::{ClientAction, ClientCall, ExternalAction, Target};
use sim::{Action, CommandState, Node, Performed, World};

use crate::host::Host;

/// The client number of requests with their own timeout.
pub(crate) const TIMED_CLIENT: u32 = 1;

/// An address that a user gave.
#[derive(Clone, Debug)]
pub(crate) struct Endpoint {
    pub(crate) text: String,
    node: Option<Node>,
    has_client_port: bool,
}

/// What happens to a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    Serving(Node),
    /// The process runs, but does not serve yet.
    Silent,
    Refused,
    /// There is no such host.
    Unknown,
}

impl Endpoint {
    pub(crate) fn of(world: &World, text: &str) -> Endpoint {
        let address = text.split_once("://").map_or(text, |(_, rest)| rest).trim_end_matches('/');
        let (name, port) = address.rsplit_once(':').unwrap_or((address, ""));
        let node = node_of_address(name).filter(|node| (1..=world.spec().nodes).contains(&node.0));
        Endpoint { text: text.to_owned(), node, has_client_port: port == "2379" }
    }

    pub(crate) fn reach(&self, world: &World) -> Reach {
        let Some(node) = self.node else { return Reach::Unknown };
        match view_of(world, node).filter(|view| self.has_client_port && !view.is_stopping()) {
            Some(view) if view.phase() == Phase::Serving && world.is_running(node) => {
                Reach::Serving(node)
            }
            Some(_) => Reach::Silent,
            None => Reach::Refused,
        }
    }
}

/// Returns the first of these endpoints that serves clients, preferring a voter.
pub(super) fn serving(world: &World, endpoints: &[Endpoint]) -> Option<(usize, Node)> {
    let serves = |(place, endpoint): (usize, &Endpoint)| {
        if let Reach::Serving(node) = endpoint.reach(world) { Some((place, node)) } else { None }
    };
    let is_learner =
        |(_, node): &(usize, Node)| world.status(*node).is_some_and(|status| status.is_learner);
    endpoints.iter().enumerate().filter_map(serves).min_by_key(is_learner)
}

/// Returns a server's keys in a range, without a request.
pub(crate) fn keys_of(world: &World, node: Node, range: &KeyRange) -> Option<Vec<KeyValue>> {
    let store = view_of(world, node).filter(|view| view.phase() == Phase::Serving)?.store()?;
    Some(store.range(range, RangeOptions::default()).ok()?.kvs.into_iter().collect())
}

pub(crate) fn view_of(world: &World, node: Node) -> Option<View<'_>> {
    world.machine(node).server().map(|server| server.etcd().server().view())
}

/// Returns a server's status as its own HTTP handlers see it.
pub(crate) fn status_of(world: &World, node: Node) -> StatusReply {
    view_of(world, node).and_then(View::status_reply).unwrap_or_default()
}

/// A response.
pub(crate) struct Answer {
    pub(crate) reply: Reply,
    pub(crate) ended: Arc<Ended>,
}

impl Answer {
    /// Returns the lines of `--write-out=simple`.
    pub(super) fn simple(&self) -> String {
        self.simple_for(&self.ended.operation.command)
    }

    /// Returns those lines with the options of another command.
    pub(super) fn simple_for(&self, command: &sim::engine::Command) -> String {
        let printed = self.ended.answer.body.print(command, self.ended.operation.node);
        let text = printed.map_or_else(|error| error, phrase::Phrase::into_english);
        if text.is_empty() { text } else { text + "\n" }
    }
}

/// A failed request.
pub(crate) struct Error {
    /// What the program prints.
    pub(crate) message: String,
    /// The gRPC status, and what it says beyond the message.
    status: (Code, String),
    endpoint: Endpoint,
    was_connected: bool,
    at_ns: u64,
    /// The number of earlier attempts.
    attempt: u32,
}

/// Returns the gRPC status of a failed request.
pub(super) fn code_of(error: &ClientError) -> Code {
    if let ClientError::Etcd(error) = error { error.code() } else { Code::Unavailable }
}

impl Error {
    /// Creates the error of a request that was sent.
    pub(super) fn of_attempt(
        attempt: u32,
        cause: &ClientError,
        endpoint: Endpoint,
        at_ns: u64,
    ) -> Error {
        let status = (code_of(cause), cause.to_string());
        Error { message: cause.to_string(), status, endpoint, was_connected: true, at_ns, attempt }
    }

    pub(crate) fn is_timeout(&self) -> bool {
        self.status.0 == Code::DeadlineExceeded
    }

    /// Returns the error as a server without a gRPC code for it reports it.
    pub(super) fn without_code(self) -> Error {
        let message = format!("rpc error: code = Unknown desc = {}", self.message);
        Error { message, status: (Code::Unknown, self.status.1), ..self }
    }

    /// Makes the warning name another endpoint. A client is named after the first of all its endpoints.
    pub(super) fn with_target(self, target: &Endpoint) -> Error {
        Error { endpoint: Endpoint { text: target.text.clone(), ..self.endpoint }, ..self }
    }

    /// Returns the line that the library logs.
    pub(super) fn warning(&self, logger: &str) -> String {
        let peer = match self.endpoint.node.filter(|_| self.was_connected) {
            Some(node) => format!(
                "Addr: '127.46.0.{}:2379', LocalAddr: '127.0.0.1:49152', AuthInfo: 'insecure'",
                node.0
            ),
            None => "Addr: <nil>, LocalAddr: <nil>, AuthInfo: <nil>".to_owned(),
        };
        let target = json::string(&format!("etcd-endpoints://0xc000000000/{}", self.endpoint.text));
        let error = json::string(&format!(
            "rpc error: code = {:?} desc = {}",
            self.status.0, self.status.1
        ));
        let fields = format!(
            r#""target":{target},"peer":"Peer{{{peer}}}","attempt":{},"error":{error}"#,
            self.attempt
        );
        log_line(
            Level::Warn,
            self.at_ns,
            &format!("{logger} v3/retry_interceptor.go:66"),
            "retrying of unary invoker failed",
            &fields,
        )
    }
}

/// Creates a request that no readable command can express.
pub(super) fn call(method: &str, message: &impl prost::Message, requires_leader: bool) -> Command {
    Command::Call(
        Call::new(method, message.encode_to_vec().into(), requires_leader)
            .expect("the message is valid"),
    )
}

/// The progress of one request.
enum Progress {
    Connecting,
    Sent(usize, Performed),
    Done(Result<Answer, Error>),
}

/// A client for some endpoints.
pub(crate) struct Client<'a, 'h> {
    host: &'a mut Host<'h>,
    endpoints: Vec<Endpoint>,
    timeout_ns: u64,
}

impl<'a, 'h> Client<'a, 'h> {
    pub(super) fn new(
        host: &'a mut Host<'h>,
        mut endpoints: Vec<Endpoint>,
        timeout_ns: u64,
    ) -> Self {
        if endpoints.is_empty() {
            endpoints.push(Endpoint { text: String::new(), node: None, has_client_port: false });
        }
        Client { host, endpoints, timeout_ns: timeout_ns.clamp(1, sim::scenario::TIME_MAX_NS) }
    }

    pub(crate) fn of_node(host: &'a mut Host<'h>, node: Node, timeout_ns: u64) -> Self {
        Client::new(
            host,
            vec![Endpoint {
                text: format!("{node}:2379"),
                node: Some(node),
                has_client_port: true,
            }],
            timeout_ns,
        )
    }

    /// Sends a request to any endpoint.
    pub(super) fn ask(&mut self, command: Command) -> Result<Answer, Error> {
        let groups = [self.endpoints.clone()];
        self.ask_groups(&groups, &command.into()).remove(0)
    }

    /// Sends a request to every endpoint at once.
    pub(super) fn ask_each(&mut self, command: Command) -> Vec<Result<Answer, Error>> {
        let groups: Vec<Vec<Endpoint>> =
            self.endpoints.iter().map(|endpoint| vec![endpoint.clone()]).collect();
        self.ask_groups(&groups, &command.into())
    }

    pub(crate) fn read_health(&mut self, serializable: bool) -> Result<(), Error> {
        let keys = Keys { key: "health".to_owned(), ..Keys::default() };
        self.ask(Command::Get(Get { keys, serializable, ..Get::default() })).map(drop)
    }

    /// Lists the members. Since 3.5 that is a linearizable read, which the simulated servers leave to their client.
    pub(super) fn members(&mut self) -> Result<(Answer, Vec<Member>), Error> {
        if crate::server::version(self.host.world()).has(Rule::LINEARIZABLE_MEMBER_LIST) {
            self.read_health(false)?;
        }
        let answer = self.ask(Command::Member(MemberCommand::List))?;
        let members = if let Reply::MemberList(list) = &answer.reply {
            list.members.clone()
        } else {
            Vec::new()
        };
        Ok((answer, members))
    }

    fn ask_groups(
        &mut self,
        groups: &[Vec<Endpoint>],
        command: &sim::engine::Command,
    ) -> Vec<Result<Answer, Error>> {
        let deadline_ns = self.host.now_ns() + self.timeout_ns;
        let mut all: Vec<Progress> = groups.iter().map(|_| Progress::Connecting).collect();
        loop {
            for (progress, group) in all.iter_mut().zip(groups) {
                self.advance(progress, group, command, deadline_ns);
            }
            if all.iter().all(|progress| matches!(progress, Progress::Done(_))) {
                break;
            }
            let has_ended = |host: &Host<'_>| {
                all.iter().any(
                    |one| matches!(one, Progress::Sent(_, sent) if ended(host, *sent).is_some()),
                )
            };
            self.host.pass_until(50_000_000, &has_ended);
        }
        self.host.answers.clear();
        all.into_iter()
            .filter_map(
                |progress| if let Progress::Done(result) = progress { Some(result) } else { None },
            )
            .collect()
    }

    fn advance(
        &mut self,
        progress: &mut Progress,
        group: &[Endpoint],
        command: &sim::engine::Command,
        deadline_ns: u64,
    ) {
        let (now_ns, is_stopped) = (self.host.now_ns(), self.host.is_out_of_time());
        let failed = |place: usize, was_connected, message: String, status| {
            Progress::Done(Err(Error {
                message,
                status,
                endpoint: group[place].clone(),
                was_connected,
                at_ns: now_ns,
                attempt: 0,
            }))
        };
        let place_of = |node: Node| group.iter().position(|endpoint| endpoint.node == Some(node));
        if let Some((node, sent)) = self.host.session.sent
            && let Some(place) = place_of(node)
        {
            (*progress, self.host.session.sent) = (Progress::Sent(place, sent), None);
        }
        let late = RequestError::DeadlineExceeded.to_string();
        match *progress {
            Progress::Done(_) => {}
            Progress::Sent(place, sent) => match ended(self.host, sent)
                .map(|ended| (ended.answer.body.clone(), ended))
            {
                Some((AnswerBody::Etcd(reply), ended)) => {
                    *progress = Progress::Done(Ok(Answer { reply, ended }));
                }
                Some((
                    AnswerBody::Unavailable(ClientError::Etcd(RequestError::ConnectionRefused)),
                    _,
                )) => *progress = Progress::Connecting,
                Some((AnswerBody::Error(error) | AnswerBody::Unavailable(error), _)) => {
                    let error = Error::of_attempt(0, &error, group[place].clone(), now_ns);
                    *progress = Progress::Done(Err(error));
                }
                _ if is_stopped => {
                    *progress = failed(place, true, late.clone(), (Code::DeadlineExceeded, late));
                }
                _ => {}
            },
            Progress::Connecting if now_ns >= deadline_ns || is_stopped => {
                let why = unreachable(&group[0], self.host.world());
                *progress = failed(0, false, late, (Code::DeadlineExceeded, why));
            }
            Progress::Connecting => {
                let Some((place, node)) = serving(self.host.world(), group) else { return };
                *progress = match self.host.perform(self.request(
                    node,
                    command.clone(),
                    deadline_ns - now_ns,
                )) {
                    Ok(sent) => Progress::Sent(place, sent),
                    Err(why) => failed(place, false, why.clone(), (Code::InvalidArgument, why)),
                };
            }
        }
    }

    /// With the usual timeout, the request is one of the console, which the pictures follow.
    fn request(&self, on: Node, command: sim::engine::Command, left_ns: u64) -> Action {
        if self.timeout_ns == PATIENCE_NS {
            return Action::Client(ClientAction { on: Some(Target::Node(on)), command });
        }
        let does = ClientCall::Ask { on, timeout_ns: Some(left_ns), held_ns: 0, command };
        Action::External(ExternalAction::simulated(TIMED_CLIENT, does))
    }
}

fn ended(host: &Host<'_>, sent: Performed) -> Option<Arc<Ended>> {
    let own = host.answers.iter().find(|ended| ended.operation.action == sent.action).cloned();
    own.or_else(|| {
        if let CommandState::Ended(ended) = host.world().command_state(sent) {
            Some(ended)
        } else {
            None
        }
    })
}

/// Says why there was no connection, in the words of gRPC.
fn unreachable(endpoint: &Endpoint, world: &World) -> String {
    let port = endpoint.text.rsplit(':').next().unwrap_or_default();
    let why = match (endpoint.reach(world), endpoint.node) {
        (Reach::Refused, Some(node)) => {
            format!("127.46.0.{}:{port}: connect: connection refused", node.0)
        }
        (Reach::Unknown, _) => format!("{}: no such host", endpoint.text),
        _ => {
            return "context deadline exceeded while waiting for connections to become ready"
                .to_owned();
        }
    };
    format!(
        "latest balancer error: connection error: desc = \"transport: Error while dialing: dial tcp {why}\""
    )
}
