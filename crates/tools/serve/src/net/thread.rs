//! The thread that runs all network tasks.
//!
//! Its runtime polls tasks strictly in order, so under load it reads many requests, then runs them all, then writes all
//! responses. tokio's multi-threaded scheduler would finish each request before the next, which takes more CPU time.

use std::io;
use std::thread::{self, JoinHandle};

use tokio::runtime::{Builder, Handle};
use tokio::sync::oneshot;

/// Dropping this stops the thread, and closes all sockets of its tasks.
pub(crate) struct NetworkThread {
    pub(crate) runtime: Handle,
    running: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

impl NetworkThread {
    pub(crate) fn start() -> io::Result<NetworkThread> {
        let runtime = Builder::new_current_thread().enable_io().enable_time().build()?;
        let (handle, (stop, stopped)) = (runtime.handle().clone(), oneshot::channel());
        let thread = thread::Builder::new().spawn(move || _ = runtime.block_on(stopped))?;
        Ok(NetworkThread { runtime: handle, running: Some((stop, thread)) })
    }
}

impl Drop for NetworkThread {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.running.take() {
            drop(stop);
            // A panic has been reported already.
            let _ = thread.join();
        }
    }
}
