//! The transactions that a request causes in place of its write, or before it.
//!
//! A failed write takes a zxid and is logged too. `set -p` first tries to set the data. If the znode is missing, the
//! client creates each parent from the root down, whether or not it exists, and then the znode.

use ::zookeeper::Code;
use ::zookeeper::server::View;
use ::zookeeper::txn::Txn;
use phrase::say;
use sim::engine::zookeeper::{Ask, wording};
use sim::view::{Claim, LoggedWrite, StageName, StageView};

use super::zxid;
use crate::stages::narrator::Detour;
use crate::stages::write::Write;

fn transaction<'a>(write: &LoggedWrite, view: View<'a>) -> Option<&'a Txn> {
    let zxid = zxid(write.index);
    Some(&view.pending_transaction(zxid).or_else(|| view.peer()?.transaction(zxid))?.txn)
}

pub(super) fn of(write: &LoggedWrite, view: View<'_>) -> Option<Detour> {
    let txn = transaction(write, view)?;
    if matches!(txn, Txn::Error { .. }) {
        return Some(Detour::Error);
    }
    let rest = write.key.as_ref()?.strip_prefix(txn.path()?)?;
    rest.starts_with('/').then_some(Detour::Parent)
}

pub(super) fn stage(write: &Write<'_>, ask: &Ask, view: View<'_>) -> Option<StageView> {
    let (node, index, txn) = (write.node, write.entry.index, transaction(&write.entry, view)?);
    let (zxid, creates) = (zxid(index), matches!(ask, Ask::Set { creates: true, .. }));
    let code = if let Txn::Error { code } = txn { Code::from_number(*code) } else { None };
    let (name, sentence) = match (txn.path(), code) {
        (Some(parent), _) => (
            StageName::Parents,
            say!(
                "The client creates each missing parent in a separate transaction. The first is {}, in {zxid}.",
                files::report::excerpt(parent.as_bytes())
            ),
        ),
        (None, Some(Code::NoNode)) if creates => (
            StageName::NoSuchZnode,
            say!(
                "The znode does not exist yet, so setting it fails. {node} logs even that, as error transaction {zxid}."
            ),
        ),
        (None, Some(Code::NodeExists)) if creates => (
            StageName::AlreadyThere,
            say!(
                "The client tries to create a znode that exists. {node} logs that too, as error transaction {zxid}."
            ),
        ),
        (None, _) => (
            StageName::ErrorLogged,
            say!("{node} rejects the request. It logs even that, as error transaction {zxid}."),
        ),
    };
    let branch = code.map_or_else(
        || say!("check it against the tree and the queued changes"),
        |code| say!("{}: an error also takes a zxid", format!("{code:?}")),
    );
    let stage = StageView::inside(node, name, sentence)
        .calling("PrepRequestProcessor.pRequest2Txn", format!("zxid {zxid}"), branch)
        .claiming([Claim::Transaction(node, index, wording::label(txn))]);
    Some(stage)
}
