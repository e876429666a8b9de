//! Catches the signals that end a run cleanly: Ctrl+C, TERM, and HUP when the terminal closes.

use std::future::Future;
use std::io;

/// A signal that ends a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signal {
    /// Ctrl+C.
    Interrupt,
    /// SIGTERM.
    Terminate,
    /// The terminal has closed.
    Hangup,
}

/// Makes a write beyond `ulimit -f` fail, instead of killing the process. Needs a runtime.
#[cfg(unix)]
pub(crate) fn survive_file_size_limit() -> io::Result<()> {
    use tokio::signal::unix::{SignalKind, signal};

    // Tokio never removes a handler.
    signal(SignalKind::from_raw(rustix::process::Signal::XFSZ.as_raw())).map(drop)
}

/// Installs the handlers now, and returns a future that waits for the first signal. Needs a runtime.
#[cfg(unix)]
pub(crate) fn catch() -> io::Result<impl Future<Output = Signal> + use<>> {
    use std::task::Poll;

    use tokio::signal::unix::{SignalKind, signal};

    let mut signals = vec![
        (Signal::Interrupt, signal(SignalKind::interrupt())?),
        (Signal::Terminate, signal(SignalKind::terminate())?),
    ];
    if !ignores_hangup() {
        signals.push((Signal::Hangup, signal(SignalKind::hangup())?));
    }
    Ok(std::future::poll_fn(move |context| {
        let caught = signals
            .iter_mut()
            .find_map(|(signal, stream)| stream.poll_recv(context).is_ready().then_some(*signal));
        caught.map_or(Poll::Pending, Poll::Ready)
    }))
}

/// Installs the handlers now, and returns a future that waits for the first signal. Needs a runtime.
#[cfg(windows)]
pub(crate) fn catch() -> io::Result<impl Future<Output = Signal> + use<>> {
    use tokio::signal::windows::{ctrl_c, ctrl_close};

    let (mut interrupt, mut close) = (ctrl_c()?, ctrl_close()?);
    Ok(async move {
        tokio::select! {
            _ = interrupt.recv() => Signal::Interrupt,
            _ = close.recv() => Signal::Hangup,
        }
    })
}

/// Whether the process was started with HUP ignored, as by `nohup`. A handler would undo that.
///
/// Only Linux exposes this without unsafe code. Other systems get a HUP handler only if standard output is a terminal,
/// which it never is under `nohup`.
#[cfg(unix)]
fn ignores_hangup() -> bool {
    use std::io::IsTerminal as _;

    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    let mask = mask.and_then(|mask| u128::from_str_radix(mask.trim(), 16).ok());
    // HUP is signal 1, the lowest bit.
    mask.map_or_else(|| !io::stdout().is_terminal(), |mask| mask & 1 != 0)
}
