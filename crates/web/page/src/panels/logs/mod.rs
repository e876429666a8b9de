//! The picture *Cluster*: each server's memory and disk on one axis, and the messages between them.
//!
//! `model::logs` decides what is where. Places are fractions of the axis, so a change slides to its new place. A label
//! takes the longest of its forms that fits.

mod row;
mod tile;
mod transits;

use std::rc::Rc;

use sim_view::Transit;
use yew::prelude::*;

use self::row::ServerRow;
use self::transits::Traffic;
use super::size::use_size;
use super::text::ToHtml as _;
use crate::actions::language::use_language;
use crate::model::layout::Layout;
use crate::model::logs::{Cluster, Column, Count, Picture, Room};
use crate::model::page::Page;
use crate::model::text_width::ems;
use crate::model::view_model::ViewModel;
use crate::words::logs as words;

/// A narrower picture has each server's name above its strips. All widths are in ems.
const NARROW: f64 = 34.0;
/// What the values add to that width.
const VALUES: f64 = 8.0;
/// The least widths of a column with a whole command, and of one with only a value.
const COLUMN: f64 = 7.0;
const TIGHT_COLUMN: f64 = 4.25;
const COLUMNS_MIN: usize = 3;
const COLUMNS_MAX: u8 = 14;
/// The size of small text, relative to the picture's.
const SMALL: f64 = 0.86;
/// A shorter flight would only flash.
const FLASH_NS: u128 = 60_000_000;

/// Where the picture is, which decides what it has room for, and what a click does.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Setting {
    /// A click on a strip opens it.
    Workbench,
    /// The reader of a run.
    Reader,
    /// A story or a challenge. Its ring has the values.
    Guided,
}

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct Props {
    pub(crate) cluster: Rc<Cluster>,
    pub(crate) setting: Setting,
    pub(crate) transits: Option<Traffic>,
}

impl Props {
    /// Returns `None` until a frame has the logs.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let scene = page.scene.as_ref()?;
        let setting = if page.navigation.layout == Layout::Workbench {
            Setting::Workbench
        } else if page.reads_run() {
            Setting::Reader
        } else {
            Setting::Guided
        };
        let mut cluster = page.cluster(scene)?;
        if setting != Setting::Guided {
            cluster.selected = page.looked_at().map(|view| view.node);
        }
        // At a note, the messages that it is not about would distract.
        let is_at_note =
            scene.narration.is_some() && page.story.has_arrived() && setting == Setting::Guided;
        let is_told = |id: u64| scene.annotations.flights.iter().any(|card| card.hop.id == id);
        let transits = scene.transits.iter().filter(|it| !is_at_note || is_told(it.id));
        let is_shown = is_readable(scene) && cluster.figure.is_empty();
        let arrival = scene.action.arrival.as_deref();
        let transits = is_shown.then(|| Traffic {
            in_flight: transits.cloned().collect(),
            arrived: arrival.map(|it| (it.transit.clone(), it.card.hop.fate)),
            now_ns: scene.now_ns,
            is_paused: !scene.playback.playing,
        });
        Some(Props { cluster: Rc::new(cluster), setting, transits })
    }
}

/// Whether there are messages, and they are slow enough to follow.
fn is_readable(scene: &ViewModel) -> bool {
    let speed = scene.playback.speed;
    let is_slow = |transit: &Transit| {
        let way_ns = transit.arrives_ns.unwrap_or(u64::MAX) - transit.sent_ns;
        u128::from(way_ns) * u128::from(speed.den) >= FLASH_NS * u128::from(speed.num)
    };
    let is_slowed = scene.playback.is_auto || scene.transits.iter().any(is_slow);
    let is_followed = is_slowed && !scene.clients.has_load;
    scene.action.arrival.is_some()
        || !scene.transits.is_empty() && (!scene.playback.playing || is_followed)
}

#[component]
pub(crate) fn Logs(Props { cluster, setting, transits }: &Props) -> Html {
    use_language();
    let [root, axis, ten_ems] = [use_node_ref(), use_node_ref(), use_node_ref()];
    let em = (use_size(&ten_ems).0 / 10.0).max(1.0);
    let has_values = *setting != Setting::Guided;
    let is_narrow = use_size(&root).0 / em < NARROW + if has_values { VALUES } else { 0.0 };
    let width = use_size(&axis).0 / em;
    let fit = |column: f64| {
        let fitting = (1..=COLUMNS_MAX).take_while(|count| f64::from(*count) * column <= width);
        fitting.count().max(COLUMNS_MIN)
    };
    let wide = fit(COLUMN);
    let room = Room { wide, narrow: if is_narrow { wide } else { fit(TIGHT_COLUMN) } };
    let picture = &*use_memo((cluster.clone(), room), |(cluster, room)| cluster.picture(*room));
    let look = Rc::new(row::Look::of(cluster, picture, *setting, width));
    // A row with one strip and no value has room for the name beside it, even on a phone.
    let is_compact = is_narrow && !has_values && !cluster.has_two_strips;
    let class = classes!(
        "logs",
        (is_narrow && !is_compact).then_some("narrow"),
        cluster.has_two_strips.then_some("two-strips"),
        (!cluster.figure.is_empty()).then_some("figure"),
        (!has_values).then_some("no-values"),
        is_compact.then_some("compact"),
        cluster.is_busy.then_some("busy")
    );
    let rows = picture.rows.iter().map(|row| {
        let node = row.nodes[0];
        html! {
            <ServerRow
                key={node.0}
                row={row.clone()}
                look={look.clone()}
                is_selected={cluster.selected == Some(node)}
                pointed={cluster.focus.filter(|_| cluster.pointed.contains(&node))}
                name_in_figure={cluster.figure.get(node.index()).cloned()}
            />
        }
    });
    html! {
        <div {class} ref={root} ~style={format!("--rows:{}", picture.rows.len())}>
            <div class="logs-ruler" ref={ten_ems} ~style="width:10em" />
            <div class="logs-axis" aria-hidden="true">
                <span>{ words::axis(cluster.has_epochs).html() }</span>
                <div ref={axis}>
                    { for picture.axis.columns.iter().map(|it| heading(cluster, picture, *it, width)) }
                </div>
            </div>
            <div class="logs-body">
                <ul>{ for rows }</ul>
                <div class="transits" aria-hidden="true">
                    if let Some(traffic) = transits {
                        { transits::draw(cluster, picture, traffic, &look) }
                    }
                </div>
            </div>
            <div class="logs-counts">
                <div>{ for picture.counts.iter().map(|it| count(cluster, picture, *it, width)) }</div>
            </div>
            if picture.hidden > 0 {
                <p>{ words::hidden(picture.hidden) }</p>
            }
        </div>
    }
}

fn heading(cluster: &Cluster, picture: &Picture, (first, last): Column, width: f64) -> Html {
    let borders = picture.axis.around(last);
    let shown = (first - picture.uncounted, last - picture.uncounted);
    let label = fitting(words::column(shown, cluster.has_epochs), room(borders, width) / SMALL);
    html! { <span key={first} ~style={placed(borders)}>{ label }</span> }
}

fn count(cluster: &Cluster, picture: &Picture, count: Count, width: f64) -> Html {
    let borders = picture.axis.around(count.position);
    let fit = |forms| fitting(forms, room(borders, width) / SMALL);
    let class = classes!(
        count.is_committed.then_some("committed"),
        (cluster.focus == Some(count.position)).then_some("in-focus")
    );
    html! {
        <span
            key={count.position}
            {class}
            data-last={count.position.to_string()}
            ~style={placed(borders)}
        >
            <i class="only-heard">{ words::position(count.position, cluster.has_epochs) }</i>
            if count.is_committed {
                <b>{ fit(words::committed()) }</b>
            }
            <small>{ fit(words::disks(count.disks)) }</small>
        </span>
    }
}

/// Returns the style that puts an element between two borders of the axis. The content security policy allows it only
/// as the property `style`, and not as the attribute.
fn placed((left, right): (f64, f64)) -> String {
    format!("--left:{left:.4};--width:{:.4}", right - left)
}

/// Returns the room for a label between two borders, in ems.
fn room((left, right): (f64, f64), width: f64) -> f64 {
    (right - left) * width - 0.5
}

fn fitting(forms: Vec<String>, room: f64) -> Option<String> {
    forms.into_iter().find(|form| ems(form) <= room)
}
