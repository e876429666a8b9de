//! Words of a walk along the way of a request.

use crate::page::model::trail::{Passed, Stage};

use super::{EngineText, stage_fact};

pub(crate) const WALK: &str = "Walk";
pub(crate) const WALK_TITLE: &str = "Go through all stages, slowly";

/// Says what happens at a stage, and where.
pub(crate) fn stage_text(engine: &EngineText, passed: &Passed) -> String {
    let server = passed.node.map_or_else(|| "a server".to_owned(), |node| node.to_string());
    match (engine.stage_text(passed.stage, &server), passed.stage, passed.forwarded_to) {
        (Some(text), ..) => text,
        (_, Stage::Request, Some(leader)) => {
            format!("The client asks {server}, which passes the request on to the leader {leader}.")
        }
        (_, Stage::Request, None) => format!("The client asks {server}."),
        _ => format!("The client waits no longer: {}.", stage_fact(engine, passed)),
    }
}

/// Says how much of a record a stage has made.
pub(crate) fn wrapped(bytes: u64, record: u64) -> String {
    if bytes < record {
        format!("{bytes} of the {record} bytes of its record")
    } else {
        format!("its record, {record} bytes")
    }
}
