//! Replaces the web worker: runs its real [`Session`] on the test's thread, in memory, with a clock that counts turns.

use js_sys::{Array, Function, Uint8Array};
use sim::scenario::Scenario;
use wasm_bindgen::JsValue;
use web_protocol::{
    Answer, Command, Envelope, Event, MemoryReason, Opening, Request, RunId, Source, pack, unpack,
};
use web_worker::position::Time;
use web_worker::run::Run;
use web_worker::session::{Output, Session};

/// The real time that a turn stands for. A stage lasts several turns, so a test sees each stage.
const TURN_NS: u64 = 200_000_000;

/// Offers the page an object in place of a `Worker`, and returns the function that posts to the page.
const CONNECT: &str = "
    const worker = { postMessage: (message) => inbox.push(message), terminate() {} };
    window.takeWorker = () => worker;
    return (data) => worker.onmessage({ data });";

pub(crate) struct Worker {
    pub(crate) session: Session,
    run: RunId,
    real_ns: u64,
    /// The page's commands since the last turn.
    inbox: Array,
    post: Function,
}

impl Worker {
    /// Creates the worker that the next mounted page takes.
    pub(crate) fn new(scenario: &str) -> Worker {
        sim_repair::install();
        let inbox = Array::new();
        let post = Function::new_with_args("inbox", CONNECT).call1(&JsValue::NULL, &inbox);
        let post = post.expect("the script runs").into();
        Worker { session: open(scenario), run: RunId(0), real_ns: TURN_NS, inbox, post }
    }

    /// Shows the mounted page the run, paused at this simulated time.
    pub(crate) fn start(&mut self, at_ns: u64) {
        self.send(&Event::Ready { version: String::new() });
        // The page's first commands ask for the user's saved cluster.
        self.inbox.set_length(0);
        self.session.run_mut().steer(|player| player.look_for(None, Time(at_ns)));
        self.announce();
    }

    /// Returns whether only playback is left to do.
    pub(crate) fn is_settled(&self) -> bool {
        self.inbox.length() == 0 && !self.session.run().has_work()
    }

    /// Executes the page's commands, advances the clock, and sends the results.
    pub(crate) fn turn(&mut self) {
        while self.inbox.length() > 0 {
            let envelope: Envelope = unpack(&self.inbox.shift()).expect("a command");
            self.execute(envelope.command);
        }
        self.real_ns += TURN_NS;
        self.session.turn(self.real_ns, &mut || false);
        self.send_outputs();
    }

    fn execute(&mut self, command: Command) {
        match self.session.command(command) {
            None => {}
            Some(Command::Ask(id, Request::Open(Source::Text(text)))) => {
                self.session = open(&text);
                self.announce();
                self.send(&Event::Reply { id, result: Ok(Answer::Done) });
            }
            Some(other) => panic!("{other:?} needs the web worker: test it in tests/e2e"),
        }
    }

    fn announce(&mut self) {
        self.run.0 += 1;
        self.send(&self.session.engine_event(self.run));
        self.send(&Event::Opened(Opening::New));
        self.session.introduce(self.real_ns, &mut || false);
        self.send_outputs();
    }

    fn send_outputs(&mut self) {
        for output in self.session.take_outputs() {
            match output {
                Output::Say(event) => self.send(&event),
                Output::Show(frame) => self.post(&Uint8Array::from(&frame[..]).buffer()),
                Output::Write { .. } => unreachable!("the session is in memory"),
                Output::File { .. } => panic!("a file needs the web worker: test it in tests/e2e"),
            }
        }
    }

    fn send(&self, event: &Event) {
        self.post(&pack(event));
    }

    fn post(&self, message: &JsValue) {
        self.post.call1(&JsValue::NULL, message).expect("the page handles the message");
    }
}

fn open(scenario: &str) -> Session {
    let scenario = Scenario::read(scenario).expect("the scenario parses");
    Session::new(Run::open(&scenario).expect("the scenario opens"), MemoryReason::Visiting)
}
