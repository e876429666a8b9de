//! Explains the selected step of the write path, and shows the record bytes that exist at that step.

use files::report::Piece;
use sim_view::RequestKind;
use yew::prelude::*;

use crate::model::trail::{Passed, WriteStep};
use crate::model::walk::{Walk, Way};
use crate::panels::source::{DetailLevel, source};
use crate::panels::text::within;
use crate::words::{self, EngineText};

/// Maximum number of record bytes shown. The log panel shows them all.
const BYTES_MAX: usize = 112;

/// Draws the explanation if a step is selected.
pub(super) fn caption(
    engine: &EngineText,
    kind: RequestKind,
    way: &Way,
    walk: &Walk,
) -> Option<Html> {
    let passed = &way.stages[way.at.filter(|_| way.is_walked)?];
    Some(html! {
        <div class="walked">
            <p aria-live="polite">
                { within("b", "", engine.stage(passed.stage)) }{ words::COLON }{ words::stage_text(engine, passed) }{ " " }
                { source(key(kind, passed), DetailLevel::Line) }
            </p>
            { walk.record.as_ref().map(|record| bytes(engine, record, passed.stage)) }
        </div>
    })
}

fn key(kind: RequestKind, passed: &Passed) -> &'static str {
    match kind {
        RequestKind::Read | RequestKind::Act => "",
        RequestKind::Write => passed.source(),
    }
}

/// Draws the record, and marks the part that exists at a stage: the request, then the entry around it, then all.
fn bytes(engine: &EngineText, record: &Piece, stage: WriteStep) -> Html {
    let field = |name| record.fields.iter().find(|field| field.name == name);
    // A request that is forwarded is still the request.
    let layer = (stage as usize).saturating_sub(1);
    let (start, end) = match engine.facts.wrapped.get(layer) {
        Some((first, last)) => field(*first).map_or((record.offset, record.offset), |first| {
            (first.start, field(*last).unwrap_or(first).end)
        }),
        None => (record.offset, record.offset + record.length),
    };
    let mut parts = [const { String::new() }; 3];
    for (at, byte) in (record.offset..).zip(record.bytes.iter().take(BYTES_MAX)) {
        parts[usize::from(at >= start) + usize::from(at >= end)].extend([format!("{byte:02x} ")]);
    }
    let [before, made, after] = parts;
    let more = if record.length > BYTES_MAX as u64 { "… " } else { "" };
    let said = within("span", "tag", words::wrapped(end - start, record.length));
    within(
        "p",
        "wrapped",
        html! { <>{ before }{ within("mark", "", made) }{ after }{ more }{ said }</> },
    )
}
