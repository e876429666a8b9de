//! From a request to a transaction, which contains its result.
//!
//! A request is checked against the tree as it will be when all transactions before it are applied: [`Prepared`] is that
//! tree. So requests that wait for the same sync see each other's effects, and a transaction's digest is known before it
//! is applied. A request that fails becomes a transaction too, which only uses up its number.
//!
//! The original keeps the changes on their way as `ChangeRecord`s instead. There a request that waits behind another
//! one's `setACL` is still judged by the old list, and a node whose ephemeral children end with a session that is
//! closing cannot be deleted until they have.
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

/// Who wants something.
#[derive(Debug, Clone)]
pub(super) struct Caller {
    /// Where the answer goes; nothing for what the server does of its own.
    pub(super) connection: Option<ConnectionId>,
    pub(super) session: i64,
    pub(super) xid: i32,
    pub(super) identities: Arc<[Identity]>,
}

impl Caller {
    /// The server itself, in a session or in none (0).
    pub(super) fn server(session: i64) -> Caller {
        Caller { connection: None, session, xid: 0, identities: Arc::default() }
    }
}

/// What becomes a transaction.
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
    /// What a client asks of the leader …
    Reconfig(Box<Reconfig>),
    /// … and the configuration that the leader makes of it.
    Configure(String),
    Invalid(Code),
}

impl Change {
    /// The name of its type of request.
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

    /// The node that it is about, if there is one.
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

/// The state to which everything on its way will lead.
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

    /// Makes a transaction of a request, and its effect part of the state.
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

    /// Each write sees those before it. After one has failed, none has happened.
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

    fn one(&self, write: &Write, is_alone: bool, client: Client<'_>) -> Result<Txn, Code> {
        match write {
            // Among several, `create2` is the same as `create`.
            Write::Create { node, with_stat } => self.create(node, *with_stat && is_alone, client),
            Write::Delete { path, version } => self.delete(path, *version, client),
            Write::SetData { path, data, version } => {
                self.set_data(path, data.as_ref(), *version, client)
            }
            Write::Check { path, version } => self.check(path, *version, client),
        }
    }
}

/// By what a request is judged besides the tree.
#[derive(Debug, Clone, Copy)]
pub(super) struct Client<'a> {
    pub(super) identities: &'a [Identity],
    pub(super) config: &'a ServerConfig,
}

/// The name of a sequential node: the version of its parent's children with ten digits.
pub(super) fn numbered(node: &CreateNode, parent_cversion: i32) -> String {
    if node.mode.is_sequential() {
        format!("{}{parent_cversion:010}", node.path)
    } else {
        node.path.clone()
    }
}
