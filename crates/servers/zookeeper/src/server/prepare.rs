//! Turns a request into a transaction that records its result.
//!
//! A request is validated against [`Prepared`], the tree as it will be once all earlier transactions are applied.
//! Requests that wait for the same sync therefore see each other's effects, and a transaction's digest is known before
//! it is applied. A failed request becomes an error transaction, which only consumes a zxid.
//!
//! Upstream tracks pending changes as `ChangeRecord`s instead, with two visible differences. There, a request queued
//! behind a `setACL` is still checked against the old ACL. Also, a node cannot be deleted while a closing session still
//! has ephemeral children under it.
//!
//! Source: release-3.8, `PrepRequestProcessor.java`.

use std::sync::Arc;

use super::{ConnectionId, ServerConfig};
use crate::Zxid;
use crate::acl::Acl;
use crate::code::Code;
use crate::database::Database;
use crate::request::{CreateNode, Identity, Reconfig, Write};
use crate::tree::Tree;
use crate::txn::{Header, Logged, Txn};

/// The origin of a request.
#[derive(Debug, Clone)]
pub(super) struct Caller {
    /// The connection to respond on, or `None` for the server's own requests.
    pub(super) connection: Option<ConnectionId>,
    pub(super) session: i64,
    pub(super) xid: i32,
    pub(super) identities: Arc<[Identity]>,
}

impl Caller {
    /// Returns the caller for the server's own requests. `session` is 0 if no session is involved.
    pub(super) fn server(session: i64) -> Caller {
        Caller { connection: None, session, xid: 0, identities: Arc::default() }
    }
}

/// A request that becomes a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Change {
    One(Write),
    Multi(Vec<Write>),
    SetAcl {
        path: String,
        acl: Vec<Acl>,
        version: i32,
    },
    CreateSession {
        timeout_ms: i32,
    },
    CloseSession,
    DeleteContainer {
        path: String,
    },
    /// A client's reconfiguration request.
    Reconfig(Box<Reconfig>),
    /// The configuration that the leader computed from a `Reconfig`.
    Configure(String),
    Invalid(Code),
}

impl Change {
    /// Returns the name of the request type.
    pub(super) fn name(&self) -> &'static str {
        match self {
            Change::One(Write::Create { .. }) => "create",
            Change::One(Write::Delete { .. }) => "delete",
            Change::One(Write::SetData { .. }) => "setData",
            Change::One(Write::Check { .. }) => "check",
            Change::Multi(_) => "multi",
            Change::SetAcl { .. } => "setACL",
            Change::CreateSession { .. } => "createSession",
            Change::CloseSession => "closeSession",
            Change::DeleteContainer { .. } => "deleteContainer",
            Change::Reconfig(_) | Change::Configure(_) => "reconfig",
            Change::Invalid(_) => "error",
        }
    }

    /// Returns the path of the target node, if any.
    pub(super) fn path(&self) -> Option<&str> {
        match self {
            Change::One(
                Write::Create { node: CreateNode { path, .. }, .. }
                | Write::Delete { path, .. }
                | Write::SetData { path, .. }
                | Write::Check { path, .. },
            )
            | Change::SetAcl { path, .. }
            | Change::DeleteContainer { path } => Some(path),
            Change::Multi(_)
            | Change::CreateSession { .. }
            | Change::CloseSession
            | Change::Reconfig(_)
            | Change::Configure(_)
            | Change::Invalid(_) => None,
        }
    }
}

/// The state after all pending transactions are applied.
#[derive(Debug, Clone)]
pub(super) struct Prepared {
    pub(super) tree: Tree,
    /// The last transaction that was prepared.
    pub(super) zxid: Zxid,
}

impl Prepared {
    pub(super) fn new(database: &Database) -> Prepared {
        Prepared { tree: database.tree.clone(), zxid: database.last_processed }
    }

    /// Turns a request into a transaction and applies it to the prepared state.
    pub(super) fn prepare(
        &mut self,
        caller: &Caller,
        change: Change,
        time: i64,
        config: &ServerConfig,
    ) -> Logged {
        self.zxid = self.zxid.next();
        let Caller { session, xid: cxid, .. } = *caller;
        let header = Header { session, cxid, zxid: self.zxid, time };
        let client = Client { identities: &caller.identities, config };
        let txn = self.txn(&header, change, client);
        // A failed request has no digest in the log.
        let digest = txn.is_ok().then(|| self.tree.digest());
        let txn = txn.unwrap_or_else(|code| Txn::Error { code: code.number() });
        Logged { header, txn, digest }
    }

    fn txn(&mut self, header: &Header, change: Change, client: Client<'_>) -> Result<Txn, Code> {
        let txn = match change {
            Change::Multi(writes) => return Ok(self.multi(header, &writes, client)),
            Change::One(write) => self.one(&write, true, client)?,
            Change::SetAcl { path, acl, version } => self.set_acl(path, &acl, version, client)?,
            Change::CreateSession { timeout_ms } => Txn::CreateSession { timeout_ms },
            Change::CloseSession => {
                let paths = self.tree.ephemerals(header.session).map(str::to_owned).collect();
                Txn::CloseSession { paths: Some(paths) }
            }
            Change::DeleteContainer { path } => self.delete_container(path)?,
            Change::Configure(members) => self.configure(members, client)?,
            Change::Reconfig(_) => return Err(Code::ReconfigDisabled),
            Change::Invalid(code) => return Err(code),
        };
        self.apply(header, &txn);
        Ok(txn)
    }

    fn apply(&mut self, header: &Header, txn: &Txn) {
        let applied = self.tree.apply(header, txn, &mut |_, _| {});
        debug_assert_eq!(
            applied.outcome.error, 0,
            "a transaction that was checked succeeds: {txn:?}"
        );
    }

    /// Each write sees the earlier writes. If any write fails, all are rolled back.
    fn multi(&mut self, header: &Header, writes: &[Write], client: Client<'_>) -> Txn {
        let before = self.tree.clone();
        let mut has_failed = false;
        let prepare = |write: &Write| {
            let txn = if has_failed {
                Err(Code::RuntimeInconsistency)
            } else {
                self.one(write, false, client).inspect(|txn| self.apply(header, txn))
            };
            txn.unwrap_or_else(|code| {
                has_failed = true;
                Txn::Error { code: code.number() }
            })
        };
        let txns = writes.iter().map(prepare).collect();
        if has_failed {
            self.tree = before;
        }
        Txn::Multi(txns)
    }

    fn one(&self, write: &Write, is_outside_multi: bool, client: Client<'_>) -> Result<Txn, Code> {
        match write {
            // Inside a `multi`, `create2` is treated as `create`.
            Write::Create { node, with_stat } => {
                self.create(node, *with_stat && is_outside_multi, client)
            }
            Write::Delete { path, version } => self.delete(path, *version, client),
            Write::SetData { path, data, version } => {
                self.set_data(path, data.as_ref(), *version, client)
            }
            Write::Check { path, version } => self.check(path, *version, client),
        }
    }
}

/// The context, other than the tree, that a request is validated against.
#[derive(Debug, Clone, Copy)]
pub(super) struct Client<'a> {
    pub(super) identities: &'a [Identity],
    pub(super) config: &'a ServerConfig,
}

/// Returns a sequential node's path. The suffix is the parent's `cversion`, padded to ten digits.
pub(super) fn numbered(node: &CreateNode, parent_cversion: i32) -> String {
    if node.mode.is_sequential() {
        format!("{}{parent_cversion:010}", node.path)
    } else {
        node.path.clone()
    }
}
