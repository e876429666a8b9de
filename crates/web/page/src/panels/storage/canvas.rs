//! What the boxes share: the view, the room that each has, and their frames.

use phrase::Text;
use sim_view::{Label, Place, Stage, StorageChange, StorageView, Tile, Transfer};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::engine::Consensus;
use crate::model::inspected::{Detail, Panel};
use crate::model::text_width::ems;
use crate::model::view_model::Part;
use crate::panels::text::{ToHtml as _, within};
use crate::panels::tile::hue;
use crate::words::inside::{self as words, Unit};
use crate::words::{EngineText, disk};

use super::{Props, Setting, buttons, opener};

/// The font size of a caption, in pixels.
pub(super) const SMALL: f64 = 13.0;
/// The font size of a value among many.
pub(super) const CROWDED: f64 = 14.0;
/// The font size of a value that has room.
pub(super) const LARGE: f64 = 16.0;

/// A size of the picture. The widths match the margins of its class in `storage.css`.
#[derive(Clone, Copy)]
pub(super) struct Size {
    pub(super) class: &'static str,
    /// The width of the picture in pixels.
    pub(super) width: f64,
    /// The width inside a box on the left.
    pub(super) left: f64,
    /// The width inside a box on the right.
    pub(super) right: f64,
    /// How many more lines a box can have than on a laptop.
    pub(super) spare_lines: usize,
}

impl Size {
    pub(super) fn of((width, height): (f64, f64)) -> Size {
        // The numbers are the width outside the boxes, and a box's padding.
        let (class, outside, padding) = match width {
            760.0.. => ("wide", 144.0, 28.0),
            520.0.. => ("medium", 24.0, 20.0),
            _ => ("tight", 12.0, 16.0),
        };
        let shares = if class == "tight" { [1.0, 1.0] } else { [1.3 / 2.3, 1.0 / 2.3] };
        let [left, right] = shares.map(|share| (width - outside) * share - padding);
        let more = [600.0, 680.0, 760.0, 840.0].into_iter().filter(|least| height >= *least);
        Size {
            class,
            width,
            left,
            right,
            spare_lines: if class == "wide" { more.count() } else { 0 },
        }
    }

    /// Whether the boxes are stacked.
    pub(super) fn is_tight(self) -> bool {
        self.class == "tight"
    }

    /// Whether an opened box has a larger font.
    pub(super) fn is_spacious(self) -> bool {
        self.width >= 1_000.0
    }

    /// Returns the width inside an opened box, in ems.
    pub(super) fn opened_ems(self) -> f64 {
        self.width / if self.is_spacious() { 15.0 } else { SMALL }
            - if self.is_tight() { 2.2 } else { 4.4 }
    }
}

/// The first line of a box.
pub(super) struct Heading {
    pub(super) name: Text,
    /// What a click on the name opens.
    pub(super) panel: Option<Panel>,
    /// What the box is for. It is left out if it does not fit.
    pub(super) hint: Option<Text>,
    /// How much the box holds, in place of the hint.
    pub(super) size: Option<String>,
}

impl Heading {
    pub(super) fn of(panel: Panel, name: Text, hint: Text) -> Heading {
        Heading { name, panel: Some(panel), hint: Some(hint), size: None }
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
    /// What those clicks do in an opened data directory.
    pub(super) directory: Option<&'a Callback<Detail>>,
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
            directory: None,
            lit: None,
        }
    }

    /// Returns a click handler that opens a box, a record or a page.
    pub(super) fn opening(&self, detail: Detail) -> Option<Callback<MouseEvent>> {
        Some(self.opener()?.reform(move |_| detail.clone()))
    }

    /// Returns what opens a box, a record or a page.
    pub(super) fn opener(&self) -> Option<Callback<Detail>> {
        self.directory.cloned().or_else(|| self.links.map(opener))
    }

    /// Returns the element for something that a click opens.
    pub(super) fn tag(&self) -> &'static str {
        if self.links.is_some() || self.directory.is_some() { "button" } else { "p" }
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

    /// Returns the class of a command's color.
    pub(super) fn hue(&self, label: &Label) -> &'static str {
        hue(self.props.palette.of(label))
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

    /// Returns the width inside a box.
    pub(super) fn width_of(&self, place: Place) -> f64 {
        let is_right = matches!(place, Place::State | Place::Database)
            || place == Place::Snapshots && !self.is_raft();
        if is_right { self.size.right } else { self.size.left }
    }

    /// Draws a box. It is raised if the stage happens in it, and quiet if the stage happens in another.
    pub(super) fn frame(
        &self,
        place: Place,
        class: &'static str,
        heading: Heading,
        body: Html,
    ) -> Html {
        let places = &self.props.places;
        // ZooKeeper has its snapshots where etcd has its database.
        let stands_in =
            place == Place::Snapshots && !self.is_raft() && places.contains(&Place::Database);
        let state = if places.contains(&place) || stands_in { "raised" } else { "quiet" };
        html! {
            <div class={classes!("place", class, (!places.is_empty()).then_some(state))}>
                { self.heading(place, heading) }
                <div class="contents">{ body }</div>
            </div>
        }
    }

    fn heading(&self, place: Place, Heading { name, panel, hint, size }: Heading) -> Html {
        let (buttons, buttons_width) = buttons::of_place(self, place);
        let room = self.width_of(place) - buttons_width - ems(name.spoken()) * LARGE - 24.0;
        let hint = hint.filter(|hint| size.is_none() && ems(hint.spoken()) * SMALL <= room);
        let title = match panel.and_then(|panel| self.opening(Detail::of(panel))) {
            Some(onclick) => {
                html! { <button title={disk::open(name)} {onclick}>{ name.html() }</button> }
            }
            None => name.html(),
        };
        html! {
            <div class="heading">
                <h3>{ title }</h3>
                if let Some(hint) = hint {
                    <span class="purpose">{ hint.html() }</span>
                }
                if let Some(size) = size {
                    <span class="amount">{ size }</span>
                }
                { buttons }
            </div>
        }
    }

    /// Says why a box in memory has no contents.
    pub(super) fn vacant(&self) -> Html {
        let why = match self.props.part {
            Part::New => Html::default(),
            Part::Down => words::LOST_IN_CRASH.html(),
            Part::Failed => words::LOST_IN_EXIT.html(),
            Part::Booting
            | Part::Leader
            | Part::PreCandidate
            | Part::Candidate
            | Part::Follower
            | Part::Learner => words::NOT_LOADED.html(),
        };
        nothing(why)
    }
}

/// Draws a text in place of a box's strip.
pub(super) fn nothing(text: impl Into<Html>) -> Html {
    within("p", "nothing", text)
}
