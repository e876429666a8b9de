//! The stage of an `expect` line: its verdict.

use phrase::say;
use sim::scenario::Expected;
use sim::view::{Label, StageName, StageView};
use sim::world::World;

use super::request::quoted;
use super::shortened;

/// Describes the expectation at this position, once it has a verdict.
pub(super) fn verdict(world: &World, at: usize) -> Option<StageView> {
    let judgement = world.judgements().get(at)?;
    let what = &judgement.expectation.what;
    if !judgement.ok? {
        let sentence = say!("The check fails: {}", quoted(&judgement.detail));
        return Some(StageView::of_cluster(None, StageName::CheckFailed, sentence));
    }
    let (node, sentence) = if let Expected::Holds { node, key, value } = what {
        let label = Label::put(key.as_bytes(), value.as_bytes());
        (Some(*node), say!("The check finds {label} on {node}."))
    } else if let Expected::Data { node, .. } = what {
        (Some(*node), say!("The check finds the expected keys and values on {node}."))
    } else {
        (None, say!("The check passes: {}", shortened(what)))
    };
    Some(StageView::of_cluster(node, StageName::CheckPassed, sentence))
}
