//! Shares the [`Simulation`] between the network tasks and a timer thread.
//!
//! A task that has a request locks the simulation and runs it on its own thread. If the response is due at once, no other
//! thread is involved; waking one takes longer than the request. The timer thread runs the events that become due later.
//! It is a thread because tokio's timers count whole milliseconds, and simulated latencies are shorter. It also waits for
//! a stand-in's fsyncs, without the lock.
//!
//! After a panic, the recording is ended and the simulation is dropped.
//!
//! To save a wake-up, an event may run up to 1 ms early.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::Notify;

use super::simulation::Simulation;

/// Maximum time that the timer thread sleeps. It then notices that all handles are gone.
const SLEEP_MAX: Duration = Duration::from_secs(1);
/// The pause of a timer thread that cannot keep up. The lock is not fair, so tasks would starve without it.
const PAUSE: Duration = Duration::from_micros(500);

/// The run has ended, or the simulation has panicked.
#[derive(Debug, thiserror::Error)]
#[error("the run has ended")]
pub(crate) struct RunEnded;

pub(super) struct Runner {
    state: Mutex<State>,
    /// Wakes the timer thread.
    alarm: Condvar,
    /// Notified when the user enters `end`, and after a panic.
    pub(super) end_requested: Notify,
}

struct State {
    /// `None` once the run has ended.
    simulation: Option<Simulation>,
    /// When the timer thread wakes without an alarm.
    wakes_at: Instant,
}

impl Runner {
    /// Starts the timer thread, which exits with the run or after the last handle.
    pub(super) fn start(simulation: Simulation) -> Arc<Runner> {
        let state = Mutex::new(State { simulation: Some(simulation), wakes_at: Instant::now() });
        let runner =
            Arc::new(Runner { state, alarm: Condvar::new(), end_requested: Notify::new() });
        let weak = Arc::downgrade(&runner);
        std::thread::spawn(
            move || while weak.upgrade().is_some_and(|runner| runner.tick().is_ok()) {},
        );
        runner
    }

    /// Runs `work` at the current virtual time, and then the events that it has made due.
    pub(super) fn run<T>(&self, work: impl FnOnce(&mut Simulation) -> T) -> Result<T, RunEnded> {
        let mut state = self.lock();
        let (result, due_at) = self.catching(&mut state, |simulation| {
            simulation.catch_up();
            let result = work(simulation);
            simulation.publish();
            simulation.catch_up();
            (result, simulation.due_at(SLEEP_MAX))
        })?;
        if due_at < state.wakes_at {
            state.wakes_at = due_at;
            drop(state);
            self.alarm.notify_one();
        }
        Ok(result)
    }

    /// Runs `work` as the last use of the simulation.
    pub(super) fn end<T>(&self, work: impl FnOnce(&mut Simulation) -> T) -> Result<T, RunEnded> {
        let mut state = self.lock();
        let result = self.catching(&mut state, work);
        state.simulation = None;
        result
    }

    /// Runs the events that are due, and then runs an append or sleeps until the next event.
    fn tick(&self) -> Result<(), RunEnded> {
        let mut state = self.lock();
        let (lags, due_at, append) = self.catching(&mut state, |simulation| {
            let lags = simulation.advance().lags;
            simulation.publish();
            (lags, simulation.due_at(SLEEP_MAX), simulation.begin_append())
        })?;
        state.wakes_at = due_at;
        if let Some(append) = append {
            let is_written = append.run(|| drop(state));
            if lags {
                std::thread::sleep(PAUSE);
            }
            return self.catching(&mut self.lock(), |simulation| simulation.end_append(is_written));
        }
        let sleep = if lags { PAUSE } else { due_at.saturating_duration_since(Instant::now()) };
        drop(self.alarm.wait_timeout(state, sleep));
        Ok(())
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn catching<T>(
        &self,
        state: &mut State,
        work: impl FnOnce(&mut Simulation) -> T,
    ) -> Result<T, RunEnded> {
        let simulation = state.simulation.as_mut().ok_or(RunEnded)?;
        catch_unwind(AssertUnwindSafe(|| work(simulation))).map_err(|_| {
            self.end_requested.notify_one();
            if let Some(mut simulation) = state.simulation.take() {
                simulation.end_at_panic();
            }
            RunEnded
        })
    }
}
