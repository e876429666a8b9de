//! The JSON output of `quorarium run --json`. The field names are a stable interface, documented in
//! `docs/reference/cli.md`.

use std::collections::BTreeMap;

use serde::Serialize;
use sim::check::State;
use sim::client::Ended;
use sim::judge::Judgement;
use sim::scenario::{Question, Remark, Scenario};
use sim::{World, console};
use sim_tools::transcript::{Entry, EntryKind, Purge, Transcript, remarks};

use crate::link::Consent;
use crate::run::{FinalSizes, Incident, Summary, Verdict};
use crate::{violation, watches};

/// The result of a run.
#[derive(Debug, Serialize)]
pub(crate) struct Report {
    fingerprint: String,
    events: u64,
    virtual_ns: u64,
    answers: Vec<Answer>,
    watches: Vec<watches::Row>,
    /// Replaces the responses to external clients in `answers` and `watches`.
    #[serde(skip_serializing_if = "Option::is_none")]
    summary: Option<Summary>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) incidents: Vec<Incident>,
    #[serde(skip_serializing_if = "is_default")]
    pub(crate) more_incidents: u64,
    exits: Vec<Exit>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    purges: Vec<PurgeRow>,
    #[serde(skip_serializing_if = "is_default")]
    more_purges: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<FirstWarning>,
    #[serde(skip_serializing_if = "String::is_empty")]
    title: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<RemarkRow>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) unreached: Option<sim::world::Unreached>,
    expects: Vec<Expect>,
    violations: Vec<violation::Row>,
    #[serde(skip)]
    unannounced: bool,
    ops: Ops,
    unknown_checks: Vec<String>,
    /// For each inconclusive invariant, the reason.
    unknown_reasons: BTreeMap<&'static str, String>,
    lost_writes: Vec<violation::LossRow>,
    faults: Faults,
    pub(crate) sizes: FinalSizes,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) challenge: Option<Verdict>,
}

/// The response to a client command in the scenario.
#[derive(Debug, Serialize)]
struct Answer {
    at_ns: u64,
    /// The external client's number, in a recorded run.
    #[serde(skip_serializing_if = "Option::is_none")]
    client: Option<u32>,
    command: String,
    /// An external client's request in words.
    #[serde(skip_serializing_if = "Option::is_none")]
    request: Option<String>,
    ok: bool,
    /// Whether the external client did not get the response.
    #[serde(skip_serializing_if = "is_default")]
    response_lost: bool,
    /// The result or error, as etcdctl prints it.
    output: String,
}

/// A server that exited.
#[derive(Debug, Serialize)]
struct Exit {
    at_ns: u64,
    node: String,
    reason: String,
}

/// Old files that a server has deleted.
#[derive(Debug, Serialize)]
struct PurgeRow {
    at_ns: u64,
    node: String,
    files: Vec<String>,
}

impl PurgeRow {
    fn of(Purge { at_ns, node, files }: &Purge) -> PurgeRow {
        PurgeRow { at_ns: *at_ns, node: node.to_string(), files: files.clone() }
    }
}

/// The first warning of one kind in a server's log, and the number of occurrences.
#[derive(Debug, Serialize)]
struct FirstWarning {
    at_ns: u64,
    node: String,
    message: String,
    times: u64,
}

/// A note or a question of the scenario.
#[derive(Debug, Serialize)]
struct RemarkRow {
    at_ns: u64,
    text: String,
    /// A question's possible answers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    answers: Vec<String>,
    /// The correct answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    answer: Option<String>,
}

#[derive(Debug, Serialize)]
struct Expect {
    line: u32,
    text: String,
    ok: bool,
    detail: String,
}

#[derive(Debug, Serialize)]
struct Ops {
    acknowledged: u64,
    failed: u64,
    unknown: u64,
}

/// The faults that were scheduled (`drawn`), and those that had an effect (`fired`).
#[derive(Debug, Serialize)]
struct Faults {
    drawn: Vec<&'static str>,
    fired: Vec<&'static str>,
}

impl Report {
    pub(crate) fn of(
        world: &World,
        scenario: &Scenario,
        transcript: &Transcript,
        summary: Option<Summary>,
        until_ns: u64,
        consent: Consent,
    ) -> Report {
        let operations = world.operations_at_end();
        let found = world.checks().results().violations();
        let whole = world.remembers_all().then_some(scenario);
        let entries = || transcript.entries().iter();
        Report {
            fingerprint: format!("{:016x}", world.fingerprint()),
            events: world.event(),
            virtual_ns: world.now_ns(),
            answers: entries().filter_map(Answer::of).collect(),
            watches: entries().filter_map(response).collect(),
            summary,
            incidents: Vec::new(),
            more_incidents: 0,
            exits: entries().filter_map(Exit::of).collect(),
            purges: transcript.purges().listed.iter().map(PurgeRow::of).collect(),
            more_purges: transcript.purges().more,
            warnings: entries().filter_map(FirstWarning::of).collect(),
            title: scenario.title().unwrap_or_default().to_owned(),
            remarks: remarks(scenario, world, until_ns).filter_map(RemarkRow::of).collect(),
            unreached: None,
            expects: world.judgements().iter().map(Expect::of).collect(),
            violations: found.iter().map(|one| violation::Row::of(one, whole, consent)).collect(),
            challenge: None,
            unannounced: found.iter().any(|one| !world.announces(one.invariant)),
            ops: Ops {
                acknowledged: operations.acknowledged,
                failed: operations.failed,
                unknown: operations.unknown,
            },
            unknown_checks: unknown_checks(world).map(|(id, _)| id.to_owned()).collect(),
            unknown_reasons: unknown_checks(world).collect(),
            lost_writes: world
                .checks()
                .results()
                .losses()
                .iter()
                .map(violation::LossRow::of)
                .collect(),
            faults: Faults {
                drawn: world.faults_drawn().iter().collect(),
                fired: world.faults_fired().iter().collect(),
            },
            sizes: FinalSizes::of(world),
        }
    }

    pub(crate) fn violations(&self) -> &[violation::Row] {
        &self.violations
    }

    /// Whether all expectations were met and there was no unexpected violation.
    pub(crate) fn is_well(&self) -> bool {
        let is_as_expected = !self.unannounced
            && self.unreached.is_none()
            && self.expects.iter().all(|expect| expect.ok);
        self.challenge.as_ref().map_or(is_as_expected, |verdict| verdict.solved)
    }
}

impl Answer {
    fn of(entry: &Entry) -> Option<Answer> {
        let EntryKind::Answered(ended) = &entry.what else { return None };
        let Ended { operation, at_ns, .. } = &**ended;
        let console::Answer { ok, output, error, .. } = console::answer_of(ended);
        let client = operation.client.external();
        let command = operation.command.without_bytes();
        Some(Answer {
            at_ns: *at_ns,
            client,
            command,
            request: client.map(|_| operation.command.in_words()),
            ok,
            response_lost: entry.is_lost,
            output: error.unwrap_or(output).into_english(),
        })
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn response(entry: &Entry) -> Option<watches::Row> {
    let EntryKind::Received { command, answer } = &entry.what else { return None };
    Some(watches::Row::of(entry.at_ns, command, answer))
}

impl Exit {
    fn of(entry: &Entry) -> Option<Exit> {
        let EntryKind::Exited(node, reason) = &entry.what else { return None };
        Some(Exit { at_ns: entry.at_ns, node: node.to_string(), reason: reason.clone() })
    }
}

impl FirstWarning {
    fn of(entry: &Entry) -> Option<FirstWarning> {
        let EntryKind::Warned(node, warning) = &entry.what else { return None };
        let (node, message) = (node.to_string(), warning.text.clone());
        Some(FirstWarning { at_ns: entry.at_ns, node, message, times: entry.times })
    }
}

impl RemarkRow {
    fn of((at_ns, remark): (u64, &Remark)) -> Option<RemarkRow> {
        match remark {
            Remark::Note(text) => {
                Some(RemarkRow { at_ns, text: text.clone(), answers: Vec::new(), answer: None })
            }
            Remark::Ask(Question { text, answers, right }) => Some(RemarkRow {
                at_ns,
                text: text.clone(),
                answer: right.map(|place| answers[place].clone()),
                answers: answers.clone(),
            }),
            Remark::Meanwhile(_) | Remark::Reason(..) | Remark::Try(_) | Remark::Stage(_) => None,
        }
    }
}

impl Expect {
    fn of(judgement: &Judgement) -> Expect {
        Expect {
            line: judgement.line,
            text: judgement.expectation.to_string(),
            ok: judgement.ok == Some(true),
            detail: judgement.detail.to_string(),
        }
    }
}

/// The invariants that the run leaves inconclusive, each with the reason.
fn unknown_checks(world: &World) -> impl Iterator<Item = (&'static str, String)> {
    world.checks().invariants().into_iter().filter_map(|promise| {
        let State::Unknown { why } = world.checks().results().state(promise) else { return None };
        Some((promise.id(), why.to_string()))
    })
}
