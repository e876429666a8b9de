//! What the network side asks of the thread that runs the cluster ([`stage`](crate::stage)).
//!
//! Orders go through a channel; what reaches programs comes back through the channel that went with the order.

use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, mpsc as orders};
use std::time::Duration;

use sim::client::{ClientCuts, Ended};
use sim::console::Answer;
use sim::engine::{Command, WatchAnswer};
use sim::scenario::{Does, Node, PROGRAMS_MAX, Program};
use sim::{Scenario, World};
use tokio::sync::{Notify, mpsc, oneshot, watch};

use crate::clock::virtual_ns;
use crate::hand;
use crate::peers::Peers;

pub(crate) enum Order {
    /// A program sends a request.
    Ask { program: Program, ticket: u64, answer: oneshot::Sender<Arc<Ended>> },
    /// It no longer waits for the answer.
    Cancel { ticket: u64 },
    /// It opens a watch stream.
    Listen { client: u32, heard: mpsc::Sender<Heard> },
    /// It says something there.
    Say(Program),
    /// Its connection, or this stream, is closed.
    Close { client: u32 },
    /// Somebody enters a line of the language.
    Enter { line: String, answer: oneshot::Sender<Answer> },
    /// Somebody looks at the world, and changes nothing.
    Look(Box<dyn FnOnce(&World) + Send>),
    /// The run is over.
    End(oneshot::Sender<End>),
}

/// What comes on a watch stream.
#[derive(Debug)]
pub(crate) enum Heard {
    Answer(Arc<WatchAnswer>),
    /// The server ended the stream, with its reason.
    End(Option<String>),
}

/// What is left of a run.
#[derive(Clone, Debug)]
pub struct End {
    /// The run as a scenario, unless it is too long for one.
    pub scenario: Option<Scenario>,
    /// The file of `--record`, unless the recording ended early.
    pub recording: Option<PathBuf>,
    /// Its last event.
    pub event: u64,
    /// The fingerprint of the whole run.
    pub fingerprint: u64,
    /// What the program did in the scene, if there was one.
    pub report: Option<String>,
}

/// The way to the thread.
#[derive(Clone)]
pub(crate) struct Host {
    orders: orders::Sender<Order>,
    clients: Arc<AtomicU32>,
    tickets: Arc<AtomicU64>,
    /// Somebody has entered the line `end`.
    pub(crate) over: Arc<Notify>,
    speed: f64,
    pub(crate) cuts: watch::Receiver<ClientCuts>,
    pub(crate) peers: Peers,
}

/// The thread has ended.
#[derive(Debug, thiserror::Error)]
#[error("the run is over")]
pub(crate) struct Over;

impl Host {
    pub(crate) fn new(
        orders: orders::Sender<Order>,
        speed: f64,
        cuts: watch::Receiver<ClientCuts>,
    ) -> Host {
        let (clients, tickets) = (Arc::new(AtomicU32::new(1)), Arc::default());
        Host {
            orders,
            clients,
            tickets,
            over: Arc::default(),
            speed,
            cuts,
            peers: Peers::default(),
        }
    }

    /// A number for a connection or a watch stream.
    pub(crate) fn new_client(&self) -> u32 {
        self.clients.fetch_add(1, Ordering::Relaxed) % PROGRAMS_MAX
    }

    /// How long a span of virtual time takes.
    pub(crate) fn real_time(&self, virtual_ns: u64) -> Duration {
        Duration::from_nanos(virtual_ns).div_f64(self.speed)
    }

    /// Sends a request to a server and waits for its end. Dropping the future cancels the request.
    pub(crate) async fn ask(
        &self,
        client: u32,
        on: Node,
        timeout_ns: Option<u64>,
        command: Command,
    ) -> Result<Arc<Ended>, Over> {
        let ticket = self.tickets.fetch_add(1, Ordering::Relaxed);
        // Programs wait by the host's clock.
        let timeout_ns = timeout_ns.map(|ns| virtual_ns(ns, self.speed));
        let program = Program { client, does: Does::Ask { on, timeout_ns, command } };
        let (answer, ended) = oneshot::channel();
        self.orders.send(Order::Ask { program, ticket, answer }).map_err(|_| Over)?;
        let mut asking = Asking { ticket, orders: Some(&self.orders) };
        let ended = ended.await.map_err(|_| Over);
        asking.orders = None;
        ended
    }

    /// Opens a watch stream for a client of its own, which loses it if it leaves more messages unread than this.
    pub(crate) fn listen(&self, client: u32, unread_max: usize) -> mpsc::Receiver<Heard> {
        let (heard, receiver) = mpsc::channel(unread_max);
        self.order(Order::Listen { client, heard });
        receiver
    }

    /// Says something on it.
    pub(crate) fn say(&self, client: u32, on: Node, command: Command) {
        let does = Does::Ask { on, timeout_ns: None, command };
        self.order(Order::Say(Program { client, does }));
    }

    /// A client is gone.
    pub(crate) fn close(&self, client: u32) {
        self.order(Order::Close { client });
    }

    /// Enters a line of the language; the answer comes when it is done.
    pub(crate) async fn enter(&self, line: String) -> Result<Answer, Over> {
        if line.trim() == "end" {
            self.over.notify_one();
            return Ok(hand::done(line));
        }
        let (answer, answered) = oneshot::channel();
        self.orders.send(Order::Enter { line, answer }).map_err(|_| Over)?;
        answered.await.map_err(|_| Over)
    }

    /// Looks at the world as it is now.
    pub(crate) async fn look<T: Send + 'static>(
        &self,
        look: impl FnOnce(&World) -> T + Send + 'static,
    ) -> Result<T, Over> {
        let (found, seen) = oneshot::channel();
        self.order(Order::Look(Box::new(|world| drop(found.send(look(world))))));
        seen.await.map_err(|_| Over)
    }

    /// Waits until somebody wants the run to end.
    pub(crate) async fn over(&self) {
        self.over.notified().await;
    }

    /// Ends the run.
    pub(crate) async fn end(&self) -> Result<End, Over> {
        let (end, ended) = oneshot::channel();
        self.orders.send(Order::End(end)).map_err(|_| Over)?;
        ended.await.map_err(|_| Over)
    }

    /// After the end of the run nobody takes orders, and none is needed.
    fn order(&self, order: Order) {
        let _ = self.orders.send(order);
    }
}

/// A request whose answer is awaited.
struct Asking<'a> {
    ticket: u64,
    orders: Option<&'a orders::Sender<Order>>,
}

impl Drop for Asking<'_> {
    fn drop(&mut self) {
        if let Some(orders) = self.orders {
            let _ = orders.send(Order::Cancel { ticket: self.ticket });
        }
    }
}
