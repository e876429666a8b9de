//! The last stage of request processing: applies transactions, fires watches and sends responses.

use super::prepare::Caller;
use super::running::Running;
use super::sync::Work;
use super::watches::Outbox;
use super::{ConnectionId, Effects, Message, ServerEvent};
use crate::code::Code;
use crate::request::{OperationResult, Reply};
use crate::snapshot::ZxidDigest;
use crate::stat::ClientStat;
use crate::tree::{Applied, Outcome};
use crate::txn::{Create, CreateKind, Logged, Txn};

impl Running {
    /// Executes a queued request and responds to its caller.
    pub(super) fn finish(&mut self, caller: &Caller, work: Work, effects: &mut Effects) {
        match (work, caller.connection) {
            (Work::Write(logged), _) => self.apply(caller, &logged, effects),
            (Work::Ping, Some(id)) if self.connections.contains_key(&id) => {
                let zxid = self.database.last_processed;
                effects.messages.push((id, Message::Pong { zxid }));
            }
            (Work::Read(read), Some(id)) if self.connections.contains_key(&id) => {
                let result = self.read(id, caller, read, effects);
                self.answer(id, caller.xid, result, effects);
            }
            (Work::Invalid(code), Some(id)) if self.connections.contains_key(&id) => {
                self.answer(id, caller.xid, Err(code), effects);
            }
            (Work::Ping | Work::Read(_) | Work::Invalid(_), _) => {}
        }
    }

    fn answer(
        &self,
        id: ConnectionId,
        xid: i32,
        result: Result<Reply, Code>,
        effects: &mut Effects,
    ) {
        let zxid = self.database.last_processed;
        effects.messages.push((id, Message::Answer { xid, zxid, result }));
    }

    pub(super) fn apply(&mut self, caller: &Caller, logged: &Logged, effects: &mut Effects) {
        let Logged { header, txn, digest } = logged;
        let watches = &mut self.watches;
        let outbox =
            &mut Outbox { connections: &self.connections, messages: &mut effects.messages };
        let applied = self.database.apply(logged, &mut |change, path| {
            watches.changed(change, path, outbox);
        });
        let (zxid, now) = (header.zxid, self.database.tree.digest());
        if digest.is_some_and(|digest| digest != now) {
            debug_assert!(self.handover.is_some(), "{zxid}: not what was prepared");
            effects.trace.push(ServerEvent::DigestMismatch { zxid });
        }
        self.digest = Some(ZxidDigest { zxid, digest: now });
        effects.trace.push(ServerEvent::Applied { zxid });
        let connection = caller.connection.filter(|id| self.connections.contains_key(id));
        if let Txn::CreateSession { .. } = txn {
            if let Some(id) = connection {
                self.connected(id, effects);
            }
        } else {
            if let Some(id) = connection {
                self.answer(id, caller.xid, reply(txn, applied), effects);
            }
            if let Txn::CloseSession { .. } = txn {
                self.sessions.remove(header.session);
                if let Some(id) = connection.or_else(|| self.connection_of(header.session)) {
                    self.close_connection(id, effects);
                }
            }
        }
        let xid = caller.xid;
        effects.trace.extend(connection.map(|connection| ServerEvent::Answered {
            zxid,
            connection,
            xid,
        }));
    }
}

/// Builds the response to an applied write.
fn reply(txn: &Txn, applied: Applied) -> Result<Reply, Code> {
    let error = applied.outcome.error;
    if let Txn::Multi(operations) = txn {
        let result = |(txn, outcome): (&Txn, Outcome)| match error {
            0 => operation_result(txn, outcome.stat.unwrap_or_default()),
            _ => OperationResult::Error(outcome.error),
        };
        return Ok(Reply::Multi(operations.iter().zip(applied.operations).map(result).collect()));
    }
    if error != 0 {
        return Err(Code::from_number(error).unwrap_or(Code::MarshallingError));
    }
    let stat = applied.outcome.stat.unwrap_or_default();
    if let Txn::SetData { data, is_reconfig: true, .. } = txn {
        return Ok(Reply::Data { data: data.clone(), stat });
    }
    Ok(match operation_result(txn, stat) {
        OperationResult::Created { path, stat } => Reply::Created { path, stat },
        OperationResult::DataSet(stat) => Reply::Stat(stat),
        OperationResult::Deleted | OperationResult::Checked | OperationResult::Error(_) => {
            Reply::Done
        }
    })
}

fn operation_result(txn: &Txn, stat: ClientStat) -> OperationResult {
    match txn {
        Txn::Create(Create { path, kind, .. }) => {
            let has_stat = !matches!(kind, CreateKind::Node { .. });
            OperationResult::Created { path: path.clone(), stat: has_stat.then_some(stat) }
        }
        Txn::SetData { .. } | Txn::SetAcl { .. } => OperationResult::DataSet(stat),
        Txn::Check { .. } => OperationResult::Checked,
        Txn::Delete { .. }
        | Txn::CreateSession { .. }
        | Txn::CloseSession { .. }
        | Txn::Error { .. }
        | Txn::Undone { .. }
        | Txn::Multi(_) => OperationResult::Deleted,
    }
}
