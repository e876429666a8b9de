//! Plays the stages of a reload as the servers recover from it.
//!
//! The first stages pass within a nanosecond, before the page has said whether it shows stages. So the clock waits.

use sim_tools::steps::Group;

use super::Run;

/// The longest wait in real time. A page that draws no frame never answers.
const WAIT_NS: u64 = 2_000_000_000;
/// The stages need a replay of the whole run. A longer run has them once the user clicks the step.
const EVENTS_MAX: u64 = 50_000;
/// So does a larger run, because the replay and the stages each restart their own copy of the servers.
const FILE_BYTES_MAX: u64 = 32_000_000;

impl Run {
    /// Holds a run that has just been reloaded, until the page selects a server.
    pub fn await_reload_stages(&mut self) {
        let world = self.world();
        if world.remembers_all()
            && world.event() <= EVENTS_MAX
            && world.file_bytes() <= FILE_BYTES_MAX
        {
            self.reload_wait_ns = WAIT_NS;
        }
    }

    /// Returns whether the clock stands still in this turn, and opens the reload's step when the wait ends.
    pub(super) fn waits_at_reload(&mut self, elapsed_ns: u64) -> bool {
        if self.reload_wait_ns == 0 {
            return false;
        }
        let is_untouched =
            self.world().is_scripted() && self.actions.count == 0 && self.chose_auto != Some(false);
        if is_untouched && self.query.node.is_none() {
            self.reload_wait_ns = self.reload_wait_ns.saturating_sub(elapsed_ns);
            return true;
        }
        self.reload_wait_ns = 0;
        if is_untouched && self.is_auto() && self.mode.is_playing() && !self.is_travelling() {
            self.open_reload();
        }
        true
    }

    fn open_reload(&mut self) {
        let at_ns = self.world().now_ns();
        self.add_group(Group {
            begins_ns: at_ns,
            times: vec![at_ns],
            watched: self.query.node,
            task: None,
        });
        while self.timeline.recall() {}
        self.update_steps();
        self.narrate(self.begun().saturating_sub(1), false);
        // A run of an earlier release may replay differently, and its stages would then be about other disks.
        let (event, fingerprint) = (self.world().event(), self.world().fingerprint());
        self.actions.open.take_if(|open| open.preview.world_at(event).fingerprint() != fingerprint);
    }
}
