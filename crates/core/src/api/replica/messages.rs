//! Decides which messages reach Raft, and adds to the outgoing messages what the recipient needs for that.

use raft::{EntryId, Message, MessageType, NodeId};

use super::state::Standing;
use super::wire::{self, Body, Election, Packet};
use super::{Replica, broken};
use crate::{Error, StateMachine};

impl<M: StateMachine> Replica<M> {
    pub(super) fn on_packet(&mut self, packet: Packet) -> Result<(), Error> {
        if !self.state.identity.accepts(packet.identity)? {
            return Ok(());
        }
        self.adopt_identity(&packet);
        self.note_sender(packet.from, packet.nonce, packet.is_current);
        match packet.body {
            Body::Raft(message, election) => self.on_raft_message(message, election),
            Body::Hello { round, checksum } => {
                self.on_hello(packet.from, packet.nonce, round, checksum)
            }
            Body::Welcome { nonce, round } if nonce == self.nonce => {
                self.on_welcome(packet.from, packet.nonce, round)
            }
            Body::Rejoin => self.on_rejoin(packet.from, packet.nonce),
            Body::Admit { nonce, term, index } if nonce == self.nonce => {
                self.state.identity.founders = packet.identity.founders;
                self.on_admit(packet.from, term, index)
            }
            // It is for an earlier start of this replica.
            Body::Welcome { .. } | Body::Admit { .. } => Ok(()),
        }
    }

    fn adopt_identity(&mut self, packet: &Packet) {
        let is_from_leader = match &packet.body {
            Body::Raft(message, _) => is_from_leader(message) && message.term >= self.term(),
            Body::Admit { term, .. } => *term >= self.term(),
            Body::Hello { .. } | Body::Welcome { .. } | Body::Rejoin => false,
        };
        let identity = &mut self.state.identity;
        if !identity.is_final && (packet.identity.is_final || is_from_leader) {
            identity.cluster = packet.identity.cluster;
            // One stray message must not bind an empty replica to another cluster for good.
            identity.is_final = packet.identity.is_final && self.state.standing != Standing::Lost;
        }
    }

    fn on_raft_message(&mut self, mut message: Message, election: Election) -> Result<(), Error> {
        if self.state.standing != Standing::Current && is_vote_request(&message) {
            if election.needs_lost_vote {
                // Raft gets no ticks here, so its leader's lease would never end.
                self.input(raft::RawNode::forget_leader)?;
                return self.step(message);
            }
            if let Some(founding) = self.founding() {
                founding.hold(message);
            }
            return Ok(());
        }
        // The target of a transfer may have lost its log since the leader chose it.
        if self.state.standing != Standing::Current && message.msg_type == MessageType::TimeoutNow {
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
        // A removed leader may be the only replica with the commit index of its removal. Without that index, the others
        // need its vote, which it refuses if its log is longer.
        if election.committed.index > 0 {
            self.input(|node| node.report_committed(election.committed))?;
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
        let mut election = Election::default();
        if is_vote_request(&message) {
            election.needs_lost_vote = self.needs_lost_vote(message.to)?;
        }
        if matches!(message.msg_type, MessageType::PreVoteResp | MessageType::VoteResp)
            && message.reject
        {
            let log = self.node.log();
            let index = log.committed();
            election.committed = EntryId { term: log.term(index).map_err(broken)?, index };
        }
        self.send_body(message.to, Body::Raft(message, election));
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
