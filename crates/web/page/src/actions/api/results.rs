//! The objects that `window.quorarium` returns. Users' scripts depend on their field names and integer widths.

use phrase::Phrase;
use serde::Serialize;
use serde_wasm_bindgen::Serializer;
use sim_view::timeline::Mark;
use sim_view::{Ending, RunRow, Trail, TrailStep};
use wasm_bindgen::JsValue;

use crate::model::scenarios::Scenario;
use web_protocol::ConsoleAnswer;

/// Converts a result, with 64-bit integers as `BigInt` and `None` as `null`.
pub(super) fn to_js(result: &impl Serialize) -> Result<JsValue, JsValue> {
    let serializer = Serializer::new()
        .serialize_large_number_types_as_bigints(true)
        .serialize_missing_as_null(true);
    Ok(result.serialize(&serializer)?)
}

#[derive(Serialize)]
pub(super) struct CommandResult<'a> {
    ok: bool,
    output: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a str>,
}

impl<'a> CommandResult<'a> {
    pub(super) fn of(answer: &'a ConsoleAnswer) -> Self {
        let error = answer.error.as_ref().map(Phrase::english);
        Self { ok: answer.ok, output: answer.output.english(), error }
    }
}

#[derive(Serialize)]
pub(super) struct Marker {
    event: u64,
    virtual_ns: u64,
    kind: &'static str,
    text: String,
}

impl Marker {
    pub(super) fn of(mark: &Mark) -> Self {
        let node = mark.node.map_or_else(String::new, |node| format!("{node} "));
        let text = format!("{node}{}", mark.text.english());
        Self { event: mark.event, virtual_ns: mark.at_ns, kind: mark.kind.name(), text }
    }
}

#[derive(Serialize)]
pub(super) struct StepRow<'a> {
    text: &'a str,
    outcome: Option<&'a str>,
    event: Option<u64>,
}

impl<'a> StepRow<'a> {
    pub(super) fn of(row: &'a RunRow) -> Self {
        let outcome = row.outcome.as_ref().map(Phrase::english);
        Self { text: row.text.english(), outcome, event: row.event }
    }
}

#[derive(Serialize)]
pub(super) struct ScenarioSummary<'a> {
    name: &'a str,
    title: &'a str,
    says: &'a str,
    minutes: u32,
}

impl<'a> ScenarioSummary<'a> {
    pub(super) fn of(Scenario { name, title, says, minutes, .. }: &'a Scenario) -> Self {
        Self { name, title, says, minutes: *minutes }
    }
}

#[derive(Serialize)]
pub(super) struct RequestTrace<'a> {
    line: &'a str,
    request: u64,
    outcome: Option<&'static str>,
    stages: Vec<TraceStage>,
}

impl<'a> RequestTrace<'a> {
    pub(super) fn of(trail: &'a Trail) -> Self {
        Self {
            line: &trail.command,
            request: trail.request,
            outcome: trail.ending().map(Ending::name),
            stages: trail.stages().into_iter().map(|stage| TraceStage::of(trail, stage)).collect(),
        }
    }
}

#[derive(Serialize)]
struct TraceStage {
    stage: &'static str,
    passed: bool,
    event: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    index: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    term: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<i64>,
}

impl TraceStage {
    fn of(trail: &Trail, (stage, step): (&'static str, Option<&TrailStep>)) -> Self {
        let passed = step.filter(|step| trail.has_passed(step));
        Self {
            stage,
            passed: passed.is_some(),
            event: step.map(|step| step.event),
            node: passed.and_then(|step| trail.server_of(step)).map(|node| node.to_string()),
            index: passed.and(trail.index),
            term: passed.and(trail.term),
            revision: passed.and(trail.revision),
        }
    }
}
