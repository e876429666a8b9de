//! Cuts and restores the link between two servers, which a click in the workbench's ring has chosen.

use sim_view::Node;
use web_sys::Element;
use yew::prelude::*;

use super::acts::Placed;
use crate::actions::Actions;
use crate::model::cluster::geometry::{Point, px};
use crate::model::cluster::ring::Ring;
use crate::words;

/// The attribute in which a link has the numbers of its servers.
const LINK: &str = "data-link";
/// Half the length of the bar that ends a cut direction.
const BAR: f64 = 7.0;

/// Returns the link that a click has hit.
pub(super) fn clicked(event: &MouseEvent) -> Option<(Node, Node)> {
    let numbers = event.target_dyn_into::<Element>()?.get_attribute(LINK)?;
    let (one, other) = numbers.split_once(' ')?;
    Some((Node(one.parse().ok()?), Node(other.parse().ok()?)))
}

/// Draws each cut direction as a line from its sender that ends at a bar.
pub(super) fn marks(ring: &Ring, cuts: &[(Node, Node)]) -> Html {
    let mark = |(sender, receiver): &(Node, Node)| {
        let (from, to) = ring.lane(sender.index(), receiver.index())?;
        let end = from.towards(to, 0.44);
        let scale = BAR / from.distance(to).max(1.0);
        let across = Point { x: (to.y - from.y) * scale, y: (from.x - to.x) * scale };
        let bar = [1.0, -1.0]
            .map(|side| Point { x: end.x + side * across.x, y: end.y + side * across.y });
        let [from, end, left, right] =
            [from, end, bar[0], bar[1]].map(|it| format!("{} {}", px(it.x), px(it.y)));
        Some(format!("M{from}L{end}M{left}L{right}"))
    };
    html! {
        if !cuts.is_empty() {
            <path class="cuts" d={cuts.iter().filter_map(mark).collect::<String>()} />
        }
    }
}

/// Draws what can be done with a link. Each choice closes it.
pub(super) fn choices(
    actions: &Actions,
    ring: &Ring,
    (one, other): (Node, Node),
    cuts: &[(Node, Node)],
    close: &Callback<()>,
) -> Html {
    let Some((from, to)) = ring.lane(one.index(), other.index()) else { return Html::default() };
    let open: Vec<_> =
        [(one, other), (other, one)].into_iter().filter(|way| !cuts.contains(way)).collect();
    let mut lines = Vec::new();
    if open.len() == 2 {
        lines.push((words::cut_link(one, other), format!("cut {one}<->{other}")));
    }
    let one_way =
        |(from, to): &(Node, Node)| (words::cut_direction(*from, *to), format!("cut {from}->{to}"));
    lines.extend(open.iter().map(one_way));
    if open.len() < 2 {
        lines.push((words::restore_link(one, other), format!("repair {one}<->{other}")));
    }
    let choice = |(label, line): (String, String)| {
        let close = close.clone();
        let onclick = actions.clicking(move |actions| {
            close.emit(());
            actions.perform(line.clone());
        });
        html! { <button class="plain" {onclick}>{ label }</button> }
    };
    html! {
        <Placed
            key={format!("{one} {other}")}
            class="link-choices"
            label={words::link(one, other)}
            at={ring.share(from.towards(to, 0.5))}
            takes_focus=true
        >
            { for lines.into_iter().map(choice) }
        </Placed>
    }
}
