//! What the four boxes share: the view, the room that each has, and their headings.

use phrase::Text;
use sim_view::{Label, Stage, StorageChange, StorageView, Tile, Transfer};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::engine::Consensus;
use crate::model::inspected::{Detail, Panel};
use crate::model::storage::Room;
use crate::panels::text::ToHtml as _;
use crate::panels::tile::{code_ems, ems};
use crate::words::inside::{Name, Unit};
use crate::words::{EngineText, disk};

use super::{Props, Setting, going_to};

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
    /// Whether the disk has room for more files.
    pub(super) is_tall: bool,
}

impl Size {
    pub(super) fn of(setting: Setting, (width, height): (f64, f64)) -> Size {
        // The last number is the width outside the boxes' contents, in ems.
        let (class, font, margins) = match setting {
            Setting::Guided | Setting::CrashTest if width >= 900.0 => ("large", 16.0, 13.6),
            Setting::Paired if width >= 500.0 => ("paired", 16.0, 2.8),
            Setting::Workbench if width >= 1_000.0 => ("wide", 15.0, 5.0),
            _ if width >= 560.0 => ("medium", 13.0, 5.0),
            Setting::Workbench | Setting::CrashTest | Setting::Guided | Setting::Paired => {
                ("tight", 13.0, 2.8)
            }
        };
        let lines = if class == "tight" { 2 } else { 1 };
        let log_share = if class == "paired" { 0.545 } else { 0.5 };
        let [log_room, room] = [log_share, 1.0 - log_share].map(|share| Room {
            width: (width / font - margins) * share + GAP,
            lines,
            taken: 0.0,
        });
        // Each key needs less height than it takes to get one more, so a growing picture settles.
        let more = [42.0, 49.0, 56.0, 63.0].into_iter().filter(|ems| height / font >= *ems);
        Size {
            class,
            log_room,
            room,
            is_tall: height / font >= 42.0,
            keys: if lines > 1 { 2 } else { 2 + more.count() },
        }
    }

    /// Returns the room on one line of a box on the disk. On a narrow screen, those boxes are stacked.
    pub(super) fn on_disk(self, room: Room) -> Room {
        Room {
            width: if self.is_tight() { self.whole_width() } else { room.width },
            lines: 1,
            taken: 0.0,
        }
    }

    /// Returns the width of an opened box, in ems.
    pub(super) fn whole_width(self) -> f64 {
        self.log_room.width + self.room.width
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
    /// For the buttons that change the cluster. `None` outside the workbench.
    pub(super) actions: Option<&'a Actions>,
    /// For the clicks that only open something. `None` where a story chooses the depth.
    pub(super) links: Option<&'a Actions>,
    /// The [ID](Canvas::write_id) of the write that the user points at.
    pub(super) lit: Option<String>,
}

impl<'a> Canvas<'a> {
    pub(super) fn new(
        props: &'a Props,
        size: Size,
        engine: &EngineText,
        actions: &'a Actions,
    ) -> Canvas<'a> {
        Canvas {
            props,
            view: &props.view,
            size,
            consensus: engine.facts.consensus,
            actions: (props.setting == Setting::Workbench).then_some(actions),
            links: matches!(props.setting, Setting::Workbench | Setting::CrashTest)
                .then_some(actions),
            lit: None,
        }
    }

    /// Returns a click handler that opens a box, a record or a page.
    pub(super) fn opening(&self, detail: Detail) -> Option<Callback<MouseEvent>> {
        Some(going_to(self.links?, detail))
    }

    /// Returns the element for something that a click opens.
    pub(super) fn tag(&self) -> &'static str {
        if self.links.is_some() { "button" } else { "p" }
    }

    /// Names a write in all its places, and returns the class that lights it. Only a followed write links its entry to
    /// its revision, so any other write goes by its key and value.
    pub(super) fn write_id(
        &self,
        unit: Unit,
        position: u64,
        label: Option<&Label>,
    ) -> (Option<String>, Option<&'static str>) {
        let followed = self.props.writes.iter().find(|write| match unit {
            _ if Some(&write.label) != label => false,
            Unit::Rows | Unit::Revisions => write.revision == Some(position),
            Unit::Entries | Unit::Transactions | Unit::Nodes => {
                write.entry.is_some_and(|(index, _)| index == position)
            }
        });
        let id =
            followed.map(|write| write.request.to_string()).or_else(|| label.map(Label::to_string));
        let is_lit = id.is_some() && id == self.lit;
        (id, is_lit.then_some("lit"))
    }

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
    pub(super) fn heading(
        &self,
        panel: Panel,
        (name, source): Name,
        hint: Option<Text>,
        buttons: Html,
    ) -> Html {
        let room = if self.links.is_some() {
            0.0
        } else {
            self.size.room.width - ems(name.spoken()) * 1.1
        };
        let width = |hint: Text| ems(hint.spoken()) + 0.5;
        let hint = hint.filter(|hint| width(*hint) <= room);
        html! {
            <div class="heading">
                <h3>if let Some(onclick) = self.opening(Detail::of(panel)) { <button class="link" title={disk::open(name)} {onclick}>{ name.html() }</button> } else { { name.html() } }</h3>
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
