//! Lets the caller send a line's request and wait for it, so that the workbench can play it stage by stage.
//!
//! The line first runs on a copy of the world, to find its request. Once the real request has ended, the line runs again
//! and finds the response. Its output therefore describes what really happened in between, such as a crash.

use shell::Output;
use sim::console::is_request;
use sim::scenario::{ClientAction, Target};
use sim::{Action, Node, Performed, World};

use crate::{Driver, Terminal};

/// A copy of the world that allows one action, at once.
struct Trial {
    world: World,
    action: Option<Action>,
    has_failed: bool,
}

impl Driver for Trial {
    fn world(&self) -> &World {
        &self.world
    }

    fn perform(&mut self, action: Action) -> Performed {
        self.has_failed |= self.action.replace(action.clone()).is_some();
        self.world.perform(action)
    }

    fn step(&mut self) {
        self.has_failed |= self.action.is_none();
        self.world.step();
    }

    fn wait_until(&mut self, now_ns: u64) {
        self.has_failed |= self.action.is_none();
        self.world.wait_until(now_ns);
    }

    fn is_stopped(&self) -> bool {
        self.has_failed
    }
}

impl Terminal {
    /// Returns a line's request and its server, if the line sends it at once and does nothing else to the world.
    pub fn request_of(&self, world: &World, line: &str) -> Option<(Node, Action)> {
        let mut trial = Trial { world: world.clone(), action: None, has_failed: false };
        self.clone().run(&mut trial, line);
        let action = trial.action.filter(|action| !trial.has_failed && is_request(action))?;
        let Action::Client(ClientAction { on: Some(Target::Node(node)), .. }) = action else {
            return None;
        };
        Some((node, action))
    }

    /// Runs a line whose [request](Terminal::request_of) the caller has sent, and that has ended.
    pub fn resume(
        &mut self,
        driver: &mut dyn Driver,
        line: &str,
        sent: (Node, Performed),
    ) -> Output {
        self.session.sent = Some(sent);
        let output = self.run(driver, line);
        self.session.sent = None;
        output
    }
}
