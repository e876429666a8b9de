//! Animates messages and timers at up to 60 frames per second, bypassing the virtual DOM.
//!
//! The component renders two empty layers once. Each repaint reuses the previous elements, and sets an attribute only
//! if it has changed. While nothing moves, there are no repaints.

use std::cell::RefCell;
use std::rc::Rc;

use gloo_render::{AnimationFrame, request_animation_frame};
use gloo_timers::callback::Timeout;
use sim_view::{Client, ClientsView, Endpoint, NodeView, Party};
use web_sys::{Element, MediaQueryList};
use yew::prelude::*;

use crate::actions::browser;
use crate::actions::language::use_language;
use crate::model::view_model::Part;
use web_protocol::Playback;

use super::flights::Flights;
use crate::model::cluster::geometry::Point;
use crate::model::cluster::motion::{Motion, Repaint, SharedMotion, run_out};
use crate::model::cluster::ring::Ring;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) ring: Rc<Ring>,
    /// CSS pixels for each unit of the ring.
    pub(super) scale: f64,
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
    use_effect_with((messages.clone(), props.scale), |(layer, scale)| {
        layer.cast().inspect(|layer| browser::set_style(layer, "scale", &scale.to_string()));
    });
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
            <div ref={messages} class="flights" aria-hidden="true" />
            <svg class="ring" viewBox={props.ring.stage.view_box()}>
                { props.children.clone() }
                <g ref={timers} aria-hidden="true" />
            </svg>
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
    groups: RefCell<Layers>,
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
        let groups = RefCell::new(Layers::new(timers.cast()?, messages.cast()?)?);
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

/// The elements that move.
struct Layers {
    timers: Element,
    arcs: Vec<Arc>,
    flights: Flights,
    /// The reduced-motion preference. If it is set, messages rest halfway and timers advance by whole ticks.
    less_motion: Option<MediaQueryList>,
}

impl Layers {
    fn new(timers: Element, messages: Element) -> Option<Layers> {
        let less_motion =
            web_sys::window()?.match_media("(prefers-reduced-motion: reduce)").ok().flatten();
        Some(Layers { timers, arcs: Vec::new(), flights: Flights::new(messages)?, less_motion })
    }

    fn draw(&mut self, cast: &Positions, motion: &mut Motion, now_ms: f64) {
        motion.advance(now_ms);
        let still = self.less_motion.as_ref().is_some_and(MediaQueryList::matches);
        // Before the next tick a timer shows the ticks that have passed.
        self.draw_timers(
            cast,
            if still && motion.is_playing() { 0.0 } else { motion.display_ns() },
        );
        self.flights.draw(motion, still, |flight| cast.way(flight.from, flight.to));
    }

    fn draw_timers(&mut self, cast: &Positions, display_ns: f64) {
        while self.arcs.len() < cast.nodes.len() {
            let Some(arc) = Arc::new(&self.timers) else { return };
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
    fn new(group: &Element) -> Option<Arc> {
        let circle = append(group, "circle", "timer")?;
        set(&circle, "pathLength", "1000");
        set(&circle, "stroke-dasharray", "0 1000");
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

/// Adds an SVG element to a parent.
pub(super) fn append(parent: &Element, name: &str, class: &str) -> Option<Element> {
    let element = parent.owner_document()?.create_element_ns(Some(SVG), name).ok()?;
    set(&element, "class", class);
    parent.append_child(&element).ok()?;
    Some(element)
}

pub(super) fn set(element: &Element, name: &str, value: &str) {
    // This fails only for an invalid attribute name.
    let _ = element.set_attribute(name, value);
}
