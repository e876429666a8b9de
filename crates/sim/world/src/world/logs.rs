//! Feeds the servers' logs and metrics. They are not part of the run, and only a world that is asked to keeps them.

use super::World;
use crate::base::Node;
use crate::engine::{Happening, Message, ServerLog, ServerLogs};
use crate::machine::Machine;
use crate::network::LossReason;
use crate::trace::TraceEvent;

impl World {
    /// Keeps each server's log and metrics from now on, if the engine has them.
    pub fn keep_logs(&mut self) {
        if self.spec.engine.engine().has_host {
            self.logs.get_or_insert_with(|| Box::new(ServerLogs::new(self.machines.len())));
        }
    }

    /// Returns a server's log and metrics, if they are kept.
    pub fn server_log(&self, node: Node) -> Option<&ServerLog> {
        self.logs.as_ref()?.of(node)
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "servers log few of the events")]
    pub(super) fn log_record(&mut self, what: &TraceEvent) {
        let World { logs: Some(logs), machines, host, clients, now_ns, .. } = self else { return };
        let machine = |node: &Node| &machines[node.index()];
        let mut log = |node: &Node, happening| logs.observe(*now_ns, machine(node), &happening);
        match what {
            TraceEvent::Booted(node, _) => log(node, Happening::Started(host.data_dir(*node))),
            TraceEvent::Reported(node, event) => log(node, Happening::Reported(event)),
            TraceEvent::SyncIssued(node, ticket, ends_ns) => {
                log(node, Happening::Syncs(*ticket, *ends_ns));
            }
            TraceEvent::Delivered { from, to, .. } => log(to, Happening::Heard(machine(from))),
            TraceEvent::Sent { from, message, .. } => log(from, Happening::Sent(message)),
            TraceEvent::Ticked(node) => log(node, Happening::Ticked),
            TraceEvent::Received(node, request) => {
                if let Some(operation) = clients.pending(*request) {
                    log(node, Happening::Asked(*request, &operation.command));
                }
            }
            TraceEvent::Replied(node, request) => log(node, Happening::Answered(*request)),
            TraceEvent::Ended { request, .. } => {
                for one in &*machines {
                    log(&one.node(), Happening::Abandoned(*request));
                }
            }
            TraceEvent::Died(gone, _) | TraceEvent::PowerCut { node: gone, .. } => {
                if let TraceEvent::Died(_, reason) = what {
                    log(gone, Happening::Exited(reason));
                }
                for node in machines.iter().filter(|one| one.is_up()).map(Machine::node) {
                    log(&node, Happening::Disconnected(machine(gone).member_id()));
                }
            }
            _ => {}
        }
    }

    pub(super) fn log_loss(
        &mut self,
        (from, to): (Node, Node),
        reason: LossReason,
        message: &Message,
    ) {
        let World { logs: Some(logs), machines, now_ns, .. } = self else { return };
        let (sender, receiver) = (&machines[from.index()], &machines[to.index()]);
        let mut log = |machine, happening| logs.observe(*now_ns, machine, &happening);
        match reason {
            LossReason::OtherCluster => {
                log(sender, Happening::Rejected(message.member(), receiver));
                log(receiver, Happening::Rejects(sender));
            }
            LossReason::ReceiverDown if receiver.is_up() => {
                log(receiver, Happening::Misaddressed(message.member()));
            }
            LossReason::ReceiverDown | LossReason::Partition => {}
            LossReason::Chance | LossReason::QueueFull | LossReason::ByHand => return,
        }
        log(sender, Happening::NotSent(message.member()));
    }
}
