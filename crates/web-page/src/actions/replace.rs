//! Brings back a server that cannot start, with the commands that an operator would use. The console shows each of them.

use sim_view::Node;
use web_protocol::{Answer, Command};

use super::Actions;

/// Starts a server with an empty disk. `rejoins` first removes and adds it as a member, which etcd requires.
pub(crate) fn replace(actions: &Actions, node: Node, rejoins: bool) {
    let actions = actions.clone();
    actions.send(Command::Play { speed: None });
    wasm_bindgen_futures::spawn_local(async move {
        if rejoins {
            // An earlier attempt may have removed it already.
            run(&actions, format!("member remove {node}")).await;
            if !run(&actions, format!("member add {node}")).await {
                return;
            }
        }
        run(&actions, format!("wipe {node}")).await;
        run(&actions, format!("restart {node}")).await;
    });
}

/// Runs a line in the console, and returns whether it succeeded.
async fn run(actions: &Actions, line: String) -> bool {
    // The leader knows best which members are down.
    let at = actions.page().scene.as_ref().and_then(|scene| scene.leader);
    let reply = actions.request(|id| Command::Console { id, at, line, drive: false }).await;
    matches!(reply, Ok(Answer::Console(answer)) if answer.ok)
}
