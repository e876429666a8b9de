//! Implements the gRPC service `v3electionpb.Election`.

use std::sync::Arc;

use bytes::Bytes;
use etcd::mvcc::prefix_end;
use etcd::proto::calls::WatchCreateRequest;
use etcd::request::{
    Compare, CompareResult, CompareTarget, DeleteRange, EventKind, KeyValue, Operation, Put,
    ResponseHeader as Header, SortOrder,
};

use super::messages::{
    CampaignRequest, CampaignResponse, HeaderResponse, LeaderKey, LeaderRequest, LeaderResponse,
    NameRequest,
};
use super::queue::{self, Watch, encoded, read};
use crate::client::Client;
use crate::etcd::grpc::{Code, Sender, Status};

/// The service's unary methods.
#[derive(Clone, Copy)]
pub(super) enum Method {
    Campaign,
    Proclaim,
    Leader,
    Resign,
}

impl Method {
    pub(super) fn named(name: &str) -> Option<Method> {
        match name {
            "Campaign" => Some(Method::Campaign),
            "Proclaim" => Some(Method::Proclaim),
            "Leader" => Some(Method::Leader),
            "Resign" => Some(Method::Resign),
            _ => None,
        }
    }

    pub(super) async fn answer(
        self,
        client: &Arc<Client>,
        message: Bytes,
    ) -> Result<Bytes, Status> {
        match self {
            Method::Campaign => campaign(client, message).await,
            Method::Proclaim => proclaim(client, message).await,
            Method::Leader => leader(client, message).await,
            Method::Resign => resign(client, message).await,
        }
    }
}

async fn campaign(client: &Arc<Client>, message: Bytes) -> Result<Bytes, Status> {
    let CampaignRequest { name, lease, value } = read(message)?;
    let waiter = queue::join(client, &name, lease, value.clone()).await?;
    let (key, revision, lease) = (waiter.key.clone(), waiter.revision, waiter.lease);
    let leader = LeaderKey { name: name.clone(), key, revision, lease };
    if waiter.existing_value.as_ref().is_some_and(|found| *found != value) {
        put_as(client, &leader, value).await?;
    }
    queue::wait(client, &name, &waiter).await?;
    let header = Some(waiter.header.into());
    Ok(encoded(&CampaignResponse { header, leader: Some(leader) }))
}

fn is_still(leader: &LeaderKey) -> Compare {
    let created = CompareTarget::Create(leader.revision);
    Compare::one(leader.key.clone(), CompareResult::Equal, created)
}

async fn put_as(client: &Client, leader: &LeaderKey, value: Bytes) -> Result<Bytes, Status> {
    let put = Put { key: leader.key.clone(), value, lease: leader.lease, ..Put::default() };
    let reply = queue::txn(client, is_still(leader), Operation::Put(put), Vec::new()).await?;
    if !reply.succeeded {
        return Err(Status::new(Code::Unknown, "election: not leader"));
    }
    Ok(encoded(&HeaderResponse { header: Some(reply.header.into()) }))
}

fn named(request: LeaderRequest) -> Result<(LeaderKey, Bytes), Status> {
    let missing = || Status::new(Code::Unknown, "\"leader\" field must be provided");
    Ok((request.leader.ok_or_else(missing)?, request.value))
}

async fn proclaim(client: &Client, message: Bytes) -> Result<Bytes, Status> {
    let (leader, value) = named(read(message)?)?;
    put_as(client, &leader, value).await
}

async fn resign(client: &Client, message: Bytes) -> Result<Bytes, Status> {
    let (leader, _) = named(read(message)?)?;
    let delete = DeleteRange { key: leader.key.clone(), ..DeleteRange::default() };
    let delete = Operation::DeleteRange(delete);
    let reply = queue::txn(client, is_still(&leader), delete, Vec::new()).await?;
    Ok(encoded(&HeaderResponse { header: Some(reply.header.into()) }))
}

async fn leader(client: &Client, message: Bytes) -> Result<Bytes, Status> {
    let NameRequest { name } = read(message)?;
    let (header, found) = queue::first(client, queue::edge(&name, SortOrder::Ascend)).await?;
    let found = found.ok_or_else(|| Status::new(Code::Unknown, "election: no leader"))?;
    Ok(encoded(&LeaderResponse { header: Some(header.into()), kv: Some(found.into()) }))
}

/// Streams the election's leader each time the leader or its value changes.
pub(super) async fn observe(
    client: &Client,
    message: Bytes,
    sender: &Sender,
) -> Result<(), Status> {
    let NameRequest { name } = read(message)?;
    loop {
        follow(client, &name, sender).await?;
    }
}

/// Sends the current leader, then each value that it proclaims, until its key is deleted.
async fn follow(client: &Client, name: &Bytes, sender: &Sender) -> Result<(), Status> {
    let (header, found) = queue::first(client, queue::edge(name, SortOrder::Ascend)).await?;
    let (header, leader) = match found {
        Some(leader) => (header, leader),
        None => next_leader(client, name, header.revision).await?,
    };
    let key = leader.key.clone();
    send_command(sender, header, leader).await?;
    let start_revision = header.revision + 1;
    let create = WatchCreateRequest { key, start_revision, ..WatchCreateRequest::default() };
    let mut watch = Watch::begin(client, create);
    loop {
        let (header, events) = watch.events().await?;
        for event in events {
            match event.kind {
                EventKind::Put => send_command(sender, header, event.kv).await?,
                EventKind::Delete => return Ok(()),
            }
        }
    }
}

/// Waits for the first candidate.
async fn next_leader(
    client: &Client,
    name: &Bytes,
    revision: i64,
) -> Result<(Header, KeyValue), Status> {
    let key = queue::below(name);
    let range_end = prefix_end(&key);
    let start_revision = revision + 1;
    let create =
        WatchCreateRequest { key, range_end, start_revision, ..WatchCreateRequest::default() };
    let mut watch = Watch::begin(client, create);
    loop {
        let (header, events) = watch.events().await?;
        if let Some(event) = events.into_iter().find(|event| event.kind == EventKind::Put) {
            return Ok((header, event.kv));
        }
    }
}

async fn send_command(sender: &Sender, header: Header, leader: KeyValue) -> Result<(), Status> {
    let message = LeaderResponse { header: Some(header.into()), kv: Some(leader.into()) };
    sender.send(&encoded(&message)).await
}
