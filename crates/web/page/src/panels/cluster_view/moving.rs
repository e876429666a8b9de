//! Animates messages and timers at up to 60 frames per second, bypassing the virtual DOM.
//!
//! The component renders two empty groups once. Each repaint reuses the previous elements, moves them through their
//! transform objects, and sets an attribute only if it has changed. While nothing moves, there are no repaints.

use std::cell::RefCell;
use std::rc::Rc;

use gloo::render::{AnimationFrame, request_animation_frame};
use gloo::timers::callback::Timeout;
use ordered::Map;
use sim_view::{Client, ClientsView, Endpoint, NodeView, Party};
use wasm_bindgen::JsCast;
use web_sys::{Document, Element, MediaQueryList, SvgGraphicsElement, SvgTransform, SvgsvgElement};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::{Actions, browser};
use crate::model::page::PageEvent;
use crate::model::view_model::Part;
use crate::panels::glyph::message_path;
use web_protocol::{Command, Playback};

use super::geometry::{Extent, Point};
use super::motion::{MessageStyle, Motion, Repaint, SharedMotion, run_out};
use super::ring::Ring;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) ring: Rc<Ring>,
    pub(super) clients: Rc<ClientsView>,
    pub(super) motion: SharedMotion,
    pub(super) nodes: Rc<Vec<NodeView>>,
    pub(super) tick_ns: u64,
    /// The pause between two repaints of an idle cluster, in milliseconds.
    pub(super) idle_pause_ms: u32,
    /// The frame's event, time and playback. A change of them starts the repaints.
    pub(super) frame: (u64, u64, Playback),
    /// The servers. Messages pass below their labels, and timers are drawn over their discs.
    pub(super) children: Html,
}

#[component]
pub(super) fn Moving(props: &Props) -> Html {
    use_language();
    let (timers, messages) = (use_node_ref(), use_node_ref());
    let painter = use_mut_ref(|| None::<Rc<Painter>>);
    let cast = Positions {
        ring: Rc::clone(&props.ring),
        clients: Rc::clone(&props.clients),
        nodes: Rc::clone(&props.nodes),
        tick_ns: props.tick_ns,
    };
    let (motion, groups) = (props.motion.clone(), (timers.clone(), messages.clone()));
    let idle_pause_ms = props.idle_pause_ms;
    use_effect(move || {
        let mut painter = painter.borrow_mut();
        *painter =
            painter.take().or_else(|| Painter::new(&groups.0, &groups.1, motion, idle_pause_ms));
        if let Some(painter) = &*painter {
            painter.show(cast);
        }
    });
    html! {
        <>
            <g ref={messages} aria-hidden="true" />
            { props.children.clone() }
            <g ref={timers} aria-hidden="true" />
        </>
    }
}

/// The servers' positions from the last render.
struct Positions {
    ring: Rc<Ring>,
    clients: Rc<ClientsView>,
    nodes: Rc<Vec<NodeView>>,
    tick_ns: u64,
}

/// The drawing loop; ends when dropped.
struct Painter {
    groups: RefCell<SvgGroups>,
    motion: SharedMotion,
    idle_pause_ms: u32,
    cast: RefCell<Option<Positions>>,
    frame: RefCell<Option<AnimationFrame>>,
    pause: RefCell<Option<Timeout>>,
}

impl Painter {
    fn new(
        timers: &NodeRef,
        messages: &NodeRef,
        motion: SharedMotion,
        idle_pause_ms: u32,
    ) -> Option<Rc<Painter>> {
        let groups = RefCell::new(SvgGroups::new(timers.cast()?, messages.cast()?)?);
        let (cast, frame, pause) = Default::default();
        Some(Rc::new(Painter { groups, motion, idle_pause_ms, cast, frame, pause }))
    }

    /// Draws right after a render, so that the browser paints both at once.
    fn show(self: &Rc<Self>, cast: Positions) {
        self.cast.replace(Some(cast));
        if self.frame.borrow().is_none() {
            self.paint();
        }
    }

    fn paint(self: &Rc<Self>) {
        let mut motion = self.motion.hold();
        if let Some(cast) = &*self.cast.borrow() {
            self.groups.borrow_mut().draw(cast, &mut motion, browser::now_ms());
        }
        let (painter, next) = (Rc::downgrade(self), motion.next_repaint());
        let again = move || painter.upgrade().iter().for_each(Painter::paint);
        let (frame, pause) = match next {
            Repaint::AtOnce => (Some(request_animation_frame(move |_| again())), None),
            Repaint::Soon => (None, Some(Timeout::new(self.idle_pause_ms, again))),
            Repaint::Never => (None, None),
        };
        (*self.frame.borrow_mut(), *self.pause.borrow_mut()) = (frame, pause);
    }
}

/// The two groups and the elements in them.
struct SvgGroups {
    document: Document,
    svg: SvgsvgElement,
    timers: Element,
    messages: Element,
    arcs: Vec<Arc>,
    /// The message elements, by flight ID.
    tokens: Map<u64, Token>,
    spare: Vec<Token>,
    /// The reduced-motion preference. If it is set, messages rest halfway and timers advance by whole ticks.
    less_motion: Option<MediaQueryList>,
}

/// With reduced motion, shorter flights are hidden because they would only flash. Flights at the default speed are
/// longer.
const FLASH_MS: f64 = 60.0;

/// The size of a caption. A message this close to another caption or to its servers shows only its letter.
const CAPTION: Extent = Extent { width: 116.0, height: 26.0 };
/// More simultaneous captions would be unreadable.
const CAPTIONS_MAX: usize = 8;
/// With more unused elements than this, a message takes one of any look.
const SPARE_MAX: usize = 32;

impl SvgGroups {
    fn new(timers: Element, messages: Element) -> Option<SvgGroups> {
        let document = timers.owner_document()?;
        let svg = timers.closest("svg").ok()??.dyn_into().ok()?;
        let less_motion =
            web_sys::window()?.match_media("(prefers-reduced-motion: reduce)").ok().flatten();
        Some(SvgGroups {
            document,
            svg,
            timers,
            messages,
            arcs: Vec::new(),
            tokens: Map::new(),
            spare: Vec::new(),
            less_motion,
        })
    }

    fn draw(&mut self, cast: &Positions, motion: &mut Motion, now_ms: f64) {
        motion.advance(now_ms);
        let still = self.less_motion.as_ref().is_some_and(MediaQueryList::matches);
        // Before the next tick a timer shows the ticks that have passed.
        self.draw_timers(
            cast,
            if still && motion.is_playing() { 0.0 } else { motion.display_ns() },
        );
        self.draw_messages(cast, motion, still);
    }

    fn draw_timers(&mut self, cast: &Positions, display_ns: f64) {
        while self.arcs.len() < cast.nodes.len() {
            let Some(arc) = Arc::new(&self.document, &self.timers) else { return };
            self.arcs.push(arc);
        }
        for (n, arc) in self.arcs.iter_mut().enumerate() {
            match (cast.nodes.get(n), cast.ring.places.get(n)) {
                (Some(node), Some(place)) => {
                    arc.stand(*place, cast.ring.radius + 5.0, Part::of(node));
                    arc.fill(Self::share(node, cast.tick_ns, display_ns));
                }
                _ => arc.fill(0.0),
            }
        }
    }

    fn share(node: &NodeView, tick_ns: u64, display_ns: f64) -> f64 {
        match Part::of(node) {
            Part::Follower | Part::Learner | Part::Candidate | Part::PreCandidate => {
                run_out(node.election, node.next_tick_ns, tick_ns, display_ns)
            }
            Part::Leader | Part::Booting | Part::New | Part::Down | Part::Failed => 0.0,
        }
    }

    /// A message keeps its element during its flight. Elements of arrived messages are reused.
    fn draw_messages(&mut self, cast: &Positions, motion: &Motion, still: bool) {
        let seen = |flight| !still || motion.visible_ms(flight) >= FLASH_MS;
        let mut captions: Vec<Point> = Vec::new();
        let flying: Map<u64, _> = motion
            .flying()
            .filter(|(flight, _)| seen(flight))
            .filter_map(|(flight, share)| {
                Some((flight.id, (flight, share, cast.way(flight.from, flight.to)?)))
            })
            .collect();
        let landed = self.tokens.extract_if(|id, _| !flying.contains_key(id));
        self.spare.extend(landed.map(|(_, token)| token));
        for &(flight, share, (from, to)) in flying.values() {
            let share = if still { 0.5 } else { share };
            let (look, at) = (motion.look(flight), from.towards(to, share));
            let Some(token) = self.token(flight.id, look) else { break };
            token.show(look, at);
            let is_near = |other: &Point| {
                (other.x - at.x).abs() < CAPTION.width && (other.y - at.y).abs() < CAPTION.height
            };
            let has_caption = !flight.caption.is_empty()
                && look != MessageStyle::LOST
                && captions.len() < CAPTIONS_MAX
                && at.distance(from).min(at.distance(to)) > CAPTION.width / 2.0
                && !captions.iter().any(is_near);
            captions.extend(has_caption.then_some(at));
            token.write(has_caption.then_some(&flight.caption));
        }
        self.spare.iter_mut().for_each(Token::hide);
    }

    fn token(&mut self, flight: u64, look: MessageStyle) -> Option<&mut Token> {
        if !self.tokens.contains_key(&flight) {
            let new = || Token::new(&self.document, &self.svg, &self.messages);
            // An element that already has the look needs no new style or layout.
            let alike = self.spare.iter().rposition(|token| token.look == Some(look));
            let reused = alike.or((self.spare.len() > SPARE_MAX).then_some(0));
            let mut token = reused.map(|at| self.spare.remove(at)).or_else(new)?;
            token.write(None);
            set(&token.group, FLIGHT, &flight.to_string());
            self.tokens.insert(flight, token);
        }
        self.tokens.get_mut(&flight)
    }
}

impl Positions {
    fn party(&self, endpoint: Endpoint) -> Option<Party> {
        Some(match endpoint {
            Endpoint::Node(node) => Party::Server(node),
            Endpoint::Client(0) => Party::Client(Client::Console),
            Endpoint::Named(name) => Party::Client(Client::Named(name)),
            Endpoint::Client(load) => Party::Client(Client::Load(load)),
            Endpoint::External(row) => Party::Client(Client::External(
                self.clients.external.get(usize::try_from(row).ok()?)?.number,
            )),
        })
    }

    fn way(&self, from: Endpoint, to: Endpoint) -> Option<(Point, Point)> {
        self.ring.way(self.party(from)?, self.party(to)?)
    }
}

/// The attribute by which a click finds its message.
const FLIGHT: &str = "data-flight";
/// Click tolerance in pixels, since messages are small and move.
const REACH: f64 = 16.0;
/// The click tolerance inside a server's disc, where most clicks are meant for the server.
const REACH_AT_SERVER: f64 = 9.0;

/// Selects the message at the pointer and pauses, since the message would otherwise disappear. Messages do not receive
/// pointer events; the servers below them do.
pub(super) fn picking(actions: &Actions) -> Callback<MouseEvent> {
    let actions = actions.clone();
    Callback::from(move |event: MouseEvent| {
        if let Some(flight) = message_at(&event) {
            actions.send(Command::Pause);
            actions.dispatch(PageEvent::Pick(Some(flight)));
        }
    })
}

fn message_at(event: &MouseEvent) -> Option<u64> {
    let clicked: Element = event.target()?.dyn_into().ok()?;
    let reach = if clicked.closest(".node").ok()?.is_some() { REACH_AT_SERVER } else { REACH };
    let stage = clicked.closest("svg").ok()??;
    let shown = stage.query_selector_all(&format!("[{FLIGHT}][visibility=visible]")).ok()?;
    let messages = (0..shown.length()).filter_map(|n| shown.get(n)?.dyn_into::<Element>().ok());
    let distance = |message: &Element| {
        // Its shape, without the caption.
        let area = message.first_element_child().unwrap_or_else(|| message.clone());
        let area = area.get_bounding_client_rect();
        let (x, y) = (area.left() + area.width() / 2.0, area.top() + area.height() / 2.0);
        (x - f64::from(event.client_x())).hypot(y - f64::from(event.client_y()))
    };
    let near = messages.map(|message| (distance(&message), message));
    let near = near.filter(|(distance, _)| *distance <= reach);
    let (_, nearest) = near.min_by(|(one, _), (other, _)| one.total_cmp(other))?;
    nearest.get_attribute(FLIGHT)?.parse().ok()
}

const SVG: &str = "http://www.w3.org/2000/svg";

/// A timer: a part of a circle around a server.
struct Arc {
    circle: Element,
    place: Point,
    radius: f64,
    part: Option<Part>,
    /// In thousandths of the circle.
    filled: i32,
}

impl Arc {
    fn new(document: &Document, group: &Element) -> Option<Arc> {
        let circle = document.create_element_ns(Some(SVG), "circle").ok()?;
        set(&circle, "pathLength", "1000");
        set(&circle, "stroke-dasharray", "0 1000");
        group.append_child(&circle).ok()?;
        Some(Arc { circle, place: Point::default(), radius: 0.0, part: None, filled: 0 })
    }

    fn stand(&mut self, place: Point, radius: f64, part: Part) {
        if self.place != place || (self.radius - radius).abs() > 0.01 {
            let Point { x, y } = place;
            set(&self.circle, "r", &format!("{radius:.1}"));
            set(&self.circle, "transform", &format!("translate({x:.1} {y:.1}) rotate(-90)"));
            (self.place, self.radius) = (place, radius);
        }
        if self.part != Some(part) {
            set(&self.circle, "class", &format!("timer {}", part.class()));
            self.part = Some(part);
        }
    }

    fn fill(&mut self, share: f64) {
        #[expect(clippy::cast_possible_truncation, reason = "between 0 and 1000")]
        let filled = (share * 250.0).round() as i32 * 4;
        if filled != self.filled {
            set(&self.circle, "stroke-dasharray", &format!("{filled} 1000"));
            self.filled = filled;
        }
    }
}

/// A message: a shape with a letter, and perhaps a caption.
struct Token {
    group: Element,
    shape: Element,
    letter: Element,
    caption: Element,
    has_caption: bool,
    transform: SvgTransform,
    look: Option<MessageStyle>,
    is_visible: bool,
}

impl Token {
    fn new(document: &Document, svg: &SvgsvgElement, layer: &Element) -> Option<Token> {
        let create = |name| document.create_element_ns(Some(SVG), name).ok();
        let (group, shape, letter) = (create("g")?, create("path")?, create("text")?);
        set(&shape, "class", "shape");
        group.append_child(&shape).ok()?;
        group.append_child(&letter).ok()?;
        let caption = create("text")?;
        set(&caption, "class", "caption");
        group.append_child(&caption).ok()?;
        layer.append_child(&group).ok()?;
        let graphics: &SvgGraphicsElement = group.dyn_ref()?;
        let transform =
            graphics.transform().base_val().initialize(&svg.create_svg_transform()).ok()?;
        Some(Token {
            group,
            shape,
            letter,
            caption,
            has_caption: false,
            transform,
            look: None,
            is_visible: false,
        })
    }

    #[expect(clippy::cast_possible_truncation, reason = "pixels of a screen")]
    fn show(&mut self, look: MessageStyle, at: Point) {
        if !std::mem::replace(&mut self.is_visible, true) {
            set(&self.group, "visibility", "visible");
        }
        if self.look != Some(look) {
            let reply = if look.reply { " reply" } else { "" };
            set(&self.group, "class", &format!("msg {}{reply}", look.class));
            set(&self.shape, "d", message_path(look.class));
            self.letter.set_text_content(Some(look.letter.encode_utf8(&mut [0; 4])));
            self.look = Some(look);
        }
        // This fails only for a read-only list.
        let _ = self.transform.set_translate(at.x as f32, at.y as f32);
    }

    fn write(&mut self, caption: Option<&str>) {
        if std::mem::replace(&mut self.has_caption, caption.is_some()) != caption.is_some() {
            self.caption.set_text_content(caption);
        }
    }

    fn hide(&mut self) {
        self.write(None);
        if std::mem::take(&mut self.is_visible) {
            set(&self.group, "visibility", "hidden");
        }
    }
}

fn set(element: &Element, name: &str, value: &str) {
    // This fails only for an invalid attribute name.
    let _ = element.set_attribute(name, value);
}
