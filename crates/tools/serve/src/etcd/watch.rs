//! Serves watch streams. The simulation treats each stream as a separate client with its own number.

use etcd::request::{Call, CallError};
use sim::engine::ClientError;
use sim::engine::etcd::Command;
use tokio::sync::mpsc;

use super::{Context, credentials, refused_on_stream, response, status};
use crate::client::Client;
use crate::driver::StreamEvent;
use crate::etcd::grpc::{Code, Messages, Sender, Status};

/// Maximum number of unread messages. A client that falls further behind loses the stream.
const UNREAD_MAX: usize = 4096;

/// A watch stream at the client's server, which is closed when this is dropped.
pub(super) struct Stream<'a> {
    client: &'a Client,
    number: u32,
    pub(super) events: mpsc::Receiver<StreamEvent>,
}

impl<'a> Stream<'a> {
    pub(super) fn open(client: &'a Client) -> Stream<'a> {
        let number = client.port.driver.new_client();
        Stream { client, number, events: client.port.driver.open_stream(number, UNREAD_MAX) }
    }

    pub(super) fn send(&self, call: Call) {
        let Client { port, node, .. } = self.client;
        let call = credentials::sign(self.client, call);
        port.driver.send_on_stream(self.number, *node, Command::Call(call).into());
    }
}

impl Drop for Stream<'_> {
    fn drop(&mut self) {
        self.client.port.driver.close(self.number);
    }
}

/// Forwards messages in both directions until the stream fails.
pub(super) async fn serve(
    client: &Client,
    messages: &mut Messages,
    context: Context,
    sender: &Sender,
) -> Result<(), Status> {
    let mut stream = Stream::open(client);
    let mut speaks = true;
    loop {
        tokio::select! {
            message = messages.next(), if speaks => match message? {
                Some(message) => match Call::new("Watch/Watch", message, context.requires_leader) {
                    Ok(call) => stream.send(call),
                    Err(CallError::Empty) => {}
                    Err(error) => return Err(refused_on_stream(error)),
                },
                // The client has closed its sending side but still receives events.
                None => speaks = false,
            },
            events = stream.events.recv() => match events {
                Some(StreamEvent::Response(events)) => sender.send(&response::watch(events.etcd())).await?,
                Some(StreamEvent::End(why)) => return Err(end(why, context).await),
                // Clients retry on UNAVAILABLE.
                None => return Err(Status::new(Code::Unavailable, "the client is too slow to read its watch events")),
            },
        }
    }
}

async fn end(why: Option<ClientError>, context: Context) -> Status {
    if let Some(why) = why {
        return status::in_release(why, context.version);
    }
    // A dead process sends no status. Wait, so that the connection closes first.
    tokio::time::sleep(std::time::Duration::from_secs(5)).await;
    Status::new(Code::Unavailable, "transport is closing")
}
