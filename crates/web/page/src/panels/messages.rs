//! The Messages panel: a space-time diagram in which past messages stay visible.
//!
//! Arrows that look alike share one path, so a frame changes a few attributes however many messages there are. A click
//! finds its arrow by distance.

use std::fmt::Write as _;
use std::rc::Rc;

use ordered::Map;
use sim_view::{
    Cargo, DiagramView, Fate, Hop, Label, MessageCard, MessageClass, Node, NodeView, Palette,
    Party, Reply, Role, Tag,
};
use web_protocol::Command;
use web_sys::Element;
use yew::prelude::*;

use crate::actions::{Actions, use_actions, use_engine};
use crate::model::arrow_labels::{ArrowLabel, LABEL_SIZE, place_labels};
use crate::model::diagram::{Arrow, Chart, Point, nearest};
use crate::model::engine::Consensus;
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::model::requests::{Request, order, requests};
use crate::model::text_width::ems;
use crate::model::view_model::Part;
use crate::words::{self, EngineText, quantity};

use super::glyph::role_inline;
use super::size::use_size;
use super::text::ToHtml as _;
use super::tile::{color_of, command, halves, pill, short_value, tint};

/// The most requests that get a bar.
const REQUESTS_MAX: usize = 12;

#[derive(Properties, Clone, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Props {
    view: Rc<DiagramView>,
    nodes: Rc<Vec<NodeView>>,
    palette: Palette,
    card: Option<Rc<MessageCard>>,
    /// The message that arrives at the displayed moment.
    arrived: Option<u64>,
    now_ns: u64,
    is_playing: bool,
    /// Whether no load runs.
    is_calm: bool,
    /// Whether a click goes to a message's moment. A story stays at its step.
    can_seek: bool,
    /// Whether a story's step asks for the order of the requests.
    is_numbered: bool,
}

impl Props {
    /// Returns `None` until a frame has the messages.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let scene = page.scene.as_ref()?;
        Some(Props {
            view: scene.diagram.clone()?,
            nodes: scene.nodes.clone(),
            palette: scene.annotations.palette.clone(),
            card: page.picked_card().cloned(),
            arrived: scene.action.arrival.as_ref().map(|arrival| arrival.card.hop.id),
            now_ns: scene.now_ns,
            is_playing: scene.playback.playing,
            is_calm: !scene.clients.has_load,
            can_seek: page.navigation.layout == Layout::Workbench,
            is_numbered: page
                .narration()
                .is_some_and(|it| it.staging.focus.iter().any(|part| part == "order")),
        })
    }

    fn picked(&self) -> Option<u64> {
        self.card.as_ref().map(|card| card.hop.id)
    }

    fn chart(&self, size: Point) -> Chart<'_> {
        let started = self.nodes.iter().filter(|node| Part::of(node) != Part::New);
        let servers: Vec<Node> = started.map(|node| node.node).collect();
        Chart::new(&self.view, &servers, self.now_ns, self.picked(), size)
    }

    /// Selects a message, and perhaps goes to the middle of its flight.
    fn pick(&self, actions: &Actions, hop: &Hop, seeks: bool) {
        actions.dispatch(PageEvent::Pick(Some(hop.id)));
        if seeks && self.can_seek {
            actions.send(Command::SeekTime {
                at_ns: hop.sent_ns.midpoint(hop.ends_ns).min(self.view.until_ns),
            });
        }
    }

    /// Selects the neighboring message that is not routine, or goes to the selected one. Returns whether the key did so.
    fn press(&self, actions: &Actions, key: &str) -> bool {
        let hops: Vec<&Hop> = self
            .view
            .hops
            .iter()
            .filter(|hop| !hop.is_faint || Some(hop.id) == self.picked())
            .collect();
        let at = hops.iter().position(|hop| Some(hop.id) == self.picked());
        let newest = || hops.iter().rposition(|hop| hop.sent_ns <= self.now_ns);
        let next = match key {
            "ArrowLeft" => at.map(|at| at.saturating_sub(1)).or_else(newest),
            "ArrowRight" => at.map(|at| at + 1).or_else(newest),
            "Enter" => at,
            _ => return false,
        };
        next.and_then(|at| hops.get(at))
            .into_iter()
            .for_each(|hop| self.pick(actions, hop, key == "Enter"));
        true
    }
}

#[component]
pub(crate) fn Messages(props: &Props) -> Html {
    let (actions, engine, frame, roll) =
        (use_actions(), use_engine(), use_node_ref(), use_node_ref());
    #[expect(clippy::cast_possible_truncation, reason = "pixels of a screen")]
    let size = (use_size(&roll).0 as i32, use_size(&frame).1 as i32);
    let chart = props.chart(size);
    let focus = props
        .card
        .as_ref()
        .filter(|_| !props.is_playing)
        .map_or(props.now_ns, |card| card.hop.sent_ns);
    let (scrolled, now, width) = (roll.clone(), chart.x(props.now_ns), size.0);
    use_effect_with(
        (chart.x(focus), chart.width(), width, props.is_playing),
        move |&(x, _, width, is_playing)| {
            let Some(roll) = scrolled.cast::<Element>() else { return };
            if is_playing || !(width / 6..width - 30).contains(&(x - roll.scroll_left())) {
                roll.set_scroll_left(if is_playing { x + 40 - width } else { x - width * 2 / 3 });
            }
        },
    );
    // While the diagram moves, only the part in view is drawn.
    let within = if props.is_playing { now - width..now + width } else { 0..i32::MAX };
    let arrows = chart.arrows(within, props.picked());
    let is_marked =
        |arrow: &&Arrow<'_>| [props.picked(), props.arrived].contains(&Some(arrow.hop.id));
    let (picked, others): (Vec<_>, Vec<_>) = arrows.iter().partition(is_marked);
    // Under a load, labels would only flash past.
    let labeled = picked
        .iter()
        .chain(others.iter().rev())
        .copied()
        .filter(|_| !props.is_playing || props.is_calm);
    let labels = labels(labeled, engine.facts.consensus != Consensus::Raft);

    let (clicked, clicker) = (props.clone(), actions.clone());
    let onclick = Callback::from(move |event: MouseEvent| {
        let Ok(Some(svg)) = event.target_unchecked_into::<Element>().closest("svg") else { return };
        let area = svg.get_bounding_client_rect();
        let at =
            (f64::from(event.client_x()) - area.left(), f64::from(event.client_y()) - area.top());
        match nearest(&clicked.chart(size).arrows(0..i32::MAX, clicked.picked()), at) {
            Some(hop) => clicked.pick(&clicker, hop, true),
            None => clicker.dispatch(PageEvent::Pick(None)),
        }
    });
    let pressed = props.clone();
    let onkeydown = Callback::from(move |event: KeyboardEvent| {
        if pressed.press(&actions, &event.key()) {
            event.prevent_default();
            event.stop_propagation();
        }
    });
    let height = chart.height().to_string();
    html! {
        <>
            <div class="chart" ref={frame}>
                <svg class="lane-names" height={height.clone()}>
                    { names(&chart, &props.nodes) }
                </svg>
                <div
                    class="roll"
                    ref={roll}
                    tabindex="0"
                    role="group"
                    aria-label={words::DIAGRAM.spoken()}
                    {onkeydown}
                >
                    <svg
                        width={chart.width().max(width).to_string()}
                        {height}
                        {onclick}
                        aria-hidden="true"
                    >
                        { background(&chart) }
                        { hops(&others, false) }
                        { bars(&arrows, chart.end().1, props.is_numbered) }
                        if now < chart.end().1 {
                            <rect
                                class="later"
                                x={now.to_string()}
                                width={(chart.width() - now).to_string()}
                                height="100%"
                            />
                            <path class="now" d={format!("M{now} 0V{}", chart.height())} />
                        }
                        { hops(&picked, true) }
                        <g>
                            { for labels.iter().map(|label| draw_label(label, now)) }
                        </g>
                    </svg>
                </div>
            </div>
            <p class="read" aria-live="polite">{ readout(engine, props) }</p>
        </>
    }
}

/// Draws the kinds of arrows.
pub(crate) fn legend() -> Html {
    let kind = |(class, word): &(&'static str, phrase::Text)| {
        html! {
            <span class={*class}>
                <u />
                { word.html() }
            </span>
        }
    };
    html! { <p class="arrow-kinds">{ for words::ARROW_KINDS.iter().map(kind) }</p> }
}

/// Returns the class that gives a message its color.
pub(crate) fn color(class: MessageClass) -> &'static str {
    match class {
        MessageClass::Vote => "m-vote",
        MessageClass::Append
        | MessageClass::AppendResponse
        | MessageClass::Snapshot
        | MessageClass::Proposal => "m-append",
        MessageClass::Request | MessageClass::Reply => "m-client",
        MessageClass::Heartbeat | MessageClass::Read | MessageClass::Other => "m-beat",
    }
}

fn names(chart: &Chart<'_>, nodes: &[NodeView]) -> Html {
    let name = |party: &Party| {
        let part = if let Party::Server(node) = party {
            nodes.get(node.index()).map(Part::of)
        } else {
            None
        };
        html! {
            <g
                class={part.map_or("m-client", Part::class)}
                transform={format!("translate(0 {})", chart.y(*party).unwrap_or(0))}
            >
                if let Some(part) = part {
                    <path d={super::glyph::role_path(part, 5.0)} transform="translate(6 0)" />
                }
                <text
                    x={if part.is_some() { "16" } else { "0" }}
                >
                    { words::party(*party) }
                </text>
            </g>
        }
    };
    html! {
        <>
            { for chart.lanes.iter().map(name) }
            <text class="quiet" y={(chart.height() - 10).to_string()}>
                { words::TIME_ARROW.html() }
            </text>
        </>
    }
}

fn cross((x, y): Point, size: i32) -> String {
    format!("M{} {}l{2} {2}m0 -{2}l-{2} {2}", x - size, y - size, 2 * size)
}

fn paths(paths: &Map<String, String>) -> Html {
    paths
        .iter()
        .map(|(class, shape)| {
            html! { <path key={class.clone()} class={class.clone()} d={shape.clone()} /> }
        })
        .collect()
}

/// Draws the pauses, the partitions, and each lane in the role that its server had.
fn background(chart: &Chart<'_>) -> Html {
    let mut lines: Map<String, String> = Map::new();
    let mut add =
        |class: &str, shape: String| lines.get_or_default(class.to_owned()).push_str(&shape);
    for (party, y) in chart.lanes.iter().filter_map(|party| Some((party, chart.y(*party)?))) {
        let Party::Server(node) = party else {
            add("lane m-client", format!("M0 {y}H{}", chart.end().1));
            continue;
        };
        for (span, role) in chart.roles(*node) {
            let class = match role {
                Some(Role::Leader) => "lane leader",
                Some(Role::Candidate | Role::PreCandidate) => "lane candidate",
                Some(Role::Follower) => "lane follower",
                None => "lane down",
            };
            add(class, format!("M{} {y}H{}", span.start, span.end));
            if role.is_none() && span.start > 0 {
                add("lost", cross((span.start, y), 6));
            }
        }
    }
    chart
        .walls()
        .into_iter()
        .for_each(|(span, y)| add("wall", format!("M{} {y}H{}", span.start, span.end)));
    let pause = |(span, length_ns): (std::ops::Range<i32>, u64)| {
        html! {
            <g class="pause">
                <rect
                    x={(span.start + 1).to_string()}
                    width={(span.len() - 2).to_string()}
                    height="100%"
                    rx="4"
                />
                <text
                    x={span.start.midpoint(span.end).to_string()}
                    y={(chart.height() - 10).to_string()}
                >
                    { quantity::span(length_ns) }
                </text>
            </g>
        }
    };
    html! {
        <>
            <g>{ for chart.pauses().map(pause) }</g>
            <g>{ paths(&lines) }</g>
        </>
    }
}

fn labels<'a>(
    arrows: impl Iterator<Item = &'a Arrow<'a>>,
    has_epochs: bool,
) -> Vec<ArrowLabel<'a>> {
    let text = |arrow: &'a Arrow<'a>| {
        let text = words::logs::cargo(arrow.hop.cargo.as_ref()?, has_epochs);
        Some((arrow, ems(&text) * LABEL_SIZE, text))
    };
    place_labels(arrows.filter_map(text))
}

fn draw_label(label: &ArrowLabel<'_>, now: i32) -> Html {
    let is_refusal =
        matches!(label.hop.cargo, Some(Cargo::Rejected(_) | Cargo::Vote { is_granted: false }));
    let class = classes!(
        "cargo",
        color(label.hop.class),
        is_refusal.then_some("refusal"),
        (label.begins > now).then_some("ahead")
    );
    html! {
        <text
            {class}
            x={format!("{:.0}", label.area.middle.x)}
            y={format!("{:.0}", label.area.middle.y)}
        >
            { &label.text }
        </text>
    }
}

fn hops(arrows: &[&Arrow<'_>], is_picked: bool) -> Html {
    let mut lines: Map<String, String> = Map::new();
    for &&Arrow { hop, from, to, is_over } in arrows {
        let is_faint = hop.is_faint && !is_picked;
        let line = format!("M{} {}L{} {}", from.0, from.1, to.0, to.1);
        let (class, is_lost) =
            (color(hop.class), matches!(hop.fate, Fate::LostOnTheWay | Fate::LostAtReceiver));
        if is_picked {
            lines.insert(format!("halo {class}"), line.clone());
        }
        let shape = lines.get_or_default(if is_faint {
            "faint".to_owned()
        } else {
            format!("{} {class}", if hop.is_reply { "reply" } else { "hop" })
        });
        shape.push_str(&line);
        // The dashes of a reply would break up its head.
        let shape = lines.get_or_default(format!("hop {class}"));
        match (is_faint, is_over, is_lost) {
            (true, ..) => {}
            (_, true, true) => lines.get_or_default("lost".to_owned()).push_str(&cross(to, 4)),
            (_, true, false) => head(shape, from, to),
            (_, false, _) => shape.push_str("m-2 0a2 2 0 1 0 4 0a2 2 0 1 0-4 0"),
        }
    }
    html! { <g>{ paths(&lines) }</g> }
}

/// Adds an arrowhead to a path that ends at `to`.
#[expect(clippy::cast_possible_truncation, reason = "a few pixels")]
fn head(shape: &mut String, from: Point, to: Point) {
    let (dx, dy) = (f64::from(to.0 - from.0), f64::from(to.1 - from.1));
    let scale = 8.0 / dx.hypot(dy).max(1.0);
    for side in [0.45, -0.45] {
        let (x, y) = ((-dx - side * dy) * scale, (side * dx - dy) * scale);
        // Writing to a string cannot fail.
        let _ = write!(shape, "M{} {}l{} {}", to.0, to.1, x.round() as i32, y.round() as i32);
    }
}

/// Draws each request as a bar on its client's lane, from its start to its reply, with what was asked and answered.
fn bars(arrows: &[Arrow<'_>], end: i32, is_numbered: bool) -> Html {
    let all = requests(arrows);
    let order = is_numbered.then(|| order(&all)).flatten().unwrap_or_default();
    let mut taken: Vec<(i32, f64, f64)> = Vec::new();
    let bar = |(place, request): (usize, &Request<'_>)| {
        let ((left, y), right) =
            (request.asked.from, request.answered.map_or(end, |(answer, _)| answer.to.0));
        let text = request_text(request);
        // A text that would overlap a newer one goes below the lane.
        let half = ems(&text) * 7.0 + 3.0;
        let x = f64::from(left.midpoint(right)).min(f64::from(end + 30) - half).max(half);
        let is_free = |line: &i32| {
            !taken.iter().any(|(own, from, to)| own == line && x - half < *to && *from < x + half)
        };
        let line = [y - 9, y + 18].into_iter().find(is_free);
        taken.extend(line.map(|line| (line, x - half, x + half)));
        html! {
            <>
                <path
                    class={classes!("request", request.answered.is_none().then_some("open"))}
                    d={format!("M{left} {y}H{}", right.max(left + 2))}
                />
                if let Some(line) = line {
                    <text class="word" x={format!("{x:.0}")} y={line.to_string()}>{ text }</text>
                }
                if let Some(number) = order.iter().position(|own| *own == place) {
                    <g class="turn" transform={format!("translate({x:.0} {})", y + 8)}>
                        <circle r="12" />
                        <text>{ number + 1 }</text>
                    </g>
                }
            </>
        }
    };
    html! { <g>{ for all.iter().enumerate().rev().take(REQUESTS_MAX).map(bar) }</g> }
}

fn request_text(Request { label, answered, .. }: &Request<'_>) -> String {
    let asked = if let Label::Put { value, .. } = label {
        short_value(value)
    } else {
        halves(label)[0].trim().to_owned()
    };
    match answered {
        Some((_, Reply::Read(Some(value)))) => format!("{asked}: {}", short_value(&value.text)),
        Some((_, reply)) => format!("{asked}: {}", words::reply(reply)),
        None => asked,
    }
}

/// Draws what a card has below its headline: the term, the other fields, and the command or reply.
pub(crate) fn fields(engine: &EngineText, card: &MessageCard, palette: &Palette) -> Html {
    let has_term =
        card.term > 0 && matches!(card.hop.class, MessageClass::Vote | MessageClass::Heartbeat);
    html! {
        <span class="payload">
            if has_term {
                <span class={tint(card.term)}>{ engine.term_named(card.term) }</span>
            }
            if !card.fields.is_empty() {
                <span class="fields">{ card.fields.html() }</span>
            }
            { card.command.as_ref().map(|label| command(label, color_of(label, palette))) }
            if let Some(Tag::Reply(reply)) = &card.hop.tag {
                if let Reply::Read(Some(value)) = reply {
                    { pill(&value.text, value.color) }
                } else {
                    <b>{ words::reply(reply) }</b>
                }
            }
        </span>
    }
}

fn readout(engine: &EngineText, props: &Props) -> Html {
    let Some(card) = &props.card else {
        return html! { <span class="quiet">{ words::PICK_MESSAGE.html() }</span> };
    };
    let name = |party: Party| {
        let part = if let Party::Server(node) = party {
            props.nodes.get(node.index()).map(Part::of)
        } else {
            None
        };
        html! {
            <>
                { part.map(role_inline) }
                <b>{ words::party(party) }</b>
            </>
        }
    };
    // The diagram knows the end of a message that is still in flight at the shown time.
    let hop = props.view.hops.iter().find(|hop| hop.id == card.hop.id).unwrap_or(&card.hop);
    html! {
        <>
            <span class="ends">{ name(hop.from) }{ "→" }{ name(hop.to) }</span>
            <b>{ card.headline.html() }</b>
            { fields(engine, card, &props.palette) }
            if matches!(hop.fate, Fate::LostOnTheWay | Fate::LostAtReceiver) {
                <span class="broken">{ words::LOST.html() }</span>
            }
            <small>
                { words::name_in_paper(&card.kind).map(|name| name + " · ") }
                { &card.kind }
            </small>
        </>
    }
}
