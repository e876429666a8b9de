//! Draws one server of the picture *Cluster*: its name, its strips with their marks, and its value.

use std::ops::Range;
use std::rc::Rc;

use sim_view::{Node, Palette};
use web_sys::Element;
use yew::prelude::*;

use super::tile::{self, Strip};
use super::{SMALL, Setting, placed};
use crate::actions::{Actions, browser, story, use_actions, use_engine};
use crate::model::inspected::{Detail, Panel};
use crate::model::logs::{Badge, Cluster, Picture, Row, Tile};
use crate::model::page::PageEvent;
use crate::model::sentence::Reference;
use crate::model::text_width::ems;
use crate::panels::glyph::role_inline;
use crate::panels::storage::PANEL_ID;
use crate::panels::text::{ToHtml as _, within};
use crate::panels::tile::{pill, short_key};
use crate::words::{EngineText, logs as words, quantity};

/// The width of the strips' names in ems. The badges begin above them.
const BAND: f64 = 4.25;

/// What all rows of a picture share.
#[derive(PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(super) struct Look {
    pub(super) palette: Palette,
    /// The width of the axis in ems.
    pub(super) width: f64,
    pub(super) uncounted: u64,
    pub(super) has_epochs: bool,
    pub(super) has_terms: bool,
    pub(super) is_figure: bool,
    pub(super) is_busy: bool,
    has_two_strips: bool,
    key: Option<String>,
    setting: Setting,
}

impl Look {
    pub(super) fn of(cluster: &Cluster, picture: &Picture, setting: Setting, width: f64) -> Look {
        let is_figure = !cluster.figure.is_empty();
        Look {
            palette: cluster.palette.clone(),
            width,
            uncounted: picture.uncounted,
            has_epochs: cluster.has_epochs,
            has_terms: picture.has_terms,
            is_figure,
            is_busy: cluster.is_busy,
            has_two_strips: cluster.has_two_strips,
            key: cluster.key.clone().filter(|_| !is_figure),
            setting,
        }
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) row: Rc<Row>,
    pub(super) look: Rc<Look>,
    pub(super) is_selected: bool,
    /// The highlighted entry.
    pub(super) pointed: Option<u64>,
    pub(super) name_in_figure: Option<String>,
}

#[component]
pub(super) fn ServerRow(props: &Props) -> Html {
    let actions = use_actions();
    let engine = use_engine();
    let Props { row, look, .. } = props;
    // The entries that the disk had while the memory was empty come back from there.
    let on_disk_only = use_mut_ref(|| 0);
    if row.memory.is_none() {
        on_disk_only.replace(row.facts.disk.0);
    }
    let replayed = *on_disk_only.borrow();
    let standing = &row.facts.standing;
    let has_badges = !standing.badges.is_empty() && !look.is_figure;
    let class = classes!(
        "logs-row",
        standing.part.class(),
        props.is_selected.then_some("selected"),
        has_badges.then_some("badged")
    );
    html! {
        <li
            {class}
            data-server={row.nodes[0].to_string()}
            onclick={clicking(&actions, engine, props)}
        >
            <div>
                { who(engine, props) }
                if has_badges {
                    <p class="logs-badges" aria-hidden="true">
                        { for standing.badges.iter().map(|it| badge(*it)) }
                    </p>
                }
                if look.has_two_strips || row.memory.is_some() {
                    { memory(props, replayed) }
                }
                if look.has_two_strips || row.memory.is_none() {
                    { disk(props) }
                }
                if look.setting != Setting::Guided {
                    { value(row, look) }
                }
            </div>
        </li>
    }
}

/// A click selects the server. In the workbench, a click on a strip also opens that place, at the clicked entry.
fn clicking(actions: &Actions, engine: &EngineText, props: &Props) -> Callback<MouseEvent> {
    let actions = actions.clone();
    let node = props.row.nodes[0];
    let setting = props.look.setting;
    let has_raft_log = engine.facts.inside.contains(&Panel::Raft);
    Callback::from(move |event: MouseEvent| {
        let target = event.target_unchecked_into::<Element>();
        let inside = |selector| target.closest(selector).ok().flatten();
        if setting == Setting::Guided {
            return story::clicked(&actions, node);
        }
        if event.shift_key() && setting == Setting::Workbench {
            return actions.dispatch(PageEvent::Mark(node));
        }
        actions.dispatch(PageEvent::Select(node));
        if setting == Setting::Workbench && inside(".logs-strip").is_some() {
            let panel = match inside(".on-disk") {
                Some(_) => Panel::Wal,
                None if has_raft_log => Panel::Raft,
                None => Panel::Storage,
            };
            let entry =
                inside(".logged").and_then(|it| it.get_attribute("data-last")?.parse().ok());
            actions.dispatch(PageEvent::OpenDetail(Detail { entry, ..Detail::of(panel) }));
            browser::focus_element(PANEL_ID);
        }
    })
}

/// Draws the name, the role and the term. A screen reader gets the whole row here, as a sentence.
fn who(engine: &EngineText, Props { row, look, is_selected, name_in_figure, .. }: &Props) -> Html {
    let standing = &row.facts.standing;
    let names: Vec<String> = row.nodes.iter().map(Node::to_string).collect();
    let term = standing.term.filter(|term| *term > 0 && names.len() == 1);
    let inside = html! {
        <>
            <b data-name={names.join(" ")}>
                { role_inline(standing.part) }
                { words::servers(&row.nodes) }
                if let Some(name) = name_in_figure {
                    <i>{ name }</i>
                }
            </b>
            <span>{ engine.part(standing.part).html() }</span>
            if let Some(term) = term {
                <small data-name={Reference::Term(term).id()}>{ engine.term_named(term) }</small>
            }
        </>
    };
    let sentence = words::sentence(engine, row, look.key.as_deref(), look.uncounted);
    let title = (names.len() > 1).then(|| names.join(", "));
    html! {
        if look.setting == Setting::Guided {
            <p class="logs-who" role="img" aria-label={sentence} {title}>{ inside }</p>
        } else {
            <button
                class="logs-who"
                aria-pressed={is_selected.to_string()}
                aria-description={sentence}
                {title}
            >
                { inside }
            </button>
        }
    }
}

fn badge(badge: Badge) -> Html {
    let class = match badge {
        Badge::CutOff | Badge::CannotReach(..) | Badge::Slowed | Badge::Removed => "fault",
        Badge::Votes { .. } | Badge::VotesFor(_) | Badge::Refuses(_) => "vote",
        Badge::CanWin(true) => "forecast wins",
        Badge::CanWin(false) => "forecast",
    };
    within("span", class, words::badge(badge))
}

fn memory(Props { row, look, pointed, .. }: &Props, replayed: u64) -> Html {
    let strip = Strip { look, pointed: *pointed, replayed, differing: &row.differing };
    html! {
        <div class="logs-strip in-memory" aria-hidden="true">
            <span>{ words::MEMORY.html() }</span>
            <div>
                if let Some(tiles) = &row.memory {
                    { tiles_of(&strip, tiles) }
                } else {
                    <p class="logs-gone">{ words::without_memory(&row.facts).html() }</p>
                }
                if let Some(at) = row.commit_at {
                    <i
                        class="logs-commit"
                        data-last={row.facts.committed.to_string()}
                        ~style={placed((at, at))}
                    />
                }
                if let Some((next, borders)) = row.facts.next.zip(row.next_at).filter(|_| row.memory.is_some() && !look.is_figure) {
                    <b
                        class={classes!("logs-next", has_tile(row, borders.0).then_some("above"))}
                        data-first={next.to_string()}
                        ~style={placed(borders)}
                    >
                        <span>{ words::NEXT.html() }</span>
                    </b>
                }
                if !look.has_two_strips {
                    { flag(row, look) }
                }
            </div>
        </div>
    }
}

fn disk(Props { row, look, pointed, .. }: &Props) -> Html {
    let strip = Strip { look, pointed: *pointed, replayed: 0, differing: &row.differing };
    html! {
        <div class="logs-strip on-disk" aria-hidden="true">
            <span>{ words::DISK.html() }</span>
            <div>{ tiles_of(&strip, &row.disk) }{ flag(row, look) }</div>
        </div>
    }
}

fn tiles_of(strip: &Strip<'_>, tiles: &[Tile]) -> Html {
    tiles.iter().enumerate().map(|(at, one)| tile::draw(strip, at, one)).collect()
}

/// Returns the place of the snapshot's flag in ems. It is on the side of its entry that has room for it.
pub(super) fn flag_extent(row: &Row, look: &Look) -> Option<Range<f64>> {
    let share = row.snapshot_at?;
    let at = share * look.width;
    let width = ems(&words::snapshot(row.facts.snapshot, look.has_epochs)) * SMALL + 1.0;
    Some(if width > at && share < 0.5 { at..at + width } else { at - width..at })
}

/// Lists the places, in ems, of the labels that are at a row's upper edge.
pub(super) fn upper_extents(row: &Row, look: &Look) -> impl Iterator<Item = Range<f64>> {
    let badge = |badge: &Badge| ems(&words::badge(*badge)) * SMALL + 1.25;
    let badges: f64 = row.facts.standing.badges.iter().map(badge).sum();
    let next = row.next_at.filter(|(left, _)| has_tile(row, *left)).map(|(left, _)| {
        left * look.width..left * look.width + ems(words::NEXT.spoken()) * SMALL + 1.0
    });
    next.into_iter().chain([-BAND..badges - BAND])
}

fn has_tile(row: &Row, left: f64) -> bool {
    row.memory.iter().flatten().any(|tile| tile.borders.1 > left)
}

fn flag(row: &Row, look: &Look) -> Html {
    let Some((at, extent)) = row.snapshot_at.zip(flag_extent(row, look)) else {
        return Html::default();
    };
    let label = words::snapshot(row.facts.snapshot, look.has_epochs);
    let points_right = extent.end > at * look.width;
    html! {
        <b
            class={classes!("logs-flag", points_right.then_some("after"))}
            data-last={row.facts.snapshot.to_string()}
            ~style={placed((at, at))}
        >
            { label }
        </b>
    }
}

fn value(row: &Row, look: &Look) -> Html {
    let standing = &row.facts.standing;
    let is_over_quota = row.facts.is_over_quota;
    html! {
        <p class="logs-value" aria-hidden="true">
            if let Some(key) = look.key.as_deref().map(short_key) {
                if let Some(value) = &standing.value {
                    <small>{ words::key_is(&key) }</small>
                    { pill(&value.text, value.color) }
                } else {
                    <small>{ words::without_value(&key, standing.term.is_some()) }</small>
                }
            }
            if let Some(bytes) = row.state_bytes {
                <span class={is_over_quota.then_some("broken")}>
                    { words::size(&quantity::size(bytes), look.has_epochs) }
                    if is_over_quota {
                        <b>{ words::OVER_QUOTA.html() }</b>
                    }
                </span>
            }
        </p>
    }
}
