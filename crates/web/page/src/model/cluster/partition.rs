//! Places the lines between the sides of a partition. The servers keep their places, unless a side is not contiguous.

use sim_view::Node;

use super::geometry::{Line, Point};
use super::ring::Ring;

/// Far enough to leave any picture.
const FAR: f64 = 4_000.0;

/// Returns the servers in the order of their places. In a row, the last server is no neighbor of the first.
pub(super) fn order(servers: usize, groups: &[Vec<Node>], is_row: bool) -> Vec<usize> {
    let mut order: Vec<usize> = (0..servers).collect();
    let gaps = gaps(&order, groups, is_row).count();
    if gaps + usize::from(is_row) > groups.len() {
        ordered::sort_by_key(&mut order, |server| (side(groups, *server), *server));
    }
    order
}

fn side(groups: &[Vec<Node>], server: usize) -> Option<usize> {
    groups.iter().position(|group| group.contains(&Node::at(server)))
}

/// Returns the neighbors that are on different sides, clockwise.
fn gaps(
    order: &[usize],
    groups: &[Vec<Node>],
    is_row: bool,
) -> impl Iterator<Item = (usize, usize)> {
    let next = order.iter().skip(1).chain(order.first().filter(|_| !is_row));
    let pairs = order.iter().copied().zip(next.copied());
    pairs.filter(|(one, next)| groups.len() > 1 && side(groups, *one) != side(groups, *next))
}

/// Returns the lines between the sides: one straight line if it misses all servers, or else lines from the middle.
pub(super) fn walls(ring: &Ring, order: &[usize], groups: &[Vec<Node>], is_row: bool) -> Vec<Line> {
    let exit = |(one, next): (usize, usize)| {
        let (from, to) = (ring.places[one], ring.places[next]);
        let middle = from.towards(to, 0.5);
        let outwards = Point { x: middle.x + to.y - from.y, y: middle.y + from.x - to.x };
        Line { from: middle, to: outwards }
    };
    let exits: Vec<Line> = gaps(order, groups, is_row).map(exit).collect();
    if is_row || order.len() == 2 {
        return exits
            .iter()
            .take(order.len().saturating_sub(1))
            .map(|exit| exit.extended(FAR, FAR))
            .collect();
    }
    if let [one, other] = exits[..] {
        let straight = Line { from: one.from, to: other.from }.extended(FAR, FAR);
        if ring.places.iter().all(|place| straight.distance(*place) > ring.radius + 10.0) {
            return vec![straight];
        }
    }
    let spoke =
        |exit: &Line| [Line { from: ring.center(), to: exit.from }, exit.extended(0.0, FAR)];
    exits.iter().flat_map(spoke).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::cluster::geometry::Extent;
    use crate::model::cluster::ring::Style;

    const DESK: Extent = Extent { width: 760.0, height: 440.0 };
    const ROW: Extent = Extent { width: 390.0, height: 160.0 };

    /// Puts each server on the side that its digit names.
    fn groups(sides: &str) -> Vec<Vec<Node>> {
        let members = |side| {
            (0..)
                .zip(sides.bytes())
                .filter(|(_, own)| *own == side)
                .map(|(at, _)| Node::at(at))
                .collect()
        };
        (b'0'..=sides.bytes().max().unwrap()).map(members).collect()
    }

    #[test]
    fn partition_moves_no_server_if_its_sides_are_contiguous() {
        for sides in ["01", "011", "010", "001", "00111", "01110", "0011000", "01122"] {
            let places =
                |groups: &[Vec<Node>]| Ring::new(sides.len(), groups, DESK, Style::Plain).places;
            assert_eq!(places(&groups(sides)), places(&[]), "{sides}");
        }
    }

    #[test]
    fn partition_has_a_line_between_any_two_sides_and_through_no_server() {
        for stage in [DESK, Extent { width: 390.0, height: 250.0 }, ROW] {
            for sides in [
                "01", "011", "010", "012", "0101", "00111", "01010", "01111", "01234", "0111111",
                "0120120",
            ] {
                if stage == ROW && sides.len() > 5 {
                    continue;
                }
                let groups = groups(sides);
                let ring = Ring::new(sides.len(), &groups, stage, Style::Plain);
                for (one, place) in ring.places.iter().enumerate() {
                    assert!(
                        ring.walls.iter().all(|wall| wall.distance(*place) > ring.radius),
                        "{sides} on {stage:?}"
                    );
                    for other in
                        (0..one).filter(|other| side(&groups, *other) != side(&groups, one))
                    {
                        assert!(
                            ring.is_walled_off(*place, ring.places[other]),
                            "{sides} on {stage:?}"
                        );
                    }
                }
            }
        }
    }
}
