//! Tests of playing by hand at the speed *Auto*, through the commands and frames of a stored session.

mod branches;
mod crash_test;
mod fault_stages;
mod interrupt;
mod kinds;
mod limits;
mod long_runs;
mod messages;
mod notes;
mod offers;
mod outcomes;
mod over_time;
mod reopening;
mod secrets;
mod stages;
mod steps;
mod unfinished_edit;
mod what_if;
mod work;

use sim::view::{Node, Picture, Query, StageView, Task, TaskOptions, Window};
use web_protocol::{Move, Selection};

use super::*;
use crate::welcome::welcome;

const PRESETS: [&str; 3] = ["etcd", "zookeeper", "ensemble-3"];

impl Tab {
    /// Opens a preset, and waits until it has started.
    fn by_hand(preset: &str) -> Tab {
        Tab::fresh(welcome(preset).expect("a preset")).settled()
    }

    fn reloaded(mut self) -> Tab {
        let id = self.ask(Request::Flushed);
        assert_eq!(self.answer(id), Ok(Answer::Done));
        Tab::reopened(self.shelf).settled()
    }

    fn settled(mut self) -> Tab {
        self.play(150);
        self.look_at(self.leader());
        self.command(Command::AutoSpeed);
        self
    }

    fn look_at(&mut self, node: Node) {
        let hidden = Window { first: 0, rows: 0 };
        let node = Some(node);
        let query = Query { node, has_storage: true, keys: hidden, ..Query::default() };
        let selection =
            Selection { query, has_stages: true, is_by_hand: true, ..Selection::default() };
        self.command(Command::Select(selection));
    }

    fn world(&self) -> &World {
        self.session.run().shown()
    }

    fn leader(&self) -> Node {
        self.world().leader().expect("there is a leader")
    }

    fn frame(&mut self) -> Frame<View> {
        Frame::decode(&self.session.run_mut().frame(false)).expect("of this build")
    }

    fn type_in(&mut self, line: &str) {
        self.ask(Request::Console { at: None, line: line.to_owned(), drive: false });
    }

    /// Starts a task, and accepts its offer if it has one.
    fn start(&mut self, task: Task) {
        self.start_with(task, TaskOptions::default());
        if let Some(offer) = self.frame().action.offer {
            self.start_with(
                offer.task,
                TaskOptions { server: None, consent: Some(offer.sentence) },
            );
        }
    }

    fn start_with(&mut self, task: Task, options: TaskOptions) {
        self.ask(Request::Task(task, options));
    }

    /// Presses a button that plays a line.
    fn perform(&mut self, line: &str) {
        self.ask(Request::Perform { line: line.to_owned(), seen: None });
        self.command(Command::Play { speed: None });
    }

    fn write(&mut self, value: &str) {
        self.start(Task::Write { key: "pet".to_owned(), value: value.to_owned() });
    }

    fn stage_named(&mut self, name: &str) -> usize {
        let names = self.frame().action.names;
        names.iter().position(|own| own == name).unwrap_or_else(|| panic!("no {name} in {names:?}"))
    }

    fn go_to(&mut self, name: &str) {
        let at = self.stage_named(name);
        self.command(Command::Go(Move::Stage(at)));
    }

    fn cut_at(&mut self, name: &str) {
        self.go_to(name);
        let node = self.frame().action.stage.and_then(|(_, stage)| stage.node);
        self.perform(&format!("crash {}", node.expect("the stage has a server")));
    }

    /// Plays the action to its end in turns of 100 ms, selecting servers as the page does. Returns each turn's frame.
    fn frames(&mut self) -> Vec<Frame<View>> {
        let mut frames: Vec<Frame<View>> = Vec::new();
        while frames.last().is_none_or(|frame| !frame.action.is_over) {
            assert!(
                frames.len() < 300,
                "an action takes at most 30 s: {:?}",
                frames.last().map(|frame| (&frame.action, &frame.playback))
            );
            self.real_ns += 100_000_000 - TURN_NS;
            self.play(1);
            let frame = self.frame();
            if let Some((_, StageView { node: Some(node), picture, .. })) = frame.action.stage
                && picture != Picture::Cluster
            {
                self.look_at(node);
            }
            frames.push(frame);
        }
        frames
    }

    /// Plays the action to its end, and returns the stages that were shown.
    fn watch(&mut self) -> Vec<StageView> {
        let mut stages: Vec<_> =
            self.frames().into_iter().filter_map(|frame| frame.action.stage).collect();
        stages.dedup();
        stages.into_iter().map(|(_, stage)| stage).collect()
    }

    fn recorded(&self) -> Vec<String> {
        let lines = self.world().recorded_lines().iter().map(ToString::to_string);
        lines.map(|line| line.split_once(' ').expect("a time and a command").1.to_owned()).collect()
    }

    fn assert_replays(&mut self) {
        let (shared, replayed) = self.fingerprint_by_replay();
        assert_eq!(shared, replayed, "{:?}", self.recorded());
    }
}
