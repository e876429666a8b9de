//! Decides which messages reach Raft, and adds to the outgoing messages what the recipient needs for that.

use raft::{EntryId, Message, MessageType, NodeId};

use super::identity::founded_twice;
use super::state::Standing;
use super::wire::{self, Body, Packet};
use super::{Replica, broken};
use crate::{Error, StateMachine};

impl<M: StateMachine> Replica<M> {
    pub(super) fn on_packet(&mut self, packet: Packet) -> Result<(), Error> {
        if !self.state.identity.accepts(packet.identity)? {
            return Ok(());
        }
        // A log from before cluster IDs, or from before its first election, may contradict a new cluster's log.
        let has_own_log = !self.state.identity.is_final && self.state.standing != Standing::Lost;
        if has_own_log && packet.identity.is_founding {
            return Err(founded_twice());
        }
        self.adopt_identity(&packet);
        self.note_sender(packet.from, packet.nonce, packet.is_current);
        match packet.body {
            Body::Raft(message, committed) => self.on_raft_message(message, committed),
            Body::Rejoin => self.on_rejoin(packet.from, packet.nonce),
            Body::Admit { nonce, term, index } if nonce == self.nonce => {
                self.on_admit(packet.from, packet.identity, term, index)
            }
            // It is for an earlier start of this replica.
            Body::Admit { .. } => Ok(()),
        }
    }

    fn adopt_identity(&mut self, packet: &Packet) {
        let is_from_leader = match &packet.body {
            Body::Raft(message, _) => is_from_leader(message) && message.term >= self.term(),
            Body::Admit { term, .. } => *term >= self.term(),
            Body::Rejoin => false,
        };
        let identity = &mut self.state.identity;
        if !identity.is_final && (packet.identity.is_final || is_from_leader) {
            identity.cluster = packet.identity.cluster;
            // One stray message must not bind an empty replica to another cluster for good.
            identity.is_final = packet.identity.is_final && self.state.standing != Standing::Lost;
        }
        if is_from_leader {
            identity.is_founding &= packet.identity.is_founding;
        }
    }

    fn on_raft_message(&mut self, mut message: Message, committed: EntryId) -> Result<(), Error> {
        // The target of a transfer may have lost its log since the leader chose it.
        let is_election = is_vote_request(&message) || message.msg_type == MessageType::TimeoutNow;
        if self.is_catching_up() && is_election {
            return Ok(());
        }
        // Raft rejects a lower term, which deposes that leader.
        let is_current_leader = is_from_leader(&message) && message.term >= self.term();
        if self.state.standing == Standing::Lost && is_current_leader {
            self.send_body(message.from, Body::Rejoin);
            return Ok(());
        }
        // The commit index in a heartbeat relies on acknowledgments, perhaps for entries that are lost. Only an entry
        // of the leader's own term proves that the logs match.
        let is_heartbeat = message.msg_type == MessageType::Heartbeat;
        if is_heartbeat && self.node.log().term(message.commit) != Ok(message.term) {
            message.commit = 0;
        }
        // The replica with the longest log may be unable to campaign. A removed leader may be the only replica with the
        // commit index of its removal, and a new voter may lack the commit index of its promotion.
        if committed.index > 0 {
            self.input(|node| node.report_committed(committed))?;
        }
        self.step(message)
    }

    pub(super) fn step(&mut self, message: Message) -> Result<(), Error> {
        self.input(|node| match node.step(message) {
            // A late response of a removed member.
            Err(raft::Error::StepPeerNotFound) => Ok(()),
            stepped => stepped,
        })
    }

    pub(super) fn send(&mut self, message: Message) -> Result<(), Error> {
        let is_response =
            matches!(message.msg_type, MessageType::PreVoteResp | MessageType::VoteResp);
        let mut committed = EntryId::default();
        if is_vote_request(&message) || is_response && message.reject {
            let log = self.node.log();
            let index = log.committed();
            committed = EntryId { term: log.term(index).map_err(broken)?, index };
        }
        self.send_body(message.to, Body::Raft(message, committed));
        Ok(())
    }

    /// Queues a message. Only a successful `work` releases it.
    pub(super) fn send_body(&mut self, to: NodeId, body: Body) {
        let packet = Packet {
            from: self.id(),
            to,
            nonce: self.nonce,
            identity: self.state.identity,
            is_current: self.state.standing == Standing::Current,
            body,
        };
        self.output.messages.push((to, wire::encode(&packet)));
    }
}

fn is_from_leader(message: &Message) -> bool {
    matches!(message.msg_type, MessageType::App | MessageType::Heartbeat | MessageType::Snap)
}

fn is_vote_request(message: &Message) -> bool {
    matches!(message.msg_type, MessageType::PreVote | MessageType::Vote)
}
