//! The ZooKeeper settings whose default differs for external clients.
//!
//! They are written into the `cluster` line, so a recording, a link and the web app replay with the same values. A value
//! that the scenario sets is kept.

use std::time::{SystemTime, UNIX_EPOCH};

use sim::engine::zookeeper::Ask;
use sim::engine::{Command, Settings};
use sim::scenario::{ClientAction, ClientCall, ExternalAction, MILLISECOND_NS, Statement};
use sim::{Action, Scenario};
use zookeeper::request::{CreateMode, Request, Write};
use zookeeper::server::ClientMessage;

/// Fills in the ZooKeeper settings that the scenario does not set.
pub(crate) fn set_defaults(scenario: &mut Scenario) {
    let Settings::Zookeeper(mut settings) = scenario.cluster.engine.clone() else { return };
    // A client that passes here must not fail on a real server with default settings.
    settings.extended_types.get_or_insert_with(|| creates_ttl_node(scenario));
    if settings.is_reconfig_enabled {
        // Curator would replace its whole server list with these addresses, where nothing listens.
        settings.stores_client_addresses.get_or_insert(false);
    }
    settings.start_time_ms.get_or_insert_with(|| start_time_ms(scenario));
    scenario.cluster.engine = Settings::Zookeeper(settings);
}

/// Startup takes virtual time but no real time. A trial startup measures it, so that the servers' clocks are right when
/// the ports open.
fn start_time_ms(scenario: &Scenario) -> u64 {
    let startup_ms = crate::driver::ready_world(scenario).now_ns() / MILLISECOND_NS;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(now.as_millis()).unwrap_or(u64::MAX).saturating_sub(startup_ms)
}

fn creates_ttl_node(scenario: &Scenario) -> bool {
    scenario.lines.iter().any(|line| match &line.statement {
        Statement::At(
            _,
            Action::Client(ClientAction { command: Command::Zookeeper(command), .. })
            | Action::External(ExternalAction {
                does: ClientCall::Ask { command: Command::Zookeeper(command), .. },
                ..
            }),
        ) => has_ttl(&command.ask),
        Statement::At(..)
        | Statement::Say(..)
        | Statement::AtEnd(_)
        | Statement::Comment(_)
        | Statement::End(_) => false,
    })
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other commands create no node")]
fn has_ttl(ask: &Ask) -> bool {
    match ask {
        Ask::Create(create) => create.ttl_ms != 0,
        Ask::Multi(operations) => operations.iter().any(has_ttl),
        Ask::Call(call) => match call.message() {
            ClientMessage::Request { request: Request::Write(write), .. } => is_ttl_create(write),
            ClientMessage::Request { request: Request::Multi(writes), .. } => {
                writes.iter().any(is_ttl_create)
            }
            _ => false,
        },
        _ => false,
    }
}

fn is_ttl_create(write: &Write) -> bool {
    let Write::Create { node, .. } = write else { return false };
    matches!(
        node.mode,
        CreateMode::PersistentWithTtl { .. } | CreateMode::PersistentSequentialWithTtl { .. }
    )
}
