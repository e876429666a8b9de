//! Replays the calls that were recorded from real etcd 3.6.14 and 3.7.1, and compares each response.
//!
//! The README in `corpus/current` of the reference data describes the files.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::{Buf as _, Bytes};
use prost::encoding::{WireType, decode_key, decode_varint, encode_key, encode_varint};
use serde::Deserialize;

use crate::client::{Client, Status};
use crate::gateway::{get, post};
use crate::{server, start};

const RELEASES: [&str; 2] = ["3.6.14", "3.7.1"];

/// The recordings assume that no lease expires, so time must not run faster.
const SPEED: f64 = 1.0;

/// A call with the response of the real server.
#[derive(Deserialize, Default)]
#[serde(default, deny_unknown_fields)]
struct Call {
    /// The name of a new sequence. Such a line has only `flags` besides.
    sequence: Option<String>,
    flags: Vec<String>,
    method: String,
    request: String,
    response: Option<String>,
    responses: Vec<String>,
    code: u16,
    message: String,
    ignore: Vec<String>,
    unordered: Vec<String>,
    user: Option<String>,
    token: Option<String>,
    bearer: bool,
    added_member: bool,
}

/// A message's fields in order: each number with a varint's value or the bytes of a length-delimited field.
type Fields = Vec<(u32, Result<u64, Bytes>)>;

fn fields(mut message: Bytes) -> Fields {
    let mut fields = Vec::new();
    while message.has_remaining() {
        let (number, kind) = decode_key(&mut message).unwrap();
        let value = decode_varint(&mut message).unwrap();
        let length = || usize::try_from(value).unwrap();
        let is_varint = kind == WireType::Varint;
        fields.push((number, if is_varint { Ok(value) } else { Err(message.split_to(length())) }));
    }
    fields
}

fn encode(fields: Fields) -> Bytes {
    let mut message = Vec::new();
    for (number, value) in fields {
        let kind = if value.is_ok() { WireType::Varint } else { WireType::LengthDelimited };
        encode_key(number, kind, &mut message);
        encode_varint(value.clone().unwrap_or_else(|bytes| bytes.len() as u64), &mut message);
        message.extend(value.err().unwrap_or_default());
    }
    message.into()
}

/// The first field with a number.
fn field(message: &Bytes, number: u32) -> Result<u64, Bytes> {
    fields(message.clone()).into_iter().find(|field| field.0 == number).unwrap().1
}

/// Removes the field at a path such as `2.1`.
fn without(message: Bytes, path: &str) -> Bytes {
    let (first, rest) = path.split_once('.').map_or((path, None), |(one, rest)| (one, Some(rest)));
    let kept = fields(message).into_iter().filter_map(|(number, value)| {
        if number.to_string() != first {
            return Some((number, value));
        }
        rest.map(|rest| (number, Err(without(value.unwrap_err(), rest))))
    });
    encode(kept.collect())
}

fn decoded(text: &str) -> Bytes {
    STANDARD.decode(text).unwrap().into()
}

impl Call {
    fn path(&self) -> String {
        let package = match self.method.split_once('/').unwrap().0 {
            "Lock" => "v3lockpb",
            "Election" => "v3electionpb",
            _ => "etcdserverpb",
        };
        format!("{package}.{}", self.method)
    }

    fn expected(&self) -> Vec<Bytes> {
        self.response.iter().chain(&self.responses).map(|text| decoded(text)).collect()
    }

    /// A response without what varies between runs of a real server.
    fn comparable(&self, response: Bytes) -> Fields {
        // A member list has the client URL at which this test reaches the server.
        let urls = ["2.4", "3.4"].into_iter().filter(|_| self.method.starts_with("Cluster/"));
        let mut fields =
            fields(self.ignore.iter().map(String::as_str).chain(urls).fold(response, without));
        let is_unordered = |number: u32| self.unordered.contains(&number.to_string());
        fields
            .sort_by_key(|(number, value)| (*number, is_unordered(*number).then(|| value.clone())));
        fields
    }
}

/// A client of one sequence's server.
struct Replay {
    client: Client,
    /// The latest token of each user.
    tokens: BTreeMap<Bytes, String>,
    added_member: u64,
}

impl Replay {
    fn send(&mut self, call: &Call) -> (Vec<Bytes>, Status) {
        let mut request = decoded(&call.request);
        if call.added_member {
            let others = fields(without(request, "1"));
            request = encode([vec![(1, Ok(self.added_member))], others].concat());
        }
        let of_user = call.user.as_ref().map(|user| &self.tokens[user.as_bytes()]);
        let metadata = of_user.or(call.token.as_ref()).map(|token| {
            if call.bearer {
                ("authorization", format!("Bearer {token}"))
            } else {
                ("token", token.clone())
            }
        });
        let metadata: Vec<_> =
            metadata.iter().map(|(name, value)| (*name, value.as_str())).collect();
        if call.method != "Watch/Watch" {
            return self.client.call_with(&call.path(), &request, &metadata).unwrap();
        }
        let mut stream = self.client.open_with(&call.path(), Some(&request), &metadata);
        let responses = std::iter::from_fn(|| self.client.next(&mut stream));
        let responses = responses.take(call.responses.len().max(1)).collect();
        (responses, stream.status().cloned().unwrap_or_default())
    }

    /// Describes how the response differs from the recorded one, if it does.
    fn difference(&mut self, call: &Call) -> Option<String> {
        let (responses, status) = self.send(call);
        match (call.method.as_str(), responses.first()) {
            ("Auth/Authenticate", Some(response)) => {
                let token = String::from_utf8(field(response, 2).unwrap_err().into()).unwrap();
                self.tokens.insert(field(&decoded(&call.request), 1).unwrap_err(), token);
            }
            ("Cluster/MemberAdd", Some(response)) => {
                self.added_member = field(&field(response, 2).unwrap_err(), 1).unwrap();
            }
            _ => {}
        }
        let comparable =
            |all: Vec<Bytes>| all.into_iter().map(|one| call.comparable(one)).collect::<Vec<_>>();
        let real = (comparable(call.expected()), (call.code, call.message.clone()));
        let ours = (comparable(responses), status);
        let short = |text: String| text.chars().take(600).collect::<String>();
        (ours != real).then(|| {
            let request = short(format!("{:?}", fields(decoded(&call.request))));
            let (real, ours) = (short(format!("{real:?}")), short(format!("{ours:?}")));
            format!("{} {request}\n  real {real}\n  ours {ours}", call.method)
        })
    }
}

fn cluster(version: &str, flags: &[String]) -> serve::Cluster {
    let quota =
        |flag: &String| format!(" quota={}B", flag.strip_prefix("--quota-backend-bytes=").unwrap());
    let quota: String = flags.iter().map(quota).collect();
    start(
        &format!("cluster etcd nodes=1 version={version} sync=1us..1us latency=1us..1us{quota}"),
        SPEED,
        &[],
    )
}

/// Replays a sequence on a new server, and describes the responses that differ.
fn differences(version: &str, sequence: &[Call]) -> Vec<String> {
    let cluster = cluster(version, &sequence[0].flags);
    let client = Client::new(server(&cluster, 1));
    let mut replay = Replay { client, tokens: BTreeMap::new(), added_member: 0 };
    let name = sequence[0].sequence.as_ref().unwrap();
    let differs = |(number, call): (usize, &Call)| {
        Some(format!("{version} {name}, call {number}: {}", replay.difference(call)?))
    };
    sequence.iter().enumerate().skip(1).filter_map(differs).collect()
}

fn calls(path: &Path) -> Vec<Call> {
    let mut text = String::new();
    flate2::read::GzDecoder::new(std::fs::File::open(path).unwrap())
        .read_to_string(&mut text)
        .unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Replays a file of both releases, several sequences at a time, because a sequence mostly waits for timers.
fn replay(file: &str, least_sequences: usize) {
    let Some(root) = reference::data("corpus/current") else { return };
    let mut found = Vec::new();
    for version in RELEASES {
        let calls = calls(&root.join(version).join(file));
        let sequences: Vec<&[Call]> = calls.chunk_by(|_, next| next.sequence.is_none()).collect();
        assert!(sequences.len() >= least_sequences, "{} sequences", sequences.len());
        for group in sequences.chunks(50) {
            std::thread::scope(|scope| {
                let threads: Vec<_> =
                    group.iter().map(|one| scope.spawn(|| differences(version, one))).collect();
                found.extend(threads.into_iter().flat_map(|thread| thread.join().unwrap()));
            });
        }
    }
    assert!(found.is_empty(), "{} responses differ:\n{}", found.len(), found.join("\n"));
}

#[reference::test]
fn recorded_directed_calls_get_the_real_responses() {
    replay("directed.jsonl.gz", 34);
}

#[test]
#[ignore = "long tier: slow"]
fn recorded_random_calls_get_the_real_responses() {
    replay("random.jsonl.gz", 150);
}

#[derive(Deserialize)]
struct Answers {
    http: Vec<Page>,
}

/// A page of a server that is healthy, or has the alarm that `state` names.
#[derive(Deserialize)]
struct Page {
    state: String,
    path: String,
    status: u16,
    body: String,
}

#[reference::test]
fn recorded_health_checks_get_the_real_responses() {
    let Some(root) = reference::data("corpus/current") else { return };
    // Real etcd runs its checks in any order.
    let lines =
        |body: &str| body.split('\n').map(str::to_owned).collect::<std::collections::BTreeSet<_>>();
    for version in RELEASES {
        let answers = std::fs::read(root.join(version).join("answers.json")).unwrap();
        let Answers { http } = serde_json::from_slice(&answers).unwrap();
        assert!(http.len() >= 20);
        for pages in http.chunk_by(|one, next| one.state == next.state) {
            let cluster = cluster(version, &[]);
            let (at, state) = (server(&cluster, 1), &pages[0].state);
            if state != "healthy" {
                let alarm = format!(r#"{{"action":"ACTIVATE","memberID":7,"alarm":"{state}"}}"#);
                assert_eq!(post(at, "maintenance/alarm", &alarm).0, "200");
            }
            for page in pages {
                let (status, body) = get(at, &page.path);
                assert_eq!(
                    (status, lines(&body)),
                    (page.status, lines(&page.body)),
                    "{version} {state} {}",
                    page.path
                );
            }
        }
    }
}
