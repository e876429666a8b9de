//! Draws the messages in flight, and finds the one under the pointer.
//!
//! Each message is a small picture of its own that a CSS transform moves, so its flight needs no layout. Elements are
//! reused. Messages too fast to read are dots in one path for each color, so a load adds no elements.

use std::fmt::Write;

use ordered::Map;
use wasm_bindgen::JsCast;
use web_sys::{Element, SvgElement};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::page::PageEvent;
use crate::panels::glyph::message_path;
use web_protocol::Command;

use super::moving::{append, set};
use crate::model::cluster::geometry::{Extent, Point};
use crate::model::cluster::motion::{Flight, MessageStyle, Motion};

/// A shorter flight would only flash. Flights at the default speed are longer.
const FLASH_MS: f64 = 60.0;
/// The size of a caption. A message this close to another caption or to its servers shows only its letter.
const CAPTION: Extent = Extent { width: 116.0, height: 26.0 };
/// More simultaneous captions would be unreadable.
const CAPTIONS_MAX: usize = 8;
/// With more unused elements than this, a message takes one of any look.
const SPARE_MAX: usize = 32;
/// The classes of messages that are drawn as dots when they are fast.
const DOTTED: [&str; 2] = ["append", "client"];

/// The elements of the messages.
pub(super) struct Flights {
    layer: Element,
    /// For each class in [`DOTTED`], its path and the dots in it.
    dots: Vec<(Element, String)>,
    /// The message elements, by flight ID.
    tokens: Map<u64, Token>,
    spare: Vec<Token>,
}

impl Flights {
    pub(super) fn new(layer: Element) -> Option<Flights> {
        let svg = append(&layer, "svg", "dots")?;
        let path = |class| Some((append(&svg, "path", class)?, String::new()));
        let dots = DOTTED.into_iter().map(path).collect::<Option<_>>()?;
        Some(Flights { layer, dots, tokens: Map::new(), spare: Vec::new() })
    }

    /// Draws each message between the ends that `way` returns. If `is_still`, messages rest halfway, and fast ones
    /// are hidden.
    pub(super) fn draw(
        &mut self,
        motion: &Motion,
        is_still: bool,
        way: impl Fn(&Flight) -> Option<(Point, Point)>,
    ) {
        let mut dots = DOTTED.map(|_| String::new());
        let mut shapes = Map::new();
        for (flight, share) in motion.flying() {
            let is_fast = motion.visible_ms(flight) < FLASH_MS;
            let Some((from, to)) = way(flight).filter(|_| !(is_still && is_fast)) else { continue };
            let (look, at) =
                (motion.look(flight), from.towards(to, if is_still { 0.5 } else { share }));
            if let Some(n) = DOTTED.iter().position(|class| is_fast && *class == look.class) {
                // Writing to a string cannot fail.
                let _ = write!(dots[n], "M{:.0} {:.0}h0", at.x, at.y);
            } else {
                let has_room = at.distance(from).min(at.distance(to)) > CAPTION.width / 2.0;
                let caption =
                    if has_room && look != MessageStyle::LOST { &*flight.caption } else { "" };
                shapes.insert(flight.id, Shape { look, at, caption });
            }
        }
        for ((path, drawn), now) in self.dots.iter_mut().zip(dots) {
            if *drawn != now {
                set(path, "d", &now);
                *drawn = now;
            }
        }
        self.draw_shapes(&shapes);
    }

    /// A message keeps its element during its flight.
    fn draw_shapes(&mut self, shapes: &Map<u64, Shape<'_>>) {
        let landed = self.tokens.extract_if(|id, _| !shapes.contains_key(id));
        self.spare.extend(landed.map(|(_, token)| token));
        let mut captions: Vec<Point> = Vec::new();
        for (&id, &Shape { look, at, caption }) in shapes {
            let Some(token) = self.token(id, look) else { break };
            token.show(look, at);
            let is_near = |other: &Point| {
                (other.x - at.x).abs() < CAPTION.width && (other.y - at.y).abs() < CAPTION.height
            };
            let has_caption = !caption.is_empty()
                && captions.len() < CAPTIONS_MAX
                && !captions.iter().any(is_near);
            captions.extend(has_caption.then_some(at));
            token.write(has_caption.then_some(caption));
        }
        self.spare.iter_mut().for_each(Token::hide);
    }

    fn token(&mut self, flight: u64, look: MessageStyle) -> Option<&mut Token> {
        if !self.tokens.contains_key(&flight) {
            // An element that already has the look needs no new style or layout.
            let alike = self.spare.iter().rposition(|token| token.look == Some(look));
            let reused = alike.or((self.spare.len() > SPARE_MAX).then_some(0));
            let mut token =
                reused.map(|at| self.spare.remove(at)).or_else(|| Token::new(&self.layer))?;
            token.write(None);
            set(&token.svg, FLIGHT, &flight.to_string());
            self.tokens.insert(flight, token);
        }
        self.tokens.get_mut(&flight)
    }
}

/// A message that is slow enough to read.
struct Shape<'a> {
    look: MessageStyle,
    at: Point,
    caption: &'a str,
}

/// The element of a message: a shape with a letter, and perhaps a caption.
struct Token {
    svg: SvgElement,
    shape: Element,
    letter: Element,
    caption: Element,
    has_caption: bool,
    look: Option<MessageStyle>,
    is_visible: bool,
}

impl Token {
    fn new(layer: &Element) -> Option<Token> {
        let svg = append(layer, "svg", "msg")?;
        // The size in stage.css, centered on the origin.
        set(&svg, "viewBox", "-12 -12 24 24");
        Some(Token {
            shape: append(&svg, "path", "shape")?,
            letter: append(&svg, "text", "letter")?,
            caption: append(&svg, "text", "caption")?,
            svg: svg.dyn_into().ok()?,
            has_caption: false,
            look: None,
            is_visible: false,
        })
    }

    fn show(&mut self, look: MessageStyle, at: Point) {
        if !std::mem::replace(&mut self.is_visible, true) {
            set(&self.svg, "visibility", "visible");
        }
        if self.look != Some(look) {
            let reply = if look.reply { " reply" } else { "" };
            set(&self.svg, "class", &format!("msg {}{reply}", look.class));
            set(&self.shape, "d", message_path(look.class));
            self.letter.set_text_content(Some(look.letter.encode_utf8(&mut [0; 4])));
            self.look = Some(look);
        }
        // This fails only for a read-only style.
        let _ = self.svg.style().set_property("translate", &format!("{:.1}px {:.1}px", at.x, at.y));
    }

    fn write(&mut self, caption: Option<&str>) {
        if std::mem::replace(&mut self.has_caption, caption.is_some()) != caption.is_some() {
            self.caption.set_text_content(caption);
        }
    }

    fn hide(&mut self) {
        self.write(None);
        if std::mem::take(&mut self.is_visible) {
            set(&self.svg, "visibility", "hidden");
        }
    }
}

/// The attribute by which a click finds its message.
const FLIGHT: &str = "data-flight";
/// Click tolerance in pixels, since messages are small and move.
const REACH: f64 = 16.0;
/// The click tolerance inside a server's disc, where most clicks are meant for the server.
const REACH_AT_SERVER: f64 = 9.0;

/// Selects the message at the pointer and pauses, since the message would otherwise disappear. Messages do not receive
/// pointer events; the servers below them do. Returns whether there is a message.
pub(super) fn pick(actions: &Actions, event: &MouseEvent) -> bool {
    let Some(flight) = message_at(event) else { return false };
    actions.send(Command::Pause);
    actions.dispatch(PageEvent::Pick(Some(flight)));
    true
}

fn message_at(event: &MouseEvent) -> Option<u64> {
    let clicked: Element = event.target()?.dyn_into().ok()?;
    let reach = if clicked.closest(".node").ok()?.is_some() { REACH_AT_SERVER } else { REACH };
    let stage = clicked.closest(".stage").ok()??;
    let shown = stage.query_selector_all(&format!("[{FLIGHT}][visibility=visible]")).ok()?;
    let messages = (0..shown.length()).filter_map(|n| shown.get(n)?.dyn_into::<Element>().ok());
    let distance = |message: &Element| {
        let area = message.get_bounding_client_rect();
        let (x, y) = (area.left() + area.width() / 2.0, area.top() + area.height() / 2.0);
        (x - f64::from(event.client_x())).hypot(y - f64::from(event.client_y()))
    };
    let near = messages.map(|message| (distance(&message), message));
    let near = near.filter(|(distance, _)| *distance <= reach);
    let (_, nearest) = near.min_by(|(one, _), (other, _)| one.total_cmp(other))?;
    nearest.get_attribute(FLIGHT)?.parse().ok()
}
