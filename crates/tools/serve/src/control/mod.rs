//! Controls a served cluster: from the control port, from the web app of `lab --clients`, or from another thread.

mod live;
mod remote;
mod server;

use sim::console::Answer;

pub use remote::{CommandResult, send_command, send_to_control_port};
pub(crate) use server::listen;

use crate::driver::{ControlCommand, Driver, RunEnded, refused};
use crate::net::Ports;

/// A handle for controlling a running cluster.
#[derive(Clone)]
pub struct Control {
    pub(crate) driver: Driver,
    pub(crate) ports: Ports,
    pub(crate) runtime: tokio::runtime::Handle,
}

impl Control {
    /// Runs a command and blocks until it has finished. Returns `None` if the run has ended.
    pub fn execute(&self, line: &str) -> Option<Answer> {
        self.runtime.block_on(self.run(line)).ok()
    }

    /// Runs a command and waits for the ports to update. The command fails if it starts a server whose port is taken.
    async fn run(&self, line: &str) -> Result<Answer, RunEnded> {
        let before = self.ports.failures();
        let answer = self.driver.execute(ControlCommand::parse(line)).await?;
        self.ports.settle().await;
        let failure = self.ports.failures().into_iter().find(|failure| !before.contains(failure));
        Ok(failure.map_or(answer, |failure| refused(&failure)))
    }
}
