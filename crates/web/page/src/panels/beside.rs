//! Shows a story's run with and without its injected bugs at the same virtual time: servers, logs and responses.

use std::rc::Rc;

use sim_view::{ClientView, SideView};
use yew::prelude::*;

use crate::model::page::Page;
use crate::model::view_model::{Part, ViewModel};
use crate::words;

use super::cluster_view::{ClusterDiagram, Purpose};
use super::logs::{Logs, Setting};
use super::text::{around, within};
use super::tile::halves;
use crate::model::cluster::motion::SharedMotion;

/// Draws both runs with the same columns, if the frame has two.
pub(crate) fn beside(page: &Page, scene: &ViewModel, motion: &SharedMotion) -> Option<Html> {
    let [here, there] = &scene.sides[..] else { return None };
    let scenes = [here, there].map(|side| ViewModel {
        nodes: Rc::new(side.nodes.clone()),
        logs: Rc::new(side.logs.clone()),
        annotations: Rc::new(side.annotations.clone()),
        leader: side
            .nodes
            .iter()
            .filter(|node| Part::of(node) == Part::Leader)
            .max_by_key(|node| node.term)
            .map(|node| node.node),
        // Only the open run has sessions in the frame.
        server: None,
        trail: None,
        clients: Rc::default(),
        ..scene.clone()
    });
    let run = |at: usize, motion: Option<SharedMotion>| {
        let side = &scene.sides[at];
        let logs = page.cluster(&scenes[at]).map_or_default(|mut cluster| {
            cluster.twin = scenes[1 - at].logs.clone();
            cluster.has_two_strips = false;
            html! { <Logs cluster={Rc::new(cluster)} setting={Setting::Guided} transits={None} /> }
        });
        around(
            "article",
            if side.is_behind { "behind" } else { "" },
            vec![
                within("h2", "", [words::WITH_BUG, words::WITHOUT_BUG][at]),
                html! { <ClusterDiagram scene={scenes[at].clone()} {motion} purpose={Purpose::Picture} /> },
                logs,
                verdict(side),
            ],
        )
    };
    Some(around("div", "beside", vec![run(0, Some(motion.clone())), run(1, None)]))
}

fn verdict(side: &SideView) -> Html {
    let [requests, invariants] = words::logs::side_facts(side);
    let class = if side.broken.is_empty() { "summary holds" } else { "summary violated" };
    // Counts would mix the story's own reads with the write that it is about.
    let clients = &side.annotations.clients;
    let outcome = |one: &ClientView| {
        format!("{} → {}", halves(&one.label).concat(), words::reply(&one.reply))
    };
    let is_few = !clients.is_empty() && clients.iter().all(|one| one.requests == 1);
    let requests = if is_few {
        clients.iter().map(outcome).collect::<Vec<_>>().join(" · ")
    } else {
        requests
    };
    around("p", class, vec![within("b", "", invariants), within("span", "", requests)])
}
