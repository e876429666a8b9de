//! Reads standard input for `serve`, which may be running as a background job.
//!
//! The system stops a background job that reads its terminal (SIGTTIN). This module therefore reads only while the job
//! is in the foreground and input is available. A read never blocks, so Ctrl+Z followed by `bg` is safe too.

use std::io::{self, BufRead};

/// Returns the lines of standard input.
#[cfg(not(unix))]
pub(super) fn lines() -> io::Lines<impl BufRead> {
    io::stdin().lock().lines()
}

/// Returns the lines of standard input. While the job is in the background there are none.
#[cfg(unix)]
pub(super) fn lines() -> io::Lines<impl BufRead> {
    io::BufReader::new(unix::Foreground(io::stdin())).lines()
}

#[cfg(unix)]
mod unix {
    use std::io::{self, Read, Stdin};
    use std::time::Duration;

    use rustix::event::{PollFd, PollFlags, poll};

    /// How often a background job checks whether it is in the foreground again.
    const CHECK_INTERVAL: Duration = Duration::from_millis(100);

    pub(super) struct Foreground(pub(super) Stdin);

    impl Foreground {
        fn is_in_background(&self) -> bool {
            // This fails for anything but the controlling terminal, and then there is no job control.
            let foreground = rustix::termios::tcgetpgrp(&self.0);
            foreground.is_ok_and(|group| group != rustix::process::getpgrp())
        }
    }

    impl Read for Foreground {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            loop {
                poll(&mut [PollFd::new(&self.0, PollFlags::IN)], None)?;
                if !self.is_in_background() {
                    // Bypass `Stdin`, whose buffer would hide lines from `poll`.
                    return Ok(rustix::io::read(&self.0, buffer)?);
                }
                std::thread::sleep(CHECK_INTERVAL);
            }
        }
    }
}
