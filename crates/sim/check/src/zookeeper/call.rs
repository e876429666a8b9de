//! Converts an external client's frame to the equivalent zkCli command, so that the same checks apply.
//!
//! A request without such a command stays an [`Ask::Call`]. `protocol` checks the content of every response.

use std::sync::Arc;

use ::zookeeper::Acl;
use ::zookeeper::request::{Read, Request, Write, is_valid_path};
use ::zookeeper::server::ClientMessage;
use ::zookeeper::wire::Call;
use bytes::Bytes;
use sim_core::engine::zookeeper::command::{Ask, Create, ReadArguments};

/// The command for a frame. `None` for a frame that is not answered in order: a ping, `connect`, `auth` or an unknown type.
pub(super) fn ask_of(call: &Arc<Call>) -> Option<Ask> {
    let ask = match call.message() {
        ClientMessage::Request { request: Request::Auth { .. }, .. }
        | ClientMessage::Connect(_)
        | ClientMessage::Unknown { .. }
        | ClientMessage::Ping
        | ClientMessage::Close => return None,
        ClientMessage::Request { request, .. } => of_request(request),
        ClientMessage::Invalid { .. } => None,
    };
    Some(ask.unwrap_or_else(|| Ask::Call(Arc::clone(call))))
}

fn of_request(request: &Request) -> Option<Ask> {
    match request {
        Request::Write(write) => Some(of_write(write)),
        Request::Multi(writes) => Some(Ask::Multi(writes.iter().map(of_write).collect())),
        Request::SetAcl { path, acl, version } => Some(Ask::SetAcl {
            path: path.clone(),
            acl: acl.clone(),
            version: *version,
            stat: false,
        }),
        Request::Read(read) => of_read(read).filter(|ask| ask.path().is_some_and(is_valid_path)),
        Request::CloseSession => Some(Ask::Close),
        Request::Auth { .. } | Request::Reconfig(_) => None,
    }
}

fn of_write(write: &Write) -> Ask {
    let text = |data: &Option<Bytes>| {
        String::from_utf8_lossy(data.as_deref().unwrap_or_default()).into_owned()
    };
    match write {
        Write::Create { node, .. } => Ask::Create(Create {
            path: node.path.clone(),
            data: Some(text(&node.data)),
            acl: if node.acl == [Acl::world(Acl::ALL)] { Vec::new() } else { node.acl.clone() },
            is_sequential: node.mode.is_sequential(),
            ..Create::default()
        }),
        Write::SetData { path, data, version } => Ask::Set {
            path: path.clone(),
            data: text(data),
            version: *version,
            stat: false,
            creates: false,
        },
        Write::Delete { path, version } => Ask::Delete { path: path.clone(), version: *version },
        Write::Check { path, version } => Ask::Check { path: path.clone(), version: *version },
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other reads need no command")]
fn of_read(read: &Read) -> Option<Ask> {
    let arguments = |path: &String, watch: &bool| ReadArguments {
        path: path.clone(),
        stat: false,
        watch: *watch,
    };
    Some(match read {
        Read::GetData { path, watch } => Ask::Get(arguments(path, watch)),
        Read::Exists { path, watch } => Ask::Stat(arguments(path, watch)),
        Read::GetChildren { path, watch, .. } => Ask::List(arguments(path, watch)),
        Read::Sync { path } => Ask::Sync(path.clone()),
        Read::AddWatch { path, is_recursive } => {
            Ask::AddWatch { path: path.clone(), is_recursive: *is_recursive }
        }
        Read::RemoveWatches { path, .. } => Ask::RemoveWatches(path.clone()),
        _ => return None,
    })
}
