//! Implements the gRPC service `v3lockpb.Lock`.

use std::sync::Arc;

use bytes::Bytes;

use super::messages::{HeaderResponse, LockRequest, LockResponse, UnlockRequest};
use super::queue::{self, encoded, read};
use crate::client::Client;
use crate::etcd::grpc::Status;

/// The service's methods, both unary.
#[derive(Clone, Copy)]
pub(super) enum Method {
    Lock,
    Unlock,
}

impl Method {
    pub(super) fn named(name: &str) -> Option<Method> {
        match name {
            "Lock" => Some(Method::Lock),
            "Unlock" => Some(Method::Unlock),
            _ => None,
        }
    }

    pub(super) async fn answer(
        self,
        client: &Arc<Client>,
        message: Bytes,
    ) -> Result<Bytes, Status> {
        match self {
            Method::Lock => lock(client, message).await,
            Method::Unlock => unlock(client, message).await,
        }
    }
}

async fn lock(client: &Arc<Client>, message: Bytes) -> Result<Bytes, Status> {
    let LockRequest { name, lease } = read(message)?;
    let waiter = queue::join(client, &name, lease, Bytes::new()).await?;
    let header = queue::wait(client, &name, &waiter).await?;
    Ok(encoded(&LockResponse { header: Some(header.into()), key: waiter.key }))
}

async fn unlock(client: &Client, message: Bytes) -> Result<Bytes, Status> {
    let UnlockRequest { key } = read(message)?;
    let header = queue::delete(client, key).await?;
    Ok(encoded(&HeaderResponse { header: Some(header.into()) }))
}
