//! Shows a story's run with and without its injected bugs at the same virtual time: servers, logs and responses.

use std::rc::Rc;

use sim_view::{ClientView, SideView};
use yew::prelude::*;

use crate::model::logs::{Column, columns};
use crate::model::view_model::{Part, ViewModel};
use crate::words::{self, EngineText};

use super::cluster_view::{ClusterDiagram, Purpose};
use super::glyph::role_inline;
use super::logs::Cluster;
use super::text::{around, within};
use super::tile::halves;
use crate::model::cluster::motion::SharedMotion;

/// Draws both runs with the same columns, if the frame has two. `point` adds what a story highlights.
pub(crate) fn beside(
    engine: &EngineText,
    scene: &ViewModel,
    motion: &SharedMotion,
    point: &dyn Fn(&mut Cluster),
) -> Option<Html> {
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
    let mut clusters = scenes.each_ref().map(Cluster::of);
    clusters.iter_mut().for_each(point);
    let columns = columns(&[clusters[0].logs(), clusters[1].logs()].concat(), clusters[0].focus);
    let run = |at: usize, motion: Option<SharedMotion>| {
        let side = &scene.sides[at];
        around(
            "article",
            if side.is_behind { "behind" } else { "" },
            vec![
                within("h2", "", [words::WITH_BUG, words::WITHOUT_BUG][at]),
                html! { <ClusterDiagram scene={scenes[at].clone()} {motion} purpose={Purpose::Picture} /> },
                around(
                    "div",
                    "logs",
                    vec![
                        logs(engine, &columns, side, &clusters[at], &clusters[1 - at]),
                        verdict(side),
                    ],
                ),
            ],
        )
    };
    Some(around("div", "beside", vec![run(0, Some(motion.clone())), run(1, None)]))
}

/// For an engine without a Logs panel, draws one line per server.
fn logs(
    engine: &EngineText,
    columns: &[Column],
    side: &SideView,
    cluster: &Cluster,
    twin: &Cluster,
) -> Html {
    if !columns.is_empty() {
        return cluster.table(columns, None, Some(twin));
    }
    let row = |node| {
        let name = around("span", "", vec![role_inline(Part::of(node)), (&node.name).into()]);
        around("div", "logs-row", vec![name, within("span", "", engine.server_fine(node))])
    };
    side.nodes.iter().map(row).collect()
}

fn verdict(side: &SideView) -> Html {
    let [requests, invariants] = words::side_facts(side);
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
