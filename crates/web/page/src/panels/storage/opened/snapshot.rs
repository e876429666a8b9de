//! The opened snapshots: the files, the parts of one file, and the fields of one part.

use ::files::report::Piece;
use sim_view::{DiskFile, FileRole, OpenedSnapshot, StateView};
use web_protocol::quantity::size;
use yew::prelude::*;

use crate::model::engine::inside::Memory;
use crate::model::inspected::{Form, Inspected};
use crate::model::page::PageEvent;
use crate::panels::server::explained;
use crate::panels::server::hex::Record;
use crate::panels::storage::canvas::{Canvas, SMALL};
use crate::panels::storage::{Setting, snapshots, trees};
use crate::panels::text::{ToHtml as _, within};
use crate::words::{self, disk, inside};

use super::{Props, files, piece};

/// The most fields of a part. *All bytes* has more.
const FIELDS_MAX: usize = 64;

/// `minor` is the second number of the cluster's release.
pub(super) fn draw(canvas: &Canvas<'_>, props: &Props, minor: u32) -> Html {
    let opened = canvas.view.opened_snapshot.as_deref().and_then(|opened| {
        let file = canvas.view.files.iter().find(|file| file.path == opened.path)?;
        Some(Selected { canvas, file, opened, position: file.snapshot()? })
    });
    // A story about ZooKeeper's snapshots is about their znodes.
    let has_parts = canvas.is_raft() || canvas.props.setting != Setting::Guided;
    html! {
        <>
            <div class="snapshot-files">{ files::snapshots(canvas) }{ znodes(canvas, props) }</div>
            if let Some(selected) = opened.as_ref().filter(|_| has_parts) {
                { selected.fate() }
                { selected.parts() }
                { selected.details(&props.inspected) }
            } else if opened.is_none() {
                { within("p", "note", inside::NO_SNAPSHOT) }
            }
            <div class="legend">
                { files::settings(canvas).filter(|_| !canvas.is_raft()) }
                if canvas.is_raft() {
                    { explained(&disk::explain_snapshots(minor)) }
                }
            </div>
        </>
    }
}

/// Draws the tree that a startup would load, and when the next snapshot is due.
fn znodes(canvas: &Canvas<'_>, props: &Props) -> Option<Html> {
    let StateView::Trees(state) = &canvas.view.state else { return None };
    let (still, width) =
        (&Canvas { links: None, lit: None, ..*canvas }, canvas.size.opened_ems() * SMALL);
    Some(html! {
        <>
            if let Some(tree) = state.snapshot.as_ref().filter(|tree| !tree.nodes.is_empty()) {
                <p>{ disk::IN_SNAPSHOT.html() }</p>
                { trees::strip(still, tree, width) }
            }
            if let Memory::Tree { snapshots, .. } = props.depth.inside.memory() && canvas.props.part.is_up() {
                <p class="note">{ words::snapshot_due(snapshots.since, snapshots.count) }</p>
            }
        </>
    })
}

/// The selected file.
struct Selected<'a> {
    canvas: &'a Canvas<'a>,
    file: &'a DiskFile,
    opened: &'a OpenedSnapshot,
    /// The index or zxid in its name.
    position: u64,
}

impl Selected<'_> {
    /// Says what a restart does with the file.
    fn fate(&self) -> Html {
        let (damage, loaded) = (self.opened.damage.as_ref(), self.canvas.view.wal.snapshot);
        let fate = match () {
            () if self.file.role == FileRole::Broken => disk::SET_ASIDE,
            () if Some(self.position) == loaded => disk::IS_LOADED,
            () if Some(self.position) > loaded => disk::IS_SKIPPED,
            () => disk::IS_OLDER,
        };
        html! {
            <p class={classes!("note", "fate-of-file", damage.map(|_| "broken"))}>
                <b>{ fate.html() }</b>
                { " " }
                { damage.map(disk::unreadable) }
            </p>
        }
    }

    fn parts(&self) -> Html {
        let part = |(at, part): (usize, &Piece)| {
            let detail =
                snapshots::detail(self.canvas, self.position, Some(part.offset + part.length / 2));
            html! {
                <button
                    class={classes!("tile", part.damage.is_some().then_some("partial corrupt"))}
                    aria-pressed={(at == self.opened.selected).to_string()}
                    onclick={self.canvas.opening(detail)}
                >
                    <code>{ &part.kind }</code>
                    <i>{ part.damage.as_ref().unwrap_or(&part.summary).html() }</i>
                    <small>{ size(part.length) }</small>
                </button>
            }
        };
        html! {
            <div class="file-parts">{ for self.opened.parts.iter().enumerate().map(part) }</div>
        }
    }

    fn details(&self, inspected: &Inspected) -> Html {
        let (canvas, piece) = (self.canvas, &self.opened.parts[self.opened.selected]);
        let shown =
            Piece { length: piece.bytes.len() as u64, offset: piece.offset, ..Piece::default() };
        let byte = piece::selected_byte(&shown, inspected.byte, shown.offset + shown.length / 2);
        let flip = canvas.actions.map(|actions| {
            let detail = snapshots::detail(canvas, self.position, Some(byte));
            let line = format!("flip {} {} {byte}", canvas.props.node, self.file.path);
            let onclick = actions.clicking(move |actions| {
                actions.dispatch(PageEvent::OpenDetail(detail.clone()));
                actions.perform(line.clone());
            });
            piece::flip_button(byte, onclick)
        });
        html! {
            <>
                { piece::title(canvas, &piece.kind, piece, inspected, flip.unwrap_or_default()) }
                if inspected.form == Form::Bytes || piece.fields.is_empty() {
                    <Record
                        piece={piece.clone()}
                        flipped={self.opened.flipped.clone()}
                        pick={piece::picking(canvas, byte)}
                    />
                } else {
                    { piece::fields(piece, FIELDS_MAX, &disk::snapshot_field) }
                }
            </>
        }
    }
}
