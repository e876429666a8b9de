//! Applies the worker's events and frames to the page.

use std::rc::Rc;

use sim_view::{Picture, Tone};
use web_protocol::{
    Answer, Event, Opening, Refusal, RequestId, RunKind, StorageStatus, StoredSession, Usage,
};

use super::{Page, Worker};
use crate::model::card::{Card, Share, SharedRun};
use crate::model::engine::Engine;
use crate::model::following::Chosen;
use crate::model::inspected::Inspected;
use crate::model::layout::{Drawer, Layout, LinkState, Origin, Recovery};
use crate::model::over_time::Choices;
use crate::model::unsaved::Copies;
use crate::model::view_model::{ViewFrame, ViewModel};

impl Page {
    pub(super) fn hear(&mut self, event: Event) {
        match event {
            Event::Ready { .. } => self.worker = Worker::Running,
            Event::Engine { kind, name, is_ensemble, version, verbs, programs, .. } => {
                self.kind = kind;
                self.programs = Rc::new(programs);
                self.note_own_screen();
                self.version = version.map(Rc::from);
                self.run_engine(Engine::of(&name, is_ensemble), verbs);
            }
            Event::Kind(kind) => self.kind = kind,
            Event::Version(version) => self.version = version.map(Rc::from),
            Event::Notice(notice) => self.notice = Some(notice),
            Event::Copied(previous) => {
                self.copies =
                    Copies { is_open: true, own_cluster: self.copies.own_cluster.or(previous) };
            }
            Event::Opened(opening) => self.opened(opening),
            Event::Reply { id, result } => self.replied(id, result),
            Event::Timeline(timeline) => self.timeline = Rc::new(timeline),
            Event::Console(lines) => self.console_mut().heard(lines),
            Event::Named(entry) => {
                self.copies.own_cluster.take_if(|own| *own == entry.id());
                self.entry = Some(entry);
            }
            Event::Listed(list) => self.follow_list(list),
            Event::Storage(status) => self.stored(status),
            Event::Unsaved(unsaved) => self.note_unsaved(unsaved),
            Event::Panicked { message, link } => {
                self.worker = Worker::Stopped { message: message.to_string(), link }
            }
            Event::OutOfMemory => self.worker = Worker::OutOfMemory,
            // The bridge handles these events.
            Event::Home(_) | Event::Left => {}
        }
        self.show_halt();
    }

    /// Follows what another tab has done to the saved clusters.
    fn follow_list(&mut self, list: Vec<StoredSession>) {
        let find = |id| list.iter().map(|one| &one.entry).find(|entry| entry.id() == id);
        self.copies.own_cluster.take_if(|own| find(*own).is_none());
        if let Some(entry) = self.entry.as_ref().and_then(|own| find(own.id())) {
            self.entry = Some(entry.clone());
        }
        if matches!(self.card, Some(Card::Sessions(_))) {
            self.show_sessions(list);
        }
    }

    /// Once a copy is saved, the address must open it, and no longer the link or file that it came from.
    fn stored(&mut self, status: StorageStatus) {
        let is_copy = self.visiting() && matches!(status, StorageStatus::Persistent { .. });
        if is_copy && (self.navigation.layout == Layout::Workbench || self.reads_run()) {
            (self.navigation.origin, self.navigation.recovery) = (Origin::User, Recovery::No);
            self.opening.take_if(|opening| matches!(opening, Opening::Link { .. }));
        }
        if status == StorageStatus::Unopened {
            // The user has asked for the list, which follows.
            self.card = Some(Card::Sessions(Rc::default()));
        }
        self.storage = Some(status);
    }

    /// A store that fails stops the clock, and *Play* tries again. The worker may withhold its frames until then.
    fn show_halt(&mut self) {
        if let Some(
            StorageStatus::Full { .. }
            | StorageStatus::Failing { .. }
            | StorageStatus::Missing { .. },
        ) = self.storage
            && let Some(scene) = &mut self.scene
        {
            scene.playback.playing = false;
        }
    }

    /// Switches to another engine and discards the previous engine's frame data.
    fn run_engine(&mut self, engine: &'static Engine, verbs: Vec<Usage>) {
        if self.engine != engine {
            (self.engine, self.scene) = (engine, None);
            self.inspected.show(engine.inside[0]);
        }
        self.verbs = Rc::new(verbs);
    }

    /// Resets the selections after another run has opened.
    fn opened(&mut self, opening: Opening) {
        if opening == Opening::Continued {
            // Its selections are still there.
            return;
        }
        if matches!(opening, Opening::LinkRefused { .. }) {
            self.navigation.origin = Origin::User;
            self.navigation.link = LinkState::Shown;
            if self.scene.is_none() {
                self.navigation.layout = Layout::Workbench;
            }
        } else {
            // The workbench's tab stays open for its next cluster.
            self.chosen = Chosen::in_view(
                self.chosen.view.filter(|_| self.navigation.layout == Layout::Workbench),
            );
            self.copies.is_open = false;
            if opening == Opening::New && self.kind == RunKind::Own {
                self.copies.own_cluster = None;
            }
            self.scene.iter_mut().for_each(|scene| scene.is_outdated = true);
            self.over_time = Choices::default();
            self.marked.clear();
            self.dismissed.clear();
            self.notice = None;
            (self.selected, self.picked) = (None, None);
            self.console_mut().at = None;
            self.inspected = Inspected::new(self.inspected.tab);
            self.said_event = 0;
            // The search results belong to the previous run.
            self.search = None;
            // A recovery leads back to its crash test.
            self.selected_before_test.take_if(|_| !self.navigation.is_recovery());
            self.navigation.follow_recovery();
            self.navigate_to(&opening);
            if matches!(opening, Opening::Recovered(_)) {
                self.selected = self.selected_before_reload.take();
                self.chosen = Chosen::in_view(self.view_before_reload.take().or(self.chosen.view));
            }
        }
        if opening == Opening::Waiting {
            self.scene = None;
        }
        // When a link is rejected, another session opens instead. Keep the notice about the link.
        if !self.has_refused_link() || !opening.is_own(self.kind) {
            self.opening = Some(opening);
        }
    }

    pub(super) fn drawn(&mut self, mut picture: ViewFrame) {
        self.messages = std::mem::take(&mut picture.view.cluster.messages);
        let mut scene = ViewModel::after(self.scene.as_ref(), picture);
        self.scene.iter().for_each(|before| scene.take_turns(before));
        let cut = scene.groups.len() > 1;
        if cut && self.scene.as_ref().is_some_and(|before| before.groups != scene.groups) {
            self.marked.clear();
        }
        self.inspected.compacted(scene.server.as_ref());
        // Going back in time can take away a server that was added.
        self.marked =
            self.marked.iter().copied().filter(|node| scene.node(*node).is_some()).collect();
        self.selected = self.selected.filter(|node| scene.node(*node).is_some()).or(scene.leader);
        self.follow_stage(&scene);
        self.follow_undo(&scene);
        self.follow_test(&scene);
        self.follow_cell(&scene);
        self.say(&scene);
        self.learn_names(&scene);
        self.follow_story(&scene);
        // During an action by hand or after a reload, the drawer would take the picture's room. Its button turns red.
        let was_sound = self.scene.as_ref().is_some_and(|before| before.violations.is_empty());
        if was_sound
            && !scene.violations.is_empty()
            && scene.challenge.is_none()
            && scene.exercise.is_none()
            && scene.crash_test.is_none()
            && !scene.is_following_step()
            && !matches!(self.opening, Some(Opening::Recovered(_)))
            && !self.navigation.is_recovery()
        {
            self.drawer = Some(Drawer::Invariants);
        }
        self.scene = Some(scene);
        self.show_halt();
    }

    /// Selects the server that a new stage is about, unless the user has chosen a server.
    fn follow_stage(&mut self, scene: &ViewModel) {
        let (Some(before), Some((_, stage))) = (&self.scene, &scene.action.stage) else { return };
        let earlier =
            before.action.stage.as_ref().filter(|_| before.action.number == scene.action.number);
        let is_new = if scene.playback.playing {
            scene.playback.is_auto
                && earlier
                    .is_none_or(|(_, it)| it.node != stage.node || it.picture == Picture::Cluster)
        } else {
            // A link opens with its sender's server, and a new run counts its visits from 0.
            scene.action.visits > before.action.visits
        };
        let follows = is_new && stage.picture != Picture::Cluster && !self.chosen.has_server;
        if let Some(node) = stage.node.filter(|_| follows) {
            self.select(node);
        }
    }

    /// Selects the server that the action which was just undone had changed.
    fn follow_undo(&mut self, scene: &ViewModel) {
        let is_new =
            self.scene.as_ref().is_some_and(|before| before.action.undone != scene.action.undone);
        if let Some((_, Some(node))) = scene.action.undone
            && is_new
            && scene.node(node).is_some()
        {
            self.select(node);
        }
    }

    /// Returns to the server that was shown before the crash test, whose cells select other servers.
    fn follow_test(&mut self, scene: &ViewModel) {
        if scene.crash_test.is_some() {
            self.selected_before_test = self.selected_before_test.or(self.selected);
        } else if let Some(node) =
            self.selected_before_test.take_if(|_| !self.navigation.is_recovery())
        {
            self.select(node);
        }
    }

    /// Selects the server that a newly selected cell of the crash test is about.
    fn follow_cell(&mut self, scene: &ViewModel) {
        let cell = |scene: &ViewModel| {
            scene.crash_test.as_ref().and_then(|test| test.selected.zip(test.server))
        };
        if let Some((_, node)) =
            cell(scene).filter(|now| Some(*now) != self.scene.as_ref().and_then(cell))
        {
            self.select(node);
        }
    }

    fn learn_names(&mut self, scene: &ViewModel) {
        if self.servers.len() != scene.nodes.len() {
            self.servers = Rc::new(scene.nodes.iter().map(|node| node.node).collect());
        }
        let names = scene.server.as_ref().map_or_default(|depth| depth.inside.names());
        if !names.is_empty() && !self.keys.iter().eq(names.iter().copied()) {
            self.keys = Rc::new(names.into_iter().cloned().collect());
        }
    }

    fn say(&mut self, scene: &ViewModel) {
        let newest = scene.log.iter().rev().find(|line| line.tone != Tone::Plain);
        if let Some(line) = newest.filter(|line| line.event > self.said_event) {
            let who = line.node.map_or_else(String::new, |node| format!("{node} "));
            self.said = format!("{who}{}", line.text);
            self.said_event = line.event;
        }
    }

    fn replied(&mut self, id: RequestId, result: Result<Answer, Refusal>) {
        let is_link = matches!(self.card, Some(Card::Share(Share::Asked(asked))) if asked == id);
        match result {
            Ok(Answer::Shared { link: hash, with_original, needs_consent }) if is_link => {
                let run = Rc::new(SharedRun::of(self));
                self.card = Some(Card::Share(Share::Made {
                    hash,
                    with_original,
                    needs_consent,
                    copied: None,
                    run,
                }));
            }
            Err(refusal) if is_link => {
                self.card = Some(Card::Share(Share::Refused(refusal.to_string())));
            }
            // The console already shows the errors of its own commands.
            Err(refusal) if !self.console.knows(id) => {
                self.refusal = Some(refusal.in_console());
            }
            // The footer has room for one line.
            Ok(_) | Err(_) if self.console.is_long(id) => self.drawer = Some(Drawer::Console),
            Ok(_) | Err(_) => {}
        }
    }
}
