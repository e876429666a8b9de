//! Prints how to start a member that a client has added with `MemberAdd`.

use etcd::request::Reply;
use sim::World;
use sim::machine::Machine;

use crate::client::Client;
use crate::terminal::warn;

/// Prints the next step, if this is the reply to `MemberAdd`.
pub(super) fn announce(client: &Client, reply: &Reply) {
    let Reply::MemberChange(change) = reply else { return };
    let Some(added) = &change.member else { return };
    let names: Vec<String> = change.members.iter().map(|member| member.name.clone()).collect();
    if let Ok(step) = client.port.driver.inspect(|world| next_step(world, &names, &added.peer_urls))
    {
        warn(format_args!("a client added member {:x}; {step}", added.id));
    }
}

/// `names` lists the members that have started.
fn next_step(world: &World, names: &[String], urls: &[String]) -> String {
    let free = world.machines().iter().filter(|one| !names.contains(&one.node().to_string()));
    let is_named = |one: &&Machine| urls.contains(&format!("http://{}:2380", one.node()));
    let Some(machine) = free.clone().find(is_named).or_else(|| free.clone().next()) else {
        let nodes = world.machines().len();
        return format!(
            "no machine is free to run it; start `serve` with a scenario that has \
             `cluster etcd nodes={} members={nodes}`",
            nodes + 1
        );
    };
    let node = machine.node();
    if machine.has_log() {
        format!("start it with `wipe {node}` and `restart {node}`")
    } else {
        format!("start it with `restart {node}`")
    }
}
