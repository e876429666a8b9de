//! Pairs each client request in the diagram with its reply, and finds an order in which they can have taken effect.

use sim_view::{Label, Reply, Tag};

use super::diagram::Arrow;

/// A request from its start to its reply.
pub(crate) struct Request<'a> {
    pub(crate) asked: &'a Arrow<'a>,
    pub(crate) label: &'a Label,
    /// The reply and its arrow, once it has arrived.
    pub(crate) answered: Option<(&'a Arrow<'a>, &'a Reply)>,
}

/// Returns the requests that have a label, in the order of their starts.
pub(crate) fn requests<'a>(arrows: &'a [Arrow<'a>]) -> Vec<Request<'a>> {
    let request = |asked: &'a Arrow<'a>| {
        let Tag::Request(label) = asked.hop.tag.as_ref()? else { return None };
        let answer = arrows.iter().find(|other| other.hop.answers(asked.hop) && other.is_over);
        let answered = answer.and_then(|answer| match answer.hop.tag.as_ref()? {
            Tag::Reply(reply) => Some((answer, reply)),
            Tag::Request(_) => None,
        });
        Some(Request { asked, label, answered })
    };
    arrows.iter().filter_map(request).collect()
}

/// Returns the positions of the requests in an order that explains every reply and respects real time. Only one order is
/// tried: the writes as they started, each followed by the reads of its value.
pub(crate) fn order(requests: &[Request<'_>]) -> Option<Vec<usize>> {
    let reads = |value: &str, request: &Request<'_>| matches!(request.answered, Some((_, Reply::Read(Some(read)))) if read.text == value);
    let mut order = Vec::new();
    for (place, request) in requests.iter().enumerate() {
        let Label::Put { value, .. } = request.label else { continue };
        order.push(place);
        order.extend((0..requests.len()).filter(|other| reads(value, &requests[*other])));
    }
    let ends_before = |one: usize, other: usize| {
        requests[one]
            .answered
            .is_some_and(|(answer, _)| answer.hop.ends_ns < requests[other].asked.hop.sent_ns)
    };
    let is_in_time = (0..order.len())
        .all(|at| order[..at].iter().all(|earlier| !ends_before(order[at], *earlier)));
    let is_whole =
        order.len() == requests.len() && (0..requests.len()).all(|place| order.contains(&place));
    (is_whole && is_in_time).then_some(order)
}

#[cfg(test)]
mod tests {
    use sim::{Scenario, World};
    use sim_tools::timeline::Timeline;
    use sim_view::Node;

    use super::*;
    use crate::model::diagram::Chart;

    #[test]
    fn requests_have_an_order_until_a_read_is_stale() {
        let scenario =
            Scenario::parse(include_str!("../../../../../www/scenarios/find-the-order.scn"))
                .unwrap();
        let mut timeline = Timeline::new(World::of_scenario(&scenario));
        let mut order_at = |step| {
            while timeline.shown().is_before_note(step) && timeline.step().is_some() {}
            let view = sim_tools::viewer::diagram(timeline.shown());
            let chart =
                Chart::new(&view, &[Node(1), Node(2), Node(3)], view.until_ns, None, (600, 400));
            order(&requests(&chart.arrows(0..i32::MAX, None)))
        };
        // The read of red starts after the write of blue, and takes effect before it.
        assert_eq!(order_at(6), Some(vec![0, 2, 1, 3]));
        assert_eq!(order_at(7), None);
    }
}
