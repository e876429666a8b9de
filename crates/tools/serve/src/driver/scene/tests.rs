//! Runs each scene against a careless client, and some against a careful client, in virtual time and without ports.

mod settings;
mod timed;

use std::sync::Arc;

use sim::console::Answer;
use sim::engine::zookeeper::Ask;
use sim::scenario::{Node, SECOND_NS, parse_command};
use sim::{Action, Scenario, World};
use tokio::sync::oneshot;
use zookeeper::jute::Writer;
use zookeeper::session::password_of;
use zookeeper::wire::Call;

use super::Verdict::{self, Handled, NeverExercised, NotHandled};
use super::{SceneResult, SceneSpec, Scenes};
use crate::driver::{ControlCommand, ready_world};

/// Watches `a` from now on, and from revision 2.
const WATCH: &str = "call Watch/Watch CgMKAWE=";
const WATCH_FROM_2: &str = "call Watch/Watch CgUKAWEYAg==";

struct Run {
    world: World,
    scenes: Scenes,
    connection: u32,
    server: u32,
}

impl Run {
    fn of(name: &str) -> Run {
        Run::on(name, None)
    }

    fn on(spec: &str, nodes: Option<u32>) -> Run {
        let spec: SceneSpec = spec.parse().unwrap();
        let mut run = Run::without_scene(&spec.cluster("etcd", nodes).unwrap());
        run.scenes = Scenes::new(Some(spec), run.world.now_ns());
        run
    }

    /// `cluster` is a scenario without its first word.
    fn without_scene(cluster: &str) -> Run {
        let mut world = ready_world(&Scenario::parse(&format!("cluster {cluster}")).unwrap());
        world.keep_deliveries();
        Run { world, scenes: Scenes::default(), connection: 1, server: 1 }
    }

    /// The client connects to this server of three; n3 leads.
    fn in_ensemble(name: &str, server: u32) -> Run {
        Run { server, ..Run::on(name, Some(3)) }
    }

    /// Runs one event, as the driver does. Returns the result of a command that has finished.
    fn step(&mut self, until_ns: u64) -> Option<Answer> {
        let due_ns = self.scenes.due_ns(self.world.now_ns()).unwrap_or(u64::MAX).min(until_ns);
        if self.world.next_event_ns().is_some_and(|next_ns| next_ns <= due_ns) {
            self.world.step();
        } else {
            self.world.wait_until(due_ns);
        }
        self.scenes.filter(&mut self.world.take_deliveries(), &self.world);
        self.scenes.advance(&mut self.world).pop().map(|(answer, _)| answer)
    }

    fn wait(&mut self, ns: u64) -> &mut Run {
        let until_ns = self.world.now_ns() + ns;
        while self.world.now_ns() < until_ns {
            self.step(until_ns);
        }
        self
    }

    fn send(&mut self, command: &str) -> &mut Run {
        self.perform(&format!("client {} on n{} {command}", self.connection, self.server))
    }

    fn perform(&mut self, line: &str) -> &mut Run {
        let action = parse_command(line, self.world.spec().context()).unwrap();
        if let Action::External(program) = &action {
            self.scenes.observe_request(program, &self.world);
        }
        self.world.perform(action);
        self.wait(SECOND_NS / 10)
    }

    /// Runs `scene` or `report`, and returns its output or its error.
    fn enter(&mut self, line: &str) -> Result<String, String> {
        let ControlCommand::Scene(command) = ControlCommand::parse(line) else { panic!("{line}") };
        let (caller, _waiting) = oneshot::channel();
        self.scenes.execute(command, caller);
        let until_ns = self.world.now_ns() + 120 * SECOND_NS;
        loop {
            assert!(self.world.now_ns() < until_ns, "the scene is stuck");
            if let Some(answer) = self.step(until_ns) {
                let error = answer.error.map(|error| Err(error.to_string()));
                return error.unwrap_or_else(|| Ok(answer.output.into_english()));
            }
        }
    }

    fn finish(&mut self) -> &mut Run {
        let _ = self.enter("report");
        self
    }

    fn result(&self) -> SceneResult {
        self.scenes.report(self.world.now_ns()).unwrap().scenes.pop().unwrap()
    }

    #[track_caller]
    fn is(&mut self, verdict: Verdict) -> &mut Run {
        assert_eq!(self.result().verdict, verdict, "{}", self.result());
        self
    }

    /// Checks that the recorded actions give the same events without the scene.
    #[track_caller]
    fn replays(&mut self) {
        self.world.settle();
        let scenario = Scenario::parse(&self.world.recorded().to_string()).unwrap();
        let mut again = World::of_scenario(&scenario);
        again.run_until(self.world.now_ns());
        assert_eq!(again.fingerprint(), self.world.fingerprint(), "{scenario}");
    }

    fn frame(&mut self, read: fn(bytes::Bytes) -> Call, frame: &Writer) -> &mut Run {
        self.send(&Ask::Call(Arc::new(read(frame.as_bytes().to_vec().into()))).to_string())
    }

    fn connect(&mut self) -> &mut Run {
        self.connection += 1;
        self.frame(Call::first, Writer::default().int(0).long(0).int(10_000).long(0).buffer(None))
    }

    fn ping(&mut self) -> &mut Run {
        self.frame(Call::request, Writer::default().int(-2).int(11))
    }

    /// Resumes the session on another server.
    fn move_to(&mut self, server: u32) -> &mut Run {
        let view = self.world.machine(Node(server)).server().unwrap().zookeeper().server().view();
        let session = *view.database().unwrap().sessions.keys().next().unwrap();
        (self.connection, self.server) = (self.connection + 1, server);
        let mut frame = Writer::default();
        frame.int(0).long(0).int(10_000).long(session).buffer(Some(&password_of(session)));
        self.frame(Call::first, &frame)
    }

    fn create(&mut self, path: &str, flags: i32) -> &mut Run {
        let mut frame = Writer::default();
        frame
            .int(1)
            .int(1)
            .string(path)
            .string("x")
            .int(1)
            .int(31)
            .string("world")
            .string("anyone");
        self.frame(Call::request, frame.int(flags))
    }

    #[track_caller]
    fn reports(&mut self, text: &str) -> &mut Run {
        let report = self.result().to_string();
        assert!(report.contains(text), "{report}");
        self
    }
}

#[test]
fn a_write_without_the_lease_is_reported_and_one_under_a_new_lease_is_not() {
    for scene in ["paused-holder", "lease-partition"] {
        let mut run = Run::of(scene);
        run.send("lease grant 3 --id 7").reports("has not started").is(NeverExercised);
        run.send("put lock me --lease 7").finish().is(NeverExercised);
        run.send("del lock").reports("wrote nothing after").is(Handled);
        run.send("put work 1").send("lease grant 60 --id 8").send("put lock me --lease 8");
        run.send("put work 2").reports("after its lease had expired: 1 write without holding lock");
        run.is(NotHandled).replays();
    }
}

#[test]
fn a_lock_that_is_given_back_at_once_is_no_cue() {
    let mut run = Run::of("paused-holder");
    run.send("lease grant 3 --id 7").send("put lock me --lease 7").send("del lock");
    run.finish().reports("has not started");
}

#[test]
fn a_watch_below_the_compaction_needs_a_new_read() {
    let mut run = Run::of("compacted-watch");
    run.send("put a 1").send(WATCH).finish().send(WATCH_FROM_2).wait(SECOND_NS).is(NotHandled);
    run.reports("missed a change").reports("canceled 1 time\n  did not create a working watch");
    run.send("get a").is(NotHandled).send(WATCH).is(Handled);
    run.reports("read a again").reports("created a new watch").replays();
}

#[test]
fn a_write_whose_answer_was_lost_takes_effect_twice_if_it_is_repeated() {
    let mut run = Run::of("unknown-outcome");
    run.send("put a 1").finish().reports("did not repeat").is(NeverExercised);
    run.send("get a").is(Handled).send("put a 1").reports("twice").is(NotHandled);
    let mut run = Run::of("double-create");
    run.connect().create("/job-", 2).finish().connect().create("/job-", 2);
    run.reports("twice: /job-0000000000 and /job-0000000001").is(NotHandled);
}

#[test]
fn a_server_that_is_cut_off_is_late_with_events_and_stale_in_serializable_reads() {
    let mut run = Run::of("silent-watch");
    run.send("put a 1").send(WATCH).finish().reports("s late\n  did not move").is(NotHandled);
    let mut run = Run::of("stale-read");
    run.send("put a 1")
        .send("get a")
        .wait(5 * SECOND_NS)
        .send("get a --consistency=s")
        .finish()
        .send("get a");
    run.reports("got a stale value of a in 1 of 2 reads").is(NotHandled);
}

#[test]
fn an_isolated_server_does_not_mislead_a_client_that_moves_or_reads_linearizably() {
    let mut run = Run::of("silent-watch");
    run.send("put a 1").send(WATCH).wait(5 * SECOND_NS).is(NeverExercised);
    run.perform("client 2 on n2 call Watch/Watch CgUKAWEYAw==").is(Handled);
    let mut run = Run::of("stale-read");
    run.send("put a 1").send("get a").wait(5 * SECOND_NS).send("timeout=1s get a").finish();
    run.is(Handled);
    Run::of("stale-read").send("put a 1").send("get a").finish().send("get a").is(NeverExercised);
}

#[test]
fn a_restored_backup_loses_what_came_after_it() {
    let mut run = Run::of("restored-backup");
    run.send("put a 1").wait(SECOND_NS).send("put a 2").finish().is(NeverExercised);
    run.send("get a").is(Handled);
    run.reports("lost 1 acknowledged write when the cluster was restored to revision 2\n  read a");
    assert_eq!(run.world.up().count(), 3);
    // This watch starts at revision 8.
    run.send("call Watch/Watch CgUKAWEYCA==").is(NotHandled).replays();
}

#[test]
fn an_ephemeral_node_belongs_to_the_old_session() {
    let mut run = Run::of("expired-session");
    run.connect().create("/lock", 1).finish().connect().create("/work", 0);
    run.reports("after its session had expired: 1 write without holding /lock, the first to /work");
    let mut run = Run::of("early-restart");
    run.connect().create("/me", 1).wait(5 * SECOND_NS).connect().create("/me", 1);
    run.wait(4 * SECOND_NS).ping().finish();
    run.reports("did not create /me again").reports("NodeExists").is(NotHandled);
    run.create("/me", 1).reports("created /me").is(Handled);
}

#[test]
fn a_watch_that_is_not_set_again_misses_later_changes() {
    for get_data_or_children in [4, 8] {
        let mut read = Writer::default();
        read.int(1).int(get_data_or_children).string("/a").bool(true);
        let mut run = Run::of("single-watch");
        run.connect().create("/a", 0).frame(Call::request, &read).finish();
        run.reports("missed the last change to /a\n  got 1 event for 4 changes\n  did not set");
    }
}

#[test]
fn a_session_that_moves_keeps_its_node_and_one_that_does_not_loses_it() {
    let mut run = Run::of("moved-session");
    run.connect().create("/me", 1).wait(SECOND_NS).move_to(2).create("/me", 1).finish();
    run.reports("moved its session to n2 ").reports("created /me again and got NodeExists");
    run.is(Handled);
    assert_eq!(run.world.up().count(), 3);
    let mut run = Run::of("moved-session");
    run.connect().create("/me", 1).finish().connect().create("/me", 1);
    run.reports("did not move its session")
        .reports("opened a new session")
        .reports("created /me after")
        .is(NotHandled);
}

#[test]
fn in_an_ensemble_the_server_that_loses_the_answer_is_that_of_the_client() {
    for server in 1..=3 {
        let mut run = Run::in_ensemble("double-create", server);
        run.connect().create("/job-", 2).finish().connect().create("/job-", 2);
        run.reports("twice: /job-0000000000 and /job-0000000001");
        let restarted = run.world.machines().iter().filter(|machine| machine.boots() > 1);
        assert_eq!(restarted.map(|machine| machine.node().0).collect::<Vec<_>>(), [server]);
    }
}

#[test]
fn in_an_ensemble_a_session_expires_at_a_follower_and_at_the_leader() {
    for server in [2, 3] {
        let mut run = Run::in_ensemble("expired-session", server);
        run.connect().create("/lock", 1).finish().connect().create("/work", 0);
        run.reports(
            "after its session had expired: 1 write without holding /lock, the first to /work",
        );
        let mut run = Run::in_ensemble("early-restart", server);
        run.connect().create("/me", 1).wait(5 * SECOND_NS).connect().create("/me", 1).finish();
        run.reports("did not create /me again").reports("NodeExists");
    }
}

#[test]
fn in_an_ensemble_a_client_that_reads_again_sees_the_last_change() {
    for (server, get_data_or_children) in [(2, 4), (3, 8)] {
        let mut read = Writer::default();
        read.int(1).int(get_data_or_children).string("/a").bool(true);
        let mut run = Run::in_ensemble("single-watch", server);
        run.connect().create("/a", 0).frame(Call::request, &read).finish();
        run.reports("missed the last change to /a\n  got 1 event for 4 changes\n  did not set");
        run.is(NotHandled).frame(Call::request, &read).reports("read the last change to /a");
        run.is(Handled).replays();
    }
}

#[test]
fn a_persistent_watch_is_explained_and_a_later_one_time_watch_begins_the_scene() {
    for mode in [0, 1] {
        let mut run = Run::of("single-watch");
        run.connect().create("/a", 0).create("/b", 0);
        run.frame(Call::request, Writer::default().int(1).int(106).string("/a").int(mode));
        run.reports("sets a one-time watch").reports("the watch on /a is persistent");
        run.frame(Call::request, Writer::default().int(1).int(4).string("/b").bool(true));
        run.finish().reports("missed the last change to /b");
    }
}
