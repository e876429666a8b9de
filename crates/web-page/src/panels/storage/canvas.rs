//! What the four boxes share: the view, the room that each has, and their headings.

use phrase::Text;
use sim_view::{Stage, StorageChange, StorageView, Tile, Transfer};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::engine::Consensus;
use crate::model::storage::Room;
use crate::panels::text::ToHtml as _;
use crate::panels::tile::{code_ems, ems};
use crate::words::inside::{Name, Unit};

use super::{Props, Setting};

/// The gap after a tile in ems, which the last tile of a line does not need.
const GAP: f64 = 0.3;

/// A size of the picture. The fonts and margins match its class in `storage.css`.
#[derive(Clone, Copy)]
pub(super) struct Size {
    pub(super) class: &'static str,
    /// The room for the tiles of a box on the left.
    pub(super) log_room: Room,
    /// The room in a box on the right, which is never wider.
    pub(super) room: Room,
    /// The number of keys that the index has room for.
    pub(super) keys: usize,
}

impl Size {
    pub(super) fn of(setting: Setting, (width, height): (f64, f64)) -> Size {
        // The last number is the width outside the boxes' contents, in ems.
        let (class, font, margins) = match setting {
            Setting::Guided if width >= 900.0 => ("large", 16.0, 13.6),
            Setting::Paired if width >= 500.0 => ("paired", 16.0, 2.8),
            Setting::Workbench if width >= 1_000.0 => ("wide", 15.0, 5.0),
            _ if width >= 560.0 => ("medium", 13.0, 5.0),
            Setting::Workbench | Setting::Guided | Setting::Paired => ("tight", 13.0, 2.8),
        };
        let lines = if class == "tight" { 2 } else { 1 };
        let log_share = if class == "paired" { 0.545 } else { 0.5 };
        let [log_room, room] = [log_share, 1.0 - log_share].map(|share| Room {
            width: (width / font - margins) * share + GAP,
            lines,
            taken: 0.0,
        });
        // Each key needs less height than it takes to get one more, so a growing picture settles.
        let more = [32.0, 39.0, 46.0, 53.0].into_iter().filter(|ems| height / font >= *ems);
        Size { class, log_room, room, keys: if lines > 1 { 2 } else { 2 + more.count() } }
    }

    /// Whether the boxes are too narrow for buttons.
    pub(super) fn is_tight(self) -> bool {
        self.class == "tight"
    }

    pub(super) fn is_large(self) -> bool {
        self.class == "large"
    }
}

/// What all boxes draw from.
pub(super) struct Canvas<'a> {
    pub(super) props: &'a Props,
    pub(super) view: &'a StorageView,
    pub(super) size: Size,
    pub(super) consensus: Consensus,
    /// `None` outside the workbench.
    pub(super) actions: Option<&'a Actions>,
}

impl Canvas<'_> {
    pub(super) fn is_raft(&self) -> bool {
        self.consensus == Consensus::Raft
    }

    pub(super) fn log_unit(&self) -> Unit {
        if self.is_raft() { Unit::Entries } else { Unit::Transactions }
    }

    pub(super) fn has_changed(&self, change: StorageChange) -> bool {
        self.view.changes.contains(&change)
    }

    pub(super) fn is_at(&self, stage: Stage) -> bool {
        self.view.stage == Some(stage)
    }

    /// Returns whether a tile has just made this move.
    pub(super) fn moves(&self, tile: &Tile, transfer: fn(u64) -> Transfer) -> bool {
        tile.label.is_some() && self.view.transfer == Some(transfer(tile.last))
    }

    /// Draws a box's name and its buttons. Outside the workbench, a hint and the upstream name follow if they fit.
    pub(super) fn heading(&self, (name, source): Name, hint: Option<Text>, buttons: Html) -> Html {
        let room = if self.actions.is_some() {
            0.0
        } else {
            self.size.room.width - ems(name.spoken()) * 1.1
        };
        let width = |hint: Text| ems(hint.spoken()) + 0.5;
        let hint = hint.filter(|hint| width(*hint) <= room);
        html! {
            <div class="heading">
                <h3>{ name.html() }</h3>
                if code_ems(source) + hint.map_or(0.0, width) + 0.5 <= room { <small>{ source }</small> }
                if let Some(hint) = hint { <span>{ hint.html() }</span> }
                { buttons }
            </div>
        }
    }
}

/// Draws a box that has no contents, because the server has not loaded or created them.
pub(super) fn vacant(class: &'static str, (name, _): Name) -> Html {
    html! { <div class={classes!("place", class, "vacant")}><div class="heading"><h3>{ name.html() }</h3></div></div> }
}
