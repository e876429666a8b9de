//! Watch streams: each is a client of the world with a number of its own.

use std::sync::Arc;

use etcd::request::{Call, CallError};
use sim::engine::etcd::Command;
use tokio::sync::mpsc;

use super::{Context, answer, refused, status};
use crate::connection::Client;
use crate::grpc::{self, Answer, Code, Messages, Sender, Status};
use crate::host::Heard;

/// Messages that a client has not read. One that is further behind loses the stream.
pub(super) const UNREAD_MAX: usize = 4096;

pub(super) fn serve(client: &Arc<Client>, messages: Messages, context: Context) -> Answer {
    let (sender, response) = grpc::stream();
    let number = client.common.host.new_client();
    let heard = client.common.host.listen(number, UNREAD_MAX);
    let client = Arc::clone(client);
    tokio::spawn(async move {
        let mut stream = Stream { client: &client, number, context, messages, heard };
        let status = tokio::select! {
            status = stream.run(&sender) => status,
            () = sender.closed() => None,
        };
        client.common.host.close(number);
        if let Some(status) = status {
            sender.end(&status).await;
        }
    });
    response
}

struct Stream<'a> {
    client: &'a Client,
    number: u32,
    context: Context,
    messages: Messages,
    heard: mpsc::Receiver<Heard>,
}

impl Stream<'_> {
    /// Carries messages both ways; gives how the stream ends, if anybody is left to be told.
    async fn run(&mut self, sender: &Sender) -> Option<Status> {
        let mut speaks = true;
        loop {
            tokio::select! {
                message = self.messages.next(), if speaks => match message {
                    Ok(Some(message)) => {
                        if let Err(status) = self.say(message) {
                            return Some(status);
                        }
                    }
                    // A client that has said all still listens.
                    Ok(None) => speaks = false,
                    Err(status) => return Some(status),
                },
                heard = self.heard.recv() => match heard {
                    Some(Heard::Answer(heard)) => {
                        sender.send(&answer::watch(heard.etcd())).await.ok()?;
                    }
                    Some(Heard::End(why)) => return Some(end(why).await),
                    None => {
                        // A client that can go on does so at this code.
                        let words = "the client does not read its events";
                        return Some(Status::new(Code::Unavailable, words));
                    }
                },
            }
        }
    }

    fn say(&self, message: bytes::Bytes) -> Result<(), Status> {
        match Call::new("Watch/Watch", message, self.context.requires_leader) {
            Ok(call) => {
                let command = Command::Call(call.signed(&self.client.token)).into();
                self.client.common.host.say(self.number, self.client.node, command);
                Ok(())
            }
            Err(CallError::Empty) => Ok(()),
            Err(error) => Err(refused(error, "etcdserverpb.Watch", "Watch")),
        }
    }
}

async fn end(why: Option<String>) -> Status {
    if let Some(why) = why {
        return status::of(&why);
    }
    // A process that is gone sends no status: the end of its connection comes first.
    tokio::time::sleep(std::time::Duration::from_secs(5)).await;
    Status::new(Code::Unavailable, "transport is closing")
}
